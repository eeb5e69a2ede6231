/** `atoll admin remove-member`: removes a dead member from the cluster for good, after a confirmation. */
import { Command } from "commander";
import {
  type AdminCallOptions,
  type AdminClient,
  AtollError,
  type LayoutReport,
} from "../../client/index.js";
import { hostIdOf } from "../../topology/index.js";
import { addEndpointOptions, LAYOUT_TIMEOUT_MS, ONE_NODE, singleEndpointOf } from "../client-options.js";
import { withAdmin } from "../client-session.js";
import { printDocument, usageError } from "../failure.js";
import { failUnconfirmedFirst, type RemovalOptions, removeDead } from "./dead-removal.js";
import { nodesNamed } from "./layout-edits.js";

const REMOVE_HELP = `
NODE must be dead for good. Data that only it has is lost to the cluster, and its member number is never used again. If it comes
back, the others refuse it, and it saves the data that only it has to a quarantine file. Other nodes of its region take over its
replicas. Ask a node that can reach most of the members. If only half of them or fewer are left, and the others never come back, use
--lost and name all that are lost: those that are left then decide alone. To take a node out that is alive, use atoll admin layout remove.
With --json: {layoutVersion}.`;

export function removeMemberCommand(): Command {
  return addEndpointOptions(
    new Command("remove-member")
      .description("remove a dead member from the cluster permanently")
      .argument(
        "<NODE...>",
        "its id, or the name of a host with cores; with --lost, those of all that are lost",
      ),
    LAYOUT_TIMEOUT_MS,
    ONE_NODE,
  )
    .option("--lost", "also where half of the members or more are lost")
    .option("--yes", "do not ask")
    .addHelpText("after", REMOVE_HELP)
    .action(async (nodeIds: readonly string[], options: RemovalOptions) => {
      const endpoint = singleEndpointOf(options);
      const more = nodeIds.slice(1);
      if (more.length > 0 && options.lost !== true)
        throw usageError("remove one member after the other, or say with --lost that all of them are lost");
      const names = nodeIds.join(" ");
      const limits = { timeoutMs: options.timeout };
      const { layoutVersion } = await withAdmin(endpoint, options, (admin) =>
        removeDead(admin, names, options, (layout) => {
          const named = layout === undefined ? nodeIds : nodesNamed(layout, nodeIds);
          if (options.lost === true) return admin.layout.giveUp(named, limits);
          if (layout !== undefined && named.length > 1) checkHost(layout, names, named);
          return removeInTurn(admin, named, limits);
        }),
      ).catch((error) => failUnconfirmedFirst(options, error));
      if (options.json === true) return printDocument({ layoutVersion });
      process.stdout.write(
        `${names} ${more.length === 0 ? "is" : "are"} removed, by layout ${layoutVersion}; the other members learn of it within seconds, or when they are back\n` +
          "Leave lists of members in configuration files as they are: the nodes go by the layout in their data folders.\n",
      );
    });
}

/** A node judges each removal by itself, so it would refuse a later core of the host only when the earlier ones are gone for good. */
function checkHost({ members, moves }: LayoutReport, host: string, nodeIds: readonly string[]): void {
  const cores = members.filter(({ nodeId }) => nodeIds.includes(nodeId));
  const alive = cores.find(({ isAlive }) => isAlive);
  if (alive !== undefined)
    throw refused(
      `node ${alive.nodeId} is alive; stop ${host} for good before you remove it, or let it hand its data over: atoll admin layout remove ${host}`,
    );
  // A removal ends the moves, so nobody has to take over what a core still gets or has handed over.
  const passing = moves
    .flatMap(({ from, step, to }) => (step === "leave" ? from : to))
    .filter((nodeId) => nodeIds.includes(nodeId));
  const holdsData = cores.reduce((sum, { partitions }) => sum + partitions, 0) > passing.length;
  const region = cores[0]?.region;
  const others = members.filter((member) => member.region === region && !cores.includes(member));
  const hasHeir = others.some(
    ({ capacity, isLeaving, partitions }) => capacity > 0 || partitions > 0 || isLeaving,
  );
  if (!holdsData || hasHeir) return;
  const waiting = others.find(({ isAlive }) => isAlive);
  const otherWay =
    waiting === undefined
      ? ""
      : `; to keep the region, first plan "atoll admin layout add ${hostIdOf(waiting.nodeId)}" and apply it`;
  throw refused(
    `${host} is the last host with data in region ${region}${otherWay}; if the region is lost, give it up with "atoll admin layout remove-region ${region} --lost"`,
  );
}

function refused(why: string): AtollError {
  const message = `${why}; nothing was done`;
  return new AtollError({ code: "FAILED_PRECONDITION", reason: "REMOVAL_REFUSED", message });
}

/** The nodes of a host are removed one after the other. If that fails half way, the same command removes the rest. */
async function removeInTurn(
  admin: AdminClient,
  nodeIds: readonly string[],
  limits: AdminCallOptions,
): Promise<{ readonly layoutVersion: number }> {
  let layoutVersion = 0;
  for (const [at, nodeId] of nodeIds.entries()) {
    try {
      ({ layoutVersion } = await admin.removeMember(nodeId, limits));
    } catch (thrown) {
      if (at === 0) throw thrown;
      const { code, reason, message, metadata } = AtollError.from(thrown);
      const done = `${nodeIds.slice(0, at).join(", ")} ${at === 1 ? "is" : "are"} removed already, by layout ${layoutVersion}`;
      throw new AtollError({
        code,
        reason,
        message: `${done}. As for ${nodeId}: ${message}`,
        metadata,
        maybeApplied: true,
        cause: thrown,
      });
    }
  }
  return { layoutVersion };
}

/** `atoll admin finalize`: lets an upgraded cluster use what its earlier version did not know. */
import { Command } from "commander";
import { ANY_NODE, addEndpointOptions, type EndpointOptions } from "../client-options.js";
import { withAnyAdmin } from "../client-session.js";
import { printDocument } from "../failure.js";

const HELP = `
Until then, an upgraded cluster refuses commands that its earlier version does not know, such as those for users and for the layout,
and its nodes can go back. Afterwards they must not. The command is refused while a member is away or has an earlier version, and names
it. It changes nothing in a cluster that is finalized or was never upgraded.
With --json: {level, nodesLacking}, the members that are away or have not confirmed the level.`;

export function finalizeCommand(): Command {
  return addEndpointOptions(
    new Command("finalize").description(
      "end an upgrade: use all that the new version knows, and give up the way back",
    ),
    undefined,
    ANY_NODE,
  )
    .addHelpText("after", HELP)
    .action(async (options: EndpointOptions) => {
      const limits = { timeoutMs: options.timeout };
      const { level, nodesLacking, wasOpen } = await withAnyAdmin(options, async (admin) => {
        const { isUpgradeOpen } = await admin.status(limits);
        return { wasOpen: isUpgradeOpen, ...(await admin.finalize(limits)) };
      });
      if (options.json === true) return printDocument({ level, nodesLacking });
      process.stdout.write(
        wasOpen
          ? `the cluster is finalized (level ${level}): do not start an earlier version on its data any more\n`
          : `the cluster was finalized already (level ${level})\n`,
      );
      if (nodesLacking.length > 0)
        process.stderr.write(
          `no confirmation from ${nodesLacking.join(", ")}: do not run an earlier version there, even if its own status says that nodes can go back\n`,
        );
    });
}

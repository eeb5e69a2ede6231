/** `atoll doctor`: says before a start what would keep a node from working. It takes the flags of `atoll start`. */
import type { Command } from "commander";
import {
  type Finding,
  type HostConfig,
  parseConfig,
  preflight,
  type ServerConfig,
} from "../../server/index.js";
import { checkCoresFolder } from "../../server/settings.js";
import { EXIT, printDocument } from "../failure.js";
import { checkNodeOptions } from "../surroundings.js";
import { tableLines } from "../table.js";
import { explainStart, readConfig, type StartFlags, startFlags } from "./flags.js";

const HELP = `
Exits with 1 if there is a problem, and with 2 if a setting is wrong. It creates and changes nothing. Run it on the host of the node,
as the node's user, while the node does not run. It does not open the store or ask to join, so only a start shows a folder of another
cluster, or a join that the cluster refuses.
With --json: {findings: [{node, subject, state, message}]}, where state is ok, warning or problem.`;

/** The command, to be added to a program. */
export function doctorCommand(): Command {
  return startFlags("doctor")
    .description("look at settings, disk, ports, certificate and members before a node starts")
    .option("--json", "print one JSON document")
    .addHelpText("after", HELP)
    .action(async (flags: StartFlags) => {
      checkNodeOptions();
      const host = await readConfig(flags).catch(explainStart);
      const findings = await Promise.all([
        hostFindings(host),
        ...nodesOf(host).map(async (config) =>
          (await preflight(config)).map((finding) => ({ node: config.nodeId, ...finding })),
        ),
      ]).then((all) => all.flat());
      if (flags.json === true) printDocument({ findings });
      else process.stdout.write(`${textOf(findings)}\n`);
      if (findings.some(({ state }) => state === "problem")) process.exitCode = EXIT.failed;
    });
}

type NodeFinding = Finding & { readonly node: string };

/** Each core looks only at its own folder, so the folder that holds them all is looked at here, under the name of the host. */
async function hostFindings(host: HostConfig): Promise<readonly NodeFinding[]> {
  if (host.kind === "node") return [];
  return await checkCoresFolder(host).then(
    () => [],
    ({ message }: Error) => [{ node: host.id, subject: "data folder", state: "problem", message }],
  );
}

function nodesOf(host: HostConfig): readonly ServerConfig[] {
  return host.kind === "node" ? [host.config] : host.nodes.map((settings) => parseConfig(settings));
}

const LABELS = { ok: "ok", warning: "warning", problem: "PROBLEM" } as const;

function textOf(findings: readonly NodeFinding[]): string {
  const columns = ["NODE", "", "", ""].map((title) => ({ title }));
  const rows = findings.map(({ message, node, state, subject }) => [node, LABELS[state], subject, message]);
  return tableLines(columns, rows).join("\n");
}

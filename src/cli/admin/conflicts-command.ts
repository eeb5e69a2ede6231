/**
 * `atoll admin conflicts`: lists the values that last-write-wins discarded on a node, for buckets that keep a
 * conflict log.
 */
import { Command } from "commander";
import { type AdminClient, AtollError, type Conflict } from "../../client/index.js";
import { addEndpointOptions, type EndpointOptions, ONE_NODE, singleEndpointOf } from "../client-options.js";
import { withAdmin } from "../client-session.js";
import { printDocument } from "../failure.js";
import { wholeNumberIn } from "../number-options.js";
import { conflictDocument, conflictsText, partText } from "./conflict-text.js";

/** What fits on a screen or two; they are collected before the table is drawn. */
const LIMIT_DEFAULT = 100;
const LIMIT_MAX = 1_000_000;

interface ConflictFlags extends EndpointOptions {
  readonly bucket?: string;
  readonly prefix?: string;
  readonly limit: number;
  readonly values?: boolean;
}

const HELP = `
Two writes of a register conflict when neither had seen the other. The write with the higher timestamp is kept. Each node logs
what it discards itself, in buckets whose conflict log is on, and only for the partitions that it holds. So ask every node. A full log
drops its oldest entries. --values also shows the values, of large ones the first 16 KiB.
With --json: {conflicts: [{bucket, key, path, notedAt, kept, discarded}]}, where kept and discarded are {region, dot, hlc,
writtenAt, logical, deleted, sizeBytes}, with --values also {encoding, value}. value is null for a delete, and {"$bytes":
"<base64>"} if it was cut off. path is set for a register inside a map.`;

export function conflictsCommand(): Command {
  return addEndpointOptions(
    new Command("conflicts")
      .description("list the values that last-write-wins discarded on a node, newest first")
      .option("--bucket <B>", "only of this bucket")
      .option("--prefix <TEXT>", "only of keys that begin with this")
      .option("--limit <N>", "at most so many", wholeNumberIn(1, LIMIT_MAX), LIMIT_DEFAULT)
      .option("--values", "show the values, too"),
    undefined,
    ONE_NODE,
  )
    .addHelpText("after", HELP)
    .action(async (flags: ConflictFlags) => {
      const [conflicts, part] = await withAdmin(
        singleEndpointOf(flags),
        flags,
        async (admin) => [await collect(admin, flags), await partOf(admin, flags)] as const,
      );
      if (flags.json === true) printDocument({ conflicts: conflicts.map(conflictDocument) });
      else process.stdout.write(`${conflictsText(conflicts)}\n`);
      if (part !== "") process.stderr.write(`${part}\n`);
    });
}

async function collect(admin: AdminClient, flags: ConflictFlags): Promise<readonly Conflict[]> {
  const { bucket, limit, prefix, timeout: timeoutMs, values = false } = flags;
  const conflicts: Conflict[] = [];
  const selection = {
    limit,
    values,
    timeoutMs,
    ...(bucket === undefined ? {} : { bucket }),
    ...(prefix === undefined ? {} : { prefix }),
  };
  for await (const conflict of admin.conflicts(selection)) conflicts.push(conflict);
  return conflicts;
}

/** The conflicts are shown also if the node does not tell what it holds. */
async function partOf(admin: AdminClient, { timeout: timeoutMs }: ConflictFlags): Promise<string> {
  try {
    const [node, layout] = await Promise.all([
      admin.status({ timeoutMs }),
      admin.layout.describe({ timeoutMs }),
    ]);
    return partText(node, layout.partitionCount);
  } catch (error) {
    if (!(error instanceof AtollError)) throw error;
    return "the node has not told whether it holds all partitions: ask the other nodes, too";
  }
}

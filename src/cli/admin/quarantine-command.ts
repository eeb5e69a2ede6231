/**
 * `atoll admin quarantine`: lists and exports the writes that only a removed node holds, so that a person can decide
 * what to keep.
 */
import { Command, Option } from "commander";
import { BUCKET_TYPES, type BucketType } from "../client-options.js";
import { exactCodec } from "../data/exact-codec.js";
import { formatRow } from "../data/json-row.js";
import { showInLine } from "../data/json-value.js";
import { EXIT, printDocument } from "../failure.js";
import { printPaced } from "../paced-output.js";
import { counted, tableLines, wholeNumber } from "../table.js";
import { quarantinedWrites, quarantineFiles } from "./quarantine-lines.js";
import { mergedWrites } from "./quarantine-merge.js";

interface ListOptions {
  readonly data: readonly string[];
  readonly json?: boolean;
}

interface ExportOptions {
  readonly data: readonly string[];
  readonly bucket: string;
  readonly type: BucketType;
}

/** Of one bucket and type in one file. */
interface Summary {
  readonly file: string;
  readonly bucket: string;
  readonly type: string;
  values: number;
  deletes: number;
  damaged: number;
  /** When the first and the last were written, in ISO 8601. */
  oldest: string;
  newest: string;
}

const LIST_HELP = `
With --json: {files: [{file, bucket, type, values, deletes, damaged, oldest, newest}]}.`;

const EXPORT_HELP = `
Each line is {"key": …, "value": …}, as "import" reads it. Deletes, damaged rows, keys that are not text and values that cannot be
decoded are left out and counted on stderr; the exit code is then 1. Values that have expired are left out, too. Imported values are
new writes: they replace the value of a register, and stand beside those of a multi. They expire as "import --ttl" says, else by the default of the bucket.

Name the folders of all nodes that were removed together. A write that several of them have comes once, and one that another write in
these files has replaced is left out.`;

const LINES_HELP = `
Prints the lines of the files as one list, for a program of your own: all buckets and types, deletes included. A write that several
nodes have comes once, and one that another write in these files has replaced is left out.`;

export function quarantineCommand(): Command {
  const command = new Command("quarantine").description(
    "read the writes that a removed node left in its data folder",
  );
  command
    .command("list")
    .description("show how many writes of each bucket are in quarantine")
    .requiredOption("--data <DIR...>", "the data folders of the removed nodes")
    .option("--json", "print one JSON document")
    .addHelpText("after", LIST_HELP)
    .action(async ({ data, json }: ListOptions) => {
      const files = await summarize(data);
      if (json === true) return printDocument({ files });
      process.stdout.write(`${summaryText(files)}\n`);
    });
  command
    .command("export")
    .description("the values of one bucket as JSON lines on stdout")
    .requiredOption("--data <DIR...>", "the data folders of the removed nodes")
    .option("--bucket <B>", "the bucket", "default")
    .addOption(new Option("--type <T>", "the type of its keys").choices(BUCKET_TYPES).default("register"))
    .addHelpText("after", EXPORT_HELP)
    .action(exportValues);
  command
    .command("lines")
    .description("all writes as JSON lines on stdout, as the files have them")
    .requiredOption("--data <DIR...>", "the data folders of the removed nodes")
    .addHelpText("after", LINES_HELP)
    .action(async ({ data }: ListOptions) => {
      for await (const { covers: _, ...write } of mergedWrites(await quarantineFiles(data), () => true))
        await printPaced(`${JSON.stringify(write)}\n`);
    });
  return command;
}

async function summarize(folders: readonly string[]): Promise<Summary[]> {
  const summaries = new Map<string, Summary>();
  for (const file of await quarantineFiles(folders))
    for await (const { bucket, state, type, writtenAt } of quarantinedWrites(file)) {
      const id = JSON.stringify([file, bucket, type]);
      const counts = { values: 0, deletes: 0, damaged: 0 };
      const summary = summaries.get(id) ?? {
        file,
        bucket,
        type,
        ...counts,
        oldest: writtenAt,
        newest: writtenAt,
      };
      summaries.set(id, summary);
      summary[state === "value" ? "values" : state === "deleted" ? "deletes" : "damaged"]++;
      if (writtenAt < summary.oldest) summary.oldest = writtenAt;
      if (writtenAt > summary.newest) summary.newest = writtenAt;
    }
  return [...summaries.values()];
}

function summaryText(summaries: readonly Summary[]): string {
  return tableLines(
    [
      { title: "FILE" },
      { title: "BUCKET" },
      { title: "TYPE" },
      { title: "VALUES", align: "right" },
      { title: "DELETES", align: "right" },
      { title: "DAMAGED", align: "right" },
      { title: "OLDEST" },
      { title: "NEWEST" },
    ],
    summaries.map(({ file, bucket, type, values, deletes, damaged, oldest, newest }) => [
      file,
      bucket,
      type,
      wholeNumber(values),
      wholeNumber(deletes),
      wholeNumber(damaged),
      oldest,
      newest,
    ]),
  ).join("\n");
}

async function exportValues({ data, bucket, type }: ExportOptions): Promise<void> {
  let [rows, left, expired, expiring] = [0, 0, 0, 0];
  const writes = mergedWrites(
    await quarantineFiles(data),
    (write) => write.bucket === bucket && write.type === type,
  );
  for await (const write of writes) {
    if (write.state !== "value" || write.key === undefined) {
      left++;
      continue;
    }
    const { data: bytes, encoding, expiresAt, key } = write;
    if (expiresAt !== undefined && Date.parse(expiresAt) <= Date.now()) {
      expired++;
      continue;
    }
    let row: string;
    try {
      row = formatRow({ key, value: exactCodec.decode({ data: Buffer.from(bytes, "base64"), encoding }) });
    } catch (error) {
      const why = error instanceof Error ? error.message : String(error);
      process.stderr.write(`the value of ${showInLine(key)} cannot be decoded as ${encoding}: ${why}\n`);
      left++;
      continue;
    }
    await printPaced(row);
    rows++;
    if (expiresAt !== undefined) expiring++;
  }
  const rest =
    left === 0 ? "" : `, ${counted(left, "other")} left out: "list" counts them, the file has them`;
  const over = expired === 0 ? "" : `, ${wholeNumber(expired)} expired by now`;
  process.stderr.write(`${counted(rows, "row")}${over}${rest}\n`);
  if (expired > 0)
    process.stderr.write(
      'the cluster may still have what the expired values had replaced: "lines" has their keys\n',
    );
  if (expiring > 0)
    process.stderr.write(`an import drops the expiry time of ${counted(expiring, "row")}: give it --ttl\n`);
  if (rows + left + expired === 0)
    process.stderr.write(
      `the quarantine has no ${type} in bucket ${bucket}: "list" shows its buckets and their types\n`,
    );
  if (left > 0) process.exitCode = EXIT.failed;
}

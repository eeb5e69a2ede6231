/** `atoll import`: writes many keys from a file of JSON lines. */
import { Command } from "commander";
import { AtollError, type Entry, type Key, type Lifetime, type PutResult } from "../../client/index.js";
import {
  addClusterOptions,
  BULK_TIMEOUT_MS,
  type BucketType,
  type ClusterOptions,
} from "../client-options.js";
import { failureOf, withBucket } from "../client-session.js";
import { EXIT, printDocument } from "../failure.js";
import { ProgressBar } from "../progress-bar.js";
import { interruptOnSignals } from "../stop-on-signals.js";
import { counted, wholeNumber } from "../table.js";
import { FailureFile } from "./failure-file.js";
import { addTtlOption, type LifetimeOptions, lifetimeOf } from "./lifetime.js";
import { type ImportOutcome, RowImporter } from "./row-importer.js";
import { openLines, textLines } from "./text-lines.js";
import type { ValueBucket } from "./value-bucket.js";

const IMPORT_HELP = `
A line is {"key": "u42", "value": {"name": "Ada"}}. Bytes are {"$bytes": "<base64>"}, as "get --json" prints them. An integer
beyond 2^53 must be written {"$bigint": "<decimal>"}: a number that would be rounded is refused.
With "encoding": "json", the value is stored as JSON text. "export" adds this field, and the stored bytes as "data", where a value
would otherwise be stored differently. If you change such a value, its "data" is ignored.
The file is UTF-8 or UTF-16. If two lines have the same key, the later one wins; a multi keeps both. A line that cannot be
imported is left out: the first 20 are reported with their numbers, and the exit code is 1.
With --if-absent, a key that has a value keeps it, so only the first line of a key is imported. A multi also gets the lines of that key
that follow within 4,096 keys, as siblings. A key that was deleted has no value. If an import of a multi was killed, its last keys may lack
siblings, which another run with --if-absent does not add. Nor does it add those that have failed. A sibling also fails if its key has a value
that may come from an earlier line that has failed.
With --json: {rows, failed, seconds, rowsPerSecond, errors: [{line, message}], stoppedAtLine}, and with --if-absent also skipped. After an interruption,
stoppedAtLine is the last line that was imported or has failed. Hundreds of lines before it may have failed, and only the first 20
are named. So for a register, go on from the first line that has failed.
--failures writes {line, message, maybeApplied} for every line that fails, one on each line, in no certain order. With maybeApplied, the
cluster may have the row all the same: look at the key before you import that line into a multi again. The import stops if the file cannot be written.`;

const SIBLINGS_LEFT =
  "The last keys may lack siblings. Another run would add all siblings again, and with --if-absent none of those that are missing: " +
  "import only the lines that follow and those that have failed, without --if-absent for the keys that were begun.";

const SIBLING_IN_DOUBT =
  "not written: the key has a value, which may be that of an earlier line that has failed; if so, import this line without --if-absent";

/** How many keys `whereAbsent` remembers. It must exceed the rows that are in flight at once, or a sibling could come too late. */
const BEGUN_KEYS_MAX = 4_096;

type ImportFlags = ClusterOptions &
  LifetimeOptions & { readonly ifAbsent?: boolean; readonly failures?: string };

export function importCommand(): Command {
  const command = new Command("import")
    .description("Write many keys from a file of JSON lines, or from stdin.")
    .argument("<FILE>", "the file; - is stdin")
    .option("--if-absent", "write only keys that have no value")
    .option("--failures <FILE>", "name every line that fails in this new file")
    .addHelpText("after", IMPORT_HELP);
  return addTtlOption(addClusterOptions(command, BULK_TIMEOUT_MS)).action(
    async (file: string, options: ImportFlags) => {
      const startedAtMs = performance.now();
      const outcome = await importFile(file, options);
      summarize(outcome, (performance.now() - startedAtMs) / 1_000, options);
    },
  );
}

async function importFile(file: string, options: ImportFlags): Promise<ImportOutcome> {
  const { chunks, totalBytes } = await openLines(file);
  const progress = ProgressBar.onStderr("rows");
  const interrupted = new AbortController();
  const interrupt = (): void => {
    interrupted.abort();
    chunks.destroy();
  };
  const signals = interruptOnSignals(async () => interrupt());
  let failures: FailureFile | undefined;
  try {
    if (options.failures !== undefined) failures = new FailureFile(options.failures);
    return await withBucket(options, (bucket) =>
      RowImporter.run(textLines(chunks), {
        bucket: options.ifAbsent === true ? whereAbsent(bucket, options.type) : bucket,
        lifetime: lifetimeOf(options),
        timeoutMs: options.timeout,
        signal: interrupted.signal,
        onProgress: (rows, bytes) =>
          progress.update(rows, totalBytes === undefined ? undefined : bytes / totalBytes),
        onFailure: (failure) => {
          failures?.add(failure);
          if (failures?.problem !== undefined) interrupt();
        },
      }),
    );
  } finally {
    signals.close();
    progress.clear();
    chunks.destroy();
    failures?.close();
    if (failures?.problem !== undefined) process.stderr.write(`error: ${failures.problem}\n`);
  }
}

/** A batch takes no conditions, so each row is a put of its own. They share the frames of a pipeline. */
function whereAbsent(bucket: ValueBucket, type: BucketType): Pick<ValueBucket, "putMany"> {
  /** The latest keys of a multi that this import has begun, oldest first. Their further values are siblings. */
  const begun = new Set<Key>();
  /** The latest keys of a multi whose first write has failed, and may have been applied. A value that they have may be that of this import. */
  const inDoubt = new Set<Key>();
  const put = async ({ key, value }: Entry<unknown>, lifetime: Lifetime | undefined): Promise<PutResult> => {
    try {
      const result = await bucket.put(key, value, { ...lifetime, ifAbsent: !begun.has(key) });
      if (type === "multi") remember(begun, key);
      return result;
    } catch (thrown) {
      const { code, maybeApplied, reason } = AtollError.from(thrown);
      if (reason === "CONDITION_FAILED" && inDoubt.has(key))
        throw new AtollError({ code, reason: undefined, message: SIBLING_IN_DOUBT });
      if (type === "multi" && maybeApplied) remember(inDoubt, key);
      throw thrown;
    }
  };
  return {
    putMany: (entries, lifetime) =>
      Promise.all(
        entries.map((entry) =>
          put(entry, lifetime).then(
            (result) => ({ key: entry.key, ok: true, result }) as const,
            (thrown: unknown) => ({ key: entry.key, ok: false, error: AtollError.from(thrown) }) as const,
          ),
        ),
      ),
  };
}

function remember(keys: Set<Key>, key: Key): void {
  keys.add(key);
  for (const oldest of keys) {
    if (keys.size <= BEGUN_KEYS_MAX) break;
    keys.delete(oldest);
  }
}

function summarize(
  { rows, problems, skipped, stopped }: ImportOutcome,
  seconds: number,
  { failures, ifAbsent, json, type }: ImportFlags,
): void {
  const rowsPerSecond = Math.round(rows / seconds);
  for (const line of problems.lines()) process.stderr.write(`${line}\n`);
  if (stopped !== undefined) {
    process.stderr.write(`stopped at line ${stopped.line}: ${stopText(stopped.cause)}\n`);
    const lastNamed = problems.kept.at(-1);
    if (failures === undefined && lastNamed !== undefined && problems.count > problems.kept.length)
      process.stderr.write(
        `The failed lines that are not named are among the lines ${lastNamed.line + 1} to ${stopped.line}. An import of only the lines behind them would leave them out.\n`,
      );
    if (type === "multi") process.stderr.write(`${SIBLINGS_LEFT}\n`);
  }
  if (json === true) {
    printDocument({
      rows,
      ...(ifAbsent === true ? { skipped } : {}),
      failed: problems.count,
      seconds: Number(seconds.toFixed(3)),
      rowsPerSecond,
      errors: problems.kept,
      stoppedAtLine: stopped?.line ?? null,
    });
  } else {
    const kept = skipped === 0 ? "" : `, ${wholeNumber(skipped)} had a value already`;
    const bad = problems.count === 0 ? "" : `, ${wholeNumber(problems.count)} failed`;
    process.stdout.write(
      `${counted(rows, "row")} in ${seconds.toFixed(1)} s, ${wholeNumber(rowsPerSecond)} rows/s${kept}${bad}\n`,
    );
  }
  if (stopped?.cause instanceof AtollError && stopped.cause.code !== "UNAUTHENTICATED")
    process.exitCode = EXIT.unavailable;
  else if (stopped !== undefined || problems.count > 0) process.exitCode = EXIT.failed;
}

function stopText(cause: NonNullable<ImportOutcome["stopped"]>["cause"]): string {
  if (cause === "interrupted") return cause;
  if (cause instanceof AtollError) return failureOf(cause).text;
  const { unreadable } = cause;
  return `the next line cannot be read: ${unreadable instanceof Error ? unreadable.message : String(unreadable)}`;
}

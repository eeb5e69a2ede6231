/** `atoll export`: writes a bucket, or selected keys, to a file of JSON lines that `import` can read. */
import { createWriteStream, writeFileSync } from "node:fs";
import { access, constants, copyFile, lstat, realpath, rename, rm, stat } from "node:fs/promises";
import { dirname } from "node:path";
import { pipeline } from "node:stream/promises";
import { Command } from "commander";
import { isOverLimit, keyText, LimitWaits } from "../../client/backup.js";
import type { AtollError, BatchResult } from "../../client/index.js";
import { addClusterOptions, BULK_TIMEOUT_MS, type ClusterOptions } from "../client-options.js";
import { isUnavailable, withBucket } from "../client-session.js";
import { CommandFailure, EXIT, failed, printDocument, usageError } from "../failure.js";
import { flushFolder } from "../flush-folder.js";
import { openReplacement } from "../open-replacement.js";
import { printAll } from "../paced-output.js";
import { ProgressBar } from "../progress-bar.js";
import { interruptOnSignals } from "../stop-on-signals.js";
import { counted, wholeNumber } from "../table.js";
import { inCommandTerms } from "./command-terms.js";
import { formatRow } from "./json-row.js";
import { showInLine, textOrBytes } from "./json-value.js";
import { LineProblems } from "./line-problems.js";
import { type LineSource, openLines, type TextLine, textLines } from "./text-lines.js";
import type { ValueBucket, ValueRead } from "./value-bucket.js";

interface ExportOptions extends ClusterOptions {
  readonly keys?: string;
}

/** Keys are read in batches of so many. */
const BATCH_KEYS = 128;
const KEY_BYTES_MAX = 65_535;

const EXPORT_HELP = `
Each line is {"key": …, "value": …}, as "import" reads it; a multi gives one line for each of its values, the newest first. Without
--keys, all keys of the bucket that are of --type are exported in order, up to the last one that there was at the beginning.
Keys that are not UTF-8 cannot be written this way and count as failed. Keys from
--keys that do not exist, with or without the blanks around them, are skipped and counted. Expiry times are not exported:
imported values expire as "import --ttl" says, else by the default of the bucket. A value that the default codec of the SDK has not
written, such as JSON, also has the fields "encoding" and, if needed, "data", with which "import" stores the same bytes.
So has a value with a field or an item that is undefined, which "value" shows as null.
"import" writes the lines of a key one after the other, so the siblings of a multi come back in reverse order, and an import into a
register keeps the oldest. To keep the order, or the newest, reverse the lines first, for example with tac.
A FILE that exists is replaced at the end. To /dev/stdout and /dev/fd/N, the rows are written as they come, behind what is there.
If the cluster is gone or refuses the credentials, or the user may read none of the keys, the export ends, and does not replace FILE.
It does if only some keys have failed.
With --json: {rows, missing, failed, seconds, errors: [{line, message}]}, where line is a line of the --keys file, or without
--keys a line of the export.`;

export function exportCommand(): Command {
  const command = new Command("export")
    .description("Read a bucket, or some of its keys, into a file of JSON lines, or to stdout.")
    .argument("[FILE]", "file to write; - is stdout", "-")
    .option("--keys <FILE>", "the keys to read, one a line; - is stdin")
    .addHelpText("after", EXPORT_HELP);
  return addClusterOptions(command, BULK_TIMEOUT_MS).action(async (file: string, options: ExportOptions) => {
    if (file === "-" && options.json === true) {
      throw usageError("with --json, stdout is for the summary: name a FILE for the rows");
    }
    const startedAtMs = performance.now();
    const counts = await exportRows(
      options.keys === undefined ? undefined : await openLines(options.keys),
      file,
      options,
    );
    summarize(counts, (performance.now() - startedAtMs) / 1_000, options.json === true);
    if (counts.rows + counts.problems.count === 0 && options.keys === undefined)
      process.stderr.write(
        `The bucket has no key of the type ${options.type}. It may have others: --type chooses between register and multi, and \`atoll scan\` reads every type.\n`,
      );
  });
}

interface ExportCounts {
  rows: number;
  missing: number;
  readonly problems: LineProblems;
}

/** @param keys undefined: all that there are */
async function exportRows(
  keys: LineSource | undefined,
  file: string,
  options: ExportOptions,
): Promise<ExportCounts> {
  const counts: ExportCounts = { rows: 0, missing: 0, problems: new LineProblems() };
  const progress = ProgressBar.onStderr("rows");
  const interrupted = new AbortController();
  const { signal } = interrupted;
  // A pipe needs no tidying: a signal ends the process at once. No exit could, while a named pipe waits for its reader.
  const isPipe = file === "-" || (await stat(file).catch(() => undefined))?.isFIFO() === true;
  const signals = isPipe
    ? undefined
    : interruptOnSignals(async () => {
        interrupted.abort();
        keys?.chunks.destroy();
      });
  try {
    await withBucket(options, (bucket) => {
      const rows =
        keys === undefined
          ? scannedLines(bucket, counts, progress)
          : rowLines(bucket, keys, counts, progress, signal);
      return file === "-" ? printAll(rows) : writeWhole(rows, file, signal);
    });
    return counts;
  } catch (error) {
    if (signal.aborted) throw failed("interrupted");
    // The node's message speaks of one call, and may say that nothing was done.
    if (error instanceof CommandFailure)
      throw counts.rows === 0 ? error : error.followedBy("The export is incomplete: run it again.");
    throw failed(`cannot export to ${file}: ${error instanceof Error ? error.message : String(error)}`);
  } finally {
    signals?.close();
    progress.clear();
  }
}

/**
 * An export that fails leaves the file of the one before as it was. Pipes and devices are written to at once, and so are a file in a folder
 * where no other may be made, and a link to a file that does not exist yet.
 */
async function writeWhole(rows: AsyncIterable<string>, file: string, signal: AbortSignal): Promise<void> {
  const descriptor = await descriptorOfFile(file);
  if (descriptor !== undefined) {
    for await (const row of rows) {
      signal.throwIfAborted();
      writeFileSync(descriptor, row);
    }
    return;
  }
  const path = await realpath(file).catch(() => file);
  const isLoose = (await lstat(path).catch(() => undefined))?.isSymbolicLink() === true;
  const before = await stat(path).catch(() => undefined);
  const mayWrite = (what: string): Promise<boolean> =>
    access(what, constants.W_OK).then(
      () => true,
      () => false,
    );
  const isReplaceable = (await mayWrite(dirname(path))) && (before === undefined || (await mayWrite(path)));
  if (before?.isFile() === false || isLoose || !isReplaceable)
    return await pipeline(rows, createWriteStream(path), { signal });
  const unfinished = `${path}.unfinished`;
  // A later export takes that name over, also from one that was killed.
  const replacement = await openReplacement(unfinished, path, before?.mode);
  const { ino } = await replacement.stat();
  const isOurs = async (): Promise<boolean> => (await stat(unfinished).catch(() => undefined))?.ino === ino;
  try {
    // Without the flush, a power cut could leave an empty file in the place of the earlier export.
    await pipeline(rows, replacement.createWriteStream({ flush: true }), { signal });
    if (!(await isOurs())) throw new Error("another export to this file has begun meanwhile");
    // A file that is a mount of its own has to stay.
    await rename(unfinished, path).catch(() => copyFile(unfinished, path));
    await rm(unfinished, { force: true });
    await flushFolder(dirname(path));
  } catch (error) {
    if (await isOurs()) await rm(unfinished, { force: true });
    throw error;
  }
}

/**
 * The number behind a name such as `/dev/stdout`, if the shell has opened a file there. That file may hold the output of other commands,
 * and more may follow. So it must be neither replaced nor opened anew.
 */
async function descriptorOfFile(name: string): Promise<number | undefined> {
  const number = name === "/dev/stdout" ? "1" : /^\/(?:dev|proc\/self)\/fd\/(\d+)$/.exec(name)?.[1];
  if (number === undefined) return undefined;
  return (await stat(name).catch(() => undefined))?.isFile() === true ? Number(number) : undefined;
}

/** The lines of all keys, in their order. */
async function* scannedLines(
  bucket: ValueBucket,
  counts: ExportCounts,
  progress: ProgressBar,
): AsyncGenerator<string> {
  const unreadable = (message: string): void => counts.problems.add(counts.rows + 1, message);
  for await (const { key: bytes, values } of bucket.scan(({ message }) => unreadable(message))) {
    const key = textOrBytes(bytes);
    if (typeof key !== "string") {
      unreadable(`the key ${keyText(key)} is not UTF-8`);
      continue;
    }
    yield* linesOf(key, values, counts, counts.rows + 1);
    progress.update(counts.rows, undefined);
  }
}

/** The lines of the export, in the order of the keys. Throws if a right is lacking, and no key at all could be read. */
async function* rowLines(
  bucket: ValueBucket,
  { chunks, totalBytes }: LineSource,
  counts: ExportCounts,
  progress: ProgressBar,
  signal: AbortSignal,
): AsyncGenerator<string> {
  let denial: AtollError | undefined;
  for await (const batch of batches(textLines(chunks, KEY_BYTES_MAX))) {
    const keys = batch.flatMap(({ number, content }) => {
      if ("text" in content) return content.text === "" ? [] : [{ number, key: content.text }];
      counts.problems.add(number, content.fault);
      return [];
    });
    for (const { number, key, read } of await readListed(bucket, keys, signal)) {
      if (!read.ok) {
        if (read.error.code === "PERMISSION_DENIED") denial ??= read.error;
        counts.problems.add(number, inCommandTerms(read.error));
        continue;
      }
      if (read.result.values.length === 0) counts.missing += 1;
      yield* linesOf(key, read.result.values, counts, number);
    }
    const endBytes = batch.at(-1)?.endBytes ?? 0;
    progress.update(counts.rows, totalBytes === undefined ? undefined : endBytes / totalBytes);
  }
  // An empty file would take the place of an earlier export.
  if (denial !== undefined && counts.rows + counts.missing === 0) throw denial;
}

/** A value that cannot be written counts as failed at that line. */
function linesOf(key: string, values: readonly unknown[], counts: ExportCounts, line: number): string[] {
  return values.flatMap((value) => {
    try {
      const row = formatRow({ key, value });
      counts.rows += 1;
      return row;
    } catch (error) {
      counts.problems.add(
        line,
        `the value of ${showInLine(keyText(key))} cannot be written: ${String(error)}`,
      );
      return [];
    }
  });
}

interface ListedKey {
  /** Its line in the list. */
  readonly number: number;
  readonly key: string;
}

interface ListedRead extends ListedKey {
  readonly read: BatchResult<ValueRead>;
}

/**
 * Reads the keys of a list, in its order. Lists carry blanks around their keys that nobody sees: a key that does not exist as
 * it is written is read without them, and a line of blanks is an empty line. Rejects when the cluster is not there,
 * or refuses the credentials. Waits at a limit of the user, and rejects when nothing gets through any more.
 */
export async function readListed(
  bucket: Pick<ValueBucket, "getMany">,
  keys: readonly ListedKey[],
  signal?: AbortSignal,
  waits = new LimitWaits(),
): Promise<readonly ListedRead[]> {
  const asWritten = await readWithinLimits(bucket, keys, signal, waits);
  const isPadded = ({ key, read }: ListedRead): boolean =>
    key !== key.trim() && read.ok && read.result.values.length === 0;
  const trimmed = asWritten.filter(isPadded).map(({ number, key }) => ({ number, key: key.trim() }));
  const asMeant = await readWithinLimits(
    bucket,
    trimmed.filter(({ key }) => key !== ""),
    signal,
    waits,
  );
  const byLine = new Map(asMeant.map((listed) => [listed.number, listed]));
  return asWritten.flatMap((listed) => (isPadded(listed) ? (byLine.get(listed.number) ?? []) : listed));
}

/** Asks again for the keys that were refused at a limit. */
async function readWithinLimits(
  bucket: Pick<ValueBucket, "getMany">,
  keys: readonly ListedKey[],
  signal: AbortSignal | undefined,
  waits: LimitWaits,
): Promise<readonly ListedRead[]> {
  const done: ListedRead[] = [];
  for (let pending = keys; ;) {
    const heldUp: ListedKey[] = [];
    let refusal: AtollError | undefined;
    for (const listed of await readAll(bucket, pending))
      if (!listed.read.ok && isOverLimit(listed.read.error)) {
        refusal = listed.read.error;
        heldUp.push(listed);
      } else done.push(listed);
    if (heldUp.length < pending.length) waits.succeeded();
    if (refusal === undefined) return done.sort((a, b) => a.number - b.number);
    if (!(await waits.mayRetry(refusal, signal))) throw refusal;
    pending = heldUp;
  }
}

async function readAll(
  bucket: Pick<ValueBucket, "getMany">,
  keys: readonly ListedKey[],
): Promise<readonly ListedRead[]> {
  if (keys.length === 0) return [];
  const results = await bucket.getMany(keys.map(({ key }) => key));
  const gone = clusterGone(results);
  if (gone !== undefined) throw gone;
  // This says nothing about the key. To count it as failed would put the rows so far in the place of an earlier, whole export.
  for (const read of results) if (!read.ok && read.error.code === "UNAUTHENTICATED") throw read.error;
  return results.flatMap((read, at) => {
    const listed = keys[at];
    return listed === undefined ? [] : { ...listed, read };
  });
}

/** Why not one key of a batch could be read, when it is that the cluster is not there: the next batch would wait too. */
function clusterGone(results: readonly BatchResult<ValueRead>[]): AtollError | undefined {
  const errors = results.flatMap((item) => (item.ok ? [] : [item.error]));
  const isGone = errors.length === results.length && errors.every(isUnavailable);
  return isGone ? errors[0] : undefined;
}

async function* batches(lines: AsyncIterable<TextLine>): AsyncGenerator<TextLine[]> {
  let batch: TextLine[] = [];
  for await (const line of lines) {
    batch.push(line);
    if (batch.length < BATCH_KEYS) continue;
    yield batch;
    batch = [];
  }
  if (batch.length > 0) yield batch;
}

function summarize({ rows, missing, problems }: ExportCounts, seconds: number, isJson: boolean): void {
  for (const line of problems.lines()) process.stderr.write(`${line}\n`);
  if (isJson) {
    const elapsed = Number(seconds.toFixed(3));
    printDocument({ rows, missing, failed: problems.count, seconds: elapsed, errors: problems.kept });
  } else {
    const absent = missing === 0 ? "" : `, ${counted(missing, "key")} not found`;
    const bad = problems.count === 0 ? "" : `, ${wholeNumber(problems.count)} failed`;
    process.stderr.write(`${counted(rows, "row")} in ${seconds.toFixed(1)} s${absent}${bad}\n`);
  }
  if (problems.count > 0) process.exitCode = EXIT.failed;
}

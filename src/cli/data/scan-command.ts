/** `atoll scan`: prints the keys of a bucket in order, with their values, as they arrive. */
import { Argument, Command } from "commander";
import {
  type AtollClient,
  AtollError,
  type CounterRow,
  type Keyed,
  type MayBeUndecoded,
  type Scan,
  type ScanOptions,
} from "../../client/index.js";
import { keyHash } from "../../codec/index.js";
import { addRoutingOptions, type RoutingOptions } from "../client-options.js";
import { failureOf, withClient } from "../client-session.js";
import { beginDocument } from "../failure.js";
import { jsonText } from "../json-text.js";
import { wholeNumberIn } from "../number-options.js";
import { printAll } from "../paced-output.js";
import { expiryText } from "./data-command.js";
import { showInLine, textOrBytes, toJson } from "./json-value.js";
import { showUndecoded } from "./undecoded-value.js";

const TYPES = ["register", "multi", "counter", "flag", "set", "map"] as const;

interface ScanFlags extends RoutingOptions {
  readonly prefix?: string;
  readonly from?: string;
  readonly to?: string;
  readonly reverse?: boolean;
  readonly keysOnly?: boolean;
  readonly hashes?: boolean;
  readonly limit?: number;
  readonly pageToken?: string;
}

const HELP = `
Prints one key a line in byte order, followed by a tab and its value; a multi has one line for each value. For flags, sets and
maps only the keys are printed, and only flags that are on. If --limit ends the scan early, a page token is printed on stderr:
continue with --page-token. Control characters such as line breaks and tabs are shown as \\n, \\t, \\u001b; --json has them exactly.
With --json: {rows, pageToken}. A row is {key, value, context, hlc, expiresAt}, for a multi {key, values, context, hlc,
expiresAt}, for a counter {key, value, expiresAt}, with --hashes {key, hash}, and otherwise {key}. pageToken is null at the end. If
the scan fails midway, the document ends with {error}. A value that cannot be decoded is printed as bytes, with --json as
{undecoded: {message, values}}; the scan continues, the document ends with the {error} of the first such value, and the exit code
is 1. Keys that are not UTF-8 are {"$bytes": "<base64>"}, and counters beyond 2^53 are {"$bigint": "<decimal>"}.`;

export function scanCommand(): Command {
  const command = new Command("scan")
    .description("List the keys of a bucket in order, with their values.")
    .addArgument(new Argument("<TYPE>", "data type of the bucket").choices(TYPES))
    .argument("<BUCKET>", "the bucket")
    .option(
      "--prefix <TEXT>",
      "only keys that begin with this; with a whole {tag} in it, one partition is read",
    )
    .option("--from <KEY>", "only keys from this one on")
    .option("--to <KEY>", "only keys before this one")
    .option("--reverse", "from the last key to the first")
    .option("--keys-only", "leave the values out")
    .option("--hashes", "only the keys, each behind the hash by which the logs of nodes name it")
    .option("--limit <N>", "return at most this number of keys", wholeNumberIn(1, 2 ** 32 - 1))
    .option("--page-token <TOKEN>", "continue an earlier scan with the same options")
    .addHelpText("after", HELP);
  return addRoutingOptions(command).action((type: (typeof TYPES)[number], bucket: string, flags: ScanFlags) =>
    withClient(flags, (client) =>
      show(openRows(client, type, bucket, flags), flags.pageToken, flags.json === true),
    ),
  );
}

/** One key, ready to be shown. */
interface ShownRow {
  /** With `--json`. */
  readonly document: object;
  /** Without. */
  readonly lines: string;
  /** Why its value cannot be decoded. */
  readonly error?: AtollError | undefined;
}

interface Rows {
  readonly scan: Scan<unknown>;
  readonly shown: AsyncIterable<ShownRow>;
}

function openRows(client: AtollClient, type: (typeof TYPES)[number], bucket: string, flags: ScanFlags): Rows {
  const options = { ...scanOptions(flags), keys: "bytes" } as const;
  if (flags.hashes === true) return rowsOf(keyed(client, type, bucket).keys(options), hashRow);
  if (flags.keysOnly !== true) {
    if (type === "register")
      return rowsOf(client.register(bucket).scan(options), (row) =>
        valuesRow(row, () => ({ document: { value: toJson(row.value) }, texts: [showInLine(row.value)] })),
      );
    if (type === "multi")
      return rowsOf(client.multi(bucket).scan(options), (row) =>
        valuesRow(row, () => ({
          document: { values: row.values.map(toJson) },
          texts: row.values.map(showInLine),
        })),
      );
    if (type === "counter") return rowsOf(client.counter(bucket).scan(options), counterRow);
  }
  return rowsOf(keyed(client, type, bucket).keys(options), keyRow);
}

function keyed(client: AtollClient, type: (typeof TYPES)[number], bucket: string): Keyed {
  switch (type) {
    case "register":
      return client.register(bucket);
    case "multi":
      return client.multi(bucket);
    case "counter":
      return client.counter(bucket);
    case "flag":
      return client.flag(bucket);
    case "set":
      return client.set(bucket);
    case "map":
      return client.map(bucket);
  }
}

function rowsOf<Row>(scan: Scan<Row>, shownOf: (row: Row) => ShownRow): Rows {
  return { scan, shown: mapped(scan, shownOf) };
}

async function* mapped<Row>(scan: Scan<Row>, shownOf: (row: Row) => ShownRow): AsyncGenerator<ShownRow> {
  for await (const row of scan) yield shownOf(row);
}

function keyRow(bytes: Uint8Array): ShownRow {
  const key = textOrBytes(bytes);
  return { document: { key: toJson(key) }, lines: `${showInLine(key)}\n` };
}

function hashRow(bytes: Uint8Array): ShownRow {
  const key = textOrBytes(bytes);
  const hash = keyHash(Buffer.from(bytes));
  return { document: { key: toJson(key), hash }, lines: `${hash}\t${showInLine(key)}\n` };
}

function counterRow({ expiresAt, key: bytes, value }: CounterRow<Uint8Array>): ShownRow {
  const key = textOrBytes(bytes);
  return {
    document: { key: toJson(key), value: toJson(value), expiresAt: expiryText(expiresAt) },
    lines: `${showInLine(key)}\t${value}\n`,
  };
}

interface DecodedValues {
  readonly document: object;
  /** Of each value. */
  readonly texts: readonly string[];
  readonly error?: AtollError;
}

interface ScannedValues extends MayBeUndecoded {
  readonly key: Uint8Array;
  readonly context: Uint8Array;
  readonly hlc: bigint;
  readonly expiresAt: Date | undefined;
}

function valuesRow(row: ScannedValues, decoded: () => DecodedValues): ShownRow {
  const key = textOrBytes(row.key);
  const { document, error, texts } = row.undecoded === undefined ? decoded() : showUndecoded(row.undecoded);
  return {
    document: {
      key: toJson(key),
      ...document,
      context: Buffer.from(row.context).toString("base64"),
      hlc: row.hlc.toString(),
      expiresAt: expiryText(row.expiresAt),
    },
    lines: texts.map((text) => `${showInLine(key)}\t${text}\n`).join(""),
    error,
  };
}

/** Rows go out as they come, no faster than they are read; nothing but the page at hand is in memory. */
async function show(rows: Rows, given: string | undefined, isJson: boolean): Promise<void> {
  let failure: AtollError | undefined;
  const fail = (error: AtollError): void => {
    failure = error;
  };
  await printAll(isJson ? documentParts(rows, fail) : lines(rows, fail));
  const { pageToken } = rows.scan;
  // A token that the caller gave is not printed again: it is either refused or known already.
  if (!isJson && typeof pageToken === "string" && pageToken !== given)
    process.stderr.write(`page token: ${pageToken}\n`);
  if (failure !== undefined) throw failure;
}

/** An error that left through the stream would end stdout with what is still to be written. */
async function* lines({ shown }: Rows, fail: (error: AtollError) => void): AsyncGenerator<string> {
  try {
    for await (const row of shown) yield row.lines;
  } catch (thrown) {
    fail(AtollError.from(thrown));
  }
}

/** One document, also of a scan that fails in the middle; one that fails at once leaves it to the failure. */
async function* documentParts(
  { scan, shown }: Rows,
  fail: (error: AtollError) => void,
): AsyncGenerator<string> {
  let rows = 0;
  let undecoded: AtollError | undefined;
  const end = (more: object): string => {
    const tail = JSON.stringify({ pageToken: scan.pageToken ?? null, ...more });
    return `${rows === 0 ? '{"rows":[' : ""}],${tail.slice(1)}\n`;
  };
  try {
    for await (const { document, error } of shown) {
      undecoded ??= error;
      if (rows === 0) beginDocument();
      yield `${rows === 0 ? '{"rows":[' : ","}${jsonText(document)}`;
      rows += 1;
    }
    yield end(undecoded === undefined ? {} : failureOf(undecoded).document);
  } catch (thrown) {
    const error = AtollError.from(thrown);
    fail(error);
    if (rows > 0) yield end(failureOf(error).document);
  }
}

/** The most that the server gives at once. */
const PAGE_SIZE = 1_000;

function scanOptions({ from, limit, pageToken, prefix, reverse, to }: ScanFlags): ScanOptions {
  return {
    pageSize: Math.min(PAGE_SIZE, limit ?? PAGE_SIZE),
    ...(prefix === undefined ? {} : { prefix }),
    ...(from === undefined ? {} : { start: from }),
    ...(to === undefined ? {} : { end: to }),
    ...(reverse === undefined ? {} : { reverse }),
    ...(limit === undefined ? {} : { limit }),
    ...(pageToken === undefined ? {} : { pageToken }),
  };
}

/** `atoll watch`: prints the changes of a bucket as they arrive, until a signal stops it. */
import { Argument, Command, InvalidArgumentError, Option } from "commander";
import {
  type AtollClient,
  AtollError,
  type Change,
  type Count,
  type GoneEntry,
  type Keyed,
  type MapEntry,
  type MapShown,
  type WatchOptions,
} from "../../client/index.js";
import { addRoutingOptions, lastingTlsOf, type RoutingOptions } from "../client-options.js";
import { failureOf, withClient } from "../client-session.js";
import { beginDocument } from "../failure.js";
import { jsonText } from "../json-text.js";
import { wholeNumberIn } from "../number-options.js";
import { outlastOutput } from "../output-failure.js";
import { printPaced } from "../paced-output.js";
import { interruptOnSignals } from "../stop-on-signals.js";
import { showInLine, textOrBytes, toJson } from "./json-value.js";
import { formatPath } from "./map-path-text.js";
import { showUndecoded } from "./undecoded-value.js";

const TYPES = ["register", "multi", "counter", "flag", "set", "map"] as const;

interface WatchFlags extends RoutingOptions {
  readonly prefix?: string;
  readonly key?: string;
  readonly since?: string;
  readonly as?: string;
  readonly existing?: boolean;
  readonly for?: number;
  readonly limit?: number;
}

const HELP = `
Prints one change a line, separated by tabs: put or deleted, the key, and its new value; for a set the member, for a map the path
and value of the leaf. Control characters such as line breaks and tabs are shown as \\n, \\t, \\u001b. Several quick writes of a key may
appear as one change. At the end a token is printed on stderr: resume with --since.
With --as NAME the cluster keeps the position. Commands and programs that use the same name share the changes, and the next one
continues where they were. A change counts as done once its line is written. A new subscription begins now, or with --existing.
If the reader closes the pipe, the command leaves the subscription at its next line, with exit code 1. That line comes again.
There is no token then: with --json it is null. "atoll subscription list" shows how far each one is.
With --json, each line is a document. A change is {kind, key, initial, hlc, dots}, and in addition for a register {value,
context}, for a multi {values, context}, for a counter or a flag {value}, for a set {member}, for a map {path, type} with
{value} or {member}. The last line is {token}, or {error} if the watch failed. A value that cannot be decoded
is printed as bytes, with --json as {undecoded: {message, values}}; the watch continues, its last line also has the {error} of
the first such value, and the exit code is 1.`;

export function watchCommand(): Command {
  const command = new Command("watch")
    .description("Follow the changes of a bucket as they become visible in the region.")
    .addArgument(new Argument("<TYPE>", "data type of the bucket").choices(TYPES))
    .argument("<BUCKET>", "the bucket")
    .option(
      "--prefix <TEXT>",
      "only keys that begin with this; with a whole {tag} in it, one partition is followed",
    )
    .option("--key <KEY>", "only this key")
    .option("--since <TOKEN>", "resume an earlier watch of the same keys")
    .addOption(
      new Option(
        "--as <NAME>",
        "take part in the subscription of this name, or begin it; not with --prefix, --key or --since",
      ).conflicts(["prefix", "key", "since"]),
    )
    .option(
      "--existing",
      "start with the existing data, read at --consistency, then follow the changes without a gap",
    )
    .option(
      "--for <TIME>",
      "stop after this time: 500ms, 30s, 5m, 1h (default: until it is interrupted)",
      parseTimeMs,
    )
    .option("--limit <N>", "stop after this number of changes", wholeNumberIn(1, 9_999_999_999))
    .addHelpText("after", HELP);
  return addRoutingOptions(command).action(
    (type: (typeof TYPES)[number], bucket: string, flags: WatchFlags) =>
      withClient(
        flags,
        (client) => show(openWatch(client, type, bucket, followedBy(client, flags)), flags),
        lastingTlsOf,
      ),
  );
}

/** What of a change depends on the type of its bucket. */
interface Shown {
  /** With `--json`. */
  readonly document: object;
  /** Without: what is put, in columns. */
  readonly columns: readonly string[];
}

type AnyChange = Change<{ readonly kind: "put" | "deleted" }, Uint8Array> & Acknowledged;

/** A subscription is acknowledged at its changes, and a watch as a whole. */
interface Acknowledged {
  readonly ack?: () => void;
}

/** A watch, or a subscription, which has no token. */
interface Feed<Item> extends AsyncIterable<Item>, Acknowledged {
  ready(): Promise<void>;
  return(): Promise<unknown>;
  readonly token?: string | undefined;
  readonly cutSinceMs: number | undefined;
  readonly cutBy: AtollError | undefined;
}

type Follow = <Shown extends object>(bucket: Keyed<Shown>) => Feed<Change<Shown, Uint8Array> & Acknowledged>;

interface Opened {
  readonly watch: Feed<unknown>;
  readonly changes: AsyncIterable<{ readonly change: AnyChange; readonly shown: Shown }>;
}

function followedBy(client: AtollClient, flags: WatchFlags): Follow {
  const { as: name, existing = false } = flags;
  if (name === undefined) return (bucket) => bucket.watch({ ...optionsOf(flags), keys: "bytes" });
  return (bucket) => client.subscribe(name, bucket, { withExisting: existing, keys: "bytes" });
}

function openWatch(
  client: AtollClient,
  type: (typeof TYPES)[number],
  bucket: string,
  follow: Follow,
): Opened {
  switch (type) {
    case "register":
      return opened(follow(client.register(bucket)), ({ context, kind, value }) => ({
        document: { value: toJson(value), context: base64(context) },
        columns: kind === "put" ? [showInLine(value)] : [],
      }));
    case "multi":
      return opened(follow(client.multi(bucket)), ({ context, values }) => ({
        document: { values: values.map(toJson), context: base64(context) },
        columns: values.map(showInLine),
      }));
    case "counter":
      return opened(follow(client.counter(bucket)), valueShown);
    case "flag":
      return opened(follow(client.flag(bucket)), valueShown);
    case "set":
      return opened(follow(client.set(bucket, { members: "bytes" })), ({ member }) => {
        const shown = textOrBytes(member);
        return { document: { member: toJson(shown) }, columns: [showInLine(shown)] };
      });
    case "map":
      return opened(follow(client.map(bucket)), leafShown);
  }
}

function opened<Item extends AnyChange>(watch: Feed<Item>, shownOf: (change: Item) => Shown): Opened {
  return { watch, changes: mapped(watch, shownOf) };
}

async function* mapped<Item extends AnyChange>(
  watch: Feed<Item>,
  shownOf: (change: Item) => Shown,
): AsyncGenerator<{ change: Item; shown: Shown }> {
  for await (const change of watch) yield { change, shown: shownUndecoded(change) ?? shownOf(change) };
}

/** Undefined: all of it can be decoded. */
function shownUndecoded({ undecoded }: AnyChange): Shown | undefined {
  if (undecoded === undefined) return undefined;
  const { document, texts } = showUndecoded(undecoded);
  return { document, columns: texts };
}

function valueShown({ kind, value }: { readonly kind: string; readonly value: Count | boolean }): Shown {
  return { document: { value: toJson(value) }, columns: kind === "put" ? [`${value}`] : [] };
}

function leafShown({ entry }: MapShown): Shown {
  const { path, type } = entry;
  const held = heldIn(entry);
  const isCount = type === "counter" && "value" in entry;
  return {
    document: { path, type, ...mapFields(held, toJson) },
    columns: [
      showInLine(formatPath(path)),
      ...(isCount ? [`${entry.value}`] : Object.values(held).map((value) => showInLine(value))),
    ],
  };
}

/** What the leaf holds, by the name that it has in a document. */
function heldIn(entry: MapEntry | GoneEntry): Readonly<Record<string, unknown>> {
  if ("value" in entry) return { value: entry.value };
  return "member" in entry ? { member: entry.member } : {};
}

function mapFields(fields: Readonly<Record<string, unknown>>, shownOf: (value: unknown) => unknown): object {
  return Object.fromEntries(Object.entries(fields).map(([name, value]) => [name, shownOf(value)]));
}

/** Lines go out as changes come, no faster than they are read. */
async function show({ changes, watch }: Opened, flags: WatchFlags): Promise<void> {
  const isJson = flags.json === true;
  const signals = interruptOnSignals(() => watch.return().then(() => undefined));
  const end = (): void => void watch.return();
  // A consumer has to leave its subscription, also if the reader has closed the pipe, as `head` does.
  const lasting = outlastOutput();
  let timer: NodeJS.Timeout | undefined;
  let hasBegun = false;
  let undecoded: AtollError | undefined;
  const cutTimer = warnWhenCutOff(watch);
  try {
    await watch.ready();
    hasBegun = true;
    if (flags.for !== undefined) timer = setTimeout(end, flags.for);
    let left = flags.limit ?? Number.POSITIVE_INFINITY;
    for await (const { change, shown } of changes) {
      if (isJson) beginDocument();
      await printPaced(isJson ? documentOf(change, shown) : lineOf(change, shown));
      undecoded ??= change.undecoded?.error;
      change.ack?.();
      watch.ack?.();
      left -= 1;
      if (left === 0) break;
    }
    const { token } = watch;
    const failure = undecoded === undefined ? {} : failureOf(undecoded).document;
    if (isJson) beginDocument();
    if (isJson) await printPaced(`${JSON.stringify({ token: token ?? null, ...failure })}\n`);
    else if (token !== undefined) process.stderr.write(`token: ${token}\n`);
  } catch (thrown) {
    if (lasting.hasOutputFailed) return;
    const error = AtollError.from(thrown);
    if (isJson) beginDocument();
    if (isJson) await printPaced(`${JSON.stringify(failureOf(error).document)}\n`).catch(() => undefined);
    else if (hasBegun && watch.token !== undefined) process.stderr.write(`token: ${watch.token}\n`);
    throw error;
  } finally {
    clearTimeout(timer);
    clearInterval(cutTimer);
    signals.close();
    lasting.close();
    await watch.return();
  }
}

/** A shorter cut is a restart of a node, or a change to another one. */
const CUT_WARNING_MS = 10_000;

/** A watch tries again for ever, and would look like one of a quiet bucket. */
export function warnWhenCutOff(watch: Pick<Opened["watch"], "cutBy" | "cutSinceMs">): NodeJS.Timeout {
  let wasCut = false;
  return setInterval(() => {
    const isCut = Date.now() - (watch.cutSinceMs ?? Number.POSITIVE_INFINITY) >= CUT_WARNING_MS;
    const cause = watch.cutBy === undefined ? "" : `; the last failure: ${watch.cutBy.message}`;
    if (isCut && !wasCut)
      process.stderr.write(
        `no node serves the watch, and it keeps trying; if all nodes were replaced, start it again with another --endpoint${cause}\n`,
      );
    else if (wasCut && !isCut) process.stderr.write("the watch goes on\n");
    wasCut = isCut;
  }, 1_000).unref();
}

function documentOf({ dots, hlc, initial, key, kind }: AnyChange, { document }: Shown): string {
  const named = { kind, key: toJson(textOrBytes(key)), ...document, initial, hlc: hlc.toString(), dots };
  return `${jsonText(named)}\n`;
}

function lineOf({ key, kind }: AnyChange, { columns }: Shown): string {
  return `${[kind, showInLine(textOrBytes(key)), ...columns].join("\t")}\n`;
}

function base64(bytes: Uint8Array): string {
  return Buffer.from(bytes).toString("base64");
}

function optionsOf({ existing, key, prefix, since }: WatchFlags): WatchOptions {
  return {
    ...(prefix === undefined ? {} : { prefix }),
    ...(key === undefined ? {} : { key }),
    ...(since === undefined ? {} : { since }),
    ...(existing === undefined ? {} : { withExisting: existing }),
  };
}

const UNITS_MS: Readonly<Record<string, number>> = { ms: 1, s: 1_000, m: 60_000, h: 3_600_000 };
const TIME_MS_MAX = 2 ** 31 - 1;

function parseTimeMs(text: string): number {
  const [, digits, unit = ""] = /^(\d{1,9})(ms|s|m|h)$/.exec(text) ?? [];
  const timeMs = Number(digits) * (UNITS_MS[unit] ?? Number.NaN);
  if (timeMs >= 1 && timeMs <= TIME_MS_MAX) return timeMs;
  throw new InvalidArgumentError(
    "Use a whole number with its unit, like 500ms, 30s, 5m or 1h; up to 24 days.",
  );
}

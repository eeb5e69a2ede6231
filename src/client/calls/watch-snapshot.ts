/**
 * Reads the present content of a bucket or a key, in the form of changes. A watch delivers this snapshot first if
 * `withExisting` asks for it.
 */
import type { kv } from "../../wire/index.js";
import { AtollError } from "../errors/atoll-error.js";
import { attemptFailure } from "../errors/attempt-failure.js";
import type { CallOptions } from "../options/settings.js";
import type { BucketCalls } from "./bucket-calls.js";
import { LimitWaits } from "./limit-waits.js";
import { scanPages } from "./scan-calls.js";
import { backOff, mayPass, type WatchConnection } from "./watch-outage.js";
import type { WatchQuery } from "./watch-stream.js";
import type { GivenUpTo } from "./watch-token.js";

const NOTHING = Buffer.alloc(0);

/** One existing value, and how much of the snapshot has been delivered with it. */
interface Existing {
  readonly change: kv.Change__Output;
  readonly upTo: GivenUpTo;
}

/** Where a snapshot begins. */
interface SnapshotStart {
  /** How much of the snapshot an earlier watch has delivered. */
  readonly from: GivenUpTo;
  /** Whether the position of the watch comes from a token. */
  readonly isResumed: boolean;
}

/**
 * After a failure that may pass, it continues behind the last value, for as long as the caller waits. A first read that the
 * nodes refuse fails like any other call, so that the caller hears of a consistency that cannot be had.
 *
 * @param calls belong to a session that has seen everything before the watch
 * @param connection is kept up to date
 * @param callers the signal of the program, which ends the scan between two pages, too
 * @throws AtollError RESYNC if the nodes cannot account for the writes before a position that was resumed or cut off
 */
export async function* readSnapshot(
  calls: BucketCalls,
  query: WatchQuery,
  start: SnapshotStart,
  options: CallOptions & { readonly signal: AbortSignal },
  connection: WatchConnection,
  callers: AbortSignal | undefined,
): AsyncGenerator<Existing, void, undefined> {
  let { from, isResumed } = start;
  let isUnderWay = false;
  let failures = 0;
  for (;;) {
    try {
      for await (const existing of readFrom(calls, query, from, options, callers)) {
        from = existing.upTo;
        isUnderWay = true;
        failures = 0;
        connection.cutSinceMs = undefined;
        connection.cutBy = undefined;
        yield existing;
      }
      return;
    } catch (thrown) {
      const error = AtollError.from(thrown);
      if (isResumed && error.reason === "SESSION_LOST") throw positionLost(error);
      isUnderWay ||= attemptFailure(error).scope === "node";
      if (!isUnderWay || !mayPass(error) || options.signal.aborted) throw error;
      connection.cutBy = error;
    }
    isResumed = true;
    await backOff(calls.dispatcher, connection, failures++, options.signal);
  }
}

/** The session is made from the position, so every watch from the same token would lose it, too. */
function positionLost(cause: AtollError): AtollError {
  return new AtollError({
    code: "OUT_OF_RANGE",
    reason: "RESYNC",
    message:
      "the nodes have restarted since the position of the watch, and cannot tell whether they have all writes before it: begin a new watch with the existing values",
    cause,
  });
}

async function* readFrom(
  calls: BucketCalls,
  query: WatchQuery,
  from: GivenUpTo,
  options: CallOptions,
  callers: AbortSignal | undefined,
): AsyncGenerator<Existing, void, undefined> {
  const hasElements = calls.type === "DATA_TYPE_SET" || calls.type === "DATA_TYPE_MAP";
  if (from.kind === "amid") yield* elementsOf(calls, from, options);
  if (query.key.length > 0) {
    if (from.kind !== "nothing") return;
    const { key } = query;
    if (hasElements) return yield* elementsOf(calls, { key, elements: NOTHING }, options);
    const { found, ...shown } = await calls.get(key, options);
    if (found) yield { change: { ...SHOWS_NOTHING, ...shown, key }, upTo: { kind: "key", key } };
    return;
  }
  const scan = {
    prefix: query.prefix,
    share: query.share,
    start: NOTHING,
    end: NOTHING,
    isReverse: false,
    isKeysOnly: hasElements,
    pageSize: 0,
    pageToken: from.kind === "nothing" ? NOTHING : from.key,
    limit: 0,
  };
  for await (const { rows } of scanPages(calls, scan, options, callers))
    for (const row of rows) {
      const { key } = row;
      if (hasElements) yield* elementsOf(calls, { key, elements: NOTHING }, options);
      else
        yield {
          change: { ...SHOWS_NOTHING, ...row, hlc: row.values[0]?.hlc ?? "0" },
          upTo: { kind: "key", key },
        };
    }
}

/** The elements of one key, page by page. A watch that continues inside a page gets the whole page again. */
async function* elementsOf(
  calls: BucketCalls,
  { elements: from, key }: { readonly key: Buffer; readonly elements: Buffer },
  options: CallOptions,
): AsyncGenerator<Existing, void, undefined> {
  let pageToken = from;
  const waits = new LimitWaits();
  do {
    const terms = calls.terms(options);
    const read = () => calls.read(calls.address(key), terms, { pageToken });
    const page = await waits.run(read, terms.deadlineMs, terms.signal);
    const { nextPageToken } = page;
    for (const [index, element] of page.elements.entries()) {
      const isLast = index + 1 === page.elements.length;
      const change = { ...SHOWS_NOTHING, key, element };
      if (isLast && nextPageToken.length === 0) yield { change, upTo: { kind: "key", key } };
      else yield { change, upTo: { kind: "amid", key, elements: isLast ? nextPageToken : pageToken } };
    }
    pageToken = nextPageToken;
  } while (pageToken.length > 0);
}

const SHOWS_NOTHING: kv.Change__Output = {
  key: NOTHING,
  isDeleted: false,
  values: [],
  counter: "0",
  flag: false,
  element: null,
  context: NOTHING,
  hlc: "0",
  partition: 0,
  dots: [],
  expiresAtMs: "0",
};

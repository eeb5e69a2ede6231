/**
 * Reads the pages of a scan. A scan outlives its stream: when the stream breaks or a node stays silent, another node
 * continues after the last page. Nodes are chosen, and failures are judged, as for any other call.
 */
import type { kv } from "../../wire/index.js";
import { type CallTerms, readOptions } from "../connection/call-terms.js";
import { AtollError } from "../errors/atoll-error.js";
import type { CallOptions } from "../options/settings.js";
import type { SessionCall } from "../values/session-state.js";
import type { BucketCalls } from "./bucket-calls.js";
import { handOut } from "./loop-end.js";
import { type OpenedStream, openStream } from "./open-stream.js";
import { hasSignInExpired, PageTimeout } from "./page-stream.js";
import type { WatchShare } from "./share.js";

/** What to scan, in the terms of the wire. */
interface ScanQuery {
  readonly prefix: Buffer;
  readonly start: Buffer;
  readonly end: Buffer;
  readonly isReverse: boolean;
  readonly isKeysOnly: boolean;
  readonly pageSize: number;
  readonly pageToken: Buffer;
  /** 0 stands for no limit. */
  readonly limit: number;
  /** Without one, all partitions are read. */
  readonly share?: WatchShare | null;
}

type ScanPage = kv.ScanResponse__Output;

interface Opened extends OpenedStream<ScanPage> {
  /** The session as it was when the stream began. All pages of the stream are checked against it. */
  readonly session: SessionCall | undefined;
}

/**
 * Reads the pages of a scan. When the caller leaves the loop, the stream ends. The options apply to each page.
 * @param callers the signal of the program, which ends the stream between two pages, too
 */
export async function* scanPages(
  calls: BucketCalls,
  query: ScanQuery,
  options: CallOptions,
  callers?: AbortSignal,
): AsyncGenerator<ScanPage, void, undefined> {
  // A scan reads all partitions, so any node can serve it, and going to the nodes of this one spreads the scans of
  // different buckets. If the prefix has a whole tag, it is the single partition that is read.
  const partition = calls.dispatcher.partitionOf(calls.bucket, query.prefix);
  let request: ScanQuery = query;
  let opened: Opened | undefined;
  try {
    for (;;) {
      const terms = scanTerms(calls, query, options);
      let page = opened && (await nextPage(calls, partition, terms, opened));
      if (page === undefined) {
        end(calls, opened);
        opened = await openScan(calls, partition, terms, request);
        page = opened.page;
      }
      const left = request.limit - page.rows.length;
      // The caller may leave with its last row. A stream that is cancelled counts against the connection.
      const isWhole = page.nextPageToken.length === 0 || (query.limit > 0 && left <= 0);
      if (isWhole) {
        // Whoever takes only the first row may never come back, and the stream would count as under way.
        end(calls, opened, true);
        opened = undefined;
        yield page;
        return;
      }
      yield* handOut(page, callers, calls.dispatcher.closing, () => end(calls, opened));
      request = { ...request, pageToken: page.nextPageToken, limit: query.limit === 0 ? 0 : left };
    }
  } finally {
    end(calls, opened);
  }
}

/** @param isWhole all has come, and the node is about to end the stream */
function end({ dispatcher }: BucketCalls, opened: Opened | undefined, isWhole = false): void {
  if (opened === undefined) return;
  if (isWhole) opened.stream.finish();
  else opened.stream.cancel();
  dispatcher.streamEnded(opened.stream);
}

/**
 * A scan needs replicas of all partitions. If it finds too few, this says nothing about calls for a single key with the
 * same partition. So scans count as a level of their own.
 */
function scanTerms(calls: BucketCalls, { share }: ScanQuery, options: CallOptions): CallTerms {
  const terms = calls.terms(options);
  return { ...terms, level: `${terms.level} scan`, needs: share ? "share" : undefined };
}

/** Returns undefined if the stream has ended, so that another node can continue. */
async function nextPage(
  { dispatcher }: BucketCalls,
  partition: number,
  terms: CallTerms,
  { header, node, session, stream }: Opened,
): Promise<ScanPage | undefined> {
  const { done: endSpan } = node.traced("Scan", terms, () => undefined);
  let arrivedBytes = 0;
  // A page that is still arriving would come no sooner if it were asked for again. One that has stopped must leave time for another node.
  const moreMs = (): number => {
    const bytesBefore = arrivedBytes;
    arrivedBytes = node.arrivedBytes();
    if (arrivedBytes === 0 || arrivedBytes === bytesBefore) return 0;
    return Math.min(dispatcher.patienceMs(terms), terms.deadlineMs - performance.now());
  };
  try {
    const page = await stream.next({ timeoutMs: dispatcher.patienceMs(terms), signal: terms.signal, moreMs });
    endSpan(page === undefined ? new Error("the stream has ended") : null);
    if (page !== undefined) session?.saw(page.header, false);
    return page;
  } catch (thrown) {
    const error = AtollError.from(thrown);
    endSpan(error);
    if (thrown instanceof PageTimeout) dispatcher.streamTimedOut(header);
    else if (!hasSignInExpired(error)) dispatcher.streamFailed(header, partition, terms, error);
    return undefined;
  }
}

async function openScan(
  { bucket, dispatcher, type }: BucketCalls,
  partition: number,
  terms: CallTerms,
  query: ScanQuery,
): Promise<Opened> {
  const options = readOptions(terms);
  const opened = await dispatcher.dispatch<Opened>({
    partition,
    terms,
    isWrite: false,
    send: (node, _isRetry, attempt, done) => {
      // The node gets the time that is left now. If it waited any longer, its answer would come too late.
      const timeoutMs = Math.max(1, Math.ceil(terms.deadlineMs - performance.now()));
      const request: kv.ScanRequest = { type, bucket, ...query, options: { ...options, timeoutMs } };
      return openStream<ScanPage>(
        { node, method: "Scan", open: (...how) => node.scan(request, ...how), timeoutMs },
        attempt,
        (error, reply) => done(error, reply && { ...reply, session: terms.session }),
      );
    },
  });
  dispatcher.streamBegan(opened.stream);
  return opened;
}

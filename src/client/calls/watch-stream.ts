/**
 * Reads the changes of a watch. A watch outlives its stream: when the stream breaks, the next one resumes from the
 * last token, at this node or another. Changes that arrive again after that are recognised by their dots and left
 * out.
 */
import { randomBytes } from "node:crypto";
import { partitionOfPrefix } from "../../topology/index.js";
import type { kv } from "../../wire/index.js";
import { type CallTerms, readOptions } from "../connection/call-terms.js";
import { AtollError } from "../errors/atoll-error.js";
import { attemptFailure } from "../errors/attempt-failure.js";
import type { CallOptions } from "../options/settings.js";
import type { NodeHandle } from "../routing/node-handle.js";
import type { BucketCalls } from "./bucket-calls.js";
import { KnownDots } from "./known-dots.js";
import { handOut } from "./loop-end.js";
import { type OpenedStream, openStream } from "./open-stream.js";
import { hasSignInExpired, PageTimeout } from "./page-stream.js";
import type { WatchShare } from "./share.js";
import { backOff, LackingNodes, mayPass, type WatchConnection } from "./watch-outage.js";

/** What to watch, in the terms of the wire. Either the prefix or the key is empty, and both are with a share. */
export interface WatchQuery {
  readonly prefix: Buffer;
  readonly key: Buffer;
  /** Null for all partitions. */
  readonly share: WatchShare | null;
}

type WatchReply = kv.WatchResponse__Output;

/** What chooses the nodes for one stream of a watch. */
interface Target {
  readonly partition: number;
  readonly terms: CallTerms;
  /** The node to ask before the others. */
  readonly first?: NodeHandle | undefined;
}

/** The longest possible timer. A watch without changes is not a failure, and keepalive detects a node that is gone. */
const QUIET_MS_MAX = 2 ** 31 - 1;

/**
 * Reads the replies of a watch until the signal aborts it, which rejects with CANCELLED. The first stream has to begin
 * within the options' timeout. After that, the watch keeps trying to reconnect for as long as the caller waits.
 *
 * @param token the position to continue from; empty begins now
 * @param connection is kept up to date
 * @param callers the signal of the program, which ends the stream between two replies, too
 * @throws AtollError for errors that no other node can solve: a token that is too old (RESYNC), a bad request,
 *   addresses that all belong to another cluster by now (WRONG_CLUSTER), or nodes that know no shares (UNIMPLEMENTED)
 */
export async function* watchReplies(
  calls: BucketCalls,
  query: WatchQuery,
  token: Buffer,
  options: CallOptions & { readonly signal: AbortSignal },
  connection: WatchConnection,
  callers: AbortSignal | undefined,
): AsyncGenerator<WatchReply, void, undefined> {
  const partition = partitionOf(calls, query);
  const known = new KnownDots();
  const lacking = new LackingNodes();
  let from = token;
  let failures = 0;
  for (;;) {
    let opened: OpenedStream<WatchReply> | undefined;
    try {
      const terms = watchTerms(calls, query, options);
      const first = lacking.next(calls.dispatcher, partition, terms);
      opened = await openAtBest(calls, { partition, terms, first }, { ...query, resumeToken: from }, () =>
        watchTerms(calls, query, options),
      );
      lacking.opened();
      connection.hasBegun = true;
      connection.cutSinceMs = undefined;
      connection.cutBy = undefined;
      let reply: WatchReply | undefined = opened.page;
      for (
        ;
        reply !== undefined;
        reply = await nextReply(calls, { partition, terms, lacking }, opened, options.signal)
      ) {
        failures = 0;
        calls.dispatcher.streamAnswered(reply.header);
        const changes = reply.changes.filter((change) => known.isNews(change));
        yield* handOut({ ...reply, changes }, callers, calls.dispatcher.closing, () => end(calls, opened));
        if (reply.resumeToken.length === 0) continue;
        from = reply.resumeToken;
        known.covered();
      }
    } catch (thrown) {
      const error = AtollError.from(thrown);
      if (options.signal.aborted) throw error;
      // A watch that never began fails like any other call.
      const goesOn = connection.hasBegun && mayPass(error);
      if (goesOn || connection.cutSinceMs !== undefined) connection.cutBy = error;
      if (!goesOn) throw error;
    } finally {
      end(calls, opened);
    }
    known.broken();
    await backOff(calls.dispatcher, connection, failures++, options.signal);
  }
}

function end({ dispatcher }: BucketCalls, opened: OpenedStream<WatchReply> | undefined): void {
  if (opened === undefined) return;
  opened.stream.cancel();
  dispatcher.streamEnded(opened.stream);
}

/**
 * The partition whose replicas are asked first. Shares go to nodes that hold some of their partitions, so that one client's shares do not all meet at one
 * node. A watch of all partitions picks one at random, so that the watches of a bucket spread over the nodes.
 */
function partitionOf({ bucket, dispatcher }: BucketCalls, { key, prefix, share }: WatchQuery): number {
  if (share !== null) return share.index;
  if (key.length > 0) return dispatcher.partitionOf(bucket, key);
  const hasTag = partitionOfPrefix(bucket, prefix, 1) !== undefined;
  return dispatcher.partitionOf(bucket, hasTag ? prefix : randomBytes(4));
}

/**
 * A watch needs replicas of all partitions. If it finds too few, this says nothing about calls for a single key with
 * the same partition. So watches count as a level of their own.
 */
function watchTerms(calls: BucketCalls, { share }: WatchQuery, options: CallOptions): CallTerms {
  const terms = calls.terms(options);
  return { ...terms, level: `${terms.level} watch`, needs: share ? "share" : undefined };
}

/** Returns undefined if the stream has ended, so that another one can follow. */
async function nextReply(
  { dispatcher }: BucketCalls,
  { lacking, partition, terms }: Target & { readonly lacking: LackingNodes },
  { header, stream }: OpenedStream<WatchReply>,
  signal: AbortSignal,
): Promise<WatchReply | undefined> {
  try {
    return await stream.next({ timeoutMs: QUIET_MS_MAX, signal });
  } catch (thrown) {
    if (thrown instanceof PageTimeout) return undefined;
    const error = AtollError.from(thrown);
    const { scope } = attemptFailure(error);
    lacking.ended(scope === "region" ? header : null);
    if (hasSignInExpired(error)) return undefined;
    if (scope === "answer" || signal.aborted) throw error;
    dispatcher.refusedBy(header, partition, terms, scope);
    return undefined;
  }
}

/**
 * Opens the watch at a node that has its peers. If there is none, any node will do, because it still shows its own writes.
 * @param newTerms gives that second call a deadline of its own
 */
async function openAtBest(
  calls: BucketCalls,
  target: Target,
  query: kv.WatchRequest,
  newTerms: () => CallTerms,
): Promise<OpenedStream<WatchReply>> {
  let wasRefused = false;
  try {
    return await openWatch(calls, target, { ...query, needsPeers: true }, (error) => {
      wasRefused ||= error.reason === "QUORUM_UNAVAILABLE";
    });
  } catch (thrown) {
    if (!wasRefused || !mayPass(AtollError.from(thrown))) throw thrown;
    return await openWatch(calls, { ...target, terms: newTerms() }, query);
  }
}

/** @param failed is told of each attempt that fails */
function openWatch(
  { bucket, dispatcher, type }: BucketCalls,
  { first, partition, terms }: Target,
  query: kv.WatchRequest,
  failed?: (error: AtollError) => void,
): Promise<OpenedStream<WatchReply>> {
  const request: kv.WatchRequest = { type, bucket, ...query, options: readOptions(terms) };
  return dispatcher
    .dispatch<OpenedStream<WatchReply>>({
      partition,
      terms,
      isWrite: false,
      isLasting: true,
      ...(first === undefined ? {} : { first }),
      send: (node, _isRetry, attempt, done) => {
        const timeoutMs = Math.max(1, terms.deadlineMs - performance.now());
        return openStream<WatchReply>(
          { node, method: "Watch", open: (...how) => node.watch(request, ...how), timeoutMs },
          attempt,
          (error, opened) => {
            if (error !== null) failed?.(AtollError.from(error));
            done(error, opened);
          },
        );
      },
    })
    .then((opened) => {
      dispatcher.streamBegan(opened.stream);
      return opened;
    });
}

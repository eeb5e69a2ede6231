/**
 * Splits a batch by the nodes that hold its keys, sends the parts in parallel, and retries the keys that failed and
 * may be retried.
 */
import type { CallTerms } from "../connection/call-terms.js";
import { AtollError } from "../errors/atoll-error.js";
import {
  attemptFailure,
  concernsOneNode,
  isTooMuchAtOnce,
  mayBeKnownElsewhere,
  refutesEarlierCalls,
} from "../errors/attempt-failure.js";
import { withState } from "../errors/failure-messages.js";
import type { ReplyWithHeader } from "../routing/dispatched-call.js";
import type { Dispatcher, Refuser } from "../routing/dispatcher.js";
import type { Send } from "../routing/failover-call.js";
import type { NodeHandle } from "../routing/node-handle.js";
import { inLanes } from "./batch-lanes.js";

/** One key of a batch: its partition and what to send. */
export interface BatchItem<Payload> {
  readonly partition: number;
  readonly payload: Payload;
  /** The approximate size on the wire. */
  readonly bytes: number;
}

/** The differences between batches of reads and of writes. */
export interface BatchMethod<Payload, Reply extends ReplyWithHeader, Result> {
  readonly isWrite: boolean;
  /**
   * Makes the function that sends one request with these payloads. It is called once for each request, so that all
   * retries of the request have the same id.
   */
  readonly request: (payloads: readonly Payload[]) => Send<Reply>;
  /** Returns one result for each payload, in order. */
  readonly results: (reply: Reply) => readonly (Result | AtollError)[];
}

const CHUNK_ITEMS_MAX = 128;
/** Half of the server's usual limit on a message. */
const CHUNK_BYTES_MAX = 2 * 1024 * 1024;
/** An item gets more rounds than this while one node after the other refuses it, and another node is left. */
const ROUNDS_MAX = 3;

/** What has come of the items so far. */
interface Progress<Payload, Result> {
  readonly outcomes: Map<BatchItem<Payload>, Result | AtollError>;
  /** The nodes that have refused an item because they lack replicas, are out of service, or may not know a new right. */
  readonly refusers: Map<BatchItem<Payload>, readonly Refuser[]>;
}

/**
 * Sends many keys. The batch is split by the node that is best for each key, and the parts are sent in parallel. Each
 * part fails over as a whole. If a node refuses single keys and did nothing for them, these are split and sent again.
 * Returns one result or error for each item.
 */
export function runBatch<Payload, Reply extends ReplyWithHeader, Result>(
  dispatcher: Dispatcher,
  terms: CallTerms,
  items: readonly BatchItem<Payload>[],
  method: BatchMethod<Payload, Reply, Result>,
): Promise<(Result | AtollError)[]> {
  return dispatcher.operation(terms, (part) => runRounds(dispatcher, part, items, method));
}

async function runRounds<Payload, Reply extends ReplyWithHeader, Result>(
  dispatcher: Dispatcher,
  terms: CallTerms,
  items: readonly BatchItem<Payload>[],
  method: BatchMethod<Payload, Reply, Result>,
): Promise<(Result | AtollError)[]> {
  const progress: Progress<Payload, Result> = { outcomes: new Map(), refusers: new Map() };
  const untriedNode = (item: BatchItem<Payload>): NodeHandle | undefined => {
    const refusers = progress.refusers.get(item);
    return refusers && dispatcher.nodeAfter(refusers, item.partition, terms);
  };
  const nodeOf = (item: BatchItem<Payload>): NodeHandle | undefined =>
    untriedNode(item) ?? dispatcher.firstNode(item.partition, terms);
  /** See `FailoverCall`: the way to another region costs nothing of the retry budget. */
  const hasWayOut = (item: BatchItem<Payload>): boolean => {
    const last = progress.refusers.get(item)?.at(-1);
    return last?.isNodeOnly === false && dispatcher.mayHaveQuorumElsewhere(last, item.partition, terms);
  };
  let pending = items;
  let paid = 0;
  for (let round = 1; pending.length > 0; round += 1) {
    const refused: BatchItem<Payload>[] = [];
    await inLanes(
      pending,
      (unsent) => split(unsent, nodeOf),
      async (chunk, onFailover) => {
        refused.push(...(await runChunk(dispatcher, terms, chunk, method, progress, onFailover)));
      },
    );
    const isServed = (item: BatchItem<Payload>): boolean => {
      const outcome = progress.outcomes.get(item);
      return !(outcome instanceof AtollError) || refutesEarlierCalls(outcome);
    };
    if (paid > 0 && pending.every(isServed)) dispatcher.refund(terms, paid);
    const hasPlaceLeft = (item: BatchItem<Payload>): boolean =>
      progress.refusers.get(item)?.length === round && untriedNode(item) !== undefined;
    pending = round < ROUNDS_MAX ? refused : refused.filter(hasPlaceLeft);
    if (pending.every(hasWayOut)) continue;
    if (!dispatcher.mayRetry(terms)) break;
    paid += 1;
  }
  return items.map((item) => progress.outcomes.get(item) ?? noResult());
}

interface Chunk<Payload> {
  readonly node: NodeHandle | undefined;
  readonly first: BatchItem<Payload>;
  readonly items: BatchItem<Payload>[];
  bytes: number;
}

/** Groups the items by their best node, in requests that the server's limits allow. */
function split<Payload>(
  items: readonly BatchItem<Payload>[],
  nodeOf: (item: BatchItem<Payload>) => NodeHandle | undefined,
): Chunk<Payload>[] {
  const chunks: Chunk<Payload>[] = [];
  const open = new Map<NodeHandle | undefined, Chunk<Payload>>();
  for (const item of items) {
    const node = nodeOf(item);
    const chunk = open.get(node);
    if (
      chunk !== undefined &&
      chunk.items.length < CHUNK_ITEMS_MAX &&
      chunk.bytes + item.bytes <= CHUNK_BYTES_MAX
    ) {
      chunk.items.push(item);
      chunk.bytes += item.bytes;
      continue;
    }
    const fresh: Chunk<Payload> = { node, first: item, items: [item], bytes: item.bytes };
    open.set(node, fresh);
    chunks.push(fresh);
  }
  return chunks;
}

/**
 * Sends one request and stores the outcome of each item. Returns the items that may be sent again with another id. Where the server has
 * lower limits than usual, it sends the halves instead.
 * @param onFailover is called when a node is silent, and for each attempt after the first
 */
async function runChunk<Payload, Reply extends ReplyWithHeader, Result>(
  dispatcher: Dispatcher,
  terms: CallTerms,
  { node, first, items }: Omit<Chunk<Payload>, "bytes">,
  method: BatchMethod<Payload, Reply, Result>,
  progress: Progress<Payload, Result>,
  onFailover: () => void,
): Promise<BatchItem<Payload>[]> {
  const { outcomes, refusers } = progress;
  const send = method.request(items.map((item) => item.payload));
  // Each item has a request id that stays the same, so sending it again applies nothing twice.
  const isRepeatable = terms.request?.isFirst === false;
  let mayHaveArrived = false;
  let attempts = 0;
  let unanswered = 0;
  /** Whether an attempt other than the one that answered may have arrived. */
  let mayOwnHaveArrived = false;
  let results: readonly (Result | AtollError)[] = [];
  let reply: Reply;
  try {
    reply = await dispatcher.dispatch<Reply>({
      partition: first.partition,
      terms,
      isWrite: method.isWrite,
      hasItems: true,
      kind: method.isWrite ? "batch-write" : "batch-get",
      ...(node === undefined ? {} : { first: node }),
      onSilent: onFailover,
      send: (stub, isRetry, options, done) => {
        attempts += 1;
        unanswered += 1;
        if (attempts > 1) onFailover();
        mayHaveArrived = isRetry;
        const fail = (error: Error | null): void => {
          mayOwnHaveArrived ||= error === null || attemptFailure(AtollError.from(error)).mayHaveArrived;
          done(error);
        };
        return send(stub, isRetry, options, (error, answer) => {
          unanswered -= 1;
          if (answer === undefined) return fail(error);
          results = method.results(answer);
          const refusal = undecided(results) ?? (unanswered > 0 ? refusalOfNode(results) : undefined);
          if (refusal !== undefined) return fail(refusal);
          mayOwnHaveArrived ||= unanswered > 0;
          done(error, answer);
        });
      },
    });
  } catch (thrown) {
    const error = AtollError.from(thrown);
    if (items.length > 1 && isTooMuchAtOnce(error) && (isRepeatable || !error.maybeApplied)) {
      const refused: BatchItem<Payload>[] = [];
      if (error.maybeApplied) for (const item of items) outcomes.set(item, error);
      for (const part of halvesOf(items)) {
        const half = { node, first: part[0], items: part };
        refused.push(...(await runChunk(dispatcher, terms, half, method, progress, onFailover)));
      }
      return refused;
    }
    const doubtful = error.maybeApplied ? error : withState(error, true).asMaybeApplied();
    for (const item of items) outcomes.set(item, isInDoubt(outcomes.get(item)) ? doubtful : error);
    return [];
  }
  return items.filter((item, index) => {
    const result = results[index] ?? noResult();
    if (!(result instanceof AtollError)) {
      outcomes.set(item, result);
      dispatcher.servedBy(reply.header, item.partition, terms);
      return false;
    }
    const failure = attemptFailure(result);
    const isSettled = !isInDoubt(outcomes.get(item)) && !mayOwnHaveArrived && refutesEarlierCalls(result);
    const mayBeApplied = method.isWrite && ((mayHaveArrived && !isSettled) || failure.mayHaveArrived);
    outcomes.set(item, mayBeApplied ? withState(result, true).asMaybeApplied() : result);
    if (mayBeApplied && !isRepeatable) return false;
    if (failure.scope !== "answer") dispatcher.refusedBy(reply.header, item.partition, terms, failure.scope);
    else if (!mayBeKnownElsewhere(result)) return false;
    if (failure.scope === "elsewhere" || reply.header === null) return true;
    const { nodeId, region } = reply.header;
    refusers.set(item, [
      ...(refusers.get(item) ?? []),
      { nodeId, region, isNodeOnly: failure.scope !== "region" },
    ]);
    return true;
  });
}

function isInDoubt(outcome: unknown): boolean {
  return outcome instanceof AtollError && outcome.maybeApplied;
}

/** @param items at least two */
export function halvesOf<Item>(items: readonly Item[]): [Item, ...Item[]][] {
  const half = Math.ceil(items.length / 2);
  return [items.slice(0, half), items.slice(half)].filter(
    (part): part is [Item, ...Item[]] => part.length > 0,
  );
}

/** Of these, another attempt may know better. */
const UNDECIDED: ReadonlySet<string | undefined> = new Set(["SESSION_BEHIND", "MAYBE_APPLIED"]);

/**
 * Returns the error if every item of the answer waits for writes that the session has seen, or was overtaken by another
 * attempt. The request then goes on as if the node had refused it as a whole. Otherwise it would end here, while attempts
 * at other nodes may still be applied.
 */
function undecided(results: readonly unknown[]): AtollError | undefined {
  const [first] = results;
  if (!(first instanceof AtollError) || !UNDECIDED.has(first.reason)) return undefined;
  return results.every((result) => result instanceof AtollError && result.reason === first.reason)
    ? first
    : undefined;
}

/**
 * Returns an error if the node has refused every valid item for reasons that need not hold at another node. Such an answer
 * must not end an attempt that is still out. An error that leaves a write in doubt stands for all.
 */
function refusalOfNode(results: readonly unknown[]): AtollError | undefined {
  if (!results.every((result) => result instanceof AtollError)) return undefined;
  const refusals = results.filter(({ code }) => code !== "INVALID_ARGUMENT");
  if (refusals.some((error) => attemptFailure(error).scope === "answer" && !concernsOneNode(error)))
    return undefined;
  return refusals.find((error) => attemptFailure(error).mayHaveArrived) ?? refusals[0];
}

/** Runs `work` on every item, on at most `width` of them at a time. */
export async function inParallel<Item>(
  items: readonly Item[],
  width: number,
  work: (item: Item) => Promise<void>,
): Promise<void> {
  const queue = items.values();
  const worker = async (): Promise<void> => {
    for (const item of queue) await work(item);
  };
  await Promise.all(Array.from({ length: Math.min(width, items.length) }, worker));
}

function noResult(): AtollError {
  return new AtollError({
    code: "INTERNAL",
    reason: undefined,
    message: "the reply to the batch has no result for this key",
  });
}

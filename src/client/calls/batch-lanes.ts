/**
 * Decides when each request of a batch is sent. A write at a silent node may stay out until its deadline, so each node has a
 * lane with its share of the requests in flight, and what waits for a node that fails is given to the others.
 */
import type { NodeHandle } from "../routing/node-handle.js";

/** So many requests are in flight. As many again may be out at nodes that are avoided by now. */
const CHUNKS_IN_FLIGHT_MAX = 8;

/** One request, and the node that is asked first. */
interface Routed<Item> {
  readonly node: NodeHandle | undefined;
  readonly items: readonly Item[];
}

interface Lane<Chunk> {
  readonly node: NodeHandle | undefined;
  /** The node was chosen although it was avoided, so no other is better. */
  readonly isLastResort: boolean;
  /** So many requests may be out at the node. */
  readonly width: number;
  readonly waiting: Chunk[];
}

/**
 * Sends each item in exactly one request, and resolves when all have ended.
 * @param split groups items by the nodes that are best for them now
 * @param send calls `onFailover` when a node is silent, or the request goes on to another one
 */
export async function inLanes<Item, Chunk extends Routed<Item>>(
  items: readonly Item[],
  split: (items: readonly Item[]) => Chunk[],
  send: (chunk: Chunk, onFailover: () => void) => Promise<void>,
): Promise<void> {
  const out = new Map<Chunk, Promise<unknown>>();
  let lanes = lanesOf(split(items));
  let wake = (): void => undefined;
  for (;;) {
    const failover = new Promise<void>((resolve) => {
      wake = resolve;
    });
    if (lanes.some(isBlocked))
      lanes = lanesOf(split(lanes.flatMap(({ waiting }) => waiting.flatMap((chunk) => chunk.items))));
    for (const chunk of sendable(lanes, out)) {
      const ended = send(chunk, () => wake()).then(() => out.delete(chunk));
      out.set(chunk, ended);
    }
    if (out.size === 0) return;
    await Promise.race([failover, ...out.values()]);
  }
}

/** The width of a lane follows its part of the batch. */
function lanesOf<Chunk extends Routed<unknown>>(chunks: readonly Chunk[]): Lane<Chunk>[] {
  return [...Map.groupBy(chunks, ({ node }) => node)].map(([node, waiting]) => ({
    node,
    isLastResort: node?.isAvoided === true,
    width: Math.ceil((CHUNKS_IN_FLIGHT_MAX * waiting.length) / chunks.length),
    waiting,
  }));
}

/** Whether requests wait for a node that has failed since it was chosen. */
function isBlocked({ isLastResort, node, waiting }: Lane<unknown>): boolean {
  return waiting.length > 0 && node?.isAvoided === true && !isLastResort;
}

/** Takes requests out of their lanes while there is room, from the longest lane first. The caller adds each to `out`. */
function* sendable<Chunk extends Routed<unknown>>(
  lanes: readonly Lane<Chunk>[],
  out: ReadonlyMap<Chunk, unknown>,
): Generator<Chunk> {
  for (;;) {
    const asked = [...out.keys()].map(({ node }) => node);
    const stuck = asked.filter((node) => node?.isAvoided === true).length;
    if (asked.length >= CHUNKS_IN_FLIGHT_MAX + Math.min(stuck, CHUNKS_IN_FLIGHT_MAX)) return;
    const open = lanes.filter(({ node, width }) => asked.filter((each) => each === node).length < width);
    const chunk = open.sort((a, b) => b.waiting.length - a.waiting.length)[0]?.waiting.shift();
    if (chunk === undefined) return;
    yield chunk;
  }
}

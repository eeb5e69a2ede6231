/**
 * Draws the clients of a node that is cut off and will be lost. They write there, and come back to the other nodes long after the loss, when these
 * have closed the lost actor. Their clocks then cover the lost writes, and no node may conclude from this that it has them.
 * Some faults of moves use the same clients for a node that comes back.
 */
import type { SeededRandom } from "../../runtime/simulated/index.js";
import { elementsOf } from "./compounds.js";
import { isStaying, LISTED_KEYS, listedKey } from "./listed-keys.js";
import type { Action, PlannedCall, PlannedFault, PlannedOperation, PlannedUpdate } from "./plan.js";
import { isSparse, JOURNEY_KEYS, nodesOf, type Shape } from "./shape.js";

/** Enough for several pages. */
const LISTED_WRITES = 14;
const SESSIONS = 3;
const RETRIED_PUTS = 2;
/** These puts come first in the log, of which only some pages are fetched. */
const FIRST_PUT_WITHIN_MS = 100;
/** The writes fall into this part of the cut. */
const WRITTEN_WITHIN = 0.4;
/** When clients come back, counted from the end of the cut. */
const AFTERWARDS_MS = [500, 18_000] as const;
const VISITS = 3;
/** Journeys number their clients from `shape.clients` on, and there are fewer of them than this. */
const FIRST_SESSION = 10;
/** Nodes take retries within 0.6 of their window. */
const RETRIED_WITHIN = 0.55;
/** An add has reached all replicas after this time. */
const SPREAD_MS = 1_000;
/** So long after the cut began, the node has noticed that the other replicas are away, and turns to fallbacks. */
const NOTICED_MS = [3_200, 4_500] as const;

export function drawStranded(random: SeededRandom, shape: Shape, fault: PlannedFault): Action[] {
  const story = new Story(random, shape, fault);
  return [
    ...Array.from({ length: LISTED_WRITES }, () => story.listedWrite()),
    ...Array.from({ length: SESSIONS }, (_, at) => story.session(shape.clients + FIRST_SESSION + at)).flat(),
    ...Array.from({ length: RETRIED_PUTS }, () => story.retriedPuts()).flat(),
    story.backup(),
    ...(isSparse(shape) ? story.sloppyRemoval() : []),
  ];
}

class Story {
  readonly #random: SeededRandom;
  readonly #shape: Shape;
  readonly #fault: PlannedFault;

  constructor(random: SeededRandom, shape: Shape, fault: PlannedFault) {
    this.#random = random;
    this.#shape = shape;
    this.#fault = fault;
  }

  listedWrite(): Action {
    const position = this.#random.below(LISTED_KEYS);
    const kind = !isStaying(position) && this.#random.chance(0.5) ? "leave" : "enter";
    return { ...this.#stranded(), kind, key: listedKey("register", position) };
  }

  /** The session has to read its own write, or to be told that it is lost. */
  session(client: number): PlannedOperation[] {
    const key = this.#shape.keys.length + this.#random.below(JOURNEY_KEYS.length);
    const own = { ...PLAIN, client, key, isOfSession: true };
    const reads = Array.from({ length: VISITS }, (): PlannedOperation => {
      const visit = { atMs: this.#afterwardsMs(), node: this.#anyNode() };
      return { ...this.#stranded(), ...own, ...visit, kind: "get" };
    });
    return [{ ...this.#stranded(), ...own, kind: "put" }, ...reads];
  }

  /**
   * The first put misses its level, and is repeated elsewhere. The second one follows it in the log. A catch-up sends a row with its last entry,
   * so a replica may get the entry of the first put without the row.
   */
  retriedPuts(): PlannedOperation[] {
    const key = this.#shape.keys.length + JOURNEY_KEYS.findIndex(({ type }) => type === "multi");
    const atMs = this.#fault.atMs + 1 + this.#random.below(FIRST_PUT_WITHIN_MS);
    const first: PlannedOperation = { ...this.#stranded(), ...PLAIN, kind: "put", key, atMs };
    const latestMs = RETRIED_WITHIN * this.#shape.settings.requestIdWindowMs;
    const afterMs = Math.round(Math.min(latestMs, this.#afterwardsMs() - first.atMs));
    const secondAtMs = this.#fault.atMs + Math.round(2 * WRITTEN_WITHIN * this.#fault.forMs);
    return [
      { ...first, level: "TWO", retries: [{ afterMs, node: this.#anyNode() }] },
      { ...first, atMs: secondAtMs },
    ];
  }

  /** The first backup has the stranded writes, and the next one is of the changes since. */
  backup(): Action {
    const call = this.#stranded();
    const atMs = this.#fault.atMs + Math.round(WRITTEN_WITHIN * this.#fault.forMs);
    return {
      ...call,
      atMs,
      kind: "backup",
      partition: this.#random.below(this.#shape.partitions),
      nodes: [call.node, this.#anyNode()],
      pauseMs: this.#afterwardsMs() - atMs,
      pageMs: 1,
    };
  }

  /**
   * All replicas have an add. The node adds again, and removes both with a sloppy write. If only a fallback's copy of that is left, it names
   * a lost add, and the first one must not come back (rule 15).
   */
  sloppyRemoval(): PlannedUpdate[] {
    const random = this.#random;
    const { compounds } = this.#shape;
    const removable = compounds.filter(({ isCleared, isStrict }) => isCleared && !isStrict);
    const compound = removable[random.below(removable.length)];
    if (compound === undefined) return [];
    const row = { key: compounds.indexOf(compound), element: random.below(elementsOf(compound.type)) };
    const add: PlannedUpdate = { ...this.#stranded(), ...row, kind: "update", deed: "add" };
    const atMs = Math.round(this.#fault.atMs + random.between(...NOTICED_MS));
    return [
      { ...add, atMs: Math.max(0, this.#fault.atMs - SPREAD_MS) },
      add,
      { ...add, atMs, level: "TWO", isSloppy: true, deed: random.chance(0.5) ? "clear" : "remove" },
    ];
  }

  /** A call at the node that is cut off. */
  #stranded(): PlannedCall {
    const { atMs, forMs, node } = this.#fault;
    return {
      atMs: Math.round(atMs + this.#random.between(1, WRITTEN_WITHIN * forMs)),
      client: this.#random.below(this.#shape.clients),
      key: 0,
      node,
      level: "ONE",
      timeoutMs: 800,
      isSloppy: false,
      retries: [],
      lingersMs: 0,
      isOfSession: false,
    };
  }

  #afterwardsMs(): number {
    return Math.round(this.#fault.atMs + this.#fault.forMs + this.#random.between(...AFTERWARDS_MS));
  }

  #anyNode(): number {
    return this.#random.below(nodesOf(this.#shape));
  }
}

const PLAIN = { usesContext: false, readsAgainAt: [] } as const;

/**
 * (f) Every hint was delivered, expired or dropped, or is still pending, and none is pending at rest. For a peer that
 * is away, at least as many hints are pending as it lacks writes.
 */
import type { Actor, VersionVector } from "../../causality/index.js";
import type { NodeApi } from "../../node/index.js";
import { STALLING_FAULTS } from "../faults/catalogue.js";
import { Violation } from "../violation.js";

type Hints = ReturnType<NodeApi["hints"]>;

export function checkHintsAddUp(nodeId: string, hints: Hints): void {
  for (const { nodeId: peer, created, delivered, expired, dropped, pending } of hints)
    if (created !== delivered + expired + dropped + pending)
      throw new Violation(
        "f",
        `${nodeId} created ${created} hints for ${peer}: ${delivered} delivered, ${expired} expired, ${dropped} dropped, ${pending} pending`,
      );
}

/** The first peer that hints are waiting for. */
export function pendingHints(nodeId: string, hints: Hints): string | undefined {
  const waiting = hints.find(({ pending }) => pending > 0);
  return waiting && `${nodeId} has ${waiting.pending} hints for ${waiting.nodeId}`;
}

/** What a node holds of one partition, by actor: the last dot in its clock, and the floor of its log. */
interface Held {
  readonly partition: number;
  readonly durableClock: readonly (readonly [Actor, number])[];
  readonly floor: readonly (readonly [Actor, number])[];
}

/**
 * Counts the writes that the node holds and the disk of the peer never had. Entries below the floor of the node's log
 * are no longer hints.
 *
 * @param isKnown the node has had the time to notice that the peer is down
 */
export function checkHintsCover(
  nodeId: string,
  { isFullSyncDue, nodeId: peerId, oldestAgeMs, pending }: Hints[number],
  held: readonly Held[],
  peerHolds: (partition: number) => VersionVector | undefined,
  isKnown: boolean,
): void {
  if (isFullSyncDue || (oldestAgeMs === 0 && !isKnown)) return;
  let lacking = 0;
  for (const { partition, durableClock, floor } of held) {
    const theirs = peerHolds(partition);
    if (theirs === undefined) continue;
    const floors = new Map(floor);
    for (const [actor, counter] of durableClock)
      lacking += Math.max(0, counter - Math.max(theirs.get(actor), floors.get(actor) ?? 0));
  }
  if (pending < lacking)
    throw new Violation(
      "f",
      `${nodeId} has ${pending} hints for ${peerId}, which is down and lacks ${lacking} writes that it holds`,
    );
}

interface Told {
  readonly api: Pick<NodeApi, "hints" | "layout">;
  readonly atMs: number;
  /** When this process was first observed, plus the time that its machine was suspended, which the node does not count. */
  readonly sinceMs: number;
  readonly hints: Hints;
  /** The version of its layout, and when that was first observed. Nodes may share partitions since then. */
  readonly layout: number;
  readonly layoutSinceMs: number;
  /** When the process was last observed to stand still. */
  readonly pausedAtMs: number;
}

interface Observed {
  readonly api: Told["api"];
  readonly member: { readonly nodeId: string; readonly number: number };
  readonly host: { readonly isPaused: boolean; readonly isSuspended?: boolean };
}

/** Much more than the interval at which nodes check who is away. */
const CUT_WITHIN_MS = 4_000;
/** A running node gives a silent peer up within this time: its failure timeout, and the intervals of two checks. */
const SILENT_MS = 5_000;
/** A node that has just started waits for a while before it gives up a peer. */
const STARTING_MS = 15_000;

interface Peer {
  /** Identifies the present process, or the last one. */
  readonly api: object;
  readonly isUp: boolean;
  readonly member?: { readonly number: number };
}

/**
 * Checks that the log is cut for a peer that is away for longer than the hint window. The hints that waited for it must
 * then count as expired or dropped, and not as delivered, because the peer could not take them.
 *
 * Frames of a peer may arrive long after its end: a link was cut or clogged, or the node stood still. They are signs of life and
 * acknowledgements like any others. So the checks begin when the node has run for a while without a frame of the peer.
 */
export class CutHints {
  readonly #told = new Map<string, Told>();
  /** The nodes that are down, and since when they were observed to be. */
  readonly #down = new Map<string, { readonly api: object; readonly sinceMs: number }>();
  /** By receiver and sender, when the last frame arrived. */
  readonly #heardAtMs: number[][] = [];
  readonly #windowMs: number;
  /** Nodes may notice late what happens. */
  readonly #isSlow: boolean;

  /** @param swarm the kinds of faults that are turned on */
  constructor(windowMs: number, swarm: readonly string[]) {
    this.#isSlow = swarm.some((fault) => STALLING_FAULTS.includes(fault));
    this.#windowMs = windowMs;
  }

  frameDelivered(from: number, to: number, atMs: number): void {
    this.#heardAtMs[to] ??= [];
    this.#heardAtMs[to][from] = atMs;
  }

  /**
   * Compares the hints of a node with those at the last call. Returns the hints for peers that have been down for a
   * while.
   */
  check({ api, host, member }: Observed, peer: (nodeId: string) => Peer, nowMs: number): Hints {
    const before = this.#told.get(member.nodeId);
    const hints = api.hints();
    const gone = hints.filter(({ nodeId }) => this.#isGone(nodeId, peer(nodeId), nowMs));
    const suspendedMs = host.isSuspended === true ? nowMs - (before?.atMs ?? nowMs) : 0;
    const sinceMs = before?.api === api ? before.sinceMs + suspendedMs : nowMs;
    const { version } = api.layout;
    const isPlaced = before?.api === api && before.layout === version;
    const layoutSinceMs = isPlaced ? before.layoutSinceMs : nowMs;
    const pausedAtMs = host.isPaused ? nowMs : (before?.pausedAtMs ?? Number.NEGATIVE_INFINITY);
    this.#told.set(member.nodeId, {
      api,
      atMs: nowMs,
      sinceMs,
      hints,
      layout: version,
      layoutSinceMs,
      pausedAtMs,
    });
    if (before?.api !== api) return gone;
    const unheardMs = (nodeId: string): number =>
      nowMs - Math.max(pausedAtMs, this.#lastHeardMs(member.number, peer(nodeId)));
    for (const { isFullSyncDue, nodeId, oldestAgeMs } of nowMs - sinceMs < STARTING_MS ? [] : gone)
      if (!isFullSyncDue && oldestAgeMs > this.#windowMs + CUT_WITHIN_MS && unheardMs(nodeId) > SILENT_MS)
        throw new Violation(
          "f",
          `${member.nodeId} keeps hints for ${nodeId} for ${oldestAgeMs.toFixed(0)} ms, and its window is ${this.#windowMs}`,
        );
    for (const hint of gone) {
      const earlier = before.hints.find(({ nodeId }) => nodeId === hint.nodeId);
      if (earlier === undefined || earlier.isFullSyncDue || earlier.pending === 0) continue;
      const isGivenUp = hint.expired + hint.dropped > earlier.expired + earlier.dropped;
      if (hint.isFullSyncDue && !isGivenUp && unheardMs(hint.nodeId) > nowMs - before.atMs)
        throw new Violation(
          "f",
          `${member.nodeId} gave up ${earlier.pending} hints for ${hint.nodeId}, and counts none as expired or dropped`,
        );
    }
    return gone;
  }

  /** Whether the node has run by its layout, and the peer been down, for so long that the node must keep hints for it. */
  isKnown(nodeId: string, peerId: string, nowMs: number): boolean {
    const [node, peer] = [this.#told.get(nodeId), this.#down.get(peerId)];
    if (node === undefined || peer === undefined || this.#isSlow) return false;
    const knownForMs = Math.min(nowMs - node.layoutSinceMs, nowMs - peer.sinceMs);
    return nowMs - node.sinceMs >= STARTING_MS && knownForMs >= 2 * CUT_WITHIN_MS;
  }

  #lastHeardMs(receiver: number, { member }: Peer): number {
    return (member && this.#heardAtMs[receiver]?.[member.number]) ?? Number.NEGATIVE_INFINITY;
  }

  /** Whether the peer was down all the time. If it was up for a moment, it may have taken hints. */
  #isGone(nodeId: string, { api, isUp }: Peer, nowMs: number): boolean {
    const known = this.#down.get(nodeId);
    if (isUp) this.#down.delete(nodeId);
    else if (known?.api !== api) this.#down.set(nodeId, { api, sinceMs: nowMs });
    else return nowMs - known.sinceMs >= CUT_WITHIN_MS;
    return false;
  }
}

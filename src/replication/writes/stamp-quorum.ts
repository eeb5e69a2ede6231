/**
 * Makes sure that a write gets a later stamp than all writes acknowledged before it (rule 24). Of two writes of a
 * register, the one with the higher stamp wins. If a coordinator had a slow clock and did not know of an acknowledged
 * write, its own later write would lose. So before it mints a dot, it asks as many replicas as the write's level needs
 * for their hybrid clocks, and stamps above all of them. Where two levels overlap, one of these replicas has
 * acknowledged the earlier write, and its clock is not below that write's stamp (Attiya, Bar-Noy and Dolev, "Sharing
 * Memory Robustly in Message-Passing Systems", 1995: a register with many writers).
 *
 * All writes of one turn of the event loop share one request to each peer. It is sent at the end of the turn, and so
 * after all of these writes arrived. No more peers are asked than have to answer, because a message costs both sides as much
 * as a small write. If they are slow or cannot tell, the others are asked, too.
 */
import { FEATURES } from "../../codec/index.js";
import type { PartitionReplica } from "../../replica/index.js";
import type { SharedTimer, Waiting } from "../../runtime/index.js";
import type { Environment } from "../environment.js";
import { LAYOUT_CHANGED, quorumUnavailable } from "../operations/failures.js";
import type { Failure } from "../operations/operation.js";
import { extended, type QuorumPart, QuorumTracker } from "../operations/quorum.js";

/** Beyond two round trips, after which the others are asked. */
const SLOW_MS = 10;
/** At most this part of the time that a write has left. */
const SLOW_PART_OF_TIME_LEFT = 1 / 4;
/** So long a peer that was slow or in doubt is asked last. */
const AVOIDED_MS = 1_000;

interface WaitingWrite extends Waiting {
  readonly partition: number;
  readonly parts: readonly QuorumPart[];
  readonly tracker: QuorumTracker;
  readonly layoutVersion: number;
  /** On the monotonic clock. */
  readonly deadlineMs: number;
  /** When others are asked; once all have been, the deadline. */
  wakeAtMs: number;
  /** The peers that were asked. */
  asked: readonly number[];
  /** The number of peers that have not answered yet. */
  open: number;
  /** Undefined after it was called. */
  done: ((refusal: Failure | undefined) => void) | undefined;
}

export class StampQuorum {
  readonly #environment: Environment;
  readonly #deadlines: SharedTimer;
  /** The requests of this turn and the writes that wait for them, by peer. */
  #asked = new Map<number, WaitingWrite[]>();
  /** By peer, until when it is asked last, on the monotonic clock. */
  readonly #avoided = new Map<number, number>();

  constructor(environment: Environment, deadlines: SharedTimer) {
    this.#environment = environment;
    this.#deadlines = deadlines;
  }

  /**
   * Called before the frames of this turn are sent. Later writes need new requests, because their peers must answer
   * after they arrived.
   */
  beforeFlush(): void {
    if (this.#asked.size > 0) this.#asked = new Map();
  }

  /**
   * Calls back once this node's hybrid clock is above the clocks of as many replicas as the level needs. If that is
   * impossible, it calls back with the reason; nothing was written then. It may call back before it returns.
   *
   * @param deadlineMs on the monotonic clock
   */
  ask(
    { doubt, partition }: PartitionReplica,
    parts: readonly QuorumPart[],
    deadlineMs: number,
    done: (refusal: Failure | undefined) => void,
  ): void {
    const { self, view } = this.#environment;
    const tracker = new QuorumTracker(parts);
    // A replica in doubt may have forgotten the stamps that it acknowledged.
    if (doubt === undefined) tracker.succeed(self.number);
    if (tracker.isSatisfied) return done(undefined);
    const waiting: WaitingWrite = {
      partition,
      parts,
      tracker,
      layoutVersion: view.layout.version,
      deadlineMs,
      wakeAtMs: deadlineMs,
      timerLink: undefined,
      asked: NOBODY,
      open: 0,
      done,
      wake: () => this.#wake(waiting),
    };
    // Where several groups have to answer, the nearest peers may all be of one.
    this.#askNext(
      waiting,
      parts.length === 1 ? tracker.required - tracker.received : Number.POSITIVE_INFINITY,
    );
  }

  /** Those who are asked in this turn anyway come first, then the nearest. Those who have just been slow or in doubt come last. */
  #distance(peer: number, nowMs: number): number {
    if ((this.#avoided.get(peer) ?? 0) > nowMs) return Number.MAX_SAFE_INTEGER;
    return this.#asked.has(peer) ? -1 : this.#environment.liveness.roundTripMs(peer);
  }

  #avoid(peer: number): void {
    this.#avoided.set(peer, this.#environment.clock.monotonicMs() + AVOIDED_MS);
  }

  /** The nearest peer that was not asked yet. Undefined if all were that are alive. */
  #nextPeer({ asked, parts }: WaitingWrite, nowMs: number): number | undefined {
    const { liveness, self } = this.#environment;
    let next: number | undefined;
    let least = Number.POSITIVE_INFINITY;
    for (const { members } of parts)
      for (const member of members) {
        if (member === self.number || asked.includes(member) || !liveness.isAlive(member)) continue;
        const distance = this.#distance(member, nowMs);
        if (next !== undefined && distance >= least) continue;
        next = member;
        least = distance;
      }
    return next;
  }

  /** Asks so many more peers, or as many as there are. If all were asked, waits for those that have not answered. */
  #askNext(waiting: WaitingWrite, count: number): void {
    const { clock, liveness } = this.#environment;
    const nowMs = clock.monotonicMs();
    const before = waiting.asked.length;
    let roundTripMs = 0;
    let next = this.#nextPeer(waiting, nowMs);
    for (let left = count; next !== undefined && left > 0; left--) {
      roundTripMs = Math.max(roundTripMs, liveness.roundTripMs(next));
      waiting.asked = extended(waiting.asked, next);
      next = this.#nextPeer(waiting, nowMs);
    }
    const { asked } = waiting;
    waiting.open += asked.length - before;
    if (waiting.open === 0) return this.#end(waiting);
    const slowMs = Math.min(2 * roundTripMs + SLOW_MS, (waiting.deadlineMs - nowMs) * SLOW_PART_OF_TIME_LEFT);
    waiting.wakeAtMs = next === undefined ? waiting.deadlineMs : nowMs + slowMs;
    this.#deadlines.add(waiting);
    for (const peer of asked.slice(before)) this.#askPeer(peer, waiting);
  }

  #wake(waiting: WaitingWrite): void {
    for (const peer of waiting.asked) if (!waiting.tracker.hasSucceeded(peer)) this.#avoid(peer);
    if (waiting.wakeAtMs < waiting.deadlineMs) this.#askNext(waiting, Number.POSITIVE_INFINITY);
    else this.#end(waiting);
  }

  #askPeer(peer: number, waiting: WaitingWrite): void {
    const { calls, hlc, liveness } = this.#environment;
    // Peers of an older build do not know the request. During an upgrade, they count without an answer.
    if (liveness.featuresOf(peer) < FEATURES.stamps) return this.#answered(peer, waiting, true);
    const asked = this.#asked;
    const known = asked.get(peer);
    if (known !== undefined) {
      known.push(waiting);
      return;
    }
    const sharing = [waiting];
    asked.set(peer, sharing);
    calls.call(
      peer,
      "stamp-reply",
      (id) => ({ type: "stamp-request", id }),
      (reply) => {
        // A request that could not be sent fails at once. The next write then sends a new one.
        if (asked.get(peer) === sharing) asked.delete(peer);
        if (reply !== undefined) hlc.observe(reply.hlc);
        for (const each of sharing)
          this.#answered(peer, each, reply !== undefined && !reply.inDoubt.includes(each.partition));
      },
    );
  }

  #answered(peer: number, waiting: WaitingWrite, isCounted: boolean): void {
    waiting.open--;
    if (isCounted) waiting.tracker.succeed(peer);
    else this.#avoid(peer);
    this.#settle(waiting);
  }

  #settle(waiting: WaitingWrite): void {
    if (waiting.done === undefined) return;
    if (waiting.tracker.isSatisfied) this.#end(waiting);
    else if (waiting.open === 0) this.#askNext(waiting, Number.POSITIVE_INFINITY);
  }

  #end(waiting: WaitingWrite): void {
    const { done, layoutVersion, tracker } = waiting;
    waiting.done = undefined;
    this.#deadlines.delete(waiting);
    const { fence, liveness, view } = this.#environment;
    if (!tracker.isSatisfied)
      return done?.(quorumUnavailable(tracker.required, tracker.received, liveness.isDiscovering));
    done?.(fence.isBehind || view.layout.version !== layoutVersion ? LAYOUT_CHANGED : undefined);
  }
}

const NOBODY: readonly number[] = [];

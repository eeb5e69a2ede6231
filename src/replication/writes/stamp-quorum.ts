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
 * as a small write. If they are slow or cannot tell, the others are asked, too. Writes of a turn that need the same replicas are
 * one round: their answers are counted once, and they go on together.
 */
import { FEATURES } from "../../codec/index.js";
import type { PartitionReplica } from "../../replica/index.js";
import type { SharedTimer, Waiting } from "../../runtime/index.js";
import type { Environment } from "../environment.js";
import { LAYOUT_CHANGED, quorumUnavailable } from "../operations/failures.js";
import type { Failure, OperationOptions } from "../operations/operation.js";
import { extended, type QuorumPart, QuorumTracker } from "../operations/quorum.js";

/** Beyond two round trips, after which the others are asked. */
const SLOW_MS = 10;
/** At most this part of the time that a write has left. */
const SLOW_PART_OF_TIME_LEFT = 1 / 4;
/** So long a peer that was slow or in doubt is asked last. */
const AVOIDED_MS = 1_000;
/** This is added to the round trip of an avoided peer. Avoided peers thus come last, and the nearest of them first. */
const AVOIDED_DISTANCE_MS = 1e9;

/** A write that waits for its stamp. */
interface OrderedWrite {
  readonly replica: Pick<PartitionReplica, "doubt" | "partition">;
  readonly parts: readonly QuorumPart[];
  readonly options: Pick<OperationOptions, "waits">;
  /** On the monotonic clock. */
  readonly deadlineMs: number;
}

/** What all writes of a round have in common. */
interface Terms {
  readonly parts: readonly QuorumPart[];
  /** A replica in doubt may have forgotten the stamps that it acknowledged. */
  readonly isSelfCounted: boolean;
  readonly layoutVersion: number;
  /** On the monotonic clock. */
  readonly begunAtMs: number;
}

/** A request to one peer, and the rounds that wait for it. */
interface StampCall<Write> {
  id: number;
  readonly peer: number;
  readonly rounds: Round<Write>[];
}

interface Round<Write> extends Waiting {
  readonly terms: Terms;
  readonly tracker: QuorumTracker;
  /** Empty once the round is over. */
  writes: Write[];
  /** The peers that were asked. */
  asked: readonly number[];
  readonly calls: StampCall<Write>[];
  /** The number of peers that have not answered yet. */
  open: number;
  /** When the last of them was asked, and how long after that the others are. Undefined if there are no others. */
  askedAtMs: number;
  slowMs: number | undefined;
  /** When others are asked; once all have been, the first deadline. */
  wakeAtMs: number;
}

export class StampQuorum<Write extends OrderedWrite> {
  readonly #environment: Environment;
  readonly #deadlines: SharedTimer;
  readonly #done: (write: Write, refusal: Failure | undefined) => void;
  /** The rounds of this turn, by the parts of their level. */
  #joinable = new Map<readonly QuorumPart[], Round<Write>>();
  /** The requests of this turn, by peer. */
  #asked = new Map<number, StampCall<Write>>();
  /** By peer, until when it is asked last, on the monotonic clock. */
  readonly #avoided = new Map<number, number>();

  /**
   * @param done is called for a write once this node's hybrid clock is above the clocks of as many replicas as its level needs. If that
   *   is impossible, it gets the reason; nothing was written then
   */
  constructor(
    environment: Environment,
    deadlines: SharedTimer,
    done: (write: Write, refusal: Failure | undefined) => void,
  ) {
    this.#environment = environment;
    this.#deadlines = deadlines;
    this.#done = done;
  }

  /**
   * Called before the frames of this turn are sent. Later writes need new requests, because their peers must answer
   * after they arrived.
   */
  beforeFlush(): void {
    if (this.#asked.size > 0) this.#asked = new Map();
    if (this.#joinable.size > 0) this.#joinable = new Map();
  }

  /** Returns false if this node's own clock is enough. Otherwise `done` is called for the write, maybe before this returns. */
  ask(write: Write): boolean {
    const { clock, view } = this.#environment;
    const { parts } = write;
    const isSelfCounted = write.replica.doubt === undefined;
    const layoutVersion = view.layout.version;
    const known = this.#joinable.get(parts);
    if (known?.terms.isSelfCounted === isSelfCounted && known.terms.layoutVersion === layoutVersion) {
      known.writes.push(write);
      known.wakeAtMs = Math.min(known.wakeAtMs, wakeOf(known, write));
      this.#deadlines.add(known);
      return true;
    }
    const round = this.#roundOf({ parts, isSelfCounted, layoutVersion, begunAtMs: clock.monotonicMs() }, [
      write,
    ]);
    const { tracker } = round;
    if (tracker.isSatisfied) return false;
    this.#joinable.set(parts, round);
    // Where several groups have to answer, the nearest peers may all be of one.
    this.#askNext(round, parts.length === 1 ? tracker.required - tracker.received : Number.POSITIVE_INFINITY);
    return true;
  }

  #roundOf(terms: Terms, writes: Write[]): Round<Write> {
    const tracker = new QuorumTracker(terms.parts);
    if (terms.isSelfCounted) tracker.succeed(this.#environment.self.number);
    const round: Round<Write> = {
      terms,
      tracker,
      writes,
      asked: NOBODY,
      calls: [],
      open: 0,
      askedAtMs: terms.begunAtMs,
      slowMs: undefined,
      wakeAtMs: Number.POSITIVE_INFINITY,
      timerLink: undefined,
      wake: () => this.#wake(round),
    };
    return round;
  }

  /** Those who are asked in this turn anyway come first, then the nearest. Those who have just been slow or in doubt come last. */
  #distance(peer: number, nowMs: number): number {
    const { liveness } = this.#environment;
    if ((this.#avoided.get(peer) ?? 0) > nowMs) return AVOIDED_DISTANCE_MS + liveness.roundTripMs(peer);
    return this.#asked.has(peer) ? -1 : liveness.roundTripMs(peer);
  }

  #avoid(peer: number): void {
    this.#avoided.set(peer, this.#environment.clock.monotonicMs() + AVOIDED_MS);
  }

  /** The nearest peer that was not asked yet. Undefined if all were that are alive. */
  #nextPeer({ asked, terms: { parts } }: Round<Write>, nowMs: number): number | undefined {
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
  #askNext(round: Round<Write>, count: number): void {
    const { clock, liveness } = this.#environment;
    const nowMs = clock.monotonicMs();
    const before = round.asked.length;
    let roundTripMs = 0;
    let next = this.#nextPeer(round, nowMs);
    for (let left = count; next !== undefined && left > 0; left--) {
      roundTripMs = Math.max(roundTripMs, liveness.roundTripMs(next));
      round.asked = extended(round.asked, next);
      next = this.#nextPeer(round, nowMs);
    }
    const { asked } = round;
    round.open += asked.length - before;
    if (round.open === 0) return this.#end(round);
    round.askedAtMs = nowMs;
    // The next peer may be much nearer, and avoided only for one late answer.
    round.slowMs =
      next === undefined ? undefined : 2 * Math.min(roundTripMs, liveness.roundTripMs(next)) + SLOW_MS;
    round.wakeAtMs = Number.POSITIVE_INFINITY;
    for (const write of round.writes) round.wakeAtMs = Math.min(round.wakeAtMs, wakeOf(round, write));
    this.#deadlines.add(round);
    for (const peer of asked.slice(before)) this.#askPeer(peer, round);
  }

  #wake(round: Round<Write>): void {
    for (const peer of round.asked) if (!round.tracker.hasSucceeded(peer)) this.#avoid(peer);
    const dueMs = Math.max(round.wakeAtMs, this.#environment.clock.monotonicMs());
    const late = takeOut(round, ({ deadlineMs }) => deadlineMs <= dueMs);
    if (round.writes.length > 0) this.#askNext(round, Number.POSITIVE_INFINITY);
    else this.#close(round);
    this.#release(round, late);
  }

  #askPeer(peer: number, round: Round<Write>): void {
    const { calls, hlc, liveness } = this.#environment;
    // Peers of an older build do not know the request. During an upgrade, they count without an answer.
    if (liveness.featuresOf(peer) < FEATURES.stamps) return this.#answered(peer, round, NO_PARTITIONS);
    const asked = this.#asked;
    const known = asked.get(peer);
    const call = known ?? { id: 0, peer, rounds: [] };
    call.rounds.push(round);
    round.calls.push(call);
    if (known !== undefined) return;
    asked.set(peer, call);
    call.id = calls.call(
      peer,
      "stamp-reply",
      (id) => ({ type: "stamp-request", id }),
      (reply) => {
        // A request that could not be sent fails at once. The next round then sends a new one.
        if (asked.get(peer) === call) asked.delete(peer);
        if (reply !== undefined) hlc.observe(reply.hlc);
        for (const each of call.rounds) this.#answered(peer, each, reply?.inDoubt);
      },
    );
  }

  /** @param inDoubt the partitions for which the peer's answer does not count. Undefined if there is no answer */
  #answered(peer: number, round: Round<Write>, inDoubt: readonly number[] | undefined): void {
    if (round.writes.length === 0) return;
    round.open--;
    const isDoubted = ({ replica }: Write): boolean => inDoubt?.includes(replica.partition) !== false;
    const isCounted = inDoubt?.length === 0 || !round.writes.every(isDoubted);
    const doubted = isCounted && inDoubt?.length !== 0 ? takeOut(round, isDoubted) : [];
    if (!isCounted || doubted.length > 0) this.#avoid(peer);
    if (doubted.length > 0) this.#askWithout(peer, round, doubted);
    if (isCounted) round.tracker.succeed(peer);
    if (round.tracker.isSatisfied) this.#end(round);
    else if (round.open === 0) this.#askNext(round, Number.POSITIVE_INFINITY);
  }

  /** The peer's answer counts for a part of a round only. The other writes go on as a round of their own, with the answers so far. */
  #askWithout(peer: number, { asked, terms, tracker }: Round<Write>, writes: Write[]): void {
    const round = this.#roundOf(terms, writes);
    const counted = asked.filter((member) => tracker.hasSucceeded(member));
    for (const member of counted) round.tracker.succeed(member);
    round.asked = [...counted, peer];
    this.#askNext(round, Number.POSITIVE_INFINITY);
  }

  #end(round: Round<Write>): void {
    const { writes } = round;
    round.writes = [];
    this.#close(round);
    this.#release(round, writes);
  }

  #close(round: Round<Write>): void {
    this.#deadlines.delete(round);
    if (this.#joinable.get(round.terms.parts) === round) this.#joinable.delete(round.terms.parts);
    if (round.open > 0) for (const call of round.calls) this.#cancelIfUnawaited(call);
  }

  /** A full link may have dropped the reply. The call would then stay for as long as the link does. */
  #cancelIfUnawaited(call: StampCall<Write>): void {
    if (call.rounds.some(({ writes }) => writes.length > 0)) return;
    if (this.#asked.get(call.peer) === call) this.#asked.delete(call.peer);
    this.#environment.calls.cancel(call.id);
  }

  /** Lets writes go on, or refuses them, by what the round has heard. */
  #release({ terms, tracker }: Round<Write>, writes: readonly Write[]): void {
    const { clock, fence, liveness, view } = this.#environment;
    const nowMs = clock.monotonicMs();
    const isOutdated = fence.isBehind || view.layout.version !== terms.layoutVersion;
    const tooFew = tracker.isSatisfied
      ? undefined
      : quorumUnavailable(tracker.required, tracker.received, liveness.isDiscovering);
    const refusal = isOutdated ? LAYOUT_CHANGED : tooFew;
    for (const write of writes) {
      write.options.waits?.add("stamps", undefined, terms.begunAtMs, nowMs);
      this.#done(write, refusal);
    }
  }
}

/** When the round has to be looked at again for this write. */
function wakeOf({ askedAtMs, slowMs }: Round<OrderedWrite>, { deadlineMs }: OrderedWrite): number {
  if (slowMs === undefined) return deadlineMs;
  return askedAtMs + Math.min(slowMs, (deadlineMs - askedAtMs) * SLOW_PART_OF_TIME_LEFT);
}

/** Removes some writes from a round, and returns them. */
function takeOut<Write>(round: Round<Write>, isTaken: (write: Write) => boolean): Write[] {
  const taken = round.writes.filter(isTaken);
  round.writes = round.writes.filter((write) => !isTaken(write));
  return taken;
}

const NO_PARTITIONS: readonly number[] = [];
const NOBODY: readonly number[] = [];

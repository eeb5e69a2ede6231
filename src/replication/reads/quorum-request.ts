/**
 * Sends one read to as many replicas as its level needs. It asks one more if they are slow, replaces each replica that
 * refuses, and repairs those whose answer was stale. Reads of one row and of a range use it.
 */
import type { VersionVector } from "../../causality/index.js";
import { FEATURES, type RowKey } from "../../codec/index.js";
import type { RowState } from "../../crdt/index.js";
import type { PartitionReplica } from "../../replica/index.js";
import type { SharedTimer, Timer, Waiting } from "../../runtime/index.js";
import type { Environment } from "../environment.js";
import {
  failure,
  LAYOUT_CHANGED,
  quorumUnavailable,
  REPLICA_RESTARTED,
  readTimeout,
} from "../operations/failures.js";
import type { Failure } from "../operations/operation.js";
import {
  chooseReplicas,
  countAvailable,
  extended,
  type QuorumPart,
  QuorumTracker,
  requiredCount,
} from "../operations/quorum.js";
import type { Waits } from "../operations/waits.js";
import type { LatencyWindow } from "./latency-window.js";

export interface QuorumPlan {
  /** This node's replica. */
  readonly replica: PartitionReplica;
  readonly parts: readonly QuorumPart[];
  /** The layout that the parts are of. */
  readonly layoutVersion: number;
  /** The members of the replica set, in the order in which to ask them. */
  readonly candidates: readonly number[];
  /** On the monotonic clock. */
  readonly deadlineMs: number;
  /**
   * The dots that the caller's session has seen. This node's replica has all of them. Undefined outside of a session.
   */
  readonly session: VersionVector | undefined;
  /** Wakes reads whose replicas are slow. */
  readonly hedges: SharedTimer;
  readonly waits: Waits | undefined;
  /** The read has begun anew, because a row may have been lost and not removed. See `needsThoroughRead`. */
  readonly isThorough?: boolean;
}

/** Whether this node looks thoroughly at what its clock `ours` has beyond that of a member. */
export function looksThoroughly(
  { looks }: Environment,
  { isThorough }: QuorumPlan,
  ours: VersionVector,
  theirs: VersionVector,
): boolean {
  return isThorough === true && looks.grant(ours, theirs);
}

/** Whether a member is to be asked for a thorough look at its log. Earlier versions know none. */
export function asksThoroughly(
  { liveness }: Environment,
  { isThorough }: QuorumPlan,
  member: number,
): boolean {
  return isThorough === true && liveness.featuresOf(member) >= FEATURES.thoroughReads;
}

interface Refused {
  readonly kind: "refused";
  readonly reason: "damaged" | "in-doubt" | "not-held";
}

/** Another replica is asked after this part of the time at the latest, so that it can still answer. */
export const HEDGE_PART_OF_TIME_LEFT = 1 / 4;
/** A repair that was refused is offered again after this time, and then after twice as long each time. */
const OFFER_AGAIN_MS = 100;

/** What one member has answered. */
export interface Given<Answer> {
  readonly member: number;
  readonly answer: Answer;
}

/** A member that was asked. Reads are many, so all that is known of it is in one object. */
interface Asked<Answer> {
  readonly member: number;
  /** On the monotonic clock. */
  readonly atMs: number;
  /** Undefined for this node. */
  callId: number | undefined;
  answer: Answer | undefined;
  refusal: Refused["reason"] | "unreachable" | undefined;
  /** The one that the member had when it answered. */
  incarnation: number;
}

export interface Question<Answer> {
  /** Reads this node's replica. `take` may be called before this returns, or later. */
  own(take: (body: Answer | Refused) => void): void;
  /** Asks another member, and returns the id of the call. */
  ask(member: number, take: (body: Answer | Refused | undefined) => void): number;
  /** Called once enough replicas have answered. Later answers are ignored. */
  enough(answers: readonly Given<Answer>[]): void;
  /** Called if too few replicas can answer, or too few did so within the deadline. */
  failed(failure: Failure): void;
}

export class QuorumRequest<Answer extends { readonly kind: string; readonly clock: VersionVector }>
  implements Waiting
{
  readonly #environment: Environment;
  readonly #latency: LatencyWindow;
  readonly #plan: QuorumPlan;
  readonly #question: Question<Answer>;
  /** The members that answered. During a repair, those that hold the repaired state. */
  #tracker: QuorumTracker;
  #asked: readonly Asked<Answer>[] = [];
  readonly #repairIds: number[] = [];
  #state: "asking" | "handing-back" | "over" = "asking";
  #deadline: Timer | undefined;
  /** During a repair. */
  #nextOffer: Timer | undefined;
  /** During a repair, the members that have refused it and are to get it again. */
  #repeatedOffers: Map<number, Timer> | undefined;
  /** During a repair, the members whose answer to an offer is open, and since when on the monotonic clock. */
  #offeredAtMs: Map<number, number> | undefined;
  /** Then another replica is asked. */
  wakeAtMs = 0;
  timerLink: Waiting["timerLink"];

  constructor(
    environment: Environment,
    latency: LatencyWindow,
    plan: QuorumPlan,
    question: Question<Answer>,
  ) {
    this.#environment = environment;
    this.#latency = latency;
    this.#plan = plan;
    this.#question = question;
    this.#tracker = new QuorumTracker(plan.parts);
  }

  run(): void {
    this.#askEnough();
    if (this.#state === "asking") this.#hedgeLater();
  }

  /** Ends the request. No callback is called afterwards. */
  close(): void {
    this.#state = "over";
    this.#plan.hedges.delete(this);
    this.#deadline?.cancel();
    this.#nextOffer?.cancel();
    if (this.#repeatedOffers !== undefined) for (const timer of this.#repeatedOffers.values()) timer.cancel();
    this.#cancelCalls();
  }

  get isOver(): boolean {
    return this.#state === "over";
  }

  /** The members that refused because their record of the row is damaged. */
  get damaged(): number[] {
    return this.#asked.filter(({ refusal }) => refusal === "damaged").map(({ member }) => member);
  }

  /**
   * Offers the joined state to the stale replicas, until as many as the level needs hold it. If one of them does not
   * take it, another replica gets it instead. There may be no other one, so the first is also asked again.
   *
   * @param offer calls back with whether the member holds the state now
   */
  repairStale(
    stale: readonly number[],
    offer: (member: number, done: (isTaken: boolean) => void) => void,
    done: () => void,
  ): void {
    this.#tracker = new QuorumTracker(this.#plan.parts);
    const hold = (member: number): void => {
      const wasSatisfied = this.#tracker.isSatisfied;
      this.#tracker.succeed(member);
      if (this.#state === "over" || wasSatisfied || !this.#tracker.isSatisfied) return;
      if (this.#isOutdated) return this.#fail(LAYOUT_CHANGED);
      // A holder may have lost its disk during the repair, and may have been filled again before another disk had the state.
      const mayHaveLostIt = this.#isOfThePast();
      if (mayHaveLostIt) this.#fail(REPLICA_RESTARTED);
      else done();
    };
    const involved = new Set(this.#given().map(({ member }) => member));
    const holders = [...involved].filter((member) => !stale.includes(member));
    const offerTo = (member: number, againMs = OFFER_AGAIN_MS): void => {
      this.#offeredAtMs ??= new Map();
      this.#offeredAtMs.set(member, this.#environment.clock.monotonicMs());
      let hasRefused = false;
      offer(member, (isTaken) => {
        // A member refuses each row of a page by itself.
        if (hasRefused) return;
        this.#noteOffer(member, isTaken);
        if (isTaken) return hold(member);
        hasRefused = true;
        offerAnother();
        this.#offerAgain(member, againMs, () => offerTo(member, 2 * againMs));
      });
    };
    const offerAnother = (): void => {
      const next = this.#nextCandidate((member) => involved.has(member));
      if (next === undefined || this.#state === "over") return;
      involved.add(next);
      offerTo(next);
    };
    const offerLater = (members: readonly number[]): void => {
      this.#nextOffer = this.#environment.timers.after(this.#hedgeMs(members), () => {
        offerAnother();
        const isLast = this.#nextCandidate((member) => involved.has(member)) === undefined;
        if (this.#state !== "over" && !isLast) offerLater([...involved]);
      });
    };
    offerLater(stale);
    for (const member of stale) if (this.#state !== "over") offerTo(member);
    for (const member of holders) hold(member);
  }

  /** A member refuses while its disk stands still, for example. If it has given up the partition, the read begins anew. */
  #offerAgain(member: number, afterMs: number, offer: () => void): void {
    if (this.#state === "over") return;
    const again = (): void => (this.#isOutdated ? this.#fail(LAYOUT_CHANGED) : offer());
    this.#repeatedOffers ??= new Map();
    this.#repeatedOffers.set(member, this.#environment.timers.after(afterMs, again));
  }

  /** Repairs one row at one replica (rule 16). */
  repairRow(member: number, rowKey: RowKey, state: RowState, done: (isTaken: boolean) => void): void {
    const { calls, commit, hlc } = this.#environment;
    const { replica } = this.#plan;
    if (this.#isOfThePast()) return this.#fail(REPLICA_RESTARTED);
    if (this.#isSelf(member)) {
      if (commit.isBehind || replica.rows.refusesReadRepair(rowKey, state)) return done(false);
      replica.join(rowKey, state);
      return commit.whenDurable(() => done(true));
    }
    const { partition } = replica;
    const id = calls.call(
      member,
      "repair-reply",
      (callId) => ({ type: "repair-request", id: callId, partition, rowKey, hlc: hlc.last, state }),
      (reply) => done(reply?.outcome === "done"),
    );
    this.#repairIds.push(id);
  }

  /**
   * Whether one of the answers came from an earlier incarnation of its member. Such an answer must not be written to
   * others. The member may have lost its disk, and the other replicas may have closed its old incarnation since, with
   * all dots that only it held (rules 8 and 10).
   */
  #isOfThePast(): boolean {
    const { liveness } = this.#environment;
    return this.#asked.some(
      ({ answer, incarnation, member }) =>
        answer !== undefined && incarnation < liveness.incarnationOf(member),
    );
  }

  /**
   * How long to wait before asking another replica. It is only a part of the time left, so that the other one can still
   * answer in time. A replica that was slow once may be silent now.
   */
  #hedgeMs(members: readonly number[]): number {
    const leftMs = Math.max(0, this.#plan.deadlineMs - this.#environment.clock.monotonicMs());
    const usualMs = this.#latency.hedgeAfterMs(members.filter((member) => !this.#isSelf(member)));
    return Math.min(usualMs, leftMs * HEDGE_PART_OF_TIME_LEFT);
  }

  /** Other replicas may count by now (rule 25). */
  get #isOutdated(): boolean {
    const { fence, view } = this.#environment;
    return view.layout.version !== this.#plan.layoutVersion || fence.isBehind;
  }

  #isSelf(member: number): boolean {
    return member === this.#environment.self.number;
  }

  #canAsk(member: number): boolean {
    return this.#find(member)?.refusal === undefined && this.#environment.liveness.isAlive(member);
  }

  #find(member: number): Asked<Answer> | undefined {
    for (const asked of this.#asked) if (asked.member === member) return asked;
    return undefined;
  }

  #given(): Given<Answer>[] {
    const given: Given<Answer>[] = [];
    for (const { answer, member } of this.#asked) if (answer !== undefined) given.push({ member, answer });
    return given;
  }

  /** Asks as many replicas as the level needs. Those that were asked already and have not refused count as well. */
  #askEnough(): void {
    const chosen = chooseReplicas(this.#plan.parts, this.#plan.candidates, (member) => this.#canAsk(member));
    if (chosen === undefined) return this.#fail(this.#tooFew());
    // This node comes first if it is among them, because the others compare their row with its row.
    for (const member of chosen)
      if (this.#state === "asking" && this.#find(member) === undefined) this.#ask(member);
  }

  /**
   * Most reads end long before their deadline. To save a timer for each of them, it starts only when no other replica
   * is left to ask, or when a repair begins.
   */
  #awaitDeadline(): void {
    if (this.#state === "over") return;
    const { clock, timers } = this.#environment;
    const leftMs = Math.max(0, this.#plan.deadlineMs - clock.monotonicMs());
    this.#deadline = timers.after(leftMs, () => this.#fail(this.#late()));
  }

  #hedgeLater(): void {
    const asked = this.#asked.map(({ member }) => member);
    this.wakeAtMs = this.#environment.clock.monotonicMs() + this.#hedgeMs(asked);
    this.#plan.hedges.add(this);
  }

  /** Asks one more replica each time that all of those asked are slow, as long as there are others. */
  wake(): void {
    if (this.#state !== "asking") return;
    if (this.#nextToAsk() === undefined) return this.#awaitDeadline();
    this.#environment.counters.add("reads_hedged");
    this.#askNext();
    if (this.#state === "asking") this.#hedgeLater();
  }

  #askNext(): void {
    const next = this.#nextToAsk();
    if (next !== undefined) this.#ask(next);
  }

  #nextToAsk(): number | undefined {
    return this.#nextCandidate((member) => this.#find(member) !== undefined);
  }

  /**
   * Whether a replica that has all that the session has seen is among those that answered. The joined result then has
   * it, too. This node's replica has it, but may be slow or refuse.
   */
  #isOfSession(): boolean {
    const { session } = this.#plan;
    return session === undefined || this.#given().some(({ answer }) => answer.clock.includes(session));
  }

  /** The first candidate that counts for the level and is not involved yet. */
  #nextCandidate(isInvolved: (member: number) => boolean): number | undefined {
    return this.#plan.candidates.find(
      (member) =>
        !isInvolved(member) &&
        this.#canAsk(member) &&
        this.#plan.parts.some((part) => part.members.includes(member)),
    );
  }

  #ask(member: number): void {
    const { clock } = this.#environment;
    const asked: Asked<Answer> = {
      member,
      atMs: clock.monotonicMs(),
      callId: undefined,
      answer: undefined,
      refusal: undefined,
      incarnation: 0,
    };
    this.#asked = extended(this.#asked, asked);
    if (this.#isSelf(member)) return this.#question.own((body) => this.#take(asked, body));
    asked.callId = this.#question.ask(member, (body) => {
      if (this.#state === "asking") this.#heard(asked, body !== undefined);
      this.#take(asked, body);
    });
  }

  #heard({ atMs, member }: Asked<Answer>, isAnswered: boolean): void {
    const nowMs = this.#environment.clock.monotonicMs();
    if (isAnswered) this.#latency.add(member, nowMs - atMs);
    this.#plan.waits?.add("replica", member, atMs, nowMs, isAnswered);
  }

  #take(asked: Asked<Answer>, body: Answer | Refused | undefined): void {
    if (this.#state !== "asking") return;
    if (body === undefined) return this.#refuse(asked, "unreachable");
    if (isRefused(body)) return this.#refuse(asked, body.reason);
    const { member } = asked;
    asked.incarnation = this.#environment.liveness.incarnationOf(member);
    asked.answer = body;
    this.#tracker.succeed(member);
    if (!this.#tracker.isSatisfied) return;
    if (!this.#isOfSession()) return this.#askNext();
    if (this.#isOutdated) return this.#fail(LAYOUT_CHANGED);
    // Equal answers need no repair, but a member may have lost its disk before the last one to answer had the state.
    const mayLackAnswer = this.#isOfThePast();
    if (mayLackAnswer) return this.#fail(REPLICA_RESTARTED);
    this.#state = "handing-back";
    this.#plan.hedges.delete(this);
    this.#deadline?.cancel();
    this.#cancelCalls();
    this.#question.enough(this.#given());
    this.#awaitDeadline();
  }

  #refuse(asked: Asked<Answer>, reason: Refused["reason"] | "unreachable"): void {
    asked.refusal = reason;
    this.#askEnough();
  }

  #late(): Failure {
    if (this.#state === "asking" && this.#tracker.isSatisfied)
      return failure(
        "SESSION_BEHIND",
        "no replica that answered within the deadline has all that the session has seen; nothing was done, try again or begin a new session",
      );
    return readTimeout(this.#tracker.required, this.#tracker.received);
  }

  #tooFew(): Failure {
    // A replica may have given up the partition, or left the cluster.
    if (this.#isOutdated) return LAYOUT_CHANGED;
    const reasons = this.#asked.map(({ refusal }) => refusal);
    if (reasons.includes("damaged") && !reasons.includes("unreachable"))
      return failure(
        "ROW_DAMAGED",
        "too few replicas have an undamaged record of the row; they are repaired when a replica with such a record is back",
      );
    const alive = countAvailable(this.#plan.parts, (member) => this.#canAsk(member));
    return quorumUnavailable(
      requiredCount(this.#plan.parts),
      alive,
      this.#environment.liveness.isDiscovering,
    );
  }

  #fail(reason: Failure): void {
    // Each row of a page is repaired by itself, and each may find that a replica has restarted.
    if (this.#state === "over") return;
    this.#noteSilent();
    this.close();
    this.#question.failed(reason);
  }

  #noteSilent(): void {
    const nowMs = this.#environment.clock.monotonicMs();
    for (const { answer, atMs, member, refusal } of this.#asked)
      if (answer === undefined && refusal === undefined)
        this.#plan.waits?.add("replica", member, atMs, nowMs, false);
    for (const member of this.#offeredAtMs?.keys() ?? []) this.#noteOffer(member, false);
  }

  #noteOffer(member: number, isTaken: boolean): void {
    const atMs = this.#offeredAtMs?.get(member);
    if (atMs === undefined) return;
    this.#offeredAtMs?.delete(member);
    const nowMs = this.#environment.clock.monotonicMs();
    if (this.#isSelf(member)) this.#plan.waits?.add("disk", undefined, atMs, nowMs, isTaken);
    else this.#plan.waits?.add("replica", member, atMs, nowMs, isTaken);
  }

  #cancelCalls(): void {
    const { calls } = this.#environment;
    for (const { answer, callId } of this.#asked)
      if (callId !== undefined && answer === undefined) calls.cancel(callId);
    for (const id of this.#repairIds) calls.cancel(id);
  }
}

function isRefused(body: { readonly kind: string }): body is Refused {
  return body.kind === "refused";
}

/**
 * The fallback's side of a sloppy write (rule 15). This node holds no replica of the partition, keeps copies of deltas
 * for replicas that are down, and hands them over when those are back. It mints no dots and votes in no quorum.
 *
 * A copy is handed over as the state of its row, and the replica joins it like a read repair. The replica's clock rises
 * by the delta itself or by a catch-up. If the delta died with its coordinator's disk, the row stays ahead of all clocks
 * until `Stability` announces it again (rule 8).
 *
 * No replica may purge or close anything in a partition while a fallback keeps copies of it; see `Views`.
 */
import { actorMember } from "../../causality/index.js";
import type { Delta, HoldRequest } from "../../codec/index.js";
import { knob, type Timer } from "../../runtime/index.js";
import { copyAddressOf, type StoreKey } from "../../storage/index.js";
import { partitionOfRow } from "../deltas/receiver.js";
import type { Environment } from "../environment.js";
import type { DiskRoom } from "../gossip/disk-room.js";
import type { ClockGossip } from "../stability/clock-gossip.js";
import type { Views } from "../stability/views.js";
import { isCopy, stateOfCopy } from "./copy-state.js";
import type { FallbackCopies } from "./fallback-copies.js";

const ROUND_MS = 2_000;
/** Copies under way to one home. */
const IN_FLIGHT_MAX = 8;
/**
 * A copy that is not answered within this time is sent again. Each time it passes in vain, the next copies for this home have twice as
 * long, for lines that are slow.
 */
const ANSWER_MS = 10_000;
const ANSWER_MS_MAX = 600_000;

/** Copies that this node joins into its own replica in one turn. */
const JOINED_AT_ONCE = 200;
/** Copies that it looks at in one turn. All of them may wait for a replica that is away. */
const LOOKED_AT_ONCE = 2_000;
/** A report looks at this many copies for each home. That is enough, because soon only the copies are left that wait for an absent member. */
const REPORTED_MAX = 200;

interface UnderWay {
  callId: number;
  readonly sentAtMs: number;
}

export class Fallback {
  readonly #environment: Environment;
  readonly #views: Views;
  readonly #clockGossip: ClockGossip;
  readonly #copies: FallbackCopies;
  readonly #room: Pick<DiskRoom, "isLow">;
  /** The partitions that our view says we keep copies of. Until a release it may name more than we do keep. */
  readonly #kept: Set<number>;
  /** By home. */
  readonly #underWay = new Map<number, Map<StoreKey, UnderWay>>();
  /** By home, where it is not `ANSWER_MS`. */
  readonly #patienceMs = new Map<number, number>();
  /** The replicas that have taken a copy which others still lack. After a restart, they get it again. */
  readonly #takers = new Map<StoreKey, readonly number[]>();
  #timer: Timer | undefined;

  constructor(
    environment: Environment,
    views: Views,
    clockGossip: ClockGossip,
    copies: FallbackCopies,
    room: Pick<DiskRoom, "isLow">,
  ) {
    this.#environment = environment;
    this.#views = views;
    this.#clockGossip = clockGossip;
    this.#copies = copies;
    this.#room = room;
    // Before anybody was told of our view.
    this.#kept = copies.partitions;
    views.setPartitionsHeldForOthers(this.#kept);
  }

  start(): void {
    this.#timer = this.#environment.timers.every(ROUND_MS, () => this.#runRound());
  }

  close(): void {
    this.#timer?.cancel();
  }

  peerUp(peer: number): void {
    this.#handHome(peer);
  }

  /** The members that are still to get the next copies. After a move, these need not be their homes. */
  recipients(): number[] {
    const members = new Set<number>();
    for (const home of this.#copies.homes) {
      let left = REPORTED_MAX;
      for (const key of this.#copies.keysFor(home)) {
        if (left-- === 0) break;
        for (const member of this.#lacking(key)) members.add(member);
      }
    }
    return [...members];
  }

  take(from: number, { id, home, delta }: HoldRequest): void {
    const { commit, counters, links } = this.#environment;
    const generation = links.generationOf(from);
    const reply = (isHeld: boolean): void => {
      links.answer(from, generation, { type: "hold-reply", id, isHeld });
    };
    if (this.#room.isLow || !this.#isForUs(from, home, delta) || !this.#copies.hold(home, delta)) {
      counters.add("fallback_refused");
      return reply(false);
    }
    counters.add("fallback_held");
    this.#kept.add(delta.partition);
    // Not only once it is durable: by then our view may tell of a newer incarnation of who minted it.
    if (this.#views.setPartitionsHeldForOthers(this.#kept)) this.#clockGossip.viewChanged();
    commit.whenDurable(() => reply(true));
  }

  /** The node that minted the delta has to ask, and must not be known to have a newer incarnation. */
  #isForUs(from: number, home: number, delta: Delta): boolean {
    const { self, view } = this.#environment;
    return (
      partitionOfRow(this.#environment, delta.rowKey) === delta.partition &&
      isCopy(delta) &&
      actorMember(delta.actor) === from &&
      !this.#views.isPast(delta.actor) &&
      // It would take the copy along.
      view.layout.leaving?.includes(self.number) !== true &&
      view.isReplica(delta.partition, home) &&
      !view.isReplica(delta.partition, self.number)
    );
  }

  #runRound(): void {
    for (const [home, copies] of this.#underWay) this.#cancelOverdue(home, copies);
    for (const home of this.#copies.homes) this.#handHome(home);
    this.#release();
  }

  #cancelOverdue(home: number, copies: Map<StoreKey, UnderWay>): void {
    const patienceMs = this.#patienceMs.get(home) ?? ANSWER_MS;
    const overdueMs = this.#environment.clock.monotonicMs() - patienceMs;
    const overdue = [...copies].filter(([, { sentAtMs }]) => sentAtMs <= overdueMs);
    for (const [key, { callId }] of overdue) {
      this.#environment.calls.cancel(callId);
      copies.delete(key);
    }
    if (overdue.length > 0) this.#patienceMs.set(home, Math.min(patienceMs * 2, ANSWER_MS_MAX));
  }

  /** Partitions whose last copy is gone, once that is durable. In rounds: every release costs all members a new view. */
  #release(): void {
    const held = this.#copies.partitions;
    const gone = [...this.#kept].filter((partition) => !held.has(partition));
    if (gone.length === 0) return;
    this.#environment.commit.whenDurable(() => {
      const present = this.#copies.partitions;
      for (const partition of gone) if (!present.has(partition)) this.#kept.delete(partition);
      if (this.#views.setPartitionsHeldForOthers(this.#kept)) this.#clockGossip.viewChanged();
    });
  }

  /** Oldest first, a few at a time. */
  #handHome(home: number): void {
    const underWay = this.#underWay.get(home) ?? new Map<StoreKey, UnderWay>();
    this.#underWay.set(home, underWay);
    let joined = 0;
    // A copy that is put off comes up again at the end.
    let left = Math.min(this.#copies.countFor(home), LOOKED_AT_ONCE);
    for (const key of this.#copies.keysFor(home)) {
      if (left-- === 0 || underWay.size >= knob("copies-in-flight", IN_FLIGHT_MAX)) return;
      if (underWay.has(key)) continue;
      const lacking = this.#lacking(key);
      if (lacking.length === 0) {
        this.#delivered(key);
        continue;
      }
      const to = this.#nextOf(lacking);
      if (to === this.#environment.self.number) {
        if (this.#joinCopy(key)) joined++;
        if (joined < JOINED_AT_ONCE) continue;
        return this.#environment.commit.whenDurable(() => this.#handHome(home));
      }
      if (to === undefined) {
        // If only other replicas are away, the home can still take the copies of the partitions that it keeps.
        if (lacking.includes(home)) return;
        this.#copies.putOff(key);
        continue;
      }
      const copy = this.#copies.read(key);
      if (copy === "damaged") this.#drop(key, "a copy held for a replica is damaged, and dropped");
      else if (!this.#send(to, key, copy, underWay)) return;
    }
  }

  /** This node is the last replica that lacks the copy. Returns false while a full sync has to bring the row first. */
  #joinCopy(key: StoreKey): boolean {
    const copy = this.#copies.read(key);
    if (copy === "damaged") {
      this.#drop(key, "a copy held for a replica is damaged, and dropped");
      return true;
    }
    const replica = this.#environment.replica(copy.partition);
    const { rowKey } = copy;
    const state = stateOfCopy(copy);
    if (replica === undefined || replica.rows.refusesRepair(rowKey, state)) return false;
    replica.join(rowKey, state);
    this.#delivered(key);
    return true;
  }

  /**
   * The replicas that are still to get a copy. If its home gives up the partition, or has, these are all of this region, or else all others: any
   * single one may have the write already, which would then be on one disk less. The author takes it only if it is the last replica.
   */
  #lacking(key: StoreKey): number[] {
    const { self, view } = this.#environment;
    const { actor, home, partition } = copyAddressOf(key);
    const stays = (member: number): boolean => view.isVoter(partition, member);
    const staying = stays(home) ? [home] : view.replicaSet(partition).filter(stays);
    const further = staying.filter((member) => member !== actorMember(actor));
    const near = further.filter((member) => view.memberByNumber(member)?.region === self.region);
    const recipients = [near, further].find(({ length }) => length > 0) ?? staying;
    return recipients.filter((member) => this.#takers.get(key)?.includes(member) !== true);
  }

  /** This node comes last, because it has the copy on its disk anyway. */
  #nextOf(lacking: readonly number[]): number | undefined {
    const { liveness, self } = this.#environment;
    if (lacking.every((member) => member === self.number)) return self.number;
    return lacking.find((member) => member !== self.number && liveness.isAlive(member));
  }

  #delivered(key: StoreKey): void {
    this.#environment.counters.add("fallback_delivered");
    this.#takers.delete(key);
    this.#copies.remove(key);
  }

  /** Returns false if the link cannot take the copy now. */
  #send(to: number, key: StoreKey, copy: Delta, underWay: Map<StoreKey, UnderWay>): boolean {
    const { calls, clock, hlc } = this.#environment;
    const { partition, rowKey } = copy;
    const way: UnderWay = { callId: 0, sentAtMs: clock.monotonicMs() };
    underWay.set(key, way);
    way.callId = calls.call(
      to,
      "repair-reply",
      (id) => ({ type: "repair-request", id, partition, rowKey, hlc: hlc.last, state: stateOfCopy(copy) }),
      (reply) => {
        underWay.delete(key);
        if (reply !== undefined) this.#patienceMs.delete(copyAddressOf(key).home);
        // The link is gone, or the home is being filled. The next round goes on.
        if (reply === undefined) return;
        if (reply.outcome === "later" || !this.#staysAt(to, copy.partition)) return this.#copies.putOff(key);
        if (reply.outcome === "unwanted")
          this.#drop(key, "a copy held for a replica is not wanted there, and dropped");
        else {
          this.#takers.set(key, [...(this.#takers.get(key) ?? []), to]);
          if (this.#lacking(key).length === 0) this.#delivered(key);
        }
        this.#handHome(copyAddressOf(key).home);
      },
    );
    return underWay.has(key);
  }

  /** A replica that gives up the partition may have handed its rows over already, and then drops whatever it takes later. */
  #staysAt(member: number, partition: number): boolean {
    const { fence, view } = this.#environment;
    return !fence.isBehind && view.isVoter(partition, member);
  }

  #drop(key: StoreKey, why: string): void {
    const { counters, log } = this.#environment;
    const { home, partition } = copyAddressOf(key);
    log.error({ peer: home, partition }, why);
    counters.add("fallback_dropped");
    this.#takers.delete(key);
    this.#copies.remove(key);
  }
}

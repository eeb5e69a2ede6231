/**
 * Sends each peer the clocks of the partitions that both nodes hold: all of them when its link comes up, and from then
 * on those that have changed. The view of the membership goes before the first clock, and again whenever it changes.
 *
 * Clocks and views are state, so any message may be lost: unchanged ones are repeated at intervals. Otherwise a peer
 * that lost the last message about an idle replica would never learn what that replica has.
 */
import type { VersionVector } from "../../causality/index.js";
import type { PartitionReplica } from "../../replica/index.js";
import type { Environment } from "../environment.js";
import type { Statement } from "./statements.js";
import type { Views } from "./views.js";

/** A clock that moves all the time goes to the other regions in one of so many rounds. */
const FAR_ROUNDS = 4;
/** Each clock is repeated once in so many rounds, half a minute, and so is the view. */
const REPEAT_ROUNDS = 15;
/** So many neighbours are repeated together, because a frame costs much more than a clock in it. */
const REPEATED_TOGETHER = 16;
/** Each frame of a peer may say that there is a later layout. */
const ASK_EVERY_MS = 100;

export class ClockGossip {
  readonly #environment: Environment;
  readonly #views: Views;
  readonly #orphansOf: (partition: number) => VersionVector | undefined;
  readonly #awaitsFirstCatchUp: (replica: PartitionReplica) => boolean;
  readonly #owesRows: (peer: number, replica: PartitionReplica) => boolean;
  /** What each peer was last told, by partition. */
  readonly #told = new Map<number, Map<number, Statement>>();
  /** The version of our view that each peer was told. */
  readonly #toldViews = new Map<number, number>();
  /** By partition, as of the last round. */
  readonly #clocks = new Map<number, VersionVector>();
  /** The round in which the view was last repeated. */
  #repeatedIn = 0;
  #askedAtMs = Number.NEGATIVE_INFINITY;

  constructor(
    environment: Environment,
    views: Views,
    orphansOf: (partition: number) => VersionVector | undefined,
    awaitsFirstCatchUp: (replica: PartitionReplica) => boolean,
    owesRows: (peer: number, replica: PartitionReplica) => boolean,
  ) {
    this.#owesRows = owesRows;
    this.#environment = environment;
    this.#views = views;
    this.#orphansOf = orphansOf;
    this.#awaitsFirstCatchUp = awaitsFirstCatchUp;
  }

  peerUp(peer: number): void {
    this.#told.delete(peer);
    this.#toldViews.delete(peer);
    this.sendAll(peer);
  }

  /** The next link begins with all clocks again, and a member that was removed has no next link. */
  peerDown(peer: number): void {
    this.#told.delete(peer);
    this.#toldViews.delete(peer);
  }

  /** Whoever hears that our layout is an earlier one sends its own. */
  askForLayout(peer: number): void {
    const nowMs = this.#environment.clock.monotonicMs();
    if (nowMs - this.#askedAtMs < ASK_EVERY_MS) return;
    this.#askedAtMs = nowMs;
    this.#toldViews.delete(peer);
    this.#tellView(peer);
  }

  /** Sends every peer what is new to it. */
  tellAll(): void {
    this.tell(this.#environment.view.partitionsOf(this.#environment.self.number));
  }

  /** Sends every peer what is new to it of some partitions. */
  tell(partitions: readonly number[]): void {
    for (const { number } of this.#environment.view.layout.members)
      for (const partition of this.#tellView(number) ? partitions : [])
        if (this.#isSharedWith(number, partition)) this.#tell(number, partition);
  }

  /** A peer has got the rows that it was owed. If it waits for that, it hears of it at once. */
  tellPaid(peer: number, partition: number): void {
    if (this.#told.get(peer)?.get(partition)?.owesRows === true) this.#tell(peer, partition);
  }

  /** The clocks follow in the next round. */
  viewChanged(): void {
    for (const { number } of this.#environment.view.layout.members) this.#tellView(number);
  }

  /** Sends a peer every clock that is new to it. Clocks that its full queue refuses follow in the next round. */
  sendAll(peer: number): void {
    if (!this.#tellView(peer)) return;
    for (const partition of this.#environment.view.partitionsOf(this.#environment.self.number))
      if (this.#isSharedWith(peer, partition)) this.#tell(peer, partition);
  }

  /**
   * To all peers what is new to them of some partitions. A clock that moves from round to round goes to one replica of the
   * other regions at a time, in turn, and not in every round: deltas show them most gaps, and else clocks would be most of what
   * crosses a WAN link. The replicas of a region tell others at a time: where there are as many as other regions, each region
   * hears from each every time.
   */
  gossip(round: number, partitions: readonly number[]): void {
    if (round - this.#repeatedIn >= REPEAT_ROUNDS) {
      this.#repeatedIn = round;
      this.#toldViews.clear();
    }
    const peers = this.#environment.view.layout.members.filter(({ number }) => this.#tellView(number));
    for (const partition of partitions) {
      const { local, others } = this.#environment.replicaPeers(partition);
      const far = others.filter((member) => !local.includes(member));
      const next = round % FAR_ROUNDS === 0 ? this.#nextOf(far, partition, round / FAR_ROUNDS) : undefined;
      const isMoving = this.#isMoving(partition);
      const isRepeated = (round + Math.floor(partition / REPEATED_TOGETHER)) % REPEAT_ROUNDS === 0;
      for (const { number } of peers)
        if (this.#isSharedWith(number, partition)) {
          const waits = isMoving && number !== next && far.includes(number);
          const otherwise = waits ? "unless only the clock moved" : undefined;
          this.#tell(number, partition, isRepeated ? "in any case" : otherwise);
        }
    }
  }

  /** The replica of another region whose turn it is; undefined if there is none. */
  #nextOf(far: readonly number[], partition: number, turn: number): number | undefined {
    const { self, view } = this.#environment;
    const region = view.replicasIn(partition, self.region);
    const apart = Math.floor((region.indexOf(self.number) * far.length) / region.length);
    return far[(turn + apart) % far.length];
  }

  /** A write of the peer waits for this statement. */
  repeat(peer: number, partition: number): void {
    if (this.#environment.replica(partition) !== undefined && this.#isSharedWith(peer, partition))
      this.#tell(peer, partition, "in any case");
  }

  /** Sends a partition's clock to all its replicas at once, even if they have it. */
  sendToAllPeers(partition: number): void {
    for (const member of this.#environment.replicaPeers(partition).others)
      this.#tell(member, partition, "in any case");
  }

  /**
   * Sends our view if the peer lacks it. Returns false if the peer cannot get it now, and so could not interpret our
   * clocks.
   */
  #tellView(peer: number): boolean {
    const { links, self } = this.#environment;
    const { version } = this.#views;
    if (peer === self.number || !links.isUp(peer)) return false;
    if (this.#toldViews.get(peer) === version) return true;
    if (!links.send(peer, this.#views.message())) return false;
    this.#toldViews.set(peer, version);
    return true;
  }

  #isSharedWith(peer: number, partition: number): boolean {
    return this.#environment.view.isReplica(partition, peer);
  }

  /** Whether the partition's clock has changed since the last round. */
  #isMoving(partition: number): boolean {
    const clock = this.#environment.replica(partition)?.durableClock;
    if (clock === undefined || this.#clocks.get(partition)?.equals(clock) === true) return false;
    this.#clocks.set(partition, clock.copy());
    return true;
  }

  #tell(peer: number, partition: number, when?: "in any case" | "unless only the clock moved"): void {
    const { hlc, links } = this.#environment;
    const replica = this.#environment.replica(partition);
    if (replica === undefined || !this.#tellView(peer)) return;
    const told = this.#told.get(peer) ?? new Map<number, Statement>();
    this.#told.set(peer, told);
    const last = told.get(partition);
    const isPatient = when === "unless only the clock moved";
    const owesRows = this.#owesRows(peer, replica);
    const isPaid = last?.owesRows === true && !owesRows;
    if (when !== "in any case" && !isPaid && last !== undefined && this.#isCurrent(replica, last, isPatient))
      return;
    const statement: Statement = {
      clock: replica.durableClock.copy(),
      isInDoubt: replica.doubt !== undefined,
      awaitsFirstCatchUp: this.#awaitsFirstCatchUp(replica),
      owesRows,
      view: this.#views.version,
      orphans: this.#orphansOf(partition),
    };
    if (links.send(peer, { type: "clock", partition, hlc: hlc.last, ...statement }))
      told.set(partition, statement);
  }

  /** @param isPatient whatever the clock is by now */
  #isCurrent(replica: PartitionReplica, last: Statement, isPatient: boolean): boolean {
    const orphans = this.#orphansOf(replica.partition);
    const isSame =
      orphans === undefined || last.orphans === undefined
        ? orphans === last.orphans
        : orphans.equals(last.orphans);
    if (!isSame || last.view !== this.#views.version) return false;
    if (last.isInDoubt !== (replica.doubt !== undefined)) return false;
    if (last.awaitsFirstCatchUp !== this.#awaitsFirstCatchUp(replica)) return false;
    return isPatient || last.clock.equals(replica.durableClock);
  }
}

/**
 * Anti-entropy: pairs of replicas exchange their durable clocks. The difference is the list of missing dots, and a
 * catch-up fetches them. A replica sends its clock when a link comes up, and every few seconds if the clock has changed.
 * A replica that is still behind after one round starts a catch-up, since live deltas may be on their way until then. On
 * a new link it starts at once, and after the failure of a replica the others do not wait for a round either.
 */
import { actorMember, type Dot, VersionVector } from "../../causality/index.js";
import type { ClockMessage } from "../../codec/index.js";
import { isUnfilled, type PartitionReplica } from "../../replica/index.js";
import { knob, type Timer } from "../../runtime/index.js";
import { type Layout, takenOverEarly } from "../../topology/index.js";
import type { PeerClocks } from "../deltas/acks.js";
import type { Environment } from "../environment.js";
import type { DiskRoom } from "../gossip/disk-room.js";
import { hasMissedHeartbeat } from "../missed-heartbeat.js";
import type { ClockGossip } from "../stability/clock-gossip.js";
import type { Stability } from "../stability/stability.js";
import type { Views } from "../stability/views.js";
import type { CatchUp } from "./catch-up.js";
import { DoubtResolver } from "./doubt-resolver.js";
import { MissedWrites } from "./missed-writes.js";
import { RecentFailures } from "./recent-failures.js";
import { RegionTurns } from "./region-turns.js";
import { SharedBacklog } from "./shared-backlog.js";
import { Sources } from "./sources.js";

/** Each partition is looked at once in a round. */
const ROUND_MS = 2_000;
/** Partitions for each turn of the event loop, if the round has enough turns. All at once would block every request. */
const PARTITIONS_A_TURN = 16;
const TURNS_MAX = 40;
/** Clocks that cannot wait for their round go out one turn's worth after the other, so long apart. */
const TELL_PAUSE_MS = 5;
/** A gap in an actor's deltas is given this long to close by itself. */
const GAP_GRACE_MS = 150;
/** A replica that lacks more dots than this has a backlog. */
const GAP_DOTS_MAX = 64;

interface AntiEntropyParts {
  readonly peerClocks: PeerClocks;
  readonly catchUp: CatchUp;
  readonly clockGossip: ClockGossip;
  readonly room: Pick<DiskRoom, "isLow">;
  readonly stability: Stability;
  readonly views: Views;
  /** See `Voter`. */
  readonly mayHaveLostLayouts: () => boolean;
}

export class AntiEntropy {
  readonly sources: Sources;
  readonly turns: RegionTurns;
  readonly missed: MissedWrites;
  readonly #environment: Environment;
  readonly #peerClocks: PeerClocks;
  readonly #catchUp: CatchUp;
  readonly #clockGossip: ClockGossip;
  readonly #room: Pick<DiskRoom, "isLow">;
  readonly #stability: Stability;
  readonly #views: Views;
  readonly #doubts: DoubtResolver;
  readonly #backlog: SharedBacklog;
  readonly #failures: RecentFailures;
  /** The partitions whose clocks are to be told before their turn. */
  #untold: readonly number[] = [];
  /** By partition, the dots before which some are missing. */
  readonly #gaps = new Map<number, { readonly beyond: VersionVector; readonly timer: Timer }>();
  /** Sources that refused since the last round, by partition. */
  readonly #refusers = new Map<number, Set<number>>();
  /** Partitions that have to catch up and found no room for another session, by whether their replicas were in doubt then. */
  readonly #waiting = { serving: new Set<number>(), inDoubt: new Set<number>() };
  /** Partitions that lacked something when they were looked at last. */
  readonly #behind = new Set<number>();
  /** Our layout is that of a cluster which serves, or of all members. */
  #isLayoutConfirmed = false;
  #timer: Timer | undefined;
  #telling: Timer | undefined;
  #round = 0;
  /** Where the next turn of the round goes on, among the partitions that are held. */
  #next = 0;
  /** Dots that others hold, of the partitions that this round has looked at. */
  #missing = 0;
  /** The partitions whose replicas hear their peers again once this node has the latest layout. */
  readonly #awaitingLayout = new Set<number>();

  constructor(environment: Environment, parts: AntiEntropyParts) {
    this.#environment = environment;
    this.#peerClocks = parts.peerClocks;
    this.#catchUp = parts.catchUp;
    this.#clockGossip = parts.clockGossip;
    this.#room = parts.room;
    this.#stability = parts.stability;
    this.#views = parts.views;
    this.sources = new Sources(environment, parts.peerClocks, parts.views);
    this.#doubts = new DoubtResolver(environment, parts.mayHaveLostLayouts);
    this.#failures = new RecentFailures(environment, (peer) =>
      // A clock shows only what is durable.
      environment.commit.whenDurable(() => this.#tell(environment.view.partitionsOf(peer))),
    );
    this.turns = new RegionTurns(environment, (partition, member) => this.sources.has(partition, member));
    this.#backlog = new SharedBacklog(environment, {
      remoteSessions: () => this.#catchUp.remoteSessions,
      isSource: (partition, member) => this.sources.has(partition, member),
    });
    this.missed = new MissedWrites(environment, {
      isFetching: (partition) => this.#isFetching(partition),
      isLagging: (replica) => this.#missingIn(replica) > 0,
    });
  }

  #isFetching(partition: number): boolean {
    return (
      this.#catchUp.isRunning(partition) ||
      this.#waiting.serving.has(partition) ||
      this.#waiting.inDoubt.has(partition) ||
      this.#backlog.isDeferred(partition)
    );
  }

  /** Counts the replicas that vote, and still fetch a backlog that their region has. The usual gaps of live traffic are no backlog. */
  countPartitionsWithBacklog(): number {
    if (!this.#catchUp.isBusy) return 0;
    const { replica, replicaPeers, self, view } = this.#environment;
    const missing = this.#held
      .filter((partition) => this.#isFetching(partition) && view.isVoter(partition, self.number))
      .flatMap((partition) => replica(partition) ?? [])
      .map((each) =>
        each.doubt === undefined ? this.#missingIn(each, replicaPeers(each.partition).local) : 0,
      )
      .filter((dots) => dots > 0);
    return missing.reduce((sum, dots) => sum + dots, 0) > knob("gap-dots", GAP_DOTS_MAX) ? missing.length : 0;
  }

  /** Whether the replica knows a peer from which it may copy the partition, and has not begun to. */
  awaitsCopy(replica: PartitionReplica): boolean {
    if (!this.#catchUp.awaitsFirstCatchUp(replica)) return false;
    const { partition } = replica;
    const hasData = (peer: number): boolean =>
      this.sources.has(partition, peer) && this.#peerClocks.get(partition, peer).size > 0;
    return this.#environment
      .replicaPeers(partition)
      .others.some((peer) => hasData(peer) && this.#catchUp.mayCopy(replica, peer));
  }

  /** A partition that moves here takes no deltas and begins no catch-up while the disk is nearly full. No write waits for it yet. */
  awaitsRoom({ partition }: PartitionReplica): boolean {
    return this.#room.isLow && this.#environment.view.isNewcomer(partition, this.#environment.self.number);
  }

  /** A doubt begins anew if this layout puts a peer in the place of a dead member, because that peer may count as heard already. */
  layoutStored(next: Layout): void {
    const { partitionsInDoubt, replica, view } = this.#environment;
    this.sources.layoutStored(next);
    if (partitionsInDoubt().length === 0) return;
    const taken = next.members.flatMap(({ number }) => takenOverEarly(view.layout, next, number));
    for (const partition of new Set(taken))
      if (replica(partition)?.doubt !== undefined) this.distrust(partition);
  }

  start(): void {
    const usual = knob("partitions-a-turn", PARTITIONS_A_TURN);
    const turns = Math.ceil(this.#held.length / usual);
    const periodMs = ROUND_MS / Math.min(TURNS_MAX, Math.max(1, turns));
    const partitions = Math.max(usual, Math.ceil(this.#held.length / TURNS_MAX));
    this.#timer = this.#environment.timers.every(periodMs, () => this.#runTurn(partitions));
    this.#failures.start();
  }

  /**
   * The replicas of this node and of its peers may be others from now on.
   *
   * @param opened the partitions that are new to this node
   * @param reduced the partitions that have lost a replica by a removal
   */
  layoutChanged(opened: readonly number[], reduced: readonly number[] = []): void {
    for (const partition of opened) {
      this.#doubts.opened(partition);
      this.turns.reset(partition);
      this.sources.opened(partition);
    }
    this.#timer?.cancel();
    // The round goes on where it was: while partitions move, layouts follow each other faster than rounds.
    this.start();
    this.#clockGossip.viewChanged();
    const moving = (this.#environment.view.layout.moves ?? []).map(({ partition }) => partition);
    // The next step of a move waits for these clocks, and so does the status after a removal. Others follow in the next round.
    this.#tell([...moving, ...reduced]);
  }

  #tell(partitions: readonly number[]): void {
    this.#untold = [...new Set([...partitions, ...this.#untold])].filter(
      (partition) => this.#environment.replica(partition) !== undefined,
    );
    this.#tellNext();
  }

  #tellNext(): void {
    this.#telling?.cancel();
    if (this.#untold.length === 0) return;
    const partitions = this.#untold.slice(0, knob("partitions-a-turn", PARTITIONS_A_TURN));
    this.#untold = this.#untold.slice(partitions.length);
    this.#clockGossip.tell(partitions);
    for (const partition of partitions) this.#fetchAfterFailure(partition);
    this.#telling = this.#environment.timers.after(TELL_PAUSE_MS, () => this.#tellNext());
  }

  /** If a replica has just failed, what the others have beyond this one counts as a gap. */
  #fetchAfterFailure(partition: number): void {
    const replica = this.#environment.replica(partition);
    if (replica === undefined || replica.doubt !== undefined || !this.#failures.concern(partition)) return;
    if (this.#missingIn(replica) > 0) this.#fetchAfterGrace(partition);
  }

  /** Tells the clocks of these partitions and fetches what they lack, without waiting for their turn. */
  exchangeClocks(partitions: readonly number[]): void {
    this.#clockGossip.tell(partitions);
    for (const partition of partitions) this.fetch(partition);
  }

  close(): void {
    this.#failures.close();
    this.#timer?.cancel();
    this.#telling?.cancel();
    for (const { timer } of this.#gaps.values()) timer.cancel();
    this.#gaps.clear();
  }

  peerUp(peer: number): void {
    this.missed.peerUp(peer);
    this.#clockGossip.peerUp(peer);
  }

  peerDown(peer: number): void {
    this.sources.peerDown(peer);
    this.#failures.note(peer);
  }

  /** Dots before this one are missing, and live deltas may still bring them. */
  gap({ actor, counter, partition }: Dot & { readonly partition: number }): void {
    this.#fetchAfterGrace(partition).raise(actor, counter);
  }

  /** Returns the dots that will be asked of their authors then. The caller may add to them. */
  #fetchAfterGrace(partition: number): VersionVector {
    const known = this.#gaps.get(partition);
    if (known !== undefined) return known.beyond;
    const beyond = new VersionVector();
    const timer = this.#environment.timers.after(GAP_GRACE_MS, () => {
      this.#gaps.delete(partition);
      this.fetch(partition, beyond);
    });
    this.#gaps.set(partition, { beyond, timer });
    return beyond;
  }

  /**
   * A catch-up from this source is complete. All peers get the new clock in the next round. If a call has waited for it, they get it
   * at once: a write may need a neighbour, too, which can then fetch from here instead of from another region.
   *
   * @param isAllOfSource false: another source had begun it, and this one has more. Until that is here, too, it is not heard.
   */
  adopted(replica: PartitionReplica, source: number, isAllOfSource: boolean): void {
    this.#backlog.noteFetched(replica.partition, source);
    if (this.#catchUp.awaited.has(replica.partition))
      this.#environment.commit.whenDurable(() => this.#tell([replica.partition]));
    if (isAllOfSource)
      this.#markHeard(
        replica,
        source,
        this.sources.isInDoubt(replica.partition, source) ? "is-in-doubt" : "caught-up",
      );
    if (!this.#awaitingLayout.has(replica.partition)) this.#hearAgain(replica.partition);
  }

  /** Nobody was heard while a copy was under way, and peers tell an unchanged clock only now and then. */
  #hearAgain(partition: number): void {
    this.#markEmptyPeers(partition);
    this.fetch(partition);
  }

  /** A source cannot serve, because it is in doubt or has a damaged row. The next best one is asked at once. */
  refused(replica: PartitionReplica, source: number): void {
    const refusers = this.#refusers.get(replica.partition) ?? new Set();
    this.#refusers.set(replica.partition, refusers.add(source));
    this.fetch(replica.partition);
  }

  /**
   * Lets the partitions that wait begin a catch-up, as far as there is room. Those that a call waits for come first, then other replicas that serve
   * clients, and then those in doubt. A partition without a source waits no longer.
   */
  startWaiting(): void {
    for (const partition of [...this.#waiting.serving].filter((each) => this.#catchUp.awaited.has(each))) {
      this.#waiting.serving.delete(partition);
      this.fetch(partition);
    }
    for (const waiting of [this.#waiting.serving, this.#waiting.inDoubt])
      for (const partition of waiting) {
        const replica = this.#environment.replica(partition);
        const isInPlace = replica !== undefined && this.#waitingLike(replica) === waiting;
        if (isInPlace && this.#catchUp.isFullFor(replica)) break;
        waiting.delete(partition);
        // If its doubt has begun or ended and there is no room, this puts it among its like.
        if (replica !== undefined) this.fetch(partition);
      }
    this.#backlog.takeBack((partition) => this.fetch(partition));
  }

  #waitingLike({ doubt }: PartitionReplica): Set<number> {
    return doubt === undefined ? this.#waiting.serving : this.#waiting.inDoubt;
  }

  /** A peer has shown that this node's store has lost batches. No replica votes before it has caught up. */
  storeWentBack(): void {
    // Where there is no other replica, there is nobody to hear.
    const replicas = this.#held
      .filter((partition) => this.#environment.replicaPeers(partition).others.length > 0)
      .flatMap((partition) => this.#environment.replica(partition) ?? []);
    // A node that was emptied or repaired has said at its start that it catches up.
    const isNews = replicas.some(({ doubt }) => doubt === undefined);
    this.#environment.log[isNews ? "error" : "info"](
      {},
      "a peer has heard of writes of this node that its own store has lost; it catches up before it votes in reads again",
    );
    this.#environment.counters.add("stores_regressed");
    for (const replica of replicas) this.#doubts.storeWentBack(replica);
    this.#clockGossip.tellAll();
  }

  /** Whether a source has refused a catch-up since the last round. */
  hasRefused(partition: number, source: number): boolean {
    return this.#refusers.get(partition)?.has(source) === true;
  }

  /** The replica has to hear the others before it votes: they may have acknowledged what it has not got yet. */
  distrust(partition: number): void {
    const replica = this.#environment.replica(partition);
    if (replica !== undefined) this.#doubts.storeWentBack(replica);
    this.#catchUp.outdate(partition);
  }

  /** A peer told us the clock of one of its replicas. The caller has put it into `PeerClocks`. */
  receive(from: number, message: ClockMessage): void {
    const replica = this.#environment.replica(message.partition);
    // Also where the partition is moving, and one of the two does not hold it yet: our next write comes after what we heard.
    this.#environment.hlc.observe(message.hlc);
    if (replica === undefined || !this.#environment.view.isReplica(message.partition, from)) return;
    const isNew = this.sources.note(from, message);
    this.missed.told(from, message.partition, message.clock);
    this.#backlog.noteClock(replica, from, message.clock);
    this.#doubts.noteOwing(replica, from, message, () => this.#clockGossip.sendToAllPeers(replica.partition));
    if (message.isInDoubt) {
      if (message.clock.size === 0) this.#markEmpty(replica, from);
      else if (replica.doubt !== undefined) this.fetch(message.partition);
      return;
    }
    if (replica.doubt !== undefined && replica.clock.includes(message.clock))
      this.#markHeard(replica, from, "caught-up");
    // Not from whoever is heard first: that may be a long way off.
    if (isUnfilled(replica.doubt)) this.fetch(message.partition);
    else if (isNew || replica.doubt !== undefined) this.#fetchFrom(replica, from);
    else this.#fetchAfterFailure(message.partition);
  }

  /**
   * A peer in doubt holds nothing of a partition. That says something only once the layout is known to be the cluster's:
   * nodes that were added to the member lists alone would otherwise agree among themselves that their partitions are new.
   */
  #markEmpty(replica: PartitionReplica, from: number): void {
    if (this.#isLayoutConfirmed) return this.#markHeard(replica, from, "holds-nothing");
    if (!this.#views.isLayoutConfirmed((peer) => this.sources.isEstablished(peer))) return;
    this.#isLayoutConfirmed = true;
    for (const partition of this.#held) this.#markEmptyPeers(partition);
  }

  #markEmptyPeers(partition: number): void {
    const replica = this.#environment.replica(partition);
    if (replica?.doubt === undefined) return;
    for (const member of this.#environment.replicaPeers(partition).others)
      if (this.sources.isInDoubt(partition, member) && this.#peerClocks.get(partition, member).size === 0)
        this.#markEmpty(replica, member);
  }

  /**
   * A replica that was emptied or repaired waits for a peer without doubt. If all peers were emptied or repaired, too, and one had taken a live write by
   * then, there will never be such a peer. So a replica that has all their dots takes them for empty.
   */
  #markIfNobodyHasMore(replica: PartitionReplica): void {
    const { clock, partition } = replica;
    const { others } = this.#environment.replicaPeers(partition);
    const hasNoMore = (member: number): boolean =>
      this.sources.isInDoubt(partition, member) && clock.includes(this.#peerClocks.get(partition, member));
    if (clock.size > 0 && others.every(hasNoMore))
      for (const member of others) this.#markEmpty(replica, member);
  }

  #markHeard(
    replica: PartitionReplica,
    member: number,
    how: "caught-up" | "holds-nothing" | "is-in-doubt",
  ): void {
    if (this.#awaitsLayout(replica)) return this.#hearAfterLayout(replica.partition);
    if (this.sources.isOutdated(replica.partition, member)) return;
    this.#doubts.markHeard(replica, member, how, () => this.#clockGossip.sendToAllPeers(replica.partition));
    // The member gives its rows once it hears that this replica takes some.
    if (replica.doubt !== undefined && this.#doubts.isOwing(replica.partition, member))
      this.#clockGossip.tell([replica.partition]);
  }

  /**
   * Whether a replica in doubt must count nobody as heard for now. By a later layout, other members may have the writes that it has forgotten
   * (rule 25). A newcomer need not wait, because the next steps of its move make it hear the present replicas.
   */
  #awaitsLayout({ doubt, partition }: PartitionReplica): boolean {
    const { fence, self, view } = this.#environment;
    return doubt !== undefined && fence.isBehind && !view.isNewcomer(partition, self.number);
  }

  #reconsider(replica: PartitionReplica): void {
    if (!this.#awaitsLayout(replica))
      this.#doubts.reconsider(replica, () => this.#clockGossip.sendToAllPeers(replica.partition));
  }

  #hearAfterLayout(partition: number): void {
    if (this.#awaitingLayout.has(partition)) return;
    this.#awaitingLayout.add(partition);
    this.#environment.fence.whenCurrent(() => {
      this.#awaitingLayout.delete(partition);
      this.#hearAgain(partition);
    });
  }

  #fetchFrom(
    replica: PartitionReplica,
    source: number,
    clock = this.#peerClocks.get(replica.partition, source),
  ): void {
    if (!this.sources.has(replica.partition, source)) return;
    if (replica.clock.includes(clock) && !this.#doubts.needsToHear(replica, source)) return;
    this.#start(replica, source, clock);
  }

  #start(replica: PartitionReplica, source: number, clock: VersionVector): void {
    if (this.awaitsRoom(replica)) {
      // In doubt, it asks again in each round, and the move goes on only once it has caught up.
      if (replica.doubt === undefined) this.#doubts.storeWentBack(replica);
      return;
    }
    const isRemote = !this.#environment.replicaPeers(replica.partition).local.includes(source);
    if (isRemote && !this.#catchUp.awaited.has(replica.partition) && this.#backlog.defer(replica)) return;
    if (this.#mayStandIn(replica, source, clock)) this.#catchUp.leaveSilentSource(replica.partition, clock);
    if (this.#catchUp.isFullFor(replica)) this.#waitingLike(replica).add(replica.partition);
    else this.#catchUp.start(replica, source, clock);
  }

  /** Whether this source is better than one that has missed a heartbeat. Writes may wait for a gap, but a backlog is not worth the line between regions. */
  #mayStandIn(
    { clock, doubt, partition }: PartitionReplica,
    source: number,
    sourceClock: VersionVector,
  ): boolean {
    if (doubt !== undefined || hasMissedHeartbeat(this.#environment, source)) return false;
    return (
      this.#environment.replicaPeers(partition).local.includes(source) ||
      sourceClock.countBeyond(clock) <= knob("gap-dots", GAP_DOTS_MAX)
    );
  }

  /** All replicas are in doubt, so nothing exists beyond what they hold together. */
  #fetchFromDoubtful(replica: PartitionReplica): void {
    const { partition } = replica;
    for (const member of this.#environment.replicaPeers(partition).others) {
      if (replica.doubt === undefined || !this.sources.isInDoubt(partition, member)) continue;
      const clock = this.#peerClocks.get(partition, member);
      if (!replica.clock.includes(clock)) {
        if (!this.hasRefused(partition, member)) return this.#start(replica, member, clock);
      } else if (clock.size > 0) this.#markHeard(replica, member, "is-in-doubt");
    }
  }

  /**
   * From the best source: one of the region before others, then the one that is furthest ahead. Replicas that have nothing
   * spread over their sources, and may have to wait for one of their region.
   *
   * @param minted dots that others have minted. Whoever minted them probably has them, and those before them, although it has not
   *   told so yet
   */
  fetch(partition: number, minted = NO_DOTS): void {
    const replica = this.#environment.replica(partition);
    if (replica === undefined) return;
    const { local, others } = this.#environment.replicaPeers(partition);
    if (others.length === 0 && replica.doubt !== undefined) return this.#reconsider(replica);
    const clockOf = (member: number): VersionVector => {
      const clock = this.#peerClocks.get(partition, member);
      const own = minted.entries().filter(([actor]) => actorMember(actor) === member);
      if (own.length === 0) return clock;
      const raised = clock.copy();
      for (const [actor, counter] of own) raised.raise(actor, counter);
      return raised;
    };
    const gain = (member: number): number => clockOf(member).countBeyond(replica.clock);
    const worth = (member: number): number =>
      isUnfilled(replica.doubt) ? gain(member) / (1 + this.#catchUp.sessionsFrom(member)) : gain(member);
    const sources = others
      .filter((member) => this.sources.has(partition, member))
      .filter((member) => gain(member) > 0 || this.#doubts.needsToHear(replica, member))
      .filter((member) => !this.hasRefused(partition, member))
      .sort((a, b) => Number(local.includes(b)) - Number(local.includes(a)) || worth(b) - worth(a));
    let [best] = sources;
    if (best !== undefined && hasMissedHeartbeat(this.#environment, best))
      best = sources.find((member) => this.#mayStandIn(replica, member, clockOf(member))) ?? best;
    if (best !== undefined) {
      if (local.includes(best) || !this.turns.isWaiting(replica))
        this.#fetchFrom(replica, best, clockOf(best));
    } else if (replica.doubt !== undefined) this.#fetchFromDoubtful(replica);
  }

  #runTurn(count: number): void {
    const partitions = this.#held.slice(this.#next, this.#next + count);
    this.#clockGossip.gossip(this.#round, partitions);
    for (const partition of partitions) this.#lookAt(partition);
    this.#next += count;
    if (this.#next < this.#held.length) return;
    this.#next = 0;
    this.#round++;
    this.#catchUp.noteMissing(this.#missing);
    this.#missing = 0;
    if (this.#catchUp.isFilling) this.turns.tell();
    this.#backlog.noteRound();
    // A session that has lost its source has made room, too, although it has not ended.
    this.startWaiting();
    this.#stability.noteBlockers(
      this.#held.flatMap((partition) => this.#environment.replica(partition) ?? []),
    );
  }

  #lookAt(partition: number): void {
    this.#refusers.delete(partition);
    const replica = this.#environment.replica(partition);
    if (replica === undefined) return;
    this.#stability.advance(replica);
    this.#catchUp.dropIfOutdated(
      replica,
      (target) => this.sources.anyMayReach(partition, target),
      (target) => this.sources.anyReaches(partition, target),
    );
    if (this.#catchUp.hasLeftovers(partition) && (this.#room.isLow || !this.#mayFindSource(replica)))
      this.#catchUp.discardLeftovers(replica, () => this.#hearAgain(partition));
    const missing = this.#missingIn(replica);
    this.#missing += missing;
    if (missing === 0 && replica.doubt === undefined) {
      this.#behind.delete(partition);
      return;
    }
    if (!this.#isLayoutConfirmed) this.#markEmptyPeers(partition);
    this.#reconsider(replica);
    if (isUnfilled(replica.doubt)) this.#markIfNobodyHasMore(replica);
    if (replica.doubt !== undefined || this.#behind.has(partition)) this.fetch(partition);
    this.#behind.add(partition);
  }

  /** A replica with leftovers hears nobody. So it keeps them only while it has a source, or has to wait for a peer that may be one. */
  #mayFindSource(replica: PartitionReplica): boolean {
    const { partition } = replica;
    const isAwaited = (peer: number): boolean =>
      !this.sources.isInDoubt(partition, peer) && this.#doubts.needsToHear(replica, peer);
    const { others } = this.#environment.replicaPeers(partition);
    return others.some((peer) => this.sources.has(partition, peer) || isAwaited(peer));
  }

  get #held(): readonly number[] {
    const { self, view } = this.#environment;
    return view.partitionsOf(self.number);
  }

  /** Dots of the peer that is furthest ahead. */
  #missingIn(
    { clock, partition }: PartitionReplica,
    peers = this.#environment.replicaPeers(partition).others,
  ): number {
    return peers.reduce(
      (most, member) => Math.max(most, this.#peerClocks.get(partition, member).countBeyond(clock)),
      0,
    );
  }
}

const NO_DOTS = new VersionVector();

/** Builds the parts of replication, and hands each message of a peer to the part that it is for. */

import type { AccessList } from "../access/index.js";
import { actorMember } from "../causality/index.js";
import {
  type ClockMessage,
  type Delta,
  FEATURES,
  type Message,
  type RowKey,
  type ViewMessage,
} from "../codec/index.js";
import type { PartitionReplica } from "../replica/index.js";
import { type Layout, nameOf, partitionsToDoubt } from "../topology/index.js";
import { Audit } from "./audit/audit.js";
import { Repair, type RepairStep } from "./audit/repair.js";
import { Scrubber } from "./audit/scrubber.js";
import { PartitionReads } from "./backups/partition-reads.js";
import type { Fill } from "./bounds.js";
import { AntiEntropy } from "./catch-up/anti-entropy.js";
import { CatchUp } from "./catch-up/catch-up.js";
import type { CatchUpRecord } from "./catch-up/record.js";
import { Coordinator } from "./coordinator.js";
import { AckSender, PeerClocks } from "./deltas/acks.js";
import { LagTracker } from "./deltas/lag-tracker.js";
import { DeltaReceiver } from "./deltas/receiver.js";
import { DeltaSender } from "./deltas/sender.js";
import { type Environment, knownIncarnations } from "./environment.js";
import { FormerCopies } from "./former-copies.js";
import { AccessGossip } from "./gossip/access-gossip.js";
import { DiskRoom } from "./gossip/disk-room.js";
import { DrainNotices } from "./gossip/drain-notices.js";
import { FeatureLevel } from "./gossip/feature-level.js";
import { DownPeers, type PeerHints } from "./hints/down-peers.js";
import { Fallback } from "./hints/fallback.js";
import { FallbackCopies, type StoredCopy } from "./hints/fallback-copies.js";
import type { LogAge } from "./hints/log-ages.js";
import { LogTrimming } from "./hints/log-trimming.js";
import type { PeerRecord } from "./hints/peer-record.js";
import { LayoutGossip } from "./layouts/layout-gossip.js";
import { LayoutVotes } from "./layouts/layout-votes.js";
import { layoutWithout, layoutWithoutLost } from "./layouts/member-removal.js";
import { PartitionMoves } from "./layouts/partition-moves.js";
import type { VoteRecord } from "./layouts/voter.js";
import { failure } from "./operations/failures.js";
import { Levels } from "./operations/levels.js";
import { EarlyReads } from "./reads/early-reads.js";
import { ReadCoordinator } from "./reads/read-coordinator.js";
import { ReplicaRanges } from "./reads/replica-ranges.js";
import { Sessions } from "./reads/sessions.js";
import { DamageVotes } from "./repair/damage-vote.js";
import { RowRepair } from "./repair/row-repair.js";
import { ReplicaService } from "./replica-service.js";
import type { ReplicationSettings } from "./replication-settings.js";
import { ClockGossip } from "./stability/clock-gossip.js";
import { SURVEY_MS } from "./stability/clock-survey.js";
import { ExpiryReclaimer } from "./stability/expiry-reclaimer.js";
import { OwedRows } from "./stability/owed-rows.js";
import { closesSelf } from "./stability/self-closed.js";
import { Stability } from "./stability/stability.js";
import { Statements } from "./stability/statements.js";
import { type BatchNumbers, type StoredWitness, StoreWitness } from "./stability/store-witness.js";
import { SurvivingWrites } from "./stability/surviving-writes.js";
import { Views } from "./stability/views.js";
import { Watches } from "./watches/watches.js";
import { RequestFences, type StoredFence } from "./writes/request-fences.js";
import { WriteCoordinator } from "./writes/write-coordinator.js";

/** Audits of peers to one partition read from the disk. */
const SCRUB_INTERVALS = 6;

/** What the store holds beside its partitions when the node starts. */
export interface StoredEntries {
  /** Held for replicas of other nodes. */
  readonly copies: readonly StoredCopy[];
  /** Requests that this node will not apply; of each kind the oldest first. */
  readonly fences: readonly StoredFence[];
}

interface StoredState extends StoredEntries, StoredWitness {
  readonly access: AccessList;
  /** What this member has promised about the next layout. */
  readonly votes: readonly VoteRecord[];
  /** See `FeatureLevel`. */
  readonly featureLevel: number;
}

interface NodeHooks {
  /** A peer has shown that the store was further than it is now. */
  storeWentBack(): void;
  /** Whether the node has an operation to answer, of a client or of a peer. */
  isAnswering(): boolean;
  /** Whether the node has started empty, and must not serve by its layout. */
  doubtsLayout(): boolean;
  /** The present batch has a higher feature level. */
  levelRaised(level: number): void;
}

export class Replicator {
  readonly coordinator: Coordinator;
  readonly drainNotices: DrainNotices;
  readonly deltaSender: DeltaSender;
  readonly sessions: Sessions;
  readonly lag = new LagTracker();
  readonly peerClocks = new PeerClocks();
  readonly copies: FallbackCopies;
  readonly stability: Stability;
  readonly watches: Watches;
  readonly partitionReads: PartitionReads;
  readonly reclaimer: ExpiryReclaimer;
  readonly catchUp: CatchUp;
  readonly layouts: LayoutGossip;
  readonly votes: LayoutVotes;
  readonly moves: PartitionMoves;
  readonly access: AccessGossip;
  readonly featureLevel: FeatureLevel;
  readonly room: DiskRoom;
  readonly witness: StoreWitness;
  readonly #environment: Environment;
  readonly #acks: AckSender;
  readonly #receiver: DeltaReceiver;
  readonly #antiEntropy: AntiEntropy;
  readonly #views: Views;
  readonly #statements = new Statements();
  readonly #clockGossip: ClockGossip;
  readonly #owedRows: OwedRows;
  readonly #formerCopies: FormerCopies;
  readonly #writes: WriteCoordinator;
  readonly #service: ReplicaService;
  readonly #fences: RequestFences;
  readonly #earlyReads: EarlyReads;
  readonly #surviving: SurvivingWrites;
  readonly #rowRepair: RowRepair;
  readonly #votes: DamageVotes;
  readonly #ranges: ReplicaRanges;
  readonly #levels: Levels;
  readonly #reads: ReadCoordinator;
  readonly downPeers: DownPeers;
  readonly #trimming: LogTrimming;
  readonly #scrubber: Scrubber;
  readonly #audit: Audit;
  readonly #fallback: Fallback;
  #repair: Repair | undefined;

  constructor(
    environment: Environment,
    settings: ReplicationSettings,
    stored: StoredState,
    batches: BatchNumbers,
    hooks?: NodeHooks,
  ) {
    this.#environment = environment;
    this.drainNotices = new DrainNotices(environment);
    const deltaSender = new DeltaSender(environment, (peer) => this.drainNotices.isDraining(peer));
    this.deltaSender = deltaSender;
    this.#acks = new AckSender(environment);
    this.catchUp = new CatchUp(environment, settings, {
      isInDoubt: (partition, peer) => this.#antiEntropy.sources.isInDoubt(partition, peer),
      isHealing: (partition) => this.#rowRepair.isHealing(partition),
      adopted: (replica, source, isAllOfSource) => this.#adopted(replica, source, isAllOfSource),
      refused: (replica, source) => this.#antiEntropy.refused(replica, source),
      ended: () => this.#antiEntropy.startWaiting(),
    });
    this.#views = new Views(
      nameOf(environment.view.layout),
      environment.self.number,
      knownIncarnations(environment),
    );
    this.layouts = new LayoutGossip(environment, this.#views);
    this.votes = new LayoutVotes(environment, stored.votes);
    this.room = new DiskRoom(environment);
    this.#surviving = new SurvivingWrites(environment, this.#statements, this.#views);
    this.moves = new PartitionMoves(environment, {
      peerClocks: this.peerClocks,
      room: this.room,
      statements: this.#statements,
      views: this.#views,
      votes: this.votes,
      surviving: this.#surviving,
      isAnswering: () => hooks?.isAnswering() === true,
      exchangeClocks: (partitions) => this.#antiEntropy.exchangeClocks(partitions),
    });
    this.featureLevel = new FeatureLevel(environment, stored.featureLevel, {
      isRejoining: settings.isRejoining,
      onRaised: (level) => hooks?.levelRaised(level),
    });
    this.access = new AccessGossip(environment, stored.access, this.featureLevel, settings.isRejoining);
    this.stability = new Stability(environment, this.#views, this.#statements, deltaSender);
    this.#clockGossip = new ClockGossip(
      environment,
      this.#views,
      (number) => this.stability.orphans(number),
      (replica) => this.catchUp.awaitsFirstCatchUp(replica),
      (peer, replica) => this.#owedRows.owes(peer, replica),
    );
    this.#owedRows = new OwedRows(environment, (peer, partition) =>
      this.#clockGossip.tellPaid(peer, partition),
    );
    this.copies = new FallbackCopies(environment.commit, settings.fallbackBytesMax, stored.copies);
    this.#fences = new RequestFences(environment.commit, stored.fences);
    this.#fallback = new Fallback(environment, this.#views, this.#clockGossip, this.copies, this.room);
    this.#antiEntropy = new AntiEntropy(environment, {
      peerClocks: this.peerClocks,
      catchUp: this.catchUp,
      clockGossip: this.#clockGossip,
      room: this.room,
      stability: this.stability,
      views: this.#views,
      mayHaveLostLayouts: () => this.votes.mayHaveLostLayouts && this.canVote,
    });
    this.witness = new StoreWitness(environment, batches, stored, () => {
      this.#antiEntropy.storeWentBack();
      this.votes.forget();
      hooks?.storeWentBack();
    });
    this.#receiver = new DeltaReceiver(environment, this.#acks, deltaSender, {
      gap: (dot) => this.#antiEntropy.gap(dot),
      awaitsCopy: (replica) => this.#antiEntropy.awaitsCopy(replica),
      awaitsRoom: (replica) => this.#antiEntropy.awaitsRoom(replica),
      landed: (delta) => this.#landed(delta),
    });
    this.#rowRepair = new RowRepair(environment, this.#views, {
      isInDoubt: (partition, peer) => this.#antiEntropy.sources.isInDoubt(partition, peer),
      scrub: (partition) => this.#scrubber.request(partition),
    });
    this.#votes = new DamageVotes(environment);
    this.#ranges = new ReplicaRanges(environment.timers);
    this.#levels = new Levels(
      environment.self.region,
      () => environment.view,
      (member) => environment.liveness.isAlive(member),
    );
    this.#reads = new ReadCoordinator(environment, this.#votes, this.#ranges, (peer) =>
      this.catchUp.isServing(peer),
    );
    this.#writes = new WriteCoordinator(environment, {
      statements: this.#statements,
      deltaSender,
      reads: this.#reads,
      fences: this.#fences,
      rowRepair: this.#rowRepair,
      levels: this.#levels,
      featureLevel: this.featureLevel,
    });
    const fetch = (partition: number): void => this.#antiEntropy.fetch(partition);
    this.sessions = new Sessions(environment, {
      fetch: (partition) => {
        this.catchUp.awaited.add(partition);
        fetch(partition);
      },
      peerClocks: this.peerClocks,
      stability: this.stability,
      statements: this.#statements,
    });
    const doubtsLayout = (): boolean => hooks?.doubtsLayout() === true;
    this.coordinator = new Coordinator(environment, {
      doubtsLayout,
      drainNotices: this.drainNotices,
      reads: this.#reads,
      writes: this.#writes,
      sessions: this.sessions,
      levels: this.#levels,
      room: this.room,
      access: this.access,
    });
    this.#service = new ReplicaService(environment, this.coordinator, this.#fences, this.#ranges);
    this.#earlyReads = new EarlyReads(environment.fence, (from, read) =>
      read.type === "changes-request" ? this.watches.serve(from, read) : this.#service.answer(from, read),
    );
    const sources: Pick<Statements, "get"> = {
      get: (peer, partition) =>
        this.#antiEntropy.hasRefused(partition, peer) ? undefined : this.#statements.get(peer, partition),
    };
    this.watches = new Watches(environment, this.sessions, sources, fetch, settings);
    this.partitionReads = new PartitionReads(environment, fetch, doubtsLayout);
    this.reclaimer = new ExpiryReclaimer(environment, deltaSender, this.#statements, this.peerClocks);
    this.downPeers = new DownPeers(environment, this.peerClocks, this.#statements, settings);
    this.#formerCopies = new FormerCopies(environment, {
      downPeers: this.downPeers,
      peerClocks: this.peerClocks,
      sources: this.#antiEntropy.sources,
      statements: this.#statements,
      views: this.#views,
      writes: this.#writes,
    });
    this.#trimming = new LogTrimming(
      environment,
      this.peerClocks,
      this.downPeers,
      settings,
      this.catchUp.logReaders,
    );
    this.#scrubber = new Scrubber(environment, settings.auditIntervalMs * SCRUB_INTERVALS);
    const healers = { catchUp: this.catchUp, rowRepair: this.#rowRepair, votes: this.#votes };
    this.#audit = new Audit(environment, healers, this.#scrubber, settings.auditIntervalMs);
    environment.commit.whenSnapshotsMustEnd(() => this.#endSnapshots());
  }

  /** What replication holds in memory, by name: what must stay inside its bound, whatever happens. */
  fills(): Record<string, Fill> {
    return {
      early_delta_bytes: this.#receiver.bufferedBytes,
      filling_batch_bytes: this.#environment.commit.fillingBytes,
      audit_votes: this.#votes.fill,
      catch_up_sessions: this.catchUp.sessions,
      request_fences: this.#fences.fill,
      rows_healing: this.#rowRepair.fill,
      ranges_waiting: this.#ranges.fill,
      early_reads: this.#earlyReads.fill,
      ...this.watches.fills(),
      partition_reads: this.partitionReads.fill,
      fallback_bytes: this.copies.fill,
      pending_writes: { size: this.#writes.inFlight, max: undefined },
    };
  }

  /** See `MissedWrites`. */
  countPartitionsBehind(): number {
    const { missed } = this.#antiEntropy;
    return missed.isLate ? 0 : missed.countPartitions();
  }

  /** Counts the same for a node that was ready before it met a quorum of its region. */
  countPartitionsBehindLate(): number {
    const { missed } = this.#antiEntropy;
    return missed.isLate ? missed.countPartitions() : 0;
  }

  /** See `AntiEntropy`. */
  countPartitionsWithBacklog(): number {
    return this.#antiEntropy.countPartitionsWithBacklog();
  }

  /** See `SurvivingWrites`. */
  countPartitionsUnconfirmed(): number {
    return this.#surviving.countPartitions();
  }

  /** See `RowRepair`. */
  countRowsUnhealed(): number {
    return this.#rowRepair.countOverdue();
  }

  /** See `Audit`. */
  get auditAgeMs(): number | undefined {
    return this.#audit.ageMs;
  }

  /** The snapshots of slow copies keep replaced tables, and may be what has filled the disk. Those copies begin anew. */
  setDiskLow(isLow: boolean): void {
    if (isLow && !this.room.isLow) this.catchUp.closeSnapshots();
    this.room.isLow = isLow;
    this.#environment.commit.setDiskLow(isLow);
  }

  /** Their readers go on at another node, or begin again here. */
  #endSnapshots(): void {
    this.catchUp.closeSnapshots();
    this.partitionReads.end(
      failure(
        "NOT_READY",
        "the disk of this node is too full to keep the moment of the read; read the partition from another node, or try again",
      ),
    );
  }

  get hasForwardedOperations(): boolean {
    return this.#service.hasForwardedOperations;
  }

  hints(): PeerHints[] {
    return this.downPeers.report((member) => this.copies.countFor(member));
  }

  /** See `Fallback`. */
  copyRecipients(): number[] {
    return this.#fallback.recipients();
  }

  /** @param stored what the store has of when this node ended: of its peers, and of catch-ups under way */
  start(stored: {
    readonly peers: ReadonlyMap<number, PeerRecord>;
    readonly catchUps: ReadonlyMap<number, CatchUpRecord>;
    readonly logAges: ReadonlyMap<number, readonly LogAge[]>;
  }): void {
    this.catchUp.restore(stored.catchUps);
    this.#antiEntropy.start();
    this.#rowRepair.start();
    this.downPeers.start(stored.peers);
    this.#trimming.start(stored.logAges);
    this.#scrubber.start();
    this.#audit.start();
    this.#fallback.start();
    this.reclaimer.start();
    this.access.start();
    this.featureLevel.start();
    this.votes.start();
    this.moves.start();
    this.witness.start();
  }

  /** The owner ends the watches first, and says why. */
  close(): void {
    this.#antiEntropy.close();
    this.#rowRepair.close();
    this.#trimming.close();
    this.downPeers.close();
    this.#scrubber.close();
    this.#audit.close();
    this.#fallback.close();
    this.reclaimer.close();
    this.access.close();
    this.featureLevel.close();
    this.room.close();
    this.votes.close();
    this.moves.close();
    this.#owedRows.close();
    this.witness.close();
    this.#repair?.close();
    this.catchUp.close();
  }

  /** A record of ours was found damaged. Called from inside reads: the row is left alone until the turn ends. */
  rowDamaged(partition: number, rowKey: RowKey, isNew: boolean): void {
    this.#environment.timers.endOfTurn(() => {
      const replica = this.#environment.replica(partition);
      const isBegun = replica !== undefined && this.#rowRepair.repair(replica, rowKey, isNew);
      // The scrub itself meets the rows that still wait for their repair.
      if (isNew || isBegun) this.#scrubber.request(partition);
    });
  }

  /** A replica may have lost writes that it has vouched for. It votes again once it has heard the others, if there are any. */
  distrust(partition: number): void {
    if (this.#environment.replicaPeers(partition).others.length > 0) this.#antiEntropy.distrust(partition);
  }

  /** Audits with every peer until nothing is found any more. What is returned cancels. */
  repair(isFull: boolean, step: (step: RepairStep) => void): () => void {
    if (this.#repair?.isOver === false) {
      step(failure("OVERLOADED", "a repair is under way on this node; nothing was done, wait for its end"));
      return () => undefined;
    }
    const repair = new Repair(this.#environment, this.#audit, this.#scrubber, this.#rowRepair, isFull, step);
    this.#repair = repair;
    return () => repair.cancel();
  }

  /** See `layoutWithout`. */
  layoutWithout(nodeId: string): ReturnType<typeof layoutWithout> {
    return layoutWithout(this.#environment, { featureLevel: this.featureLevel, views: this.#views }, nodeId);
  }

  /** See `layoutWithoutLost`. */
  layoutWithoutLost(nodeIds: readonly string[]): ReturnType<typeof layoutWithoutLost> {
    return layoutWithoutLost(
      this.#environment,
      { featureLevel: this.featureLevel, views: this.#views },
      nodeIds,
    );
  }

  /** Whether a peer has said on the present link that its replica is in no doubt. */
  isSound(partition: number, peer: number): boolean {
    return this.#statements.isSound(peer, partition);
  }

  /** Whether a peer has said on the present link that its replica is in doubt. */
  isInDoubt(partition: number, peer: number): boolean {
    return this.#statements.get(peer, partition)?.isInDoubt === true;
  }

  /** Whether a member may have a replica in doubt: this node, or a peer that has said so on the present link. */
  hasDoubt(member: number): boolean {
    const { partitionsInDoubt, self } = this.#environment;
    return member === self.number ? partitionsInDoubt().length > 0 : this.#statements.hasDoubt(member);
  }

  /** Whether a member is heard, or is this node. */
  isHere(member: number): boolean {
    const { liveness, self } = this.#environment;
    return member === self.number || liveness.isAlive(member);
  }

  /** Whether a member that is not here may only not have been met yet, because this node has just started. */
  get isDiscovering(): boolean {
    return this.#environment.liveness.isDiscovering;
  }

  /** Whether all members that are there vote for layouts. Those of earlier versions do not. */
  get canVote(): boolean {
    const { liveness, self, view } = this.#environment;
    return view.layout.members.every(
      ({ number }) =>
        number === self.number ||
        !liveness.isAlive(number) ||
        liveness.featuresOf(number) >= FEATURES.layouts,
    );
  }

  /** A later layout is in the batch of this turn. What has to be remembered with it is in the same one. */
  layoutStored(next: Layout): void {
    const { self, view } = this.#environment;
    for (const partition of partitionsToDoubt(view.layout, next, self.number, this.votes.mayHaveLostLayouts))
      this.#antiEntropy.distrust(partition);
    this.#antiEntropy.layoutStored(next);
    this.#environment.fence.layoutStored(next.version);
    this.votes.layoutStored(next);
    this.#formerCopies.layoutStored(next);
    this.#earlyReads.release();
  }

  /**
   * The node goes by a later layout from now on.
   *
   * @param changes the partitions that are new to this node, and those that it holds no longer
   */
  layoutChanged({
    left,
    opened,
  }: {
    readonly left: readonly number[];
    readonly opened: readonly number[];
  }): void {
    const { layout } = this.#environment.view;
    const members = layout.members.map(({ number }) => number);
    for (const partition of left) {
      this.catchUp.partitionLeft(partition);
      this.#receiver.partitionLeft(partition);
      this.#acks.partitionLeft(partition);
      this.watches.partitionLeft(partition);
    }
    this.catchUp.layoutChanged();
    this.#levels.layoutChanged();
    this.#reads.layoutChanged();
    this.downPeers.layoutChanged();
    this.#views.layoutChanged(nameOf(layout), members);
    // At once: every frame names the version from now on, and a peer that hears of it answers nothing before it has the layout.
    this.layouts.tellAll();
    this.#antiEntropy.layoutChanged(opened, this.#surviving.layoutChanged());
    for (const partition of opened) this.hearEarlyClocks(partition);
    this.stability.layoutChanged();
    this.#writes.layoutChanged();
    this.#environment.fence.layoutChanged(members);
    this.votes.layoutChanged();
    this.moves.layoutChanged();
  }

  /**
   * Peers that had the layout first have told their clocks before this node held the partition. They repeat a clock that stands still only
   * after half a minute. Those of the region come first, because a new replica copies from whom it hears first.
   */
  hearEarlyClocks(partition: number): void {
    const { hlc, view } = this.#environment;
    const { local, others } = this.#environment.replicaPeers(partition);
    for (const peer of new Set([...local, ...others])) {
      const told = this.#statements.get(peer, partition);
      // What a peer said under an earlier layout may be of a time when this node held the partition before.
      if (told !== undefined && this.#views.layoutVersionUnder(peer, told.view) >= view.layout.version)
        this.#antiEntropy.receive(peer, { ...told, type: "clock", partition, hlc: hlc.last });
    }
  }

  peerUp(peer: number): void {
    this.#writes.peerUp(peer);
    this.witness.peerUp(peer);
    this.#antiEntropy.peerUp(peer);
    this.#fallback.peerUp(peer);
    this.access.peerUp(peer);
    this.featureLevel.peerUp(peer);
    this.room.peerUp(peer);
    this.drainNotices.peerUp(peer);
  }

  peerDown(peer: number): void {
    this.downPeers.peerDown(peer);
    this.#views.peerDown(peer);
    this.layouts.peerDown(peer);
    this.moves.peerDown(peer);
    this.drainNotices.peerDown(peer);
    this.#owedRows.peerDown(peer);
    this.access.peerDown(peer);
    this.featureLevel.peerDown(peer);
    this.#statements.peerDown(peer);
    this.#clockGossip.peerDown(peer);
    this.#antiEntropy.peerDown(peer);
    this.catchUp.peerDown(peer);
    this.watches.peerDown(peer);
    this.#earlyReads.peerDown(peer);
    this.#environment.calls.peerDown(peer);
    this.#forgetLayoutOf(peer);
  }

  /** Waits until all operations and surveys are over that may have counted an answer of the peer. The end of a later link begins the wait anew. */
  #forgetLayoutOf(peer: number): void {
    const { clock, fence, links, timers } = this.#environment;
    if (!fence.isBehind) return;
    const leftMs = Math.max(SURVEY_MS, this.coordinator.endsByMs - clock.monotonicMs());
    const generation = links.generationOf(peer);
    timers.after(leftMs + 1, () => {
      if (!links.isUp(peer) && links.generationOf(peer) === generation) fence.forget(peer);
    });
  }

  /** A newer incarnation of a member is known, durably. */
  learned(member: number, incarnation: number): void {
    this.#views.learned(member, incarnation);
    this.#clockGossip.viewChanged();
  }

  beforeFlush(): void {
    this.#reads.beforeFlush();
    this.#writes.beforeFlush();
    this.#acks.flush();
    this.witness.beforeFlush();
  }

  /** Heartbeats, credits and questions of operators are not for us. */
  receive(from: number, message: Message): void {
    switch (message.type) {
      case "audit-request":
      case "audit-cells-request":
      case "audit-rows-request":
      case "audit-list-request":
        return this.#audit.serve(from, message);
      case "delta":
        return this.#receiver.receive(message);
      case "ack":
        this.#environment.hlc.observe(message.hlc);
        for (const entry of message.entries) {
          if (this.#formerCopies.isOfFormerCopy(from, entry.partition)) continue;
          this.peerClocks.raise(entry.partition, from, entry.actor, entry.counter);
          this.#writes.acknowledge(from, entry.partition, entry.actor, entry.counter);
        }
        return;
      case "reminder":
        if (message.counter === 0) return this.#clockGossip.repeat(from, message.partition);
        this.catchUp.awaited.remind(message);
        return this.#receiver.remind(message);
      case "clock":
        return this.#takeClock(from, message);
      case "view":
        return this.#takeView(from, message);
      case "layout":
        return this.layouts.receive(from, message);
      case "layout-version":
        if (!this.#environment.fence.note(from, message.version)) return;
        this.#formerCopies.heardAhead(from, message.version);
        return this.#clockGossip.askForLayout(from);
      case "moves":
        return this.moves.receive(from, message);
      case "vote-request":
        if (this.votes.isReadable(from, message)) this.votes.serve(from, message);
        return;
      case "vote-reply":
        if (this.votes.isReadable(from, message)) this.votes.receive(from, message);
        return;
      case "access":
        return this.access.receive(from, message);
      case "feature-level":
        return this.featureLevel.receive(from, message);
      case "batches":
        return this.witness.receive(from, message);
      case "disk-low":
        return this.room.receive(from);
      case "filling":
        return this.#antiEntropy.turns.receive(from);
      case "catch-up-request":
        return this.catchUp.serve(from, message);
      case "catch-up-page":
        if (closesSelf(this.#environment, message)) return;
        return this.catchUp.receive(from, message);
      case "read-request":
      case "compare-request":
      case "range-request":
      case "changes-request":
      case "stamp-request":
        return this.#earlyReads.receive(from, message);
      case "repair-request":
        return this.#service.repair(from, message);
      case "lookup-request":
      case "peek-request":
        return this.#service.lookUp(from, message);
      case "forward-request":
        return this.#service.forward(from, message.id, message.body);
      case "drain-request":
        return this.drainNotices.receive(from, message.id);
      case "hold-request":
        return this.#fallback.take(from, message);
      case "audit-reply":
      case "audit-cells-reply":
      case "audit-rows-reply":
      case "audit-list-reply":
      case "read-reply":
      case "compare-reply":
      case "range-reply":
      case "changes-reply":
      case "repair-reply":
      case "lookup-reply":
      case "forward-reply":
      case "drain-reply":
      case "hold-reply":
      case "stamp-reply":
      case "report-reply":
        return this.#environment.calls.reply(from, message);
      case "heartbeat":
      case "report-request":
      case "contents-request":
      case "credit":
        return;
    }
  }

  #takeClock(from: number, message: ClockMessage): void {
    if (closesSelf(this.#environment, message)) return;
    if (this.#formerCopies.isOfFormerCopy(from, message.partition))
      return this.#environment.hlc.observe(message.hlc);
    // The statement comes first, because it says whether these acknowledgements vouch for the layout.
    this.#statements.set(from, message.partition, message);
    // The sender may be a replica by a layout that is still to come. Its statement must not vouch for an older clock then.
    this.peerClocks.set(message.partition, from, message.clock);
    for (const [actor, counter] of message.clock.entries())
      this.#writes.acknowledge(from, message.partition, actor, counter);
    this.#surviving.compare(message.partition);
    this.#owedRows.receive(from, message);
    this.#antiEntropy.receive(from, message);
  }

  #takeView(from: number, message: ViewMessage): void {
    if (this.#views.receive(from, message)) this.#clockGossip.viewChanged();
    this.#environment.fence.correct(from, message.layoutVersion);
    this.#earlyReads.release();
    this.layouts.compare(from, message);
    for (const [member, incarnation] of message.incarnations)
      this.#environment.liveness.learn(member, incarnation);
  }

  #adopted(replica: PartitionReplica, source: number, isAllOfSource: boolean): void {
    this.#antiEntropy.adopted(replica, source, isAllOfSource);
    const { self, view } = this.#environment;
    if (this.catchUp.sessions.size === 0 && view.isNewcomer(replica.partition, self.number))
      this.moves.lookSoon();
    this.#receiver.retryBuffered(replica);
    this.stability.sweepAfterCatchUp(replica);
    const adopted = replica.clock.copy();
    this.#environment.commit.whenDurable(() => {
      if (!replica.isHeld) return;
      for (const [actor, counter] of adopted.entries())
        this.#acks.add({ partition: replica.partition, actor, counter }, true);
    });
  }

  #landed(delta: Delta): void {
    const writer = this.#environment.view.memberByNumber(actorMember(delta.actor));
    // A clock that is known to be wrong would make every write look late.
    if (writer !== undefined) this.lag.add(writer.region, delta, this.#environment.liveness.expiryNowMs());
  }
}

/**
 * One running node. It opens its folder under a new incarnation, builds replicas, links and replication, and takes
 * client operations. Everything runs on the runtime that it is given; the simulator and the server use the same class.
 *
 * A node that cannot go on, because its disk failed or a peer knows a newer incarnation, ends: it answers everything in
 * flight and reports its end once. Its owner closes it and creates another node on the same folder, which takes a new
 * incarnation. So there is no half-broken state to repair in place.
 */
import { type Actor, actorOf, HybridClock } from "../causality/index.js";
import {
  clusterFingerprint,
  FEATURE_LEVEL,
  FEATURES,
  type Message,
  PROTOCOL_VERSION,
} from "../codec/index.js";
import { isUnknownMember, Membership } from "../membership/index.js";
import type { ReplicaPeers } from "../replica/index.js";
import { ConflictLog, DotJournal, type PartitionReplica, SketchItems } from "../replica/index.js";
import {
  BucketPolicies,
  Calls,
  Counters,
  type Environment,
  type Failure,
  type FailureReason,
  type Fill,
  failure,
  HandedDots,
  LayoutFence,
  LiveLoad,
  type Operation,
  type OperationOptions,
  type Outcome,
  PeerLinks,
  Replicator,
  ThoroughLooks,
  type WatchHandle,
  type WatchListener,
  type WatchPlan,
} from "../replication/index.js";
import { type PeerHello, type Runtime, StoreError } from "../runtime/index.js";
import { GroupCommit, rangesApartFrom, sketchKey } from "../storage/index.js";
import { encodeLayout, type Layout, type LayoutView, type Member, viewOf } from "../topology/index.js";
import { DamageReports } from "./damage-reports.js";
import { BatchCount } from "./folder/batch-count.js";
import { sealCheckpoint } from "./folder/checkpoint.js";
import { incarnationKey, PROGRESS_KEY, sealIncarnation, sealProgress } from "./folder/node-record.js";
import { claimPresentFormat, type OpenedStore } from "./folder/open-store.js";
import { HeldPartitions } from "./held-partitions.js";
import { HistoryCheck } from "./history-check.js";
import { LayoutChange } from "./layout-change.js";
import { LayoutDoubt } from "./layout-doubt.js";
import type {
  ConflictPage,
  ConflictQuery,
  DigestProgress,
  DigestReport,
  NodeApi,
  NodeEnd,
  NodeSettings,
} from "./node-api.js";
import { OperationsInFlight } from "./operations-in-flight.js";
import { peerNamingLog } from "./peer-naming-log.js";
import { ClusterContents } from "./reports/cluster-contents.js";
import { conflictPage } from "./reports/conflicts.js";
import { digestOf } from "./reports/digest.js";
import { MemberReports } from "./reports/member-reports.js";
import { readCopies } from "./reports/replica-copies.js";
import { SharedRead } from "./reports/shared-read.js";
import { ScopedTimers } from "./scoped-timers.js";
import { SoleCopies } from "./sole-copies.js";

/** Beside the store's own flushes: at most one more in so many milliseconds. */
const MARK_SYNC_MS = 2_000;
/** Twice the clock drift at which nodes refuse to coordinate writes by default. */
const LOST_STAMPS_MS = 1_000;
const SECOND_HISTORY = "HISTORY this node has begun the cluster a second time, and ends; see its log";

const TOO_LATE = failure("DEADLINE_PASSED", "the deadline had passed before any work began");
const RESTARTING = failure(
  "NOT_READY",
  "this node is restarting; nothing was done, use another node meanwhile",
);
const MAY_BE_DUPLICATE = failure(
  "NOT_READY",
  "peers say that another live process is this node; nothing was done, use another node",
);

/** What a running node is made of. `StartedNode` exists only while the store is open. */
export class StartedNode {
  readonly log: Runtime["log"];
  readonly self: Member;
  readonly incarnation: number;
  readonly membership: Membership;
  readonly replicator: Replicator;
  readonly layoutChange: LayoutChange;
  readonly history: HistoryCheck;
  readonly layoutDoubt: LayoutDoubt;
  readonly reports: MemberReports;
  readonly counters = new Counters();
  readonly links: PeerLinks;
  readonly operations: OperationsInFlight;
  readonly digest = new SharedRead<DigestReport, DigestProgress>((done, advanced) =>
    digestOf([...this.replicas.values()], { pause: (next) => this.inLaterTurn(next), advanced, done }),
  );
  readonly contents: ClusterContents;
  readonly #runtime: Runtime;
  readonly #configured: Layout;
  #peerAddresses: NodeSettings["peerAddressOverrides"];
  readonly #partitions: HeldPartitions;
  readonly #handedDots: HandedDots;
  /** Of whatever waits for peers: none outlives the node's part in the cluster. */
  readonly #timers: ScopedTimers;
  readonly #commit: GroupCommit;
  readonly #conflicts: ConflictLog;
  readonly #buckets: BucketPolicies;
  readonly #hlc: HybridClock;
  readonly #calls: Calls;
  readonly #fence = new LayoutFence(() => this.view.layout.version);
  readonly #hello: PeerHello;
  /**
   * What the parts of replication share. It has a field for the view, not a getter: V8 keeps an object literal with a getter as a hash
   * table, and every step of an operation reads from this one.
   */
  readonly #shared: Environment & { view: LayoutView };
  readonly #end: (end: NodeEnd) => void;
  readonly #stored: Pick<OpenedStore, "catchUps" | "left" | "logAges" | "peers">;
  readonly #dirty = new Set<PartitionReplica>();
  /** Peers that have just refused this node as no member. */
  readonly #unknownTo = new Set<number>();
  /** By the sets in which the levels of a partition are met. */
  readonly #neighbourhoods = new Map<object, ReplicaPeers>();
  readonly #count: BatchCount;
  #view: LayoutView;
  /** Once this node was removed: those known to be members still. */
  #staying: ReadonlySet<number> | undefined;
  #isStayingComplete = false;
  #isOver = false;
  #hasFailed = false;
  /** Batches written from now on carry the sketches. */
  #isClosing = false;
  #commitBeganAtMs = 0;

  constructor(given: Runtime, settings: NodeSettings, opened: OpenedStore, end: (end: NodeEnd) => void) {
    const runtime = { ...given, log: peerNamingLog(given.log, () => this.#view) };
    this.#runtime = runtime;
    this.log = runtime.log;
    this.#configured = settings.layout;
    this.#peerAddresses = settings.peerAddressOverrides;
    this.#timers = new ScopedTimers(runtime.timers, (task) => this.#guard(task));
    this.#end = end;
    this.#view = viewOf(opened.layout);
    this.self = opened.self;
    this.incarnation = opened.incarnation;
    this.#count = new BatchCount(runtime.disk.mark, opened);
    const isRepaired = opened.salvagedIn === opened.incarnation;
    if (isRepaired) this.counters.add("stores_repaired");
    const { catchUps, left, logAges, peers } = opened;
    this.#stored = { catchUps, left, logAges, peers };
    this.operations = new OperationsInFlight(settings.maxOperationsInFlight);
    this.#hlc = new HybridClock(
      stampTime(runtime, opened, () => this.membership.expiryNowMs()),
      opened.hlc,
    );
    this.#hello = helloOf(runtime, opened);
    this.#commit = new GroupCommit(
      opened.store,
      runtime.timers,
      {
        fsync: settings.fsync,
        fsyncIntervalMs: settings.fsyncIntervalMs,
        cacheBytes: settings.rowCacheBytes,
        cacheSeed: Number.parseInt(this.#hello.instance.slice(0, 8), 16),
      },
      {
        beforeCommit: () => this.#beforeCommit(),
        afterCommit: () => this.#afterCommit(),
        onFailed: (error) => this.#storageFailed(error),
      },
    );
    const { conflictLog } = settings;
    const buckets = new BucketPolicies({ ...settings, conflictBuckets: conflictLog.buckets }, opened.access);
    this.#buckets = buckets;
    const logged = {
      has: (bucket: string) => buckets.of(bucket).keepsConflicts,
      get size() {
        return buckets.keepConflicts ? 1 : 0;
      },
    };
    this.#conflicts = new ConflictLog(
      this.#commit,
      { ...conflictLog, buckets: logged },
      runtime.clock,
      this.counters,
    );
    this.links = new PeerLinks(runtime, this.counters, this.#commit.prefetcher);
    this.#calls = new Calls(this.links);
    this.membership = this.#buildMembership(settings, opened);
    this.#partitions = this.#openPartitions(opened);
    this.#shared = this.#environment(settings);
    const soleCopies = new SoleCopies(this.#shared);
    this.replicator = new Replicator(this.#shared, settings, opened, this.#count, {
      storeWentBack: () => (opened.isNew ? soleCopies.noteLoss() : soleCopies.noteRegression()),
      isAnswering: () => this.isAnswering,
      doubtsLayout: () => this.layoutDoubt.refusal !== undefined,
      levelRaised: (level) => claimPresentFormat(this.#commit, opened, level),
    });
    this.#partitions.onReopened = (partition) => {
      if (!this.#isOver) this.replicator.hearEarlyClocks(partition);
    };
    this.#handedDots = new HandedDots(this.#shared, this.#partitions.minted, (partition) =>
      this.#endIncarnationFor(partition),
    );
    this.reports = new MemberReports(this.#shared, settings.describeSelf ?? (() => Buffer.alloc(0)));
    this.contents = new ClusterContents(this.#shared, this.reports, this.replicas);
    this.layoutChange = new LayoutChange({
      present: () => this.view.layout,
      configured: this.#configured,
      clock: runtime.clock,
      commit: this.#commit,
      replicator: this.replicator,
      self: this.self,
      learn: (number, layout, origins) =>
        this.#guard(() => {
          this.history.meet({ number, origins });
          this.replicator.layouts.learn(layout);
        }),
      history: () => this.history,
      isOver: () => this.#isOver,
      removedBy: (layout) => this.membership.removedBy(layout),
      adopted: (layout) => this.#adopted(layout),
    });
    if (isRepaired || opened.hasLostBatches) soleCopies.noteDamage();
    // Every other member hears of such a loss from its peers.
    else if (opened.isEmptied && this.view.layout.members.length === 1) soleCopies.noteLoss();
    this.history = this.#buildHistoryCheck(opened, soleCopies);
    this.layoutDoubt = new LayoutDoubt(this.#shared, this);
    this.links.listen({
      message: (from, message) => this.#guard(() => this.#receive(from, message)),
      beforeFlush: () => this.replicator.beforeFlush(),
      header: (peer) => this.#frameHeader(peer),
    });
  }

  start(): void {
    const { transport } = this.#runtime;
    transport.start(this.#hello, {
      onHello: (hello) => this.#refusalOf(hello),
      onUp: (hello) => {
        this.#guard(() => this.membership.linkUp(hello));
        this.history.passProofTo(hello.number);
      },
      onFrame: (peer, frame) => {
        if (!this.#isOver && this.membership.isCurrent(peer)) this.links.receive(peer, frame);
      },
      onDown: (peer) => {
        this.links.takeLastFrames(peer);
        this.#guard(() => this.membership.linkDown(peer));
      },
      onRefused: (peer, reason) => {
        if (isUnknownMember(reason)) this.#unknownTo.add(peer);
        this.membership.refused(peer, reason);
      },
      layoutFor: (peer) => (this.#unknownTo.delete(peer) ? encodeLayout(this.view.layout) : undefined),
      originsFor: (peer) => this.history.originsFor(peer),
    });
    this.history.start();
    this.membership.start();
    this.#timers.every(MARK_SYNC_MS, () => {
      this.#commit.probe();
      this.#count.flushMark((error) => this.#storageFailed(new StoreError("IO", error.message, error)));
    });
    this.#guard(() => {
      this.replicator.start(this.#stored);
      for (const partition of this.#stored.left) this.#partitions.emptyLeft(partition);
    });
    // An earlier process may have ended before the store had freed the room of partitions that left.
    const { partitionCount, version } = this.view.layout;
    if (version > 1) this.#commit.compact(rangesApartFrom(new Set(this.replicas.keys()), partitionCount));
    this.#dialPeers();
  }

  /** The wall clock, corrected if it is known to be wrong. */
  get wallMs(): number {
    return this.membership.expiryNowMs();
  }

  /** See `Clock`. */
  get unreadMs(): number {
    return this.#runtime.clock.unreadMs?.() ?? 0;
  }

  /** The present layout, made ready for lookups. A change of the layout makes another one. */
  get view(): LayoutView {
    return this.#view;
  }

  /** Writes are refused until the disk has taken more of those before. */
  get isDiskBehind(): boolean {
    return this.#commit.isBehind;
  }

  /** Whether the node has halted, or has ended by itself. */
  get isOver(): boolean {
    return this.#isOver;
  }

  /** By partition. */
  get replicas(): ReadonlyMap<number, PartitionReplica> {
    return this.#partitions.replicas;
  }

  /** See `HeldPartitions`. */
  isAdded(partition: number): boolean {
    return this.#partitions.isAdded(partition);
  }

  execute(operation: Operation, options: OperationOptions, done: (outcome: Outcome) => void): void {
    const refusal =
      options.timeoutMs <= 0
        ? TOO_LATE
        : (this.operations.refusalOf(operation) ?? (this.#isOver ? RESTARTING : undefined));
    if (refusal !== undefined) return done(refusal);
    if (this.membership.mayBeDuplicate) return done(MAY_BE_DUPLICATE);
    const answer = this.operations.begin(operation, done);
    try {
      this.replicator.coordinator.execute(operation, options, answer);
    } catch (error) {
      if (error instanceof StoreError) return this.#storageFailed(error);
      this.#runtime.log.error({ error }, "an operation failed with an unexpected error");
      answer(failure("INTERNAL", "the node failed with an unexpected error; see its log"));
    }
  }

  /** Whether a client waits for an answer of this node, directly or through a peer. */
  get isAnswering(): boolean {
    return this.operations.size > 0 || this.replicator.hasForwardedOperations;
  }

  watch(plan: WatchPlan, listener: WatchListener): WatchHandle | Failure {
    // No peer sends its writes to a duplicate, so a watch there would stay silent.
    if (this.membership.mayBeDuplicate) return MAY_BE_DUPLICATE;
    const { refusal } = this.layoutDoubt;
    if (refusal !== undefined) return failure("NOT_READY", `${refusal}; watch at another node`);
    return this.replicator.watches.begin(plan, listener);
  }

  readCopies(...[address, timeoutMs, done]: Parameters<NodeApi["readCopies"]>): void {
    this.#guard(() => readCopies(this.#shared, address, timeoutMs, done));
  }

  conflicts(query: ConflictQuery): ConflictPage | Failure {
    return conflictPage(this.#conflicts, this.view, query, (error) => this.#storageFailed(error));
  }

  /** Runs the task in a turn of its own, also once the node has halted: whoever waits for it hears of it then. */
  inLaterTurn(task: () => void): void {
    this.#runtime.timers.after(0, () => this.#guard(task));
  }

  /** Calls back once everything that was written is durable, or the disk has failed. */
  whenSettled(done: (error: StoreError | undefined) => void): void {
    this.#commit.whenSettled(done);
  }

  /** Ends replication and answers what is in flight, reads with `readReason`; the store stays open for `close`. */
  halt(why: string, readReason: FailureReason): void {
    if (this.#isOver) return;
    this.#isOver = true;
    this.membership.close();
    this.replicator.watches.end(failure(readReason, `${why}; go on with the watch at another node`));
    this.replicator.partitionReads.end(failure(readReason, `${why}; read the partition from another node`));
    this.replicator.close();
    this.#timers.close();
    this.#commit.prefetcher.close();
    this.operations.failAll(why, readReason);
  }

  /** After `halt`: closes links and store, and marks the stop as clean if it was. */
  close(done: () => void): void {
    this.#runtime.transport.close(() => {
      this.#isClosing = true;
      this.#commit.touch();
      this.#commit.close(() => {
        this.#guard(() => {
          if (!this.#hasFailed) this.#count.writeMark(true);
        });
        if (this.#hasFailed) done();
        else this.#runtime.disk.mark.sync(() => done());
      });
    });
  }

  /** Everything that is held in memory and must stay bounded, by name; bytes where the name says so. */
  fills(): Record<string, Fill> {
    const fills = this.replicator.fills();
    fills.operations_in_flight = this.operations.fill;
    fills.calls_in_flight = { size: this.#calls.inFlight, max: undefined };
    fills.scans_in_flight = { size: this.#commit.scansInFlight, max: undefined };
    fills.held_answer_bytes = this.links.heldFill;
    fills.prefetched_rows = { size: this.#commit.prefetcher.size, max: undefined };
    fills.row_cache_bytes = this.#commit.cacheBytes;
    for (const { nodeId, number } of this.view.layout.members)
      if (number !== this.self.number) fills[`peer_queue_bytes/${nodeId}`] = this.links.queueFill(number);
    return fills;
  }

  /** Whether a member is one still, as far as this node has heard. */
  isStaying(member: number): boolean {
    return this.#staying?.has(member) !== false;
  }

  /** Whether this node has heard for certain that a member is removed, too. */
  isRemoved(member: number): boolean {
    return this.#isStayingComplete && !this.isStaying(member);
  }

  replicaPeers(partition: number): ReplicaPeers {
    const sets = this.view.levelSets(partition);
    const known = this.#neighbourhoods.get(sets);
    if (known !== undefined) return known;
    const isOther = (member: number): boolean => member !== this.self.number;
    const groups = sets.flatMap((set) => [
      [...set.values()].flat(),
      ...(set.has(this.self.region) ? [set.get(this.self.region) ?? []] : []),
    ]);
    const neighbourhood = {
      others: this.view.replicaSet(partition).filter(isOther),
      local: this.view.replicasIn(partition, this.self.region).filter(isOther),
      groups: groups.map((members) => ({ size: members.length, others: members.filter(isOther) })),
    };
    this.#neighbourhoods.set(sets, neighbourhood);
    return neighbourhood;
  }

  /**
   * While this node was away, all members that it knows may have been replaced. Then it refuses the others, and nobody else can tell it
   * of the present layout. So whoever is refused shows its own layout with the next Hello, and is known from then on. Its origins
   * count at once, because an emptied node must not serve between the two.
   */
  #refusalOf(hello: PeerHello): string | undefined {
    const refusal = this.membership.refusal(hello);
    const { layout, origins } = hello;
    const isStranger = refusal !== undefined && isUnknownMember(refusal);
    const isHeeded = refusal === undefined || (isStranger && (origins ?? layout) !== undefined);
    if (!this.#isOver && isHeeded) this.#guard(() => this.history.meet(hello));
    if (this.history.isSecond) return SECOND_HISTORY;
    if (isStranger && layout !== undefined) this.#guard(() => this.replicator.layouts.learn(layout));
    return refusal;
  }

  /** Peers have to know by which layout this node goes (rule 25). Without moves, it makes no difference. */
  #frameHeader(peer: number): Message | undefined {
    const { isManaged, version } = this.view.layout;
    if (isManaged !== true || this.membership.featuresOf(peer) < FEATURES.layouts) return undefined;
    return { type: "layout-version", version };
  }

  /** A later layout is durable, and takes the place of the present one. */
  #adopted(layout: Layout): void {
    if (this.#isOver || !this.history.mayAdopt()) return;
    const hasRemoval = layout.removed?.some(({ layoutVersion }) => layoutVersion > this.#view.layout.version);
    this.#view = viewOf(layout);
    this.#shared.view = this.#view;
    this.membership.layoutChanged(this.#view);
    this.#neighbourhoods.clear();
    this.links.endFrames();
    const changes = this.#partitions.hold(this.#view.partitionsOf(this.self.number));
    this.#dialPeers();
    this.replicator.layoutChanged(changes);
    if (hasRemoval) this.#handedDots.checkAll();
    else this.#handedDots.check(changes.left);
    this.history.judge();
    this.layoutDoubt.layoutChanged();
  }

  reachPeersAt(addresses: Readonly<Record<string, string>>): void {
    this.#peerAddresses = addresses;
    this.#dialPeers();
  }

  #dialPeers(): void {
    const { members } = this.view.layout;
    this.#runtime.transport.setPeers(
      members
        .filter(({ number }) => number !== this.self.number)
        .map(({ number, nodeId, peerAddress, region }) => ({
          number,
          nodeId,
          address: this.#peerAddresses[nodeId] ?? peerAddress,
          isInOwnRegion: region === this.self.region,
        })),
    );
  }

  #environment({ copiesGiveWay }: NodeSettings): Environment {
    const actor: Actor = actorOf(this.self.number, this.incarnation);
    const mark = clusterFingerprint(this.view.layout.clusterId);
    return {
      self: this.self,
      actor,
      view: this.view,
      fence: this.#fence,
      configured: this.#configured,
      clock: this.#runtime.clock,
      timers: this.#timers,
      log: this.#runtime.log,
      hlc: this.#hlc,
      commit: this.#commit,
      links: this.links,
      calls: this.#calls,
      liveness: this.membership,
      counters: this.counters,
      buckets: this.#buckets,
      live: new LiveLoad(this.#runtime.clock, copiesGiveWay),
      looks: new ThoroughLooks(this.#runtime.clock),
      adoptLayout: (layout, durable) => {
        // With the layout on its disk, the next start would drop partitions that are not in quarantine yet.
        if (this.history.mayAdopt()) this.layoutChange.adopt(layout, durable);
      },
      contextMark: () => (this.replicator.featureLevel.level >= FEATURES.markedContexts ? mark : undefined),
      failStorage: (message) => this.#storageFailed(new StoreError("CORRUPT", message)),
      replica: (partition) => this.replicas.get(partition),
      partitionsInDoubt: () => this.#partitions.inDoubt,
      replicaPeers: (partition) => this.replicaPeers(partition),
    };
  }

  #buildMembership(settings: NodeSettings, opened: OpenedStore): Membership {
    const { maxClockDriftMs } = settings;
    return new Membership(
      this.#runtime,
      { self: this.#hello, view: this.view, maxClockDriftMs, incarnations: opened.incarnations },
      this.links,
      this.#hlc,
      {
        peerUp: (peer) => this.replicator.peerUp(peer),
        peerDown: (peer) => this.replicator.peerDown(peer),
        learned: (peer, incarnation) => this.#learned(peer, incarnation),
        incarnationBehind: (knownIncarnation, message) =>
          this.#endWith({ kind: "incarnation-behind", message, knownIncarnation }),
        identityRefused: (message) => this.#endWith({ kind: "identity-refused", message }),
        removed: (message, staying, isComplete) => {
          this.#staying = staying;
          this.#isStayingComplete = isComplete;
          const { layout } = this.view;
          // One that never held data may hear of its leaving only now.
          const wasEmptied =
            layout.leaving?.includes(this.self.number) === true ||
            this.view.partitionsOf(this.self.number).length === 0;
          this.#endWith({ kind: "removed", message, wasEmptied });
        },
      },
    );
  }

  #buildHistoryCheck({ incarnations, isNew, origins }: OpenedStore, soleCopies: SoleCopies): HistoryCheck {
    return new HistoryCheck(
      this.#shared,
      {
        replicas: () => this.replicas.values(),
        distrust: (partition) => this.replicator.distrust(partition),
        forgetVotes: () => this.replicator.votes.forget(),
        isFolderNew: isNew,
        heard: (version) => soleCopies.noteLayouts(version),
        wasEmptied: () => soleCopies.noteLoss(),
        end: (message) => this.#endWith({ kind: "second-history", message }),
      },
      origins,
      incarnations,
    );
  }

  #learned(peer: number, incarnation: number): void {
    this.history.note(peer, incarnation);
    this.#commit.put(incarnationKey(peer), sealIncarnation(peer, incarnation));
    this.#commit.whenDurable(() => this.replicator.learned(peer, incarnation));
    this.#handedDots.checkAll();
  }

  #openPartitions(opened: OpenedStore): HeldPartitions {
    const damage = new DamageReports(
      { counters: this.counters, log: this.#runtime.log, timers: this.#timers },
      (partition, rowKey, isNew) => this.replicator.rowDamaged(partition, rowKey, isNew),
      (partition) => this.replicator.distrust(partition),
    );
    const environment = {
      commit: this.#commit,
      journal: opened.logs && new DotJournal(this.#commit, opened.logs),
      hlc: this.#hlc,
      conflicts: this.#conflicts,
      markDirty: (replica: PartitionReplica) => {
        this.#dirty.add(replica);
        partitions.noteDoubt(replica);
        this.#commit.touch();
        if (replica.doubt === undefined && replica.lacksOwnDots) this.#endIncarnationFor(replica.partition);
      },
      reportDamage: damage.report.bind(damage),
    };
    const items = new SketchItems(this.view.layout.clusterId);
    const hasPeers = (partition: number): boolean => this.replicaPeers(partition).others.length > 0;
    const partitions = new HeldPartitions(
      items,
      actorOf(this.self.number, this.incarnation),
      environment,
      hasPeers,
      opened.kept,
      opened.logs,
    );
    for (const [partition, record] of opened.partitions)
      partitions.open(partition, record, opened.sketches.get(partition));
    return partitions;
  }

  #receive(from: number, message: Message): void {
    if (this.#isOver) return;
    if (message.type === "heartbeat") this.membership.heartbeat(from, message);
    else if (message.type === "report-request") this.reports.serve(from, message.id);
    else if (message.type === "contents-request") this.contents.serve(from, message.id);
    else this.replicator.receive(from, message);
  }

  #guard(task: () => void): void {
    try {
      task();
    } catch (error) {
      if (!(error instanceof StoreError)) throw error;
      this.#storageFailed(error);
    }
  }

  #beforeCommit(): void {
    for (const replica of this.#dirty) replica.save();
    this.#dirty.clear();
    this.#count.add();
    this.#commit.put(
      PROGRESS_KEY,
      sealProgress({ incarnation: this.incarnation, batches: this.#count.batches, hlc: this.#hlc.last }),
    );
    this.replicator.witness.save();
    this.history.save();
    if (this.#isClosing) this.#saveSketches();
    this.#commitBeganAtMs = this.#runtime.clock.monotonicMs();
  }

  #saveSketches(): void {
    for (const { copy, partition, sketch } of this.replicas.values()) {
      // Leftovers are in no sketch. The next start takes them for rows if the record of their copy is damaged.
      const known = copy.leftovers === undefined ? sketch.checkpoint() : undefined;
      if (known !== undefined)
        this.#commit.put(sketchKey(partition), sealCheckpoint(partition, this.#count.batches, known));
    }
  }

  #afterCommit(): void {
    this.counters.add("commits");
    this.counters.add("commit_seconds", (this.#runtime.clock.monotonicMs() - this.#commitBeganAtMs) / 1_000);
    this.#count.noteDurable();
    this.#guard(() => this.#count.writeMark(false));
  }

  #storageFailed(error: StoreError): void {
    this.#hasFailed = true;
    this.#endWith({
      kind: "storage-failed",
      message: `the store failed (${error.code}): ${error.message}`,
      isDiskFull: error.code === "DISK_FULL",
    });
  }

  /** No replica has the last dots that this incarnation minted in a partition. It must not reuse them, and nobody may wait for them (rule 2). */
  #endIncarnationFor(partition: number): void {
    const message = `no replica knows of the last writes of this node to partition ${partition}, so they may be lost, as may writes to other partitions: compare with a backup. The node starts again by itself, with a new incarnation`;
    const end = { kind: "incarnation-behind", message, knownIncarnation: this.incarnation } as const;
    this.#commit.whenDurable(() => this.#endWith(end));
  }

  #endWith(end: NodeEnd): void {
    if (this.#isOver) return;
    // An operator has planned that an emptied member leaves, so that must not raise an alarm.
    const level = end.kind === "removed" && end.wasEmptied ? "info" : "error";
    this.#runtime.log[level]({ end: end.kind }, end.message);
    this.halt(end.message, end.kind === "storage-failed" ? "STORAGE_FAILED" : "NOT_READY");
    this.#end(end);
  }
}

/**
 * Returns the time of new stamps. A crash may have lost a batch whose writes had been sent. Their stamps may lie above all that the store
 * knows, and above the wall clock by as much as clocks differ. A new write must not lose to them.
 *
 * The hybrid clock does not begin at that time, because peers would adopt it before anybody has checked the wall clock (rule 21).
 */
function stampTime({ clock }: Runtime, { batches }: OpenedStore, checkedWallMs: () => number): () => number {
  const aboveLostAtMs = batches === 0 ? 0 : clock.monotonicMs() + LOST_STAMPS_MS;
  return () => checkedWallMs() + Math.ceil(Math.max(0, aboveLostAtMs - clock.monotonicMs()));
}

function helloOf(runtime: Runtime, { layout, self, incarnation }: OpenedStore): PeerHello {
  const half = (): string => runtime.random.uint32().toString(16).padStart(8, "0");
  return {
    clusterId: layout.clusterId,
    nodeId: self.nodeId,
    number: self.number,
    incarnation,
    instance: half() + half(),
    protocolVersion: PROTOCOL_VERSION,
    features: FEATURE_LEVEL,
  };
}

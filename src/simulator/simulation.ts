/**
 * One run. A cluster starts, and clients and faults do what the plan says. Then faults stop, and the cluster must
 * converge within a limited time. The invariants are checked at the end, and during the run where possible.
 */
import { encodeRowKey, readMessagesOf } from "../codec/index.js";
import { DataType } from "../crdt/index.js";
import type { NodeInspection } from "../node/index.js";
import { SeededRandom } from "../runtime/simulated/index.js";
import { rowStoreKey } from "../storage/index.js";
import { viewOf } from "../topology/index.js";
import { ClientPool } from "./clients/client-pool.js";
import { ClusterProcesses, type RunningNode } from "./cluster/cluster-processes.js";
import { NodeKeeper } from "./cluster/node-keeper.js";
import { faultNamed } from "./faults/catalogue.js";
import { checkArrivals, quietForMs } from "./invariants/arrivals.js";
import { checkBackups } from "./invariants/backups.js";
import { checkPeeks } from "./invariants/batches.js";
import { checkFills } from "./invariants/bounds.js";
import { checkBroughtHome } from "./invariants/copies.js";
import { CutPeers } from "./invariants/cut-peers.js";
import { checkTombstonesLeft } from "./invariants/deleted-values.js";
import { checkNewIncarnations, checkNothingOfThePast, checkUniqueDots } from "./invariants/dots.js";
import { checkDoubts } from "./invariants/doubts.js";
import { checkTold } from "./invariants/durability.js";
import { checkNotForgottenEarly } from "./invariants/forgetting.js";
import { checkFullSyncs, checkLogsKept } from "./invariants/full-syncs.js";
import { CutHints, checkHintsAddUp, checkHintsCover } from "./invariants/hints.js";
import { checkLifetimes } from "./invariants/lifetimes.js";
import { MoveChecks } from "./invariants/moves.js";
import { checkOwnWrites } from "./invariants/own-writes.js";
import { PeerClockChecks } from "./invariants/peer-clocks.js";
import { checkQuarantineComplete } from "./invariants/quarantine.js";
import { checkLaterWriteWins, checkRemovalTakes } from "./invariants/real-time.js";
import { checkNothingRepaired } from "./invariants/repairs.js";
import { checkAppliedOnce, checkRefusedLeftNothing } from "./invariants/retries.js";
import { areClocksRight, checkNoClockBlamed } from "./invariants/right-clocks.js";
import { checkScans } from "./invariants/scans.js";
import { checkStampNotFarAhead, checkStamps } from "./invariants/stamps.js";
import { checkStrictLooks } from "./invariants/strict-looks.js";
import { checkOverlappingReads, checkStrictReads } from "./invariants/strict-reads.js";
import { Judgement } from "./judgement.js";
import { Arrivals } from "./ledgers/arrivals.js";
import { AuditCarries } from "./ledgers/audit-carries.js";
import { CopyLedger } from "./ledgers/copy-ledger.js";
import { type Damage, DamageBudget } from "./ledgers/damage-budget.js";
import { DiskClocks } from "./ledgers/disk-clocks.js";
import type { DiskFacts } from "./ledgers/disk-facts.js";
import { DiskLayouts } from "./ledgers/disk-layouts.js";
import { logEntriesOn, withLogEntries } from "./ledgers/disk-log.js";
import { DiskProgress } from "./ledgers/disk-progress.js";
import { dropsPartition, partitionOf } from "./ledgers/disk-record.js";
import { DiskRows } from "./ledgers/disk-rows.js";
import { DotLedger } from "./ledgers/dot-ledger.js";
import { DoubtWatch } from "./ledgers/doubt-watch.js";
import { History } from "./ledgers/history.js";
import { ToldWatch } from "./ledgers/told-watch.js";
import { UpdateLedger } from "./ledgers/update-ledger.js";
import { BUCKET } from "./plan/operations.js";
import { isFault, type Plan, type PlannedFault, REGIONS } from "./plan/plan.js";
import { nodesOf } from "./plan/shape.js";
import { Stage } from "./stage.js";
import type { Trace } from "./trace.js";
import { Violation } from "./violation.js";

const READY_WITHIN_MS = 30_000;
/** After the last action, operations in flight reach their deadline in this time. */
const AFTER_LAST_MS = 3_000;
const SAMPLE_MS = 1_000;
/** Stands for a member that does not know yet that it is one. */
const JOINING = { api: {}, isUp: true };
/** The faults that change clocks. */
const CLOCKS_MOVE = /^clock-(step|drift)|^(boot|wakes)-behind$/;

export class Simulation {
  readonly history: History;
  readonly #plan: Plan;
  readonly #trace: Trace;
  readonly #cluster: ClusterProcesses;
  readonly #keeper: NodeKeeper;
  readonly #stage: Stage;
  readonly #ledger = new DotLedger();
  readonly #clocks = new DiskClocks();
  readonly #auditCarries = new AuditCarries((member) => this.#nodeNumbered(member)?.api);
  readonly #peerClocks = new PeerClockChecks(this.#clocks);
  readonly #layouts = new DiskLayouts((previous, next, maker) => {
    this.#clocks.layoutChanged(next);
    this.#moves.advanced(previous, next);
    this.#peerClocks.advanced(previous, next);
    this.#stage.noteLayout(maker, next);
    if (this.nowMs < this.#lastActionAtMs) this.#clients.layoutChanged(next);
  });
  readonly #progress: DiskProgress;
  readonly #moves: MoveChecks;
  /** Undefined: no backup needs it. */
  readonly #rows: DiskRows | undefined;
  readonly #copies: CopyLedger;
  readonly #updates: UpdateLedger;
  readonly #budget: DamageBudget;
  readonly #clients: ClientPool;
  /** Clients begin nothing after this time. */
  #lastActionAtMs = 0;
  /** The processes that have written a batch. */
  readonly #begun = new Set<RunningNode["api"]>();
  readonly #doubtWatch: DoubtWatch;
  readonly #told: ToldWatch;
  readonly #arrivals: Arrivals;
  #readyAtMs = 0;
  readonly #cutPeers: CutPeers;
  readonly #cutHints: CutHints;
  readonly #areClocksRight: boolean;

  constructor(plan: Plan, trace: Trace) {
    this.#plan = plan;
    this.#trace = trace;
    this.history = new History(plan.keys, plan.compounds);
    this.#rows = plan.actions.some(({ kind }) => kind === "backup") ? new DiskRows() : undefined;
    this.#updates = new UpdateLedger(plan.knobs["clear-page-rows"] !== undefined);
    this.#budget = budgetOf(plan);
    this.#moves = new MoveChecks(this.#clocks, this.#budget, plan.swarm);
    this.#cutPeers = new CutPeers(plan.swarm);
    this.#cutHints = new CutHints(plan.settings.maxHintWindowMs, plan.swarm);
    this.#areClocksRight = areClocksRight(plan);
    this.#progress = new DiskProgress(plan.partitions);
    this.#cluster = this.#build();
    this.#clocks.placed(this.#cluster.view);
    this.#doubtWatch = new DoubtWatch(this.#cluster.nodes, this.#clocks.doubts);
    this.#told = new ToldWatch(this.#clocks, (member) => {
      const node = this.#nodeNumbered(member);
      return node && { api: node.api, wallMs: () => node.host.clock.wallMs() };
    });
    this.#arrivals = new Arrivals(
      (node, partition) => this.#clocks.clockOf(node, partition),
      (partition) => this.#cluster.view.replicaSet(partition),
    );
    this.#copies = new CopyLedger(
      () => this.#cluster.nodes.map(({ member }) => member.number),
      (node, key) => this.#nodeNumbered(node)?.host.disk.peek(key),
    );
    const tell = (text: string): void => this.#tell(text);
    this.#keeper = new NodeKeeper(this.#cluster, plan.settings.fsync === "always", {
      tell,
      starting: (node) => this.#stage.noteStart(node),
      ended: (node, end) => {
        // A member that leaves may end before it has dropped its last partitions.
        if ("kind" in end && end.kind === "removed")
          this.#budget.handedOver(node.member.number, "all", this.nowMs);
        this.#stage.noteEnd(node, end);
      },
      stranded: (node) => {
        // In a run without losses, the node has left in the regular way, so the others have all that it held.
        if (!this.#budget.hasDestroyed) return;
        this.#givingUp([node]);
        this.#destroyed(node, "removed");
      },
      mayLose: (node) => node.member.number === this.#budget.victim,
      losesAcknowledged: (node) => this.#destroyed(node, "unseen"),
    });
    this.#stage = new Stage(this.#cluster, this.#keeper, {
      destroyed: (...what) => this.#destroyed(...what),
      givingUp: (lost) => this.#givingUp(lost),
      suspended: (forMs) =>
        this.history.suspensions.push({ fromMs: this.nowMs, untilMs: this.nowMs + forMs }),
      replaced: ({ member }) => {
        this.#budget.replaced();
        this.#diskLost(member.number, "seen");
      },
    });
    this.#clients = new ClientPool(
      this.#cluster,
      this.history,
      {
        clocks: this.#clocks,
        copies: this.#copies,
        dots: this.#ledger,
        layouts: this.#layouts,
        moves: this.#moves,
        told: this.#told,
      },
      new SeededRandom(plan.seed).split("clients"),
      plan.settings.requestIdWindowMs,
      tell,
    );
  }

  get nowMs(): number {
    return this.#cluster.world.time.nowMs;
  }

  get nodeCount(): number {
    return this.#cluster.nodes.length;
  }

  get firedFaults(): readonly string[] {
    return this.#stage.firedFaults;
  }

  /** Runs the plan. Throws a `Violation`. */
  run(): void {
    this.#keeper.startAll();
    this.#waitUntilReady();
    this.#act();
    this.#tell("faults stop");
    this.#stage.calm();
    this.#keeper.startAll();
    this.#watchMembers();
    this.#stage.runAftermath();
    const tell = (text: string): void => this.#tell(text);
    const disturb = () => this.#stage.disturbRest();
    const isTimeKept = this.#isTimeKept;
    const model = {
      history: this.history,
      updates: this.#updates,
      budget: this.#budget,
      disks: this.#facts,
      isTimeKept,
      isOperated: () => this.#stage.isOperated,
      mayLackLog: (member: number): boolean =>
        this.#plan.swarm.includes("bit-flip-log") && this.#budget.mayHaveInherited(member),
    };
    // Whether that was right is checked after the judgement.
    for (const { dots, requestId } of this.#ledger.appliedTwice())
      this.history.noteAppliedAgain(requestId, dots.length - 1);
    new Judgement(this.#cluster, model, this.#plan.settings, disturb, tell).pass();
    this.#checkHistory();
  }

  #waitUntilReady(): void {
    const isReady = (): boolean =>
      this.#cluster.nodes.every(({ isUp, api }) => isUp && api.status().state === "READY");
    const deadlineMs = this.nowMs + READY_WITHIN_MS;
    while (!isReady()) {
      if (this.nowMs >= deadlineMs) throw new Violation("liveness", "a new cluster is not ready within 30 s");
      this.#cluster.runFor(50);
    }
  }

  #watchMembers(): void {
    this.#keeper.stopStranded();
    this.#keeper.startReinstated();
    this.#cluster.world.time.schedule(SAMPLE_MS, () => this.#watchMembers());
  }

  #act(): void {
    const { time } = this.#cluster.world;
    this.#readyAtMs = this.nowMs;
    let lastMs = 0;
    for (const action of this.#plan.actions) {
      lastMs = Math.max(lastMs, action.atMs);
      time.schedule(action.atMs, () => (isFault(action) ? this.#inject(action) : this.#clients.run(action)));
    }
    this.#lastActionAtMs = this.nowMs + lastMs;
    const endMs = this.#lastActionAtMs + AFTER_LAST_MS;
    while (this.nowMs < endMs) {
      this.#cluster.runFor(Math.min(SAMPLE_MS, endMs - this.nowMs));
      this.#sample();
    }
  }

  #inject(fault: PlannedFault): void {
    const kind = faultNamed(fault.fault);
    if (kind === undefined) throw new Error(`there is no fault ${fault.fault}`);
    this.#tell(
      `fault ${fault.fault} node=${fault.node} peer=${fault.peer} for=${fault.forMs} amount=${fault.amount}`,
    );
    kind.inject(this.#stage, fault);
  }

  #sample(): void {
    const { nodes, view, world } = this.#cluster;
    const hasMoved = view.layout.isManaged === true;
    for (const node of nodes) {
      const { api, isUp, member } = node;
      const inspection = isUp ? api.inspect() : undefined;
      // A node that is still opening its store has no peers yet, and the time that it has to notice them has not begun.
      if (inspection === undefined) continue;
      this.#peerClocks.check(member.number, node.host.disk, this.#layouts.latest);
      this.#moves.checkRefilled(member.number, api.layout, inspection.partitions);
      checkFills(member.nodeId, inspection);
      checkHintsAddUp(member.nodeId, api.hints());
      const status = api.status();
      if (this.#areClocksRight) checkNoClockBlamed(member.nodeId, status.peers);
      // A node that stops or was removed minds no hints. It may take long to save its writes.
      const isEnding = node.isRemoved || status.state === "DRAINING";
      const gone = isEnding
        ? []
        : this.#cutHints.check(node, (nodeId) => this.#nodeNamed(nodeId) ?? JOINING, this.nowMs);
      // A process that stands still cannot notice that a peer has gone.
      if (!this.#budget.hasDestroyed && !node.host.isPaused) this.#checkHintsFor(gone, node, inspection);
      const counters = api.counters();
      checkNothingRepaired(member, counters, this.#budget, hasMoved);
      checkFullSyncs(member.nodeId, counters, this.#clocks, this.#budget);
    }
    checkUniqueDots(this.#ledger);
    checkNewIncarnations(this.#progress);
    checkTombstonesLeft(this.#ledger);
    checkStamps(this.#ledger);
    checkStamps(this.#progress);
    checkStampNotFarAhead(this.#ledger.highestStamp, this.#epochMs + this.nowMs);
    checkNotForgottenEarly(this.#clocks);
    checkLogsKept(this.#clocks, this.#plan.settings, this.firedFaults);
    checkTold(this.#told);
    this.#moves.check(this.#layouts);
    checkArrivals(this.#arrivals, this.#plan, { nowMs: this.nowMs, readyAtMs: this.#readyAtMs });
    checkDoubts(this.#clocks.doubts, this.#doubtWatch, { wrong: this.#progress.undoubted });
    checkBroughtHome(this.#copies);
    checkNothingOfThePast(this.#clocks);
    // Nodes report their peers by name, and a new member may have that of a lost one.
    const named = nodes.filter((node) => nodes.every((other) => other === node || !isNamesake(node, other)));
    this.#cutPeers.check(named, (from, to) => world.network.cutSinceMs(from, to), this.nowMs);
  }

  #checkHistory(): void {
    this.#sample();
    checkAppliedOnce(this.#ledger, this.#budget, this.history.requests);
    checkRefusedLeftNothing(this.history, this.#facts, (dot) =>
      this.#budget.hasLostDiskOf(this.#ledger.soleHolderOf(dot)),
    );
    checkQuarantineComplete(
      this.#cluster.nodes.filter(({ isStranded }) => !isStranded),
      this.#clocks,
    );
    checkStrictReads(this.history, this.#budget, this.#facts);
    checkOverlappingReads(this.history, this.#budget, this.#facts);
    checkStrictLooks(this.history, this.#budget);
    checkOwnWrites(this.history, this.#budget);
    checkLaterWriteWins(this.history, this.#budget);
    checkRemovalTakes(this.history, this.#budget, this.#facts);
    checkScans(this.history, this.#budget, this.#facts);
    if (this.#rows !== undefined)
      checkBackups(this.history, this.#rows, this.#budget, {
        mintedBy: this.#facts.mintedBy,
        regionOf: (member) => this.#nodeNumbered(member)?.member.region,
        quietUntilMs: this.#readyAtMs + quietForMs(this.#plan),
      });
    checkPeeks(this.history, this.#budget, this.#clocks.cuts, this.#auditCarries);
    if (this.#isTimeKept) checkLifetimes(this.history, this.#budget, this.#epochMs);
  }

  /** A disk that lost data cannot be compared, because it does not show what it once had. */
  #checkHintsFor(
    gone: ReturnType<CutHints["check"]>,
    { api, member }: RunningNode,
    { partitions }: NodeInspection,
  ): void {
    const { peers } = api.status();
    for (const hints of gone) {
      if (peers.some(({ isAlive, nodeId }) => isAlive && nodeId === hints.nodeId)) continue;
      const { number } = this.#cluster.node(hints.nodeId).member;
      // A node that is cut off may not know yet that the peer has got a partition.
      const views = [this.#cluster.view, viewOf(api.layout)];
      const held = (partition: number) =>
        views.every((view) => view.isReplica(partition, number))
          ? this.#clocks.clockOf(number, partition)
          : undefined;
      const isKnown = this.#cutHints.isKnown(member.nodeId, hints.nodeId, this.nowMs);
      checkHintsCover(member.nodeId, hints, partitions, held, isKnown);
    }
  }

  get #facts(): DiskFacts {
    const { view } = this.#cluster;
    return {
      mintedBy: (requestId) => this.#ledger.mintedBy(requestId),
      isPurged: (name, stamp, byMs) => {
        const key = Buffer.from(name);
        const row = rowStoreKey(view.partitionOf(BUCKET, key), encodeRowKey(DataType.register, BUCKET, key));
        return this.#clocks.isPurged(row, stamp, byMs);
      },
    };
  }

  /** Whether no fault changes clocks. They may still be wrong from the start. */
  get #isTimeKept(): boolean {
    return !this.#plan.actions.some((action) => isFault(action) && CLOCKS_MOVE.test(action.fault));
  }

  /** The time at the start of virtual time, in milliseconds since 1970. */
  get #epochMs(): number {
    const clock = this.#cluster.nodes[0]?.host.clock;
    return clock === undefined ? 0 : clock.wallMs() - clock.errorMs - this.nowMs;
  }

  #destroyed({ member }: RunningNode, damage: Damage, copiedAtMs?: number): void {
    this.#budget.destroyed(member.number, this.nowMs, damage, copiedAtMs);
    this.#diskLost(member.number, damage);
    const { nodes, outdatedQuorums, view } = this.#cluster;
    const layouts = new Map(nodes.map((node) => [node.member.number, node.api.layout]));
    if (damage !== "removed") outdatedQuorums.diskLost(member.number, layouts, view.layout);
  }

  #diskLost(member: number, damage: Damage): void {
    this.#moves.diskLost(member, this.#layouts.latest);
    this.#ledger.diskLost(member);
    this.#clocks.diskLost(member, damage);
    this.#copies.diskLost(member);
    this.#progress.diskLost(member);
  }

  #givingUp(lost: readonly RunningNode[]): void {
    const numbers = lost.map(({ member }) => member.number);
    const { isManaged, replicaSets } = this.#cluster.view.layout;
    // Moves give regions other numbers of copies, also after this moment.
    const mayHaveQuorum =
      isManaged === true ||
      replicaSets.some((set) => 2 * set.filter((member) => numbers.includes(member)).length >= set.length);
    this.#budget.givenUp(numbers, this.nowMs, mayHaveQuorum);
  }

  #noteFetched(from: number, to: number, frame: Buffer): void {
    if (!this.#budget.mayLackRows(from)) return;
    readMessagesOf(["catch-up-page"], frame, ({ body }) => {
      if (body.kind !== "refused" && body.kind !== "below-floor") this.#budget.fetched(to, from);
    });
  }

  /** Called with the first batch of each process. */
  #noteStart(number: number): void {
    const node = this.#nodeNumbered(number);
    if (node === undefined || this.#begun.has(node.api)) return;
    this.#begun.add(node.api);
    const entries = logEntriesOn(node.host);
    this.#ledger.found(number, entries);
    this.#updates.found(number, entries, this.nowMs);
    this.#progress.started(number, node.host.disk);
    this.#rows?.started(number, node.host);
    this.#clocks.started(number, this.#plan.partitions, (key) => node.host.disk.peek(key));
  }

  #nodeNumbered(number: number): RunningNode | undefined {
    return this.#cluster.nodes.find(({ member }) => member.number === number);
  }

  #nodeNamed(nodeId: string): RunningNode | undefined {
    return this.#cluster.nodes.findLast(({ member }) => member.nodeId === nodeId);
  }

  #build(): ClusterProcesses {
    const { plan, trace } = { plan: this.#plan, trace: this.#trace };
    const regions = REGIONS.slice(0, plan.regions);
    return new ClusterProcesses({
      seed: plan.seed,
      regions,
      nodesPerRegion: plan.nodesPerRegion,
      cores: plan.cores,
      replicas: plan.replicasPerRegion,
      partitions: plan.partitions,
      settings: { ...plan.settings, fsyncIntervalMs: 400 },
      clockOffsetsMs: Object.fromEntries(
        regions.flatMap((region, r) =>
          Array.from({ length: plan.nodesPerRegion }, (_, n) => [
            `${region}-${n + 1}`,
            plan.clockOffsetsMs[r * plan.nodesPerRegion + n] ?? 0,
          ]),
        ),
      ),
      onLog: (line) => trace.note(line),
      observer: {
        frameDelivered: (from, to, frame, atMs) => {
          trace.bytes(from, to, frame, atMs);
          this.#stage.noteFrame(from, to, frame);
        },
        frameTaken: (from, to, frame, atMs) => {
          this.#doubtWatch.frameDelivered(from, to, frame);
          this.#told.frameDelivered(from, to, frame);
          this.#cutHints.frameDelivered(from, to, atMs);
          this.#clocks.frameDelivered(from, to, frame);
          this.#clocks.cuts.frameDelivered(frame, atMs);
          this.#auditCarries.frameDelivered(to, frame, atMs);
          this.#noteFetched(from, to, frame);
        },
        logged: (line) => this.#clocks.cuts.logged(line, (id) => this.#nodeNamed(id)?.member.number),
        batchUnconfirmed: (node, batch, atMs) => this.#clocks.batchUnconfirmed(node, batch, atMs),
        batchWritten: (node, written, isSynced, atMs) => {
          for (const { value } of written) if (value !== undefined) trace.bytes(node, node, value, atMs);
          this.#noteStart(node);
          this.#progress.batchWritten(node, written, isSynced);
          const batch = withLogEntries(written);
          this.#updates.batchWritten(
            node,
            batch,
            (of, partition) => this.#clocks.clockOf(of, partition),
            atMs,
          );
          const minted = this.#ledger.batchWritten(node, batch, (partition) =>
            this.#clocks.clockOf(node, partition),
          );
          this.#clocks.batchWritten(node, batch, atMs);
          for (const change of batch)
            if (dropsPartition(change)) this.#budget.handedOver(node, partitionOf(change.key), atMs);
          const layout = this.#layouts.batchWritten(node, batch);
          if (layout !== undefined) this.#clocks.layoutStored(node, layout);
          this.#rows?.batchWritten(node, batch);
          this.#copies.batchWritten(node, batch);
          for (const partition of minted) {
            this.#clocks.minted(node, partition);
            this.#arrivals.minted(node, partition, atMs);
          }
          if (minted.size > 0) this.#stage.noteMint(node);
          this.#stage.noteBatch(node);
        },
      },
      owner: {
        ended: (node) => this.#keeper.ended(node),
        startFailed: (node, error) => this.#keeper.startFailed(node, error),
      },
    });
  }

  #tell(text: string): void {
    this.#trace.event(this.nowMs, text);
  }
}

/** Members are numbered from 1, in the order of the plan's nodes. */
function budgetOf(plan: Plan): DamageBudget {
  const victim = plan.victim % nodesOf(plan);
  const inRegion = victim % plan.nodesPerRegion;
  const cores = Array.from(
    { length: inRegion < plan.cores ? plan.cores : 0 },
    (_, core) => victim - inRegion + core + 1,
  );
  return new DamageBudget(victim + 1, cores);
}

function isNamesake(one: RunningNode, other: RunningNode): boolean {
  return one.member.nodeId === other.member.nodeId;
}

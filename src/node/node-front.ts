/**
 * The front of a node passes each call to the part that serves it, and answers by itself where there is no such part: before the
 * store is open, once the node drains, and between two nodes of a server.
 */
import type { AccessChange, AccessList, BucketSettings } from "../access/index.js";
import type { VersionVector } from "../causality/index.js";
import { FEATURES } from "../codec/index.js";
import {
  type AccessOutcome,
  type Failure,
  type FailureReason,
  type FinalizeOutcome,
  failure,
  type Operation,
  type OperationOptions,
  type Outcome,
  type PartitionReadHandle,
  type PartitionReadPlan,
  type PeerHints,
  type RepairStep,
  type WatchHandle,
  type WatchListener,
  type WatchPlan,
} from "../replication/index.js";
import { NodeStartError } from "./folder/node-start-error.js";
import type { StartedNode } from "./node.js";
import type {
  ConflictPage,
  ConflictQuery,
  DelayReport,
  FrontApi,
  LagReport,
  LayoutOutcome,
  LayoutRequest,
  NodeApi,
  NodeCounters,
  RemovalOutcome,
} from "./node-api.js";
import { NO_COPIES } from "./reports/replica-copies.js";
import { delaysOf, lagOf } from "./reports/report.js";

export abstract class NodeFront implements FrontApi {
  /** The parts are there from the moment that the store is open, also after a stop. */
  protected abstract readonly started: StartedNode | undefined;
  /** These are the same parts, but only while the node takes requests. */
  protected abstract readonly running: StartedNode | undefined;
  /** A request gets this answer while the node does not run. */
  protected abstract readonly refusal: Failure;
  /** A read of the whole store fails with this error while no store is open. */
  protected abstract readonly noStore: Error;

  /** An operation gets this answer while the node does not run. */
  protected get operationRefusal(): Failure {
    return this.refusal;
  }

  get isCatchingUp(): boolean {
    const { started } = this;
    return started === undefined || started.membership.isNew || started.replicator.catchUp.isBusy;
  }

  get isComparingClocks(): boolean {
    return this.started?.membership.isComparingClocks === true;
  }

  get finalizedLevel(): number {
    return this.started?.replicator.featureLevel.level ?? 0;
  }

  get unreadMs(): number {
    return this.started?.unreadMs ?? 0;
  }

  get access(): AccessList | undefined {
    return this.started?.replicator.access.list;
  }

  get hasOldUsers(): boolean {
    return this.started?.replicator.access.hasOldUsers ?? false;
  }

  get mayLackRights(): boolean {
    return this.started?.replicator.access.mayLackRights ?? false;
  }

  get mayLackUsers(): boolean {
    return this.started?.replicator.access.mayLackUsers ?? false;
  }

  get watchesOpen(): number {
    return this.started?.replicator.watches.open ?? 0;
  }

  get reclaimLagMs(): number {
    return this.started?.replicator.reclaimer.lagMs ?? 0;
  }

  unstable(partition: number, dots: VersionVector): VersionVector {
    return this.started?.replicator.sessions.shortened(partition, dots) ?? dots;
  }

  bucketSettings(): ReadonlyMap<string, BucketSettings> {
    return this.started?.replicator.access.bucketSettings() ?? new Map();
  }

  delays(): DelayReport {
    return this.started === undefined ? { peers: [], regions: [] } : delaysOf(this.started);
  }

  lag(): LagReport {
    return this.started === undefined ? { peers: [], regions: [] } : lagOf(this.started);
  }

  hints(): readonly PeerHints[] {
    return this.started?.replicator.hints() ?? [];
  }

  counters(): NodeCounters {
    return this.started?.counters.snapshot() ?? {};
  }

  digest(...[done, onProgress]: Parameters<NodeApi["digest"]>): () => void {
    if (this.started !== undefined) return this.started.digest.ask(done, onProgress);
    done(this.noStore, undefined);
    return () => {};
  }

  bucketContents(...[timeoutMs, done]: Parameters<NodeApi["bucketContents"]>): void {
    if (this.started === undefined) return done(this.noStore, undefined);
    if (this.running === undefined) this.started.contents.askSelf(done);
    else this.running.contents.ask(timeoutMs, done);
  }

  execute(operation: Operation, options: OperationOptions, done: (outcome: Outcome) => void): void {
    const { running } = this;
    if (running === undefined) return done(this.operationRefusal);
    running.execute(operation, options, done);
  }

  watch(plan: WatchPlan, listener: WatchListener): WatchHandle | Failure {
    return this.running?.watch(plan, listener) ?? this.refusal;
  }

  conflicts(query: ConflictQuery): ConflictPage | Failure {
    return this.running?.conflicts(query) ?? this.refusal;
  }

  readPartition(plan: PartitionReadPlan, done: (read: PartitionReadHandle | Failure) => void): void {
    if (this.running === undefined) return done(this.refusal);
    this.running.replicator.partitionReads.begin(plan, done);
  }

  askMembers(timeoutMs: number, done: (reports: ReadonlyMap<string, Buffer>) => void): void {
    if (this.running === undefined) return done(new Map());
    this.running.reports.ask(timeoutMs, done);
  }

  readCopies(...[address, timeoutMs, done]: Parameters<NodeApi["readCopies"]>): void {
    if (this.running === undefined) return done(NO_COPIES);
    this.running.readCopies(address, timeoutMs, done);
  }

  removeMember(nodeId: string, done: (outcome: RemovalOutcome) => void): void {
    if (this.running === undefined) return done(this.refusal);
    this.running.layoutChange.remove(nodeId, done);
  }

  changeLayout(request: LayoutRequest, done: (outcome: LayoutOutcome) => void): void {
    if (this.running === undefined) return done(this.refusal);
    this.running.layoutChange.change(request, done);
  }

  repair(isFull: boolean, step: (step: RepairStep) => void): () => void {
    if (this.running !== undefined) return this.running.replicator.repair(isFull, step);
    step(this.refusal);
    return () => undefined;
  }

  changeAccess(change: AccessChange, done: (outcome: AccessOutcome) => void, timeoutMs?: number): void {
    if (this.running === undefined) return done(this.refusal);
    const { access, featureLevel } = this.running.replicator;
    const refusal = featureLevel.refusalOf(FEATURES.access);
    if (refusal === undefined) access.change(change, done, timeoutMs);
    else done(refusal);
  }

  finalize(done: (outcome: FinalizeOutcome) => void): void {
    if (this.running === undefined) return done(this.refusal);
    this.running.replicator.featureLevel.finalize(done);
  }
}

/** This front has no node behind it, and says why. */
export class AbsentNode extends NodeFront {
  protected readonly started = undefined;
  protected readonly running = undefined;
  protected readonly refusal: Failure;
  readonly #why: string;

  constructor(reason: FailureReason, why: string) {
    super();
    this.refusal = failure(reason, `${why}; nothing was done`);
    this.#why = why;
  }

  get absence(): Failure {
    return this.refusal;
  }

  protected get noStore(): Error {
    return new NodeStartError(this.#why);
  }
}

/** Creates a node object; see `NodeApi`. */
import { type Failure, failure } from "../replication/index.js";
import type { Runtime, Timer } from "../runtime/index.js";
import type { Layout } from "../topology/index.js";
import { NodeStartError } from "./folder/node-start-error.js";
import { openNodeStore } from "./folder/open-store.js";
import { StartedNode } from "./node.js";
import type {
  NodeApi,
  NodeEnd,
  NodeInspection,
  NodeSettings,
  NodeStatus,
  RowsInspected,
} from "./node-api.js";
import { NodeFront } from "./node-front.js";
import { inspect, inspectRows } from "./reports/inspection.js";
import { emptyStatus, statusOf } from "./reports/report.js";
import { collectUnreplicated, countUnconfirmed } from "./reports/unreplicated.js";

/** How long `stop` lets operations in flight finish. */
const DRAIN_MS_MAX = 2_000;
const DRAIN_POLL_MS = 20;
const OPENING = "the node is opening its store";
const NOT_RUNNING = failure("NOT_READY", "this node is starting or shutting down; nothing was done");

/**
 * @param end called at most once, when the node ended by itself. It no longer takes part in anything; call `stop`, then
 *   create another one.
 */
export function createNode(runtime: Runtime, settings: NodeSettings, end: (end: NodeEnd) => void): NodeApi {
  return new Node(runtime, settings, end);
}

/** The life cycle of a node is here, and its front answers all other calls. */
class Node extends NodeFront implements NodeApi {
  protected readonly refusal = NOT_RUNNING;
  readonly #runtime: Runtime;
  readonly #settings: NodeSettings;
  readonly #end: (end: NodeEnd) => void;
  #started: StartedNode | undefined;
  #state: "new" | "opening" | "running" | "draining" | "stopping" | "stopped" = "new";
  #whenStopped: (() => void)[] = [];
  #drainTimer: Timer | undefined;

  constructor(runtime: Runtime, settings: NodeSettings, end: (end: NodeEnd) => void) {
    super();
    this.#runtime = runtime;
    this.#settings = settings;
    this.#end = end;
  }

  get layout(): Layout {
    return this.#started?.view.layout ?? this.#settings.layout;
  }

  protected get started(): StartedNode | undefined {
    return this.#started;
  }

  protected get running(): StartedNode | undefined {
    return this.#state === "running" ? this.#started : undefined;
  }

  protected get noStore(): Error {
    return new NodeStartError(OPENING);
  }

  protected override get operationRefusal(): Failure {
    return this.#state === "new" || this.#state === "opening"
      ? failure("NOT_READY", "this node is starting; nothing was done, try again or use another node")
      : failure("DRAINING", "this node is shutting down; nothing was done, use another node");
  }

  start(done: (error: Error | undefined) => void): void {
    const { layout, minimumIncarnation, nodeId } = this.#settings;
    const self = layout.members.find((member) => member.nodeId === nodeId);
    if (this.#state !== "new") return done(new NodeStartError("a node object starts once"));
    if (self === undefined)
      return done(new NodeStartError(`node ${nodeId} is not a member of layout ${layout.version}`));
    this.#state = "opening";
    openNodeStore(this.#runtime, { layout, self, minimumIncarnation }, (error, opened) => {
      if (opened === undefined) {
        this.#stopped();
        return done(error ?? new NodeStartError("the store did not open"));
      }
      if (this.#state !== "opening")
        return opened.store.close(() => {
          this.#stopped();
          done(new NodeStartError("the node was stopped while it started"));
        });
      const started = new StartedNode(this.#runtime, this.#settings, opened, this.#end);
      this.#started = started;
      started.start();
      this.#state = "running";
      done(undefined);
    });
  }

  reachPeersAt(addresses: Readonly<Record<string, string>>): void {
    this.#started?.reachPeersAt(addresses);
  }

  setDiskLow(isLow: boolean): void {
    this.#started?.replicator.setDiskLow(isLow);
  }

  drain(): void {
    if (this.#state !== "running") return;
    this.#state = "draining";
    this.#started?.replicator.watches.end(
      failure("DRAINING", "this node is shutting down; go on with the watch at another node"),
    );
    this.#started?.replicator.partitionReads.end(
      failure("DRAINING", "this node is shutting down; read the partition from another one"),
    );
  }

  stop(done: () => void): void {
    if (this.#state === "stopped") return done();
    this.#whenStopped.push(done);
    if (this.#state === "stopping") return;
    const isOpening = this.#state === "opening";
    const isNew = this.#state === "new";
    this.#state = "stopping";
    if (isNew) this.#stopped();
    if (isOpening || isNew) return;
    if (this.#started?.isOver === false) this.#started.replicator.drainNotices.tellPeers();
    const giveUpAtMs = this.#runtime.clock.monotonicMs() + DRAIN_MS_MAX;
    this.#finishWhenIdle(giveUpAtMs);
  }

  status(): NodeStatus {
    if (this.#started !== undefined) return statusOf(this.#started, this.#state !== "running");
    return emptyStatus("JOINING", this.#runtime.disk.busyWith ?? OPENING, 0, this.layout.version);
  }

  inspect(): NodeInspection | undefined {
    return this.#started === undefined ? undefined : inspect(this.#started);
  }

  unreplicated(...[take, done, isAll]: Parameters<NodeApi["unreplicated"]>): void {
    const started = this.#started;
    if (started === undefined) return done(this.noStore);
    started.whenSettled((error) => {
      if (error === undefined) collectUnreplicated(started, take, done, isAll);
      else done(error);
    });
  }

  inspectRows(done: RowsInspected): void {
    if (this.#started === undefined) return done(this.noStore, []);
    inspectRows(this.#started, done);
  }

  #finishWhenIdle(giveUpAtMs: number): void {
    const started = this.#started;
    if (started === undefined) return this.#stopped();
    const { deltaSender, drainNotices } = started.replicator;
    const isIdle = !started.isAnswering && !drainNotices.isAwaitingReplies && !deltaSender.isGathering;
    // A node that has ended by itself sends nothing any more, so there is nothing to wait for.
    if (isIdle || started.isOver || this.#runtime.clock.monotonicMs() >= giveUpAtMs) {
      if (!started.isOver) this.#warnOfUnconfirmed(started);
      started.halt("this node was stopped before the operation was answered", "DRAINING");
      return started.close(() => this.#stopped());
    }
    this.#drainTimer = this.#runtime.timers.after(DRAIN_POLL_MS, () => this.#finishWhenIdle(giveUpAtMs));
  }

  /** Whoever stops a node may be about to discard its disk. */
  #warnOfUnconfirmed(started: StartedNode): void {
    const writes = countUnconfirmed(started);
    if (writes === 0) return;
    this.#runtime.log.warn(
      { writes },
      `no other replica has confirmed ${writes} of this node's writes, so they may be in its data folder alone: keep the folder, and start the node again to pass them on`,
    );
  }

  #stopped(): void {
    this.#drainTimer?.cancel();
    this.#state = "stopped";
    const tasks = this.#whenStopped;
    this.#whenStopped = [];
    for (const task of tasks) task();
  }
}

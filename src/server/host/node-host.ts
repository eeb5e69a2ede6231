/**
 * Keeps a node alive. A node object ends by itself when its disk fails or when a peer knows a newer incarnation; the
 * host then closes it and builds another one over a reopened store, with a pause that grows while that keeps failing.
 * Towards the services it is always there: between two nodes an `AbsentNode` answers for the missing one.
 *
 *     starting ──▶ serving ──▶ recovering ──▶ serving … ──▶ stopped
 *        │            │             ▲ └─ next attempt after a pause
 *        │            └─ identity refused, removed from the cluster, or of a second history: reported, never built again
 *        └─ the disk is full: recovering, until there is room
 */
import { performance } from "node:perf_hooks";
import {
  AbsentNode,
  emptyStatus,
  type FrontApi,
  type NodeApi,
  type NodeCounters,
  type NodeEnd,
  type NodeStatus,
} from "../../node/index.js";
import {
  type FailureReason,
  type Operation,
  type OperationOptions,
  type Outcome,
  Waits,
} from "../../replication/index.js";
import { type Log, StoreError } from "../../runtime/index.js";
import type { Layout } from "../../topology/index.js";
import { presentTrace } from "../../wire/index.js";
import { type BuildNode, NodeLife, type Opening } from "./node-life.js";
import { traceOperation } from "./operation-spans.js";
import { OperationTally } from "./operation-tally.js";
import { endsWithin, Signal } from "./signal.js";
import { SlowOperations } from "./slow-operations.js";

/** What became of the writes that only a removed node has. */
export interface Rescue {
  /** There are none. */
  readonly isNothingLost: boolean;
  /** They could not be saved, so the node has to be started again. */
  readonly hasFailed?: boolean;
  readonly advice: string;
}

interface NodeHostParts {
  readonly build: BuildNode;
  readonly log: Log;
  /** Operations that take so long are logged. 0: none is. */
  readonly slowFromMs: number;
  /**
   * A node that has lost its disk takes the cluster for new until a member connects. Clients know its address, and would find no keys
   * there, and leave writes. With this, the services get no node until it has a later layout than the first.
   */
  readonly isRejoining?: boolean;
  /**
   * The node was removed, or is of a second history: takes out what only it has, before it is closed. Resolves with what to tell its
   * operator; never rejects.
   */
  readonly rescue: (node: NodeApi, why: RescuedEnd["kind"]) => Promise<Rescue>;
  /** No node follows. Called once. */
  readonly onOver: (end: FinalEnd) => void;
}

/**
 * Another process has this node's identity, or the peers are another cluster's; or the peers have removed this node from
 * the cluster; or this node has begun the cluster a second time.
 */
export type FinalEnd = Extract<NodeEnd, { readonly kind: "identity-refused" }> | RescuedEnd;

/** The node may have writes that no member will get from it. */
export type RescuedEnd = Extract<NodeEnd, { readonly kind: "removed" | "second-history" }> & {
  /** The quarantine could not be written. */
  readonly isUnsaved?: boolean;
};

/** A part of the server takes this if it needs only some calls of the present node. */
export interface Present<Call extends keyof FrontApi> {
  /** This is the node of this moment, or one that answers for the missing one. Nobody may keep it for a later call. */
  readonly present: Pick<FrontApi, Call>;
}

/**
 * What the services see of a node; always there, whatever becomes of the node behind it. Its `execute` counts, logs and traces the
 * operations of clients. What the server asks by itself goes to `present`.
 */
export interface HostedNode
  extends Pick<NodeApi, "execute" | "layout" | "status" | "counters">,
    Present<keyof FrontApi> {
  /** Of all that clients have asked since the process started. */
  readonly operations: OperationTally;
}

/** Pauses before a node is built again, milliseconds. */
const FIRST_PAUSE_MS = 500;
const LONGEST_PAUSE_MS = 5_000;
/** A node that lived this long was well: the next pause is short again. */
const WELL_AFTER_MS = 10_000;
const HAS_LEFT =
  "it has left the cluster, and the other members have all that it held; to join again, start with an empty data folder and --join";
const HAS_LEFT_DAMAGED =
  "it has left the cluster, but has found damage in data that had no other copy, so keys may be lost or have older values: " +
  "keep its data folder, compare the cluster with a backup, and put back what differs";

const REJOINING =
  'this node waits for another member of the cluster to connect. If one runs, "atoll admin status" at that member says why it has no link. ' +
  "The cluster id, addresses, region, name, cores and partitions have to be as before; empty the data folder before you correct one. A host that had joined needs --join, and not --rejoin";

/** Before the first node. */
const NO_LAYOUT: Layout = {
  version: 0,
  clusterId: "",
  partitionCount: 1,
  replicasPerRegion: 1,
  members: [],
  replicaSets: [],
};

type NotOpen = Exclude<Opening, { readonly kind: "open" }>;

/** Why there is no node. Both reasons say that nothing was done, so that clients go on to another node. */
interface Absence {
  readonly reason: Extract<FailureReason, "NOT_READY" | "DRAINING">;
  readonly message: string;
}

export class NodeHost implements HostedNode {
  readonly operations = new OperationTally();
  readonly #parts: NodeHostParts;
  readonly #slow: SlowOperations;
  readonly #stopping = new Signal<undefined>();
  #node: NodeApi | undefined;
  /** The next one, while it opens its store: it says what takes long. */
  #opening: NodeApi | undefined;
  #absence: Absence = { reason: "NOT_READY", message: "this node is starting" };
  #isDraining = false;
  #isDiskLow = false;
  /** Undefined: those that the nodes are built with. */
  #peerAddresses: Readonly<Record<string, string>> | undefined;
  #minimumIncarnation = 0;
  #lastIncarnation = 0;
  #lastLayout = NO_LAYOUT;
  /** What ended nodes counted: counts never go back while this process lives. */
  #pastCounters: NodeCounters = {};
  #keeping: Promise<void> = Promise.resolve();

  constructor(parts: NodeHostParts) {
    this.#parts = parts;
    this.#slow = new SlowOperations(parts.log, parts.slowFromMs);
  }

  /**
   * Starts the first node. Rejects with its error when it cannot start, or when the host is stopped first; then nothing is left
   * open. Where the disk is full, it resolves, and the node starts once there is room.
   */
  async start(): Promise<void> {
    for (let pauseMs = FIRST_PAUSE_MS; ; pauseMs = longer(pauseMs)) {
      const opening = await this.#open();
      if (opening.kind === "open") {
        this.#adopt(opening.life);
        this.#keeping = this.#keepAlive(opening.life);
        return;
      }
      if (isDiskFull(opening)) {
        this.#explainFailed(opening);
        this.#keeping = this.#keepFromReopening();
        return;
      }
      if (opening.kind === "failed") throw opening.error;
      if (opening.end.kind !== "incarnation-behind" || this.#stopping.isFired)
        throw new Error(opening.end.message);
      this.#explain(opening.end);
      await this.#pause(pauseMs);
    }
  }

  async #open(): Promise<Opening> {
    const build: BuildNode = async (minimumIncarnation, onEnd) => {
      const built = await this.#parts.build(minimumIncarnation, onEnd);
      this.#opening = built.node;
      return built;
    };
    const opening = await NodeLife.open(build, this.#minimumIncarnation, this.#stopping.fired);
    this.#opening = undefined;
    return opening;
  }

  /** See `NodeApi`. The next node is told as well, which may have been built with the addresses of before. */
  reachPeersAt(addresses: Readonly<Record<string, string>>): void {
    this.#peerAddresses = addresses;
    this.#node?.reachPeersAt(addresses);
  }

  /** New operations are refused from now on, those in flight go on. */
  drain(): void {
    this.#isDraining = true;
    this.#node?.drain();
  }

  /** Stops the node, whatever it is doing. Idempotent, never rejects. */
  async stop(): Promise<void> {
    this.drain();
    this.#stopping.fire(undefined);
    await this.#keeping;
  }

  get present(): FrontApi {
    const node = this.#serving;
    if (node !== undefined) return node;
    const { reason, message } = this.#whyAbsent();
    return new AbsentNode(reason, message);
  }

  /** The layout as this node knows it; version 0 before the first node has started. */
  get layout(): Layout {
    return this.#serving?.layout ?? this.#lastLayout;
  }

  get #serving(): NodeApi | undefined {
    return this.#parts.isRejoining === true && this.#node?.layout.version === 1 ? undefined : this.#node;
  }

  execute(operation: Operation, options: OperationOptions, done: (outcome: Outcome) => void): void {
    const startedAtMs = performance.now();
    const traced = presentTrace();
    const waits = new Waits();
    const answer = (outcome: Outcome): void => {
      this.operations.add(operation, options, outcome);
      const times = { startedAtMs, endedAtMs: performance.now(), waits };
      this.#slow.note(operation, outcome, times, this.layout);
      if (traced !== undefined) traceOperation(traced, operation, outcome, times, this.layout);
      done(outcome);
    };
    // Each field is named, because spreading an object takes longer than the rest of this function.
    const { consistency, isOrdered, isRetry, isSloppy, requestId, session, timeoutMs } = options;
    const noted = { consistency, timeoutMs, requestId, isRetry, isSloppy, isOrdered, session, waits };
    this.present.execute(operation, noted satisfies Required<OperationOptions>, answer);
  }

  /** See `NodeApi`. The next node is told as well. */
  setDiskLow(isLow: boolean): void {
    this.#isDiskLow = isLow;
    this.#node?.setDiskLow(isLow);
  }

  status(): NodeStatus {
    const status = this.#serving?.status();
    const { reason, message } = this.#whyAbsent();
    if (status !== undefined)
      return this.#isDraining
        ? { ...status, state: "DRAINING", reason: message, writeProblem: message }
        : status;
    const why = this.#opening === undefined ? message : `${message}; ${this.#opening.status().reason}`;
    const state = reason === "DRAINING" ? "DRAINING" : "RECOVERING";
    return emptyStatus(state, why, this.#lastIncarnation, this.#lastLayout.version);
  }

  counters(): NodeCounters {
    return sumOf(this.#pastCounters, this.present.counters());
  }

  #whyAbsent(): Absence {
    if (this.#isDraining) return { reason: "DRAINING", message: "this node is shutting down" };
    return this.#node === undefined ? this.#absence : { reason: "NOT_READY", message: REJOINING };
  }

  /** Serves from this node until it ends; then it is gone at once, not when the loop gets round to it. */
  #adopt(life: NodeLife): void {
    this.#node = life.node;
    life.node.setDiskLow(this.#isDiskLow);
    if (this.#peerAddresses !== undefined) life.node.reachPeersAt(this.#peerAddresses);
    if (this.#isDraining) life.node.drain();
    void life.ended.fired.then((end) => this.#forget(life, end));
  }

  #forget(life: NodeLife, end: NodeEnd): void {
    if (this.#node !== life.node) return;
    this.#detach(life);
    this.#explain(end);
  }

  #detach(life: NodeLife): void {
    this.#lastIncarnation = life.node.status().incarnation;
    this.#lastLayout = life.node.layout;
    this.#pastCounters = sumOf(this.#pastCounters, life.node.counters());
    this.#node = undefined;
  }

  #explain(end: NodeEnd): void {
    if (end.kind === "incarnation-behind") {
      this.#minimumIncarnation = Math.max(this.#minimumIncarnation, end.knownIncarnation + 1);
    }
    // A node that has left in order does not come back, so it drains until its process ends.
    const hasLeft = end.kind === "removed" && end.wasEmptied;
    this.#absence = { reason: hasLeft ? "DRAINING" : "NOT_READY", message: end.message };
  }

  #explainFailed(opening: NotOpen): void {
    if (opening.kind === "ended") this.#explain(opening.end);
    else this.#absence = { reason: "NOT_READY", message: opening.error.message };
    this.#parts.log.warn({}, `the node could not start: ${this.#absence.message}`);
  }

  async #keepFromReopening(): Promise<void> {
    return this.#keepAlive(await this.#reopen(FIRST_PAUSE_MS));
  }

  /**
   * From one node to the next, until the host is stopped or the identity refused. Never rejects.
   *
   * @param life is the variable of the loop, because a parameter of its own would keep the first node and its cache in memory
   */
  async #keepAlive(life: NodeLife | undefined): Promise<void> {
    let pauseMs = FIRST_PAUSE_MS;
    while (life !== undefined) {
      const ended: NodeEnd | undefined = await Promise.race([life.ended.fired, this.#stopping.fired]);
      const end: NodeEnd | undefined = needsRescue(ended) ? await this.#rescued(life, ended) : ended;
      if (!(await life.close())) this.#parts.log.error({}, "the node did not stop in time and was abandoned");
      if (end === undefined) {
        this.#detach(life);
        return;
      }
      if (life.ageMs >= WELL_AFTER_MS) pauseMs = FIRST_PAUSE_MS;
      this.#parts.log.warn({ end: end.kind }, `the node ended: ${end.message}`);
      life = this.#isFinal(end) ? undefined : await this.#reopen(pauseMs);
      pauseMs = longer(pauseMs);
    }
  }

  async #rescued(life: NodeLife, end: RescuedEnd): Promise<RescuedEnd> {
    const { advice, hasFailed = false, isNothingLost } = await this.#parts.rescue(life.node, end.kind);
    if (end.kind === "second-history") return { ...end, message: `${end.message}; ${advice}` };
    if (end.wasEmptied && isNothingLost) {
      // The status of the cluster names such a loss only while this node is a member.
      const { rows_lost: rows = 0, sole_copies_damaged: partitions = 0 } = this.counters();
      return rows + partitions === 0
        ? { ...end, message: HAS_LEFT }
        : { ...end, wasEmptied: false, message: HAS_LEFT_DAMAGED };
    }
    return { ...end, wasEmptied: false, isUnsaved: hasFailed, message: `${end.message}; ${advice}` };
  }

  /** Tries until a node is open; undefined when the host was stopped meanwhile, or the identity refused. */
  async #reopen(firstPauseMs: number): Promise<NodeLife | undefined> {
    for (let pauseMs = firstPauseMs; ; pauseMs = longer(Math.max(pauseMs, FIRST_PAUSE_MS))) {
      await this.#pause(pauseMs);
      if (this.#stopping.isFired) return undefined;
      const opening = await this.#open();
      if (opening.kind === "open") {
        this.#adopt(opening.life);
        this.#parts.log.warn({}, "the node is running again, with a new incarnation");
        return opening.life;
      }
      if (this.#stopping.isFired) return undefined;
      this.#explainFailed(opening);
      if (opening.kind === "ended" && this.#isFinal(opening.end)) return undefined;
    }
  }

  #isFinal(end: NodeEnd): boolean {
    if (end.kind !== "identity-refused" && !needsRescue(end)) return false;
    this.#parts.onOver(end);
    return true;
  }

  /** Ends early when the host is stopped. */
  async #pause(pauseMs: number): Promise<void> {
    await endsWithin(pauseMs, this.#stopping.fired);
  }
}

function needsRescue(end: NodeEnd | undefined): end is RescuedEnd {
  return end?.kind === "removed" || end?.kind === "second-history";
}

function isDiskFull(opening: NotOpen): boolean {
  if (opening.kind === "ended") return opening.end.kind === "storage-failed" && opening.end.isDiskFull;
  return opening.error instanceof StoreError && opening.error.code === "DISK_FULL";
}

function longer(pauseMs: number): number {
  return Math.min(2 * pauseMs, LONGEST_PAUSE_MS);
}

function sumOf(left: NodeCounters, right: NodeCounters): NodeCounters {
  const sum: Record<string, number> = { ...left };
  for (const [name, count] of Object.entries(right)) sum[name] = (sum[name] ?? 0) + count;
  return sum;
}

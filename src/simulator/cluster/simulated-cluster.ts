/**
 * A whole cluster on virtual time, with the methods that tests need: operations, the content of replicas, and
 * convergence.
 */
import type { DigestReport } from "../../node/index.js";
import type { Consistency, Operation, OperationOptions, Outcome } from "../../replication/index.js";
import { deleteOf, getOf, putOf, type Typed } from "../plan/operations.js";
import { type ClusterOptions, ClusterProcesses, type RunningNode } from "./cluster-processes.js";
import { difference, isQuiet } from "./convergence.js";

/** An operation that may still be running. */
interface Pending {
  outcome: Outcome | undefined;
  /** In virtual time. */
  endedAtMs: number;
}

export class SimulatedCluster extends ClusterProcesses {
  /** Starts all nodes and waits until they are ready, and serve without delay. */
  static ready(options: ClusterOptions = {}): SimulatedCluster {
    const cluster = new SimulatedCluster(options);
    for (const node of cluster.nodes) cluster.start(node);
    cluster.waitUntil("all nodes are ready", () =>
      cluster.nodes.every(({ api }) => api.status().state === "READY" && !api.isComparingClocks),
    );
    return cluster;
  }

  /** Runs one operation and returns its outcome. */
  execute(node: RunningNode, operation: Operation, options: Partial<OperationOptions> = {}): Outcome {
    const pending = this.begin(node.member.nodeId, operation, options);
    return this.waitFor(pending, (options.timeoutMs ?? 5_000) + 2_000);
  }

  /** Begins an operation. Its outcome is set once enough time has passed. */
  begin(nodeId: string, operation: Operation, options: Partial<OperationOptions> = {}): Pending {
    const pending: Pending = { outcome: undefined, endedAtMs: 0 };
    this.submit(this.node(nodeId), operation, options, (outcome) => {
      if (pending.outcome !== undefined) throw new Error("an operation had two outcomes");
      pending.outcome = outcome;
      pending.endedAtMs = this.world.time.nowMs;
    });
    return pending;
  }

  waitFor(pending: Pending, withinMs = 10_000): Outcome {
    this.waitUntil("an outcome", () => pending.outcome !== undefined, withinMs);
    if (pending.outcome === undefined) throw new Error("unreachable");
    return pending.outcome;
  }

  submit(
    node: RunningNode,
    operation: Operation,
    options: Partial<OperationOptions>,
    done: (outcome: Outcome) => void,
  ): void {
    const defaults = {
      consistency: undefined,
      timeoutMs: 5_000,
      requestId: undefined,
      isRetry: false,
      isSloppy: false,
      session: undefined,
    };
    node.api.execute(operation, { ...defaults, ...options }, done);
  }

  put(
    nodeId: string,
    key: string,
    value: string,
    options: { type?: Typed; consistency?: Consistency; context?: Buffer } & Partial<OperationOptions> = {},
  ): Outcome {
    return this.execute(this.node(nodeId), putOf(key, value, options.type, options.context), options);
  }

  delete(
    nodeId: string,
    key: string,
    options: { type?: Typed; context?: Buffer } & Partial<OperationOptions> = {},
  ): Outcome {
    return this.execute(this.node(nodeId), deleteOf(key, options.type, options.context), options);
  }

  get(nodeId: string, key: string, options: { type?: Typed } & Partial<OperationOptions> = {}): Outcome {
    return this.execute(this.node(nodeId), getOf(key, options.type), options);
  }

  /** The values that a read returns, or the reason for its failure. */
  values(nodeId: string, key: string, options: { type?: Typed } & Partial<OperationOptions> = {}): string[] {
    const outcome = this.get(nodeId, key, options);
    if (outcome.kind === "failed") return [`! ${outcome.reason}`];
    return outcome.kind === "read" ? outcome.values.map((value) => value.data.toString()).sort() : ["?"];
  }

  /** What the replica of one node holds of a key. */
  held(nodeId: string, key: string, type: Typed = "register"): string[] {
    return this.values(nodeId, key, { type, consistency: { level: "LOCAL_ONE" } });
  }

  counter(nodeId: string, name: string): number {
    return this.node(nodeId).api.counters()[name] ?? 0;
  }

  /** The sum of a counter over all nodes. */
  total(name: string): number {
    return this.nodes.reduce((sum, { member }) => sum + this.counter(member.nodeId, name), 0);
  }

  partitionOf(key: string): number {
    return this.view.partitionOf("b", Buffer.from(key));
  }

  /** The ids of the nodes that hold a key, by region and then by preference. */
  replicasOf(key: string): string[] {
    return this.view.replicaSet(this.partitionOf(key)).map((number) => this.nodeIdOf(number));
  }

  /** The digests of all running nodes. They are equal if the nodes hold the same partitions and the same data. */
  digests(): string[] {
    return this.#reports().map((report) => report.all);
  }

  /** Names the first partition of which two running replicas hold different data. */
  difference(): string | undefined {
    return difference(this.#reports());
  }

  /** Waits until all replicas of each partition hold the same data. Faults must have ended. */
  converge(withinMs = 60_000): void {
    const deadlineMs = this.world.time.nowMs + withinMs;
    for (;;) {
      const leftMs = Math.max(0, deadlineMs - this.world.time.nowMs);
      this.waitUntil("no dots missing", () => this.nodes.every((node) => isQuiet(node.api)), leftMs);
      const found = this.difference();
      if (found === undefined) return;
      // If no node knows of missing dots yet, the next exchange of clocks will show them.
      if (leftMs === 0) throw new Error(found);
      this.runFor(Math.min(leftMs, 1_000));
    }
  }

  #reports(): DigestReport[] {
    return this.nodes
      .filter(({ isUp }) => isUp)
      .map((node) => {
        let report: DigestReport | undefined;
        node.api.digest((error, made) => {
          if (error !== undefined) throw error;
          report = made;
        });
        this.waitUntil("a digest", () => report !== undefined);
        if (report === undefined) throw new Error("unreachable");
        return report;
      });
  }
}

/** A cluster of real processes for one test, its clients, and what all of its nodes say. */
import { join } from "node:path";
import { onTestFinished } from "vitest";
import { type LocalCluster, type Programs, type StartOptions, startCluster } from "../../../cluster/index.js";
import {
  type AtollClient,
  type ConnectOptions,
  connect,
  connectAdmin,
  type NodeDigest,
  type NodeStatus,
} from "../../../src/client/index.js";
import { convergence, nodeDigest } from "./convergence.js";
import { allLinked } from "./linking.js";
import { STARTS_WITHIN_MS } from "./node-process.js";
import { until } from "./polling.js";

/** Several times the failure timeout, for which a node may count on a peer that is gone. */
const NOTICED_MS = 15_000;

export class TestCluster {
  readonly local: LocalCluster;

  private constructor(local: LocalCluster) {
    this.local = local;
  }

  /**
   * Ready to use, with all nodes linked; its processes and its folder are gone when the test has ended.
   * @param settings for the configuration of its nodes, beside what a local cluster gives them
   */
  static async start(options: StartOptions, settings?: object): Promise<TestCluster> {
    const programs = settings && programsWith(settings);
    const local = await startCluster({
      partitions: 16,
      programs,
      readyWithinMs: STARTS_WITHIN_MS,
      ...options,
    });
    // Nobody needs its data any more, so its nodes need not stop in order.
    onTestFinished(() => local.down({ graceMs: 0 }));
    const cluster = new TestCluster(local);
    await allLinked(cluster);
    return cluster;
  }

  /** The ids of a region's nodes. */
  nodesOf(region: string): string[] {
    return this.local.nodes.filter((node) => node.region === region).map((node) => node.id);
  }

  /** A client that is at home in `region`; closed when the test has ended. */
  async client(region: string, options: Partial<ConnectOptions> = {}): Promise<AtollClient> {
    const db = await connect({ endpoints: this.local.endpoints(), region, ...options });
    onTestFinished(() => db.close());
    return db;
  }

  async digest(nodeId: string): Promise<NodeDigest> {
    return await nodeDigest(this.local, nodeId);
  }

  async status(nodeId: string): Promise<NodeStatus> {
    await using admin = connectAdmin(this.local.node(nodeId).client);
    return await admin.status();
  }

  /**
   * Waits until `observer` counts on a node no more, or on no node of a region. Before that, a request that needs them
   * runs into its deadline instead of being refused.
   */
  async untilUnheard(observer: string, nodeOrRegion: string): Promise<void> {
    await until(
      `${observer} to notice that ${nodeOrRegion} is gone`,
      async () => {
        const { peers } = await this.status(observer);
        const alive = peers.find(
          ({ isAlive, nodeId, region }) => isAlive && [nodeId, region].includes(nodeOrRegion),
        );
        return alive && `${alive.nodeId} counts as alive`;
      },
      NOTICED_MS,
    );
  }

  /** The pid of a node that has to run. */
  async pid(nodeId: string): Promise<number> {
    const pid = await this.local.pid(nodeId);
    if (pid === undefined) throw new Error(`${nodeId} does not run`);
    return pid;
  }

  /** Until all nodes hold equal data. Returns how long it took, milliseconds. */
  async converge(timeoutMs = 60_000): Promise<number> {
    return await convergence(this.local, timeoutMs);
  }
}

function programsWith(settings: object): Programs {
  const node = join(import.meta.dirname, "node-with-settings.mjs");
  const links = join(import.meta.dirname, "..", "..", "..", "dist", "programs", "links-process.js");
  return { node: [node, JSON.stringify(settings)], links: [links] };
}

/** Nodes of this build on copies of data folders that another build wrote. A test starts and stops each of them. */
import { cpSync } from "node:fs";
import { join } from "node:path";
import { expect } from "vitest";
import { findFreeRange } from "../../../cluster/index.js";
import {
  type AdminClient,
  type AtollClient,
  type Consistency,
  connect,
  connectAdmin,
} from "../../../src/client/index.js";
import { configFile, NodeProcess, temporaryFolder } from "./node-process.js";
import { until } from "./polling.js";

/** The folders of a local cluster with one region, `eu`, and three replicas. */
export interface ClusterFolders {
  readonly clusterId: string;
  readonly partitions: number;
  /** Of eu-1, eu-2 and so on. A node without one begins with an empty folder. */
  readonly folders: readonly (string | undefined)[];
}

const PORTS_OF_A_NODE = 3;
const CALL_TIMEOUT_MS = 30_000;

export class FolderCluster {
  readonly nodeIds: readonly string[];
  readonly #source: ClusterFolders;
  readonly #firstPort: number;
  readonly #folder = temporaryFolder();
  readonly #running = new Map<string, NodeProcess>();

  private constructor(source: ClusterFolders, firstPort: number) {
    this.#source = source;
    this.#firstPort = firstPort;
    this.nodeIds = source.folders.map((_, at) => `eu-${at + 1}`);
    for (const [at, folder] of source.folders.entries())
      if (folder !== undefined) cpSync(folder, this.folderOf(`eu-${at + 1}`), { recursive: true });
  }

  /** No node runs yet. The copies and the processes are gone when the test has ended. */
  static async copyOf(source: ClusterFolders): Promise<FolderCluster> {
    return new FolderCluster(source, await findFreeRange(PORTS_OF_A_NODE * source.folders.length));
  }

  folderOf(nodeId: string): string {
    return join(this.#folder, nodeId);
  }

  /** Resolves when all nodes that run are ready, and linked with each other. */
  async start(...nodeIds: readonly string[]): Promise<void> {
    await Promise.all(nodeIds.map((nodeId) => this.#spawn(nodeId).started()));
    for (const nodeId of this.#running.keys())
      await until(`${nodeId} to be ready and linked`, async () => {
        const { peers, state } = await this.ask(nodeId, (admin) => admin.status());
        if (state !== "ready") return state;
        return peers.find((peer) => this.#running.has(peer.nodeId) && !peer.isAlive)?.nodeId;
      });
  }

  async stop(...nodeIds: readonly string[]): Promise<void> {
    const exits = await Promise.all(nodeIds.map((nodeId) => this.#running.get(nodeId)?.stop()));
    for (const nodeId of nodeIds) this.#running.delete(nodeId);
    for (const exit of exits) expect(exit?.code, exit?.stderr).toBe(0);
  }

  /** A client of the nodes that run. The caller closes it. */
  async client(consistency: Consistency): Promise<AtollClient> {
    const endpoints = [...this.#running.keys()].map((nodeId) => this.#listenOf(nodeId).client);
    return await connect({ endpoints, consistency, timeoutMs: CALL_TIMEOUT_MS });
  }

  async ask<Answer>(nodeId: string, ask: (admin: AdminClient) => Promise<Answer>): Promise<Answer> {
    await using admin = connectAdmin(this.#listenOf(nodeId).client);
    return await ask(admin);
  }

  /** One of the node's counters, such as `full_syncs`. */
  async count(nodeId: string, name: string): Promise<number> {
    const metrics = await (await fetch(`http://${this.#listenOf(nodeId).admin}/metrics`)).text();
    return Number(new RegExp(`^atoll_${name}_total\\S* (\\d+)$`, "m").exec(metrics)?.[1]);
  }

  /** Resolves when all nodes hold equal data. It reads no key, so no read repair helps. */
  async converge(): Promise<void> {
    await until("equal digests on all nodes", async () => {
      const digests = await Promise.all(this.nodeIds.map((id) => this.ask(id, (admin) => admin.digest())));
      if (new Set(digests.map(({ all }) => all)).size === 1) return undefined;
      return digests.map(({ all, nodeId, rows }) => `${nodeId} has ${all} of ${rows} rows`).join(", ");
    });
  }

  #spawn(nodeId: string): NodeProcess {
    const { clusterId, partitions } = this.#source;
    const members = this.nodeIds.map((id, at) => ({
      number: at + 1,
      id,
      region: "eu",
      zone: `eu${"abc".charAt(at)}`,
      host: id,
      ...this.#listenOf(id),
    }));
    const cluster = { id: clusterId, partitions, replicas: 3, members };
    const settings = { node: nodeId, data: this.folderOf(nodeId), listen: this.#listenOf(nodeId), cluster };
    const node = new NodeProcess(["--config", configFile(settings)]);
    this.#running.set(nodeId, node);
    return node;
  }

  #listenOf(nodeId: string): { client: string; peer: string; admin: string } {
    const first = this.#firstPort + PORTS_OF_A_NODE * this.nodeIds.indexOf(nodeId);
    const at = (offset: number): string => `127.0.0.1:${first + offset}`;
    return { client: at(0), peer: at(1), admin: at(2) };
  }
}

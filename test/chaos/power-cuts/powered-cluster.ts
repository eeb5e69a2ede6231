/** A local cluster of one region, in which each node has a disk of its own, and all lose their power at the same moment. */
import { existsSync, rmSync, symlinkSync } from "node:fs";
import { cp, rm } from "node:fs/promises";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { LocalCluster } from "../../../cluster/index.js";
import type { SeededRandom } from "../../../src/runtime/simulated/index.js";
import { type FileSystem, LoopDisk } from "./loop-disk.js";

export class PoweredCluster {
  readonly cluster: LocalCluster;
  cuts = 0;
  readonly #folder: string;
  readonly #kind: FileSystem;
  readonly #random: SeededRandom;
  /** By node. */
  readonly #disks = new Map<string, LoopDisk>();
  #disksMade = 0;

  /** @param folder where the disks are made */
  constructor(cluster: LocalCluster, folder: string, kind: FileSystem, random: SeededRandom) {
    this.cluster = cluster;
    this.#folder = folder;
    this.#kind = kind;
    this.#random = random;
  }

  /** Ends a node, and gives it an empty disk. */
  async replaceDisk(nodeId: string): Promise<void> {
    await this.cluster.kill(nodeId);
    await this.removeDisk(nodeId);
    rmSync(this.#dataOf(nodeId), { recursive: true });
    this.#attach(nodeId, await this.#makeDisk());
  }

  async removeDisk(nodeId: string): Promise<void> {
    await this.#disks.get(nodeId)?.remove();
    this.#disks.delete(nodeId);
  }

  /** Like `LocalCluster.addNodes`, for one node with a disk. */
  async addNode(region: string): Promise<void> {
    const disk = await this.#makeDisk();
    const onBegun = (): void => {
      const added = this.#nodes().find(({ id }) => !this.#disks.has(id));
      if (added !== undefined) this.#attach(added.id, disk);
    };
    await this.cluster.addNodes(region, 1, { onBegun });
  }

  /**
   * Cuts the power at a random moment, and resolves when `work` has ended, too. The nodes are off then.
   * @param work what the cut interrupts, so it may reject. It must not start processes any more
   */
  async cutWithin(withinMs: number, work?: Promise<void>): Promise<void> {
    const ended = work?.catch(() => {});
    await delay(this.#random.below(withinMs));
    // This makes the handle know a node that is being added.
    await this.cluster.status();
    await Promise.all(this.cluster.regions.map((region) => this.cluster.kill(region)));
    await Promise.all([...this.#disks.values()].map((disk) => disk.cutPower(this.#random)));
    this.cuts++;
    await ended;
  }

  /** Call it once no node runs. @param keepsData the cluster's folder gets what is on the disks */
  async close(keepsData: boolean): Promise<void> {
    for (const [nodeId, disk] of this.#disks) {
      const data = this.#dataOf(nodeId);
      if (keepsData && existsSync(data)) {
        await rm(data);
        await cp(disk.path, data, { recursive: true });
      }
      await this.removeDisk(nodeId);
    }
  }

  #nodes(): LocalCluster["nodes"] {
    return LocalCluster.open(this.cluster.dataDir).nodes;
  }

  #makeDisk(): Promise<LoopDisk> {
    return LoopDisk.make(join(this.#folder, `disk-${++this.#disksMade}`), this.#kind);
  }

  #attach(nodeId: string, disk: LoopDisk): void {
    this.#disks.set(nodeId, disk);
    symlinkSync(disk.path, this.#dataOf(nodeId));
  }

  #dataOf(nodeId: string): string {
    return join(this.cluster.dataDir, nodeId, "data");
  }
}

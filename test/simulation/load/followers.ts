/** A watch and a chain of backups that follow the writer's series from the start of a run to its end, from node to node. */
import type { VersionVector } from "../../../src/causality/index.js";
import { decodeRowKey } from "../../../src/codec/index.js";
import type { NodeApi } from "../../../src/node/index.js";
import type { Failure, PartitionPage, PartitionReadHandle } from "../../../src/replication/index.js";
import type { RunningNode } from "../../../src/simulator/index.js";
import { WatchReader } from "../watch-reader.js";
import { anyLiveNode, type Scene } from "./scene.js";

const LOOK_MS = 500;
const BACKUP_EVERY_MS = 3_000;
const NO_PREFIX = Buffer.alloc(0);

/** The process that serves a stream. A node that is killed tells its clients nothing. */
interface Server {
  readonly node: RunningNode;
  readonly api: NodeApi;
}

function hasEnded({ api, node }: Server): boolean {
  return !node.isUp || node.api !== api;
}

export class SeriesWatch {
  readonly #scene: Scene;
  readonly #reader: WatchReader;
  #server: Server | undefined;
  /** How many puts of the series were acknowledged, or under way, when the watch began. */
  #dueFrom: number | undefined;
  #isOn = true;

  constructor(scene: Scene) {
    this.#scene = scene;
    this.#reader = new WatchReader(scene.cluster, "series");
    this.#goOn();
  }

  stop(): void {
    this.#isOn = false;
    this.#reader.close();
  }

  /** A duty: the watch has to show each put that is acknowledged now. */
  catchUp(): () => string | undefined {
    const { acknowledged } = this.#scene.writer;
    let due = [...acknowledged];
    return () => {
      const from = this.#dueFrom;
      if (from === undefined) return "it has not begun";
      due = due.filter(({ count, key }) => count >= from && !this.#reader.shown.has(key));
      return due[0] && `it has not shown ${due.length} puts, first ${due[0].key}`;
    };
  }

  #goOn(): void {
    if (!this.#isOn) return;
    const { cluster, writer } = this.#scene;
    if (this.#reader.failure?.reason === "RESYNC") {
      this.#scene.fail(`the watch has ended at ${this.#server?.node.member.nodeId} with RESYNC`);
      return;
    }
    const reader = this.#reader;
    if (reader.hasBegun) this.#dueFrom ??= writer.seriesSent;
    const isServed = this.#server !== undefined && !hasEnded(this.#server) && reader.failure === undefined;
    const node = isServed ? undefined : anyLiveNode(this.#scene);
    if (node !== undefined) {
      this.#server = { node, api: node.api };
      const token = this.#dueFrom === undefined ? undefined : reader.token;
      reader.failure = reader.tryToWatch(node.member.nodeId, token) ?? reader.failure;
    }
    cluster.world.time.schedule(LOOK_MS, () => this.#goOn());
  }
}

/** Most backups read the changes of one partition since the last one. With each, the chain must have all puts that were acknowledged before it began. */
export class BackupChain {
  readonly #scene: Scene;
  readonly #partition: number;
  readonly #keys = new Set<string>();
  #position: VersionVector | undefined;
  #server: Server | undefined;
  #taken = 0;
  #lastFailure = "none";
  #isOn = true;

  constructor(scene: Scene) {
    this.#scene = scene;
    this.#partition = scene.random.below(scene.cluster.layout.partitionCount);
    this.#goOn();
  }

  stop(): void {
    this.#isOn = false;
  }

  /** A duty: the chain has to get two more backups. */
  grow(): () => string | undefined {
    const goal = this.#taken + 2;
    return () => (this.#taken >= goal ? undefined : `the last failure is ${this.#lastFailure}`);
  }

  #goOn(): void {
    if (!this.#isOn) return;
    const { cluster, nodes, random } = this.#scene;
    const holders = nodes.filter(
      ({ isUp, member }) => isUp && cluster.view.isReplica(this.#partition, member.number),
    );
    if ((this.#server === undefined || hasEnded(this.#server)) && holders.length > 0)
      this.#takeAt(random.oneOf(holders));
    cluster.world.time.schedule(BACKUP_EVERY_MS, () => this.#goOn());
  }

  #takeAt(node: RunningNode): void {
    const { random, writer } = this.#scene;
    const partition = this.#partition;
    const due = writer.acknowledged.filter((put) => put.partition === partition && !put.hasCopies);
    const since = random.chance(0.1) ? undefined : this.#position;
    this.#server = { node, api: node.api };
    const failed = ({ message }: Failure): void => {
      this.#lastFailure = message;
      this.#server = undefined;
    };
    node.api.readPartition({ partition, since, bucket: undefined, prefix: NO_PREFIX }, (read) => {
      if ("kind" in read) return failed(read);
      const keys: string[] = [];
      const take = (page: PartitionPage | Failure): void => {
        if (page.kind === "failed") return failed(page);
        for (const { isDeleted, rowKey } of page.rows)
          if (!isDeleted) keys.push(decodeRowKey(rowKey).key.toString());
        if (!page.isLast) return read.next(take);
        read.close();
        this.#add(read, keys);
        const missing = due.find(({ key }) => !this.#keys.has(key));
        if (missing !== undefined && read.unheardRegions.length === 0)
          this.#scene.fail(`with that of ${node.member.nodeId}, the backups lack ${missing.key}`);
      };
      read.next(take);
    });
  }

  #add({ isComplete, position }: PartitionReadHandle, keys: readonly string[]): void {
    if (isComplete) this.#keys.clear();
    for (const key of keys) this.#keys.add(key);
    this.#position = position;
    this.#server = undefined;
    this.#taken++;
  }
}

/**
 * Lets the released build and its SDK write the data folders of a cluster of three. In the end eu-3 is away, the others keep hints for
 * it, and two rows of eu-1 are damaged.
 */
import { join } from "node:path";
import { expect } from "vitest";
import { builtPrograms, type LocalCluster, startCluster } from "../../../cluster/index.js";
import type { AtollClient, Consistency } from "../../../src/client/index.js";
import { encodeRowKey } from "../../../src/codec/index.js";
import { DataType } from "../../../src/crdt/index.js";
import { rowStoreKey } from "../../../src/storage/index.js";
import { partitionOf } from "../../../src/topology/partition.js";
import type { ClusterFolders } from "./folder-cluster.js";
import { STARTS_WITHIN_MS } from "./node-process.js";
import { until } from "./polling.js";
import { releasedCommand, releasedModule } from "./released-build.js";
import {
  BUCKET,
  DAMAGED,
  endsIn,
  expectValues,
  INTACT,
  type Sdk,
  type Stamps,
  writeWhileAway,
  writeWithAll,
} from "./released-data.js";
import { plantRecord, recordsIn } from "./store-records.js";

export interface ReleasedFolders extends ClusterFolders {
  readonly folders: readonly string[];
  readonly stamps: Stamps;
  /** What `endsIn` found. */
  readonly ends: readonly (number | undefined)[];
  /** The hints that eu-1 keeps for eu-3. */
  readonly hints: number;
}

const PARTITIONS = 4;
const CALL_TIMEOUT_MS = 30_000;

/** @param dataDir an empty folder, which the caller removes */
export async function writeReleasedFolders(dataDir: string): Promise<ReleasedFolders> {
  const command = await releasedCommand();
  const sdk = await releasedModule<Sdk>("client/index.js");
  const cluster = await startCluster({
    dataDir,
    regions: ["eu"],
    nodesPerRegion: 3,
    partitions: PARTITIONS,
    direct: true,
    programs: { ...builtPrograms(), node: [command] },
    readyWithinMs: STARTS_WITHIN_MS,
  });
  try {
    const folders = cluster.nodes.map(({ id }) => join(dataDir, id, "data"));
    return { clusterId: cluster.id, partitions: PARTITIONS, folders, ...(await write(sdk, cluster)) };
  } finally {
    await cluster.down({ graceMs: 0 });
  }
}

async function write(
  sdk: Sdk,
  cluster: LocalCluster,
): Promise<Pick<ReleasedFolders, "ends" | "hints" | "stamps">> {
  const first = join(cluster.dataDir, "eu-1", "data");
  const at = async <Result>(consistency: Consistency, use: (db: AtollClient) => Promise<Result>) => {
    const endpoints = cluster.endpoints("eu-1");
    await using db = await sdk.connect({ endpoints, consistency, timeoutMs: CALL_TIMEOUT_MS });
    return await use(db);
  };
  await linked(sdk, cluster, ["eu-1", "eu-2", "eu-3"]);
  const early = await at("ALL", (db) => writeWithAll(sdk, db));

  await cluster.stop("eu-3");
  await cluster.stop("eu-1");
  await damage(first, DAMAGED.marked);
  await cluster.start("eu-1");
  await linked(sdk, cluster, ["eu-1", "eu-2"]);
  const late = await at("LOCAL_QUORUM", (db) => writeWhileAway(sdk, db));
  await at("LOCAL_QUORUM", expectValues);
  const ends = await at("LOCAL_QUORUM", endsIn);
  const hints = await hintsForThird(sdk, cluster);

  // Without eu-2, nobody can heal the row that this read finds damaged.
  await cluster.stop("eu-2");
  const read = at("LOCAL_ONE", (db) => db.register(BUCKET).get(DAMAGED.marked));
  await expect(read).rejects.toMatchObject({ reason: "ROW_DAMAGED" });
  await cluster.stop("eu-1");
  await damage(first, DAMAGED.unnoticed);
  return { ends, hints, stamps: { ...early, ...late } };
}

async function linked(sdk: Sdk, cluster: LocalCluster, nodeIds: readonly string[]): Promise<void> {
  for (const nodeId of nodeIds)
    await until(`${nodeId} to be ready and linked`, async () => {
      await using admin = sdk.connectAdmin(cluster.node(nodeId).client);
      const { peers, state } = await admin.status();
      if (state !== "ready") return state;
      return peers.find((peer) => nodeIds.includes(peer.nodeId) && !peer.isAlive)?.nodeId;
    });
}

async function hintsForThird(sdk: Sdk, cluster: LocalCluster): Promise<number> {
  await using admin = sdk.connectAdmin(cluster.node("eu-1").client);
  let pending = 0;
  await until("eu-1 to keep hints for eu-3", async () => {
    pending = (await admin.hints()).find(({ nodeId }) => nodeId === "eu-3")?.pending ?? 0;
    return pending > 0 ? undefined : "it keeps none";
  });
  return pending;
}

/** Flips a bit in the value of a register, so that only the checksum tells. */
async function damage(folder: string, name: string): Promise<void> {
  const bytes = Buffer.from(name);
  const rowKey = encodeRowKey(DataType.register, BUCKET, bytes);
  const key = rowStoreKey(partitionOf(BUCKET, bytes, PARTITIONS), rowKey);
  const record = (await recordsIn(folder)).get(key) ?? Buffer.alloc(0);
  const at = record.indexOf(INTACT);
  record.writeUInt8(record.readUInt8(at) ^ 0x20, at);
  await plantRecord(folder, key, record);
}

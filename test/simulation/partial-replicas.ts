/** Clusters in which a replica has taken some pages of a catch-up or a full sync, and not the last one. */
import { onTestFinished } from "vitest";
import { decodeRowKey } from "../../src/codec/index.js";
import type { Failure, PartitionPage, PartitionReadHandle } from "../../src/replication/index.js";
import { SimulatedCluster } from "../../src/simulator/index.js";

export const ALL = { consistency: { level: "ALL" } } as const;
export const REQUEST_ID_WINDOW_MS = 40_000;
/** After a cut of this length, the logs no longer reach back, and a full sync is due. */
export const LONG_CUT_MS = 90_000;

export function clusterOf(regions: readonly string[], nodesPerRegion: number): SimulatedCluster {
  const windows = { maxHintWindowMs: 20_000, requestIdWindowMs: REQUEST_ID_WINDOW_MS };
  // An audit would bring the rows of the pages to the neighbours.
  const settings = { ...windows, catchUpPageBytes: 5_000, auditIntervalMs: 3_600_000 };
  const shape = { regions, nodesPerRegion, partitions: 1, replicas: nodesPerRegion };
  const cluster = SimulatedCluster.ready({ ...shape, settings });
  onTestFinished(() => cluster.stopAll());
  return cluster;
}

/** Cuts the regions apart for so long that no live delta waits for the line any more. */
export function cutOffUs(cluster: SimulatedCluster): void {
  cluster.cutRegions("eu", "us");
  cluster.runFor(6_000);
}

/** Writes some pages of rows, whose keys lie between "a" and "z". */
export function fill(cluster: SimulatedCluster, nodeId: string): void {
  for (let at = 0; at < 40; at++) cluster.put(nodeId, `{t}m${at}`, "x".repeat(500));
}

/** Lets these nodes of eu take a page from us, one after the other, and cuts the regions apart again. */
export function fetchPage(cluster: SimulatedCluster, ...nodeIds: string[]): void {
  for (const nodeId of nodeIds) {
    cluster.healAll();
    for (const { member } of cluster.inRegion("eu"))
      if (member.nodeId !== nodeId)
        for (const source of cluster.inRegion("us")) cluster.cut(member.nodeId, source.member.nodeId);
    cluster.waitUntil("a page has come", () => cluster.counter(nodeId, "catch_up_rows") > 0);
    cluster.cutRegions("eu", "us");
  }
  cluster.runFor(6_000);
}

/** What a backup at the node has of the keys that `fill` has not written, or the reason of its refusal. */
export function backUp(cluster: SimulatedCluster, nodeId: string, withinMs = 1_000): string {
  return beginBackup(cluster, nodeId)(withinMs);
}

/** The returned function waits for the backup, and answers as `backUp` does. */
export function beginBackup(cluster: SimulatedCluster, nodeId: string): (withinMs: number) => string {
  const got: { read?: PartitionReadHandle | Failure; page?: PartitionPage | Failure } = {};
  const plan = { partition: 0, since: undefined, bucket: undefined, prefix: Buffer.alloc(0) };
  cluster.node(nodeId).api.readPartition(plan, (read) => Object.assign(got, { read }));
  return (withinMs) => {
    cluster.waitUntil("the read begins", () => got.read !== undefined, withinMs);
    const { read } = got;
    if (read === undefined || "kind" in read) return String(read?.reason);
    read.next((page) => Object.assign(got, { page }));
    cluster.waitUntil("a page is read", () => got.page !== undefined);
    read.close();
    return (got.page?.kind === "failed" ? [] : (got.page?.rows ?? []))
      .filter(({ rowKey }) => !decodeRowKey(rowKey).key.includes("m"))
      .map(({ reading }) => (reading.kind === "values" ? reading.values[0]?.data.toString() : ""))
      .join(" ");
  };
}

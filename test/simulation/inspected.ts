/** What tests ask of a whole cluster, beside what its clients see: rows, tombstones, copies. */

import { VersionVector } from "../../src/causality/index.js";
import type { RowInspection } from "../../src/node/index.js";
import type { RunningNode, SimulatedCluster } from "../../src/simulator/index.js";
import { logEntriesOn } from "../../src/simulator/ledgers/disk-log.js";

export function rowsOf(cluster: SimulatedCluster, node: RunningNode): readonly RowInspection[] {
  let found: readonly RowInspection[] | undefined;
  node.api.inspectRows((error, rows) => {
    if (error !== undefined) throw error;
    found = rows;
  });
  cluster.waitUntil("an inspection", () => found !== undefined);
  return found ?? [];
}

/** Those of all nodes that are up, together. */
export function tombstones(cluster: SimulatedCluster): number {
  const up = cluster.nodes.filter(({ isUp }) => isUp);
  return up.reduce((sum, node) => sum + rowsOf(cluster, node).reduce((n, row) => n + row.tombstones, 0), 0);
}

/** Copies for replicas that are away, on the disks of all nodes. */
export function copiesHeld(cluster: Pick<SimulatedCluster, "nodes">): number {
  return cluster.nodes.reduce(
    (sum, { host }) => sum + host.disk.snapshot().bytes.range("h", "i", 1e9, false).length,
    0,
  );
}

/** Log entries on the disk of a node. */
export function logEntries({ host }: RunningNode): number {
  return logEntriesOn(host).size;
}

/** Whether a node's clock of the first partition covers that of another. A read cannot show this for a replica that is still being filled. */
export function hasAllOf(cluster: SimulatedCluster, nodeId: string, other: string): boolean {
  const [ours, theirs] = [nodeId, other].map(
    (id) => cluster.node(id).api.inspect()?.partitions[0]?.durableClock,
  );
  return (
    ours !== undefined &&
    theirs !== undefined &&
    VersionVector.from(ours).includes(VersionVector.from(theirs))
  );
}

/** Real data folders on the disks of a simulated cluster, where a test can end a process between any two events. */
import { join } from "node:path";
import { NodeMarkFile } from "../../../src/runtime/node/node-mark-file.js";
import { type RunningNode, SimulatedCluster } from "../../../src/simulator/index.js";
import { createLayout } from "../../../src/topology/index.js";
import type { ClusterFolders } from "./folder-cluster.js";
import { type Records, recordsIn } from "./store-records.js";

export interface SimulatedFolders {
  readonly cluster: SimulatedCluster;
  /** Starts a node with the configuration of the real cluster. */
  start(node: RunningNode): void;
}

/** No node runs yet. Their clocks go on from the real time. */
export async function simulate({
  clusterId,
  folders,
  partitions,
}: ClusterFolders): Promise<SimulatedFolders> {
  const cluster = new SimulatedCluster({ regions: ["eu"], nodesPerRegion: folders.length, partitions });
  const { members } = cluster.layout;
  const layout = createLayout({ clusterId, partitionCount: partitions, replicasPerRegion: 3, members });
  const aheadMs = Date.now() - cluster.node("eu-1").host.clock.wallMs();
  for (const [at, node] of cluster.nodes.entries()) {
    node.host.clock.step(aheadMs);
    const folder = folders[at];
    if (folder !== undefined)
      load(cluster, node, await recordsIn(folder), new NodeMarkFile(join(folder, "mark")).read());
  }
  return { cluster, start: (node) => cluster.start(node, layout) };
}

export function recordsOf({ host }: RunningNode): Records {
  const { bytes } = host.disk.snapshot();
  return new Map(bytes.keys().map((key) => [key, bytes.get(key) ?? Buffer.alloc(0)]));
}

/** Writes records into the folder of a node that does not run. */
export function load(
  cluster: SimulatedCluster,
  node: RunningNode,
  records: Records,
  mark?: Uint8Array,
): void {
  const { disk } = node.host.restart();
  const changes = [...records].map(([key, value]) => ({ key: Buffer.from(key, "latin1"), value }));
  let isLoaded = false;
  if (mark !== undefined) disk.mark.write(mark);
  disk.openStore((_error, store) =>
    store?.write(changes, true, () =>
      disk.mark.sync(() => {
        isLoaded = true;
      }),
    ),
  );
  cluster.waitUntil("the folder is loaded", () => isLoaded);
  cluster.kill(node);
}

/** What the clients, events and duties of a run under load share. */
import type { SeededRandom } from "../../../src/runtime/simulated/seeded-random.js";
import type { RunningNode, SimulatedCluster } from "../../../src/simulator/index.js";
import type { Writer } from "./writer.js";

export interface Scene {
  readonly cluster: SimulatedCluster;
  readonly random: SeededRandom;
  readonly writer: Writer;
  /** The members of the cluster. All of them run, unless an event lasts. */
  readonly nodes: readonly RunningNode[];
  /** Makes the run fail. A callback of a node must not throw. */
  fail(what: string): void;
}

export function anyLiveNode({ nodes, random }: Pick<Scene, "nodes" | "random">): RunningNode | undefined {
  const live = nodes.filter(({ isUp }) => isUp);
  return live.length === 0 ? undefined : random.oneOf(live);
}

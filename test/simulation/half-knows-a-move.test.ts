/** Some replicas miss a move. Those that knew of it may lose their disks, and be filled by the others alone. */
import { expect, it, onTestFinished } from "vitest";
import { SimulatedCluster } from "../../src/simulator/index.js";
import { apply, change } from "./moving.js";

const QUORUM = { consistency: { level: "QUORUM" } } as const;
const eu = (...numbers: number[]): string[] => numbers.map((number) => `eu-${number}`);
const NODES = eu(1, 2, 3, 4, 5, 6, 7);

/** Raises the number of copies while some replicas are cut off. */
function grownWithout(stale: readonly string[], from: number, to: number) {
  const shape = { regions: ["eu"], nodesPerRegion: 7, replicas: from, waiting: NODES.slice(from) };
  const cluster = SimulatedCluster.ready({ partitions: 1, ...shape });
  onTestFinished(() => cluster.stopAll());
  const split = (side: readonly string[]): void => {
    cluster.healAll();
    for (const one of side) for (const other of NODES) if (!side.includes(other)) cluster.cut(one, other);
    cluster.runFor(20_000);
  };
  cluster.put("eu-1", "k", "old");
  change(cluster, "eu-1", { kind: "stage", edit: { replicasPerRegion: to } });
  cluster.runFor(5_000);
  split(stale);
  apply(cluster, "eu-1", { capacities: new Map(NODES.slice(from, to).map((id) => [id, 1])) });
  cluster.runFor(30_000);
  return { cluster, split };
}

it.each([
  { from: 2, to: 3, stale: eu(2), wiped: eu(1), intact: eu(3) },
  { from: 4, to: 5, stale: eu(2, 3), wiped: eu(1), intact: eu(4, 5) },
  { from: 3, to: 5, stale: eu(2), wiped: eu(1, 3), intact: eu(4, 5) },
])(
  "a replica that was filled as one of $from is in doubt again as one of $to",
  ({ from, intact, stale, to, wiped }) => {
    const { cluster, split } = grownWithout(stale, from, to);
    expect(cluster.put("eu-1", "k", "new", QUORUM).kind).toBe("written");
    cluster.runFor(1_000);
    for (const id of wiped) cluster.wipe(cluster.node(id));
    split([...stale, ...wiped]);
    for (const id of wiped) cluster.start(cluster.node(id));
    cluster.runFor(20_000);
    split(intact);
    expect(cluster.node("eu-1").api.layout.version).toBe(cluster.node("eu-7").api.layout.version);
    expect(cluster.get("eu-1", "k", QUORUM).kind).toBe("failed");
    split([]);
    expect(cluster.values("eu-1", "k", QUORUM)).toEqual(["new"]);
  },
);

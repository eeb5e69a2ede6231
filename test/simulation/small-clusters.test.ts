/** What only befalls a cluster with an even number of members, or with a single copy of each partition. */
import { describe, expect, it, onTestFinished } from "vitest";
import type { LayoutRequest } from "../../src/node/index.js";
import { withKnobs } from "../../src/runtime/index.js";
import { SimulatedCluster } from "../../src/simulator/index.js";
import { change } from "./moving.js";

const QUORUM = { consistency: { level: "QUORUM" } } as const;

function singleCopy(nodesPerRegion: number): SimulatedCluster {
  const settings = { rowCacheBytes: 0 };
  const cluster = SimulatedCluster.ready({
    regions: ["eu"],
    nodesPerRegion,
    replicas: 1,
    partitions: 1,
    settings,
  });
  onTestFinished(() => cluster.stopAll());
  return cluster;
}

function apply(cluster: SimulatedCluster, edit: Extract<LayoutRequest, { kind: "stage" }>["edit"]): void {
  expect(change(cluster, "eu-1", { kind: "stage", edit }).kind).toBe("changed");
  expect(change(cluster, "eu-1", { kind: "apply", version: undefined }).kind).toBe("changed");
  cluster.runFor(20_000);
  expect(cluster.node("eu-1").api.layout.moves ?? []).toEqual([]);
}

it("half of the members choose no layout if the first one is cut off in the middle of their ballot", () => {
  let isArmed = false;
  const cluster: SimulatedCluster = SimulatedCluster.ready({
    regions: ["eu"],
    nodesPerRegion: 4,
    partitions: 2,
    onMessage: (from, to, message) => {
      if (!isArmed || from !== "eu-2" || to !== "eu-1") return;
      if (message.type !== "vote-request" || message.layout.length === 0) return;
      isArmed = false;
      cluster.cut("eu-1", "eu-2");
      cluster.world.network.heal(2, 3);
    },
  });
  onTestFinished(() => cluster.stopAll());
  for (const other of ["eu-1", "eu-2", "eu-4"]) cluster.cut("eu-3", other);
  cluster.cut("eu-2", "eu-4");
  cluster.runFor(6_000);
  isArmed = true;
  cluster.node("eu-2").api.removeMember("eu-4", () => undefined);
  cluster.runFor(10_000);
  cluster.node("eu-1").api.removeMember("eu-3", () => undefined);
  cluster.runFor(10_000);
  const next = cluster.nodes.map(({ api }) => api.layout).filter(({ version }) => version === 2);
  expect([isArmed, new Set(next.map(({ members }) => JSON.stringify(members))).size]).toEqual([false, 1]);
});

it.each(["disk", "store"] as const)(
  "a replica whose %s goes back to when it was the only one does not vote before it has caught up",
  (what) => {
    const cluster = singleCopy(3);
    const [first = ""] = cluster.replicasOf("k");
    const [second = "", third = ""] = ["eu-1", "eu-2", "eu-3"].filter((nodeId) => nodeId !== first);
    const node = cluster.node(first);
    cluster.put(first, "k", "old");
    const snapshot = node.host.disk.snapshot();
    apply(cluster, { replicasPerRegion: 3 });
    cluster.isolate(third);
    cluster.runFor(4_000);
    expect(cluster.put(first, "k", "new", QUORUM).kind).toBe("written");
    cluster.kill(node);
    node.host.disk.rollback(snapshot, what);
    cluster.healAll();
    cluster.isolate(second);
    cluster.start(node);
    cluster.runFor(20_000);
    expect(cluster.get(third, "k", QUORUM).kind).toBe("failed");
    cluster.healAll();
    cluster.converge();
    expect(cluster.values(first, "k", QUORUM)).toEqual(["new"]);
  },
);

it.each([
  ["before the move", false],
  ["the step copy", true],
])("in the step both, the only replica does not vote if its store goes back to %s", (_, isInCopy) => {
  const cluster = singleCopy(3);
  const [first = ""] = cluster.replicasOf("k");
  const [second = "", third = ""] = ["eu-1", "eu-2", "eu-3"].filter((nodeId) => nodeId !== first);
  const node = cluster.node(first);
  cluster.put(first, "k", "old");
  const before = node.host.disk.snapshot();
  change(cluster, first, { kind: "stage", edit: { replicasPerRegion: 3 } });
  change(cluster, first, { kind: "apply", version: undefined });
  expect(node.api.layout.moves?.[0]?.step).toBe("copy");
  const snapshot = isInCopy ? node.host.disk.snapshot() : before;
  cluster.waitUntil("both", () => cluster.nodes.every(({ api }) => api.layout.moves?.[0]?.step === "both"));
  cluster.isolate(third);
  cluster.runFor(4_000);
  expect(cluster.put(first, "k", "new", QUORUM).kind).toBe("written");
  cluster.kill(node);
  node.host.disk.rollback(snapshot, "store");
  cluster.healAll();
  cluster.isolate(second);
  cluster.start(node);
  cluster.runFor(20_000);
  expect(cluster.get(third, "k", QUORUM).kind).toBe("failed");
  cluster.healAll();
  cluster.runFor(30_000);
  expect([cluster.values(third, "k", QUORUM), node.api.layout.moves ?? []]).toEqual([["new"], []]);
});

it("a damaged row of the last copy does not wait for its writer, who gets the partition back by a removal", () => {
  const settings = { rowCacheBytes: 0 };
  const options = {
    regions: ["eu"],
    nodesPerRegion: 3,
    replicas: 2,
    partitions: 1,
    waiting: ["eu-3"],
    settings,
  };
  const cluster = SimulatedCluster.ready(options);
  onTestFinished(() => cluster.stopAll());
  cluster.put("eu-1", "k", "v");
  apply(cluster, {
    capacities: new Map([
      ["eu-1", 0],
      ["eu-3", 1],
    ]),
  });
  apply(cluster, {
    capacities: new Map([
      ["eu-1", 1],
      ["eu-2", 100],
      ["eu-3", 100],
    ]),
  });
  expect(cluster.replicasOf("k")).not.toContain("eu-1");
  cluster.kill(cluster.node("eu-3"));
  cluster.runFor(10_000);
  cluster.node("eu-2").host.disk.flipBit((key) => key[0] === "r".charCodeAt(0));
  // A replica whose copies have failed catches up row by row.
  withKnobs({ "copy-tries": 0 }, () => {
    cluster.node("eu-2").api.removeMember("eu-3", () => undefined);
    cluster.runFor(30_000);
  });
  expect(cluster.node("eu-1").api.status().state).toBe("READY");
  expect([cluster.put("eu-1", "k", "w", QUORUM).kind, cluster.total("rows_lost")]).toEqual(["written", 1]);
});

describe("a damaged row of the only copy, whose writer has handed the partition over", () => {
  function damaged() {
    const cluster = singleCopy(2);
    const [writer = ""] = cluster.replicasOf("k");
    cluster.put(writer, "k", "v");
    apply(cluster, { capacities: new Map([[writer, 0]]) });
    const [holder = ""] = cluster.replicasOf("k");
    cluster.node(holder).host.disk.flipBit((key) => key[0] === "r".charCodeAt(0));
    return { cluster, holder, writer };
  }

  it("is given up, and can be written again", () => {
    const { cluster, holder } = damaged();
    cluster.get(holder, "k");
    cluster.runFor(20_000);
    expect([cluster.put(holder, "k", "w").kind, cluster.counter(holder, "rows_lost")]).toEqual([
      "written",
      1,
    ]);
  });

  it("does not keep the writer from getting a copy", () => {
    const { cluster, holder, writer } = damaged();
    apply(cluster, { replicasPerRegion: 2, capacities: new Map([[writer, 1]]) });
    expect(cluster.put(holder, "k", "w", QUORUM).kind).toBe("written");
  });
});

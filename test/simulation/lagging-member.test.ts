/** A member comes back at other addresses, and the one that it asks has an earlier layout than it has itself. */
import { expect, it, onTestFinished } from "vitest";
import { type AskersLayout, type LayoutOutcome, originsToShow } from "../../src/node/index.js";
import { SimulatedCluster } from "../../src/simulator/index.js";
import { change } from "./moving.js";

function two(): SimulatedCluster {
  const cluster = SimulatedCluster.ready({ regions: ["eu"], nodesPerRegion: 2, partitions: 2 });
  onTestFinished(() => cluster.stopAll());
  return cluster;
}

function untilMissed(cluster: SimulatedCluster, at: string): void {
  cluster.waitUntil("the other one is missed", () => !cluster.node(at).api.status().peers[0]?.isAlive);
}

/** Stops the node, and returns what it can show of its store. */
function stopped(cluster: SimulatedCluster, nodeId: string): AskersLayout {
  const node = cluster.node(nodeId);
  const { layout } = node.api;
  cluster.stop(node);
  const store = { get: (key: Buffer) => node.host.disk.peek(key.toString("latin1")) };
  return { version: layout.version, layout, origins: originsToShow(store, layout.version) };
}

function askToMove(
  cluster: SimulatedCluster,
  nodeId: string,
  at: string,
  stored?: AskersLayout,
): LayoutOutcome {
  const { host, number, region, zone } = cluster.node(nodeId).member;
  const addresses = { clientAddress: `${nodeId}:1`, peerAddress: `${nodeId}:2`, adminAddress: `${nodeId}:3` };
  return change(cluster, at, {
    kind: "join",
    newcomer: { nodeId, region, zone, host, ...addresses },
    number,
    stored,
  });
}

/** While the two are apart, eu-2 makes layout 2 alone, with other addresses for eu-1. Then it stops. */
function aheadOfTheFirst(cluster: SimulatedCluster): AskersLayout {
  cluster.cut("eu-1", "eu-2");
  for (const at of ["eu-1", "eu-2"]) untilMissed(cluster, at);
  expect(askToMove(cluster, "eu-1", "eu-2")).toMatchObject({ layout: { version: 2 } });
  return stopped(cluster, "eu-2");
}

it("makes no second layout of the version that the asker has, and the next one once it is shown that layout", () => {
  const cluster = two();
  const stored = aheadOfTheFirst(cluster);
  const lags = {
    reason: "NOT_READY",
    message: expect.stringMatching(/^this member lags: eu-1 has layout 1/),
  };
  expect(askToMove(cluster, "eu-2", "eu-1", { version: 2 })).toMatchObject(lags);
  expect(askToMove(cluster, "eu-2", "eu-1", { ...stored, origins: undefined })).toMatchObject(lags);
  expect(cluster.node("eu-1").api.layout.version).toBe(1);
  expect(askToMove(cluster, "eu-2", "eu-1", stored)).toMatchObject({ layout: { version: 3 } });
});

it("makes no layout if the asker has removed it, and ends", () => {
  const cluster = two();
  cluster.cut("eu-1", "eu-2");
  for (const at of ["eu-1", "eu-2"]) untilMissed(cluster, at);
  expect(change(cluster, "eu-1", { kind: "give-up", nodeIds: ["eu-2"] }).kind).toBe("changed");
  expect(askToMove(cluster, "eu-1", "eu-2", stopped(cluster, "eu-1"))).toMatchObject({
    reason: "LAYOUT_REFUSED",
    message: expect.stringMatching(/^this member was removed: /),
  });
  const { api, ends } = cluster.node("eu-2");
  expect([ends, api.layout.version]).toMatchObject([[{ kind: "removed" }], 1]);
});

it("takes no layout from an asker that it has removed", () => {
  const cluster = two();
  const { layout, origins } = aheadOfTheFirst(cluster);
  cluster.node("eu-1").api.removeMember("eu-2", () => undefined);
  cluster.waitUntil("it is removed", () => cluster.node("eu-1").api.layout.members.length === 1);
  const stored = { version: 9, layout: layout && { ...layout, version: 9 }, origins };
  expect(askToMove(cluster, "eu-2", "eu-1", stored)).toMatchObject({
    message: expect.stringContaining("eu-2 is no member any more"),
  });
});

it.each([
  ["has the name of the asked member", "eu-1", false, 0],
  ["has the name of a member that is alive", "eu-2", false, 0],
  ["is a former member of that name", "eu-2", true, 7],
])("takes no layout from a first node that %s", (_what, nodeId, isAway, renumbered) => {
  const { layout, origins } = aheadOfTheFirst(two());
  const cluster = two();
  if (isAway) {
    cluster.stop(cluster.node("eu-2"));
    untilMissed(cluster, "eu-1");
  }
  const { capacity: _, number, ...member } = cluster.node(nodeId).member;
  const members = [{ ...member, number: number + renumbered }];
  const stored = { version: 9, layout: layout && { ...layout, version: 9, members }, origins };
  const newcomer = { ...member, peerAddress: "elsewhere:2" };
  change(cluster, "eu-1", { kind: "join", newcomer, number: undefined, stored });
  const { api, ends } = cluster.node("eu-1");
  expect(ends).toEqual([]);
  expect(api.layout.version).toBeLessThan(9);
});

it("ends before it takes the layout if it has writes of a second history", () => {
  const cluster = SimulatedCluster.ready({ regions: ["eu"], nodesPerRegion: 2, replicas: 1, partitions: 2 });
  onTestFinished(() => cluster.stopAll());
  const key = ["a", "b", "c", "d"].find((each) => cluster.replicasOf(each)[0] === "eu-1") ?? "";
  const stored = aheadOfTheFirst(cluster);
  const first = cluster.node("eu-1");
  cluster.wipe(first);
  cluster.start(first);
  cluster.runFor(10_000);
  expect(cluster.put("eu-1", key, "second").kind).toBe("written");
  expect(askToMove(cluster, "eu-2", "eu-1", stored).kind).toBe("failed");
  expect([first.ends, first.api.layout.version]).toMatchObject([[{ kind: "second-history" }], 1]);
});

/** A removal has ended with too few votes. Those who voted are away for long, and the members that were to be removed come back. */
import { expect, it } from "vitest";
import type { LayoutRequest } from "../../src/node/index.js";
import { SimulatedCluster } from "../../src/simulator/index.js";
import { change } from "./moving.js";

const PLAN: LayoutRequest = { kind: "stage", edit: { capacities: new Map([["eu-2", 2]]) } };

interface History {
  readonly members: number;
  readonly gone: readonly string[];
  readonly isGivenUp: boolean;
  /** These have voted, too, and eu-1 has not heard of it. */
  readonly voters?: readonly string[];
}

/** eu-1 asks for the removal and dies, and so do the other voters. Those who were gone are well again. */
function leftBehind({ gone, isGivenUp, members, voters = [] }: History): SimulatedCluster {
  let isAsked = false;
  const cluster = SimulatedCluster.ready({
    regions: ["eu"],
    nodesPerRegion: members,
    replicas: members,
    partitions: 2,
    onMessage: (_from, _to, message) => {
      isAsked ||= message.type === "vote-request" && message.layout.length > 0;
    },
  });
  const { api } = cluster.node("eu-1");
  for (const nodeId of gone) cluster.kill(cluster.node(nodeId));
  cluster.runFor(8_000);
  const others = cluster.nodes.filter(({ isUp, member }) => isUp && member.nodeId !== "eu-1");
  if (isGivenUp) api.changeLayout({ kind: "give-up", nodeIds: gone }, () => undefined);
  else api.removeMember(gone[0] ?? "", () => undefined);
  while (!isAsked) cluster.runFor(0.01);
  // The request is on its way, and nobody has read it yet.
  for (const { host } of others) host.pause();
  cluster.runFor(100);
  cluster.kill(cluster.node("eu-1"));
  for (const node of others) {
    if (voters.includes(node.member.nodeId)) node.host.resume();
    cluster.runFor(100);
    cluster.kill(node);
    node.host.resume();
  }
  for (const node of cluster.nodes)
    if (!["eu-1", ...voters].includes(node.member.nodeId)) cluster.start(node);
  cluster.runFor(20_000);
  expect(cluster.nodes.filter(({ api, isUp }) => isUp && api.layout.version > 1)).toEqual([]);
  return cluster;
}

function startAll(cluster: SimulatedCluster): void {
  for (const node of cluster.nodes) if (!node.isUp) cluster.start(node);
}

function removedOf({ nodes }: SimulatedCluster): string[] {
  return nodes.flatMap(({ ends, member }) =>
    ends.some(({ kind }) => kind === "removed") ? member.nodeId : [],
  );
}

it.each<History>([
  { members: 3, gone: ["eu-3"], isGivenUp: false },
  { members: 5, gone: ["eu-5"], isGivenUp: false, voters: ["eu-2"] },
])("is dropped if the others prove that it was never chosen: %j", (history) => {
  const cluster = leftBehind(history);
  startAll(cluster);
  cluster.runFor(20_000);
  expect(removedOf(cluster)).toEqual([]);
  // The vote does not come back with a start, and does not keep its member from other changes.
  for (const node of cluster.nodes) cluster.kill(node);
  for (const node of cluster.nodes.slice(0, Math.floor(history.members / 2) + 1)) cluster.start(node);
  cluster.runFor(10_000);
  expect(change(cluster, "eu-1", PLAN)).toMatchObject({ layout: { version: 2, staged: {} } });
  cluster.stopAll();
});

it("is not finished by a change that comes before the vote is dropped", () => {
  const cluster = leftBehind({ members: 3, gone: ["eu-3"], isGivenUp: false });
  cluster.cut("eu-1", "eu-3");
  startAll(cluster);
  cluster.waitUntil("it has met one", () => cluster.node("eu-1").api.status().state === "READY");
  const outcomes: unknown[] = [];
  cluster.node("eu-1").api.changeLayout(PLAN, (outcome) => outcomes.push(outcome));
  cluster.runFor(300);
  cluster.healAll();
  cluster.runFor(20_000);
  expect(outcomes).toMatchObject([{ layout: { version: 2 } }]);
  expect(removedOf(cluster)).toEqual([]);
  cluster.stopAll();
});

it.each<History>([
  { members: 3, gone: ["eu-3"], isGivenUp: false, voters: ["eu-2"] },
  { members: 4, gone: ["eu-3", "eu-4"], isGivenUp: true, voters: ["eu-2"] },
  { members: 5, gone: ["eu-4", "eu-5"], isGivenUp: true, voters: ["eu-2"] },
  { members: 6, gone: ["eu-4", "eu-5", "eu-6"], isGivenUp: true },
])("is finished if it was chosen, or gives members up: %j", (history) => {
  const cluster = leftBehind(history);
  startAll(cluster);
  cluster.runFor(30_000);
  expect(removedOf(cluster)).toEqual(history.gone);
  cluster.stopAll();
});

it.each<History>([
  { members: 5, gone: ["eu-5"], isGivenUp: false },
  { members: 5, gone: ["eu-4", "eu-5"], isGivenUp: true },
])("is finished while a member is away that may have voted, unless the layout has changed: %j", (history) => {
  for (const isSettled of [false, true]) {
    const cluster = leftBehind(history);
    if (isSettled)
      for (const request of [PLAN, { kind: "unstage" } as const])
        expect(change(cluster, "eu-2", request).kind).toBe("changed");
    for (const nodeId of history.isGivenUp ? ["eu-3"] : ["eu-3", "eu-4"]) cluster.kill(cluster.node(nodeId));
    cluster.start(cluster.node("eu-1"));
    cluster.runFor(30_000);
    expect(cluster.node("eu-2").api.layout.members).toHaveLength(isSettled ? 5 : 5 - history.gone.length);
    cluster.stopAll();
  }
});

it("stands if half of the members have chosen it, and one of them loses its disk", () => {
  const cluster = SimulatedCluster.ready({ regions: ["eu"], nodesPerRegion: 4, replicas: 3, partitions: 2 });
  const [first, second] = [cluster.node("eu-1"), cluster.node("eu-2")];
  for (const nodeId of ["eu-3", "eu-4"]) cluster.kill(cluster.node(nodeId));
  cluster.runFor(8_000);
  cluster.messageFaults.disturb(1, 2, { dropLayout: 1 }, 1_000);
  first.api.removeMember("eu-4", () => undefined);
  cluster.waitUntil("it is removed", () => first.api.layout.version === 2);
  cluster.kill(first);
  cluster.wipe(second);
  for (const nodeId of ["eu-2", "eu-3", "eu-4"]) cluster.start(cluster.node(nodeId));
  cluster.runFor(20_000);
  expect(change(cluster, "eu-3", PLAN).kind).toBe("failed");
  cluster.stopAll();
});

/** Each node lists the buckets of the whole cluster, whichever partitions it holds. */
import { afterEach, beforeEach, expect, it } from "vitest";
import type { FoundBuckets } from "../../../../src/node/reports/cluster-contents.js";
import { putOf, SimulatedCluster } from "../../../../src/simulator/index.js";

const SMALL = Array.from({ length: 20 }, (_, at) => `small-${10 + at}`);
const LARGE_KEYS = 400;
const TIMEOUT_MS = 500;

let cluster: SimulatedCluster;

function put(bucket: string, key: string): void {
  const operation = putOf(key, "value");
  if (operation.kind !== "put") throw new Error("that is no put");
  const address = { ...operation.address, bucket };
  cluster.begin("eu-1", { ...operation, address }, { consistency: { level: "ALL" } });
}

/** The list that is returned gets the answer. */
function ask(nodeId: string): (FoundBuckets | Error | undefined)[] {
  const told: (FoundBuckets | Error | undefined)[] = [];
  cluster.node(nodeId).api.bucketContents(TIMEOUT_MS, (error, found) => told.push(error ?? found));
  return told;
}

function foundAt(nodeId: string): FoundBuckets {
  const told = ask(nodeId);
  cluster.runFor(2 * TIMEOUT_MS);
  const [answer] = told;
  if (answer === undefined || answer instanceof Error) throw answer ?? new Error("no answer");
  return answer;
}

beforeEach(() => {
  cluster = SimulatedCluster.ready({ regions: ["eu"], nodesPerRegion: 5, replicas: 2, partitions: 32 });
  for (const bucket of SMALL) put(bucket, "k");
  for (let at = 0; at < LARGE_KEYS; at++) put("large", `k${at}`);
  cluster.runFor(1_000);
});

afterEach(() => cluster.stopAll());

it("names the buckets of which the node holds nothing, with their sizes", () => {
  for (const { member } of cluster.nodes)
    expect(foundAt(member.nodeId).contents.map(({ bucket, rows }) => [bucket, rows])).toEqual([
      ["large", LARGE_KEYS],
      ...SMALL.map((bucket) => [bucket, 1]),
    ]);
});

it("names all buckets while a member is down", () => {
  cluster.stop(cluster.node("eu-2"));
  expect(foundAt("eu-1").contents.map(({ bucket }) => bucket)).toEqual(["large", ...SMALL]);
});

it("counts the partitions of which no replica has answered", () => {
  expect(foundAt("eu-1").partitionsUnsearched).toBe(0);
  const others = cluster.nodes.slice(1);
  for (const { host } of others) host.pause();
  expect(foundAt("eu-1").partitionsUnsearched).toBe(32 - cluster.view.partitionsOf(1).length);
  for (const { host } of others) host.resume();
});

it("asks another region for the partitions that its own cannot search", () => {
  cluster.stopAll();
  cluster = SimulatedCluster.ready({ regions: ["eu", "us"], nodesPerRegion: 2, replicas: 1, partitions: 32 });
  for (const bucket of SMALL) put(bucket, "k");
  cluster.runFor(1_000);
  cluster.stop(cluster.node("eu-2"));
  const { contents, partitionsUnsearched } = foundAt("eu-1");
  expect([contents.map(({ bucket }) => bucket), partitionsUnsearched]).toEqual([SMALL, 0]);
});

it("answers if the node stops while it waits for the others", () => {
  const told = ask("eu-1");
  cluster.stop(cluster.node("eu-1"));
  cluster.runFor(2 * TIMEOUT_MS);
  expect(told).toHaveLength(1);
});

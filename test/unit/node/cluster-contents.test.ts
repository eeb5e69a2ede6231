/** Each node lists the buckets of the whole cluster, whichever partitions it holds. */
import { afterEach, beforeEach, expect, it } from "vitest";
import type { BucketContents } from "../../../src/node/bucket-contents.js";
import { putOf, SimulatedCluster } from "../../../src/simulator/index.js";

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
function ask(nodeId: string): (readonly BucketContents[] | Error)[] {
  const told: (readonly BucketContents[] | Error)[] = [];
  cluster.node(nodeId).api.bucketContents(TIMEOUT_MS, (error, contents) => told.push(error ?? contents));
  return told;
}

function contentsAt(nodeId: string): readonly BucketContents[] {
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
    expect(contentsAt(member.nodeId).map(({ bucket, rows }) => [bucket, rows])).toEqual([
      ["large", LARGE_KEYS],
      ...SMALL.map((bucket) => [bucket, 1]),
    ]);
});

it("names all buckets while a member is down", () => {
  cluster.stop(cluster.node("eu-2"));
  expect(contentsAt("eu-1").map(({ bucket }) => bucket)).toEqual(["large", ...SMALL]);
});

it("answers if the node stops while it waits for the others", () => {
  const told = ask("eu-1");
  cluster.stop(cluster.node("eu-1"));
  cluster.runFor(2 * TIMEOUT_MS);
  expect(told).toHaveLength(1);
});

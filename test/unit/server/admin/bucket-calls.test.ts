/** What the admin service says of buckets, with a node of a simulated cluster behind it. */
import { expect, it, vi } from "vitest";
import { DataType } from "../../../../src/crdt/index.js";
import type { NodeApi } from "../../../../src/node/index.js";
import { bucketCalls } from "../../../../src/server/admin/bucket-calls.js";
import type { Caller } from "../../../../src/server/requests/caller.js";
import { SimulatedCluster } from "../../../../src/simulator/index.js";

const ANYBODY = { user: undefined } as Caller;

function callsAt(cluster: SimulatedCluster, nodeId: string): ReturnType<typeof bucketCalls> {
  return bucketCalls({ audit: { changed: vi.fn() }, node: { present: cluster.node(nodeId).api } });
}

function answerOf(cluster: SimulatedCluster, ask: (answer: (result: object) => void) => void): unknown {
  const answers: object[] = [];
  ask((result) => answers.push(result));
  cluster.waitUntil("an answer", () => answers.length > 0);
  return answers[0];
}

it("lists the settings that a node applies, also while it has not heard the others since its start", () => {
  const cluster = SimulatedCluster.ready();
  const settings = { ttl: "1000" };
  answerOf(cluster, (answer) =>
    callsAt(cluster, "us-1").AlterBucket({ bucket: "b", settings }, 5_000, answer, ANYBODY),
  );
  const node = cluster.node("us-1");
  cluster.stop(node);
  cluster.isolate("us-1");
  cluster.start(node);
  cluster.runFor(5_000);
  expect(node.api.access).toBeUndefined();
  const listed = answerOf(cluster, (answer) =>
    callsAt(cluster, "us-1").ListBuckets({}, 5_000, answer, ANYBODY),
  );
  expect(listed).toMatchObject({ buckets: [{ name: "b", settings }] });
  cluster.stopAll();
});

it.each([
  ["bucket", { bucket: "b/c", settings: {} }, /^bucket: /],
  ["settings", { bucket: "b", settings: { siblings: "0" } }, /^settings: siblings cannot be 0/],
  ["settings", { bucket: "b", settings: { colour: "red" } }, /^settings: .*colour/],
])("names the field %s when it refuses %j", (field, request, message) => {
  const cluster = SimulatedCluster.ready();
  expect(
    answerOf(cluster, (answer) => callsAt(cluster, "us-1").AlterBucket(request, 5_000, answer, ANYBODY)),
  ).toMatchObject({ reason: "BAD_REQUEST", message: expect.stringMatching(message), metadata: { field } });
  cluster.stopAll();
});

it("groups the types of each bucket without a pass over all contents for each name", () => {
  let looks = 0;
  const size = { rows: 1, bytes: 2, isEstimated: false };
  const contents = [DataType.register, DataType.multi].flatMap((type) =>
    Array.from({ length: 100 }, (_, at) => ({
      ...size,
      type,
      get bucket() {
        looks++;
        return `b${at}`;
      },
    })),
  );
  const present: Pick<NodeApi, "bucketContents" | "bucketSettings"> = {
    bucketContents: (_timeoutMs, done) => done(undefined, { contents, partitionsUnsearched: 0 }),
    bucketSettings: () => new Map([["a", { ttl: "1000" }]]),
  };
  const answer = vi.fn();
  const calls = bucketCalls({ audit: { changed: vi.fn() }, node: { present: present as NodeApi } });
  calls.ListBuckets({}, 5_000, answer, ANYBODY);
  expect(answer.mock.lastCall?.[0].buckets.slice(0, 2)).toEqual([
    { name: "a", contents: [], settings: { ttl: "1000" } },
    {
      name: "b0",
      contents: [DataType.register, DataType.multi].map((type) => ({ ...size, type })),
      settings: {},
    },
  ]);
  expect(looks).toBeLessThan(5 * contents.length);
});

/** What the admin service says of buckets, with a node of a simulated cluster behind it. */
import { expect, it, vi } from "vitest";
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

/** A change of users or settings waits at a node that has just started. It must not undo a newer one after its caller has given up. */
import { describe, expect, it, vi } from "vitest";
import { accessCalls } from "../../src/server/admin/access-calls.js";
import { bucketCalls } from "../../src/server/admin/bucket-calls.js";
import { trustedCaller } from "../../src/server/requests/caller.js";
import { SimulatedCluster } from "../../src/simulator/index.js";

const ANYBODY = trustedCaller(undefined);
const TIMEOUT_MS = 5_000;

type Calls = ReturnType<typeof accessCalls> & ReturnType<typeof bucketCalls>;
type Ask = (calls: Calls, answer: (result: object) => void) => void;

function begin(cluster: SimulatedCluster, nodeId: string, ask: Ask): object[] {
  const parts = { audit: { changed: vi.fn() }, node: { present: cluster.node(nodeId).api } };
  const answers: object[] = [];
  const calls = { ...accessCalls({ ...parts, isSignInRequired: false }), ...bucketCalls(parts) };
  ask(calls, (result) => answers.push(result));
  return answers;
}

function adding(name: string): Ask {
  return (calls, answer) => calls.AddUser({ name, password: "" }, TIMEOUT_MS, answer, ANYBODY);
}

function setting(ttl: string): Ask {
  return (calls, answer) =>
    calls.AlterBucket({ bucket: "b", settings: { ttl } }, TIMEOUT_MS, answer, ANYBODY);
}

/** Its node us-1 has just started, and still compares its clock. */
function restarted(): SimulatedCluster {
  const cluster = SimulatedCluster.ready();
  begin(cluster, "eu-1", adding("ann"));
  cluster.runFor(3_000);
  const node = cluster.node("us-1");
  cluster.stop(node);
  cluster.start(node);
  cluster.runFor(100);
  expect(node.api.isComparingClocks).toBe(true);
  return cluster;
}

describe("a change that waits for the clocks", () => {
  it("is made if the wait ends in time", () => {
    const cluster = restarted();
    const answers = begin(cluster, "us-1", setting("1000"));
    cluster.runFor(TIMEOUT_MS);
    expect(answers).toEqual([{ nodesLacking: [] }]);
    cluster.stopAll();
  });

  it("is not made after a pause of the process beyond its deadline", () => {
    const cluster = restarted();
    const late = [setting("1000"), adding("bob")].map((ask) => begin(cluster, "us-1", ask));
    const { host } = cluster.node("us-1");
    host.pause();
    cluster.runFor(10_000);
    begin(cluster, "eu-1", setting("never"));
    cluster.runFor(10_000);
    host.resume();
    cluster.runFor(10_000);
    for (const { api } of cluster.nodes)
      expect([api.bucketSettings().get("b"), api.access?.user("bob")]).toEqual([{ ttl: "never" }, undefined]);
    expect(late.flat()).toMatchObject([{ reason: "DEADLINE_PASSED" }, { reason: "DEADLINE_PASSED" }]);
    cluster.stopAll();
  });
});

/** Who asks again under the same request id, much later, and after restarts. */
import { describe, expect, it } from "vitest";
import { putOf, SimulatedCluster } from "../../src/simulator/index.js";

const first = { type: "multi", requestId: "ab".repeat(16) } as const;
const again = { ...first, isRetry: true } as const;

describe("a removal that had nothing to remove", () => {
  it.each(["eu-1", "us-1"])(
    "removes nothing that came since, after a restart: asked again at %s",
    (nodeId) => {
      const cluster = SimulatedCluster.ready();
      expect(cluster.delete("eu-1", "k", first).kind).toBe("written");
      cluster.put("us-1", "k", "since", { type: "multi" });
      cluster.kill(cluster.node("eu-1"), true);
      cluster.start(cluster.node("eu-1"));
      cluster.converge();
      expect(cluster.delete(nodeId, "k", again).kind).toBe("written");
      cluster.converge();
      expect(cluster.nodes.map(({ member }) => cluster.held(member.nodeId, "k", "multi"))).toEqual(
        cluster.nodes.map(() => ["since"]),
      );
    },
  );
});

describe("a put whose condition did not hold when it was asked again", () => {
  it.each([
    { nodeId: "eu-1", restarts: false },
    { nodeId: "us-1", restarts: false },
    { nodeId: "eu-1", restarts: true },
    { nodeId: "us-1", restarts: true },
  ])(
    "is not applied by a first attempt that arrives late: at $nodeId, after a restart: $restarts",
    ({ nodeId, restarts }) => {
      const cluster = SimulatedCluster.ready({ partitions: 1 });
      cluster.put("eu-1", "k", "ada");
      const put = { ...putOf("k", "bob"), condition: "absent" } as const;
      const retry = cluster.execute(cluster.node("eu-1"), put, { requestId: first.requestId, isRetry: true });
      expect(retry).toMatchObject({ reason: "CONDITION_FAILED" });
      if (restarts) {
        cluster.kill(cluster.node(nodeId), true);
        cluster.start(cluster.node(nodeId));
        cluster.converge();
      }
      cluster.delete("eu-1", "k");
      cluster.converge();
      const late = cluster.execute(cluster.node(nodeId), put, { requestId: first.requestId });
      expect(late).toMatchObject({ reason: "MAYBE_APPLIED" });
      expect(cluster.held("eu-1", "k")).toEqual([]);
      // Asked again, it may be applied: nobody was told that it was.
      const again = cluster.execute(cluster.node("eu-1"), put, { requestId: first.requestId, isRetry: true });
      expect(again).toMatchObject({ kind: "written" });
      cluster.stopAll();
    },
  );
});

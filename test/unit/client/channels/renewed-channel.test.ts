import { describe, expect, it, vi } from "vitest";
import { FakeCluster } from "../fake-cluster.js";

const PATIENT = { timeout: 20_000, interval: 5 };

describe("a connection that refuses new streams", () => {
  it.each([true, false])("is replaced, and no call fails, with pipelining %s", async (pipelining) => {
    const cluster = await FakeCluster.start({ eu: 1 });
    const node = cluster.node("eu-1");
    const bucket = (await cluster.connect({ pipelining })).register("b");
    await bucket.keys().next();
    node.exhaustConnections();
    await Promise.all([bucket.put("k", 1), bucket.get("k"), bucket.keys({ prefix: "none" }).next()]);
    // The refusal of a gRPC call does not prove that it was unread. A pipeline sends nothing before the node has greeted.
    expect(node.requests("put")).toMatchObject([{ isRetry: !pipelining }]);
  });

  it.each(["its last call", "the client"])("serves its open streams, and ends with %s", async (ending) => {
    const cluster = await FakeCluster.start({ eu: 1 });
    const node = cluster.node("eu-1");
    const db = await cluster.connect({ pipelining: false });
    node.watches = [{ replies: [{ resumeToken: Buffer.from("t") }] }];
    await using watch = db.register("b").watch();
    await watch.ready();
    await vi.waitFor(() => expect(node.connections).toHaveLength(1), PATIENT);
    const [former] = node.connections;
    node.exhaustConnections();
    await db.register("b").get("k");
    expect([former?.closed, node.connections.length, node.watchesCancelled]).toEqual([false, 2, 0]);
    await (ending === "the client" ? db.close() : watch.return());
    await vi.waitFor(() => expect(node.connections).toHaveLength(ending === "the client" ? 0 : 1), PATIENT);
    expect(node.connections).not.toContain(former);
  });
});

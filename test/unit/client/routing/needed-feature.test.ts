import { describe, expect, it, onTestFinished, vi } from "vitest";
import { QuorumOutages } from "../../../../src/client/routing/quorum-outages.js";
import { encodeWatch } from "../../../../src/codec/index.js";
import { FakeCluster } from "../fake-cluster.js";
import type { FakeNode } from "../fake-node.js";

const IN_ORDER = { order: true } as const;
const LACKS_ORDER = { code: "UNIMPLEMENTED", maybeApplied: false, metadata: { feature: "order" } };

/** The bucket's key is held by eu-1, eu-2 and both nodes of us. */
async function start(versions: Readonly<Record<string, FakeNode["version"]>> = {}, pipelining = true) {
  const cluster = await FakeCluster.start({ eu: 3, us: 2 });
  for (const [nodeId, version] of Object.entries(versions)) cluster.node(nodeId).version = version;
  const db = await cluster.connect({ pipelining, balancing: "layout" });
  cluster.forgetReceived();
  const [bucket, key] = [db.register<string>("b"), cluster.keyAt("eu-1", "b")];
  /** Puts the key, and tells which nodes got that put. */
  const receiversOfPut = async (options: { readonly order?: boolean }): Promise<string[]> => {
    cluster.forgetReceived();
    await bucket.put(key, "v", options);
    return cluster.receivers("put");
  };
  return { bucket, cluster, db, key, receiversOfPut };
}

function methodsAt(node: FakeNode): string[] {
  return node.received.map(({ method }) => method);
}

describe("a write in order", () => {
  it("asks its node once for its level, and other calls never do", async () => {
    const { bucket, cluster, key } = await start();
    await bucket.put(key, "a");
    await bucket.get(key);
    await bucket.put(key, "b", IN_ORDER);
    await bucket.put(key, "c", IN_ORDER);
    expect(methodsAt(cluster.node("eu-1"))).toEqual(["put", "get", "getLayout", "put", "put"]);
  });

  it.each([true, false])(
    "goes to a node that knows it and tells no level (pipelining: %s)",
    async (pipelining) => {
      const { receiversOfPut } = await start({ "eu-1": "untold" }, pipelining);
      expect(await receiversOfPut(IN_ORDER)).toEqual(["eu-1"]);
    },
  );

  it("passes over a replica of the first release, which goes on to serve other writes", async () => {
    const { bucket, cluster, key, receiversOfPut } = await start({ "eu-1": "first release" });
    await bucket.put(key, "a", IN_ORDER);
    // They are more than the budget of retries would allow.
    await Promise.all(Array.from({ length: 300 }, () => bucket.put(key, "a", IN_ORDER)));
    expect(cluster.receivers("put")).toEqual(["eu-2"]);
    expect(cluster.node("eu-2").requests("put")).not.toContainEqual(
      expect.objectContaining({ isRetry: true }),
    );
    expect(await receiversOfPut({})).toEqual(["eu-1"]);
    expect(await receiversOfPut({ order: false })).toEqual(["eu-1"]);
  });

  it("in a batch does not count as served if the reply has only refusals", async () => {
    const { cluster, db, key } = await start();
    const answered = vi.spyOn(QuorumOutages.prototype, "answered");
    onTestFinished(() => answered.mockRestore());
    for (const node of cluster.nodes)
      node.itemErrors.set(key, { code: 14, reason: "ERROR_REASON_QUORUM_UNAVAILABLE" });
    const results = await db.batch((to) => [to.register("b").put(key, "a")], IN_ORDER);
    expect(results).toMatchObject([{ error: { reason: "QUORUM_UNAVAILABLE" } }]);
    expect(answered).not.toHaveBeenCalled();
  });

  it("fails unsent if no replica at home knows it, although other nodes do", async () => {
    const { bucket, cluster, db, key } = await start({ "eu-1": "first release", "eu-2": "first release" });
    await expect(bucket.put(key, "a", IN_ORDER)).rejects.toMatchObject({
      ...LACKS_ORDER,
      message: expect.stringMatching(/node eu-2 at .* would ignore `order`.*upgrade all nodes first/),
    });
    await expect(bucket.delete(key, IN_ORDER)).rejects.toMatchObject(LACKS_ORDER);
    const atomic = db.atomic((to) => [to.register("b").put(key, "a")], IN_ORDER);
    await expect(atomic).rejects.toMatchObject(LACKS_ORDER);
    expect(["put", "delete", "batchWrite"].flatMap((method) => cluster.receivers(method))).toEqual([]);
  });

  it("reports that the replica which knows it is away, so that the caller tries again", async () => {
    const { bucket, cluster, key } = await start({ "eu-2": "first release" });
    cluster.node("eu-1").kill();
    await expect(bucket.put(key, "a", IN_ORDER)).rejects.toMatchObject({
      code: "UNAVAILABLE",
      maybeApplied: false,
    });
  });

  it("fails over to another region as any write does", async () => {
    const { bucket, cluster, key } = await start();
    for (const node of cluster.inRegion("eu")) node.kill();
    expect(await bucket.put(key, "a", IN_ORDER)).toMatchObject({ region: "us" });
  });

  it("is no retry after a node that did not tell its level in time", async () => {
    const { bucket, cluster, key } = await start();
    cluster.node("eu-1").behaviour = { does: "keep-silent" };
    await bucket.put(key, "a", { ...IN_ORDER, timeoutMs: 4_500 });
    expect(methodsAt(cluster.node("eu-1"))).not.toContain("put");
    expect(cluster.node("eu-2").requests("put")).toMatchObject([{ isRetry: false }]);
  });

  it("is not in doubt if the connection breaks under the question", async () => {
    const { bucket, cluster, key } = await start({ "eu-1": "untold" }, false);
    cluster.node("eu-1").behaviour = { does: "break" };
    await bucket.put(key, "a", IN_ORDER);
    expect(methodsAt(cluster.node("eu-1"))).toEqual(["getLayout", "get"]);
    expect(cluster.node("eu-2").requests("put")).toMatchObject([{ isRetry: false }]);
  });

  it("asks again after a node has restarted, which may have gone back", async () => {
    const { cluster, receiversOfPut } = await start();
    const node = cluster.node("eu-1");
    expect(await receiversOfPut(IN_ORDER)).toEqual(["eu-1"]);
    node.kill();
    node.version = "first release";
    await node.start();
    await vi.waitFor(async () => expect(await receiversOfPut({})).toEqual(["eu-1"]), 20_000);
    expect(await receiversOfPut(IN_ORDER)).toEqual(["eu-2"]);
  });
});

describe("a watch of a share", () => {
  const share = { index: 0, count: 2 };
  const resumeToken = Buffer.concat([encodeWatch(new Map()), Buffer.alloc(4)]);

  it("follows and scans at a replica that knows shares", async () => {
    const { bucket, cluster } = await start({ "eu-1": "first release" });
    for (const node of cluster.nodes) node.watches = [{ replies: [{ resumeToken }] }];
    await bucket.put("k", "there");
    await using feed = bucket.watch({ share, withExisting: true });
    await feed.next();
    expect([cluster.receivers("watch"), cluster.receivers("scan")]).toEqual([["eu-2"], ["eu-2"]]);
  });

  it("fails if there is none", async () => {
    const { bucket, cluster } = await start({ "eu-1": "first release", "eu-2": "first release" });
    await using feed = bucket.watch({ share });
    await expect(feed.ready()).rejects.toMatchObject({
      code: "UNIMPLEMENTED",
      metadata: { feature: "share" },
    });
    expect(cluster.receivers("watch")).toEqual([]);
  });
});

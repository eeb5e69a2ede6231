import { once } from "node:events";
import { credentials } from "@grpc/grpc-js";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { channelOptions, openKvStub } from "../../../../src/client/channels/channel.js";
import { RenewedChannel } from "../../../../src/client/channels/renewed-channel.js";
import { KvServiceClient } from "../../../../src/wire/index.js";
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

it("replaces a connection before its stream ids run out, and no call fails", async () => {
  const node = (await FakeCluster.start({ eu: 1 })).node("eu-1");
  const stub = new KvServiceClient(node.address, credentials.createInsecure(), {
    ...channelOptions(undefined),
    channelFactoryOverride: (...how) => new RenewedChannel(...how, 6),
  });
  onTestFinished(() => stub.close());
  const get = () => new Promise((resolve) => stub.batchGet({ addresses: [] }, resolve));
  const seen = new Set<unknown>();
  for (let round = 0; round < 7; round++) {
    expect(await Promise.all([get(), get(), get()])).toEqual([null, null, null]);
    for (const connection of node.connections) seen.add(connection);
  }
  expect(seen.size).toBe(4);
  await vi.waitFor(() => expect(node.connections).toHaveLength(1), PATIENT);
});

describe("a connection on which many calls are cancelled", () => {
  /** A node with one open watch, whose connection must not break. */
  async function watchedNode() {
    const node = (await FakeCluster.start({ eu: 1 })).node("eu-1");
    const stub = openKvStub(node.address, credentials.createInsecure());
    onTestFinished(() => stub.close());
    const watch = async () => {
      node.watches = [{ replies: [{ resumeToken: Buffer.from("t") }] }];
      const stream = stub.watch({}).on("error", () => undefined);
      await once(stream, "data");
      return stream;
    };
    const ends: string[] = [];
    const keep = async () => (await watch()).on("status", ({ details }) => ends.push(details));
    const cancel = async (count: number) => {
      for (let done = 0; done < count; done++) (await watch()).cancel();
    };
    await keep();
    return { node, ends, keep, cancel };
  }

  it("is left before the node closes it with all its calls", async () => {
    const { cancel, ends } = await watchedNode();
    await cancel(1_500);
    expect(ends).toEqual([]);
  });

  it("is taken again after a rest, so that long calls do not keep ever more connections open", async () => {
    vi.useFakeTimers({ toFake: ["performance"] });
    onTestFinished(() => void vi.useRealTimers());
    const { cancel, keep, node } = await watchedNode();
    for (let round = 0; round < 3; round++) {
      await cancel(260);
      await keep();
      vi.advanceTimersByTime(10_000);
    }
    expect(node.connections).toHaveLength(2);
  });
});

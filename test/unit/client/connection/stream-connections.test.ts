import { EventEmitter } from "node:events";
import { Metadata, status } from "@grpc/grpc-js";
import { expect, it, vi } from "vitest";
import type { KvStub } from "../../../../src/client/channels/channel.js";
import { StreamConnections } from "../../../../src/client/connection/stream-connections.js";
import { FakeCluster } from "../fake-cluster.js";

class FakeConnection {
  readonly watches: EventEmitter[] = [];
  readonly close = vi.fn();

  watch(): EventEmitter {
    const stream = new EventEmitter();
    this.watches.push(stream);
    return stream;
  }
}

it("share the connection of the other calls up to a number, and others get one that closes with its last watch", async () => {
  const opened: FakeConnection[] = [];
  const open = (): KvStub => {
    const connection = new FakeConnection();
    opened.push(connection);
    return connection as unknown as KvStub;
  };
  const watches = new StreamConnections(open(), open);
  const begin = (): void => {
    watches.watch({} as Parameters<typeof watches.watch>[0], new Metadata(), {});
  };
  const counts = (): number[] => opened.map((each) => each.watches.length);
  for (let count = 0; count < 251; count++) begin();
  expect(counts()).toEqual([250, 1]);
  opened[0]?.watches[0]?.emit("status");
  begin();
  expect(counts()).toEqual([251, 1]);
  opened[1]?.watches[0]?.emit("status");
  begin();
  begin();
  expect(counts()).toEqual([251, 1, 2]);
  watches.close();
  await vi.waitFor(() => expect(opened.map(({ close }) => close.mock.calls.length)).toEqual([0, 1, 1]));
});

it.each([true, false])(
  "the rows of subscriptions are read over another connection once too many pages wait on the first, with pipelining %s",
  async (pipelining) => {
    const cluster = await FakeCluster.start({ eu: 1 });
    const node = cluster.node("eu-1");
    const db = await cluster.connect({ pipelining });
    node.crowdedPeer = "next";
    await expect(db.subscriptions()).rejects.toMatchObject({ reason: "OVERLOADED" });
    expect(await db.subscriptions()).toEqual([]);
    await expect(db.register("b").scan().next()).rejects.toMatchObject({ reason: "OVERLOADED" });

    // A node may also refuse the other connection, because its user has too many.
    node.crowdedPeer = "next";
    await expect(db.subscriptions()).rejects.toMatchObject({ reason: "OVERLOADED" });
    expect(await db.subscriptions()).toEqual([]);
    await db.close();
    await vi.waitFor(() => expect(node.connections).toEqual([]), { timeout: 10_000 });
  },
);

it.each([true, false])(
  "a scan that was refused is repeated over a connection that no subscription uses, with pipelining %s",
  async (pipelining) => {
    const cluster = await FakeCluster.start({ eu: 1 });
    const node = cluster.node("eu-1");
    const db = await cluster.connect({ pipelining });
    const bucket = db.register("b");
    await bucket.put("k", 1);
    node.crowdedPeer = "next";
    await expect(bucket.scan().next()).rejects.toMatchObject({ reason: "OVERLOADED" });
    expect((await bucket.scan().next()).value?.key).toBe("k");
    await expect(db.subscriptions()).rejects.toMatchObject({ reason: "OVERLOADED" });

    // The scans of the program may fill their own connection, too.
    node.crowdedPeer = "next";
    await expect(bucket.scan().next()).rejects.toMatchObject({ reason: "OVERLOADED" });
    expect(await db.subscriptions()).toEqual([]);
    await db.close();
    await vi.waitFor(() => expect(node.connections).toEqual([]), { timeout: 10_000 });
  },
);

it("the existing values of a share stay on the first connection, where they hold up no scan of the program", () => {
  const scan = vi.fn(() => new EventEmitter());
  const open = vi.fn();
  const watches = new StreamConnections({ scan } as unknown as KvStub, open);
  const request = { bucket: "b", share: { index: 0, count: 16 } };
  watches.scan(request, new Metadata(), {}).emit("status", { code: status.RESOURCE_EXHAUSTED });
  watches.scan(request, new Metadata(), {});
  expect([scan.mock.calls.length, open.mock.calls.length]).toEqual([2, 0]);
});

it("scans stay on the first connection after a refusal that another one cannot help, and return to it after any refusal", () => {
  const first = vi.fn(() => new EventEmitter());
  const spare = vi.fn(() => new EventEmitter());
  const stubOf = (scan: unknown): KvStub => ({ scan }) as KvStub;
  const connections = new StreamConnections(stubOf(first), () => stubOf(spare));
  const refuse = (details: string): number[] => {
    connections
      .scan({ bucket: "b" }, new Metadata(), {})
      .emit("status", { code: status.RESOURCE_EXHAUSTED, details });
    return [first.mock.calls.length, spare.mock.calls.length];
  };
  expect(refuse("this user has too many calls and streams open at this node")).toEqual([1, 0]);
  expect(refuse("this user has calls open over too many connections to this node")).toEqual([2, 0]);
  expect(refuse("too many replies wait for this client to read them")).toEqual([3, 0]);
  expect(refuse("this user has calls open over too many connections to this node")).toEqual([3, 1]);
  expect(refuse("this user has too many calls and streams open at this node")).toEqual([4, 1]);
});

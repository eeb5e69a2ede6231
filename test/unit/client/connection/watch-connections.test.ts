import { EventEmitter } from "node:events";
import { Metadata } from "@grpc/grpc-js";
import { expect, it, vi } from "vitest";
import type { KvStub } from "../../../../src/client/channels/channel.js";
import { WatchConnections } from "../../../../src/client/connection/watch-connections.js";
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
  const watches = new WatchConnections(open(), open);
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

/** A node that has heard of a later layout must not count answers by its old replica sets. */
import { describe, expect, it } from "vitest";
import type { Failure, PartitionReadHandle } from "../../src/replication/index.js";
import { getOf, putOf } from "../../src/simulator/index.js";
import { ALL, shown, write } from "./lasting.js";
import { apply, move, moveAndWait } from "./moving.js";
import { wired } from "./wiring.js";

const QUORUM = { consistency: { level: "QUORUM" } } as const;

function begin(options: Parameters<typeof wired>[0]) {
  const wiring = wired(options);
  wiring.cluster.put("eu-2", "k", "old", { consistency: ALL });
  wiring.cluster.runFor(5_000);
  return wiring;
}

describe("a doubt does not end", () => {
  const waiting = ["us-1", "us-2", "us-3", "ap-1", "ap-2", "ap-3"];
  const shape = { seed: 1, regions: ["eu", "us", "ap"], nodesPerRegion: 3, waiting };
  const capacities = Object.fromEntries(waiting.map((each) => [each, 1]));

  /** A node acknowledges a delete and loses its disk. It then meets eu-3 first, whose layout is outdated. */
  function expectDeleteToHold({ cluster, connect, split }: ReturnType<typeof begin>, id: string): void {
    const node = cluster.node(id);
    const writers = ["us-1", "us-2", "us-3", "ap-1"];
    split([id, ...writers]);
    cluster.runFor(10_000);
    expect(cluster.delete("us-1", "k", QUORUM).kind).toBe("written");
    cluster.stop(node);
    cluster.wipe(node);
    cluster.isolate(id);
    connect(id, "eu-3");
    cluster.start(node);
    cluster.runFor(10_000);
    connect(id, "eu-2");
    cluster.runFor(10_000);
    cluster.healAll();
    split(writers);
    cluster.runFor(20_000);
    expect(cluster.values("eu-2", "k", QUORUM)).not.toEqual(["old"]);
  }

  it("by the old replica set", () => {
    const stage = begin(shape);
    const { cluster } = stage;
    cluster.isolate("eu-3");
    cluster.runFor(10_000);
    moveAndWait(cluster, "eu-2", capacities);
    cluster.runFor(10_000);
    expectDeleteToHold(stage, "eu-1");
  });

  it("by the step `copy` of a move that is over", () => {
    const stage = begin(shape);
    const { cluster } = stage;
    move(cluster, "eu-3", capacities);
    cluster.runFor(20);
    cluster.isolate("eu-3");
    cluster.runFor(30_000);
    expect(cluster.node("eu-3").api.layout.moves).toMatchObject([{ step: "copy" }]);
    expect(cluster.node("ap-2").api.layout.moves).toBeUndefined();
    expectDeleteToHold(stage, "ap-2");
  });
});

it.each(["was forgotten", "went with its disk"])(
  "a backup does not count a peer whose later layout %s",
  (fate) => {
    const shape = { regions: ["eu", "us"], nodesPerRegion: 4, waiting: ["eu-4", "us-4"] };
    const { clog, cluster, connect, split, untilSent } = begin({ seed: 1, ...shape });
    split(["eu-1", "us-1"]);
    cluster.runFor(15_000);
    moveAndWait(cluster, "eu-2", { "eu-1": 0, "eu-4": 1 });
    cluster.runFor(5_000);
    cluster.isolate("eu-2");
    cluster.runFor(10_000);
    expect(cluster.put("eu-3", "k", "new").kind).toBe("written");

    const { api, host } = cluster.node("eu-1");
    host.disk.slowFactor = fate === "was forgotten" ? 200 : 3_000;
    connect("eu-1", "eu-2");
    untilSent("eu-2 eu-1 layout");
    let read: PartitionReadHandle | Failure | undefined;
    api.readPartition(
      { partition: 0, since: undefined, bucket: undefined, prefix: Buffer.alloc(0) },
      (begun) => {
        read = begun;
      },
    );
    cluster.runFor(10);
    const peer = cluster.node("eu-2");
    cluster.kill(peer);
    if (fate === "went with its disk") {
      clog("eu-1", "us-1", 1_500);
      cluster.wipe(peer);
      cluster.start(peer);
    }
    cluster.waitUntil("the backup is answered", () => read !== undefined);
    host.disk.slowFactor = 1;
    expect(read).toMatchObject({ kind: "failed", reason: "NOT_READY" });
  },
);

it("a counter is not reclaimed by a survey of the old replica set", () => {
  const waiting = ["ap-1", "ap-2", "ap-3"];
  const { cluster, connect, drop, split, untilSent, delay } = begin({
    seed: 1,
    regions: ["eu", "us", "ap"],
    nodesPerRegion: 4,
    waiting: [...waiting, "eu-4", "us-4", "ap-4"],
  });
  cluster.execute(cluster.node("eu-2"), write("counter", "", 60_000), { consistency: ALL });
  // With a third clock in sight, eu-1 goes on reclaiming.
  split(["eu-1", "us-1", "eu-4"]);
  cluster.runFor(10_000);
  moveAndWait(cluster, "eu-2", { "ap-1": 1, "ap-2": 1, "ap-3": 1 });
  cluster.runFor(5_000);
  split(waiting);
  cluster.execute(cluster.node("ap-1"), write("counter", "", 900_000));
  expect(shown(cluster, "ap-1", "counter")).toBe("2");
  cluster.runFor(150_000);
  const peers = ["eu-2", "eu-3", "us-2", "us-3"];
  const { disk } = cluster.node("eu-1").host;
  disk.slowFactor = 10_000;
  delay("eu-1", "us-1", 250);
  for (const peer of peers) connect("eu-1", peer);
  untilSent(...peers.map((peer) => `${peer} eu-1 changes-reply`));
  cluster.runFor(100);
  for (const peer of peers) drop("eu-1", peer);
  cluster.runFor(45);
  for (const peer of peers) cluster.cut("eu-1", peer);
  cluster.runFor(1_000);
  disk.slowFactor = 1;
  for (const peer of peers) connect("eu-1", peer);
  cluster.runFor(90_000);
  cluster.healAll();
  cluster.runFor(30_000);
  expect(shown(cluster, "ap-1", "counter", ALL)).toBe("2");
});

it.each([getOf("k"), putOf("k", "new")])(
  "a $kind waits for the layout without a member that has left",
  (operation) => {
    const { cluster, until, untilSent, untilStep } = begin({
      regions: ["eu"],
      nodesPerRegion: 5,
      waiting: ["eu-4", "eu-5"],
    });
    const slow = cluster.node("eu-2");
    apply(cluster, "eu-1", { capacities: new Map([["eu-4", 1]]), leaving: ["eu-3"] });
    untilStep("eu-2", "both");
    untilSent("eu-1 eu-2 vote-request");
    slow.host.disk.slowFactor = 1_500;
    until("eu-3 is missed", () => slow.api.status().peers.some(({ isAlive }) => !isAlive));
    expect(slow.api.layout.moves).toMatchObject([{ step: "both" }]);
    const pending = cluster.begin("eu-2", operation, { consistency: ALL, timeoutMs: 10_000 });
    slow.host.disk.slowFactor = 1;
    expect(cluster.waitFor(pending).kind).not.toBe("failed");
  },
);

it("a write does not count a peer that had a later layout and comes back emptied", () => {
  const added = ["us-1", "us-2", "us-3", "ap-1", "ap-2", "ap-3"];
  const { cluster, connect, delay, split, untilSent } = begin({
    seed: 1,
    regions: ["eu", "us", "ap"],
    nodesPerRegion: 3,
    waiting: added,
  });
  move(cluster, "eu-1", Object.fromEntries(added.map((each) => [each, 1])));
  cluster.runFor(20);
  cluster.isolate("eu-1");
  cluster.runFor(60_000);
  const [slow, peer] = [cluster.node("eu-1"), cluster.node("eu-2")];
  expect(peer.api.layout.moves).toBeUndefined();

  // The write reaches both disks. The disk of eu-1 then stands still with the later layout.
  split(["eu-1", "eu-2"]);
  delay("eu-1", "eu-2", 50);
  connect("eu-1", "eu-2");
  untilSent("eu-1 eu-2 view");
  const pending = cluster.begin("eu-1", write("counter", ""), { ...QUORUM, timeoutMs: 10_000 });
  cluster.runFor(25);
  slow.host.disk.slowFactor = 10_000;
  cluster.runFor(100);
  cluster.kill(peer);
  cluster.wipe(peer);
  cluster.start(peer);
  const outcome = cluster.waitFor(pending);
  slow.host.disk.slowFactor = 1;
  expect(shown(cluster, "us-1", "counter", QUORUM.consistency)).toBe("");
  expect(outcome).toMatchObject({ kind: "failed" });
});

/** A node drops an old, flushed write because others have taken it. A power cut at those must not take the write, under any `fsync` setting. */
import { expect, it } from "vitest";
import { copiesHeld } from "./inspected.js";
import { moveAndWait } from "./moving.js";
import { eu, wired } from "./wiring.js";

const ALL = { consistency: { level: "ALL" } } as const;

it("a write survives that a former replica hands over in the last step of a move", () => {
  const { cluster, split, stepAt, until, untilSent } = wired({
    regions: ["eu"],
    nodesPerRegion: 7,
    waiting: eu(4, 5, 6, 7),
    settings: { fsync: "interval", fsyncIntervalMs: 5_000 },
  });
  cluster.runFor(5_000);
  split(eu(1));
  cluster.runFor(5_000);
  expect(cluster.put("eu-1", "k", "old", { consistency: { level: "ONE" } }).kind).toBe("written");
  moveAndWait(cluster, "eu-2", { "eu-1": 0, "eu-4": 1 });
  cluster.runFor(10_000);
  cluster.healAll();
  untilSent("eu-1 eu-5 vote-request");
  const replicas = eu(2, 3, 4).map((id) => cluster.node(id));
  for (const node of replicas) cluster.kill(node, true);
  cluster.runFor(5_000);
  for (const node of replicas) cluster.start(node);
  cluster.runFor(20_000);
  until("the move has ended", () => stepAt("eu-1") === undefined);
  expect(cluster.values("eu-2", "k", ALL)).toEqual(["old"]);
});

it("a write survives that fallbacks hand home", () => {
  const { cluster, until } = wired({
    regions: ["eu"],
    nodesPerRegion: 4,
    waiting: eu(4),
    settings: { fsync: "interval" },
  });
  const homes = eu(2, 3).map((id) => cluster.node(id));
  for (const node of homes) cluster.stop(node);
  cluster.runFor(5_000);
  expect(cluster.put("eu-1", "k", "old", { isSloppy: true })).toMatchObject({ fallbackAcks: 1 });
  cluster.runFor(10_000);
  cluster.wipe(cluster.node("eu-1"));
  for (const node of homes) cluster.start(node);
  until("the copy is home", () => copiesHeld(cluster) === 0);
  for (const node of homes) cluster.kill(node, true);
  for (const id of eu(1, 2, 3)) cluster.start(cluster.node(id));
  cluster.runFor(30_000);
  expect(cluster.values("eu-2", "k", ALL)).toEqual(["old"]);
});

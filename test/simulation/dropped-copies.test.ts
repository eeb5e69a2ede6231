/** What a replica has heard or begun counts for nothing once its node has dropped the copy. */
import { expect, it } from "vitest";
import { hasAllOf } from "./inspected.js";
import { change, move, remove } from "./moving.js";
import { eu, wired } from "./wiring.js";

it("a full sync loses no rows if its source drops the partition during a slow scan", () => {
  let isAsked = false;
  const { cluster, connect, delay, until } = wired({
    regions: ["eu"],
    nodesPerRegion: 5,
    waiting: eu(4, 5),
    settings: { maxHintWindowMs: 5_000, requestIdWindowMs: 5_000, logWindowMs: 5_000 },
    onMessage: (from, _to, message) => {
      isAsked ||= from === "eu-2" && message.type === "catch-up-request" && message.rows !== undefined;
    },
  });
  cluster.put("eu-1", "k", "old");
  cluster.converge();
  cluster.isolate("eu-2");
  cluster.put("eu-1", "missed", "v");
  cluster.runFor(40_000);
  move(cluster, "eu-1", { "eu-1": 0, "eu-3": 0, "eu-4": 1, "eu-5": 1 });
  // Without eu-5, the move stays in its first step.
  cluster.isolate("eu-5");
  cluster.runFor(15_000);
  expect(hasAllOf(cluster, "eu-4", "eu-1")).toBe(true);
  delay("eu-2", "eu-4", 50);
  connect("eu-2", "eu-4");
  until("eu-2 asks for rows", () => isAsked);
  const { disk } = cluster.node("eu-4").host;
  cluster.runFor(49);
  disk.slowFactor = 2_000;
  cluster.runFor(2);
  disk.slowFactor = 1;
  expect(change(cluster, "eu-1", { kind: "abort" })).toMatchObject({ kind: "changed" });
  cluster.runFor(5_000);
  expect(cluster.values("eu-2", "k", { consistency: { level: "ONE" } })).toEqual(["old"]);
  cluster.healAll();
  cluster.converge();
  expect(cluster.held("eu-2", "missed")).toEqual(["v"]);
});

it("a replica does not take a peer for empty because it was so in the time of a former copy", () => {
  const { cluster, connect, split } = wired({ regions: ["eu"], nodesPerRegion: 5, waiting: eu(5) });
  const [lagging = "", refilled = "", dead = ""] = cluster.replicasOf("k");
  const spare = eu(1, 2, 3, 4).find((id) => !cluster.replicasOf("k").includes(id)) ?? "";
  cluster.put(lagging, "k", "old");
  cluster.converge();
  // eu-5 holds no data, and brings the layouts to both sides.
  split([refilled, spare]);
  connect("eu-5", refilled, spare);
  cluster.wipe(cluster.node(refilled));
  cluster.start(cluster.node(refilled));
  cluster.runFor(15_000);
  move(cluster, "eu-5", { [dead]: 0 });
  cluster.runFor(5_000);
  expect(change(cluster, "eu-5", { kind: "abort" })).toMatchObject({ kind: "changed" });
  cluster.runFor(1_000);
  cluster.healAll();
  cluster.runFor(60_000);
  for (const id of [refilled, dead]) cluster.cut(lagging, id);
  expect(cluster.put(refilled, "k", "new").kind).toBe("written");
  cluster.kill(cluster.node(dead));
  cluster.runFor(15_000);
  cluster.cut(refilled, spare);
  remove(cluster, "eu-5", dead);
  cluster.runFor(15_000);
  expect(cluster.get(lagging, "k")).toMatchObject({ kind: "failed" });
  cluster.healAll();
  cluster.runFor(15_000);
  expect(cluster.values(spare, "k")).toEqual(["new"]);
});

it("a partition that comes back while it is emptied is filled without delay", () => {
  const { cluster } = wired({ regions: ["eu"], nodesPerRegion: 5, waiting: eu(4, 5) });
  const plan = { "eu-2": 0, "eu-3": 0, "eu-4": 1, "eu-5": 1 };
  for (let n = 0; n < 1_000; n++) cluster.put("eu-1", `k${n}`, "v");
  cluster.converge();
  move(cluster, "eu-1", plan);
  cluster.isolate("eu-5");
  cluster.runFor(30_000);
  const { disk } = cluster.node("eu-4").host;
  disk.slowFactor = 100;
  change(cluster, "eu-1", { kind: "abort" });
  move(cluster, "eu-1", plan);
  cluster.waitUntil("eu-4 has dropped its copy", () => !hasAllOf(cluster, "eu-4", "eu-1"));
  cluster.runFor(2_000);
  disk.slowFactor = 1;
  cluster.runFor(5_000);
  expect(hasAllOf(cluster, "eu-4", "eu-1")).toBe(true);
});

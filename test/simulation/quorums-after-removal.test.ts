/** A write that a removed member has acknowledged may be left on less than a majority of the replicas. */
import { expect, it } from "vitest";
import { change, move, remove } from "./moving.js";
import { risksAt } from "./risks.js";
import { eu, wired } from "./wiring.js";

const QUORUM = { consistency: { level: "QUORUM" } } as const;

it("a new replica that has heard one of two survivors warns that its backup may lack writes", () => {
  const { cluster, untilStep } = wired({ regions: ["eu"], nodesPerRegion: 5, waiting: eu(4, 5) });
  cluster.runFor(15_000);
  cluster.isolate("eu-3");
  cluster.runFor(5_000);
  expect(cluster.put("eu-1", "k", "new", QUORUM)).not.toHaveProperty("reason");
  for (const id of eu(1, 2)) cluster.kill(cluster.node(id));
  cluster.healAll();
  cluster.runFor(10_000);
  remove(cluster, "eu-3", "eu-1");
  move(cluster, "eu-3", { "eu-4": 1 });
  untilStep("eu-4", "both");
  cluster.runFor(10_000);
  const reads: unknown[] = [];
  const plan = { partition: 0, since: undefined, bucket: undefined, prefix: Buffer.alloc(0) };
  cluster.node("eu-4").api.readPartition(plan, (read) => reads.push(read));
  cluster.waitUntil("the backup begins", () => reads.length > 0);
  expect(reads[0]).toHaveProperty("unheardRegions", ["eu"]);
});

it("after a region is given up, only `ALL` is sure to meet an earlier write at `QUORUM` (docs/consistency.md)", () => {
  const { cluster, split } = wired({ regions: ["eu", "us"], nodesPerRegion: 3 });
  const lost = ["us-1", "us-2", "us-3"];
  cluster.runFor(15_000);
  split([...lost, "eu-1"]);
  cluster.runFor(5_000);
  expect(cluster.put("us-1", "k", "new", QUORUM).kind).toBe("written");
  for (const id of lost) cluster.kill(cluster.node(id));
  cluster.runFor(10_000);
  expect(change(cluster, "eu-2", { kind: "give-up", nodeIds: lost }).kind).toBe("changed");
  cluster.runFor(10_000);
  expect(cluster.values("eu-2", "k", QUORUM)).toEqual([]);
  expect(cluster.get("eu-2", "k", { consistency: { level: "ALL" } }).kind).toBe("failed");
  expect(risksAt(cluster, "eu-2")).not.toEqual([]);
  cluster.healAll();
  cluster.waitUntil("SAFE", () => risksAt(cluster, "eu-2").length === 0);
  expect(cluster.held("eu-2", "k")).toEqual(["new"]);
});

it.each([6, 12, 18])(
  "a newcomer gets what the replica that it replaces wrote %i s into its copy",
  (seconds) => {
    const settings = { catchUpPageBytes: 2_000, catchUpBytesPerSecond: 2_000 };
    const { cluster, connect } = wired({ regions: ["eu"], nodesPerRegion: 4, settings });
    const [dead = "", holder = "", lagging = ""] = cluster.replicasOf("k");
    const [newcomer = ""] = eu(1, 2, 3, 4).filter((id) => ![dead, holder, lagging].includes(id));
    cluster.runFor(15_000);
    for (let at = 0; at < 60; at++) cluster.put(dead, `z${at}`, "x".repeat(1_000));
    cluster.put(dead, "k", "old");
    cluster.runFor(1_000);
    cluster.cut(newcomer, dead);
    cluster.isolate(lagging);
    cluster.runFor(5_000);
    move(cluster, holder, { [dead]: 0 });
    cluster.runFor(seconds * 1_000);
    for (let at = 0; at < 20; at++) cluster.put(dead, `a${at}`, "x".repeat(1_000));
    expect(cluster.put(dead, "k", "new", QUORUM)).not.toHaveProperty("reason");
    cluster.kill(cluster.node(dead));
    connect(newcomer, lagging);
    cluster.runFor(6_000);
    remove(cluster, newcomer, dead);
    cluster.waitUntil("the newcomer votes", () => !("reason" in cluster.get(lagging, "z0", QUORUM)), 120_000);
    expect(cluster.values(lagging, "k", QUORUM)).toEqual(["new"]);
  },
);

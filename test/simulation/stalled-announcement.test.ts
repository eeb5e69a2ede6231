/** A write is left only in a row that is ahead of its replica's clock, and the disk stalls before the row is announced (rule 8). */
import { expect, it } from "vitest";
import { copiesHeld } from "./inspected.js";
import { eu, wired } from "./wiring.js";

const ALL = { consistency: { level: "ALL" } } as const;
const ONE = { consistency: { level: "ONE" } } as const;

it.each(["goes on", "is killed"])(
  "a sloppy write outlasts a stalled announcement if its replica %s",
  (end) => {
    const { cluster, split, until } = wired({
      regions: ["eu"],
      nodesPerRegion: 4,
      waiting: eu(4),
      partitions: 2,
    });
    cluster.put("eu-1", "k", "old");
    cluster.converge();
    split(eu(1, 4));
    cluster.runFor(10_000);
    expect(cluster.put("eu-1", "k", "mine", { isSloppy: true })).toMatchObject({ fallbackAcks: 1 });
    cluster.wipe(cluster.node("eu-1"));
    cluster.healAll();
    const home = cluster.replicasOf("k").find((id) => id !== "eu-1") ?? "";
    cluster.cut(home, "eu-4");
    cluster.start(cluster.node("eu-1"));
    cluster.runFor(30_000);
    cluster.healAll();
    until("the copy is home", () => copiesHeld(cluster) === 0);
    // The announcement has to wait behind a batch with a write to the other partition.
    const other = [..."abcdefgh"].find((key) => cluster.partitionOf(key) !== cluster.partitionOf("k")) ?? "";
    const { disk } = cluster.node(home).host;
    disk.slowFactor = 20_000;
    cluster.put("eu-1", other, "v", ONE);
    cluster.runFor(20);
    disk.slowFactor = 1;
    cluster.runFor(15_000);
    if (end === "is killed") {
      cluster.kill(cluster.node(home));
      cluster.start(cluster.node(home));
    }
    cluster.runFor(120_000);
    expect(cluster.values("eu-1", "k", ALL)).toEqual(["mine"]);
  },
);

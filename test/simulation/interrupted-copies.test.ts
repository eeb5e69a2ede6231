/** What becomes of a replica whose copy does not end, and of the rows that it has got. */
import { describe, expect, it } from "vitest";
import { deleteOf, SimulatedCluster } from "../../src/simulator/index.js";

const VALUE = "x".repeat(4_000);
const MULTI = { type: "multi" } as const;

/** eu-1 has lost its disk, and has a third of a copy from eu-2. */
function amidCopy(): SimulatedCluster {
  const settings = { catchUpBytesPerSecond: 200_000 };
  const cluster = SimulatedCluster.ready({ regions: ["eu"], nodesPerRegion: 2, partitions: 1, settings });
  for (let i = 0; i < 400; i++) cluster.put("eu-2", `k${String(i).padStart(3, "0")}`, VALUE);
  cluster.wipe(cluster.node("eu-1"));
  cluster.start(cluster.node("eu-1"));
  cluster.waitUntil("two pages", () => cluster.counter("eu-1", "catch_up_rows") > 100);
  cluster.runFor(50);
  return cluster;
}

function isFilled(cluster: SimulatedCluster): boolean {
  return cluster.node("eu-1").api.status().state === "READY";
}

it.each([
  ["the copy still waits for it", 500],
  ["only leftovers wait", 30_000],
])("a replica loses no write of its own if its only source is removed while %s", (_when, afterMs) => {
  const cluster = amidCopy();
  cluster.kill(cluster.node("eu-2"));
  cluster.runFor(afterMs);
  cluster.node("eu-1").api.removeMember("eu-2", () => undefined);
  const acknowledged: string[] = [];
  for (let i = 0; i < 80; i++) {
    const wasReady = isFilled(cluster);
    if (cluster.put("eu-1", `w${i}`, "v", MULTI).kind !== "failed") acknowledged.push(`w${i}`);
    else expect(wasReady).toBe(false);
    cluster.runFor(100);
  }
  expect(acknowledged.length).toBeGreaterThan(0);
  expect(acknowledged.filter((key) => cluster.values("eu-1", key, MULTI).join() !== "v")).toEqual([]);
  cluster.stopAll();
});

it("a replica that has no room for leftovers is filled, although its source never lasts for a whole copy", () => {
  const cluster = amidCopy();
  cluster.node("eu-1").api.setDiskLow(true);
  for (let restarts = 0; restarts < 10 && !isFilled(cluster); restarts++) {
    cluster.kill(cluster.node("eu-2"));
    cluster.runFor(10_000);
    cluster.start(cluster.node("eu-2"));
    cluster.runFor(4_000);
  }
  expect(isFilled(cluster)).toBe(true);
  cluster.stopAll();
});

describe("leftovers bring nothing back and leave the audit nothing to find", () => {
  it.each<[string, (cluster: SimulatedCluster) => void]>([
    [
      "one of them is damaged and read",
      (cluster) => {
        const isRow = (key: Buffer): boolean => key.toString("latin1", 0, 1) === "r" && key.includes("k005");
        expect(cluster.node("eu-1").host.disk.flipBit(isRow)).toBeDefined();
        cluster.digests();
        cluster.runFor(1_000);
      },
    ],
    [
      "the record of their copy is damaged",
      (cluster) => {
        const node = cluster.node("eu-1");
        cluster.stop(node);
        expect(node.host.disk.flipBit((key) => key.includes("catch-up/"))).toBeDefined();
        cluster.start(node);
      },
    ],
  ])("if %s", (_name, damage) => {
    const cluster = amidCopy();
    cluster.cut("eu-2", "eu-1");
    cluster.runFor(60_000);
    cluster.execute(cluster.node("eu-2"), deleteOf("k001"), { consistency: { level: "ONE" } });
    damage(cluster);
    cluster.healAll();
    cluster.waitUntil("it is filled", () => isFilled(cluster));
    cluster.runFor(3_000);
    const steps: unknown[] = [];
    cluster.node("eu-1").api.repair(false, (step) => steps.push(step));
    cluster.runFor(15_000);
    expect(steps.at(-1)).toMatchObject({ progress: { nodesMissed: [] } });
    expect([cluster.held("eu-1", "k001"), cluster.held("eu-1", "k005")]).toEqual([[], [VALUE]]);
    expect([cluster.total("audit_mismatches"), cluster.total("sketches_corrected")]).toEqual([0, 0]);
    cluster.stopAll();
  });
});

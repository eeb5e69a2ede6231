/** Operators stop the next node once a restarted one is ready. From then on, writes depend on the restarted one. */
import { describe, expect, it } from "vitest";
import { withKnobs } from "../../src/runtime/index.js";
import { putOf, SimulatedCluster } from "../../src/simulator/index.js";
import { risksAt } from "./risks.js";

const KEYS = 200;

/** eu-1 is just back. By default it lacks 400 KB, which take two seconds at its pace. */
function afterAbsence(valueBytes = 2_000, absence: "restart" | "cut" = "restart"): SimulatedCluster {
  const cluster = SimulatedCluster.ready({
    regions: ["eu"],
    nodesPerRegion: 3,
    partitions: 4,
    settings: { catchUpBytesPerSecond: 200_000, catchUpPageBytes: 16_384 },
  });
  cluster.runFor(2_000);
  if (absence === "cut") cluster.isolate("eu-1");
  else cluster.kill(cluster.node("eu-1"));
  cluster.runFor(8_000);
  for (let i = 0; i < KEYS; i++)
    cluster.waitFor(cluster.begin("eu-2", putOf(`k${i}`, "x".repeat(valueBytes))));
  if (absence === "cut") cluster.healAll();
  else cluster.start(cluster.node("eu-1"));
  return cluster;
}

it("a restarted node is ready only once it has the writes that it missed", () => {
  const cluster = afterAbsence();
  const status = () => cluster.node("eu-1").api.status();
  cluster.runFor(500);
  expect(status()).toMatchObject({
    ...{ state: "CATCHING_UP", writeProblem: "" },
    reason: expect.stringContaining("missed while it was away"),
  });
  cluster.waitUntil("it is ready", () => status().state === "READY");
  expect(cluster.counter("eu-1", "catch_up_rows")).toBeGreaterThanOrEqual(KEYS);

  cluster.kill(cluster.node("eu-3"));
  const beganAtMs = cluster.world.time.nowMs;
  for (let i = 0; i < 8; i++)
    expect(cluster.waitFor(cluster.begin("eu-2", putOf(`k${i}`, "y"))).kind).toBe("written");
  expect(cluster.world.time.nowMs - beganAtMs).toBeLessThan(500);
  cluster.stopAll();
});

it("a restarted node does not wait for writes of peers that have gone", () => {
  const cluster = afterAbsence();
  cluster.runFor(500);
  for (const nodeId of ["eu-2", "eu-3"]) cluster.kill(cluster.node(nodeId));
  cluster.runFor(5_000);
  expect(cluster.node("eu-1").api.status().state).toBe("READY");
  cluster.stopAll();
});

/** Writes at eu-2 until the condition holds. Returns the reasons of those that have failed by then. */
function writeUntil(cluster: SimulatedCluster, bytesPerSecond: number, isOver: () => boolean): string[] {
  const failures: string[] = [];
  for (let n = 0; n < 3_000 && !isOver(); n++) {
    const put = putOf(`later${n}`, "x".repeat(bytesPerSecond / 10));
    cluster.submit(cluster.node("eu-2"), put, { timeoutMs: 2_000 }, (outcome) => {
      if (outcome.kind === "failed") failures.push(outcome.reason);
    });
    cluster.runFor(100);
  }
  expect(isOver()).toBe(true);
  return failures;
}

describe("if more is written during its catch-up than it can buffer, a restarted node", () => {
  const withSmallBuffer = (run: () => void) => () => withKnobs({ "early-delta-bytes": 32_768 }, run);
  const isReady = (cluster: SimulatedCluster) => () => cluster.node("eu-1").api.status().state === "READY";

  it(
    "is ready only once it has those writes, too",
    withSmallBuffer(() => {
      const cluster = afterAbsence(8_000);
      writeUntil(cluster, 20_000, isReady(cluster));
      cluster.stop(cluster.node("eu-3"));
      const endMs = cluster.world.time.nowMs + 10_000;
      expect(writeUntil(cluster, 20_000, () => cluster.world.time.nowMs > endMs)).toEqual([]);
      cluster.stopAll();
    }),
  );

  it(
    "gets ready in the end although it never reaches the others",
    withSmallBuffer(() => {
      const cluster = afterAbsence();
      writeUntil(cluster, 300_000, isReady(cluster));
      expect(cluster.node("eu-1").api.lag().peers[0]?.writesMissing).toBeGreaterThan(50);
      cluster.stopAll();
    }),
  );
});

it.each(["restart", "cut"] as const)(
  "the status names a node for as long as it has a backlog after a %s",
  (absence) => {
    const cluster = afterAbsence(8_000, absence);
    const fetched = (): number => cluster.counter("eu-1", "catch_up_rows");
    cluster.waitUntil("the first page", () => fetched() > 0);
    for (; fetched() < KEYS / 2; cluster.runFor(100))
      expect(risksAt(cluster, "eu-2")).toEqual([expect.stringMatching(/^eu-1: .*wait before you stop/)]);
    cluster.converge();
    expect(risksAt(cluster, "eu-2")).toEqual([]);
    cluster.stopAll();
  },
);

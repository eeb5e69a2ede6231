/** Operators stop the next node once a restarted one is ready. From then on, writes depend on the restarted one. */
import { expect, it } from "vitest";
import { putOf, SimulatedCluster } from "../../src/simulator/index.js";

const KEYS = 200;

/** eu-1 has just started again. It lacks 400 KB, which take two seconds at its pace. */
function afterRestart(): SimulatedCluster {
  const cluster = SimulatedCluster.ready({
    regions: ["eu"],
    nodesPerRegion: 3,
    partitions: 4,
    settings: { catchUpBytesPerSecond: 200_000, catchUpPageBytes: 16_384 },
  });
  cluster.runFor(2_000);
  cluster.kill(cluster.node("eu-1"));
  for (let i = 0; i < KEYS; i++) cluster.waitFor(cluster.begin("eu-2", putOf(`k${i}`, "x".repeat(2_000))));
  cluster.start(cluster.node("eu-1"));
  return cluster;
}

it("a restarted node is ready only once it has the writes that it missed", () => {
  const cluster = afterRestart();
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
  const cluster = afterRestart();
  cluster.runFor(500);
  for (const nodeId of ["eu-2", "eu-3"]) cluster.kill(cluster.node(nodeId));
  cluster.runFor(5_000);
  expect(cluster.node("eu-1").api.status().state).toBe("READY");
  cluster.stopAll();
});

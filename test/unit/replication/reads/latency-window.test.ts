import { expect, it } from "vitest";
import { LatencyWindow } from "../../../../src/replication/reads/latency-window.js";

it("waits as long as the slowest of the latest reads at any of the peers took", () => {
  const window = new LatencyWindow();
  for (const elapsedMs of [100, 300, 200]) window.add(2, elapsedMs);
  window.add(3, 400);
  expect([window.hedgeAfterMs([2]), window.hedgeAfterMs([3, 2])]).toEqual([300, 400]);
  for (let read = 0; read < 1_000; read++) window.add(2, 150);
  expect(window.hedgeAfterMs([2])).toBe(150);
});

import { expect, it, onTestFinished } from "vitest";
import { RequestDurations } from "../../../../src/server/admin/request-durations.js";
import { TrafficMeter } from "../../../../src/server/admin/traffic-meter.js";

it("tells the rate and the quantiles of the last seconds, and forgets what was before", () => {
  const durations = new RequestDurations();
  const meter = new TrafficMeter(durations, () => ({}));
  onTestFinished(() => meter.close());
  const startMs = performance.now() + 10_000;
  for (let count = 0; count < 100; count++) durations.observe("Get", "ok", count < 98 ? 0.002 : 0.4);
  durations.observe("GetStatus", "ok", 9);
  meter.sample(startMs);
  const { p50Ms, p99Ms } = meter.traffic;
  expect(p50Ms).toBeGreaterThan(1);
  expect(p50Ms).toBeLessThan(2.5);
  expect(p99Ms).toBeGreaterThan(250);
  for (let at = 1; at <= 6; at++) meter.sample(startMs + 2_000 * at);
  expect(meter.traffic).toEqual({ operationsPerSecond: 0, p50Ms: 0, p99Ms: 0, commitMs: 0 });
  durations.observe("Put", "ok", 0.001);
  meter.sample(startMs + 14_000);
  expect(meter.traffic.operationsPerSecond).toBeCloseTo(0.1);
});

it("tells how long the disk took for a batch in the last seconds", () => {
  let counters = { commits: 1_000, commit_seconds: 2 };
  const meter = new TrafficMeter(new RequestDurations(), () => counters);
  onTestFinished(() => meter.close());
  counters = { commits: 1_004, commit_seconds: 5 };
  meter.sample(performance.now() + 2_000);
  expect(meter.traffic.commitMs).toBe(750);
});

import { expect, it } from "vitest";
import { DiskWaits } from "../../../../../src/runtime/node/level/disk-waits.js";

const KEY = Buffer.from("k");

/** Each `every`-th read takes `ms`, and the others 20 microseconds. */
interface Reads {
  readonly ms: number;
  readonly every: number;
  readonly sleeps: boolean;
  /** The part of `ms` in which it waits for a core. */
  readonly queuedMs?: number;
}

/** Returns a function that does 2,000 reads, and tells the verdict. */
function verdicts({ countsSleeps } = { countsSleeps: true }): (reads: Reads) => boolean {
  const thread = { nowMs: 0, sleeps: 1, queuedMs: 0 };
  let next = (): void => undefined;
  const waits = new DiskWaits(() => void next(), {
    nowMs: () => thread.nowMs,
    scheduled: () => (countsSleeps ? { ...thread } : undefined),
  });
  return ({ every, ms, queuedMs = 0, sleeps }) => {
    for (let count = 0; count < 2_000; count++) {
      next = () => {
        thread.nowMs += count % every === 0 ? ms : 0.02;
        if (count % every !== 0) return;
        thread.sleeps += Number(sleeps);
        thread.queuedMs += queuedMs;
      };
      waits.read(KEY);
    }
    return waits.isSlow;
  };
}

it.each([
  { what: "a network disk", ms: 1, every: 1, sleeps: true, isSlow: true },
  { what: "a network disk, and most rows in memory", ms: 1, every: 3, sleeps: true, isSlow: true },
  { what: "a local SSD", ms: 0.12, every: 1, sleeps: true, isSlow: false },
  { what: "a local SSD in a busy machine", ms: 2, queuedMs: 1.88, every: 1, sleeps: true, isSlow: false },
  { what: "a long wait now and then", ms: 50, every: 51, sleeps: true, isSlow: false },
  { what: "tables in memory that have to be opened", ms: 1, every: 1, sleeps: false, isSlow: false },
])("$what: slow is $isSlow", (reads) => {
  expect(verdicts()(reads)).toBe(reads.isSlow);
});

it("goes by the time alone where the system does not count sleeps", () => {
  expect(verdicts({ countsSleeps: false })({ ms: 1, every: 1, sleeps: false })).toBe(true);
});

it("keeps its verdict near the threshold, and drops it once the rows are in memory", () => {
  const after = verdicts();
  const found = [0.15, 1, 0.15, 0.02].map((ms) => after({ ms, every: 1, sleeps: true }));
  expect(found).toEqual([false, true, true, false]);
});

it.runIf(process.platform === "linux")("Linux tells a thread that sleeps from one that computes", () => {
  const never = new Int32Array(new SharedArrayBuffer(4));
  const compute = (): undefined => {
    const untilMs = performance.now() + 0.5;
    while (performance.now() < untilMs);
  };
  const found = [compute, (): undefined => void Atomics.wait(never, 0, 0, 0.5)].map((read) => {
    const waits = new DiskWaits(read);
    for (let count = 0; count < 60; count++) waits.sample(KEY);
    return waits.isSlow;
  });
  expect(found).toEqual([false, true]);
});

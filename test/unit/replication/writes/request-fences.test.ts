import { describe, expect, it } from "vitest";
import { RequestFences } from "../../../../src/replication/writes/request-fences.js";
import { fenceKey, numberOfFence, type StoreKey } from "../../../../src/storage/index.js";

const MAX = 100_000;

/** Microseconds on the processor to note so many more. */
function cpuUsOf(fences: RequestFences, from: number, count: number): number {
  const before = process.cpuUsage();
  for (let id = from; id < from + count; id++) fences.done(`request ${id}`);
  return process.cpuUsage(before).user;
}

describe("request fences", () => {
  it("are bounded, and the oldest go first, of each kind by itself", () => {
    const fences = new RequestFences({ put: () => undefined }, []);
    cpuUsOf(fences, 0, MAX);
    let most = 0;
    for (let id = MAX; id < 3 * MAX; id++) {
      fences.promise(`request ${id}`);
      most = Math.max(most, fences.fill.size);
    }
    expect(most).toBe(fences.fill.max);
    expect([fences.of("request 0"), fences.of(`request ${MAX}`)]).toEqual(["done", undefined]);
    const kept = Array.from({ length: 3 * MAX }, (_, id) => fences.of(`request ${id}`) === "promised");
    expect(kept.indexOf(true)).toBe(4 * MAX - fences.fill.size);
    expect(fences.fill.size).toBeGreaterThan(1.9 * MAX);
  });

  it.each(["done", "promised"] as const)(
    "that are %s outlast a restart, and stay on the disk no longer than in memory",
    (kind) => {
      const disk = new Map<StoreKey, Buffer>();
      const commit = {
        put: (key: StoreKey, record: Buffer | undefined) =>
          record === undefined ? disk.delete(key) : disk.set(key, record),
      };
      const idOf = (number: number): string => number.toString(16).padStart(32, "0");
      const add = (fences: RequestFences, number: number): void =>
        kind === "done" ? fences.done(idOf(number)) : fences.promise(idOf(number));
      const before = new RequestFences(commit, []);
      for (let number = 1; number <= MAX + 1; number++) add(before, number);
      const stored = [...disk].map(([key, record]) => ({ kind, record, number: numberOfFence(key) }));
      const after = new RequestFences(commit, stored);
      const all = Array.from({ length: MAX + 2 }, (_, number) => idOf(number));
      expect(all.filter((id) => after.of(id) === kind)).toEqual(all.filter((id) => before.of(id) === kind));
      expect([after.of(idOf(1)), after.of(idOf(MAX + 1))]).toEqual([undefined, kind]);
      expect([disk.size, after.count]).toEqual([after.fill.size, before.count]);
      add(after, MAX + 2);
      expect(disk.size).toBe(after.fill.size);
    },
  );

  it("cost about the same once they are full", () => {
    const fences = new RequestFences({ put: () => undefined }, []);
    const fillingUs = cpuUsOf(fences, 0, MAX);
    expect(cpuUsOf(fences, MAX, MAX) / fillingUs).toBeLessThan(10);
  });
});

it("keeps one record of a request that is noted twice", () => {
  const puts: [StoreKey, boolean][] = [];
  const fences = new RequestFences({ put: (key, record) => void puts.push([key, record !== undefined]) }, []);
  fences.done("ab".repeat(16));
  fences.done("ab".repeat(16));
  expect(puts).toEqual([
    [fenceKey("done", 1), true],
    [fenceKey("done", 2), true],
    [fenceKey("done", 1), false],
  ]);
});

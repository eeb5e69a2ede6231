import { describe, expect, it } from "vitest";
import type { PhaseResult } from "../../../../bench/load/index.js";
import { failureIn, figuresOf, tableLines } from "../../../../bench/peers/figures.js";

/** A round without a figure is one that failed. */
function turns(store: string, ...values: number[]) {
  const rounds = values.map((value) => ({
    value,
    waitingCores: 0.1,
    failure: Number.isNaN(value) ? "it failed" : null,
  }));
  return { store, rounds };
}

function cellsOf(...stores: ReturnType<typeof turns>[]): string[][] {
  return tableLines([figuresOf("reads", stores)]).map((line) => line.split(/ {3,}/));
}

describe("the figures of a comparison", () => {
  it("take a ratio within each round, and not between the medians", () => {
    const { stores } = figuresOf("reads", [turns("AtollDB", 10, 20, 90), turns("etcd", 5, 40, 30)]);
    expect(stores).toMatchObject([{ median: 20 }, { median: 30, ratio: 2 }]);
  });

  it("leave out a round without a figure, and keep the other rounds in their pairs", () => {
    const { stores } = figuresOf("reads", [turns("AtollDB", 10, 20, 90), turns("etcd", Number.NaN, 10, 45)]);
    expect(stores[1]).toMatchObject({ median: 27.5, ratio: 2 });
  });

  it("are shown as medians, ratios, ranges, and the cores of the stores that waited", () => {
    expect(cellsOf(turns("AtollDB", 5_000, 7_001), turns("etcd", 2_500, 3_500))).toEqual([
      ...[["median of the rounds", "AtollDB", "etcd"], ["reads", "6,000", "3,000"], [""]],
      ...[["AtollDB divided by", "etcd"], ["reads", "2.00"], [""]],
      ...[
        ["lowest and highest round", "AtollDB", "etcd"],
        ["reads", "5,000 to 7,000", "2,500 to 3,500"],
        [""],
      ],
      ["cores that the waiting stores used in the turns of", "AtollDB", "etcd"],
      ...[["reads", "0.10", "0.10"], [""]],
    ]);
  });

  it("are marked where a round failed, and so is each ratio that they are part of", () => {
    const cells = cellsOf(
      turns("AtollDB", 8, Number.NaN),
      turns("etcd", 4, 4),
      turns("Redis", Number.NaN, Number.NaN),
    );
    expect(cells[1]).toEqual(["reads", "! 8", "4", "! -"]);
    expect(cells[4]).toEqual(["reads", "! 2.00", "! -"]);
  });
});

describe("failed operations", () => {
  const latency = { meanMs: 1, p50Ms: 1, p90Ms: 1, p99Ms: 1, p999Ms: 1, maxMs: 1 };
  const phase: PhaseResult = {
    seconds: 1,
    count: 97,
    errors: 0,
    perSecond: 97,
    clientCpuUs: 1,
    operations: [],
  };

  it("are counted by operation and reason", () => {
    const errors = { TIMEOUT: 2, NOT_FOUND: 1 };
    const read = { operation: "read", count: 97, perSecond: 97, errors, latency } as const;
    expect(failureIn({ ...phase, errors: 3, operations: [{ ...read, distribution: [] }] })).toBe(
      "3 of 100 operations failed (read TIMEOUT: 2, read NOT_FOUND: 1)",
    );
  });

  it("are not spoken of if there are none", () => {
    expect(failureIn(phase)).toBeNull();
  });
});

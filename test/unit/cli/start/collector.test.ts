import { spawnSync } from "node:child_process";
import { describe, expect, it } from "vitest";
import { HeapGrowth } from "../../../../src/cli/start/collector.js";

const COLLECTOR = new URL("../../../../src/cli/start/collector.ts", import.meta.url);
const MEBIBYTE = 2 ** 20;

/** Runs a program that makes 4 GB of buffers and keeps none. */
function churn(): { readonly fullCollections: number; readonly stderr: string } {
  const program = `(await import("${COLLECTOR}")).tuneCollector();
    globalThis.kept = Array.from({ length: 400_000 }, (_, at) => ({ at }));
    for (let turn = 0; turn < 4_000; turn++) {
      for (let at = 0; at < 50; at++) globalThis.last = Buffer.allocUnsafe(20_000);
      await new Promise(setImmediate);
    }`;
  const words = ["--trace-gc", "--import", "tsx", "--input-type=module", "--eval", program];
  const { status, stderr, stdout } = spawnSync(process.execPath, words, {
    encoding: "utf8",
    env: { NODE_NO_WARNINGS: "1" },
  });
  expect(status, stderr).toBe(0);
  return { fullCollections: stdout.match(/Mark-Compact/g)?.length ?? 0, stderr };
}

it("makes few full collections for buffers that die young, and sets only flags that V8 knows", () => {
  const { fullCollections, stderr } = churn();
  expect(stderr).toBe("");
  // With a fixed growth of 60 %, Node.js 20 makes more than 50.
  expect(fullCollections).toBeLessThan(30);
});

describe("the room of the old generation", () => {
  /** In percent, after full collections at these times and then a small one. */
  function roomAfter(
    fullAtMs: readonly number[],
    smallAtMs = fullAtMs.at(-1) ?? 0,
    heapBytes = 32 * MEBIBYTE,
  ): number {
    let room = 0;
    const growth = new HeapGrowth(
      (percent) => {
        room = percent;
      },
      () => heapBytes,
    );
    for (const atMs of fullAtMs) growth.noteCollection(atMs, true);
    growth.noteCollection(smallAtMs, false);
    return room;
  }
  const usual = roomAfter([]);

  it("stays small while full collections are seconds apart, or only two are close", () => {
    expect([roomAfter([0, 2_000, 4_000, 6_000]), roomAfter([0, 100])]).toEqual([usual, usual]);
  });

  it("is larger from the third of frequent full collections on, until they have become rare", () => {
    expect(roomAfter([0, 300, 600])).toBeGreaterThan(3 * usual);
    expect(roomAfter([0, 300, 600, 3_000, 6_000], 9_000)).toBeGreaterThan(3 * usual);
    expect(roomAfter([0, 300, 600], 60_000)).toBe(usual);
  });

  it("does not grow for a heap so large that its usual room is enough", () => {
    expect(roomAfter([0, 300, 600], 600, 500 * MEBIBYTE)).toBe(usual);
  });
});

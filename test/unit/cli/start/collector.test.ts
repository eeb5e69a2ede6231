import { spawnSync } from "node:child_process";
import { describe, expect, it } from "vitest";
import { HeapGrowth } from "../../../../src/cli/start/collector.js";

const COLLECTOR = new URL("../../../../src/cli/start/collector.ts", import.meta.url);
const MEBIBYTE = 2 ** 20;

/** Runs a program in a process whose collector is tuned, and returns what it has printed. */
function runTuned(body: string, ...flags: string[]): { readonly stdout: string; readonly stderr: string } {
  const program = `(await import("${COLLECTOR}")).tuneCollector(); ${body}`;
  const words = [...flags, "--import", "tsx", "--input-type=module", "--eval", program];
  const { status, stderr, stdout } = spawnSync(process.execPath, words, {
    encoding: "utf8",
    env: { NODE_NO_WARNINGS: "1" },
  });
  expect(status, stderr).toBe(0);
  return { stdout, stderr };
}

/** Makes 4 GB of buffers and keeps none. */
const CHURN = `globalThis.kept = Array.from({ length: 400_000 }, (_, at) => ({ at }));
  for (let turn = 0; turn < 4_000; turn++) {
    for (let at = 0; at < 50; at++) globalThis.last = Buffer.allocUnsafe(20_000);
    await new Promise(setImmediate);
  }`;

/** Makes objects that survive a collection, and prints the smallest capacity of a half of the young generation after it has grown. */
const SURVIVORS = `const { getHeapSpaceStatistics } = await import("node:v8");
  const kept = [];
  let smallest = Infinity;
  for (let turn = 0; turn < 1_000; turn++) {
    for (let at = 0; at < 5_000; at++) kept[(turn * 5_000 + at) % 600_000] = { turn, list: [at] };
    await new Promise(setImmediate);
    const young = getHeapSpaceStatistics().find((space) => space.space_name === "new_space");
    if (turn >= 200) smallest = Math.min(smallest, young.space_used_size + young.space_available_size);
  }
  process.stdout.write(String(smallest));`;

it("makes few full collections for buffers that die young, and sets only flags that V8 knows", () => {
  const { stderr, stdout } = runTuned(CHURN, "--trace-gc");
  expect(stderr).toBe("");
  // With a fixed growth of 60 %, Node.js 20 makes more than 50.
  expect(stdout.match(/Mark-Compact/g)?.length ?? 0).toBeLessThan(30);
});

it("lets each half of the young generation grow to 16 MiB, and further only if the operator says so", () => {
  const { stderr, stdout } = runTuned(SURVIVORS);
  expect(stderr).toBe("");
  expect(Number(stdout)).toBeGreaterThan(12 * MEBIBYTE);
  expect(Number(stdout)).toBeLessThan(17 * MEBIBYTE);
  expect(Number(runTuned(SURVIVORS, "--max-semi-space-size=32").stdout)).toBeGreaterThan(24 * MEBIBYTE);
});

it("has short buffers share little memory, because one that is kept keeps all of it", () => {
  const { stdout } = runTuned(`for (let at = 0; at < 1_000; at++) globalThis.last = Buffer.allocUnsafe(100);
    process.stdout.write(String(last.buffer.byteLength));`);
  expect(Number(stdout)).toBeLessThan(10_000);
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

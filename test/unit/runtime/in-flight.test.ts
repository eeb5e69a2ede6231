import { spawnSync } from "node:child_process";
import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { type Link, LinkedList, NumberMap } from "../../../src/runtime/in-flight.js";
import { areCollected } from "./collected.js";

fc.configureGlobal({ seed: 1901, numRuns: 300 });

describe("a linked list", () => {
  it("has what a set would have, in the same order", async () => {
    await fc.assert(
      fc.property(fc.array(fc.option(fc.nat(), { freq: 2 }), { maxLength: 60 }), (steps) => {
        const list = new LinkedList<number>();
        const links: Link<number>[] = [];
        const model = new Set<number>();
        for (const step of steps) {
          const link = step === null ? undefined : links[step % links.length];
          if (link !== undefined) expect(list.delete(link)).toBe(model.delete(link.item));
          else {
            model.add(links.length);
            links.push(list.add(links.length));
          }
          expect([list.size, list.links().map(({ item }) => item)]).toEqual([model.size, [...model]]);
        }
      }),
    );
  });

  it("lets no deleted link keep its neighbours in memory", async () => {
    const list = new LinkedList<object>();
    const deleteAll = (links: readonly Link<object>[]) => {
      for (const at of [1, 0, 2]) list.delete(links[at] ?? expect.unreachable());
      return { kept: links[1], references: links.map(({ item }) => new WeakRef(item)) };
    };
    const { kept, references } = deleteAll([{}, {}, {}].map((item) => list.add(item)));
    expect(await areCollected(references)).toEqual([true, false, true]);
    expect([kept?.isListed, list.size]).toEqual([false, 0]);
  });
});

describe("a map by numbers", () => {
  // Multiples of 64 share a bucket, and so do numbers that differ beyond 32 bits only.
  const anyNumber = fc.oneof(
    fc.nat(20),
    fc.nat(6).map((number) => number * 64),
    fc.nat(3).map((number) => number * 2 ** 32 + 1),
  );

  it("has what a map would have, in the order of the numbers", async () => {
    const anyStep = fc.tuple(fc.constantFrom("set", "set", "delete"), anyNumber);
    await fc.assert(
      fc.property(fc.array(anyStep, { maxLength: 100, size: "max" }), (steps) => {
        const map = new NumberMap<number>();
        const model = new Map<number, number>();
        for (const [item, [kind, number]] of steps.entries()) {
          if (kind === "delete") expect(map.delete(number)).toBe(model.delete(number));
          else for (const each of [map, model]) each.set(number, item);
          expect([map.size, map.get(number)]).toEqual([model.size, model.get(number)]);
        }
        const sorted = [...model].sort(([a], [b]) => a - b);
        expect(map.entries().map(({ item, number }) => [number, item])).toEqual(sorted);
        for (const [number, item] of model) expect(map.get(number)).toBe(item);
        map.clear();
        expect([map.size, map.entries()]).toEqual([0, []]);
      }),
    );
  });
});

it("makes young copies of a literal that V8 would make in the old generation after a burst", () => {
  const program = `const { young } = await import("${new URL("../../../src/runtime/in-flight.ts", import.meta.url)}");
    for (const make of [(at) => ({ at }), (at) => young({ at })]) {
      const burst = [];
      for (let at = 0; at < 1_000_000; at++) burst.push(make(at));
      console.log(%InYoungGeneration(burst.at(-1)) ? "young" : "old");
    }`;
  // Without other threads, V8 optimizes at the same moment in each run.
  const words = [
    "--allow-natives-syntax",
    "--single-threaded",
    "--max-semi-space-size=2",
    "--input-type=module",
    "--eval",
    program,
  ];
  const { stderr, stdout } = spawnSync(process.execPath, words, { encoding: "utf8", env: {} });
  expect(stdout, stderr).toBe("old\nyoung\n");
});

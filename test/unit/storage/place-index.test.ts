import * as fc from "fast-check";
import { expect, it } from "vitest";
import { PlaceIndex } from "../../../src/storage/place-index.js";

fc.configureGlobal({ seed: 1902, numRuns: 60 });

function slotsOf(index: PlaceIndex, hash: number): number[] {
  const slots: number[] = [];
  for (let slot = index.find(hash); slot >= 0; slot = index.find(hash, slot)) slots.push(slot);
  return slots;
}

const ascending = (a: number, b: number): number => a - b;

it("finds every place under its hash, whatever collides, is deleted, or wraps around the end", async () => {
  // These hashes begin their searches at the first and the last slots of a table of any size.
  const HASHES = [0, 1, 2, 1021, 1022, 1023, 2047, 2048];
  const anyStep = fc.tuple(fc.constantFrom("add", "add", "delete", "move"), fc.constantFrom(...HASHES));
  await fc.assert(
    fc.property(fc.array(anyStep, { maxLength: 80, size: "max" }), (steps) => {
      const index = new PlaceIndex();
      const model = new Map<number, number>();
      const emptying = steps.map(([, hash]) => ["delete", hash] as const);
      for (const [place, [kind, hash]] of [...steps, ...emptying].entries()) {
        const [slot] = slotsOf(index, hash);
        if (kind === "add") {
          index.add(hash, place);
          model.set(place, hash);
        } else if (slot !== undefined) {
          model.delete(index.placeAt(slot));
          if (kind === "move") model.set(place, hash);
          if (kind === "move") index.move(slot, place);
          else index.delete(slot);
        }
        const found = HASHES.flatMap((each) =>
          slotsOf(index, each).map((at) => [index.placeAt(at), each] as const),
        );
        expect(found.sort(([a], [b]) => a - b)).toEqual([...model]);
        expect(index.places().sort(ascending)).toEqual([...model.keys()]);
      }
    }),
  );
});

it("gives its memory back when its places go", () => {
  const index = new PlaceIndex();
  for (let hash = 0; hash < 1_000; hash++) index.add(hash, hash);
  expect(index.find(999)).toBe(999);
  for (let hash = 0; hash < 999; hash++) index.delete(index.find(hash));
  expect(index.find(999)).toBeLessThan(16);
});

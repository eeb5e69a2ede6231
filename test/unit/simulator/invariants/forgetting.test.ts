/** (h): what is kept although it could be forgotten. */
import { expect, it } from "vitest";
import { type Actor, actorOf } from "../../../../src/causality/index.js";
import { keptTooLong } from "../../../../src/simulator/invariants/forgetting.js";

const INSPECTION = { incarnation: 5, partitions: [], fills: {} };

function keptWith([tombstones, tombstonesAhead]: [number, number], ...ahead: Actor[]): string | undefined {
  const rows = {
    ...{
      partition: 0,
      rows: 1,
      tombstones,
      tombstonesAhead,
      rowsAhead: 1,
      rowsDamaged: 0,
      rowsExpiring: 0,
      expirations: 0,
    },
    ...{ siblingsMax: 0, logEntries: 0, logEntriesDue: 0, actorsAhead: new Set(ahead) },
  };
  const incarnations = new Map([
    [1, 5],
    [2, 5],
  ]);
  return keptTooLong("eu-1", [rows], INSPECTION, incarnations);
}

it("is a row that is ahead of the clock, unless it waits for an incarnation that is yet to come", () => {
  expect(keptWith([0, 0], actorOf(2, 4))).toContain("keeps 1 rows ahead");
  expect(keptWith([0, 0], actorOf(2, 5))).toContain("keeps 1 rows ahead");
  expect(keptWith([0, 0], actorOf(9, 5))).toContain("keeps 1 rows ahead");
  expect(keptWith([0, 0], actorOf(2, 6))).toBeUndefined();
  expect(keptWith([0, 0], actorOf(2, 6), actorOf(1, 1))).toContain("keeps 1 rows ahead");
});

it("is a tombstone, unless its row waits for such an incarnation", () => {
  expect(keptWith([1, 1], actorOf(2, 6))).toBeUndefined();
  expect(keptWith([1, 0], actorOf(2, 6))).toContain("keeps 1 tombstones");
  expect(keptWith([1, 0])).toContain("keeps 1 tombstones");
});

import * as fc from "fast-check";
import { expect, it } from "vitest";
import { type RowKey, StoredEntries } from "../../../src/codec/index.js";
import { Batch } from "../../../src/storage/batch.js";
import { metaKey, rowRange, rowStoreKey, type StoreKey } from "../../../src/storage/index.js";
import { CommitFixture } from "./commit-fixture.js";

const ROWS = ["a", "b"] as RowKey[];

const anyStep = fc.record({
  kind: fc.constantFrom(
    "page",
    "page",
    "write",
    "remove",
    "read",
    "scan",
    "answer",
    "turn",
    "turn",
    "complete",
    "complete",
  ),
  partition: fc.nat({ max: 1 }),
  row: fc.constantFrom(...ROWS),
});
type Step = typeof anyStep extends fc.Arbitrary<infer Value> ? Value : never;

function pageOf(partition: number, value: string): StoredEntries {
  return StoredEntries.of(
    ROWS.map((row) => [Buffer.from(rowStoreKey(partition, row), "latin1"), Buffer.from(value)]),
  );
}

/** All that reads and scans show during the steps, and once everything is durable. */
function seenIn(steps: readonly Step[], isPacked: boolean): unknown[] {
  const f = new CommitFixture();
  const seen: unknown[] = [];
  const complete = (): void => {
    if (f.store.isWriting) f.store.complete();
  };
  for (const [at, { kind, partition, row }] of steps.entries()) {
    const key = rowStoreKey(partition, row);
    const { from, to } = rowRange(partition);
    const actions = {
      page: () => {
        if (isPacked) f.commit.putRows(partition, pageOf(partition, `${at}`));
        else for (const each of ROWS) f.commit.put(rowStoreKey(partition, each), Buffer.from(`${at}`));
      },
      write: () => f.write(key, `${at}`),
      remove: () => f.write(key, undefined),
      read: () => seen.push(f.pending(key), f.durable(key)),
      scan: () => seen.push(f.scan("pending", 100, from, to), f.scan("durable", 100, from, to)),
      answer: () => f.store.answerScan(),
      turn: () => f.timers.turn(),
      complete,
    };
    actions[kind]();
  }
  complete();
  f.timers.turn();
  complete();
  while (f.store.isScanning) f.store.answerScan();
  return [
    ...seen,
    ...[0, 1].flatMap((partition) => ROWS.map((row) => f.durable(rowStoreKey(partition, row)))),
  ];
}

/** A page replaces the row that was read last, and a later write must not take that read for the row's former value. Few draws have these steps. */
const OVER_THE_LAST_READ = (["read", "page", "turn", "complete", "write", "read"] as const).map(
  (kind): Step => ({ kind, partition: 0, row: "a" as RowKey }),
);

it("shows a page of rows as it shows a put of each, in both views, in scans and through the cache", async () => {
  await fc.assert(
    fc.property(fc.array(anyStep, { maxLength: 16, size: "max" }), (steps) => {
      expect(seenIn(steps, true)).toEqual(seenIn(steps, false));
    }),
    { numRuns: 2_000, examples: [[OVER_THE_LAST_READ]] },
  );
});

it("counts a page among the bytes that wait for the disk, packed or not", () => {
  const f = new CommitFixture();
  f.commit.putRows(0, pageOf(0, "v".repeat(1_000)));
  expect(f.commit.fillingBytes.size).toBeCloseTo(2_000, -2);
  f.pending(rowStoreKey(0, "a" as RowKey));
  expect(f.commit.fillingBytes.size).toBeCloseTo(2_000, -2);
});

it("finds each of its writes at any size, also among keys that have the same hash", () => {
  // Among 200,000 keys, about twenty pairs share their 30 bits.
  const keys = Array.from({ length: 200_000 }, (_, at) => metaKey(String(at).padStart(6, "0")));
  const batch = new Batch(7);
  const isWrong = (key: StoreKey): boolean => batch.writeOf(key)?.key !== key;
  for (const [at, key] of keys.entries()) {
    batch.put(key, undefined);
    if (at < 20) expect(keys.slice(0, at + 2).filter(isWrong)).toEqual([keys[at + 1]]);
  }
  expect(keys.filter(isWrong)).toEqual([]);
  for (const key of keys) batch.put(key, undefined);
  expect(batch.writes).toHaveLength(keys.length);
});

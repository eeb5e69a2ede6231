import { expect, it, vi } from "vitest";
import type { Dot } from "../../../src/causality/index.js";
import { Context } from "../../../src/causality/index.js";
import { DataType } from "../../../src/crdt/index.js";
import { withKnobs } from "../../../src/runtime/index.js";
import { rowStoreKey, tombstoneKey } from "../../../src/storage/index.js";
import { B, dot } from "../crdt/row-builders.js";
import { PARTITION, ReplicaFixture, rowKeyOf } from "./replica-fixture.js";
import { failNextScan, keysOfKind } from "./replica-probes.js";

function purge(
  f: ReplicaFixture,
  isStable: (dot: Dot) => boolean,
): { purged: number; left: number } | undefined {
  let outcome: { purged: number; left: number } | undefined;
  f.replica.tombstones.purge(isStable, (purged, left) => {
    outcome = { purged, left };
  });
  f.settle();
  return outcome;
}

it("a deleted register takes room on the disk until every replica has seen the delete, and no longer", () => {
  const f = new ReplicaFixture();
  const rowKey = rowKeyOf("k", DataType.register);
  f.put(rowKey);
  f.settle();
  const kinds = (): string[] =>
    f.keysOnDisk().flatMap((key) => ("rt".includes(key.charAt(0)) ? [key.charAt(0)] : []));
  expect(kinds()).toEqual(["r"]);
  f.remove(rowKey);
  f.settle();
  f.crash();
  expect(purge(f, () => false)).toEqual({ purged: 0, left: 1 });
  expect(f.live(rowKey)).toMatchObject([{ payload: { isTombstone: true } }]);
  expect(purge(f, () => true)).toEqual({ purged: 1, left: 0 });
  expect(kinds()).toEqual([]);
});

it("a purge ends where the partition is given up, and changes nothing any more", () => {
  const f = new ReplicaFixture();
  const rowKey = rowKeyOf("k", DataType.register);
  f.put(rowKey);
  f.remove(rowKey);
  f.settle();
  f.replica.rows.isCopying = true;
  expect(purge(f, () => true)).toEqual({ purged: 0, left: 0 });
  expect(f.live(rowKey)).toMatchObject([{ payload: { isTombstone: true } }]);
  f.replica.rows.isCopying = false;
  expect(purge(f, () => true)).toEqual({ purged: 1, left: 0 });
});

const K = rowKeyOf("k", DataType.register);

function withTombstones(...names: readonly string[]): ReplicaFixture {
  const f = new ReplicaFixture();
  for (const name of names) f.remove(rowKeyOf(name, DataType.register));
  f.settle();
  return f;
}

it("a purge goes through all pages, and takes exactly the tombstones that are stable", () => {
  const f = withTombstones("a", "b", "c", "d", "e");
  const outcome = withKnobs({ "tombstone-page-rows": 2 }, () => purge(f, ({ counter }) => counter % 2 === 1));
  expect(outcome).toEqual({ purged: 3, left: 2 });
  expect(keysOfKind(f, "t")).toEqual(
    ["b", "d"].map((name) => tombstoneKey(PARTITION, rowKeyOf(name, DataType.register))),
  );
});

it("tombstones may exist until a purge leaves none, and again after the next delete", () => {
  const f = withTombstones("k");
  const seen = [
    () => undefined,
    () => purge(f, () => false),
    () => purge(f, () => true),
    () => f.put(K),
    () => f.remove(K),
  ].map((step) => {
    step();
    return f.replica.tombstones.mayExist;
  });
  expect(seen).toEqual([true, true, false, false, true]);
});

it.each<[string, (f: ReplicaFixture) => void]>([
  ["the disk fails", failNextScan],
  ["the partition is being copied", (f) => f.replica.copy.begin(() => undefined)],
])("tombstones may still exist after a purge that ended because %s", (_why, prepare) => {
  const f = new ReplicaFixture();
  prepare(f);
  expect(purge(f, () => true)).toEqual({ purged: 0, left: 0 });
  expect(f.replica.tombstones.mayExist).toBe(true);
});

it("a tombstone stays while its row is ahead of the clock, because the row knows more than the clock does", () => {
  const f = withTombstones("k");
  f.replica.join(K, { live: [], context: Context.ofDots([dot(B, 5)]) });
  expect(purge(f, () => true)).toEqual({ purged: 0, left: 1 });
  expect(f.durable(K).ahead.covers(B, 5)).toBe(true);
});

it("a purge leaves a damaged row and its mark alone", () => {
  const f = withTombstones("k");
  f.rot(rowStoreKey(PARTITION, K));
  expect(purge(f, () => true)).toEqual({ purged: 0, left: 1 });
  expect(keysOfKind(f, "rt")).toEqual([rowStoreKey(PARTITION, K), tombstoneKey(PARTITION, K)]);
});

it("a purge removes the marks of rows that are no tombstones, and keeps their values", () => {
  const f = new ReplicaFixture();
  f.put(K);
  for (const rowKey of [K, rowKeyOf("absent")])
    f.commit.put(tombstoneKey(PARTITION, rowKey), Buffer.alloc(0));
  expect(purge(f, () => true)?.purged).toBe(0);
  expect(keysOfKind(f, "rt")).toEqual([rowStoreKey(PARTITION, K)]);
});

it("a purge does not search on after a page that is not full", () => {
  const f = withTombstones("a", "b", "c");
  const scans = vi.spyOn(f.commit, "scanKeys");
  withKnobs({ "tombstone-page-rows": 2 }, () => purge(f, () => true));
  expect(scans).toHaveBeenCalledTimes(2);
});

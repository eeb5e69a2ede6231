/** Rows that no clock will reach, of actors that died: which of their dots have been announced. */
import { describe, expect, it, vi } from "vitest";
import { type Actor, actorOf, Context, hlcAt, VersionVector } from "../../../src/causality/index.js";
import type { Delta } from "../../../src/codec/index.js";
import type { LiveDot, RowState } from "../../../src/crdt/index.js";
import type { AheadReport } from "../../../src/replica/ahead-rows.js";
import { withKnobs } from "../../../src/runtime/index.js";
import { aheadKey, GroupCommit, rowStoreKey } from "../../../src/storage/index.js";
import { PARTITION, ReplicaFixture, rowKeyOf } from "./replica-fixture.js";
import { answerOf, failNextScan, keysOfKind } from "./replica-probes.js";

const [PAST, OTHER, ALSO_PAST] = [actorOf(2, 1), actorOf(3, 1), actorOf(4, 1)];
const K = rowKeyOf("k");
const NONE: readonly unknown[] = [];

function live(counter: number, actor: Actor = PAST): LiveDot {
  const hlc = hlcAt(5_000 + counter);
  const data = Buffer.from(`v${counter}`);
  return { actor, counter, payload: { hlc, isTombstone: false, encoding: 0, expiresAtMs: 0, data } };
}

/** The most that a batch had of rows, in bytes, while `run` ran. */
function largestBatch({ commit }: ReplicaFixture, run: () => void): number {
  const bytes = new Map<number, number>();
  const write = vi.spyOn(commit, "write").mockImplementation((key, value) => {
    bytes.set(commit.fillingBatch, (bytes.get(commit.fillingBatch) ?? 0) + (value?.length ?? 0));
    GroupCommit.prototype.write.call(commit, key, value);
  });
  run();
  write.mockRestore();
  return Math.max(...bytes.values());
}

/** A row of one dot; it knows also `known`. */
function stateOf(dot: LiveDot, known: readonly (readonly [Actor, number])[] = []): RowState {
  const context = new Context(VersionVector.from(known));
  context.add(dot.actor, dot.counter);
  return { live: [dot], context };
}

/** A delta of another replica that announces its row for an actor that died. */
function announcement(state: RowState, counter: number, past: Actor = PAST): Delta {
  const base = { partition: PARTITION, actor: OTHER, counter, hlc: hlcAt(9_000), rowKey: K, replaced: [] };
  const announced = { state, actors: [past] };
  return { ...base, requestId: undefined, following: 0, payload: undefined, announced };
}

function sweep(f: ReplicaFixture): AheadReport {
  let report: AheadReport | undefined;
  f.replica.aheadRows.sweep(
    (actor) => actor === PAST || actor === ALSO_PAST,
    (found) => {
      report = found;
    },
  );
  f.settle();
  if (report === undefined) throw new Error("the sweep came to no end");
  return report;
}

describe("a sweep through rows that the clock has overtaken", () => {
  it("writes them in batches of a bounded size, one after the other", () => {
    const f = new ReplicaFixture();
    const data = Buffer.alloc(20_000);
    for (let counter = 1; counter <= 100; counter++) {
      const { payload } = live(counter);
      const dot = { actor: PAST, counter, payload: { ...payload, data } };
      f.replica.join(rowKeyOf(`k${counter}`), stateOf(dot));
    }
    f.settle();
    f.replica.adopt(VersionVector.from([[PAST, 100]]), undefined);
    f.settle();
    const largest = largestBatch(f, () => expect(sweep(f)).toMatchObject({ orphaned: [], found: 0 }));
    expect(largest).toBeGreaterThan(200_000);
    expect(largest).toBeLessThan(300_000);
    expect(f.replica.rows.mayBeAhead).toBe(false);
  });

  it("leaves it open whether rows are ahead, until it ends", () => {
    const f = new ReplicaFixture();
    f.settle();
    f.replica.aheadRows.sweep(
      () => false,
      () => undefined,
    );
    expect(f.replica.rows.mayBeAhead).toBe(true);
    f.settle();
    expect(f.replica.rows.mayBeAhead).toBe(false);
  });
});

describe("a row ahead of the clock, of an actor that died", () => {
  it("is an orphan until it is announced, over restarts, too", () => {
    const f = new ReplicaFixture();
    f.replica.join(K, stateOf(live(14)));
    expect(sweep(f)).toMatchObject({ orphaned: [K] });
    expect(sweep(f).orphans.get(PAST)).toBe(14);
    f.replica.announce(f.actor, K, (actor) => actor === PAST);
    f.settle();
    expect(sweep(f).announced.get(PAST)).toBe(14);
    f.crash();
    expect(sweep(f).orphaned).toEqual(NONE);
  });

  it("is none once another replica has announced just that", () => {
    const f = new ReplicaFixture();
    f.replica.join(K, stateOf(live(14)));
    f.replica.apply(announcement(stateOf(live(14)), 1));
    expect(sweep(f).orphaned).toEqual(NONE);
    expect(f.replica.announce(f.actor, K, (actor) => actor === PAST)).toBeUndefined();
  });

  it("is one still when another has announced the row without what is here", () => {
    const f = new ReplicaFixture();
    f.replica.join(K, stateOf(live(14)));
    f.replica.apply(announcement(stateOf(live(7, OTHER), [[PAST, 6]]), 1));
    expect(sweep(f).orphaned).toEqual([K]);
    expect(sweep(f).orphans.get(PAST)).toBe(14);
    expect(f.replica.announce(f.actor, K, (actor) => actor === PAST)).toMatchObject({
      announced: { actors: [PAST], state: { live: [{ actor: PAST, counter: 14 }, { actor: OTHER }] } },
    });
    expect(sweep(f).orphaned).toEqual(NONE);
  });

  it("stays announced when another replica announces it for another actor that died", () => {
    const f = new ReplicaFixture();
    f.replica.join(K, stateOf(live(14)));
    f.replica.announce(f.actor, K, (actor) => actor === PAST);
    f.replica.apply(announcement(stateOf(live(7, ALSO_PAST)), 1, ALSO_PAST));
    expect(sweep(f).orphaned).toEqual(NONE);
  });

  it("stays announced when it is written", () => {
    const f = new ReplicaFixture();
    f.replica.join(K, stateOf(live(14)));
    f.replica.announce(f.actor, K, (actor) => actor === PAST);
    f.replica.join(K, stateOf(live(1, OTHER)));
    expect(sweep(f).orphaned).toEqual(NONE);
  });

  it("is one again when nobody can read any more what was announced", () => {
    const f = new ReplicaFixture();
    f.replica.join(K, stateOf(live(14)));
    f.replica.announce(f.actor, K, (actor) => actor === PAST);
    f.rot(aheadKey(PARTITION, K));
    expect(sweep(f).orphaned).toEqual([K]);
  });

  it("is one again when more of the same actor turns up", () => {
    const f = new ReplicaFixture();
    f.replica.join(K, stateOf(live(14)));
    f.replica.announce(f.actor, K, (actor) => actor === PAST);
    f.replica.join(K, stateOf(live(17)));
    expect(sweep(f).orphaned).toEqual([K]);
  });
});

const isPast = (actor: Actor): boolean => actor === PAST;

describe("a sweep", () => {
  const HINDRANCES: [string, (f: ReplicaFixture) => void][] = [
    ["the disk fails", failNextScan],
    ["the partition is being copied", (f) => Object.assign(f.replica.rows, { isCopying: true })],
  ];

  it.each(HINDRANCES)("reports nothing if %s, and rows may still be ahead", (_why, hinder) => {
    const f = new ReplicaFixture();
    hinder(f);
    expect(answerOf(f, (done) => f.replica.aheadRows.sweep(isPast, done))).toBeUndefined();
    expect(f.replica.rows.mayBeAhead).toBe(true);
  });

  it.each(HINDRANCES)("by pages gets no page if %s", (_why, hinder) => {
    const f = new ReplicaFixture();
    hinder(f);
    expect(answerOf(f, (done) => f.replica.aheadRows.list(undefined, done))).toBeUndefined();
  });

  it("does not search the disk after one that found nothing, until a row is ahead or actors are closed", () => {
    const f = new ReplicaFixture();
    const scans = vi.spyOn(f.commit, "scanKeys");
    const counts = [
      () => undefined,
      () => f.put(K),
      () => f.replica.closeActors(9, 1),
      () => f.replica.join(K, stateOf(live(5, OTHER))),
      () => undefined,
    ].map((step) => {
      step();
      sweep(f);
      return scans.mock.calls.length;
    });
    expect(counts).toEqual([1, 1, 2, 3, 4]);
  });

  it("reports each orphaned row once over its pages, and nothing of actors that are alive", () => {
    const f = new ReplicaFixture();
    const rowKeys = ["a", "b", "c", "d", "e"].map((name) => rowKeyOf(name));
    for (const [at, rowKey] of rowKeys.entries())
      f.replica.join(rowKey, stateOf(live(9 - at, at === 2 ? OTHER : PAST)));
    const { announced, orphaned, orphans } = withKnobs({ "ahead-page-rows": 2 }, () => sweep(f));
    expect([orphaned, orphans.entries(), announced.entries()]).toEqual([
      rowKeys.toSpliced(2, 1),
      [[PAST, 9]],
      [],
    ]);
  });

  it("lists a limited number of orphaned rows, and reports the highest dot of all of them", () => {
    const f = new ReplicaFixture();
    const count = 1_200;
    for (let at = 1; at <= count; at++) f.replica.join(rowKeyOf(`k${10_000 + at}`), stateOf(live(at + 1)));
    const { orphaned, orphans } = sweep(f);
    expect(orphaned.length).toBeLessThan(count);
    expect(orphans.entries()).toEqual([[PAST, count + 1]]);
  });
});

describe("an announcement", () => {
  it("is not made of a damaged row, which is no orphan either", () => {
    const f = new ReplicaFixture();
    f.put(K);
    f.rot(rowStoreKey(PARTITION, K));
    f.replica.join(K, stateOf(live(5)));
    const { orphaned, orphans } = sweep(f);
    expect([orphaned, orphans.entries(), f.replica.rows.mayBeAhead]).toEqual([[], [], true]);
    expect(f.replica.announce(f.actor, K, isPast)).toBeUndefined();
  });

  it("leaves no mark where the clock covers all of the row", () => {
    const f = new ReplicaFixture();
    f.replica.adopt(VersionVector.from([[PAST, 5]]), undefined);
    expect(f.replica.apply(announcement(stateOf(live(5)), 1))).toBe("applied");
    f.settle();
    expect(keysOfKind(f, "a")).toEqual([]);
  });

  it("has the whole row under the next dot, names only past actors, and is made once", () => {
    const f = new ReplicaFixture();
    f.replica.join(K, stateOf(live(5), [[OTHER, 2]]));
    expect(f.replica.announce(f.actor, K, isPast)).toMatchObject({
      partition: PARTITION,
      actor: f.actor,
      counter: 1,
      rowKey: K,
      following: 0,
      payload: undefined,
      replaced: [],
      announced: { actors: [PAST], state: { live: [live(5)] } },
    });
    expect(f.replica.announce(f.actor, K, isPast)).toBeUndefined();
    expect(f.replica.clock.entries()).toEqual([[f.actor, 1]]);
  });
});

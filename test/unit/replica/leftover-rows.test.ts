/** A copy sends only what the leftovers of an interrupted one lack, and ends as if there had been none. */
import * as fc from "fast-check";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { actorOf, Context } from "../../../src/causality/index.js";
import { CodecError, type RowKey, StoredEntries } from "../../../src/codec/index.js";
import { DataType } from "../../../src/crdt/index.js";
import { scrub } from "../../../src/replica/index.js";
import { withKnobs } from "../../../src/runtime/index.js";
import { SimulatedWorld } from "../../../src/runtime/simulated/index.js";
import { DurableSnapshot } from "../../../src/storage/durable-snapshot.js";
import { rowStoreKey, type StoreKey } from "../../../src/storage/index.js";
import { copyAll, copyPages } from "./replica-copy.js";
import { PARTITION, ReplicaFixture, rowKeyOf } from "./replica-fixture.js";
import { answerOf, keysOfKind } from "./replica-probes.js";

/** A register leaves a tombstone when it is removed, and a multi leaves nothing. */
function rowAt(at: number): RowKey {
  return rowKeyOf(`k${String(at).padStart(4, "0")}`, at % 4 === 3 ? DataType.register : DataType.multi);
}

function emptyReplica(): ReplicaFixture {
  const fixture = new ReplicaFixture(new SimulatedWorld(2), 2);
  fixture.replica.sketch.clear();
  return fixture;
}

function interrupt(target: ReplicaFixture): boolean {
  return answerOf<boolean>(target, (done) => target.replica.copy.keepRows(done));
}

/** A source with so many rows, and a replica that has all of them as leftovers. */
function withLeftovers(count: number) {
  const [source, target] = [new ReplicaFixture(), emptyReplica()];
  for (let at = 0; at < count; at++) source.put(rowAt(at), "v");
  source.settle();
  for (const key of keysOfKind(source, "r") as StoreKey[])
    target.commit.put(key, source.commit.readDurable(key));
  interrupt(target);
  return { source, target };
}

function expectAsFreshCopy(source: ReplicaFixture, target: ReplicaFixture): void {
  const fresh = emptyReplica();
  copyAll(source, fresh);
  const stateOf = (f: ReplicaFixture) => ({
    records: keysOfKind(f, "artx").map((key) => [key, f.commit.readDurable(key as StoreKey)]),
    sketch: f.replica.sketch.check,
    clock: f.replica.clock.entries(),
  });
  expect(stateOf(target)).toEqual(stateOf(fresh));
}

describe("the copy after an interrupted one", () => {
  it("brings the rows that are new, changed or damaged, and removes those that are gone", () => {
    const { source, target } = withLeftovers(12);
    source.put(rowAt(1), "changed");
    source.put(rowAt(12), "new");
    source.remove(rowAt(2));
    source.settle();
    target.rot(rowStoreKey(PARTITION, rowAt(4)));
    interrupt(target);
    expect(copyAll(source, target)).toEqual({ brought: 3, kept: 9 });
    expectAsFreshCopy(source, target);
  });

  it("ends with the rows, marks and sketch of a first copy, whatever was written and interrupted before", async () => {
    const writes = {
      put: (f: ReplicaFixture, rowKey: RowKey) => f.put(rowKey, "v"),
      expiring: (f: ReplicaFixture, rowKey: RowKey) => f.put(rowKey, "v", undefined, 1_000),
      remove: (f: ReplicaFixture, rowKey: RowKey) => f.remove(rowKey),
      repair: (f: ReplicaFixture, rowKey: RowKey) =>
        f.replica.join(rowKey, { live: [], context: Context.ofDots([{ actor: actorOf(3, 1), counter: 9 }]) }),
    };
    const anyWrite = fc.tuple(fc.constantFrom("put", "expiring", "remove", "repair"), fc.nat(11));
    const anyRound = fc.record({
      written: fc.array(anyWrite, { minLength: 4, maxLength: 12 }),
      pageRows: fc.integer({ min: 1, max: 4 }),
      offerRows: fc.integer({ min: 1, max: 5 }),
      pages: fc.nat(4),
      crashes: fc.boolean(),
    });
    let kept = 0;
    await fc.assert(
      fc.property(fc.array(anyRound, { minLength: 2, maxLength: 5 }), (rounds) => {
        const [source, target] = [new ReplicaFixture(), emptyReplica()];
        source.put(rowAt(5), "v");
        for (const [at, { crashes, offerRows, pageRows, pages, written }] of rounds.entries()) {
          for (const [kind, row] of written) writes[kind](source, rowAt(row));
          source.settle();
          const most = at === rounds.length - 1 ? 1_000 : pages;
          const sum = withKnobs({ "copy-offer-rows": offerRows }, () =>
            copyPages(source, target, pageRows, most),
          );
          kept += sum.kept;
          if (sum.isDone) break;
          if (crashes) target.crash();
          interrupt(target);
        }
        expectAsFreshCopy(source, target);
      }),
    );
    expect(kept).toBeGreaterThan(0);
  });

  it("offers about as many rows as the pages of its source pass", () => {
    const { source, target } = withLeftovers(1_000);
    copyPages(source, target, 20, 10);
    expect(target.replica.copy.leftovers?.offer?.digests.length).toBeLessThan(60);
  });

  it("offers nothing that the disk has not verified", () => {
    const { target } = withLeftovers(3);
    const verify = vi.spyOn(DurableSnapshot.prototype, "verify").mockReturnValue();
    onTestFinished(() => verify.mockRestore());
    const read = vi.fn();
    target.replica.copy.leftovers?.read(read);
    target.settle();
    expect([verify.mock.calls.length, read.mock.calls.length]).toEqual([1, 0]);
  });

  const [from, behind] = [Buffer.from("r"), Buffer.from("s")];
  it.each([
    ["ends before the leftovers are settled", { isLast: true }],
    ["answers for another number of rows", { compared: { from, upTo: from, areSame: [true] } }],
    ["reaches beyond the offer", { compared: { from, upTo: behind, areSame: [true, true] } }],
  ])("takes no page that %s", (_name, page) => {
    const { target } = withLeftovers(2);
    const { copy } = target.replica;
    copy.leftovers?.read(() => undefined);
    target.settle();
    expect(() => copy.take({ entries: StoredEntries.of([]), isLast: false, ...page })).toThrow(CodecError);
  });
});

describe("leftovers", () => {
  it("keep other writers away, unless there are none", () => {
    const replicas = [withLeftovers(1).target, emptyReplica()];
    expect(replicas.map((f) => [interrupt(f), f.replica.rows.isFrozen])).toEqual([
      [true, true],
      [false, false],
    ]);
  });

  it("do not get into the sketch by a scrub", () => {
    const { source, target } = withLeftovers(3);
    expect(
      answerOf<boolean>(target, (done) => scrub(target.replica, { pause: (next) => next(), done })),
    ).toBe(false);
    copyAll(source, target);
    expectAsFreshCopy(source, target);
  });
});

/** The log of a partition, compared with a plain list, over batches, chunks, restarts and trims. */
import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { type Actor, VersionVector } from "../../../../src/causality/index.js";
import { StoredEntries, sealRecord, writeLoggedDots } from "../../../../src/codec/index.js";
import { DotJournal } from "../../../../src/replica/index.js";
import { DotLog } from "../../../../src/replica/log/dot-log.js";
import { withKnobs } from "../../../../src/runtime/index.js";
import { SimulatedWorld } from "../../../../src/runtime/simulated/index.js";
import { chunkHeadKey, chunkKey, journalKey } from "../../../../src/storage/index.js";
import { copyAll } from "../replica-copy.js";
import { PARTITION, ReplicaFixture, rowKeyOf } from "../replica-fixture.js";
import { keysOfKind, replicaOf } from "../replica-probes.js";

const idOf = (i: number): string => i.toString(16).padStart(32, "0");

/** What was written. */
interface Written {
  readonly actor: Actor;
  readonly counter: number;
  readonly name: string;
  readonly requestId: string;
}

const anyStep = fc.oneof(
  { weight: 6, arbitrary: fc.record({ kind: fc.constant("write" as const), count: fc.nat({ max: 5 }) }) },
  { weight: 1, arbitrary: fc.record({ kind: fc.constant("restart" as const) }) },
  { weight: 1, arbitrary: fc.record({ kind: fc.constant("trim" as const), share: fc.nat({ max: 4 }) }) },
);

describe("a log", () => {
  it("has every entry and request id above the floor, wherever they are, and after any restart", async () => {
    const sizes = fc.record({
      chunk: fc.integer({ min: 1, max: 6 }),
      journal: fc.integer({ min: 1, max: 20 }),
      isOfFormat1: fc.boolean(),
    });
    await fc.assert(
      fc.property(fc.array(anyStep, { maxLength: 30 }), sizes, (steps, { chunk, isOfFormat1, journal }) => {
        withKnobs({ "log-chunk-entries": chunk, "journal-entries": journal }, () => {
          const f = new ReplicaFixture(new SimulatedWorld(steps.length + 1), 1, undefined, isOfFormat1);
          const written: Written[] = [];
          for (const step of steps) {
            if (step.kind === "write") {
              for (let count = 0; count < step.count; count++) {
                const [name, requestId] = [`k${written.length % 7}`, idOf(written.length + 1)];
                const { actor, counter } = f.put(rowKeyOf(name), "v", requestId);
                written.push({ actor, counter, name, requestId });
              }
              f.settle();
            } else if (step.kind === "restart") f.crash();
            else {
              const upTo = f.replica.clock.entries().map(([actor, counter]) => {
                return [actor, Math.floor((counter * step.share) / 4)] as const;
              });
              f.replica.trimLog(VersionVector.from(upTo));
              f.settle();
            }
            expectAll(f, written);
          }
        });
      }),
      { numRuns: 60 },
    );
  });

  it("keeps no more of the journal than the logs need, however slowly some of them grow", () => {
    withKnobs({ "log-chunk-entries": 4, "journal-entries": 10 }, () => {
      const f = new ReplicaFixture();
      for (let at = 0; at < 60; at++) {
        f.put(rowKeyOf("k"), "v", idOf(at));
        f.settle();
      }
      const kinds = f.keysOnDisk().map((key) => key.slice(0, 1));
      expect(kinds.filter((kind) => kind === "j").length).toBeLessThanOrEqual(4);
      expect(kinds.filter((kind) => kind === "k")).toHaveLength(15);
    });
  });

  it("parts with all that may go, also with the entries that are in no chunk yet", () => {
    const f = new ReplicaFixture();
    const { actor } = f.put(rowKeyOf("a"), "v", idOf(1));
    f.put(rowKeyOf("b"), "v", idOf(2));
    f.settle();
    expect(f.replica.trimLog(f.replica.clock.copy())).toEqual({ entries: 2, isDone: true });
    f.settle();
    expect([...f.replica.log.countersAfter(actor, 0)]).toEqual([]);
    expect(f.replica.findRequest(idOf(1))).toBeUndefined();
  });

  it("is taken over as a whole by a replica that has nothing, and goes on there", async () => {
    const sizes = fc.record({ chunk: fc.integer({ min: 1, max: 6 }), page: fc.integer({ min: 1, max: 3 }) });
    const anyWrites = fc.tuple(fc.nat({ max: 12 }), fc.nat({ max: 12 }), fc.nat({ max: 12 }));
    await fc.assert(
      fc.property(anyWrites, sizes, fc.boolean(), (counts, { chunk, page }, isOfFormat1) => {
        withKnobs({ "log-chunk-entries": chunk }, () => {
          const written: Written[] = [];
          let before: ReplicaFixture | undefined;
          for (const [at, count] of counts.entries()) {
            // What the second one has in its own format, the third one gets entry by entry.
            const f = new ReplicaFixture(
              new SimulatedWorld(at + 1),
              at + 1,
              undefined,
              isOfFormat1 && at === 1,
            );
            if (before !== undefined) copyAll(before, f, page);
            expectAll(f, written);
            // A start makes sure by itself that records come after the chunks.
            if (count % 2 === 0) f.crash();
            expectAll(f, written);
            for (let left = count; left > 0; left--) {
              const [name, requestId] = [`k${written.length % 7}`, idOf(written.length + 1)];
              const { actor, counter } = f.put(rowKeyOf(name), "v", requestId);
              written.push({ actor, counter, name, requestId });
              if (left % 3 === 0) f.settle();
            }
            f.settle();
            f.crash();
            expectAll(f, written);
            before = f;
          }
        });
      }),
      { numRuns: 40 },
    );
  });

  it("keeps over a restart what is written right after it was taken over", () => {
    withKnobs({ "log-chunk-entries": 4 }, () => {
      const source = new ReplicaFixture(new SimulatedWorld(1), 1);
      const written = writeTo(source, 12);
      const target = new ReplicaFixture(new SimulatedWorld(2), 2);
      copyAll(source, target, 512);
      const { actor, counter } = target.put(rowKeyOf("later"), "v", idOf(13));
      target.settle();
      target.crash();
      expectAll(target, [...written, { actor, counter, name: "later", requestId: idOf(13) }]);
    });
  });

  it("is taken over as a whole, too, where chunks with the same numbers were lost", () => {
    withKnobs({ "log-chunk-entries": 4 }, () => {
      const source = new ReplicaFixture(new SimulatedWorld(1), 1);
      const written = writeTo(source, 12);
      const target = new ReplicaFixture(new SimulatedWorld(2), 2);
      // A repaired store has the heads of chunks that are gone.
      for (let number = 1; number <= 12; number++)
        target.commit.put(chunkHeadKey(PARTITION, number), Buffer.alloc(1));
      target.settle();
      target.crash();
      expect(target.replica.log.hasLostRequests).toBe(true);
      copyAll(source, target, 512);
      // No retry of what was lost can come any more.
      target.replica.log.noteAged(undefined, false);
      target.replica.log.noteAged(target.replica.clock.copy(), false);
      target.settle();
      target.crash();
      const kept = written.map(({ actor, counter }) => target.replica.log.read(actor, counter)?.rowKey);
      expect(kept).toEqual(written.map(({ name }) => rowKeyOf(name)));
    });
  });

  it("is taken over entry by entry if a chunk is too long for a frame", () => {
    const source = new ReplicaFixture(new SimulatedWorld(1), 1);
    const written = writeTo(source, 4_100, 4_100);
    expect(source.replica.log.durable((key) => source.commit.readDurable(key)).chunksAfter(undefined)).toBe(
      undefined,
    );
    const target = new ReplicaFixture(new SimulatedWorld(2), 2);
    copyAll(source, target, 2_000);
    expectAll(target, written.slice(-10));
    expect([...target.replica.log.countersAfter(source.actor, 0)]).toHaveLength(4_100);
  });

  it("does not take over a chunk whose number leaves no room for later ones", () => {
    const { replica } = new ReplicaFixture();
    const key = Buffer.from(chunkKey(PARTITION, 2 ** 53 - 1), "latin1");
    expect(() =>
      replica.copy.take({ entries: StoredEntries.of([[key, Buffer.alloc(10)]]), isLast: false }),
    ).toThrow("no log has a chunk with the number");
  });

  it("forgets the request of a write that was lost, and leaves what others wrote beside it", () => {
    withKnobs({ "log-chunk-entries": 2 }, () => {
      const [f, peer] = [new ReplicaFixture(), new ReplicaFixture(new SimulatedWorld(2), 2)];
      const [lost, kept] = [f.put(rowKeyOf("a"), "v", idOf(1)), peer.put(rowKeyOf("b"), "v", idOf(2))];
      expect([lost.counter, kept.counter]).toEqual([1, 1]);
      f.replica.apply(kept);
      f.settle();
      f.replica.log.dropRequest(lost.actor, 1, rowKeyOf("a"));
      f.settle();
      f.crash();
      const { log } = f.replica;
      expect([log.findRequest(idOf(1)), log.findRequest(idOf(2))]).toMatchObject([
        undefined,
        { actor: kept.actor, counter: 1 },
      ]);
      expect([log.read(lost.actor, 1), log.read(kept.actor, 1)]).toMatchObject([
        { rowKey: rowKeyOf("a"), requestId: undefined },
        { rowKey: rowKeyOf("b"), requestId: idOf(2) },
      ]);
    });
  });

  it.each([false, true])("tells how much of the disk an entry takes (in format 1: %s)", (isOfFormat1) => {
    const f = new ReplicaFixture(new SimulatedWorld(1), 1, undefined, isOfFormat1);
    const entries = 1_000;
    for (let at = 0; at < entries; at++) {
      f.put(rowKeyOf(`user/${at}`), "v", idOf(at));
      if (at % 100 === 99) f.settle();
    }
    let bytes = 0;
    for (const key of f.keysOnDisk())
      if ("ijklq".includes(key.charAt(0))) bytes += key.length + (f.host.disk.peek(key)?.length ?? 0);
    const told = f.replica.log.entryBytes * entries;
    expect(told).toBeGreaterThan(bytes * 0.8);
    expect(told).toBeLessThan(bytes * 1.2);
  });

  it("is on the disk as of the last batch, whatever is added", () => {
    const f = new ReplicaFixture();
    const { actor } = f.put(rowKeyOf("a"));
    f.settle();
    f.put(rowKeyOf("b"));
    const durable = f.replica.log.durable((key) => f.commit.readDurable(key));
    expect([durable.read(actor, 1)?.rowKey, durable.read(actor, 2)]).toEqual([rowKeyOf("a"), undefined]);
    expect([...durable.dotsAfter(undefined)]).toEqual([{ actor, counter: 1 }]);
    expect(f.replica.log.read(actor, 2)?.rowKey).toBe(rowKeyOf("b"));
  });
});

/** @param perBatch how many writes go to the disk together */
function writeTo(f: ReplicaFixture, count: number, perBatch = 1): Written[] {
  const written: Written[] = [];
  for (let at = 1; at <= count; at++) {
    const [name, requestId] = [`k${at % 7}`, idOf(at)];
    const { actor, counter } = f.put(rowKeyOf(name), "v", requestId);
    written.push({ actor, counter, name, requestId });
    if (at % perBatch === 0) f.settle();
  }
  return written;
}

function expectAll({ replica }: ReplicaFixture, written: readonly Written[]): void {
  const { floor, log } = replica;
  for (const { actor, counter, name, requestId } of written) {
    if (floor.covers(actor, counter)) continue;
    expect(log.read(actor, counter)).toMatchObject({ rowKey: rowKeyOf(name), requestId });
    expect(replica.findRequest(requestId)).toMatchObject({ kind: "applied", dot: { actor, counter } });
  }
  expect(log.hasLostRequests).toBe(false);
  expect(replica.findRequest("f".repeat(32))).toBeUndefined();
}

describe("a log that has lost entries", () => {
  function withLoss(): ReplicaFixture {
    const f = new ReplicaFixture();
    writeTo(f, 2);
    f.rot(journalKey(1));
    return f;
  }

  it("is over its loss once it is cleared, and the damaged record goes", () => {
    const f = withLoss();
    expect(f.replica.log.hasLostRequests).toBe(true);
    f.replica.copy.discard(() => undefined);
    f.settle();
    expect([f.replica.log.hasLostRequests, keysOfKind(f, "ijk")]).toEqual([false, []]);
  });

  it("is over its loss when the first clock that it had out of doubt has aged, and not while it is in doubt", () => {
    const f = withLoss();
    const { clock, log } = f.replica;
    const afterAging = (aged: VersionVector | undefined, isInDoubt: boolean): boolean => {
      log.noteAged(aged, isInDoubt);
      return log.hasLostRequests;
    };
    const inDoubt = clock.copy();
    expect(afterAging(inDoubt, true)).toBe(true);
    f.put(rowKeyOf("k"));
    const outOfDoubt = clock.copy();
    expect(afterAging(inDoubt, false)).toBe(true);
    f.put(rowKeyOf("k"));
    expect([afterAging(outOfDoubt, true), afterAging(outOfDoubt, false)]).toEqual([true, false]);
  });
});

describe("a log in chunks", () => {
  function withChunks(entries: number): ReplicaFixture {
    const f = new ReplicaFixture();
    withKnobs({ "log-chunk-entries": 2 }, () => writeTo(f, entries));
    return f;
  }

  it("forgets the request ids of its chunks once all of them have aged, over a restart, too, and keeps the entries", () => {
    const f = withChunks(4);
    const { actor } = f;
    f.replica.log.noteAged(VersionVector.from([[actor, 3]]));
    expect(f.replica.log.findRequest(idOf(4))).toMatchObject({ counter: 4 });
    f.replica.log.noteAged(VersionVector.from([[actor, 4]]));
    expect(f.replica.log.findRequest(idOf(4))).toBeUndefined();
    f.settle();
    f.crash();
    expect([f.replica.log.findRequest(idOf(1)), f.replica.log.read(actor, 1)?.rowKey]).toEqual([
      undefined,
      rowKeyOf("k1"),
    ]);
  });

  it("cannot tell of a request whose chunk is damaged, and still finds those of other chunks", () => {
    const f = withChunks(4);
    f.rot(chunkKey(PARTITION, 4));
    const found = [1, 3, 9].map((number) => f.replica.findRequest(idOf(number))?.kind);
    expect(found).toEqual(["applied", "damaged", undefined]);
  });

  it("takes no entry into its tail at a start that one of its chunks has", () => {
    const f = withChunks(2);
    const { actor } = f;
    const entry = { rowKey: rowKeyOf("k1"), requestId: undefined, following: 0, hlc: 9n };
    const key = journalKey(3);
    f.commit.put(
      key,
      sealRecord(key, (writer) =>
        writeLoggedDots(writer, [{ partition: PARTITION, actor, counter: 1, entry }]),
      ),
    );
    f.settle();
    f.crash();
    expect([...f.replica.log.countersAfter(actor, 0)]).toEqual([1, 2]);
  });
});

describe("the records of a log on the disk", () => {
  /** Writes a batch that adds nothing, and returns the keys of journal and chunks. */
  function keysAfterBatch(f: ReplicaFixture): string[] {
    f.settle();
    f.commit.touch();
    f.settle();
    return keysOfKind(f, "ijk");
  }

  function withJournal(): ReplicaFixture {
    const f = new ReplicaFixture();
    writeTo(f, 3);
    return f;
  }

  it("stay in the journal after a restart, as long as no chunk has their entries", () => {
    const f = withJournal();
    f.crash();
    expect(keysAfterBatch(f)).toEqual([1, 2, 3].map(journalKey));
  });

  it("leave the journal as far as the log is trimmed, and the other request ids are still found", () => {
    const f = withJournal();
    f.replica.trimLog(VersionVector.from([[f.actor, 2]]));
    expect(keysAfterBatch(f)).toEqual([journalKey(3)]);
    expect([2, 3].map((number) => f.replica.findRequest(idOf(number))?.kind)).toEqual([undefined, "applied"]);
    f.replica.trimLog(VersionVector.from([[f.actor, 3]]));
    expect(keysAfterBatch(f)).toEqual([]);
  });

  it("leave the journal when the log is cleared, and it writes no chunk of them", () => {
    const f = withJournal();
    f.replica.copy.discard(() => undefined);
    expect(keysAfterBatch(f)).toEqual([]);
  });

  it("go with a chunk that is trimmed, its head and its body", () => {
    const f = new ReplicaFixture();
    withKnobs({ "log-chunk-entries": 2 }, () => writeTo(f, 4));
    f.replica.trimLog(VersionVector.from([[f.actor, 3]]));
    expect(keysAfterBatch(f)).toEqual([chunkHeadKey(PARTITION, 4), chunkKey(PARTITION, 4)]);
    expect(f.replica.findRequest(idOf(4))?.kind).toBe("applied");
  });

  it("keep a damaged record of the journal until its loss is over, and no longer", () => {
    const f = withJournal();
    f.rot(journalKey(2));
    expect(keysAfterBatch(f)).toEqual([1, 2, 3].map(journalKey));
    f.replica.log.noteAged(f.replica.clock);
    expect(keysAfterBatch(f)).toEqual([1, 3].map(journalKey));
  });

  it("keep a damaged record of the journal while another log of the node has not got over it", () => {
    const f = replicaOf(1, true);
    f.commit.put(journalKey(1), Buffer.alloc(1));
    const journal = new DotJournal(f.commit, { records: [], damaged: [1], last: 1 });
    const stored = { chunks: [], tail: [], damaged: [], hasLostEntries: true };
    const logs = [1, 2].map(
      (partition) => new DotLog(partition, f.commit, journal, new VersionVector(), stored),
    );
    const keysAfterEach = logs.map((log) => {
      log.noteAged(new VersionVector());
      return keysAfterBatch(f);
    });
    expect(keysAfterEach).toEqual([[journalKey(1)], []]);
  });
});

import { describe, expect, it, vi } from "vitest";
import { StoreError, withKnobs } from "../../../src/runtime/index.js";
import { CommitFixture, key } from "./commit-fixture.js";

describe("a group commit", () => {
  it("writes all of a turn as one batch, and nothing before the turn ends", () => {
    const f = new CommitFixture();
    f.write("ra", "1");
    f.write("rb", "2");
    f.write("ra", "3");
    expect(f.store.isWriting).toBe(false);
    f.timers.turn();
    expect(f.store.writing.sort()).toEqual(["ra", "rb"]);
    f.store.complete();
    expect([f.durable("ra"), f.durable("rb")]).toEqual(["3", "2"]);
    expect(f.store.syncs).toHaveLength(1);
  });

  it("runs the first tasks of a batch before those that have waited for longer", () => {
    const f = new CommitFixture();
    const order: string[] = [];
    f.write("ra", "1");
    f.commit.whenDurable(() => order.push("reply"));
    f.commit.firstWhenDurable(() => order.push("clock"));
    f.timers.turn();
    expect(order).toEqual([]);
    f.store.complete();
    expect(order).toEqual(["clock", "reply"]);
  });

  it("fills the next batch while one is in flight, and writes it once that one is durable", () => {
    const f = new CommitFixture();
    f.write("ra", "1");
    f.timers.turn();
    f.write("rb", "2");
    f.timers.turn();
    expect(f.store.writing).toEqual(["ra"]);
    f.store.complete();
    f.timers.turn();
    expect(f.store.writing).toEqual(["rb"]);
  });

  it("shows its own writes at once in the pending view, and in the durable view once they are on disk", () => {
    const f = new CommitFixture();
    f.store.plant("ra", "0");
    f.write("ra", "1");
    expect([f.pending("ra"), f.durable("ra")]).toEqual(["1", "0"]);
    f.timers.turn();
    f.store.show();
    expect([f.pending("ra"), f.durable("ra")]).toEqual(["1", "0"]);
    f.write("ra", "2");
    expect([f.pending("ra"), f.durable("ra")]).toEqual(["2", "0"]);
    f.store.complete();
    expect([f.pending("ra"), f.durable("ra")]).toEqual(["2", "1"]);
    f.flush();
    expect([f.pending("ra"), f.durable("ra")]).toEqual(["2", "2"]);
  });

  it("is behind where the disk stands still, however little waits, until the batch is durable", () => {
    const f = new CommitFixture();
    f.write("ra", "1");
    f.timers.turn();
    f.commit.probe();
    expect(f.commit.isBehind).toBe(false);
    f.commit.probe();
    expect(f.commit.isBehind).toBe(true);
    f.store.complete();
    expect(f.commit.isBehind).toBe(false);
    f.commit.probe();
    f.commit.probe();
    expect(f.commit.isBehind).toBe(false);
  });

  it("keeps of the cache what an overwrite hides, and not the slab that it lies in", () => {
    const f = new CommitFixture("always", 8 * 1024 * 1024);
    f.write("ra", "1");
    f.flush();
    f.write("ra", "2");
    const kept = f.commit.readDurable(key("ra"));
    expect(kept?.toString()).toBe("1");
    expect(kept?.buffer.byteLength).toBeLessThan(100_000);
  });

  it("finds a key that it looked for in vain, once it was written", () => {
    const f = new CommitFixture();
    expect([f.pending("qa"), f.durable("qa")]).toEqual([undefined, undefined]);
    f.write("qa", "1");
    expect([f.pending("qa"), f.durable("qa")]).toEqual(["1", undefined]);
    f.timers.turn();
    expect([f.pending("qa"), f.durable("qa")]).toEqual(["1", undefined]);
    f.store.complete();
    expect([f.pending("qa"), f.durable("qa")]).toEqual(["1", "1"]);
  });

  it("hides a removal from the durable view until it is on disk, also of a key that was just put", () => {
    const f = new CommitFixture();
    f.write("ra", "1");
    f.timers.turn();
    f.write("ra", undefined);
    expect([f.pending("ra"), f.durable("ra")]).toEqual([undefined, undefined]);
    f.store.complete();
    expect([f.pending("ra"), f.durable("ra")]).toEqual([undefined, "1"]);
    f.flush();
    expect([f.pending("ra"), f.durable("ra")]).toEqual([undefined, undefined]);
  });

  it("adds what every batch carries just before it is written, and runs the hooks before those who wait", () => {
    const f = new CommitFixture();
    f.onBeforeCommit = () => f.commit.put(key("pclock"), Buffer.from("c"));
    f.write("ra", "1");
    f.whenDurable("first");
    f.whenDurable("second");
    f.timers.turn();
    expect(f.store.writing).toEqual(["ra", "pclock"]);
    f.timers.turn();
    expect(f.events).toEqual(["before"]);
    f.store.complete();
    f.timers.turn();
    expect(f.events).toEqual(["before", "after", "first", "second"]);
  });

  it("tells when a batch is on its way to the disk, and not before the one ahead of it is durable", () => {
    const f = new CommitFixture();
    const underWay: string[] = [];
    f.write("ra", "1");
    f.commit.whenUnderWay(() => underWay.push("first"));
    expect(underWay).toEqual([]);
    f.timers.turn();
    expect([underWay, f.durable("ra")]).toEqual([["first"], undefined]);
    f.write("rb", "1");
    f.commit.whenUnderWay(() => underWay.push("second"));
    f.timers.turn();
    expect(underWay).toEqual(["first"]);
    f.store.complete();
    f.timers.turn();
    expect(underWay).toEqual(["first", "second"]);
    f.commit.whenUnderWay(() => underWay.push("nothing to write"));
    f.timers.turn();
    expect(underWay).toEqual(["first", "second", "nothing to write"]);
  });

  it("tells when everything is settled, also when the disk has failed", () => {
    const f = new CommitFixture();
    const told: unknown[] = [];
    f.write("ra", "1");
    f.commit.whenSettled((error) => told.push(error));
    f.timers.turn();
    expect(told).toEqual([]);
    f.store.complete();
    f.timers.turn();
    expect(told).toEqual([undefined]);
    f.write("rb", "1");
    f.commit.whenSettled((error) => told.push(error));
    f.timers.turn();
    f.store.fail();
    f.commit.whenSettled((error) => told.push(error));
    expect(told).toMatchObject([undefined, { code: "DISK_FULL" }, { code: "DISK_FULL" }]);
  });

  it("tells it once when the disk fails before the turn ends in which nothing was to be written", () => {
    const f = new CommitFixture();
    const told: unknown[] = [];
    f.commit.whenSettled((error) => told.push(error?.code));
    f.scan("durable");
    f.store.answerScan(new StoreError("IO", "the test failed this scan"));
    f.timers.turn();
    expect(told).toEqual(["IO"]);
  });

  it("begins no second write though the hook's own additions asked for one", () => {
    const f = new CommitFixture();
    f.onBeforeCommit = () => f.commit.put(key("pclock"), Buffer.from("c"));
    f.write("ra", "1");
    f.timers.turn();
    f.write("rb", "1");
    f.timers.turn();
    expect(f.store.writing).toEqual(["ra", "pclock"]);
    f.store.complete();
    f.timers.turn();
    expect(f.store.writing).toEqual(["rb", "pclock"]);
  });

  it("lets each wait for the batch that holds all that was written before it", () => {
    const f = new CommitFixture();
    f.write("ra", "1");
    f.timers.turn();
    f.whenDurable("in flight");
    f.write("rb", "2");
    f.whenDurable("filling");
    f.store.complete();
    expect(f.events).toEqual(["before", "after", "in flight"]);
    f.flush();
    expect(f.events.slice(3)).toEqual(["before", "after", "filling"]);
  });

  it("takes a snapshot of what is durable, and waits while a batch is on its way", () => {
    const f = new CommitFixture();
    f.store.plant("ra", "0");
    const shown: (string | undefined)[] = [];
    const take = (): void =>
      f.commit.snapshot([{ from: key("r"), to: key("s") }], (snapshot) =>
        snapshot.read([key("ra")], 1, ([record]) => shown.push(record?.toString())),
      );
    f.write("ra", "1");
    take();
    expect(shown).toEqual(["0"]);
    f.timers.turn();
    f.store.show();
    take();
    f.write("ra", "2");
    expect(shown).toEqual(["0"]);
    f.store.complete();
    expect(shown).toEqual(["0", "1"]);
  });

  it("runs at the end of the turn what waits for nothing, never at once", () => {
    const f = new CommitFixture();
    f.whenDurable("idle");
    expect(f.events).toEqual([]);
    f.timers.turn();
    expect(f.events).toEqual(["idle"]);
  });

  it("ends by a read that fails in what waited for nothing", () => {
    const f = new CommitFixture();
    vi.spyOn(f.store, "get").mockImplementation(() => {
      throw new StoreError("IO", "the test failed this read");
    });
    f.commit.whenDurable(() => f.durable("ra"));
    f.timers.turn();
    expect(f.events).toEqual(["failed IO"]);
  });

  it("writes a batch for a touch alone, and whoever waits then waits for it", () => {
    const f = new CommitFixture();
    f.onBeforeCommit = () => f.commit.put(key("pclock"), Buffer.from("c"));
    f.commit.touch();
    f.whenDurable("touched");
    f.timers.turn();
    expect(f.store.writing).toEqual(["pclock"]);
    expect(f.events).toEqual(["before"]);
    f.store.complete();
    expect(f.events).toEqual(["before", "after", "touched"]);
    f.timers.turn();
    expect(f.store.isWriting).toBe(false);
  });

  it("takes a touch during a write into the next batch", () => {
    const f = new CommitFixture();
    f.write("ra", "1");
    f.timers.turn();
    f.commit.touch();
    f.whenDurable("next");
    f.store.complete();
    expect(f.events).not.toContain("next");
    f.flush();
    expect(f.events).toContain("next");
  });
});

describe("after a write that failed", () => {
  it("says so once, and runs nothing that waited, then or later", () => {
    const f = new CommitFixture();
    f.write("ra", "1");
    f.whenDurable("waited for it");
    f.timers.turn();
    f.write("rb", "2");
    f.whenDurable("waited for the next");
    f.store.fail();
    f.whenDurable("came later");
    f.write("rc", "3");
    f.whenDurable("came later with a write");
    f.timers.turn();
    f.timers.turn();
    expect(f.events).toEqual(["before", "failed DISK_FULL"]);
    expect(f.store.isWriting).toBe(false);
    expect(f.store.syncs).toHaveLength(1);
  });

  it("closes the store without writing", () => {
    const f = new CommitFixture();
    f.write("ra", "1");
    f.timers.turn();
    f.store.fail();
    f.commit.close(() => f.events.push("closed"));
    f.timers.turn();
    expect(f.events).toEqual(["before", "failed DISK_FULL", "closed"]);
    expect(f.store.closeCount).toBe(1);
  });

  it("closes it too when the last write, the one of closing, is what failed", () => {
    const f = new CommitFixture();
    f.write("ra", "1");
    f.commit.close(() => f.events.push("closed"));
    f.timers.turn();
    f.store.fail();
    f.timers.turn();
    expect(f.events).toEqual(["before", "failed DISK_FULL", "closed"]);
  });
});

describe("closing", () => {
  it("writes what is pending first, and what waited runs", () => {
    const f = new CommitFixture();
    f.write("ra", "1");
    f.whenDurable("durable");
    f.commit.close(() => f.events.push("closed"));
    expect(f.store.closeCount).toBe(0);
    f.timers.turn();
    expect(f.store.writing).toEqual(["ra"]);
    f.store.complete();
    f.timers.turn();
    expect(f.events).toEqual(["before", "after", "durable", "closed"]);
  });

  it("waits for the write in flight and for what was pending behind it", () => {
    const f = new CommitFixture();
    f.write("ra", "1");
    f.timers.turn();
    f.write("rb", "2");
    f.commit.close(() => f.events.push("closed"));
    f.store.complete();
    f.timers.turn();
    expect(f.events).not.toContain("closed");
    f.store.complete();
    f.timers.turn();
    expect(f.events.at(-1)).toBe("closed");
    expect(f.store.syncs).toHaveLength(2);
  });

  it("with nothing to write just closes", () => {
    const f = new CommitFixture();
    f.commit.close(() => f.events.push("closed"));
    f.timers.turn();
    expect(f.events).toEqual(["closed"]);
  });

  it("a second time waits like the first, and cuts nothing short", () => {
    const f = new CommitFixture();
    f.write("ra", "1");
    f.whenDurable("durable");
    f.commit.close(() => f.events.push("closed"));
    f.timers.turn();
    f.commit.close(() => f.events.push("closed again"));
    expect(f.events).toEqual(["before"]);
    f.store.complete();
    f.timers.turn();
    expect(f.events).toEqual(["before", "after", "durable", "closed", "closed again"]);
    expect(f.store.closeCount).toBe(1);
    f.commit.close(() => f.events.push("closed long ago"));
    f.timers.turn();
    expect(f.events.at(-1)).toBe("closed long ago");
  });
});

describe("clearing ranges", () => {
  const range = (from: string, to: string) => ({ from: key(from), to: key(to) });

  it("takes what was written before with it, and says so once that is durable", () => {
    const f = new CommitFixture();
    f.store.plant("ra1", "old");
    expect(f.durable("ra1")).toBe("old");
    f.write("ra2", "new");
    f.commit.clear([range("ra", "rb")], () => f.events.push("cleared"));
    f.timers.turn();
    expect(f.store.isClearing).toBe(false);
    f.store.complete();
    f.store.endClear();
    expect([f.durable("ra1"), f.durable("ra2")]).toEqual([undefined, undefined]);
    expect(f.events).not.toContain("cleared");
    f.flush();
    expect(f.events.at(-1)).toBe("cleared");
  });

  it("does one range after the other, and leaves their neighbours", () => {
    const f = new CommitFixture();
    for (const name of ["ra", "rb", "rc", "rd"]) f.store.plant(name, "1");
    f.commit.clear([range("ra", "rb"), range("rb", "rc")], () => f.events.push("first"));
    f.commit.clear([range("rd", "re")], () => f.events.push("second"));
    f.timers.turn();
    f.store.endClear();
    expect([f.durable("ra"), f.durable("rb")]).toEqual([undefined, "1"]);
    f.store.endClear();
    expect(f.store.isClearing).toBe(false);
    f.flush();
    f.store.endClear();
    f.flush();
    expect(f.events.filter((event) => event === "first" || event === "second")).toEqual(["first", "second"]);
    expect(["rb", "rc", "rd"].map((name) => f.durable(name))).toEqual([undefined, "1", undefined]);
  });
});

it("the rows of a copy push nothing out of the cache, and change what is in there", () => {
  const f = new CommitFixture();
  f.write("r-read", "before");
  f.flush();
  for (const name of ["r-read", "r-copied"]) f.commit.put(key(name), Buffer.from("copied"));
  f.flush();
  const get = vi.spyOn(f.store, "get");
  expect(f.durable("r-read")).toBe("copied");
  expect(get).not.toHaveBeenCalled();
  expect(f.durable("r-copied")).toBe("copied");
  expect(get).toHaveBeenCalledOnce();
});

describe("what waits to be written", () => {
  it("is counted in keys and values, with the values that they hide", () => {
    const f = new CommitFixture();
    f.store.plant("ra", "old");
    f.write("ra", "12345");
    expect(f.commit.fillingBytes.size).toBe(2 + 3 + 5);
    f.write("ra", "1");
    f.commit.put(key("mark"), Buffer.from("1234567"));
    expect(f.commit.fillingBytes.size).toBe(2 + 3 + 1 + 4 + 7);
    f.timers.turn();
    expect(f.commit.fillingBytes.size).toBe(0);
  });

  it("puts the disk behind from its bound on, and leaves room beyond that", () => {
    withKnobs({ "filling-batch-bytes": 10 }, () => {
      const f = new CommitFixture();
      f.write("ra", "1234567");
      expect(f.commit.isBehind).toBe(false);
      f.write("ra", "12345678");
      expect(f.commit.isBehind).toBe(true);
      expect(f.commit.fillingBytes.max).toBeGreaterThan(10);
    });
  });

  it("counts as under way only once it is durable, where batches are not flushed one by one", () => {
    const f = new CommitFixture("interval");
    f.write("ra", "1");
    f.commit.whenUnderWay(() => f.events.push("under way"));
    f.timers.turn();
    expect(f.events).toEqual(["before"]);
    f.store.complete();
    expect(f.events).toEqual(["before", "after", "under way"]);
  });
});

it("remembers that it has looked for a key in vain, but not for any number of keys", () => {
  const f = new CommitFixture();
  const readsFor = (...names: string[]): number => {
    const before = f.store.readCount;
    for (const name of names) f.pending(name);
    return f.store.readCount - before;
  };
  expect(readsFor("qa", "qb", "qa", "qb")).toBe(2);
  for (let i = 0; i < 30_000; i++) f.pending(`q${i}`);
  expect(readsFor("qa")).toBe(1);
});

it("does not take a mistake of the program in a waiting task for a failure of the disk", () => {
  const f = new CommitFixture();
  f.commit.whenDurable(() => {
    throw new TypeError("a mistake");
  });
  expect(() => f.timers.turn()).toThrow("a mistake");
  expect(f.events).toEqual([]);
});

it("runs nothing for a batch that lands after a failure has closed the store", () => {
  const f = new CommitFixture();
  f.write("ra", "1");
  f.whenDurable("durable");
  f.timers.turn();
  f.scan("durable");
  f.store.answerScan(new StoreError("IO", "the test failed this scan"));
  f.commit.close(() => f.events.push("closed"));
  f.store.complete();
  expect(f.events).toEqual(["before", "failed IO", "closed"]);
});

describe("a clearing that is under way", () => {
  /** The first of two ranges is being cleared. */
  function clearing(prepare: (f: CommitFixture) => void = () => undefined): CommitFixture {
    const f = new CommitFixture();
    prepare(f);
    const ranges = [
      { from: key("a"), to: key("b") },
      { from: key("t"), to: key("u") },
    ];
    f.commit.clear(ranges, () => f.events.push("cleared"));
    f.timers.turn();
    return f;
  }

  it("ends it all when the store cannot remove them", () => {
    const f = clearing(({ store }) =>
      vi
        .spyOn(store, "clear")
        .mockImplementationOnce((_range, done) => done(new StoreError("IO", "it cannot"))),
    );
    expect([f.events, f.store.isClearing]).toEqual([["failed IO"], false]);
  });

  it.each<[string, (f: CommitFixture) => void]>([
    ["the store is closed", (f) => f.commit.close(() => undefined)],
    ["a write has failed", (f) => f.write("ra", "1")],
  ])("does not go on with the next one once %s", (_what, interrupt) => {
    const f = clearing();
    interrupt(f);
    f.timers.turn();
    f.store.fail();
    f.store.endClear();
    expect(f.store.isClearing).toBe(false);
    expect(f.events).not.toContain("cleared");
  });
});

describe("the value that a write hides", () => {
  /** A row that has just been read, as before each write. */
  function justRead(): CommitFixture {
    const f = new CommitFixture();
    f.store.plant("ra", "old");
    f.pending("ra");
    return f;
  }

  it.each<[string, (f: CommitFixture) => void, string | undefined]>([
    ["a write", (f) => f.write("ra", "between"), "between"],
    ["a put", (f) => f.commit.put(key("ra"), Buffer.from("between")), "between"],
    [
      "a look at the disk",
      (f) => {
        f.store.plant("ra", "between");
        f.commit.readStored(key("ra"));
      },
      "between",
    ],
    [
      "a clearing",
      (f) => {
        f.commit.clear([{ from: key("r"), to: key("s") }], () => undefined);
        f.timers.turn();
        f.store.endClear();
      },
      undefined,
    ],
  ])("is not the one that was read before %s", (_what, change, hidden) => {
    const f = justRead();
    change(f);
    f.flush();
    f.write("ra", "new");
    expect(f.durable("ra")).toBe(hidden);
  });

  it("is not read from the store a second time", () => {
    const f = new CommitFixture("always", 0);
    f.pending("ra");
    f.commit.put(key("mark"), Buffer.alloc(0));
    f.write("ra", "new");
    expect(f.store.readCount).toBe(1);
  });
});

it("reads a row from the store once, and not at all after it has written it", () => {
  const f = new CommitFixture();
  f.store.plant("ra", "old");
  expect([f.durable("ra"), f.durable("ra"), f.store.readCount]).toEqual(["old", "old", 1]);
  const other = new CommitFixture("always", 20_000);
  other.write("rb", "new");
  // The read before the write is pushed out of the cache.
  for (let i = 0; i < 1_000; i++) other.durable(`r${i}`);
  other.flush();
  const before = other.store.readCount;
  expect([other.durable("rb"), other.store.readCount]).toEqual(["new", before]);
});

it("finds a key that it looked for in vain, once that was put", () => {
  const f = new CommitFixture();
  f.pending("qa");
  f.commit.put(key("qa"), Buffer.from("1"));
  f.flush();
  expect(f.durable("qa")).toBe("1");
});

it("numbers its batches, and tells which of them are durable", () => {
  const f = new CommitFixture();
  const standing = () => [f.commit.fillingBatch, f.commit.isDurable(1), f.commit.isDurable(2)];
  f.write("ra", "1");
  expect(standing()).toEqual([1, false, false]);
  f.timers.turn();
  expect(standing()).toEqual([2, false, false]);
  f.store.complete();
  expect(standing()).toEqual([2, true, false]);
});

it("lets others add to each batch", () => {
  const f = new CommitFixture();
  f.commit.addToEach(() => f.commit.put(key("journal"), Buffer.alloc(1)));
  for (const name of ["ra", "rb"]) {
    f.write(name, "1");
    f.timers.turn();
    expect(f.store.writing).toEqual([name, "journal"]);
    f.store.complete();
  }
});

it("finds by a probe that the store refuses reads", () => {
  const f = new CommitFixture();
  vi.spyOn(f.store, "get").mockImplementation(() => {
    throw new StoreError("CORRUPT", "a table is damaged");
  });
  expect(() => f.commit.probe()).toThrow("a table is damaged");
});

it("ends a scan with the first answer that fills its page, and counts it until then", () => {
  const f = new CommitFixture();
  for (const name of ["ra", "rb", "rc"]) f.store.plant(name, "old");
  const answer = f.scan("durable", 2);
  expect(f.commit.scansInFlight).toBe(1);
  f.store.answerScan();
  expect([answer.keys, f.commit.scansInFlight]).toEqual([["ra", "rb"], 0]);
});

it("flushes a batch after a clearing before it says that the ranges are gone", () => {
  const f = new CommitFixture();
  f.commit.clear([{ from: key("a"), to: key("b") }], () => f.events.push("cleared"));
  f.timers.turn();
  f.store.endClear();
  f.flush();
  expect([f.events, f.store.syncs]).toEqual([["before", "after", "cleared"], [true]]);
});

it("calls back when it is closed again after it has closed", () => {
  const f = new CommitFixture();
  f.commit.close(() => f.events.push("first"));
  f.timers.turn();
  f.write("ra", "1");
  f.commit.close(() => f.events.push("second"));
  f.timers.turn();
  expect([f.events, f.store.isWriting]).toEqual([["first", "second"], false]);
});

it.each([
  ["always", 0],
  ["interval", 1],
  ["never", 0],
] as const)("has, with the policy %s, %d timers that flush", (policy, timers) => {
  expect(new CommitFixture(policy).timers.armed).toBe(timers);
});

describe("a group commit on a disk that is nearly full", () => {
  const LARGE = "v".repeat(600_000);

  /** Has two large rows. The compaction for what an earlier process may have removed is not counted. */
  function onLowDisk(): CommitFixture {
    const f = new CommitFixture();
    for (const row of ["ra", "rb"]) f.store.plant(row, LARGE);
    f.commit.setDiskLow(true);
    f.store.wholeCompactions = 0;
    return f;
  }

  it("has the store compact once enough was removed or has shrunk, and that is in the store", () => {
    const f = onLowDisk();
    f.commit.write(key("ra"), undefined);
    f.flush();
    f.write("rb", "tombstone");
    f.timers.turn();
    f.commit.setDiskLow(true);
    expect(f.store.wholeCompactions).toBe(0);
    f.store.complete();
    expect(f.store.wholeCompactions).toBe(1);
  });

  it("has it compact nothing for values that are added or renewed", () => {
    const f = onLowDisk();
    for (const row of ["ra", "rb", "rc", "rd"]) f.write(row, LARGE);
    f.flush();
    expect(f.store.wholeCompactions).toBe(0);
  });

  it("has it compact nothing for values that shrink and grow again", () => {
    const f = onLowDisk();
    for (const value of ["small", LARGE, "small", LARGE, "small"]) {
      f.write("ra", value);
      f.flush();
    }
    expect(f.store.wholeCompactions).toBe(0);
  });

  it("lets no growth hide what shrinks later", () => {
    const f = onLowDisk();
    for (const value of [LARGE.repeat(4), LARGE]) {
      f.write("ra", value);
      f.flush();
    }
    expect(f.store.wholeCompactions).toBe(1);
  });

  it("ends the compaction once the disk has room, and asks again when it has none", () => {
    const f = onLowDisk();
    f.store.isCompactingAll = true;
    f.commit.setDiskLow(false);
    expect([f.store.isCompactingAll, f.store.wholeCompactions]).toEqual([false, 0]);
    f.commit.setDiskLow(true);
    expect(f.store.wholeCompactions).toBe(1);
  });

  it("counts what was removed while the disk had room, read or not", () => {
    const f = onLowDisk();
    f.commit.setDiskLow(false);
    f.commit.write(key("ra"), undefined);
    f.commit.remove(key("rb"), LARGE.length);
    f.flush();
    expect([f.durable("rb"), f.store.wholeCompactions]).toEqual([undefined, 0]);
    f.commit.setDiskLow(true);
    expect(f.store.wholeCompactions).toBe(1);
  });
});

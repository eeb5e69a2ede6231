import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { encodeRowKey, type RowKey } from "../../../src/codec/index.js";
import { DataType } from "../../../src/crdt/index.js";
import { RowCache } from "../../../src/storage/row-cache.js";
import { rowRange, rowStoreKey } from "../../../src/storage/store-keys.js";
import { CommitFixture, key } from "./commit-fixture.js";

fc.configureGlobal({ seed: 4002, numRuns: 300 });

const anyStep = fc.record({
  kind: fc.constantFrom("set", "set", "set", "get", "get", "refresh", "delete"),
  name: fc.constantFrom("ra", "rb", "rc", "rd", "re"),
  bytes: fc.option(fc.integer({ min: 0, max: 900 }), { nil: undefined }),
});

const rowKeyOf = (name: string): RowKey => encodeRowKey(DataType.register, "b", Buffer.from(name));

describe("the row cache", () => {
  it("never holds more bytes than it may, and never a value that is not the last", async () => {
    await fc.assert(
      fc.property(
        fc.array(anyStep, { maxLength: 200 }),
        fc.integer({ min: 0, max: 40_000 }),
        (steps, bytesMax) => {
          const cache = new RowCache(bytesMax);
          const last = new Map<string, Buffer | undefined>();
          for (const [step, { kind, name, bytes }] of steps.entries()) {
            const value = bytes === undefined ? undefined : Buffer.alloc(bytes, step);
            if (kind === "set") cache.set(key(name), value);
            else if (kind === "refresh") cache.refresh(key(name), value);
            else if (kind === "delete") cache.delete(key(name));
            const got = cache.get(key(name));
            if (kind === "set" || kind === "refresh") last.set(name, value);
            if (kind === "delete") expect(got).toBe("unknown");
            if (got !== "unknown") expect(got).toEqual(last.get(name));
            expect(cache.bytes).toBeLessThanOrEqual(bytesMax);
            expect(cache.bytes).toBeGreaterThanOrEqual(0);
          }
        },
      ),
    );
  });

  it("keeps a record as it was, whatever becomes of the memory that it came in", () => {
    const cache = new RowCache(100_000);
    const value = Buffer.alloc(100, "x");
    cache.set(key("ra"), value);
    value.fill("y");
    expect(cache.get(key("ra"))).toEqual(Buffer.alloc(100, "x"));
  });

  it("leaves what it handed out as it was, when the record is replaced and when it goes", () => {
    const cache = new RowCache(10_000);
    cache.set(key("ra"), Buffer.alloc(100, "x"));
    const held = cache.get(key("ra"));
    for (let i = 0; i < 1_000; i++) cache.set(key(i % 2 === 0 ? "ra" : `r${i}`), Buffer.alloc(100, "y"));
    expect(held).toEqual(Buffer.alloc(100, "x"));
  });

  it("forgets the rows of a partition that leaves, or a part of them, and no others", () => {
    const cache = new RowCache(100_000);
    const keys = [1, 2, 0xffff].flatMap((partition) =>
      ["a", "b"].map((name) => rowStoreKey(partition, rowKeyOf(name))),
    );
    const known = (): boolean[] => keys.map((each) => cache.get(each) !== "unknown");
    for (const each of keys) cache.set(each, Buffer.alloc(1));
    cache.forget(rowRange(1));
    expect(known()).toEqual([false, false, true, true, true, true]);
    cache.forget(rowRange(2, rowKeyOf("a")));
    expect(known()).toEqual([false, false, true, false, true, true]);
    cache.forget(rowRange(0xffff));
    expect(known()).toEqual([false, false, true, false, false, false]);
    cache.set(rowStoreKey(1, rowKeyOf("a")), Buffer.alloc(2));
    expect(cache.get(rowStoreKey(1, rowKeyOf("a")))).toHaveLength(2);
  });

  it("keeps no record that is larger than a slab, and does not take an older one for it", () => {
    const cache = new RowCache(32_000);
    // A slab has 1,000 bytes, of which the head of the entry takes 12 and the key 2.
    cache.set(key("ra"), Buffer.alloc(986));
    expect(cache.get(key("ra"))).toEqual(Buffer.alloc(986));
    cache.set(key("ra"), Buffer.alloc(987));
    expect(cache.get(key("ra"))).toBe("unknown");
  });

  it("costs a record about the same however many it holds", () => {
    const small = new FullCache(16 * 1024);
    const large = new FullCache(32 * 1024 * 1024);
    let smallUs = 0;
    let largeUs = 0;
    for (let turn = 0; turn < 20; turn++) {
      smallUs += small.cpuUsOfSets(2_000);
      largeUs += large.cpuUsOfSets(2_000);
    }
    expect(largeUs / smallUs).toBeLessThan(16);
  });

  it("drops what was used longest ago", () => {
    const cache = new RowCache(100_000);
    for (let i = 0; i < 10_000; i++) {
      cache.set(key(`r${i}`), Buffer.alloc(100));
      cache.get(key("r0"));
    }
    const isHeld = (i: number): boolean => cache.get(key(`r${i}`)) !== "unknown";
    expect([0, 1, 9_000, 9_900, 9_999].map(isHeld)).toEqual([true, false, false, true, true]);
  });

  it("remembers absence, so that a new key's first write reads nothing", () => {
    const f = new CommitFixture();
    expect(f.pending("ra")).toBeUndefined();
    expect(f.store.readCount).toBe(1);
    f.write("ra", "1");
    f.flush();
    expect([f.pending("ra"), f.durable("ra")]).toEqual(["1", "1"]);
    expect(f.store.readCount).toBe(1);
  });

  it("takes no log entries or clocks in when they are written: they would push rows out", () => {
    const f = new CommitFixture();
    f.commit.put(key("l1"), Buffer.from("entry"));
    expect(f.store.readCount).toBe(0);
    f.flush();
    expect(f.durable("l1")).toBe("entry");
    expect(f.store.readCount).toBe(1);
  });
});

class FullCache {
  readonly #cache: RowCache;
  readonly #value = Buffer.alloc(100);
  #keys = 0;

  constructor(bytesMax: number) {
    this.#cache = new RowCache(bytesMax);
    this.cpuUsOfSets(100_000);
  }

  /** Each of a new key, for which the oldest goes. */
  cpuUsOfSets(count: number): number {
    const before = process.cpuUsage();
    for (const last = this.#keys + count; this.#keys < last; this.#keys++)
      this.#cache.set(key(`r${this.#keys}`), this.#value);
    return process.cpuUsage(before).user;
  }
}

it("forgets a range from its first key on, and keeps the key at its end", () => {
  const cache = new RowCache(100_000);
  const [a, b, c] = [key("r00a"), key("r00b"), key("r00c")];
  for (const each of [a, b, c]) cache.set(each, undefined);
  cache.forget({ from: b, to: c });
  expect([a, b, c].map((each) => cache.get(each))).toEqual([undefined, "unknown", undefined]);
});

it.each([
  ["the beginning of a partition", "r00", "r00b", [false, true, true, true]],
  ["two partitions", "r00", "r02", [false, false, false, true]],
])("forgets a range that is %s, and no more", (_what, from, to, known) => {
  const cache = new RowCache(100_000);
  const keys = ["r00a", "r00c", "r01a", "r02a"].map(key);
  for (const each of keys) cache.set(each, undefined);
  cache.forget({ from: key(from), to: key(to) });
  expect(keys.map((each) => cache.get(each) !== "unknown")).toEqual(known);
});

it("keeps nothing of the keys that it has dropped, so a correction does not bring them back", () => {
  const cache = new RowCache(20_000);
  const keys = Array.from({ length: 1_000 }, (_, i) => key(`r00${i}`));
  for (const each of keys) cache.set(each, Buffer.alloc(100));
  const dropped = keys.filter((each) => cache.get(each) === "unknown");
  expect(dropped.length).toBeGreaterThan(800);
  const back = dropped.filter((each) => {
    cache.refresh(each, Buffer.alloc(1));
    return cache.get(each) !== "unknown";
  });
  expect(back).toEqual([]);
});

it("keeps a record that is in use when the memory that it first lay in is dropped", () => {
  const cache = new RowCache(20_000);
  cache.set(key("r00used"), Buffer.alloc(100));
  let misses = 0;
  for (let i = 0; i < 1_000; i++) {
    cache.set(key(`r00${i}`), Buffer.alloc(100));
    if (cache.get(key("r00used")) === "unknown") misses++;
  }
  expect(misses).toBe(0);
});

it("tells keys apart that have the same hash", () => {
  // Among 200,000 keys of one partition, about twenty pairs share their 30 bits.
  const cache = new RowCache(64 * 1024 * 1024);
  const names = Array.from({ length: 200_000 }, (_, i) => `r00${String(i).padStart(6, "0")}`);
  for (const name of names) cache.set(key(name), Buffer.from(name));
  expect(names.filter((name) => String(cache.get(key(name))) !== name)).toEqual([]);
});

describe("a record that is replaced where it was read", () => {
  const [one, other] = [Buffer.alloc(100, 1), Buffer.alloc(100, 2)];

  function cacheWithOne(): { readonly cache: RowCache; readonly place: number } {
    const cache = new RowCache(32_000);
    cache.set(key("ra"), one);
    cache.get(key("ra"));
    return { cache, place: cache.lastPlace };
  }

  it("takes no more room, and leaves the copy that was handed out as it is", () => {
    const { cache, place } = cacheWithOne();
    const [bytes, before] = [cache.bytes, cache.get(key("ra"))];
    cache.set(key("ra"), other, place);
    expect([cache.get(key("ra")), cache.bytes, before]).toEqual([other, bytes, one]);
  });

  it.each([
    ["has moved", (cache: RowCache) => cache.set(key("ra"), one)],
    ["was deleted", (cache: RowCache) => cache.delete(key("ra"))],
    [
      "was dropped",
      (cache: RowCache) => {
        for (let at = 0; at < 1_000; at++) cache.set(key(`rb${at}`), one);
      },
    ],
  ])("is kept all the same if its entry %s", (_what, change) => {
    const { cache, place } = cacheWithOne();
    change(cache);
    cache.set(key("ra"), other, place);
    expect(cache.get(key("ra"))).toEqual(other);
  });

  it.each([[Buffer.alloc(99, 3)], [Buffer.alloc(101, 3)], [undefined]])(
    "may have another length, or be gone",
    (record) => {
      const { cache, place } = cacheWithOne();
      cache.set(key("rb"), one);
      cache.set(key("ra"), record, place);
      expect([cache.get(key("ra")), cache.get(key("rb"))]).toEqual([record, one]);
    },
  );
});

/**
 * What every `Store` must do, whatever it lies on. Each implementation runs this suite over a fixture that can open
 * the same contents again and again.
 */
import * as fc from "fast-check";
import { afterEach, beforeEach, describe, expect, test } from "vitest";
import type {
  Change,
  Entry,
  KeyRange,
  PageLimits,
  Store,
  StoreError,
  StoreSnapshot,
} from "../../../src/runtime/index.js";

export interface StoreFixture {
  /** Opens the store, with what was written through the last one once that was closed. */
  open(done: (error: StoreError | undefined, store: Store | undefined) => void): void;
  /** Makes callbacks come that do not come by themselves. */
  drive(): void;
  dispose(): Promise<void>;
}

const EVERYTHING: KeyRange = { from: Buffer.alloc(0), to: Buffer.alloc(64, 0xff) };

export function describeStore(name: string, makeFixture: () => Promise<StoreFixture>): void {
  describe(`${name} as a store`, () => {
    let fixture: StoreFixture;
    let store: Store;

    beforeEach(async () => {
      fixture = await makeFixture();
      store = await open();
    });

    afterEach(async () => {
      await close(store);
      await fixture.dispose();
    });

    function settled<T>(
      start: (resolve: (result: T) => void, reject: (error: Error) => void) => void,
    ): Promise<T> {
      return new Promise((resolve, reject) => {
        start(resolve, reject);
        fixture.drive();
      });
    }

    function open(): Promise<Store> {
      return settled((resolve, reject) =>
        fixture.open((error, opened) =>
          opened === undefined ? reject(error ?? new Error("neither error nor store")) : resolve(opened),
        ),
      );
    }

    function close(closing: Store): Promise<void> {
      return settled((resolve) => closing.close(() => resolve()));
    }

    function write(changes: readonly Change[], sync = false): Promise<void> {
      return settled((resolve, reject) =>
        store.write(changes, sync, (error) => (error === undefined ? resolve() : reject(error))),
      );
    }

    function scan(range: KeyRange, limit = 1_000): Promise<Entry[]> {
      return settled((resolve, reject) =>
        store.scan(range, limit, (error, entries) =>
          error === undefined ? resolve(entries) : reject(error),
        ),
      );
    }

    async function scannedKeys(range: KeyRange, limit?: number): Promise<string[]> {
      return (await scan(range, limit)).map(([key]) => key.toString("latin1"));
    }

    function page(
      snapshot: StoreSnapshot,
      from: KeyRange,
      most: Partial<PageLimits> = {},
    ): Promise<string[]> {
      return settled((resolve, reject) =>
        snapshot.scan(from, { entries: 1_000, bytes: 1_000_000, ...most }, (error, answer) => {
          if (error !== undefined) return reject(error);
          resolve([...answer.entries.map(String), ...(answer.isLast ? [] : ["more"])]);
        }),
      );
    }

    function read(
      snapshot: StoreSnapshot,
      keys: readonly string[],
      bytesMax = 1_000,
    ): Promise<(string | undefined)[]> {
      return settled((resolve, reject) =>
        snapshot.read(keys.map(bytes), bytesMax, (error, values) =>
          error === undefined ? resolve(values.map((value) => value?.toString())) : reject(error),
        ),
      );
    }

    test("takes a string for the bytes of its code units", async () => {
      const [one, other] = [Buffer.from("1"), Buffer.from("2")];
      await write([
        { key: "a\xff", value: one },
        { key: "b\x00", value: other },
      ]);
      expect([store.get(Buffer.from([0x61, 0xff])), store.get("b\x00")]).toEqual([one, other]);
    });

    test("gets what was put, and nothing for other keys", async () => {
      await write([put("a", "1"), put("b", "2")]);
      expect(store.get(bytes("a"))).toEqual(bytes("1"));
      expect(store.get(bytes("b"))).toEqual(bytes("2"));
      expect(store.get(bytes("c"))).toBeUndefined();
      expect(store.get(bytes("aa"))).toBeUndefined();
    });

    test("takes keys and values that are not Buffers", async () => {
      await write([{ key: Uint8Array.of(0, 1, 2).subarray(1), value: Uint8Array.of(9, 8, 7).subarray(1) }]);
      expect(store.get(Uint8Array.of(1, 2))).toEqual(Buffer.of(8, 7));
      expect(await scan({ from: Uint8Array.of(1), to: Uint8Array.of(2) })).toEqual([
        [Buffer.of(1, 2), Buffer.of(8, 7)],
      ]);
    });

    test("overwrites and removes", async () => {
      await write([put("a", "1"), put("b", "2")]);
      await write([put("a", "3"), remove("b"), remove("never there")]);
      expect(store.get(bytes("a"))).toEqual(bytes("3"));
      expect(store.get(bytes("b"))).toBeUndefined();
      expect(await scannedKeys(EVERYTHING)).toEqual(["a"]);
    });

    test("clears a range beside other writes, and nothing around it", async () => {
      const inside = Array.from({ length: 3_000 }, (_, row) => put(`b${String(row).padStart(4, "0")}`, "1"));
      await write([put("a", "1"), ...inside, put("c", "1")]);
      const cleared = settled<void>((resolve, reject) =>
        store.clear({ from: bytes("b"), to: bytes("c") }, (error) =>
          error === undefined ? resolve() : reject(error),
        ),
      );
      await write([put("d", "1")], true);
      await cleared;
      expect(await scannedKeys(EVERYTHING)).toEqual(["a", "c", "d"]);
      await close(store);
      store = await open();
      expect(await scannedKeys(EVERYTHING)).toEqual(["a", "c", "d"]);
    });

    test("keeps an empty value apart from no value", async () => {
      await write([put("a", "")]);
      expect(store.get(bytes("a"))).toEqual(Buffer.alloc(0));
    });

    test("applies the changes of a batch in order", async () => {
      await write([put("a", "1"), remove("a"), put("b", "1"), put("b", "2"), remove("c"), put("c", "3")]);
      expect(store.get(bytes("a"))).toBeUndefined();
      expect(store.get(bytes("b"))).toEqual(bytes("2"));
      expect(store.get(bytes("c"))).toEqual(bytes("3"));
    });

    test("shows a batch whole or not at all while it is being written", async () => {
      const keys = Array.from({ length: 50 }, (_, index) => `key-${index}`);
      // Scans, because they see one moment of the store; the write may land between two gets.
      const scans: Promise<Entry[]>[] = [];
      const writing = settled<void>((resolve) => {
        store.write(
          keys.map((key) => put(key, "1")),
          true,
          () => resolve(),
        );
        scans.push(scan(EVERYTHING), scan(EVERYTHING));
      });
      await writing;
      for (const seen of await Promise.all(scans)) {
        expect([0, 50]).toContain(seen.length);
      }
      expect(await scannedKeys(EVERYTHING)).toHaveLength(50);
    });

    test("accepts an empty batch, flushed or not", async () => {
      await write([put("", "held under the empty key"), put("a", "1")]);
      await write([], false);
      await write([], true);
      expect(store.get(bytes(""))).toEqual(bytes("held under the empty key"));
      await write([remove("")]);
      await write([], true);
      expect(await scannedKeys(EVERYTHING)).toEqual(["a"]);
    });

    test("orders keys by unsigned bytes, a prefix before what it begins", async () => {
      const inOrder = [
        "\x00",
        "\x00\x00",
        "\x00\xff",
        "\x01",
        "\x7f",
        "\x80",
        "a",
        "a\x00",
        "a\xff",
        "b",
        "\xff",
        "\xff\xff",
      ];
      const sorted = [...inOrder].sort((a, b) => Buffer.compare(bytes(a), bytes(b)));
      await write([...inOrder].reverse().map((key) => put(key, key)));
      expect(await scannedKeys(EVERYTHING)).toEqual(sorted);
      expect(await scannedKeys({ ...EVERYTHING, reverse: true })).toEqual([...sorted].reverse());
      for (const key of inOrder) {
        expect(store.get(bytes(key))).toEqual(bytes(key));
      }
    });

    test("scans from the first key on, up to the last one, which is left out", async () => {
      await write(["a", "b", "c", "d"].map((key) => put(key, key)));
      expect(await scannedKeys(range("b", "d"))).toEqual(["b", "c"]);
      expect(await scannedKeys({ ...range("b", "d"), reverse: true })).toEqual(["c", "b"]);
      expect(await scannedKeys(range("aa", "cc"))).toEqual(["b", "c"]);
      expect(await scannedKeys({ ...range("aa", "cc"), reverse: true })).toEqual(["c", "b"]);
    });

    test("scans the same keys where nobody looks at the values", async () => {
      await write(["a", "b", "c"].map((key) => put(key, key)));
      expect(await scannedKeys({ ...EVERYTHING, keysOnly: true })).toEqual(["a", "b", "c"]);
      expect(await scannedKeys({ ...EVERYTHING, keysOnly: true, reverse: true }, 2)).toEqual(["c", "b"]);
    });

    test("finds nothing in an empty range, an empty store, or with a limit of 0", async () => {
      expect(await scan(EVERYTHING)).toEqual([]);
      await write(["a", "b"].map((key) => put(key, key)));
      expect(await scan(range("b", "b"))).toEqual([]);
      expect(await scan(range("b", "a"))).toEqual([]);
      expect(await scan(range("c", "d"))).toEqual([]);
      expect(await scan(EVERYTHING, 0)).toEqual([]);
    });

    test("stops a scan at its limit, whichever way it goes", async () => {
      await write(["a", "b", "c"].map((key) => put(key, key)));
      expect(await scannedKeys(EVERYTHING, 2)).toEqual(["a", "b"]);
      expect(await scannedKeys({ ...EVERYTHING, reverse: true }, 2)).toEqual(["c", "b"]);
      expect(await scannedKeys(EVERYTHING, 3)).toEqual(["a", "b", "c"]);
    });

    test("scans more than one chunk of large values", async () => {
      const value = Buffer.alloc(100_000, 7);
      const keys = Array.from({ length: 40 }, (_, index) => `k${String(index).padStart(2, "0")}`);
      await write(keys.map((key) => ({ key: bytes(key), value })));
      const entries = await scan(EVERYTHING);
      expect(entries.map(([key]) => key.toString())).toEqual(keys);
      expect(entries.every(([, held]) => held.equals(value))).toBe(true);
    });

    test("scans the store as it was when the scan began", async () => {
      await write([put("a", "1")]);
      const seen = settled<Entry[]>((resolve) =>
        store.scan(EVERYTHING, 10, (_, entries) => resolve(entries)),
      );
      await write([put("a", "2"), put("b", "2")]);
      expect(await seen).toEqual([[bytes("a"), bytes("1")]]);
    });

    test("hands out buffers that later changes leave alone", async () => {
      await write([put("a", "before")]);
      const got = store.get(bytes("a"));
      const scanned = await scan(EVERYTHING);
      await write([put("a", "after!")]);
      expect(got).toEqual(bytes("before"));
      expect(scanned).toEqual([[bytes("a"), bytes("before")]]);
    });

    test("never calls back before it returns", async () => {
      const early: string[] = [];
      const check = (what: string, start: (done: () => void) => void) =>
        settled<void>((resolve) => {
          let hasReturned = false;
          start(() => {
            if (!hasReturned) {
              early.push(what);
            }
            resolve();
          });
          hasReturned = true;
        });
      const checkAll = async (state: string) => {
        await check(`write, ${state}`, (done) => store.write([put("a", "1")], false, done));
        await check(`empty write, ${state}`, (done) => store.write([], false, done));
        await check(`scan, ${state}`, (done) => store.scan(EVERYTHING, 10, done));
        await check(`empty scan, ${state}`, (done) => store.scan(EVERYTHING, 0, done));
      };
      await checkAll("open");
      await check("close", (done) => store.close(done));
      await checkAll("closed");
      await check("close again", (done) => store.close(done));
      expect(early).toEqual([]);
    });

    test("keeps what was written over close and open", async () => {
      await write([put("a", "1"), put("b", "1")], true);
      await write([put("b", "2")], false);
      await close(store);
      store = await open();
      expect(store.get(bytes("a"))).toEqual(bytes("1"));
      expect(store.get(bytes("b"))).toEqual(bytes("2"));
      await write([remove("a")]);
      await close(store);
      store = await open();
      expect(await scannedKeys(EVERYTHING)).toEqual(["b"]);
    });

    test("answers CLOSED to everything from the moment that close is called", async () => {
      await write([put("a", "1")]);
      const closing = close(store);
      const check = async () => {
        expect(() => store.get(bytes("a"))).toThrowError(expect.objectContaining({ code: "CLOSED" }));
        await expect(write([put("a", "2")])).rejects.toMatchObject({ name: "StoreError", code: "CLOSED" });
        await expect(scan(EVERYTHING)).rejects.toMatchObject({ name: "StoreError", code: "CLOSED" });
      };
      await check();
      await closing;
      await check();
    });

    test("closes as often as it is asked to, and says so each time", async () => {
      await Promise.all([close(store), close(store)]);
      await close(store);
    });

    test("ends the write in flight before it has closed", async () => {
      const order: string[] = [];
      await settled<void>((resolve) => {
        store.write([put("a", "1")], true, (error) =>
          order.push(error === undefined ? "written" : error.code),
        );
        store.close(() => {
          order.push("closed");
          resolve();
        });
      });
      expect(order).toEqual(["written", "closed"]);
      store = await open();
      expect(store.get(bytes("a"))).toEqual(bytes("1"));
    });

    test("answers a scan in flight though it is being closed", async () => {
      await write([put("a", "1")]);
      let answers = 0;
      await settled<void>((resolve) => {
        store.scan(EVERYTHING, 10, () => {
          answers += 1;
          resolve();
        });
        store.close(() => undefined);
      });
      expect(answers).toBe(1);
    });

    test("a snapshot shows the store as it was when it was taken", async () => {
      await write([put("a", "1"), put("b", "1"), put("c", "1")]);
      const snapshot = store.snapshot([EVERYTHING]);
      await write([put("a", "2"), remove("b"), put("d", "2")]);
      expect(await read(snapshot, ["a", "b", "d"])).toEqual(["1", "1", undefined]);
      expect(await page(snapshot, EVERYTHING)).toEqual(["a,1", "b,1", "c,1"]);
      expect(await scannedKeys(EVERYTHING)).toEqual(["a", "c", "d"]);
      snapshot.close();
    });

    test("a page of a snapshot ends with the entry that fills it", async () => {
      await write(["a", "b", "c", "d"].map((key) => put(key, "12345")));
      const snapshot = store.snapshot([EVERYTHING]);
      const [a, b, c, d] = ["a,12345", "b,12345", "c,12345", "d,12345"];
      expect(await page(snapshot, EVERYTHING, { entries: 3 })).toEqual([a, b, c, "more"]);
      expect(await page(snapshot, EVERYTHING, { bytes: 1 })).toEqual([a, "more"]);
      expect(await page(snapshot, EVERYTHING, { bytes: 12 })).toEqual([a, b, "more"]);
      expect(await page(snapshot, EVERYTHING, { bytes: 13 })).toEqual([a, b, c, "more"]);
      expect(await page(snapshot, EVERYTHING, { entries: 5 })).toEqual([a, b, c, d]);
      expect(await page(snapshot, range("x", "z"))).toEqual([]);
      expect(await page(snapshot, range("b", "a"))).toEqual([]);
      snapshot.close();
    });

    test("pages of a snapshot that follow each other have every entry once, whatever is read between them", async () => {
      const keys = ["a", "b", "b\x00", "b\x00\x00", "c", "d", "e"];
      await write(keys.map((key) => put(key, "1")));
      const limits = [{ entries: 1 }, { entries: 2 }, { bytes: 1 }, { bytes: 4 }, { entries: 3, bytes: 5 }];
      for (const most of limits)
        for (const between of [undefined, EVERYTHING, range("b\x00", "z")]) {
          const snapshot = store.snapshot([EVERYTHING]);
          const found: string[] = [];
          for (let from = "a", isLast = false; !isLast;) {
            const entries = await page(snapshot, range(from, "e"), most);
            isLast = entries.at(-1) !== "more";
            if (!isLast) entries.pop();
            found.push(...entries.map((entry) => entry.slice(0, -2)));
            from = `${found.at(-1)}\x00`;
            if (between !== undefined) await page(snapshot, between, most);
          }
          expect(found).toEqual(keys.slice(0, -1));
          snapshot.close();
        }
    });

    test("a snapshot reads each of its ranges, and refuses other keys", async () => {
      await write(["a", "b", "c", "d"].map((key) => put(key, "12")));
      const snapshot = store.snapshot([range("a", "b"), range("c", "e")]);
      await write([remove("a"), remove("c")]);
      expect(
        await Promise.all([
          read(snapshot, ["d", "c"], 2),
          page(snapshot, range("a", "b")),
          read(snapshot, ["c"]),
        ]),
      ).toEqual([["12"], ["a,12"], ["12"]]);
      await expect(read(snapshot, ["bb"])).rejects.toThrow(RangeError);
      await expect(page(snapshot, range("a", "e"))).rejects.toThrow(RangeError);
      snapshot.close();
    });

    test("a snapshot answers as a sorted map does, in whichever order it is read", async () => {
      const keys = Array.from({ length: 200 }, (_, at) => `k${String(at).padStart(3, "0")}`);
      const held = keys.filter((_, at) => at % 3 === 0 || (at > 50 && at < 120));
      await write([put("a", "1"), put("z", "1"), ...held.map((key) => put(key, key))]);
      const key = fc.constantFrom(...keys, "k", "k999");
      const step = fc.oneof(
        fc.array(key, { minLength: 1, maxLength: 6 }),
        fc.array(key, { minLength: 1, maxLength: 40 }).map((some) => some.sort()),
        fc.record({ from: key, to: key, entries: fc.integer({ min: 1, max: 50 }) }),
      );
      await fc.assert(
        fc.property(fc.array(step), async (steps) => {
          const snapshot = store.snapshot([range("k", "l")]);
          for (const each of steps) {
            if (Array.isArray(each)) {
              expect(await read(snapshot, each)).toEqual(
                each.map((one) => held.find((other) => other === one)),
              );
              continue;
            }
            const { entries, from, to } = each;
            const within = held.filter((one) => one >= from && one < to).slice(0, entries);
            expect(await page(snapshot, range(from, to), { entries })).toEqual([
              ...within.map((one) => `${one},${one}`),
              ...(within.length === entries ? ["more"] : []),
            ]);
          }
          snapshot.close();
        }),
      );
    });

    test("a snapshot that is verified is closed", async () => {
      await write([put("a", "1"), put("b", "1")]);
      const snapshot = store.snapshot([range("a", "c"), range("x", "z")]);
      await page(snapshot, range("a", "c"), { entries: 1 });
      expect(await settled((resolve) => snapshot.verify(resolve))).toBeUndefined();
      await expect(read(snapshot, ["b"])).rejects.toMatchObject({ code: "CLOSED" });
    });

    test("a snapshot answers CLOSED once it or its store is closed", async () => {
      await write([put("a", "1")]);
      const [closed, open] = [store.snapshot([EVERYTHING]), store.snapshot([EVERYTHING])];
      closed.close();
      closed.close();
      const check = async (snapshot: StoreSnapshot): Promise<void> => {
        await expect(read(snapshot, ["a"])).rejects.toMatchObject({ code: "CLOSED" });
        await expect(page(snapshot, EVERYTHING)).rejects.toMatchObject({ code: "CLOSED" });
      };
      await check(closed);
      expect(await read(open, ["a"])).toEqual(["1"]);
      await close(store);
      await check(open);
      expect(() => store.snapshot([EVERYTHING])).toThrowError(expect.objectContaining({ code: "CLOSED" }));
      open.close();
    });

    test("holds what a sorted map holds, whatever is done to it", async () => {
      const key = fc.uint8Array({ maxLength: 3 });
      const change = fc.record({
        key,
        value: fc.option(fc.uint8Array({ maxLength: 4 }), { nil: undefined }),
      });
      const batches = fc.array(fc.array(change, { maxLength: 8 }), { maxLength: 6 });
      const query = fc.record({ from: key, to: key, reverse: fc.boolean() });
      await fc.assert(
        fc.property(batches, query, fc.integer({ min: 0, max: 10 }), async (written, asked, limit) => {
          const old = await scan({ ...EVERYTHING }, 10_000);
          await write(old.map(([held]) => ({ key: held, value: undefined })));
          const model = new Map<string, Buffer>();
          for (const batch of written) {
            await write(batch);
            for (const { key: changed, value } of batch) {
              const name = Buffer.from(changed).toString("latin1");
              if (value === undefined) {
                model.delete(name);
              } else {
                model.set(name, Buffer.from(value));
              }
            }
          }
          expect(await scan(asked, limit)).toEqual(expectedEntries(model, asked, limit));
        }),
        { numRuns: 60 },
      );
    });
  });
}

function expectedEntries(model: ReadonlyMap<string, Buffer>, asked: KeyRange, limit: number): Entry[] {
  const inRange = [...model]
    .map(([name, value]): Entry => [bytes(name), value])
    .filter(([key]) => Buffer.compare(key, asked.from) >= 0 && Buffer.compare(key, asked.to) < 0)
    .sort(([a], [b]) => Buffer.compare(a, b));
  return (asked.reverse === true ? inRange.reverse() : inRange).slice(0, limit);
}

function bytes(text: string): Buffer {
  return Buffer.from(text, "latin1");
}

function put(key: string, value: string): Change {
  return { key: bytes(key), value: bytes(value) };
}

function remove(key: string): Change {
  return { key: bytes(key), value: undefined };
}

function range(from: string, to: string): KeyRange {
  return { from: bytes(from), to: bytes(to) };
}

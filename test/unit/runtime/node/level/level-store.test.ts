import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";
import { runInNewContext } from "node:vm";
import { Level } from "level";
import { MemoryLevel } from "memory-level";
import { expect, test } from "vitest";
import { StoreError } from "../../../../../src/runtime/index.js";
import { type LevelDatabase, LevelStore } from "../../../../../src/runtime/node/index.js";
import { describeStore } from "../../store-conformance.js";

const ENCODINGS = { keyEncoding: "buffer", valueEncoding: "buffer" };

describeStore("LevelStore over memory-level", async () => {
  const database = new MemoryLevel<Buffer, Buffer>(ENCODINGS);
  return {
    open: (done) => LevelStore.open(database, done),
    drive: () => undefined,
    dispose: () => database.close(),
  };
});

describeStore("LevelStore over level", async () => {
  const folder = await mkdtemp(join(tmpdir(), "atoll-level-store-"));
  return {
    open: (done) => LevelStore.open(new Level<Buffer, Buffer>(folder, ENCODINGS) as LevelDatabase, done),
    drive: () => undefined,
    dispose: () => rm(folder, { recursive: true }),
  };
});

/** A database whose next write fails as LevelDB's do. */
function failingOnce(failure: Error): LevelDatabase {
  const database = new MemoryLevel<Buffer, Buffer>(ENCODINGS);
  const chainedBatch = database.batch.bind(database);
  let hasFailed = false;
  Object.assign(database, {
    batch: () => {
      const batch = chainedBatch();
      if (!hasFailed) {
        hasFailed = true;
        Object.assign(batch, { write: () => Promise.reject(failure) });
      }
      return batch;
    },
  });
  return database;
}

function codeOf(failure: Error): Promise<string[]> {
  return new Promise((resolve, reject) => {
    LevelStore.open(failingOnce(failure), (error, store) => {
      if (store === undefined) {
        reject(error);
        return;
      }
      const change = { key: Buffer.from("k"), value: Buffer.from("v") };
      const told = (error: StoreError | undefined) => error?.code ?? "none";
      store.write([change], true, (first) =>
        store.write([change], true, (second) => store.close(() => resolve([told(first), told(second)]))),
      );
    });
  });
}

test.each([
  ["DISK_FULL", levelError("LEVEL_IO_ERROR", "IO error: /d/000005.log: No space left on device")],
  [
    "DISK_FULL",
    new Error("wrapped", { cause: levelError("ENOSPC", "ENOSPC: no space left on device, write") }),
  ],
  [
    "DISK_FULL",
    runInNewContext('new Error("of another realm", { cause: new Error("No space left on device") })'),
  ],
  ["LOCKED", runInNewContext('Object.assign(new Error("of another realm"), { code: "LEVEL_LOCKED" })')],
  ["CORRUPT", levelError("LEVEL_CORRUPTION", "Corruption: block checksum mismatch")],
  ["IO", levelError("LEVEL_IO_ERROR", "IO error: /d/000005.log: Input/output error")],
  ["LOCKED", levelError("LEVEL_LOCKED", "IO error: lock /d/LOCK: already held by process")],
])("reports %s, and refuses every write after the failed one", async (code, failure) => {
  expect(await codeOf(failure)).toEqual([code, code]);
});

test("acknowledges no write after a removal of a range has failed, not even one that was under way", async () => {
  const database = new MemoryLevel<Buffer, Buffer>(ENCODINGS);
  const failure = levelError("LEVEL_IO_ERROR", "IO error: /d/000005.log: No space left on device");
  const store = await promisify(LevelStore.open)(database);
  if (store === undefined) throw new Error("the store did not open");
  const write = () => promisify(store.write.bind(store))([{ key: "k", value: Buffer.of(1) }], true);
  Object.assign(database, { clear: () => Promise.reject(failure) });
  const clearing = promisify(store.clear.bind(store))({ from: Buffer.from("a"), to: Buffer.from("b") });
  const outcomes = [
    ...(await Promise.allSettled([clearing, write()])),
    ...(await Promise.allSettled([write()])),
  ];
  expect(outcomes).toMatchObject(Array(3).fill({ reason: { code: "DISK_FULL" } }));
  await database.close();
});

function levelError(code: string, message: string): Error {
  return Object.assign(new Error(message), { code });
}

test("a write with sync flushes the logs of those without it before, and of a range that is being cleared", async () => {
  let flushes = 0;
  const database = new MemoryLevel<Buffer, Buffer>(ENCODINGS);
  let endClear = noop;
  const clearing = new Promise<void>((resolve) => {
    endClear = resolve;
  });
  Object.assign(database, { clear: () => clearing });
  const flushLogs = async (): Promise<void> => {
    flushes++;
  };
  const events = {
    corrupt: noop,
    unreadable: noop,
    closing: noop,
    closed: () => Promise.resolve(),
    flushLogs,
  };
  const store = await new Promise<LevelStore>((resolve, reject) =>
    LevelStore.open(
      database,
      (error, opened) => (opened === undefined ? reject(error) : resolve(opened)),
      events,
    ),
  );
  const flushesAfter = (isSynced: boolean): Promise<number> =>
    new Promise((resolve, reject) =>
      store.write([{ key: Buffer.from("k"), value: Buffer.from("v") }], isSynced, (error) =>
        error === undefined ? resolve(flushes) : reject(error),
      ),
    );
  expect(await flushesAfter(true)).toBe(0);
  expect(await flushesAfter(false)).toBe(0);
  expect(await flushesAfter(true)).toBe(1);
  expect(await flushesAfter(true)).toBe(1);
  const cleared = new Promise((resolve) =>
    store.clear({ from: Buffer.from("a"), to: Buffer.from("b") }, resolve),
  );
  expect(await flushesAfter(true)).toBe(2);
  expect(await flushesAfter(true)).toBe(3);
  endClear();
  await cleared;
  expect(await flushesAfter(true)).toBe(4);
  expect(await flushesAfter(true)).toBe(4);
  await new Promise<void>((resolve) => store.close(resolve));
});

test("a read that fails says so, though the owner cannot note it on the same disk", async () => {
  const database = new MemoryLevel<Buffer, Buffer>(ENCODINGS);
  const unreadable = (): void => {
    throw levelError("EROFS", "EROFS: read-only file system");
  };
  const events = {
    corrupt: unreadable,
    unreadable,
    closing: noop,
    closed: () => Promise.resolve(),
    flushLogs: async () => noop(),
  };
  const store = await new Promise<LevelStore | undefined>((resolve) =>
    LevelStore.open(database, (_error, opened) => resolve(opened), events),
  );
  for (const [code, message] of [
    ["IO", "IO error: /d/000005.ldb: Input/output error"],
    ["CORRUPT", "Corruption: block checksum mismatch"],
  ] as const) {
    Object.assign(database, {
      getSync: () => {
        throw new Error(message);
      },
    });
    const get = (): unknown => store?.get(Buffer.from("k"));
    expect(get).toThrow(StoreError);
    expect(get).toThrow(
      expect.objectContaining({
        code,
        message: expect.stringMatching(/^cannot read .*; this could not be noted .*EROFS/),
      }),
    );
  }
  await new Promise<void>((resolve) => store?.close(resolve));
});

function noop(): void {}

test("a large range is removed in parts, and a store that closes does not wait for all of them", async () => {
  const database = new MemoryLevel<Buffer, Buffer>(ENCODINGS);
  const limits: unknown[] = [];
  const clear = database.clear.bind(database) as (options: { limit?: number }) => Promise<void>;
  Object.assign(database, {
    clear: (options: { limit?: number }) => {
      limits.push(options.limit);
      return clear(options);
    },
  });
  const store = await new Promise<LevelStore>((resolve, reject) =>
    LevelStore.open(database, (error, opened) => (opened === undefined ? reject(error) : resolve(opened))),
  );
  const fill = (): Promise<unknown> => {
    const keys = Array.from({ length: 45_000 }, (_, at) => Buffer.from(`a${at}`));
    const changes = [...keys, Buffer.from("b")].map((key) => ({ key, value: Buffer.from("v") }));
    return new Promise((done) => store.write(changes, true, done));
  };
  const cleared = (): Promise<StoreError | undefined> =>
    new Promise((done) => store.clear({ from: Buffer.from("a"), to: Buffer.from("b") }, done));
  await fill();
  expect(await cleared()).toBeUndefined();
  const left = await new Promise((done) =>
    store.scan({ from: Buffer.from("a"), to: Buffer.from("c") }, 10, (_error, entries) =>
      done(entries.map(([key]) => key.toString())),
    ),
  );
  expect([left, limits]).toEqual([["b"], [20_000, 20_000, 20_000]]);
  await fill();
  const interrupted = cleared();
  await new Promise<void>((closed) => store.close(closed));
  expect(await interrupted).toMatchObject({ code: "CLOSED" });
  expect(limits.length).toBeLessThan(6);
});

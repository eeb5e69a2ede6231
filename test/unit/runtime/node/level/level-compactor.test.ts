/** The disk space of cleared ranges, on LevelDB itself. */
import { randomBytes } from "node:crypto";
import { mkdtemp, readdir, rm, stat } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";
import { Level } from "level";
import { afterEach, beforeEach, expect, it, onTestFinished, vi } from "vitest";
import { LevelStore } from "../../../../../src/runtime/node/index.js";
import {
  type CompactionLimits,
  RangeCompactor,
} from "../../../../../src/runtime/node/level/level-compactor.js";
import {
  approximateSize,
  compactRange,
  type LevelDatabase,
} from "../../../../../src/runtime/node/level/level-database.js";

const MEBIBYTE = 1024 * 1024;
const VALUE_BYTES = 16 * 1024;
const PATIENT = { timeout: 20_000 };

let folder: string;
let database: Level<Buffer, Buffer>;
let store: LevelStore;
/** The bytes of tables in the range of each compaction, when it began. */
let compactions: number[];
const compacted = vi.fn<(freedBytes: number) => void>();
const hasRoom = vi.fn<(bytes: number) => boolean>();
const isFree = vi.fn<(bytes: number) => boolean>();
const flushLogs = vi.fn<() => Promise<void>>();

beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), "atoll-compactor-"));
  database = new Level(folder, { keyEncoding: "buffer", valueEncoding: "buffer" });
  await database.open();
  compacted.mockReset();
  hasRoom.mockReset().mockReturnValue(true);
  isFree.mockReset().mockReturnValue(true);
  flushLogs.mockReset().mockResolvedValue();
});

afterEach(async () => {
  vi.useRealTimers();
  await new Promise<void>((resolve) => store.close(resolve));
  await rm(folder, { recursive: true });
});

/** Opens a store whose keys with each prefix take so many mebibytes, in tables that LevelDB has no reason to compact. */
async function open(sizes: Record<string, number>, limits: Partial<CompactionLimits> = {}): Promise<void> {
  for (const [prefix, mebibytes] of Object.entries(sizes))
    for (let at = 0; at < (mebibytes * MEBIBYTE) / VALUE_BYTES; at++)
      await database.put(Buffer.from(`${prefix}${at}`), randomBytes(VALUE_BYTES));
  await compactRange(database, Buffer.from("a"), Buffer.from("z"));
  compactions = [];
  const compact = Reflect.get(database, "compactRange").bind(database);
  Reflect.set(database, "compactRange", async (from: Buffer, to: Buffer) => {
    if (!from.equals(to)) compactions.push(await approximateSize(database, from, to));
    await compact(from, to);
  });
  const all = { gatherMs: 1, partBytes: 64 * MEBIBYTE, worthBytes: MEBIBYTE, ...limits };
  store = await new Promise((resolve, reject) =>
    LevelStore.open(
      database as LevelDatabase,
      (error, opened) => (opened === undefined ? reject(error) : resolve(opened)),
      { compacted, hasRoom, isFree, flushLogs },
      all,
    ),
  );
}

function rangeOf(letter: string): { from: Buffer; to: Buffer } {
  return { from: Buffer.from(letter), to: Buffer.of(letter.charCodeAt(0) + 1) };
}

async function clear(letter: string): Promise<void> {
  await promisify(store.clear.bind(store))(rangeOf(letter));
  store.compact(rangeOf(letter));
}

/** Removes the keys as an earlier process did, of which the store knows nothing. */
function clearUnseen(letter: string): Promise<void> {
  const { from, to } = rangeOf(letter);
  return database.clear({ gte: from, lt: to });
}

async function tableMebibytes(): Promise<number> {
  let bytes = 0;
  for (const name of await readdir(folder))
    if (name.endsWith(".ldb")) bytes += (await stat(join(folder, name)).catch(() => undefined))?.size ?? 0;
  return Math.round(bytes / MEBIBYTE);
}

it("gives back the room of a cleared range, and keeps all other values", async () => {
  await open({ a: 2, b: 6, c: 2 });
  const others = (await database.iterator().all()).filter(([key]) => !String(key).startsWith("b"));
  await clear("b");
  await vi.waitFor(() => expect(compacted).toHaveBeenCalledOnce(), PATIENT);
  await expect.poll(tableMebibytes, PATIENT).toBe(4);
  expect((compacted.mock.calls[0]?.[0] ?? 0) / MEBIBYTE).toBeCloseTo(6, 0);
  const left = await database.iterator().all();
  expect(Buffer.concat(left.flat()).equals(Buffer.concat(others.flat()))).toBe(true);
});

it("takes ranges that an earlier process has cleared, and neighbours in one compaction", async () => {
  await open({ a: 0.75, b: 2, c: 0.75, d: 2, e: 0.5 });
  for (const letter of "ace") await clearUnseen(letter);
  for (const letter of "ecaa") store.compact(rangeOf(letter));
  await vi.waitFor(() => expect(compacted).toHaveBeenCalledOnce(), PATIENT);
  await expect.poll(tableMebibytes, PATIENT).toBe(4);
  expect(compactions).toHaveLength(1);
});

it("leaves a small range alone that is far from all others", async () => {
  await open({ a: 0.25, b: 5, c: 2 }, { partBytes: 4 * MEBIBYTE });
  for (const letter of "ac") await clearUnseen(letter);
  for (const letter of "ac") store.compact(rangeOf(letter));
  await vi.waitFor(() => expect(compacted).toHaveBeenCalledOnce(), PATIENT);
  expect(compactions.map((bytes) => Math.round(bytes / MEBIBYTE))).toEqual([2]);
});

it("compacts a long range in parts, although its keys begin alike", async () => {
  await open({ [`b${"bucket".repeat(10)}`]: 16, c: 1 }, { partBytes: 3 * MEBIBYTE });
  await clear("b");
  await expect.poll(tableMebibytes, PATIENT).toBe(1);
  expect(compactions.length).toBeGreaterThan(0);
  expect(Math.max(...compactions)).toBeLessThanOrEqual(3 * MEBIBYTE);
});

it("ends although the keys of a long range begin too much alike to divide it", async () => {
  await open({ [`b${"x".repeat(500)}`]: 5, c: 1 }, { partBytes: 2 * MEBIBYTE });
  await clear("b");
  await vi.waitFor(() => expect(compacted).toHaveBeenCalledOnce(), PATIENT);
  await expect.poll(tableMebibytes, PATIENT).toBe(1);
});

it("waits for room on the disk, which depends on what the upper levels have", async () => {
  await open({ b: 3 });
  const levels =
    "  0        3       40         0        0        40\n  1        5        9         1       20        18\n";
  Reflect.set(database, "getProperty", () => `${levels}  2       50      100         1       20        18\n`);
  hasRoom.mockReturnValue(false);
  await clear("b");
  await vi.waitFor(() => expect(hasRoom.mock.calls.length).toBeGreaterThan(1), PATIENT);
  expect(hasRoom).toHaveBeenLastCalledWith(65 * MEBIBYTE);
  expect(compactions).toEqual([]);
  hasRoom.mockReturnValue(true);
  await expect.poll(tableMebibytes, PATIENT).toBe(0);
});

it("waits until no snapshot would keep the old tables beside the new ones", async () => {
  await open({ a: 1, b: 3 });
  const snapshot = store.snapshot([rangeOf("a")]);
  await clear("b");
  // The compactor looks at the levels each time that it asks whether it may begin.
  const asked = vi.fn(Reflect.get(database, "getProperty").bind(database));
  Reflect.set(database, "getProperty", asked);
  await vi.waitFor(() => expect(asked.mock.calls.length).toBeGreaterThan(1), PATIENT);
  expect(compactions).toEqual([]);
  snapshot.close();
  await expect.poll(tableMebibytes, PATIENT).toBe(1);
});

it("does not rewrite much live data for little that was cleared", async () => {
  await open({ a: 0.125, b: 6, c: 0.125, d: 2, e: 1 }, { partBytes: 7 * MEBIBYTE, worthBytes: 1 });
  for (const letter of "ace") await clearUnseen(letter);
  for (const letter of "ace") store.compact(rangeOf(letter));
  await vi.waitFor(() => expect(compacted).toHaveBeenCalledOnce(), PATIENT);
  expect(compactions.map((bytes) => Math.round(bytes / MEBIBYTE))).toEqual([1]);
});

it("gives back the room of keys that were removed anywhere, in small parts and once there is room for one", async () => {
  await open({ a: 4, b: 4 }, { partBytes: 12 * MEBIBYTE });
  const keys = await database.keys().all();
  const removals = keys.filter((_, at) => at % 4 !== 0).map((key) => ({ key, value: undefined }));
  await promisify(store.write.bind(store))(removals, true);
  hasRoom.mockReturnValue(false);
  store.compactAll(MEBIBYTE);
  await vi.waitFor(() => expect(hasRoom).toHaveBeenCalled(), PATIENT);
  expect(hasRoom.mock.calls[0]?.[0]).toBeGreaterThan(33 * MEBIBYTE);
  expect(compactions).toEqual([]);
  hasRoom.mockReturnValue(true);
  await vi.waitFor(() => expect(compacted).toHaveBeenCalledOnce(), PATIENT);
  await expect.poll(tableMebibytes, PATIENT).toBe(2);
  expect(Math.max(...compactions)).toBeLessThanOrEqual(3 * MEBIBYTE);
  expect(await database.keys().all()).toEqual(keys.filter((_, at) => at % 4 === 0));
});

it("frees a cleared range before it goes on with all the rest", async () => {
  await open({ a: 3, b: 5 }, { partBytes: 8 * MEBIBYTE });
  await clearUnseen("b");
  hasRoom.mockImplementationOnce(() => {
    store.compact(rangeOf("b"));
    return true;
  });
  store.compactAll(MEBIBYTE);
  await vi.waitFor(() => expect(compactions.length).toBeGreaterThan(1), PATIENT);
  expect(Math.round((compactions[1] ?? 0) / MEBIBYTE)).toBe(5);
});

/** A compactor of all keys by itself, whose rounds can be awaited. */
function compactorOfAll(limits: CompactionLimits) {
  let ended = (): void => undefined;
  const compactor = new RangeCompactor(
    database as LevelDatabase,
    { mayBegin: hasRoom, done: () => ended() },
    limits,
  );
  onTestFinished(() => compactor.stop());
  const round = (removedBytes: number): Promise<void> =>
    new Promise((resolve) => {
      ended = resolve;
      compactor.addAll(removedBytes);
    });
  return { compactor, round };
}

it("waits for twice as many removed bytes after each round that has freed little, up to a limit", async () => {
  await open({ a: 0.25 });
  const { compactor, round } = compactorOfAll({ gatherMs: 1, partBytes: 4 * MEBIBYTE, worthBytes: MEBIBYTE });
  await round(MEBIBYTE);
  for (const mebibytes of [2, 4, 4]) {
    compactor.addAll(mebibytes * MEBIBYTE - 1);
    expect(compactor.isAllDue).toBe(false);
    await round(1);
  }
  await clearUnseen("a");
  await round(4 * MEBIBYTE);
  compactor.addAll(MEBIBYTE);
  expect(compactor.isAllDue).toBe(true);
});

it("ends a round after the present part if asked to, and tells that work is left", async () => {
  await open({ a: 2 });
  const { compactor, round } = compactorOfAll({ gatherMs: 1, partBytes: 2 * MEBIBYTE, worthBytes: MEBIBYTE });
  let isWorkLeft = false;
  hasRoom.mockReturnValueOnce(true).mockImplementationOnce(() => {
    isWorkLeft = compactor.endAll();
    return true;
  });
  await round(MEBIBYTE);
  expect([compactions.length, isWorkLeft, compactor.endAll()]).toEqual([1, true, false]);
});

it.each([
  ["goes on with a round if the disk takes values again, but would soon be full", 320, false],
  ["ends a round if the disk has got ample room", 4_096, true],
])("%s", async (_, freeMebibytes, isEnded) => {
  await open({ a: 2 }, { partBytes: 2 * MEBIBYTE });
  await clearUnseen("a");
  isFree.mockImplementation((bytes) => bytes <= freeMebibytes * MEBIBYTE);
  let isWorkLeft: boolean | undefined;
  hasRoom.mockReturnValueOnce(true).mockImplementationOnce(() => {
    isWorkLeft = store.endCompactingAll();
    return true;
  });
  store.compactAll(MEBIBYTE);
  await vi.waitFor(() => expect(compacted).toHaveBeenCalledOnce(), PATIENT);
  expect([isWorkLeft, compactions.length === 1]).toEqual([isEnded, isEnded]);
});

/** Clears a range, and holds its compaction up until the function that it returns is called. */
async function holdCompaction(): Promise<() => void> {
  await open({ b: 2 });
  const ends: (() => void)[] = [];
  Reflect.set(database, "compactRange", (from: Buffer, to: Buffer) =>
    from.equals(to) ? Promise.resolve() : new Promise<void>((resolve) => ends.push(resolve)),
  );
  await clear("b");
  await vi.waitFor(() => expect(ends).toHaveLength(1), PATIENT);
  return () => ends[0]?.();
}

/** Opens a snapshot. The function that it returns lets some time pass, and tells whether the store has asked for the end of snapshots. */
function openSnapshot(): () => boolean {
  vi.useFakeTimers({ toFake: ["setInterval", "clearInterval"] });
  const end = vi.fn();
  store.whenSnapshotsMustEnd(end);
  store.snapshot([rangeOf("a")]);
  return () => {
    vi.advanceTimersByTime(100);
    return end.mock.calls.length > 0;
  };
}

it("has a snapshot ended that began during a compaction, before the room for one more step is gone", async () => {
  const endCompaction = await holdCompaction();
  const mustEnd = openSnapshot();
  const answers = [100, 40].map((freeMebibytes) => {
    isFree.mockImplementation((bytes) => bytes <= freeMebibytes * MEBIBYTE);
    return mustEnd();
  });
  endCompaction();
  expect(answers).toEqual([false, true]);
});

it("leaves a snapshot alone on a disk without room until it keeps replaced tables", async () => {
  await open({ a: 2 });
  isFree.mockReturnValue(false);
  const mustEnd = openSnapshot();
  expect(mustEnd()).toBe(false);
  await database.put(Buffer.from("a1"), Buffer.of(1));
  await compactRange(database, Buffer.from("a"), Buffer.from("z"));
  expect(mustEnd()).toBe(true);
});

/** Writes with `sync`, and tells who has flushed the log. */
async function flushersOfWrite(): Promise<{ levelDb: boolean; owner: boolean }> {
  const batch = database.batch();
  const write = vi.spyOn(batch, "write");
  vi.spyOn(database, "batch").mockReturnValueOnce(batch);
  flushLogs.mockClear();
  await promisify(store.write.bind(store))([{ key: "k", value: Buffer.of(1) }], true);
  return {
    levelDb: Reflect.get(write.mock.calls[0]?.[0] ?? {}, "sync"),
    owner: flushLogs.mock.calls.length > 0,
  };
}

it("keeps LevelDB from flushing its log during a compaction, where a failure would end the process", async () => {
  const endCompaction = await holdCompaction();
  for (let writes = 0; writes < 2; writes++)
    expect(await flushersOfWrite()).toEqual({ levelDb: false, owner: true });
  endCompaction();
  await expect.poll(flushersOfWrite, PATIENT).toEqual({ levelDb: true, owner: false });
});

it("takes no more writes once a flush has failed during a compaction", async () => {
  const endCompaction = await holdCompaction();
  await flushersOfWrite();
  flushLogs.mockRejectedValueOnce(new Error("EIO: i/o error, fsync"));
  for (let writes = 0; writes < 2; writes++)
    await expect(flushersOfWrite()).rejects.toMatchObject({ code: "IO" });
  endCompaction();
});

it("reports no success of a compaction that has freed nothing, as one that failed", async () => {
  const endCompaction = await holdCompaction();
  const deleteReplacedTables = vi.fn(() => Promise.resolve());
  Reflect.set(database, "compactRange", deleteReplacedTables);
  endCompaction();
  await vi.waitFor(() => expect(deleteReplacedTables).toHaveBeenCalled(), PATIENT);
  expect(compacted).not.toHaveBeenCalled();
});

it("does not hold up a store that closes", async () => {
  await open({ b: 2 }, { gatherMs: 3_600_000 });
  await clear("b");
  await new Promise<void>((resolve) => store.close(resolve));
  expect(compactions).toEqual([]);
  expect(await tableMebibytes()).toBe(2);
});

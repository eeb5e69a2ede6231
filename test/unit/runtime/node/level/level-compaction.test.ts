/** The fault of LevelDB that `level-moment.ts` describes, with compactions that the test chooses. */
import { randomBytes } from "node:crypto";
import { mkdtemp, readdir, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";
import { Level } from "level";
import { afterEach, beforeEach, expect, it, vi } from "vitest";
import type { LevelDatabase } from "../../../../../src/runtime/node/index.js";
import { LevelStore, NodeDisk } from "../../../../../src/runtime/node/index.js";
import { SILENT } from "../../../server/server-fixture.js";

const EVERYTHING = { from: Buffer.from("a"), to: Buffer.from("z") };
const VERSIONS = 6;

let folder: string;
let database: Level<Buffer, Buffer>;

beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), "atoll-compaction-"));
  database = new Level(join(folder, "store"), { keyEncoding: "buffer", valueEncoding: "buffer" });
  await database.open();
});

afterEach(async () => {
  await database.close();
  await rm(folder, { recursive: true });
});

async function openStore(): Promise<LevelStore> {
  const store = await promisify(LevelStore.open)(database as LevelDatabase);
  if (store === undefined) throw new Error("the store did not open");
  return store;
}

/** LevelDB first writes what it has in memory to a table. */
function compact(from: string, to = from): Promise<void> {
  return Reflect.apply(Reflect.get(database, "compactRange"), database, [Buffer.from(from), Buffer.from(to)]);
}

/** Leaves `a` and `x` in level 2, and `b` and the values of `k` in level 1. These fill two tables if LevelDB keeps them all. */
async function overwriteOften(isDeleted = false): Promise<void> {
  for (const keys of [["a"], ["x"], ["b", "k", "x"]]) {
    for (const key of keys) await database.put(Buffer.from(key), Buffer.of(0));
    await compact("z");
  }
  for (let version = 1; version <= VERSIONS; version++)
    await database.put(Buffer.from("k"), Buffer.concat([Buffer.of(version), randomBytes(600_000)]));
  if (isDeleted) await database.del(Buffer.from("k"));
  await compact("k");
}

/** Moves the first table of level 1 down. */
async function versionAfterCompaction(): Promise<number | undefined> {
  await compact("a", "b");
  return database.getSync(Buffer.from("k"))?.[0];
}

it("brings an old value back if LevelDB has a snapshot of its own", async () => {
  const snapshot = database.snapshot();
  await overwriteOften();
  await snapshot.close();
  expect(await versionAfterCompaction()).toBeLessThan(VERSIONS);
});

it("keeps the newest value beside a snapshot of the store, which still shows its moment", async () => {
  const store = await openStore();
  await database.put(Buffer.from("a"), Buffer.from("before"));
  const snapshot = store.snapshot([EVERYTHING]);
  await overwriteOften();
  expect(await versionAfterCompaction()).toBe(VERSIONS);
  const page = await promisify(snapshot.scan.bind(snapshot))(EVERYTHING, { entries: 9, bytes: 99 });
  expect(page.entries.map(String)).toEqual(["a,before"]);
  snapshot.close();
});

it("leaves no snapshot open while it scans or clears", async () => {
  const store = await openStore();
  const [iterator, clear] = [vi.spyOn(database, "iterator"), vi.spyOn(database, "clear")];
  const reading = [
    promisify(store.scan.bind(store))(EVERYTHING, 1),
    promisify(store.clear.bind(store))(EVERYTHING),
  ];
  // Without a snapshot in the options, `level` would make one.
  const snapshots = [iterator, clear].map(({ mock }) => mock.calls[0]?.[0].snapshot);
  for (const snapshot of snapshots)
    expect(() => Object.getPrototypeOf(snapshot).ref.call(snapshot)).toThrow("Snapshot is not open");
  await Promise.all(reading);
});

it.each([
  [false, VERSIONS],
  [true, undefined],
])("mends a store in which an earlier version has split a key (deleted: %s)", async (isDeleted, version) => {
  const snapshot = database.snapshot();
  await overwriteOften(isDeleted);
  await snapshot.close();
  await database.close();
  const disk = new NodeDisk(folder, SILENT);
  const store = await promisify(disk.openStore.bind(disk))();
  await new Promise<void>((resolve) => store?.close(resolve));
  disk.close();
  await database.open();
  expect(await versionAfterCompaction()).toBe(version);
  await compact("a", "z");
  expect(database.getSync(Buffer.from("k"))?.[0]).toBe(version);
});

it("deletes the tables that only a snapshot has kept once that is closed, without further writes", async () => {
  const store = await openStore();
  const overwrite = async (): Promise<void> => {
    await promisify(store.write.bind(store))([{ key: "k", value: randomBytes(9_000_000) }], false);
    await compact("k");
  };
  const tables = async () => (await readdir(database.location)).filter((name) => name.endsWith(".ldb"));
  await overwrite();
  const [kept = ""] = await tables();
  const snapshot = store.snapshot([EVERYTHING]);
  await overwrite();
  expect(await tables()).toContain(kept);
  snapshot.close();
  await expect.poll(tables, { timeout: 10_000 }).not.toContain(kept);
});

it("deletes those tables, too, if nothing was written during the snapshot", async () => {
  const store = await openStore();
  for (let times = 0; times < 2; times++) {
    await database.put(Buffer.from("k"), randomBytes(5_000_000));
    await compact("z");
  }
  const tables = async () => (await readdir(database.location)).filter((name) => name.endsWith(".ldb"));
  const snapshot = store.snapshot([EVERYTHING]);
  await compact("k");
  expect(await tables()).toHaveLength(3);
  snapshot.close();
  await expect.poll(tables, { timeout: 10_000 }).toHaveLength(1);
});

it("deletes those tables after the removal of a range, beside which LevelDB may pass the request over", async () => {
  const store = await openStore();
  const snapshot = store.snapshot([EVERYTHING]);
  for (let times = 0; times < 2; times++) {
    await promisify(store.write.bind(store))([{ key: "k", value: randomBytes(5_000_000) }], false);
    await compact("k");
  }
  const compaction = vi.fn(() => Promise.resolve());
  Reflect.set(database, "compactRange", compaction);
  vi.spyOn(database, "clear").mockImplementationOnce(async () => {
    snapshot.close();
    await vi.waitFor(() => expect(compaction).toHaveBeenCalledTimes(1));
  });
  await promisify(store.clear.bind(store))({ from: Buffer.from("c"), to: Buffer.from("d") });
  await vi.waitFor(() => expect(compaction).toHaveBeenCalledTimes(2));
});

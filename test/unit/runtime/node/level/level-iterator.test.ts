/** Reads that come by a table which LevelDB cannot open. */
import { mkdtemp, readdir, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";
import { Level } from "level";
import { afterEach, beforeEach, expect, it } from "vitest";
import { type LevelDatabase, LevelStore } from "../../../../../src/runtime/node/index.js";

const EVERYTHING = { from: Buffer.from("a"), to: Buffer.from("z") };

let folder: string;
let store: LevelStore;

/** The key `b` is in a table that is gone. The other table has more entries than are read ahead. */
beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), "atoll-iterator-"));
  const database = new Level<Buffer, Buffer>(folder, { keyEncoding: "buffer", valueEncoding: "buffer" });
  for (const keys of [["b"], Array.from({ length: 100 }, (_, at) => `k${at}`)]) {
    for (const key of keys) await database.put(Buffer.from(key), Buffer.of(1));
    // LevelDB makes a table of its log when it opens.
    await database.close();
    await database.open();
  }
  await database.close();
  const opened = await promisify(LevelStore.open)(database as LevelDatabase);
  if (opened === undefined) throw new Error("the store did not open");
  store = opened;
  const [first = ""] = (await readdir(folder)).filter((name) => name.endsWith(".ldb")).sort();
  await rm(join(folder, first));
});

afterEach(async () => {
  await new Promise<void>((resolve) => store.close(resolve));
  await rm(folder, { recursive: true });
});

it.each([1, 100, 101, 2 ** 32])("fail a scan of %i entries, also if its page is full", async (limit) => {
  await expect(promisify(store.scan.bind(store))(EVERYTHING, limit)).rejects.toMatchObject({ code: "IO" });
});

it("fail a scan whose last entry also fills a trip to LevelDB's thread", async () => {
  await promisify(store.write.bind(store))([{ key: "c", value: Buffer.alloc(1_000_000) }], false);
  await expect(promisify(store.scan.bind(store))(EVERYTHING, 1)).rejects.toMatchObject({ code: "IO" });
});

it.each([{ keysOnly: true }, { reverse: true }])("fail a full page of a scan with %o", async (how) => {
  await expect(promisify(store.scan.bind(store))({ ...EVERYTHING, ...how }, 100)).rejects.toMatchObject({
    code: "IO",
  });
});

it("fail the verification of a snapshot that has called a key absent", async () => {
  const snapshot = store.snapshot([EVERYTHING]);
  expect(await promisify(snapshot.read.bind(snapshot))([Buffer.from("b")], 99)).toEqual([undefined]);
  await expect(promisify(snapshot.verify.bind(snapshot))()).rejects.toMatchObject({ code: "IO" });
});

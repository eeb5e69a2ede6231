import { cp, mkdtemp, readdir, readFile, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import * as fc from "fast-check";
import { Level } from "level";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { isTableIntact } from "../../../../../src/runtime/node/level/level-table.js";
import { findDamagedTable } from "../../../../../src/runtime/node/level/level-tables.js";

const FOOTER_BYTES = 48;
const AT_ONCE = () => Promise.resolve();

let root: string;
let folder: string;
let tablePath: string;
let table: Buffer;

/** Answers the folder of a closed store, all of which is in tables. */
async function makeStore(name: string, compression: boolean): Promise<string> {
  const at = join(root, name);
  const database = new Level<string, string>(at, { compression });
  for (let batch = 0; batch < 10; batch++)
    await database.batch(
      Array.from({ length: 500 }, (_, row) => ({
        type: "put" as const,
        key: `a long beginning that all keys share/${batch}/${row}`,
        value: `${Math.random()}`.repeat(row % 40),
      })),
    );
  await database.close();
  await (await opened(at)).close();
  return at;
}

async function opened(at: string): Promise<Level<string, string>> {
  const database = new Level<string, string>(at);
  await database.open();
  return database;
}

/** `level` offers it in Node, though its types are those of all platforms. */
async function compact(database: Level<string, string>): Promise<void> {
  const method: unknown = Reflect.get(database, "compactRange");
  if (typeof method !== "function") throw new Error("this build of LevelDB cannot compact");
  await Reflect.apply(method, database, ["", "z"]);
}

async function tablesOf(at: string): Promise<string[]> {
  return (await readdir(at)).filter((name) => name.endsWith(".ldb")).map((name) => join(at, name));
}

beforeAll(async () => {
  root = await mkdtemp(join(tmpdir(), "atoll-level-tables-"));
  folder = await makeStore("packed", true);
  [tablePath = "no table"] = await tablesOf(folder);
  table = await readFile(tablePath);
  expect(table.length).toBeGreaterThan(100_000);
});

afterAll(() => rm(root, { recursive: true }));

async function isIntact(bytes: Buffer): Promise<boolean> {
  const path = join(root, "damaged.ldb");
  await writeFile(path, bytes);
  return isTableIntact(path, AT_ONCE);
}

function withFlippedBit(bit: number): Buffer {
  const bytes = Buffer.from(table);
  bytes.writeUInt8(bytes.readUInt8(bit >> 3) ^ (1 << (bit & 7)), bit >> 3);
  return bytes;
}

describe("a table", () => {
  test("is whole as LevelDB writes it, packed or not", async () => {
    const paths = [...(await tablesOf(folder)), ...(await tablesOf(await makeStore("plain", false)))];
    expect(paths.length).toBeGreaterThan(1);
    for (const path of paths) expect(await isTableIntact(path, AT_ONCE)).toBe(true);
  });

  test("is damaged whichever bit before its footer has flipped", async () => {
    const bits = fc.integer({ min: 0, max: (table.length - FOOTER_BYTES) * 8 - 1 });
    await fc.assert(
      fc.property(bits, async (bit) => !(await isIntact(withFlippedBit(bit)))),
      { numRuns: 200 },
    );
  });

  test("is damaged when its footer points elsewhere, or is none", async () => {
    const footer = table.length - FOOTER_BYTES;
    for (const at of [footer, footer + 1, table.length - 8, table.length - 1])
      for (const bit of [0, 3, 7]) expect(await isIntact(withFlippedBit(at * 8 + bit))).toBe(false);
  });

  test("is damaged when a page of it is zeros", async () => {
    for (let at = 0; at < table.length; at += 50_000)
      expect(await isIntact(Buffer.from(table).fill(0, at, at + 4096))).toBe(false);
  });

  test("is damaged wherever it was cut off, to nothing, too", async () => {
    for (const length of [0, 1, FOOTER_BYTES - 1, FOOTER_BYTES, 1000, 50_000, table.length - 1])
      expect(await isIntact(table.subarray(0, length))).toBe(false);
  });

  test("is not damaged when it is gone by now", async () => {
    expect(await isTableIntact(join(root, "000001.ldb"), AT_ONCE)).toBe(true);
  });
});

describe("the tables of a store", () => {
  test("are damaged for the store only if it still needs them, or nobody knows whether it does", async () => {
    const at = join(root, "copy");
    await cp(folder, at, { recursive: true });
    expect(await findDamagedTable(at)).toBeUndefined();
    // As a process leaves it that ended while it wrote a table.
    await writeFile(join(at, "000900.ldb"), table.subarray(0, 70_000));
    expect(await findDamagedTable(at)).toBeUndefined();
    const name = tablePath.slice(folder.length + 1);
    await writeFile(join(at, name), table.subarray(0, 70_000));
    expect(await findDamagedTable(at)).toBe(name);
    await rm(join(at, name));
    await writeFile(join(at, "CURRENT"), "MANIFEST-000099\n");
    for (const each of await readdir(at)) if (each.startsWith("MANIFEST")) await rm(join(at, each));
    expect(await findDamagedTable(at)).toBe("000900.ldb");
  });

  test("are known through every change that compactions make", async () => {
    const at = join(root, "compacted");
    await cp(folder, at, { recursive: true });
    const database = await opened(at);
    for (let round = 0; round < 3; round++) {
      await database.put(`a long beginning${round}`, "x");
      await compact(database);
      for (const path of await tablesOf(at)) {
        const bytes = await readFile(path);
        await writeFile(path, bytes.subarray(0, 10));
        expect(await findDamagedTable(at)).toBe(path.slice(at.length + 1));
        await writeFile(path, bytes);
      }
    }
    await database.close();
  });
});

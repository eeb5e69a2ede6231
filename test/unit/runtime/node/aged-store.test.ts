/** What LevelDB piles up while a node runs for months must not keep it from starting, nor fill its disk. */
import fs from "node:fs";
import {
  appendFile,
  mkdir,
  mkdtemp,
  readdir,
  readFile,
  rm,
  stat,
  truncate,
  writeFile,
} from "node:fs/promises";
import { syncBuiltinESMExports } from "node:module";
import { tmpdir } from "node:os";
import { basename, join } from "node:path";
import { afterEach, beforeEach, describe, expect, it, onTestFinished, vi } from "vitest";
import type { Store } from "../../../../src/runtime/index.js";
import { FolderHistory, NodeDisk } from "../../../../src/runtime/node/index.js";
import {
  findManifest,
  LONG_MANIFEST_BYTES,
  type Manifest,
  writeManifest,
} from "../../../../src/runtime/node/level/level-manifest.js";
import { numberOf } from "../../../../src/runtime/node/level/level-names.js";
import { LOG_BLOCK_BYTES, logOf } from "../../../../src/runtime/node/level/level-records.js";
import { SILENT } from "../../server/server-fixture.js";

/** All but the last are in tables, and that one is in the log. */
const KEYS = ["a", "b", "c"].map((key) => Buffer.from(key));
/** An edit that says how far level 1 was compacted. */
const EDIT = logOf(Buffer.from([5, 1, 9, ...Buffer.alloc(9, 1)]));

let folder: string;
let storeFolder: string;
let said: string[];

beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), "atoll-aged-"));
  storeFolder = join(folder, "store");
  said = [];
  for (const key of KEYS) {
    const { store } = await open();
    await new Promise((resolve) => store.write([{ key, value: key }], true, resolve));
    await close(store);
  }
});

afterEach(() => rm(folder, { recursive: true }));

function diskAt(at: string, history?: FolderHistory): NodeDisk {
  return new NodeDisk(at, { ...SILENT, info: (_fields, text) => said.push(text) }, history);
}

function open(disk = diskAt(folder)): Promise<{ store: Store; wasRepaired: boolean }> {
  return new Promise((resolve, reject) =>
    disk.openStore((error, store, wasRepaired) =>
      store === undefined ? reject(error) : resolve({ store, wasRepaired }),
    ),
  );
}

function close(store: Store): Promise<void> {
  return new Promise((resolve) => store.close(resolve));
}

async function reopen(): Promise<{ values: unknown[]; wasRepaired: boolean }> {
  const { store, wasRepaired } = await open();
  const values = KEYS.map((key) => store.get(key));
  await close(store);
  return { values, wasRepaired };
}

async function currentName(): Promise<string> {
  return (await readFile(join(storeFolder, "CURRENT"), "latin1")).trim();
}

async function manifest(): Promise<Manifest> {
  const found = await findManifest(storeFolder);
  if (found.kind !== "whole") throw new Error(`the MANIFEST is ${found.kind}`);
  return found.manifest;
}

/** Blocks that were never written stand for the history, and take no room on the disk. */
async function lengthen(bytes: number, end = EDIT): Promise<void> {
  const path = join(storeFolder, await currentName());
  await truncate(path, bytes);
  await appendFile(path, end);
}

/** From now on, the disk reports so many bytes as free. */
function reportFree(bytes: () => number): void {
  const real = fs.statfsSync(folder);
  vi.spyOn(fs, "statfsSync").mockImplementation(() => ({
    ...real,
    bsize: 1,
    bfree: bytes(),
    bavail: bytes(),
  }));
  syncBuiltinESMExports();
  onTestFinished(() => {
    vi.restoreAllMocks();
    syncBuiltinESMExports();
  });
}

describe("a long MANIFEST", () => {
  it("opens with all rows, although it is larger than a file that Node.js reads at once", async () => {
    await lengthen(2 ** 31 + LOG_BLOCK_BYTES);
    expect(await reopen()).toEqual({ values: KEYS, wasRepaired: false });
    expect(said).toEqual([expect.stringContaining("MANIFEST has grown to 2048 MiB")]);
  }, 60_000);

  it("is replaced by a short one before LevelDB reads it", async () => {
    const { nextFile } = await manifest();
    await lengthen(LONG_MANIFEST_BYTES);
    expect(await reopen()).toEqual({ values: KEYS, wasRepaired: false });
    // LevelDB gives its own MANIFEST the next number, so one has come between.
    expect(numberOf(await currentName())).toBe(nextFile + 1);
    expect((await readdir(storeFolder)).filter((name) => name.includes("MANIFEST"))).toHaveLength(1);
    expect((await stat(join(storeFolder, await currentName()))).size).toBeLessThan(1_000);
  });

  it("may end with an edit that a crash has cut off", async () => {
    await lengthen(LONG_MANIFEST_BYTES, EDIT.subarray(0, -1));
    expect(await reopen()).toEqual({ values: KEYS, wasRepaired: false });
  });

  it("leads to a repair if an edit is damaged, however large it is, and is kept without taking more room", async () => {
    const path = join(storeFolder, await currentName());
    await lengthen(LOG_BLOCK_BYTES, Buffer.concat([EDIT.subarray(0, -1), Buffer.from([2])]));
    await lengthen(2 ** 31 + LOG_BLOCK_BYTES);
    const { ino } = await stat(path);
    expect(await reopen()).toEqual({ values: KEYS, wasRepaired: true });
    expect((await stat(join(folder, "damaged", basename(path)))).ino).toBe(ino);
  });

  it("makes room on a disk that it has filled", async () => {
    const path = join(storeFolder, await currentName());
    await lengthen(LONG_MANIFEST_BYTES);
    reportFree(() => (fs.existsSync(path) ? 10_000 : LONG_MANIFEST_BYTES));
    expect(await reopen()).toEqual({ values: KEYS, wasRepaired: false });
    expect(said).toHaveLength(1);
  });

  it("is not read again at each try while the disk has no room for a short one", async () => {
    await lengthen(LONG_MANIFEST_BYTES);
    const path = join(storeFolder, await currentName());
    let freeBytes = 0;
    const writing = vi.spyOn(fs, "writeFileSync").mockImplementation(() => {
      throw Object.assign(new Error("ENOSPC"), { code: "ENOSPC" });
    });
    reportFree(() => (fs.existsSync(path) ? freeBytes : LONG_MANIFEST_BYTES));
    const history = new FolderHistory(folder);
    for (let tries = 0; tries < 3; tries++)
      await expect(open(diskAt(folder, history))).rejects.toMatchObject({ code: "DISK_FULL" });
    expect(said).toHaveLength(1);
    freeBytes = 10_000;
    writing.mockRestore();
    syncBuiltinESMExports();
    const { store } = await open(diskAt(folder, history));
    const values = KEYS.map((key) => store.get(key));
    await close(store);
    expect(values).toEqual(KEYS);
  });

  it("is read whole where one edit goes on from piece to piece", async () => {
    const before = await manifest();
    const tables = Array.from({ length: 300 }, (_, at) => ({
      number: 1_000 + at,
      level: 1,
      bytes: at,
      smallest: Buffer.alloc(2_000, at),
      largest: Buffer.alloc(2_001, at),
    }));
    writeManifest(storeFolder, { ...before, tables });
    const isSame = JSON.stringify((await manifest()).tables) === JSON.stringify(tables);
    expect(isSame).toBe(true);
  });
});

describe("LevelDB's text about its compactions", () => {
  async function textsWhileOpen(at: string): Promise<string[]> {
    const { store } = await open(diskAt(at));
    const names = await readdir(join(at, "store"));
    await close(store);
    return names.filter((name) => name.startsWith("LOG"));
  }

  it("is not written for a new store", async () => {
    expect(await textsWhileOpen(join(folder, "new"))).toEqual([]);
  });

  it("is deleted where an earlier version has left it", async () => {
    for (const name of ["LOG", "LOG.old"]) await writeFile(join(storeFolder, name), "Compacting");
    expect(await textsWhileOpen(folder)).toEqual([]);
  });

  it("is not written after a process has ended during the opening", async () => {
    await mkdir(join(storeFolder, "LOG"));
    await writeFile(join(storeFolder, "LOG.old"), "");
    expect(await textsWhileOpen(folder)).toEqual([]);
  });
});

/** A data folder that is deleted, moved or unmounted under a process that uses it. */
import fs, { cpSync, existsSync, mkdirSync, mkdtempSync, readdirSync, renameSync, rmSync } from "node:fs";
import promises from "node:fs/promises";
import { syncBuiltinESMExports } from "node:module";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, describe, expect, it, vi } from "vitest";
import type { Store } from "../../../../src/runtime/index.js";
import { FolderHistory, NodeDisk } from "../../../../src/runtime/node/index.js";
import { StorePlace } from "../../../../src/runtime/node/store-place.js";
import { SILENT } from "../../server/server-fixture.js";

const KEY = Buffer.from("k");
const GONE = /store is gone.*mount the volume or put the folder back/;

let root: string;
let folder: string;
let away: string;
let history: FolderHistory;

beforeEach(() => {
  root = mkdtempSync(join(tmpdir(), "atoll-store-place-"));
  [folder, away] = [join(root, "data"), join(root, "away")];
  history = new FolderHistory(folder);
  vi.useFakeTimers({ toFake: ["setInterval", "clearInterval"] });
});

afterEach(() => {
  vi.useRealTimers();
  vi.restoreAllMocks();
  syncBuiltinESMExports();
  rmSync(root, { recursive: true });
});

/** Each node of a server has a disk of its own. */
function open(): Promise<Store> {
  return new Promise((resolve, reject) =>
    new NodeDisk(folder, SILENT, history).openStore((error, store) =>
      store ? resolve(store) : reject(error),
    ),
  );
}

const close = (store: Store) => new Promise<void>((resolve) => store.close(resolve));
const write = (store: Store) =>
  new Promise((resolve) => store.write([{ key: KEY, value: KEY }], false, resolve));

async function filled(): Promise<Store> {
  const store = await open();
  await write(store);
  return store;
}

async function expectKey(): Promise<void> {
  const store = await open();
  expect(store.get(KEY)).toEqual(KEY);
  await close(store);
}

/** Lets a second pass for the watch, and resolves when that has seen the answers. */
async function look(): Promise<void> {
  const stat = vi.spyOn(promises, "stat");
  syncBuiltinESMExports();
  vi.advanceTimersByTime(1_000);
  await Promise.allSettled(stat.mock.results.map(({ value }) => value));
  await new Promise(setImmediate);
}

function emptyStore(): void {
  for (const name of readdirSync(join(folder, "store"))) rmSync(join(folder, "store", name));
}

function replaceByCopy(): void {
  renameSync(folder, away);
  cpSync(away, folder, { recursive: true });
}

describe("a store that is opened again", () => {
  it("creates nothing where its folder is gone, and goes on when that is back", async () => {
    await close(await filled());
    renameSync(folder, away);
    await expect(open()).rejects.toThrow(GONE);
    expect(existsSync(folder)).toBe(false);
    mkdirSync(folder);
    await expect(open()).rejects.toThrow(GONE);
    expect(readdirSync(folder)).toEqual([]);
    renameSync(away, folder);
    await expectKey();
  });

  it.each([emptyStore, replaceByCopy])("is refused after %o", async (change) => {
    await close(await filled());
    change();
    await expect(open()).rejects.toThrow(GONE);
  });

  it("creates nothing either if the process has only waited for room so far", async () => {
    await close(await filled());
    history = new FolderHistory(folder);
    const disk = fs.statfsSync(folder);
    vi.spyOn(fs, "statfsSync").mockReturnValue({ ...disk, bavail: 0, bfree: 0 });
    syncBuiltinESMExports();
    await expect(open()).rejects.toMatchObject({ code: "DISK_FULL" });
    renameSync(folder, away);
    await expect(open()).rejects.toThrow(GONE);
  });

  it("is taken if the file system has given its directory another number", async ({ skip }) => {
    await close(await filled());
    const before = fs.statSync(join(folder, "store"), { bigint: true });
    skip(before.birthtimeNs === 0n, "this file system knows no times of birth");
    vi.spyOn(fs, "statSync").mockReturnValueOnce({ ...before, ino: before.ino + 1n });
    syncBuiltinESMExports();
    await expectKey();
  });

  it("is refused if it has another number, and the file system knows no times of birth", async () => {
    await close(await filled());
    const before = { ...fs.statSync(join(folder, "store"), { bigint: true }), birthtimeNs: 0n };
    vi.spyOn(fs, "statSync")
      .mockReturnValueOnce(before)
      .mockReturnValueOnce({ ...before, ino: before.ino + 1n });
    syncBuiltinESMExports();
    const untimed = new StorePlace(folder);
    await untimed.check();
    await expect(untimed.check()).rejects.toThrow(GONE);
  });

  it("is repaired if it is damaged", async () => {
    await close(await filled());
    fs.writeFileSync(join(folder, "store", "CURRENT"), "garbage");
    await expectKey();
  });
});

describe("an open store", () => {
  const deleteFolder = (): void => rmSync(folder, { recursive: true });

  it.each([deleteFolder, emptyStore, replaceByCopy])("takes no write after %o", async (change) => {
    const store = await filled();
    change();
    await look();
    const failure = await write(store);
    await close(store);
    expect(failure).toMatchObject({ code: "IO", message: expect.stringMatching(GONE) });
    expect(vi.getTimerCount()).toBe(0);
  });

  it("goes on while its folder cannot be looked at, and asks a disk that hangs only once", async () => {
    const store = await filled();
    await look();
    const stat = vi.spyOn(promises, "stat");
    stat.mockRejectedValue(Object.assign(new Error("EIO"), { code: "EIO" }));
    await look();
    stat.mockClear().mockReturnValue(new Promise(() => {}));
    vi.advanceTimersByTime(60_000);
    const looks = stat.mock.calls.filter(([path]) => path === join(folder, "store"));
    stat.mockRestore();
    syncBuiltinESMExports();
    const failure = await write(store);
    await close(store);
    expect([failure, looks.length]).toEqual([undefined, 1]);
  });
});

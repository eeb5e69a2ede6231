/** A store whose files were damaged while no process had it open, or behind the back of the one that has. */
import { existsSync } from "node:fs";
import { cp, mkdir, mkdtemp, readdir, readFile, rename, rm, truncate, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, beforeEach, describe, expect, test } from "vitest";
import type { Store } from "../../../../src/runtime/index.js";
import { NodeDisk } from "../../../../src/runtime/node/index.js";
import { removeStrayTables } from "../../../../src/runtime/node/level/level-needs.js";
import { SILENT } from "../../server/server-fixture.js";

const BATCHES = 60;
const ROWS_PER_BATCH = 100;
const ROWS = BATCHES * ROWS_PER_BATCH;

let root: string;
/** Two tables, and a log that is not empty: of a process that was stopped, and of one that was killed at once. */
let stopped: string;
let killed: string;
/** A copy that a test may damage. */
let folder: string;
let logged: string[];

async function open(at = folder): Promise<{ store: Store; wasRepaired: boolean }> {
  const error = (_fields: object, message: string): void => {
    logged.push(message);
  };
  const disk = new NodeDisk(at, { ...SILENT, error });
  return new Promise((resolve, reject) =>
    disk.openStore((error, store, wasRepaired) =>
      store === undefined ? reject(error) : resolve({ store, wasRepaired }),
    ),
  );
}

function close(store: Store): Promise<void> {
  return new Promise((resolve) => store.close(resolve));
}

async function fill(store: Store, letter: string): Promise<void> {
  for (let batch = 0; batch < BATCHES / 3; batch++) {
    const changes = Array.from({ length: ROWS_PER_BATCH }, (_, row) => ({
      key: Buffer.from(`${letter}/${batch}/${row}`),
      value: Buffer.from(`${Math.random()}`.repeat(5)),
    }));
    await new Promise((resolve) => store.write(changes, false, resolve));
  }
}

beforeAll(async () => {
  root = await mkdtemp(join(tmpdir(), "atoll-damaged-store-"));
  logged = [];
  stopped = join(root, "stopped");
  killed = join(root, "killed");
  // Each opening makes a table of the log.
  for (const letter of ["a", "b", "c"]) {
    const { store } = await open(stopped);
    await fill(store, letter);
    if (letter === "c") {
      // Its marker may go any moment.
      const isOther = (path: string): boolean => !path.endsWith("tables-unchecked");
      await cp(stopped, killed, { recursive: true, filter: isOther });
      await writeFile(join(killed, "tables-unchecked"), "");
    }
    await close(store);
  }
});

afterAll(() => rm(root, { recursive: true }));

let copies = 0;
beforeEach(() => copy(stopped));

async function copy(from: string): Promise<void> {
  logged = [];
  folder = join(root, `copy-${copies++}`);
  await cp(from, folder, { recursive: true });
}

function inStore(name: string): string {
  return join(folder, "store", name);
}

async function names(pattern: RegExp): Promise<string[]> {
  return (await readdir(join(folder, "store"))).filter((name) => pattern.test(name));
}

async function firstTable(): Promise<string> {
  const [name = "no table"] = await names(/\.ldb$/);
  return name;
}

async function zeroPage(name: string): Promise<void> {
  const bytes = await readFile(inStore(name));
  const at = Math.floor(bytes.length * 0.8);
  await writeFile(inStore(name), bytes.fill(0, at, at + 4096));
}

function scan(store: Store): Promise<number> {
  return new Promise((resolve, reject) =>
    store.scan({ from: Buffer.from("a"), to: Buffer.from("z") }, 2 * ROWS, (error, entries) =>
      error === undefined ? resolve(entries.length) : reject(error),
    ),
  );
}

/** What the next opening makes of it. */
async function reopened(): Promise<{ wasRepaired: boolean; rows: number }> {
  const { store, wasRepaired } = await open();
  const rows = await scan(store);
  await close(store);
  return { wasRepaired, rows };
}

async function waitFor(isTrue: () => boolean): Promise<void> {
  while (!isTrue()) await new Promise((resolve) => setTimeout(resolve, 5));
}

function isReadable(store: Store): boolean {
  try {
    store.get(Buffer.from("a"));
    return true;
  } catch (error) {
    expect(error).toMatchObject({ code: "CORRUPT", message: expect.stringMatching(/\d+\.ldb is damaged/) });
    return false;
  }
}

describe("a store that is whole", () => {
  test("is not repaired, whether its last process was stopped or killed", async () => {
    expect(await reopened()).toEqual({ wasRepaired: false, rows: ROWS });
    await copy(killed);
    expect(await reopened()).toEqual({ wasRepaired: false, rows: ROWS });
    expect(logged).toEqual([]);
  });

  test("has its tables checked first only until they were found whole, or the store was closed", async () => {
    const marker = join(folder, "tables-unchecked");
    const { store } = await open();
    expect(existsSync(marker)).toBe(true);
    await waitFor(() => !existsSync(marker));
    await close(store);
    await close((await open()).store);
    expect(existsSync(marker)).toBe(false);
  });

  test("is not repaired for a table that a killed process had not finished", async () => {
    await copy(killed);
    const bytes = await readFile(inStore(await firstTable()));
    await writeFile(inStore("000900.ldb"), bytes.subarray(0, 50_000));
    expect(await reopened()).toEqual({ wasRepaired: false, rows: ROWS });
  });
});

describe("a damaged table", () => {
  test("is found while the store is open, which then refuses everything, and repaired at the next opening", async () => {
    const name = await firstTable();
    await zeroPage(name);
    const damaged = await readFile(inStore(name));
    const { store } = await open();
    await waitFor(() => !isReadable(store));
    await expect(scan(store)).rejects.toMatchObject({ code: "CORRUPT" });
    const change = { key: Buffer.from("a"), value: undefined };
    const failure = await new Promise((resolve) => store.write([change], true, resolve));
    expect(failure).toMatchObject({ code: "CORRUPT" });
    await close(store);
    expect(await reopened()).toEqual({ wasRepaired: true, rows: (ROWS * 2) / 3 });
    expect(await readFile(join(folder, "damaged", name))).toEqual(damaged);
    expect(logged).toEqual([expect.stringContaining("it was set aside")]);
  });

  test.each<[string, (path: string) => Promise<void>]>([
    ["has a page of zeros", (path) => zeroPage(path.slice(inStore("").length))],
    ["was cut off", (path) => truncate(path, 1000)],
    ["is empty", (path) => truncate(path, 0)],
  ])(
    "that %s is set aside before LevelDB sees it, when the last process was killed",
    async (_what, damage) => {
      await copy(killed);
      await damage(inStore(await firstTable()));
      expect(await reopened()).toEqual({ wasRepaired: true, rows: (ROWS * 2) / 3 });
      expect(await readdir(join(folder, "damaged"))).toHaveLength(1);
    },
  );

  test("that was cut off is repaired when LevelDB stumbles over it", async () => {
    await truncate(inStore(await firstTable()), 1000);
    const { store } = await open();
    await expect(scan(store)).rejects.toMatchObject({ code: "CORRUPT" });
    await close(store);
    expect(await reopened()).toEqual({ wasRepaired: true, rows: (ROWS * 2) / 3 });
  });

  test("never takes the place of another one that was set aside", async () => {
    for (let count = 1; count <= 3; count++) {
      await writeFile(inStore("000001.ldb"), `${count}`);
      // Nobody knows then whether the store needs it.
      await rm(inStore("CURRENT"));
      await reopened();
    }
    const kept = await readdir(join(folder, "damaged"));
    const texts = kept.map((name) => readFile(join(folder, "damaged", name), "utf8"));
    expect((await Promise.all(texts)).sort()).toEqual(["1", "2", "3"]);
  });

  test("is left alone while another process has the store open", async () => {
    const { store } = await open();
    await zeroPage(await firstTable());
    await writeFile(join(folder, "tables-unchecked"), "");
    await expect(open()).rejects.toMatchObject({ code: "LOCKED" });
    expect(existsSync(join(folder, "damaged"))).toBe(false);
    await close(store);
  });
});

describe("a store without the file that says what belongs to it", () => {
  test("has all that it had when only CURRENT is gone: its MANIFEST is there", async () => {
    for (const from of [stopped, killed]) {
      await copy(from);
      await rm(inStore("CURRENT"));
      expect(await reopened()).toEqual({ wasRepaired: true, rows: ROWS });
    }
  });

  test.each([
    ["was damaged: CURRENT", /^CURRENT$/],
    ["was damaged: its MANIFEST", /^MANIFEST/],
  ])("has all that it had when that %s", async (_what, pattern) => {
    for (const from of [stopped, killed]) {
      await copy(from);
      for (const name of await names(pattern)) await writeFile(inStore(name), "garbage");
      expect(await reopened()).toEqual({ wasRepaired: true, rows: ROWS });
    }
  });

  test("is a new one when it holds nothing", async () => {
    for (const name of await names(/^(?:CURRENT|.*\.(?:ldb|log))$/)) await rm(inStore(name));
    expect(await reopened()).toEqual({ wasRepaired: false, rows: 0 });
  });
});

describe("a store whose first MANIFEST a power cut has emptied", () => {
  async function cutOff(others: Readonly<Record<string, string | Buffer>>): Promise<void> {
    await rm(inStore(""), { recursive: true });
    await mkdir(inStore(""));
    const files = { CURRENT: "MANIFEST-000001\n", "MANIFEST-000001": "", ...others };
    for (const [name, bytes] of Object.entries(files)) await writeFile(inStore(name), bytes);
  }

  test.each([{}, { "000003.log": "", "MANIFEST-000002": "" }])("is a new one, with %j", async (others) => {
    await cutOff(others);
    expect(await reopened()).toEqual({ wasRepaired: false, rows: 0 });
    expect(existsSync(join(folder, "damaged"))).toBe(false);
  });

  test.each([/\.log$/, /\.ldb$/])("is repaired if it has writes in %s", async (pattern) => {
    const [name = ""] = await names(pattern);
    await cutOff({ [name]: await readFile(inStore(name)) });
    expect(await reopened()).toEqual({ wasRepaired: true, rows: ROWS / 3 });
  });
});

describe("a store that misses a file for good", () => {
  test.each([
    ["a table", /\.ldb$/, (ROWS * 2) / 3],
    ["its log", /\.log$/, (ROWS * 2) / 3],
    ["its MANIFEST", /^MANIFEST/, ROWS],
    ["CURRENT and its MANIFEST", /^(?:CURRENT|MANIFEST.*)$/, ROWS],
  ])("goes on without it once that was accepted, and only this time: %s", async (_what, pattern, rows) => {
    await copy(killed);
    const [first = "", ...others] = await names(pattern);
    for (const name of /ldb/.test(pattern.source) ? [first] : [first, ...others]) await rm(inStore(name));
    await expect(open()).rejects.toMatchObject({
      code: "IO",
      message: expect.stringContaining("accept-missing"),
    });
    await writeFile(join(folder, "accept-missing"), "");
    expect(await reopened()).toEqual({ wasRepaired: true, rows });
    new NodeDisk(folder, SILENT).acceptRepair();
    expect(existsSync(join(folder, "accept-missing"))).toBe(false);
    expect(await reopened()).toEqual({ wasRepaired: false, rows });
  });
});

describe("a store that misses nothing", () => {
  test("keeps no leave to go on without a file that is lost later", async () => {
    await writeFile(join(folder, "accept-missing"), "");
    expect(await reopened()).toEqual({ wasRepaired: false, rows: ROWS });
    expect(existsSync(join(folder, "accept-missing"))).toBe(false);
  });

  test("parts with tables that a merge on a full disk has left unfinished, and with no others", async () => {
    const store = join(folder, "store");
    const tables = await names(/\.ldb$/);
    await removeStrayTables(store);
    expect(await names(/\.ldb$/)).toEqual(tables);
    await writeFile(inStore("999998.ldb"), "half of a table");
    await removeStrayTables(store);
    expect(await names(/\.ldb$/)).toEqual(tables);
    await writeFile(inStore("999998.ldb"), "half of a table");
    await rename(inStore(tables[0] ?? ""), join(folder, "away"));
    await removeStrayTables(store);
    expect(await names(/^999998/)).toHaveLength(1);
  });
});

describe("a repair of an earlier version that was cut off", () => {
  test("has left files in lost/ that the store still needs, and gets back", async () => {
    await copy(killed);
    const [log = ""] = await names(/\.log$/);
    await mkdir(inStore("lost"));
    for (const name of [log, await firstTable()]) await rename(inStore(name), inStore(join("lost", name)));
    await writeFile(join(folder, "repair-due"), "");
    expect(await reopened()).toEqual({ wasRepaired: true, rows: ROWS });
  });

  test("has set a damaged table aside, which the store then does not miss", async () => {
    await mkdir(join(folder, "damaged"));
    const name = await firstTable();
    await rename(inStore(name), join(folder, "damaged", name));
    await writeFile(join(folder, "repair-due"), "");
    expect(await reopened()).toEqual({ wasRepaired: true, rows: (ROWS * 2) / 3 });
  });
});

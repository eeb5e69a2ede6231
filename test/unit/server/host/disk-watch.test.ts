import { mkdir, mkdtemp, rm, truncate, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { describe, expect, it, onTestFinished } from "vitest";
import { type DiskUsage, DiskWatch, diskStateOf } from "../../../../src/server/host/disk-watch.js";
import { SILENT } from "../server-fixture.js";

const GIB = 2 ** 30;
const RESERVE = GIB / 4;

describe("the state of a disk", () => {
  const stateOf = (free: number, total: number, before: DiskUsage["state"] = "well") =>
    diskStateOf({ free, total }, RESERVE, before);

  it("warns, then is low, and is low until there is clearly room again", () => {
    expect(stateOf(10 * GIB, 100 * GIB)).toBe("well");
    expect(stateOf(GIB / 2, 100 * GIB)).toBe("filling");
    expect(stateOf(GIB / 5, 100 * GIB)).toBe("low");
    expect(stateOf(1.1 * RESERVE, 100 * GIB)).toBe("filling");
    expect(stateOf(1.1 * RESERVE, 100 * GIB, "low")).toBe("low");
    expect(stateOf(1.3 * RESERVE, 100 * GIB, "low")).toBe("filling");
    expect(stateOf(4.1 * RESERVE, 100 * GIB)).toBe("well");
    expect(stateOf(4.1 * RESERVE, 100 * GIB, "filling")).toBe("filling");
  });

  it("holds back less of a small disk, and still the room for a compaction", () => {
    const statesOf = (total: number, ...mebibytes: number[]) =>
      mebibytes.map((free) => stateOf(free * 2 ** 20, total));
    expect(statesOf(4 * GIB, 200, 210, 810, 830)).toEqual(["low", "filling", "filling", "well"]);
    expect(statesOf(GIB, 120, 135, 200, 210)).toEqual(["low", "filling", "filling", "well"]);
    expect(statesOf(GIB / 4, 50, 55, 75, 80)).toEqual(["low", "filling", "filling", "well"]);
  });

  it("holds back nothing if the operator says so", () => {
    expect(diskStateOf({ free: 1, total: GIB }, 0, "well")).toBe("well");
  });
});

it("measures the disk and the store, and tells its owner", async () => {
  const folder = await mkdtemp(join(tmpdir(), "atoll-disk-"));
  onTestFinished(() => rm(folder, { recursive: true }));
  await mkdir(join(folder, "store"));
  await writeFile(join(folder, "store", "000001.log"), Buffer.alloc(12_345));
  const told: DiskUsage[] = [];
  const said: string[] = [];
  const say = (_fields: object, text: string): void => void said.push(text);
  const log = { debug: say, info: say, warn: say, error: say };
  const watch = new DiskWatch({
    folder,
    reserveBytes: 0,
    openTables: 256,
    log,
    looked: (usage) => told.push(usage),
  });
  await watch.look();
  await watch.close();
  expect(told).toEqual([watch.usage]);
  expect(watch.usage).toMatchObject({ storeBytes: 12_345, state: "well" });
  expect(watch.usage.freeBytes).toBeLessThanOrEqual(watch.usage.totalBytes);
  expect(said).toEqual([]);
});

it("warns once of a large MANIFEST that grows, and not of one that a start is about to replace", async () => {
  const folder = await mkdtemp(join(tmpdir(), "atoll-disk-"));
  onTestFinished(() => rm(folder, { recursive: true }));
  const manifest = join(folder, "store", "MANIFEST-000002");
  await mkdir(join(folder, "store"));
  await writeFile(manifest, "");
  const said: string[] = [];
  const log = { ...SILENT, warn: (_fields: object, text: string): void => void said.push(text) };
  const watch = new DiskWatch({ folder, reserveBytes: 0, openTables: 256, log, looked: () => undefined });
  onTestFinished(() => watch.close());
  const warningsAt = async (bytes: number): Promise<number> => {
    await truncate(manifest, bytes);
    await expect.poll(() => watch.look().then(() => watch.usage.manifestBytes)).toBe(bytes);
    return said.length;
  };
  expect(await warningsAt(5 * GIB)).toBe(0);
  expect(await warningsAt(100)).toBe(0);
  expect(await warningsAt(4 * GIB + 1)).toBe(1);
  expect(await warningsAt(4 * GIB + 2)).toBe(1);
});

it("warns once when the store has more tables than stay open", async () => {
  const folder = await mkdtemp(join(tmpdir(), "atoll-disk-"));
  onTestFinished(() => rm(folder, { recursive: true }));
  await mkdir(join(folder, "store"));
  await writeFile(join(folder, "store", "000009.log"), "");
  const warned: object[] = [];
  const log = { ...SILENT, warn: (fields: object): void => void warned.push(fields) };
  const watch = new DiskWatch({ folder, reserveBytes: 0, openTables: 2, log, looked: () => undefined });
  onTestFinished(() => watch.close());
  const warningsAt = [];
  for (const tables of [1, 2, 3, 4]) {
    await writeFile(join(folder, "store", `00000${tables}.ldb`), "");
    await expect.poll(() => watch.look().then(() => watch.usage.tables)).toBe(tables);
    warningsAt.push(warned.length);
  }
  expect(warningsAt).toEqual([0, 0, 1, 1]);
  expect(warned).toEqual([{ tables: 3, openTables: 2 }]);
});

import { mkdir, mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it, onTestFinished, vi } from "vitest";
import { StoreSize } from "../../../../src/server/host/store-size.js";

it("measures all files at first, and again after a time that grows with their number", async () => {
  vi.useFakeTimers({ toFake: ["performance"] });
  onTestFinished(() => void vi.useRealTimers());
  const folder = await mkdtemp(join(tmpdir(), "atoll-store-"));
  onTestFinished(() => rm(folder, { recursive: true }));
  for (let number = 0; number < 20; number++)
    await writeFile(join(folder, `${number}.ldb`), Buffer.alloc(10));
  const size = new StoreSize(folder);
  onTestFinished(() => size.close());
  expect(await size.bytes()).toBe(200);
  await writeFile(join(folder, "new.ldb"), Buffer.alloc(5));
  vi.advanceTimersByTime(100);
  expect([await size.bytes(), await size.bytes()]).toEqual([200, 200]);
  vi.advanceTimersByTime(1_000);
  await vi.waitFor(async () => expect(await size.bytes()).toBe(205), { timeout: 10_000 });
});

it("tells the MANIFEST apart", async () => {
  const folder = await mkdtemp(join(tmpdir(), "atoll-store-"));
  onTestFinished(() => rm(folder, { recursive: true }));
  await writeFile(join(folder, "000007.ldb"), Buffer.alloc(10));
  await writeFile(join(folder, "MANIFEST-000004"), Buffer.alloc(3));
  const size = new StoreSize(folder);
  onTestFinished(() => size.close());
  expect([await size.bytes(), size.manifestBytes]).toEqual([13, 3]);
});

it("is nothing where there is no store yet, and is measured as soon as there is one", async () => {
  const folder = await mkdtemp(join(tmpdir(), "atoll-store-"));
  onTestFinished(() => rm(folder, { recursive: true }));
  const size = new StoreSize(join(folder, "store"));
  onTestFinished(() => size.close());
  expect(await size.bytes()).toBe(0);
  await mkdir(join(folder, "store"));
  await writeFile(join(folder, "store", "1.log"), Buffer.alloc(10));
  await vi.waitFor(async () => expect(await size.bytes()).toBe(10), { timeout: 10_000 });
});

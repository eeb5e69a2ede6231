/** Real threads on a real LevelDB. */
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Level } from "level";
import { expect, it, onTestFinished, vi } from "vitest";
import { ReadThreads } from "../../../../../src/runtime/node/level/read-threads.js";

async function threadsOn({ multithreading }: { readonly multithreading: boolean }) {
  const folder = await mkdtemp(join(tmpdir(), "atoll-read-threads-"));
  const database = new Level(folder, { multithreading });
  await database.put("k", "v");
  const log = { debug: vi.fn(), info: vi.fn(), warn: vi.fn(), error: vi.fn() };
  const disk = { waitMs: 1 };
  const never = new Int32Array(new SharedArrayBuffer(4));
  const read = (): undefined => void Atomics.wait(never, 0, 0, disk.waitMs);
  const threads = new ReadThreads(folder, read, 2, log);
  onTestFinished(async () => {
    vi.useRealTimers();
    await threads.close();
    await database.close();
    await rm(folder, { recursive: true });
  });
  for (let count = 0; count < 100; count++) threads.read(Buffer.from("k"));
  const load = (keys: readonly string[]) => new Promise<void>((resolve) => threads.load(keys, resolve));
  return { database, disk, folder, load, log, threads };
}

it("the threads are wanted after slow reads, and no longer once the disk is fast", async () => {
  const { disk, load, log, threads } = await threadsOn({ multithreading: true });
  await Promise.all([["k"], ["absent"], ["k", "k"]].map(load));
  expect(threads.loadsMax).toBeGreaterThanOrEqual(2);
  disk.waitMs = 0;
  for (let loads = 0; threads.loadsMax > 0 && loads < 200_000; loads++) await load(["k"]);
  expect([threads.loadsMax, log.warn.mock.calls]).toEqual([0, []]);
});

it("further threads start while the first is busy, up to their bound", async () => {
  const { load, threads } = await threadsOn({ multithreading: true });
  const first = threads.loadsMax;
  while (threads.loadsMax === first) await Promise.all([load(["k"]), load(["k"])]);
  expect(threads.loadsMax).toBe(2 * first);
});

it("the store is free for another process once the threads and the node have closed it, also if a thread was still starting", async () => {
  const { database, folder, threads } = await threadsOn({ multithreading: true });
  const onLoaded = vi.fn();
  threads.load(["k"], onLoaded);
  await threads.close();
  expect(onLoaded).toHaveBeenCalledOnce();
  await database.close();
  const next = new Level(folder);
  expect(await next.get("k")).toBe("v");
  await next.close();
});

it("a thread that fails ends its loads, and the node then reads by itself", async () => {
  const { database, load, log, threads } = await threadsOn({ multithreading: false });
  await Promise.all([load(["k"]), load(["k"]), load(["k"])]);
  expect([threads.loadsMax, log.warn.mock.calls.length]).toEqual([0, 1]);
  await load(["k"]);
  expect(database.getSync("k")).toBe("v");
});

it("idle threads end, and start again when they are needed", async () => {
  const { load, log, threads } = await threadsOn({ multithreading: true });
  vi.useFakeTimers({ toFake: ["setInterval", "clearInterval"] });
  await load(["k"]);
  vi.advanceTimersByTime(60_000);
  expect(threads.loadsMax).toBeGreaterThan(0);
  vi.advanceTimersByTime(60_000);
  expect([threads.loadsMax, vi.getTimerCount()]).toEqual([0, 0]);
  await load(["k"]);
  expect([vi.getTimerCount(), log.warn.mock.calls]).toEqual([1, []]);
});

import { expect, it, onTestFinished, vi } from "vitest";
import { AtollError, type ScanOptions } from "../../../../src/client/index.js";
import { FakeCluster } from "../fake-cluster.js";

it("deletes the keys of a bucket of all types, and leaves other buckets alone", async () => {
  const cluster = await FakeCluster.start({ eu: 1 });
  const db = await cluster.connect();
  await db.register("b").put("r", 1);
  await db.multi("b").put("m", 1);
  await db.counter("b").add("c");
  await db.flag("b").enable("f");
  await db.set("b").add("s", "member");
  await db.register("other").put("r", 1);
  const told: number[] = [];
  expect(await db.dropBucket("b", (count) => told.push(count))).toBe(5);
  expect(told.at(-1)).toBe(5);
  expect(await db.register("b").get("r")).toMatchObject({ found: false });
  expect(await db.set("b").size("s")).toBe(0);
  expect(await db.register("other").get("r")).toMatchObject({ found: true });
  expect(await db.dropBucket("b")).toBe(0);
});

it("refuses options in the place of its callback before it deletes a key", async () => {
  const cluster = await FakeCluster.start({ eu: 1 });
  const db = await cluster.connect();
  await db.register("b").put("r", 1);
  // @ts-expect-error Plain JavaScript has no such check.
  const dropped = db.dropBucket("b", { signal: AbortSignal.abort() });
  await expect(dropped).rejects.toMatchObject({ code: "INVALID_ARGUMENT", metadata: { field: "deleted" } });
  expect(await db.register("b").get("r")).toMatchObject({ found: true });
});

it("says how many keys it had deleted when it fails", async () => {
  const cluster = await FakeCluster.start({ eu: 1 });
  const db = await cluster.connect();
  await db.register("b").put("r", 1);
  await db.counter("b").add("c");
  const refuse = (): void => {
    cluster.node("eu-1").behaviour = { does: "refuse", code: "RESOURCE_EXHAUSTED", reason: "OVERLOADED" };
  };
  await expect(db.dropBucket("b", refuse)).rejects.toMatchObject({
    maybeApplied: true,
    message: expect.stringContaining("had deleted 1 of the keys"),
  });
  await expect(db.dropBucket("b")).rejects.toMatchObject({ maybeApplied: false });
});

it.each([
  { reason: "MAYBE_APPLIED", failures: 2, tries: 3, end: 1 },
  { reason: "MAYBE_APPLIED", failures: 9, tries: 3, end: "MAYBE_APPLIED" },
  { reason: "QUORUM_UNAVAILABLE", failures: 1, tries: 1, end: "QUORUM_UNAVAILABLE" },
] as const)("tries a delete $tries times that fails $failures times with $reason", async (row) => {
  const cluster = await FakeCluster.start({ eu: 1 });
  const db = await cluster.connect();
  await db.register("b").put("r", 1);
  const deleted = vi.spyOn(Object.getPrototypeOf(db.register("b")), "delete");
  onTestFinished(() => deleted.mockRestore());
  const error = new AtollError({ code: "UNAVAILABLE", reason: row.reason, message: "the node has died" });
  for (let failure = 0; failure < row.failures; failure++) deleted.mockRejectedValueOnce(error);
  expect(await db.dropBucket("b").catch(({ reason }) => reason)).toBe(row.end);
  expect(deleted).toHaveBeenCalledTimes(row.tries);
});

it("begins with the highest keys, so that it does not follow a writer of ascending ones", async () => {
  const cluster = await FakeCluster.start({ eu: 1 });
  const db = await cluster.connect();
  for (const key of ["job1", "job2", "job3"]) await db.register("b").put(key, 1);
  const deleted = vi.spyOn(Object.getPrototypeOf(db.register("b")), "delete");
  onTestFinished(() => deleted.mockRestore());
  await db.dropBucket("b");
  expect(deleted.mock.calls.map(([key]) => Buffer.from(key as Uint8Array).toString())).toEqual([
    "job3",
    "job2",
    "job1",
  ]);
});

it("ends at the key that was the lowest, so that it does not follow a writer of descending ones", async () => {
  const cluster = await FakeCluster.start({ eu: 1 });
  const db = await cluster.connect();
  const bucket = db.register("b");
  for (const key of ["job8", "job9"]) await bucket.put(key, 1);
  const keys = bucket.keys.bind(bucket);
  // A lower key comes before the scan that deletes has reached its end.
  const scans = vi.spyOn(Object.getPrototypeOf(bucket), "keys").mockImplementation(async function* (options) {
    if ((options as ScanOptions).reverse === true) await bucket.put("job7", 1);
    yield* keys(options as ScanOptions);
  });
  onTestFinished(() => scans.mockRestore());
  expect(await db.dropBucket("b")).toBe(2);
  expect((await bucket.get("job7")).found).toBe(true);
});

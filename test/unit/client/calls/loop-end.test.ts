/** What scans and watches leave behind on a signal that a program gives to all of them. */
import { getEventListeners } from "node:events";
import { afterEach, expect, it, vi } from "vitest";
import { FakeCluster } from "../fake-cluster.js";

afterEach(() => vi.restoreAllMocks());

it("nothing, whether they have ended or nobody comes back to them", async () => {
  const cluster = await FakeCluster.start({ eu: 1 });
  const bucket = (await cluster.connect()).register<string>("b");
  await bucket.put("k", "v");
  cluster.node("eu-1").watches = [{ replies: [{ resumeToken: Buffer.from("t") }] }];
  const { signal } = new AbortController();
  // Node.js keeps a note of what this makes on the signal, for as long as that lives.
  const joined = vi.spyOn(AbortSignal, "any");
  for await (const row of bucket.scan({ signal })) expect(row.key).toBe("k");
  expect((await bucket.scan({ signal }).next()).value).toMatchObject({ key: "k" });
  const watch = bucket.watch({ signal });
  await watch.ready();
  await watch.return();
  expect(joined).not.toHaveBeenCalled();
  expect(getEventListeners(signal, "abort")).toEqual([]);
});

it("nothing once their client is closed, although they were left open", async () => {
  const cluster = await FakeCluster.start({ eu: 1 });
  const db = await cluster.connect();
  const bucket = db.register<string>("b");
  for (const key of ["k1", "k2"]) await bucket.put(key, "v");
  cluster.node("eu-1").watches = [{ replies: [{ resumeToken: Buffer.from("t") }] }];
  const signals = { scan: new AbortController().signal, watch: new AbortController().signal };
  const listeners = () => Object.values(signals).map((signal) => getEventListeners(signal, "abort").length);
  await bucket.scan({ pageSize: 1, signal: signals.scan }).next();
  await bucket.watch({ signal: signals.watch }).ready();
  expect(listeners()).toEqual([1, 1]);
  await db.close();
  expect(listeners()).toEqual([0, 0]);
});

/** What a loop over a subscription is told, with the rows of the subscription in memory. */
import { getEventListeners } from "node:events";
import { setImmediate as turn } from "node:timers/promises";
import { afterEach, beforeEach, describe, expect, it, vi } from "vitest";
import { clientClosed } from "../../../../src/client/errors/failure-messages.js";
import { AtollError, type SubscribeOptions } from "../../../../src/client/index.js";
import { Consumer } from "../../../../src/client/subscriptions/consumer.js";
import { SubscriptionStore } from "../../../../src/client/subscriptions/subscription-store.js";
import { FakeCluster } from "../fake-cluster.js";

const STORED = {
  state: {
    name: "s",
    generation: { after: "", sinceMs: 0 },
    target: { type: "register", bucket: "b", shares: 1 },
    shares: new Map(),
    consumers: new Set<string>(),
  },
  contexts: new Map(),
  deletion: undefined,
};
const NOT_ALLOWED = new AtollError({
  code: "PERMISSION_DENIED",
  reason: "NOT_ALLOWED",
  message: "the user may not write",
});

async function subscription(options: SubscribeOptions = {}) {
  const db = await (await FakeCluster.start({ eu: 1 })).connect();
  return db.subscribe("s", db.register("b"), options);
}

beforeEach(() => {
  vi.spyOn(SubscriptionStore.prototype, "read").mockResolvedValue(STORED);
  vi.spyOn(SubscriptionStore.prototype, "deleteConsumer").mockResolvedValue();
});
afterEach(() => vi.restoreAllMocks());

describe("a loop over a subscription", () => {
  it("rejects with what fails its first round", async () => {
    vi.spyOn(SubscriptionStore.prototype, "putConsumer").mockRejectedValue(NOT_ALLOWED);
    await expect((await subscription()).next()).rejects.toBe(NOT_ALLOWED);
    await expect((await subscription()).batches(5).next()).rejects.toBe(NOT_ALLOWED);
  });

  it("over batches ends at once when it is left, although there is no change", async () => {
    vi.spyOn(SubscriptionStore.prototype, "putConsumer").mockResolvedValue();
    const batches = (await subscription()).batches(5);
    const next = batches.next();
    const end = { done: true, value: undefined };
    expect(await Promise.all([batches.return(undefined), next])).toEqual([end, end]);
  });

  it("over batches ends with its subscription, although a second loop has begun to wait since", async () => {
    vi.spyOn(SubscriptionStore.prototype, "putConsumer").mockResolvedValue();
    const feed = await subscription();
    await feed.ready();
    const ended = vi.fn();
    for (const batches of [feed.batches(5), feed.batches(5)]) void batches.next().then(ended);
    await turn();
    await feed.return();
    await turn();
    expect(ended).toHaveBeenCalledTimes(2);
  });

  it("over batches takes its consumer out when it is left before its first next", async () => {
    vi.spyOn(SubscriptionStore.prototype, "putConsumer").mockResolvedValue();
    const feed = await subscription();
    await feed.ready();
    await feed.batches(5).return(undefined);
    expect(SubscriptionStore.prototype.deleteConsumer).toHaveBeenCalledOnce();
  });

  it.each([
    ["at once", false],
    ["only when the loop comes back, if the program is at work on a change", true],
  ])("whose signal fires while no next waits takes its consumer out %s", async (_, isAtWork) => {
    vi.spyOn(SubscriptionStore.prototype, "putConsumer").mockResolvedValue();
    vi.spyOn(Consumer.prototype, "isAtWork", "get").mockReturnValue(isAtWork);
    const leave = vi.spyOn(Consumer.prototype, "leave");
    const abort = new AbortController();
    const feed = await subscription({ signal: abort.signal });
    await feed.ready();
    abort.abort();
    await turn();
    expect(leave).toHaveBeenCalledTimes(isAtWork ? 0 : 1);
    await expect(feed.next()).rejects.toMatchObject({ code: "CANCELLED" });
    expect(SubscriptionStore.prototype.deleteConsumer).toHaveBeenCalledOnce();
  });

  it("whose signal fires while a next waits has left when its client closes, although an ack is missing", async () => {
    vi.spyOn(SubscriptionStore.prototype, "putConsumer").mockResolvedValue();
    vi.spyOn(Consumer.prototype, "isAtWork", "get").mockReturnValue(true);
    const db = await (await FakeCluster.start({ eu: 1 })).connect();
    const abort = new AbortController();
    const feed = db.subscribe("s", db.register("b"), { signal: abort.signal });
    await feed.ready();
    const next = feed.next().catch(AtollError.from);
    await turn();
    abort.abort();
    await db.close();
    expect(SubscriptionStore.prototype.deleteConsumer).toHaveBeenCalledOnce();
    expect(await next).toMatchObject({ code: "CANCELLED" });
  });

  it("ends without an error if it is left before its first round fails", async () => {
    const feed = await subscription();
    vi.spyOn(SubscriptionStore.prototype, "putConsumer").mockImplementation(async () => {
      void feed.return();
      throw NOT_ALLOWED;
    });
    expect(await feed.next()).toEqual({ done: true, value: undefined });
  });
});

it("a subscription that was left does not begin", async () => {
  const feed = await subscription();
  await feed.return();
  await expect(feed.ready()).rejects.toMatchObject({ code: "CANCELLED" });
  expect(SubscriptionStore.prototype.read).not.toHaveBeenCalled();
});

it("a subscription that could not begin leaves no listener on its signal", async () => {
  vi.spyOn(SubscriptionStore.prototype, "putConsumer").mockRejectedValue(NOT_ALLOWED);
  const { signal } = new AbortController();
  const feed = await subscription({ signal });
  const ready = feed.ready();
  expect(getEventListeners(signal, "abort")).toHaveLength(1);
  await expect(ready).rejects.toBe(NOT_ALLOWED);
  expect(getEventListeners(signal, "abort")).toEqual([]);
});

it("a subscription that is never read is not kept by its signal", async () => {
  const { signal } = new AbortController();
  (await subscription({ signal })).batches(5);
  expect(getEventListeners(signal, "abort")).toEqual([]);
});

it("a subscription that has failed is not kept by its signal, although no loop is told", async () => {
  vi.spyOn(SubscriptionStore.prototype, "putConsumer").mockResolvedValue();
  const join = vi.spyOn(Consumer.prototype, "join");
  const { signal } = new AbortController();
  await (await subscription({ signal })).ready();
  expect(getEventListeners(signal, "abort")).toHaveLength(1);
  (join.mock.contexts[0] as Consumer<never>).end(clientClosed());
  expect(getEventListeners(signal, "abort")).toEqual([]);
});

it("a subscription whose signal fires before it is read does not begin", async () => {
  const abort = new AbortController();
  const feed = await subscription({ signal: abort.signal });
  abort.abort();
  await expect(feed.next()).rejects.toMatchObject({ code: "CANCELLED" });
  expect(SubscriptionStore.prototype.read).not.toHaveBeenCalled();
});

it("a subscription to the name of a bucket is refused, as programs without types may ask for it", async () => {
  const db = await (await FakeCluster.start({ eu: 1 })).connect();
  expect(() => db.subscribe("s", JSON.parse('"orders"'))).toThrow('db.register("orders")');
});

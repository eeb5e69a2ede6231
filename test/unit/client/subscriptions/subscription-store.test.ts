/** The writes of a consumer whose user has a limit, on virtual time. */
import { afterEach, beforeEach, expect, it, vi } from "vitest";
import { AtollError, type Buckets } from "../../../../src/client/index.js";
import { LEASE_MS, SubscriptionStore } from "../../../../src/client/subscriptions/subscription-store.js";

const REFUSAL = { code: "RESOURCE_EXHAUSTED", reason: "OVERLOADED", message: "too much" } as const;
const OVER_LIMIT = new AtollError({ ...REFUSAL, metadata: { retry_after_ms: "200" } });
const SHARE = { holder: "c", token: "", resyncs: 0 };
const GENERATION = { after: "", sinceMs: 0 };

/** A store at a node that takes so many writes in each second. */
function limitedStore(perSecond: number, refusal = OVER_LIMIT) {
  const written: { key: string; second: number }[] = [];
  const write = async (key: string) => {
    const second = Math.floor(performance.now() / 1_000);
    if (written.filter((each) => each.second === second).length >= perSecond) throw refusal;
    written.push({ key, second });
    return { context: Uint8Array.of(1) };
  };
  const db = { register: () => ({ put: write, delete: write }) } as unknown as Buckets;
  return { store: new SubscriptionStore(db, "s"), written };
}

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

it("writes all shares once, although they are more than the user may write in a second", async () => {
  const { store, written } = limitedStore(5);
  const shares = Array.from({ length: 16 }, (_, index) =>
    store.putShare(index, SHARE, undefined, GENERATION),
  );
  const all = Promise.allSettled([...shares, store.putConsumer("c"), store.deleteConsumer("d")]);
  await vi.advanceTimersByTimeAsync(LEASE_MS / 2);
  expect((await all).filter(({ status }) => status === "rejected")).toEqual([]);
  expect(written).toHaveLength(18);
});

it("gives up before a lease would end", async () => {
  const refused = expect(limitedStore(0).store.putConsumer("c")).rejects.toBe(OVER_LIMIT);
  await vi.advanceTimersByTimeAsync(LEASE_MS / 2);
  await refused;
});

it("does not wait for a node that names no time to wait", async () => {
  const full = new AtollError(REFUSAL);
  await expect(limitedStore(0, full).store.putConsumer("c")).rejects.toBe(full);
});

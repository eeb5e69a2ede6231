import { describe, expect, it } from "vitest";
import {
  consumerKey,
  copyKey,
  deletionKey,
  type SubscriptionRow,
  shareKey,
  subscriptionLagMs,
  subscriptionsIn,
  targetKey,
} from "../../../src/codec/index.js";

const row = (key: string, value: unknown, writtenMs = 1_000): SubscriptionRow => ({
  key,
  json: typeof value === "string" ? value : JSON.stringify(value),
  writtenMs,
});
const TARGET = { type: "register", bucket: "orders", shares: 2 };
const share = (holder: string, oldestMs?: number) => ({ holder, token: "t", oldestMs, resyncs: 1 });

describe("the rows of subscriptions", () => {
  it("tell each subscription that has a target, and leave out what is none of them", () => {
    const rows = [
      row(shareKey("b", 1), share("c1")),
      row(targetKey("b"), TARGET),
      row(consumerKey("b", "c1"), {}),
      row(targetKey("a"), TARGET),
      row(shareKey("deleted", 0), share("")),
      row(shareKey("a", 0), "no JSON"),
      row(shareKey("a", 1), { holder: 1 }),
      row(targetKey("c"), { ...TARGET, shares: 0 }),
      row(targetKey("d"), "null"),
      row("{subscriptions}e", TARGET),
    ];
    const [a, b, ...others] = subscriptionsIn(rows);
    expect(others).toEqual([]);
    expect(a).toMatchObject({ name: "a", shares: new Map(), consumers: new Set() });
    expect(b?.target).toEqual(TARGET);
    expect([...(b?.shares ?? [])]).toEqual([[1, { ...share("c1"), writtenMs: 1_000 }]]);
    expect([...(b?.consumers ?? [])]).toEqual(["c1"]);
  });

  it.each([
    ["began before the deletion", { after: "", sinceMs: 100 }, "copy"],
    ["follows the deletion before", { after: "first", sinceMs: 100 }, "copy"],
    ["follows the deletion, by a clock that is behind", { after: "second", sinceMs: 100 }, "orders"],
    ["began after a deletion that came late", { after: "first", sinceMs: 600 }, "orders"],
    ["is not told", undefined, "orders"],
    ["cannot be read", { after: 1 }, "orders"],
  ])("tell whether the row or its copy counts if its generation %s", (_, generation, bucket) => {
    const [state] = subscriptionsIn([
      row(deletionKey("a"), { id: "second" }, 500),
      row(targetKey("a"), { ...TARGET, generation }),
      row(copyKey(targetKey("a"), "first"), { ...TARGET, bucket: "deleted" }),
      row(copyKey(targetKey("a"), "second"), { ...TARGET, bucket: "copy" }),
    ]);
    expect(state?.target.bucket).toBe(bucket);
  });

  it("tell a consumer that joins since when the subscription exists, however often it was renewed", () => {
    const generation = { after: "forgotten", sinceMs: 100 };
    const [state] = subscriptionsIn([row(targetKey("a"), { ...TARGET, generation }, 9_000)]);
    expect(state?.generation).toEqual({ after: "", sinceMs: 100 });
  });

  it("tell the lag: of what is delivered, and of shares that nobody follows", () => {
    const lag = (...rows: SubscriptionRow[]): number => {
      const [state] = subscriptionsIn([row(targetKey("a"), TARGET), ...rows]);
      return state === undefined ? Number.NaN : subscriptionLagMs(state, 5_000);
    };
    const alive = row(consumerKey("a", "c1"), {});
    expect(lag(alive, row(shareKey("a", 0), share("c1")))).toBe(0);
    expect(lag(alive, row(shareKey("a", 0), share("c1")), row(shareKey("a", 1), share("c1", 200)))).toBe(
      4_800,
    );
    expect(lag(alive, row(shareKey("a", 0), share("dead")))).toBe(4_000);
    expect(lag(alive, row(shareKey("a", 0), share("", 300)))).toBe(4_700);
    // The clock of the reader may be late.
    expect(lag(row(shareKey("a", 0), share("", 9_000)))).toBe(0);
  });
});

import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { planShares } from "../../../../src/client/subscriptions/share-plan.js";

const TARGET = { type: "register", bucket: "b", shares: 16 };

function stateOf(consumers: readonly string[], holders: ReadonlyMap<number, string>) {
  return {
    target: TARGET,
    consumers: new Set(consumers),
    shares: new Map(
      [...holders].map(
        ([index, holder]) => [index, { holder, token: "t", resyncs: 0, writtenMs: 0 }] as const,
      ),
    ),
  };
}

describe("the shares of a consumer", () => {
  it("are all if it is alone, and none if its lease is over", () => {
    const free = new Map([[3, "gone"]]);
    expect(planShares(stateOf(["a"], free), "a").claim).toHaveLength(16);
    expect(planShares(stateOf(["a"], free), "b")).toEqual({ claim: [], release: [] });
  });

  it("settle: each is followed by one consumer, and none has two more than another", async () => {
    const ids = fc.uniqueArray(fc.string({ minLength: 1, maxLength: 3 }), { minLength: 1, maxLength: 20 });
    const before = fc.array(fc.tuple(fc.nat(15), fc.nat(25)), { maxLength: 16 });
    await fc.assert(
      fc.property(ids, before, (consumers, held) => {
        const holders = new Map(held.map(([index, at]) => [index, consumers[at] ?? "gone"]));
        for (const give of [true, false])
          for (const id of consumers) {
            const { claim, release } = planShares(stateOf(consumers, holders), id);
            for (const index of give ? release : claim) holders.set(index, give ? "" : id);
          }
        const counts = consumers.map((id) => [...holders.values()].filter((holder) => holder === id).length);
        expect(counts.reduce((sum, count) => sum + count, 0)).toBe(16);
        expect(Math.max(...counts) - Math.min(...counts)).toBeLessThanOrEqual(1);
      }),
    );
  });
});

import { describe, expect, it } from "vitest";
import { DamageBudget } from "../../../../src/simulator/ledgers/damage-budget.js";

const WRITE = { fate: "acknowledged", partition: 0, startedAtMs: 10, fallbackAcks: 0 } as const;

/** Members 1 and 2 are given up from 20 on. The layout without them is there at 30, and they have ended at 40. */
function afterLoss(mayHaveQuorum: boolean): DamageBudget {
  const budget = new DamageBudget(1);
  budget.givenUp([1, 2], 20, mayHaveQuorum);
  for (const atMs of [30, 40]) for (const member of [1, 2]) budget.destroyed(member, atMs, "removed");
  return budget;
}

describe("with a victim on a host with cores", () => {
  it("the loss of the whole disk excuses only writes that one core acknowledged alone", () => {
    const budget = new DamageBudget(1, [1, 2]);
    for (const core of [1, 2]) budget.destroyed(core, 20, "wiped");
    const holds = (minter: number, fallbackAcks: number): boolean =>
      budget.mustHold({ ...WRITE, minter, acksReceived: 1, fallbackAcks });
    expect([holds(1, 0), holds(2, 0), holds(3, 0), holds(1, 1)]).toEqual([false, false, true, true]);
  });

  it("another core may lose its whole folder, and nothing less", () => {
    const budget = new DamageBudget(1, [1, 2]);
    expect(() => budget.destroyed(2, 20, "unseen")).toThrow("the victim is 1");
    expect(() => budget.destroyed(3, 20, "wiped")).toThrow("the victim is 1");
  });
});

describe("after members were given up", () => {
  it("only what they alone may have had can be lost", () => {
    const holds = (minter: number, acksReceived: number): boolean =>
      afterLoss(false).mustHold({ ...WRITE, minter, acksReceived });
    expect([holds(2, 2), holds(2, 3), holds(3, 1)]).toEqual([false, true, true]);
  });

  it("a retry that began after the loss and was acknowledged must hold", () => {
    const holds = (answeredAttemptAtMs: number): boolean =>
      afterLoss(false).mustHold({ ...WRITE, minter: 2, acksReceived: 2, answeredAttemptAtMs });
    expect([holds(35), holds(45)]).toEqual([false, true]);
  });

  it("a member that has handed a partition over since does not vouch for a write", () => {
    const holds = (handedOverAtMs: number, minter: number, acksReceived: number): boolean => {
      const budget = afterLoss(true);
      budget.handedOver(3, 0, handedOverAtMs);
      return budget.mustHold({ ...WRITE, minter, acksReceived });
    };
    expect([holds(15, 2, 3), holds(15, 3, 1)]).toEqual([false, false]);
    expect([holds(5, 2, 3), holds(15, 2, 4), holds(15, 4, 1)]).toEqual([true, true, true]);
  });

  it("a member that has handed over another partition still vouches, unless it has left the cluster", () => {
    const holds = (partition: number | "all"): boolean => {
      const budget = afterLoss(true);
      budget.handedOver(3, partition, 15);
      return budget.mustHold({ ...WRITE, minter: 2, acksReceived: 3 });
    };
    expect([holds(1), holds("all")]).toEqual([true, false]);
  });

  it("strict reads are excused only while a lost side with a quorum runs", () => {
    const budget = afterLoss(true);
    const spans = [
      budget.mayHaveForgotten(0, 19),
      budget.mayHaveForgotten(31, 35),
      budget.mayHaveForgotten(41, 50),
    ];
    expect(spans).toEqual([false, true, false]);
    expect(afterLoss(false).mayHaveForgotten(0, 50)).toBe(false);
  });

  it("no other disk than the victim's may lose data, and nobody else may be removed", () => {
    expect(() => afterLoss(false).destroyed(2, 50, "seen")).toThrow("the victim is 1");
    expect(() => afterLoss(false).destroyed(3, 50, "removed")).toThrow("the victim is 1");
  });
});

it("counts the victim as removed from its removal on, and not from an earlier loss", () => {
  const budget = new DamageBudget(1);
  budget.destroyed(1, 10, "wiped");
  budget.destroyed(1, 30, "removed");
  expect([20, 30].map((atMs) => budget.hasRemovedBy(atMs))).toEqual([false, true]);
});

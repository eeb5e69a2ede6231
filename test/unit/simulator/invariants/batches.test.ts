/** Invariant (v): what has to be there of an atomic batch, in the end and before. */
import { describe, expect, it } from "vitest";
import { checkBatches, checkPeeks } from "../../../../src/simulator/invariants/batches.js";
import { DamageBudget } from "../../../../src/simulator/ledgers/damage-budget.js";
import { type BatchWrite, History } from "../../../../src/simulator/ledgers/history.js";

const VICTIM = 1;

class Story {
  readonly history = new History([]);
  readonly budget = new DamageBudget(VICTIM);
  /** By partition, when its full sync began. */
  readonly syncs = new Map<number, number>();
  /** By batch, when the audit carried one of its rows. */
  readonly carries = new Map<number, number>();

  constructor(fate: BatchWrite["fate"], acksReceived = 2) {
    const told = { requestId: "r", session: undefined, startedAtMs: 10, endedAtMs: 20, fallbackAcks: 0 };
    this.history.batches.push({ batch: 0, fate, acksReceived, ...told });
  }

  judge(registers: number, count: bigint): void {
    checkBatches(this.history, [{ batch: 0, registers, count }], this.budget);
  }

  peek(registers: number): void {
    this.history.peeks.push({ batch: 0, partition: 0, registers, atMs: 30 });
    checkPeeks(
      this.history,
      this.budget,
      { syncedFromMs: (partition) => this.syncs.get(partition) ?? Number.POSITIVE_INFINITY },
      { carriedFromMs: (batch) => this.carries.get(batch) ?? Number.POSITIVE_INFINITY },
    );
  }
}

describe("(v) a batch", () => {
  it("is there in the end if it was acknowledged, and not if it was refused", () => {
    expect(() => new Story("acknowledged").judge(3, 1n)).not.toThrow();
    expect(() => new Story("acknowledged").judge(0, 0n)).toThrow("has 0 of 3");
    expect(() => new Story("refused").judge(0, 0n)).not.toThrow();
    expect(() => new Story("refused").judge(3, 1n)).toThrow("has 3 of 3");
  });

  it("is there as a whole or not at all, and once", () => {
    for (const [registers, count] of [
      [3, 1n],
      [0, 0n],
    ] as const)
      expect(() => new Story("unknown").judge(registers, count)).not.toThrow();
    for (const [registers, count] of [
      [2, 1n],
      [3, 0n],
      [0, 1n],
      [3, 2n],
    ] as const)
      expect(() => new Story("unknown").judge(registers, count)).toThrow(`has ${registers} of 3`);
  });

  it("may be there in part where the disk that had the whole is lost, unless two had it", () => {
    const story = new Story("unknown", 0);
    story.budget.destroyed(VICTIM, 15, "seen");
    expect(() => story.judge(2, 0n)).not.toThrow();
    const kept = new Story("acknowledged");
    kept.budget.destroyed(VICTIM, 15, "seen");
    expect(() => kept.judge(2, 1n)).toThrow("has 2 of 3");
  });

  it("is whole and counts once if it began after the last loss", () => {
    const story = new Story("unknown", 0);
    story.budget.destroyed(VICTIM, 5, "wiped");
    expect(() => story.judge(2, 0n)).toThrow("has 2 of 3");
    expect(() => story.judge(3, 2n)).toThrow("counted 2");
  });

  it("shows in no replica in part before the first loss", () => {
    const [before, after] = [new Story("unknown"), new Story("unknown")];
    before.budget.destroyed(VICTIM, 40, "wiped");
    expect(() => before.peek(1)).toThrow("shows 1 of 3");
    after.budget.destroyed(VICTIM, 25, "wiped");
    expect(() => after.peek(1)).not.toThrow();
  });

  it("shows in one replica as a whole or not at all, unless that takes over all rows one by one", () => {
    expect(() => new Story("unknown").peek(3)).not.toThrow();
    expect(() => new Story("unknown").peek(0)).not.toThrow();
    expect(() => new Story("unknown").peek(1)).toThrow("shows 1 of 3");
    const cut = new Story("unknown");
    cut.syncs.set(0, 40).set(1, 25);
    expect(() => cut.peek(1)).toThrow("shows 1 of 3");
    cut.syncs.set(0, 25);
    expect(() => cut.peek(1)).not.toThrow();
  });

  it("may show in part once the audit has carried one of its own rows", () => {
    const story = new Story("unknown");
    story.carries.set(0, 40).set(1, 25);
    expect(() => story.peek(1)).toThrow("shows 1 of 3");
    story.carries.set(0, 25);
    expect(() => story.peek(1)).not.toThrow();
  });
});

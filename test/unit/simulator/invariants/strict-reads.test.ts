import { describe, expect, it } from "vitest";
import {
  checkOverlappingReads,
  checkStrictReads,
} from "../../../../src/simulator/invariants/strict-reads.js";
import { DamageBudget } from "../../../../src/simulator/ledgers/damage-budget.js";
import { readOf, Story } from "./histories.js";

const NO_DAMAGE = new DamageBudget(3);

describe("(b) a strict read of a register", () => {
  it("sees what was acknowledged before it began, or something above it", () => {
    const story = new Story();
    story.write(story.register, "v1", 10);
    story.read(story.register, 20, { v1: 10 });
    story.read(story.register, 30, { v2: 12 });
    expect(() => checkStrictReads(story.history, NO_DAMAGE, story)).not.toThrow();
    const stale = new Story();
    stale.write(stale.register, "v1", 10);
    stale.read(stale.register, 20, { v0: 9 });
    expect(() => checkStrictReads(stale.history, NO_DAMAGE, stale)).toThrow("does not see v1");
  });

  it("may miss what was acknowledged while it ran, and what nobody was told of", () => {
    const story = new Story();
    story.write(story.register, "v1", 10, { endedAtMs: 21 });
    story.write(story.register, "v2", 11, { fate: "unknown", hlc: 0n });
    story.read(story.register, 20, {});
    expect(() => checkStrictReads(story.history, NO_DAMAGE, story)).not.toThrow();
  });

  it("does not go back behind another one", () => {
    const story = new Story();
    story.read(story.register, 20, { v2: 15 });
    story.read(story.register, 30, { v1: 10 });
    expect(() => checkStrictReads(story.history, NO_DAMAGE, story)).toThrow("goes back");
  });

  it("may miss what came before a loss that no disk can tell of, and nothing else", () => {
    const story = new Story();
    story.write(story.register, "v1", 10);
    story.read(story.register, 30, {});
    for (const [damage, atMs, isFine] of [
      ["unseen", 20, true],
      ["seen", 20, false],
      ["unseen", 5, false],
      ["unseen", 40, false],
    ] as const) {
      const budget = new DamageBudget(3);
      budget.destroyed(3, atMs, damage);
      if (isFine) expect(() => checkStrictReads(story.history, budget, story)).not.toThrow();
      else expect(() => checkStrictReads(story.history, budget, story)).toThrow("v1");
    }
  });

  it("sees a deleted key by the delete's stamp, or nothing once that was purged", () => {
    const story = new Story();
    story.write(story.register, "v1", 10);
    story.write(story.register, "d2", 15, { kind: "delete" });
    story.read(story.register, 20, {}, 15);
    story.read(story.register, 30, {}, 0);
    expect(() => checkStrictReads(story.history, NO_DAMAGE, story)).toThrow("does not see v1");
    story.purgedAtMs = 25;
    expect(() => checkStrictReads(story.history, NO_DAMAGE, story)).not.toThrow();
    story.read(story.register, 40, { v1: 10 });
    expect(() => checkStrictReads(story.history, NO_DAMAGE, story)).toThrow("d2");
  });

  it("does not see nothing where nobody deleted", () => {
    const story = new Story();
    story.write(story.register, "v1", 10);
    story.read(story.register, 20, {});
    expect(() => checkStrictReads(story.history, NO_DAMAGE, story)).toThrow("does not see v1");
  });
});

describe("(b) a strict read of a multi", () => {
  it("sees every acknowledged sibling that nobody replaced, and none that was", () => {
    const story = new Story();
    story.write(story.multi, "v1", 10);
    story.write(story.multi, "v2", 12, { observed: ["v1"] });
    story.read(story.multi, 20, { v2: 12 });
    expect(() => checkStrictReads(story.history, NO_DAMAGE, story)).not.toThrow();
    story.read(story.multi, 30, { v1: 10, v2: 12 });
    expect(() => checkStrictReads(story.history, NO_DAMAGE, story)).toThrow("which v2 had replaced");
    const stale = new Story();
    stale.write(stale.multi, "v1", 10);
    stale.read(stale.multi, 20, {});
    expect(() => checkStrictReads(stale.history, NO_DAMAGE, stale)).toThrow("does not see v1");
  });

  it("goes on seeing what one has shown, unless it may have been replaced", () => {
    const story = new Story();
    story.write(story.multi, "v1", 10, { fate: "unknown" });
    story.read(story.multi, 20, { v1: 10 });
    story.read(story.multi, 30, {});
    expect(() => checkStrictReads(story.history, NO_DAMAGE, story)).toThrow("v1 is missing");
    const lost = story.write(story.multi, "v2", 25, { observed: ["v1"], fate: "unknown", hlc: 0n });
    expect(() => checkStrictReads(story.history, NO_DAMAGE, story)).toThrow("v1 is missing");
    lost.hlc = 25n;
    expect(() => checkStrictReads(story.history, NO_DAMAGE, story)).not.toThrow();
    story.read(story.multi, 40, { v1: 10 });
    expect(() => checkStrictReads(story.history, NO_DAMAGE, story)).toThrow("v1 is there again");
    story.appliedTwice.add("v1");
    expect(() => checkStrictReads(story.history, NO_DAMAGE, story)).not.toThrow();
  });

  it("knows what one before it knew to be there, and to be gone", () => {
    const story = new Story();
    story.knowingRead(20, [2], 2);
    story.knowingRead(30, [2, 3], 3);
    story.knowingRead(40, [3], 3);
    expect(() => checkStrictReads(story.history, NO_DAMAGE, story)).not.toThrow();
    const returned = new Story();
    returned.knowingRead(20, [], 2);
    returned.knowingRead(30, [2], 2);
    expect(() => checkStrictReads(returned.history, NO_DAMAGE, returned)).toThrow("to be gone");
    const forgotten = new Story();
    forgotten.knowingRead(20, [2], 2);
    forgotten.knowingRead(30, [], 1);
    expect(() => checkStrictReads(forgotten.history, NO_DAMAGE, forgotten)).toThrow("does not know of");
  });

  it("may see again what was forgotten in between, where no disk can tell of it", () => {
    const story = new Story();
    story.write(story.multi, "v1", 10, { fate: "unknown" });
    story.write(story.multi, "v2", 12, { observed: ["v1"], fate: "unknown" });
    story.read(story.multi, 20, { v1: 10 });
    story.read(story.multi, 30, {});
    story.read(story.multi, 40, { v1: 10 });
    const budget = new DamageBudget(3);
    budget.destroyed(3, 25, "unseen");
    expect(() => checkStrictReads(story.history, budget, story)).not.toThrow();
    expect(() => checkStrictReads(story.history, NO_DAMAGE, story)).toThrow("v1 is there again");
  });
});

describe("(b) a read whose level overlaps with that of a write", () => {
  it.each([
    ["EACH_QUORUM", "LOCAL_QUORUM", undefined, true],
    ["LOCAL_QUORUM", "EACH_QUORUM", undefined, true],
    ["ONE", "ALL", 1, true],
    ["ALL", "LOCAL_ONE", 1, true],
    ["ALL", "LOCAL_ONE", undefined, false],
    ["EACH_QUORUM", "LOCAL_ONE", 1, false],
    ["LOCAL_QUORUM", "QUORUM", 1, false],
  ] as const)(
    "after a write at %s, at %s, with the settled layout %s, must see it: %s",
    (written, read, layoutVersion, must) => {
      const story = new Story();
      const key = story.looseRegister;
      story.write(key, "v2", 12, { met: { level: written, layoutVersion } });
      story.history.reads.push({ ...readOf(key, 20, { v1: 10 }), met: { level: read, layoutVersion } });
      const check = expect(() => checkOverlappingReads(story.history, NO_DAMAGE, story));
      if (must) check.toThrow("does not see v2");
      else check.not.toThrow();
    },
  );
});

describe("(b) a read at LOCAL_QUORUM", () => {
  it("sees what a quorum of its region had acknowledged, whatever the key, and not that of others", () => {
    const story = new Story();
    const key = story.looseRegister;
    story.write(key, "v1", 10, { orderedIn: "eu" });
    story.write(key, "v2", 12, { orderedIn: "us" });
    story.write(key, "v3", 14);
    story.history.reads.push({ ...readOf(key, 20, { v1: 10 }), quorumOf: "eu" });
    expect(() => checkOverlappingReads(story.history, NO_DAMAGE, story)).not.toThrow();
    story.history.reads.push({ ...readOf(key, 20, { v1: 10 }), quorumOf: "us" });
    expect(() => checkOverlappingReads(story.history, NO_DAMAGE, story)).toThrow("does not see v2");
  });

  it("does not go back behind another one of its region", () => {
    const story = new Story();
    const reads = [readOf(story.looseRegister, 20, { v2: 15 }), readOf(story.looseRegister, 30, { v1: 10 })];
    story.history.reads.push(...reads.map((read, at) => ({ ...read, quorumOf: ["eu", "us"][at] })));
    expect(() => checkOverlappingReads(story.history, NO_DAMAGE, story)).not.toThrow();
    story.history.reads.push({ ...readOf(story.looseRegister, 40, { v1: 10 }), quorumOf: "eu" });
    expect(() => checkOverlappingReads(story.history, NO_DAMAGE, story)).toThrow("goes back");
  });

  it("may see a newer value below the stamp of a delete that had not read it", () => {
    const story = new Story();
    const key = story.looseRegister;
    story.write(key, "d2", 15, { kind: "delete", observed: ["v0"], orderedIn: "eu" });
    story.history.reads.push({ ...readOf(key, 20, { v1: 10 }), quorumOf: "eu" });
    expect(() => checkOverlappingReads(story.history, NO_DAMAGE, story)).not.toThrow();
  });
});

describe("(b) a read that finds no tombstone, although none was purged", () => {
  function afterLoss(lostAtMs: number, fate: "acknowledged" | "unknown"): () => void {
    const story = new Story();
    story.write(story.register, "v1", 10);
    story.write(story.register, "d2", 15, {
      kind: "delete",
      fate,
      minter: 3,
      acksReceived: fate === "unknown" ? 0 : 2,
    });
    story.read(story.register, 30, {});
    const budget = new DamageBudget(3);
    budget.destroyed(3, lostAtMs, "wiped");
    return () => checkStrictReads(story.history, budget, story);
  }

  it("is excused only by a loss that may have taken the delete", () => {
    expect(afterLoss(20, "unknown")).not.toThrow();
    expect(afterLoss(5, "unknown")).toThrow("does not see v1");
    expect(afterLoss(40, "unknown")).toThrow("does not see v1");
    expect(afterLoss(20, "acknowledged")).toThrow("does not see v1");
  });
});

describe("(b) a read at LOCAL_QUORUM after the removal of a member", () => {
  function missing(writtenAtMs: number, minter: number, askedOf: number): () => void {
    const story = new Story();
    story.write(story.looseRegister, "v1", writtenAtMs, { orderedIn: "eu", minter });
    story.history.reads.push({ ...readOf(story.looseRegister, 40, {}), quorumOf: "eu", askedOf });
    const budget = new DamageBudget(3);
    budget.destroyed(3, 20, "removed");
    return () => checkOverlappingReads(story.history, budget, story);
  }

  it("sees what a quorum of members had acknowledged", () => {
    expect(missing(10, 3, 2)).toThrow("does not see v1");
    expect(missing(30, 1, 2)).toThrow("does not see v1");
  });

  it("may miss a write if the removed member has served one of the two", () => {
    expect(missing(30, 1, 3)).not.toThrow();
    expect(missing(30, 3, 2)).not.toThrow();
  });
});

import { describe, expect, it } from "vitest";
import { checkLaterWriteWins, checkRemovalTakes } from "../../../../src/simulator/invariants/real-time.js";
import { DamageBudget } from "../../../../src/simulator/ledgers/damage-budget.js";
import type { Write } from "../../../../src/simulator/ledgers/history.js";
import { CompoundStory } from "./compound-histories.js";
import { Story } from "./histories.js";

const BUDGET = new DamageBudget(3);

describe("(x) the later of two strict writes", () => {
  const check = (laterAtMs: number, later: Partial<Write>) => () => {
    const story = new Story();
    story.write(story.register, "v1", 10, { hlc: 50n });
    story.write(story.register, "v2", laterAtMs, later);
    checkLaterWriteWins(story.history, BUDGET);
  };

  it("has the higher stamp, if it asked for that and began after the other was acknowledged", () => {
    expect(check(20, { hlc: 51n, isOrdered: true })).not.toThrow();
    for (const hlc of [49n, 50n])
      expect(check(20, { hlc, isOrdered: true })).toThrow(
        "v2 of strict-register-0 began after v1 was acknowledged",
      );
    expect(check(11, { hlc: 49n, isOrdered: true })).not.toThrow();
    expect(check(20, { hlc: 49n })).not.toThrow();
  });

  it("is above what it removes, whatever it asked for", () => {
    expect(check(20, { hlc: 49n, kind: "delete" })).toThrow("has the lower stamp");
    expect(check(20, { hlc: 50n, kind: "delete" })).toThrow("has the lower stamp");
    expect(check(20, { hlc: 50n, kind: "delete", minter: undefined })).not.toThrow();
  });
});

describe("(x) the later of two writes that a quorum of one region took", () => {
  const check = (earlierIn: string | undefined, later: Partial<Write>) => () => {
    const story = new Story();
    const key = story.looseRegister;
    story.write(key, "v1", 10, { hlc: 50n, orderedIn: earlierIn });
    story.write(key, "v2", 20, { hlc: 49n, ...later });
    checkLaterWriteWins(story.history, BUDGET);
  };

  it("has the higher stamp, and in another region it may have a lower one", () => {
    expect(check("eu", { orderedIn: "eu" })).toThrow("and has the lower stamp");
    expect(check("eu", { orderedIn: "eu", hlc: 51n })).not.toThrow();
    expect(check("eu", { orderedIn: "us" })).not.toThrow();
    expect(check(undefined, { orderedIn: "eu" })).not.toThrow();
    expect(check("eu", {})).not.toThrow();
  });
});

describe("(y) a strict removal", () => {
  function story(removedAtMs: number): CompoundStory {
    const told = new CompoundStory();
    told.update(told.set, "add", 10);
    told.update(told.set, "remove", removedAtMs);
    told.look(told.set, 40, { m0: true });
    return told;
  }
  const check = (told: CompoundStory) => () =>
    checkRemovalTakes(told.history, BUDGET, { mintedBy: () => [] });

  it("takes what was added before it began, and nothing that may have come since", () => {
    expect(check(story(20))).toThrow("shows m0, which u1 removed after it was added");
    expect(check(story(11))).not.toThrow();
    const again = story(20);
    again.update(again.set, "add", 21);
    expect(check(again)).not.toThrow();
    const later = story(20);
    later.update(later.set, "add", 50);
    expect(check(later)).toThrow("shows m0");
  });

  it("is not undone by an ordered add that began after it, though it may be by any other add", () => {
    const recounted = (atMs: number, isOrdered: boolean, shown: bigint) => {
      const told = new CompoundStory();
      told.count(told.recounted, 1n, 10);
      told.update(told.recounted, "clear", 20);
      told.count(told.recounted, 2n, atMs, { isOrdered });
      told.look(told.recounted, 40, { "": shown });
      return check(told);
    };
    expect(recounted(30, true, 3n)).toThrow("counts u0 (1), which u1 cleared after it was added");
    expect(recounted(30, true, 2n)).not.toThrow();
    expect(recounted(30, false, 3n)).not.toThrow();
    expect(recounted(20, true, 3n)).not.toThrow();
  });
});

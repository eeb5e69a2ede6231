import { describe, expect, it } from "vitest";
import { actorOf, VersionVector } from "../../../../src/causality/index.js";
import { checkSessions, checkTokenKeeps } from "../../../../src/simulator/invariants/sessions.js";
import { DamageBudget } from "../../../../src/simulator/ledgers/damage-budget.js";
import { CompoundStory, lookAt } from "./compound-histories.js";
import { Story } from "./histories.js";

const BUDGET = new DamageBudget(3);
const MINE = { session: "3/0" };
const OTHER = { session: "3/1" };

function judge(
  story: CompoundStory,
  final: Readonly<Record<string, true>> = {},
  budget = BUDGET,
): () => void {
  return () => checkSessions(story.history, story, [lookAt(story.set, 90, final)], budget, new Story());
}

describe("(r) a session", () => {
  it("counts its own increments, and those that it saw", () => {
    const story = new CompoundStory();
    story.count(story.counter, 1n, 10, MINE);
    story.look(story.counter, 20, {}, OTHER);
    expect(judge(story)).not.toThrow();
    story.look(story.counter, 20, {}, MINE);
    expect(judge(story)).toThrow("does not count u0 (1)");
  });

  it("does not lose sight of an increment", () => {
    const story = new CompoundStory();
    story.count(story.counter, 1n, 10);
    story.look(story.counter, 20, { "": 1n }, MINE);
    story.look(story.counter, 30, {}, MINE);
    expect(judge(story)).toThrow("goes back behind");
  });

  it.each([1, 2])(
    "may lose sight of an increment only if its one copy was damaged: %i had it",
    (acksReceived) => {
      const story = new CompoundStory();
      story.count(story.counter, 1n, 10, { acksReceived });
      story.look(story.counter, 20, { "": 1n }, MINE);
      story.look(story.counter, 40, {}, MINE);
      const budget = new DamageBudget(3);
      budget.destroyed(3, 30, "seen");
      if (acksReceived === 1) expect(judge(story, {}, budget)).not.toThrow();
      else expect(judge(story, {}, budget)).toThrow("goes back behind");
    },
  );

  it("sees the members that it added and those that it saw, unless they may be removed", () => {
    const story = new CompoundStory();
    story.update(story.set, "add", 10, MINE);
    story.update(story.set, "add", 10, { element: 1 });
    story.look(story.set, 20, { m0: true, m1: true }, MINE);
    story.look(story.set, 30, { m1: true }, MINE);
    expect(judge(story)).toThrow("does not see m0, which u0 added");
    story.update(story.set, "remove", 25);
    expect(judge(story)).not.toThrow();
    story.look(story.set, 40, {}, MINE);
    expect(judge(story)).toThrow("m1 is missing");
  });

  it("need not see members again that one disk alone held, and has lost since", () => {
    const story = new CompoundStory();
    story.update(story.set, "add", 10, { ...MINE, acksReceived: 1 });
    story.update(story.set, "add", 10, { element: 1, acksReceived: 1 });
    story.look(story.set, 20, { m0: true, m1: true }, MINE);
    story.look(story.set, 40, {}, MINE);
    const budget = new DamageBudget(3);
    budget.destroyed(3, 50, "seen");
    expect(judge(story, {}, budget)).toThrow("does not see m0");
    budget.destroyed(3, 30, "seen");
    expect(judge(story, {}, budget)).not.toThrow();
  });

  it("removes what it knows, for good", () => {
    const story = new CompoundStory();
    story.update(story.set, "add", 10);
    story.look(story.set, 20, { m0: true }, MINE);
    story.update(story.set, "remove", 30, MINE);
    expect(judge(story)).not.toThrow();
    expect(judge(story, { m0: true })).toThrow("at rest shows m0, which u1 removed, whose session knew it");
    story.look(story.set, 40, { m0: true }, MINE);
    expect(judge(story)).toThrow("shows m0, which u1 removed");
  });

  it("may find again what one replica removed in steps before it lost its disk", () => {
    const story = new CompoundStory();
    story.update(story.set, "add", 10, MINE);
    story.update(story.set, "remove", 30, { ...MINE, acksReceived: 1 });
    const budget = new DamageBudget(3);
    budget.destroyed(budget.victim, 50, "seen");
    expect(judge(story, { m0: true }, budget)).toThrow("m0, which u1 removed");
    story.clearsInSteps = true;
    expect(judge(story, { m0: true }, budget)).not.toThrow();
  });

  it("may find again what another removal had left to it, if a disk has lost that one", () => {
    const story = new CompoundStory();
    story.update(story.set, "add", 10, MINE);
    story.mint(story.update(story.set, "remove", 20, { acksReceived: 1 }));
    story.update(story.set, "remove", 30, MINE);
    const budget = new DamageBudget(1);
    expect(judge(story, { m0: true }, budget)).toThrow("m0, which u2 removed");
    budget.destroyed(1, 50, "seen");
    expect(judge(story, { m0: true }, budget)).not.toThrow();
  });

  it("may find again what it removed when somebody else added it too, or when it did not know it", () => {
    const twice = new CompoundStory();
    twice.update(twice.set, "add", 10, MINE);
    twice.update(twice.set, "add", 10);
    twice.update(twice.set, "remove", 30, MINE);
    expect(judge(twice, { m0: true })).not.toThrow();
    const unknown = new CompoundStory();
    unknown.update(unknown.set, "add", 10);
    unknown.update(unknown.set, "remove", 30, MINE);
    expect(judge(unknown, { m0: true })).not.toThrow();
  });
});

describe("(r) a session that writes values", () => {
  const check = (story: Story, budget = BUDGET): (() => void) => {
    return () => checkSessions(story.history, new CompoundStory(), [], budget, story);
  };

  it("reads what it put", () => {
    const story = new Story();
    story.write(story.register, "v1", 10, MINE);
    story.history.reads.push({ ...story.read(story.register, 20, {}), ...MINE });
    expect(check(story)).toThrow("does not see v1");
    const siblings = new Story();
    siblings.write(siblings.multi, "v1", 10, MINE);
    siblings.history.reads.push({ ...siblings.read(siblings.multi, 20, {}), ...MINE });
    expect(check(siblings)).toThrow("does not see v1");
  });

  it.each(["wiped", "removed"] as const)("is not served without a write whose only node was %s", (damage) => {
    const story = new Story();
    story.write(story.register, "v1", 10, { ...MINE, acksReceived: 1, minter: 3 });
    story.history.reads.push({ ...story.read(story.register, 40, {}), ...MINE, askedOf: 1 });
    const budget = new DamageBudget(3);
    budget.destroyed(3, 30, damage);
    expect(check(story, budget)).toThrow("does not see v1");
  });

  it("may see less at a member that was removed", () => {
    const story = new Story();
    story.write(story.register, "v1", 10, MINE);
    story.history.reads.push({ ...story.read(story.register, 40, {}), ...MINE, askedOf: 3 });
    const budget = new DamageBudget(3);
    budget.destroyed(3, 30, "removed");
    expect(check(story, budget)).not.toThrow();
  });

  it("need not read what one disk alone held, and has lost since", () => {
    const story = new Story();
    story.write(story.register, "v1", 10, { ...MINE, acksReceived: 1, minter: 3 });
    story.history.reads.push({ ...story.read(story.register, 20, { v1: 10 }), ...MINE });
    story.history.reads.push({ ...story.read(story.register, 40, {}), ...MINE });
    const budget = new DamageBudget(3);
    budget.destroyed(3, 50, "seen");
    expect(check(story, budget)).toThrow("does not see v1");
    budget.destroyed(3, 30, "seen");
    expect(check(story, budget)).not.toThrow();
  });

  it("stamps above what it put and what it read", () => {
    const story = new Story();
    story.write(story.register, "v1", 10, { ...MINE, hlc: 50n });
    story.write(story.register, "v2", 20, MINE);
    expect(check(story)).toThrow("v2 of strict-register-0 has no higher stamp than v1 of its session");
    const after = new Story();
    after.history.reads.push({ ...after.read(after.register, 10, { v0: 50 }), ...MINE });
    after.write(after.register, "v2", 20, MINE);
    expect(check(after)).toThrow("has no higher stamp than what its session had read");
  });
});

describe("(r) a token", () => {
  it("keeps a dot until all replicas have it", () => {
    const upTo = (counter: number) => VersionVector.from([[actorOf(1, 1), counter]]);
    const check = (answered: VersionVector, lacking?: number) => () =>
      checkTokenKeeps({ sent: upTo(2), answered }, 0, { replicaWithout: () => lacking });
    expect(check(upTo(2), 2)).not.toThrow();
    expect(check(new VersionVector())).not.toThrow();
    expect(check(upTo(1), 2)).toThrow("a token loses 1.1:2 of partition 0, which node 2 lacks");
  });
});

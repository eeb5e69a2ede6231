/** (moves): whether the writes of a partition that moves are where reads look for them. */
import { describe, expect, it } from "vitest";
import { actorOf, VersionVector } from "../../../../src/causality/index.js";
import { newDoubt } from "../../../../src/replica/index.js";
import { MoveChecks } from "../../../../src/simulator/invariants/moves.js";
import { DamageBudget } from "../../../../src/simulator/ledgers/damage-budget.js";
import type { Layout, Move } from "../../../../src/topology/index.js";
import { layoutOf } from "../ledgers/layouts.js";

const DOT = { actor: actorOf(1, 1), counter: 3 };
const WRITE = { partition: 0, dot: DOT, level: "QUORUM", acks: 2 } as const;
const VICTIM = 3;
const [FORMER, NEXT] = [
  [1, 2, 3],
  [1, 2, 4],
];
const NOBODY_KNEW = new Map<number, number>();

function at(step: Move["step"] | "before" | "after"): Layout {
  const version = 1 + ["before", "copy", "both", "leave", "after"].indexOf(step);
  const [present, replicas] = version < 4 ? [FORMER, NEXT] : [NEXT, FORMER];
  const layout = { ...layoutOf(version, ["a", "b", "c", "d"]), replicaSets: [present] };
  if (step === "before" || step === "after") return layout;
  return { ...layout, moves: [{ partition: 0, step, since: version, replicas }] };
}

/** @param first the members whose disk has the dot at first */
function runWith(first: readonly number[], swarm: readonly string[] = []) {
  const holders = new Set(first);
  const clockOf = (member: number): VersionVector => {
    const clock = new VersionVector();
    if (holders.has(member)) clock.raise(DOT.actor, DOT.counter);
    return clock;
  };
  const budget = new DamageBudget(VICTIM);
  const moves = new MoveChecks({ clockOf, heldBy: clockOf }, budget, swarm);
  return { budget, holders, moves, check: () => moves.check({ wrong: [] }) };
}

describe("a write that a majority has acknowledged", () => {
  it.each(["QUORUM", "LOCAL_QUORUM", "ALL"] as const)(
    "is on a majority of the present replicas, at %s",
    (level) => {
      const { check, moves } = runWith([1, 4]);
      moves.acknowledged({ ...WRITE, level }, at("both"), NOBODY_KNEW);
      expect(check).toThrow("of the replicas 1, 2, 3 in layout 3 only [1] have it");
    },
  );

  it("is the only kind that has to be", () => {
    const { check, moves } = runWith([1, 4]);
    moves.acknowledged({ ...WRITE, level: "TWO" }, at("both"), NOBODY_KNEW);
    expect(check).not.toThrow();
  });

  it("is on a majority of the next ones, too, if a majority knew of that step", () => {
    const { check, moves } = runWith([1, 3]);
    moves.acknowledged(WRITE, at("both"), new Map([[2, 3]]));
    expect(check).not.toThrow();
    moves.acknowledged(
      WRITE,
      at("both"),
      new Map([
        [2, 3],
        [3, 3],
      ]),
    );
    expect(check).toThrow("of the replicas 1, 2, 4 in layout 3 only [1] have it");
  });

  it.each([true, false])("is on a majority of the next ones when they take over: %s", (hasCome) => {
    const { check, holders, moves } = runWith([1, 3]);
    moves.acknowledged(WRITE, at("before"), NOBODY_KNEW);
    if (hasCome) holders.add(4);
    moves.advanced(at("both"), at("leave"));
    if (hasCome) expect(check).not.toThrow();
    else expect(check).toThrow("in layout 4 only [1] have it");
  });

  it("is on each new replica when that takes over, if it is from before `both`", () => {
    const { check, moves } = runWith([1, 2]);
    moves.acknowledged(WRITE, at("copy"), NOBODY_KNEW);
    moves.advanced(at("copy"), at("both"));
    expect(check).not.toThrow();
    moves.advanced(at("both"), at("leave"));
    expect(check).toThrow("of the replicas 4 in layout 4 only [] have it");
  });

  it.each([1, 2])("may go with the disk of the victim only if that was the majority: %i had it", (acks) => {
    const { budget, check, moves } = runWith([]);
    budget.destroyed(VICTIM, 0, "seen");
    const dot = { ...DOT, actor: actorOf(VICTIM, 1) };
    moves.acknowledged({ ...WRITE, acks, dot, level: "LOCAL_QUORUM" }, at("before"), NOBODY_KNEW);
    if (acks === 1) expect(check).not.toThrow();
    else expect(check).toThrow("only [] have it");
  });

  it("need not be on the replica that takes the place of a dead one, unless its coordinator knew of that", () => {
    const after = at("after");
    const removed = { ...after, members: after.members.filter(({ number }) => number !== VICTIM) };
    const { check, moves } = runWith([1, 3], ["member-removed"]);
    moves.acknowledged(WRITE, at("before"), NOBODY_KNEW);
    moves.advanced(at("before"), removed);
    moves.acknowledged(WRITE, removed, new Map([[1, removed.version - 1]]));
    expect(check).not.toThrow();
    moves.acknowledged(WRITE, removed, new Map([[1, removed.version]]));
    expect(check).toThrow("only [1] have it");
  });
});

describe("a former replica", () => {
  it.each([
    [[], false],
    [[4], false],
    [[2, 4], true],
  ])("hands what it had to %j before it goes: %s", (others, isEnough) => {
    const { check, holders, moves } = runWith([3]);
    moves.advanced(at("both"), at("leave"));
    for (const member of others) holders.add(member);
    moves.advanced(at("leave"), at("after"));
    if (isEnough) expect(check).not.toThrow();
    else expect(check).toThrow("layout 5 takes partition 0 from node 3");
  });

  it("does not answer for what came after its last step began", () => {
    const { check, holders, moves } = runWith([]);
    moves.advanced(at("both"), at("leave"));
    holders.add(3);
    moves.advanced(at("leave"), at("after"));
    expect(check).not.toThrow();
  });

  it.each([true, false])("answers for what it had when a removal began its last step: %s", (hadIt) => {
    const { check, holders, moves } = runWith(hadIt ? [4] : [], ["member-removed"]);
    const members = at("both").members.filter(({ number }) => number !== VICTIM);
    const after = { ...at("after"), members, replicaSets: [[1, 2]] };
    const leave = { partition: 0, step: "leave", since: 4, replicas: NEXT } as const;
    const removed = { ...after, version: 4, moves: [leave] };
    moves.advanced(at("both"), removed);
    holders.add(4);
    moves.advanced(removed, after);
    if (hadIt) expect(check).toThrow("takes partition 0 from node 4");
    else expect(check).not.toThrow();
  });

  it("cannot hand over what its disk has lost", () => {
    const { budget, check, moves } = runWith([3]);
    moves.advanced(at("both"), at("leave"));
    budget.destroyed(VICTIM, 0, "seen");
    moves.advanced(at("leave"), at("after"));
    expect(check).not.toThrow();
  });
});

it("lets a next replica go at once after an abort only if it has not counted yet", () => {
  const { check, moves } = runWith([4]);
  moves.advanced(at("copy"), at("before"));
  expect(check).not.toThrow();
  moves.advanced(at("both"), at("before"));
  expect(check).toThrow("takes partition 0 from node 4");
});

describe("a replica that has lost an acknowledged write with its disk", () => {
  function refilled(layout: Layout, doubt: "empty" | undefined, hasItAgain = false): () => void {
    const { check, holders, moves } = runWith([1, VICTIM]);
    moves.acknowledged(WRITE, at("copy"), NOBODY_KNEW);
    moves.diskLost(VICTIM, at("copy"));
    if (!hasItAgain) holders.delete(VICTIM);
    moves.checkRefilled(VICTIM, layout, [{ partition: 0, doubt: doubt && newDoubt(doubt) }]);
    return check;
  }

  it("is in doubt until it has the write again", () => {
    expect(refilled(at("copy"), undefined)).toThrow("is in no doubt in layout 2");
    expect(refilled(at("copy"), "empty")).not.toThrow();
    expect(refilled(at("copy"), undefined, true)).not.toThrow();
  });

  it.each(["before", "leave"] as const)("is not checked under the layout %s", (step) => {
    expect(refilled(at(step), undefined)).not.toThrow();
  });
});

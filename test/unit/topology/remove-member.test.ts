/** Taking a member out of a layout: who stays keeps what it has. */
import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import {
  abortChange,
  advanceMoves,
  applyChange,
  createLayout,
  decodeLayout,
  EPOCH_VERSIONS,
  encodeLayout,
  giveUpMembers,
  type Layout,
  LayoutError,
  LayoutView,
  type Member,
  nextMemberNumber,
  removeMember,
  stageChange,
  succeeds,
  successorFault,
  withMember,
} from "../../../src/topology/index.js";
import { anyCluster, coresOf, member, members } from "./clusters.js";

function layoutOf(nodes: readonly Member[], replicasPerRegion = 3, partitionCount = 32): Layout {
  return createLayout({ clusterId: "test", partitionCount, replicasPerRegion, members: nodes });
}

/** Different values among the holders of a partition in one region. */
function countOf(layout: Layout, set: readonly number[], region: string, of: "host" | "zone"): number {
  const inRegion = layout.members.filter((node) => node.region === region && set.includes(node.number));
  return new Set(inRegion.map((node) => node[of])).size;
}

describe("removing a member", () => {
  const removals = fc.record({
    nodes: anyCluster,
    replicas: fc.integer({ min: 1, max: 4 }),
    picks: fc.array(fc.nat({ max: 30 }), { minLength: 1, maxLength: 4 }),
  });

  it("takes no replica from who stays, and keeps replicas on different hosts and zones while they suffice", async () => {
    await fc.assert(
      fc.property(removals, ({ nodes, replicas, picks }) => {
        let before = layoutOf(nodes, replicas);
        for (const pick of picks) {
          const leaving = before.members[pick % before.members.length];
          if (leaving === undefined) return;
          const { region } = leaving;
          const left = before.members.filter((node) => node.region === region && node !== leaving);
          if (left.length === 0) return;
          const after = removeMember(before, leaving.nodeId);
          expect(after.version).toBe(before.version + 1);
          expect(after.members).toEqual(before.members.filter((node) => node !== leaving));
          const hosts = Math.min(replicas, new Set(left.map((node) => node.host)).size);
          const zones = Math.min(replicas, new Set(left.map((node) => node.zone)).size);
          for (const [partition, set] of after.replicaSets.entries()) {
            const stay = (before.replicaSets[partition] ?? []).filter((number) => number !== leaving.number);
            expect(set).toEqual(expect.arrayContaining(stay));
            expect(set.length - stay.length).toBeLessThanOrEqual(1);
            expect(countOf(after, set, region, "host")).toBe(hosts);
            expect(countOf(after, set, region, "zone")).toBe(zones);
          }
          before = after;
        }
      }),
      { numRuns: 100 },
    );
  });

  it("spreads what the member held evenly", () => {
    const before = layoutOf(members(6), 3, 256);
    const after = removeMember(before, "n2");
    const gained = [1, 3, 4, 5, 6].map(
      (number) =>
        after.replicaSets.filter(
          (set, at) => set.includes(number) && !before.replicaSets[at]?.includes(number),
        ).length,
    );
    expect(Math.max(...gained) - Math.min(...gained)).toBeLessThanOrEqual(1);
  });

  it("never gives its number to another node", () => {
    const layout = removeMember(layoutOf(members(4)), "n4");
    expect(layout.numbersUsedUpTo).toBe(4);
    expect(nextMemberNumber(layout)).toBe(5);
    const view = new LayoutView(layout);
    expect([1, 4, 5].map((number) => view.wasRemoved(number))).toEqual([false, true, false]);
    expect(new LayoutView(layoutOf(members(4))).wasRemoved(4)).toBe(false);
  });

  it("is known by its id and number afterwards", () => {
    const layout = removeMember(removeMember(layoutOf(members(5)), "n4"), "n2");
    expect(layout.removed).toEqual([
      { number: 4, nodeId: "n4", layoutVersion: 2 },
      { number: 2, nodeId: "n2", layoutVersion: 3 },
    ]);
    expect(decodeLayout(encodeLayout(layout))).toEqual(layout);
    const view = new LayoutView(layout);
    expect([view.removalOf("n2")?.layoutVersion, view.removalOf(4)?.layoutVersion]).toEqual([3, 2]);
    expect([view.removalOf("n1"), view.removalOf(6)]).toEqual([undefined, undefined]);
  });

  it("takes no minutes while 65,536 partitions move", { timeout: 60_000 }, () => {
    const partitionCount = 2 ** 16;
    const replicaSets = Array.from({ length: partitionCount }, (_, at) => [1, 2, 3 + (at % 2)]);
    const moves = replicaSets.map(
      (_, partition) => ({ partition, step: "copy", since: 2, replicas: [1, 2, 5] }) as const,
    );
    const layout = { ...layoutOf(members(5)), version: 2, partitionCount, replicaSets, moves };
    const after = removeMember({ ...layout, isManaged: true }, "n2");
    expect(after.moves).toBeUndefined();
    expect(after.replicaSets.filter((set) => set.includes(5))).toHaveLength(partitionCount);
  });

  it("refuses one that is none, and the last of a region", () => {
    const layout = layoutOf([...members(2), ...members(1, { region: "us", host: "u1" }, 9)]);
    expect(() => removeMember(layout, "n5")).toThrow("n5 is not a member; the members are n1, n2, n9");
    expect(() => removeMember(layout, "n9")).toThrow(LayoutError);
    expect(() => removeMember(layout, "n9")).toThrow("n9 is the last member of region us");
  });
});

describe("removing a member that holds nothing and gets nothing, while data moves", () => {
  const before = layoutOf([...members(3), ...members(3, { region: "us" }, 4)]);
  const leaving = applyChange(stageChange(before, { leaving: ["n4", "n5", "n6"] }), 100);
  const advanced = (layout: Layout): Layout => advanceMoves(layout, () => true) ?? layout;

  it("lets the others leave that were to leave with it", () => {
    const present = advanced(advanced(leaving));
    const after = removeMember(present, "n4");
    expect(after).toMatchObject({ leaving: [5, 6], maxMbps: 100, former: present.former });
    expect(after.members.map(({ capacity }) => capacity)).toEqual([undefined, undefined, undefined, 0, 0]);
    expect(after.replicaSets).toEqual(present.replicaSets);
    expect(after.moves).toHaveLength(32);
    expect(decodeLayout(encodeLayout(after))).toEqual(after);
    expect(advanced(after).members.map(({ nodeId }) => nodeId)).toEqual(["n1", "n2", "n3"]);
  });

  it("keeps nothing of the change if the member was all that it still waited for", () => {
    const alone = applyChange(stageChange(layoutOf(members(4)), { leaving: ["n1"] }));
    const handedOver = advanced(advanced(alone));
    const after = removeMember({ ...handedOver, moves: undefined } as unknown as Layout, "n1");
    expect(after).not.toHaveProperty("leaving");
    expect(after).not.toHaveProperty("former");
    expect(after).not.toHaveProperty("maxMbps");
  });

  it("goes on with the steps of all partitions, if it only waited for data", () => {
    const [waiting] = members(1, {}, 7);
    if (waiting === undefined) throw new Error("unreachable");
    const { number: _, ...newcomer } = waiting;
    const joined = withMember(before, newcomer, undefined);
    const moving = applyChange(stageChange(joined, { leaving: ["n4"] }));
    for (const present of [moving, advanced(moving)])
      expect(removeMember(present, "n7")).toMatchObject({ leaving: [4], moves: present.moves });
  });
});

describe("which of two layouts counts", () => {
  const first = layoutOf(members(5));

  it("is the later one, or of two of one version the same for everybody", () => {
    const [one, other] = [removeMember(first, "n1"), removeMember(first, "n2")];
    expect(succeeds(one, first)).toBe(true);
    expect(succeeds(first, one)).toBe(false);
    expect(succeeds(one, other)).toBe(!succeeds(other, one));
    const moved = one.members.map((each) => ({
      ...each,
      host: "elsewhere",
      peerAddress: `${each.nodeId}:1`,
    }));
    expect(succeeds({ ...one, members: moved }, other)).toBe(succeeds(one, other));
    expect([succeeds({ ...one, members: moved }, one), succeeds(one, one)]).toEqual([false, false]);
    expect(encodeLayout(removeMember(first, "n1"))).toEqual(encodeLayout(removeMember(first, "n1")));
  });

  it("is nobody's business when both are first layouts", () => {
    const [one, other] = [first, layoutOf(members(4))];
    expect([succeeds(one, other), succeeds(other, one)]).toEqual([false, false]);
  });

  it("is not one that leaves this node out, or is another cluster's", () => {
    const next = removeMember(first, "n1");
    expect(successorFault(next, first, first, 2)).toBeUndefined();
    expect(successorFault(next, first, first, 1)).toBe("this node is not a member of it");
    expect(successorFault({ ...next, clusterId: "other" }, first, first, 2)).toContain("cluster other");
    expect(successorFault({ ...next, partitionCount: 8 }, first, first, 2)).toContain("8 partitions");
  });

  it("is not one with which the node could not start again", () => {
    const next = removeMember(first, "n1");
    expect(successorFault(next, first, layoutOf(members(4)), 2)).toBe("n5 missing");
  });
});

describe("giving members up", () => {
  it("makes a layout above all that the lost ones could make, and lets nobody else lose a replica", () => {
    const before = layoutOf([...members(4), ...members(3, { region: "us" }, 5)]);
    const after = giveUpMembers(before, ["n1", "n5", "n6", "n7"]);
    expect(after.version).toBe(before.version + EPOCH_VERSIONS);
    expect(after.members.map(({ nodeId }) => nodeId)).toEqual(["n2", "n3", "n4"]);
    expect(after.removed?.map(({ layoutVersion }) => layoutVersion)).toEqual(Array(4).fill(after.version));
    for (const set of after.replicaSets) expect(set.toSorted()).toEqual([2, 3, 4]);
    expect(decodeLayout(encodeLayout(after))).toEqual(after);
    expect(() => giveUpMembers(before, ["n8"])).toThrow("n8 is not a member");
    const all = before.members.map(({ nodeId }) => nodeId);
    expect(() => giveUpMembers(before, all)).toThrow("no member would be left that holds data");
  });

  it("counts a node as removed that the lost members took in, and gives its number to nobody", () => {
    const before = layoutOf(members(3));
    const [newcomer] = members(1, {}, 4) as [Member];
    const theirs = withMember(before, newcomer, undefined).members.at(-1)?.number ?? 0;
    const after = giveUpMembers(before, ["n1", "n2"]);
    expect(new LayoutView(after).wasRemoved(theirs)).toBe(true);
    expect(nextMemberNumber(after)).toBeGreaterThan(theirs);
  });

  it("leaves out no more numbers once half of them are used", () => {
    const before = { ...layoutOf(members(3)), numbersUsedUpTo: 40_000 };
    expect(nextMemberNumber(giveUpMembers(before, ["n1", "n2"]))).toBe(40_001);
  });

  it("goes on with the nodes to which the data was moving, when all that had it are lost", () => {
    for (const region of ["eu", "us"]) {
      const newcomers = members(3, { region }, 4);
      const joined = newcomers.reduce(
        (layout, each) => withMember(layout, each, undefined),
        layoutOf(members(3)),
      );
      const capacities = new Map(joined.members.map(({ nodeId, number }) => [nodeId, number > 3 ? 1 : 0]));
      const copying = applyChange(stageChange(joined, { capacities }));
      const both = advanceMoves(copying, () => true) ?? copying;
      for (const moving of [copying, both]) {
        const after = giveUpMembers(moving, ["n1", "n2", "n3"]);
        expect(after.members.map(({ capacity }) => capacity)).toEqual([1, 1, 1]);
        for (const set of after.replicaSets) expect(set.toSorted()).toEqual([4, 5, 6]);
        expect(decodeLayout(encodeLayout(after))).toEqual(after);
      }
      expect(giveUpMembers(copying, ["n1"]).members.map(({ capacity }) => capacity)).toEqual([1, 1, 0, 0, 0]);
    }
  });
});

/** Each of these hosts has two cores. */
function hostsNamed(...hosts: string[]): Member[] {
  return hosts.flatMap((host) => coresOf(host, 2)).map((place, at) => member(at + 1, place));
}

it("keeps the copies on different hosts if a host is lost while partitions move between the cores of another one", () => {
  const capacities = new Map([["a-core-1", 3]]);
  const moving = applyChange(stageChange(layoutOf(hostsNamed("a", "b", "c", "d")), { capacities }));
  const lost = ["d-core-1", "d-core-2"];
  for (const after of [lost.reduce(removeMember, moving), giveUpMembers(moving, lost)])
    expect(after.replicaSets.filter((set) => countOf(after, set, "eu", "host") < 3)).toEqual([]);
});

describe("removing the cores of a host in turn, while its data moves to a new host", () => {
  const lost = ["old-core-1", "old-core-2"];
  const movingBeside = (others: readonly Member[]): Layout => {
    const cores = hostsNamed("old", "new").map((each) => ({
      ...each,
      capacity: each.host === "old" ? 1 : 0,
    }));
    const capacities = new Map(["new-core-1", "new-core-2"].map((nodeId) => [nodeId, 1]));
    return applyChange(stageChange(layoutOf([...cores, ...others], 1), { capacities, leaving: lost }));
  };

  it.each([
    ["it was the only host", []],
    ["another host stays", members(1, {}, 5)],
  ])("keeps the last copies of the partitions of all its cores if %s", (_what, others) => {
    let layout = movingBeside(others);
    const { moves = [], replicaSets } = layout;
    const orphaned = moves.filter(({ partition }) => replicaSets[partition]?.every((number) => number <= 2));
    for (const nodeId of lost) {
      layout = removeMember(layout, nodeId);
      const view = new LayoutView(decodeLayout(encodeLayout(layout)));
      for (const { partition, replicas } of orphaned)
        expect(view.replicaSet(partition)).toEqual(expect.arrayContaining([...replicas]));
    }
  });

  it("does not take the last core for the last member of its region", () => {
    const after = lost.reduce(removeMember, movingBeside(members(1, { region: "us" }, 5)));
    expect(new Set(after.replicaSets.flat())).toEqual(new Set([3, 4, 5]));
  });

  it("lets the other core take over if the region has no other host", () => {
    const before = layoutOf([...hostsNamed("old"), ...members(1, { region: "us" }, 5)], 1);
    const after = removeMember(applyChange(stageChange(before, { leaving: lost })), "old-core-1");
    expect(new Set(after.replicaSets.flat())).toEqual(new Set([2, 5]));
  });
});

it.each(["host", "zone"] as const)("puts no quorum of five copies into one %s of three", (key) => {
  const nodes = ["a", "b", "c"].flatMap((name, at) => members(3, { [key]: name, capacity: 1 }, 1 + 3 * at));
  for (const set of removeMember(layoutOf(nodes, 5), "n1").replicaSets) {
    const counts = ["a", "b", "c"].map(
      (name) => nodes.filter((node) => node[key] === name && set.includes(node.number)).length,
    );
    expect(counts.sort()).toEqual([1, 2, 2]);
  }
});

it("keeps the last copies of all cores of a dead host while its whole region moves to another one", () => {
  const old = hostsNamed("a", "b");
  const before = {
    ...layoutOf([...old, member(5, { region: "us", capacity: 0 })], 1, 2),
    replicaSets: [[1], [2]],
  };
  const edit = { capacities: new Map([["n5", 1]]), leaving: old.map(({ nodeId }) => nodeId) };
  const after = ["a-core-1", "a-core-2"].reduce(removeMember, applyChange(stageChange(before, edit)));
  for (const partition of [0, 1]) expect(new LayoutView(after).replicaSet(partition)).toContain(5);
});

it("lets a node take over that an abort has left with data and without capacity", () => {
  const before = layoutOf([member(1), member(2, { capacity: 0 }), member(3, { region: "us" })], 1);
  let layout = applyChange(stageChange(before, { capacities: new Map([["n2", 1]]), leaving: ["n1"] }));
  for (let step = 0; step < 2; step++)
    layout = advanceMoves(layout, ({ partition }) => partition === 0) ?? layout;
  for (const set of removeMember(abortChange(layout), "n1").replicaSets) expect(set).toEqual([2, 3]);
});

it("tells how a node that waits can take over from the last one with data", () => {
  const before = layoutOf([member(1), member(2, { capacity: 0 }), member(3, { region: "us" })]);
  expect(() => removeMember(before, "n1")).toThrow('first plan "atoll admin layout add n2"');
  const moving = applyChange(stageChange(before, { capacities: new Map([["n2", 1]]) }));
  for (const set of removeMember(moving, "n1").replicaSets) expect(set).toEqual([2, 3]);
});

it("gives up the last member with capacity if another one has all data", () => {
  const before = layoutOf([member(1), member(2, { capacity: 0 })], 2, 2);
  const after = giveUpMembers({ ...before, replicaSets: before.replicaSets.map(() => [1, 2]) }, ["n1"]);
  expect(after).toMatchObject({ members: [{ capacity: 1 }], replicaSets: [[2], [2]] });
});

it("keeps the last copies of all cores of a dead host if its only heir has data and no capacity", () => {
  const idle = [member(3, { capacity: 0 }), member(4, { region: "us", capacity: 0 })];
  const aborted = { ...layoutOf([...hostsNamed("a"), ...idle], 1, 4), replicaSets: [[1], [2], [3], [3]] };
  const moving = applyChange(stageChange(aborted, { capacities: new Map([["n4", 1]]) }));
  const after = ["a-core-1", "a-core-2"].reduce(removeMember, moving);
  for (const partition of [0, 1]) expect(new LayoutView(after).replicaSet(partition)).toContain(4);
});

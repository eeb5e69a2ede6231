/** What a list of members may say of a cluster that has data, and what it may not. */
import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import {
  applyChange,
  continueLayout,
  createLayout,
  hasSameReplicaSets,
  type Layout,
  layoutDifferences,
  type Member,
  removeMember,
  stageChange,
} from "../../../src/topology/index.js";
import { anyCluster, member, members } from "./clusters.js";

function listOf(listed: readonly Member[], replicasPerRegion = 3): Layout {
  return createLayout({ clusterId: "c", partitionCount: 16, replicasPerRegion, members: listed });
}

function continued(present: Layout, listed: Layout): Layout {
  const continuation = continueLayout(present, listed);
  if (continuation.kind === "continued") return continuation.layout;
  throw new Error(continuation.differences.join("; "));
}

function refusal(present: Layout, listed: Layout): string {
  const continuation = continueLayout(present, listed);
  return continuation.kind === "continued" ? "none" : continuation.differences.join("; ");
}

describe("a list that is as it was", () => {
  it("changes nothing, whatever the cluster looks like", async () => {
    await fc.assert(
      fc.property(anyCluster, fc.integer({ min: 1, max: 4 }), (nodes, replicas) => {
        const layout = listOf(nodes, replicas);
        expect(continued(layout, layout)).toEqual(layout);
      }),
    );
  });

  it("may have other addresses, after a removal, too", () => {
    const layout = listOf(members(4));
    const moved = listOf(members(4, {}, 1).map((each) => ({ ...each, peerAddress: `new-${each.nodeId}:1` })));
    for (const present of [layout, removeMember(layout, "n4")]) {
      const next = continued(present, moved);
      expect(next.replicaSets).toEqual(present.replicaSets);
      expect(next.members.map(({ peerAddress }) => peerAddress)).toEqual(
        present.members.map(({ nodeId }) => `new-${nodeId}:1`),
      );
      expect(layoutDifferences(present, next)).toEqual([]);
    }
  });

  it("keeps or leaves out who was removed", () => {
    const layout = listOf(members(5));
    const present = removeMember(removeMember(layout, "n5"), "n2");
    expect(continued(present, layout)).toEqual(present);
    expect(continued(present, listOf([1, 3, 4].map((number) => member(number))))).toEqual(present);
  });
});

describe("a list that would have the data elsewhere", () => {
  const present = listOf(members(4));

  it.each<[string, Layout, Layout, string]>([
    ["an added member", present, listOf(members(6)), "n5, n6 added"],
    ["a member that is missing", present, listOf(members(3)), "n4 missing"],
    [
      "another name for a number",
      present,
      listOf([...members(3), member(4, { nodeId: "x" })]),
      "x instead of n4",
    ],
    ["other copies", present, listOf(members(4), 2), "replicas is 2 instead of 3"],
    [
      "another host",
      present,
      listOf([...members(3), member(4, { host: "h1" })]),
      "n4 is in host h1 instead of h4",
    ],
    [
      "a new member under the number of a removed one",
      removeMember(present, "n4"),
      listOf([...members(3), member(4, { nodeId: "n9" })]),
      "n9 has number 4, which was that of n4 and is never used again; n9 added",
    ],
    [
      "a removed member under a new number",
      removeMember(present, "n4"),
      listOf([...members(3), member(5, { nodeId: "n4" })]),
      "n4 added",
    ],
  ])("is refused for %s, by name", (_what, layout, listed, words) => {
    expect(refusal(layout, listed)).toContain(words);
  });

  it("names some of many, and counts the rest", () => {
    expect(refusal(present, listOf(members(20)))).toMatch(/^n5, .*, n12 and 8 more added$/);
    const away = listOf(members(12)).members.map((each) => ({ ...each, host: `x${each.number % 4}` }));
    expect(refusal(listOf(members(12)), listOf(away))).toMatch(/; 4 more of the kind$/);
  });
});

describe("other names for the same places", () => {
  it("are taken where the data stays, after a removal, too", () => {
    const places = [...members(2), ...members(2, { region: "us" }, 3)];
    const layout = listOf(places);
    const renamed = listOf(
      places.map((each) => ({ ...each, region: each.region === "eu" ? "west" : "east" })),
    );
    for (const present of [layout, removeMember(layout, "n4")]) {
      const next = continued(present, renamed);
      expect(hasSameReplicaSets(present, next)).toBe(true);
      expect(next.members.map(({ region }) => region)).toEqual(
        present.members.map(({ region }) => (region === "eu" ? "west" : "east")),
      );
      expect(next.replicaSets[0]?.[0]).toBeGreaterThan(2);
    }
  });

  it("are taken of a node alone, and of its number of copies", () => {
    const next = listOf([member(1, { region: "us", zone: "b", host: "other" })], 1);
    expect(continued(listOf([member(1)]), next)).toEqual(next);
  });
});

it.each([
  ["copies", { replicasPerRegion: 5 }],
  ["capacities", { capacities: new Map([[member(1).nodeId, 2]]) }],
])(
  "the first layout keeps its %s at a member that has missed their change, and joins again",
  (_name, edit) => {
    const first = listOf([1, 2, 3].map((number) => member(number)));
    expect(continued(first, applyChange(stageChange(first, edit)))).toEqual(first);
  },
);

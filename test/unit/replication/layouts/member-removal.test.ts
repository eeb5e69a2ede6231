/** A dead member is removed from clusters with very many partitions, too. */
import { describe, expect, it } from "vitest";
import { type Environment, failure } from "../../../../src/replication/index.js";
import { layoutWithout, layoutWithoutLost } from "../../../../src/replication/layouts/member-removal.js";
import {
  decodeLayout,
  encodeLayout,
  type Layout,
  LayoutView,
  type Move,
  removeMember,
  stageChange,
} from "../../../../src/topology/index.js";
import { Lab } from "../lab.js";
import { ScriptedNode } from "../scripted-node.js";

const PARTITIONS = 2 ** 16;
const KNOWN = { hasOurLayout: () => true };
const FINALIZED = { views: KNOWN, featureLevel: { refusalOf: () => undefined } };

/** Member 4 leaves, and has handed all partitions over but for what only it has. */
function handedOver(present: Layout): Layout {
  const partitions = Array.from({ length: PARTITIONS }, (_, partition) => partition);
  return {
    ...present,
    isManaged: true,
    version: 4,
    partitionCount: PARTITIONS,
    leaving: [4],
    members: present.members.map((member) => ({ ...member, capacity: member.number === 4 ? 0 : 1 })),
    replicaSets: partitions.map(() => [1, 2, 3]),
    moves: partitions.map((partition): Move => ({ partition, step: "leave", since: 4, replicas: [1, 2, 4] })),
  };
}

/** What member 1 sees after member 4 has died. */
function environment(): Environment {
  const lab = new Lab({ eu: 4 }, 1, 3);
  lab.dead.add(4);
  return { ...lab.node(1).environment, view: new LayoutView(handedOver(lab.view.layout)) };
}

it("is possible while all partitions wait for what only the member has", () => {
  const present = environment();
  const featureLevel = { refusalOf: () => undefined };
  for (const next of [
    layoutWithout(present, { views: KNOWN, featureLevel }, "eu-4"),
    layoutWithoutLost(present, FINALIZED, ["eu-4"]),
  ]) {
    if (next.kind !== "next") throw new Error(`it was refused: ${JSON.stringify(next)}`);
    expect(next.layout.moves).toHaveLength(PARTITIONS);
    expect(encodeLayout(next.layout).length).toBeGreaterThan(4 * 2 ** 20);
  }
});

it.each([
  ["only its leaving", {}, undefined],
  [
    "a capacity of another member",
    { capacities: new Map([["eu-1", 2]]) },
    { capacities: [[1, 2]], leaving: [] },
  ],
  ["other copies", { replicasPerRegion: 2 }, { replicasPerRegion: 2, capacities: [], leaving: [] }],
])("keeps a plan only if it has more than the member that is gone: %s", (_what, more, staged) => {
  const lab = new Lab({ eu: 4 }, 1, 3);
  lab.dead.add(4);
  const view = new LayoutView(stageChange(lab.view.layout, { leaving: ["eu-4"], ...more }));
  const present = { ...lab.node(1).environment, view };
  const next = [
    layoutWithout(present, { views: KNOWN, featureLevel: { refusalOf: () => undefined } }, "eu-4"),
    layoutWithoutLost(present, FINALIZED, ["eu-4"]),
  ];
  expect(next.map((each) => (each.kind === "next" ? each.layout.staged : each))).toEqual([staged, staged]);
});

it("makes no layout that is too long for nodes of the first release, as long as there may be some", () => {
  const featureLevel = { refusalOf: () => failure("NOT_FINALIZED", "not finalized") };
  expect(layoutWithout(environment(), { views: KNOWN, featureLevel }, "eu-4")).toMatchObject({
    reason: "REMOVAL_REFUSED",
    message: expect.stringContaining("too many for nodes of the first release"),
  });
});

it("tells who reaches too few members how to remove those that are lost for good, unless that is what was asked", () => {
  const lab = new Lab({ eu: 5 });
  for (const member of [2, 3, 4]) lab.dead.add(member);
  const { environment } = lab.node(1);
  const featureLevel = { refusalOf: () => undefined };
  expect(layoutWithout(environment, { views: KNOWN, featureLevel }, "eu-2")).toMatchObject({
    reason: "REMOVAL_REFUSED",
    message: expect.stringMatching(
      / 2 of the 5 members, .* `atoll admin remove-member eu-2 eu-3 eu-4 --lost`; /,
    ),
  });
  expect(layoutWithoutLost(environment, FINALIZED, ["eu-2"])).toMatchObject({
    reason: "REMOVAL_REFUSED",
    message: expect.stringMatching(
      / 2 of the 4 members that would stay, .* `atoll admin remove-member eu-2 eu-3 eu-4 --lost`; /,
    ),
  });
});

describe("the removal of a member", () => {
  const featureLevel = { refusalOf: () => undefined };
  const without = (
    { environment }: ScriptedNode,
    nodeId: string,
    views: { hasOurLayout(peer: number): boolean } = KNOWN,
  ) => layoutWithout(environment, { views, featureLevel }, nodeId);
  const refusal = (why: string) => failure("REMOVAL_REFUSED", `${why}; nothing was done`);

  function among(members: number, dead: readonly number[], self = 1): ScriptedNode {
    const member = ScriptedNode.among({ eu: members }, { self });
    for (const number of dead) member.dead.add(number);
    return member;
  }

  it("is refused for the node itself, for one that is alive, and for one that is gone already", () => {
    const member = among(4, [4]);
    member.view = new LayoutView(removeMember(member.layout, "eu-4"));
    expect(["eu-1", "eu-2", "eu-4"].map((nodeId) => without(member, nodeId))).toEqual([
      refusal(
        "node eu-1 cannot remove itself; stop it for good and ask another node, or let it hand its data over: atoll admin layout remove eu-1",
      ),
      refusal(
        "node eu-2 is alive; stop it for good before you remove it, or let it hand its data over: atoll admin layout remove eu-2",
      ),
      refusal("eu-4 was removed by layout 2"),
    ]);
  });

  it("names the command for the others if a list of lost members has one that is gone already", () => {
    const member = among(4, [3, 4]);
    member.view = new LayoutView(removeMember(member.layout, "eu-4"));
    expect(layoutWithoutLost(member.environment, FINALIZED, ["eu-3", "eu-4"])).toEqual(
      refusal(
        "eu-4 was removed by layout 2; to give up the others, run `atoll admin remove-member eu-3 --lost`",
      ),
    );
  });

  it("is a bad request for a name that no member ever had", () => {
    expect(without(among(2, []), "us-9")).toMatchObject({
      reason: "BAD_REQUEST",
      message: "node_id: us-9 is not a member; the members are eu-1, eu-2",
    });
  });

  it("is refused with the reason if no layout can do without the member", () => {
    const member = ScriptedNode.among({ eu: 2, us: 1 });
    member.dead.add(3);
    expect(without(member, "us-3")).toMatchObject({
      reason: "REMOVAL_REFUSED",
      message: expect.stringContaining("us-3 is the last member of region us"),
    });
  });

  it("waits while the node has just started", () => {
    const member = among(3, [3]);
    member.isDiscovering = true;
    expect(without(member, "eu-3")).toMatchObject({
      kind: "later",
      why: { message: expect.stringContaining("has just started") },
    });
  });

  it("waits for the live peers that have another layout, and names them", () => {
    expect(without(among(5, [4, 5]), "eu-5", { hasOurLayout: (peer) => peer === 2 })).toMatchObject({
      kind: "later",
      why: { message: expect.stringMatching(/^eu-3 has another layout/) },
    });
  });

  it.each([
    { members: 3, dead: [3], self: 1, voters: [1, 2, 3] },
    { members: 2, dead: [2], self: 1, voters: [1] },
    { members: 2, dead: [1], self: 2, voters: undefined },
    { members: 4, dead: [4, 3], self: 2, voters: [1, 2, 3] },
    { members: 4, dead: [2, 1], self: 3, voters: undefined },
  ])("needs a majority, or the half that has the first member: %j", ({ dead, members, self, voters }) => {
    const member = among(members, dead, self);
    const nodeId = `eu-${dead[0]}`;
    expect(without(member, nodeId)).toMatchObject(
      voters === undefined
        ? { reason: "REMOVAL_REFUSED" }
        : { kind: "next", voters, layout: removeMember(member.layout, nodeId) },
    );
  });

  it("is decided by a majority of those who stay if members are lost, and never by half of them", () => {
    const { environment } = among(5, [3, 4, 5]);
    expect(layoutWithoutLost(environment, FINALIZED, ["eu-4", "eu-5"])).toMatchObject({ voters: [1, 2, 3] });
    expect(layoutWithoutLost(environment, FINALIZED, ["eu-5"])).toMatchObject({ reason: "REMOVAL_REFUSED" });
  });

  it("is possible before an upgrade from the first release is finalized, if the layout is short", () => {
    const notFinalized = { refusalOf: () => failure("NOT_FINALIZED", "not finalized") };
    const parts = { views: KNOWN, featureLevel: notFinalized };
    expect(layoutWithout(among(3, [3]).environment, parts, "eu-3")).toMatchObject({ kind: "next" });
  });
});

it.each([
  ["names a former replica that it brings back", undefined, [1]],
  [
    "keeps that from versions to which the cluster can go back",
    failure("NOT_FINALIZED", "not finalized"),
    undefined,
  ],
])("the layout of a removal %s", (_what, refusal, returned) => {
  const member = ScriptedNode.among({ eu: 4 }, { self: 2, partitions: 1, replicas: 3 });
  const moves = [{ partition: 0, step: "leave", since: 5, replicas: [1, 2, 3] } as const];
  member.goBy({ version: 5, isManaged: true, replicaSets: [[2, 3, 4]], moves });
  member.dead.add(4);
  const proposal = layoutWithout(
    member.environment,
    { views: KNOWN, featureLevel: { refusalOf: () => refusal } },
    "eu-4",
  );
  const layout = proposal.kind === "next" ? decodeLayout(encodeLayout(proposal.layout)) : undefined;
  expect(layout?.removed).toEqual([{ number: 4, nodeId: "eu-4", layoutVersion: 6, returned }]);
});

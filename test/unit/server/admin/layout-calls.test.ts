/** What a request to change the layout asks of the node, and what operators see of a change. */
import { describe, expect, it } from "vitest";
import { describeLayout, layoutRequestOf } from "../../../../src/server/admin/layout-calls.js";
import type { MemberReport } from "../../../../src/server/admin/status/member-report.js";
import {
  applyChange,
  createLayout,
  type Layout,
  type Move,
  stageChange,
} from "../../../../src/topology/index.js";
import type { admin } from "../../../../src/wire/index.js";
import { members } from "../../topology/clusters.js";

const APPLY: admin.ChangeLayoutRequest__Output = {
  action: "LAYOUT_ACTION_APPLY",
  capacities: {},
  leaving: [],
  replicasPerRegion: 0,
  version: "7",
  maxMbps: 0,
};

function described(layout: Layout): admin.DescribeLayoutResponse {
  const status = () => ({ peers: [] }) as never;
  return describeLayout({ layout, status }, "n1", new Map());
}

it("a plan is applied at the pace that the request names, or at none", () => {
  expect(layoutRequestOf(APPLY)).toEqual({ kind: "apply", version: 7 });
  expect(layoutRequestOf({ ...APPLY, maxMbps: 100 })).toEqual({ kind: "apply", version: 7, maxMbps: 100 });
});

it("a node is not planned to take data and to leave at once", () => {
  const plan = { ...APPLY, action: "LAYOUT_ACTION_PLAN", leaving: ["n1"] } satisfies typeof APPLY;
  expect(layoutRequestOf({ ...plan, capacities: { n1: 1 } })).toMatchObject({
    reason: "BAD_REQUEST",
    message: expect.stringContaining("n1 cannot both leave and have capacity 1"),
  });
  expect(layoutRequestOf({ ...plan, capacities: { n1: 0, n2: 1 } })).toMatchObject({ kind: "stage" });
});

it("a lost member that is named twice is given up once", () => {
  const request = { ...APPLY, action: "LAYOUT_ACTION_GIVE_UP", leaving: ["n1", "n1"] } satisfies typeof APPLY;
  expect(layoutRequestOf(request)).toEqual({ kind: "give-up", nodeIds: ["n1"] });
});

it("a plan shows a member as leaving that leaves by an earlier change", () => {
  const layout = createLayout({
    clusterId: "test",
    partitionCount: 4,
    replicasPerRegion: 1,
    members: members(2),
  });
  const leaving = applyChange(stageChange(layout, { leaving: ["n1"] }));
  const { plan } = described(stageChange(leaving, { capacities: new Map([["n2", 2]]) }));
  expect(plan?.members?.map(({ isLeaving }) => isLeaving)).toEqual([true, false]);
});

it("shows the pace while data moves", () => {
  const layout = createLayout({
    clusterId: "test",
    partitionCount: 4,
    replicasPerRegion: 1,
    members: members(2),
  });
  const planned = stageChange(layout, { capacities: new Map([["n1", 0]]) });
  expect(
    [planned, applyChange(planned), applyChange(planned, 100)].map((each) => described(each).maxMbps),
  ).toEqual([0, 0, 100]);
});

it.each([
  ["nobody knows the size", 0, 0],
  ["there is hardly any data", 100, 8_000],
  ["there is much", 500 * 2 ** 20, 108_000],
])("estimates the time of the steps and of the copying: %s", (_when, dataBytes, estimatedMs) => {
  const all = members(2).map((member) => ({ ...member, capacity: member.number === 1 ? 1 : 0 }));
  const first = createLayout({ clusterId: "test", partitionCount: 4, members: all });
  const layout = stageChange(first, { capacities: new Map([["n2", 1]]) });
  const reports = new Map([["n1", { dataBytes, partitionsHeld: 4 } as MemberReport]]);
  const { plan } = describeLayout({ layout, status: () => ({ peers: [] }) as never }, "n1", reports);
  expect(plan?.estimatedMs).toBe(estimatedMs);
});

it("gives the flows of a plan with their sizes", () => {
  const all = members(2).map((member) => ({ ...member, capacity: member.number === 1 ? 1 : 0 }));
  const first = createLayout({ clusterId: "test", partitionCount: 4, replicasPerRegion: 1, members: all });
  const layout = stageChange(first, { capacities: new Map([["n2", 1]]) });
  const reports = new Map([["n1", { dataBytes: 4_000, partitionsHeld: 4 } as MemberReport]]);
  const { plan } = describeLayout({ layout, status: () => ({ peers: [] }) as never }, "n1", reports);
  expect(plan?.flows).toEqual([{ from: "n1", to: "n2", partitions: 2, bytes: 2_000 }]);
});

it.each([
  ["a-core-1", "a-core-2", 250],
  ["a", "b", 0],
])("a plan counts one disk for the cores of a host: %s and %s lack %i bytes each", (one, other, lacking) => {
  const ids = ["old", one, other];
  const all = members(3).map((member, at) => ({
    ...member,
    nodeId: ids[at] ?? "",
    capacity: at === 0 ? 1 : 0,
  }));
  const first = createLayout({ clusterId: "test", partitionCount: 4, replicasPerRegion: 1, members: all });
  const layout = stageChange(first, { capacities: new Map(ids.map((id) => [id, id === "old" ? 0 : 1])) });
  const disk = { diskTotalBytes: 9_000, diskFreeBytes: 3_500 };
  const reports = new Map(
    ids.map((id) => [
      id,
      { ...disk, dataBytes: id === "old" ? 4_000 : 0, partitionsHeld: 4 } as MemberReport,
    ]),
  );
  const { plan } = describeLayout({ layout, status: () => ({ peers: [] }) as never }, "old", reports);
  expect(plan?.members?.map(({ bytesLacking }) => bytesLacking)).toEqual([0, lacking, lacking]);
});

it("tells the time left only while the move waits for nobody", () => {
  const first = createLayout({
    clusterId: "test",
    partitionCount: 4,
    replicasPerRegion: 1,
    members: members(2),
  });
  const layout = applyChange(stageChange(first, { capacities: new Map([["n1", 0]]) }));
  const known = { partitions: 2, partitionsDone: 0, partitionsPerSecond: 1, sinceStepMs: 5 };
  const told = [true, false].map((isAlive) => {
    const status = () => ({ peers: [{ nodeId: "n2", isAlive }] }) as never;
    return describeLayout({ layout, status }, "n1", new Map(), { ...known, leftMs: 2_000 }).progress;
  });
  expect(told).toEqual([{ ...known, leftMs: 2_000 }, known]);
});

it("names a node that has no room for the data that it copies, and no other one with a full disk", () => {
  const first = createLayout({
    clusterId: "test",
    partitionCount: 1,
    replicasPerRegion: 1,
    members: members(3),
  });
  const [holder = 0] = first.replicaSets[0] ?? [];
  const next = (holder % 3) + 1;
  const capacities = new Map(first.members.map(({ nodeId, number }) => [nodeId, number === next ? 1 : 0]));
  const layout = applyChange(stageChange(first, { capacities }));
  const peers = first.members.map(({ nodeId }) => ({ nodeId, isAlive: true }));
  const report = { dataBytes: 0, partitionsHeld: 0, diskState: "low" } as MemberReport;
  const reports = new Map(first.members.map(({ nodeId }) => [nodeId, report]));
  const shown = describeLayout({ layout, status: () => ({ peers }) as never }, "n1", reports);
  expect(shown.waitsFor).toEqual([`n${next}`]);
});

describe("names the members that are away and keep a step from its end", () => {
  /** Of five members, n4 takes the place of n1 in the one partition. The last one is asked. */
  function awaited(
    step: Move["step"] | "none",
    away: readonly string[],
    leaving: readonly number[],
  ): unknown {
    const first = createLayout({ clusterId: "test", partitionCount: 1, members: members(5) });
    const [before, after] = [
      [1, 2, 3],
      [2, 3, 4],
    ];
    const isOver = step === "leave" || step === "none";
    const layout: Layout = {
      ...{ ...first, version: 2, isManaged: true, leaving },
      replicaSets: [isOver ? after : before],
      ...(step === "none"
        ? {}
        : { moves: [{ partition: 0, step, since: 2, replicas: isOver ? before : after }] }),
    };
    const peers = first.members.map(({ nodeId }) => ({ nodeId, isAlive: !away.includes(nodeId) }));
    return describeLayout({ layout, status: () => ({ peers }) as never }, "n5", new Map()).waitsFor;
  }

  it.each([
    ["copy", "a replica that stays, and is one of three", ["n2"], []],
    ["copy", "a next replica, which has to copy the data", ["n4"], ["n4"]],
    ["copy", "a former replica, because two others have the data", ["n1"], []],
    ["copy", "two replicas that stay, because one is no majority", ["n2", "n3"], ["n2", "n3"]],
    ["both", "a replica that stays, and is one of three", ["n3"], []],
    ["both", "a former replica, because two others tell what was acknowledged", ["n1"], []],
    ["both", "two present replicas, because one may lack what was acknowledged", ["n1", "n2"], ["n1", "n2"]],
    ["leave", "a former replica, which may have what others lack", ["n1"], ["n1"]],
    ["leave", "a replica that stays", ["n2"], []],
    ["none", "nobody else", ["n2", "n4"], []],
  ] as const)("in the step %s: %s", (step, _what, away, waitsFor) => {
    expect(awaited(step, away, [])).toEqual(waitsFor);
  });

  it.each([
    ["copy", []],
    ["both", []],
    ["leave", ["n1"]],
    ["none", ["n1"]],
  ] as const)("in the step %s, with one that leaves the cluster", (step, waitsFor) => {
    expect(awaited(step, ["n1"], [1])).toEqual(waitsFor);
  });
});

it.each([
  [
    ["n3", "n4"],
    ["n3", "n4"],
  ],
  [["n4"], []],
])("with %j of four members away, a move in which they have no part waits for %j", (away, waitsFor) => {
  const all = members(4);
  const layout: Layout = {
    ...createLayout({ clusterId: "test", partitionCount: 1, replicasPerRegion: 1, members: all }),
    ...{ version: 2, isManaged: true, replicaSets: [[1]] },
    moves: [{ partition: 0, step: "copy", since: 2, replicas: [2] }],
  };
  const peers = all.map(({ nodeId }) => ({ nodeId, isAlive: !away.includes(nodeId) }));
  const report = describeLayout({ layout, status: () => ({ peers }) as never }, "n1", new Map());
  expect(report.waitsFor).toEqual(waitsFor);
});

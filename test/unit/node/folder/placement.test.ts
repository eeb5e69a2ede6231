import { describe, expect, it } from "vitest";
import { partitionsIn, placementOf } from "../../../../src/node/folder/placement.js";
import { newDoubt } from "../../../../src/replica/index.js";
import { catchUpKey, sealCopy } from "../../../../src/replication/index.js";
import { createLayout, decodeLayout, encodeLayout, type Layout } from "../../../../src/topology/index.js";
import { member, members } from "../../topology/clusters.js";
import { FolderFixture } from "../folder-fixture.js";
import { partitionRecord, type StoredRecord } from "../stored-records.js";

function listOf(nodes: number, partitionCount = 4): Layout {
  return createLayout({ clusterId: "c", partitionCount, replicasPerRegion: 1, members: members(nodes) });
}

/** Node 1 holds the first partition alone. */
const FIRST: Layout = { ...listOf(2), replicaSets: [[1], [2], [2], [2]] };
const LATER: Layout = { ...FIRST, version: 2 };

interface Start {
  readonly records?: readonly StoredRecord[];
  readonly stored?: Layout;
  readonly layout?: Layout;
  readonly self?: ReturnType<typeof member>;
  readonly hasHoles?: boolean;
  readonly wasSalvaged?: boolean;
}

function place(start: Start) {
  const {
    records = [],
    stored,
    layout = FIRST,
    self = member(1),
    hasHoles = false,
    wasSalvaged = false,
  } = start;
  const former = { progress: { incarnation: 50, batches: 7, hlc: 0n }, wasSalvaged };
  return new FolderFixture().plant(...records).withStore((store) => {
    const placement = placementOf(store, { layout, self }, stored, former, hasHoles);
    return { ...placement, all: partitionsIn(store, placement) };
  });
}

describe("partitions that the layout gives to others", () => {
  const records: StoredRecord[] = [
    partitionRecord(1),
    partitionRecord(2, { doubt: newDoubt("empty") }),
    [catchUpKey(3), sealCopy(3)],
  ];

  it.each<[string, Start, number[], number[]]>([
    ["are left after a change of the layout, unless they were salvaged", { stored: LATER }, [1, 3], [2]],
    ["are not left in the first layout, where nothing has moved", { stored: FIRST }, [], [2]],
    ["are all kept after a repair", { stored: LATER, hasHoles: true }, [], [1, 2, 3]],
  ])("%s", (_what, start, left, kept) => {
    expect(place({ ...start, records })).toMatchObject({ held: [0], left, kept, all: [0, 1, 2, 3] });
  });

  it("stop a node that has lost its layout in a repair, if they are all that it has", () => {
    expect(() => place({ records, hasHoles: true })).toThrow(/has lost the layout .* --node n1:/);
    expect(place({ records: [partitionRecord(0), ...records], hasHoles: true }).kept).toEqual([1, 2, 3]);
    expect(place({ hasHoles: true })).toMatchObject({ held: [0], kept: [], all: [0] });
    expect(place({ records }).held).toEqual([0]);
  });
});

describe("another list of members", () => {
  const layout = listOf(3);

  it("takes the place of a first layout by which nothing was served", () => {
    expect(place({ stored: FIRST, layout })).toMatchObject({ layout, self: member(1) });
  });

  it.each<[string, Start]>([
    ["something was served", { stored: FIRST, records: [partitionRecord(3)] }],
    ["a salvage may have hidden what was served", { stored: FIRST, wasSalvaged: true }],
    ["the layout was changed", { stored: LATER }],
    ["it has another count of partitions", { stored: FIRST, layout: listOf(3, 8) }],
  ])("is refused where %s", (_what, start) => {
    expect(() => place({ layout, ...start })).toThrow(
      /^the configuration has other members, hosts or copies/,
    );
  });
});

it.each([member(1, { nodeId: "n7" }), member(7, { nodeId: "n1" })])(
  "refuses $nodeId with number $number, which is no member by both",
  (self) => {
    expect(() => place({ self })).toThrow(`node ${self.nodeId} is not a member of layout 1`);
  },
);

describe("a member of a list that has asked to join after the cluster grew", () => {
  const records = [partitionRecord(0)];
  const moved = { ...member(1), peerAddress: "elsewhere:1" };
  const joined: Layout = { ...FIRST, version: 5, isManaged: true, members: [moved, member(2), member(3)] };

  it("starts with the layout of its data, and with the addresses that it was told", () => {
    const { layout } = place({ records, stored: FIRST, layout: joined, self: moved });
    expect(layout).toEqual({ ...FIRST, members: [moved, member(2)] });
  });

  it("can read its layout again if it has taken the addresses of a member that was removed meanwhile", () => {
    const { adminAddress, clientAddress, peerAddress } = member(2);
    const self = { ...member(1), adminAddress, clientAddress, peerAddress };
    const { layout } = place({
      records,
      stored: FIRST,
      layout: { ...joined, members: [self, member(3)] },
      self,
    });
    const addresses = decodeLayout(encodeLayout(layout)).members.map((each) => each.peerAddress);
    expect(addresses).toEqual([peerAddress, "member-2.invalid:2"]);
  });

  it.each<[string, Start]>([
    ["as a member that its data does not know", { layout: joined, self: member(3) }],
    ["with a list that names more members", { layout: listOf(3) }],
    ["with other partitions", { layout: { ...joined, partitionCount: 8 } }],
  ])("does not start %s", (_what, start) => {
    expect(() => place({ ...start, records, stored: FIRST })).toThrow("has other members, hosts or copies");
  });
});

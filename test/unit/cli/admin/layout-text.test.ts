/** What `admin layout` prints. */
import { expect, it } from "vitest";
import { layoutText, underWayText } from "../../../../src/cli/admin/layout-text.js";

const MEMBER = { region: "eu", zone: "a", isAlive: true, isLeaving: false };
const LAYOUT: Parameters<typeof layoutText>[0] = {
  version: 4,
  partitionCount: 256,
  replicasPerRegion: 1,
  members: [
    { ...MEMBER, nodeId: "eu-1", host: "h1", capacity: 1, partitions: 256, dataBytes: 3 * 2 ** 30 },
    { ...MEMBER, nodeId: "eu-2", host: "h2", capacity: 0, partitions: 0, dataBytes: 0 },
  ],
  plan: undefined,
  moving: { copy: 0, both: 0, leave: 0 },
  moves: [],
  progress: undefined,
  waitsFor: [],
  maxMbps: 0,
};

function linesOf(layout: Partial<typeof LAYOUT>, isAll = false): string[] {
  return layoutText({ ...LAYOUT, ...layout }, isAll)
    .split("\n")
    .map((line) => line.trim().replace(/ +/g, " "));
}

it("shows who holds what", () => {
  expect(linesOf({})).toEqual([
    "layout 4, with 256 partitions",
    "copies 1 in each region",
    "moving nothing",
    "planned nothing",
    "",
    "NODE REGION ZONE HOST STATE CAPACITY PARTITIONS DATA",
    "eu-1 eu a h1 alive 1 256 3.0 GiB",
    "eu-2 eu a h2 alive 0 0 -",
  ]);
});

it("shows a plan beside what is there, with the command that begins it", () => {
  const lines = linesOf({
    plan: {
      replicasPerRegion: 1,
      members: [
        {
          nodeId: "eu-1",
          capacity: 0,
          isLeaving: true,
          partitions: 0,
          partitionsReceived: 0,
          bytesReceived: 0,
          bytesLacking: 0,
        },
        {
          nodeId: "eu-2",
          capacity: 1,
          isLeaving: false,
          partitions: 256,
          partitionsReceived: 256,
          bytesReceived: 3 * 2 ** 30,
          bytesLacking: 0,
        },
      ],
      partitionsMoved: 256,
      problem: "",
      estimatedMs: 600_000,
      flows: [{ from: "eu-1", to: "eu-2", partitions: 256, bytes: 3 * 2 ** 30 }],
    },
  });
  expect(lines).toContain(
    "planned 256 partitions get other replicas, 3.0 GiB; begin with: atoll admin layout apply --only 4",
  );
  expect(lines).toContain(
    "takes about 10 min if the cluster is idle; under load, copies give way to clients and can take ten times as long or more",
  );
  expect(lines).toContain("eu-1 eu a h1 alive, leaves 1 -> 0 256 -> 0 3.0 GiB");
  expect(lines).toContain("eu-2 eu a h2 alive 0 -> 1 0 -> 256 - + 3.0 GiB");
  expect(lines.slice(-3)).toEqual(["", "FROM TO PARTITIONS DATA", "eu-1 eu-2 256 3.0 GiB"]);
});

it("lists all flows and all moving partitions only on request", () => {
  const flows = Array.from({ length: 100 }, () => ({ from: "", to: "eu-2", partitions: 1, bytes: 0 }));
  const plan = {
    replicasPerRegion: 1,
    members: [],
    partitionsMoved: 100,
    problem: "",
    estimatedMs: 0,
    flows,
  };
  const move = { step: "both", from: ["eu-1", "eu-3"], to: [] } as const;
  const moves = Array.from({ length: 65_536 }, (_, partition) => ({ ...move, partition }));
  const short = linesOf({ moves, plan });
  expect(short).toHaveLength(23);
  expect(short.slice(-2)).toEqual(["(new copy) eu-2 1 -", "and 88 more: atoll admin layout --all"]);
  const all = linesOf({ moves, plan }, true);
  expect(all).toHaveLength(10 + 100 + 2 + 65_536);
  expect(all.at(-1)).toBe("65535 both eu-1, eu-3 (dropped)");
});

it.each([
  [{}, "done 1,200 of 4,096 partitions"],
  [{}, "rate 2.5 partitions a second"],
  [{}, "time left about 20 min"],
  [{ partitionsPerSecond: 0.5 }, "rate 30 partitions a minute"],
  [{ partitionsPerSecond: 0.001 }, "rate 3.6 partitions an hour"],
  [{ partitionsPerSecond: 0 }, "rate 0: no partition has ended a step for 3 min"],
  [{ partitionsPerSecond: undefined }, "rate not measured yet"],
  [{ leftMs: undefined }, "time left unknown"],
  [{ partitions: undefined }, "done unknown: this node has not seen the change begin, so ask another one"],
])("words the progress of a move: %j, %s", (figures, line) => {
  const counts = { partitions: 4_096, partitionsDone: 1_200 };
  const progress = { ...counts, partitionsPerSecond: 2.5, leftMs: 1_200_000, sinceStepMs: 180_000 };
  expect(linesOf({ progress: { ...progress, ...figures } })).toContain(line);
});

it("says why a plan cannot be applied, and how far a move is", () => {
  const plan = {
    replicasPerRegion: 0,
    members: [],
    partitionsMoved: 0,
    problem: "nobody is left",
    estimatedMs: 0,
    flows: [],
  };
  expect(linesOf({ plan })).toContain("planned it cannot be applied: nobody is left");
  expect(linesOf({ plan })).toContain("copies 1 in each region");
  const lines = linesOf({ moving: { copy: 3, both: 0, leave: 1 }, maxMbps: 2_000 });
  expect(lines).toContain("moving 4 partitions: 3 copy their data, 1 wait for a handover");
  expect(lines).toContain("pace at most 2,000 Mbit/s into each node");
});

it("says for whom a move waits, and why", () => {
  const members = [1, 2, 3, 4].map((number) => ({
    ...{ ...MEMBER, isAlive: number < 3 },
    ...{ nodeId: `eu-${number}`, host: `h${number}`, capacity: 1, partitions: 256, dataBytes: 0 },
  }));
  const lineFor = (waitsFor: readonly string[]): string | undefined =>
    linesOf({ members, waitsFor }).find((line) => line.startsWith("waits for"));
  expect(lineFor([])).toBeUndefined();
  expect(lineFor(["eu-3", "eu-4"])).toMatch(
    /^waits for eu-3, eu-4: away \(.*atoll admin remove-member NODE\)$/,
  );
  expect(lineFor(["eu-2", "eu-3"])).toMatch(
    /^waits for eu-3: away \(.* remove-member eu-3\); eu-2: the disk is nearly full$/,
  );
});

it.each([
  [["web-core-1"], false, "web"],
  [["web-core-1", "web-core-2"], false, "web"],
  [["web-core-1"], true, "web-core-1"],
])(
  "if a move waits for %j, and the second core is alive: %s, offers to remove %s",
  (waitsFor, isAlive, name) => {
    const states = { "eu-1": true, "eu-2": true, "eu-3": true, "web-core-1": false, "web-core-2": isAlive };
    const members = Object.entries(states).map(([nodeId, state]) => ({
      ...{ ...MEMBER, isAlive: state },
      ...{ nodeId, host: "h", capacity: 1, partitions: 256, dataBytes: 0 },
    }));
    expect(linesOf({ members, waitsFor })).toContainEqual(expect.stringContaining(`remove-member ${name})`));
  },
);

it.each([
  ["an abort if a node is away that only copies", 3, "copy", /remove-member eu-4; .* layout abort\)$/],
  ["no abort if that node serves already", 3, "both", /remove-member eu-4\)$/],
  [
    "to give up all that are away if they are a majority",
    1,
    "copy",
    /remove-member eu-2 eu-3 eu-4 --lost\)$/,
  ],
] as const)("offers %s", (_, alive, step, advice) => {
  const members = [1, 2, 3, 4].map((number) => ({
    ...{ ...MEMBER, isAlive: number <= alive },
    ...{ nodeId: `eu-${number}`, host: `h${number}`, capacity: 1, partitions: 256, dataBytes: 0 },
  }));
  const moves = [{ partition: 0, step, from: ["eu-1"], to: ["eu-4"] }];
  expect(linesOf({ members, moves, waitsFor: ["eu-4"] })).toContainEqual(expect.stringMatching(advice));
});

it("has the time left in the line for a log", () => {
  const progress = {
    partitions: 8,
    partitionsDone: 5,
    partitionsPerSecond: 0.1,
    leftMs: 120_000,
    sinceStepMs: 0,
  };
  expect(underWayText({ ...LAYOUT, moving: { copy: 3, both: 0, leave: 0 }, progress })).toBe(
    "moving 3 partitions: 3 copy their data; about 2 min left",
  );
});

/** Three nodes with all data each, of which the last one is to leave. */
function oneOfThreeLeaves(isAlive: boolean): Partial<typeof LAYOUT> {
  const members = [1, 2, 3].map((number) => ({
    ...{ ...MEMBER, isAlive: isAlive || number < 3 },
    ...{ nodeId: `eu-${number}`, host: `h${number}`, capacity: 1, partitions: 256, dataBytes: 0 },
  }));
  const leaving = {
    nodeId: "eu-3",
    capacity: 0,
    isLeaving: true,
    partitions: 0,
    partitionsReceived: 0,
    bytesReceived: 0,
    bytesLacking: 0,
  };
  const plan = {
    replicasPerRegion: 3,
    members: [leaving],
    partitionsMoved: 256,
    problem: "",
    estimatedMs: 0,
    flows: [],
  };
  return { members, plan, replicasPerRegion: 3 };
}

it("names the regions that have too few nodes for the copies, now or by the plan", () => {
  const copiesOf = (layout: Partial<typeof LAYOUT>): string | undefined => linesOf(layout)[1];
  const why = "each copy needs a node of its own";
  expect(copiesOf({ replicasPerRegion: 3 })).toBe(`copies 3 in each region, but only 1 in eu: ${why}`);
  expect(copiesOf(oneOfThreeLeaves(true))).toBe(`copies 3 in each region, but only 2 in eu: ${why}`);
  expect(copiesOf({ ...oneOfThreeLeaves(true), plan: undefined })).toBe("copies 3 in each region");
});

it("names a region in which only some partitions lack copies, once nothing moves", () => {
  const members = LAYOUT.members.map((member) => ({ ...member, partitions: member.partitions || 36 }));
  const uneven = { members, replicasPerRegion: 3 };
  expect(linesOf(uneven)[1]).toBe("copies 3 in each region, but only 1.14 on average in eu");
  expect(linesOf({ ...uneven, moving: { copy: 36, both: 0, leave: 0 } })[1]).toBe("copies 3 in each region");
});

it("names a region in which an aborted change has left more copies than are wanted", () => {
  const members = LAYOUT.members.map((member) => ({ ...member, partitions: member.partitions || 128 }));
  const aborted = { members, replicasPerRegion: 1 };
  expect(linesOf(aborted)[1]).toBe(
    "copies 1 in each region, but 1.5 on average in eu, until the next change",
  );
  expect(linesOf({ ...aborted, moving: { copy: 0, both: 0, leave: 9 } })[1]).toBe("copies 1 in each region");
});

it("says before a plan is applied that a node which is away cannot leave", () => {
  const lineFor = (isAlive: boolean): string | undefined =>
    linesOf(oneOfThreeLeaves(isAlive)).find((line) => line.startsWith("cannot leave"));
  expect(lineFor(true)).toBeUndefined();
  expect(lineFor(false)).toMatch(/eu-3: away .*remove-member/);
});

it("tells no time for a plan in which a node cannot leave", () => {
  const hasTime = (isAlive: boolean): boolean => {
    const { plan, ...rest } = oneOfThreeLeaves(isAlive);
    const lines = linesOf({ ...rest, plan: plan && { ...plan, estimatedMs: 5_500 } });
    return lines.some((line) => line.startsWith("takes"));
  };
  expect([hasTime(true), hasTime(false)]).toEqual([true, false]);
});

it("says before a plan is applied that a node which is to get data is away", () => {
  const { plan, ...rest } = oneOfThreeLeaves(false);
  const members =
    plan?.members.map((member) => ({ ...member, isLeaving: false, partitionsReceived: 9 })) ?? [];
  expect(linesOf({ ...rest, plan: plan && { ...plan, members } })).toContain(
    "would wait for eu-3: away, and is to get data",
  );
});

it("says how to give a region up if none of its nodes is there", () => {
  const { members = [], ...rest } = oneOfThreeLeaves(false);
  const alone = members.map((member) => (member.nodeId === "eu-3" ? { ...member, region: "us" } : member));
  const line = linesOf({ ...rest, members: alone }).find((each) => each.startsWith("cannot leave"));
  expect(line).toContain("atoll admin layout remove-region us --lost");
});

it("warns before it names a region to give up, if this node may be the one that is cut off", () => {
  const { members = [], ...rest } = oneOfThreeLeaves(false);
  const apart = members.map((member, at) =>
    at === 0 ? member : { ...member, region: "us", isAlive: false },
  );
  const line = linesOf({ ...rest, members: apart }).find((each) => each.startsWith("cannot leave"));
  expect(line).toMatch(/hears no majority.*remove-region us --lost/);
});

it.each([
  [["us", "ap"], "layout remove-region us ap --lost"],
  [["eu", "us"], "remove-member eu-2 eu-3 --lost"],
])("names all that are gone in one command if the node hears no majority: %j", (regions, command) => {
  const { members = [], ...rest } = oneOfThreeLeaves(false);
  const apart = members.map((member, at) =>
    at === 0 ? member : { ...member, region: regions[at - 1] ?? "", isAlive: false },
  );
  const line = linesOf({ ...rest, members: apart }).find((each) => each.startsWith("cannot leave"));
  expect(line).toContain(`if all are gone for good: atoll admin ${command}`);
});

it("says that a member which is away may only be cut off", () => {
  const line = linesOf(oneOfThreeLeaves(false)).find((each) => each.startsWith("cannot leave"));
  expect(line).toMatch(/mend the network if it runs.*gone for good/);
});

/** Three nodes in `eu` and `others` nodes in `us`, with three copies, and a plan that leaves data on the nodes that are named. */
function shrunk(others: number, staying: readonly string[], replicasPerRegion = 3): typeof LAYOUT {
  const names = ["eu-1", "eu-2", "eu-3", "us-1", "us-2", "us-3"].slice(0, 3 + others);
  const size = { capacity: 1, partitions: 256, dataBytes: 0 };
  const members = names.map((nodeId) => ({
    ...MEMBER,
    ...size,
    nodeId,
    region: nodeId.slice(0, 2),
    host: nodeId,
  }));
  const planned = members.map((member) => ({
    ...{ ...member, partitionsReceived: 0, bytesReceived: 0, bytesLacking: 0 },
    partitions: staying.includes(member.nodeId) ? 256 : 0,
  }));
  const plan = {
    replicasPerRegion,
    members: planned,
    partitionsMoved: 256,
    problem: "",
    estimatedMs: 0,
    flows: [],
  };
  return { ...LAYOUT, replicasPerRegion: 3, members, plan };
}

const ONE_COPY =
  'less safe one copy of the data is left, and the loss of a disk loses data. Run "atoll admin repair --full" at each node that stays first, while damage can still heal';
const NO_SPARE = "less safe the loss of one node leaves partitions without a quorum in eu";

it.each([
  ["one node", shrunk(0, ["eu-1"]), [ONE_COPY]],
  ["one copy on three nodes", shrunk(0, ["eu-1", "eu-2", "eu-3"], 1), [ONE_COPY]],
  ["two nodes", shrunk(0, ["eu-1", "eu-2"]), [NO_SPARE]],
  ["one node in each of two regions", shrunk(1, ["eu-1", "us-1"]), [NO_SPARE]],
  ["one of two whole regions", shrunk(3, ["eu-1", "eu-2", "eu-3"]), []],
  ["a region as small as it was", shrunk(1, ["eu-1", "eu-2", "eu-3", "us-1"]), []],
])("tells what safety is lost by a plan that leaves %s", (_left, layout, lines) => {
  expect(linesOf(layout).filter((line) => line.startsWith("less safe"))).toEqual(lines);
});

/** Each node becomes a host with two cores. */
function withCores({ members, plan, ...rest }: typeof LAYOUT): typeof LAYOUT {
  const split = <Node extends { nodeId: string }>(node: Node): Node[] =>
    [1, 2].map((core) => ({ ...node, nodeId: `${node.nodeId}-core-${core}` }));
  return {
    ...rest,
    members: members.flatMap(split),
    plan: plan && { ...plan, members: plan.members.flatMap(split) },
  };
}

it.each([
  ["one host", ["eu-1"], [ONE_COPY]],
  ["two hosts", ["eu-1", "eu-2"], [NO_SPARE.replace("node", "host")]],
  ["three hosts", ["eu-1", "eu-2", "eu-3"], []],
])("counts the copies on the cores of a host as one in a plan that leaves %s", (_left, staying, lines) => {
  expect(linesOf(withCores(shrunk(0, staying))).filter((line) => line.startsWith("less safe"))).toEqual(
    lines,
  );
});

it("tells that a fourth copy on three hosts makes one of them indispensable", () => {
  const { members, plan, ...rest } = shrunk(0, ["eu-1", "eu-2", "eu-3"], 4);
  const withFourth = <Node extends { nodeId: string }>(
    nodes: readonly Node[],
    partitions: number,
  ): Node[] => [...nodes, ...nodes.slice(0, 1).map((node) => ({ ...node, nodeId: "eu-4", partitions }))];
  const layout = {
    ...rest,
    members: withFourth(
      members.map((member) => ({ ...member, host: member.nodeId })),
      0,
    ),
    plan: plan && { ...plan, members: withFourth(plan.members, 256) },
  };
  expect(linesOf(layout)).toContain(NO_SPARE.replace("node", "host"));
});

it("names no version to apply while a move makes new ones", () => {
  const lines = linesOf({ ...shrunk(0, ["eu-1"]), moving: { copy: 1, both: 0, leave: 0 } });
  expect(lines).toContain(
    "planned 256 partitions get other replicas; it can begin when the present change has ended: atoll admin layout wait",
  );
});

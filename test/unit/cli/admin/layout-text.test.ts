/** What `admin layout` prints. */
import { expect, it } from "vitest";
import { layoutText } from "../../../../src/cli/admin/layout-text.js";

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
  waitsFor: [],
  maxMbps: 0,
};

function linesOf(layout: Partial<typeof LAYOUT>): string[] {
  return layoutText({ ...LAYOUT, ...layout })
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
        },
        {
          nodeId: "eu-2",
          capacity: 1,
          isLeaving: false,
          partitions: 256,
          partitionsReceived: 256,
          bytesReceived: 3 * 2 ** 30,
        },
      ],
      partitionsMoved: 256,
      problem: "",
      estimatedMs: 600_000,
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
});

it("says why a plan cannot be applied, and how far a move is", () => {
  const plan = {
    replicasPerRegion: 1,
    members: [],
    partitionsMoved: 0,
    problem: "nobody is left",
    estimatedMs: 0,
  };
  expect(linesOf({ plan })).toContain("planned it cannot be applied: nobody is left");
  const lines = linesOf({ moving: { copy: 3, both: 0, leave: 1 }, maxMbps: 2_000 });
  expect(lines).toContain("moving 4 partitions: 3 copy their data, 1 are served by the new nodes");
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
  expect(lineFor(["eu-2", "eu-3"])).toMatch(/^waits for eu-3: away \(.*\); eu-2: the disk is nearly full$/);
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
  };
  const plan = {
    replicasPerRegion: 3,
    members: [leaving],
    partitionsMoved: 256,
    problem: "",
    estimatedMs: 0,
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

it("says before a plan is applied that a node which is away cannot leave", () => {
  const lineFor = (isAlive: boolean): string | undefined =>
    linesOf(oneOfThreeLeaves(isAlive)).find((line) => line.startsWith("cannot leave"));
  expect(lineFor(true)).toBeUndefined();
  expect(lineFor(false)).toMatch(/eu-3: away .*remove-member/);
});

it("says how to give a region up if none of its nodes is there", () => {
  const { members = [], ...rest } = oneOfThreeLeaves(false);
  const alone = members.map((member) => (member.nodeId === "eu-3" ? { ...member, region: "us" } : member));
  const line = linesOf({ ...rest, members: alone }).find((each) => each.startsWith("cannot leave"));
  expect(line).toContain("atoll admin layout remove-region us --lost");
});

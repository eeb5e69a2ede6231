/** What the operator is told around the removal of a dead member. */
import { expect, it, onTestFinished, vi } from "vitest";
import { removeDead } from "../../../../src/cli/admin/dead-removal.js";
import { type AdminClient, AtollError } from "../../../../src/client/index.js";

/** With these capacities, by node. */
function layoutOf(capacities: Readonly<Record<string, number>>, copy: number) {
  const members = Object.entries(capacities).map(([nodeId, capacity]) => ({
    nodeId,
    capacity,
    isLeaving: false,
  }));
  return { members, replicasPerRegion: 3, moving: { copy, both: 0, leave: 0 }, moves: [] };
}

/** Resolves with all that was said, in its order. */
async function removal(cluster: () => Promise<object>, before: object, after: object): Promise<string[]> {
  const said: string[] = [];
  vi.spyOn(process.stderr, "write").mockImplementation((text) => said.push(String(text)) > 0);
  onTestFinished(() => void vi.restoreAllMocks());
  const describe = async () => (said.includes("removed") ? after : before);
  const admin = { cluster, layout: { describe } } as unknown as AdminClient;
  await removeDead(admin, "dead", { yes: true, timeout: 1_000 }, async () => said.push("removed"));
  return said;
}

const withRisk = (kind: string) => async () => ({ risks: [{ kind }], members: [] });
const STILL = layoutOf({ old: 1, dead: 1 }, 0);

it("warns first if the nodes that are left lack partitions", async () => {
  expect(await removal(withRisk("no-copy"), STILL, STILL)).toEqual([
    expect.stringContaining("keys will be missing"),
    "removed",
  ]);
  expect(await removal(withRisk("no-quorum"), STILL, STILL)).toEqual(["removed"]);
});

it.each([
  { lost: true, isUpgradeOpen: true, warns: true },
  { lost: true, isUpgradeOpen: false, warns: false },
  { lost: false, isUpgradeOpen: true, warns: false },
])(
  "warns first if the removal ends the way back from an upgrade: %j",
  async ({ isUpgradeOpen, lost, warns }) => {
    const said = vi.spyOn(process.stderr, "write").mockReturnValue(true);
    onTestFinished(() => said.mockRestore());
    const admin = {
      cluster: withRisk("no-quorum"),
      layout: { describe: async () => STILL },
      status: async () => ({ isUpgradeOpen }),
    } as unknown as AdminClient;
    const before = await removeDead(admin, "dead", { lost, yes: true, timeout: 1_000 }, async () =>
      said.mock.calls.join(),
    );
    expect(before.includes("no node can go back")).toBe(warns);
  },
);

it("names what is undone of a change, and says nothing of one that goes on", async () => {
  const moving = layoutOf({ old: 1, fresh: 1, dead: 1 }, 4);
  expect(await removal(withRisk("no-spare"), moving, layoutOf({ old: 1, fresh: 0 }, 0))).toEqual([
    "removed",
    expect.stringContaining("ended the change that was under way: fresh has capacity 0, not 1."),
  ]);
  expect(await removal(withRisk("no-spare"), moving, layoutOf({ old: 1, fresh: 1 }, 4))).toEqual(["removed"]);
});

it("removes through a node that cannot tell of the cluster", async () => {
  const unknown = new AtollError({ code: "UNIMPLEMENTED", reason: undefined, message: "no such call" });
  expect(await removal(() => Promise.reject(unknown), STILL, STILL)).toEqual(["removed"]);
});

it("warns first if the copies cannot be checked", async () => {
  const late = new AtollError({ code: "DEADLINE_EXCEEDED", reason: undefined, message: "too late" });
  const stalled = async () => ({
    risks: [{ kind: "no-report", message: "no answer in time from n2" }],
    members: [],
  });
  for (const [cluster, why] of [
    [stalled, "from n2"],
    [() => Promise.reject(late), "too late"],
  ] as const)
    expect(await removal(cluster, STILL, STILL)).toEqual([
      expect.stringMatching(`^warning: .*could not be checked.*${why}`),
      "removed",
    ]);
});

const GIB = 2 ** 30;

/** Each partition takes a gibibyte. The nodes of `eu` are given by zone, partitions and free gibibytes. */
async function removalAmong(
  nodes: Readonly<Record<string, readonly [string, number, number]>>,
  moves: readonly object[] = [],
) {
  const members = Object.entries(nodes).map(([nodeId, [zone, partitions, free]]) => ({
    ...{ nodeId, region: "eu", zone, capacity: 1, partitions, partitionsHeld: partitions },
    ...(nodeId === "dead"
      ? { dataBytes: 0, diskTotalBytes: 0, diskFreeBytes: 0 }
      : { dataBytes: partitions * GIB, diskTotalBytes: 100 * GIB, diskFreeBytes: free * GIB }),
  }));
  const layout = { ...STILL, members, moves, partitionCount: 16 };
  return await removal(async () => ({ risks: [], members }), layout, layout);
}

it("warns first of the nodes that lack the room for what they take over", async () => {
  expect(await removalAmong({ a: ["", 12, 1], b: ["", 12, 5], c: ["", 12, 3], dead: ["", 12, 0] })).toEqual([
    expect.stringMatching(
      /^warning: a is to get about 4.0 GiB, .* room for 3.0 GiB of it; c is to get [^;]* 1.0 GiB of it\. /,
    ),
    "removed",
  ]);
});

it("does not warn of full disks that have all partitions already", async () => {
  expect(await removalAmong({ a: ["", 16, 0], b: ["", 16, 0], dead: ["", 16, 0] })).toEqual(["removed"]);
});

it("expects the zone of the dead node to take over if each zone has one copy", async () => {
  const others = { b1: ["b", 8, 0], b2: ["b", 8, 0], c1: ["c", 8, 0], c2: ["c", 8, 0] } as const;
  expect(await removalAmong({ ...others, a1: ["a", 8, 7], dead: ["a", 8, 0] })).toEqual([
    expect.stringMatching(/^warning: a1 is to get about 8.0 GiB, [^;]*$/),
    "removed",
  ]);
});

it.each([
  ["copy", "to", false],
  ["both", "to", false],
  ["leave", "from", false],
  ["copy", "from", true],
  ["leave", "to", true],
])(
  "if all partitions are in the step %s on their way %s the dead node, others take them over: %s",
  async (step, side, isWarned) => {
    const moves = Array(12).fill({ step, from: [], to: [], [side]: ["dead"] });
    const said = await removalAmong(
      { a: ["", 12, 1], b: ["", 12, 1], c: ["", 12, 1], dead: ["", 12, 0] },
      moves,
    );
    expect(said.some((line) => line.includes("lacks room"))).toBe(isWarned);
  },
);

it("warns of a host whose disk has room for what each of its cores gets, and not for all of it", async () => {
  const cores = { "a-core-1": ["", 6, 3], "a-core-2": ["", 6, 3] } as const;
  expect(await removalAmong({ ...cores, dead: ["", 4, 0] })).toEqual([
    expect.stringMatching(/^warning: a-core-1 is to get about 2.0 GiB, .* 512.* MiB of it; a-core-2 /),
    "removed",
  ]);
});

it("expects the other hosts to take over if the cores of one have all partitions between them", async () => {
  const cores = Object.fromEntries([1, 2, 3, 4].map((core) => [`a-core-${core}`, ["", 4, 50] as const]));
  expect(await removalAmong({ ...cores, b: ["", 11, 1], c: ["", 11, 50], dead: ["", 10, 0] })).toEqual([
    expect.stringMatching(/^warning: b is to get about 5.0 GiB, [^;]*$/),
    "removed",
  ]);
});

it("expects second copies on the hosts that are left if each has all partitions", async () => {
  const cores = { "a-core-1": ["", 8, 1], "a-core-2": ["", 8, 1] } as const;
  expect(await removalAmong({ ...cores, b: ["", 16, 0], dead: ["", 16, 0] })).toEqual([
    expect.stringMatching(/^warning: a-core-1 is to get about 8.0 GiB, /),
    "removed",
  ]);
});

/** How the two nodes of the region us are. */
interface Lost {
  readonly partitions?: number;
  readonly isHeardByOthers?: boolean;
  readonly isHeardHere?: boolean;
}

/** Resolves with all that was said before the removal. */
async function saidBefore(names: string, options: object, us: Lost): Promise<string> {
  const said = vi.spyOn(process.stderr, "write").mockReturnValue(true);
  onTestFinished(() => said.mockRestore());
  const membersWith = (isAlive = false) => [
    { nodeId: "eu-1", region: "eu", partitions: 8, isAlive: true },
    ...["us-1", "us-2"].map((nodeId) => ({ nodeId, region: "us", partitions: us.partitions ?? 8, isAlive })),
  ];
  const admin = {
    cluster: async () => ({ risks: [], members: membersWith(us.isHeardByOthers) }),
    layout: { describe: async () => ({ ...STILL, members: membersWith(us.isHeardHere) }) },
    status: async () => ({ isUpgradeOpen: false }),
  } as unknown as AdminClient;
  return await removeDead(admin, names, { ...options, yes: true, timeout: 1_000 }, async () =>
    said.mock.calls.join(""),
  );
}

it.each([
  ["us-2", {}, "us-2"],
  ["us-1 us-2", { lost: true }, "us-1, us-2"],
  ["us", { lost: true, areRegions: true }, "us-1, us-2"],
])("warns first if other members still hear %s", async (names, options, running) => {
  expect(await saidBefore(names, options, { isHeardByOthers: true })).toMatch(
    new RegExp(`^warning: other members still hear ${running}\\. `),
  );
});

it.each([{}, { isHeardByOthers: true, isHeardHere: true }])(
  "does not blame the network if all members agree on who is alive: %j",
  async (us) => {
    expect(await saidBefore("us-2", {}, us)).toBe("");
  },
);

it.each([
  ["us-1 us-2", false],
  ["us", true],
])("warns of weak quorums only if %s holds data", async (names, areRegions) => {
  const options = { lost: true, areRegions };
  expect(await saidBefore(names, options, { partitions: 0 })).toBe("");
  expect(await saidBefore(names, options, { partitions: 1 })).toContain("QUORUM may miss");
});

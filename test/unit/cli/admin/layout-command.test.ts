import { describe, expect, it, onTestFinished, vi } from "vitest";
import { layoutCommand } from "../../../../src/cli/admin/layout-command.js";
import { removeMemberCommand } from "../../../../src/cli/admin/remove-member-command.js";
import {
  decodeReport,
  encodeReport,
  type MemberReport,
} from "../../../../src/server/admin/status/member-report.js";
import {
  abortChange,
  advanceMoves,
  applyChange,
  createLayout,
  type Layout,
  stageChange,
} from "../../../../src/topology/index.js";
import {
  nodeOfEndedChange,
  nodeThatApplies,
  nodeThatFallsSilent,
  nodeThatGoesThrough,
  nodeThatHasHeard,
  nodeThatKeepsPlans,
  nodeThatLeavesQuickly,
  nodeThatStays,
  nodeThatTakesPlans,
} from "../../cluster/ended-change.js";
import { members } from "../../topology/clusters.js";

const FOUR = createLayout({
  clusterId: "test",
  partitionCount: 8,
  replicasPerRegion: 3,
  members: members(4),
});

/** Runs a command at a cluster with this layout. Resolves with what it has printed, and with the layout afterwards. */
async function run(layout: Layout, ...words: string[]) {
  const kept = { layout };
  const endpoint = await nodeThatKeepsPlans(kept);
  const [stdout, stderr] = [process.stdout, process.stderr].map((to) =>
    vi.spyOn(to, "write").mockReturnValue(true),
  );
  try {
    await layoutCommand().parseAsync([...words, "--endpoint", endpoint], { from: "user" });
    return { ...kept, stdout: stdout?.mock.calls.join(""), stderr: stderr?.mock.calls.join("") };
  } finally {
    vi.restoreAllMocks();
  }
}

it.each([
  "add n9",
  "remove n1 n9",
  "capacity n9 2",
  "replace n1 n9",
  "replace n9 n1",
  "add-region n9",
  "remove-region n9",
])("an unknown name is a mistake of usage: %s", async (line) => {
  await expect(run(FOUR, ...line.split(" "))).rejects.toMatchObject({
    exitCode: 2,
    message: expect.stringMatching(/n9.*; the (members|regions) are /),
  });
});

it("applies a plan that does not fit on a disk only with --force", async () => {
  const reportWith = (diskFreeBytes: number): MemberReport => {
    const told = { dataBytes: 6 * 2 ** 20, partitionsHeld: 6, diskTotalBytes: 2 ** 30, diskFreeBytes };
    return decodeReport(encodeReport(told as MemberReport)) as MemberReport;
  };
  const endpoint = await nodeThatHasHeard(
    stageChange(FOUR, { leaving: ["n4"] }),
    new Map([
      ["n1", reportWith(2 ** 29)],
      ["n2", reportWith(2 ** 19)],
    ]),
  );
  const apply = (...words: string[]) =>
    layoutCommand().parseAsync(["apply", ...words, "--endpoint", endpoint], { from: "user" });
  await expect(apply()).rejects.toThrow(
    /^n2 is to get about 2.0 MiB, and its disk lacks room for 1.5 MiB of it; nothing/,
  );
  await expect(apply("--force")).rejects.toThrow("the node was asked");
});

it("warns before it applies a plan that gives data to a node whose room is unknown", async () => {
  const told = { dataBytes: 2 ** 20, partitionsHeld: 6, diskTotalBytes: 2 ** 30, diskFreeBytes: 2 ** 29 };
  const report = decodeReport(encodeReport(told as MemberReport)) as MemberReport;
  const reports = new Map(["n1", "n3"].map((nodeId) => [nodeId, report]));
  const endpoint = await nodeThatHasHeard(stageChange(FOUR, { leaving: ["n4"] }), reports);
  const said = vi.spyOn(process.stderr, "write").mockReturnValue(true);
  onTestFinished(() => void vi.restoreAllMocks());
  const applied = layoutCommand().parseAsync(["apply", "--endpoint", endpoint], { from: "user" });
  await expect(applied).rejects.toThrow("the node was asked");
  expect(said.mock.calls.join("")).toMatch(/^warning: .* fits on n2: /);
});

it.each(["0", "1.5", "-3", "1000001", "fast"])(
  "a pace of %s is refused before anything is asked",
  async (pace) => {
    const command = layoutCommand();
    const apply = command.commands.find((each) => each.name() === "apply");
    apply?.exitOverride().configureOutput({ writeErr: () => undefined });
    await expect(command.parseAsync(["apply", `--max-mbps=${pace}`], { from: "user" })).rejects.toThrow(
      "whole number from 1 to 1000000",
    );
  },
);

it.each([
  ["replicas 0", "from 1 to 16"],
  ["replicas 17", "from 1 to 16"],
  ["capacity n1 1001", "from 0 to 1000"],
  ["add n1 --capacity 1001", "from 0 to 1000"],
  ["progress", 'no command "layout progress"; the commands are plan, add, '],
])("layout %s is refused before anything is asked", async (line, why) => {
  const command = layoutCommand();
  for (const each of command.commands) each.exitOverride().configureOutput({ writeErr: () => undefined });
  await expect(command.parseAsync(line.split(" "), { from: "user" })).rejects.toThrow(why);
});

it.each([
  { words: ["add", "n1", "n2", "n3"], capacities: { n1: 3, n2: 1, n3: 2 } },
  { words: ["add-region", "eu"], capacities: { n1: 3, n2: 1, n3: 2 } },
  { words: ["add", "n1", "n2", "--capacity", "5"], capacities: { n1: 5, n2: 5 } },
])("a node that is added again keeps its capacity, unless another one is given: $words", async (row) => {
  const asked: Parameters<typeof nodeThatTakesPlans>[0] = [];
  const endpoint = await nodeThatTakesPlans(asked);
  vi.spyOn(process.stdout, "write").mockReturnValue(true);
  onTestFinished(() => void vi.restoreAllMocks());
  await layoutCommand().parseAsync([...row.words, "--endpoint", endpoint], { from: "user" });
  expect(asked.map(({ capacities }) => capacities)).toEqual([row.capacities]);
});

it("a change that somebody ends is no success of the command that waits for it", async () => {
  const apply = ["apply", "--endpoint", await nodeOfEndedChange()];
  await expect(layoutCommand().parseAsync(apply, { from: "user" })).rejects.toMatchObject({
    name: "CommandFailure",
    exitCode: 1,
    message: expect.stringMatching(/not complete: n1 is still a member, n2 has capacity 0, not 1$/),
  });
});

it("a layout from before the change is not taken for the end of it", async () => {
  const staged = { ...stageChange(FOUR, { capacities: new Map([["n4", 0]]) }), version: 4 };
  const done = [1, 2, 3].reduce((layout) => advanceMoves(layout, () => true) ?? layout, applyChange(staged));
  const stdout = vi.spyOn(process.stdout, "write").mockReturnValue(true);
  vi.spyOn(process.stderr, "write").mockReturnValue(true);
  onTestFinished(() => void vi.restoreAllMocks());
  const endpoint = await nodeThatGoesThrough([staged, staged, done]);
  await layoutCommand().parseAsync(["apply", "--json", "--endpoint", endpoint], { from: "user" });
  expect(JSON.parse(stdout.mock.calls.join("")).version).toBe(done.version);
});

it("the silence of a node is a success only if it was to leave, and was not seen to stay", async () => {
  const said = vi.spyOn(process.stderr, "write").mockReturnValue(true);
  const shown = vi.spyOn(process.stdout, "write").mockReturnValue(true);
  onTestFinished(() => void vi.restoreAllMocks());
  const apply = async (...nodes: Promise<string>[]): Promise<string> => {
    const endpoints = (await Promise.all(nodes)).join(",");
    return await layoutCommand()
      .parseAsync(["apply", "--endpoint", endpoints], { from: "user" })
      .then(() => "success", String);
  };
  // The commands run side by side, because each one tries the silent node for some seconds.
  const outcomes = await Promise.all([
    apply(nodeThatFallsSilent("n2")),
    apply(nodeThatFallsSilent("n1", { address: await nodeThatStays(false) })),
    apply(nodeThatFallsSilent("n1"), nodeThatStays(false)),
    apply(nodeThatFallsSilent("n1", { waitsFor: ["n2"] })),
    apply(nodeThatFallsSilent("n1", { address: await nodeThatStays(true) })),
    apply(nodeThatFallsSilent("n1", { address: await nodeThatStays(true, "another") })),
    apply(nodeThatFallsSilent("n1")),
  ]);
  expect(outcomes).toEqual([
    expect.stringContaining("does not answer any more; the move goes on"),
    expect.stringContaining("n1 does not answer any more, and is still a member"),
    expect.stringContaining("n1 does not answer any more, and is still a member"),
    expect.stringContaining("it was waiting for n2"),
    ...["success", "success", "success"],
  ]);
  const count = (words: string): number =>
    said.mock.calls.filter(([text]) => `${text}`.includes(words)).length;
  expect([count("has left the cluster"), count("No other member could be asked")]).toEqual([1, 2]);
  // That node has said so only in its last moments, and the line would advise to give n2 up.
  expect(count("waits for n2")).toBe(0);
  expect(shown).not.toHaveBeenCalled();
});

it("sees the last step at a node that leaves, however quickly the steps follow each other", async () => {
  const said = vi.spyOn(process.stderr, "write").mockReturnValue(true);
  onTestFinished(() => void vi.restoreAllMocks());
  const endpoint = await nodeThatLeavesQuickly(applyChange(stageChange(FOUR, { leaving: ["n1"] })));
  await layoutCommand().parseAsync(["wait", "--endpoint", endpoint], { from: "user" });
  expect(said.mock.calls.join("")).toContain("was about to leave");
});

it("waits for changes until the members have agreed, or have said who is missing", () => {
  const [look, ...changes] = layoutCommand().commands.map((command) => Number(command.opts().timeout));
  const removal = Number(removeMemberCommand().opts().timeout);
  expect(look).toBe(5_000);
  // They give up after eight seconds, and their last ballot may take two more.
  expect(Math.min(removal, ...changes)).toBeGreaterThan(10_000);
});

const MOVING = applyChange(stageChange(FOUR, { capacities: new Map([["n4", 0]]) }));
const TWO = createLayout({ clusterId: "test", partitionCount: 8, replicasPerRegion: 3, members: members(2) });

it.each([
  ["replicas 3", FOUR],
  ["add n1", FOUR],
  ["capacity n1 1", stageChange(FOUR, { capacities: new Map([["n1", 2]]) })],
])("a plan that changes nothing is not kept: %s", async (line, before) => {
  const { layout, stderr, stdout } = await run(before, ...line.split(" "), "--json");
  expect([layout.staged, JSON.parse(stdout ?? "").plan]).toEqual([undefined, undefined]);
  expect(stderr).toContain("nothing changes");
});

it("an empty plan is not taken back once another operator has added to it", async () => {
  const kept = { layout: FOUR };
  const endpoint = await nodeThatKeepsPlans(kept, { leaving: ["n4"] });
  vi.spyOn(process.stdout, "write").mockReturnValue(true);
  onTestFinished(() => void vi.restoreAllMocks());
  await layoutCommand().parseAsync(["add", "n1", "--endpoint", endpoint], { from: "user" });
  expect(kept.layout.staged?.leaving).toEqual([4]);
});

it.each([
  ["more copies than there are nodes", "replicas 4", TWO],
  ["a capacity that moves nothing", "capacity n1 2", TWO],
  [
    "the copies that an abort has left out",
    "replicas 3",
    { ...FOUR, replicaSets: FOUR.replicaSets.map((set) => set.slice(1)) },
  ],
  ["what was planned before", "add n1", stageChange(FOUR, { leaving: ["n4"] })],
  ["what is to hold after an abort", "replicas 3", MOVING],
])("a plan is kept for %s", async (_what, line, before) => {
  const { layout, stderr } = await run(before, ...line.split(" "));
  expect([layout.staged, stderr]).toEqual([expect.anything(), ""]);
});

it("names the nodes between which each partition moves, in every step", async () => {
  let layout = MOVING;
  for (const step of ["copy", "both", "leave"]) {
    const expected = MOVING.moves?.map(({ partition, replicas }) => {
      const next = replicas.filter((number) => !FOUR.replicaSets[partition]?.includes(number));
      return { partition, step, from: ["n4"], to: next.map((number) => `n${number}`) };
    });
    expect(JSON.parse((await run(layout, "--json")).stdout ?? "").moves).toEqual(expected);
    layout = advanceMoves(layout, () => true) ?? layout;
  }
});

describe("layout wait", () => {
  const waited = async (...layouts: Layout[]) => await waitedAt(await nodeThatGoesThrough(layouts));

  async function waitedAt(endpoint: string): Promise<{ readonly version: number }> {
    const stdout = vi.spyOn(process.stdout, "write").mockReturnValue(true);
    vi.spyOn(process.stderr, "write").mockReturnValue(true);
    onTestFinished(() => void vi.restoreAllMocks());
    await layoutCommand().parseAsync(["wait", "--json", "--endpoint", endpoint], { from: "user" });
    return JSON.parse(stdout.mock.calls.join(""));
  }

  it("shows the layout once all has moved", async () => {
    const done = [1, 2, 3].reduce((layout) => advanceMoves(layout, () => true) ?? layout, MOVING);
    expect(await waited(MOVING, MOVING, MOVING, done)).toMatchObject({ version: done.version, moves: [] });
  });

  it("tells every ten seconds how far the move is, if there is no terminal", async () => {
    const done = [1, 2, 3].reduce((layout) => advanceMoves(layout, () => true) ?? layout, MOVING);
    let nowMs = 0;
    const endpoint = await nodeThatGoesThrough([MOVING, MOVING, MOVING, MOVING, MOVING, done], (looks) => {
      nowMs = looks < 3 ? 0 : 11_000;
      return ["n2", "n3", "n4"];
    });
    vi.spyOn(performance, "now").mockImplementation(() => nowMs);
    await waitedAt(endpoint);
    expect(vi.mocked(process.stderr.write).mock.calls).toEqual([
      [expect.stringMatching(/^after 11.* s: moving 6 partitions: 6 copy their data\n$/)],
    ]);
  });

  it("does not wait if nothing moves", async () => {
    const endpoint = await nodeThatGoesThrough([FOUR], () => ["n2", "n3"]);
    expect(await waitedAt(endpoint)).toMatchObject({ version: FOUR.version });
  });

  it("does not go by the layout of a node that is cut off", async () => {
    const done = [1, 2, 3].reduce((layout) => advanceMoves(layout, () => true) ?? layout, MOVING);
    const endpoint = await nodeThatGoesThrough([FOUR, FOUR, done], (looks) =>
      looks < 2 ? [] : ["n2", "n3"],
    );
    expect(await waitedAt(endpoint)).toMatchObject({ version: done.version });
  });

  it("passes over a layout that is older than one that it has seen", async () => {
    const done = [1, 2, 3].reduce((layout) => advanceMoves(layout, () => true) ?? layout, MOVING);
    expect(await waited(MOVING, FOUR, done)).toMatchObject({ version: done.version });
  });

  it("says so if it gets nothing but older layouts", async () => {
    await expect(waited(MOVING, FOUR)).rejects.toThrow(
      `has layout ${FOUR.version}, and the cluster has had ${MOVING.version}`,
    );
  });

  it("gives up on a node that stays cut off", async () => {
    // The clock leaps at each reading, so the time is up at the first look.
    let nowMs = 0;
    const endpoint = await nodeThatGoesThrough([FOUR]);
    vi.spyOn(performance, "now").mockImplementation(() => (nowMs += 60_000));
    await expect(waitedAt(endpoint)).rejects.toMatchObject({
      exitCode: 4,
      message: expect.stringContaining("hears only 1 of 4 members"),
    });
  });

  it("goes by one member of two, since the other one cannot begin a move alone", async () => {
    expect(await waited(TWO)).toMatchObject({ version: TWO.version });
  });

  it("fails if somebody ends the change", async () => {
    await expect(waited(MOVING, abortChange(MOVING))).rejects.toMatchObject({
      exitCode: 1,
      message: expect.stringMatching(/not complete: n4 has capacity 1, not 0$/),
    });
  });

  describe("for a change that only moves partitions", () => {
    const next = (layout: Layout): Layout => advanceMoves(layout, () => true) ?? layout;
    // An earlier abort has left n4 with data, and with capacity 0.
    const copying = applyChange(stageChange({ ...FOUR, members: MOVING.members }, {}));
    const [both, leaving] = [next(copying), next(next(copying))];

    it.each([
      ["while they are copied", [copying, abortChange(copying)]],
      ["while both sets of replicas count", [both, next(abortChange(both))]],
      ["and the handover waits for a node that is away", [both, abortChange(both), FOUR]],
    ])("fails if it is aborted %s", async (_when, layouts) => {
      await expect(waited(...layouts)).rejects.toMatchObject({
        exitCode: 1,
        message: expect.stringContaining("n4 has 6 partitions, not 0"),
      });
    });

    it("fails if it is aborted, although each node was to keep its number of partitions", async () => {
      const [one = []] = FOUR.replicaSets;
      const other = FOUR.replicaSets.findIndex((set) => set.some((number) => !one.includes(number)));
      const moves = [
        { partition: 0, step: "copy", since: 2, replicas: FOUR.replicaSets[other] ?? [] },
        { partition: other, step: "copy", since: 2, replicas: one },
      ] as const;
      const swapping = { ...FOUR, version: 2, moves };
      await expect(waited(swapping, abortChange(swapping))).rejects.toMatchObject({
        exitCode: 1,
        message: expect.stringContaining("2 partitions did not move"),
      });
      expect(await waited(swapping, next(next(next(swapping))))).toMatchObject({ moves: [] });
    });

    it.each([
      ["it goes through all steps", [copying, both, leaving, next(leaving)]],
      ["an abort comes too late to undo anything", [leaving, next(abortChange(leaving))]],
      ["the next change is planned", [stageChange(both, { leaving: ["n1"] }), next(leaving)]],
      ["it was aborted before the command began", [abortChange(both), next(abortChange(both))]],
    ])("succeeds if %s", async (_what, layouts) => {
      expect(await waited(...layouts)).toMatchObject({ moves: [] });
    });
  });

  it("fails after an abort whose handover waits for a node that is away", async () => {
    const leaving = applyChange(stageChange(FOUR, { leaving: ["n4"] }));
    const takenOver = [1, 2].reduce((layout) => advanceMoves(layout, () => true) ?? layout, leaving);
    await expect(waited(takenOver, takenOver, abortChange(takenOver))).rejects.toMatchObject({
      message: expect.stringMatching(/not complete: n4 is still a member$/),
    });
  });
});

it("a revert during a move names the command that ends the move", async () => {
  const abort = expect.stringContaining("atoll admin layout abort");
  await expect(run(MOVING, "revert")).rejects.toMatchObject({ exitCode: 1, text: abort });
  const { layout, stderr } = await run(stageChange(MOVING, { replicasPerRegion: 2 }), "revert");
  expect([layout.staged, stderr]).toEqual([undefined, abort]);
  await expect(run(FOUR, "revert")).rejects.toMatchObject({ text: expect.not.stringContaining("abort") });
  expect(await run(stageChange(FOUR, { replicasPerRegion: 2 }), "revert")).toMatchObject({ stderr: "" });
});

/** Resolves with what --json tells of the failure of a command, or with undefined. */
async function failureAt(endpoint: string, line: string): Promise<unknown> {
  for (const to of [process.stdout, process.stderr]) vi.spyOn(to, "write").mockReturnValue(true);
  onTestFinished(() => void vi.restoreAllMocks());
  return await layoutCommand()
    .parseAsync([...line.split(" "), "--endpoint", endpoint], { from: "user" })
    .then(
      () => undefined,
      ({ document }) => document.error,
    );
}

it.each([
  ["remove n3", "the plan is changed"],
  ["apply --no-wait", "the move has begun"],
  ["apply", "the move goes on"],
])("layout %s does not deny its change if the node stops just after it", async (line, words) => {
  const kept = { layout: stageChange(FOUR, { leaving: ["n4"] }) };
  const failure = await failureAt(await nodeThatApplies(kept, { stops: true }), line);
  expect(kept.layout.version).toBeGreaterThan(2);
  expect(failure).toMatchObject({ maybeApplied: true, message: expect.stringContaining(words) });
});

it("an aborted change is no success, also if it was to change no capacity", async () => {
  // An earlier abort has left n4 with data, and with capacity 0.
  const left = FOUR.members.map((each) => (each.nodeId === "n4" ? { ...each, capacity: 0 } : each));
  const staged = stageChange({ ...FOUR, members: left, version: 3 }, { capacities: new Map([["n4", 0]]) });
  const endpoint = await nodeThatGoesThrough([staged, applyChange(staged), abortChange(applyChange(staged))]);
  expect(await failureAt(endpoint, "apply")).toMatchObject({
    message: expect.stringContaining("n4 has 6 partitions, not 0"),
  });
});

describe("a node that hears fewer than half of the members", () => {
  it.each(["abort", "revert", "apply", "replicas 2"])(
    "is not taken at its word if it refuses %s",
    async (line) => {
      const refusalAt = async (layout: Layout) =>
        await layoutCommand()
          .parseAsync([...line.split(" "), "--endpoint", await nodeThatHasHeard(layout, new Map())], {
            from: "user",
          })
          .catch((error: unknown) => error);
      expect(await refusalAt(FOUR)).toMatchObject({
        exitCode: 1,
        text: expect.stringMatching(/:\d+: the node was asked.*hears only 1 of 4 members.*--endpoint/s),
      });
      expect(await refusalAt(TWO)).toMatchObject({
        exitCode: 1,
        text: expect.not.stringContaining("hears only"),
      });
    },
  );

  it("is not taken at its word that nothing moves", async () => {
    expect((await run(FOUR, "plan")).stderr).toMatch(/^warning: .* hears only 1 of 4 members/);
    expect((await run(TWO, "plan")).stderr).toBe("");
  });
});

import { describe, expect, it, onTestFinished, vi } from "vitest";
import { checkNoOtherChange, moveData } from "../../../cluster/move-data.js";
import { clusterFailure } from "../../../src/cli/cluster/cluster-failure.js";
import { applyChange, createLayout, stageChange } from "../../../src/topology/index.js";
import { members } from "../topology/clusters.js";
import {
  nodeOfEndedChange,
  nodeThatApplies,
  nodeThatAppliesNothing,
  nodeThatCopies,
  nodeThatFallsSilent,
} from "./ended-change.js";

it.each([{ capacities: { n2: 1 } }, { leaving: ["n1"] }])(
  "a change that somebody ends is not taken for done: %o",
  async (edit) => {
    await expect(moveData(await nodeOfEndedChange(false), [], edit)).rejects.toMatchObject({
      code: "FAILED",
      maybeApplied: true,
      message: expect.stringContaining("somebody ended the change"),
    });
  },
);

it("a plan that is refused is taken back, and the next change does not carry it out", async () => {
  const asked: unknown[] = [];
  const node = await nodeThatAppliesNothing(asked);
  await expect(moveData(node, [], { leaving: ["n1"] })).rejects.toMatchObject({ code: "FAILED" });
  expect(asked).toEqual(["LAYOUT_ACTION_PLAN", "LAYOUT_ACTION_APPLY", "LAYOUT_ACTION_REVERT"]);
});

it("a move whose node stops answering is not said to have changed nothing", async () => {
  await expect(moveData(await nodeThatFallsSilent("n2"), [], { leaving: ["n1"] })).rejects.toThrow(
    "the data has begun to move",
  );
});

describe("a move that finishes no step for minutes", () => {
  /** More than two minutes pass between two looks, and the fourth one after the plan finds the move done. */
  async function move(rowsReceived: () => number, partitionsCatchingUp = 1): Promise<void> {
    const now = performance.now.bind(performance);
    let aheadMs = 0;
    const clock = vi.spyOn(performance, "now").mockImplementation(() => now() + aheadMs);
    onTestFinished(() => clock.mockRestore());
    const pass = (): void => {
      aheadMs += 130_000;
    };
    const node = await nodeThatCopies(5, pass, () => ({
      partitionsCatchingUp,
      catchUp: { rowsReceived: rowsReceived() },
    }));
    await moveData(node, [node], { capacities: { n2: 1 } });
  }
  const GIVEN_UP = { code: "FAILED", message: expect.stringContaining("1 partitions do not move any more") };

  it("is waited for while rows arrive", async () => {
    let rows = 0;
    await expect(move(() => ++rows)).resolves.toBeUndefined();
  });

  it("is given up once none arrive any more", () => expect(move(() => 7)).rejects.toMatchObject(GIVEN_UP));

  it("is given up if rows arrive only at replicas that serve", async () => {
    let rows = 0;
    await expect(move(() => ++rows, 0)).rejects.toMatchObject(GIVEN_UP);
  });
});

const FOUR = createLayout({
  clusterId: "test",
  partitionCount: 8,
  replicasPerRegion: 3,
  members: members(4),
});

it("a change whose answer is lost is not denied", async () => {
  const kept = { layout: FOUR };
  const node = await nodeThatApplies(kept, { losesAnswer: true });
  const failure = await moveData(node, [], { leaving: ["n4"] }).catch(clusterFailure);
  expect(kept.layout.members).toHaveLength(3);
  expect(failure?.document).toMatchObject({
    error: { maybeApplied: true, message: expect.not.stringContaining("did not change") },
  });
});

const THEIRS = { replicasPerRegion: 1 };

it.each([
  ["before", stageChange(FOUR, THEIRS), {}],
  ["between the look and the plan", FOUR, { ahead: THEIRS }],
  ["meanwhile", FOUR, { meanwhile: THEIRS }],
])(
  "what another operator has planned %s is neither applied nor forgotten",
  async (_when, layout, mishaps) => {
    const kept = { layout };
    await moveData(await nodeThatApplies(kept, mishaps), [], { leaving: ["n4"] }).catch(() => {});
    expect([kept.layout.replicasPerRegion, kept.layout.staged?.replicasPerRegion]).toEqual([3, 1]);
  },
);

it("says that its change has become part of the plan of another operator", async () => {
  const node = await nodeThatApplies({ layout: FOUR }, { ahead: { leaving: ["n3"] } });
  await expect(moveData(node, [], { leaving: ["n4"] })).rejects.toMatchObject({
    maybeApplied: true,
    message: expect.stringContaining("the plan now has both"),
  });
});

it("goes on if a layout that came before its plan adds nothing to it", async () => {
  const kept = { layout: FOUR };
  await moveData(await nodeThatApplies(kept, { ahead: { leaving: ["n4"] } }), [], { leaving: ["n4"] });
  expect(kept.layout.members).toHaveLength(3);
});

it("goes on with the plan that the same command has left behind", async () => {
  const kept = { layout: stageChange(FOUR, { leaving: ["n4"] }) };
  await moveData(await nodeThatApplies(kept), [], { leaving: ["n4"] });
  expect(kept.layout.members).toHaveLength(3);
});

it("a node that does not tell its layout is a reason to start no other", async () => {
  const kept = { layout: FOUR };
  const node = await nodeThatApplies(kept, { stops: true });
  kept.layout = { ...FOUR };
  await expect(checkNoOtherChange(node)).rejects.toMatchObject({
    code: "FAILED",
    maybeApplied: false,
    message: expect.stringContaining("no node was started"),
  });
});

it("plans nothing while partitions move", async () => {
  const kept = { layout: applyChange(stageChange(FOUR, { leaving: ["n3"] })) };
  const { version } = kept.layout;
  await expect(moveData(await nodeThatApplies(kept), [], { leaving: ["n4"] })).rejects.toThrow(
    "still moving",
  );
  expect(kept.layout.version).toBe(version);
});

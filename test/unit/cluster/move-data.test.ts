import { describe, expect, it, onTestFinished, vi } from "vitest";
import { moveData } from "../../../cluster/move-data.js";
import {
  nodeOfEndedChange,
  nodeThatAppliesNothing,
  nodeThatCopies,
  nodeThatFallsSilent,
} from "./ended-change.js";

it.each([{ capacities: { n2: 1 } }, { leaving: ["n1"] }])(
  "a change that somebody ends is not taken for done: %o",
  async (edit) => {
    await expect(moveData(await nodeOfEndedChange(), [], edit)).rejects.toMatchObject({
      code: "FAILED",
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

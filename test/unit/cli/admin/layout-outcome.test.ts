import { expect, it } from "vitest";
import { differencesFrom, sharesAfterMoves } from "../../../../src/cli/admin/layout-outcome.js";

type Report = Parameters<typeof sharesAfterMoves>[0];

it.each([
  ["tells who takes part in a move", { from: ["n1"], to: ["n2"] }, [["n1", 2]]],
  ["is of an earlier version, and does not", { from: [], to: [] }, []],
])("the shares after the moves, at a node that %s", (_what, move, shares) => {
  const report = { members: [{ nodeId: "n1", partitions: 3 }], moves: [move] } as unknown as Report;
  expect([...sharesAfterMoves(report)]).toEqual(shares);
});

it("a change is complete without a member that was to hold nothing, and not without one that was to hold data", () => {
  const members = [0, 1].map((capacity) => ({ nodeId: `n${capacity}`, capacity, isLeaving: false }));
  const report = { members: [], replicasPerRegion: 3 } as unknown as Report;
  expect(differencesFrom({ members, replicasPerRegion: 3 }, report)).toEqual(["n1 is no member any more"]);
});

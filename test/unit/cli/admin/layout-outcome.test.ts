import { expect, it } from "vitest";
import { sharesAfterMoves } from "../../../../src/cli/admin/layout-outcome.js";

type Report = Parameters<typeof sharesAfterMoves>[0];

it.each([
  ["tells who takes part in a move", { from: ["n1"], to: ["n2"] }, [["n1", 2]]],
  ["is of an earlier version, and does not", { from: [], to: [] }, []],
])("the shares after the moves, at a node that %s", (_what, move, shares) => {
  const report = { members: [{ nodeId: "n1", partitions: 3 }], moves: [move] } as unknown as Report;
  expect([...sharesAfterMoves(report)]).toEqual(shares);
});

import { expect, it } from "vitest";
import { Statements } from "../../../../src/replication/stability/statements.js";
import { SurvivingWrites } from "../../../../src/replication/stability/surviving-writes.js";
import { Views } from "../../../../src/replication/stability/views.js";
import { removeMember } from "../../../../src/topology/index.js";
import { ScriptedNode } from "../scripted-node.js";

it.each([
  { which: "the partitions that it shared with the removed member", skipped: 0, partitions: [0] },
  {
    which: "all its partitions if it has missed a layout before the removal",
    skipped: 1,
    partitions: [0, 1],
  },
])("a node compares $which", ({ partitions, skipped }) => {
  const node = new ScriptedNode([
    [1, 2, 4],
    [1, 2, 3],
  ]);
  const { environment, layout } = node;
  const surviving = new SurvivingWrites(
    environment,
    new Statements(),
    new Views({ version: layout.version, hash: "" }, 1, new Map()),
  );
  const lost = environment.view.memberByNumber(4)?.nodeId ?? "";
  node.goBy(removeMember({ ...layout, version: layout.version + skipped }, lost));
  expect(surviving.layoutChanged()).toEqual(partitions);
});

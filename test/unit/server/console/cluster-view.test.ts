import { expect, it } from "vitest";
import { clusterView } from "../../../../src/server/console/cluster-view.js";
import { ScriptedNode } from "../../replication/scripted-node.js";

it("names the nodes that a verdict of SAFE has not checked", () => {
  const { layout } = ScriptedNode.among({ eu: 2 });
  const members = layout.members.map(({ nodeId, region }, at) => ({
    nodeId,
    region,
    isAlive: at === 0,
    report: undefined,
  }));
  const { text } = clusterView({ risks: [], regions: [], members, layoutVersion: layout.version }, layout);
  expect(text).toContain(`not checked, because of an earlier version: ${members[0]?.nodeId}</p>`);
});

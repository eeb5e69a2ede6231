import { expect, it } from "vitest";
import { splitAmong } from "../../../../src/cli/admin/status-command.js";
import type { NodeStatus } from "../../../../src/client/index.js";

function node(nodeId: string, peers: readonly string[], told: Partial<NodeStatus> = {}): NodeStatus {
  const listed = peers.map((peer) => ({ nodeId: peer }));
  return { clusterId: "c", layoutVersion: 2, state: "ready", nodeId, peers: listed, ...told } as NodeStatus;
}

it("names two nodes that have given each other up", () => {
  const nodes = [node("eu-1", ["eu-2"]), node("eu-2", ["eu-1"]), node("us-1", [])];
  expect(splitAmong(nodes)).toMatch(/^eu-1 and us-1 have the same cluster id/);
});

it.each([
  ["one that has just joined", node("us-1", ["eu-1"])],
  ["one of another cluster", node("us-1", [], { clusterId: "other" })],
  ["one that is starting", node("us-1", [], { state: "recovering" })],
  ["the same one by another address", node("eu-1", [])],
])("takes %s for no other side", (_what, other) => {
  expect(splitAmong([node("eu-1", []), other])).toBeUndefined();
});

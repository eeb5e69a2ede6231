/** Clients avoid only the calls that the manual excepts. */
import { expect, it } from "vitest";
import { OutdatedQuorums } from "../../../../src/simulator/cluster/outdated-quorums.js";
import type { Layout } from "../../../../src/topology/index.js";
import { layoutOf } from "../ledgers/layouts.js";

const NODES = ["a", "b", "c", "d"];
const managed = (version: number, set: number[]): Layout => ({
  ...layoutOf(version, NODES),
  isManaged: true,
  replicaSets: [set],
});

it.each<[string, Layout, Layout, string[]]>([
  ["one of two has missed a move", managed(2, [1, 2]), managed(6, [1, 2, 3]), ["read"]],
  ["it has the first layout", { ...layoutOf(1, NODES), replicaSets: [[1, 2]] }, managed(6, [1, 2, 3]), []],
  ["one of three has missed it", managed(2, [1, 2, 3]), managed(6, [1, 2, 4]), ["read", "write"]],
  ["nothing has moved", managed(2, [1, 2]), managed(6, [1, 2]), ["read", "write"]],
  ["the lost disk was of another set", managed(2, [2, 3]), managed(6, [1, 2, 3]), ["read", "write"]],
])("the calls at an outdated node if %s", (_, outdated, latest, allowed) => {
  const quorums = new OutdatedQuorums();
  quorums.diskLost(1, new Map([[2, outdated]]), latest);
  expect((["read", "write"] as const).filter((call) => quorums.allows(call, outdated))).toEqual(allowed);
  expect(quorums.allows("write", latest)).toBe(true);
});

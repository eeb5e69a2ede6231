import { credentials } from "@grpc/grpc-js";
import { describe, expect, it, onTestFinished } from "vitest";
import type { Balancing } from "../../../../src/client/options/settings.js";
import { balancingPolicy } from "../../../../src/client/routing/balancing.js";
import { candidates, NONE_PASSED } from "../../../../src/client/routing/candidates.js";
import { NodeHandle } from "../../../../src/client/routing/node-handle.js";

const CHANNEL = { security: credentials.createInsecure(), pipelineTo: undefined };

/** In which order nodes are tried; those with a star catch up. */
function orderOf(names: readonly string[], balancing: Balancing): string[] {
  const replicas = names.map((name) => {
    const node = new NodeHandle(name, "eu", "127.0.0.1:1", CHANNEL);
    node.isCatchingUp = name.endsWith("*");
    return node;
  });
  const policy = balancingPolicy(balancing, () => 0.5);
  const route = { home: { region: "eu", replicas, others: [] }, away: [] };
  const listed = candidates(route, {
    policy,
    isOut: () => false,
    isLacking: () => false,
    passed: NONE_PASSED,
  });
  return [...listed].map(({ nodeId }) => nodeId);
}

describe("replicas that catch up", () => {
  it("come after the others, wherever the policy has them", () => {
    expect(orderOf(["a*", "b", "c"], "layout")).toEqual(["b", "c", "a*"]);
    expect(orderOf(["a", "b*", "c"], "layout")).toEqual(["a", "c", "b*"]);
  });

  it("come before a node of weight 0, which is used only when no other is left", () => {
    const balancing = { policy: "weighted", weights: { retired: 0 } } as const;
    expect(orderOf(["a*", "retired"], balancing)).toEqual(["a*", "retired"]);
    expect(orderOf(["retired", "a*", "b"], balancing)).toEqual(["b", "a*", "retired"]);
  });
});

it("passes over the other cores of a host in a request that one of them has failed, and not in the next", () => {
  const handle = (name: string) => new NodeHandle(name, name.slice(0, 2), "127.0.0.1:1", CHANNEL);
  const [replica, second] = [handle("eu-1-core-1"), handle("eu-1-core-2")];
  for (const node of [replica, second]) onTestFinished(() => node.close());
  const route = {
    home: { region: "eu", replicas: [replica], others: [second, handle("eu-1-core-3"), handle("eu-2")] },
    away: [{ region: "us", replicas: [handle("us-1")], others: [] }],
  };
  const rules = {
    policy: balancingPolicy("layout", () => 0.5),
    isOut: () => false,
    isLacking: () => false,
    passed: NONE_PASSED,
  };
  const order = (): string[] =>
    Array.from(candidates(route, rules), (node) => {
      if (node === replica || node === second) node.failed("failure", performance.now());
      return node.nodeId;
    });
  expect(order()).toEqual(["eu-1-core-1", "eu-1-core-2", "eu-2", "us-1", "eu-1-core-3"]);
  expect(order()).toEqual(["eu-1-core-3", "eu-2", "us-1", "eu-1-core-1", "eu-1-core-2"]);
});

import { credentials } from "@grpc/grpc-js";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import type { Balancing } from "../../../../src/client/options/settings.js";
import { balancingPolicy } from "../../../../src/client/routing/balancing.js";
import { candidates, NONE_PASSED } from "../../../../src/client/routing/candidates.js";
import { NodeHandle } from "../../../../src/client/routing/node-handle.js";

const CHANNEL = { security: credentials.createInsecure(), pipelineTo: undefined };

/** In which order nodes are tried; those with a star catch up, and those with an exclamation mark have stalled. */
function orderOf(names: readonly string[], balancing: Balancing): string[] {
  const replicas = names.map((name) => {
    const node = new NodeHandle(name, "eu", "127.0.0.1:1", CHANNEL);
    node.isCatchingUp = name.endsWith("*");
    vi.spyOn(node, "isStalled", "get").mockReturnValue(name.endsWith("!"));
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

it("asks a node of weight 0 before one that has stalled, whatever the weight of that is", () => {
  const balancing = { policy: "weighted", weights: { spare: 0, "b!": 0 } } as const;
  expect(orderOf(["a!", "spare"], balancing)).toEqual(["spare", "a!"]);
  expect(orderOf(["b!", "spare"], balancing)).toEqual(["spare", "b!"]);
});

it("passes over the other cores of a host in a request that one of them has failed, and not in the next", () => {
  const handle = (name: string) => new NodeHandle(name, name.slice(0, 2), "127.0.0.1:1", CHANNEL);
  const replica = handle("eu-1-core-1");
  onTestFinished(() => replica.close());
  replica.failed("failure", performance.now());
  const route = {
    home: { region: "eu", replicas: [replica], others: [handle("eu-1-core-2"), handle("eu-2")] },
    away: [{ region: "us", replicas: [handle("us-1")], others: [] }],
  };
  const rules = { policy: balancingPolicy("layout", () => 0.5), isOut: () => false, isLacking: () => false };
  const order = (failed: readonly string[]): string[] =>
    Array.from(candidates(route, { ...rules, passed: { ...NONE_PASSED, failed } }), ({ nodeId }) => nodeId);
  expect(order([replica.nodeId])).toEqual(["eu-2", "us-1", "eu-1-core-1", "eu-1-core-2"]);
  expect(order([])).toEqual(["eu-1-core-2", "eu-2", "us-1", "eu-1-core-1"]);
});

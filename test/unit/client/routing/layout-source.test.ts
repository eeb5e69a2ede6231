import { credentials } from "@grpc/grpc-js";
import { expect, it, onTestFinished } from "vitest";
import { LayoutSource } from "../../../../src/client/routing/layout-source.js";
import { NodeHandle } from "../../../../src/client/routing/node-handle.js";
import { RETRY_BUDGET_LIMITS, RetryBudget } from "../../../../src/client/routing/retry-budget.js";
import { FakeCluster } from "../fake-cluster.js";

it("tells that a node has refused the sign-in, although the endpoint that is asked next is away", async () => {
  const cluster = await FakeCluster.start({ eu: 2 });
  const [away, alive] = [cluster.node("eu-1"), cluster.node("eu-2")];
  away.behaviour = { does: "refuse", code: "UNAVAILABLE", reason: "NOT_READY" };
  alive.behaviour = { does: "refuse", code: "UNAUTHENTICATED", reason: "NOT_SIGNED_IN" };
  const terms = { security: credentials.createInsecure(), pipelineTo: undefined };
  const node = new NodeHandle(alive.nodeId, alive.region, alive.address, terms);
  onTestFinished(() => node.close());
  const budget = new RetryBudget(RETRY_BUDGET_LIMITS, 0);
  const source = new LayoutSource([away.address], terms, budget, new AbortController().signal);
  await expect(source.newerLayout([node], { clusterId: "test", version: 1n })).rejects.toMatchObject({
    reason: "NOT_SIGNED_IN",
  });
});

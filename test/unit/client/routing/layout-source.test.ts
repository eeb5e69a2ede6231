import { once } from "node:events";
import { credentials } from "@grpc/grpc-js";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { channelSecurity } from "../../../../src/client/channels/channel.js";
import { fetchFirstLayout, LayoutSource } from "../../../../src/client/routing/layout-source.js";
import { NodeHandle } from "../../../../src/client/routing/node-handle.js";
import { RETRY_BUDGET_LIMITS, RetryBudget } from "../../../../src/client/routing/retry-budget.js";
import { balancer } from "../../balancer.js";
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

it("waits longer for a layout of many partitions, and fetches it from one node", async () => {
  const cluster = await FakeCluster.start({ eu: 2 });
  const terms = { security: credentials.createInsecure(), pipelineTo: undefined };
  const nodes = [cluster.node("eu-1"), cluster.node("eu-2")].map((node) => {
    node.behaviour = { does: "answer", afterMs: 600 };
    const handle = new NodeHandle(node.nodeId, node.region, node.address, terms);
    onTestFinished(() => handle.close());
    return handle;
  });
  const budget = new RetryBudget(RETRY_BUDGET_LIMITS, 0);
  const source = new LayoutSource([], terms, budget, new AbortController().signal, 65_536);
  const known = { clusterId: cluster.clusterId, version: 0n };
  expect(await source.newerLayout(nodes, known)).toBeDefined();
  expect([nodes[0]?.isAvoided, cluster.node("eu-2").received]).toEqual([false, []]);
});

it("gets the layout from another host if the first one is away with more cores than there are attempts", async () => {
  const cluster = await FakeCluster.start({ eu: 2 });
  const [away, alive] = [cluster.node("eu-1"), cluster.node("eu-2")];
  away.behaviour = { does: "refuse", code: "UNAVAILABLE", reason: "NOT_READY" };
  const terms = { security: credentials.createInsecure(), pipelineTo: undefined };
  const nodes = [away, alive].flatMap(({ address, nodeId }) =>
    Array.from({ length: 16 }, (_, at) => new NodeHandle(`${nodeId}-core-${at + 1}`, "eu", address, terms)),
  );
  for (const node of nodes) onTestFinished(() => node.close());
  const budget = new RetryBudget(RETRY_BUDGET_LIMITS, 0);
  const source = new LayoutSource([away.address], terms, budget, new AbortController().signal);
  expect(await source.newerLayout(nodes, { clusterId: cluster.clusterId, version: 0n })).toBeDefined();
  expect(await source.layoutInTurn(nodes, cluster.clusterId)).toBeDefined();
});

describe("endpoints that share a host", () => {
  /** The result has the region that answers, after the client has waited for each of the silent nodes. */
  async function regionAfter(silentCount: number, hostOfUs: string): Promise<string> {
    const cluster = await FakeCluster.start({ eu: silentCount + 1, us: 1 });
    const silent = Array.from({ length: silentCount }, (_, at) => cluster.node(`eu-${at + 2}`));
    for (const node of silent) node.behaviour = { does: "keep-silent" };
    const endpoints = [...silent, cluster.node("eu-1")].map(({ address }) => address);
    endpoints.push(cluster.node("us-1").address.replace("127.0.0.1", hostOfUs));
    vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout", "performance"] });
    onTestFinished(() => void vi.useRealTimers());
    const terms = { security: channelSecurity(undefined) };
    const fetched = fetchFirstLayout(endpoints, terms, false, 60_000, undefined);
    for (const _ of silent) {
      vi.advanceTimersByTime(250);
      await new Promise(setImmediate);
    }
    return (await fetched).region;
  }

  it("make way for another host once two of them are silent", async () => {
    expect(await regionAfter(2, "localhost")).toBe("us");
  });

  it("keep their order if one is silent, because it decides the region of the client", async () => {
    expect(await regionAfter(1, "localhost")).toBe("eu");
  });

  it("are all asked if there is no other host", async () => {
    expect(await regionAfter(2, "127.0.0.1")).toBe("eu");
  });
});

describe("an endpoint that is a balancer", () => {
  /** Timers run only when the test says so. */
  function fetchFrom(address: string): ReturnType<typeof fetchFirstLayout> {
    vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout"] });
    onTestFinished(() => void vi.useRealTimers());
    return fetchFirstLayout([address], { security: channelSecurity(undefined) }, false, 60_000, undefined);
  }

  it("is dialled again beside a connection that hangs", async () => {
    const cluster = await FakeCluster.start({ eu: 1 });
    const { address, server } = await balancer("hangs", cluster.node("eu-1").address);
    const fetched = fetchFrom(address);
    await once(server, "connection");
    await vi.advanceTimersByTimeAsync(1_000);
    expect((await fetched).region).toBe("eu");
  });

  it("is dialled again if its node is not ready, and a refused sign-in there ends the wait", async () => {
    const cluster = await FakeCluster.start({ eu: 2 });
    const [starting, refusing] = [cluster.node("eu-1"), cluster.node("eu-2")];
    starting.behaviour = { does: "refuse", code: "UNAVAILABLE", reason: "NOT_READY" };
    refusing.behaviour = { does: "refuse", code: "UNAUTHENTICATED", reason: "NOT_SIGNED_IN" };
    const { address } = await balancer(starting.address, refusing.address);
    const failed = vi.spyOn(NodeHandle.prototype, "failed");
    onTestFinished(() => failed.mockRestore());
    const hasFailed = new Promise((resolve) => failed.mockImplementation(resolve));
    const outcome = fetchFrom(address).catch((error: unknown) => error);
    await hasFailed;
    vi.advanceTimersByTime(1_000);
    expect(await outcome).toMatchObject({ reason: "NOT_SIGNED_IN" });
  });
});

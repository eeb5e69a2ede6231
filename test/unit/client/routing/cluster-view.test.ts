import { credentials } from "@grpc/grpc-js";
import { expect, it, onTestFinished, vi } from "vitest";
import { AtollError } from "../../../../src/client/index.js";
import { ClusterView } from "../../../../src/client/routing/cluster-view.js";
import { LayoutSource } from "../../../../src/client/routing/layout-source.js";
import { RETRY_BUDGET_LIMITS, RetryBudget } from "../../../../src/client/routing/retry-budget.js";
import type { kv } from "../../../../src/wire/index.js";
import { areCollected } from "../../runtime/collected.js";
import { FakeCluster } from "../fake-cluster.js";
import { onVirtualTime } from "../virtual-time.js";

/** A layout of two members. Each later version replaces the older one of them. Nothing connects to their addresses. */
function layoutOf(version: number): kv.Layout__Output {
  const numbers = [version, version + 1];
  return {
    clusterId: "aging",
    version: String(version),
    partitionCount: 1,
    members: numbers.map((number) => ({
      number,
      nodeId: `eu-${number}`,
      region: "eu",
      zone: "a",
      host: `eu-${number}`,
      peerAddress: "",
      adminAddress: "",
      clientAddress: `127.0.0.1:${number}`,
    })),
    replicaSets: [{ members: numbers }],
  };
}

it("a client keeps nothing of the nodes that were replaced one after the other", async () => {
  const terms = { security: credentials.createInsecure(), pipelineTo: undefined };
  const view = new ClusterView(layoutOf(1), "eu", [], terms, new RetryBudget(RETRY_BUDGET_LIMITS, 0));
  const source = vi.spyOn(LayoutSource.prototype, "newerLayout");
  onTestFinished(() => {
    source.mockRestore();
    return view.close();
  });
  const replaced: WeakRef<object>[] = [];
  for (const version of [1, 2, 3]) {
    replaced.push(new WeakRef(view.nodeOf(`eu-${version}`) ?? view));
    source.mockResolvedValue(layoutOf(version + 1));
    await vi.waitFor(
      () => {
        view.refresh();
        expect(view.layoutVersion).toBe(BigInt(version + 1));
      },
      { timeout: 20_000 },
    );
  }
  // The spy remembers the nodes that it was called with.
  source.mockClear();
  expect(await areCollected(replaced)).toEqual([true, true, true]);
});

it("an idle client whose password is refused stops signing in while a node is away", async () => {
  await onVirtualTime(async () => {
    const cluster = await FakeCluster.start({ eu: 2 });
    const db = await cluster.connect();
    const [away, alive] = [cluster.node("eu-1"), cluster.node("eu-2")];
    away.behaviour = { does: "refuse", code: "UNAVAILABLE", reason: "NOT_READY" };
    await db.register("r").get(cluster.keyAt("eu-1", "r"));
    alive.behaviour = { does: "refuse", code: "UNAUTHENTICATED", reason: "NOT_SIGNED_IN" };
    cluster.forgetReceived();
    while (away.healthChecks < 4) await new Promise((over) => setTimeout(over, 10));
    expect(alive.requests("getLayout")).toHaveLength(1);
  });
});

it("a client learns of a new node while its watch works through replies from before that node joined", async () => {
  vi.useFakeTimers({ toFake: ["setInterval", "clearInterval"] });
  const asks = vi.spyOn(LayoutSource.prototype, "newerLayout");
  onTestFinished(() => {
    asks.mockRestore();
    vi.useRealTimers();
  });
  const cluster = await FakeCluster.start({ eu: 2 });
  cluster.outside.add("eu-2");
  const backlog = Array.from({ length: 10 }, (_, at) => ({
    changes: [{ key: Buffer.from(`k${at}`), isDeleted: true, dots: [{ actor: 7, counter: at + 1 }] }],
  }));
  cluster.node("eu-1").watches = [{ replies: [{ resumeToken: Buffer.from("start") }, ...backlog] }];
  const db = await cluster.connect({ endpoints: [cluster.node("eu-1").address] });
  await using watch = db.register("b").watch();
  await watch.ready();
  cluster.outside.clear();
  cluster.version += 1;
  for (const _ of backlog) {
    await watch.next();
    vi.advanceTimersByTime(1_000);
  }
  expect(await asks.mock.results[0]?.value).toMatchObject({
    members: [{ nodeId: "eu-1" }, { nodeId: "eu-2" }],
  });
});

it("a client learns of a new node from one that is leaving, if no other one is left to ask", async () => {
  const cluster = await FakeCluster.start({ eu: 3 });
  const [gone, leaving] = [cluster.node("eu-1"), cluster.node("eu-2")];
  cluster.outside.add("eu-3");
  const bucket = (await cluster.connect({ endpoints: [gone.address] })).register("b");
  gone.kill();
  leaving.behaviour = { does: "refuse", code: "UNAVAILABLE", reason: "DRAINING" };
  await expect(bucket.get("k")).rejects.toMatchObject({ code: "UNAVAILABLE" });
  cluster.outside.clear();
  cluster.outside.add("eu-1").add("eu-2");
  cluster.version += 1;
  leaving.alwaysTellsLayout = true;
  await vi.waitFor(() => bucket.get("k"), { timeout: 10_000 });
  expect(cluster.node("eu-3").requests("get")).toHaveLength(1);
});

const NOT_SIGNED_IN = { does: "refuse", code: "UNAUTHENTICATED", reason: "NOT_SIGNED_IN" } as const;

it.each([NOT_SIGNED_IN, { does: "refuse", code: "UNIMPLEMENTED" } as const])(
  "a member that has moved is found although a stranger answers at its former address with $code",
  async (stranger) => {
    const [former, moved] = [await FakeCluster.start({ eu: 2 }), await FakeCluster.start({ eu: 2 })];
    const bucket = (await former.connect()).register("b");
    vi.spyOn(former, "layout").mockReturnValue(moved.layout());
    former.node("eu-1").behaviour = stranger;
    await vi.waitFor(() => bucket.get(former.keyAt("eu-1", "b")), { timeout: 4_000, interval: 10 });
    await bucket.get(former.keyAt("eu-2", "b"));
    expect(moved.receivers("get")).toEqual(["eu-1"]);
  },
);

it("a stranger that slows the sign-ins down still starts a search, and a member under load does not", async () => {
  const cluster = await FakeCluster.start({ eu: 1 });
  const bucket = (await cluster.connect()).register("b");
  const searches = vi.spyOn(ClusterView.prototype, "search");
  onTestFinished(() => searches.mockRestore());
  const overloaded = { does: "refuse", code: "RESOURCE_EXHAUSTED", reason: "OVERLOADED" } as const;
  const hasSearched: boolean[] = [];
  for (const behaviour of [overloaded, NOT_SIGNED_IN, overloaded]) {
    searches.mockClear();
    cluster.node("eu-1").behaviour = behaviour;
    await expect(bucket.get("k")).rejects.toMatchObject({ reason: behaviour.reason });
    hasSearched.push(searches.mock.calls.length > 0);
  }
  expect(hasSearched).toEqual([false, true, true]);
});

it("a client whose password is refused looks for a moved member once, until a call succeeds", async () => {
  const terms = { security: credentials.createInsecure(), pipelineTo: undefined };
  vi.useFakeTimers();
  const view = new ClusterView(layoutOf(1), "eu", [], terms, new RetryBudget(RETRY_BUDGET_LIMITS, 0));
  const refusal = new AtollError({ ...NOT_SIGNED_IN, message: "who is this?" });
  const looks = vi.spyOn(LayoutSource.prototype, "layoutInTurn").mockRejectedValue(refusal);
  onTestFinished(() => {
    looks.mockRestore();
    return view.close().finally(() => vi.useRealTimers());
  });
  const [node, other] = view.routeTo(0).home.replicas;
  if (node === undefined || other === undefined) throw new Error("the layout has two members");
  const search = async (afterMs: number): Promise<number> => {
    await vi.advanceTimersByTimeAsync(afterMs);
    view.search(node);
    return looks.mock.calls.length;
  };
  expect([await search(0), await search(3_000)]).toEqual([1, 1]);
  looks.mockResolvedValue(undefined);
  const header = { clusterId: "aging", nodeId: other.nodeId, region: "eu", layoutVersion: "1" };
  view.noticed({ ...header, catchingUp: false, sessionToken: Buffer.alloc(0) }, other);
  expect([await search(0), await search(1_000), await search(1_000)]).toEqual([2, 2, 3]);
});

it("a client whose token was refused asks and searches again once it has another one", async () => {
  let header = "Bearer stale";
  const terms = {
    security: credentials.createInsecure(),
    pipelineTo: undefined,
    authorization: () => header,
  };
  vi.useFakeTimers();
  const view = new ClusterView(layoutOf(1), "eu", [], terms, new RetryBudget(RETRY_BUDGET_LIMITS, 0));
  const refusal = new AtollError({ ...NOT_SIGNED_IN, message: "who is this?" });
  const asks = vi.spyOn(LayoutSource.prototype, "newerLayout").mockRejectedValue(refusal);
  const looks = vi.spyOn(LayoutSource.prototype, "layoutInTurn").mockRejectedValue(refusal);
  onTestFinished(() => {
    asks.mockRestore();
    looks.mockRestore();
    return view.close().finally(() => vi.useRealTimers());
  });
  const [node] = view.routeTo(0).home.replicas;
  if (node === undefined) throw new Error("the layout has two members");
  const counts = async (): Promise<number[]> => {
    await vi.advanceTimersByTimeAsync(21_000);
    view.search(node);
    return [asks.mock.calls.length, looks.mock.calls.length];
  };
  expect(await counts()).toEqual([1, 1]);
  expect(await counts()).toEqual([1, 1]);
  header = "Bearer renewed";
  expect(await counts()).toEqual([2, 2]);
  expect(await counts()).toEqual([2, 2]);
});

import { subscribe, unsubscribe } from "node:diagnostics_channel";
import { createServer, type Server, type Socket } from "node:net";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { AtollError, type ConnectOptions, connect, counter } from "../../../src/client/index.js";
import { FakeCluster } from "./fake-cluster.js";
import { onVirtualTime } from "./virtual-time.js";

/** An endpoint that accepts connections and never says a word. */
async function silentEndpoint(): Promise<string> {
  const sockets = new Set<Socket>();
  const server: Server = createServer((socket) => {
    sockets.add(socket);
    socket.on("error", () => undefined);
  });
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  onTestFinished(() => {
    for (const socket of sockets) socket.destroy();
    server.close();
  });
  const address = server.address();
  if (address === null || typeof address === "string") throw new Error("no port");
  return `127.0.0.1:${address.port}`;
}

/** Those that this process opens as a client until the test is over. Other test files run in it, too. */
function socketsFromNowOn(): readonly Socket[] {
  const sockets: Socket[] = [];
  const remember = (message: unknown): void => void sockets.push((message as { socket: Socket }).socket);
  subscribe("net.client.socket", remember);
  onTestFinished(() => void unsubscribe("net.client.socket", remember));
  return sockets;
}

describe("connect", () => {
  it("tries all endpoints: one that answers is enough", async () => {
    const cluster = await FakeCluster.start({ eu: 2 });
    cluster.node("eu-1").kill();
    const endpoints = [cluster.node("eu-1").address, await silentEndpoint(), cluster.node("eu-2").address];
    const db = await connect({ endpoints });
    await db.register("b").put("k", 1);
    await db.close();
  });

  it("keeps trying until its time is up, so that it may start before the cluster", async () => {
    const cluster = await FakeCluster.start({ eu: 1 });
    cluster.node("eu-1").kill();
    const connecting = cluster.connect();
    await new Promise((resolve) => setImmediate(resolve));
    await cluster.node("eu-1").start();
    await (await connecting).register("b").put("k", 1);
  });

  it("asks an endpoint again that was not there yet, while another one is silent", async () => {
    const cluster = await FakeCluster.start({ eu: 2 });
    const [silent, late] = [cluster.node("eu-1"), cluster.node("eu-2")];
    silent.behaviour = { does: "keep-silent" };
    late.kill();
    const connecting = connect({ endpoints: [late.address, silent.address], connectTimeoutMs: 20_000 });
    // The first endpoint has refused by now.
    await vi.waitFor(() => expect(silent.requests("getLayout")).toHaveLength(1), { timeout: 10_000 });
    await late.start();
    await (await connecting).close();
  });

  it("fails with UNAVAILABLE that names the endpoints when none answers", async () => {
    await onVirtualTime(async () => {
      const cluster = await FakeCluster.start({ eu: 1 });
      const { address } = cluster.node("eu-1");
      cluster.node("eu-1").kill();
      const connecting = connect({ endpoints: [address], connectTimeoutMs: 2_000 });
      await expect(connecting).rejects.toMatchObject({
        code: "UNAVAILABLE",
        message: expect.stringContaining(address),
      });
    });
  });

  it("fails with DEADLINE_EXCEEDED when the endpoints are silent, and with CANCELLED when aborted", async () => {
    const endpoints = [await silentEndpoint()];
    const late = connect({ endpoints, connectTimeoutMs: 300 });
    await expect(late).rejects.toMatchObject({ code: "DEADLINE_EXCEEDED" });
    const aborted = connect({ endpoints, signal: AbortSignal.abort() });
    await expect(aborted).rejects.toMatchObject({ code: "CANCELLED" });
  });

  it("refuses endpoints of two clusters, whichever answers first, and names both", async () => {
    const [one, other] = await Promise.all([FakeCluster.start({ eu: 1 }), FakeCluster.start({ eu: 1 })]);
    other.clusterId = "other";
    const address = { test: one.node("eu-1").address, other: other.node("eu-1").address };
    for (const [first, second] of [
      ["test", "other"],
      ["other", "test"],
    ] as const) {
      const connecting = connect({ endpoints: [address[first], address[second]] });
      await expect(connecting).rejects.toMatchObject({
        code: "INVALID_ARGUMENT",
        metadata: { field: "endpoints" },
        message: expect.stringContaining(
          `${address[first]} is of cluster "${first}", and ${address[second]} of "${second}"`,
        ),
      });
    }
  });

  it("asks no endpoint that the layout names", async () => {
    await onVirtualTime(async () => {
      const cluster = await FakeCluster.start({ eu: 2 });
      await cluster.connect();
      expect(cluster.receivers("getLayout")).toEqual(["eu-1"]);
    });
  });

  it("waits long for no endpoint that is silent", async () => {
    const cluster = await FakeCluster.start({ eu: 1 });
    const endpoints = [cluster.node("eu-1").address, await silentEndpoint()];
    const startedAtMs = performance.now();
    await (await connect({ endpoints, connectTimeoutMs: 60_000 })).close();
    expect(performance.now() - startedAtMs).toBeLessThan(15_000);
  });

  it("says which regions there are when asked for another", async () => {
    const cluster = await FakeCluster.start({ eu: 1, us: 1 });
    await expect(cluster.connect({ region: "mars" })).rejects.toMatchObject({
      code: "INVALID_ARGUMENT",
      message: 'the cluster has no region "mars"; it has: eu, us. Name one of these, or leave the option out',
    });
  });

  it("refuses a layout that contradicts itself", async () => {
    const cluster = await FakeCluster.start({ eu: 1 });
    const layout = cluster.layout();
    cluster.layout = () => ({ ...layout, replicaSets: [{ members: [9] }] });
    await expect(cluster.connect()).rejects.toMatchObject({ code: "INTERNAL" });
  });

  it("checks the weights of a Map like those of an object", async () => {
    const cluster = await FakeCluster.start({ eu: 1 });
    const balancing = { policy: "weighted", weights: new Map([["eu-1", -1]]) } as const;
    await expect(cluster.connect({ balancing })).rejects.toThrow('the weight of node "eu-1" is -1');
  });

  it.each<[Partial<ConnectOptions>, string]>([
    [{ endpoints: [] }, "endpoints has 0 entries"],
    [{ endpoints: ["localhost"] }, "is not host:port"],
    [{ endpoints: ["localhost:99999"] }, "is not host:port"],
    [{ timeoutMs: 0 }, "timeoutMs is 0"],
    [{ connectTimeoutMs: Number.NaN }, "connectTimeoutMs is NaN"],
    [{ consistency: 0 }, "consistency 0 is unknown"],
    [{ balancing: { policy: "weighted", weights: { "eu-1": -1 } } }, 'the weight of node "eu-1" is -1'],
    [
      { balancing: { policy: "weighted", weights: JSON.parse('{ "eu-1": "2" }') } },
      'the weight of node "eu-1" is "2"',
    ],
  ])("refuses %j", async (options, message) => {
    const connecting = connect({ endpoints: [await silentEndpoint()], ...options });
    await expect(connecting).rejects.toMatchObject({
      code: "INVALID_ARGUMENT",
      message: expect.stringContaining(message),
    });
  });
});

describe("bad calls", () => {
  it("are refused with INVALID_ARGUMENT that names the field, before anything is sent", async () => {
    const cluster = await FakeCluster.start({ eu: 1 });
    const db = await cluster.connect();
    const bucket = db.register("b");
    const fieldOf = async (call: Promise<unknown>): Promise<unknown> => {
      const thrown = await call.catch((error: unknown) => error);
      return thrown instanceof AtollError && thrown.code === "INVALID_ARGUMENT" && thrown.metadata.field;
    };
    expect(await fieldOf(bucket.get(""))).toBe("key");
    expect(await fieldOf(bucket.get(new Uint8Array(0)))).toBe("key");
    expect(await fieldOf(bucket.get("\ud800"))).toBe("key");
    expect(await fieldOf(bucket.put("k", undefined))).toBe("value");
    expect(await fieldOf(bucket.put("k", "\udfff"))).toBe("value");
    expect(await fieldOf(bucket.get("k", { consistency: 1.5 }))).toBe("consistency");
    expect(await fieldOf(bucket.get("k", { timeoutMs: -1 }))).toBe("timeoutMs");
    expect(() => db.register("no spaces")).toThrow(/bucket "no spaces" is no name/);
    expect(cluster.receivers("get")).toEqual([]);
  });
});

describe("close", () => {
  it("waits for the calls under way, refuses further ones, and may be repeated", async () => {
    const cluster = await FakeCluster.start({ eu: 1 });
    const db = await cluster.connect();
    const bucket = db.register("b");
    cluster.node("eu-1").behaviour = { does: "answer", afterMs: 100 };
    const write = bucket.put("k", 1);
    const closing = db.close();
    await expect(bucket.get("k")).rejects.toMatchObject({ code: "FAILED_PRECONDITION" });
    expect(await write).toMatchObject({ acksReceived: 2 });
    await Promise.all([closing, db.close(), db[Symbol.asyncDispose]()]);
  });

  it("waits for all requests of a call that needs several", async () => {
    const cluster = await FakeCluster.start({ eu: 1, us: 1 });
    const db = await cluster.connect();
    const home = cluster.node("eu-1");
    const members = Array.from({ length: 9 }, (_, at) => `m${at}`);
    await db.map("m").update("k", (to) => members.map((name) => to(name).as(counter()).add()));
    await db.register("b").put("k2", 2);
    // The key is sent again to the other region, and another one is read by itself.
    home.itemErrors.set("k1", { code: 14, reason: "ERROR_REASON_QUORUM_UNAVAILABLE" });
    home.itemErrors.set("k2", { code: 8, reason: "ERROR_REASON_OVERLOADED" });
    home.behaviour = { does: "answer", afterMs: 100 };
    const write = db.register("b").putMany([{ key: "k1", value: 1 }]);
    const read = db.register("b").getMany(["k2"]);
    const pages = db.map("m").get("k", { pageSize: 2 });
    await vi.waitFor(() => expect(home.requests("get").length).toBeGreaterThan(0), { timeout: 10_000 });
    const closing = db.close();
    const refused = await db.register("b").getMany(["k2"]);
    expect(refused).toMatchObject([{ ok: false, error: { code: "FAILED_PRECONDITION" } }]);
    expect(await write).toMatchObject([{ ok: true }]);
    expect(await read).toMatchObject([{ ok: true, result: { value: 2 } }]);
    expect(Object.keys((await pages).value)).toHaveLength(members.length);
    await closing;
  });

  it("leaves no connection and no timer behind, even with nodes that are being probed", async () => {
    const cluster = await FakeCluster.start({ eu: 3, us: 1 });
    const opened = socketsFromNowOn();
    const db = await cluster.connect();
    const bucket = db.register("b");
    cluster.node("eu-1").kill();
    cluster.node("eu-2").behaviour = { does: "keep-silent" };
    for (const nodeId of ["eu-1", "eu-2", "eu-3"]) {
      await bucket.put(cluster.keyAt(nodeId, "b"), 1, { timeoutMs: 6_000 });
    }
    await db.close();
    await vi.waitFor(() => expect(opened.filter((socket) => !socket.destroyed)).toHaveLength(0), {
      timeout: 20_000,
    });
    expect(opened.length).toBeGreaterThan(0);
    const checks = cluster.node("eu-2").healthChecks;
    await new Promise((resolve) => setTimeout(resolve, 600));
    expect(cluster.node("eu-2").healthChecks).toBe(checks);
  });
});

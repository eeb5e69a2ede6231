import { afterEach, beforeEach, describe, expect, it, vi } from "vitest";
import type { NodeEnd } from "../../../../src/node/index.js";
import type { Operation, Outcome } from "../../../../src/replication/index.js";
import { StoreError } from "../../../../src/runtime/index.js";
import { NodeHost } from "../../../../src/server/host/node-host.js";
import { FakeNodes, fakeLayout } from "../fake-node.js";

const log = { debug: () => {}, info: () => {}, warn: () => {}, error: () => {} };
const get: Operation = {
  kind: "get",
  address: { type: 1, bucket: "b", key: Buffer.from("k") },
  element: [],
};
const options = {
  consistency: undefined,
  timeoutMs: 1_000,
  requestId: undefined,
  isRetry: false,
  isSloppy: false,
  session: undefined,
};
const storageFailed: NodeEnd = { kind: "storage-failed", message: "the disk is full", isDiskFull: true };
const behind: NodeEnd = { kind: "incarnation-behind", message: "a peer knows 6", knownIncarnation: 6 };
const refused: NodeEnd = { kind: "identity-refused", message: "two nodes are eu-west-1" };

describe("NodeHost", () => {
  let nodes: FakeNodes;
  let refusals: string[];
  let host: NodeHost;

  beforeEach(() => {
    vi.useFakeTimers();
    nodes = new FakeNodes();
    refusals = [];
    host = new NodeHost({
      log,
      slowFromMs: 0,
      rescue: async () => ({ isNothingLost: true, advice: "all is well" }),
      onOver: ({ message }) => refusals.push(message),
      build: (minimumIncarnation, onEnd) =>
        nodes.build({
          listen: { host: "127.0.0.1", port: 0 },
          layoutAt: fakeLayout,
          minimumIncarnation,
          peerAddresses: () => ({}),
          onEnd,
          describeSelf: () => Buffer.alloc(0),
        }),
    });
  });

  afterEach(async () => {
    await host.stop();
    vi.useRealTimers();
  });

  const outcome = (): Outcome => {
    let answer: Outcome | undefined;
    host.execute(get, options, (given) => {
      answer = given;
    });
    if (answer === undefined) throw new Error("no outcome");
    return answer;
  };
  const settle = () => vi.advanceTimersByTimeAsync(0);

  it("answers NOT_READY until the first node has started, then passes operations on", async () => {
    expect(outcome()).toMatchObject({ kind: "failed", reason: "NOT_READY" });
    expect(host.layout.version).toBe(0);
    await host.start();
    expect(outcome()).toMatchObject({ kind: "read" });
    expect(host.layout.clusterId).toBe("test");
  });

  it("says what a node does that is opening its store", async () => {
    let open = (): void => undefined;
    nodes.prepare = (node) => {
      node.state = "JOINING";
      node.start = (done) => {
        open = () => done(undefined);
      };
    };
    const starting = host.start();
    await settle();
    expect(host.status()).toMatchObject({
      state: "RECOVERING",
      reason: "this node is starting; the fake node is JOINING",
    });
    open();
    await starting;
    expect(host.status()).toMatchObject({ state: "JOINING", reason: "the fake node is JOINING" });
  });

  it("passes on why the first node cannot start, and leaves nothing open", async () => {
    nodes.prepare = (node) => {
      node.startError = new Error("the data folder belongs to cluster x");
    };
    await expect(host.start()).rejects.toThrow("the data folder belongs to cluster x");
    expect(nodes.last.isStopped).toBe(true);
    expect(nodes.released).toBe(1);
  });

  it("waits for room when the first node finds the disk full, and says so meanwhile", async () => {
    nodes.prepare = (node) => {
      node.startError = new StoreError("DISK_FULL", "no space is left");
    };
    await host.start();
    expect(host.status()).toMatchObject({ state: "RECOVERING", reason: "no space is left" });
    expect(outcome()).toMatchObject({ reason: "NOT_READY", message: "no space is left; nothing was done" });
    await vi.advanceTimersByTimeAsync(60_000);
    nodes.prepare = () => {};
    await vi.advanceTimersByTimeAsync(5_000);
    expect(outcome()).toMatchObject({ kind: "read" });
    expect(nodes.released).toBe(nodes.built.length - 1);
    nodes.last.end(storageFailed);
    await vi.advanceTimersByTimeAsync(5_000);
    expect(host.status().state).toBe("READY");
  });

  it("stops while it waits for room", async () => {
    nodes.prepare = (node) => {
      node.startError = new StoreError("DISK_FULL", "no space is left");
    };
    await host.start();
    await host.stop();
    expect(nodes.released).toBe(nodes.built.length);
  });

  it("builds another node when the disk failed, and says so meanwhile", async () => {
    await host.start();
    nodes.last.end(storageFailed);
    await settle();
    expect(outcome()).toMatchObject({
      reason: "NOT_READY",
      message: "the disk is full; nothing was done",
    });
    expect(host.status()).toMatchObject({ state: "RECOVERING", reason: "the disk is full", incarnation: 1 });
    expect(nodes.built[0]?.isStopped).toBe(true);
    expect(nodes.released).toBe(1);
    expect(nodes.built).toHaveLength(1);
    await vi.advanceTimersByTimeAsync(500);
    expect(nodes.built).toHaveLength(2);
    expect(outcome()).toMatchObject({ kind: "read" });
    expect(host.status().state).toBe("READY");
  });

  it("tells operators why there is no node, and passes their calls to the next one", async () => {
    const answers = (): unknown[] => {
      const told: unknown[] = [];
      host.present.finalize((refusal) => told.push(refusal));
      host.present.digest((error) => told.push(error?.message));
      return told;
    };
    const refusal = (reason: string, why: string) => [{ reason, message: `${why}; nothing was done` }, why];
    expect(answers()).toMatchObject(refusal("NOT_READY", "this node is starting"));
    await host.start();
    nodes.last.end(storageFailed);
    await settle();
    expect(answers()).toMatchObject(refusal("NOT_READY", "the disk is full"));
    await vi.advanceTimersByTimeAsync(500);
    expect(host.present).toBe(nodes.built[1]);
    await host.stop();
    expect(answers()).toMatchObject(refusal("DRAINING", "this node is shutting down"));
  });

  it("waits longer each time while a new node cannot start, up to five seconds", async () => {
    await host.start();
    const startedAt = performance.now();
    const attempts: number[] = [];
    nodes.prepare = (node) => {
      attempts.push(Math.round(performance.now() - startedAt));
      node.startError = new Error("still full");
    };
    nodes.last.end(storageFailed);
    await vi.advanceTimersByTimeAsync(14_000);
    expect(attempts).toEqual([500, 1_500, 3_500, 7_500, 12_500]);
    expect(outcome()).toMatchObject({ reason: "NOT_READY", message: "still full; nothing was done" });
    expect(nodes.released).toBe(nodes.built.length);
  });

  it("waits longer for a node that ends again soon, and not for one that lived", async () => {
    await host.start();
    const endAndWait = async (ageMs: number) => {
      await vi.advanceTimersByTimeAsync(ageMs);
      const before = nodes.built.length;
      nodes.last.end(storageFailed);
      const endedAt = performance.now();
      while (nodes.built.length === before) await vi.advanceTimersByTimeAsync(10);
      return Math.round(performance.now() - endedAt);
    };
    expect(await endAndWait(100)).toBe(500);
    expect(await endAndWait(100)).toBe(1_000);
    expect(await endAndWait(100)).toBe(2_000);
    expect(await endAndWait(20_000)).toBe(500);
  });

  it("starts above the incarnation that a peer knew", async () => {
    await host.start();
    nodes.last.end(behind);
    await vi.advanceTimersByTimeAsync(500);
    expect(nodes.built.map((node) => node.minimumIncarnation)).toEqual([0, 7]);
  });

  it("starts above it also when the first node learns it before it has started", async () => {
    nodes.prepare = (node) => {
      nodes.prepare = () => {};
      node.start = () => node.end(behind);
    };
    const starting = host.start();
    await vi.advanceTimersByTimeAsync(500);
    await starting;
    expect(nodes.built.map((node) => node.minimumIncarnation)).toEqual([0, 7]);
    expect(nodes.released).toBe(1);
  });

  it("takes out what only a removed node has before it is closed, and builds no other", async () => {
    await host.start();
    nodes.last.end({ kind: "removed", message: "REMOVED 2", wasEmptied: false });
    await vi.advanceTimersByTimeAsync(60_000);
    expect(refusals).toEqual(["REMOVED 2; all is well"]);
    expect(nodes.built).toHaveLength(1);
    expect(nodes.last.isStopped).toBe(true);
  });

  it("says that a node which was emptied first has left", async () => {
    await host.start();
    nodes.last.end({ kind: "removed", message: "REMOVED 2", wasEmptied: true });
    await vi.advanceTimersByTimeAsync(60_000);
    expect(refusals).toEqual([
      expect.stringMatching(/^it has left the cluster, .* empty data folder and --join$/),
    ]);
  });

  it("goes on draining once a node has left, because nothing recovers any more", async () => {
    await host.start();
    nodes.last.end({ kind: "removed", message: "REMOVED 2", wasEmptied: true });
    await vi.advanceTimersByTimeAsync(0);
    expect(host.status().state).toBe("DRAINING");
    expect(outcome()).toMatchObject({ reason: "DRAINING" });
  });

  it.each(["rows_lost", "sole_copies_damaged"])("does not let it leave in silence after %s", async (name) => {
    await host.start();
    nodes.last.counts = { [name]: 1 };
    nodes.last.end({ kind: "removed", message: "REMOVED 2", wasEmptied: true });
    await vi.advanceTimersByTimeAsync(60_000);
    expect(refusals).toEqual([expect.stringMatching(/keys may be lost.*keep its data folder/)]);
  });

  it("reports a refused identity once, and builds no further node", async () => {
    await host.start();
    nodes.last.end(refused);
    await vi.advanceTimersByTimeAsync(60_000);
    expect(refusals).toEqual(["two nodes are eu-west-1"]);
    expect(nodes.built).toHaveLength(1);
    expect(nodes.last.isStopped).toBe(true);
    expect(outcome()).toMatchObject({ reason: "NOT_READY" });
  });

  it("rejects the start when the identity is refused before it has started", async () => {
    nodes.prepare = (node) => {
      node.start = () => node.end(refused);
    };
    await expect(host.start()).rejects.toThrow("two nodes are eu-west-1");
    expect(nodes.released).toBe(1);
  });

  it("reports an identity that is refused to a node built later", async () => {
    await host.start();
    nodes.prepare = (node) => {
      node.start = () => node.end(refused);
    };
    nodes.last.end(storageFailed);
    await vi.advanceTimersByTimeAsync(60_000);
    expect(refusals).toEqual(["two nodes are eu-west-1"]);
    expect(nodes.built).toHaveLength(2);
  });

  it("counts on over the nodes it had", async () => {
    await host.start();
    nodes.last.counts = { writes_coordinated: 5, batches: 1 };
    nodes.last.end(storageFailed);
    await settle();
    expect(host.counters()).toEqual({ writes_coordinated: 5, batches: 1 });
    nodes.prepare = (node) => {
      node.counts = { writes_coordinated: 2, reads: 9 };
    };
    await vi.advanceTimersByTimeAsync(500);
    expect(host.counters()).toEqual({ writes_coordinated: 7, batches: 1, reads: 9 });
  });

  it("refuses with DRAINING from the drain on, and stops the node once", async () => {
    await host.start();
    host.drain();
    expect(outcome()).toMatchObject({ reason: "DRAINING" });
    expect(host.status().state).toBe("DRAINING");
    await Promise.all([host.stop(), host.stop()]);
    expect(nodes.last.stopCalls).toBe(1);
    expect(outcome()).toMatchObject({ reason: "DRAINING" });
  });

  /** Like one that reads all tables of a large store: it ends when it has. */
  const neverOpens = (): void => {
    nodes.prepare = (node) => {
      node.start = () => undefined;
      node.stop = () => undefined;
    };
  };

  it("stops soon while the first node reads its store", async () => {
    neverOpens();
    const start = expect(host.start()).rejects.toThrow("the node was stopped while it started");
    await settle();
    const stopping = host.stop();
    await vi.advanceTimersByTimeAsync(1_000);
    await stopping;
    await start;
  });

  it("stops soon while a node reads its store again", async () => {
    await host.start();
    neverOpens();
    nodes.last.end(storageFailed);
    await vi.advanceTimersByTimeAsync(1_000);
    expect(nodes.built).toHaveLength(2);
    const stopped = vi.fn();
    const stopping = host.stop().then(stopped);
    await vi.advanceTimersByTimeAsync(1_000);
    expect(stopped).toHaveBeenCalled();
    await stopping;
  });

  it("tells the next node where to reach peers, also if that changed while it read its store", async () => {
    await host.start();
    let open = (): void => undefined;
    nodes.prepare = (node) => {
      node.start = (done) => {
        open = () => done(undefined);
      };
    };
    nodes.last.end(storageFailed);
    await vi.advanceTimersByTimeAsync(1_000);
    host.reachPeersAt({ "eu-2": "10.0.0.2:7401" });
    open();
    await settle();
    expect(nodes.built).toHaveLength(2);
    expect(nodes.last.peerAddresses).toEqual({ "eu-2": "10.0.0.2:7401" });
  });

  it("stops in the middle of a pause", async () => {
    await host.start();
    nodes.last.end(storageFailed);
    await settle();
    await host.stop();
    await vi.advanceTimersByTimeAsync(60_000);
    expect(nodes.built).toHaveLength(1);
  });

  it("gives a node that does not stop ten seconds", async () => {
    await host.start();
    nodes.last.stop = () => {};
    let isStopped = false;
    const stopping = host.stop().then(() => {
      isStopped = true;
    });
    await vi.advanceTimersByTimeAsync(9_999);
    expect(isStopped).toBe(false);
    await vi.advanceTimersByTimeAsync(1);
    await stopping;
    expect(nodes.released).toBe(1);
  });
});

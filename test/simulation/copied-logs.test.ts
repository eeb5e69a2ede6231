/** A replica that is filled from another one takes over what that one knows of the entries that its log no longer has. */
import { describe, expect, it } from "vitest";
import { VersionVector } from "../../src/causality/index.js";
import { DataType } from "../../src/crdt/index.js";
import { SimulatedCluster } from "../../src/simulator/index.js";
import { isMoved, move } from "./moving.js";
import { WatchReader } from "./watch-reader.js";

const WINDOW_MS = 60_000;
const settings = { requestIdWindowMs: WINDOW_MS, logWindowMs: WINDOW_MS };
const ONE = { consistency: { level: "ONE" } } as const;
const first = { ...ONE, type: "multi", requestId: "ab".repeat(16) } as const;
const retry = { ...first, isRetry: true } as const;

/** eu-1 is the only replica, and eu-2 waits to take its place. */
function oneAndItsSuccessor(): SimulatedCluster {
  return SimulatedCluster.ready({
    regions: ["eu"],
    nodesPerRegion: 2,
    partitions: 1,
    waiting: ["eu-2"],
    settings,
  });
}

function moveToSuccessor(cluster: SimulatedCluster): void {
  move(cluster, "eu-1", { "eu-1": 0, "eu-2": 1 });
  cluster.waitUntil("the end of the move", () => isMoved(cluster));
}

function restart(cluster: SimulatedCluster, name: string, meanwhile?: () => void): void {
  cluster.stop(cluster.node(name));
  meanwhile?.();
  cluster.start(cluster.node(name));
  cluster.runFor(8_000);
}

/** Writes a chunk that is too long for a frame. The log is then copied entry by entry, one actor after the other. */
function burst(cluster: SimulatedCluster, at: string): void {
  const members = Array.from({ length: 1_000 }, (_, n) => Buffer.from(`${n}`));
  const changes = [{ path: [], action: { kind: "add-members", members } }] as const;
  const updates = Array.from({ length: 5 }, (_, n) => {
    const key = Buffer.from(`${at}/${n}`);
    const address = { type: DataType.set, bucket: "b", key };
    const requestId = key.toString("hex").padStart(32, "0");
    return cluster.begin(at, { kind: "update", address, changes }, { ...ONE, requestId });
  });
  for (const update of updates) expect(cluster.waitFor(update).kind).toBe("written");
}

it("a partition that has come back knows a recent request, although older ones follow it in the log", () => {
  const cluster = oneAndItsSuccessor();
  moveToSuccessor(cluster);
  burst(cluster, "eu-2");
  cluster.runFor(WINDOW_MS * 0.75);
  move(cluster, "eu-1", { "eu-1": 1, "eu-2": 0 });
  cluster.waitUntil("the end of the move", () => isMoved(cluster));
  expect(cluster.put("eu-1", "k", "v", first).kind).toBe("written");
  burst(cluster, "eu-1");
  moveToSuccessor(cluster);
  cluster.runFor(WINDOW_MS * 0.6);
  expect(cluster.put("eu-2", "k", "v", retry).kind).toBe("written");
  expect(cluster.values("eu-2", "k", { type: "multi" })).toEqual(["v"]);
  cluster.stopAll();
});

describe("a request whose id was lost with a damaged log", () => {
  /** @param prefix of the store keys of which one is damaged */
  function withLostId(cluster: SimulatedCluster, prefix: string, laterWrites: number): void {
    expect(cluster.put("eu-1", "k", "v", first).kind).toBe("written");
    for (let i = 0; i < laterWrites; i++) cluster.put("eu-1", `x${i}`, "v", ONE);
    const { disk } = cluster.node("eu-1").host;
    restart(cluster, "eu-1", () =>
      expect(disk.flipBit((key) => key.toString("latin1", 0, 1) === prefix)).toBeDefined(),
    );
  }

  it.each([
    ["the journal", "j", 0],
    ["a chunk", "k", 140],
  ])("is not applied again by a new replica: %s", (_part, prefix, laterWrites) => {
    const cluster = oneAndItsSuccessor();
    withLostId(cluster, prefix, laterWrites);
    moveToSuccessor(cluster);
    expect(cluster.put("eu-2", "k", "v", retry)).toMatchObject({ reason: "MAYBE_APPLIED" });
    restart(cluster, "eu-2");
    expect(cluster.put("eu-2", "k", "v", retry)).toMatchObject({ reason: "MAYBE_APPLIED" });
    expect(cluster.values("eu-2", "k", { type: "multi" })).toEqual(["v"]);

    cluster.runFor(2 * WINDOW_MS);
    const unknown = { ...retry, requestId: "cd".repeat(16) };
    expect(cluster.put("eu-2", "other", "v", unknown).kind).toBe("written");
    cluster.stopAll();
  });

  it("is not applied again by a new replica that gets the log entry by entry", () => {
    const cluster = oneAndItsSuccessor();
    withLostId(cluster, "k", 140);
    burst(cluster, "eu-1");
    moveToSuccessor(cluster);
    expect(cluster.put("eu-2", "k", "v", retry)).toMatchObject({ reason: "MAYBE_APPLIED" });
    expect(cluster.values("eu-2", "k", { type: "multi" })).toEqual(["v"]);
    cluster.stopAll();
  });

  it("is not applied again by a new replica if its chunk has vanished", () => {
    const cluster = oneAndItsSuccessor();
    expect(cluster.put("eu-1", "k", "v", first).kind).toBe("written");
    for (let i = 0; i < 140; i++) cluster.put("eu-1", `x${i}`, "v", ONE);
    const { disk } = cluster.node("eu-1").host;
    restart(cluster, "eu-1", () =>
      expect(disk.loseRecord((key) => key.toString("latin1", 0, 1) === "k")).toBeDefined(),
    );
    moveToSuccessor(cluster);
    expect(cluster.put("eu-2", "k", "v", retry)).toMatchObject({ reason: "MAYBE_APPLIED" });
    expect(cluster.values("eu-2", "k", { type: "multi" })).toEqual(["v"]);
    cluster.stopAll();
  });

  it("is not applied again by a replica that was away, and got a full sync", () => {
    const cluster = SimulatedCluster.ready({ regions: ["eu"], nodesPerRegion: 2, partitions: 1, settings });
    cluster.put("eu-1", "earlier", "v", { consistency: { level: "ALL" } });
    cluster.stop(cluster.node("eu-2"));
    withLostId(cluster, "k", 140);
    cluster.start(cluster.node("eu-2"));
    cluster.converge();
    moveToSuccessor(cluster);
    expect(cluster.put("eu-2", "k", "v", retry)).toMatchObject({ reason: "MAYBE_APPLIED" });
    expect(cluster.values("eu-2", "k", { type: "multi" })).toEqual(["v"]);
    cluster.stopAll();
  });
});

it("a session and a watch from before a restart go on at a new replica, though the log has forgotten their writes", () => {
  const cluster = SimulatedCluster.ready({
    regions: ["eu"],
    nodesPerRegion: 6,
    partitions: 1,
    waiting: ["eu-4", "eu-5", "eu-6"],
    settings,
  });
  const reader = new WatchReader(cluster);
  reader.begin("eu-1");
  const written = cluster.put("eu-1", "k", "v", { session: new VersionVector() });
  const session = written.kind === "written" ? written.seen : undefined;
  expect(session?.size).toBe(1);
  reader.waitFor({ k: "v" });
  cluster.runFor(30_000);
  const { token } = reader;
  reader.close();
  restart(cluster, "eu-1");
  cluster.runFor(3 * WINDOW_MS);

  move(cluster, "eu-1", { "eu-1": 0, "eu-2": 0, "eu-3": 0, "eu-4": 1, "eu-5": 1, "eu-6": 1 });
  cluster.waitUntil("the end of the move", () => isMoved(cluster));
  expect(cluster.values("eu-4", "k", session && { session })).toEqual(["v"]);
  reader.watch("eu-4", token);
  cluster.put("eu-4", "k", "later");
  reader.waitFor({ k: "later" });
  expect(reader.failure).toBeUndefined();
  reader.close();
  cluster.stopAll();
});

/** What a node knows of the clocks has to hold when links, peers and its own machine come and go (rule 21). */
import { describe, expect, it, onTestFinished } from "vitest";
import { DataType } from "../../src/crdt/index.js";
import { putOf, SimulatedCluster } from "../../src/simulator/index.js";

const MINUTE_MS = 60_000;
const HOUR_MS = 60 * MINUTE_MS;
const ALL = { consistency: { level: "ALL" } } as const;
const QUORUM = { consistency: { level: "QUORUM" } } as const;
const lasting = (key: string, ttlMs: number) => ({ ...putOf(key, "v"), ttlMs });

function clusterOf(options = {}): SimulatedCluster {
  const cluster = SimulatedCluster.ready({ partitions: 1, ...options });
  onTestFinished(() => cluster.stopAll());
  cluster.runFor(5_000);
  return cluster;
}

/** The monotonic clock stands still. So does the wall clock, unless it is advanced at the resume. */
function suspend(cluster: SimulatedCluster, nodeId: string, ms: number, isAdvanced: boolean): void {
  const { host } = cluster.node(nodeId);
  host.suspend();
  cluster.runFor(ms);
  if (isAdvanced) host.clock.step(ms);
  host.wake();
}

function linked(cluster: SimulatedCluster, nodeId: string): void {
  cluster.waitUntil("links", () =>
    cluster
      .node(nodeId)
      .api.status()
      .peers.every((peer) => peer.isAlive),
  );
}

it.each([1, 2, 3, 4])("a resumed VM loses no write at a quorum (seed %i)", (seed) => {
  const cluster = clusterOf({ seed });
  // A frozen VM receives nothing, unlike a stopped process.
  cluster.isolate("eu-1");
  suspend(cluster, "eu-1", 2 * MINUTE_MS, false);
  cluster.healAll();
  cluster.runFor(200);
  linked(cluster, "eu-1");
  const puts = Array.from({ length: 30 }, (_, at) => {
    cluster.runFor(200);
    return cluster.begin("eu-1", lasting(`k${at}`, MINUTE_MS), QUORUM);
  });
  const written = puts.flatMap((put, at) => (cluster.waitFor(put).kind === "written" ? [`k${at}`] : []));
  expect(written.length).toBeGreaterThan(5);
  expect(written.filter((key) => cluster.values("us-1", key, ALL).length === 0).join()).toBe("");
});

it("the former clock of a repaired peer confirms nothing", () => {
  const cluster = clusterOf();
  const [eu, us] = [cluster.node("eu-1"), cluster.node("us-1")];
  cluster.execute(eu, lasting("k", 30 * MINUTE_MS), ALL);
  us.host.clock.step(HOUR_MS);
  cluster.runFor(15_000);
  cluster.stop(us);
  us.host.clock.step(-HOUR_MS);
  eu.host.clock.step(HOUR_MS);
  cluster.runFor(15_000);
  expect(cluster.values("ap-1", "k")).toEqual(["v"]);
  cluster.start(us);
  cluster.runFor(15_000);
  expect([cluster.total("rows_reclaimed"), cluster.values("ap-1", "k", ALL)]).toEqual([0, ["v"]]);
});

it("a right clock is not remembered as wrong after a suspension", () => {
  const cluster = clusterOf();
  cluster.isolate("eu-1");
  suspend(cluster, "eu-1", 2 * MINUTE_MS, true);
  cluster.runFor(15_000);
  cluster.healAll();
  linked(cluster, "eu-1");
  cluster.runFor(100);
  cluster.isolate("eu-1");
  cluster.runFor(5 * MINUTE_MS);
  expect(Math.abs(cluster.node("eu-1").host.clock.errorMs)).toBeLessThan(50);
  expect(cluster.put("eu-1", "k", "v").kind).toBe("written");
});

it.each([
  { nodeIds: ["eu-1", "eu-2", "eu-3"], isFound: true },
  { nodeIds: ["eu-1", "eu-2"], isFound: false },
])(
  "the wrong clocks $nodeIds of a region that is cut off delete nothing; found before: $isFound",
  ({ isFound, nodeIds }) => {
    const cluster = clusterOf({ nodesPerRegion: 3 });
    cluster.execute(cluster.node("us-1"), lasting("k", 30 * MINUTE_MS), ALL);
    const wrong = nodeIds.map((id) => cluster.node(id).host.clock);
    const step = (): void => {
      for (const clock of wrong) clock.step(HOUR_MS);
    };
    const cut = (): void => {
      for (const region of ["us", "ap"]) cluster.cutRegions("eu", region);
    };
    for (const happen of isFound ? [step, cut] : [cut, step]) {
      happen();
      cluster.runFor(6_000);
    }
    cluster.runFor(20_000);
    for (const clock of wrong) clock.step(-HOUR_MS);
    cluster.healAll();
    cluster.runFor(15_000);
    expect([cluster.total("rows_reclaimed"), cluster.values("us-1", "k", ALL)]).toEqual([0, ["v"]]);
  },
);

it("a clock that is set right counts again, also after a suspension", () => {
  const cluster = clusterOf();
  const { clock } = cluster.node("eu-1").host;
  clock.step(HOUR_MS);
  cluster.runFor(15_000);
  cluster.isolate("eu-1");
  cluster.runFor(5_000);
  suspend(cluster, "eu-1", 2 * MINUTE_MS, true);
  cluster.runFor(15_000);
  clock.step(-HOUR_MS);
  cluster.runFor(5 * MINUTE_MS);
  expect(Math.abs(clock.errorMs)).toBeLessThan(50);
  expect(cluster.put("eu-1", "k", "v").kind).toBe("written");
});

it("a clock that was found wrong deletes nothing when its peers are removed", () => {
  const cluster = clusterOf({ regions: ["eu"], nodesPerRegion: 3 });
  const eu = cluster.node("eu-1");
  cluster.execute(eu, lasting("k", 30 * MINUTE_MS), ALL);
  eu.host.clock.step(HOUR_MS);
  cluster.runFor(15_000);
  for (const id of ["eu-3", "eu-2"]) {
    cluster.kill(cluster.node(id));
    cluster.runFor(15_000);
    eu.api.removeMember(id, () => undefined);
    cluster.runFor(20_000);
  }
  expect(cluster.log.join()).toContain("it removes no expired rows until then");
  eu.host.clock.step(-HOUR_MS);
  cluster.runFor(1_000);
  expect([cluster.counter("eu-1", "rows_reclaimed"), cluster.held("eu-1", "k")]).toEqual([0, ["v"]]);
});

it("a clock that was outvoted removes what has expired again, once a majority agrees with it", () => {
  const cluster = clusterOf();
  // The first replica is the one that removes rows.
  const [first = "", ...rest] = cluster.replicasOf("k");
  const others = rest.map((id) => cluster.node(id).host.clock);
  for (const byMs of [-HOUR_MS, HOUR_MS]) {
    for (const clock of others) clock.step(byMs);
    cluster.runFor(20_000);
  }
  cluster.execute(cluster.node("eu-1"), lasting("k", 1_000), ALL);
  cluster.runFor(MINUTE_MS);
  expect(cluster.counter(first, "rows_reclaimed")).toBe(1);
});

it("a write right after a suspension does not get the time from before it", () => {
  const cluster = clusterOf({ regions: ["eu"] });
  cluster.node("eu-1").api.status();
  suspend(cluster, "eu-1", HOUR_MS, true);
  cluster.execute(cluster.node("eu-1"), lasting("k", MINUTE_MS));
  cluster.runFor(10);
  expect(cluster.values("eu-1", "k")).toEqual(["v"]);
});

describe.each([800, 1_300, 2_200])("after a suspension of %i ms, which the links outlast", (forMs) => {
  /** The largest error in what any node has measured of the clock of another. */
  function errorMsAfter(awakeMs: number, isAdvanced: boolean): number {
    const cluster = clusterOf();
    suspend(cluster, "eu-1", forMs, isAdvanced);
    cluster.runFor(awakeMs);
    const errorsMs = cluster.nodes.flatMap(({ api, host }) =>
      api.status().peers.map(({ clockOffsetMs, nodeId }) => {
        const trueMs = cluster.node(nodeId).host.clock.errorMs - host.clock.errorMs;
        return Math.abs(clockOffsetMs - trueMs);
      }),
    );
    return Math.max(...errorsMs);
  }

  it("a right clock soon counts again", () => {
    expect(errorMsAfter(1_300, true)).toBeLessThan(200);
  });

  it("a clock that is behind is soon found", () => {
    expect(errorMsAfter(1_300, false)).toBeLessThan(200);
  });

  it("no error stays in the measurements", () => {
    expect(errorMsAfter(20_000, true)).toBeLessThan(20);
  });
});

it("a suspension makes no right clock wrong while the lines from a node stay full", () => {
  const cluster = clusterOf({ regions: ["eu"], nodesPerRegion: 3 });
  const { api, member } = cluster.node("eu-1");
  for (const other of ["eu-2", "eu-3"].map((nodeId) => cluster.node(nodeId).member))
    cluster.world.network.slow(member.number, other.number, { baseMs: 1_000, jitterMs: 0 }, MINUTE_MS);
  cluster.runFor(10_000);
  suspend(cluster, "eu-1", 1_500, true);
  cluster.runFor(20_000);
  const offsetsMs = api.status().peers.map(({ clockOffsetMs }) => Math.abs(clockOffsetMs));
  expect(Math.max(...offsetsMs)).toBeLessThan(20);
});

it.each([true, false])(
  "a forwarder that wakes does not repeat a write whose id is forgotten; its clock is set: %s",
  (isAdvanced) => {
    const settings = { requestIdWindowMs: 15_000 };
    const cluster = clusterOf({ regions: ["eu"], nodesPerRegion: 4, settings });
    const replicas = cluster.replicasOf("c");
    const forwarder =
      cluster.nodes.map(({ member }) => member.nodeId).find((nodeId) => !replicas.includes(nodeId)) ?? "";
    const address = { type: DataType.counter, bucket: "b", key: Buffer.from("c") };
    const changes = [{ path: [], action: { kind: "increment", amount: 1 } }] as const;
    const add = cluster.begin(
      forwarder,
      { kind: "update", address, changes },
      { requestId: "ab".repeat(16) },
    );
    while (cluster.total("writes_coordinated") === 0 && add.outcome === undefined) cluster.runFor(0.05);
    cluster.isolate(forwarder);
    suspend(cluster, forwarder, 90_000, isAdvanced);
    // The answer of the coordinator never arrives.
    for (const nodeId of replicas.filter((each) => cluster.counter(each, "writes_coordinated") === 0))
      cluster.world.network.heal(cluster.node(nodeId).member.number, cluster.node(forwarder).member.number);
    expect(cluster.waitFor(add)).toMatchObject({ reason: "MAYBE_APPLIED" });
    expect(cluster.total("writes_coordinated")).toBe(1);
  },
);

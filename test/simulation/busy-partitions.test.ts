/** What has to work while a partition takes more writes than one page, or one look at the log, can hold. */
import { describe, expect, it } from "vitest";
import { decodeRowKey } from "../../src/codec/index.js";
import { DataType } from "../../src/crdt/index.js";
import type { Operation } from "../../src/replication/index.js";
import { withKnobs } from "../../src/runtime/index.js";
import { deleteOf, putOf, SimulatedCluster } from "../../src/simulator/index.js";
import { hasAllOf } from "./inspected.js";
import { move } from "./moving.js";
import { rangeOf } from "./watch-reader.js";

const ALL = { consistency: { level: "ALL" } } as const;
/** Pages do not grow because their source is far away, as on a line that is too narrow for that. */
const NO_GROWTH = { "catch-up-usual-pages": Number.POSITIVE_INFINITY };
const REGISTERS = rangeOf("");

/** One write of 300 rows. */
function manyMembers(name: string): Operation {
  const members = Array.from({ length: 300 }, (_, at) => Buffer.from(String(at)));
  const address = { type: DataType.set, bucket: "b", key: Buffer.from(name) };
  return { kind: "update", address, changes: [{ path: [], action: { kind: "add-members", members } }] };
}

describe("a row that one replica has lost without a trace", () => {
  /** eu-2 has lost the row, and has 300 writes that eu-3 gets half a second later. eu-1 is cut off from eu-3. */
  function lagging(): SimulatedCluster {
    const settings = { rowCacheBytes: 0 };
    const cluster = SimulatedCluster.ready({ regions: ["eu"], nodesPerRegion: 3, partitions: 1, settings });
    cluster.put("eu-1", "precious", "v", ALL);
    cluster.runFor(1_000);
    cluster
      .node("eu-2")
      .host.disk.loseRecord((key) => key[0] === "r".charCodeAt(0) && key.includes("precious"));
    cluster.world.network.clog(1, 3, 500);
    expect(cluster.execute(cluster.node("eu-1"), manyMembers("first"), {}).kind).toBe("written");
    return cluster;
  }

  it.each(["eu-2", "eu-3"])("is not taken for a removed one by a get at %s", (nodeId) => {
    const cluster = lagging();
    cluster.isolate("eu-1");
    expect([cluster.values(nodeId, "precious"), cluster.held("eu-3", "precious")]).toEqual([["v"], ["v"]]);
    cluster.stopAll();
  });

  it.each(["eu-2", "eu-3"])("is not taken for a removed one by a scan at %s", (nodeId) => {
    const cluster = lagging();
    cluster.isolate("eu-1");
    const scan = { kind: "range", partition: 0, range: REGISTERS, limit: 10, isKeysOnly: false } as const;
    expect(cluster.execute(cluster.node(nodeId), scan, {})).toMatchObject({ rows: { length: 1 } });
    expect(cluster.held("eu-3", "precious")).toEqual(["v"]);
    cluster.stopAll();
  });

  it("is restored by a vote, although many writes come while a voter is slow", () => {
    const cluster = lagging();
    cluster.runFor(1_000);
    cluster.world.network.clog(3, 2, 500);
    expect(cluster.values("eu-2", "precious")).toEqual(["v"]);
    cluster.execute(cluster.node("eu-1"), manyMembers("second"), {});
    cluster.runFor(600);
    expect(cluster.held("eu-2", "precious")).toEqual(["v"]);
    cluster.stopAll();
  });
});

it("a removal that a replica lacks among many other writes is no loss, and the read repairs it", () => {
  const cluster = SimulatedCluster.ready({ regions: ["eu"], nodesPerRegion: 3, partitions: 1 });
  const multi = { type: "multi" } as const;
  cluster.put("eu-1", "k", "v", { ...ALL, ...multi });
  cluster.world.network.clog(1, 3, 500);
  cluster.execute(cluster.node("eu-1"), manyMembers("s"), {});
  cluster.delete("eu-1", "k", multi);
  cluster.isolate("eu-1");
  expect([cluster.values("eu-3", "k", multi), cluster.held("eu-3", "k", "multi")]).toEqual([[], []]);
  cluster.stopAll();
});

it("a watch shows the write of one node while another one fills each page", () => {
  const cluster = SimulatedCluster.ready({ regions: ["eu"], nodesPerRegion: 3, partitions: 1 });
  const shown: string[] = [];
  const watch = cluster.node("eu-3").api.watch(
    { range: REGISTERS, partitions: [0], from: undefined },
    {
      began: () => undefined,
      changed: (changes) => shown.push(...changes.map(({ rowKey }) => decodeRowKey(rowKey).key.toString())),
      steppedBack: () => undefined,
      failed: () => undefined,
    },
  );
  if ("kind" in watch) throw new Error(watch.message);
  cluster.runFor(100);
  cluster.put("eu-2", "quiet", "v", ALL);
  for (let page = 0; page < 4; page++) {
    cluster.put("eu-1", "busy", "v".repeat(1_100_000), ALL);
    watch.pull();
    cluster.runFor(10);
  }
  expect(shown).toContain("quiet");
  watch.close();
  cluster.stopAll();
});

it("a distant replica catches up, although more is written in a round trip than a usual page holds", () => {
  withKnobs({ ...NO_GROWTH, "catch-up-page-pointers": 2, "early-delta-bytes": 1 }, () => {
    const cluster = SimulatedCluster.ready({ regions: ["eu", "us"], nodesPerRegion: 1, partitions: 1 });
    cluster.world.network.setLatency(1, 2, { baseMs: 100, jitterMs: 0 });
    cluster.world.network.setLatency(2, 1, { baseMs: 100, jitterMs: 0 });
    let written = 0;
    const writeFor = (seconds: number): void => {
      for (let left = 20 * seconds; left > 0; left--) {
        cluster.begin("eu-1", putOf(`k${written++}`, "v"));
        cluster.runFor(50);
      }
    };
    cluster.cutRegions("eu", "us");
    writeFor(5);
    cluster.healAll();
    writeFor(50);
    expect(cluster.held("us-1", `k${written - 200}`)).toEqual(["v"]);
    cluster.stopAll();
  });
});

it("a distant replica fetches a backlog of one partition in larger pages, although no more is written", () => {
  withKnobs({ "catch-up-page-pointers": 2 }, () => {
    const cluster = SimulatedCluster.ready({ regions: ["eu", "us"], nodesPerRegion: 1, partitions: 1 });
    cluster.world.network.setLatency(1, 2, { baseMs: 100, jitterMs: 0 });
    cluster.world.network.setLatency(2, 1, { baseMs: 100, jitterMs: 0 });
    cluster.cutRegions("eu", "us");
    cluster.runFor(20_000);
    for (let at = 0; at < 400; at++) cluster.put("eu-1", `k${at}`, "v");
    cluster.healAll();
    // Usual pages would take 200 round trips, or 40 s.
    cluster.runFor(20_000);
    expect([cluster.counter("us-1", "catch_up_rows"), cluster.held("us-1", "k399")]).toEqual([400, ["v"]]);
    cluster.stopAll();
  });
});

it("a replica that always lags purges tombstones while the writes go on", () => {
  const cluster = SimulatedCluster.ready({ regions: ["eu"], nodesPerRegion: 3, partitions: 1 });
  // The clocks of eu-2 always tell of writes that are still on their way from eu-1.
  cluster.world.network.setLatency(1, 3, { baseMs: 2_200, jitterMs: 0 });
  cluster.runFor(10_000);
  for (let key = 0; key < 150; key++) {
    cluster.begin("eu-1", deleteOf(`k${key}`));
    cluster.runFor(100);
  }
  expect(cluster.counter("eu-3", "tombstones_purged")).toBeGreaterThan(0);
  cluster.stopAll();
});

it("nobody is blamed for expired rows while rows expire and go all the time", () => {
  const cluster = SimulatedCluster.ready({ regions: ["eu", "us"], nodesPerRegion: 3, partitions: 1 });
  for (let key = 0; key < 400; key++) {
    cluster.begin("eu-1", { ...putOf(`k${key}`, "v"), ttlMs: 1_000 } as Operation);
    cluster.runFor(50);
  }
  expect(cluster.nodes.flatMap(({ api }) => api.status().reclaimBlockers)).toEqual([]);
  cluster.stopAll();
});

it("a slow disk purges as many tombstones as come, although that is more than a page for each flush", () => {
  withKnobs({ "tombstone-page-rows": 1 }, () => {
    const cluster = SimulatedCluster.ready({ regions: ["eu"], nodesPerRegion: 1, partitions: 1 });
    cluster.node("eu-1").host.disk.slowFactor = 40;
    for (let key = 0; key < 600; key++) {
      cluster.begin("eu-1", deleteOf(`k${1_000 + key}`));
      cluster.runFor(50);
    }
    expect(cluster.counter("eu-1", "tombstones_purged")).toBeGreaterThan(500);
    cluster.stopAll();
  });
});

describe("two replicas between which hundreds of writes are always under way", () => {
  function writeFor(cluster: SimulatedCluster, seconds: number): void {
    for (let left = seconds; left > 0; left--) {
      cluster.begin("eu-1", putOf("k", "v"));
      cluster.begin("us-1", manyMembers("s"));
      cluster.runFor(1_000);
    }
  }

  function apart(): SimulatedCluster {
    const settings = { auditIntervalMs: 1_000, rowCacheBytes: 0 };
    const cluster = SimulatedCluster.ready({ regions: ["eu", "us"], partitions: 1, settings });
    cluster.put("eu-1", "precious", "v", ALL);
    cluster.world.network.setLatency(1, 2, { baseMs: 1_100, jitterMs: 0 });
    return cluster;
  }

  it("count no mismatch", () => {
    const cluster = apart();
    writeFor(cluster, 12);
    expect(cluster.total("audit_mismatches")).toBe(0);
    cluster.stopAll();
  });

  it("restore a row that one of them has lost", () => {
    const cluster = apart();
    writeFor(cluster, 2);
    cluster
      .node("us-1")
      .host.disk.loseRecord((key) => key[0] === "r".charCodeAt(0) && key.includes("precious"));
    writeFor(cluster, 45);
    expect([cluster.held("us-1", "precious"), cluster.counter("us-1", "rows_repaired")]).toEqual([["v"], 1]);
    cluster.stopAll();
  });
});

it("a new region copies a partition from afar only once, although its first replica then takes long to catch up", () => {
  withKnobs(
    { ...NO_GROWTH, "catch-up-page-pointers": 2, "copy-page-entries": 2, "early-delta-bytes": 1 },
    () => {
      let copiesFromAfar = 0;
      const cluster = SimulatedCluster.ready({
        regions: ["eu", "us"],
        nodesPerRegion: 3,
        partitions: 1,
        waiting: ["us-1", "us-2", "us-3"],
        onMessage: (from, _, message) => {
          const isLast =
            message.type === "catch-up-page" && message.body.kind === "copy" && message.body.isLast;
          if (isLast && from.startsWith("eu")) copiesFromAfar++;
        },
      });
      const write = (key: number): void => {
        cluster.begin("eu-1", putOf(`k${key}`, "v"));
        cluster.runFor(50);
      };
      for (let key = 0; key < 300; key++) write(key);
      move(cluster, "eu-1", { "us-1": 1, "us-2": 1 });
      for (let key = 300; key < 1_000; key++) write(key);
      cluster.waitUntil("all has moved", () => cluster.view.layout.moves === undefined, 300_000);
      expect(copiesFromAfar).toBe(1);
      cluster.stopAll();
    },
  );
});

it("a catch-up that takes longer than logs are kept needs no full sync, although live writes overtake it", () => {
  withKnobs({ ...NO_GROWTH, "catch-up-page-pointers": 1, "catch-up-left-out": 0 }, () => {
    const cluster = SimulatedCluster.ready({ partitions: 1, settings: { requestIdWindowMs: 2_000 } });
    const atOne = { consistency: { level: "ONE" } } as const;
    cluster.isolate("us-1");
    for (let count = 0; count < 400; count++) cluster.put("ap-1", `k${count % 10}`, "v", atOne);
    cluster.runFor(5_000);
    cluster.world.network.heal(2, 3);
    cluster.waitUntil("the link is up", () => cluster.isLinked(2, 3));
    for (let count = 0; count < 30; count++) cluster.put("eu-1", "k0", "later", atOne);
    cluster.waitUntil("it has caught up", () => hasAllOf(cluster, "us-1", "eu-1"));
    expect(cluster.counter("us-1", "full_syncs")).toBe(0);
    cluster.stopAll();
  });
});

it("a full sync ends, although more ascending keys are written in a round trip than a usual page holds", () => {
  withKnobs({ ...NO_GROWTH, "catch-up-page-rows": 1 }, () => {
    const settings = { maxHintWindowMs: 1_000, requestIdWindowMs: 1_000 };
    const cluster = SimulatedCluster.ready({ regions: ["eu", "us"], partitions: 1, settings });
    let written = 0;
    const writeFor = (seconds: number): void => {
      for (let left = 20 * seconds; left > 0; left--) {
        cluster.begin("eu-1", putOf(`k${10_000 + written++}`, "v"));
        cluster.runFor(50);
      }
    };
    writeFor(1);
    cluster.cutRegions("eu", "us");
    writeFor(2);
    cluster.runFor(23_000);
    cluster.healAll();
    writeFor(40);
    expect(cluster.counter("us-1", "full_syncs")).toBe(1);
    expect(cluster.node("us-1").api.status().catchUp.fullSyncs).toBe(0);
    cluster.stopAll();
  });
});

it("a full sync lists the receiver's rows once a page, however many the page has brought", () => {
  withKnobs({ "catch-up-page-rows": 50, "catch-up-own-rows": 1 }, () => {
    const settings = { maxHintWindowMs: 1_000, requestIdWindowMs: 1_000 };
    const cluster = SimulatedCluster.ready({ regions: ["eu"], nodesPerRegion: 3, partitions: 1, settings });
    cluster.put("eu-1", "first", "v", ALL);
    cluster.isolate("eu-3");
    for (let at = 0; at < 400; at++) cluster.put("eu-1", `k${at}`, "v");
    cluster.runFor(25_000);
    cluster.node("eu-3").host.disk.slowFactor = 50;
    cluster.healAll();
    // A listing for each row would take 7 s, and live writes would add a flush to each.
    cluster.runFor(3_500);
    expect(cluster.counter("eu-3", "full_syncs")).toBe(1);
    expect(cluster.node("eu-3").api.status().catchUp.partitions).toBe(0);
    cluster.stopAll();
  });
});

it("nobody is blamed for tombstones, although distant replicas tell a moving clock seldom", () => {
  const cluster = SimulatedCluster.ready({ regions: ["eu", "us"], nodesPerRegion: 3, partitions: 4 });
  const blamed = new Set<string>();
  for (let key = 0; key < 400; key++) {
    cluster.begin("eu-1", deleteOf(`k${key}`));
    cluster.runFor(100);
    const blockers = key < 40 ? [] : cluster.nodes.flatMap(({ api }) => api.status().purgeBlockers);
    for (const { nodeId } of blockers) blamed.add(nodeId);
  }
  expect([...blamed]).toEqual([]);
  cluster.stopAll();
});

it("the scrub after a crash ends, although ascending keys come faster than it usually reads", () => {
  withKnobs({ "scrub-page-rows": 1 }, () => {
    const cluster = SimulatedCluster.ready({ regions: ["eu"], partitions: 1 });
    const node = cluster.node("eu-1");
    for (let key = 0; key < 1_500; key++) {
      if (key === 300) {
        cluster.kill(node);
        cluster.start(node);
      }
      cluster.begin("eu-1", putOf(`k${10_000 + key}`, "v"));
      cluster.runFor(10);
    }
    expect(cluster.counter("eu-1", "partitions_scrubbed")).toBeGreaterThan(0);
    cluster.stopAll();
  });
});

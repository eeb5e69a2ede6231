import { describe, expect, it } from "vitest";
import { encodeRowKey } from "../../../../src/codec/index.js";
import { DataType } from "../../../../src/crdt/index.js";
import { Scrubber } from "../../../../src/replication/audit/scrubber.js";
import { withKnobs } from "../../../../src/runtime/index.js";
import { putOf, SimulatedCluster } from "../../../../src/simulator/index.js";
import { Lab } from "../lab.js";
import { alike, keysUpTo, rowOf, ScriptedNode, shownRow } from "../scripted-node.js";

const ALL = { consistency: { level: "ALL" } } as const;
const KEYS = ["a", "b", "c"];

it("where one row is damaged, all others of its partition are looked at right away", () => {
  const lab = new Lab({ eu: 3 });
  for (const key of KEYS) lab.execute(1, putOf(key, "v"), ALL);
  const { environment, host, replicator } = lab.node(1);
  const [found, ...others] = KEYS.map((key) => encodeRowKey(DataType.register, "b", Buffer.from(key)));
  if (found === undefined) throw new Error("unreachable");
  for (const rowKey of others)
    expect(
      host.disk.flipBit((key) => key.toString("latin1").endsWith(rowKey) && key[0] === 0x72),
    ).toBeDefined();
  replicator.rowDamaged(0, found, true);
  lab.runFor(1_000);
  expect(environment.counters.get("rows_damaged")).toBe(others.length);
});

it("a full repair that is cancelled reads no further partition", () => {
  const cluster = SimulatedCluster.ready({ partitions: 16 });
  const { api } = cluster.node("eu-1");
  cluster.runFor(1_000);
  const scrubbed = (): number => api.counters().partitions_scrubbed ?? 0;
  const before = scrubbed();
  api.repair(true, () => undefined)();
  cluster.runFor(1_000);
  expect(scrubbed() - before).toBe(1);
  cluster.stopAll();
});

it("a full repair ends at a node that holds no partition", () => {
  const lab = new Lab({ eu: 3 }, 1, 2);
  const away = lab.nodes.find(({ number }) => !lab.view.isReplica(0, number));
  const steps: string[] = [];
  away?.replicator.repair(true, ({ kind }) => steps.push(kind));
  lab.runFor(1_000);
  expect(steps.at(-1)).toBe("done");
});

describe("the scrubber", () => {
  const INTERVAL_MS = 60_000;

  /** A node with three partitions, and the order in which their scrubs begin. */
  function scrubbing() {
    const node = new ScriptedNode(alike(3, [1, 2]));
    const begun: number[] = [];
    for (const [partition, { sketch }] of node.replicas) {
      const beginScan = sketch.beginScan.bind(sketch);
      sketch.beginScan = () => {
        begun.push(partition);
        beginScan();
      };
    }
    return { begun, node, scrubber: new Scrubber(node.environment, INTERVAL_MS) };
  }

  it("reads partitions without a sketch at once, and then one partition an interval, until the node ends", () => {
    const { begun, node, scrubber } = scrubbing();
    for (const partition of [1, 2]) node.replica(partition).sketch.markUnreadable(rowOf("k"));
    scrubber.start();
    expect(begun).toEqual([1]);
    node.runFor(1_000);
    expect(begun).toEqual([1, 2]);
    node.runFor(4 * INTERVAL_MS);
    scrubber.close();
    node.runFor(4 * INTERVAL_MS);
    expect([begun.slice(2, 5).toSorted(), begun[5]]).toEqual([[0, 1, 2], begun[2]]);
    expect([node.counts, node.logged]).toEqual([{ partitions_scrubbed: 6 }, []]);
  });

  it("comes to all partitions, although the node restarts after each one", () => {
    const { begun, node } = scrubbing();
    for (let start = 0; start < 3; start++) {
      const scrubber = new Scrubber(node.environment, INTERVAL_MS);
      scrubber.start();
      node.runFor(INTERVAL_MS + 100);
      scrubber.close();
    }
    expect(begun.toSorted()).toEqual([0, 1, 2]);
  });

  it("reads one partition at a time, and once for all requests that have waited", () => {
    const { begun, node, scrubber } = scrubbing();
    for (const partition of [2, 0, 0]) scrubber.request(partition);
    expect(begun).toEqual([2]);
    node.runFor(1_000);
    expect(begun).toEqual([2, 0]);
  });

  it.each([
    ["warns of rows that the disk has lost", false],
    ["does not warn of rows that are gone from a partition which the node has given up", true],
  ])("%s", (_name, isGivenUp) => {
    const { node, scrubber } = scrubbing();
    node.replica(1).sketch.replace(rowOf("lost"), [], shownRow("lost", 1).live);
    scrubber.request(1);
    if (isGivenUp)
      node.place([
        [1, 2],
        [2, 3],
        [1, 2],
      ]);
    node.runFor(1_000);
    const warning = {
      level: "warn",
      fields: { partition: 1 },
      message: expect.stringContaining("the disk lacks rows"),
    };
    expect([node.counts.sketches_corrected, node.logged]).toEqual(
      isGivenUp ? [undefined, []] : [1, [warning]],
    );
  });

  it("tells an operator of each partition once, also of one that leaves the node meanwhile", () => {
    const { begun, node, scrubber } = scrubbing();
    let scrubbed = 0;
    scrubber.request(0);
    scrubber.scrubAll(() => scrubbed++);
    node.place([
      [1, 2],
      [2, 3],
      [1, 2],
    ]);
    node.runFor(1_000);
    expect([scrubbed, begun]).toEqual([3, [0, 0, 2]]);
  });

  it.each(["before", "after"])(
    "reads a partition that was requested %s a repair that is given up",
    (when) => {
      const { begun, node, scrubber } = scrubbing();
      let scrubbed = 0;
      scrubber.request(0);
      if (when === "before") scrubber.request(2);
      const giveUp = scrubber.scrubAll(() => scrubbed++);
      if (when === "after") scrubber.request(2);
      giveUp();
      node.runFor(1_000);
      expect([scrubbed, begun]).toEqual([0, [0, 2]]);
    },
  );

  it("goes on for a later repair when an earlier one is given up once more", () => {
    const { node, scrubber } = scrubbing();
    let scrubbed = 0;
    const giveUp = scrubber.scrubAll(() => undefined);
    giveUp();
    scrubber.scrubAll(() => scrubbed++);
    giveUp();
    node.runFor(1_000);
    expect(scrubbed).toBe(3);
  });

  it("hurries while an operator waits, and no longer", () => {
    const { node, scrubber } = scrubbing();
    node.write(2, keysUpTo(20));
    const tookMs = (partitions: number, begin: () => void): number => {
      const [beginMs, before] = [node.world.time.nowMs, node.counts.partitions_scrubbed ?? 0];
      withKnobs({ "scrub-page-rows": 1 }, () => {
        begin();
        node.world.time.runUntil(() => node.counts.partitions_scrubbed === before + partitions, 60_000);
      });
      return node.world.time.nowMs - beginMs;
    };
    const hurriedMs = tookMs(3, () => scrubber.scrubAll(() => undefined));
    expect(tookMs(1, () => scrubber.request(2))).toBeGreaterThan(hurriedMs * 3);
  });
});

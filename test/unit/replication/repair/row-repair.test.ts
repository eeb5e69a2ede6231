import { describe, expect, it, vi } from "vitest";
import { type Actor, actorIncarnation } from "../../../../src/causality/index.js";
import { type AuditPart, encodeRowKey } from "../../../../src/codec/index.js";
import { ABSENT_ROW, DataType } from "../../../../src/crdt/index.js";
import { readCopies } from "../../../../src/node/reports/replica-copies.js";
import { RowRepair, type Views } from "../../../../src/replication/index.js";
import { getOf, putOf, SimulatedCluster } from "../../../../src/simulator/index.js";
import { syncThroughAllRows } from "../../replica/replica-fixture.js";
import { Lab } from "../lab.js";
import { clockAt, rowOf, ScriptedNode, shownRow, WRITER } from "../scripted-node.js";

const ALL = { consistency: { level: "ALL" } } as const;
const ROW = encodeRowKey(DataType.register, "b", Buffer.from("k"));

function damagedAt(lab: Lab, number: number, rowKey = ROW): void {
  const { host } = lab.node(number);
  const isRow = (key: Buffer): boolean => key[0] === 0x72 && key.toString("latin1").endsWith(rowKey);
  expect(host.disk.flipBit(isRow)).toBeDefined();
}

it("a damaged row harms nothing else while no peer takes messages", () => {
  const lab = new Lab({ eu: 3 });
  lab.execute(1, putOf("k", "v"), ALL);
  damagedAt(lab, 1);
  const { environment, replicator } = lab.node(1);
  // A link whose queue is full refuses a message in the same way, and its peer still counts as alive.
  for (const peer of [2, 3]) environment.links.down(peer);
  replicator.rowDamaged(0, ROW, true);
  const copies: string[] = [];
  readCopies(environment, { type: DataType.register, bucket: "b", key: Buffer.from("k") }, 100, (all) =>
    copies.push(...all.copies.map(({ state }) => state)),
  );
  lab.runFor(200);
  expect(copies.sort()).toEqual(["refused", "silent", "silent"]);
  for (const peer of [2, 3]) environment.links.up(peer);
  const read = lab.execute(1, getOf("k"), { consistency: { level: "QUORUM" } });
  expect(read).toMatchObject({ kind: "read", values: [{ data: Buffer.from("v") }] });
});

it("is whole again when all that it showed has come, though only we know yet that a member is closed", () => {
  const lab = new Lab({ eu: 3 });
  lab.execute(1, putOf("k", "v"), ALL);
  const { environment, replica, replicator } = lab.node(1);
  replica.closeActors(9, 4);
  lab.runFor(100);
  damagedAt(lab, 1);
  // Nobody has told a view of the members here, so nothing may be given up.
  replicator.rowDamaged(0, ROW, true);
  lab.runFor(100);
  expect(replica.rows.readPending(ROW)).toMatchObject({ damagedAt: undefined, live: [{ counter: 1 }] });
  expect(environment.counters.get("rows_lost")).toBe(0);
});

it("a replaced value does not come back from a replica that has missed the write which replaced it", () => {
  const lab = new Lab({ eu: 3 });
  const rowKey = encodeRowKey(DataType.multi, "b", Buffer.from("k"));
  const shownAt = (number: number): string[] =>
    lab
      .node(number)
      .replica.rows.readPending(rowKey)
      .live.map(({ payload }) => payload.data.toString());
  const replace = (number: number, value: string): void => {
    const read = lab.execute(number, getOf("k", "multi"), { consistency: { level: "ONE" } });
    if (read.kind !== "read") throw new Error(read.kind);
    lab.execute(number, putOf("k", value, "multi", read.context));
    lab.runFor(20);
  };
  lab.execute(1, putOf("k", "first", "multi"), ALL);
  lab.loses = (_message, from, to) => from === 2 && to === 3;
  replace(2, "second");
  replace(1, "third");
  expect(shownAt(3)).toEqual(["first", "third"]);
  damagedAt(lab, 1, rowKey);
  lab.loses = (_message, from) => from === 2;
  lab.node(1).replicator.rowDamaged(0, rowKey, true);
  lab.runFor(50);
  lab.loses = () => false;
  lab.execute(1, getOf("k", "multi"), { consistency: { level: "QUORUM" } });
  lab.runFor(100);
  expect(lab.node(1).replica.rows.readPending(rowKey).damagedAt).toBeUndefined();
  expect([1, 2, 3].map(shownAt)).toEqual([["third"], ["third"], ["third"]]);
});

it("a damaged row is fetched from a replica that the partition moves to, too", () => {
  const lab = new Lab({ eu: 2 });
  lab.execute(1, putOf("k", "v"), ALL);
  vi.spyOn(lab.view, "isNewcomer").mockImplementation((_partition, member) => member === 2);
  damagedAt(lab, 1);
  lab.node(1).replicator.rowDamaged(0, ROW, true);
  lab.runFor(100);
  expect(lab.node(1).replica.rows.readPending(ROW).live).toHaveLength(1);
});

describe("a damaged row that no other replica can make whole", () => {
  /** Two rows on each node, and that of "k" is damaged on the disk of eu-1, which is down. */
  function withDamage(nodes: number): SimulatedCluster {
    const cluster = SimulatedCluster.ready({ regions: ["eu"], nodesPerRegion: nodes, partitions: 1 });
    for (const key of ["k", "other"]) cluster.put("eu-1", key, "v", ALL);
    return cluster;
  }

  function damage(cluster: SimulatedCluster, nodeId = "eu-1"): void {
    const node = cluster.node(nodeId);
    cluster.stop(node);
    expect(node.host.disk.flipBit((key) => key.toString("latin1").endsWith(ROW))).toBeDefined();
    cluster.start(node);
  }

  it("is given up where there is no other replica", () => {
    const cluster = withDamage(1);
    damage(cluster);
    cluster.waitUntil("it serves", () => cluster.held("eu-1", "other").includes("v"));
    expect(cluster.held("eu-1", "k")).toEqual(["! ROW_DAMAGED"]);
    cluster.waitUntil("it is given up", () => cluster.counter("eu-1", "rows_lost") === 1);
    expect(cluster.put("eu-1", "k", "w", ALL)).toMatchObject({ kind: "written" });
    expect(cluster.held("eu-1", "k")).toEqual(["w"]);
    cluster.stopAll();
  });

  it("is given up where the other replica has lost its disk, which is then filled", () => {
    const cluster = withDamage(2);
    cluster.wipe(cluster.node("eu-2"));
    damage(cluster);
    cluster.runFor(10_000);
    expect(cluster.held("eu-1", "k")).toEqual(["! ROW_DAMAGED"]);
    cluster.start(cluster.node("eu-2"));
    cluster.converge();
    expect(cluster.counter("eu-1", "rows_lost")).toBe(1);
    for (const { member } of cluster.nodes) {
      expect(cluster.held(member.nodeId, "k")).toEqual([]);
      expect(cluster.held(member.nodeId, "other")).toEqual(["v"]);
    }
    cluster.stopAll();
  });

  it("is given up where the other replica has it damaged, too", () => {
    const cluster = withDamage(2);
    cluster.stop(cluster.node("eu-2"));
    damage(cluster);
    cluster.start(cluster.node("eu-2"));
    damage(cluster, "eu-2");
    cluster.waitUntil("both give it up", () => cluster.total("rows_lost") === 2, 300_000);
    expect(cluster.put("eu-1", "k", "w", ALL)).toMatchObject({ kind: "written" });
    expect(cluster.held("eu-2", "k")).toEqual(["w"]);
    cluster.stopAll();
  });

  it("keeps what a replica in doubt still has of it", () => {
    const cluster = withDamage(2);
    const { disk } = cluster.node("eu-2").host;
    const before = disk.snapshot();
    cluster.put("eu-1", "k", "later", ALL);
    cluster.kill(cluster.node("eu-2"));
    disk.rollback(before, "store");
    damage(cluster);
    cluster.start(cluster.node("eu-2"));
    cluster.converge();
    for (const { member } of cluster.nodes) expect(cluster.held(member.nodeId, "k")).toEqual(["v"]);
    cluster.stopAll();
  });
});

it("a damaged row is asked for once, however often it is met", () => {
  const lab = new Lab({ eu: 3 });
  lab.execute(1, putOf("k", "v"), ALL);
  damagedAt(lab, 1);
  lab.holds = () => true;
  for (let met = 0; met < 10; met++) lab.node(1).replicator.rowDamaged(0, ROW, true);
  lab.runFor(100);
  const asked = lab.node(1).sent.filter(({ message }) => message.type === "audit-rows-request");
  expect(asked.map(({ to }) => to).sort()).toEqual([2, 3]);
});

describe("a damaged row with a write of this node that no other replica has", () => {
  /** All replicas know who the members are, and node 1 has found the damage. */
  function damagedBeforeItSpread(): Lab {
    const lab = new Lab({ eu: 3 });
    for (const { replicator } of lab.nodes)
      replicator.start({ catchUps: new Map(), logAges: new Map(), peers: new Map() });
    for (const { number, replicator } of lab.nodes)
      for (const { environment, number: peer } of lab.nodes)
        if (peer !== number) {
          replicator.learned(peer, actorIncarnation(environment.actor));
          replicator.peerUp(peer);
        }
    lab.holds = (message) => message.type === "delta";
    lab.execute(1, putOf("k", "v"), { consistency: { level: "ONE" } });
    lab.runFor(100);
    damagedAt(lab, 1);
    lab.node(1).replicator.rowDamaged(0, ROW, true);
    lab.runFor(1_000);
    return lab;
  }

  it("is whole again once the write has reached one", () => {
    const lab = damagedBeforeItSpread();
    lab.release();
    lab.runFor(3_000);
    expect(lab.node(1).replica.rows.readPending(ROW)).toMatchObject({ damagedAt: undefined, live: [{}] });
  });

  it("ends the node if the write reaches none in time: its next incarnation can do without", () => {
    const lab = damagedBeforeItSpread();
    expect(() => lab.runFor(10_000)).toThrow("held writes of this node that no other replica has");
  });
});

describe("the repair of a damaged row", () => {
  const LACKING: AuditPart = {
    partition: 0,
    clock: clockAt(0),
    rows: [{ rowKey: rowOf("k"), live: [], ahead: ABSENT_ROW.ahead }],
  };
  const HOLDING: AuditPart = { partition: 0, clock: clockAt(1), rows: [shownRow("k", 1)] };

  /** Node 1 has found the row damaged, which held one write. The test answers for members 2 and 3. */
  function healing({ isPast = false, isAgreed = true, isOwn = false, isInDoubt = false } = {}) {
    const node = new ScriptedNode([[1, 2, 3]]);
    const replica = node.replica();
    const actor: Actor = isOwn ? node.environment.actor : WRITER;
    node.write(0, ["k"], "v", actor);
    node.rot("k");
    replica.rows.readStored(rowOf("k"));
    const views = {
      isAgreedOn: (_partition: number) => isAgreed,
      isPast: (_actor: Actor) => isPast,
      version: 1,
    };
    const repair = new RowRepair(node.environment, views as Views, {
      isInDoubt: () => isInDoubt,
      scrub: () => undefined,
    });
    repair.start();
    repair.repair(replica, rowOf("k"));
    node.settle();
    return {
      ...{ node, repair, views },
      /** Each member that was asked answers with its parts. Then the next round begins. */
      answer: (ofSecond: AuditPart[], ofThird = ofSecond): void => {
        for (const { id, to: peer } of node.take("audit-rows-request")) {
          const parts = peer === 2 ? ofSecond : ofThird;
          node.environment.calls.reply(peer, {
            type: "audit-rows-reply",
            id,
            hlc: 1n,
            isMoved: false,
            parts,
          });
        }
        node.world.time.runUntil(() => node.sent.length > 0, 10_000);
      },
      isDamaged: (): boolean => replica.rows.readPending(rowOf("k")).damagedAt !== undefined,
    };
  }

  it("gives a writer in doubt some rounds to show its write", () => {
    const { answer, isDamaged } = healing({ isInDoubt: true });
    const afterRound = (): boolean => {
      answer([LACKING]);
      return isDamaged();
    };
    expect([afterRound(), afterRound(), afterRound()]).toEqual([true, true, false]);
  });

  it("ends with the first answer that has all its writes", () => {
    const { answer, isDamaged, node, repair } = healing();
    expect(repair.fill.size).toBe(1);
    answer([HOLDING], []);
    expect([isDamaged(), node.present(0, ["k"]), repair.fill.size, node.sent]).toEqual([false, ["k"], 0, []]);
  });

  it("asks those who are alive again in each round, waits for no older call, and ends with the node", () => {
    const { node, repair } = healing();
    node.sent.length = 0;
    node.dead.add(3);
    node.runFor(10_000);
    expect(new Set(node.take("audit-rows-request").map(({ to }) => to))).toEqual(new Set([2]));
    expect(node.environment.calls.inFlight).toBe(1);
    repair.close();
    node.runFor(10_000);
    expect(node.sent).toEqual([]);
  });

  it("gives up a write of a past incarnation that nobody has, and says so", () => {
    const { answer, isDamaged, node } = healing({ isPast: true });
    answer([LACKING]);
    expect([isDamaged(), node.counts]).toEqual([false, { rows_lost: 1 }]);
    expect(node.logged).toMatchObject([
      { level: "error", fields: { partition: 0 }, message: expect.stringContaining("they are lost") },
    ]);
  });

  it.each([
    ["a replica shows no row", { isPast: true }, []],
    ["a replica shows a row without its clock", { isPast: true }, [{ ...LACKING, clock: undefined }]],
    ["the members do not agree on their incarnations", { isPast: true, isAgreed: false }, [LACKING]],
    ["the write of another node may still be on its way", {}, [LACKING]],
  ])("gives up nothing while %s", (_why, options, ofThird) => {
    const { answer, isDamaged, node } = healing(options);
    for (let round = 0; round < 10; round++) answer([LACKING], ofThird);
    expect([isDamaged(), node.counts, node.failures]).toEqual([true, {}, []]);
  });

  it.each([
    ["the members came to agree", false, 1],
    ["the view changed", true, 2],
  ])("asks again before it gives up a write if %s during a round", (_what, isAgreed, version) => {
    const { answer, isDamaged, views } = healing({ isPast: true, isAgreed });
    Object.assign(views, { isAgreedOn: () => true, version });
    answer([LACKING]);
    expect(isDamaged()).toBe(true);
    answer([LACKING]);
    expect(isDamaged()).toBe(false);
  });

  it("leaves the row to a full sync that has to bring it", () => {
    const { answer, isDamaged, node } = healing();
    node.replica().rows.sync = syncThroughAllRows(clockAt(1));
    answer([HOLDING]);
    expect(isDamaged()).toBe(true);
  });

  it("ends the node for a write of its own only after several rounds", () => {
    const { answer, node } = healing({ isOwn: true });
    answer([LACKING]);
    expect(node.failures).toEqual([]);
    for (let round = 0; round < 10; round++) answer([LACKING]);
    expect(node.failures[0]).toBe("a damaged row held writes of this node that no other replica has");
  });

  it("asks for a few rows at a time, and waits longer for answers that come late", () => {
    const { isDamaged, node, repair } = healing();
    const keys = Array.from({ length: 100 }, (_, at) => `row ${at}`);
    node.write(0, keys, "v", WRITER);
    for (const key of keys) {
      node.rot(key);
      node.replica().rows.readStored(rowOf(key));
      repair.repair(node.replica(), rowOf(key));
    }
    expect(node.environment.calls.inFlight).toBeLessThan(20);
    // Each answer takes five seconds.
    for (let round = 0; round < 200 && isDamaged(); round++) {
      const asked = node
        .take("audit-rows-request")
        .filter(({ parts }) => parts[0]?.rows[0]?.rowKey === rowOf("k"));
      node.runFor(5_000);
      for (const { id, to } of asked)
        node.environment.calls.reply(to, {
          type: "audit-rows-reply",
          id,
          hlc: 1n,
          isMoved: false,
          parts: [HOLDING],
        });
    }
    expect(isDamaged()).toBe(false);
  });

  it("takes on no more rows than its bound", () => {
    const { node, repair } = healing();
    node.dead.add(2).add(3);
    for (let row = 0; row <= (repair.fill.max ?? 0); row++)
      repair.repair(node.replica(), rowOf(`row ${row}`));
    expect(repair.fill.size).toBe(repair.fill.max);
  });
});

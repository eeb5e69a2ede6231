/** A row that a peer shows otherwise: what is lag, what is damage, and what is a write under way. */
import { describe, expect, it } from "vitest";
import { actorOf, Context } from "../../../../src/causality/index.js";
import { encodeRowKey, type RowKey } from "../../../../src/codec/index.js";
import { ABSENT_ROW, DataType } from "../../../../src/crdt/index.js";
import { AuditRows } from "../../../../src/replication/audit/rows.js";
import { DamageVotes } from "../../../../src/replication/index.js";
import { withKnobs } from "../../../../src/runtime/index.js";
import { deleteOf, putOf } from "../../../../src/simulator/index.js";
import { syncThroughAllRows } from "../../replica/replica-fixture.js";
import { Lab } from "../lab.js";
import { alike, clockAt, keysUpTo, rowOf, ScriptedNode, shownRow } from "../scripted-node.js";

const ROW = encodeRowKey(DataType.multi, "b", Buffer.from("k"));
const ALL = { consistency: { level: "ALL" } } as const;
/** No row here fails its checksum. */
const NO_HEALING = { repair: () => false };

function filled(): Lab {
  const lab = new Lab({ eu: 3 });
  expect(lab.execute(1, putOf("k", "v", "multi"), ALL)).toMatchObject({ kind: "written" });
  lab.runFor(100);
  return lab;
}

/** It lost its row, and never noticed. */
function lose(lab: Lab, number: number, ahead = ABSENT_ROW.ahead): void {
  const { rows } = lab.node(number).replica;
  rows.write(ROW, rows.readPending(ROW), { ...ABSENT_ROW, ahead });
  lab.runFor(100);
}

/** Lets node 1 make its row good by node 2's. */
function makeGood(lab: Lab): boolean | undefined {
  const { environment, replica } = lab.node(1);
  const { rows, durableClock } = lab.node(2).replica;
  const { live, ahead } = rows.readDurable(ROW);
  let isRepaired: boolean | undefined;
  new AuditRows(environment, NO_HEALING, new DamageVotes(environment)).repair(
    replica,
    { peer: 2, clock: durableClock.copy(), row: { rowKey: ROW, live, ahead } },
    (outcome) => {
      isRepaired = outcome;
    },
  );
  lab.runFor(1_000);
  return isRepaired;
}

function values(lab: Lab, number: number): string[] {
  return lab
    .node(number)
    .replica.rows.readPending(ROW)
    .live.map(({ payload }) => payload.data.toString());
}

describe("a row that a peer shows otherwise", () => {
  it("is put back when we lost it under equal clocks", () => {
    const lab = filled();
    lose(lab, 1);
    expect(makeGood(lab)).toBe(true);
    expect(values(lab, 1)).toEqual(["v"]);
  });

  it("is left alone when a delete of ours is on its way to the peer", () => {
    const lab = filled();
    lab.loses = (message) => message.type === "delta";
    lab.begin(1, deleteOf("k", "multi"));
    lab.runFor(100);
    expect(values(lab, 1)).toEqual([]);
    expect(makeGood(lab)).toBe(false);
    expect(values(lab, 1)).toEqual([]);
  });

  it("is not taken for removed because the peer that lost it names a closed member", () => {
    for (const isKnownHere of [true, false]) {
      const lab = filled();
      const ahead = new Context();
      ahead.vector.close(9, 4);
      if (isKnownHere) lab.node(1).replica.closeActors(9, 4);
      lose(lab, 2, ahead);
      expect(makeGood(lab)).toBe(false);
      expect(values(lab, 1)).toEqual(["v"]);
    }
  });

  it("is not taken for removed where it is ours that knows more", () => {
    const lab = filled();
    lab
      .node(1)
      .replica.join(ROW, { live: [], context: Context.ofDots([{ actor: actorOf(3, 7), counter: 9 }]) });
    lose(lab, 2);
    expect(makeGood(lab)).toBe(false);
    expect(values(lab, 1)).toEqual(["v"]);
  });

  it("joins what the peer knows beyond its clock", () => {
    const lab = filled();
    const [dot] = lab.node(1).replica.rows.readPending(ROW).live;
    if (dot === undefined) throw new Error("unreachable");
    // The peer has heard of a later write to the row, which replaced it, but not of those between.
    const later = {
      ...dot,
      counter: dot.counter + 5,
      payload: { ...dot.payload, data: Buffer.from("later") },
    };
    const context = Context.ofDots([dot, later]);
    lab.node(2).replica.join(ROW, { live: [later], context });
    lab.runFor(100);
    expect(values(lab, 2)).toEqual(["later"]);
    expect(makeGood(lab)).toBe(true);
    expect(values(lab, 1)).toEqual(["later"]);
  });
});

describe("the rows of an audit", () => {
  function ofTwoPartitions() {
    const node = new ScriptedNode(alike(2, [1, 2]));
    const { environment } = node;
    node.write(0, ["a", "b", "c"]);
    node.write(1, ["d", "e"]);
    const healed: RowKey[] = [];
    const votes = new DamageVotes(environment);
    const rows = new AuditRows(environment, { repair: (_replica, rowKey) => healed.push(rowKey) > 0 }, votes);
    const find = (keys: readonly string[]) => {
      const hashes = new Set(keys.map((key) => node.replica().sketch.items.keyHash(rowOf(key))));
      const found: [number, RowKey][][] = [];
      rows.find([...node.replicas.values()], hashes, (all) =>
        found.push(all.map(({ replica, rowKey }) => [replica.partition, rowKey])),
      );
      node.settle();
      return found;
    };
    return { find, healed, node, rows };
  }

  it("are found by their hashes on all pages of all partitions", () => {
    const { find } = ofTwoPartitions();
    expect(withKnobs({ "audit-list-rows": 2 }, () => find(["c", "d", "none"]))).toEqual([
      [
        [0, rowOf("c")],
        [1, rowOf("d")],
      ],
    ]);
  });

  it("are looked for no further once the keys cannot be read", () => {
    const { find, node } = ofTwoPartitions();
    node.replica().rows.scan = (_after, _limit, _view, done) => done(new Error("the disk failed"), []);
    expect(find(["d"])).toEqual([[]]);
  });

  it("are healed if they are damaged, whatever the peer shows", () => {
    const { healed, node, rows } = ofTwoPartitions();
    node.rot("a");
    const outcomes: boolean[] = [];
    rows.repair(node.replica(), { peer: 2, clock: clockAt(3), row: shownRow("a", 1) }, (is) =>
      outcomes.push(is),
    );
    expect([outcomes, healed]).toEqual([[false], [rowOf("a")]]);
  });

  it.each([
    ["are joined and counted if the peer knows more", false, { rows_repaired: 1 }],
    ["are left to a full sync that is under way", true, {}],
  ])("%s", (_name, isSyncing, counts) => {
    const { node, rows } = ofTwoPartitions();
    if (isSyncing) node.replica().rows.sync = syncThroughAllRows(clockAt(9));
    const shown = shownRow("new", 9);
    rows.repair(
      node.replica(),
      { peer: 2, clock: clockAt(3), row: { ...shown, ahead: Context.ofDots(shown.live) } },
      () => undefined,
    );
    expect([node.counts, node.present(0, ["new"])]).toEqual([counts, isSyncing ? [] : ["new"]]);
  });

  it("are looked up in the log only so often in a second, if the peer lacks many writes", () => {
    const { node, rows } = ofTwoPartitions();
    node.write(0, keysUpTo(2_000));
    const isAnswered = (): boolean => rows.touchedBeyond(node.replica(), clockAt(0)) !== undefined;
    const answers = Array.from({ length: 100 }, isAnswered);
    node.runFor(1_000);
    expect([answers.at(0), answers.at(-1), isAnswered()]).toEqual([true, false, true]);
  });

  it("have one digest for the clocks of their partitions, in whatever order these are named", () => {
    const { rows } = ofTwoPartitions();
    expect(rows.clocks([1, 0, 1])).toBe(rows.clocks([0, 1]));
    expect(rows.clocks([0])).not.toBe(rows.clocks([0, 1]));
  });
});

it("no vote is held on a row of which we know more than the peer", () => {
  const node = new ScriptedNode([[1, 2, 3]]);
  const { live, rowKey } = shownRow("k", 9);
  node.replica().join(rowKey, { live, context: Context.ofDots(live) });
  node.settle();
  const rows = new AuditRows(node.environment, NO_HEALING, new DamageVotes(node.environment));
  const outcomes: boolean[] = [];
  const row = { rowKey, live: [], ahead: ABSENT_ROW.ahead };
  rows.repair(node.replica(), { peer: 2, clock: clockAt(0), row }, (is) => outcomes.push(is));
  expect([outcomes, node.sent]).toEqual([[false], []]);
});

/** What a node answers to the audit of a peer. */
import { describe, expect, it } from "vitest";
import {
  type AuditRequestMessage,
  type AuditRowsRequest,
  messageBytes,
  type RowKey,
} from "../../../../src/codec/index.js";
import { ABSENT_ROW } from "../../../../src/crdt/index.js";
import { newDoubt, SKETCH_CELLS } from "../../../../src/replica/index.js";
import { AuditRows, clockDigest } from "../../../../src/replication/audit/rows.js";
import { AuditService, FIRST_CELLS } from "../../../../src/replication/audit/service.js";
import { DamageVotes } from "../../../../src/replication/index.js";
import { withKnobs } from "../../../../src/runtime/index.js";
import { alike, clockAt, rowOf, ScriptedNode, WRITER } from "../scripted-node.js";

const NO_ROWS: AuditRowsRequest = {
  type: "audit-rows-request",
  id: 1,
  hlc: 1n,
  clocks: undefined,
  parts: [],
  wanted: [],
  among: [],
};

/** Node 1 shares six partitions with member 2, and a seventh with member 3 alone. Partition 0 has three rows. */
function serving() {
  const node = new ScriptedNode([...alike(6, [1, 2]), [1, 3]]);
  const { environment } = node;
  node.write(0, ["a", "b", "c"]);
  const healed: RowKey[] = [];
  const rows = new AuditRows(
    environment,
    { repair: (_replica, rowKey) => healed.push(rowKey) > 0 },
    new DamageVotes(environment),
  );
  const service = new AuditService(environment, rows, {
    isBringing: () => false,
    isBusy: false,
    isMidway: () => false,
    isServing: () => false,
  });
  const ask = (request: AuditRequestMessage): void => {
    service.serve(2, request);
    node.settle();
  };
  return { ask, healed, node, rows, service };
}

function asking(keys: readonly string[], counter?: number): AuditRowsRequest {
  const rows = keys.map((key) => ({ rowKey: rowOf(key), live: [], ahead: ABSENT_ROW.ahead }));
  return {
    ...NO_ROWS,
    parts: [{ partition: 0, clock: counter === undefined ? undefined : clockAt(counter), rows }],
  };
}

describe("the first answer", () => {
  it("names the partitions that differ and those that cannot be compared, with the cells of those under equal clocks", () => {
    const { ask, node } = serving();
    node.write(1, ["d"]);
    node.write(2, ["e"]);
    node.replica(3).setDoubt(newDoubt("regressed"));
    node.settle();
    node.apply(4, ["not durable"]);
    const entries = [3, undefined, 0, 0, 0, 0, 0].map((counter, partition) => ({
      partition,
      clock: counter === undefined ? undefined : clockDigest(clockAt(counter)),
      check: 0n,
    }));
    ask({ type: "audit-request", id: 7, entries });
    const cells = node.replica().sketch.cells(0, FIRST_CELLS);
    const reply = { type: "audit-reply", id: 7, unequal: [0, 1], busy: [2, 3, 4, 6], cells } as const;
    expect([node.sent, node.counts]).toEqual([
      [{ to: 2, message: reply }],
      { audit_bytes: messageBytes(reply) },
    ]);
  });

  it("has no cells where all is equal", () => {
    const { ask, node } = serving();
    ask({
      type: "audit-request",
      id: 7,
      entries: [{ partition: 0, clock: clockDigest(clockAt(3)), check: node.replica().sketch.check }],
    });
    expect(
      node.take("audit-reply").map(({ busy, cells, unequal }) => [busy, unequal, cells.counts.length]),
    ).toEqual([[[], [], 0]]);
  });
});

it.each([
  [SKETCH_CELLS - 4, 4],
  [SKETCH_CELLS + 4, 0],
])("a request for cells from %i on gets no more than a sketch has", (from, count) => {
  const { ask, node } = serving();
  ask({ type: "audit-cells-request", id: 1, partitions: [0, 6], from, to: 1_000_000 });
  expect(node.take("audit-cells-reply").map(({ cells, check }) => [cells.counts.length, check])).toEqual([
    [count, node.replica().sketch.check],
  ]);
});

describe("a request for rows", () => {
  it("gets none that are damaged, which then heal, and none that a write on its way to the asker has touched", () => {
    const { ask, healed, node } = serving();
    node.rot("a");
    ask(asking(["a", "b", "c"], 2));
    const parts = node.take("audit-rows-reply").flatMap((reply) => reply.parts);
    expect(parts.map(({ clock, rows }) => [clock?.get(WRITER), rows.map(({ rowKey }) => rowKey)])).toEqual([
      [3, [rowOf("b")]],
    ]);
    expect(healed).toEqual([rowOf("a")]);
  });

  it("gets none, and is told so, if the clocks are equal no longer", () => {
    const { ask, node, rows } = serving();
    const clocks = rows.clocks([0]);
    node.write(0, ["d"]);
    ask({ ...asking(["a"]), clocks });
    expect(node.take("audit-rows-reply")).toMatchObject([{ isMoved: true, parts: [] }]);
  });

  it("by their hashes gets none while many others are looked up, and gets them again afterwards", () => {
    const { ask, node, service } = serving();
    const request = { ...NO_ROWS, wanted: [node.replica().sketch.items.keyHash(rowOf("b"))], among: [0] };
    const found = (): number => node.take("audit-rows-reply").filter(({ parts }) => parts.length > 0).length;
    for (let asked = 0; asked < 50; asked++) service.serve(2, request);
    node.settle();
    expect(node.sent).toHaveLength(50);
    const atOnce = found();
    expect([atOnce > 0, atOnce < 50]).toEqual([true, true]);
    ask(request);
    expect(found()).toBe(1);
  });
});

describe("a request for the list of keys", () => {
  const LIST = { type: "audit-list-request", id: 1, partition: 0, after: undefined } as const;

  it("gets one page after the other, without the rows that are damaged", () => {
    const { ask, node } = serving();
    node.rot("a");
    withKnobs({ "audit-list-rows": 2 }, () => {
      ask(LIST);
      ask({ ...LIST, after: rowOf("b") });
    });
    expect(
      node.take("audit-list-reply").map(({ entries, upTo }) => [entries.map(({ rowKey }) => rowKey), upTo]),
    ).toEqual([
      [[rowOf("b")], rowOf("b")],
      [[rowOf("c")], undefined],
    ]);
  });

  it("gets no answer for a partition that the asker does not hold, nor if the keys cannot be read", () => {
    const { ask, node } = serving();
    ask({ ...LIST, partition: 6 });
    node.replica().rows.scan = (_after, _limit, _view, done) => done(new Error("the disk failed"), []);
    ask(LIST);
    expect(node.sent).toEqual([]);
  });
});

it("a partition with a repaired row on its way to the disk cannot be compared, although its clock is durable", () => {
  const { ask, node } = serving();
  node.replica().restore(rowOf("a"), []);
  ask({
    type: "audit-request",
    id: 7,
    entries: [{ partition: 0, clock: clockDigest(clockAt(3)), check: 0n }],
  });
  expect(node.take("audit-reply")).toMatchObject([{ busy: [0], unequal: [] }]);
});

/** Large rows, too, are compared in pages that take a few milliseconds to read, here and at the peer. */
import { describe, expect, it, vi } from "vitest";
import { encodeRowKey, type RowKey } from "../../../../src/codec/index.js";
import { DataType } from "../../../../src/crdt/index.js";
import { AuditClient } from "../../../../src/replication/audit/client.js";
import { AuditRows } from "../../../../src/replication/audit/rows.js";
import { AuditWalk } from "../../../../src/replication/audit/walk.js";
import { DamageVotes } from "../../../../src/replication/index.js";
import { putOf } from "../../../../src/simulator/index.js";
import { Lab } from "../lab.js";
import { keysUpTo, rowOf, ScriptedNode } from "../scripted-node.js";

const ONE = { consistency: { level: "ONE" } } as const;
const ROWS = 9;
/** Three of these are more than a page may have. */
const LARGE = "v".repeat(100 * 1024);

/** Two nodes; one of them has some large rows that the other one lacks. */
function labWithRowsOf(number: number): Lab {
  const lab = new Lab({ eu: 2 });
  lab.loses = (message) => message.type === "delta";
  for (let row = 0; row < ROWS; row++) lab.execute(number, putOf(`k${row}`, LARGE), ONE);
  return lab;
}

/** Node 1 walks, and returns the rows that it found to differ. */
function walk(lab: Lab): RowKey[] {
  const { environment, replica } = lab.node(1);
  const rows = new AuditRows(environment, { repair: () => false }, new DamageVotes(environment));
  const differing: RowKey[] = [];
  let isComplete: boolean | undefined;
  new AuditWalk(replica, rows, new AuditClient(environment, 2), {
    differing: (found, done) => {
      differing.push(...found.map(({ rowKey }) => rowKey));
      done();
    },
    done: (outcome) => {
      isComplete = outcome;
    },
    outrun: () => undefined,
  }).begin();
  lab.runFor(1_000);
  expect(isComplete).toBe(true);
  return differing;
}

const ALL_ROWS = Array.from({ length: ROWS }, (_, row) =>
  encodeRowKey(DataType.register, "b", Buffer.from(`k${row}`)),
);

it("the peer ends its list after some large rows", () => {
  const lab = labWithRowsOf(2);
  expect(walk(lab)).toEqual(ALL_ROWS);
  const lists = lab
    .node(2)
    .sent.flatMap(({ message }) => (message.type === "audit-list-reply" ? [message.entries.length] : []));
  expect(lists).toEqual([3, 3, 3]);
});

it("we read no more than that of our own rows at a time", () => {
  const lab = labWithRowsOf(1);
  const { rows } = lab.node(1).replica;
  const read = vi.spyOn(rows, "readDurable");
  const readBefore: number[] = [];
  const scan = rows.scan.bind(rows);
  vi.spyOn(rows, "scan").mockImplementation((...question) => {
    readBefore.push(read.mock.calls.length);
    scan(...question);
  });
  expect(walk(lab)).toEqual(ALL_ROWS);
  expect(readBefore).toEqual([0, 3, 6]);
});

describe("a walk", () => {
  function walking(keys: readonly string[]) {
    const node = new ScriptedNode([[1, 2]]);
    const { environment } = node;
    node.write(0, keys);
    const replica = node.replica();
    const rows = new AuditRows(environment, { repair: () => false }, new DamageVotes(environment));
    const [pages, ends]: [RowKey[][], (boolean | "outrun")[]] = [[], []];
    new AuditWalk(replica, rows, new AuditClient(environment, 2), {
      differing: (found, done) => {
        pages.push(found.map(({ rowKey }) => rowKey));
        done();
      },
      done: (isComplete) => ends.push(isComplete),
      outrun: () => ends.push("outrun"),
    }).begin();
    /** The peer lists the rows that it has as we do, and those that it has otherwise. */
    const answer = (equal: readonly string[], other: readonly string[], upTo?: string): void => {
      const versionOf = (key: string): bigint =>
        replica.sketch.items.versionOf(replica.rows.readPending(rowOf(key)).live);
      const entries = [...equal, ...other].map((key) => ({
        rowKey: rowOf(key),
        version: other.includes(key) ? 1n : versionOf(key),
      }));
      for (const { id } of node.take("audit-list-request"))
        environment.calls.reply(2, {
          type: "audit-list-reply",
          id,
          entries,
          upTo: upTo === undefined ? undefined : rowOf(upTo),
        });
      node.settle();
    };
    return { answer, ends, node, pages };
  }

  it.each([
    ["an old key is overwritten", () => "a", []],
    ["each page has a new key", (key: string) => key, ["outrun"]],
  ])("of many pages goes on or stops while %s", (_, written, expected) => {
    const { answer, ends, node } = walking(["a", "b"]);
    answer(["a", "b"], [], "b");
    for (let page = 100; page < 250; page++) {
      node.write(0, [written(`k${page}`)]);
      answer([], [`k${page}`], `k${page}`);
    }
    expect(ends).toEqual(expected);
  });

  it("finds the rows that differ or that one side lacks, in the stretch of each page, but not our damaged ones", () => {
    const { answer, ends, node, pages } = walking(["a", "b", "d", "e", "f", "g"]);
    node.rot("g");
    answer(["a"], ["c", "b"], "d");
    answer(["e"], ["g"]);
    expect([pages, ends]).toEqual([[["b", "d", "c"].map(rowOf), [rowOf("f")]], [true]]);
  });

  it("reads all of our rows, however many are in one stretch", () => {
    const keys = keysUpTo(1_001);
    const { answer, pages } = walking(keys);
    answer([], []);
    expect(pages).toEqual([keys.map(rowOf)]);
  });

  it("is incomplete if the list of the peer does not advance", () => {
    const { answer, ends, node } = walking(["a"]);
    answer(["a"], [], "a");
    answer([], [], "a");
    expect([ends, node.sent]).toEqual([[false], []]);
  });

  it("is incomplete if our keys cannot be read", () => {
    const { answer, ends, node, pages } = walking(["a"]);
    node.replica().rows.scan = (_after, _limit, _view, done) => done(new Error("the disk failed"), []);
    answer(["a"], []);
    expect([pages, ends]).toEqual([[], [false]]);
  });
});

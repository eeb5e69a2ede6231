/** More rows differ than a sketch can tell, and the clocks differ, too. */
import { describe, expect, it } from "vitest";
import { encodeRowKey } from "../../../../src/codec/index.js";
import { ABSENT_ROW, DataType } from "../../../../src/crdt/index.js";
import { emptyCells, SKETCH_CELLS } from "../../../../src/replica/index.js";
import { AuditClient } from "../../../../src/replication/audit/client.js";
import { AuditRows } from "../../../../src/replication/audit/rows.js";
import { type AuditResult, AuditSession } from "../../../../src/replication/audit/session.js";
import { DamageVotes } from "../../../../src/replication/index.js";
import { putOf } from "../../../../src/simulator/index.js";
import { Lab } from "../lab.js";
import { keysUpTo, rowOf, shownRow } from "../scripted-node.js";
import { AuditedPair, NOTHING_FOUND } from "./audited-pair.js";

const ONE = { consistency: { level: "ONE" } } as const;
const ROWS = 400;

function fill(lab: Lab): void {
  for (let row = 0; row < ROWS; row++) lab.execute(1, putOf(`k${row}`, "v"), ONE);
  lab.runFor(100);
}

/** Lets a node compare with the other one, although their clocks differ. */
function audit(
  lab: Lab,
  number: number,
  isUrgent = false,
): Partial<AuditResult> & { readonly pages: number } {
  const { environment, replica, sent } = lab.node(number);
  const peer = 3 - number;
  let result: AuditResult | undefined;
  new AuditSession({
    environment,
    rows: new AuditRows(environment, { repair: () => false }, new DamageVotes(environment)),
    ask: new AuditClient(environment, peer),
    peer,
    settled: [],
    forced: [replica],
    lasting: (_replica, differences) => differences,
    isUrgent: () => isUrgent,
    isCatchingUp: () => false,
    scrub: () => undefined,
    done: (outcome) => {
      result = outcome;
    },
  }).begin();
  lab.world.time.runUntil(() => result !== undefined, 60_000);
  expect(result?.isComplete).toBe(true);
  return { ...result, pages: sent.filter(({ message }) => message.type === "audit-list-request").length };
}

it("reads no rows where one replica lags by hundreds of writes, and says that it has not compared them", () => {
  const lab = new Lab({ eu: 2 });
  lab.loses = (message) => message.type === "delta";
  fill(lab);
  for (const number of [1, 2])
    expect(audit(lab, number)).toMatchObject({ pages: 0, repaired: 0, busy: [0], unequal: [] });
});

it("reads them all the same if that is urgent, and takes only the lost row for a difference", () => {
  const lab = new Lab({ eu: 2 });
  lab.execute(1, putOf("lost", "v"), { consistency: { level: "ALL" } });
  lab.loses = (message) => message.type === "delta";
  fill(lab);
  expect(audit(lab, 2, true)).toMatchObject({ repaired: 0, busy: [], unequal: [] });
  const { rows } = lab.node(2).replica;
  const rowKey = encodeRowKey(DataType.register, "b", Buffer.from("lost"));
  rows.write(rowKey, rows.readPending(rowKey), ABSENT_ROW);
  lab.runFor(100);
  expect(audit(lab, 2, true)).toMatchObject({ repaired: 1, busy: [], unequal: [0] });
});

it("makes good what was lost where only some writes are on their way", () => {
  const lab = new Lab({ eu: 2 });
  fill(lab);
  const { rows } = lab.node(2).replica;
  for (let row = 0; row < ROWS; row++) {
    const rowKey = encodeRowKey(DataType.register, "b", Buffer.from(`k${row}`));
    rows.write(rowKey, rows.readPending(rowKey), ABSENT_ROW);
  }
  lab.loses = (message) => message.type === "delta";
  lab.execute(1, putOf("k0", "later"), ONE);
  const { pages, repaired } = audit(lab, 2);
  expect(pages).toBeGreaterThan(0);
  expect(repaired).toBe(ROWS - 1);
});

/** Our node has lost so many rows of each partition. */
function withLosses(...counts: number[]): AuditedPair {
  const pair = new AuditedPair(counts.length);
  for (const [partition, count] of counts.entries()) {
    const keys = keysUpTo(count).map((key) => `${partition}/${key}`);
    pair.write(partition, [...keys, `${partition}/kept`]);
    pair.ours.lose(partition, keys);
  }
  return pair;
}

describe("a comparison under equal clocks", () => {
  it("takes one round trip where all is equal", () => {
    const pair = withLosses(0, 0);
    expect([pair.run(), pair.requests()]).toEqual([NOTHING_FOUND, ["audit-request"]]);
  });

  it("takes two round trips for a few rows of several partitions, and each side repairs its own", () => {
    const pair = withLosses(1, 0, 0);
    pair.theirs.lose(2, ["2/kept"]);
    expect(pair.run()).toEqual({ ...NOTHING_FOUND, unequal: [0, 2], repaired: 1 });
    expect([pair.requests(), pair.scrubbed]).toEqual([["audit-request", "audit-rows-request"], []]);
    expect(pair.run()).toEqual(NOTHING_FOUND);
    expect(pair.theirs.present(2, ["2/kept"])).toEqual(["2/kept"]);
  });

  it("asks for more cells, and for each of them once, until the difference decodes", () => {
    const pair = withLosses(40);
    expect(pair.run()).toEqual({ ...NOTHING_FOUND, unequal: [0], repaired: 40 });
    const asked = pair.ours.take("audit-cells-request");
    expect(asked.map(({ from }) => from).slice(1)).toEqual(asked.map(({ to }) => to).slice(0, -1));
    expect(asked[0]?.from).toBeGreaterThan(0);
    expect(asked.at(-1)?.to).toBeLessThan(SKETCH_CELLS);
    expect(pair.requests()).toEqual(["audit-request", "audit-rows-request"]);
  });

  it("asks for all cells anew if the peer's rows have changed between two answers", () => {
    const pair = withLosses(40);
    pair.tamper = (message) => {
      if (message.type === "audit-cells-request" && pair.theirs.present(0, ["new"]).length === 0)
        for (const node of [pair.ours, pair.theirs]) node.apply(0, ["new"]);
      return message;
    };
    expect(pair.run()).toMatchObject({ isComplete: true, repaired: 40 });
    const [first, second] = pair.ours.take("audit-cells-request");
    expect([second?.from, second?.to]).toEqual([0, first?.to]);
  });

  it("takes the partitions one by one if together they differ by more than all cells can tell", () => {
    const pair = withLosses(200, 200);
    expect(pair.run()).toEqual({ ...NOTHING_FOUND, unequal: [0, 1], repaired: 400 });
    expect(pair.ours.take("audit-cells-request").slice(-2)).toMatchObject(
      [0, 1].map((partition) => ({ partitions: [partition], from: 0, to: SKETCH_CELLS })),
    );
    expect(pair.requests()).not.toContain("audit-list-request");
  });

  it.each([
    ["and repairs all", true, 400],
    ["and is incomplete if the list does not come", false, 0],
  ])("lists the keys of a partition that does not decode, %s", (_how, isComplete, repaired) => {
    const pair = withLosses(400);
    pair.tamper = (message) => (isComplete || message.type !== "audit-list-reply" ? message : undefined);
    expect(pair.run()).toEqual({ isComplete, busy: [], unequal: [0], repaired });
    const others = pair.requests().filter((type) => type !== "audit-cells-request");
    expect(others.slice(0, 2)).toEqual(["audit-request", "audit-list-request"]);
  });

  it.each(["audit-reply", "audit-cells-reply", "audit-rows-reply"])(
    "is incomplete if no %s comes",
    (lost) => {
      const pair = withLosses(40);
      pair.tamper = (message) => (message.type === lost ? undefined : message);
      expect(pair.run()).toMatchObject({ isComplete: false, repaired: 0 });
    },
  );

  it.each([
    ["audit-reply", SKETCH_CELLS + 1],
    ["audit-cells-reply", 1],
  ])("ends at once if an %s has %i cells, which nobody asked for", (type, count) => {
    const pair = withLosses(40);
    pair.tamper = (message) =>
      message.type === type && "cells" in message ? { ...message, cells: emptyCells(count) } : message;
    expect(pair.run()).toEqual({ ...NOTHING_FOUND, isComplete: false, unequal: [0] });
    expect(pair.requests().length).toBeLessThanOrEqual(2);
  });
});

describe("a sketch that contradicts the rows", () => {
  it.each([
    ["ours names a row that we do not have", "ours", "none", [0]],
    ["ours lacks a row that both have", "ours", "kept", [0]],
    ["the peer's names a row that nobody has", "theirs", "none", []],
  ] as const)("has our partition scrubbed, or not, where %s", (_what, side, key, scrubbed) => {
    const pair = new AuditedPair();
    pair.write(0, ["kept"]);
    const { rows, sketch } = pair[side].replica();
    const { live } = rows.readPending(rowOf(key));
    sketch.replace(rowOf(key), live, live.length === 0 ? shownRow(key, 1).live : []);
    expect([pair.run(), pair.scrubbed]).toEqual([{ ...NOTHING_FOUND, unequal: [0] }, scrubbed]);
  });
});

import { expect, test } from "vitest";
import { type Actor, actorOf, type Dot, VersionVector } from "../../../../src/causality/index.js";
import type {
  CatchUpBody,
  CatchUpPointer,
  CatchUpRequest,
  Delta,
  RowKey,
  RowSnapshot,
} from "../../../../src/codec/index.js";
import { ABSENT_ROW, type LiveDot } from "../../../../src/crdt/index.js";
import {
  notBrought,
  noteLeftOut,
  noteShown,
  progressFrom,
  reportOf,
  skipHeld,
} from "../../../../src/replication/catch-up/progress.js";
import { withKnobs } from "../../../../src/runtime/index.js";
import { rowKeyOf } from "../../replica/replica-fixture.js";
import { Lab } from "../lab.js";
import { clockAt, rowOf, ScriptedNode, WRITER } from "../scripted-node.js";

const [B, C] = [actorOf(2, 1), actorOf(3, 1)];
const [ROW, OTHER] = [rowKeyOf("row"), rowKeyOf("other")];
const PAYLOAD = { hlc: 1n, isTombstone: false, encoding: 0, expiresAtMs: 0, data: Buffer.from("v") } as const;
/** The source holds this row twice: written by B, and by C. */
const TARGET = VersionVector.from([
  [B, 2],
  [C, 2],
]);

function put(actor: Actor, counter: number, rowKey: RowKey): Delta {
  const dot = { partition: 0, actor, counter, hlc: 1n, rowKey };
  return { ...dot, requestId: undefined, following: 0, payload: PAYLOAD, replaced: [] };
}

function pointerTo({ actor, counter, ...entry }: Delta): CatchUpPointer {
  return { actor, counter, entry };
}

function liveDot({ actor, counter }: Dot): LiveDot {
  return { actor, counter, payload: PAYLOAD };
}

/** A receiver that catches up from a source whose pages the test makes up. */
function catchingUp() {
  const lab = new Lab({ eu: 2 });
  lab.loses = () => true;
  const receiver = lab.node(1);
  const lastRequest = (): CatchUpRequest => {
    const asked = receiver.sent.flatMap(({ message }) =>
      message.type === "catch-up-request" ? [message] : [],
    );
    const last = asked.at(-1);
    if (last === undefined) throw new Error("nothing was asked for");
    return last;
  };
  receiver.replicator.receive(2, {
    type: "clock",
    partition: 0,
    hlc: 1n,
    clock: TARGET,
    isInDoubt: false,
    view: 1,
    orphans: undefined,
  });
  lab.runFor(100);
  const answer = (
    entries: readonly CatchUpPointer[],
    rows: readonly RowSnapshot[],
    position: VersionVector,
    isLast = false,
  ): CatchUpRequest => {
    const { partition, session } = lastRequest();
    const body: CatchUpBody = {
      kind: "log",
      target: TARGET,
      clock: TARGET,
      entries,
      rows,
      position,
      isLast,
    };
    receiver.replicator.receive(2, { type: "catch-up-page", partition, session, hlc: 1n, body });
    lab.runFor(100);
    return lastRequest();
  };
  return { lab, receiver, answer };
}

const BOTH: RowSnapshot = {
  rowKey: ROW,
  live: [liveDot({ actor: B, counter: 1 }), liveDot({ actor: C, counter: 2 })],
  ahead: ABSENT_ROW.ahead,
};

test("what came live meanwhile is not asked for", () => {
  const { receiver, answer } = catchingUp();
  for (const counter of [1, 2]) receiver.replica.apply(put(C, counter, OTHER));
  const { position } = answer([], [], new VersionVector());
  expect(position.get(C)).toBe(2);
});

test("a row that was left out, since it comes with a later dot, comes though that dot came live meanwhile", () => {
  const { receiver, answer } = catchingUp();
  receiver.replica.apply(put(C, 1, OTHER));
  receiver.replica.apply(put(C, 2, ROW));
  const asked = answer([pointerTo(put(B, 1, ROW))], [], VersionVector.from([[B, 1]]));
  expect(asked.position.entries()).toEqual([
    [B, 1],
    [C, 1],
  ]);
  const theRest = [pointerTo(put(B, 2, OTHER)), pointerTo(put(C, 2, ROW))];
  answer(theRest, [BOTH], TARGET, true);
  expect(receiver.replica.clock.entries()).toEqual(TARGET.entries());
  expect(receiver.replica.rows.readPending(ROW).live).toHaveLength(2);
});

test("once the row has come, its dots are not asked for", () => {
  const { receiver, answer } = catchingUp();
  for (const counter of [1, 2]) receiver.replica.apply(put(C, counter, counter === 1 ? OTHER : ROW));
  answer([pointerTo(put(B, 1, ROW))], [], VersionVector.from([[B, 1]]));
  const { position } = answer([pointerTo(put(B, 2, ROW))], [BOTH], VersionVector.from([[B, 2]]));
  expect(position.get(C)).toBe(2);
});

test("where nobody knows any more what was left out, all of the log is asked for", () => {
  const { lab, receiver } = catchingUp();
  receiver.replica.apply(put(C, 1, OTHER));
  lab.runFor(100);
  const progress = { ...progressFrom(new VersionVector()), target: TARGET, leftOut: undefined };
  skipHeld(progress, receiver.replica);
  expect(progress.position.size).toBe(0);
});

test("what pages have brought is not missing any more, though no clock has it yet; a full sync has no such measure", () => {
  const session = progressFrom(VersionVector.from([[B, 10]]));
  session.position.raise(B, 40);
  expect(notBrought(100, [session])).toBe(70);
  expect(notBrought(20, [session])).toBe(1);
  session.rows = { after: undefined };
  expect(notBrought(100, [session])).toBeUndefined();
});

test("the report sums up the catch-ups whose target the replica still lacks", () => {
  const begun = { ...progressFrom(clockAt(2)), target: clockAt(12), position: clockAt(5), rowsReceived: 7 };
  const all = [
    begun,
    { ...begun, rows: { after: undefined } },
    { ...begun, floor: clockAt(4) },
    progressFrom(clockAt(2)),
    { ...begun, target: clockAt(6) },
  ];
  expect(reportOf(new Map(all.entries()), () => clockAt(6))).toEqual({
    partitions: 4,
    fullSyncs: 2,
    dotsTotal: 30,
    dotsDone: 9,
    rowsReceived: 21,
  });
});

test("a session remembers the rows that were left out up to a bound, and knows none from then on", () => {
  const progress = progressFrom(clockAt(0));
  const leave = (rowKey: RowKey) => {
    noteLeftOut(progress, { entries: [pointerTo(put(B, 1, rowKey))], rows: [] });
    return progress.leftOut;
  };
  withKnobs({ "catch-up-left-out": 1 }, () =>
    expect([ROW, OTHER, ROW].map(leave)).toEqual([new Set([ROW]), undefined, undefined]),
  );
});

test.each([
  ["up to the target", "none", 3, 3],
  ["up to what is durable", "none", 9, 4],
  ["up to a write of a row that was left out", "c", 9, 2],
])("what came live is skipped %s", (_how, leftOut, target, position) => {
  const node = new ScriptedNode([[1, 2]]);
  node.write(0, ["a", "b", "c", "d"]);
  node.apply(0, ["e"]);
  const progress = {
    ...progressFrom(clockAt(0)),
    target: clockAt(target),
    leftOut: new Set([rowOf(leftOut)]),
  };
  skipHeld(progress, node.replica());
  expect([progress.position.get(WRITER), progress.begin.get(WRITER)]).toEqual([position, 4]);
});

test.each([
  ["moves over all that came live if no row was left out", {}, 4],
  ["stays if nobody knows which rows were left out", { leftOut: undefined }, 0],
  ["stays during a full sync", { rows: { after: undefined } }, 0],
  ["stays during a copy", { copy: { after: undefined } }, 0],
])("the position %s", (_what, state, position) => {
  const node = new ScriptedNode([[1, 2]]);
  node.write(0, ["a", "b", "c", "d"]);
  const progress = { ...progressFrom(clockAt(0)), target: clockAt(2), ...state };
  skipHeld(progress, node.replica());
  expect(progress.position.get(WRITER)).toBe(position);
});

test("a full sync has to reach the clocks of all its pages, and a source that has only closed their actor does not", () => {
  const progress = progressFrom(new VersionVector());
  noteShown(progress, VersionVector.from([[B, 1]]));
  noteShown(progress, TARGET);
  expect(progress.shown).toEqual(TARGET);
  const other = VersionVector.from([
    [B, 1],
    [C, 5],
  ]);
  other.close(2, 1);
  noteShown(progress, other);
  const { shown } = progress;
  expect([shown?.counterOf(B), shown?.isClosed(B), shown?.counterOf(C)]).toEqual([2, false, 5]);
});

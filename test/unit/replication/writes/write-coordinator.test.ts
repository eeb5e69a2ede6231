/** What may happen to a write while its coordinator waits, and what a write that changes nothing tells its session. */
import { describe, expect, it } from "vitest";
import { VersionVector } from "../../../../src/causality/index.js";
import { encodeRowKey } from "../../../../src/codec/index.js";
import { DataType, rowState } from "../../../../src/crdt/index.js";
import { newDoubt } from "../../../../src/replica/index.js";
import { withKnobs } from "../../../../src/runtime/index.js";
import { deleteOf, putOf } from "../../../../src/simulator/index.js";
import { Lab } from "../lab.js";
import {
  AT_ALL,
  AT_ONE,
  keyOf,
  listOf,
  membersOf,
  replaceLayout,
  updateOf,
  verdictOf,
} from "../lab-steps.js";

const REQUEST = { requestId: "ab".repeat(16) };
const RETRY = { ...REQUEST, isRetry: true };
const CLEAR = updateOf(DataType.set, { kind: "clear" });

function adding(count: number) {
  return updateOf(DataType.set, { kind: "add-members", members: membersOf(count) });
}

describe("a write that waits for the stamps of its level", () => {
  it.each<[string, string, (lab: Lab) => void]>([
    [
      "its replica falls into doubt",
      "not caught up",
      (lab) => lab.node(1).replica.setDoubt(newDoubt("regressed")),
    ],
    ["its node loses the partition", "was moving", (lab) => replaceLayout(lab, { replicaSets: [[2, 3]] })],
    ["its clock goes wrong", "drift", (lab) => Object.assign(lab, { clockDrift: "drift" })],
  ])("is not minted if %s meanwhile", (_, said, change) => {
    const lab = new Lab({ eu: 3 });
    const write = lab.begin(1, putOf("k", "v"));
    change(lab);
    lab.runFor(100);
    expect(write.outcome).toMatchObject({ kind: "failed", message: expect.stringContaining(said) });
    expect(lab.node(1).replica.clock.size).toBe(0);
  });
});

it("removes nothing that was added after another attempt of the request found nothing to remove", () => {
  const lab = new Lab({ eu: 3 });
  const removal = updateOf(DataType.set, { kind: "remove-members", members: membersOf(1) });
  lab.holds = ({ type }) => type === "read-request";
  const slow = lab.begin(1, removal, REQUEST);
  expect(verdictOf(lab.execute(1, removal, { ...REQUEST, ...AT_ONE }))).toBe("written");
  lab.execute(1, adding(1), AT_ALL);
  lab.release();
  lab.runFor(200);
  expect(verdictOf(slow.outcome)).toBe("written");
  expect(lab.execute(1, listOf(DataType.set))).toMatchObject({ rows: [{}] });
});

it.each([
  ["a retry", "MAYBE_APPLIED", RETRY],
  ["a first attempt", "written", REQUEST],
])("after it has refused %s for its condition, a late attempt ends as %s", (_, verdict, options) => {
  const lab = new Lab({ eu: 3 });
  const value = { data: Buffer.from("v"), encoding: 0 } as const;
  const create = {
    kind: "put",
    address: keyOf(DataType.register),
    value,
    context: Buffer.alloc(0),
    condition: "absent",
  } as const;
  lab.execute(1, putOf("k", "old"), AT_ALL);
  expect(verdictOf(lab.execute(1, create, options))).toBe("CONDITION_FAILED");
  lab.execute(1, deleteOf("k"), AT_ALL);
  expect(verdictOf(lab.execute(1, create, REQUEST))).toBe(verdict);
});

describe("the retry of a session's removal that was applied", () => {
  /** Node 1 has applied the removal, and lacks a later write of node 2. */
  function applied(): Lab {
    const lab = new Lab({ eu: 2 });
    lab.execute(1, adding(1));
    lab.execute(1, CLEAR, REQUEST);
    lab.loses = ({ type }) => type === "delta";
    lab.execute(2, putOf("other", "v"), AT_ONE);
    return lab;
  }

  it("has seen what the replicas of its level have", () => {
    const lab = applied();
    const outcome = lab.execute(1, CLEAR, { ...RETRY, session: new VersionVector() });
    expect(outcome.kind === "written" && outcome.seen?.get(lab.node(2).environment.actor)).toBe(1);
  });

  it("times out as a write if they cannot be read, which a retry outside of a session does not need", () => {
    const lab = applied();
    lab.loses = ({ type }) => type === "range-request";
    expect(lab.execute(1, CLEAR, { ...RETRY, session: new VersionVector() })).toMatchObject({
      reason: "QUORUM_TIMEOUT",
      message: expect.stringContaining("acknowledged"),
    });
    expect(verdictOf(lab.execute(1, CLEAR, RETRY))).toBe("written");
  });
});

it("lets a session see the removal that made its delete unnecessary, though the clock does not cover it yet", () => {
  const lab = new Lab({ eu: 2 });
  const rowKey = encodeRowKey(DataType.multi, "b", Buffer.from("k"));
  const { environment, replica } = lab.node(2);
  lab.loses = ({ type }) => type === "delta";
  lab.execute(2, putOf("k", "v", "multi"), AT_ONE);
  const request = { ...AT_ONE, ...REQUEST, session: new VersionVector() };
  lab.execute(1, deleteOf("k", "multi"), request);
  lab.execute(2, deleteOf("k", "multi"), AT_ONE);
  lab.node(1).replica.join(rowKey, rowState(replica.rows.readDurable(rowKey), replica.clock));
  const outcome = lab.execute(1, deleteOf("k", "multi"), request);
  expect(outcome.kind === "written" && outcome.seen?.entries()).toEqual([[environment.actor, 2]]);
});

describe("a clear", () => {
  it("fails with the error of a disk on which its rows cannot be listed", () => {
    const lab = new Lab({ eu: 1 });
    lab.execute(1, adding(1));
    lab.node(1).replica.rows.scanWithin = (_range, _limit, _view, done) => done(new Error("unreadable"), []);
    expect(lab.execute(1, CLEAR)).toMatchObject({ reason: "STORAGE_FAILED", message: "unreadable" });
  });

  it("takes no further step after its deadline", () =>
    withKnobs({ "clear-page-rows": 2 }, () => {
      const lab = new Lab({ eu: 1 });
      lab.execute(1, adding(9));
      lab.node(1).host.disk.slowFactor = 100;
      expect(verdictOf(lab.execute(1, CLEAR, { timeoutMs: 1 }))).toBe("QUORUM_TIMEOUT");
      lab.runFor(10_000);
      lab.node(1).host.disk.slowFactor = 1;
      const left = lab.execute(1, listOf(DataType.set));
      expect(left.kind === "page" && left.rows.length).toBeGreaterThanOrEqual(7);
    }));
});

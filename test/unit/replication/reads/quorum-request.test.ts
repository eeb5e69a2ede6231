/** Whom a read asks and repairs, and how it ends when they do not answer. */
import { describe, expect, it, vi } from "vitest";
import { VersionVector } from "../../../../src/causality/index.js";
import { encodeRowKey } from "../../../../src/codec/index.js";
import { DataType } from "../../../../src/crdt/index.js";
import { newDoubt } from "../../../../src/replica/index.js";
import { Waits } from "../../../../src/replication/index.js";
import { LAYOUT_CHANGED } from "../../../../src/replication/operations/failures.js";
import { deleteOf, getOf, putOf } from "../../../../src/simulator/index.js";
import { rowStoreKey } from "../../../../src/storage/index.js";
import { Lab } from "../lab.js";
import {
  AT_ALL,
  AT_ONE,
  hearOfLaterLayout,
  leftAt,
  listOf,
  membersOf,
  replaceLayout,
  sentBy,
  updateOf,
  verdictOf,
} from "../lab-steps.js";

const TWO = { consistency: { level: "TWO" } } as const;
const GET = getOf("k", "multi");
const ADD = updateOf(DataType.set, { kind: "add-members", members: membersOf(2) });

/** Only node 1 has a value and a set. */
function ahead(replicas: number): Lab {
  const lab = new Lab({ eu: replicas });
  lab.loses = ({ type }) => type === "delta";
  for (const write of [putOf("k", "v", "multi"), ADD]) lab.execute(1, write, AT_ONE);
  lab.runFor(10);
  return lab;
}

describe("the repair of a read", () => {
  /** Node 1 reads, and something changes before the reply to its repair arrives. */
  function repairedAfter(change: (lab: Lab) => void) {
    const lab = ahead(3);
    lab.holds = ({ type }) => type === "repair-reply";
    const read = lab.begin(1, GET);
    lab.runFor(20);
    const asked = sentBy(lab, 1, "read-request").length;
    change(lab);
    lab.release();
    lab.runFor(1_100);
    return { outcome: read.outcome, isAskedAgain: sentBy(lab, 1, "read-request").length > asked };
  }

  it("gives no result if the node hears of a later layout meanwhile, and does not get it", () => {
    const { outcome } = repairedAfter((lab) => void hearOfLaterLayout(lab, 1, 3));
    expect(outcome).toEqual(LAYOUT_CHANGED);
  });

  it.each([
    ["a later layout", 1, true],
    ["the same layout", 0, false],
  ])("is followed by another read or not, if the node goes by %s meanwhile", (_, later, isAskedAgain) => {
    const read = repairedAfter((lab) => replaceLayout(lab, { version: lab.view.layout.version + later }));
    expect(read).toMatchObject({ outcome: { kind: "read" }, isAskedAgain });
  });

  it("is offered to one replica after the other while they are silent, and leaves nothing behind", () => {
    const lab = ahead(5);
    lab.loses = ({ type }, _from, to) => type === "repair-request" && to < 4;
    expect(verdictOf(lab.execute(1, GET, TWO))).toBe("read");
    expect(sentBy(lab, 1, "repair-request").map(({ to }) => to)).toEqual([2, 3, 4]);
    expect(leftAt(lab, 1)).toEqual({ calls: 0, timers: 0 });
  });

  it.each([
    ["answers late", true],
    ["stays silent", false],
  ])("is noted as a wait for a replica that %s", (_, isAnswered) => {
    const lab = ahead(2);
    const waits = new Waits();
    lab.holds = ({ type }) => type === "repair-reply";
    lab.begin(1, GET, { waits });
    lab.runFor(300);
    if (isAnswered) lab.release();
    lab.runFor(1_000);
    const long = waits.all.filter(({ fromMs, toMs }) => toMs - fromMs > 250);
    expect(long).toMatchObject([{ on: "replica", member: 2, isAnswered }]);
  });

  it("of this node's replica is noted as a wait for its disk", () => {
    const waits = new Waits();
    ahead(2).execute(2, GET, { waits });
    expect(waits.all.at(-1)).toMatchObject({ on: "disk", member: undefined, isAnswered: true });
  });

  it.each([
    ["a row", GET, 1],
    ["a page", listOf(DataType.set), 2],
  ])(
    "of %s is offered again, less and less often, to a replica whose disk stands still",
    (_, operation, rows) => {
      const lab = ahead(2);
      const isBehind = vi.spyOn(lab.node(2).environment.commit, "isBehind", "get").mockReturnValue(true);
      const read = lab.begin(1, operation, TWO);
      lab.runFor(600);
      expect(sentBy(lab, 1, "repair-request")).toHaveLength(3 * rows);
      isBehind.mockRestore();
      lab.runFor(200);
      expect(read.outcome?.kind).toMatch(/read|page/);
      expect(leftAt(lab, 1)).toEqual({ calls: 0, timers: 0 });
    },
  );

  it("leaves no timer behind for a replica that has refused, once another one has taken it", () => {
    const lab = ahead(3);
    vi.spyOn(lab.node(2).environment.commit, "isBehind", "get").mockReturnValue(true);
    expect(verdictOf(lab.execute(1, GET, TWO))).toBe("read");
    expect(leftAt(lab, 1)).toEqual({ calls: 0, timers: 0 });
  });

  it("of a page begins the read anew only once, though each of its rows finds that a replica has restarted", () => {
    const lab = ahead(3);
    lab.loses = ({ type }, from) => type === "delta" || (type === "repair-reply" && from === 2);
    const read = lab.begin(1, listOf(DataType.set));
    lab.world.time.runUntil(() => sentBy(lab, 1, "repair-request").length > 0, 1_000);
    const { liveness } = lab.node(1).environment;
    vi.spyOn(liveness, "incarnationOf").mockImplementation((member) => (member === 2 ? 1 : 0));
    // The lab throws if there is another outcome.
    lab.runFor(1_100);
    expect(read.outcome).toMatchObject({ rows: [{}, {}] });
    expect(sentBy(lab, 1, "range-request").map(({ to }) => to)).toEqual([2, 2]);
  });

  it("of a page does not count a replica that puts its rows off", () => {
    const lab = ahead(2);
    vi.spyOn(lab.node(2).environment.commit, "isBehind", "get").mockReturnValue(true);
    expect(lab.execute(1, listOf(DataType.set), TWO)).toMatchObject({
      reason: "QUORUM_TIMEOUT",
      metadata: { required: "2", received: "1" },
    });
  });
});

describe("a read of a session whose own replica is slow", () => {
  /** The session was admitted by node 1, whose page is still being read. */
  function begun(lab: Lab) {
    const { environment, replica } = lab.node(1);
    const session = VersionVector.from([[environment.actor, replica.clock.get(environment.actor)]]);
    lab.node(1).host.disk.slowFactor = 1e6;
    return lab.begin(1, listOf(DataType.set), { ...AT_ONE, session });
  }

  it("shows nothing of a replica that lacks what the session has seen, and says why at its deadline", () => {
    const lab = ahead(2);
    const read = begun(lab);
    lab.runFor(1_100);
    expect(verdictOf(read.outcome)).toBe("SESSION_BEHIND");
  });
});

it("notes whom it waited for: those that answered, those that were lost, and those that stayed silent", () => {
  const lab = new Lab({ eu: 5 });
  const waits = new Waits();
  lab.loses = (_message, from) => from > 2;
  const read = lab.begin(1, GET, { waits });
  lab.runFor(20);
  lab.breakLink(1, 3);
  lab.runFor(1_000);
  expect(read.outcome).toMatchObject({
    reason: "QUORUM_TIMEOUT",
    metadata: { required: "3", received: "2" },
  });
  expect(waits.all.map(({ isAnswered, member, on }) => [on, member, isAnswered])).toEqual([
    ["replica", 2, true],
    ["replica", 3, false],
    ["replica", 4, false],
    ["replica", 5, false],
  ]);
  expect(waits.all.slice(0, 2).map(({ fromMs, toMs }) => Math.round(toMs - fromMs))).toEqual([10, 20]);
  expect(leftAt(lab, 1)).toEqual({ calls: 0, timers: 0 });
});

it("fails at once when too few replicas are left that can answer, and says how many", () => {
  const lab = new Lab({ eu: 3 });
  lab.node(3).replica.setDoubt(newDoubt("regressed"));
  const read = lab.begin(1, GET, AT_ALL);
  lab.runFor(20);
  expect(read.outcome).toMatchObject({
    reason: "QUORUM_UNAVAILABLE",
    metadata: { required: "3", alive: "2" },
  });
  expect(leftAt(lab, 1)).toEqual({ calls: 0, timers: 0 });
});

it("waits for the later layout by which a replica has given up the partition", () => {
  const lab = new Lab({ eu: 2 });
  lab.holds = ({ type }) => type === "read-request";
  const read = lab.begin(1, GET, AT_ALL);
  lab.runFor(20);
  hearOfLaterLayout(lab, 1, 2);
  vi.spyOn(lab.node(2).environment, "replica").mockReturnValue(undefined);
  lab.release();
  lab.runFor(1_100);
  expect(read.outcome).toEqual(LAYOUT_CHANGED);
});

it("leaves no timer and no call behind when no repair is needed", () => {
  const lab = new Lab({ eu: 3 });
  lab.loses = (_message, from) => from === 2;
  expect(verdictOf(lab.execute(1, GET))).toBe("read");
  expect(leftAt(lab, 1)).toEqual({ calls: 0, timers: 0 });
});

it("waits for no slow replica's answer any more once it repairs", () => {
  const lab = ahead(3);
  lab.loses = ({ type }, from) => from === 2 || type === "repair-reply";
  lab.begin(1, GET);
  lab.world.time.runUntil(() => sentBy(lab, 1, "repair-request").length > 0, 1_000);
  expect(leftAt(lab, 1).calls).toBe(1);
});

it("sends each stale replica only the rows of a page that it lacks, and all of them to one that takes its place", () => {
  const lab = new Lab({ eu: 3 });
  lab.loses = ({ type }) => type === "delta";
  const members = membersOf(3);
  lab.execute(1, updateOf(DataType.set, { kind: "add-members", members: members.slice(0, 1) }), AT_ONE);
  lab.execute(2, updateOf(DataType.set, { kind: "add-members", members: members.slice(1) }), AT_ONE);
  lab.runFor(10);
  lab.loses = ({ type }, from) => type === "repair-reply" && from === 2;
  expect(lab.execute(1, listOf(DataType.set))).toMatchObject({ rows: [{}, {}, {}] });
  expect(sentBy(lab, 1, "repair-request").map(({ to }) => to)).toEqual([2, 3, 3, 3]);
});

it("shows a value that another replica has silently lost, and calls a vote on it", () => {
  const lab = new Lab({ eu: 3 });
  lab.execute(1, putOf("k", "v", "multi"), AT_ALL);
  const stored = rowStoreKey(0, encodeRowKey(DataType.multi, "b", Buffer.from("k")));
  lab.node(2).host.disk.loseRecord((key) => key.toString("latin1") === stored);
  expect(lab.execute(1, GET)).toMatchObject({ values: [{ data: Buffer.from("v") }] });
  expect(lab.node(1).replicator.fills().audit_votes?.size).toBe(1);
});

it("repairs a replica that shows the same and has not heard of a removal, and not itself", () => {
  const lab = ahead(2);
  lab.execute(1, deleteOf("k", "multi"), AT_ONE);
  lab.runFor(10);
  const join = vi.spyOn(lab.node(1).replica, "join");
  lab.execute(1, GET);
  expect([sentBy(lab, 1, "repair-request").length, join.mock.calls.length]).toEqual([1, 0]);
});

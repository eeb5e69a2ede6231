/** What may happen to a write while its coordinator waits, and what a write that changes nothing tells its session. */
import { describe, expect, it } from "vitest";
import { VersionVector } from "../../../../src/causality/index.js";
import { encodeRowKey } from "../../../../src/codec/index.js";
import { DataType, rowState } from "../../../../src/crdt/index.js";
import { newDoubt } from "../../../../src/replica/index.js";
import type { Operation, Outcome } from "../../../../src/replication/index.js";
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
  sentBy,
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
    ["its clock goes wrong", "drift", (lab) => Object.assign(lab, { clockDrift: "drift" })],
  ])("is not minted if %s meanwhile", (_, said, change) => {
    const lab = new Lab({ eu: 3 });
    const write = lab.begin(1, putOf("k", "v"));
    change(lab);
    lab.runFor(100);
    expect(write.outcome).toMatchObject({ kind: "failed", message: expect.stringContaining(said) });
    expect(lab.node(1).replica.clock.size).toBe(0);
  });

  it("is minted by another replica if its node loses the partition meanwhile", () => {
    const lab = new Lab({ eu: 3 });
    const write = lab.begin(1, putOf("k", "v"));
    replaceLayout(lab, { replicaSets: [[2, 3]] });
    lab.runFor(100);
    expect(verdictOf(write.outcome)).toBe("written");
    const minted = lab.nodes.map(({ environment, replica }) => replica.clock.get(environment.actor));
    expect(minted).toEqual([0, 1, 0]);
  });

  it("is not minted by a replica that its node has dropped meanwhile, though the partition has come back", () => {
    const lab = new Lab({ eu: 3 });
    const { environment, replica: dropped } = lab.node(1);
    lab.begin(1, putOf("k", "v"));
    const { replica: present } = new Lab({ eu: 3 }).node(1);
    present.setDoubt(newDoubt("empty"));
    dropped.giveUp();
    Object.assign(environment, { replica: () => present });
    lab.runFor(100);
    expect(dropped.clock.get(environment.actor)).toBe(0);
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
  expect(outcome.kind === "written" && outcome.seen?.entries()).toContainEqual([environment.actor, 2]);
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

const REMOVAL = updateOf(DataType.set, { kind: "remove-members", members: membersOf(1) });

function putIf(condition: "absent" | "unchanged", type: DataType, after?: Outcome): Operation {
  const context = after?.kind === "written" ? after.context : Buffer.alloc(0);
  return {
    kind: "put",
    address: keyOf(type),
    value: { data: Buffer.from("v"), encoding: 0 },
    context,
    condition,
  };
}

describe("a write with too few live replicas", () => {
  /** Node 4 holds no replica, and may be a fallback. */
  function without(...dead: number[]): Lab {
    const lab = new Lab({ eu: 4 }, 1, 3);
    replaceLayout(lab, { replicaSets: [[1, 2, 3]] });
    for (const member of dead) lab.dead.add(member);
    lab.loses = (_message, _from, to) => dead.includes(to);
    return lab;
  }

  it.each([
    [false, { reason: "QUORUM_UNAVAILABLE", metadata: { required: "2", alive: "1" } }],
    [true, { reason: "NOT_READY" }],
  ])("is refused before anything is written (the node has just started: %s)", (isDiscovering, refusal) => {
    const lab = without(2, 3);
    Object.assign(lab.node(1).environment.liveness, { isDiscovering });
    expect(lab.begin(1, adding(1)).outcome).toMatchObject(refusal);
    expect(lab.node(1).replica.clock.size).toBe(0);
  });

  it("uses a fallback if it is sloppy, and removes what can be reached", () => {
    const lab = without(2, 3);
    for (const write of [adding(1), REMOVAL])
      expect(lab.execute(1, write, { isSloppy: true })).toMatchObject({ acksReceived: 1, fallbackAcks: 1 });
  });

  it("is refused though it is sloppy if it has a condition", () => {
    expect(verdictOf(without(2, 3).execute(1, putIf("absent", DataType.register), { isSloppy: true }))).toBe(
      "QUORUM_UNAVAILABLE",
    );
  });

  it("is not one whose level can just be met: that one reads at its level and uses no fallback", () => {
    const lab = without(3);
    expect(lab.execute(1, adding(1), { isSloppy: true })).toMatchObject({ acksReceived: 2, fallbackAcks: 0 });
    lab.execute(1, REMOVAL, { isSloppy: true });
    expect([sentBy(lab, 1, "read-request").length, sentBy(lab, 1, "hold-request")]).toEqual([1, []]);
  });
});

it("gives up a first attempt whose request id a peer has looked up while it waited", () => {
  const lab = new Lab({ eu: 3 });
  const write = lab.begin(1, putOf("k", "v"), REQUEST);
  lab.node(1).replicator.receive(2, { type: "lookup-request", id: 7, partition: 0, ...REQUEST });
  lab.runFor(100);
  expect([verdictOf(write.outcome), lab.node(1).replica.clock.size]).toEqual(["MAYBE_APPLIED", 0]);
});

it("waits for the replicas of the layout by which it is minted, and not of the one by which it began", () => {
  const lab = new Lab({ eu: 3 });
  lab.loses = ({ type }, from) => type === "ack" && from === 3;
  const write = lab.begin(1, adding(1), { ...RETRY, ...AT_ALL });
  replaceLayout(lab, { replicaSets: [[1, 2]], version: lab.view.layout.version + 1 });
  lab.node(1).replicator.layoutChanged({ left: [], opened: [] });
  lab.runFor(500);
  expect(write.outcome).toMatchObject({ kind: "written", acksReceived: 2 });
});

describe("the answer to a write", () => {
  it.each([
    ["an update", adding(1)],
    ["a removal of nothing", REMOVAL],
  ])("has neither a context nor dots for %s outside of a session", (_, write) => {
    const lab = new Lab({ eu: 2 });
    expect(lab.execute(1, write)).toEqual({
      ...{ kind: "written", hlc: expect.any(BigInt), context: Buffer.alloc(0) },
      ...{ acksReceived: 2, fallbackAcks: 0 },
    });
    expect(sentBy(lab, 1, "read-request").length).toBeLessThanOrEqual(1);
  });

  it.each(["register", "multi"] as const)(
    "has a context with which a %s counts as unchanged until the next write",
    (type) => {
      const lab = new Lab({ eu: 1 });
      const put = lab.execute(1, putOf("k", "v", type));
      const again = lab.execute(1, putIf("unchanged", DataType[type], put));
      const deleted = lab.execute(1, deleteOf("k", type));
      const stale = lab.execute(1, putIf("unchanged", DataType[type], again));
      const fresh = lab.execute(1, putIf("unchanged", DataType[type], deleted));
      expect([again, stale, fresh].map(verdictOf)).toEqual(["written", "CONDITION_FAILED", "written"]);
    },
  );

  it("tells a session what its level has seen, also where there was nothing to remove", () => {
    const lab = new Lab({ eu: 2 });
    lab.loses = ({ type }) => type === "delta";
    lab.execute(2, putOf("other", "v"), AT_ONE);
    const outcome = lab.execute(1, CLEAR, { session: new VersionVector() });
    expect(outcome.kind === "written" && outcome.seen?.entries()).toEqual([
      [lab.node(2).environment.actor, 1],
    ]);
  });
});

describe("a clear in steps", () => {
  /** Something goes wrong once the clear has removed so many members. */
  function disturbed(removed: number, disturb: (lab: Lab) => void): Outcome | undefined {
    return withKnobs({ "clear-page-rows": 2 }, () => {
      const lab = new Lab({ eu: 2 });
      const { environment, replica } = lab.node(1);
      lab.execute(1, adding(12));
      const clear = lab.begin(1, CLEAR);
      lab.world.time.runUntil(() => replica.clock.get(environment.actor) >= 12 + removed, 1_000);
      disturb(lab);
      lab.runFor(2_000);
      return clear.outcome;
    });
  }

  const silence = (lab: Lab): void => {
    lab.loses = () => true;
  };
  const lose = (lab: Lab): void => void lab.dead.add(2);

  it.each([
    ["silent before the first step", "QUORUM_TIMEOUT", 0, silence, "this attempt has written nothing"],
    ["silent after it", "QUORUM_TIMEOUT", 1, silence, "the replicas that acknowledged the write keep it"],
    ["lost before the first step", "QUORUM_UNAVAILABLE", 0, lose, "nothing was done"],
    ["lost after it", "MAYBE_APPLIED", 1, lose, "a part of the elements is cleared"],
  ])(
    "whose level is %s ends with %s, and says what state it has left",
    (_, reason, removed, disturb, said) => {
      expect(disturbed(removed, disturb)).toMatchObject({ reason, message: expect.stringContaining(said) });
    },
  );

  it("waits for its level to hold its last step, where another write has removed the rest", () =>
    withKnobs({ "clear-page-rows": 2 }, () => {
      const lab = new Lab({ eu: 2 });
      const { environment, replica } = lab.node(1);
      lab.execute(1, adding(3));
      lab.loses = ({ type }) => type === "ack";
      const clear = lab.begin(1, CLEAR);
      lab.world.time.runUntil(() => replica.clock.get(environment.actor) > 3, 1_000);
      lab.begin(1, updateOf(DataType.set, { kind: "remove-members", members: membersOf(3) }), AT_ONE);
      lab.runFor(2_000);
      expect(verdictOf(clear.outcome)).toBe("QUORUM_TIMEOUT");
    }));
});

it("tells a write whose first read is late what became of the write, with the counts of the read", () => {
  const lab = new Lab({ eu: 2 });
  lab.execute(1, adding(1));
  lab.loses = () => true;
  const removal = lab.begin(1, REMOVAL);
  lab.runFor(2_000);
  expect(removal.outcome).toMatchObject({
    reason: "QUORUM_TIMEOUT",
    message: expect.stringMatching(/^1 of 2 replicas answered .* this attempt has written nothing/),
    metadata: { required: "2", received: "1" },
  });
  expect(lab.execute(1, listOf(DataType.set), AT_ONE)).toMatchObject({ rows: [{}] });
});

it("brings to its level the removal of another write that has left it nothing to do", () => {
  const lab = new Lab({ eu: 2 });
  lab.execute(1, adding(1));
  lab.loses = ({ type }) => type === "delta";
  const slow = lab.begin(1, REMOVAL);
  lab.execute(1, REMOVAL, AT_ONE);
  lab.runFor(200);
  expect(verdictOf(slow.outcome)).toBe("written");
  expect(lab.execute(2, listOf(DataType.set), AT_ONE)).toMatchObject({ rows: [] });
});

it("tells the session of a clear in steps what the replicas of every step have seen", () =>
  withKnobs({ "clear-page-rows": 2 }, () => {
    const lab = new Lab({ eu: 3 });
    const { environment, replica } = lab.node(1);
    lab.execute(1, adding(12), AT_ALL);
    lab.loses = ({ type }, from) => type === "delta" && from === 2;
    lab.execute(2, putOf("other", "v"), AT_ONE);
    const clear = lab.begin(1, CLEAR, { session: new VersionVector() });
    lab.world.time.runUntil(() => replica.clock.get(environment.actor) > 12, 1_000);
    lab.dead.add(2);
    lab.runFor(1_000);
    expect(clear.outcome?.kind === "written" && clear.outcome.seen?.get(lab.node(2).environment.actor)).toBe(
      1,
    );
  }));

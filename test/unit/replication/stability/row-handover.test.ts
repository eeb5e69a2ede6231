/** Rows with writes that no clock tells of go with a partition wherever it moves (rule 25). */
import { describe, expect, it, vi } from "vitest";
import { actorOf, Context } from "../../../../src/causality/index.js";
import { changeState, DataType } from "../../../../src/crdt/index.js";
import { newDoubt } from "../../../../src/replica/index.js";
import { RowHandover } from "../../../../src/replication/stability/row-handover.js";
import { live } from "../../crdt/row-builders.js";
import { rowKeyOf } from "../../replica/replica-fixture.js";
import { Lab } from "../lab.js";
import { nextDelta, write, writeAhead } from "../next-delta.js";
import { ScriptedNode } from "../scripted-node.js";

it.each([
  ["of each step, though those of an earlier one have them", 3],
  ["that take the place of dead ones in the middle of a step", 2],
])("gives them to the next replicas %s", (_, later) => {
  const lab = new Lab({ eu: 3 });
  const { environment, replica } = lab.node(1);
  // Of an author whose disk is gone, with all that it wrote before.
  const dot = live(actorOf(9, 1), 5, 1_000);
  const rowKey = rowKeyOf("k");
  replica.join(rowKey, { live: [dot], context: Context.ofDots([dot]) });
  const handover = new RowHandover(environment);
  const holdersAfter = (since: number, member: number): number[] => {
    const isEnough = (holders: ReadonlySet<number>): boolean => holders.has(member);
    const receivers = { since, members: [member], isEnough, withLater: false };
    for (let round = 0; round < 10 && !handover.isDone(replica, receivers); round++) lab.runFor(200);
    return [2, 3].filter((number) => lab.node(number).replica.rows.readDurable(rowKey).live.length === 1);
  };
  expect(holdersAfter(2, 2)).toEqual([2]);
  expect(holdersAfter(later, 3)).toEqual([2, 3]);
  handover.clear();
});

it("hands over a delete that is ahead of the clock of a replica in doubt", () => {
  const lab = new Lab({ eu: 2 });
  const [giver, receiver] = [lab.node(1), lab.node(2)];
  const [rowKey, writer] = [rowKeyOf("k", DataType.multi), actorOf(8, 1)];
  for (const { replica } of [giver, receiver]) replica.apply({ ...nextDelta(replica, writer, "k"), rowKey });
  const removal = {
    actor: actorOf(9, 1),
    counter: 5,
    payload: undefined,
    replaced: [{ actor: writer, counter: 1 }],
  };
  giver.replica.join(rowKey, changeState(removal));
  giver.replica.setDoubt(newDoubt("regressed"));
  const handover = new RowHandover(giver.environment);
  const receivers = {
    since: 2,
    members: [2],
    isEnough: (holders: ReadonlySet<number>) => holders.has(2),
    withLater: false,
  };
  expect(receiver.replica.rows.readPending(rowKey).live).toHaveLength(1);
  for (let round = 0; round < 10 && !handover.isDone(giver.replica, receivers); round++) lab.runFor(200);
  expect(receiver.replica.rows.readPending(rowKey).live).toEqual([]);
  handover.clear();
});

it("are not looked for on the disk where there can be none", () => {
  const { environment, replica } = new Lab({ eu: 2 }).node(1);
  const list = vi.spyOn(replica.aheadRows, "list");
  const handover = new RowHandover(environment);
  const receivers = { since: 2, members: [2], isEnough: () => false, withLater: false };
  replica.rows.mayBeAhead = false;
  expect(handover.isDone(replica, receivers)).toBe(true);
  expect(list).not.toHaveBeenCalled();
  handover.clear();
});

const GONE = actorOf(9, 1);

/** Member 1 has some rows that are ahead, and members 2 and 3 have to get them. */
function handoverOf(rows: number, withLater = false) {
  const member = ScriptedNode.among({ eu: 3 });
  const replica = member.replica();
  const rowKeys = Array.from({ length: rows }, (_, at) => writeAhead(replica, GONE, 5 + at, `k${100 + at}`));
  const handover = new RowHandover(member.environment);
  const isEnough = (holders: ReadonlySet<number>): boolean => holders.size === 3;
  const isDone = (since = 2): boolean =>
    handover.isDone(replica, { since, members: [1, 2, 3], isEnough, withLater });
  /** Asks in every round, as the moves do. Returns the requests of that time. */
  const goOnFor = (ms: number) => {
    for (let atMs = 0; atMs < ms; atMs += 200) {
      isDone();
      member.runFor(200);
    }
    return member.take("repair-request");
  };
  /** The others refuse. */
  const takenBy = (...peers: number[]): void => {
    member.answers = (message, to) =>
      message.type === "repair-request"
        ? { type: "repair-reply", id: message.id, outcome: peers.includes(to) ? "done" : "later" }
        : undefined;
  };
  return { goOnFor, handover, isDone, member, replica, rowKeys, takenBy };
}

describe("rows that are ahead", () => {
  it("go once to each receiver, all of them, and then the handover stays done", () => {
    const { goOnFor, isDone, rowKeys, takenBy } = handoverOf(20);
    takenBy(2, 3);
    const given = goOnFor(200).map(({ rowKey, to }) => [rowKey, to]);
    expect(given).toEqual(rowKeys.flatMap((rowKey) => [2, 3].map((to) => [rowKey, to])));
    expect([isDone(), goOnFor(30_000), isDone()]).toEqual([true, [], true]);
  });

  it("are under way a few at a time", () => {
    const { goOnFor } = handoverOf(40);
    expect(goOnFor(2_000).length).toBeLessThan(40);
  });

  it("go again after a pause to those alone who refused them", () => {
    const { goOnFor, isDone, takenBy } = handoverOf(1);
    takenBy(2);
    expect(goOnFor(800).map(({ to }) => to)).toEqual([2, 3]);
    expect(isDone()).toBe(false);
    takenBy(2, 3);
    expect(goOnFor(2_000).map(({ to }) => to)).toEqual([3]);
    expect(isDone()).toBe(true);
  });

  it("do not go again while they may still be on a slow line, and late answers count", () => {
    const { goOnFor, isDone, member } = handoverOf(1);
    const given = goOnFor(200);
    expect(goOnFor(300_000)).toEqual([]);
    expect(member.take("stamp-request").length).toBeLessThan(12);
    for (const { id, to } of given)
      member.environment.calls.reply(to, { type: "repair-reply", id, outcome: "done" });
    goOnFor(400);
    expect([isDone(), member.environment.calls.inFlight]).toEqual([true, 0]);
  });

  it("go again to a receiver that answers a later question and not them", () => {
    const { goOnFor, member } = handoverOf(1);
    member.answers = (message, to) => {
      if (message.type === "stamp-request")
        return { type: "stamp-reply", id: message.id, hlc: 0n, inDoubt: [] };
      return message.type === "repair-request" && to === 2
        ? { type: "repair-reply", id: message.id, outcome: "done" }
        : undefined;
    };
    expect(goOnFor(15_000).map(({ to }) => to)).toEqual([2, 3, 3]);
    expect(member.environment.calls.inFlight).toBe(1);
    // The wait does not grow, because the line is not slow.
    expect(goOnFor(60_000).length).toBeGreaterThan(3);
  });

  it("are looked for again after a pause if they could not be listed", () => {
    const { goOnFor, isDone, replica, takenBy } = handoverOf(1);
    takenBy(2, 3);
    replica.rows.isCopying = true;
    expect([goOnFor(400), isDone()]).toEqual([[], false]);
    replica.rows.isCopying = false;
    expect([goOnFor(2_000).length, isDone()]).toEqual([2, true]);
  });

  it("go once if a search for them ends only after the next one has begun", () => {
    const { goOnFor, replica, rowKeys } = handoverOf(1);
    const list = vi.spyOn(replica.aheadRows, "list").mockImplementation(() => undefined);
    goOnFor(60_000);
    expect(list.mock.calls.length).toBeGreaterThan(1);
    for (const [, listed] of list.mock.calls) listed(rowKeys);
    expect(goOnFor(200).map(({ to }) => to)).toEqual([2, 3]);
  });

  it("are not sent once the clock has overtaken them", () => {
    const { goOnFor, isDone, replica } = handoverOf(1);
    const clock = replica.clock.copy();
    clock.raise(GONE, 5);
    replica.adopt(clock, undefined);
    expect([goOnFor(400), isDone()]).toEqual([[], true]);
  });

  it("are not waited for any more once none is ahead", () => {
    const { goOnFor, isDone, member, replica } = handoverOf(1);
    expect(goOnFor(200)).toHaveLength(2);
    replica.rows.mayBeAhead = false;
    goOnFor(60_000);
    expect([isDone(), member.environment.calls.inFlight]).toEqual([true, 0]);
  });

  it.each([true, false])("that a repair brings later are handed over only on demand: %s", (withLater) => {
    const { goOnFor, isDone, replica, takenBy } = handoverOf(1, withLater);
    takenBy(2, 3);
    goOnFor(400);
    expect(isDone()).toBe(true);
    const rowKey = writeAhead(replica, GONE, 50, "a");
    replica.rows.repaired++;
    expect(goOnFor(400).some((request) => request.rowKey === rowKey)).toBe(withLater);
    expect(isDone()).toBe(true);
  });

  it.each([true, false])("go with the clock of the replica, also if that is in doubt: %s", (isInDoubt) => {
    const { goOnFor, replica } = handoverOf(1);
    const writer = actorOf(2, 7);
    write(replica, writer, "other");
    if (isInDoubt) replica.setDoubt(newDoubt("regressed"));
    const context = goOnFor(200)[0]?.state.context;
    expect([context?.covers(GONE, 5), context?.covers(writer, 1)]).toEqual([true, true]);
  });
});

describe("a handover that has ended", () => {
  it("does not search the disk", () => {
    const { handover, isDone, member, replica } = handoverOf(1);
    const list = vi.spyOn(replica.aheadRows, "list");
    isDone();
    handover.clear();
    member.runFor(200);
    expect(list).not.toHaveBeenCalled();
  });

  it("sends nothing of what its search finds", () => {
    const { handover, isDone, member, replica } = handoverOf(1);
    const list = vi.spyOn(replica.aheadRows, "list");
    isDone();
    member.timeUntil(() => list.mock.calls.length > 0, 200);
    handover.clear();
    member.runFor(200);
    expect(member.takeAll()).toEqual([]);
  });

  it("waits for no answers, and the next one begins at once", () => {
    const { goOnFor, handover, isDone, member } = handoverOf(1);
    const { calls } = member.environment;
    goOnFor(200);
    handover.clear();
    expect(calls.inFlight).toBe(0);
    expect(goOnFor(200)).toHaveLength(2);
    isDone(3);
    expect(calls.inFlight).toBe(0);
  });
});

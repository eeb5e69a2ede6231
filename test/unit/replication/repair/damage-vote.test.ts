/** Who is right, where each replica knows of every write that the others know of. */
import { describe, expect, it, vi } from "vitest";
import { Context } from "../../../../src/causality/index.js";
import { encodeRowKey } from "../../../../src/codec/index.js";
import { ABSENT_ROW, DataType, type LiveDot } from "../../../../src/crdt/index.js";
import { DamageVotes } from "../../../../src/replication/repair/damage-vote.js";
import { deleteOf, putOf } from "../../../../src/simulator/index.js";
import { Lab } from "../lab.js";
import { clockAt, keysUpTo, rowOf, ScriptedNode, shownRow } from "../scripted-node.js";

const ROW = encodeRowKey(DataType.multi, "b", Buffer.from("k"));
const ALL = { consistency: { level: "ALL" } } as const;

/** Nodes that hold one row, but for those that lost it without knowing. */
function labWith(nodes: number, lost: readonly number[]): Lab {
  const lab = new Lab({ eu: nodes });
  expect(lab.execute(1, putOf("k", "v", "multi"), ALL)).toMatchObject({ kind: "written" });
  for (const number of lost) {
    const { rows } = lab.node(number).replica;
    rows.write(ROW, rows.readPending(ROW), ABSENT_ROW);
  }
  lab.runFor(100);
  return lab;
}

function values(lab: Lab, number: number): string[] {
  return lab
    .node(number)
    .replica.rows.readPending(ROW)
    .live.map(({ payload }) => payload.data.toString());
}

/** Lets a node vote on its row, which a peer shows otherwise; undefined while the vote is not over. */
function vote(lab: Lab, number: number, peer: number, forMs = 1_000): boolean | undefined {
  const { environment, replica } = lab.node(number);
  let restored: boolean | undefined;
  new DamageVotes(environment).hold({
    replica,
    rowKey: ROW,
    peer,
    theirs: lab.node(peer).replica.rows.readDurable(ROW).live,
    done: (isRestored) => {
      restored = isRestored;
    },
  });
  lab.runFor(forMs);
  return restored;
}

describe("a vote on a row that is damaged somewhere", () => {
  it("replaces the row of the minority, and no other", () => {
    const lab = labWith(3, [1]);
    expect(vote(lab, 2, 1)).toBe(false);
    expect(values(lab, 1)).toEqual([]);
    expect(vote(lab, 1, 2)).toBe(true);
    expect([1, 2, 3].map((number) => values(lab, number))).toEqual([["v"], ["v"], ["v"]]);
    expect(lab.node(1).environment.counters.get("rows_repaired")).toBe(1);
  });

  it("waits for a voter while a frame of it arrives", () => {
    const lab = labWith(3, [1]);
    vi.spyOn(lab.node(1).environment.links, "isReceiving").mockImplementation((peer) => peer === 3);
    lab.wayMs = ({ type }) => (type === "read-reply" ? 12_000 : 1);
    expect(vote(lab, 1, 2, 13_000)).toBe(true);
  });

  it("believes the majority that there is nothing, too", () => {
    const lab = labWith(3, [1, 2]);
    expect(vote(lab, 3, 1)).toBe(true);
    expect(values(lab, 3)).toEqual([]);
  });

  it("keeps the data where there is no majority of all replicas", () => {
    const tie = labWith(2, [1]);
    expect([vote(tie, 2, 1), vote(tie, 1, 2)]).toEqual([false, true]);
    expect(values(tie, 1)).toEqual(["v"]);
    const few = labWith(5, [1, 2]);
    for (const number of [4, 5]) few.dead.add(number);
    expect([vote(few, 3, 1), vote(few, 1, 3)]).toEqual([false, true]);
    expect(values(few, 3)).toEqual(["v"]);
  });

  it("is held among a minority that has heard all who are there", () => {
    const lab = labWith(5, [1]);
    for (const number of [3, 4, 5]) lab.dead.add(number);
    expect([vote(lab, 2, 1), vote(lab, 1, 2)]).toEqual([false, true]);
    expect(values(lab, 1)).toEqual(["v"]);
  });

  it("is not held among a minority that has not heard all who are there", () => {
    const lab = labWith(5, [1, 2]);
    lab.loses = (message, from) => message.type === "read-reply" && from >= 3;
    expect(vote(lab, 3, 1, 20_000)).toBe(false);
    expect(vote(lab, 1, 3, 20_000)).toBe(false);
    expect(values(lab, 1)).toEqual([]);
  });

  it("does not count who knows of a write to the row that we do not know of, nor the other way round", () => {
    // The third replica alone has a write, or the voter has one that the third does not have.
    for (const [writer, expected] of [
      [3, ["v"]],
      [2, ["v", "later"]],
    ] as const) {
      const lab = labWith(3, [1]);
      lab.loses = (message, _from, to) => message.type === "delta" && (writer === 3 || to === 3);
      lab.begin(writer, putOf("k", "later", "multi"));
      lab.runFor(100);
      expect(vote(lab, 2, 1)).toBe(false);
      expect(values(lab, 2)).toEqual(expected);
    }
  });

  it("counts who has closed a member of which we have yet to hear that it is", () => {
    const lab = labWith(3, [1, 2]);
    lab.node(2).replica.closeActors(9, 4);
    lab.runFor(100);
    expect(vote(lab, 1, 3)).toBe(false);
    expect(values(lab, 1)).toEqual([]);
  });

  it("does not bring back what was removed meanwhile", () => {
    const lab = new Lab({ eu: 1, us: 1, ap: 1 });
    expect(lab.execute(1, putOf("k", "v", "multi"), ALL)).toMatchObject({ kind: "written" });
    const [, { replica: lost, environment }, { replica: whole }] = [0, lab.node(1), lab.node(2)];
    lost.rows.write(ROW, lost.rows.readPending(ROW), ABSENT_ROW);
    lab.runFor(200);
    lab.loses = (message, _from, to) => message.type === "delta" && to === 3;
    lab.holds = (message) => message.type === "read-reply";
    let restored: boolean | undefined;
    new DamageVotes(environment).hold({
      replica: lost,
      rowKey: ROW,
      peer: 2,
      theirs: whole.rows.readDurable(ROW).live,
      done: (isRestored) => {
        restored = isRestored;
      },
    });
    lab.runFor(100);
    const removed = lab.begin(2, deleteOf("k", "multi"), { consistency: { level: "ONE" } });
    lab.runFor(200);
    expect(removed.outcome?.kind).toBe("written");
    lab.release();
    lab.runFor(200);
    expect([restored, values(lab, 1)]).toEqual([false, []]);
  });

  it("does nothing to a row that was written meanwhile", () => {
    const lab = labWith(3, [1]);
    lab.holds = (message) => message.type === "read-reply";
    const { environment, replica } = lab.node(1);
    let restored: boolean | undefined;
    new DamageVotes(environment).hold({
      replica,
      rowKey: ROW,
      peer: 2,
      theirs: lab.node(2).replica.rows.readDurable(ROW).live,
      done: (isRestored) => {
        restored = isRestored;
      },
    });
    lab.begin(1, putOf("k", "new", "multi"));
    lab.runFor(100);
    lab.release();
    lab.runFor(100);
    expect(restored).toBe(false);
    expect(values(lab, 1)).toEqual(["new"]);
  });

  it("does not count a node that the partition still moves to", () => {
    const lab = labWith(4, [1, 2]);
    vi.spyOn(lab.view, "isNewcomer").mockImplementation((_partition, member) => member === 4);
    lab.dead.add(4);
    expect(vote(lab, 3, 4)).toBe(false);
    expect(vote(lab, 3, 1)).toBe(true);
    expect(values(lab, 3)).toEqual([]);
  });
});

/** The dots of a row, each with its stamp. */
function stamped(...stamps: number[]): LiveDot[] {
  return stamps.flatMap((stamp) => shownRow("k", stamp).live);
}

/** Node 1 has applied nine writes. Member 2 has shown a row, and the test answers for the others. */
function voting(members: number, ours: readonly LiveDot[] = []) {
  const numbers = Array.from({ length: members }, (_, at) => at + 1);
  const node = new ScriptedNode([numbers], { regions: numbers.map(() => "eu") });
  const replica = node.replica();
  node.write(0, keysUpTo(9));
  replica.restore(rowOf("k"), ours);
  node.settle();
  const votes = new DamageVotes(node.environment);
  const outcomes: boolean[] = [];
  return {
    ...{ node, outcomes, votes },
    hold: (theirs: readonly LiveDot[], key = "k"): void =>
      votes.hold({
        replica,
        rowKey: rowOf(key),
        peer: 2,
        theirs,
        done: (isRestored) => outcomes.push(isRestored),
      }),
    /** The members that were asked show these rows, in order. Those beyond them lose their links. */
    answer: (...rows: (readonly LiveDot[])[]): void => {
      const { calls } = node.environment;
      for (const [at, { id, to: peer }] of node.take("read-request").entries()) {
        const live = rows[at];
        const body =
          live &&
          ({
            kind: "row",
            live,
            ahead: ABSENT_ROW.ahead,
            clock: clockAt(9),
            isTouchedBeyond: false,
          } as const);
        if (body === undefined) calls.peerDown(peer);
        else calls.reply(peer, { type: "read-reply", id, body });
      }
    },
    stamps: (): number[] => replica.rows.readPending(rowOf("k")).live.map(({ counter }) => counter),
  };
}

describe("the winner of a vote", () => {
  it.each([
    ["is the row with the latest stamp", [1, 2], [3], [3]],
    ["is ours if that has the latest stamp", [3], [1, 2], [3]],
    ["is the row with more dots where the stamps are equal", [3], [1, 3], [1, 3]],
    ["is ours if that has more dots", [1, 3], [3], [1, 3]],
  ])("without a majority %s", (_which, ours, theirs, winner) => {
    const { hold, stamps } = voting(2, stamped(...ours));
    hold(stamped(...theirs));
    expect(stamps()).toEqual(winner);
  });

  it("is the same on both sides where stamps and the number of dots are equal", () => {
    const [one, other] = [stamped(1, 3), stamped(2, 3)];
    const [first, second] = [voting(2, one), voting(2, other)];
    first.hold(other);
    second.hold(one);
    expect(first.stamps()).toEqual(second.stamps());
  });

  it("is the row of the majority although it is older, which is counted and logged", () => {
    const { answer, hold, node, outcomes, stamps } = voting(3, stamped(5));
    hold(stamped(1));
    answer(stamped(1));
    expect([outcomes, stamps(), node.counts]).toEqual([[true], [1], { rows_repaired: 1, rows_outvoted: 1 }]);
    expect(node.logged).toMatchObject([{ level: "warn", fields: { partition: 0, votes: 3 } }]);
  });

  it.each([
    ["is nobody if only half of the replicas were heard", [], false],
    ["is found if more than half of them were heard", [stamped(1)], true],
  ])("%s", (_name, shown, isRestored) => {
    const { answer, hold, outcomes } = voting(4);
    hold(stamped(1));
    answer(...shown);
    expect(outcomes).toEqual([isRestored]);
  });

  it("is nobody if an answer comes too late", () => {
    const { answer, hold, node, outcomes, stamps } = voting(3);
    hold(stamped(1));
    node.runFor(60_000);
    expect(node.environment.calls.inFlight).toBe(0);
    answer(stamped(1));
    expect([outcomes, stamps()]).toEqual([[false], []]);
  });
});

describe("votes", () => {
  it("on one row are held one at a time", () => {
    const { answer, hold, node, outcomes, stamps, votes } = voting(3);
    hold(stamped(1));
    hold(stamped(1));
    expect([outcomes, votes.fill.size]).toEqual([[false], 1]);
    answer(stamped(1));
    node.settle();
    hold(stamped(2));
    answer(stamped(2));
    expect([outcomes, stamps(), votes.fill.size]).toEqual([[false, true, true], [2], 0]);
  });

  it("wait for each other when there are many, and are refused beyond their bound", () => {
    const { hold, node, outcomes, votes } = voting(3);
    const { max } = votes.fill;
    for (let row = 0; row <= max; row++) hold(stamped(1), `row ${row}`);
    const [first, ...others] = node.take("read-request");
    expect([outcomes, votes.fill.size, others.length < max / 2]).toEqual([[false], max, true]);
    const body = { kind: "row", ...ABSENT_ROW, clock: clockAt(9), isTouchedBeyond: false } as const;
    node.environment.calls.reply(3, { type: "read-reply", id: first?.id ?? 0, body });
    expect(node.take("read-request").map(({ rowKey }) => rowKey)).toEqual([
      rowOf(`row ${others.length + 1}`),
    ]);
    expect(votes.fill.size).toBe(max - 1);
  });

  it("all end when the replica that was asked goes away", () => {
    const { hold, node, outcomes, votes } = voting(3);
    const { max } = votes.fill;
    for (let row = 0; row < max; row++) hold(stamped(1), `row ${row}`);
    node.dead.add(3);
    node.environment.calls.peerDown(3);
    expect([outcomes.length, votes.fill.size]).toEqual([max, 0]);
  });

  it.each([
    ["our row and another one", [1, 2], [[], [1]], [3]],
    ["another row and ours", [3, 1], [[1], []], [2]],
    ["the rows of two others", [2, 3], [[1], []], []],
    ["rows that are equal", [1, 2], [[], []], []],
  ] as const)(
    "follow from a read's dispute between %s only if we take part and differ",
    (_what, members, rows, asked) => {
      const { node, votes } = voting(3);
      const shown = (at: 0 | 1) => ({
        member: members[at],
        live: stamped(...rows[at]),
        clock: node.replica().durableClock,
      });
      votes.settle(node.replica(), rowOf("k"), [[shown(0), shown(1)]]);
      expect(node.take("read-request").map(({ to }) => to)).toEqual(asked);
    },
  );
});

it("half of the replicas are no majority against a row with a later stamp", () => {
  const { answer, hold, stamps } = voting(4, stamped(5));
  hold(stamped(1));
  answer(stamped(1), stamped(2));
  expect(stamps()).toEqual([5]);
});

it("a vote that has ended leaves no timer behind", () => {
  const { answer, hold, node } = voting(3);
  hold([]);
  answer([]);
  expect(node.host.armedTimers).toBe(0);
});

it.each<[string, (node: ScriptedNode) => void]>([
  ["was replaced", (node) => node.replica().restore(rowOf("k"), stamped(4))],
  [
    "has heard of a write beyond the clock",
    (node) => node.replica().join(rowOf("k"), { live: [], context: Context.ofDots(stamped(20)) }),
  ],
  [
    "was found damaged",
    (node) => {
      node.rot("k");
      node.replica().rows.readStored(rowOf("k"));
    },
  ],
])("a vote replaces no row that %s meanwhile", (_what, happen) => {
  const { answer, hold, node, outcomes } = voting(3, stamped(5));
  hold(stamped(1));
  happen(node);
  answer(stamped(1));
  expect([outcomes, node.counts]).toEqual([[false], {}]);
});

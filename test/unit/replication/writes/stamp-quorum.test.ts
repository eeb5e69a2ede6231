/** Of two writes of a register the one that began after the other was acknowledged wins, whatever the clocks say (rule 24). */
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { FEATURES } from "../../../../src/codec/index.js";
import { DataType } from "../../../../src/crdt/index.js";
import { newDoubt } from "../../../../src/replica/index.js";
import type { Operation, OperationOptions, Outcome } from "../../../../src/replication/index.js";
import { Levels } from "../../../../src/replication/operations/levels.js";
import { StampQuorum } from "../../../../src/replication/writes/stamp-quorum.js";
import { SharedTimer } from "../../../../src/runtime/index.js";
import { deleteOf, getOf, putOf } from "../../../../src/simulator/index.js";
import { Lab } from "../lab.js";

const QUORUM = { consistency: { level: "QUORUM" } } as const;
const SLOW_BY_MS = 20;

/** Node 1 has acknowledged a write; node 2, whose clock is slow, has not heard of it. */
function labAfter(first: Operation, regions: Readonly<Record<string, number>> = { eu: 3 }): Lab {
  const lab = new Lab(regions);
  lab.node(2).host.clock.step(-SLOW_BY_MS);
  lab.loses = (message, from, to) => message.type === "delta" && from === 1 && to === 2;
  expect(lab.execute(1, first, QUORUM).kind).toBe("written");
  return lab;
}

function valuesOf(outcome: Outcome): string[] {
  if (outcome.kind !== "read") throw new Error(outcome.kind);
  return outcome.values.map(({ data }) => String(data));
}

const MAP = { type: DataType.map, bucket: "b", key: Buffer.from("k") };

function assign(text: string): Operation {
  const action = { kind: "assign", value: { data: Buffer.from(text), encoding: 1 } } as const;
  return { kind: "update", address: MAP, changes: [{ path: [Buffer.from("p")], action }] };
}

function stampRequests(lab: Lab, from: number): number {
  return lab.node(from).sent.filter(({ message }) => message.type === "stamp-request").length;
}

describe("a write through a node with a slow clock", () => {
  it("wins over a put that was acknowledged before", () => {
    const lab = labAfter(putOf("k", "first"));
    lab.execute(2, putOf("k", "second"), QUORUM);
    for (const node of [1, 2, 3]) expect(valuesOf(lab.execute(node, getOf("k"), QUORUM))).toEqual(["second"]);
  });

  it("wins over a delete, and as a delete", () => {
    const lab = labAfter(deleteOf("k"));
    lab.execute(2, putOf("k", "second"), QUORUM);
    expect(valuesOf(lab.execute(3, getOf("k"), QUORUM))).toEqual(["second"]);
    const other = labAfter(putOf("k", "first"));
    other.execute(2, deleteOf("k"), QUORUM);
    expect(valuesOf(other.execute(3, getOf("k"), QUORUM))).toEqual([]);
  });

  it("wins inside a map", () => {
    const lab = labAfter(assign("first"));
    lab.execute(2, assign("second"), QUORUM);
    const list = { kind: "list", address: MAP, path: [], after: undefined, limit: 9 } as const;
    const values = [{ data: Buffer.from("second") }];
    expect(lab.execute(3, list, QUORUM)).toMatchObject({ rows: [{ reading: { values } }] });
  });

  it("goes by the clocks alone where it is told to, or where its level needs other regions", () => {
    const put = (regions: Record<string, number>, options: Partial<OperationOptions>): string[] => {
      const lab = labAfter(putOf("k", "first"), regions);
      lab.execute(2, putOf("k", "second"), { ...QUORUM, ...options });
      return valuesOf(lab.execute(3, getOf("k"), QUORUM));
    };
    expect(put({ eu: 3 }, { isOrdered: false })).toEqual(["first"]);
    expect(put({ eu: 2, us: 1 }, {})).toEqual(["first"]);
    expect(put({ eu: 2, us: 1 }, { isOrdered: true })).toEqual(["second"]);
  });

  it("wins at the default level, too, while that needs another region because its own one moves", () => {
    const lab = labAfter(putOf("k", "first"), { eu: 2, us: 1 });
    const parts = vi.spyOn(Levels.prototype, "of").mockReturnValue([
      { count: 2, members: [1, 2] },
      { count: 1, members: [3] },
    ]);
    onTestFinished(() => parts.mockRestore());
    lab.execute(2, putOf("k", "second"), { consistency: undefined });
    expect(valuesOf(lab.execute(3, getOf("k"), QUORUM))).toEqual(["second"]);
  });
});

describe("the question for stamps", () => {
  it("is asked once for all writes of a turn, and not where one replica is enough", () => {
    const lab = new Lab({ eu: 3 });
    const puts = ["a", "b", "c"].map((key) => lab.begin(1, putOf(key, "v"), QUORUM));
    lab.runFor(50);
    expect(puts.map(({ outcome }) => outcome?.kind)).toEqual(["written", "written", "written"]);
    expect(stampRequests(lab, 1)).toBe(1);
    lab.execute(1, putOf("a", "w"), { consistency: { level: "LOCAL_ONE" } });
    expect(stampRequests(lab, 1)).toBe(1);
    lab.execute(1, putOf("a", "x"), QUORUM);
    expect(stampRequests(lab, 1)).toBe(2);
  });

  it("is asked anew for a write that comes while others wait for an answer: that may be older than the write", () => {
    const lab = new Lab({ eu: 3 });
    const first = lab.begin(1, putOf("a", "v"), QUORUM);
    lab.runFor(2);
    const second = lab.begin(1, putOf("b", "v"), QUORUM);
    expect(first.outcome).toBeUndefined();
    lab.runFor(50);
    expect(second.outcome?.kind).toBe("written");
    expect(stampRequests(lab, 1)).toBe(2);
  });

  it("goes to another replica if the first is slow, or in doubt", () => {
    const lab = new Lab({ eu: 3 });
    const asked = (): number[] =>
      lab.node(1).sent.flatMap(({ message, to }) => (message.type === "stamp-request" ? [to] : []));
    lab.execute(1, putOf("k", "v"), QUORUM);
    const [first = 0] = asked();
    const other = first === 2 ? 3 : 2;
    lab.loses = (message, from) => message.type === "stamp-reply" && from === first;
    expect(lab.execute(1, putOf("k", "w"), QUORUM).kind).toBe("written");
    lab.loses = () => false;
    lab.node(first).replica.setDoubt(newDoubt("empty"));
    expect(lab.execute(1, putOf("k", "x"), QUORUM).kind).toBe("written");
    // It was slow a moment ago, so the other one comes first. In doubt, it is asked only after a while, and in vain.
    expect(asked()).toEqual([first, first, other, other]);
    lab.runFor(1_000);
    expect(lab.execute(1, putOf("k", "y"), QUORUM).kind).toBe("written");
    expect(lab.execute(1, putOf("k", "z"), QUORUM).kind).toBe("written");
    expect(asked().slice(4)).toEqual([first, other, other]);
  });

  it("is not answered by a replica in doubt; then nothing is written", () => {
    const lab = new Lab({ eu: 3 });
    lab.node(2).replica.setDoubt(newDoubt("empty"));
    lab.dead.add(3);
    const outcome = lab.execute(1, putOf("k", "v"), QUORUM);
    expect(outcome).toMatchObject({ reason: "QUORUM_UNAVAILABLE", metadata: { required: "2", alive: "1" } });
    expect([...lab.node(1).replica.clock.entries()]).toEqual([]);
  });

  it("waits for the replica that was asked, though the others are lost meanwhile", () => {
    const lab = new Lab({ eu: 3 });
    lab.loses = (message) => message.type === "stamp-reply";
    const pending = lab.begin(1, putOf("k", "v"), { ...QUORUM, timeoutMs: 1_000 });
    lab.runFor(1);
    const [asked] = lab.node(1).sent.filter(({ message }) => message.type === "stamp-request");
    lab.dead.add(asked?.to === 2 ? 3 : 2);
    lab.runFor(900);
    expect(pending.outcome).toBeUndefined();
    lab.runFor(200);
    expect(pending.outcome).toMatchObject({ reason: "QUORUM_UNAVAILABLE" });
  });

  it("gives up at the deadline of its write; then nothing is written", () => {
    const lab = new Lab({ eu: 3 });
    lab.loses = (message) => message.type === "stamp-reply";
    const pending = lab.begin(1, putOf("k", "v"), { ...QUORUM, timeoutMs: 200 });
    lab.runFor(250);
    expect(pending.outcome).toMatchObject({ reason: "QUORUM_UNAVAILABLE" });
    expect([...lab.node(1).replica.clock.entries()]).toEqual([]);
  });
});

it.each([
  [FEATURES.stamps - 1, 0],
  [FEATURES.stamps, 1],
])("writes beside peers with features %i, after so many questions for stamps: %i", (features, count) => {
  const lab = new Lab({ eu: 3 });
  lab.node(1).environment.liveness.featuresOf = () => features;
  expect([lab.execute(1, putOf("k", "v")).kind, stampRequests(lab, 1)]).toEqual(["written", count]);
});

it("asks nobody else for a write that has given up, when a late answer does not count", () => {
  const lab = new Lab({ eu: 3 });
  lab.dead.add(3);
  lab.node(2).replica.setDoubt(newDoubt("regressed"));
  lab.holds = ({ type }) => type === "stamp-reply";
  expect(lab.execute(1, putOf("k", "v"), { timeoutMs: 100 })).toMatchObject({ reason: "QUORUM_UNAVAILABLE" });
  lab.dead.clear();
  lab.release();
  lab.runFor(100);
  expect(stampRequests(lab, 1)).toBe(1);
});

it("shares no question that has left already with a write of a later turn", () => {
  const lab = new Lab({ eu: 2 });
  for (const key of ["k", "l"]) {
    lab.begin(1, putOf(key, "v"));
    lab.runFor(1);
  }
  expect(stampRequests(lab, 1)).toBe(2);
});

it("asks the next replica as soon as one cannot tell, and gives up as soon as none is left", () => {
  const lab = new Lab({ eu: 3 });
  for (const peer of [2, 3]) lab.node(peer).replica.setDoubt(newDoubt("regressed"));
  const write = lab.begin(1, putOf("k", "v"));
  lab.runFor(25);
  expect(write.outcome).toMatchObject({
    reason: "QUORUM_UNAVAILABLE",
    metadata: { required: "2", alive: "1" },
  });
});

it("does not wait for a slow replica because the other one was late once", () => {
  const lab = new Lab({ eu: 3 });
  lab.node(1).environment.liveness.roundTripMs = (member) => (member === 2 ? 400 : 2);
  const isWrittenWithin = (ms: number): boolean => {
    const write = lab.begin(1, putOf("k", "v"));
    lab.runFor(ms);
    return write.outcome?.kind === "written";
  };
  lab.loses = ({ type }, from) => type === "stamp-reply" && from === 3;
  expect(isWrittenWithin(50)).toBe(true);
  lab.loses = ({ type }, from) => type === "stamp-reply" && from === 2;
  expect(isWrittenWithin(50)).toBe(true);
  // Both have been late by now, so the nearer one is asked, and nobody else.
  const askedBefore = stampRequests(lab, 1);
  expect(isWrittenWithin(50)).toBe(true);
  expect(stampRequests(lab, 1) - askedBefore).toBe(1);
});

describe("the writes of one round", () => {
  it("give up one by one, each at its own deadline", () => {
    const lab = new Lab({ eu: 3 });
    lab.holds = ({ type }) => type === "stamp-reply";
    const patient = lab.begin(1, putOf("a", "v"), { timeoutMs: 900 });
    const hasty = lab.begin(1, putOf("b", "v"), { timeoutMs: 100 });
    lab.runFor(105);
    expect([patient.outcome, hasty.outcome]).toMatchObject([undefined, { reason: "QUORUM_UNAVAILABLE" }]);
    lab.release();
    lab.runFor(100);
    expect(patient.outcome?.kind).toBe("written");
  });

  /** Begins a write of each partition in one turn, where the peers are in doubt for some of them. */
  function endsOf(
    doubts: Readonly<Record<number, readonly number[]>>,
    ownDoubts: readonly number[] = [],
  ): string[] {
    const lab = new Lab({ eu: 3 });
    for (const peer of [2, 3])
      Object.assign(lab.node(peer).environment, { partitionsInDoubt: () => doubts[peer] ?? [] });
    const { environment } = lab.node(1);
    const ends: string[] = [];
    const stamps = new StampQuorum(environment, new SharedTimer(environment), ({ replica }, refusal) => {
      ends.push(`${replica.partition} ${refusal?.reason ?? "goes on"}`);
    });
    const parts = [{ members: [1, 2, 3], count: 2 }];
    const deadlineMs = environment.clock.monotonicMs() + 1_000;
    for (const partition of [10, 11, 12]) {
      const doubt = ownDoubts.includes(partition) ? newDoubt("regressed") : undefined;
      stamps.ask({ replica: { partition, doubt }, parts, options: {}, deadlineMs });
    }
    lab.runFor(1);
    stamps.beforeFlush();
    lab.runFor(100);
    return ends.sort();
  }

  it("count a peer's answer only for the partitions of which it is sure", () => {
    expect(endsOf({ 2: [11, 12], 3: [12] })).toEqual(["10 goes on", "11 goes on", "12 QUORUM_UNAVAILABLE"]);
  });

  it("count this node only for the partitions of which it is sure", () => {
    expect(endsOf({ 3: [10, 11, 12] }, [11])).toEqual(["10 goes on", "11 QUORUM_UNAVAILABLE", "12 goes on"]);
  });
});

it("refuses all writes of a round that are late at once, also if no two have the same deadline", () => {
  const lab = new Lab({ eu: 3 });
  const { actor, timers } = lab.node(1).environment;
  // As in Node.js, no timer rings in less than a millisecond.
  const after = timers.after.bind(timers);
  timers.after = (delayMs, task) => after(Math.max(1, delayMs), task);
  lab.holds = ({ type }) => type === "stamp-reply";
  const puts = Array.from({ length: 100 }, (_, at) =>
    lab.begin(1, putOf(`k${at}`, "v"), { timeoutMs: 100 + at / 1_000 }),
  );
  lab.runFor(105);
  expect(puts.filter(({ outcome }) => outcome === undefined)).toHaveLength(0);
  lab.release();
  lab.runFor(50);
  expect(lab.node(1).replica.clock.get(actor)).toBe(0);
});

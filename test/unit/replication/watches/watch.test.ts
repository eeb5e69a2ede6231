/** Who serves a watch, what it is told when replicas lack what it was shown, and that a scan behind it misses nothing. */
import { describe, expect, it, vi } from "vitest";
import { actorOf, Context, VersionVector } from "../../../../src/causality/index.js";
import {
  type ChangesBody,
  decodeRowKey,
  decodeWatch,
  encodeWatch,
  rowKeysOfBucket,
} from "../../../../src/codec/index.js";
import { DataType } from "../../../../src/crdt/index.js";
import { newDoubt } from "../../../../src/replica/index.js";
import type { Failure, OperationOptions, WatchHandle } from "../../../../src/replication/index.js";
import { failure } from "../../../../src/replication/index.js";
import { Statements } from "../../../../src/replication/stability/statements.js";
import { ChangeSource } from "../../../../src/replication/watches/change-source.js";
import { Watch } from "../../../../src/replication/watches/watch.js";
import { WatchTurns } from "../../../../src/replication/watches/watch-turns.js";
import { withKnobs } from "../../../../src/runtime/index.js";
import { LayoutView } from "../../../../src/topology/index.js";
import { live } from "../../crdt/row-builders.js";
import { rowKeyOf } from "../../replica/replica-fixture.js";
import { Lab } from "../lab.js";
import { leftAt, registerRow, replaceLayout, sentBy } from "../lab-steps.js";

const NONE = Buffer.alloc(0);
const RANGE = rowKeysOfBucket(DataType.register, "b", { prefix: NONE, start: NONE, end: undefined }, false);
const ONE = { consistency: { level: "ONE" } } as const;

function put(
  lab: Lab,
  at: number,
  key: string,
  value: string,
  options: Partial<OperationOptions> = {},
): void {
  const address = { type: DataType.register, bucket: "b", key: Buffer.from(key) };
  const stored = { data: Buffer.from(value), encoding: 0 } as const;
  const outcome = lab.execute(
    at,
    { kind: "put", address, value: stored, context: NONE, condition: undefined },
    options,
  );
  expect(outcome.kind).toBe("written");
}

interface Followed {
  readonly handle: WatchHandle;
  readonly shown: string[];
  /** What had been shown at each step back. */
  readonly stepsBack: string[][];
  failure: Failure | undefined;
}

/** A watch that pulls whatever comes. */
function follow(lab: Lab, at: number, token?: Buffer): Followed {
  const shown: string[] = [];
  const handle = lab.node(at).replicator.watches.begin(
    { range: RANGE, partitions: [0], from: token === undefined ? undefined : decodeWatch(token) },
    {
      began: () => handleOf().pull(),
      changed: (changes) => {
        for (const { reading, rowKey } of changes) {
          const value = reading.kind === "values" ? reading.values[0]?.data.toString() : undefined;
          shown.push(`${decodeRowKey(rowKey).key.toString()}=${value}`);
        }
        handleOf().pull();
      },
      steppedBack: () => followed.stepsBack.push([...shown]),
      failed: (failure) => {
        followed.failure = failure;
      },
    },
  );
  const handleOf = (): WatchHandle => {
    if ("kind" in handle) throw new Error(handle.message);
    return handle;
  };
  const followed: Followed = { handle: handleOf(), shown, stepsBack: [], failure: undefined };
  lab.runFor(50);
  return followed;
}

function read(lab: Lab, at: number, session: VersionVector | undefined): string[] {
  const range = { kind: "range", partition: 0, range: RANGE, limit: 10, isKeysOnly: false } as const;
  const outcome = lab.execute(at, range, { session });
  if (outcome.kind !== "page") throw new Error(JSON.stringify(outcome));
  return outcome.rows.map(({ rowKey }) => decodeRowKey(rowKey).key.toString());
}

describe("a read behind the beginning of a watch", () => {
  it("misses what only the watch's replica has, and in the session of the watch does not", () => {
    const lab = new Lab({ eu: 3 });
    lab.loses = (message) => message.type === "delta";
    put(lab, 1, "k", "only here", ONE);
    const { handle } = follow(lab, 1);
    // The others are a quorum, and have never heard of it.
    lab.dead.add(1);
    expect(read(lab, 2, undefined)).toEqual([]);
    lab.dead.clear();
    const seen = handle.seen();
    expect(seen.get(0)?.size).toBe(1);
    expect(read(lab, 2, seen.get(0))).toEqual(["k"]);
    handle.close();
  });
});

describe("a watch that goes on at a replica that lacks what was shown", () => {
  function shownAtOneOnly(): { lab: Lab; token: Buffer } {
    const lab = new Lab({ eu: 3 });
    const first = follow(lab, 1);
    lab.loses = (message) => message.type === "delta";
    put(lab, 1, "k", "only here", ONE);
    lab.runFor(50);
    expect(first.shown).toEqual(["k=only here"]);
    const token = first.handle.token();
    first.handle.close();
    return { lab, token };
  }

  it("is passed on to one that has it", () => {
    const { lab, token } = shownAtOneOnly();
    const second = follow(lab, 2, token);
    lab.runFor(2_000);
    put(lab, 1, "k", "newer", ONE);
    lab.runFor(50);
    expect(second.shown).toEqual(["k=newer"]);
    expect(lab.node(2).environment.counters.get("watch_steps_back")).toBe(0);
    second.handle.close();
  });

  it("steps back to the replica that lacks least, and tells of that only before a change", () => {
    const lab = new Lab({ eu: 3 });
    const first = follow(lab, 1);
    lab.loses = (message, _from, to) => message.type === "delta" && to === 2;
    put(lab, 1, "old", "at two");
    lab.loses = (message) => message.type === "delta";
    put(lab, 1, "k", "only here", ONE);
    lab.runFor(50);
    const token = first.handle.token();
    first.handle.close();
    lab.dead.add(1);
    lab.loses = (message, from, to) => from === 1 || to === 1 || message.type.startsWith("catch-up");
    const second = follow(lab, 2, token);
    lab.runFor(4_000);
    const held = [2, 3].map((number) =>
      lab.node(number).replica.durableClock.get(lab.node(1).environment.actor),
    );
    expect(held).toEqual([0, 1]);
    expect(decodeWatch(second.handle.token()).get(0)?.position.get(lab.node(1).environment.actor)).toBe(1);
    // From the clock of node 2, the watch would show the old write again.
    expect(second.shown).toEqual([]);
    expect(second.stepsBack).toEqual([]);
    second.handle.close();
  });

  it("keeps its position and ends at a node that reaches less than half of the region", () => {
    const { lab, token } = shownAtOneOnly();
    lab.dead.add(1).add(3);
    lab.loses = () => true;
    const second = follow(lab, 2, token);
    lab.runFor(13_000);
    expect(second.failure).toMatchObject({ reason: "QUORUM_UNAVAILABLE" });
    expect(second.handle.token()).toEqual(token);
  });

  it("steps back where nobody has it, and shows it again once it is there", () => {
    const { lab, token } = shownAtOneOnly();
    lab.dead.add(1);
    lab.loses = (_message, from, to) => from === 1 || to === 1;
    const second = follow(lab, 2, token);
    put(lab, 2, "other", "goes on");
    lab.runFor(4_000);
    expect(second.shown).toEqual(["other=goes on"]);
    expect(lab.node(2).environment.counters.get("watch_steps_back")).toBe(1);
    expect(second.stepsBack).toEqual([[]]);
    lab.dead.clear();
    lab.loses = () => false;
    lab.node(2).replicator.watches.peerDown(1);
    const { delta } = lab
      .node(1)
      .sent.map(({ message }) => message)
      .find((message) => message.type === "delta") ?? { delta: undefined };
    if (delta === undefined) throw new Error("nothing was sent");
    expect(lab.node(2).replica.apply(delta)).toBe("applied");
    lab.runFor(100);
    expect(second.shown).toEqual(["other=goes on", "k=only here"]);
    second.handle.close();
  });
});

describe("a new watch at a replica in the middle of a catch-up", () => {
  /** The first position of a watch at node 1, when only one of two replicas has a write of its own. */
  function firstCounter(writer: number, partial: readonly number[]): number | undefined {
    const lab = new Lab({ eu: 2 });
    lab.loses = ({ type }) => !type.startsWith("changes");
    put(lab, writer, "k", "v", ONE);
    for (const member of partial)
      lab.node(member).replica.noteFetched(VersionVector.from([[actorOf(9, 1), 1]]));
    const { handle, shown } = follow(lab, 1);
    expect(shown).toEqual([]);
    return decodeWatch(handle.token()).get(0)?.position.get(lab.node(writer).environment.actor);
  }

  it("passes over a neighbour that is in no catch-up, and has less", () => {
    expect(firstCounter(1, [1])).toBe(1);
  });

  it("begins at the one that has most, if all are in a catch-up", () => {
    expect([firstCounter(1, [1, 2]), firstCounter(2, [1, 2])]).toEqual([1, 1]);
  });
});

describe("a watch whose log is gone", () => {
  const ALL = { consistency: { level: "ALL" } } as const;

  /** @param by whose write is in the log no more */
  function trimmedAt(lab: Lab, members: readonly number[], by = 1): Buffer {
    const first = follow(lab, 1);
    const token = first.handle.token();
    first.handle.close();
    put(lab, by, "k", "v", ALL);
    lab.runFor(50);
    forgetLog(lab, members);
    return token;
  }

  function forgetLog(lab: Lab, members: readonly number[]): void {
    for (const member of members) {
      const { environment, replica } = lab.node(member);
      replica.trimLog(replica.clock);
      environment.commit.touch();
    }
    lab.runFor(100);
  }

  it("goes on at another replica of the region that has it", () => {
    const lab = new Lab({ eu: 3, us: 1 });
    const token = trimmedAt(lab, [1, 2]);
    const second = follow(lab, 1, token);
    lab.runFor(100);
    expect(second).toMatchObject({ shown: ["k=v"], failure: undefined });
    put(lab, 1, "l", "later");
    lab.runFor(100);
    expect(second.shown).toEqual(["k=v", "l=later"]);
    second.handle.close();
  });

  it("goes on where it has shown nothing for long, and others have written beside it", () => {
    const lab = new Lab({ eu: 3 });
    const first = follow(lab, 1);
    const address = { type: DataType.register, bucket: "other", key: Buffer.from("k") };
    const value = { data: Buffer.from("v"), encoding: 0 } as const;
    lab.execute(1, { kind: "put", address, value, context: NONE, condition: undefined }, ALL);
    lab.runFor(70_000);
    const token = first.handle.token();
    first.handle.close();
    forgetLog(lab, [1, 2, 3]);
    const second = follow(lab, 1, token);
    put(lab, 1, "l", "later");
    lab.runFor(100);
    expect(second).toMatchObject({ shown: ["l=later"], failure: undefined });
    second.handle.close();
  });

  it("goes on after restarts that have forgotten a past incarnation, if it was closed under the watch", () => {
    const lab = new Lab({ eu: 3 });
    const first = follow(lab, 1);
    const { replica } = lab.node(1);
    replica.closeActors(2, 1);
    lab.runFor(100);
    expect(decodeWatch(first.handle.token()).get(0)?.position.closed()).toEqual([[2, 1]]);
    first.handle.close();
  });

  it("does not end with RESYNC while it waits for a replica that is behind", () => {
    const lab = new Lab({ eu: 5 });
    lab.loses = ({ type }, _from, to) => to === 2 && !type.startsWith("changes");
    put(lab, 1, "k", "v");
    const token = follow(lab, 1).handle.token();
    put(lab, 1, "k", "trimmed");
    forgetLog(lab, [1]);
    lab.dead.add(3).add(4).add(5);
    const second = follow(lab, 2, token);
    lab.runFor(13_000);
    expect(second.failure).toMatchObject({ reason: "QUORUM_UNAVAILABLE" });
  });

  it("ends with RESYNC also where the log has some of it, that comes first", () => {
    const lab = new Lab({ eu: 3, us: 1 });
    const token = trimmedAt(lab, [1, 2, 3], 2);
    put(lab, 1, "l", "kept", ALL);
    lab.runFor(50);
    const second = follow(lab, 1, token);
    lab.runFor(100);
    expect(second).toMatchObject({ shown: [], failure: { reason: "RESYNC" } });
  });

  it("ends with RESYNC when no replica of the region has it, at once; or after a while where one cannot be asked", () => {
    const lab = new Lab({ eu: 3, us: 1 });
    const token = trimmedAt(lab, [1, 2, 3]);
    expect(follow(lab, 1, token).failure).toMatchObject({ reason: "RESYNC" });
    lab.dead.add(3);
    const waiting = follow(lab, 1, token);
    expect(waiting.failure).toBeUndefined();
    lab.runFor(11_000);
    expect(waiting.failure).toMatchObject({ reason: "RESYNC" });
  });
});

describe("a watch", () => {
  it("shows in pages what does not fit one, each when it is asked for", () => {
    const lab = new Lab({ eu: 3 });
    const large = (at: number): string => String(at).padStart(150_000, "0");
    const first = follow(lab, 1);
    const token = first.handle.token();
    first.handle.close();
    for (let at = 0; at < 5; at++) put(lab, 1, `k${at}`, large(at));
    const handle = lab
      .node(1)
      .replicator.watches.begin(
        { range: RANGE, partitions: [0], from: decodeWatch(token) },
        { began: () => undefined, changed: (changes) => pages.push(changes.length), failed: () => undefined },
      );
    const pages: number[] = [];
    if ("kind" in handle) throw new Error(handle.message);
    lab.runFor(100);
    for (const expected of [[], [2], [2, 2], [2, 2, 1], [2, 2, 1]]) {
      expect(pages).toEqual(expected);
      const resumed = follow(lab, 2, handle.token());
      lab.runFor(100);
      const left = 5 - pages.reduce((sum, count) => sum + count, 0);
      expect(resumed.shown).toEqual([0, 1, 2, 3, 4].slice(5 - left).map((at) => `k${at}=${large(at)}`));
      resumed.handle.close();
      handle.pull();
      lab.runFor(100);
    }
    handle.close();
  });

  it("leaves a replica in doubt to itself, and asks another", () => {
    const lab = new Lab({ eu: 3 });
    lab.node(1).replica.setDoubt(newDoubt("empty"));
    lab.runFor(50);
    const watch = follow(lab, 1);
    put(lab, 2, "k", "v");
    lab.runFor(50);
    expect(watch.shown).toEqual(["k=v"]);
    watch.handle.close();
  });

  it("leaves a replica that its node gives up, and asks another", () => {
    const lab = new Lab({ eu: 3 });
    const watch = follow(lab, 1);
    lab.node(1).replicator.layoutChanged({ left: [0], opened: [] });
    lab.loses = ({ type }, _from, to) => to === 1 && type === "delta";
    put(lab, 2, "k", "v", ONE);
    lab.runFor(100);
    expect(watch.shown).toEqual(["k=v"]);
    watch.handle.close();
  });

  it("leaves a peer that is believed dead, before an answer of it would be overdue", () => {
    const lab = new Lab({ eu: 3 });
    lab.node(1).replica.setDoubt(newDoubt("empty"));
    const watch = follow(lab, 1);
    const asked = lab.node(1).sent.find(({ message }) => message.type === "changes-request")?.to;
    if (asked === undefined) throw new Error("nobody was asked");
    lab.loses = (_message, from, to) => from === asked || to === asked;
    lab.dead.add(asked);
    put(lab, asked === 2 ? 3 : 2, "k", "v", ONE);
    lab.runFor(1_000);
    expect(watch.shown).toEqual(["k=v"]);
    watch.handle.close();
  });

  it("fails when every replica of the region knows of a change, and has only a damaged row of it", () => {
    const lab = new Lab({ eu: 3 });
    const watch = follow(lab, 1);
    for (const { replica } of lab.nodes) {
      const { rows } = replica;
      const readDurable = rows.readDurable.bind(rows);
      rows.readDurable = (rowKey) => ({ ...readDurable(rowKey), damagedAt: replica.clock });
    }
    put(lab, 1, "k", "v", { consistency: { level: "ALL" } });
    const before = lab.node(1).sent.length;
    lab.runFor(11_000);
    expect(watch).toMatchObject({ shown: [], failure: { reason: "QUORUM_UNAVAILABLE" } });
    expect(lab.node(1).sent.length - before).toBeLessThan(200);
  });

  it("fails when no replica of the region can be reached", () => {
    const lab = new Lab({ eu: 3 });
    lab.node(1).replica.setDoubt(newDoubt("empty"));
    lab.dead.add(2).add(3);
    const watch = follow(lab, 1);
    lab.runFor(11_000);
    expect(watch.failure).toMatchObject({ reason: "QUORUM_UNAVAILABLE" });
  });

  it("outlives short troubles of all replicas of its region, however little it has to show between them", () => {
    const lab = new Lab({ eu: 3 });
    const watch = follow(lab, 1);
    for (let trouble = 0; trouble < 2; trouble++) {
      for (const { replica } of lab.nodes) replica.setDoubt(newDoubt("regressed"));
      lab.runFor(5_000);
      for (const { replica } of lab.nodes) replica.setDoubt(undefined);
      lab.runFor(20_000);
    }
    put(lab, 2, "k", "v");
    lab.runFor(100);
    expect(watch).toMatchObject({ shown: ["k=v"], failure: undefined });
    watch.handle.close();
  });

  it("leaves no timer and no question behind", () => {
    const lab = new Lab({ eu: 3 });
    const armed = lab.nodes.map(({ host }) => host.armedTimers);
    lab.node(1).replica.setDoubt(newDoubt("empty"));
    const watches = [follow(lab, 1), follow(lab, 2), follow(lab, 2)];
    put(lab, 2, "k", "v");
    lab.runFor(1_000);
    expect(watches.map(({ shown }) => shown)).toEqual([["k=v"], ["k=v"], ["k=v"]]);
    for (const { handle } of watches) handle.close();
    // What a peer keeps for us ends with its wait.
    lab.runFor(6_000);
    for (const { replicator } of lab.nodes)
      expect(replicator.fills()).toMatchObject({
        watched_partitions: { size: 0 },
        changes_questions: { size: 0 },
      });
    expect(lab.nodes.map(({ host }) => host.armedTimers)).toEqual(armed);
  });
});

it("a peer that keeps no more questions is asked again from time to time, and not at once", () => {
  withKnobs({ "watch-questions": 0 }, () => {
    const lab = new Lab({ eu: 3 }, 1, 2);
    const [replica = 0] = lab.view.replicaSet(0);
    const away = lab.nodes.find(({ number }) => !lab.view.isReplica(0, number));
    if (away === undefined) throw new Error("unreachable");
    const { handle, shown } = follow(lab, away.number);
    const asked = (): number => away.sent.filter(({ message }) => message.type === "changes-request").length;
    const before = asked();
    lab.runFor(5_000);
    expect(asked() - before).toBeGreaterThan(5);
    expect(asked() - before).toBeLessThan(15);
    put(lab, replica, "k", "v");
    lab.runFor(1_000);
    expect(shown).toEqual(["k=v"]);
    handle.close();
  });
});

describe("a watch that goes on after a long absence, at a node that has all partitions", () => {
  const position = new VersionVector();
  const later = VersionVector.from([[actorOf(1, 1), 1]]);
  type Answer = Parameters<Parameters<ChangeSource["ask"]>[2]>[0];

  /** The first partition has a change, and the others have 100 pages each of what the watch does not show. */
  function resumed(partitions: number) {
    const lab = new Lab({ eu: 1 });
    const shown: number[] = [];
    let pages = 0;
    const left = new Map(Array.from({ length: partitions }, (_, partition) => [partition, 100]));
    const row = { rowKey: RANGE.from, live: [], ahead: new Context(), dots: [], hlc: 1n };
    const replicaSets = Array.from({ length: partitions }, () => [1]);
    const view = new LayoutView({ ...lab.view.layout, partitionCount: partitions, replicaSets });
    const source = Object.assign(Object.create(ChangeSource.prototype) as ChangeSource, {
      turns: new WatchTurns(lab.node(1).environment.timers),
      ask: (question: { partition: number }, waitMs: number, answer: (body: Answer) => void) => {
        const { partition } = question;
        const more = partition === 0 ? 0 : (left.get(partition) ?? 0);
        const isNew = partition === 0 && left.get(0) === 100;
        if (waitMs > 0 && more === 0 && !isNew) return () => undefined;
        pages++;
        left.set(partition, more - 1);
        const rows = isNew ? [row] : [];
        answer({ kind: "changes", position: later, clock: later, rows, isMore: more > 1 });
        return () => undefined;
      },
    });
    const from = new Map([...left.keys()].map((partition) => [partition, { position, seen: position }]));
    const watch = new Watch(
      { ...lab.node(1).environment, view },
      source,
      { range: RANGE, partitions: [...left.keys()], from },
      {
        began: () => undefined,
        changed: (changes) => {
          shown.push(...changes.map(({ partition }) => partition));
          watch.pull();
        },
        failed: () => undefined,
      },
    );
    watch.start();
    watch.pull();
    return { lab, shown, watch, pages: () => pages };
  }

  it("reads few pages of its logs in a turn of the event loop", () => {
    const { lab, pages, watch } = resumed(30);
    expect(pages()).toBeLessThanOrEqual(9);
    lab.runFor(10_000);
    expect(pages()).toBeGreaterThanOrEqual(29 * 100);
    watch.close();
  });

  it("shows what its positions cover before it reads on", () => {
    const { shown, watch } = resumed(30);
    expect(shown).toEqual([0]);
    watch.close();
  });
});

it("shows later what came when its reader had a page already", () => {
  const lab = new Lab({ eu: 1 });
  const { environment } = lab.node(1);
  const view = new LayoutView({ ...lab.view.layout, partitionCount: 2, replicaSets: [[1], [1]] });
  const asked = new Map<number, (body: ChangesBody) => void>();
  const source = {
    turns: new WatchTurns(environment.timers),
    ask: ({ partition }: { partition: number }, _waitMs: number, answer: (body: ChangesBody) => void) => {
      asked.set(partition, answer);
      return () => undefined;
    },
  } as unknown as ChangeSource;
  const clock = new VersionVector();
  const answer = (partition: number, name?: string): void => {
    const dot = live(actorOf(1, 7), 1, 5);
    const rowKey = rowKeyOf(name ?? "", DataType.register);
    const row = { rowKey, live: [dot], ahead: new Context(), dots: [dot], hlc: dot.payload.hlc };
    const rows = name === undefined ? [] : [row];
    asked.get(partition)?.({ kind: "changes", position: clock, clock, rows, isMore: name === undefined });
  };
  const shown: string[] = [];
  const watch = new Watch(
    { ...environment, view },
    source,
    { range: RANGE, partitions: [0, 1], from: undefined },
    {
      began: () => undefined,
      changed: (changes) => shown.push(...changes.map(({ rowKey }) => decodeRowKey(rowKey).key.toString())),
      failed: () => undefined,
    },
  );
  watch.start();
  // Both have something to show.
  answer(0);
  answer(1);
  watch.pull();
  answer(0, "first");
  // The first page has gone by now.
  answer(1, "second");
  expect(shown).toEqual(["first"]);
  watch.pull();
  answer(1, "second");
  expect(shown).toEqual(["first", "second"]);
  watch.close();
});

it("ends at a node that the other replicas of its region have gone on without", () => {
  const lab = new Lab({ eu: 3 });
  const watch = follow(lab, 1);
  lab.dead.add(2);
  lab.runFor(20_000);
  expect(watch.failure).toBeUndefined();
  lab.dead.add(3);
  lab.runFor(9_000);
  expect(watch.failure).toBeUndefined();
  lab.runFor(3_000);
  expect(watch.failure).toMatchObject({ reason: "QUORUM_UNAVAILABLE" });
});

it("goes on at a node that reaches half of the replicas of its region", () => {
  const lab = new Lab({ eu: 2 });
  const watch = follow(lab, 1);
  lab.dead.add(2);
  lab.runFor(20_000);
  expect(watch.failure).toBeUndefined();
});

/** A watch of partitions that only node 1 holds. The test answers its questions in the place of the replica. */
function scripted(partitionCount: number) {
  const lab = new Lab({ eu: 1 });
  const partitions = Array.from({ length: partitionCount }, (_, partition) => partition);
  const view = new LayoutView({ ...lab.view.layout, partitionCount, replicaSets: partitions.map(() => [1]) });
  const source = new ChangeSource(lab.node(1).environment, new Statements(), () => undefined, 2 ** 16);
  const asked = new Map<number, (body: ChangesBody) => void>();
  source.ask = ({ partition }, _waitMs, answer) => {
    asked.set(partition, answer);
    return () => void asked.delete(partition);
  };
  const listener = { began: vi.fn(), changed: vi.fn(), failed: vi.fn() };
  const plan = { range: RANGE, partitions, from: undefined };
  const watch = new Watch({ ...lab.node(1).environment, view }, source, plan, listener);
  const clock = new VersionVector();
  const answer = (partition: number, body: Partial<ChangesBody>): void => {
    const take = asked.get(partition);
    asked.delete(partition);
    take?.(
      Object.assign({ kind: "changes", position: clock, clock, rows: [], isMore: false } as const, body),
    );
  };
  watch.start();
  return { lab, watch, listener, asked, answer };
}

describe("a watch of several partitions", () => {
  const ACTOR = actorOf(1, 7);
  const REFUSED = { kind: "refused", reason: "in-doubt" } as const;
  const rowOf = (ahead = new Context()) => ({ rowKey: registerRow("k"), live: [], ahead, dots: [], hlc: 1n });

  it("begins once every partition has a position", () => {
    const { answer, listener, watch } = scripted(2);
    answer(1, {});
    expect([listener.began.mock.calls.length, [...watch.positions().keys()]]).toEqual([0, [1]]);
    answer(0, {});
    answer(0, {});
    expect(listener.began).toHaveBeenCalledOnce();
  });

  it("fetches from the others while no replica serves one of them", () => {
    const { answer, listener, watch } = scripted(2);
    for (const partition of [0, 1]) answer(partition, { isMore: true });
    watch.pull();
    answer(0, REFUSED);
    answer(1, { rows: [rowOf()] });
    expect(listener.changed.mock.calls).toMatchObject([[[{ partition: 1, isDeleted: true }]]]);
  });

  it("fails once and asks nothing more, though none of them is served", () => {
    const { answer, asked, lab, listener, watch } = scripted(2);
    for (const partition of [0, 1]) answer(partition, REFUSED);
    lab.runFor(20_000);
    watch.checkProgress();
    answer(0, REFUSED);
    watch.checkProgress();
    watch.fail(failure("DRAINING", "the node ends"));
    expect(listener.failed.mock.calls).toMatchObject([[{ reason: "QUORUM_UNAVAILABLE" }]]);
    expect(asked.size).toBe(0);
  });

  it("ignores an answer that comes after it was closed", () => {
    const { asked, listener, watch } = scripted(1);
    const take = asked.get(0);
    const clock = new VersionVector();
    watch.close();
    take?.({ kind: "changes", position: clock, clock, rows: [], isMore: false });
    expect([listener.began.mock.calls, asked.size]).toEqual([[], 0]);
  });

  it("has seen the dots that a row showed beyond the clock of its replica", () => {
    const { answer, watch } = scripted(1);
    answer(0, { isMore: true });
    watch.pull();
    answer(0, { rows: [rowOf(new Context(VersionVector.from([[ACTOR, 4]])))] });
    expect(watch.positions().get(0)?.seen.entries()).toEqual([[ACTOR, 4]]);
  });
});

describe("a watch in a region without replicas", () => {
  const REFUSED = { kind: "refused", reason: "in-doubt" } as const;
  const SEEN = VersionVector.from([[actorOf(1, 7), 9]]);
  const clock = new VersionVector();
  const MORE = { kind: "changes", position: clock, clock, rows: [], isMore: true } as const;

  /** The watch goes on at node 4. The test answers in the place of the replicas. */
  function remote() {
    const lab = new Lab({ eu: 3, us: 1 });
    replaceLayout(lab, { replicaSets: [[3, 2, 1]] });
    lab.loses = () => true;
    const { handle } = follow(lab, 4, encodeWatch(new Map([[0, { position: clock, seen: SEEN }]])));
    const asked = () => sentBy(lab, 4, "changes-request");
    const answer = (body: ChangesBody): void => {
      const { id = 0, to = 0 } = asked().at(-1) ?? {};
      lab.node(4).replicator.receive(to, { type: "changes-reply", id, body });
      lab.runFor(1);
    };
    return { lab, handle, answer, asked };
  }

  it("gives up on a silent replica of another region, and asks the next", () => {
    const { asked, lab } = remote();
    lab.runFor(9_000);
    expect([asked().map(({ to }) => to), leftAt(lab, 4).calls]).toEqual([[1, 2], 1]);
  });

  it("stays with the replica that serves it, and names what it has seen only to others", () => {
    const { answer, asked } = remote();
    const row = { rowKey: registerRow("k"), live: [], ahead: new Context(), dots: [], hlc: 1n };
    for (const body of [REFUSED, MORE, { ...MORE, rows: [row] }, REFUSED]) answer(body);
    expect(asked().map(({ seen, to }) => [to, seen.size])).toEqual([
      [1, 1],
      [2, 1],
      [2, 0],
      [2, 0],
      [1, 1],
    ]);
  });

  it("begins again with the nearest replica once all have refused", () => {
    const { answer, asked, lab } = remote();
    for (const body of [REFUSED, MORE, REFUSED, REFUSED]) answer(body);
    lab.runFor(1_000);
    expect(asked().map(({ to }) => to)).toEqual([1, 2, 2, 3, 1]);
  });

  it("asks a replica that has refused again, after another one has served it", () => {
    const { answer, asked, lab } = remote();
    for (const body of [REFUSED, { ...MORE, isMore: false }]) answer(body);
    lab.runFor(1_000);
    answer(REFUSED);
    expect(asked().map(({ to }) => to)).toEqual([1, 2, 2, 1]);
  });
});

describe("the pages of a watch whose partitions answer at once", () => {
  /** Each partition has so many changes of this size, and one of them in each answer. Returns the partitions of each page. */
  function pagesOf(partitionCount: number, changes: number, bytes: number, pulls: number): number[][] {
    const lab = new Lab({ eu: 1 });
    const partitions = Array.from({ length: partitionCount }, (_, partition) => partition);
    const view = new LayoutView({
      ...lab.view.layout,
      partitionCount,
      replicaSets: partitions.map(() => [1]),
    });
    const source = new ChangeSource(lab.node(1).environment, new Statements(), () => undefined, 2 ** 16);
    const clock = new VersionVector();
    const dot = live(actorOf(1, 7), 1, 5, { data: Buffer.alloc(bytes) });
    const row = { rowKey: registerRow("k"), live: [dot], ahead: new Context(), dots: [dot], hlc: 1n };
    const left = partitions.map(() => changes);
    source.ask = ({ hasRows, partition }, _waitMs, answer) => {
      const count = left[partition] ?? 0;
      left[partition] = count - 1;
      if (hasRows)
        answer({ kind: "changes", position: clock, clock, rows: count > 0 ? [row] : [], isMore: count > 1 });
      return () => undefined;
    };
    const pages: number[][] = [];
    const from = new Map(partitions.map((partition) => [partition, { position: clock, seen: clock }]));
    const watch = new Watch(
      { ...lab.node(1).environment, view },
      source,
      { range: RANGE, partitions, from },
      {
        began: () => undefined,
        changed: (page) => pages.push(page.map(({ partition }) => partition)),
        failed: () => undefined,
      },
    );
    watch.pull();
    watch.start();
    for (let pull = 1; pull < pulls; pull++) watch.pull();
    lab.runFor(10);
    return pages;
  }

  it("hold the changes of several partitions, up to a number", () =>
    withKnobs({ "watch-page-changes": 2 }, () => expect(pagesOf(3, 1, 10, 3)).toEqual([[0, 1], [2]])));

  it("end with a large value", () => {
    expect(pagesOf(2, 1, 2 ** 20, 3)).toEqual([[0], [1]]);
  });

  it("hold one answer of a partition each, and come only when they are asked for", () => {
    expect(pagesOf(1, 3, 10, 1)).toEqual([[0]]);
  });

  it("are never empty, however many partitions have nothing to show", () => {
    expect(pagesOf(40, 0, 10, 2)).toEqual([]);
  });
});

it("keeps its position where an answer comes after the reader has got its page", () => {
  const { answer, watch } = scripted(2);
  const rows = [{ rowKey: registerRow("k"), live: [], ahead: new Context(), dots: [], hlc: 1n }];
  const position = VersionVector.from([[actorOf(1, 7), 1]]);
  for (const partition of [0, 1]) answer(partition, { isMore: true });
  watch.pull();
  for (const partition of [0, 1]) answer(partition, { rows, position, clock: position });
  expect([...watch.positions().values()].map((at) => at.position.size)).toEqual([1, 0]);
});

it("fetches from one partition at a time, also when another one loses its replica meanwhile", () => {
  const { answer, asked, watch } = scripted(3);
  for (const partition of [0, 1, 2]) answer(partition, { isMore: partition < 2 });
  watch.pull();
  answer(2, { kind: "refused", reason: "in-doubt" });
  expect([...asked.keys()]).toEqual([0]);
});

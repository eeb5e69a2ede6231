/** What the replicator decides itself, and what it passes on to its parts. */
import { describe, expect, it, vi } from "vitest";
import { hlcAt, VersionVector } from "../../../src/causality/index.js";
import type { Message } from "../../../src/codec/index.js";
import { FEATURES, rowKeysBelow } from "../../../src/codec/index.js";
import { Fallback } from "../../../src/replication/hints/fallback.js";
import { LogTrimming } from "../../../src/replication/hints/log-trimming.js";
import type { RepairStep } from "../../../src/replication/index.js";
import { Audit, Scrubber, Views } from "../../../src/replication/index.js";
import { SURVEY_MS } from "../../../src/replication/stability/clock-survey.js";
import { Statements } from "../../../src/replication/stability/statements.js";
import { getOf, putOf } from "../../../src/simulator/index.js";
import { nameOf } from "../../../src/topology/index.js";
import { Lab } from "./lab.js";
import {
  AT_ALL,
  AT_ONE,
  hearOfLaterLayout,
  registerRow,
  replaceLayout,
  sentBy,
  verdictOf,
} from "./lab-steps.js";

it("runs one repair at a time, and the next one once the first is cancelled", () => {
  const lab = new Lab({ eu: 2 });
  const { replicator } = lab.node(1);
  const steps: RepairStep[] = [];
  const cancel = replicator.repair(false, () => undefined);
  replicator.repair(false, (step) => steps.push(step));
  expect(steps.splice(0)).toMatchObject([{ reason: "OVERLOADED" }]);
  cancel();
  replicator.repair(false, (step) => steps.push(step));
  lab.runFor(1_000);
  expect(steps.at(-1)?.kind).toBe("done");
});

it("can vote on layouts unless a live peer is of a build without votes", () => {
  const lab = new Lab({ eu: 3 });
  const { environment, replicator } = lab.node(1);
  environment.liveness.featuresOf = (member) => FEATURES.layouts - (member === 2 ? 0 : 1);
  expect(replicator.canVote).toBe(false);
  lab.dead.add(3);
  expect(replicator.canVote).toBe(true);
});

it("takes itself and the members that it hears for present", () => {
  const lab = new Lab({ eu: 3 });
  lab.dead.add(1).add(3);
  expect([1, 2, 3].map((member) => lab.node(1).replicator.isHere(member))).toEqual([true, true, false]);
});

it("doubts a replica that takes the place of a lost member before its move has ended", () => {
  const lab = new Lab({ eu: 4 }, 1, 3);
  const { members } = lab.view.layout;
  const move = { partition: 0, replicas: [1, 2, 4], step: "copy", since: 1 } as const;
  replaceLayout(lab, { replicaSets: [[1, 2, 3]], moves: [move] });
  const next = {
    ...lab.view.layout,
    members: members.filter(({ number }) => number !== 3),
    replicaSets: [[1, 2, 4]],
  };
  for (const at of [1, 4]) lab.node(at).replicator.layoutStored(next);
  expect([1, 4].map((at) => lab.node(at).replica.doubt !== undefined)).toEqual([false, true]);
});

it("doubts a sole replica that has got peers by a move of which it has seen nothing", () => {
  const lab = new Lab({ eu: 3 });
  replaceLayout(lab, { replicaSets: [[1]] });
  const { replica, replicator } = lab.node(1);
  expect(replica.doubt).toBeUndefined();
  replicator.layoutStored({ ...lab.view.layout, replicaSets: [[1, 2, 3]] });
  expect(replica.doubt?.cause).toBe("regressed");
});

describe("a later layout that a lost peer has named", () => {
  /** An operation is under way when the peer is lost. */
  function lost(timeoutMs = 1_000) {
    const lab = new Lab({ eu: 3 });
    const { environment, replicator } = lab.node(1);
    hearOfLaterLayout(lab, 1, 2);
    lab.begin(1, getOf("k"), { timeoutMs });
    environment.links.down(2);
    replicator.peerDown(2);
    return { lab, environment };
  }

  it.each([
    ["operations", 5_000, 5_000],
    ["surveys", 1_000, SURVEY_MS],
  ])("is forgotten once the %s are over that may have counted that peer", (_what, timeoutMs, overMs) => {
    const { environment, lab } = lost(timeoutMs);
    lab.runFor(overMs - 10);
    expect(environment.fence.isBehind).toBe(true);
    lab.runFor(20);
    expect(environment.fence.isBehind).toBe(false);
  });

  it("is waited for anew when a later link of the peer ends", () => {
    const { environment, lab } = lost();
    environment.links.up(2);
    lab.runFor(SURVEY_MS / 2);
    environment.links.down(2);
    lab.node(1).replicator.peerDown(2);
    lab.runFor(SURVEY_MS - 10);
    expect(environment.fence.isBehind).toBe(true);
    lab.runFor(20);
    expect(environment.fence.isBehind).toBe(false);
  });

  it("is still waited for if the peer is back by then", () => {
    const { environment, lab } = lost();
    environment.links.up(2);
    lab.runFor(2 * SURVEY_MS);
    expect(environment.fence.isBehind).toBe(true);
  });
});

/** The names of the parts whose method was not called exactly once by `act`, with this first argument if one is given. */
function untold<Method extends string>(
  parts: Readonly<Record<string, Record<Method, (...rest: never[]) => unknown>>>,
  method: Method,
  act: () => void,
  first?: unknown,
): string[] {
  const spies = Object.entries(parts).map(([name, part]) => {
    const methods: Record<string, (...rest: never[]) => unknown> = part;
    const key: string = method;
    return { name, spy: vi.spyOn(methods, key) };
  });
  try {
    act();
    const isTold = (calls: unknown[][]): boolean =>
      calls.length === 1 && (first === undefined || calls[0]?.[0] === first);
    return spies.filter(({ spy }) => !isTold(spy.mock.calls)).map(({ name }) => name);
  } finally {
    for (const { spy } of spies) spy.mockRestore();
  }
}

describe("every part that depends on it is told", () => {
  const STORED = { catchUps: new Map(), logAges: new Map(), peers: new Map() };

  it("that the node starts and ends", () => {
    const { host, replicator } = new Lab({ eu: 2 }).node(1);
    const { access, catchUp, downPeers, featureLevel, moves, reclaimer, room, votes, witness } = replicator;
    const restore = vi.spyOn(catchUp, "restore");
    const running = {
      ...{ access, downPeers, featureLevel, moves, reclaimer, votes, witness },
      ...{ audit: Audit.prototype, scrubber: Scrubber.prototype },
      ...{ fallback: Fallback.prototype, trimming: LogTrimming.prototype },
    };
    expect(untold(running, "start", () => replicator.start(STORED))).toEqual([]);
    expect(restore.mock.calls[0]?.[0]).toBe(STORED.catchUps);
    expect(untold({ ...running, catchUp, room }, "close", () => replicator.close())).toEqual([]);
    expect(host.armedTimers).toBe(0);
  });

  it("that a peer comes and goes", () => {
    const { replicator } = new Lab({ eu: 2 }).node(1);
    const { access, catchUp, downPeers, featureLevel, layouts, moves, witness } = replicator;
    const greeting = { access, featureLevel, witness, fallback: Fallback.prototype };
    expect(untold(greeting, "peerUp", () => replicator.peerUp(2), 2)).toEqual([]);
    const forgetting = {
      ...{ access, catchUp, downPeers, featureLevel, layouts, moves },
      ...{ views: Views.prototype, statements: Statements.prototype },
    };
    expect(untold(forgetting, "peerDown", () => replicator.peerDown(2), 2)).toEqual([]);
  });

  it("that the layout has changed, and which partition has left", () => {
    const { environment, replicator } = new Lab({ eu: 2 }).node(1);
    const { catchUp, downPeers, votes, watches } = replicator;
    const change = (): void => replicator.layoutChanged({ left: [0], opened: [] });
    expect(untold({ downPeers, votes, fence: environment.fence }, "layoutChanged", change)).toEqual([]);
    expect(untold({ catchUp, watches }, "partitionLeft", change, 0)).toEqual([]);
  });

  it("that the frames of a turn are about to leave", () => {
    const { replicator } = new Lab({ eu: 2 }).node(1);
    expect(untold({ witness: replicator.witness }, "beforeFlush", () => replicator.beforeFlush())).toEqual(
      [],
    );
  });
});

it("doubts its replicas and forgets its votes when a peer knows of batches that its store lacks", () => {
  const { replica, replicator } = new Lab({ eu: 3 }).node(1);
  const forget = vi.spyOn(replicator.votes, "forget");
  replicator.receive(2, { type: "batches", own: 1, known: 50 });
  expect([replica.doubt?.cause, forget.mock.calls.length]).toEqual(["regressed", 1]);
});

it("keeps no question of a lost peer's watch, and no timer for a peer that named no later layout", () => {
  const { host, replicator } = new Lab({ eu: 2 }).node(1);
  const nothing = new VersionVector();
  const question = { partition: 0, range: rowKeysBelow(registerRow("k")), since: nothing, seen: nothing };
  replicator.receive(2, { type: "changes-request", id: 7, ...question, hasRows: false, waitMs: 5_000 });
  expect(replicator.fills().changes_questions?.size).toBe(1);
  replicator.peerDown(2);
  expect([replicator.fills().changes_questions?.size, host.armedTimers]).toEqual([0, 0]);
});

it("learns from an acknowledgement what the peer holds, and how far its clock is", () => {
  const { environment, replicator } = new Lab({ eu: 2 }).node(1);
  const hlc = hlcAt(environment.clock.wallMs() + 5_000);
  replicator.receive(2, {
    type: "ack",
    hlc,
    entries: [{ partition: 0, actor: environment.actor, counter: 5 }],
  });
  expect(replicator.peerClocks.get(0, 2).entries()).toEqual([[environment.actor, 5]]);
  expect(environment.hlc.last).toBeGreaterThanOrEqual(hlc);
});

it("takes the clock of a peer for the acknowledgement that was lost", () => {
  const lab = new Lab({ eu: 2 });
  lab.loses = ({ type }) => type === "ack";
  const write = lab.begin(1, putOf("k", "v"), AT_ALL);
  lab.runFor(100);
  const clock = lab.node(2).replica.durableClock.copy();
  const rest = { hlc: 1n, isInDoubt: false, view: 1, orphans: undefined };
  lab.node(1).replicator.receive(2, { type: "clock", partition: 0, clock, ...rest });
  expect(verdictOf(write.outcome)).toBe("written");
});

it("measures the lag of writes by the region that they come from", () => {
  const lab = new Lab({ eu: 1, us: 1 });
  lab.execute(2, putOf("k", "v"), AT_ALL);
  const { environment, replicator } = lab.node(1);
  expect(replicator.lag.report(environment.clock.wallMs())).toMatchObject([{ region: "us", count: 1 }]);
});

it("applies and acknowledges the deltas that came early, once a catch-up has closed the gap before them", () => {
  const lab = new Lab({ eu: 2 });
  const { environment, replica, replicator } = lab.node(1);
  const { actor } = lab.node(2).environment;
  lab.loses = ({ type }) => type === "delta";
  lab.execute(2, putOf("k", "v"), AT_ONE);
  lab.runFor(10);
  lab.loses = () => false;
  lab.holds = ({ type }) => type === "catch-up-page";
  const sweep = vi.spyOn(replica.aheadRows, "sweep");
  replicator.start({ catchUps: new Map(), logAges: new Map(), peers: new Map() });
  const clock = lab.node(2).replica.durableClock.copy();
  const rest = { hlc: environment.hlc.last, isInDoubt: false, view: 1, orphans: undefined };
  replicator.receive(2, { type: "clock", partition: 0, clock, ...rest });
  lab.world.time.runUntil(() => sentBy(lab, 2, "catch-up-page").length > 0, 10_000);
  const write = lab.begin(2, putOf("l", "v", "multi"), AT_ALL);
  lab.runFor(20);
  sweep.mockClear();
  lab.release();
  lab.runFor(30);
  expect([replica.durableClock.get(actor), verdictOf(write.outcome)]).toEqual([2, "written"]);
  expect(sweep).toHaveBeenCalled();
});

describe("the view of a node", () => {
  function viewOf(lab: Lab, changes: Partial<Extract<Message, { type: "view" }>> = {}): Message {
    const { hash, version } = nameOf(lab.view.layout);
    const empty = { incarnations: new Map(), releases: new Map(), kept: [] };
    return { type: "view", version: 1, layoutVersion: version, layoutHash: hash, ...empty, ...changes };
  }

  function toldAfter(lab: Lab, message: Message): number[] {
    lab.loses = () => true;
    const before = sentBy(lab, 1, "view").length;
    lab.node(1).replicator.receive(2, message);
    lab.runFor(1);
    return sentBy(lab, 1, "view")
      .slice(before)
      .map(({ to }) => to);
  }

  it("goes to a peer that names a later layout, as a request for it", () => {
    const lab = new Lab({ eu: 3 });
    const { version } = lab.view.layout;
    expect(toldAfter(lab, { type: "layout-version", version })).toEqual([]);
    expect(toldAfter(lab, { type: "layout-version", version: version + 1 })).toEqual([2]);
    expect(lab.node(1).environment.fence.isBehind).toBe(true);
  });

  it("goes to all peers when the view of one has changed it", () => {
    const lab = new Lab({ eu: 3 });
    expect(toldAfter(lab, viewOf(lab))).toEqual([]);
    expect(toldAfter(lab, viewOf(lab, { releases: new Map([[2, 4]]) })).sort()).toEqual([2, 3]);
  });

  it("goes to all peers when a newer incarnation is known", () => {
    const lab = new Lab({ eu: 3 });
    lab.node(1).replicator.learned(3, 9);
    lab.runFor(1);
    expect(sentBy(lab, 1, "view").map(({ incarnations }) => incarnations.get(3))).toEqual([9, 9]);
  });

  it("tells its receiver of incarnations and of its layout, and corrects a version that was named before", () => {
    const lab = new Lab({ eu: 3 });
    const { environment, replicator } = lab.node(1);
    hearOfLaterLayout(lab, 1, 2);
    const compare = vi.spyOn(replicator.layouts, "compare");
    const view = viewOf(lab, { incarnations: new Map([[3, 9]]) });
    replicator.receive(2, view);
    expect(lab.learned).toEqual([{ by: 1, member: 3, incarnation: 9 }]);
    expect([environment.fence.isBehind, compare.mock.calls]).toEqual([false, [[2, view]]]);
  });
});

it("acknowledges a write that came by a catch-up", () => {
  const lab = new Lab({ eu: 2 });
  const { environment, replicator } = lab.node(1);
  lab.loses = ({ type }) => type === "delta" || type === "clock";
  replicator.start({ catchUps: new Map(), logAges: new Map(), peers: new Map() });
  const write = lab.begin(2, putOf("k", "v", "multi"), { ...AT_ALL, timeoutMs: 10_000 });
  lab.runFor(20);
  const clock = lab.node(2).replica.durableClock.copy();
  const rest = { hlc: environment.hlc.last, isInDoubt: false, view: 1, orphans: undefined };
  replicator.receive(2, { type: "clock", partition: 0, clock, ...rest });
  lab.world.time.runUntil(() => write.outcome !== undefined, 10_000);
  expect(verdictOf(write.outcome)).toBe("written");
});

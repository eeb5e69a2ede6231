import { describe, expect, it, vi } from "vitest";
import { FEATURES } from "../../../../src/codec/index.js";
import { Waits } from "../../../../src/replication/index.js";
import type { QuorumPart } from "../../../../src/replication/operations/quorum.js";
import { RequestLookup } from "../../../../src/replication/writes/request-lookup.js";
import { putOf } from "../../../../src/simulator/index.js";
import { LayoutView } from "../../../../src/topology/index.js";
import { Lab } from "../lab.js";
import { leftAt } from "../lab-steps.js";

const REQUEST_ID = "00112233445566778899aabbccddeeff";
const ONE = { consistency: { level: "ONE" } } as const;
const FORMER: readonly QuorumPart[] = [{ count: 2, members: [1, 2] }];
const PRESENT: readonly QuorumPart[] = [{ count: 2, members: [1, 3] }];

/** A lookup at a node that has the write, while nobody else has it yet. */
function begin(lab: Lab, parts: () => readonly QuorumPart[]): { kind?: string } {
  lab.holds = (message) => message.type === "delta";
  lab.execute(1, putOf("k", "v"), { ...ONE, requestId: REQUEST_ID });
  const { environment, replica } = lab.node(1);
  const deadlineMs = environment.clock.monotonicMs() + 1_000;
  const result: { kind?: string } = {};
  new RequestLookup(environment, replica, REQUEST_ID, { parts, recountVouchers: () => true, deadlineMs }).run(
    (found) => Object.assign(result, found),
  );
  return result;
}

describe("the lookup of a request while its partition moves", () => {
  it("tells how many replicas the present layout needs, if too few have the write", () => {
    const lab = new Lab({ eu: 3 });
    let parts = FORMER;
    const result = begin(lab, () => parts);
    parts = [...FORMER, ...PRESENT];
    lab.runFor(1_500);
    expect(result).toEqual({ kind: "found-short", required: 4, acksReceived: 2 });
  });

  it("counts the replicas of the present layout, and not those of the one that it began with", () => {
    const lab = new Lab({ eu: 3 });
    lab.loses = (message, _from, to) => message.type === "delta" && to === 3;
    let parts = FORMER;
    const result = begin(lab, () => parts);
    lab.runFor(50);
    parts = PRESENT;
    lab.release();
    lab.runFor(500);
    expect(result.kind).toBeUndefined();
    lab.runFor(1_000);
    expect(result.kind).toBe("found-short");
  });

  it("ends with no answer before this node has the layout by which its peers go", () => {
    const lab = new Lab({ eu: 3 });
    const { fence } = lab.node(1).environment;
    const isBehind = vi.spyOn(fence, "isBehind", "get").mockReturnValue(true);
    const result = begin(lab, () => FORMER);
    lab.release();
    lab.runFor(500);
    expect(result.kind).toBeUndefined();
    isBehind.mockReturnValue(false);
    lab.runFor(200);
    expect(result.kind).toBe("found");
  });
});

describe("the answers of replicas that do not know a request", () => {
  it.each([
    ["are kept if the next layout has the same replicas", 2, [3, 2, 1], 1],
    ["are dropped if it has others", 2, [1, 2], 2],
    ["are dropped if the lookup has missed a layout", 3, [1, 2, 3], 2],
  ])("%s", (_, version, replicas, questions) => {
    const lab = new Lab({ eu: 3 });
    const { environment, replica, sent } = lab.node(1);
    lab.holds = ({ type }, from) => type === "lookup-reply" && from === 3;
    const done = vi.fn();
    const goal = {
      recountVouchers: () => true,
      parts: () => FORMER,
      deadlineMs: environment.clock.monotonicMs() + 500,
    };
    new RequestLookup(environment, replica, REQUEST_ID, goal).run(done);
    lab.runFor(50);
    Object.assign(environment, {
      view: new LayoutView({ ...lab.view.layout, version, replicaSets: [replicas] }),
    });
    lab.release();
    lab.runFor(1_000);
    expect(done.mock.calls).toEqual([[{ kind: "nobody-knows" }]]);
    expect(sent.filter(({ message, to }) => message.type === "lookup-request" && to === 2)).toHaveLength(
      questions,
    );
  });
});

describe("a lookup with a silent replica", () => {
  it("asks another one again that did not have the write yet", () => {
    const lab = new Lab({ eu: 3 });
    lab.loses = (_message, from) => from === 3;
    const result = begin(lab, () => [{ count: 2, members: [1, 2, 3] }]);
    lab.runFor(50);
    lab.release();
    lab.runFor(200);
    expect(result.kind).toBe("found");
  });

  it("asks it again, less and less often", () => {
    const lab = new Lab({ eu: 2 });
    lab.loses = ({ type }) => type === "lookup-reply";
    const retry = lab.begin(1, putOf("k", "v"), { requestId: REQUEST_ID, isRetry: true, timeoutMs: 30_000 });
    lab.runFor(10_000);
    expect(lab.node(1).sent.filter(({ message }) => message.type === "lookup-request").length).toBeLessThan(
      8,
    );
    lab.loses = () => false;
    lab.runFor(10_000);
    expect(retry.outcome).toMatchObject({ kind: "written" });
    expect(leftAt(lab, 1).calls).toBe(0);
  });
});

describe("a retry that cannot ask all replicas", () => {
  function retryWithoutThird(lab: Lab): void {
    lab.node(2).environment.links.down(3);
    const retry = lab.execute(2, putOf("k", "v"), { requestId: REQUEST_ID, isRetry: true });
    expect(retry).toMatchObject({ reason: "MAYBE_APPLIED" });
  }

  it("does not stop a slow first attempt", () => {
    const lab = new Lab({ eu: 3 });
    lab.holds = ({ type }) => type === "stamp-reply";
    const first = lab.begin(1, putOf("k", "v"), { requestId: REQUEST_ID });
    retryWithoutThird(lab);
    lab.release();
    lab.runFor(100);
    expect(first.outcome).toMatchObject({ kind: "written" });
  });

  it("asks an older build in the way that it knows", () => {
    const lab = new Lab({ eu: 3 });
    const { environment, sent } = lab.node(2);
    vi.spyOn(environment.liveness, "featuresOf").mockReturnValue(FEATURES.peeks - 1);
    retryWithoutThird(lab);
    expect(sent.map(({ message }) => message.type)).toEqual(["lookup-request"]);
  });
});

it("cannot tell at its deadline whether an unknown request was applied, while the node lacks the latest layout", () => {
  const lab = new Lab({ eu: 3 });
  const { environment, replica } = lab.node(1);
  vi.spyOn(environment.fence, "isBehind", "get").mockReturnValue(true);
  lab.loses = () => true;
  const done = vi.fn();
  const goal = {
    recountVouchers: () => true,
    parts: () => FORMER,
    deadlineMs: environment.clock.monotonicMs() + 500,
  };
  new RequestLookup(environment, replica, REQUEST_ID, goal).run(done);
  lab.runFor(1_000);
  expect(done.mock.calls).toEqual([[{ kind: "cannot-tell" }]]);
});

it("ends once where this replica alone is enough and no link is up", () => {
  const lab = new Lab({ eu: 3 });
  lab.execute(1, putOf("k", "v"), { ...ONE, requestId: REQUEST_ID });
  const { environment, replica } = lab.node(1);
  for (const peer of [2, 3]) environment.links.down(peer);
  const done = vi.fn();
  const goal = {
    recountVouchers: () => true,
    parts: () => [{ count: 1, members: [1, 2, 3] }],
    deadlineMs: environment.clock.monotonicMs() + 500,
  };
  new RequestLookup(environment, replica, REQUEST_ID, goal).run(done);
  lab.runFor(1_000);
  expect(done.mock.calls).toMatchObject([[{ kind: "found", acksReceived: 1 }]]);
});

it("ends as soon as its level holds the write, and waits for nobody afterwards", () => {
  const lab = new Lab({ eu: 3 });
  lab.loses = (_message, from) => from === 3;
  lab.execute(1, putOf("k", "v"), { requestId: REQUEST_ID });
  const retry = lab.begin(1, putOf("k", "v"), { requestId: REQUEST_ID, isRetry: true });
  lab.runFor(50);
  expect(retry.outcome).toMatchObject({ kind: "written", acksReceived: 2 });
  expect(leftAt(lab, 1)).toEqual({ calls: 0, timers: 0 });
});

it("does not take a request for unknown where the log of this replica has lost some", () => {
  const lab = new Lab({ eu: 2 });
  vi.spyOn(lab.node(1).replica.log, "hasLostRequests", "get").mockReturnValue(true);
  const outcome = lab.execute(1, putOf("k", "v"), { requestId: REQUEST_ID, isRetry: true });
  expect(outcome).toMatchObject({ reason: "MAYBE_APPLIED" });
});

describe("what a retry notes of its lookup", () => {
  function waitsOf(change: (lab: Lab) => void): unknown[] {
    const lab = new Lab({ eu: 3 });
    const waits = new Waits();
    lab.holds = ({ type }, from) => type === "lookup-reply" && from === 3;
    lab.begin(1, putOf("k", "v"), { requestId: REQUEST_ID, isRetry: true, waits });
    lab.runFor(300);
    change(lab);
    lab.runFor(1_000);
    return waits.all
      .slice(0, 3)
      .map(({ fromMs, isAnswered, member, on, toMs }) => [on, member, toMs - fromMs > 250, isAnswered]);
  }

  it.each([
    ["answers late", (lab: Lab) => lab.release(), true],
    ["is lost", (lab: Lab) => lab.breakLink(1, 3), false],
    ["stays silent", () => undefined, false],
  ])("names a replica that %s", (_, change, isAnswered) => {
    expect(waitsOf(change)).toEqual([
      ["disk", undefined, false, true],
      ["replica", 2, false, true],
      ["replica", 3, true, isAnswered],
    ]);
  });

  it("leaves out a replica whose answer was not needed", () => {
    const lab = new Lab({ eu: 3 });
    const waits = new Waits();
    lab.loses = (_message, from) => from === 3;
    lab.execute(1, putOf("k", "v"), { requestId: REQUEST_ID });
    lab.execute(1, putOf("k", "v"), { requestId: REQUEST_ID, isRetry: true, waits });
    expect(waits.all.map(({ member }) => member)).toEqual([undefined, 2]);
  });
});

import { beforeEach, expect, it, vi } from "vitest";
import { AnswerTimes, type TimedRequest } from "../../../../src/client/routing/answer-times.js";
import { FakeCluster } from "../fake-cluster.js";

const WRITE: TimedRequest = { kind: "write", terms: { level: "" } };
const READ: TimedRequest = { kind: "get", terms: { level: "" } };
const GLOBAL_WRITE: TimedRequest = { kind: "write", terms: { level: "QUORUM" } };
const STEP_MS = 100;

let nowMs = 0;

beforeEach(() => {
  nowMs = 0;
  const clock = vi.spyOn(performance, "now").mockImplementation(() => nowMs);
  return () => clock.mockRestore();
});

function region(): [AnswerTimes, AnswerTimes, AnswerTimes] {
  const node = (): AnswerTimes => {
    const times: AnswerTimes = new AnswerTimes(() => all.filter((other) => other !== times));
    return times;
  };
  const all: [AnswerTimes, AnswerTimes, AnswerTimes] = [node(), node(), node()];
  return all;
}

/** Each node answers ten requests a second, each after its time. */
function serve(seconds: number, ...nodes: readonly [AnswerTimes, number, TimedRequest?][]): void {
  for (const endMs = nowMs + seconds * 1_000; nowMs < endMs; nowMs += STEP_MS)
    for (const [times, tookMs, kind = WRITE] of nodes) times.add(kind, nowMs - tookMs, nowMs);
}

it("finds the node that answers far later than the others, and no other", () => {
  const [a, b, c] = region();
  serve(4, [a, 300], [b, 3], [c, 40]);
  expect([a, b, c].map(({ isSlow }) => isSlow)).toEqual([true, false, false]);
});

it.each([
  ["a node that is quick enough, however much quicker the others are", 40, 1],
  ["a node whose neighbours are nearly as slow", 400, 100],
])("does not pass over %s", (_what, ownMs, othersMs) => {
  const [a, b, c] = region();
  serve(8, [a, ownMs], [b, othersMs], [c, othersMs]);
  expect(a.isSlow).toBe(false);
});

it.each([
  ["reads", READ],
  ["writes at another level", WRITE],
])("does not compare writes with %s", (_what, kind) => {
  const [a, b, c] = region();
  serve(8, [a, 300, GLOBAL_WRITE], [b, 3, kind], [c, 3, kind]);
  expect(a.isSlow).toBe(false);
});

it("does not pass over a node of which a third of the answers are late, or all that have no kind", () => {
  const [a, b, c] = region();
  const page = { terms: WRITE.terms };
  serve(8, [a, 3], [a, 3], [a, 400], [a, 400, page], [b, 3], [c, 3], [b, 3, page], [c, 3, page]);
  expect(a.isSlow).toBe(false);
});

it("does not pass over a node for one pause, during which many requests have waited", () => {
  const [a, b, c] = region();
  serve(3, [a, 3], [b, 3], [c, 3]);
  serve(2, [b, 3], [c, 3]);
  for (let waitedMs = 2_000; waitedMs > 0; waitedMs -= 10) a.add(WRITE, nowMs - waitedMs, nowMs);
  serve(3, [a, 3], [b, 3], [c, 3]);
  expect(a.isSlow).toBe(false);
});

it("does not pass over the next node, too, when slow requests follow their key there", () => {
  const [a, b, c] = region();
  serve(4, [a, 300], [b, 3], [c, 3]);
  serve(6, [b, 300], [c, 3]);
  expect([a.isSlow, b.isSlow]).toEqual([true, false]);
});

it("passes over a node that stays slow for longer each time, up to a minute, and forgets that once it is well", () => {
  const [a, b, c] = region();
  const secondsAway = (): number => {
    while (!a.isSlow && nowMs < 1e6) serve(0.1, [a, 300], [b, 3], [c, 3]);
    const fromMs = nowMs;
    while (a.isSlow) nowMs += STEP_MS;
    return Math.round((nowMs - fromMs) / 1_000);
  };
  expect(Array.from({ length: 5 }, secondsAway)).toEqual([10, 20, 40, 60, 60]);
  serve(2, [a, 3]);
  expect(secondsAway()).toBe(10);
});

it.each([
  ["", {}],
  [" that can be aborted", { signal: new AbortController().signal }],
])("sends the reads and writes%s of a slow node to the next replica for a while", async (_how, options) => {
  const cluster = await FakeCluster.start({ eu: 2 });
  const bucket = (await cluster.connect()).register("b");
  const [slowKey, otherKey] = [cluster.keyAt("eu-1", "b"), cluster.keyAt("eu-2", "b")];
  const put = async (key: string, tookMs: number): Promise<void> => {
    const putting = bucket.put(key, 1, options);
    nowMs += tookMs;
    await putting;
  };
  for (let round = 0; round < 10; round++) {
    await put(otherKey, 3);
    await put(slowKey, 300);
  }
  cluster.forgetReceived();
  const received = (): number[] =>
    cluster.nodes.map((node) => node.requests("put").length + node.requests("get").length);
  await put(slowKey, 3);
  await bucket.get(slowKey, options);
  expect(received()).toEqual([0, 2]);
  nowMs += 10_000;
  await put(slowKey, 3);
  expect(received()).toEqual([1, 2]);
});

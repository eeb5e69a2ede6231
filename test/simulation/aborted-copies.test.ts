/** A replica acknowledges a write, drops its copy with an abort or a move, and gets the partition anew without that write. No disk is lost. */
import { expect, it } from "vitest";
import { VersionVector } from "../../src/causality/index.js";
import { putOf, type SimulatedCluster } from "../../src/simulator/index.js";
import { hasAllOf } from "./inspected.js";
import { change, isMoved, move, moveAndWait, moveUntilCopied } from "./moving.js";
import { eu, wired } from "./wiring.js";

const ONE = { consistency: { level: "ONE" } } as const;
const ALL = { consistency: { level: "ALL" } } as const;
const PLAN = { "eu-3": 0, "eu-4": 1 };
const LONG = { timeoutMs: 30_000, isOrdered: false };

/** Begins a move, and cuts eu-1 and the newcomers off. eu-7 never holds data, so it can bring eu-1 a layout without taking its writes. */
function begin(plan: Record<string, number>) {
  const waiting = ["eu-4", "eu-5", "eu-6", "eu-7"];
  const wiring = wired({ regions: ["eu"], nodesPerRegion: 7, waiting });
  const { cluster, connect } = wiring;
  cluster.put("eu-1", "k", "old");
  cluster.converge();
  const newcomers = waiting.filter((id) => plan[id] === 1);
  const rest = ["eu-2", "eu-3", ...waiting].filter((id) => !newcomers.includes(id));
  moveUntilCopied(cluster, "eu-2", plan);
  for (const one of ["eu-1", ...newcomers]) for (const other of rest) cluster.cut(one, other);
  const tellLayout = (): void => {
    connect("eu-1", "eu-7");
    const versionAt = (id: string): number => cluster.node(id).api.layout.version;
    cluster.waitUntil("eu-1 has the layout", () => versionAt("eu-1") === versionAt("eu-2"));
  };
  const abortAndRepeat = (hearsOfAbort: boolean, pauseMs = 15_000): void => {
    cluster.runFor(pauseMs);
    for (const id of newcomers) expect(hasAllOf(cluster, id, "eu-1")).toBe(true);
    expect(change(cluster, "eu-2", { kind: "abort" })).toMatchObject({ kind: "changed" });
    if (hearsOfAbort) tellLayout();
    cluster.isolate("eu-1");
    for (const id of newcomers) connect(id, "eu-7");
    cluster.runFor(pauseMs);
    for (const id of newcomers) connect(id, ...rest);
    cluster.runFor(pauseMs);
    moveAndWait(cluster, "eu-2", plan);
    cluster.runFor(pauseMs);
    for (const id of newcomers) expect(cluster.held(id, "k")).toEqual(["old"]);
  };
  return { ...wiring, abortAndRepeat, rest, tellLayout };
}

it("a former replica hands its writes over before it drops them, even to slow disks", () => {
  const { abortAndRepeat, cluster } = begin({ "eu-1": 0, "eu-3": 0, "eu-4": 1, "eu-5": 1 });
  for (let n = 0; n < 100; n++) cluster.put("eu-1", `a${n}`, "v".repeat(100_000), ONE);
  expect(cluster.put("eu-1", "k", "mine", ONE).kind).toBe("written");
  abortAndRepeat(true);
  cluster.node("eu-1").host.disk.slowFactor = 20;
  for (const id of ["eu-2", "eu-4", "eu-5"]) cluster.node(id).host.disk.slowFactor = 50;
  cluster.healAll();
  cluster.runFor(90_000);
  expect(isMoved(cluster)).toBe(true);
  expect(cluster.values("eu-2", "k", ALL)).toEqual(["mine"]);
});

it("a token keeps the write if the clock of the replica comes before the layout", () => {
  const { abortAndRepeat, cluster, connect, rest } = begin(PLAN);
  let session = new VersionVector();
  const put = cluster.put("eu-1", "k", "mine", { ...ONE, session });
  if (put.kind !== "failed") session = put.seen ?? session;
  abortAndRepeat(true);
  const { api } = cluster.node("eu-1");
  const { version } = api.layout;
  cluster.node("eu-4").host.disk.slowFactor = 5_000;
  connect("eu-1", "eu-4");
  cluster.waitUntil("eu-1 has the layout", () => api.layout.version > version);
  connect("eu-1", ...rest);
  for (let ms = 0; session.size > 0 && ms < 30_000; ms += 20) {
    cluster.runFor(20);
    const read = cluster.get("eu-1", "k", { ...ONE, session });
    if (read.kind !== "failed") session = read.seen ?? session;
  }
  expect(cluster.values("eu-4", "k", { ...ONE, session })).not.toEqual(["old"]);
});

it.each(["write", "retry"])(
  "a %s that still waits does not count the dropped copy for its quorum",
  (kind) => {
    const { abortAndRepeat, cluster, tellLayout } = begin(PLAN);
    const [isRetry, requestId] = [kind === "retry", "ab".repeat(16)];
    if (isRetry) cluster.put("eu-1", "k", "mine", { ...ONE, requestId });
    const pending = cluster.begin("eu-1", putOf("k", "mine"), {
      ...LONG,
      isRetry,
      requestId,
    });
    abortAndRepeat(false, 4_000);
    tellLayout();
    expect(cluster.waitFor(pending, 60_000)).toMatchObject({ kind: "failed", reason: "QUORUM_TIMEOUT" });
  },
);

/** Removes eu-1 as dead, and returns the keys in its quarantine. */
function quarantine(cluster: SimulatedCluster): string[] {
  const node = cluster.node("eu-1");
  cluster.isolate("eu-1");
  cluster.runFor(15_000);
  let answer: string | undefined;
  cluster.node("eu-2").api.removeMember("eu-1", (outcome) => {
    answer = outcome.kind === "failed" ? outcome.message : outcome.kind;
  });
  cluster.runFor(15_000);
  expect(answer).toBe("removed");
  cluster.healAll();
  cluster.runFor(15_000);
  expect(cluster.values("eu-2", "k", ALL)).toEqual(["old"]);
  const keys: string[] = [];
  let isDone = false;
  node.api.unreplicated(
    (writes, next) => {
      keys.push(...writes.map(({ key }) => key.toString()));
      next();
    },
    () => {
      isDone = true;
    },
  );
  cluster.waitUntil("the quarantine is whole", () => isDone);
  return keys;
}

it.each([true, false])("the quarantine has the write after a crash; hears of the abort: %s", (hears) => {
  const { abortAndRepeat, cluster, tellLayout } = begin(PLAN);
  cluster.put("eu-1", "k", "mine", ONE);
  abortAndRepeat(hears);
  tellLayout();
  cluster.kill(cluster.node("eu-1"));
  cluster.start(cluster.node("eu-1"));
  cluster.runFor(10_000);
  expect(quarantine(cluster)).toEqual(["k"]);
});

it("a statement from before the abort does not count, although its link has stayed", () => {
  const { cluster, connect, rest, tellLayout } = begin(PLAN);
  const pending = cluster.begin("eu-1", putOf("k", "mine"), LONG);
  cluster.runFor(4_000);
  expect(hasAllOf(cluster, "eu-4", "eu-1")).toBe(true);
  change(cluster, "eu-2", { kind: "abort" });
  tellLayout();
  cluster.runFor(500);
  connect("eu-4", ...rest);
  cluster.runFor(5_000);
  cluster.cut("eu-1", "eu-4");
  moveAndWait(cluster, "eu-2", PLAN);
  const outcome = cluster.waitFor(pending, 60_000);
  expect(cluster.values("eu-2", "k")).toEqual(["old"]);
  expect(outcome).toMatchObject({ kind: "failed" });
  expect(quarantine(cluster)).toEqual(["k"]);
});

it("an acknowledgement that arrives after the second move has begun does not count", () => {
  const { cluster, connect, rest } = begin(PLAN);
  const [one, four] = [cluster.node("eu-1").member.number, cluster.node("eu-4").member.number];
  for (const id of ["eu-1", "eu-4"]) connect(id, "eu-7");
  cluster.runFor(500);
  cluster.world.network.setLatency(one, four, { baseMs: 1_000, jitterMs: 0 });
  const pending = cluster.begin("eu-1", putOf("k", "mine"), LONG);
  cluster.world.network.setLatency(four, one, { baseMs: 1_000, jitterMs: 0 });
  cluster.runFor(1_300);
  change(cluster, "eu-2", { kind: "abort" });
  cluster.runFor(200);
  // eu-4 learns of the second move only after its link to eu-1 is cut.
  cluster.cut("eu-4", "eu-7");
  move(cluster, "eu-2", PLAN);
  cluster.runFor(800);
  cluster.cut("eu-1", "eu-4");
  connect("eu-4", ...rest);
  const outcome = cluster.waitFor(pending, 60_000);
  expect(cluster.values("eu-2", "k")).toEqual(["old"]);
  expect(outcome).toMatchObject({ kind: "failed" });
  expect(quarantine(cluster)).toEqual(["k"]);
});

it("a node that has restarted does not count what a peer says of a former copy", () => {
  const { cluster, connect, delay, rest, tellLayout, untilSent } = begin(PLAN);
  const [one, four] = [cluster.node("eu-1"), cluster.node("eu-4")];
  cluster.put("eu-1", "k", "mine", ONE);
  cluster.runFor(15_000);
  cluster.isolate("eu-4");
  change(cluster, "eu-2", { kind: "abort" });
  cluster.runFor(5_000);
  // eu-6 knows of the abort, and not of the second move.
  cluster.isolate("eu-6");
  move(cluster, "eu-2", PLAN);
  tellLayout();
  cluster.stop(one);
  cluster.start(one);
  cluster.runFor(5_000);
  delay("eu-1", "eu-4", 100);
  connect("eu-1", "eu-4");
  untilSent("eu-4 eu-1 clock");
  cluster.runFor(20);
  cluster.cut("eu-1", "eu-4");
  connect("eu-4", "eu-6");
  cluster.runFor(15_000);
  expect(four.api.layout.moves).toBeUndefined();
  for (const id of ["eu-4", "eu-6"]) connect(id, ...rest);
  cluster.runFor(30_000);
  expect(isMoved(cluster)).toBe(true);
  expect(quarantine(cluster)).toEqual(["k"]);
});

it("a node warns at its stop of writes that only a newcomer has confirmed", () => {
  const { cluster } = begin(PLAN);
  cluster.put("eu-1", "k", "mine", ONE);
  cluster.runFor(15_000);
  cluster.stop(cluster.node("eu-1"));
  cluster.node("eu-2").api.removeMember("eu-1", () => undefined);
  cluster.runFor(15_000);
  cluster.healAll();
  cluster.runFor(30_000);
  expect(cluster.values("eu-2", "k", ALL)).toEqual(["old"]);
  expect(cluster.log.filter((line) => line.includes("no other replica has confirmed"))).toHaveLength(1);
});

it("a write does not count a replica that has left and come back in skipped layouts", () => {
  const shape = { seed: 1, regions: ["eu"], nodesPerRegion: 5, waiting: eu(4, 5) };
  const { clog, cluster, connect, delay, stepAt } = wired(shape);
  const rest = eu(2, 4, 5);
  const { disk } = cluster.node("eu-1").host;
  cluster.put("eu-1", "k", "old");
  cluster.converge();
  for (const id of rest) cluster.cut("eu-1", id);
  cluster.runFor(10_000);
  // eu-1 takes no other layout while the plan is on its way to its slow disk. The write is in the same batch.
  disk.slowFactor = 200;
  cluster.begin("eu-1", putOf("other", "v"), { isOrdered: false });
  cluster.runFor(5);
  change(cluster, "eu-2", { kind: "stage", edit: { capacities: new Map(Object.entries(PLAN)) } });
  const pending = cluster.begin("eu-1", putOf("k", "mine"), LONG);
  disk.slowFactor = 3_000;
  // The delta arrives when eu-3 has handed the partition over, and has not dropped it yet.
  clog("eu-1", "eu-3", 2_300);
  change(cluster, "eu-2", { kind: "apply", version: undefined });
  cluster.waitUntil("eu-3 leaves", () => stepAt("eu-3") === "leave");
  for (const id of rest) delay(id, "eu-3", 100);
  cluster.waitUntil("the move is over", () => stepAt("eu-2") === undefined);
  for (const id of rest) cluster.cut("eu-3", id);
  cluster.runFor(1_800);
  cluster.isolate("eu-1");
  disk.slowFactor = 1;
  connect("eu-3", "eu-5");
  cluster.runFor(3_000);
  connect("eu-3", ...rest);
  moveAndWait(cluster, "eu-2", { "eu-3": 1, "eu-4": 0 });
  cluster.runFor(3_000);
  connect("eu-1", "eu-5");
  const outcome = cluster.waitFor(pending, 60_000);
  expect(cluster.values("eu-2", "k")).toEqual(["old"]);
  expect(outcome).toMatchObject({ kind: "failed" });
});

it("an acknowledgement for another region is not sent after its copy was dropped", () => {
  const waiting = ["eu-4", "eu-5", "us-4", "us-5"];
  const wiring = wired({ regions: ["eu", "us"], nodesPerRegion: 5, waiting });
  const { cluster, connect, delay, split, until } = wiring;
  const plan = { "us-3": 0, "us-4": 1 };
  const ids = cluster.nodes.map(({ member }) => member.nodeId);
  for (const one of ids) for (const other of ids) if (one !== other) delay(one, other, 1);
  cluster.put("eu-1", "k", "old");
  cluster.converge();
  // us-5 holds no data, and brings the layouts to both.
  split(["eu-1", "us-4"]);
  connect("us-5", "eu-1", "us-4");
  cluster.runFor(10_000);
  move(cluster, "eu-2", plan);
  cluster.runFor(20_000);
  delay("eu-1", "us-4", 200);
  cluster.put("eu-1", "k", "mine", ONE);
  until("us-4 has the write", () => hasAllOf(cluster, "us-4", "eu-1"));
  const arrivesAtMs = cluster.world.time.nowMs + 460;
  change(cluster, "eu-2", { kind: "abort" });
  until("us-4 has dropped it", () => !hasAllOf(cluster, "us-4", "eu-1"));
  move(cluster, "eu-2", plan);
  cluster.runFor(arrivesAtMs - cluster.world.time.nowMs);
  cluster.cut("eu-1", "us-4");
  connect("us-4", ...ids.filter((id) => id !== "eu-1"));
  cluster.runFor(30_000);
  expect(quarantine(cluster)).toEqual(["k"]);
});

/** How many watches a node takes, what it counts of them, and how they end. */
import { expect, it, vi } from "vitest";
import { VersionVector } from "../../../../src/causality/index.js";
import { rowKeysBelow } from "../../../../src/codec/index.js";
import { newDoubt } from "../../../../src/replica/index.js";
import { failure, type WatchHandle } from "../../../../src/replication/index.js";
import { Statements } from "../../../../src/replication/stability/statements.js";
import { Watches } from "../../../../src/replication/watches/watches.js";
import { putOf } from "../../../../src/simulator/index.js";
import { Lab } from "../lab.js";
import { leftAt, registerRow } from "../lab-steps.js";

const PLAN = { range: rowKeysBelow(registerRow("k")), partitions: [0], from: undefined };
const DRAINING = failure("DRAINING", "the node ends");

/** A node that follows two partitions at most. */
function watching(lab = new Lab({ eu: 1 })) {
  const { environment, replicator } = lab.node(1);
  const settings = { catchUpPageBytes: 2 ** 16, watchedPartitionsMax: 2 };
  const watches = new Watches(environment, replicator.sessions, new Statements(), () => undefined, settings);
  const listener = { began: vi.fn(), changed: vi.fn(), failed: vi.fn() };
  const begin = (): WatchHandle => {
    const handle = watches.begin(PLAN, listener);
    if ("kind" in handle) throw new Error(`${handle.reason}: ${handle.message}`);
    return handle;
  };
  return { lab, watches, listener, begin };
}

it("refuses a watch beyond its bound, and has room for one more when one is closed, however often", () => {
  const { begin, watches } = watching();
  const first = begin();
  begin();
  expect(begin).toThrow(/OVERLOADED.*follow 2 partitions, this one needs 1 more.*limits.watched_partitions/);
  first.close();
  first.close();
  expect([watches.open, watches.fills().watched_partitions]).toEqual([1, { size: 1, max: 2 }]);
  begin();
  expect(begin).toThrow("OVERLOADED");
});

it("ends every watch once with the reason of the node, and refuses new ones for it", () => {
  const { begin, lab, listener, watches } = watching();
  begin();
  begin();
  lab.runFor(10);
  watches.end(DRAINING);
  expect(listener.failed.mock.calls).toEqual([[DRAINING], [DRAINING]]);
  expect(watches.begin(PLAN, listener)).toEqual(DRAINING);
  expect([watches.open, leftAt(lab, 1).timers]).toEqual([0, 0]);
});

it.each([
  [true, [2], "begins"],
  [true, [2, 3], "QUORUM_UNAVAILABLE"],
  [false, [2, 3], "begins"],
])("a watch that needs peers (%s), while the members %j are away: %s", (needsPeers, away, outcome) => {
  const { lab, listener, watches } = watching(new Lab({ eu: 3 }));
  for (const member of away) lab.dead.add(member);
  watches.begin({ ...PLAN, needsPeers }, listener);
  lab.runFor(100);
  const begins = listener.began.mock.calls.map(() => "begins");
  expect([...begins, ...listener.failed.mock.calls.map(([{ reason }]) => reason)]).toEqual([outcome]);
});

it("says nothing of a watch that is closed in the turn in which it began", () => {
  const { lab, listener, watches } = watching();
  const handle = watches.begin({ ...PLAN, partitions: [] }, listener);
  if (!("kind" in handle)) handle.close();
  lab.runFor(10);
  expect(listener.began).not.toHaveBeenCalled();
});

it("counts watches and their changes, and has a new token only when the position moves", () => {
  const { begin, lab } = watching();
  const handle = begin();
  handle.pull();
  lab.runFor(10);
  const version = handle.tokenVersion;
  lab.runFor(130_000);
  expect([version > 0, handle.tokenVersion]).toEqual([true, version]);
  lab.execute(1, putOf("k", "v"));
  lab.runFor(10);
  expect(handle.tokenVersion).toBeGreaterThan(version);
  expect(lab.node(1).environment.counters.snapshot()).toEqual({
    watches_begun: 1,
    watch_changes: 1,
    writes_coordinated: 1,
  });
});

it("goes on checking a watch after another one was closed", () => {
  const { begin, lab, listener } = watching();
  lab.node(1).replica.setDoubt(newDoubt("regressed"));
  begin();
  begin().close();
  lab.runFor(20_000);
  expect(listener.failed.mock.calls).toMatchObject([[{ reason: "QUORUM_UNAVAILABLE" }]]);
  expect(lab.node(1).environment.counters.get("watch_resyncs")).toBe(0);
});

it("counts a watch that ends because the log does not reach back to it", () => {
  const { lab, listener, watches } = watching();
  const { environment, replica } = lab.node(1);
  lab.execute(1, putOf("k", "v"));
  replica.trimLog(replica.clock);
  const from = new Map([[0, { position: new VersionVector(), seen: new VersionVector() }]]);
  const handle = watches.begin({ ...PLAN, from }, listener);
  if (!("kind" in handle)) handle.pull();
  lab.runFor(100);
  expect(listener.failed.mock.calls).toMatchObject([[{ reason: "RESYNC" }]]);
  expect(environment.counters.get("watch_resyncs")).toBe(1);
});

it("begins many watches over several turns, so that other work comes in between", () => {
  const lab = new Lab({ eu: 1 });
  const { environment, replicator } = lab.node(1);
  const settings = { catchUpPageBytes: 2 ** 16, watchedPartitionsMax: 1_000 };
  const watches = new Watches(environment, replicator.sessions, new Statements(), () => undefined, settings);
  const listener = { began: vi.fn(), changed: vi.fn(), failed: vi.fn() };
  for (let at = 0; at < 1_000; at++) watches.begin(PLAN, listener);
  let begunBefore = 0;
  environment.timers.endOfTurn(() => {
    begunBefore = listener.began.mock.calls.length;
  });
  lab.runFor(10);
  expect(begunBefore).toBeLessThan(200);
  expect(listener.began).toHaveBeenCalledTimes(1_000);
  watches.end(DRAINING);
});

/** When a write that was minted is answered, and what it reports of its replicas. */
import { expect, it } from "vitest";
import { Waits } from "../../../../src/replication/index.js";
import { putOf } from "../../../../src/simulator/index.js";
import { Lab } from "../lab.js";
import { AT_ALL, hearOfLaterLayout, leftAt, replaceLayout } from "../lab-steps.js";

const PUT = putOf("k", "v", "multi");

it("holds back a write that has met its level until the node has the latest layout", () => {
  const lab = new Lab({ eu: 3 });
  const catchUp = hearOfLaterLayout(lab, 1, 2);
  const write = lab.begin(1, PUT);
  lab.runFor(200);
  expect(write.outcome).toBeUndefined();
  catchUp();
  expect(write.outcome).toMatchObject({ kind: "written", acksReceived: 3, fallbackAcks: 0 });
  expect(leftAt(lab, 1)).toEqual({ calls: 0, timers: 0 });
});

it("answers a waiting write once the replica that it waits for has left the layout", () => {
  const lab = new Lab({ eu: 3 });
  lab.loses = (_message, from) => from === 3;
  const write = lab.begin(1, PUT, AT_ALL);
  lab.runFor(200);
  replaceLayout(lab, { replicaSets: [[1, 2]] });
  lab.node(1).replicator.layoutChanged({ left: [], opened: [] });
  expect(write.outcome).toMatchObject({ kind: "written", acksReceived: 2 });
});

it("never reports a full level at the deadline while its own disk lacks the write", () => {
  const lab = new Lab({ eu: 3 });
  lab.node(1).host.disk.slowFactor = 1e6;
  expect(lab.execute(1, PUT, { timeoutMs: 100 })).toMatchObject({
    reason: "QUORUM_TIMEOUT",
    metadata: { required: "2", received: "1" },
  });
});

it("notes the stamps, its disk and each replica as what a put waited for", () => {
  const lab = new Lab({ eu: 3 });
  const waits = new Waits();
  lab.loses = ({ type }, from) => type === "ack" && from === 3;
  const outcome = lab.execute(1, putOf("k", "v"), { ...AT_ALL, waits, timeoutMs: 300 });
  expect(outcome).toMatchObject({ reason: "QUORUM_TIMEOUT", metadata: { required: "3", received: "2" } });
  expect(waits.all.map(({ isAnswered, member, on }) => [on, member, isAnswered])).toEqual([
    ["stamps", undefined, true],
    ["disk", undefined, true],
    ["replica", 2, true],
    ["replica", 3, false],
  ]);
  expect(waits.all.filter(({ fromMs, toMs }) => toMs <= fromMs)).toEqual([]);
  expect(lab.node(1).replicator.fills().pending_writes?.size).toBe(0);
});

it("does not blame a replica for the time before the write was sent", () => {
  const lab = new Lab({ eu: 2 });
  const waits = new Waits();
  lab.node(1).host.disk.slowFactor = 200;
  lab.begin(1, putOf("earlier", "v", "multi"));
  lab.runFor(1);
  const begunAtMs = lab.node(1).environment.clock.monotonicMs();
  lab.execute(1, PUT, { waits, timeoutMs: 4_000 });
  expect(waits.all.find(({ member }) => member === 2)?.fromMs).toBeGreaterThan(begunAtMs);
});

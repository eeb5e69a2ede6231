/** Writes that share a batch of the store take their steps together, and end one by one. */
import { expect, it } from "vitest";
import { DataType } from "../../../../src/crdt/index.js";
import { withKnobs } from "../../../../src/runtime/index.js";
import { putOf } from "../../../../src/simulator/index.js";
import { Lab } from "../lab.js";
import { AT_ALL, leftAt } from "../lab-steps.js";

/** Puts of this type need no stamps, so they are minted at once. */
const put = (key: string) => putOf(key, "v", "multi");

it("answers each write of a batch at its own level, or at its own deadline", () => {
  const lab = new Lab({ eu: 3 });
  lab.loses = (_message, from) => from === 3;
  const late = lab.begin(1, put("a"), { ...AT_ALL, timeoutMs: 500 });
  const early = lab.begin(1, put("b"), { ...AT_ALL, timeoutMs: 200 });
  const met = lab.begin(1, put("c"));
  const kinds = (): unknown[] => [late, early, met].map(({ outcome }) => outcome?.kind);
  lab.runFor(195);
  expect(kinds()).toEqual([undefined, undefined, "written"]);
  lab.runFor(300);
  expect(kinds()).toEqual([undefined, "failed", "written"]);
  lab.runFor(10);
  expect(kinds()).toEqual(["failed", "failed", "written"]);
  expect(leftAt(lab, 1)).toEqual({ calls: 0, timers: 0 });
});

it("sends the delta of a write that gave up before its batch left, because later dots depend on it", () => {
  const lab = new Lab({ eu: 3 });
  const { disk } = lab.node(1).host;
  disk.slowFactor = 1_000;
  lab.begin(1, put("a"), { timeoutMs: 60_000 });
  lab.runFor(1);
  disk.slowFactor = 1;
  expect(lab.execute(1, put("b"), { timeoutMs: 2 })).toMatchObject({ reason: "QUORUM_TIMEOUT" });
  const next = lab.begin(1, put("c"), { timeoutMs: 60_000 });
  lab.runFor(30_000);
  expect(next.outcome?.kind).toBe("written");
  expect(lab.node(2).replica.clock.get(lab.node(1).environment.actor)).toBe(3);
});

it("sends its deltas in the order of their counters, also with the steps of a clear between them", () =>
  withKnobs({ "clear-page-rows": 2 }, () => {
    const lab = new Lab({ eu: 3 });
    const address = { type: DataType.set, bucket: "b", key: Buffer.from("s") };
    const members = [..."abcdefghijkl"].map((member) => Buffer.from(member));
    lab.execute(1, {
      kind: "update",
      address,
      changes: [{ path: [], action: { kind: "add-members", members } }],
    });
    const clear = lab.begin(1, {
      kind: "update",
      address,
      changes: [{ path: [], action: { kind: "clear" } }],
    });
    for (let at = 0; at < 2_000 && clear.outcome === undefined; at++) {
      lab.begin(1, put(`k${at}`));
      lab.runFor(0.1);
    }
    const counters = lab
      .node(1)
      .sent.flatMap(({ message, to }) =>
        to === 2 && message.type === "delta" ? [message.delta.counter] : [],
      );
    expect(clear.outcome?.kind).toBe("written");
    expect(counters).toEqual(counters.toSorted((a, b) => a - b));
  }));

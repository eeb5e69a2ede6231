import { describe, expect, it } from "vitest";
import type { Message } from "../../../../src/codec/index.js";
import { encodeRowKey, FEATURES } from "../../../../src/codec/index.js";
import { DataType } from "../../../../src/crdt/index.js";
import { newDoubt } from "../../../../src/replica/index.js";
import type { Outcome } from "../../../../src/replication/index.js";
import { Waits } from "../../../../src/replication/index.js";
import { withKnobs } from "../../../../src/runtime/index.js";
import { getOf, putOf } from "../../../../src/simulator/index.js";
import { Lab } from "../lab.js";
import { sentBy } from "../lab-steps.js";

const ONE = { consistency: { level: "ONE" } } as const;
const ALL = { consistency: { level: "ALL" } } as const;

function shownBy(outcome: Outcome | undefined): string | undefined {
  if (outcome?.kind !== "read") return outcome?.kind === "failed" ? outcome.reason : outcome?.kind;
  return outcome.values.map(({ data }) => data.toString()).join();
}

function sent(lab: Lab, type: Message["type"]): number {
  return lab.nodes.flatMap((node) => node.sent).filter(({ message }) => message.type === type).length;
}

/** Three replicas that hold a value of these keys. */
function filled(...keys: string[]): Lab {
  const lab = new Lab({ eu: 3 });
  for (const key of keys) lab.execute(1, putOf(key, `of ${key}`), ALL);
  return lab;
}

describe("the read of a register at a quorum of three", () => {
  it("asks one replica whether it has the same record, in one message for all reads of a turn", () => {
    const lab = filled("a", "b");
    const reads = ["a", "b", "nowhere"].map((key) => lab.begin(1, getOf(key)));
    lab.runFor(50);
    expect(reads.map(({ outcome }) => shownBy(outcome))).toEqual(["of a", "of b", ""]);
    expect([sent(lab, "compare-request"), sent(lab, "read-request")]).toEqual([1, 0]);
  });

  it("reads at its level where the records differ, and the answer is the newer value", () => {
    const lab = filled("a", "b");
    lab.loses = ({ type }) => type === "delta";
    lab.execute(2, putOf("a", "new"), ONE);
    const reads = ["a", "b"].map((key) => lab.begin(1, getOf(key)));
    lab.runFor(100);
    expect(reads.map(({ outcome }) => shownBy(outcome))).toEqual(["new", "of b"]);
    const read = lab
      .node(1)
      .sent.flatMap(({ message }) => (message.type === "read-request" ? [message.rowKey] : []));
    expect(new Set(read).size).toBe(1);
    expect(lab.node(1).environment.counters.snapshot()).toMatchObject({ read_repairs: 1 });
  });

  it("asks the third replica once the second is slow, and has one outcome though both answer", () => {
    const lab = filled("a");
    lab.holds = ({ type }) => type === "compare-request";
    const read = lab.begin(1, getOf("a"));
    lab.runFor(200);
    expect(shownBy(read.outcome)).toBe("of a");
    expect(lab.node(1).environment.counters.snapshot()).toMatchObject({ reads_hedged: 1 });
    lab.release();
    lab.runFor(100);
  });

  it("does not take a replica that answers late for one that always takes so long", () => {
    const lab = filled("a");
    lab.holds = ({ type }) => type === "compare-reply";
    for (let round = 0; round < 3; round++) {
      const read = lab.begin(1, getOf("a"));
      lab.runFor(100);
      expect(shownBy(read.outcome)).toBe("of a");
      lab.runFor(500);
    }
    lab.release();
    lab.runFor(50);
    lab.holds = ({ type }) => type === "compare-reply";
    const read = lab.begin(1, getOf("a"));
    lab.runFor(100);
    expect(shownBy(read.outcome)).toBe("of a");
  });

  it("waits for no answer that is lost, once it has ended without it", () => {
    const lab = filled("a");
    lab.loses = ({ type }) => type === "compare-reply";
    const read = lab.begin(1, getOf("a"));
    lab.runFor(200);
    expect([shownBy(read.outcome), lab.node(1).environment.calls.inFlight]).toEqual(["of a", 0]);
  });

  it("ends with the second replica's answer if the third one, which was asked later, is silent", () => {
    const lab = filled("a");
    lab.loses = ({ type }) => type === "read-request";
    lab.holds = ({ type }) => type === "compare-request";
    const read = lab.begin(1, getOf("a"));
    lab.runFor(200);
    expect(read.outcome).toBeUndefined();
    lab.release();
    lab.runFor(50);
    expect(shownBy(read.outcome)).toBe("of a");
    lab.runFor(2_000);
  });

  it("asks another replica if the link to the second one breaks", () => {
    const lab = filled("a");
    lab.loses = ({ type }) => type === "compare-request";
    const read = lab.begin(1, getOf("a"));
    lab.runFor(1);
    lab.breakLink(1, 2);
    lab.runFor(20);
    expect(shownBy(read.outcome)).toBe("of a");
  });

  it("does not take the answer that a broken link has lost for agreement", () => {
    const lab = filled("a");
    lab.loses = ({ type }, _from, to) => type === "compare-request" || (type === "delta" && to === 1);
    lab.execute(2, putOf("a", "new"));
    const read = lab.begin(1, getOf("a"));
    lab.runFor(1);
    lab.breakLink(1, 2);
    lab.runFor(100);
    expect(shownBy(read.outcome)).toBe("new");
  });

  it("does not go by the answer to a question that left before the read began", () => {
    const lab = filled("a");
    lab.loses = ({ type }, _from, to) => type === "delta" && to === 1;
    lab.holds = ({ type }) => type === "compare-reply";
    const earlier = lab.begin(1, getOf("a"));
    lab.runFor(8);
    expect(lab.execute(2, putOf("a", "new")).kind).toBe("written");
    expect(earlier.outcome).toBeUndefined();
    const later = lab.begin(1, getOf("a"));
    lab.release();
    lab.runFor(100);
    expect([earlier, later].map(({ outcome }) => shownBy(outcome))).toEqual(["of a", "new"]);
  });

  it("shows a value only once a second disk has it, though another replica has it in memory", () => {
    const lab = filled("a");
    lab.loses = ({ type }, _from, to) => type === "delta" && to === 3;
    lab.node(2).host.disk.slowFactor = 150;
    lab.execute(1, putOf("a", "new"), ONE);
    lab.runFor(6);
    const disksWithIt = (): number => {
      const rowKey = encodeRowKey(DataType.register, "b", Buffer.from("a"));
      return lab.nodes.filter(({ replica }) => replica.rows.durableRecord(rowKey)?.includes("new")).length;
    };
    expect([disksWithIt(), lab.node(2).replica.clock.entries()]).toEqual([
      1,
      lab.node(1).replica.clock.entries(),
    ]);
    expect(shownBy(lab.execute(1, getOf("a")))).toBe("new");
    expect(disksWithIt()).toBeGreaterThanOrEqual(2);
  });

  it("does not count a replica in doubt, which may have lost the same write as the coordinator", () => {
    const lab = new Lab({ eu: 3 });
    lab.loses = ({ type }, _from, to) => type === "delta" && to !== 3;
    lab.execute(3, putOf("a", "new"), ONE);
    lab.node(2).replica.setDoubt(newDoubt("regressed"));
    lab.runFor(50);
    expect(shownBy(lab.execute(1, getOf("a")))).toBe("new");
  });

  it.each(["in time", "late"])(
    "gives no answer by a layout that others have left, if they answer %s",
    (when) => {
      const lab = filled("a");
      lab.holds = ({ type }) => type === "compare-reply";
      const read = lab.begin(1, getOf("a"));
      lab.runFor(8);
      lab.node(1).environment.fence.note(2, lab.view.layout.version + 1);
      if (when === "late") lab.runFor(60);
      lab.release();
      lab.runFor(1_100);
      expect(shownBy(read.outcome)).toBe("NOT_READY");
    },
  );
});

describe("the comparison of records", () => {
  it("is split into several messages where a turn has many reads", () =>
    withKnobs({ "compared-rows": 2 }, () => {
      const lab = filled("k");
      const reads = Array.from({ length: 5 }, () => lab.begin(1, getOf("k")));
      lab.runFor(100);
      expect(sentBy(lab, 1, "compare-request").map(({ rows }) => rows.length)).toEqual([2, 2, 1]);
      expect(reads.map(({ outcome }) => shownBy(outcome))).toEqual(Array(5).fill("of k"));
    }));

  it.each([
    [FEATURES.comparisons - 1, 0],
    [FEATURES.comparisons, 1],
  ])("is asked of a peer with features %i so many times: %i", (features, count) => {
    const lab = filled("k");
    lab.node(1).environment.liveness.featuresOf = () => features;
    expect(shownBy(lab.execute(1, getOf("k")))).toBe("of k");
    expect([sent(lab, "compare-request"), sent(lab, "read-request")]).toEqual([count, 1 - count]);
  });

  it("is left out where the deadline leaves no time for a second question", () => {
    const lab = filled("k");
    expect(shownBy(lab.execute(1, getOf("k"), { timeoutMs: 30 }))).toBe("of k");
    expect(sent(lab, "compare-request")).toBe(0);
  });

  it("is noted as a wait, which is not answered where the peer cannot tell", () => {
    const lab = filled("k");
    const waitsOfRead = (): unknown[] => {
      const waits = new Waits();
      lab.execute(1, getOf("k"), { waits });
      return waits.all.map(({ fromMs, isAnswered, member, toMs }) => [
        member,
        Math.round(toMs - fromMs),
        isAnswered,
      ]);
    };
    expect(waitsOfRead()).toEqual([[2, 10, true]]);
    lab.node(2).replica.setDoubt(newDoubt("regressed"));
    expect(waitsOfRead().at(0)).toEqual([2, 10, false]);
  });

  it("gives no second outcome to a read that has ended, while another read of its message still waits", () => {
    const lab = filled("k", "l");
    lab.holds = ({ type }) => type === "compare-reply";
    lab.loses = (message) => message.type === "read-request" && message.rowKey.includes("l");
    const reads = [lab.begin(1, getOf("k")), lab.begin(1, getOf("l"))];
    lab.runFor(200);
    expect(reads.map(({ outcome }) => shownBy(outcome))).toEqual(["of k", undefined]);
    lab.release();
    lab.runFor(2_000);
    expect(reads.map(({ outcome }) => shownBy(outcome))).toEqual(["of k", "of l"]);
  });
});

it("learns from comparisons how long a peer takes, and asks another when it takes longer", () => {
  const lab = filled("k");
  lab.wayMs = () => 15;
  lab.execute(1, getOf("k"));
  // The peer is now slower than it has been, though not as slow as an unknown one may be.
  lab.wayMs = () => 20;
  lab.execute(1, getOf("k"));
  expect(lab.node(1).environment.counters.get("reads_hedged")).toBe(1);
});

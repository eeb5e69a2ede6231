/** How often a node compares its rows with a peer, and what it then reads. */
import { describe, expect, it, vi } from "vitest";
import { Context } from "../../../../src/causality/index.js";
import { encodeRowKey } from "../../../../src/codec/index.js";
import { ABSENT_ROW, DataType } from "../../../../src/crdt/index.js";
import { newDoubt } from "../../../../src/replica/index.js";
import { Audit } from "../../../../src/replication/audit/audit.js";
import type { AuditResult } from "../../../../src/replication/audit/session.js";
import { DamageVotes } from "../../../../src/replication/index.js";
import { putOf } from "../../../../src/simulator/index.js";
import { Lab } from "../lab.js";
import { keysUpTo, shownRow } from "../scripted-node.js";
import { AuditedPair, INTERVAL_MS, NOTHING_FOUND } from "./audited-pair.js";

function auditOf(lab: Lab, number: number): Audit {
  const { environment } = lab.node(number);
  const healers = {
    catchUp: { isMidway: () => false, isServing: () => false },
    rowRepair: { repair: () => false },
    votes: new DamageVotes(environment),
  };
  const scrubber = { request: () => undefined };
  return new Audit(
    environment,
    healers as unknown as ConstructorParameters<typeof Audit>[1],
    scrubber as unknown as ConstructorParameters<typeof Audit>[2],
    10_000,
  );
}

it("is once an interval, where both have the same", () => {
  const lab = new Lab({ eu: 2 });
  lab.execute(1, putOf("k", "v"), { consistency: { level: "ALL" } });
  const audit = auditOf(lab, 1);
  audit.start();
  lab.runFor(35_000);
  audit.close();
  expect(lab.node(1).environment.counters.get("audit_rounds")).toBe(3);
});

it("looks up rows of a partition under writes only if they still differ the next time", () => {
  const lab = new Lab({ eu: 2 });
  const one = { consistency: { level: "ONE" } } as const;
  lab.execute(2, putOf("lost", "v"), { consistency: { level: "ALL" } });
  const { environment, replica } = lab.node(1);
  const audit = auditOf(lab, 1);
  const scans = vi.spyOn(replica.rows, "scan");
  const visits = (count: number): AuditResult[] =>
    Array.from({ length: count }, (_, at) => {
      lab.holds = (message) => message.type === "delta";
      lab.execute(2, putOf(`k${at}`, "on its way"), one);
      lab.runFor(100);
      let result: AuditResult | undefined;
      audit.runWith(2, false, (each) => {
        result = each;
      });
      lab.world.time.runUntil(() => result !== undefined, 60_000);
      if (result === undefined) throw new Error("the audit did not end");
      lab.release();
      lab.runFor(100);
      return result;
    });
  visits(20);
  expect(scans).not.toHaveBeenCalled();
  const lost = encodeRowKey(DataType.register, "b", Buffer.from("lost"));
  replica.rows.write(lost, replica.rows.readPending(lost), ABSENT_ROW);
  const repaired = visits(14).reduce((sum, result) => sum + result.repaired, 0);
  expect([repaired, environment.counters.get("rows_damaged")]).toEqual([1, 0]);
  expect(scans).toHaveBeenCalled();
});

describe("the audit of a node", () => {
  it("compares with one peer at a time", () => {
    const pair = new AuditedPair();
    const begin = (): boolean => pair.audit.runWith(2, false, () => undefined);
    expect([begin(), begin()]).toEqual([true, false]);
    pair.ours.settle();
    expect([begin(), pair.requests()]).toEqual([true, ["audit-request", "audit-request"]]);
  });

  it("takes those peers in turn that share a partition and are there, until the node ends", () => {
    const { audit, ours } = new AuditedPair();
    ours.place([
      [1, 2, 3],
      [2, 4],
    ]);
    ours.onSend = (to) => ours.environment.timers.after(1, () => ours.environment.calls.peerDown(to));
    const visited = (rounds: number): number[] => {
      ours.runFor(rounds * INTERVAL_MS + 100);
      return ours.take("audit-request").map(({ to }) => to);
    };
    audit.start();
    expect([audit.peers, visited(3)]).toEqual([
      [2, 3],
      [2, 3, 2],
    ]);
    ours.dead.add(2);
    expect(visited(2)).toEqual([3, 3]);
    ours.unlinked.add(3);
    expect([visited(2), ours.counts.audit_rounds]).toEqual([[], 5]);
    audit.close();
    expect(ours.host.armedTimers).toBe(0);
  });

  it("is as old as the last comparison that came to its end", () => {
    const pair = new AuditedPair();
    expect(pair.audit.ageMs).toBeUndefined();
    pair.run();
    pair.ours.runFor(3_000);
    pair.ours.unlinked.add(2);
    expect(pair.run()).toEqual({ ...NOTHING_FOUND, isComplete: false });
    expect(pair.audit.ageMs).toBeCloseTo(3_000, -3);
  });

  it("compares again soon after it has repaired a row, and not once more when all is equal", () => {
    const pair = new AuditedPair();
    pair.write(0, ["a", "b"]);
    pair.ours.lose(0, ["a"]);
    pair.audit.start();
    pair.ours.runFor(INTERVAL_MS * 1.5);
    expect(pair.ours.counts).toMatchObject({ audit_rounds: 2, audit_mismatches: 1, rows_repaired: 1 });
  });

  it("counts no mismatch for a row that a read has put ahead of the clock", () => {
    const pair = new AuditedPair();
    pair.write(0, ["a"]);
    const { live, rowKey } = shownRow("on its way", 2);
    pair.ours.replica().join(rowKey, { live, context: Context.ofDots(live) });
    pair.ours.settle();
    expect(pair.run()).toEqual(NOTHING_FOUND);
    expect([pair.requests(), pair.ours.counts.audit_mismatches ?? 0]).toEqual([
      ["audit-request", "audit-rows-request"],
      0,
    ]);
  });

  it("leaves out a partition whose clocks differ, and repairs one that is being written here when that is forced", () => {
    const pair = new AuditedPair();
    pair.write(0, ["a", "b"]);
    pair.ours.lose(0, ["a"]);
    pair.theirs.write(0, ["on its way"]);
    expect(pair.run()).toEqual({ ...NOTHING_FOUND, busy: [0] });
    pair.ours.apply(0, ["ours"], "v", pair.ours.environment.actor);
    expect(pair.run(true)).toEqual({ ...NOTHING_FOUND, unequal: [0], repaired: 1 });
    expect(pair.ours.present(0, ["a", "b", "on its way"])).toEqual(["a", "b"]);
  });

  it("repairs a partition when it is forced, also if the write on its way is the peer's alone", () => {
    const pair = new AuditedPair();
    pair.write(0, ["a", "b"]);
    pair.ours.lose(0, ["a"]);
    pair.theirs.write(0, ["on its way"]);
    expect(pair.run()).toEqual({ ...NOTHING_FOUND, busy: [0] });
    expect(pair.run(true)).toEqual({ ...NOTHING_FOUND, unequal: [0], repaired: 1 });
    expect(pair.ours.present(0, ["a", "b", "on its way"])).toEqual(["a", "b"]);
  });

  it("names no replica in doubt, and one with writes on their way to the disk only when that is forced", () => {
    const pair = new AuditedPair(3);
    pair.ours.replica(1).setDoubt(newDoubt("regressed"));
    const named = (isForced: boolean) => {
      pair.ours.apply(0, ["k"]);
      pair.run(isForced);
      return pair.ours
        .take("audit-request")
        .flatMap(({ entries }) => entries.map(({ partition }) => partition));
    };
    expect(named(false)).toEqual([2]);
    expect(named(true)).toEqual([0, 2]);
  });

  it("counts anew how often a partition is left out once it was compared", () => {
    const pair = new AuditedPair();
    pair.theirs.write(0, ["on its way"]);
    const outcomes = Array.from({ length: 30 }, () => (pair.run()?.busy.length === 1 ? "-" : "c")).join("");
    expect(outcomes).toMatch(/^(-{2,})c\1c/);
  });
});

it("a partition that is always being written here is compared now and then", () => {
  const pair = new AuditedPair();
  const outcomes = Array.from({ length: 20 }, () => {
    for (const node of [pair.ours, pair.theirs]) node.apply(0, ["k"]);
    pair.run();
    return pair.ours.take("audit-request")[0]?.entries.length === 1 ? "c" : "-";
  });
  expect(outcomes.join("")).toMatch(/^(-{2,})c\1c/);
});

describe.each(["ours", "theirs"] as const)("while a catch-up of %s is under way", (side) => {
  /** The clocks are equal, and more rows differ than a sketch can tell. */
  function differingPair(): AuditedPair {
    const pair = new AuditedPair();
    pair.write(0, keysUpTo(500));
    pair.ours.lose(0, keysUpTo(400));
    pair.catchingUp.add(pair[side]);
    return pair;
  }

  it("the audit lists no rows, however often it has left the partition out", () => {
    const pair = differingPair();
    const results = Array.from({ length: 8 }, () => pair.run());
    expect(results).toEqual(Array(8).fill({ ...NOTHING_FOUND, busy: [0] }));
    expect(pair.requests()).not.toContain("audit-list-request");
    pair.catchingUp.clear();
    expect(pair.run()).toMatchObject({ busy: [], repaired: 400 });
  });

  it("a partition that waits for its turn is compared only once the backlog is gone", () => {
    const pair = new AuditedPair();
    pair.theirs.write(0, ["missed"]);
    pair.withBacklog.add(pair[side]);
    for (let round = 0; round < 8; round++) pair.run();
    expect(new Set(pair.requests())).toEqual(new Set(["audit-request"]));
    pair.withBacklog.clear();
    pair.run();
    expect(pair.requests()).toContain("audit-cells-request");
  });

  it("an operator's repair compares all the same", () => {
    const pair = differingPair();
    pair.withBacklog.add(pair[side]);
    expect(pair.run(true)).toMatchObject({ busy: [], repaired: 400 });
  });
});

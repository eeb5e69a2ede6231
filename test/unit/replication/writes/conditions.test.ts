/** Puts that must not overwrite: if absent, and if nothing is newer than what was read. */
import { describe, expect, it } from "vitest";
import { DataType } from "../../../../src/crdt/index.js";
import type { Operation, Outcome } from "../../../../src/replication/index.js";
import { deleteOf, getOf, putOf, type Typed } from "../../../../src/simulator/index.js";
import { syncThroughAllRows } from "../../replica/replica-fixture.js";
import { Lab } from "../lab.js";

const QUORUM = { consistency: { level: "QUORUM" } } as const;
const ONE = { consistency: { level: "ONE" } } as const;

function putIf(
  condition: "absent" | "unchanged",
  text: string,
  type: Typed = "register",
  context?: Buffer,
): Operation {
  return {
    kind: "put",
    address: { type: DataType[type], bucket: "b", key: Buffer.from("k") },
    value: { data: Buffer.from(text), encoding: 1 },
    context: context ?? Buffer.alloc(0),
    condition,
  };
}

function reasonOf(outcome: Outcome): string {
  return outcome.kind === "failed" ? outcome.reason : outcome.kind;
}

function contextOf(outcome: Outcome): Buffer {
  return "context" in outcome ? outcome.context : Buffer.alloc(0);
}

describe.each(["register", "multi"] as const)("a conditional put of a %s", (type) => {
  it("creates what is absent, once, also after a delete", () => {
    const lab = new Lab({ eu: 3 });
    expect(reasonOf(lab.execute(1, putIf("absent", "a", type), QUORUM))).toBe("written");
    expect(reasonOf(lab.execute(2, putIf("absent", "b", type), QUORUM))).toBe("CONDITION_FAILED");
    lab.execute(3, deleteOf("k", type), QUORUM);
    expect(reasonOf(lab.execute(1, putIf("absent", "c", type), QUORUM))).toBe("written");
    expect(lab.execute(2, getOf("k", type), QUORUM)).toMatchObject({ values: [{ data: Buffer.from("c") }] });
  });

  it("sees what only other replicas of its level hold", () => {
    const lab = new Lab({ eu: 3 });
    lab.loses = (message, _from, to) => message.type === "delta" && to === 3;
    lab.execute(1, putOf("k", "there", type), QUORUM);
    expect(reasonOf(lab.execute(3, putIf("absent", "mine", type), QUORUM))).toBe("CONDITION_FAILED");
    expect(reasonOf(lab.execute(3, putIf("absent", "mine", type), ONE))).toBe("CONDITION_FAILED");
  });

  it("replaces what was read, and nothing newer", () => {
    const lab = new Lab({ eu: 3 });
    lab.execute(1, putOf("k", "a", type), QUORUM);
    const read = contextOf(lab.execute(2, getOf("k", type), QUORUM));
    const first = lab.execute(2, putIf("unchanged", "b", type, read), QUORUM);
    expect(reasonOf(first)).toBe("written");
    expect(reasonOf(lab.execute(3, putIf("unchanged", "c", type, read), QUORUM))).toBe("CONDITION_FAILED");
    expect(reasonOf(lab.execute(3, putIf("unchanged", "c", type, contextOf(first)), QUORUM))).toBe("written");
    lab.execute(1, deleteOf("k", type), QUORUM);
    expect(lab.execute(2, getOf("k", type), QUORUM)).toMatchObject({ values: [] });
  });

  it("notices that the value was deleted since it was read, also once nothing is left of the delete", () => {
    const lab = new Lab({ eu: 3 });
    lab.execute(1, putOf("k", "a", type), QUORUM);
    const read = contextOf(lab.execute(2, getOf("k", type), QUORUM));
    lab.execute(1, deleteOf("k", type), QUORUM);
    lab.runFor(100);
    for (const { replica } of lab.nodes)
      replica.tombstones.purge(
        () => true,
        () => undefined,
      );
    lab.runFor(100);
    expect(reasonOf(lab.execute(2, putIf("unchanged", "b", type, read), QUORUM))).toBe("CONDITION_FAILED");
    const absent = contextOf(lab.execute(2, getOf("k", type), QUORUM));
    expect(reasonOf(lab.execute(3, putIf("unchanged", "b", type, absent), QUORUM))).toBe("written");
  });

  it("is checked on what its level holds, while its coordinator is still being filled", () => {
    const lab = new Lab({ eu: 3 });
    lab.loses = (message, _from, to) => message.type === "delta" && to === 3;
    lab.execute(1, putOf("k", "there", type), QUORUM);
    const { replica } = lab.node(3);
    replica.rows.sync = syncThroughAllRows(lab.node(1).replica.clock.copy());
    expect(reasonOf(lab.execute(3, putIf("absent", "mine", type), QUORUM))).toBe("NOT_READY");
    replica.rows.sync = undefined;
    replica.setDoubt({ cause: "regressed", settled: [], hasCaughtUp: true });
    expect(reasonOf(lab.execute(3, putIf("absent", "mine", type), QUORUM))).toBe("CONDITION_FAILED");
    lab.execute(1, deleteOf("k", type), QUORUM);
    expect(reasonOf(lab.execute(3, putIf("absent", "mine", type), QUORUM))).toBe("written");
  });

  it("fails only once everybody can read why", () => {
    const lab = new Lab({ eu: 1 });
    lab.begin(1, putOf("k", "first", type), ONE);
    const late = lab.begin(1, putIf("absent", "late", type), ONE);
    lab.world.time.runUntil(() => late.outcome !== undefined, 1_000);
    expect(late.outcome && reasonOf(late.outcome)).toBe("CONDITION_FAILED");
    expect(lab.node(1).replica.durableClock.size).toBe(1);
  });

  it("is answered the same when it is asked again", () => {
    const lab = new Lab({ eu: 3 });
    const options = { ...QUORUM, requestId: "00112233445566778899aabbccddeeff" };
    lab.execute(1, putIf("absent", "a", type), options);
    expect(reasonOf(lab.execute(2, putIf("absent", "a", type), { ...options, isRetry: true }))).toBe(
      "written",
    );
  });

  it("may be met by two writers at once: it is no lock", () => {
    const lab = new Lab({ eu: 3 });
    lab.holds = (message) => message.type === "delta";
    const [one, other] = [
      lab.begin(1, putIf("absent", "a", type), ONE),
      lab.begin(2, putIf("absent", "b", type), ONE),
    ];
    lab.runFor(100);
    lab.release();
    expect([one, other].map(({ outcome }) => outcome && reasonOf(outcome))).toEqual(["written", "written"]);
  });
});

describe("a put that wants a multi unchanged", () => {
  const putFor = (text: string, ttlMs: number, context?: Buffer): Operation =>
    ({ ...putOf("k", text, "multi", context), ttlMs }) as Operation;

  it("is not refused for an expired sibling that the node of the put before had missed", () => {
    const lab = new Lab({ eu: 3 });
    lab.loses = (message, _from, to) => message.type === "delta" && to === 3;
    lab.execute(1, putFor("expired", 500), QUORUM);
    lab.runFor(600);
    const context = contextOf(lab.execute(3, putOf("k", "a", "multi"), QUORUM));
    expect(reasonOf(lab.execute(3, putIf("unchanged", "b", "multi", context), QUORUM))).toBe("written");
    expect(lab.execute(2, getOf("k", "multi"), QUORUM)).toMatchObject({
      values: [{ data: Buffer.from("b") }],
    });
  });

  it("is refused for a newer sibling only until that has expired", () => {
    const lab = new Lab({ eu: 3 });
    lab.execute(1, putOf("k", "a", "multi"), QUORUM);
    const put = putIf("unchanged", "b", "multi", contextOf(lab.execute(2, getOf("k", "multi"), QUORUM)));
    lab.execute(1, putFor("newer", 500), QUORUM);
    expect(reasonOf(lab.execute(2, put, QUORUM))).toBe("CONDITION_FAILED");
    lab.runFor(600);
    expect(reasonOf(lab.execute(2, put, QUORUM))).toBe("written");
  });

  it("is refused if what was read has been replaced by a value that has expired since", () => {
    const lab = new Lab({ eu: 3 });
    lab.execute(1, putOf("k", "a", "multi"), QUORUM);
    const read = contextOf(lab.execute(2, getOf("k", "multi"), QUORUM));
    lab.execute(1, putFor("newer", 500, read), QUORUM);
    lab.runFor(600);
    expect(reasonOf(lab.execute(2, putIf("unchanged", "b", "multi", read), QUORUM))).toBe("CONDITION_FAILED");
  });
});

/** Writes that are refused for what they say, or for the row that they meet. */
import { expect, it } from "vitest";
import { actorIncarnation, actorOf, Context, type Dot, hlcAt } from "../../../../src/causality/index.js";
import { clusterFingerprint, encodeRowKey, encodeToken } from "../../../../src/codec/index.js";
import { DataType } from "../../../../src/crdt/index.js";
import type { KeyWrite } from "../../../../src/replication/index.js";
import { Lab } from "../lab.js";
import { damageRow, keyOf, membersOf, registerRow, updateOf, verdictOf } from "../lab-steps.js";

const PUT = {
  kind: "put",
  address: keyOf(DataType.register),
  value: { data: Buffer.from("v"), encoding: 0 },
  context: Buffer.alloc(0),
  condition: undefined,
} as const;

function contextAt(wallMs: number, key = "k"): Buffer {
  return encodeToken(registerRow(key), { context: new Context(), hlc: hlcAt(wallMs), live: [] }, undefined);
}

it.each<[string, string, KeyWrite]>([
  ["to a counter", "address.type", { ...PUT, address: keyOf(DataType.counter) }],
  ["with a context that no read returned", "context", { ...PUT, context: Buffer.from("nonsense") }],
  ["with the context of another key", "context", { ...PUT, context: contextAt(0, "other") }],
  ["that requires an unchanged key without a context", "context", { ...PUT, condition: "unchanged" }],
])("refuses a put %s, names the field %s, and writes nothing", (_, field, put) => {
  const lab = new Lab({ eu: 1 });
  expect(lab.execute(1, put)).toMatchObject({ reason: "BAD_REQUEST", metadata: { field } });
  expect(lab.node(1).replica.clock.size).toBe(0);
});

it("refuses a context with a write that its node is still to make, which would be lost", () => {
  const lab = new Lab({ eu: 1 });
  const { actor } = lab.node(1).environment;
  const withDot = (dot: Dot) => {
    const context = encodeToken(
      registerRow("k"),
      { context: new Context(), hlc: hlcAt(0), live: [dot] },
      undefined,
    );
    return verdictOf(lab.execute(1, { ...PUT, context }));
  };
  lab.execute(1, PUT);
  expect(withDot({ actor, counter: 2 })).toBe("BAD_REQUEST");
  expect(withDot({ actor: actorOf(1, actorIncarnation(actor) + 1), counter: 1 })).toBe("BAD_REQUEST");
  expect(withDot({ actor, counter: 1 })).toBe("written");
});

it("takes a context of another cluster for one that has seen nothing, although it names a dot of this one", () => {
  const lab = new Lab({ eu: 1 });
  const { actor, view } = lab.node(1).environment;
  lab.execute(1, PUT);
  const putAfterReadOf = (clusterId: string) => {
    const live = [{ actor, counter: 1 }];
    const token = { context: Context.ofDots(live), hlc: hlcAt(0), live };
    const context = encodeToken(registerRow("k"), token, clusterFingerprint(clusterId));
    return verdictOf(lab.execute(1, { ...PUT, context, condition: "unchanged" }));
  };
  expect(["another", view.layout.clusterId].map(putAfterReadOf)).toEqual(["CONDITION_FAILED", "written"]);
});

it("does not bring back a key that was deleted after a restore, on the condition of a read from before it", () => {
  const lab = new Lab({ eu: 1 });
  const live = [{ actor: lab.node(1).environment.actor, counter: 1 }];
  const token = { context: Context.ofDots(live), hlc: hlcAt(0), live };
  const context = encodeToken(registerRow("k"), token, clusterFingerprint("former"));
  expect(verdictOf(lab.execute(1, { ...PUT, context, condition: "unchanged" }))).toBe("CONDITION_FAILED");
});

it("keeps the siblings whose dots a context of another cluster names", () => {
  const lab = new Lab({ eu: 1 });
  const put = { ...PUT, address: { ...PUT.address, type: DataType.multi } };
  lab.execute(1, put);
  const live = [{ actor: lab.node(1).environment.actor, counter: 1 }];
  const rowKey = encodeRowKey(DataType.multi, put.address.bucket, put.address.key);
  const token = { context: Context.ofDots(live), hlc: hlcAt(0), live };
  lab.execute(1, { ...put, context: encodeToken(rowKey, token, clusterFingerprint("former")) });
  expect(lab.execute(1, { kind: "get", address: put.address, element: [] })).toMatchObject({
    values: [{}, {}],
  });
});

it("stamps above a context that is a little ahead, and refuses one that is a day ahead", () => {
  const lab = new Lab({ eu: 1 });
  const { clock, hlc } = lab.node(1).environment;
  const [soonMs, forgedMs] = [clock.wallMs() + 10_000, clock.wallMs() + 24 * 3_600_000];
  expect(verdictOf(lab.execute(1, { ...PUT, context: contextAt(forgedMs) }))).toBe("BAD_REQUEST");
  expect(hlc.last).toBeLessThan(hlcAt(soonMs));
  const written = lab.execute(1, { ...PUT, context: contextAt(soonMs) });
  expect(written.kind === "written" && written.hlc > hlcAt(soonMs)).toBe(true);
});

it("refuses an update of a damaged row", () => {
  const lab = new Lab({ eu: 1 });
  const increment = updateOf(DataType.counter, { kind: "increment", amount: 1 });
  lab.execute(1, increment);
  damageRow(lab, 1, encodeRowKey(DataType.counter, "b", Buffer.from("k")));
  expect(verdictOf(lab.execute(1, increment))).toBe("ROW_DAMAGED");
});

it.each([
  [999, "written"],
  [1_000, "BAD_REQUEST"],
])("answers a batch of a put and %i members with %s", (count, verdict) => {
  const writes = [PUT, updateOf(DataType.set, { kind: "add-members", members: membersOf(count) })];
  expect(verdictOf(new Lab({ eu: 1 }).execute(1, { kind: "batch", writes }))).toBe(verdict);
});

it("bounds the siblings of a multi by the setting of its bucket", () => {
  const lab = new Lab({ eu: 1 });
  lab.access.change(
    { kind: "alter-bucket", bucket: "b", settings: { siblings: "2" } },
    { member: 1, hlc: 1n },
    0,
  );
  const put = () => verdictOf(lab.execute(1, { ...PUT, address: keyOf(DataType.multi) }));
  expect([put(), put(), put()]).toEqual(["written", "written", "TOO_MANY_SIBLINGS"]);
});

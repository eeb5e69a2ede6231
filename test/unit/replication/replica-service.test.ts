/** What a node answers to those who forward operations to it. */
import { describe, expect, it, vi } from "vitest";
import { hlcAt, VersionVector } from "../../../src/causality/index.js";
import { type Message, rowKeysBelow } from "../../../src/codec/index.js";
import { rowState } from "../../../src/crdt/index.js";
import { newDoubt } from "../../../src/replica/index.js";
import type { Outcome } from "../../../src/replication/index.js";
import { failure } from "../../../src/replication/index.js";
import { encodeOperation } from "../../../src/replication/operations/operation-codec.js";
import { decodeOutcome } from "../../../src/replication/operations/outcome-codec.js";
import { deleteOf, putOf } from "../../../src/simulator/index.js";
import { Lab } from "./lab.js";
import { AT_ALL, AT_ONE, registerRow, sentBy, verdictOf } from "./lab-steps.js";

const OPTIONS = {
  consistency: { level: "ONE" },
  timeoutMs: 1_000,
  requestId: undefined,
  isRetry: false,
  isSloppy: false,
  session: undefined,
} as const;

it("refuses a forwarded operation that it cannot read, and serves the next one", () => {
  const lab = new Lab({ eu: 2 });
  const forward = (body: Buffer): Outcome | undefined => {
    let outcome: Outcome | undefined;
    lab.node(2).environment.calls.call(
      1,
      "forward-reply",
      (id) => ({ type: "forward-request", id, body }),
      (reply) => {
        outcome = reply && decodeOutcome(reply.body);
      },
    );
    lab.runFor(100);
    return outcome;
  };
  const body = encodeOperation({ operation: putOf("k", "v"), options: OPTIONS });
  expect(forward(body.subarray(0, -1))).toMatchObject({ reason: "BAD_REQUEST" });
  expect(forward(body)).toMatchObject({ kind: "written" });
});

const ROW = registerRow("k");
const REQUEST_ID = "ab".repeat(16);

/** What node 1 replies to a request of node 2. */
function repliesTo(lab: Lab, request: Message): Message[] {
  const { replicator, sent } = lab.node(1);
  const before = sent.length;
  replicator.receive(2, request);
  lab.runFor(100);
  return sent.slice(before).flatMap(({ message }) => (message.type.endsWith("-reply") ? [message] : []));
}

it("tells a coordinator that it does not hold the partition that is read", () => {
  const lab = new Lab({ eu: 2 });
  const body = { kind: "refused", reason: "not-held" };
  const range = { range: rowKeysBelow(ROW), limit: 1, against: new VersionVector() };
  expect(
    repliesTo(lab, { type: "read-request", id: 7, partition: 5, rowKey: ROW, against: undefined }),
  ).toEqual([{ type: "read-reply", id: 7, body }]);
  expect(repliesTo(lab, { type: "range-request", id: 8, partition: 5, ...range })).toEqual([
    { type: "range-reply", id: 8, body },
  ]);
});

describe("a row that a coordinator writes back", () => {
  /** Only node 2 has the row. */
  function offered() {
    const lab = new Lab({ eu: 2 });
    lab.loses = ({ type }) => type === "delta";
    lab.execute(2, putOf("k", "v"), AT_ONE);
    const { environment, replica } = lab.node(2);
    const state = rowState(replica.rows.readDurable(ROW), replica.clock);
    const hlc = hlcAt(environment.clock.wallMs() + 5_000);
    const request = { type: "repair-request", id: 7, partition: 0, rowKey: ROW, hlc, state } as const;
    return { lab, request, held: () => lab.node(1).replica.rows.readDurable(ROW).live.length };
  }

  it("is stored and counted, and later stamps lie above the coordinator's", () => {
    const { held, lab, request } = offered();
    expect(repliesTo(lab, request)).toEqual([{ type: "repair-reply", id: 7, outcome: "done" }]);
    expect([held(), lab.node(1).replica.rows.repaired]).toEqual([1, 1]);
    expect(lab.node(1).environment.hlc.last).toBeGreaterThanOrEqual(request.hlc);
  });

  it("is unwanted if it belongs to another partition than the request says", () => {
    const { held, lab, request } = offered();
    expect(repliesTo(lab, { ...request, partition: 5 })).toMatchObject([{ outcome: "unwanted" }]);
    expect(held()).toBe(0);
  });

  it.each<[string, (node: ReturnType<Lab["node"]>) => unknown]>([
    [
      "does not hold the partition",
      ({ environment }) => vi.spyOn(environment, "replica").mockReturnValue(undefined),
    ],
    [
      "has a slow disk",
      ({ environment }) => vi.spyOn(environment.commit, "isBehind", "get").mockReturnValue(true),
    ],
    [
      "gets it by a full sync",
      ({ replica }) => vi.spyOn(replica.rows, "refusesRepair").mockReturnValue(true),
    ],
  ])("is put off by a node that %s", (_, hinder) => {
    const { held, lab, request } = offered();
    hinder(lab.node(1));
    expect(repliesTo(lab, request)).toMatchObject([{ outcome: "later" }]);
    expect(held()).toBe(0);
  });

  it("is not reported as stored by a node that gives up the partition meanwhile", () => {
    const { lab, request } = offered();
    lab.node(1).replicator.receive(2, request);
    lab.node(1).replica.giveUp();
    lab.runFor(100);
    expect(sentBy(lab, 1, "repair-reply")).toMatchObject([{ outcome: "later" }]);
  });
});

it("stays silent about an unknown request id once its log has lost some, and still reports those that it knows", () => {
  const lab = new Lab({ eu: 2 });
  const [idle, unknown] = ["cd".repeat(16), "ef".repeat(16)];
  lab.execute(1, putOf("k", "v"), { ...AT_ALL, requestId: REQUEST_ID });
  // Before an upgrade is finalized, such a delete leaves nothing in the log.
  vi.spyOn(lab.node(1).replicator.featureLevel, "refusalOf").mockReturnValue(failure("NOT_READY", "open"));
  lab.execute(1, deleteOf("absent", "multi"), { ...AT_ALL, requestId: idle });
  vi.spyOn(lab.node(1).replica.log, "hasLostRequests", "get").mockReturnValue(true);
  const lookUp = (requestId: string) =>
    repliesTo(lab, { type: "lookup-request", id: 7, partition: 0, requestId });
  expect(lookUp(unknown)).toEqual([]);
  expect(lookUp(idle)).toMatchObject([{ found: "nothing-to-do" }]);
  expect(lookUp(REQUEST_ID)).toMatchObject([{ found: { actor: lab.node(1).environment.actor, counter: 1 } }]);
});

it("refuses a read of a replica in doubt, and names that partition beside its stamp", () => {
  const lab = new Lab({ eu: 2 });
  lab.node(1).replica.setDoubt(newDoubt("regressed"));
  expect(
    repliesTo(lab, { type: "read-request", id: 7, partition: 0, rowKey: ROW, against: undefined }),
  ).toMatchObject([{ body: { kind: "refused", reason: "in-doubt" } }]);
  expect(repliesTo(lab, { type: "stamp-request", id: 8 })).toMatchObject([{ id: 8, inDoubt: [0] }]);
});

describe("a lookup at a node that is looking up the same request", () => {
  function crossed(by: number) {
    const lab = new Lab({ eu: 3 });
    lab.holds = ({ type }) => type === "lookup-request";
    const retry = lab.begin(2, putOf("k", "v", "multi"), { requestId: REQUEST_ID, isRetry: true });
    lab.runFor(20);
    lab
      .node(2)
      .replicator.receive(by, { type: "lookup-request", id: 7, partition: 0, requestId: REQUEST_ID });
    lab.runFor(20);
    return { lab, retry };
  }

  it("waits if it comes from a higher number, until the write is minted and no longer", () => {
    const { lab, retry } = crossed(3);
    expect(sentBy(lab, 2, "lookup-reply")).toEqual([]);
    lab.loses = ({ type }) => type === "ack";
    lab.release();
    lab.runFor(100);
    expect(sentBy(lab, 2, "lookup-reply")).toMatchObject([{ to: 3, found: { counter: 1 } }]);
    expect(retry.outcome).toBeUndefined();
  });

  it("is answered at once if it comes from a lower number, and the node then asks all replicas anew", () => {
    const { lab, retry } = crossed(1);
    expect(sentBy(lab, 2, "lookup-reply")).toMatchObject([{ to: 1, found: undefined }]);
    lab.release();
    lab.runFor(100);
    expect([verdictOf(retry.outcome), sentBy(lab, 2, "lookup-request").length]).toEqual(["written", 4]);
  });
});

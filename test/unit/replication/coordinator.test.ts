/** Operations that a node without a replica forwards. */
import { describe, expect, it, vi } from "vitest";
import { VersionVector } from "../../../src/causality/index.js";
import { DataType } from "../../../src/crdt/index.js";
import type { Coordinator } from "../../../src/replication/coordinator.js";
import type { Outcome } from "../../../src/replication/index.js";
import { failure, type Operation, type OperationOptions, Waits } from "../../../src/replication/index.js";
import { LAYOUT_CHANGED, REPEAT_INTERRUPTED } from "../../../src/replication/operations/failures.js";
import { decodeOperation, encodeOperation } from "../../../src/replication/operations/operation-codec.js";
import { decodeOutcome, encodeOutcome } from "../../../src/replication/operations/outcome-codec.js";
import type { ReplicaRanges } from "../../../src/replication/reads/replica-ranges.js";
import { ReplicaService } from "../../../src/replication/replica-service.js";
import type { RequestFences } from "../../../src/replication/writes/request-fences.js";
import { getOf, putOf } from "../../../src/simulator/index.js";
import { Lab } from "./lab.js";
import {
  AT_ALL,
  hearOfLaterLayout,
  leftAt,
  membersOf,
  replaceLayout,
  sentBy,
  updateOf,
  verdictOf,
} from "./lab-steps.js";

it("leaves a write in doubt that a lost replica may have applied, though the others have refused it", () => {
  const lab = new Lab({ eu: 4 }, 1, 3);
  const replicas = [...lab.view.replicaSet(0)].sort();
  const [first = 0, ...others] = replicas;
  const forwarder = lab.nodes.find(({ number }) => !replicas.includes(number))?.number ?? 0;
  lab.loses = (message, from) => message.type === "forward-reply" && from === first;
  const write = lab.begin(forwarder, putOf("k", "v"), {
    consistency: { level: "LOCAL_QUORUM" },
    requestId: "ab".repeat(16),
  });
  lab.runFor(100);
  expect(lab.node(first).replica.clock.size).toBe(1);
  // They are too busy to look whether the write was applied.
  for (const other of others)
    vi.spyOn(lab.node(other).environment.commit, "isBehind", "get").mockReturnValue(true);
  lab.breakLink(forwarder, first);
  lab.runFor(100);
  expect(write.outcome).toMatchObject({ reason: "MAYBE_APPLIED" });
});

it.each(["a client", "another node"])(
  "refuses after a pause the writes from %s that allow less time",
  (from) => {
    const lab = new Lab({ eu: 2 }, 1, 1);
    const [replica = 0] = lab.view.replicaSet(0);
    const asked = from === "a client" ? replica : 3 - replica;
    lab.node(replica).environment.clock.unreadMs = () => 2_000;
    const begun = [
      lab.begin(asked, putOf("k", "late"), { timeoutMs: 1_000 }),
      lab.begin(asked, getOf("k"), { timeoutMs: 1_000 }),
      lab.begin(asked, putOf("k", "in time"), { timeoutMs: 5_000 }),
    ];
    lab.runFor(100);
    expect(begun.map(({ outcome }) => outcome)).toMatchObject([
      { reason: "NOT_READY" },
      { kind: "read" },
      { kind: "written" },
    ]);
  },
);

it("asks the replica first that is known to have what the session has seen, also if it is further away", () => {
  const lab = new Lab({ eu: 4 }, 1, 3);
  const replicas = [...lab.view.replicaSet(0)].sort();
  const farthest = replicas.at(-1) ?? 0;
  const forwarder = lab.nodes.find(({ number }) => !replicas.includes(number))?.number ?? 0;
  const { environment, replicator, sent } = lab.node(forwarder);
  const session = VersionVector.from([[lab.node(farthest).environment.actor, 1]]);
  replicator.peerClocks.set(0, farthest, session);
  environment.replica = () => undefined;
  lab.begin(forwarder, getOf("k"), { session });
  lab.runFor(1);
  expect(sent.find(({ message }) => message.type === "forward-request")?.to).toBe(farthest);
});

it("refuses what other nodes forward beyond a bound, so that they ask another replica", () => {
  const lab = new Lab({ eu: 2 });
  const { environment, sent } = lab.node(1);
  const ends: (() => void)[] = [];
  // Nothing is answered before its deadline.
  const coordinator = {
    executeForwarded: (_operation: unknown, _options: unknown, done: (outcome: Outcome) => void) =>
      ends.push(() => done({ kind: "failed", reason: "QUORUM_TIMEOUT", message: "late", metadata: {} })),
  } as unknown as Coordinator;
  const [fences, ranges] = [{} as RequestFences, {} as ReplicaRanges];
  const service = new ReplicaService(environment, coordinator, fences, ranges);
  const options = {
    ...{ consistency: undefined, timeoutMs: 5_000, isRetry: false, isSloppy: false },
    ...{ requestId: undefined, session: undefined },
  };
  const body = encodeOperation({ operation: putOf("k", "v".repeat(2 ** 20)), options });
  for (let id = 0; id < 300; id++) service.forward(2, id, body);
  const refused = (): number =>
    sent.filter(({ message }) => message.type === "forward-reply" && isRefusal(message.body)).length;
  lab.runFor(10);
  expect([ends.length + refused(), refused() > 40, refused() < 100]).toEqual([300, true, true]);
  for (const end of ends.splice(0)) end();
  service.forward(2, 300, body);
  expect(ends).toHaveLength(1);
});

function isRefusal(body: Buffer): boolean {
  const outcome = decodeOutcome(body);
  return outcome.kind === "failed" && outcome.reason === "NOT_READY";
}

const REQUEST = { requestId: "cd".repeat(16) };
const FOUND = { kind: "flag", isEnabled: true, expiresAtMs: 0 } as const;

/** Node 4 holds no replica and forwards an operation. The test answers in the place of the replicas. */
function forwarding(operation: Operation, options: Partial<OperationOptions> = {}, dead: number[] = []) {
  const lab = new Lab({ eu: 4 }, 1, 3);
  replaceLayout(lab, { replicaSets: [[3, 1, 2]] });
  for (const member of dead) lab.dead.add(member);
  lab.loses = () => true;
  const pending = lab.begin(4, operation, options);
  lab.runFor(1);
  const last = () => sentBy(lab, 4, "forward-request").at(-1) ?? { id: 0, to: 0 };
  const answer = (outcome: Outcome | Buffer): void => {
    const body = Buffer.isBuffer(outcome) ? outcome : encodeOutcome(outcome);
    lab.node(4).replicator.receive(last().to, { type: "forward-reply", id: last().id, body });
    lab.runFor(1);
  };
  const lose = (): void => {
    lab.breakLink(4, last().to);
    lab.runFor(1);
  };
  const asked = () =>
    sentBy(lab, 4, "forward-request").map(({ body, to }) => ({ to, ...decodeOperation(body).options }));
  return { lab, pending, answer, lose, asked };
}

describe("a forwarded operation", () => {
  it("goes to the nearest replica with most of its time, and leaves nothing behind once it is answered", () => {
    const { answer, asked, lab, pending } = forwarding(getOf("k"));
    answer(FOUND);
    expect(pending.outcome).toEqual(FOUND);
    expect(asked()).toMatchObject([{ to: 1, isRetry: false }]);
    expect(asked()[0]?.timeoutMs).toBeGreaterThanOrEqual(750);
    expect(asked()[0]?.timeoutMs).toBeLessThan(990);
    expect(lab.node(4).environment.counters.get("operations_forwarded")).toBe(1);
    expect(leftAt(lab, 4)).toEqual({ calls: 0, timers: 0 });
  });

  it.each(["NOT_READY", "CLOCK_DRIFT", "SESSION_BEHIND"] as const)(
    "goes from one live replica to the next while they refuse with %s, and ends with the last refusal",
    (reason) => {
      const { answer, asked, pending } = forwarding(putOf("k", "v"), {}, [2]);
      answer(failure(reason, "first"));
      answer(failure(reason, "second"));
      expect(asked()).toMatchObject([
        { to: 1, isRetry: false },
        { to: 3, isRetry: false },
      ]);
      expect(pending.outcome).toEqual(failure(reason, "second"));
    },
  );

  it.each(["OVERLOADED", "CONDITION_FAILED"] as const)("ends with a first replica's %s", (reason) => {
    const { answer, asked, pending } = forwarding(putOf("k", "v"), REQUEST);
    answer(failure(reason, "no"));
    expect([pending.outcome, asked().length]).toEqual([failure(reason, "no"), 1]);
  });

  it("is unavailable where no replica is alive", () => {
    const { pending } = forwarding(getOf("k"), {}, [1, 2, 3]);
    expect(pending.outcome).toMatchObject({
      reason: "QUORUM_UNAVAILABLE",
      metadata: { required: "1", alive: "0" },
    });
  });

  it("is not sent again after a lost replica if it is a write without a request id", () => {
    const { asked, lose, pending } = forwarding(putOf("k", "v"));
    lose();
    expect([verdictOf(pending.outcome), asked().length]).toEqual(["MAYBE_APPLIED", 1]);
  });

  it.each([
    ["a read", "OVERLOADED", "OVERLOADED", getOf("k"), {}],
    ["a write", "OVERLOADED", "MAYBE_APPLIED", putOf("k", "v"), REQUEST],
    ["a write", "SESSION_LOST", "MAYBE_APPLIED", putOf("k", "v"), REQUEST],
    ["a write", "ROW_DAMAGED", "MAYBE_APPLIED", putOf("k", "v"), REQUEST],
    ["a write", "BAD_REQUEST", "MAYBE_APPLIED", putOf("k", "v"), REQUEST],
    ["a write", "CONDITION_FAILED", "CONDITION_FAILED", putOf("k", "v"), REQUEST],
  ] as const)(
    "is retried after a lost replica, and %s that meets %s then ends with %s",
    (_, met, end, operation, options) => {
      const { answer, asked, lose, pending } = forwarding(operation, options);
      lose();
      answer(failure(met, "no"));
      expect(asked()).toMatchObject([
        { to: 1, isRetry: false },
        { to: 2, isRetry: true },
      ]);
      expect(verdictOf(pending.outcome)).toBe(end);
    },
  );

  it.each([
    ["read", "QUORUM_TIMEOUT", getOf("k")],
    ["write", "MAYBE_APPLIED", putOf("k", "v")],
  ])("ends at its deadline if the replica is silent, a %s with %s", (_, reason, operation) => {
    const { lab, pending } = forwarding(operation);
    lab.runFor(990);
    expect(pending.outcome).toBeUndefined();
    lab.runFor(20);
    expect(verdictOf(pending.outcome)).toBe(reason);
    expect(leftAt(lab, 4)).toEqual({ calls: 0, timers: 0 });
  });

  it("notes each replica that it waited for, and whether that one answered", () => {
    const waits = new Waits();
    const { answer, lab, lose } = forwarding(getOf("k"), { waits });
    lose();
    lab.runFor(6);
    answer(failure("NOT_READY", "no"));
    lab.runFor(1_000);
    expect(
      waits.all.map(({ fromMs, isAnswered, member, on, toMs }) => [
        on,
        member,
        Math.round(toMs - fromMs),
        isAnswered,
      ]),
    ).toEqual([
      ["coordinator", 1, 1, false],
      ["coordinator", 2, 7, true],
      ["coordinator", 3, 992, false],
    ]);
  });

  it("fails as an internal error where the answer cannot be read", () => {
    const { answer, pending } = forwarding(getOf("k"));
    answer(encodeOutcome(FOUND).subarray(0, -1));
    expect(pending.outcome).toMatchObject({
      reason: "INTERNAL",
      message: expect.stringContaining("malformed"),
    });
  });

  it("does not wait for a day, whatever its client asks", () => {
    const dayMs = 24 * 3_600_000;
    expect(forwarding(getOf("k"), { timeoutMs: 10 * dayMs }).asked()[0]?.timeoutMs).toBeLessThan(dayMs);
  });

  it.each([
    ["holds no replica", 4, "NOT_READY"],
    ["has a wrong clock", 1, "CLOCK_DRIFT"],
  ])("is refused and not forwarded again by a node that %s", (_, at, reason) => {
    const lab = new Lab({ eu: 4 }, 1, 3);
    replaceLayout(lab, { replicaSets: [[1, 2, 3]] });
    lab.clockDrift = "the clock is wrong";
    const outcomes: Outcome[] = [];
    const options = {
      ...AT_ALL,
      ...REQUEST,
      timeoutMs: 500,
      isRetry: false,
      isSloppy: false,
      session: undefined,
    };
    lab
      .node(at)
      .replicator.coordinator.executeForwarded(putOf("k", "v"), options, (outcome) => outcomes.push(outcome));
    lab.runFor(100);
    expect([outcomes.map(verdictOf), lab.node(at).sent]).toEqual([[reason], []]);
  });
});

it("refuses a level that needs more replicas than there are", () => {
  expect(new Lab({ eu: 2 }).execute(1, getOf("k"), { consistency: { level: "THREE" } })).toMatchObject({
    reason: "BAD_REQUEST",
    metadata: { field: "options.consistency" },
  });
});

it("gives a session the failure of its operation as it is", () => {
  const lab = new Lab({ eu: 3 });
  lab.dead.add(2).add(3);
  expect(lab.execute(1, getOf("k"), { session: new VersionVector() })).toEqual(lab.execute(1, getOf("k")));
});

describe("an operation at a node that has heard of a later layout", () => {
  function held(operation: Operation) {
    const lab = new Lab({ eu: 3 });
    replaceLayout(lab);
    const catchUp = hearOfLaterLayout(lab, 1, 2);
    const pending = lab.begin(1, operation);
    lab.runFor(400);
    expect(pending.outcome).toBeUndefined();
    return { lab, catchUp, pending };
  }

  it.each([
    ["read", getOf("k")],
    ["read", getOf("k", "multi")],
    ["written", putOf("k", "v")],
  ])("is executed again once the node is current, and is %s once", (kind, operation) => {
    const { catchUp, lab, pending } = held(operation);
    catchUp();
    lab.runFor(2_000);
    expect(verdictOf(pending.outcome)).toBe(kind);
  });

  it("keeps its first deadline when it is executed again", () => {
    const { catchUp, lab, pending } = held(getOf("k"));
    lab.loses = () => true;
    catchUp();
    lab.runFor(590);
    expect(pending.outcome).toBeUndefined();
    lab.runFor(20);
    expect(verdictOf(pending.outcome)).toBe("QUORUM_TIMEOUT");
  });

  it("fails at its deadline, and is not executed when the layout comes later", () => {
    const { catchUp, lab, pending } = held(putOf("k", "v"));
    lab.runFor(610);
    expect(pending.outcome).toEqual(LAYOUT_CHANGED);
    catchUp();
    lab.runFor(100);
    expect(lab.node(1).replica.clock.size).toBe(0);
  });
});

it("keeps in a session what it had seen before its write", () => {
  const lab = new Lab({ eu: 3 });
  lab.loses = (_message, _from, to) => to === 3;
  lab.execute(2, putOf("k", "v"));
  const [writer, earlier] = [lab.node(1).environment.actor, lab.node(2).environment.actor];
  const outcome = lab.execute(1, putOf("l", "v"), { session: VersionVector.from([[earlier, 1]]) });
  expect(outcome.kind === "written" && new Map(outcome.seen?.entries())).toEqual(
    new Map([
      [writer, 1],
      [earlier, 1],
    ]),
  );
});

it("does not say that nothing was done when a repeated write, which it has found applied, is refused under the next layout", () => {
  const lab = new Lab({ eu: 3 });
  const removal = updateOf(DataType.set, { kind: "remove-members", members: membersOf(1) });
  const options = { ...REQUEST, ...AT_ALL, session: new VersionVector() };
  lab.execute(1, updateOf(DataType.set, { kind: "add-members", members: membersOf(1) }), AT_ALL);
  expect(verdictOf(lab.execute(1, removal, options))).toBe("written");
  let catchUp = (): void => undefined;
  lab.loses = ({ type }) => {
    if (type === "read-request") catchUp = hearOfLaterLayout(lab, 1, 2);
    return false;
  };
  const retry = lab.begin(1, removal, { ...options, isRetry: true });
  lab.runFor(100);
  expect(retry.outcome).toBeUndefined();
  vi.spyOn(lab.node(1).environment.commit, "isBehind", "get").mockReturnValue(true);
  catchUp();
  expect(retry.outcome).toBe(REPEAT_INTERRUPTED);
});

it("leaves no call behind for a stamp whose reply was lost", () => {
  const lab = new Lab({ eu: 3 });
  lab.loses = ({ type }, from) => type === "stamp-reply" && from === 2;
  expect(verdictOf(lab.execute(1, putOf("k", "v"), { consistency: { level: "QUORUM" } }))).toBe("written");
  expect([sentBy(lab, 1, "stamp-request").length, leftAt(lab, 1).calls]).toEqual([2, 0]);
});

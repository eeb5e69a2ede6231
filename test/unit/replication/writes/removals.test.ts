/** A removal that names no context removes what its level holds (rule 23), wherever that was acknowledged. */
import { describe, expect, it, vi } from "vitest";
import { type Dot, VersionVector } from "../../../../src/causality/index.js";
import { encodeRowKey, rowKeysBelow } from "../../../../src/codec/index.js";
import { DataType } from "../../../../src/crdt/index.js";
import { readChanges } from "../../../../src/replica/index.js";
import { type Action, failure, type Operation, type Outcome } from "../../../../src/replication/index.js";
import { withKnobs } from "../../../../src/runtime/index.js";
import { deleteOf, getOf, putOf } from "../../../../src/simulator/index.js";
import { syncThroughAllRows } from "../../replica/replica-fixture.js";
import { Lab } from "../lab.js";

const QUORUM = { consistency: { level: "QUORUM" } } as const;
const ONE = { consistency: { level: "ONE" } } as const;
const MEMBER = Buffer.from("m");

function update(type: DataType, path: readonly string[], action: Action): Operation {
  const address = { type, bucket: "b", key: Buffer.from("k") };
  return { kind: "update", address, changes: [{ path: path.map((step) => Buffer.from(step)), action }] };
}

function get(type: DataType, element: readonly Buffer[] = []): Operation {
  return { kind: "get", address: { type, bucket: "b", key: Buffer.from("k") }, element };
}

function list(type: DataType): Operation {
  const address = { type, bucket: "b", key: Buffer.from("k") };
  return { kind: "list", address, path: [], after: undefined, limit: 10 };
}

function acksOf(outcome: Outcome): number {
  if (outcome.kind !== "written") throw new Error(JSON.stringify(outcome, (_, value) => String(value)));
  return outcome.acksReceived;
}

const CLEAR: Action = { kind: "clear" };
const ADD: Action = { kind: "add-members", members: [MEMBER] };
const REMOVE: Action = { kind: "remove-members", members: [MEMBER] };
const NOTHING_LISTED = { kind: "page", rows: [] };

/** What is added, what removes it, how it is read, and what is read once it is gone. */
const CASES: readonly (readonly [string, Operation, Operation, Operation, object])[] = [
  [
    "a member of a set",
    update(DataType.set, [], ADD),
    update(DataType.set, [], REMOVE),
    list(DataType.set),
    NOTHING_LISTED,
  ],
  [
    "a whole set",
    update(DataType.set, [], ADD),
    update(DataType.set, [], CLEAR),
    list(DataType.set),
    NOTHING_LISTED,
  ],
  [
    "a flag",
    update(DataType.flag, [], { kind: "set-flag", isEnabled: true }),
    update(DataType.flag, [], { kind: "set-flag", isEnabled: false }),
    get(DataType.flag),
    { isEnabled: false },
  ],
  [
    "a counter",
    update(DataType.counter, [], { kind: "increment", amount: 3 }),
    update(DataType.counter, [], CLEAR),
    get(DataType.counter),
    { value: 0n },
  ],
  [
    "a member in a map",
    update(DataType.map, ["tags"], ADD),
    update(DataType.map, ["tags"], REMOVE),
    list(DataType.map),
    NOTHING_LISTED,
  ],
  [
    "part of a map",
    update(DataType.map, ["tags"], ADD),
    update(DataType.map, ["tags"], CLEAR),
    list(DataType.map),
    NOTHING_LISTED,
  ],
  ["a multi", putOf("k", "v", "multi"), deleteOf("k", "multi"), getOf("k", "multi"), { values: [] }],
  ["a register", putOf("k", "v"), deleteOf("k"), getOf("k"), { values: [] }],
];

describe.each(CASES)("%s", (_name, add, remove, read, gone) => {
  it("is removed through a node that had not heard of it", () => {
    const lab = new Lab({ eu: 3 });
    lab.loses = (message, from, to) => message.type === "delta" && from === 1 && to === 2;
    expect(acksOf(lab.execute(1, add, QUORUM))).toBeGreaterThanOrEqual(2);
    expect(acksOf(lab.execute(2, remove, QUORUM))).toBeGreaterThanOrEqual(2);
    for (const node of [1, 2, 3]) expect(lab.execute(node, read, QUORUM)).toMatchObject(gone);
  });

  it("is removed while who added it cannot be reached", () => {
    const lab = new Lab({ eu: 3 });
    lab.loses = (_message, from, to) => (from === 1 && to === 2) || (from === 2 && to === 1);
    lab.execute(1, add, QUORUM);
    lab.dead.add(1);
    expect(acksOf(lab.execute(2, remove, QUORUM))).toBe(2);
    expect(lab.execute(3, read, QUORUM)).toMatchObject(gone);
  });

  it("is not removed by the repetition of a removal that found nothing, whose node is lost", () => {
    const lab = new Lab({ eu: 3 });
    const request = { ...QUORUM, requestId: "ab".repeat(16) };
    lab.execute(1, remove, request);
    lab.dead.add(1);
    lab.loses = (_message, from, to) => from === 1 || to === 1;
    lab.execute(2, add, QUORUM);
    expect(acksOf(lab.execute(3, remove, { ...request, isRetry: true }))).toBe(2);
    expect(lab.execute(3, read, QUORUM)).not.toMatchObject(gone);
  });

  it("counts the replicas that said so where nothing was there", () => {
    const lab = new Lab({ eu: 3 });
    expect(acksOf(lab.execute(2, remove, QUORUM))).toBeGreaterThanOrEqual(2);
    expect(acksOf(lab.execute(2, remove, ONE))).toBeGreaterThanOrEqual(1);
  });
});

describe("a removal that finds nothing", () => {
  const remove = update(DataType.set, [], REMOVE);
  const request = { ...QUORUM, requestId: "ab".repeat(16) };

  it("leaves no row, and nothing that a watch shows", () => {
    const lab = new Lab({ eu: 3 });
    lab.execute(1, remove, request);
    const { replica } = lab.node(1);
    const [since, range] = [
      new VersionVector(),
      rowKeysBelow(encodeRowKey(DataType.set, "b", Buffer.from("k"))),
    ];
    const page = readChanges(replica, { range, since, seen: since, hasRows: true }, 1_000);
    expect(replica.clock.dots).toHaveLength(1);
    expect(page).toMatchObject({ rows: [], position: replica.durableClock });
    expect(lab.execute(1, list(DataType.set), QUORUM)).toMatchObject(NOTHING_LISTED);
  });

  it("fails if its receipt does not reach its level, also when it is repeated", () => {
    const lab = new Lab({ eu: 3 });
    lab.loses = ({ type }) => type === "delta";
    for (const isRetry of [false, true])
      expect(lab.execute(1, remove, { ...request, isRetry })).toMatchObject({ reason: "QUORUM_TIMEOUT" });
  });

  it("is remembered by its node alone while an upgrade is not finalized", () => {
    const lab = new Lab({ eu: 3 });
    const { replica, replicator } = lab.node(1);
    vi.spyOn(replicator.featureLevel, "refusalOf").mockReturnValue(failure("NOT_READY", "not finalized"));
    lab.execute(1, remove, request);
    expect(replica.clock.dots).toEqual([]);
    lab.execute(1, update(DataType.set, [], ADD), QUORUM);
    lab.execute(2, remove, { ...request, isRetry: true });
    expect(lab.execute(1, list(DataType.set), QUORUM)).not.toMatchObject(NOTHING_LISTED);
  });
});

it("leaves alone what is added meanwhile", () => {
  const lab = new Lab({ eu: 3 });
  lab.execute(1, update(DataType.set, [], ADD), { consistency: { level: "ALL" } });
  lab.holds = (message) => message.type === "delta";
  // Node 1 reads itself and node 2.
  const added = lab.begin(3, update(DataType.set, [], ADD), QUORUM);
  const removed = lab.begin(1, update(DataType.set, [], REMOVE), QUORUM);
  lab.runFor(50);
  lab.release();
  lab.runFor(50);
  expect([added.outcome?.kind, removed.outcome?.kind]).toEqual(["written", "written"]);
  expect(lab.execute(2, list(DataType.set), QUORUM)).toMatchObject({ rows: [{}] });
});

it("is possible at a replica that has the rows, though it is still fetching others that it lacks", () => {
  const lab = new Lab({ eu: 3 });
  lab.execute(1, update(DataType.set, [], ADD), { consistency: { level: "ALL" } });
  const { clock, rows } = lab.node(1).replica;
  rows.sync = syncThroughAllRows(clock.copy());
  expect(lab.execute(1, update(DataType.set, [], REMOVE), QUORUM).kind).toBe("written");
  expect(lab.execute(2, list(DataType.set), QUORUM)).toMatchObject(NOTHING_LISTED);
});

it("removes what can be reached, where the write is sloppy", () => {
  const lab = new Lab({ eu: 4 }, 1, 3);
  const holders = lab.view.replicaSet(0);
  const [first = 0, second = 0, third = 0] = holders;
  lab.execute(first, update(DataType.set, [], ADD), QUORUM);
  lab.runFor(50);
  for (const member of [second, third]) lab.dead.add(member);
  const outcome = lab.execute(first, update(DataType.set, [], REMOVE), { ...QUORUM, isSloppy: true });
  expect(outcome.kind).toBe("written");
  expect(lab.execute(first, list(DataType.set), ONE)).toMatchObject(NOTHING_LISTED);
});

it("a clear of whole pages waits for its level, and its session has seen it", () =>
  withKnobs({ "clear-page-rows": 1 }, () => {
    const lab = new Lab({ eu: 3 });
    lab.execute(1, update(DataType.set, [], ADD), QUORUM);
    lab.runFor(50);
    lab.loses = (message) => message.type === "ack";
    const clear = update(DataType.set, [], CLEAR);
    expect(lab.execute(2, clear, { ...QUORUM, timeoutMs: 100 })).toMatchObject({ reason: "QUORUM_TIMEOUT" });
    lab.loses = () => false;
    lab.execute(1, update(DataType.set, [], ADD), QUORUM);
    const outcome = lab.execute(2, clear, { ...QUORUM, session: new VersionVector() });
    expect(outcome).toMatchObject({ kind: "written", acksReceived: 2 });
    expect(outcome.kind === "written" && outcome.seen?.includes(lab.node(2).replica.durableClock)).toBe(true);
  }));

describe("a session that removes what another client has removed already", () => {
  const session = new VersionVector();
  const clear = update(DataType.set, [], CLEAR);

  /** The member is added and removed at node 1. Only node 2 hears of the removal. */
  function removedAt1(): { readonly lab: Lab; readonly removal: Dot } {
    const lab = new Lab({ eu: 1, us: 1, ap: 1 });
    lab.execute(1, update(DataType.set, [], ADD), ONE);
    lab.runFor(200);
    lab.loses = (message, _from, to) => message.type === "delta" && to === 3;
    lab.execute(1, update(DataType.set, [], REMOVE), ONE);
    lab.runFor(200);
    const { actor } = lab.node(1).environment;
    return { lab, removal: { actor, counter: 2 } };
  }

  function hasSeen(outcome: Outcome, { actor, counter }: Dot): boolean {
    return outcome.kind === "written" && outcome.seen?.covers(actor, counter) === true;
  }

  it("has seen that removal", () => {
    const { lab, removal } = removedAt1();
    expect(hasSeen(lab.execute(2, clear, { ...ONE, session }), removal)).toBe(true);
  });

  it("has seen it when its request is sent again to a node that lacks it", () => {
    const { lab, removal } = removedAt1();
    const request = { ...ONE, session, requestId: "ab".repeat(16) };
    lab.execute(2, clear, request);
    expect(hasSeen(lab.execute(3, clear, { ...request, isRetry: true }), removal)).toBe(true);
  });

  it("gets an answer to that request soon, although the first node hangs", () => {
    const { lab } = removedAt1();
    const request = { ...ONE, session, requestId: "ab".repeat(16) };
    lab.execute(2, clear, request);
    lab.runFor(200);
    lab.loses = (message, from, to) => from === 2 || (message.type === "delta" && to === 3);
    const { clock } = lab.node(3).environment;
    const askedAtMs = clock.monotonicMs();
    expect(lab.execute(3, clear, { ...request, isRetry: true, timeoutMs: 5_000 }).kind).toBe("written");
    expect(clock.monotonicMs() - askedAtMs).toBeLessThan(1_000);
  });

  it("has seen it when there was more to remove", () => {
    const { lab, removal } = removedAt1();
    lab.execute(2, update(DataType.set, [], { kind: "add-members", members: [Buffer.from("n")] }), ONE);
    expect(hasSeen(lab.execute(2, clear, { ...ONE, session }), removal)).toBe(true);
  });
});

it("a clear of more than a page finds what only others hold", () => {
  const lab = new Lab({ eu: 3 });
  const members = Array.from({ length: 300 }, (_, index) => Buffer.from(`m${index}`));
  lab.loses = (message, from, to) => message.type === "delta" && from === 1 && to === 2;
  lab.execute(1, update(DataType.set, [], { kind: "add-members", members }), QUORUM);
  expect(acksOf(lab.execute(2, update(DataType.set, [], CLEAR), QUORUM))).toBeGreaterThanOrEqual(2);
  expect(lab.execute(1, list(DataType.set), QUORUM)).toMatchObject(NOTHING_LISTED);
});

it("a delete leaves a value that is newer than its context, through a node that had not heard of it", () => {
  const lab = new Lab({ eu: 3 });
  lab.execute(1, putOf("k", "read"), { consistency: { level: "ALL" } });
  const read = lab.execute(1, getOf("k"), QUORUM);
  if (read.kind !== "read") throw new Error(read.kind);
  lab.loses = (message, _from, to) => message.type === "delta" && to === 3;
  lab.execute(1, putOf("k", "newer"), QUORUM);
  expect(lab.execute(3, deleteOf("k", "register", read.context), QUORUM).kind).toBe("written");
  expect(lab.execute(2, getOf("k"), QUORUM)).toMatchObject({ values: [{ data: Buffer.from("newer") }] });
});

it("a removal that another one has overtaken is answered once its level has parted with the member", () => {
  const lab = new Lab({ eu: 3 });
  lab.execute(1, update(DataType.set, [], ADD), { consistency: { level: "ALL" } });
  lab.loses = (message) => message.type === "delta";
  const first = lab.begin(1, update(DataType.set, [], REMOVE), { ...QUORUM, timeoutMs: 500 });
  expect(lab.execute(1, update(DataType.set, [], REMOVE), QUORUM).kind).toBe("written");
  expect(first.outcome).toBeUndefined();
  lab.dead.add(1);
  expect(lab.execute(2, list(DataType.set), QUORUM)).toMatchObject(NOTHING_LISTED);
});

it("refuses too many rows before it reads any of them", () => {
  const lab = new Lab({ eu: 3 });
  const members = Array.from({ length: 20_000 }, (_, index) => Buffer.from(`m${index}`));
  const remove = update(DataType.set, [], { kind: "remove-members", members });
  const { sent } = lab.node(1);
  const before = sent.length;
  expect(lab.execute(1, remove, QUORUM)).toMatchObject({
    reason: "BAD_REQUEST",
    message: expect.stringContaining("change 20000 rows"),
  });
  expect(sent).toHaveLength(before);
});

it("reads many cleared parts of a map at a time, and not one after the other", () => {
  const lab = new Lab({ eu: 3 });
  const address = { type: DataType.map, bucket: "b", key: Buffer.from("k") };
  const change = (action: Action): Operation => ({
    kind: "update",
    address,
    changes: Array.from({ length: 300 }, (_, at) => ({ path: [Buffer.from(`leaf${at}`)], action })),
  });
  lab.execute(1, change({ kind: "set-flag", isEnabled: true }), { consistency: { level: "ALL" } });
  // A way takes 5 ms, so 300 round trips take three seconds.
  expect(lab.execute(2, change(CLEAR), { ...QUORUM, timeoutMs: 500 }).kind).toBe("written");
  expect(lab.execute(3, list(DataType.map), QUORUM)).toMatchObject(NOTHING_LISTED);
});

describe("a clear that takes several steps", () => {
  const members = ["a", "b", "c"].map((name) => Buffer.from(name));
  const clear = update(DataType.set, [], CLEAR);

  /** A step clears one row. */
  function inSteps(nodes: number, run: (lab: Lab) => void): void {
    withKnobs({ "clear-page-rows": 1 }, () => {
      const lab = new Lab({ eu: nodes }, 1, 3);
      const [first = 0] = lab.view.replicaSet(0);
      lab.execute(first, update(DataType.set, [], { kind: "add-members", members }), {
        consistency: { level: "ALL" },
      });
      run(lab);
    });
  }

  it("clears nothing if what the write does beside it is refused", () =>
    inSteps(3, (lab) => {
      const many = Array.from({ length: 1_001 }, (_, index) => Buffer.from(`m${index}`));
      const replace: Operation = {
        ...{ kind: "update", address: { type: DataType.set, bucket: "b", key: Buffer.from("k") } },
        changes: [CLEAR, { kind: "add-members", members: many } as const].map((action) => ({
          path: [],
          action,
        })),
      };
      expect(lab.execute(1, replace, QUORUM)).toMatchObject({ reason: "BAD_REQUEST" });
      expect(lab.execute(1, list(DataType.set), QUORUM)).toMatchObject({ rows: [{}, {}, {}] });
    }));

  it("leaves no damaged row out, which its repair would bring back", () =>
    inSteps(3, (lab) => {
      const rowKey = encodeRowKey(DataType.set, "b", Buffer.from("k"), [Buffer.from("b")]);
      const isRow = (key: Buffer): boolean => key[0] === 0x72 && key.toString("latin1").endsWith(rowKey);
      expect(lab.node(1).host.disk.flipBit(isRow)).toBeDefined();
      expect(lab.execute(1, clear, ONE)).toMatchObject({
        reason: "MAYBE_APPLIED",
        message: expect.stringContaining("a part of the elements is cleared"),
      });
      lab.runFor(5_000);
      expect(lab.execute(1, clear, ONE).kind).toBe("written");
      lab.runFor(100);
      expect(lab.execute(2, list(DataType.set), QUORUM)).toMatchObject(NOTHING_LISTED);
    }));

  it("is refused where it needs fallbacks, which would get its last step alone", () =>
    inSteps(4, (lab) => {
      const [first = 0, ...others] = lab.view.replicaSet(0);
      for (const member of others) lab.dead.add(member);
      const outcome = lab.execute(first, clear, { ...QUORUM, isSloppy: true });
      expect(outcome).toMatchObject({ reason: "QUORUM_UNAVAILABLE" });
      expect(lab.execute(first, list(DataType.set), ONE)).toMatchObject({ rows: [{}, {}, {}] });
    }));

  it.each([3, 4, 5])("of %i rows is not taken for done by a retry before its level has it", (rows) =>
    inSteps(3, (lab) => {
      const more = Array.from({ length: rows - members.length }, (_, at) => Buffer.from(`more${at}`));
      lab.execute(1, update(DataType.set, [], { kind: "add-members", members: more }), {
        consistency: { level: "ALL" },
      });
      const request = { ...QUORUM, requestId: "cd".repeat(16), timeoutMs: 200 };
      lab.loses = (message) => message.type === "delta" || message.type === "ack";
      expect(lab.execute(1, clear, request)).toMatchObject({ reason: "QUORUM_TIMEOUT" });
      expect(lab.execute(2, clear, { ...request, isRetry: true })).toMatchObject({ kind: "failed" });
    }),
  );

  it("is not made again by a retry, which would clear what was added since, where others removed the rest", () =>
    inSteps(3, (lab) => {
      const { environment, replica } = lab.node(1);
      const request = { ...QUORUM, requestId: "ef".repeat(16) };
      const before = replica.clock.get(environment.actor);
      const pending = lab.begin(1, clear, request);
      lab.world.time.runUntil(() => replica.clock.get(environment.actor) > before, 1_000);
      const rest: Action = { kind: "remove-members", members: members.slice(1) };
      lab.execute(1, update(DataType.set, [], rest), ONE);
      lab.runFor(100);
      expect(pending.outcome).toMatchObject({ kind: "written" });
      lab.execute(2, update(DataType.set, [], ADD), QUORUM);
      expect(lab.execute(3, clear, { ...request, isRetry: true }).kind).toBe("written");
      expect(lab.execute(2, list(DataType.set), QUORUM)).toMatchObject({ rows: [{}] });
    }));

  it("does not say that nothing was done, once some of it is cleared", () =>
    inSteps(3, (lab) => {
      const { environment } = lab.node(1);
      const pending = lab.begin(1, clear, QUORUM);
      lab.world.time.runUntil(() => lab.node(1).replica.clock.get(environment.actor) > 1, 1_000);
      for (const member of [2, 3]) lab.dead.add(member);
      lab.loses = () => true;
      lab.runFor(5_000);
      expect(pending.outcome).toMatchObject({ kind: "failed" });
      expect(pending.outcome).not.toMatchObject({ reason: "QUORUM_UNAVAILABLE" });
    }));

  it("does not say so either if its partition moves away between two steps, and nobody else takes it", () =>
    inSteps(3, (lab) => {
      const { environment, replica } = lab.node(1);
      const before = replica.clock.get(environment.actor);
      const pending = lab.begin(1, clear, QUORUM);
      lab.world.time.runUntil(() => replica.clock.get(environment.actor) > before, 1_000);
      vi.spyOn(lab.view, "isVoter").mockReturnValue(false);
      lab.runFor(5_000);
      expect(pending.outcome).toMatchObject({
        reason: "MAYBE_APPLIED",
        message: expect.stringContaining("a part of the elements is cleared"),
      });
    }));
});

describe("a clear of more rows than can be read in its time", () => {
  const members = Array.from({ length: 30 }, (_, at) => Buffer.from(`m${at}`));
  const clear = update(DataType.set, [], CLEAR);

  it("clears a part each time, until nothing is left", () =>
    withKnobs({ "clear-page-rows": 2 }, () => {
      const lab = new Lab({ eu: 3 });
      lab.execute(1, update(DataType.set, [], { kind: "add-members", members }), {
        consistency: { level: "ALL" },
      });
      let tries = 1;
      while (lab.execute(1, clear, { ...QUORUM, timeoutMs: 100 }).kind !== "written" && tries < 20) tries++;
      expect(tries).toBeGreaterThan(1);
      expect(tries).toBeLessThan(20);
      lab.runFor(100);
      expect(lab.execute(2, list(DataType.set), QUORUM)).toMatchObject(NOTHING_LISTED);
    }));

  it("leaves alone what is added once a retry has cleared the set", () =>
    withKnobs({ "clear-page-rows": 1 }, () => {
      const lab = new Lab({ eu: 3 });
      const add = update(DataType.set, [], { kind: "add-members", members });
      lab.execute(1, add, { consistency: { level: "ALL" } });
      const request = { ...QUORUM, requestId: "ab".repeat(16), timeoutMs: 60_000 };
      lab.node(1).host.disk.slowFactor = 50;
      const first = lab.begin(1, clear, request);
      lab.runFor(100);
      expect(first.outcome).toBeUndefined();
      expect(lab.execute(2, clear, { ...request, isRetry: true }).kind).toBe("written");
      expect(lab.execute(2, add, QUORUM).kind).toBe("written");
      lab.runFor(60_000);
      const left = lab.execute(2, { ...list(DataType.set), limit: 100 } as Operation, QUORUM);
      expect(left).toMatchObject({ rows: members.map(() => ({})) });
    }));
});

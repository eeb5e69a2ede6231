/** An ordered add follows the clears, adds and ends that were acknowledged before it, although its coordinator has missed them (rule 23). */
import { describe, expect, it } from "vitest";
import { VersionVector } from "../../../../src/causality/index.js";
import { encodeRowKey } from "../../../../src/codec/index.js";
import { DataType } from "../../../../src/crdt/index.js";
import type { Action, KeyWrite, Operation, OperationOptions } from "../../../../src/replication/index.js";
import { putOf } from "../../../../src/simulator/index.js";
import { Lab } from "../lab.js";
import { AT_ALL, AT_QUORUM, damageRow, keyOf, listOf, sentBy, updateOf, verdictOf } from "../lab-steps.js";

const add = (amount: number): KeyWrite => updateOf(DataType.counter, { kind: "increment", amount });
const CLEAR = updateOf(DataType.counter, { kind: "clear" });

function inMap(action: Action): KeyWrite {
  return { kind: "update", address: keyOf(DataType.map), changes: [{ path: [Buffer.from("line")], action }] };
}

/** Node 1 has counted, and has heard nothing of the clear that the others have acknowledged. */
function afterMissedClear(lab: Lab, counted = add(1_000), clear = CLEAR): Lab {
  expect(verdictOf(lab.execute(1, counted, AT_ALL))).toBe("written");
  lab.loses = (_message, _from, to) => to === 1;
  expect(verdictOf(lab.execute(2, clear, AT_QUORUM))).toBe("written");
  lab.runFor(500);
  lab.loses = () => false;
  return lab;
}

function valueAfter(lab: Lab, write: Operation, options: Partial<OperationOptions> = {}): unknown {
  expect(verdictOf(lab.execute(1, write, options))).toBe("written");
  const outcome = lab.execute(1, { kind: "get", address: keyOf(DataType.counter), element: [] }, AT_ALL);
  return "value" in outcome ? outcome.value : outcome;
}

describe("an add after a clear that its coordinator has missed", () => {
  it("begins at zero", () => {
    expect(valueAfter(afterMissedClear(new Lab({ eu: 3 })), add(1))).toBe(1n);
  });

  it("begins at zero in an atomic batch", () => {
    expect(valueAfter(afterMissedClear(new Lab({ eu: 3 })), { kind: "batch", writes: [add(1)] })).toBe(1n);
  });

  it("begins at zero in a map", () => {
    const counted = inMap({ kind: "increment", amount: 1_000 });
    const lab = afterMissedClear(new Lab({ eu: 3 }), counted, inMap({ kind: "clear" }));
    lab.execute(1, inMap({ kind: "increment", amount: 1 }));
    expect(lab.execute(1, listOf(DataType.map), AT_ALL)).toMatchObject({
      rows: [{ reading: { value: 1n } }],
    });
  });

  it("begins at zero over several regions only if it asks for its order", () => {
    const values = [true, undefined].map((isOrdered) =>
      valueAfter(afterMissedClear(new Lab({ eu: 1, us: 1, ap: 1 })), add(1), { ...AT_QUORUM, isOrdered }),
    );
    expect(values).toEqual([1n, 1_001n]);
  });

  it("keeps the total of its coordinator if it does without its order", () => {
    expect(valueAfter(afterMissedClear(new Lab({ eu: 3 })), add(1), { isOrdered: false })).toBe(1_001n);
  });
});

/** Node 1 has heard nothing of a write that the others have acknowledged. */
function afterMissed(write: KeyWrite): Lab {
  const lab = new Lab({ eu: 3 });
  lab.loses = (_message, _from, to) => to === 1;
  expect(verdictOf(lab.execute(2, write, AT_QUORUM))).toBe("written");
  lab.runFor(500);
  lab.loses = () => false;
  return lab;
}

function lasting(type: DataType, action: Action, ttlMs?: number): KeyWrite {
  return { kind: "update", address: keyOf(type), changes: [{ path: [], action, ttlMs }] };
}

it("an add begins at zero after the end of a counter that its coordinator has never had", () => {
  const lab = afterMissed(lasting(DataType.counter, { kind: "increment", amount: 100 }, 200));
  expect(valueAfter(lab, add(1))).toBe(1n);
});

describe.each<[string, DataType, Action]>([
  ["a member", DataType.set, { kind: "add-members", members: [Buffer.from("m")] }],
  ["a flag", DataType.flag, { kind: "set-flag", isEnabled: true }],
])("%s that is added again, through a node that has missed the first add,", (_name, type, action) => {
  function isThereAfterItsEnd(options: Partial<OperationOptions>): boolean {
    const lab = afterMissed(lasting(type, action));
    expect(verdictOf(lab.execute(1, lasting(type, action, 200), options))).toBe("written");
    lab.runFor(500);
    const element = type === DataType.set ? [Buffer.from("m")] : [];
    const outcome = lab.execute(1, { kind: "get", address: keyOf(type), element }, AT_ALL);
    if (outcome.kind !== "flag") throw new Error(`not a flag: ${verdictOf(outcome)}`);
    return outcome.isEnabled;
  }

  it("gets the earlier end only if the add asks for its order", () => {
    expect([isThereAfterItsEnd({ isOrdered: true }), isThereAfterItsEnd({})]).toEqual([false, true]);
  });

  it("is not read first if the add has no end", () => {
    const lab = afterMissed(lasting(type, action));
    lab.execute(1, lasting(type, action), { isOrdered: true });
    expect(sentBy(lab, 1, "read-request")).toEqual([]);
  });
});

describe("the read before an add", () => {
  function counted(): Lab {
    const lab = new Lab({ eu: 3 });
    lab.execute(1, add(1), AT_ALL);
    return lab;
  }

  it("adds no writes of others to the session", () => {
    const lab = counted();
    lab.loses = (_message, _from, to) => to === 3;
    lab.execute(2, putOf("another", "v"));
    const outcome = lab.execute(1, add(1), { session: new VersionVector() });
    const actors = outcome.kind === "written" && outcome.seen?.dots.map(({ actor }) => actor);
    expect(actors).toEqual([lab.node(1).environment.actor]);
  });

  it("asks for hundreds of counters at a time", () => {
    const lab = new Lab({ eu: 3 });
    lab.loses = (message) => message.type === "read-request";
    const changes = Array.from({ length: 1_000 }, (_, at) => ({
      path: [Buffer.from(String(at))],
      action: { kind: "increment", amount: 1 } as const,
    }));
    lab.begin(1, { kind: "update", address: keyOf(DataType.map), changes });
    lab.runFor(1);
    expect(sentBy(lab, 1, "read-request")).toHaveLength(256);
  });

  it("says that nothing was done if it gets no answer", () => {
    const lab = counted();
    lab.loses = (message) => message.type === "read-request";
    expect(verdictOf(lab.execute(1, add(1)))).toBe("QUORUM_UNAVAILABLE");
  });

  it.each([
    [undefined, "written"],
    [true, "ROW_DAMAGED"],
  ])(
    "is given up if the other copies are damaged, unless the order was asked for: %s",
    (isOrdered, verdict) => {
      const lab = counted();
      for (const at of [2, 3]) damageRow(lab, at, encodeRowKey(DataType.counter, "b", Buffer.from("k")));
      expect(verdictOf(lab.execute(1, add(1), { isOrdered }))).toBe(verdict);
    },
  );
});

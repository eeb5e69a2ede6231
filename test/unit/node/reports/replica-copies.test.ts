import { describe, expect, it } from "vitest";
import { Context } from "../../../../src/causality/index.js";
import { decodeRowKey, encodeRowKey } from "../../../../src/codec/index.js";
import { DataType } from "../../../../src/crdt/index.js";
import { type KeyCopies, readCopies } from "../../../../src/node/reports/replica-copies.js";
import { newDoubt } from "../../../../src/replica/index.js";
import type { Environment, Operation } from "../../../../src/replication/index.js";
import { B, dot } from "../../crdt/row-builders.js";
import { Lab } from "../../replication/lab.js";

const SET = { type: DataType.set, bucket: "b", key: Buffer.from("s") };
const ALL = { consistency: { level: "ALL" } } as const;

function adding(...members: readonly string[]): Operation {
  const action = { kind: "add-members", members: members.map((member) => Buffer.from(member)) } as const;
  return { kind: "update", address: SET, changes: [{ path: [], action }] };
}

function copiesOf(lab: Lab): KeyCopies {
  const given: KeyCopies[] = [];
  readCopies(lab.node(1).environment, SET, 100, (copies) => given.push(copies));
  lab.runFor(200);
  const [only, ...more] = given;
  if (only === undefined || more.length > 0) throw new Error(`it called back ${given.length} times`);
  return only;
}

function membersIn({ copies }: KeyCopies): string[][] {
  return copies.map(({ rows }) => [...rows.keys()].map((rowKey) => String(decodeRowKey(rowKey).element[0])));
}

it("reads the members of a set from each replica, and repairs nothing", () => {
  const lab = new Lab({ eu: 3 });
  lab.execute(1, adding("a", "b"), ALL);
  lab.loses = (message, _from, to) => message.type === "delta" && to === 3;
  lab.execute(1, adding("c"));
  for (let look = 0; look < 2; look++) {
    const copies = copiesOf(lab);
    expect(copies.hasMore).toBe(false);
    expect(membersIn(copies)).toEqual([
      ["a", "b", "c"],
      ["a", "b", "c"],
      ["a", "b"],
    ]);
  }
});

it("reads the first members of a large set, as far as all replicas have told", () => {
  const lab = new Lab({ eu: 2 });
  const names = Array.from({ length: 150 }, (_, at) => String(at).padStart(3, "0"));
  lab.execute(1, adding(...names.slice(1)), ALL);
  lab.loses = (message) => message.type === "delta";
  lab.execute(1, adding("000"), { consistency: { level: "ONE" } });
  const copies = copiesOf(lab);
  expect(copies.hasMore).toBe(true);
  // The answer of node 1 ends one member earlier. Beyond it, nobody can say what node 1 lacks.
  expect(membersIn(copies)).toEqual([names.slice(0, 100), names.slice(1, 100)]);
});

describe("the copies of a key", () => {
  /** The list that is returned gets the state of each replica, for each answer. */
  function statesOf(environment: Environment): string[][] {
    const told: string[][] = [];
    readCopies(environment, SET, 100, ({ copies }) =>
      told.push(copies.map(({ nodeId, region, state }) => `${nodeId} in ${region}: ${state}`)),
    );
    return told;
  }

  it("come as soon as all replicas that are alive have answered, and say who refused and who is away", () => {
    const lab = new Lab({ eu: 2, us: 1 });
    lab.node(2).replica.setDoubt(newDoubt("empty"));
    lab.dead.add(3);
    const timersBefore = lab.node(1).host.armedTimers;
    const told = statesOf(lab.node(1).environment);
    lab.runFor(50);
    expect(told).toEqual([["eu-1 in eu: read", "eu-2 in eu: refused", "us-3 in us: silent"]]);
    expect(lab.node(1).host.armedTimers).toBe(timersBefore);
  });

  it("come at the timeout without a replica that is too slow, and its call is given up", () => {
    const lab = new Lab({ eu: 2 });
    lab.loses = (_message, from) => from === 2;
    const told = statesOf(lab.node(1).environment);
    lab.runFor(99);
    expect(told).toEqual([]);
    lab.runFor(2);
    expect(told).toEqual([["eu-1 in eu: read", "eu-2 in eu: silent"]]);
    expect(lab.node(1).environment.calls.inFlight).toBe(0);
  });

  it("come once, though the node's own disk answers after the timeout", () => {
    const lab = new Lab({ eu: 1 });
    lab.node(1).host.disk.slowFactor = 1e5;
    const told = statesOf(lab.node(1).environment);
    lab.runFor(600_000);
    expect(told).toEqual([["eu-1 in eu: silent"]]);
  });

  it("come at once if no replica can be asked", () => {
    const lab = new Lab({ eu: 2 });
    lab.dead.add(2);
    expect(statesOf({ ...lab.node(1).environment, replica: () => undefined })).toEqual([
      ["eu-1 in eu: silent", "eu-2 in eu: silent"],
    ]);
  });

  it("are those of its replicas, and of no other member", () => {
    const lab = new Lab({ eu: 3 }, 1, 2);
    const replicas = lab.view.replicaSet(0).toSorted();
    expect(copiesOf(lab).copies.map(({ nodeId }) => nodeId)).toEqual(
      replicas.map((number) => `eu-${number}`),
    );
  });

  it("leave out a row in which nothing is alive", () => {
    const lab = new Lab({ eu: 1 });
    lab.execute(1, adding("a"));
    const removed = encodeRowKey(SET.type, SET.bucket, SET.key, [Buffer.from("removed")]);
    lab.node(1).replica.join(removed, { live: [], context: Context.ofDots([dot(B, 3)]) });
    lab.runFor(50);
    expect(membersIn(copiesOf(lab))).toEqual([["a"]]);
  });
});

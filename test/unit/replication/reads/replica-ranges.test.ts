import { expect, it } from "vitest";
import { VersionVector } from "../../../../src/causality/index.js";
import { encodeRowKey, rowKeysBelow } from "../../../../src/codec/index.js";
import { DataType, ValueEncoding } from "../../../../src/crdt/index.js";
import { ReplicaRanges } from "../../../../src/replication/reads/replica-ranges.js";
import { Lab } from "../lab.js";
import { keyOf, listOf, membersOf, registerRow } from "../lab-steps.js";

it("refuses a range at once when as many wait as may", () => {
  const { environment, replica } = new Lab({ eu: 1 }).node(1);
  const ranges = new ReplicaRanges(environment.timers);
  const question = { range: rowKeysBelow(registerRow("k")), limit: 1, against: new VersionVector() };
  const { max = 0 } = ranges.fill;
  const answers: string[] = [];
  for (let asked = 0; asked < 2 * max && answers.length === 0; asked++)
    ranges.read(replica, question, ({ kind }) => answers.push(kind));
  expect([answers, ranges.fill.size]).toEqual([["refused"], max]);
});

it("reads rows before the many questions for next keys that came earlier", () => {
  const lab = new Lab({ eu: 1 });
  const { environment, replica } = lab.node(1);
  const ranges = new ReplicaRanges(environment.timers);
  const answered: number[] = [];
  for (const limit of [...Array<number>(100).fill(0), 1]) {
    const question = { range: rowKeysBelow(registerRow("k")), limit, against: new VersionVector() };
    ranges.read(replica, question, () => answered.push(limit));
  }
  lab.runFor(1_000);
  expect(answered).toHaveLength(101);
  expect(answered.indexOf(1)).toBeLessThan(10);
});

/** How many of some questions for a map that was read before are answered at once, in each of two turns. */
function answeredAtOnce(valueBytes: number, isThorough = false): number[] {
  const lab = Lab.withCache(1);
  const action = {
    kind: "assign",
    value: { data: Buffer.alloc(valueBytes), encoding: ValueEncoding.bytes },
  } as const;
  const address = keyOf(DataType.map);
  lab.execute(1, {
    kind: "update",
    address,
    changes: membersOf(10).map((step) => ({ path: [step], action })),
  });
  lab.execute(1, listOf(DataType.map));
  const { environment, replica } = lab.node(1);
  const ranges = new ReplicaRanges(environment.timers);
  const range = rowKeysBelow(encodeRowKey(address.type, address.bucket, address.key));
  const question = { range, limit: 100, against: new VersionVector(), isThorough };
  return [1, 2].map(() => {
    let answers = 0;
    for (let asked = 0; asked < 500; asked++) ranges.read(replica, question, () => answers++);
    const atOnce = answers;
    lab.runFor(1_000);
    expect(answers).toBe(500);
    return atOnce;
  });
}

it("reads small maps at once up to the bound of a turn, and the others later", () => {
  const [first = 0, second] = answeredAtOnce(1);
  expect(first).toBeGreaterThan(50);
  expect(first).toBeLessThan(500);
  expect(second).toBe(first);
});

it("reads fewer at once if their values are large", () => {
  expect(answeredAtOnce(10_000)[0]).toBeLessThan(20);
});

it("reads none at once with a thorough look", () => {
  expect(answeredAtOnce(1, true)).toEqual([0, 0]);
});

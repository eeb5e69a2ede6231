import { expect, it } from "vitest";
import { VersionVector } from "../../../../src/causality/index.js";
import { encodeRowKey, rowKeysBelow } from "../../../../src/codec/index.js";
import { DataType } from "../../../../src/crdt/index.js";
import { ReplicaRanges } from "../../../../src/replication/reads/replica-ranges.js";
import { Lab } from "../lab.js";
import { keyOf, listOf, membersOf, registerRow, updateOf } from "../lab-steps.js";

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

it("reads small sets at once up to the bound of a turn, and the others later", () => {
  const lab = Lab.withCache(1);
  lab.execute(1, updateOf(DataType.set, { kind: "add-members", members: membersOf(50) }));
  lab.execute(1, listOf(DataType.set));
  const { environment, replica } = lab.node(1);
  const ranges = new ReplicaRanges(environment.timers);
  const { bucket, key, type } = keyOf(DataType.set);
  const question = {
    range: rowKeysBelow(encodeRowKey(type, bucket, key)),
    limit: 100,
    against: new VersionVector(),
  };
  for (let turn = 0; turn < 2; turn++) {
    let answers = 0;
    for (let asked = 0; asked < 500; asked++) ranges.read(replica, question, () => answers++);
    expect(answers).toBeGreaterThan(10);
    expect(answers).toBeLessThan(250);
    lab.runFor(1_000);
    expect(answers).toBe(500);
  }
});

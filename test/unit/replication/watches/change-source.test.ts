/** Which questions for changes a node keeps, and when it lets go of them. */
import { expect, it, vi } from "vitest";
import { VersionVector } from "../../../../src/causality/index.js";
import { rowKeysBelow } from "../../../../src/codec/index.js";
import { Statements } from "../../../../src/replication/stability/statements.js";
import { ChangeSource } from "../../../../src/replication/watches/change-source.js";
import { putOf } from "../../../../src/simulator/index.js";
import { Lab } from "../lab.js";
import { registerRow, sentBy } from "../lab-steps.js";

const NOTHING = new VersionVector();
const QUESTION = {
  partition: 0,
  range: rowKeysBelow(registerRow("k")),
  since: NOTHING,
  seen: NOTHING,
  hasRows: true,
};
const NOT_HELD = { kind: "refused", reason: "not-held" };

function sourceAtOne() {
  const lab = new Lab({ eu: 3 });
  const [fetch, answer] = [vi.fn(), vi.fn()];
  const statements = new Statements();
  const source = new ChangeSource(lab.node(1).environment, statements, fetch, 2 ** 16);
  return { lab, fetch, answer, statements, source };
}

it("drops the questions of a peer that is lost, and answers the others when the range changes", () => {
  const { answer, lab, source } = sourceAtOne();
  for (const peer of [2, 3])
    source.serve(peer, { ...QUESTION, type: "changes-request", id: 7, waitMs: 5_000 });
  source.ask(QUESTION, 5_000, answer);
  expect(source.fill.size).toBe(2);
  source.peerDown(2);
  expect(source.fill.size).toBe(1);
  lab.execute(1, putOf("k", "v"));
  expect(sentBy(lab, 1, "changes-reply")).toMatchObject([{ to: 3, id: 7, body: { rows: [{}] } }]);
  expect([answer.mock.calls.length, source.fill.size]).toEqual([1, 0]);
});

it("refuses a question for a partition that the node does not hold", () => {
  const { answer, source } = sourceAtOne();
  source.ask({ ...QUESTION, partition: 5 }, 5_000, answer);
  expect(answer.mock.calls).toEqual([[NOT_HELD]]);
});

it("fetches what a watch has seen elsewhere, and says that it is behind long before the wait is over", () => {
  const { answer, fetch, lab, source } = sourceAtOne();
  source.ask({ ...QUESTION, seen: VersionVector.from([[lab.node(2).environment.actor, 1]]) }, 60_000, answer);
  expect([fetch.mock.calls, answer.mock.calls]).toEqual([[[0]], []]);
  lab.runFor(5_000);
  expect(answer.mock.calls).toMatchObject([[{ kind: "behind" }]]);
});

it("keeps a question for its whole wait once the replica has caught up", () => {
  const { answer, lab, source } = sourceAtOne();
  source.ask({ ...QUESTION, seen: VersionVector.from([[lab.node(2).environment.actor, 1]]) }, 60_000, answer);
  lab.execute(2, putOf("other", "v"));
  lab.runFor(59_000);
  expect(answer).not.toHaveBeenCalled();
  lab.runFor(1_000);
  expect(answer.mock.calls).toMatchObject([[{ kind: "changes", rows: [] }]]);
});

it("fetches nothing for a question that lacks nothing, and counts a question out once", () => {
  const { answer, fetch, lab, source } = sourceAtOne();
  const takeBack = source.ask(QUESTION, 5_000, vi.fn());
  takeBack();
  takeBack();
  source.ask(QUESTION, 5_000, answer);
  takeBack();
  lab.execute(1, putOf("k", "v"));
  expect([fetch.mock.calls.length, answer.mock.calls.length]).toEqual([0, 1]);
});

it.each([
  ["counts what a live peer has", { isAlive: true, isInDoubt: false }, 3],
  ["leaves out what a dead peer has", { isAlive: false, isInDoubt: false }, 0],
  ["leaves out what a peer in doubt has", { isAlive: true, isInDoubt: true }, 0],
])("a replica that is behind %s", (_name, { isAlive, isInDoubt }, counter) => {
  const { answer, lab, source, statements } = sourceAtOne();
  const { actor } = lab.node(3).environment;
  statements.set(2, 0, { clock: VersionVector.from([[actor, 3]]), isInDoubt, view: 1, orphans: undefined });
  if (!isAlive) lab.dead.add(2);
  const question = { ...QUESTION, since: VersionVector.from([[actor, 5]]) };
  for (const waitMs of [0, 5_000]) source.ask(question, waitMs, answer);
  lab.runFor(2_000);
  expect(answer.mock.calls.map(([{ clock }]) => clock.get(actor))).toEqual([counter, counter]);
});

it("answers many questions for one key over several turns", () => {
  const { lab, source } = sourceAtOne();
  let [answers, inFirstTurn] = [0, 0];
  const answer = (): void => {
    if (answers++ > 0) return;
    lab.node(1).environment.timers.endOfTurn(() => {
      inFirstTurn = answers;
    });
  };
  for (let at = 0; at < 1_000; at++) source.ask(QUESTION, 5_000, answer);
  lab.execute(1, putOf("k", "v"));
  lab.runFor(10);
  expect(answers).toBe(1_000);
  expect(inFirstTurn).toBeLessThan(200);
});

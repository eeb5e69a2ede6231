import { expect, it } from "vitest";
import { LateAnswers } from "../../../../src/replication/layouts/late-answers.js";
import { ScriptedNode } from "../scripted-node.js";

it("doubles the wait for ballots once for each stall, however many answers that delays, and only for a while", () => {
  const node = ScriptedNode.among({ eu: 3 });
  const late = new LateAnswers(node.environment.clock);
  const factorAfter = (givenUp: readonly number[], answered: readonly number[]): number => {
    late.giveUp(givenUp);
    for (const id of answered) late.noteAnswer(id);
    return late.factor;
  };
  expect([factorAfter([1], [2]), factorAfter([3, 4], [1, 3, 4]), factorAfter([5], [5])]).toEqual([1, 2, 4]);
  node.runFor(600_000);
  expect(late.factor).toBe(1);
});

import { expect, it } from "vitest";
import { WatchTurns } from "../../../../src/replication/watches/watch-turns.js";

/** Runs turn after turn, and returns what was noted in each. */
function turnsOf(begin: (turns: WatchTurns, note: (name: string) => void) => void): string[][] {
  const due: (() => void)[] = [];
  const noted: string[][] = [];
  begin(new WatchTurns({ endOfTurn: (task) => void due.push(task) }), (name) => noted.at(-1)?.push(name));
  while (due.length > 0) {
    noted.push([]);
    for (const task of due.splice(0)) task();
  }
  return noted;
}

it("leaves the tasks after one with many questions to the next turn, in their order", () => {
  const noted = turnsOf((turns, note) => {
    for (const [name, questions] of Object.entries({ a: 1, b: 1_000, c: 0, d: 1_000, e: 1 }))
      turns.later(() => {
        note(name);
        for (let at = 0; at < questions; at++) turns.noteQuestion();
      });
  });
  expect(noted).toEqual([["a", "b"], ["c", "d"], ["e"]]);
});

it("runs a task that another one adds in the next turn", () => {
  const noted = turnsOf((turns, note) => {
    turns.later(() => turns.later(() => note("added")));
    turns.later(() => note("first"));
  });
  expect(noted).toEqual([["first"], ["added"]]);
});

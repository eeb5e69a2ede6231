import { expect, it } from "vitest";
import { LineProblems } from "../../../../src/cli/data/line-problems.js";

it("keeps the first twenty lines, also one whose failure comes last", () => {
  const problems = new LineProblems();
  for (let line = 2; line <= 26; line++) problems.add(line, "is not JSON");
  problems.add(1, "is refused");
  const lines = problems.lines();
  expect([lines[0], ...lines.slice(-2)]).toEqual([
    "line 1: is refused",
    "line 20: is not JSON",
    "and 6 more",
  ]);
});

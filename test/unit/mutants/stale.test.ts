import { expect, it, onTestFinished } from "vitest";
import type { Mutant } from "../../mutants/mutant.js";
import { SourceCopy } from "../../mutants/source-copy.js";
import { staleCode } from "../../mutants/stale.js";

const FILE = "src/sum.ts";
const SOURCE = "export const sum = (a: number, b: number): number => a + b;\n";

function replacing(replace: string): Mutant {
  return {
    name: "planted",
    rule: "none",
    why: "for a test",
    edits: [{ file: FILE, find: "a + b", replace }],
  };
}

it("finds unknown names and missing arguments in mutants of the same line, and allows an unused name", async () => {
  const copy = await SourceCopy.make(["tsconfig.json"]);
  onTestFinished(() => copy.dispose());
  await copy.write(new Map([[FILE, SOURCE]]));
  const errors = await staleCode(["a", "a + c", "sum(a)"].map(replacing), copy, new AbortController().signal);
  expect(errors).toEqual([
    expect.stringContaining("Cannot find name 'c'"),
    expect.stringContaining("Expected 2 arguments"),
  ]);
  expect(copy.read(FILE)).toBe(SOURCE);
});

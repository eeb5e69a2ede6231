/** Which mistakes are drawn, and that a text which holds many of them makes one at a time. */
import { runInNewContext } from "node:vm";
import { transformSync } from "esbuild";
import { describe, expect, it } from "vitest";
import { inOrder, madeIn, sourceFiles } from "../../../mutants/random/draw.js";
import { mistakesIn } from "../../../mutants/random/mistakes.js";
import { withSwitches } from "../../../mutants/random/switched.js";
import { switches } from "../../../mutants/random/switches.js";

const TEXT = `
const heard: string[] = [];
function between(low: number, high: number): string { return low + ".." + high; }
function judge(value: number, isStrict: boolean): string {
  if (value < 3 && !isStrict) heard.push("small");
  else heard.push("large");
  return value === 3 ? between(value, 9) : between(value - 1, 7);
}
`;
const numbered = mistakesIn("a.ts", TEXT).map((mistake, number) => ({ ...mistake, number }));

const CALLS = "[judge(2, false), judge(3, false), judge(3, true), judge(4, true), ...heard].join()";

/** What the text answers for some values. */
function answers(text: string, mistake?: number, calls = CALLS): string {
  const { code } = transformSync(text, { loader: "ts" });
  switches.made = mistake;
  return String(runInNewContext(`${code}\n${calls}`, { switches }));
}

describe("the mistakes in a text", () => {
  it("are turned conditions, moved bounds, swapped arguments, and branches and calls that are missing", () => {
    const shown = numbered.map(({ kind, line, before, after }) => `${line} ${kind}: ${before} -> ${after}`);
    expect(shown).toContain("5 bound moved: value < 3 -> value <= 3");
    expect(shown).toContain("5 branch left out: value < 3 && !isStrict -> false");
    expect(shown).toContain('6 call left out: heard.push("large"); -> ;');
    expect(shown).toContain("7 condition turned: value === 3 -> !(value === 3)");
    expect(shown).toContain("7 arguments swapped: between(value, 9) -> between(9, value)");
    expect(shown).toContain("7 bound moved: value - 1 -> value");
  });

  it("keep the parentheses of a comparison", () => {
    const [moved] = mistakesIn("a.ts", "const is = a < (b ?? 0);");
    expect(moved?.after).toBe("a <= (b ?? 0)");
  });

  it("leave out what only logs and counts, and the texts of errors", () => {
    const told =
      'this.#log.warn({ a }, a < 1 ? "b" : "c"); counters.add("d", 1); throw new Error(a < 1 ? b : c);';
    expect(mistakesIn("a.ts", `function f(a) { ${told} }`)).toEqual([]);
  });

  it.each(numbered)("$kind: $before comes out the same by its switch as by hand", (mistake) => {
    const switched = withSwitches(TEXT, numbered);
    expect(answers(switched, mistake.number)).toBe(answers(madeIn(TEXT, mistake)));
    expect(answers(switched)).toBe(answers(TEXT));
  });

  it.each(numbered)("$kind: $before is met by every call that it changes", (mistake) => {
    for (const switched of [withSwitches(TEXT, numbered), withSwitches(TEXT, [mistake])])
      for (const call of ["judge(2, false)", "judge(3, false)", "judge(3, true)", "judge(4, true)"]) {
        const calls = `[${call}, ...heard].join()`;
        const isChanged =
          answers(madeIn(TEXT, mistake), undefined, calls) !== answers(TEXT, undefined, calls);
        switches.takeMet();
        answers(switched, undefined, calls);
        if (isChanged) expect(switches.takeMet()).toContain(mistake.number);
      }
  });

  it("are not met where a bound is not hit, and where a branch is not taken", () => {
    const mistakes = numbered.filter(({ after }) => after === "value <= 3" || after === "false");
    const met = (calls: string): string[] => {
      switches.takeMet();
      answers(withSwitches(TEXT, mistakes), undefined, calls);
      return switches.takeMet().map((number) => numbered[number]?.kind ?? "");
    };
    expect(met("judge(4, false)")).toEqual([]);
    expect(met("judge(3, false)")).toEqual(["bound moved"]);
    expect(met("judge(2, false)")).toEqual(["branch left out"]);
  });

  it("are drawn in an order that the seed decides", () => {
    const draw = (seed: number): string[] =>
      inOrder(["a.ts"], seed, () => TEXT).map(({ start, after }) => `${start} ${after}`);
    expect(draw(1)).toEqual(draw(1));
    expect(draw(1)).not.toEqual(draw(2));
    expect(draw(1).toSorted()).toEqual(draw(2).toSorted());
    expect(sourceFiles()).toContain("src/crdt/row.ts");
  });
});

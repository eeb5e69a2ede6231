import * as fc from "fast-check";
import { expect, it } from "vitest";
import { jsonText } from "../../../src/cli/json-text.js";

const DEPTH = 20_000;

it("writes what JSON.stringify does, also beside a list that is too deep for that", async () => {
  const text = `${"[".repeat(DEPTH)}${"]".repeat(DEPTH)}`;
  const deep: unknown = JSON.parse(text);
  await fc.assert(
    fc.property(fc.jsonValue(), (json) => {
      const usual = { absent: undefined, json, items: [undefined, {}] };
      expect(jsonText([usual, deep])).toBe(`[${JSON.stringify(usual)},${text}]`);
    }),
    { numRuns: 25 },
  );
});

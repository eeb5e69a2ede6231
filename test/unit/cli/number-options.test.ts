import { describe, expect, it } from "vitest";
import { anyWholeNumber, wholeNumberIn } from "../../../src/cli/number-options.js";

const NO_WHOLE_NUMBERS = ["", " 3", "-1", "+3", "1.5", "1e2", "0x10", "three", "9007199254740993"];

describe("anyWholeNumber", () => {
  it("takes digits", () => {
    expect(["0", "007", "999999999999999"].map(anyWholeNumber)).toEqual([0, 7, 999_999_999_999_999]);
  });

  it.each(NO_WHOLE_NUMBERS)("refuses %j", (text) => {
    expect(() => anyWholeNumber(text)).toThrow("Use a whole number.");
  });
});

describe("wholeNumberIn", () => {
  const parse = wholeNumberIn(2, 100, ", in days");

  it("takes both bounds", () => {
    expect(["2", "100"].map(parse)).toEqual([2, 100]);
  });

  it.each(["1", "101", ...NO_WHOLE_NUMBERS])("refuses %j, and names the range", (text) => {
    expect(() => parse(text)).toThrow("Use a whole number from 2 to 100, in days.");
  });
});

/** Checks the numbers of administrative calls. The wire would cut a fraction off and turn `NaN` into 0, which mostly has a meaning of its own. */
import { AtollError } from "../errors/atoll-error.js";
import { given } from "../options/given.js";

const UINT32_MAX = 2 ** 32 - 1;

/** The node checks the narrower bounds of its own. @throws AtollError INVALID_ARGUMENT */
export function wholeNumber(name: string, value: number, least = 0, most = UINT32_MAX): number {
  if (Number.isSafeInteger(value) && value >= least && value <= most) return value;
  const range =
    most < UINT32_MAX ? `from ${least} to ${most.toLocaleString("en-US")}` : `of ${least} or more`;
  throw AtollError.invalid(name, `${name} has to be a whole number ${range}, not ${given(value)}`);
}

/** Whole numbers on the command line. */
import { InvalidArgumentError } from "commander";

/** Every number of so many digits is exact. */
const DIGITS = /^\d{1,15}$/;

/** Parses a number whose range the command checks later, together with its other options. */
export function anyWholeNumber(text: string): number {
  if (DIGITS.test(text)) return Number(text);
  throw new InvalidArgumentError("Use a whole number.");
}

/**
 * Makes a parser whose refusal names the range, so that too large a number is not taken for something that is no number.
 *
 * @param remark ends the sentence of the refusal: the unit, or the reason for a bound
 */
export function wholeNumberIn(least: number, most: number, remark = ""): (text: string) => number {
  return (text) => {
    const number = DIGITS.test(text) ? Number(text) : Number.NaN;
    if (number >= least && number <= most) return number;
    throw new InvalidArgumentError(`Use a whole number from ${least} to ${most}${remark}.`);
  };
}

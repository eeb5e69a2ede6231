/** Draws from a list. */
import type { SeededRandom } from "../../../src/runtime/simulated/index.js";

/** An option that is listed twice is twice as likely. */
export function oneOf<T>(random: SeededRandom, options: readonly T[]): T {
  if (options.length === 0) throw new Error("there is nothing to choose from");
  return options[random.below(options.length)] as T;
}

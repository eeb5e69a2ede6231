/** Checks the types of the arguments of administrative calls, for callers without TypeScript. */
import { AtollError } from "../errors/atoll-error.js";
import { given } from "../options/given.js";

/** The wire would turn anything into text, such as "NaN" or "[object Object]". @throws AtollError INVALID_ARGUMENT */
export function checkText(name: string, value: string): void {
  if (typeof value !== "string")
    throw AtollError.invalid(name, `${name} has to be a string, not ${given(value)}`);
}

/** A number, a `Map` or a promise has no fields, so it would stand for all defaults. @throws AtollError INVALID_ARGUMENT */
export function checkFields(name: string, value: object, example: string): void {
  if (Object.prototype.toString.call(value) !== "[object Object]")
    throw AtollError.invalid(name, `${name} has to be a plain object like ${example}`);
}

/** A string is a list of its characters, and each would name a node. @throws AtollError INVALID_ARGUMENT */
export function nodeIdList(name: string, nodeIds: readonly string[]): string[] {
  if (typeof nodeIds === "object" && nodeIds !== null && Symbol.iterator in nodeIds) {
    const listed = [...nodeIds];
    if (listed.every((nodeId) => typeof nodeId === "string")) return listed;
  }
  throw AtollError.invalid(name, `${name} has to be a list of strings, also for a single node`);
}

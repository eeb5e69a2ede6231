/**
 * Checks a value before it is packed. The packer takes what it cannot give back: it reads a `Float32Array` as bytes, turns a
 * `Map` into an object and an instance into its fields, leaves a function out, renames `__proto__`, and replaces lone surrogates, so
 * that two field names may become one. What would come back as another value is refused instead. Walked without recursion, and no
 * deeper than what can be read.
 */
import { types } from "node:util";
import { MSGPACK_DEPTH_MAX } from "../../codec/index.js";
import { isWellFormed } from "./utf8.js";

interface Part {
  readonly value: unknown;
  readonly path: string;
  readonly depth: number;
}

/**
 * Returns what to pack for a value: itself, or a copy if parts of it are of another realm, as what Node.js makes is under test runners
 * such as Jest. The packer knows only the classes of its own realm.
 * @throws TypeError that says what of it could not be read back
 */
export function packable(value: unknown): unknown {
  const found = { isForeign: false };
  const fault = valueFault(value, found);
  if (fault !== undefined) throw new TypeError(fault);
  return found.isForeign ? ownCopy(value) : value;
}

/** What of this value could not be read back as it is; undefined when all of it can. */
function valueFault(whole: unknown, found: { isForeign: boolean }): string | undefined {
  const parts: Part[] = [{ value: whole, path: "it", depth: 0 }];
  for (let part = parts.pop(); part !== undefined; part = parts.pop()) {
    const { value, path, depth } = part;
    if (typeof value === "string" && !isWellFormed(value)) return `${path} ${LONE_SURROGATE}`;
    if (typeof value !== "object" || value === null) continue;
    if (value instanceof Date || value instanceof Uint8Array) continue;
    const isArray = Array.isArray(value);
    if (!isArray && !isPlain(value)) {
      found.isForeign = true;
      if (types.isDate(value) || types.isUint8Array(value)) continue;
      if (!isPlainElsewhere(value)) return `${path} is ${nameOf(value)}; ${KEEPS}`;
    }
    if (depth >= MSGPACK_DEPTH_MAX)
      return `it is nested deeper than ${MSGPACK_DEPTH_MAX}, or contains itself`;
    for (const [name, inner] of Object.entries(value)) {
      if (name === "__proto__")
        return `${path} has a field named __proto__, which no object can be read back with`;
      if (!isArray && !isWellFormed(name))
        return `${path} has a field whose name, ${JSON.stringify(name)}, ${LONE_SURROGATE}`;
      if (typeof inner === "string" && !isWellFormed(inner))
        return `${inside(path, name, isArray)} ${LONE_SURROGATE}`;
      if (typeof inner === "function" || typeof inner === "symbol")
        return `${inside(path, name, isArray)} is a ${typeof inner}; ${KEEPS}`;
      if (typeof inner !== "object" || inner === null) continue;
      parts.push({ value: inner, path: inside(path, name, isArray), depth: depth + 1 });
    }
  }
  return undefined;
}

function inside(path: string, name: string, isArray: boolean): string {
  return isArray ? `${path}[${name}]` : `${path}.${name}`;
}

const LONE_SURROGATE = "has a lone surrogate, which UTF-8 cannot carry";
const KEEPS =
  "it keeps null, booleans, numbers, bigints, strings, dates, Uint8Arrays, arrays and plain objects of them";

function isPlain(value: object): boolean {
  const prototype: unknown = Object.getPrototypeOf(value);
  return prototype === null || prototype === Object.prototype;
}

/** Whether its prototype is the `Object.prototype` of another realm. */
function isPlainElsewhere(value: object): boolean {
  const prototype: object = Object.getPrototypeOf(value);
  const { constructor: made } = prototype;
  return Object.getPrototypeOf(prototype) === null && made?.name === "Object" && made.prototype === prototype;
}

/** Copies a value into this realm. It must have no fault, which bounds its depth. */
function ownCopy(value: unknown): unknown {
  if (typeof value !== "object" || value === null) return value;
  if (types.isDate(value)) return new Date(value.getTime());
  if (types.isUint8Array(value)) return new Uint8Array(value);
  if (Array.isArray(value)) return Array.from(value, ownCopy);
  return Object.fromEntries(Object.entries(value).map(([name, inner]) => [name, ownCopy(inner)]));
}

function nameOf(value: object): string {
  const { constructor: made } = value;
  return typeof made === "function" && made.name !== "" ? `a ${made.name}` : "no plain object";
}

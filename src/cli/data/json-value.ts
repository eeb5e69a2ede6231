/**
 * Values as JSON and back, without loss: what JSON cannot say is an object with one marked key.
 *
 *   bytes                         {"$bytes": "<base64>"}
 *   integers beyond 2^53          {"$bigint": "<decimal>"}
 *   dates                         {"$date": "<ISO 8601>"}
 *   times that no date can hold   {"$date": "out of range"}, which is not read back
 *   NaN, the infinities, -0       {"$number": "NaN" | "Infinity" | "-Infinity" | "-0"}
 *   an object that looks so       {"$literal": {…}}
 *
 * What is undefined is shown as null, in a field as in a list. Scripts count on that since the first release.
 */
import { jsonText } from "../json-text.js";

type JsonValue = null | boolean | number | string | JsonValue[] | { [name: string]: JsonValue };

/** Deeper values cannot be read back by the SDK; a bound here keeps the recursion from using up the stack. */
const DEPTH_MAX = 128;

/** Another program may have stored a time beyond what a date can hold. The SDK reads it as an invalid date. */
const FAR_TIME = { $date: "out of range" };

const MARK = /^\$(?:bytes|bigint|date|number|literal)$/;
const UNSAYABLE_NUMBERS: ReadonlyMap<string, number> = new Map([
  ["NaN", Number.NaN],
  ["Infinity", Number.POSITIVE_INFINITY],
  ["-Infinity", Number.NEGATIVE_INFINITY],
  ["-0", -0],
]);

/** A value as the SDK reads it. Throws `TypeError` for what no stored value is. It does not recurse, because stored JSON has any depth. */
export function toJson(value: unknown): JsonValue {
  const open: object[] = [];
  const json = outerToJson(value, open);
  for (let copy = open.pop(); copy !== undefined; copy = open.pop())
    for (const [name, inner] of Array.isArray(copy) ? copy.entries() : Object.entries(copy))
      Reflect.set(copy, name, outerToJson(inner, open));
  return json;
}

/** @param open gets the copy of a list or an object, whose contents are still to be converted */
function outerToJson(value: unknown, open: object[]): JsonValue {
  switch (typeof value) {
    case "string":
    case "boolean":
      return value;
    case "number":
      return Number.isFinite(value) && !Object.is(value, -0)
        ? value
        : { $number: Object.is(value, -0) ? "-0" : String(value) };
    case "bigint":
      return { $bigint: value.toString() };
    case "undefined":
      return null;
    case "object":
      return value === null ? null : objectToJson(value, open);
    default:
      throw new TypeError(`a ${typeof value} is no value`);
  }
}

function objectToJson(value: object, open: object[]): JsonValue {
  if (value instanceof Uint8Array) return { $bytes: Buffer.from(value).toString("base64") };
  if (value instanceof Date) return Number.isNaN(value.getTime()) ? FAR_TIME : { $date: value.toISOString() };
  const copy = Array.isArray(value) ? [...value] : { ...value };
  open.push(copy);
  return Array.isArray(copy) || markOf(copy) === undefined ? copy : { $literal: copy };
}

/** The same as earlier releases have exported it, with null for a time that no date can hold. */
export function toFormerJson(value: unknown): unknown {
  return JSON.parse(jsonText(toJson(value)).replaceAll(jsonText(FAR_TIME), "null"));
}

/** Whether `fromJson` would refuse the value for its depth. */
export function isTooDeep(value: unknown, depth = 0): boolean {
  if (depth > DEPTH_MAX) return true;
  if (typeof value !== "object" || value === null) return false;
  return Object.values(value).some((inner) => isTooDeep(inner, depth + 1));
}

/** What parsed JSON stands for, as the SDK stores it. Throws `TypeError` that says what is wrong. */
export function fromJson(json: unknown, depth = 0): unknown {
  if (depth > DEPTH_MAX) throw new TypeError(`the value is nested more than ${DEPTH_MAX} deep`);
  if (typeof json !== "object" || json === null) return json;
  if (Array.isArray(json)) return json.map((item) => fromJson(item, depth + 1));
  const mark = markOf(json);
  if (mark === undefined) return fieldsFromJson(json, depth);
  const marked = Object.values(json)[0];
  if (mark === "$literal" && typeof marked === "object" && marked !== null) {
    return fieldsFromJson(marked, depth);
  }
  const value = typeof marked === "string" ? unmarked(mark, marked) : undefined;
  if (value === undefined) throw new TypeError(`${mark} does not hold ${WANTED[mark]}`);
  return value;
}

function fieldsFromJson(object: object, depth: number): object {
  return Object.fromEntries(
    Object.entries(object).map(([name, field]) => [name, fromJson(field, depth + 1)]),
  );
}

const WANTED: Readonly<Record<string, string>> = {
  $bytes: "base64",
  $bigint: "a decimal integer",
  $date: "an ISO 8601 date",
  $number: "NaN, Infinity, -Infinity or -0",
  $literal: "an object",
};

/** The one key of an object that would be read as something else than an object. */
function markOf(object: object): string | undefined {
  const [name, ...more] = Object.keys(object);
  return name !== undefined && more.length === 0 && MARK.test(name) ? name : undefined;
}

function unmarked(mark: string, text: string): unknown {
  switch (mark) {
    case "$bytes":
      return parseBase64(text);
    case "$bigint":
      // The default codec holds 4,096 bytes.
      return /^-?\d{1,9864}$/.test(text) ? BigInt(text) : undefined;
    case "$date":
      return parseDate(text);
    case "$number":
      return UNSAYABLE_NUMBERS.get(text);
    default:
      return undefined;
  }
}

/** `Date` alone would take "2024-02-30" for a day in March, and "order 12" for one in 2001. */
function parseDate(text: string): Date | undefined {
  const date = new Date(text);
  if (Number.isNaN(date.getTime()) || !/\d{4}/.test(text)) return undefined;
  const [day] = /^\d{4}-\d\d-\d\d/.exec(text) ?? [];
  return day === undefined || new Date(day).toJSON()?.startsWith(day) ? date : undefined;
}

/** Undefined for what is not base64 in full: Node's own decoder skips over what it does not know. */
export function parseBase64(text: string): Uint8Array | undefined {
  const bytes = Buffer.from(text, "base64");
  const exact = bytes.toString("base64");
  return text === exact || text === exact.replace(/=+$/, "") ? new Uint8Array(bytes) : undefined;
}

/** Bytes that are UTF-8 as the text that they are. */
export function textOrBytes(bytes: Uint8Array): string | Uint8Array {
  try {
    return new TextDecoder("utf-8", { fatal: true, ignoreBOM: true }).decode(bytes);
  } catch {
    return bytes;
  }
}

/** A value for people: text as it is, everything else as JSON. */
export function showValue(value: unknown): string {
  return typeof value === "string" ? value : jsonText(toJson(value));
}

/** The same where each has a line: what would end the line or its column, or speak to the terminal, is shown as an escape. */
export function showInLine(value: unknown): string {
  return showValue(value).replace(/\p{Cc}/gu, (control) => SHORT_ESCAPES.get(control) ?? longEscape(control));
}

const SHORT_ESCAPES: ReadonlyMap<string, string> = new Map([
  ["\n", "\\n"],
  ["\r", "\\r"],
  ["\t", "\\t"],
]);

function longEscape(control: string): string {
  return `\\u${control.charCodeAt(0).toString(16).padStart(4, "0")}`;
}

/**
 * One key and its value as a JSON line, for `import` and `export`. The line of a `ForeignValue` also names its `encoding`, and has its
 * bytes in `data` unless they are the plain JSON text of a value that `fromJson` takes.
 */
import { isDeepStrictEqual } from "node:util";
import { autoCodec, type EncodedValue } from "../../client/index.js";
import { jsonText } from "../json-text.js";
import { ForeignValue } from "./exact-codec.js";
import { parseExactJson } from "./exact-json.js";
import { fromJson, isTooDeep, parseBase64, toFormerJson, toJson } from "./json-value.js";

export interface JsonRow {
  readonly key: string;
  /** For `exactCodec`. */
  readonly value: unknown;
}

const FIELDS = new Set(["key", "value", "encoding", "data"]);

/** Throws `TypeError` that says what is wrong with the line. */
export function parseRow(line: string): JsonRow {
  const row = parseJson(line);
  if (typeof row !== "object" || row === null || Array.isArray(row)) {
    throw new TypeError('is no object like {"key": "k", "value": 1}');
  }
  refuseOtherSpelling(row);
  if (!("key" in row) || typeof row.key !== "string") throw new TypeError('has no "key" that is a string');
  if (row.key === "") throw new TypeError('has an empty "key"');
  if (!("value" in row)) throw new TypeError('has no "value"');
  const stray = Object.keys(row).find((name) => !FIELDS.has(name));
  if (stray !== undefined) throw new TypeError(`has ${JSON.stringify(stray)} beside "key" and "value"`);
  return { key: row.key, value: valueToStore(row.value, row) };
}

/** A script may have changed the value of an exported line, so `data` counts only if it fits. */
function valueToStore(json: unknown, row: object): unknown {
  if (!("encoding" in row)) {
    if ("data" in row) throw new TypeError('has "data" without an "encoding"');
    return fromJson(json);
  }
  const { encoding } = row;
  if (encoding !== "json" && encoding !== "msgpack")
    throw new TypeError('has an "encoding" that is neither "json" nor "msgpack"');
  if ("data" in row) {
    const data = typeof row.data === "string" ? parseBase64(row.data) : undefined;
    if (data === undefined) throw new TypeError('has "data" that is not base64');
    const stored = decoded({ data, encoding });
    if (isShownAs(stored, json)) return new ForeignValue(stored, { data, encoding });
  }
  const value = fromJson(json);
  if (encoding === "msgpack") return value;
  const data = jsonTextOf(value);
  if (data === undefined) throw new TypeError('has the "encoding" json, and a value that JSON cannot hold');
  return new ForeignValue(value, { data, encoding });
}

/** The texts are compared first, because an unchanged line may have what `fromJson` refuses. */
function isShownAs(value: unknown, json: unknown): boolean {
  if (jsonText(toJson(value)) === jsonText(json)) return true;
  return isDeepStrictEqual(toFormerJson(value), toJson(fromJson(json)));
}

function decoded(stored: EncodedValue): unknown {
  try {
    return autoCodec().decode(stored);
  } catch {
    throw new TypeError(`has "data" that is no ${stored.encoding}`);
  }
}

/** Undefined if the text would be read as another value, as for bytes, dates and bigints. */
function jsonTextOf(value: unknown): Buffer | undefined {
  const text = JSON.stringify(value, (_, each: unknown) => (typeof each === "bigint" ? null : each));
  return isDeepStrictEqual(JSON.parse(text), value) ? Buffer.from(text) : undefined;
}

/** Spreadsheets and scripts write "Key" or "key ": such a row lacks what it seems to have. */
function refuseOtherSpelling(row: object): void {
  for (const name of Object.keys(row)) {
    const meant = name.trim().toLowerCase();
    if (name !== meant && (meant === "key" || meant === "value"))
      throw new TypeError(`has ${JSON.stringify(name)}, which has to be "${meant}"`);
  }
}

export function formatRow({ key, value }: JsonRow): string {
  const fields = value instanceof ForeignValue ? foreignFields(value) : { value: toJson(value) };
  return `${jsonText({ key, ...fields })}\n`;
}

function foreignFields({ stored: { data, encoding }, value }: ForeignValue): object {
  const isPlain = encoding === "json" && !isTooDeep(value) && jsonTextOf(value)?.equals(data) === true;
  return {
    value: toJson(value),
    encoding,
    ...(isPlain ? {} : { data: Buffer.from(data).toString("base64") }),
  };
}

/** Of a JSON document over several lines, as most programs save it. */
const WHOLE_LINE =
  'a row has a line of its own, as in {"key": "k", "value": 1}, without a list around the rows';

function parseJson(line: string): unknown {
  try {
    // A mark or a no-break space around the row is no blank for JSON, and nobody sees it.
    return parseExactJson(line.trim());
  } catch (error) {
    if (/^\s*[[{]\s*$/.test(line)) throw new TypeError(`is not JSON: ${WHOLE_LINE}`);
    throw error instanceof SyntaxError ? new TypeError(`is not JSON: ${error.message}`) : error;
  }
}

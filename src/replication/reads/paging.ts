/** Pages of sets and maps, as clients read them: which rows a page covers, and what its rows show. */
import type { VersionVector } from "../../causality/index.js";
import {
  afterRowKey,
  CodecError,
  type ContextMark,
  decodeRowKey,
  encodeRowKey,
  encodeToken,
  leafOf,
  mapSubtree,
  type RowKey,
  type RowKeyRange,
  readTypeOfRow,
  rowKeysBelow,
  rowKeyType,
} from "../../codec/index.js";
import { DataType, isShown, type Reading, type RowState, readingOf, readToken } from "../../crdt/index.js";
import { badRequest } from "../operations/failures.js";
import type { Failure, KeyAddress, Operation, Outcome, PageRow } from "../operations/operation.js";
import type { RangeResult } from "./range-read.js";

/** The type by which one row of a key is read. A failure if the element does not fit the key's type. */
export function readTypeOf({ type }: KeyAddress, element: readonly Buffer[]): DataType | Failure {
  if (type === DataType.set)
    return element.length === 1
      ? type
      : badRequest("element", "must be one member of the set; list the set to read all of them");
  if (type !== DataType.map)
    return element.length === 0 ? type : badRequest("element", "is for sets and maps only");
  try {
    return leafOf(element).type;
  } catch (error) {
    if (!(error instanceof CodecError)) throw error;
    return badRequest("element", "must be the path of a leaf in the map, and the type of the leaf");
  }
}

/** The rows of a list that are still to be read. */
export function elementRange({
  address,
  path,
  after,
}: Extract<Operation, { kind: "list" }>): RowKeyRange | Failure {
  const { type, bucket, key } = address;
  if (type !== DataType.set && type !== DataType.map)
    return badRequest("address.type", "has no elements; read its value");
  if (type === DataType.set && path.length > 0) return badRequest("path", "is for maps only");
  const range = rowKeysBelow(encodeRowKey(type, bucket, key, mapSubtree(path)));
  if (after === undefined) return range;
  // A truncated token may still be a valid row key, but not one of an element.
  const isElement = typeof readTypeOf(address, decodeRowKey(after).element) !== "object";
  return isElement && range.from <= after && after < range.to
    ? afterRowKey(range, after)
    : badRequest("page_token", "is not one of this list");
}

/** Makes a page of those rows that show something at this time. */
export function pageOf(
  { rows, seen, upTo }: RangeResult,
  { nowMs, isKeysOnly, session }: { nowMs: number; isKeysOnly: boolean; session: VersionVector | undefined },
  mark: ContextMark,
): Outcome {
  const shown: PageRow[] = [];
  for (const { rowKey, state } of rows) {
    const reading = readingOf(readTypeOfRow(rowKey), state.live, nowMs);
    if (!isShown(reading)) continue;
    if (isKeysOnly) shown.push({ rowKey, reading: NO_VALUES, context: NO_CONTEXT });
    else shown.push({ rowKey, reading, context: contextOf(rowKey, reading, state, nowMs, mark) });
  }
  return { kind: "page", rows: shown, upTo, ...(session === undefined ? {} : { seen }) };
}

const NO_VALUES: Reading = { kind: "values", values: [] };
const NO_CONTEXT = Buffer.alloc(0);

/** The context for a put that replaces this value. Registers in a map have none, because updates change them. */
export function contextOf(
  rowKey: RowKey,
  reading: Reading,
  state: RowState,
  nowMs: number,
  mark: ContextMark,
): Buffer {
  if (reading.kind !== "values" || rowKeyType(rowKey) === DataType.map) return NO_CONTEXT;
  return encodeToken(rowKey, readToken(state, nowMs), mark);
}

/** Turns the changes of one update into edits of rows. Each row is edited once, by the last change that names it. */
import {
  encodeRowKey,
  type LeafType,
  mapElement,
  mapSubtree,
  type RowKey,
  type RowKeyRange,
  rowKeysBelow,
} from "../../codec/index.js";
import { DataType, laterExpiryMs, type RowEdit } from "../../crdt/index.js";
import { badRequest } from "../operations/failures.js";
import type {
  Action,
  Change,
  Failure,
  KeyAddress,
  KeyWrite,
  Ttl,
  WriteOperation,
} from "../operations/operation.js";
import { NAMED_BYTES_MAX } from "../operations/write-size.js";
import { ofItem, writesOf } from "./atomic-batch.js";

/** The most rows that an update may name. */
const ROWS_MAX = 1_000;
/** Rows that an update clears do not count, and only a read tells which these are. No update that is allowed names this many. */
const ROWS_BESIDE_CLEAR_MAX = 10_000;
const ROW_OVERHEAD_BYTES = 64;

type RowAction = Exclude<Action, { kind: "clear" }>;

const CLEAR: readonly Change[] = [{ path: [], action: { kind: "clear" } }];

/**
 * Expresses a write as a list of changes. This includes the delete of a set, map, counter or flag. Undefined if it
 * writes a register or a multi.
 */
export function changesOf(write: KeyWrite): readonly Change[] | undefined {
  if (write.kind === "update") return write.changes;
  const { type } = write.address;
  const isValue = type === DataType.register || type === DataType.multi;
  return write.kind === "delete" && !isValue ? CLEAR : undefined;
}

/**
 * The ranges whose rows the changes clear. Only a scan can find these rows. Counters and flags have none. A range inside another one is left
 * out, because its rows would be there twice.
 */
export function clearedRanges(address: KeyAddress, changes: readonly Change[]): RowKeyRange[] {
  if (!hasElements(address)) return [];
  const all = changes
    .filter(({ action }) => action.kind === "clear")
    .map(({ path }) => rowKeysBelow(subtreeOf(address, path)))
    .sort((a, b) => (a.from === b.from ? 0 : a.from < b.from ? -1 : 1));
  const outermost: RowKeyRange[] = [];
  // Two of them have nothing in common, or one has all of the other.
  for (const range of all) if (range.from >= (outermost.at(-1)?.to ?? "")) outermost.push(range);
  return outermost;
}

function hasElements({ type }: KeyAddress): boolean {
  return type === DataType.set || type === DataType.map;
}

/**
 * Refuses a write that names too many rows before any of them is read. Each row key repeats key and path, so a request of a few
 * megabytes can name gigabytes of them. They are therefore made one at a time, and only until a bound is passed.
 */
export function tooManyRows(operation: WriteOperation): Failure | undefined {
  if (operation.kind !== "update" && operation.kind !== "batch") return undefined;
  const writes = writesOf(operation);
  const named = writes.reduce(
    (sum, write) => sum + (write.kind === "update" ? countNamed(write.changes) : 0),
    0,
  );
  if (named <= ROWS_MAX) return undefined;
  let bytes = 0;
  for (const [index, write] of writes.entries()) {
    if (write.kind !== "update") continue;
    const { address, changes } = write;
    const most = changes.some(({ action }) => action.kind === "clear") ? ROWS_BESIDE_CLEAR_MAX : ROWS_MAX;
    const rowKeys = new Set<RowKey>();
    for (const rowKey of namedRows(address, changes)) {
      if (rowKeys.add(rowKey).size > most) {
        const refusal = tooMany(countNamed(changes));
        return operation.kind === "batch" ? ofItem(refusal, index) : refusal;
      }
      bytes += rowKey.length + ROW_OVERHEAD_BYTES;
      if (bytes > NAMED_BYTES_MAX)
        return badRequest(
          "operations",
          `name ${named} rows, which take more than ${NAMED_BYTES_MAX} bytes; send them in parts`,
        );
    }
  }
  return undefined;
}

/** A row that is named twice counts twice. */
function countNamed(changes: readonly Change[]): number {
  return changes.reduce((sum, { action }) => sum + ("members" in action ? action.members.length : 1), 0);
}

export function* namedRows(address: KeyAddress, changes: readonly Change[]): Generator<RowKey> {
  for (const { action, path } of changes)
    if (action.kind !== "clear")
      for (const member of membersOf(action)) yield rowOf(address, path, action, member);
}

function tooMany(rows: number): Failure {
  return badRequest("operations", `change ${rows} rows, more than ${ROWS_MAX}; send them in parts`);
}

/**
 * @param changes have passed `changesProblem`
 * @param cleared all existing row keys inside `clearedRanges`
 * @param expiresAtMs turns a time to live into the time at which the value expires
 */
export function editsOf(
  address: KeyAddress,
  changes: readonly Change[],
  cleared: readonly RowKey[],
  expiresAtMs: (ttlMs: Ttl) => number,
): ReadonlyMap<RowKey, RowEdit> | Failure {
  const edits = new Map<RowKey, RowEdit>();
  for (const { path, action, ttlMs } of changes) {
    if (action.kind === "clear") clear(edits, address, path, cleared);
    else
      for (const rowKey of rowsOf(address, path, action))
        edits.set(rowKey, editOf(action, expiresAtMs(ttlMs), edits.get(rowKey)));
  }
  return edits.size > ROWS_MAX + cleared.length ? tooMany(edits.size) : edits;
}

function editOf(action: RowAction, expiresAtMs: number, before: RowEdit | undefined): RowEdit {
  switch (action.kind) {
    case "increment": {
      const isCounted = before?.kind === "increment";
      return {
        kind: "increment",
        amount: exactSum(action.amount, isCounted ? before.amount : 0),
        isReset: before?.kind === "remove" || (isCounted && before.isReset),
        expiresAtMs: isCounted ? laterExpiryMs(before.expiresAtMs, expiresAtMs) : expiresAtMs,
      };
    }
    case "set-flag":
      return action.isEnabled ? { kind: "enable", expiresAtMs } : { kind: "remove" };
    case "add-members":
      return { kind: "enable", expiresAtMs };
    case "remove-members":
      return { kind: "remove" };
    case "assign":
      return { kind: "assign", data: action.value.data, encoding: action.value.encoding, expiresAtMs };
  }
}

/** Adds two amounts. The sum is NaN, which no counter accepts, if it is not exact. */
function exactSum(a: number, b: number): number {
  return Number.isSafeInteger(a + b) ? a + b : Number.NaN;
}

function clear(
  edits: Map<RowKey, RowEdit>,
  address: KeyAddress,
  path: readonly Buffer[],
  cleared: readonly RowKey[],
): void {
  const { from, to } = rowKeysBelow(subtreeOf(address, path));
  const isInside = (rowKey: RowKey): boolean => from <= rowKey && rowKey < to;
  // A counter or a flag is one row. Sets and maps have only the rows of their elements.
  const own = hasElements(address) ? [] : [from];
  for (const rowKey of [...own, ...cleared, ...edits.keys()])
    if (isInside(rowKey)) edits.set(rowKey, { kind: "remove" });
}

function subtreeOf({ type, bucket, key }: KeyAddress, path: readonly Buffer[]): RowKey {
  return encodeRowKey(type, bucket, key, mapSubtree(path));
}

const LEAF_TYPES: Readonly<Record<Exclude<Action["kind"], "clear">, LeafType>> = {
  increment: DataType.counter,
  "set-flag": DataType.flag,
  "add-members": DataType.set,
  "remove-members": DataType.set,
  assign: DataType.register,
};

/**
 * Refuses a change that does not fit the type of its key. This has to come before any row of the write is read: such a change names a
 * row that cannot exist, and a peer that is asked for it closes the link.
 */
export function changesProblem(write: KeyWrite): Failure | undefined {
  if (write.kind !== "update") return undefined;
  for (const [index, { path, action }] of write.changes.entries()) {
    const problem = problemOf(write.address.type, path, action);
    if (problem !== undefined) return badRequest(`operations[${index}]`, problem);
  }
  return undefined;
}

/** The reason why a key of this type cannot take the change. Undefined if it can. */
function problemOf(type: DataType, path: readonly Buffer[], action: Action): string | undefined {
  if (type === DataType.register || type === DataType.multi)
    return "a register or a multi is written with Put and Delete";
  if (type !== DataType.map && path.length > 0) return "only a map has paths";
  if (action.kind === "clear") return undefined;
  if (type === DataType.map) return path.length > 0 ? undefined : "inside a map, a change needs a path";
  if (LEAF_TYPES[action.kind] !== type) return "is of another data type than the key";
  return undefined;
}

/** The rows that one change names. */
export function rowsOf(address: KeyAddress, path: readonly Buffer[], action: RowAction): RowKey[] {
  return membersOf(action).map((member) => rowOf(address, path, action, member));
}

/** Every action but that on members names one row. */
function membersOf(action: RowAction): readonly (Buffer | undefined)[] {
  return "members" in action ? action.members : [undefined];
}

function rowOf(
  { type, bucket, key }: KeyAddress,
  path: readonly Buffer[],
  action: RowAction,
  member: Buffer | undefined,
): RowKey {
  if (type === DataType.map)
    return encodeRowKey(type, bucket, key, mapElement({ path, type: LEAF_TYPES[action.kind], member }));
  return encodeRowKey(type, bucket, key, member === undefined ? [] : [member]);
}

/** Translates calls to the operations of a node, and its answers to lines. */
import { decodeRowKey, leafOf, type RowKeyRange, rowKeysOfBucket } from "../../../src/codec/index.js";
import { DataType, type Reading, ValueEncoding } from "../../../src/crdt/index.js";
import type {
  Action,
  KeyAddress,
  KeyWrite as KeyOperation,
  Operation,
  PageRow,
} from "../../../src/replication/index.js";
import { type Edit, type Element, type Key, type KeyWrite, type Line, textOf, type Write } from "./calls.js";

const BUCKET = "b";

const LEAF_TYPES = {
  [DataType.register]: "register",
  [DataType.counter]: "counter",
  [DataType.flag]: "flag",
  [DataType.set]: "set",
} as const;

export function addressOf({ name, type }: Key): KeyAddress {
  return { type: DataType[type], bucket: BUCKET, key: Buffer.from(name) };
}

export function allKeysOf(type: Key["type"], isReverse: boolean): RowKeyRange {
  const noBytes = Buffer.alloc(0);
  return rowKeysOfBucket(
    DataType[type],
    BUCKET,
    { prefix: noBytes, start: noBytes, end: undefined },
    isReverse,
  );
}

/** Finds the context that the call with this number has returned. */
type Contexts = (number: number | undefined) => Buffer;

export function operationOf(write: Write, contexts: Contexts): Operation {
  if (write.kind !== "batch") return keyOperationOf(write, contexts);
  return { kind: "batch", writes: write.writes.map((item) => keyOperationOf(item, contexts)) };
}

function keyOperationOf(write: KeyWrite, contexts: Contexts): KeyOperation {
  const address = addressOf(write.key);
  switch (write.kind) {
    case "put": {
      const { condition, ttlMs, value } = write;
      const context = contexts(write.contextOf);
      return { kind: "put", address, value: storedValueOf(value), context, condition, ttlMs };
    }
    case "delete":
      return { kind: "delete", address, context: contexts(write.contextOf) };
    case "update": {
      const changeOf = (edit: Edit) => ({
        path: bytesOf(edit.path),
        action: actionOf(edit),
        ttlMs: edit.ttlMs,
      });
      return { kind: "update", address, changes: write.edits.map(changeOf) };
    }
  }
}

function actionOf(edit: Edit): Action {
  switch (edit.kind) {
    case "put":
      return { kind: "assign", value: storedValueOf(edit.value) };
    case "counter_add":
      return { kind: "increment", amount: edit.amount };
    case "flag_set":
      return { kind: "set-flag", isEnabled: edit.isEnabled };
    case "set_add":
      return { kind: "add-members", members: bytesOf(edit.members) };
    case "set_remove":
      return { kind: "remove-members", members: bytesOf(edit.members) };
    case "clear":
      return { kind: "clear" };
  }
}

function storedValueOf(text: string) {
  return { data: Buffer.from(text), encoding: ValueEncoding.text };
}

function bytesOf(texts: readonly string[]): Buffer[] {
  return texts.map((text) => Buffer.from(text));
}

export function keyNameOf({ rowKey }: PageRow): string {
  return decodeRowKey(rowKey).key.toString();
}

/** The lines of one row of a page, whose key has this type. */
export function linesOfRow(type: Key["type"], row: PageRow): Line<number>[] {
  const { element } = decodeRowKey(row.rowKey);
  if (type !== "map")
    return linesOf(keyNameOf(row), { path: [], type, value: `${element[0] ?? ""}` }, row.reading);
  const leaf = leafOf(element);
  const place = { path: leaf.path.map(String), type: LEAF_TYPES[leaf.type], value: `${leaf.member ?? ""}` };
  return linesOf(keyNameOf(row), place, row.reading);
}

/** @param place its value is the member of a set, and empty for other types */
export function linesOf(keyName: string, place: Element, reading: Reading): Line<number>[] {
  const lineOf = (value: string, expiresAtMs: number): Line<number> => ({
    text: textOf(keyName, { ...place, value }),
    end: expiresAtMs === 0 ? Number.POSITIVE_INFINITY : expiresAtMs,
  });
  switch (reading.kind) {
    case "values":
      return reading.values.map(({ data, expiresAtMs }) => lineOf(data.toString(), expiresAtMs));
    case "counter":
      return reading.isFound || reading.value !== 0n ? [lineOf(`${reading.value}`, reading.expiresAtMs)] : [];
    case "flag":
      return reading.isEnabled ? [lineOf(place.value, reading.expiresAtMs)] : [];
  }
}

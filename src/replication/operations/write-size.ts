import type { Change, Operation } from "./operation.js";

/** How many bytes a write brings with it: keys, paths, members and values. 0 for a read. */
export function bytesOfWrite(operation: Operation): number {
  switch (operation.kind) {
    case "put":
      return operation.address.key.length + operation.value.data.length;
    case "delete":
      return operation.address.key.length;
    case "update":
      return operation.changes.reduce(
        (sum, change) => sum + bytesOfChange(change),
        operation.address.key.length,
      );
    case "batch":
      return operation.writes.reduce((sum, write) => sum + bytesOfWrite(write), 0);
    case "get":
    case "list":
    case "range":
      return 0;
  }
}

/** A row key is in memory in the edit, the delta, the log and the batch. */
const ROW_KEY_COPIES = 4;
/**
 * The most bytes in the row keys of a write that names very many rows, those that it repeats included. A larger one is refused before its
 * row keys are made, and must not keep other writes out until then.
 */
export const NAMED_BYTES_MAX = 16 * 2 ** 20;

/** Roughly what a write holds in memory while it is in flight. Each row that an update names repeats its key and its path. */
export function heldBytesOfWrite(operation: Operation): number {
  if (operation.kind === "batch")
    return operation.writes.reduce((sum, write) => sum + heldBytesOfWrite(write), 0);
  let rowKeyBytes = 0;
  if (operation.kind === "update")
    for (const { action, path } of operation.changes) {
      const rows = "members" in action ? action.members.length : 1;
      rowKeyBytes += rows * (operation.address.key.length + lengthOf(path));
    }
  return bytesOfWrite(operation) + ROW_KEY_COPIES * Math.min(rowKeyBytes, NAMED_BYTES_MAX);
}

function bytesOfChange({ action, path }: Change): number {
  const bytes = lengthOf(path);
  switch (action.kind) {
    case "add-members":
    case "remove-members":
      return bytes + lengthOf(action.members);
    case "assign":
      return bytes + action.value.data.length;
    case "increment":
    case "set-flag":
    case "clear":
      return bytes;
  }
}

function lengthOf(parts: readonly Buffer[]): number {
  return parts.reduce((sum, part) => sum + part.length, 0);
}

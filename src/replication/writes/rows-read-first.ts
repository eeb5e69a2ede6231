/**
 * Finds the rows that a write depends on, besides what its client names. The coordinator first reads these rows at the
 * write's level, and compiles the write from what the read returned (rule 23). It may not have heard of a write that
 * other replicas acknowledged. Without the read, an addition would survive its removal, a delete would remove a value
 * that is newer than its context, a condition would be met that is not, and an add would bring back a total that was cleared or has expired.
 */
import { encodeRowKey, type RowKey } from "../../codec/index.js";
import { DataType, isExpired } from "../../crdt/index.js";
import type { PartitionReplica } from "../../replica/index.js";
import type { Environment } from "../environment.js";
import type { KeyWrite, WriteOperation } from "../operations/operation.js";
import type { PulledRows } from "../reads/level-pull.js";
import { writesOf } from "./atomic-batch.js";
import { changesOf, clearedRanges, rowsOf } from "./update-edits.js";

export function rowsReadFirst(operation: WriteOperation, also: readonly RowKey[] = []): PulledRows {
  const writes = writesOf(operation);
  return {
    rowKeys: new Set([...writes.flatMap(rowKeysReadFirst), ...also]),
    ranges: writes.flatMap((write) => clearedRanges(write.address, changesOf(write) ?? [])),
  };
}

/**
 * The counters of an operation that have expired as far as this replica knows. An add would begin them at zero and remove the earlier
 * adds. Other replicas may have an add that has prolonged them.
 */
export function expiredCounters(
  operation: WriteOperation,
  { rows }: PartitionReplica,
  nowMs: number,
): RowKey[] {
  if (rows.expirations.soonestMs > nowMs) return [];
  return countersOf(operation).filter((rowKey) => isExpired(rows.readPending(rowKey).live, nowMs));
}

/**
 * The counters that an operation adds to. An add writes the total of its node again, although other replicas may have cleared it. It also
 * prolongs the totals of other nodes, although these may have expired.
 */
export function countersOf(operation: WriteOperation): RowKey[] {
  return writesOf(operation).flatMap((write) =>
    (changesOf(write) ?? []).flatMap(({ action, path }) =>
      action.kind === "increment" ? rowsOf(write.address, path, action) : [],
    ),
  );
}

/**
 * The flags and members that an operation gives an end. Other replicas may have an earlier add with a later end, which stays unless
 * this one replaces it.
 */
export function endingElements(operation: WriteOperation, buckets: Environment["buckets"]): RowKey[] {
  return writesOf(operation).flatMap((write) =>
    (changesOf(write) ?? []).flatMap(({ action, path, ttlMs }) => {
      const isAdd = action.kind === "add-members" || (action.kind === "set-flag" && action.isEnabled);
      const hasEnd = typeof (ttlMs ?? buckets.of(write.address.bucket).ttlMs) === "number";
      return isAdd && hasEnd ? rowsOf(write.address, path, action) : [];
    }),
  );
}

/** Whether the operation has a put that is done only if its key is as the client expects. */
export function isConditional(operation: WriteOperation): boolean {
  return writesOf(operation).some(hasCondition);
}

function hasCondition(write: KeyWrite): boolean {
  return write.kind === "put" && write.condition !== undefined;
}

function rowKeysReadFirst(write: KeyWrite): RowKey[] {
  const { address } = write;
  const { type, bucket, key } = address;
  const changes = changesOf(write);
  if (changes === undefined)
    return hasCondition(write) || isDeleteOfUnseen(write) ? [encodeRowKey(type, bucket, key)] : [];
  return changes.flatMap(({ action, path }) => {
    if (action.kind === "clear")
      return type === DataType.counter || type === DataType.flag ? [encodeRowKey(type, bucket, key)] : [];
    const isRemoval = action.kind === "remove-members" || (action.kind === "set-flag" && !action.isEnabled);
    return isRemoval ? rowsOf(address, path, action) : [];
  });
}

/**
 * Whether a delete may remove values that its client has not seen. Without a context, it removes all that its level
 * holds. The tombstone of a register wins over all values with a lower stamp, so a newer value has to be known before.
 */
function isDeleteOfUnseen(write: KeyWrite): boolean {
  return write.kind === "delete" && (write.context.length === 0 || write.address.type === DataType.register);
}

/** Finds the rows that have changed since a position, from the log in a partition's snapshot. */
import type { VersionVector } from "../causality/index.js";
import { isReceipt, type RowKey } from "../codec/index.js";
import { knob } from "../runtime/index.js";
import type { PartitionSnapshot } from "./partition-snapshot.js";

/** The approximate limit for the memory of the row keys. */
const NAMES_BYTES_MAX = 8 * 1024 * 1024;
/** The memory of a row key besides its characters. */
const NAME_OVERHEAD_BYTES = 64;

/**
 * Calls back with each changed row once, in order. Undefined if the log has been trimmed beyond the position, or if it
 * names too many rows for the memory. All rows have to be read then.
 *
 * @param isWanted selects the rows to return
 */
export function changedRows(
  snapshot: PartitionSnapshot,
  since: VersionVector,
  isWanted: (rowKey: RowKey) => boolean,
  done: (rowKeys: readonly RowKey[] | undefined) => void,
): void {
  const ends = snapshot.endsBeyond(since);
  if (ends === undefined) return done(undefined);
  const names = new Set<RowKey>();
  let bytes = 0;
  const walk = (at: number, from?: number): void => {
    const end = ends[at];
    if (end === undefined) return done([...names].sort());
    const reached = from ?? since.get(end.actor);
    if (reached === end.counter) return walk(at + 1);
    snapshot.rowsWritten(end, reached + 1, (rowKeys) => {
      if (rowKeys === undefined) return done(undefined);
      for (const rowKey of rowKeys) {
        if (names.has(rowKey) || isReceipt(rowKey) || !isWanted(rowKey)) continue;
        names.add(rowKey);
        bytes += rowKey.length + NAME_OVERHEAD_BYTES;
      }
      if (bytes > knob("changed-names-bytes", NAMES_BYTES_MAX)) done(undefined);
      else walk(at, reached + rowKeys.length);
    });
  };
  walk(0);
}

/** The record of one partition, as the store has it. */
import { openRecord, type PartitionRecord, RecordDamagedError, readPartition } from "../../codec/index.js";
import type { Store } from "../../runtime/index.js";
import { partitionKey } from "../../storage/index.js";

/** Undefined: there is none. Throws `RecordDamagedError`. */
export function readStoredPartition(store: Store, partition: number): PartitionRecord | undefined {
  const key = partitionKey(partition);
  const record = store.get(Buffer.from(key, "latin1"));
  return record === undefined ? undefined : openRecord(key, record, readPartition);
}

/** Then its rows were salvaged before anything else is read. */
export function isClockDamaged(store: Store, partition: number): boolean {
  try {
    readStoredPartition(store, partition);
    return false;
  } catch (error) {
    if (error instanceof RecordDamagedError) return true;
    throw error;
  }
}

/** Some replica of this store was more than a new one that waits for the others. */
export function hasServed(store: Store, partitionCount: number): boolean {
  for (let partition = 0; partition < partitionCount; partition++) {
    if (isClockDamaged(store, partition)) return true;
    const record = readStoredPartition(store, partition);
    if (record !== undefined && !isUnsettled(record)) return true;
  }
  return false;
}

/**
 * The partition has the record that a salvage leaves, or that of a replica which has heard of nothing yet. What there is of its rows may be
 * all that is left of them.
 */
export function isUnsettledIn(store: Store, partition: number): boolean {
  if (isClockDamaged(store, partition)) return false;
  const record = readStoredPartition(store, partition);
  return record !== undefined && isUnsettled(record);
}

/** It is new, and has heard of nothing yet. */
function isUnsettled({ clock, doubt }: PartitionRecord): boolean {
  return doubt?.cause === "empty" && !doubt.hasCaughtUp && clock.size === 0;
}

/** One replica of one partition: its clock, log and rows, and what it tells other nodes about them. */

export { type AheadReport, ORPHANED_MAX } from "./ahead-rows.js";
export {
  aboveFloor,
  buildPage,
  CATCH_UP_PAGE_BYTES,
  PAGE_POINTERS,
  PAGE_SCALE_MAX,
  rowsOfLog,
  WRITE_BYTES_MAX,
} from "./catch-up-source.js";
export { changedRows } from "./changed-rows.js";
export { holdsAll, noChangesUpTo, readChanges, rowsWrittenSince } from "./changes-view.js";
export { ConflictLog, type ConflictLogSettings } from "./conflict-log.js";
export {
  afterHearing,
  isResolved,
  isUnfilled,
  mayCoordinate,
  newDoubt,
  type ReplicaPeers,
} from "./doubt.js";
export { rowExpiryMs } from "./expirations.js";
export { fetchedKey, openFetched } from "./fetched-clock.js";
export { forgottenKey, openForgotten } from "./forgotten-actors.js";
export { areMostlyFresh } from "./fresh-rows.js";
export { FullSync } from "./full-sync.js";
export { DotJournal, type JournalRecord, type StoredJournal } from "./log/dot-journal.js";
export type { StoredLog } from "./log/dot-log.js";
export type { JournaledDot, LogChunk } from "./log/log-contents.js";
export { lossIn, rowsOfRequest } from "./log/partition-log.js";
export { PartitionReplica, type StoredReplica } from "./partition-replica.js";
export { PartitionSketch } from "./partition-sketch.js";
export type { PartitionSnapshot, SnapshotRow } from "./partition-snapshot.js";
export { partOfPage, type RangeQuestion, readListedRange, readRange } from "./range-view.js";
export {
  mayHaveTouched,
  needsThoroughLook,
  readForCoordinator,
  THOROUGH_LOOKUPS_MAX,
  touchedBeyond,
} from "./read-view.js";
export { rowBytes } from "./row-bytes.js";
export type { DamageEvent } from "./row-store.js";
export { scrub } from "./scrub.js";
export { addCells, emptyCells, keyHashOf, rowVersionOf, SKETCH_CELLS, Sketch } from "./sketch.js";
export { decodeDifference } from "./sketch-decoding.js";
export { SketchItems } from "./sketch-items.js";

/**
 * What commands that read or write many rows are built on, as `atoll backup` and `atoll restore`. It is not part of the package's exports, so it may change with any
 * version: other programs run these commands.
 */
export {
  type BackupClient,
  connectBackup,
  decodeRows,
  type PartitionRow,
} from "./admin/backup-client.js";
export { countRows, type RowRun, readFrame, splitFrame, withMoment } from "./admin/partition-frames.js";
export type { PartitionMoment, PartitionSelection, PartitionSink } from "./admin/partition-reads.js";
export { addressOfRow, foreseenRefusal, type RowToRestore } from "./admin/row-requests.js";
export type { RestoreOptions, RowRefusal, RowsRestored } from "./admin/row-writes.js";
export { isOverLimit, LimitWaits } from "./calls/limit-waits.js";
export { type AddressedKey, keyText } from "./values/key.js";
export { isAutoEncoded } from "./values/value-codec.js";

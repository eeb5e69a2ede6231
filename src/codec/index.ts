/**
 * Encodes and decodes bytes: records on disk, frames between nodes, tokens for clients, and checksums. It is pure, and
 * it checks everything that it reads.
 */
export { readCells, writeCells } from "./audit-codec.js";
export type {
  AuditCellsRequest,
  AuditListEntry,
  AuditListRequest,
  AuditPart,
  AuditReply,
  AuditReplyMessage,
  AuditRequest,
  AuditRequestMessage,
  AuditRowsReply,
  AuditRowsRequest,
  CodedCells,
} from "./audit-messages.js";
export { CELL_WORDS } from "./audit-messages.js";
export { ByteReader, ByteWriter, CodecError, written } from "./bytes.js";
export { LEFTOVERS_MAX } from "./catch-up-codec.js";
export {
  readContext,
  readDots,
  readLive,
  readVector,
  writeContext,
  writeDots,
  writeLive,
  writeVector,
} from "./causal.js";
export type { ChangedRow, ChangesBody, ChangesRequest } from "./changes-messages.js";
export { keyedChecksum } from "./checksum.js";
export { type ConflictRecord, type ConflictSide, readConflict, writeConflict } from "./conflict-codec.js";
export { readDelta, writeDelta } from "./delta-codec.js";
export {
  appendMessage,
  beginFrame,
  encodeMessage,
  FEATURE_LEVEL,
  FEATURES,
  frameOfOne,
  messageBytes,
  PROTOCOL_VERSION,
  readFrame,
  readMessagesOf,
} from "./frame.js";
export {
  clocksDigest,
  clusterFingerprint,
  entryDigest,
  hash64,
  KeyedHash,
  recordDigest,
  rowDigest,
} from "./hash.js";
export { latin1OfHex } from "./hex.js";
export {
  type ChunkHead,
  fingerprintOf,
  fingerprintOfDot,
  headOf,
  type LoggedDot,
  type LogRun,
  PackedDot,
  readChunkHead,
  readHeadOfDots,
  readLoggedDots,
  writeChunkHead,
  writeLoggedDots,
} from "./log-codec.js";
export { type LeafType, leafOf, type MapLeaf, mapElement, mapSubtree } from "./map-path.js";
export type {
  AccessMessage,
  AckEntry,
  Announcement,
  BatchesMessage,
  CatchUpBody,
  CatchUpCopyPage,
  CatchUpLogPage,
  CatchUpPage,
  CatchUpPointer,
  CatchUpRequest,
  CatchUpRowPage,
  ClockMessage,
  ComparedRow,
  ComparedRows,
  CompareRequest,
  CoordinatorRow,
  CopyRequest,
  Delta,
  DeltaMessage,
  FeatureLevelMessage,
  HeartbeatMessage,
  HoldRequest,
  LayoutMessage,
  LeftoverOffer,
  LogNotes,
  LookupReply,
  LookupRequest,
  Message,
  MovesMessage,
  PeekRequest,
  RangeBody,
  RangeRequest,
  RangeRows,
  ReadBody,
  ReadRequest,
  RepairOutcome,
  RepairRequest,
  StampRequest,
  ViewMessage,
  VoteReply,
  VoteRequest,
} from "./messages.js";
export { BUCKETS_MAX, SIBLING_BYTES_MAX } from "./messages.js";
export { MSGPACK_DEPTH_MAX, msgpackFault } from "./msgpack-shape.js";
export { beginPipelineFrame, PipelineItems, PipelineVersionError } from "./pipeline-frame.js";
export {
  LEVELS,
  type PipelinedCall,
  type PipelinedFailure,
  type PipelinedGet,
  type PipelinedOptions,
  type PipelinedPut,
  type PipelinedValue,
  type PipelineReply,
  type PipelineRequest,
  type ServerHello,
} from "./pipeline-messages.js";
export { writeReply } from "./pipeline-replies.js";
export { writeRequest } from "./pipeline-requests.js";
export { pageDigest } from "./range-codec.js";
export { type ContextMark, decodeToken, encodeToken, encodeWriteToken } from "./read-token.js";
export {
  type Doubt,
  type LogEntry,
  openRecord,
  openUnlessDamaged,
  type PartitionRecord,
  RecordDamagedError,
  type RequestRecord,
  readLogEntry,
  readPartition,
  readRequestRecord,
  readRow,
  sealRecord,
  writeLogEntry,
  writePartition,
  writeRequestRecord,
  writeRow,
} from "./record.js";
export {
  afterKey,
  afterRowKey,
  checkedRowKey,
  decodeRowKey,
  encodeRowKey,
  fromRowKey,
  isReceipt,
  keyOfRow,
  namesOfRow,
  prefixLengths,
  type RowKey,
  type RowKeyRange,
  readTypeOfRow,
  receiptRowKey,
  rowKeysBelow,
  rowKeysOfBucket,
  rowKeyType,
} from "./row-key.js";
export { keyHash, rowName } from "./row-name.js";
export type { RowSnapshot } from "./row-snapshot.js";
export { clusterOfSession, decodeSession, encodeSession } from "./session-token.js";
export { StoredEntries, type StoredEntry } from "./stored-entries.js";
export {
  consumerKey,
  copyKey,
  deletionIn,
  deletionKey,
  isDeletedBy,
  isDeletionKey,
  SUBSCRIPTION_BUCKET,
  SUBSCRIPTION_TAG,
  type SubscriptionDeletion,
  type SubscriptionGeneration,
  type SubscriptionRow,
  type SubscriptionRows,
  type SubscriptionShare,
  type SubscriptionState,
  type SubscriptionTarget,
  shareKey,
  standingRow,
  subscriptionLagMs,
  subscriptionPrefix,
  subscriptionResyncs,
  subscriptionsIn,
  targetKey,
} from "./subscription-rows.js";
export { TextFileConverter, textOfFile } from "./text-file.js";
export { CLUSTER_MARK_BYTES, decodeWatch, encodeWatch, type WatchPosition } from "./watch-token.js";

/** One node, built out of the core; knows no gRPC. */

export { CATCH_UP_PAGE_BYTES } from "../replica/index.js";
export { AUDIT_INTERVAL_MS } from "../replication/index.js";
export { createNode } from "./create-node.js";
export { decodeMark } from "./folder/mark.js";
export { readStoredLayout } from "./folder/node-record.js";
export { NodeStartError } from "./folder/node-start-error.js";
export { isBehindItsMark } from "./folder/open-store.js";
export { originsToShow } from "./folder/origins.js";
export type {
  AskersLayout,
  ConflictPage,
  ConflictQuery,
  DigestProgress,
  DigestReport,
  FrontApi,
  FsyncPolicy,
  LagReport,
  LayoutOutcome,
  LayoutRequest,
  NodeApi,
  NodeCounters,
  NodeEnd,
  NodeInspection,
  NodeSettings,
  NodeState,
  NodeStatus,
  NotedConflict,
  RemovalOutcome,
  RowInspection,
  UnreplicatedWrite,
} from "./node-api.js";
export { NO_CATCH_UP, NO_COUNTS } from "./node-api.js";
export { AbsentNode } from "./node-front.js";
export type { KeyCopies, ReplicaCopy } from "./reports/replica-copies.js";
export { emptyStatus } from "./reports/report.js";

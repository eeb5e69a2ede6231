/** The SDK: what applications import. It speaks to a cluster over gRPC and loads no server code. */
export type {
  AccessAdmin,
  AccessChanged,
  CallerInfo,
  Right,
  TokenCreated,
  TokenInfo,
  TokenOptions,
  User,
  Verb,
} from "./admin/access-admin.js";
export {
  type AdminClient,
  type AdminConflictOptions,
  type AdminRepairOptions,
  connectAdmin,
} from "./admin/admin.js";
export type {
  BucketAdmin,
  BucketContents,
  BucketInfo,
  BucketSettings,
  BucketSurvey,
} from "./admin/bucket-admin.js";
export type { AdminCallOptions } from "./admin/call-options.js";
export type {
  ClusterStatus,
  MemberStatus,
  RegionDelay,
  RegionStatus,
  Risk,
  RiskKind,
} from "./admin/cluster-report.js";
export type {
  ApplyOptions,
  LayoutAdmin,
  LayoutEdit,
  LayoutMember,
  LayoutPlan,
  LayoutReport,
  MoveProgress,
  PartitionMove,
  PlannedFlow,
  PlannedMember,
  RevertOptions,
} from "./admin/layout-admin.js";
export type {
  Blocker,
  CatchUpProgress,
  Conflict,
  ConflictSide,
  DigestProgress,
  LayoutDispute,
  NodeDigest,
  NodeLag,
  NodeState,
  NodeStatus,
  PeerHints,
  PeerLag,
  PeerStatus,
  RegionLag,
  RepairProgress,
} from "./admin/reports.js";
export type { Entry } from "./calls/batch-calls.js";
export type { BatchResult, PutResult, Served, WithExpiry, WriteResult } from "./calls/results.js";
export type { ByteKeys, Scan, ScanOptions, TextKeys } from "./calls/scan.js";
export type { WatchShare } from "./calls/share.js";
export type { Change, ChangeOf, Watch, WatchOptions } from "./calls/watch.js";
export type { AtollClient } from "./client.js";
export { connect } from "./connect.js";
export { AtollError, type AtollErrorInit, type ErrorCode } from "./errors/atoll-error.js";
export type { ErrorReason } from "./errors/error-reason.js";
export type { Consistency, ConsistencyLevel } from "./options/consistency.js";
export { clusterFromEnvironment, type EnvironmentOptions } from "./options/environment.js";
export type {
  Balancing,
  CallOptions,
  ConnectOptions,
  LastingOptions,
  Lifetime,
  PageOptions,
  PutOptions,
  RequestOptions,
  TlsOptions,
  UpdateOptions,
  WriteOptions,
} from "./options/settings.js";
export type { SignInOptions } from "./options/sign-in.js";
export type { Session } from "./session.js";
export type {
  Delivered,
  DeliveredBatch,
  SubscribeOptions,
  Subscription,
} from "./subscriptions/subscription.js";
export type { SubscriptionInfo } from "./subscriptions/subscription-list.js";
export type { AtollMap, GoneEntry, MapRead, MapShown } from "./types/atoll-map.js";
export type { AtollSet, GivenMembers, SetShown } from "./types/atoll-set.js";
export type {
  BatchWrites,
  CounterWrites,
  FlagWrites,
  MapWrites,
  SetWrites,
  ValueWrites,
  Write,
} from "./types/batch-writes.js";
export type { BucketOptions, SetOptions } from "./types/bucket-options.js";
export type { Buckets } from "./types/buckets.js";
export type { Count, Counter, CounterRow, CounterShown } from "./types/counter.js";
export type { Flag, FlagShown } from "./types/flag.js";
export type { BucketType, Keyed } from "./types/keyed.js";
export type { CounterCursor, FlagCursor, RegisterCursor, SetCursor } from "./types/map-cursor.js";
export type { AnyCursor, MapEntry, PathCursor } from "./types/map-entries.js";
export type { LeafRef, MapChange, MapRef } from "./types/map-place.js";
export { type RecordCursor, type RecordValue, record } from "./types/map-record.js";
export {
  counter,
  flag,
  type MapCursor,
  type MapFields,
  type MapSchema,
  type MapValue,
  map,
  register,
  set,
} from "./types/map-schema.js";
export type { Multi, MultiRead, MultiRow, MultiShown } from "./types/multi.js";
export type { Register, RegisterRead, RegisterRow, RegisterShown } from "./types/register.js";
export type { Key } from "./values/key.js";
export type { MayBeUndecoded, Undecoded } from "./values/undecoded.js";
export { autoCodec, type Codec, type EncodedValue, type Encoding } from "./values/value-codec.js";

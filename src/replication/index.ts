/**
 * Replication between the nodes of a cluster. The folder is a stack of rooms, and each imports only those before it:
 *
 * - `operations`: what a client asks for, its outcome, and whom a consistency level waits for
 * - `links`: one bounded queue of messages for each peer, and calls that a peer answers
 * - `deltas`: live writes on their way to other replicas, and their acknowledgements
 * - `stability`: what all replicas have and may therefore forget: tombstones, expired rows, past members
 * - `hints`: what is kept for peers that are away
 * - `repair`: rows that are damaged, or that differ without a write missing
 * - `reads`, `writes`, `watches`: the coordinator of each
 * - `backups`: partitions as they were at one moment
 * - `catch-up`: how a replica fetches what it lacks
 * - `audit`: the search for rows that differ though the clocks are equal
 *
 * Of the files beside the rooms, `bounds.ts`, `counters.ts` and `replication-settings.ts` are below all of them, and
 * `environment.ts` is between `links` and `deltas`. The others are above: `coordinator.ts` routes operations,
 * `replica-service.ts` answers peers, `former-copies.ts` voids what they said of copies that they have dropped, and `replicator.ts` builds it all.
 */

export { AUDIT_INTERVAL_MS, Audit } from "./audit/audit.js";
export type { RepairStep } from "./audit/repair.js";
export { Scrubber } from "./audit/scrubber.js";
export type { PartitionPage, PartitionReadHandle, PartitionRow } from "./backups/partition-read.js";
export type { PartitionReadPlan } from "./backups/partition-reads.js";
export { type Fill, Semaphore } from "./bounds.js";
export type { CatchUpReport } from "./catch-up/progress.js";
export { type CatchUpRecord, catchUpKey, openCatchUp, sealCopy } from "./catch-up/record.js";
export { COUNTER_HELP, Counters } from "./counters.js";
export { LAG_BOUNDS_MS } from "./deltas/lag-tracker.js";
export type { Environment } from "./environment.js";
export { ACCESS_KEY, type AccessOutcome, openAccess } from "./gossip/access-gossip.js";
export {
  FEATURE_LEVEL_KEY,
  type FinalizeOutcome,
  LEVEL_OF_FIRST_RELEASE,
  LEVEL_OF_UNASKED,
  LEVEL_UNTOLD,
  openFeatureLevel,
  sealFeatureLevel,
} from "./gossip/feature-level.js";
export { CUT_WARNINGS, type PeerHints } from "./hints/down-peers.js";
export { type LogAge, logAgesKey, openLogAges } from "./hints/log-ages.js";
export { openPeer, type PeerRecord, peerKey } from "./hints/peer-record.js";
export type { Propose } from "./layouts/layout-votes.js";
export {
  abstention,
  isAbstention,
  openVote,
  sealVote,
  VOTE_KEYS,
  type VoteRecord,
} from "./layouts/voter.js";
export { Calls } from "./links/calls.js";
export { LayoutFence } from "./links/layout-fence.js";
export { PeerLinks } from "./links/peer-links.js";
export { BucketPolicies } from "./operations/bucket-policies.js";
export { CONSISTENCY_LEVELS, type Consistency } from "./operations/consistency.js";
export { failure } from "./operations/failures.js";
export { LiveLoad } from "./operations/live-load.js";
export {
  type Action,
  type Change,
  type Failure,
  type FailureReason,
  isWrite,
  type KeyAddress,
  type KeyWrite,
  type Operation,
  type OperationOptions,
  type Outcome,
  type PageRow,
  type StoredValue,
  type Ttl,
} from "./operations/operation.js";
export { ThoroughLooks } from "./operations/thorough-looks.js";
export { type Wait, Waits } from "./operations/waits.js";
export { bytesOfWrite, heldBytesOfWrite } from "./operations/write-size.js";
export { type ReadPage, Scan, type ScanPage } from "./reads/scan.js";
export { DamageVotes } from "./repair/damage-vote.js";
export { RowLog } from "./repair/row-log.js";
export { RowRepair } from "./repair/row-repair.js";
export type { ReplicationSettings } from "./replication-settings.js";
export { Replicator, type StoredEntries } from "./replicator.js";
export { HandedDots } from "./stability/handed-dots.js";
export {
  openUnheard,
  openWitness,
  type StoredWitness,
  UNHEARD_KEY,
  WITNESS_KEY,
  type Witnessed,
} from "./stability/store-witness.js";
export { Views } from "./stability/views.js";
export type { WatchChange } from "./watches/change.js";
export type { WatchListener, WatchPlan } from "./watches/watch.js";
export type { WatchHandle } from "./watches/watches.js";
export { addressOf } from "./writes/atomic-batch.js";

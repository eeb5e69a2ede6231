import type { AccessChange, AccessList, BucketSettings } from "../access/index.js";
import type { Actor, Dot, Hlc, VersionVector } from "../causality/index.js";
import type { ConflictSide, Doubt } from "../codec/index.js";
import type { DataType, ValueEncoding } from "../crdt/index.js";
import type { ConflictLogSettings } from "../replica/index.js";
import {
  type AccessOutcome,
  type CatchUpReport,
  COUNTER_HELP,
  type Failure,
  type Fill,
  type FinalizeOutcome,
  type KeyAddress,
  type Operation,
  type OperationOptions,
  type Outcome,
  type PartitionReadHandle,
  type PartitionReadPlan,
  type PeerHints,
  type RepairStep,
  type ReplicationSettings,
  type WatchHandle,
  type WatchListener,
  type WatchPlan,
} from "../replication/index.js";
import type { Layout, LayoutEdit, Newcomer } from "../topology/index.js";
import type { FoundBuckets } from "./reports/cluster-contents.js";
import type { KeyCopies } from "./reports/replica-copies.js";

/** When a batch counts as durable. `always`: flushed before anything that it holds leaves the node. */
export type FsyncPolicy = "always" | "interval" | "never";

export interface NodeSettings extends ReplicationSettings {
  readonly nodeId: string;
  readonly layout: Layout;
  /** The incarnation is at least this: above what a peer knew, after the last one ended. 0 at first. */
  readonly minimumIncarnation: number;
  readonly fsync: FsyncPolicy;
  /** For `interval`: milliseconds between flushes. */
  readonly fsyncIntervalMs: number;
  /** The most that this node's clock may differ from those of its peers. Beyond it the node coordinates no writes. */
  readonly maxClockDriftMs: number;
  /** Bytes of rows kept in memory. */
  readonly rowCacheBytes: number;
  /** The most client operations in flight before further ones are refused as OVERLOADED. */
  readonly maxOperationsInFlight: number;
  /** What is kept of conflicts that last-write-wins decides, and in which buckets. */
  readonly conflictLog: ConflictLogSettings;
  /** What other members are told when an operator asks them about this node. The server around it reads and writes it. */
  readonly describeSelf?: () => Buffer;
  /** Dial this member (by id) at another address than the layout's. */
  readonly peerAddressOverrides: Readonly<Record<string, string>>;
}

/** Why a node object ended by itself. Its owner closes it and builds another one. */
export type NodeEnd =
  /** The disk failed or is full: reopen the store; the new incarnation goes on. */
  | { readonly kind: "storage-failed"; readonly message: string; readonly isDiskFull: boolean }
  /** A peer knows a newer incarnation, or this one would reuse dots: start again above it. */
  | { readonly kind: "incarnation-behind"; readonly message: string; readonly knownIncarnation: number }
  /** Another live process uses this node's id, or the peers belong to another cluster: an operator must act. */
  | { readonly kind: "identity-refused"; readonly message: string }
  /** The node has begun a cluster that existed before, and has taken writes: take them out, and build no other on this folder. */
  | { readonly kind: "second-history"; readonly message: string }
  /** The others have removed this node from the cluster: take out what only it has, and build no other on this folder. */
  | {
      readonly kind: "removed";
      readonly message: string;
      /** An operator had it emptied first, so that the others have all that it held. */
      readonly wasEmptied: boolean;
    };

/** Of `removeMember`: the version of the layout without the member, or why nothing was done. */
export type RemovalOutcome = { readonly kind: "removed"; readonly layoutVersion: number } | Failure;

/** What a member that asks to join again has in its store. */
export interface AskersLayout {
  readonly version: number;
  /** The asker shows the layout, and what its Hello would say of origins, once it has heard that the asked member lags. */
  readonly layout?: Layout | undefined;
  readonly origins?: Buffer | undefined;
}

/** A change of the layout by an operator. */
export type LayoutRequest =
  /** The node becomes a member that holds nothing yet. `number` is given by one that was a member before. */
  | {
      readonly kind: "join";
      readonly newcomer: Newcomer;
      readonly number: number | undefined;
      readonly stored?: AskersLayout | undefined;
    }
  /** Adds to the plan. */
  | { readonly kind: "stage"; readonly edit: LayoutEdit }
  /** Forgets the plan. Refused if a version is given, and the layout has another one. */
  | { readonly kind: "unstage"; readonly version?: number }
  /** Begins what is planned. Refused if the layout is not the one that the operator has seen. */
  | {
      readonly kind: "apply";
      readonly version: number | undefined;
      /** See `Layout.maxMbps`. */
      readonly maxMbps?: number;
    }
  /** Ends a change that is under way. */
  | { readonly kind: "abort" }
  /** Removes members that were lost at once, also half of the cluster or more. */
  | { readonly kind: "give-up"; readonly nodeIds: readonly string[] };

export type LayoutOutcome = { readonly kind: "changed"; readonly layout: Layout } | Failure;

/** `atoll.admin.v1.NodeState` without its prefix. */
export type NodeState = "JOINING" | "READY" | "CATCHING_UP" | "DRAINING" | "RECOVERING";

export interface PeerStatus {
  readonly nodeId: string;
  readonly region: string;
  readonly isConnected: boolean;
  readonly isAlive: boolean;
  /** One link after the other has fallen silent. */
  readonly isFlapping: boolean;
  readonly incarnation: number;
  readonly roundTripMs: number;
  readonly lastHeardMs: number;
  readonly queueBytes: number;
  /** Since the node object was built, before compression. */
  readonly sentBytes: number;
  /** How many of them compression has saved. */
  readonly savedBytes: number;
  readonly clockOffsetMs: number;
  /** For people: why there is no connection. Empty if there is one, or if nothing is known. */
  readonly problem: string;
}

export interface NodeStatus {
  readonly state: NodeState;
  /** Why it is not ready; empty when it is. */
  readonly reason: string;
  /**
   * Why it takes no writes at the default level, LOCAL_QUORUM, for some of its partitions, or none but deletes; empty while it
   * takes them all.
   */
  readonly writeProblem: string;
  /** Why the next node may not be restarted yet, although this one is ready. Left out in other states, and once the start is over. */
  readonly startProblem?: string;
  /** The disk stands still, or takes less than is to be written. */
  readonly isDiskBehind?: boolean;
  /** Damaged rows that have waited for longer than a repair takes. There may be more, which wait for their turn. */
  readonly rowsUnhealed?: number;
  readonly incarnation: number;
  readonly layoutVersion: number;
  readonly partitionsHeld: number;
  readonly partitionsCatchingUp: number;
  /** Partitions that wait for their first catch-up. What the node has of them is no copy yet. */
  readonly partitionsEmpty?: readonly number[];
  /** So many partitions may lack writes that a removed member had acknowledged. */
  readonly partitionsUnconfirmed?: number;
  /** The partitions that vote, but still fetch a backlog that their region has. They acknowledge no later writes of its authors. */
  readonly partitionsWithBacklog?: number;
  /** Only while the node is to leave: the members that still have to take the copies of sloppy writes that it keeps. */
  readonly copyRecipients?: readonly string[];
  /** Partitions that have had their first catch-up, and have not heard enough other replicas to vote. */
  readonly partitionsInDoubt?: readonly number[];
  /** What it is fetching of what it lacks, in doubt or merely behind. */
  readonly catchUp: CatchUpReport;
  /** Since this node last compared its data with that of a peer. Left out before the first time. */
  readonly auditAgeMs?: number;
  /** The members that keep tombstones on this node from being purged. */
  readonly purgeBlockers: readonly Blocker[];
  /** Rows here that are over by every clock and not removed yet; of more than 10,000 it says that. */
  readonly rowsToReclaim: number;
  /** The members that keep expired rows from being removed; empty while the removal is in progress. */
  readonly reclaimBlockers: readonly Blocker[];
  /** Nodes with another layout than this one, and what is different there. */
  readonly layoutDisputes: readonly LayoutDispute[];
  /** The cluster was upgraded and can still go back, until `finalize`. */
  readonly isUpgradeOpen: boolean;
  /** The ids of members that had an earlier version than the cluster needs when they were last heard. */
  readonly outdatedMembers?: readonly string[];
  /** The ids of members that are alive and run the first release. */
  readonly firstReleaseMembers?: readonly string[];
  readonly peers: readonly PeerStatus[];
}

interface LayoutDispute {
  readonly nodeId: string;
  /** For people. */
  readonly difference: string;
}

interface Blocker {
  readonly nodeId: string;
  /** Without a break, as far as this process knows. */
  readonly blockingMs: number;
  readonly partitions: number;
}

/** A write on this node that no other member is known to hold. */
export interface UnreplicatedWrite {
  readonly partition: number;
  readonly type: DataType;
  readonly bucket: string;
  readonly key: Buffer;
  /** Which row of a set or a map it is; see `encodeRowKey`. Empty if the key has a single row. */
  readonly element: readonly Buffer[];
  readonly dot: Dot;
  /**
   * The dots of the partition that this node has applied and no other member is known to hold: those above `after`, up to `last`. A value
   * among them that this node does not tell was replaced or removed. Only the first write of a partition has this, and none if the replica is in doubt.
   */
  readonly covers?: readonly { readonly after: number; readonly last: Dot }[];
  readonly hlc: Hlc;
  readonly state:
    | {
        readonly kind: "value";
        readonly encoding: ValueEncoding;
        readonly data: Buffer;
        /** 0: never. */
        readonly expiresAtMs: number;
      }
    | { readonly kind: "deleted" }
    /** The row cannot be read. */
    | { readonly kind: "damaged" };
}

/** A register write that last-write-wins discarded, and the one that took its place. */
export interface NotedConflict {
  readonly bucket: string;
  readonly key: Buffer;
  /** Of a register inside a map; empty for a register. */
  readonly path: readonly Buffer[];
  /** When this node came upon it, in milliseconds since 1970. */
  readonly notedAtMs: number;
  readonly kept: ConflictWrite;
  readonly discarded: ConflictWrite;
}

interface ConflictWrite extends ConflictSide {
  /** Of its coordinator; undefined: it has been removed from the cluster. */
  readonly region: string | undefined;
}

export interface ConflictQuery {
  /** Undefined: of every bucket. */
  readonly bucket: string | undefined;
  /** Keys begin with it. */
  readonly prefix: Buffer;
  readonly limit: number;
  /** What an earlier page said; undefined: from the newest on. */
  readonly below: number | undefined;
}

/** Newest first. It may be short of its limit, or empty, before the end. */
export interface ConflictPage {
  readonly kind: "conflicts";
  readonly conflicts: readonly NotedConflict[];
  /** Where the next page begins; undefined: there is none. */
  readonly below: number | undefined;
}

export interface PeerLag {
  readonly nodeId: string;
  readonly region: string;
  /** For how long nothing was heard of it, and so nothing of what it wrote; 0 while it is alive. */
  readonly silentMs: number;
  /** These two are 0 once the clocks are equal. A member that only one side has closed (rule 8) counts for one dot. */
  readonly dotsBehind: number;
  readonly dotsMissing: number;
  /** These two are for operators. They leave out closed members, unless the replica that has not closed them may lack their writes. */
  readonly writesBehind: number;
  readonly writesMissing: number;
  /** The partitions in which the peer lacks writes. */
  readonly partitionsBehind: number;
}

/** Milliseconds from a write's stamp to its durable apply here, by the region it was written in. */
interface RegionLag {
  readonly region: string;
  readonly count: number;
  readonly p50Ms: number;
  readonly p99Ms: number;
  readonly maxMs: number;
  /** Of the writes that arrived in the last minute. */
  readonly recentMaxMs: number;
  readonly sumMs: number;
  /** How many writes were at most so late as each of `LAG_BOUNDS_MS`. */
  readonly counts: readonly number[];
}

/** The part of the lag report that is known without comparing clocks. */
export interface DelayReport {
  readonly peers: readonly Pick<PeerLag, "region" | "silentMs">[];
  readonly regions: readonly RegionLag[];
}

export interface LagReport {
  readonly peers: readonly PeerLag[];
  readonly regions: readonly RegionLag[];
}

export interface DigestReport {
  /** Partition to 16 hexadecimal digits. */
  readonly partitions: ReadonlyMap<number, string>;
  readonly all: string;
  readonly rows: number;
}

export interface DigestProgress {
  readonly partitionsDone: number;
  readonly partitionsTotal: number;
  /** Tombstones do not count. */
  readonly rowsRead: number;
}

/** Monotonic counts since the node object was built, for metrics: name (snake_case, no prefix) to value. */
export type NodeCounters = Readonly<Record<string, number>>;

/** A version vector as data: by actor, ascending. */
type ClockEntries = readonly (readonly [actor: Actor, counter: number])[];

interface PartitionInspection {
  readonly partition: number;
  readonly clock: ClockEntries;
  readonly durableClock: ClockEntries;
  readonly floor: ClockEntries;
  /** Up to which incarnation each member's actors are closed in the durable clock: their entries may be gone. */
  readonly closed: readonly (readonly [member: number, incarnation: number])[];
  readonly doubt: Doubt | undefined;
}

export interface NodeInspection {
  readonly incarnation: number;
  readonly partitions: readonly PartitionInspection[];
  /** By name; a name that ends in `_bytes`, before any slash, counts bytes, others count entries. */
  readonly fills: Readonly<Record<string, Fill>>;
}

/** What lies on the disk for one partition. */
export interface RowInspection {
  readonly partition: number;
  /** Rows with a record, whatever is in it. */
  rows: number;
  /** Of them, registers whose winner is a delete. */
  tombstones: number;
  /** Tombstones with a dot that is ahead of the clock. */
  tombstonesAhead: number;
  /** Rows whose `ahead` is not empty after the durable clock was taken out of it. */
  rowsAhead: number;
  /** Those of the dots in them. */
  readonly actorsAhead: Set<Actor>;
  rowsDamaged: number;
  /** Rows that show nothing from some day on. */
  rowsExpiring: number;
  /** Entries of the index of them. */
  expirations: number;
  siblingsMax: number;
  /** Log entries above the floor, of dots that the durable clock has an entry for. */
  logEntries: number;
  /** How many there must be: one for each dot above the floor. */
  logEntriesDue: number;
}

export type RowsInspected = (error: Error | undefined, partitions: readonly RowInspection[]) => void;

/** One node of the cluster: what the gRPC server, an embedding program and the simulator drive. */
export interface NodeApi {
  /** Opens the store and starts replicating. Calls back once local requests can be taken (not yet: be ready). */
  start(done: (error: Error | undefined) => void): void;
  /** Exactly one outcome for each call, within the timeout or shortly after. Never throws. */
  execute(operation: Operation, options: OperationOptions, done: (outcome: Outcome) => void): void;
  /**
   * Follows the changes of a range of rows as they become visible in this region. The listener hears of its beginning, of
   * one page of changes for each `pull`, and of its end, unless that is `close`; in later turns only. A watch that is
   * refused has no listener.
   */
  watch(plan: WatchPlan, listener: WatchListener): WatchHandle | Failure;
  /**
   * Reads a partition that this node holds as it is at one moment, for a backup. Calls back with the read, which has to be closed,
   * or with why there is none.
   */
  readPartition(plan: PartitionReadPlan, done: (read: PartitionReadHandle | Failure) => void): void;
  /**
   * What of these dots of a partition some replica may still lack, or all may have lost, as far as this node knows: the token of a session that has
   * seen them has to name only those.
   */
  unstable(partition: number, dots: VersionVector): VersionVector;
  /** From now on, peers that are named here are dialled at these addresses, and all others where the layout says. */
  reachPeersAt(addresses: Readonly<Record<string, string>>): void;
  /** Whether the disk is nearly full: writes that would add to it are refused from then on, here and by its region. */
  setDiskLow(isLow: boolean): void;
  /**
   * What each member tells of itself, this node included, by node id. It calls back after `timeoutMs` at the latest; members that
   * cannot be reached are left out, and the report of one that has not answered is empty. A node that does not run has no reports.
   */
  askMembers(timeoutMs: number, done: (reports: ReadonlyMap<string, Buffer>) => void): void;
  /** The buckets with data, and about how much the cluster has of each. Other members have `timeoutMs` to tell of partitions that this node lacks. */
  bucketContents(
    timeoutMs: number,
    done: (error: Error | undefined, found: FoundBuckets | undefined) => void,
  ): void;
  /** By bucket, the settings of operators that this node applies. It does so also while `access` is undefined. */
  bucketSettings(): ReadonlyMap<string, BucketSettings>;
  /** Reads one key from each of its replicas; of a set or a map, the first members or leaves. */
  readCopies(address: KeyAddress, timeoutMs: number, done: (copies: KeyCopies) => void): void;
  /** From now on new operations get DRAINING, and watches end with it; operations in flight go on. */
  drain(): void;
  /** Ends what is in flight, closes links and store cleanly, calls back. Idempotent. */
  stop(done: () => void): void;
  /** As configured until the store is open, which may have a later one. */
  readonly layout: Layout;
  /** It has just started, or fetches much that it missed: another node answers sooner, and knows more. */
  readonly isCatchingUp: boolean;
  /** The node has just started, and holds back the operations that it would coordinate (rule 21). */
  readonly isComparingClocks: boolean;
  /** The cluster is finalized for this level of `FEATURES`. It is 0 while the node does not know that. */
  readonly finalizedLevel: number;
  /** For how long a request that is read now may have waited, because the process stood still. See `Clock`. */
  readonly unreadMs: number;
  status(): NodeStatus;
  /** It compares the clocks of all partitions with those of all peers. Regular reports use `delays`. */
  lag(): LagReport;
  delays(): DelayReport;
  /** What is kept for each peer that is away, or was since the node object was built. */
  hints(): readonly PeerHints[];
  /**
   * @param onProgress is called every few rows, and never before this returns. It gets undefined while the node still reads for an earlier caller
   * @returns the function that gives the digest up. Nothing is called back afterwards
   */
  digest(
    done: (error: Error | undefined, report: DigestReport | undefined) => void,
    onProgress?: (progress: DigestProgress | undefined) => void,
  ): () => void;
  /**
   * Removes a dead member for good: its number is never used again, and when it comes back it is refused. Done once the
   * next layout is durable here and this node goes by it. The others learn of it from this one.
   */
  removeMember(nodeId: string, done: (outcome: RemovalOutcome) => void): void;
  /** Changes the layout once a majority of the members has agreed. Calls back when this node goes by the new one. */
  changeLayout(request: LayoutRequest, done: (outcome: LayoutOutcome) => void): void;
  /**
   * Compares all replicas of this node with those of its peers, one after the other, and heals what differs; in full,
   * after every row was read from the disk. Returns what ends it early. `step` may be called before it returns.
   */
  repair(isFull: boolean, step: (step: RepairStep) => void): () => void;
  /** What last-write-wins discarded on this node, in the buckets that keep a conflict log: only what it came upon itself. */
  conflicts(query: ConflictQuery): ConflictPage | Failure;
  /** Who may do what. Undefined while the node may not know yet. */
  readonly access: AccessList | undefined;
  /** The node has users on its disk that its peers have not confirmed since it started. `access` is undefined meanwhile. */
  readonly hasOldUsers: boolean;
  /** Fewer than half of the other members are known to have the same `access`, so it may lack what was added lately. */
  readonly mayLackUsers: boolean;
  /** The members that are known to have the same `access` are fewer than half, even with this one. */
  readonly mayLackRights: boolean;
  /**
   * Calls back once the change is durable, and known to all members that can be reached. A node that has just started holds the change
   * back, and does not make it if `timeoutMs` has passed by then.
   */
  changeAccess(change: AccessChange, done: (outcome: AccessOutcome) => void, timeoutMs?: number): void;
  /**
   * Lets an upgraded cluster use all that its version knows, which ends the way back to the earlier one. Refused while a member is away
   * or has an earlier version.
   */
  finalize(done: (outcome: FinalizeOutcome) => void): void;
  counters(): NodeCounters;
  /** Watches that are open. */
  readonly watchesOpen: number;
  /** For how long the row that waits the longest for its removal, after its end, has been this node's to remove; at most. */
  readonly reclaimLagMs: number;
  /** What the node holds in memory; undefined until its store is open. */
  inspect(): NodeInspection | undefined;
  /**
   * Between its end as `removed` and `stop`: tells the writes of this node that no other member is known to hold, page by
   * page; the next one comes after `next`.
   *
   * @param isAll whether to tell every row instead
   */
  unreplicated(
    take: (writes: readonly UnreplicatedWrite[], next: () => void) => void,
    done: (error: Error | undefined) => void,
    isAll?: boolean,
  ): void;
  /** Scans what it has on disk, page by page. */
  inspectRows(done: RowsInspected): void;
}

/** These calls need nothing of a node's life cycle, so they have an answer also where there is no node. */
export type FrontApi = Omit<
  NodeApi,
  | "start"
  | "drain"
  | "stop"
  | "layout"
  | "status"
  | "reachPeersAt"
  | "setDiskLow"
  | "inspect"
  | "inspectRows"
  | "unreplicated"
> & {
  /** Only a front without a node has this. It says why there is none, and may name files of the server. */
  readonly absence?: Failure;
};

/** Of a node that fetches nothing. */
export const NO_CATCH_UP: CatchUpReport = {
  partitions: 0,
  fullSyncs: 0,
  dotsTotal: 0,
  dotsDone: 0,
  rowsReceived: 0,
};

/** Of a node that has done nothing yet. Metrics show each from the start, because a rate begins with the second value of a counter. */
export const NO_COUNTS: NodeCounters = Object.fromEntries(Object.keys(COUNTER_HELP).map((name) => [name, 0]));

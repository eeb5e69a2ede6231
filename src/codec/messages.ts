/** The messages between nodes. `frame.ts` encodes them. */
import type { Actor, Context, Dot, Hlc, VersionVector } from "../causality/index.js";
import type { LiveDot, Payload, RowState } from "../crdt/index.js";
import type { AuditReplyMessage, AuditRequestMessage } from "./audit-messages.js";
import type { ChangesReply, ChangesRequest } from "./changes-messages.js";
import type { LogEntry } from "./record.js";
import type { RowKey, RowKeyRange } from "./row-key.js";
import type { RowSnapshot } from "./row-snapshot.js";
import type { StoredEntries } from "./stored-entries.js";

/** One mutation that is sent to the other replicas. */
export interface Delta {
  readonly partition: number;
  readonly actor: Actor;
  readonly counter: number;
  readonly hlc: Hlc;
  readonly rowKey: RowKey;
  readonly requestId: string | undefined;
  /**
   * How many more dots of the same write follow directly. A replica that receives them live applies all of them at
   * once.
   */
  readonly following: number;
  /** The value that the dot puts into the row. Undefined for a removal. */
  readonly payload: Payload | undefined;
  readonly replaced: readonly Dot[];
  /**
   * Present when the whole row is announced again, because it has dots of closed actors that no clock reaches (rule 8).
   * In the copy of a sloppy write, it holds only the context of the row (rule 15).
   */
  readonly announced?: Announcement;
}

export interface Announcement {
  readonly state: RowState;
  /** The closed actors because of whose dots the row is announced. */
  readonly actors: readonly Actor[];
}

export interface DeltaMessage {
  readonly type: "delta";
  readonly delta: Delta;
  /** Whether the write waits for acknowledgements of the replicas that this message reaches. */
  readonly isAwaited: boolean;
  /** Whether the receiver is the relay of its region and must pass the delta on to the other replicas there. */
  readonly isRelayed: boolean;
}

/** Sent every 500 ms on each link. */
export interface HeartbeatMessage {
  readonly type: "heartbeat";
  /** The sender's monotonic clock. The other side returns it in `echoMs`. */
  readonly sentMs: number;
  /** The last `sentMs` from the other side, and how long ago it arrived. Both are 0 before the first heartbeat. */
  readonly echoMs: number;
  readonly echoDelayMs: number;
  readonly wallMs: number;
  readonly hlc: Hlc;
  /** Whether the sender has heard from the other side within the failure timeout. */
  readonly isHeard: boolean;
}

/** The receiver has processed this many bytes, so the sender may send as many more. */
interface CreditMessage {
  readonly type: "credit";
  readonly bytes: number;
}

/** All dots up to these are applied in order and durable. */
interface AckMessage {
  readonly type: "ack";
  readonly hlc: Hlc;
  readonly entries: readonly AckEntry[];
}

export interface AckEntry {
  readonly partition: number;
  readonly actor: Actor;
  readonly counter: number;
}

/** A write of the sender waits for the acknowledgement of this dot. With the counter 0, it waits for the clock message of the partition. */
interface ReminderMessage extends AckEntry {
  readonly type: "reminder";
}

/**
 * Sent for anti-entropy: the durable clock of one partition, and what else the other replicas must know before they
 * purge tombstones and close actors.
 */
export interface ClockMessage {
  readonly type: "clock";
  readonly partition: number;
  readonly hlc: Hlc;
  readonly clock: VersionVector;
  /** The sender may lack writes that it once acknowledged, so the others must not rely on its data. */
  readonly isInDoubt: boolean;
  /**
   * The sender has nothing of the partition, and its first catch-up is still to begin. That one brings the rows, so nobody has to
   * keep log entries for it. Earlier versions never say so.
   */
  readonly awaitsFirstCatchUp?: boolean;
  /**
   * The sender may have rows with writes that no clock tells of, and gives them to the receiver if that is in doubt. Earlier versions never
   * say so.
   */
  readonly owesRows?: boolean;
  /** The version of the view that the sender had when it sent this. */
  readonly view: number;
  /**
   * By closed actor, the highest dot in the sender's rows that no clock reaches and that the sender has not seen
   * announced. Undefined if the sender has not searched since its view changed.
   */
  readonly orphans: VersionVector | undefined;
}

/** The sender's present view of the membership. It is sent before every message that relies on it. */
export interface ViewMessage {
  readonly type: "view";
  /** Counts the changes of the view in this process, from 1 on. */
  readonly version: number;
  readonly layoutVersion: number;
  /** Has 16 hexadecimal digits. It is needed because two layouts of the same version may exist for a while. */
  readonly layoutHash: string;
  /** By member number, the newest incarnation that the sender has stored. It refuses live deltas of older ones. */
  readonly incarnations: ReadonlyMap<number, number>;
  /** The partitions for which the sender keeps deltas for a replica that is away (rule 15). */
  readonly kept: readonly number[];
  /**
   * By member number, the number of that member's last release that the sender knows of. A release is when a member no
   * longer keeps deltas for some partition; see `Views`.
   */
  readonly releases: ReadonlyMap<number, number>;
}

/** Tells which list of users, rights and tokens a node has, and the list itself to a peer that has another one. */
export interface AccessMessage {
  readonly type: "access";
  /** Of the sender's list. */
  readonly fingerprint: bigint;
  /** The receiver has to tell which list it has now. */
  readonly isAnswerWanted: boolean;
  /** The sender's list. Empty if only its fingerprint is told. */
  readonly bytes: Buffer;
}

/** Tells up to which of its `FEATURES` the sender may write, as far as it has heard. */
export interface FeatureLevelMessage {
  readonly type: "feature-level";
  readonly level: number;
  /** The receiver has to tell its own. */
  readonly isAnswerWanted: boolean;
}

/** Tells how far the sender's store has got; see `StoreWitness`. Only for peers with the feature `witnesses`. */
export interface BatchesMessage {
  readonly type: "batches";
  /** The durable batches of the sender's store, over all its incarnations. */
  readonly own: number;
  /** What an earlier incarnation of the receiver has told the sender, until the present one has told more. Otherwise 0. */
  readonly known: number;
}

/** Stands first in a frame: the layout by which the sender goes, for all that follows in the frame. */
interface LayoutVersionMessage {
  readonly type: "layout-version";
  readonly version: number;
}

/** The partitions that move, and whose present step the sender has not finished. */
export interface MovesMessage {
  readonly type: "moves";
  /** Of the layout that the sender goes by. */
  readonly version: number;
  readonly unfinished: readonly number[];
}

/**
 * Asks a member to vote for the next layout (Lamport, "Paxos Made Simple", 2001). With an empty layout, the member promises to
 * take part in no earlier ballot.
 */
export interface VoteRequest {
  readonly type: "vote-request";
  readonly id: number;
  /** Of the layout that is voted on. */
  readonly version: number;
  readonly ballot: number;
  readonly layout: Buffer;
}

export interface VoteReply {
  readonly type: "vote-reply";
  readonly id: number;
  readonly isGranted: boolean;
  /** Of the layout that the sender goes by. */
  readonly version: number;
  /** The ballot of the layout that the sender has voted for last. A refusal has the one that it has promised, unless it may have forgotten votes. */
  readonly ballot: number;
  /** The layout that the sender has voted for last. Empty if there is none, and in a refusal that tells a promise. */
  readonly layout: Buffer;
  /** By member, the newest incarnation that the sender knows. Earlier builds tell none, and are told none. */
  readonly incarnations?: ReadonlyMap<number, number>;
}

/** A newer layout than the receiver's. `topology` defines its encoding. */
export interface LayoutMessage {
  readonly type: "layout";
  readonly bytes: Buffer;
}

/** A replica that catches up asks for one page at a time. So it sets the pace, and the source keeps no state. */
export interface CatchUpRequest {
  readonly type: "catch-up-request";
  readonly partition: number;
  /** Chosen by the requester, which ignores late pages of other sessions. */
  readonly session: number;
  /**
   * The clock of the source that the session has to reach. It comes with the first page, so the first request has none.
   */
  readonly target: VersionVector | undefined;
  /** The requester has all log entries up to here. */
  readonly position: VersionVector;
  /**
   * In a full sync, asks for the rows after this one. Undefined when all rows were sent, or when only the log is
   * needed.
   */
  readonly rows: { readonly after: RowKey | undefined } | undefined;
  /**
   * In a copy, asks for the stored entries after this key. The source then reads a snapshot that it keeps for this
   * session. Only for peers with the feature `copies`.
   */
  readonly copy?: CopyRequest | undefined;
  /** Asks for a page of the log or of rows that is so many times as large as usual. Only for peers with the feature `largerPages`. */
  readonly scale?: number | undefined;
}

export interface CopyRequest {
  readonly after: Buffer | undefined;
  /** Only for peers with the feature `leftovers`. A page of rows then reaches no further than the offer. */
  readonly offer?: LeftoverOffer | undefined;
}

/** The next rows that the requester still has of an interrupted copy. */
export interface LeftoverOffer {
  /** The store key of the last one. */
  readonly upTo: Buffer;
  /** The `entryDigest` of each, in order. */
  readonly digests: readonly bigint[];
}

/** The answer to an offer. The source has passed its rows between two store keys, both included. */
export interface ComparedRows {
  readonly from: Buffer;
  readonly upTo: Buffer;
  /** For each offered row, whether it is one of these. The page has all the others. */
  readonly areSame: readonly boolean[];
}

export interface CatchUpPage {
  readonly type: "catch-up-page";
  readonly partition: number;
  readonly session: number;
  readonly hlc: Hlc;
  readonly body: CatchUpBody;
  /** Only pages of rows and of copies have them, and only for a receiver that knows them. */
  readonly logNotes?: LogNotes;
}

/** What the source knows of the entries below the floor of its log, which the receiver takes over without these entries. */
export interface LogNotes {
  /** Some of them were lost while a retry of their requests can still come. */
  readonly hasLostRequests: boolean;
  /** The last counter of each forgotten actor. It is closed for the members whose last counters the source does not know. */
  readonly forgotten: VersionVector;
}

export type CatchUpBody =
  /** The source has trimmed its log beyond the position. The requester needs a full sync. */
  | { readonly kind: "below-floor" }
  /**
   * The source cannot serve the page: it is in doubt itself, a row is damaged, or its clock does not cover the target.
   */
  | { readonly kind: "refused"; readonly reason: string }
  | CatchUpLogPage
  | CatchUpRowPage
  | CatchUpCopyPage;

/** Consecutive entries of the log, and the present state of the rows that they refer to. */
export interface CatchUpLogPage {
  readonly kind: "log";
  readonly target: VersionVector;
  /** The source's clock when it built the page. Joined with a row's `ahead`, it is the context of that row. */
  readonly clock: VersionVector;
  readonly entries: readonly CatchUpPointer[];
  readonly rows: readonly RowSnapshot[];
  /** The position for the next request. */
  readonly position: VersionVector;
  readonly isLast: boolean;
}

/** Consecutive rows in key order. It also says that every row between them is absent. */
export interface CatchUpRowPage {
  readonly kind: "rows";
  readonly target: VersionVector;
  readonly clock: VersionVector;
  readonly floor: VersionVector;
  readonly rows: readonly RowSnapshot[];
  /** The last row that the page covers. Undefined if it reaches the end of the partition. */
  readonly upTo: RowKey | undefined;
}

/** Consecutive entries of the source's store, as they are on its disk, all of one moment. */
export interface CatchUpCopyPage {
  readonly kind: "copy";
  /** The source's clock at that moment. */
  readonly target: VersionVector;
  /** The source's log was trimmed up to here. */
  readonly floor: VersionVector;
  readonly entries: StoredEntries;
  readonly isLast: boolean;
  /** A page of rows has it if the request had an offer. Such a page is never the last. */
  readonly compared?: ComparedRows;
}

export interface CatchUpPointer {
  readonly actor: Actor;
  readonly counter: number;
  readonly entry: LogEntry;
}

/**
 * A coordinator asks for a replica's durable row. The replica need not send it if the coordinator's row shows the same.
 */
export interface ReadRequest {
  readonly type: "read-request";
  readonly id: number;
  readonly partition: number;
  readonly rowKey: RowKey;
  /** If present, the replica also says whether dots that this clock lacks touched the row. */
  readonly against: CoordinatorRow | undefined;
}

/** What the coordinator knew when it sent the request. */
export interface CoordinatorRow {
  readonly clock: VersionVector;
  /** The digest of the live dots in the coordinator's own row. Undefined if it could not read the row. */
  readonly digest: bigint | undefined;
  /** The replica is to search much more of its log for writes of the row. Only for peers with the feature `thoroughReads`. */
  readonly isThorough?: boolean | undefined;
}

export interface ReadReply {
  readonly type: "read-reply";
  readonly id: number;
  readonly body: ReadBody;
}

export type ReadBody =
  | {
      readonly kind: "row";
      readonly live: readonly LiveDot[];
      /** The part of the row's context that the clock does not cover. */
      readonly ahead: Context;
      readonly clock: VersionVector;
      /** Whether the row may have been touched by dots that this clock covers and the coordinator's does not. */
      readonly isTouchedBeyond: boolean;
    }
  /** The row shows the same as the coordinator's, and no dot beyond the coordinator's clock matters to it. */
  | { readonly kind: "same"; readonly clock: VersionVector }
  /** This reply does not count towards the level, for the reason given. */
  | { readonly kind: "refused"; readonly reason: "damaged" | "in-doubt" | "not-held" };

/**
 * A coordinator asks whether a replica's records are those that it has itself. Most reads need no more than that, and those of one
 * turn of the event loop share a message. Only for peers with the feature `comparisons`.
 */
export interface CompareRequest {
  readonly type: "compare-request";
  readonly id: number;
  readonly rows: readonly ComparedRow[];
}

export interface ComparedRow {
  readonly partition: number;
  readonly rowKey: RowKey;
  /** Of the coordinator's durable record; see `RowStore.recordDigest`. */
  readonly digest: bigint;
}

interface CompareReply {
  readonly type: "compare-reply";
  readonly id: number;
  /** For each row in order: 0 if the replica has another record, 1 if it has the same one, and 2 if it cannot tell. */
  readonly compared: Buffer;
}

/** A coordinator asks for consecutive durable rows of a replica. */
export interface RangeRequest {
  readonly type: "range-request";
  readonly id: number;
  readonly partition: number;
  readonly range: RowKeyRange;
  /**
   * The most rows to return; the replica may send fewer. With 0, the coordinator asks only for the key of the next row.
   */
  readonly limit: number;
  /** The coordinator's clock when it sent the request. `touched` in the reply refers to it. */
  readonly against: VersionVector;
  /** See `CoordinatorRow`. */
  readonly isThorough?: boolean | undefined;
  /** The `pageDigest` of the coordinator's own page. Only for peers with the feature `samePages`. */
  readonly digest?: bigint | undefined;
}

export interface RangeReply {
  readonly type: "range-reply";
  readonly id: number;
  readonly body: RangeBody | SamePage;
}

/** The replica's page has the digest of the request, so its rows and its end are left out. */
interface SamePage extends Pick<RangeRows, "clock" | "touched"> {
  readonly kind: "same";
}

export type RangeRows = Extract<RangeBody, { kind: "rows" }>;

export type RangeBody =
  | {
      readonly kind: "rows";
      /**
       * The replica's clock when it read the rows. A row of the covered range that is not listed is absent as of this
       * clock.
       */
      readonly clock: VersionVector;
      readonly rows: readonly RowSnapshot[];
      /**
       * The last row that the reply covers. Undefined if it reaches the end of the range. If `limit` was 0, this is the
       * key of the next row, and no rows are listed.
       */
      readonly upTo: RowKey | undefined;
      /**
       * The rows of the range that were touched by dots beyond the coordinator's clock. Undefined if it may be any of
       * them.
       */
      readonly touched: ReadonlySet<RowKey> | undefined;
    }
  | { readonly kind: "refused"; readonly reason: "damaged" | "in-doubt" | "not-held" };

/** Read repair: the replica joins the state with its row, and replies when the result is durable. */
export interface RepairRequest {
  readonly type: "repair-request";
  readonly id: number;
  readonly partition: number;
  readonly rowKey: RowKey;
  readonly hlc: Hlc;
  readonly state: RowState;
}

/** `later`: a full sync is under way, and may bring the row, or the partition is not held here. `unwanted`: the row is of another one. */
export type RepairOutcome = "done" | "later" | "unwanted";

interface RepairReply {
  readonly type: "repair-reply";
  readonly id: number;
  readonly outcome: RepairOutcome;
}

/**
 * A retry asks whether a replica knows its request id. A replica that does not know it must not apply the request
 * later.
 */
export interface LookupRequest {
  readonly type: "lookup-request";
  readonly id: number;
  readonly partition: number;
  readonly requestId: string;
}

/** Asks the same, and gets a `LookupReply`. The receiver promises nothing, and may still apply the request. */
export interface PeekRequest extends Omit<LookupRequest, "type"> {
  readonly type: "peek-request";
}

export interface LookupReply {
  readonly type: "lookup-reply";
  readonly id: number;
  /**
   * Undefined if the replica does not know the request, and will not apply it from now on. `nothing-to-do` if the
   * request was done and made no dot.
   */
  readonly found:
    | { readonly actor: Actor; readonly counter: number; readonly hlc: Hlc }
    | "nothing-to-do"
    | undefined;
}

/**
 * Before a coordinator stamps a write of a register, it asks for the present time of a replica's hybrid clock (rule
 * 24).
 */
export interface StampRequest {
  readonly type: "stamp-request";
  readonly id: number;
}

interface StampReply {
  readonly type: "stamp-reply";
  readonly id: number;
  readonly hlc: Hlc;
  /**
   * Partitions in which the replica may have forgotten writes that it acknowledged. For these, its clock proves
   * nothing.
   */
  readonly inDoubt: readonly number[];
}

/**
 * Asks a node that does not hold the partition to keep a copy of the delta for `home`, a replica that is away (rule
 * 15).
 */
export interface HoldRequest {
  readonly type: "hold-request";
  readonly id: number;
  /** The member number of the replica. */
  readonly home: number;
  readonly delta: Delta;
}

/** If `isHeld`, the copy is on disk. If not, the node will not store it later either. */
interface HoldReply {
  readonly type: "hold-reply";
  readonly id: number;
  readonly isHeld: boolean;
}

/**
 * The sender's disk is nearly full, so nobody should add to what it holds. It is told again and again while it is so, and
 * counts for some seconds.
 */
interface DiskLowMessage {
  readonly type: "disk-low";
}

/**
 * The sender gets data for replicas that have nothing yet. It is told again and again while it is so. Only for peers with the
 * feature `paces`.
 */
interface FillingMessage {
  readonly type: "filling";
}

/** Asks a member what it tells of itself, for operators. */
interface ReportRequest {
  readonly type: "report-request";
  readonly id: number;
}

/** The sender is about to stop. */
interface DrainRequest {
  readonly type: "drain-request";
  readonly id: number;
}

/** The sender has the answers to the operations that it has forwarded, and forwards no more over this link. */
interface DrainReply {
  readonly type: "drain-reply";
  readonly id: number;
}

/** A search for buckets ends with this many, each type counted by itself. Nodes and the CLI know by this length that a list was cut off. */
export const BUCKETS_MAX = 10_000;

/** A put leaves no more than this in all siblings of a key together, because they are sent in one message. */
export const SIBLING_BYTES_MAX = 3 * 1024 * 1024;

/** Asks a member which buckets it has. It answers with a report. */
interface ContentsRequest {
  readonly type: "contents-request";
  readonly id: number;
}

interface ReportReply {
  readonly type: "report-reply";
  readonly id: number;
  /** The codec passes them on unread. Empty: the member has nothing to tell. */
  readonly bytes: Buffer;
}

/** Passes a client's operation on to a replica, which coordinates it. `operation-codec` defines the bytes. */
interface ForwardRequest {
  readonly type: "forward-request";
  readonly id: number;
  readonly body: Buffer;
}

interface ForwardReply {
  readonly type: "forward-reply";
  readonly id: number;
  readonly body: Buffer;
}

export type Message =
  | DeltaMessage
  | HeartbeatMessage
  | CreditMessage
  | AckMessage
  | ClockMessage
  | ViewMessage
  | AccessMessage
  | FeatureLevelMessage
  | BatchesMessage
  | LayoutMessage
  | LayoutVersionMessage
  | MovesMessage
  | VoteRequest
  | VoteReply
  | CatchUpRequest
  | CatchUpPage
  | ReadRequest
  | ReadReply
  | CompareRequest
  | CompareReply
  | RangeRequest
  | RangeReply
  | ChangesRequest
  | ChangesReply
  | RepairRequest
  | RepairReply
  | LookupRequest
  | PeekRequest
  | ReminderMessage
  | LookupReply
  | ForwardRequest
  | ForwardReply
  | DrainRequest
  | DrainReply
  | HoldRequest
  | HoldReply
  | StampRequest
  | StampReply
  | DiskLowMessage
  | FillingMessage
  | ReportRequest
  | ContentsRequest
  | ReportReply
  | AuditRequestMessage
  | AuditReplyMessage;

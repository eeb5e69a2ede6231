/**
 * A run as data: everything that a seed decides before the first event. Nodes, keys and clients are named by numbers,
 * modulo how many there are. So a plan stays valid whatever the shrinker removes from it.
 */
import type { FsyncPolicy } from "../../node/index.js";
import type { DrawnKnobs } from "../../runtime/index.js";
import type { Compound, Deed } from "./compounds.js";
import type { ListedType } from "./listed-keys.js";
import type { Typed } from "./operations.js";
import type { RevisionStep } from "./revisions.js";

export const REGIONS = ["ap", "eu", "us"] as const;

export const LEVELS = ["ONE", "TWO", "LOCAL_ONE", "LOCAL_QUORUM", "QUORUM", "EACH_QUORUM", "ALL"] as const;

export type Level = (typeof LEVELS)[number];

export interface PlannedKey {
  readonly type: Typed;
  /** Whether the key is read and written at QUORUM only, so that R + W > N holds for all of these operations. */
  readonly isStrict: boolean;
}

/** A counter, flag, set or map. */
export interface PlannedCompound {
  readonly type: Compound;
  /** As for a key with values. */
  readonly isStrict: boolean;
  /** Whether parts of it are removed from time to time. Otherwise, it only grows. */
  readonly isCleared: boolean;
}

/**
 * If the client has no definite answer this long after the last attempt, it sends the request again with the same id.
 */
export interface PlannedRetry {
  readonly afterMs: number;
  readonly node: number;
}

/** When, where and how a client sends an operation, of any kind. */
export interface PlannedCall {
  /** In virtual time, from when the cluster was ready. */
  readonly atMs: number;
  readonly client: number;
  /**
   * For an update or a look, the number is that of a compound. For a key whose values expire or that is listed, it
   * identifies the key. Otherwise, it is an index of `keys`.
   */
  readonly key: number;
  readonly node: number;
  readonly level: Level;
  readonly timeoutMs: number;
  /** Whether fallbacks may count. This is never the case for a strict key. */
  readonly isSloppy: boolean;
  /** For writes. See `OperationOptions`. */
  readonly isOrdered?: boolean | undefined;
  readonly retries: readonly PlannedRetry[];
  /** How long the first attempt is held up on its way to the node. */
  readonly lingersMs: number;
  /** Whether the call belongs to the client's session, and is sent with what that has seen. */
  readonly isOfSession: boolean;
}

/** An operation on a key with values. */
export interface PlannedOperation extends PlannedCall {
  readonly kind: "put" | "delete" | "get";
  /** Whether the call passes the context of the client's last read or write of the key, if there is one. */
  readonly usesContext: boolean;
  /** After a read is answered, the client reads again at each of these nodes, one after the other. */
  readonly readsAgainAt: readonly number[];
}

/** A change of a compound. For `element`, see `compounds.ts`. */
export interface PlannedUpdate extends PlannedCall {
  readonly kind: "update";
  readonly deed: Deed;
  readonly element: number;
}

/** A read of a compound: of one element, or of all of it. */
export interface PlannedLook extends PlannedCall {
  readonly kind: "look";
  readonly element: number;
  readonly isWhole: boolean;
}

/** A write to a key whose values expire. See `lifetimes.ts`. */
export interface PlannedLasting extends PlannedCall {
  readonly kind: "lasting";
  /** 0 stands for never. */
  readonly ttlMs: number;
}

/** A read of a key whose values expire. */
export interface PlannedGlance extends PlannedCall {
  readonly kind: "glance";
}

/** A write to a listed key. See `listed-keys.ts`. */
export interface PlannedListedWrite extends PlannedCall {
  readonly kind: "enter" | "leave";
}

/**
 * A scan of listed keys. It reads some pages at a node and then continues at the next one. After the last node, it
 * begins with the first again.
 */
export interface PlannedScan extends PlannedCall {
  readonly kind: "scan";
  readonly type: ListedType;
  /** Whether the scan reads only the keys with the tag, which are in one partition. */
  readonly isTagged: boolean;
  readonly isReverse: boolean;
  readonly pageSize: number;
  readonly pagesAVisit: number;
  readonly nodes: readonly number[];
  /** The pause between two pages. */
  readonly pauseMs: number;
}

/** A watch of listed registers. It uses one node after the other, and then stays where it is. */
export interface PlannedWatch extends PlannedCall {
  readonly kind: "watch";
  readonly isTagged: boolean;
  readonly nodes: readonly number[];
  /** For each node that the watch leaves by itself, how long it stays there, and how long it pauses afterwards. */
  readonly stays: readonly { readonly forMs: number; readonly restMs: number }[];
  /** The pause between two pages. */
  readonly pauseMs: number;
}

/** An atomic batch. Its key is its number. See `batches.ts`. */
export interface PlannedBatch extends PlannedCall {
  readonly kind: "batch";
  /** Makes one of its values this much larger. */
  readonly paddingBytes: number;
}

/** A read of what a single replica has of a batch. */
export interface PlannedPeek extends PlannedCall {
  readonly kind: "peek";
}

/** A backup of one partition: of all rows at the first node, then at each of the others of what has changed since. */
export interface PlannedBackup extends PlannedCall {
  readonly kind: "backup";
  readonly partition: number;
  readonly nodes: readonly number[];
  /** Between one read and the next. */
  readonly pauseMs: number;
  /** Between two pages. */
  readonly pageMs: number;
}

/** An administrator adds a user to the cluster, or removes one. `key` is the number of the user. */
export interface PlannedUserChange extends PlannedCall {
  readonly kind: "add-user" | "remove-user";
}

/** A step of a client that revises a key, or of the owner of the key. `key` is the number of the story. See `revisions.ts`. */
export interface PlannedRevision extends PlannedCall {
  readonly kind: "revise";
  readonly step: RevisionStep;
}

/** From then on, a client writes at `level` whenever the partition of the key begins a step of a move, and reads right after. */
export interface PlannedCrossing extends PlannedCall {
  readonly kind: "crossing";
  readonly readLevel: Level;
}

/** The kind of the fault decides what its arguments mean. `amount` is in [0, 1). */
export interface PlannedFault {
  readonly kind: "fault";
  readonly fault: string;
  readonly atMs: number;
  readonly node: number;
  readonly peer: number;
  readonly forMs: number;
  readonly amount: number;
}

export type Action =
  | PlannedOperation
  | PlannedUpdate
  | PlannedLook
  | PlannedLasting
  | PlannedGlance
  | PlannedListedWrite
  | PlannedScan
  | PlannedWatch
  | PlannedBatch
  | PlannedPeek
  | PlannedBackup
  | PlannedUserChange
  | PlannedRevision
  | PlannedCrossing
  | PlannedFault;

export interface PlannedSettings {
  readonly fsync: FsyncPolicy;
  readonly maxSiblings: number;
  readonly rowCacheBytes: number;
  /** Longer than any client of a plan repeats a request. */
  readonly requestIdWindowMs: number;
  readonly maxHintWindowMs: number;
  readonly hintBudgetBytes: number;
  /** It may be small, so that some catch-ups have many pages. */
  readonly catchUpPageBytes: number;
  /** It may be low, so that some catch-ups last for seconds, like those of large partitions. */
  readonly catchUpBytesPerSecond: number;
  readonly auditIntervalMs: number;
}

export interface Plan {
  readonly seed: number;
  /** The cluster begins with so many of `REGIONS`. */
  readonly regions: number;
  readonly nodesPerRegion: number;
  /** So many nodes of each region, the first ones, run on the cores of one host. Every other node has a machine of its own. */
  readonly cores: number;
  /** The replicas of each partition in a region. If a region has more nodes, the others are fallbacks. */
  readonly replicasPerRegion: number;
  readonly partitions: number;
  readonly keys: readonly PlannedKey[];
  readonly compounds: readonly PlannedCompound[];
  readonly settings: PlannedSettings;
  /** The limits of the core that this run has drawn small. */
  readonly knobs: DrawnKnobs;
  /** By node, how far its wall clock is ahead at the start. */
  readonly clockOffsetsMs: readonly number[];
  /** The only node whose disk may lose data. The other cores of its host may lose all of it together with that node. See `DamageBudget`. */
  readonly victim: number;
  /** The kinds of faults that this run has turned on. */
  readonly swarm: readonly string[];
  /** Ordered by time. */
  readonly actions: readonly Action[];
}

export function isFault(action: Action): action is PlannedFault {
  return action.kind === "fault";
}

/** The names of the node at a position of its region, from 0, and of its host. */
export function namesOf(region: string, position: number, cores: number): { nodeId: string; host: string } {
  const isCore = cores > 1 && position < cores;
  const host = `${region}-${isCore ? 1 : position + 1}`;
  return { nodeId: isCore ? `${host}-core-${position + 1}` : host, host };
}

/** The name of a key of the plan in calls and traces. */
export function keyName({ type, isStrict }: PlannedKey | PlannedCompound, index: number): string {
  return `${isStrict ? "strict" : "loose"}-${type}-${index}`;
}

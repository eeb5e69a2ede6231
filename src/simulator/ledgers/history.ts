/** What clients did and were told. The invariants check the cluster against this. */
import type { Hlc, VersionVector } from "../../causality/index.js";
import type { WatchPosition } from "../../codec/index.js";
import type { ReadToken, ShownValue } from "../../crdt/index.js";
import type { Outcome, PartitionRow } from "../../replication/index.js";
import type { Deed, Shown } from "../plan/compounds.js";
import type { ShownLifetime } from "../plan/lifetimes.js";
import type { ListedRow, ListedType } from "../plan/listed-keys.js";
import type { Typed } from "../plan/operations.js";
import { keyName, type Level, type PlannedCompound, type PlannedKey } from "../plan/plan.js";
import type { RevisionStep } from "../plan/revisions.js";

export interface KeyUnderTest extends PlannedKey {
  readonly name: string;
}

export interface CompoundUnderTest extends PlannedCompound {
  readonly name: string;
}

/** What a client was told about a write, after all its attempts. */
interface Told {
  readonly requestId: string;
  /** The partition of its key. Set when the write is sent. */
  partition?: number | undefined;
  /** The client's session that the write belongs to. Undefined if it belongs to none. */
  readonly session: string | undefined;
  readonly startedAtMs: number;
  /** When the client got its last answer. Infinite while it has none. */
  endedAtMs: number;
  /**
   * `acknowledged`: the client was told that the write was done. `refused`: every attempt was answered with "nothing
   * was done", so the write must not be visible anywhere. `unknown`: anything else.
   */
  fate: "acknowledged" | "unknown" | "refused";
  /** Set for acknowledged writes. */
  acksReceived: number;
  fallbackAcks: number;
  /** When the attempt began that was acknowledged. */
  answeredAttemptAtMs?: number | undefined;
  /** The member that was asked in that attempt. */
  askedOf?: number | undefined;
}

/** One put or delete of a client, with all its attempts. */
export interface Write extends Told {
  readonly kind: "put" | "delete";
  readonly key: KeyUnderTest;
  /** For a put, a text that is unique in the run. For a delete, its name in the trace. */
  readonly value: string;
  /** The values that the write replaces, because its context had read them. Undefined without a context. */
  readonly observed: readonly string[] | undefined;
  /**
   * The stamps of these values. If a coordinator lost its disk, the same value may exist under two stamps, and only one
   * of them is replaced.
   */
  readonly observedStamps?: ReadonlySet<Hlc>;
  /** Whether the write asked for a later stamp than all writes that were acknowledged before. */
  readonly isOrdered?: boolean | undefined;
  /**
   * Set if a quorum of one region acknowledged the only attempt of the write: the region. In it the write has a later
   * stamp than all writes that such a quorum acknowledged before.
   */
  orderedIn?: string | undefined;
  /** Set if replicas alone acknowledged the write, and it left a value or a tombstone. */
  met?: MetLevel;
  /** The highest stamp that its context had read, including tombstones. */
  readonly readStamp?: Hlc;
  /** Set for acknowledged writes. */
  hlc: Hlc;
  /** The member that minted the dot, if the answer shows it. */
  minter: number | undefined;
  /** Set if another member answered for it, as to a retry. Its minter may have failed before the write was on its disk. */
  answeredBy?: number | undefined;
  /** The members that had the dot on their disks when the write was acknowledged. Its minter need not be among them. */
  holders?: readonly number[] | undefined;
}

/** Returns a value that the read shows although the write had replaced it. */
export function replacedIn({ texts, values }: Read, { observed, observedStamps }: Write): string | undefined {
  const isTheOne = (text: string): boolean =>
    observedStamps === undefined ||
    values.some(({ data, hlc }) => data.toString() === text && observedStamps.has(hlc));
  return observed?.find((text) => texts.includes(text) && isTheOne(text));
}

/** One change of a compound, with all its attempts. */
export interface Update extends Told {
  readonly key: CompoundUnderTest;
  /** Its name in the trace, which is also the value that it writes to a register. */
  readonly name: string;
  readonly deed: Deed;
  readonly element: number;
  /** The amount that it adds to a counter. See `counting.ts`. */
  readonly amount: bigint;
  /** Whether it has asked to follow what was acknowledged before. */
  readonly isOrdered?: boolean | undefined;
}

/** A write to a key whose values expire. */
export interface Lasting extends Told {
  readonly key: number;
  /** Unique in the run. It is the value for a register or a multi. */
  readonly text: string;
  /** The amount that it adds to a counter. */
  readonly amount: number;
  /** 0 stands for never. */
  readonly ttlMs: number;
  readonly isStrict: boolean;
}

/** A read of a key whose values expire. */
export interface Glance {
  readonly key: number;
  readonly isStrict: boolean;
  readonly startedAtMs: number;
  readonly endedAtMs: number;
  readonly shown: ShownLifetime;
}

/** A write to a listed key. */
export interface ListedWrite extends Told {
  readonly key: number;
  readonly kind: "enter" | "leave";
  /** Unique in the run. It is the value for a register. */
  readonly text: string;
  readonly level: Level;
}

/** A scan of listed keys, with the rows that it has returned so far. */
export interface Listing {
  readonly type: ListedType;
  readonly isTagged: boolean;
  readonly isReverse: boolean;
  readonly level: Level;
  readonly startedAtMs: number;
  /** When the last page arrived. Infinite before the first one. */
  endedAtMs: number;
  /** Whether the scan reached its end. */
  isComplete: boolean;
  readonly rows: ListedRow[];
}

/** An atomic batch. No other client writes to its keys. */
export interface BatchWrite extends Told {
  readonly batch: number;
}

/** A write to a key that is revised. See `revisions.ts`. */
export interface Revision extends Told {
  readonly story: number;
  readonly step: RevisionStep;
  /** Unique in the run. It is the value of a put. */
  readonly text: string;
  /** When the read that it is based on had ended. Undefined if it is based on none. */
  readonly readAtMs: number | undefined;
}

/** How many registers of a batch a single replica showed. */
interface Peek {
  readonly batch: number;
  readonly partition: number;
  readonly registers: number;
  readonly atMs: number;
}

/** A partition as a backup has it, or what has changed there since another one. */
export interface BackupRead {
  /** The member that was asked. */
  readonly node: number;
  readonly partition: number;
  readonly startedAtMs: number;
  /** When the node had taken its snapshot. */
  readonly begunAtMs: number;
  /** The node has warned that it may lack writes of these regions. */
  readonly unheardRegions?: readonly string[];
  readonly clock: VersionVector;
  readonly position: VersionVector;
  readonly isComplete: boolean;
  /** By the clock of the node. */
  readonly takenAtMs: number;
  readonly rows: readonly PartitionRow[];
  /** The one before it. */
  readonly base: BackupRead | undefined;
}

/** A change of the list of users. */
export interface UserChange {
  readonly kind: "add-user" | "remove-user";
  readonly user: string;
  /** The member that was asked. */
  readonly node: number;
  readonly startedAtMs: number;
  /** Infinity for a change that was not answered, and may have been made or not. */
  endedAtMs: number;
  /** The latest time at which the node can have made the change: by then it has answered, or its process has ended. */
  heldUntilMs: number;
  /** Every member had it then. */
  isEverywhere: boolean;
}

/** A change that a watch has shown, or a row of the scan that belongs to it. */
export interface Sight extends ListedRow {
  /** The highest stamp in the row. Zero if the row is empty. */
  readonly stamp: Hlc;
  /** Increased when the watch says that it may show older values, because it began anew or was set back. */
  readonly era: number;
  readonly atMs: number;
}

/** What a client had of its watch when it took a token. */
export interface TokenTaken {
  readonly atMs: number;
  /** By partition, where a watch continues that begins with this token. */
  readonly positions: ReadonlyMap<number, WatchPosition>;
  /** Where the watch began anew for the last time. A scan shows what existed then. */
  readonly begin: ReadonlyMap<number, WatchPosition>;
  /**
   * By name, the highest stamp that the watch has shown since then. Zero if it has shown last that the row is gone, and
   * its tombstone, too.
   */
  readonly stamps: ReadonlyMap<string, Hlc>;
}

/** A watch of listed registers, at all nodes that it used. */
export interface Following {
  readonly isTagged: boolean;
  /** Whether the scan has returned everything that existed when the watch began. */
  hasAll: boolean;
  /** Whether a node serves the watch now. */
  isServed: boolean;
  /** Whether the watch must stay at its node from now on. */
  isToStay: boolean;
  /** The changes in order. */
  readonly sights: Sight[];
  /** By name, what a client that follows the watch believes to exist. */
  readonly shown: Map<string, Sight>;
  readonly tokens: TokenTaken[];
}

/** A read of a compound. */
export interface Look {
  readonly key: CompoundUnderTest;
  /** The row that was read. Undefined if all rows were. */
  readonly row: string | undefined;
  readonly isStrict: boolean;
  readonly session: string | undefined;
  /** The number of the member that was asked. */
  readonly askedOf?: number | undefined;
  readonly startedAtMs: number;
  readonly endedAtMs: number;
  readonly shown: ReadonlyMap<string, Shown>;
}

/** The level at which an operation succeeded. */
export interface MetLevel {
  readonly level: Level;
  /** The version of the layout when a write began, or a read ended. Undefined if partitions were moving. */
  readonly layoutVersion: number | undefined;
}

export interface Read {
  readonly key: KeyUnderTest;
  readonly isStrict: boolean;
  /** Set if a quorum of one region answered: the region. */
  readonly quorumOf: string | undefined;
  readonly met?: MetLevel;
  readonly session: string | undefined;
  /** The number of the member that was asked. */
  readonly askedOf: number;
  /** Its replica was in doubt, or did not count for levels while the partition moved. Then only other replicas may have answered. */
  readonly isByOthers?: boolean;
  readonly startedAtMs: number;
  readonly endedAtMs: number;
  readonly values: readonly ShownValue[];
  readonly texts: readonly string[];
  /** The highest stamp in the row, including tombstones. Zero if the row is empty. */
  readonly stamp: Hlc;
  /**
   * The live dots of the row, and the context of the answer. A dot that the context covers and that is not live was
   * removed.
   */
  readonly token: Pick<ReadToken, "live" | "context">;
}

export class History {
  readonly keys: readonly KeyUnderTest[];
  readonly compounds: readonly CompoundUnderTest[];
  readonly writes: Write[] = [];
  readonly reads: Read[] = [];
  readonly updates: Update[] = [];
  readonly looks: Look[] = [];
  readonly lastings: Lasting[] = [];
  readonly glances: Glance[] = [];
  readonly listedWrites: ListedWrite[] = [];
  readonly listings: Listing[] = [];
  readonly followings: Following[] = [];
  readonly batches: BatchWrite[] = [];
  readonly peeks: Peek[] = [];
  readonly backups: BackupRead[] = [];
  readonly userChanges: UserChange[] = [];
  readonly revisions: Revision[] = [];
  /** The times for which a machine was suspended, the earliest first. */
  readonly suspensions: { readonly fromMs: number; readonly untilMs: number }[] = [];
  /** How often each update was applied again, because all who knew its request id had lost it. */
  readonly countedAgain = new Map<Update, number>();
  readonly #reasons = new Map<string, number>();

  constructor(keys: readonly PlannedKey[], compounds: readonly PlannedCompound[] = []) {
    this.keys = keys.map((key, i) => ({ ...key, name: keyName(key, i) }));
    this.compounds = compounds.map((key, i) => ({ ...key, name: keyName(key, i) }));
  }

  /** How often attempts had each outcome, by name. */
  get outcomes(): ReadonlyMap<string, number> {
    return this.#reasons;
  }

  count(outcome: Outcome): void {
    const name = outcome.kind === "failed" ? outcome.reason : outcome.kind;
    this.#reasons.set(name, (this.#reasons.get(name) ?? 0) + 1);
  }

  noteAppliedAgain(requestId: string, repetitions: number): void {
    for (const update of this.updates)
      if (update.requestId === requestId) this.countedAgain.set(update, repetitions);
  }

  /** All that clients asked to change, of whatever type. */
  get requests(): readonly Told[] {
    const { batches, lastings, listedWrites, revisions, updates, writes } = this;
    return [...writes, ...updates, ...lastings, ...listedWrites, ...batches, ...revisions];
  }

  writesOf(key: KeyUnderTest): Write[] {
    return this.writes.filter((write) => write.key === key);
  }

  updatesOf(key: CompoundUnderTest): Update[] {
    return this.updates.filter((update) => update.key === key);
  }

  looksAt(key: CompoundUnderTest): Look[] {
    return this.looks.filter((look) => look.key === key);
  }

  strictReadsOf(key: KeyUnderTest): Read[] {
    return this.reads.filter((read) => read.key === key && read.isStrict);
  }
}

/** All keys of one type. */
export function keysOfType(history: History, type: Typed): KeyUnderTest[] {
  return history.keys.filter((key) => key.type === type);
}

/** Whether the attempt may have changed something, judging by its answer. */
export function mayHaveApplied(outcome: Outcome): boolean {
  if (outcome.kind !== "failed") return true;
  return !NOTHING_WAS_DONE.has(outcome.reason);
}

const NOTHING_WAS_DONE: ReadonlySet<string> = new Set([
  "BAD_REQUEST",
  "CONDITION_FAILED",
  "QUORUM_UNAVAILABLE",
  "NOT_READY",
  "DRAINING",
  "OVERLOADED",
  "ROW_DAMAGED",
  "TOO_MANY_SIBLINGS",
  "CLOCK_DRIFT",
  "UNIMPLEMENTED",
  "DEADLINE_PASSED",
  "SESSION_BEHIND",
  "SESSION_LOST",
]);

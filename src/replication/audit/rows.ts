/**
 * The rows behind the differences that an audit found. They are looked up by the hashes of their keys, sent to the peer,
 * and repaired by what the peer has. Reads bypass the cache, which may still hold what the disk has lost.
 */

import { actorIncarnation, actorMember, Context, type VersionVector } from "../../causality/index.js";
import { clocksDigest, encodeRowKey, type RowKey, type RowSnapshot } from "../../codec/index.js";
import { DataType } from "../../crdt/index.js";
import { type PartitionReplica, rowBytes, touchedBeyond } from "../../replica/index.js";
import { knob } from "../../runtime/index.js";
import type { Environment } from "../environment.js";
import { ThoroughLooks } from "../operations/thorough-looks.js";
import type { DamageVotes } from "../repair/damage-vote.js";
import type { RowRepair } from "../repair/row-repair.js";

const SCAN_ROWS = 1_000;
/** Bytes of rows that are read in one turn, or sent in one message, but for one row that is larger by itself. */
export const ROWS_BYTES_MAX = 256 * 1024;

/**
 * It exists nowhere, because no key is empty, so no write has touched it. A peer leaves it out of an answer only if it cannot tell which rows the
 * writes under way have touched.
 */
export const NO_ROW = encodeRowKey(DataType.register, "", Buffer.alloc(0));

export interface FoundRow {
  readonly replica: PartitionReplica;
  readonly rowKey: RowKey;
}

/** Another replica's row: what it shows, and the clock that was its context. */
interface PeerRow {
  readonly peer: number;
  readonly clock: VersionVector;
  readonly row: RowSnapshot;
}

/** What a look at the log has found, and under which durable clock. */
interface Touched {
  readonly replica: PartitionReplica;
  readonly ours: VersionVector;
  readonly rowKeys: ReadonlySet<RowKey> | undefined;
}

export class AuditRows {
  readonly #environment: Environment;
  readonly #rowRepair: Pick<RowRepair, "repair">;
  readonly #votes: DamageVotes;
  /** The audit has a ration of its own, so that it takes nothing from reads. */
  readonly #looks: ThoroughLooks;
  /** By the clock in a message. One look at the log serves all rows of the message. */
  readonly #touched = new WeakMap<VersionVector, Touched>();

  constructor(environment: Environment, rowRepair: Pick<RowRepair, "repair">, votes: DamageVotes) {
    this.#environment = environment;
    this.#rowRepair = rowRepair;
    this.#votes = votes;
    this.#looks = new ThoroughLooks(environment.clock);
  }

  /** The rows that writes have touched which the peer's clock lacks. Undefined if it may be any row. */
  touchedBeyond(replica: PartitionReplica, theirs: VersionVector): ReadonlySet<RowKey> | undefined {
    const { durableClock } = replica;
    const known = this.#touched.get(theirs);
    if (known?.replica === replica && known.ours.equals(durableClock)) return known.rowKeys;
    const rowKeys = touchedBeyond(replica, theirs, { isThorough: this.#looks.grant(durableClock, theirs) });
    this.#touched.set(theirs, { replica, ours: durableClock.copy(), rowKeys });
    return rowKeys;
  }

  /** Whether a write that the peer's clock lacks may have touched the row. */
  isUnderWay({ replica, rowKey }: FoundRow, theirs: VersionVector): boolean {
    return this.touchedBeyond(replica, theirs)?.has(rowKey) ?? true;
  }

  /** Finds our rows whose keys have one of these hashes. It reads all keys of the partitions, page by page. */
  find(
    replicas: readonly PartitionReplica[],
    hashes: ReadonlySet<bigint>,
    done: (found: FoundRow[]) => void,
  ): void {
    const found: FoundRow[] = [];
    const queue = [...replicas];
    const scanOn = (after: RowKey | undefined): void => {
      const replica = queue[0];
      if (replica === undefined || hashes.size === 0) return done(found);
      const limit = knob("audit-list-rows", SCAN_ROWS);
      replica.rows.scan(after, limit, "durable", (error, rowKeys) => {
        if (error !== undefined) return done(found);
        for (const rowKey of rowKeys)
          if (hashes.has(replica.sketch.items.keyHash(rowKey))) found.push({ replica, rowKey });
        const isLast = rowKeys.length < limit;
        if (isLast) queue.shift();
        scanOn(isLast ? undefined : rowKeys.at(-1));
      });
    };
    scanOn(undefined);
  }

  /** Our durable row as a peer may see it; undefined while it is damaged, which begins its healing. */
  snapshot({ replica, rowKey }: FoundRow): RowSnapshot | undefined {
    replica.rows.readStored(rowKey);
    const { live, ahead, damagedAt } = replica.rows.readDurable(rowKey);
    if (damagedAt === undefined) return { rowKey, live, ahead };
    this.#rowRepair.repair(replica, rowKey);
    return undefined;
  }

  /**
   * The versions of our durable rows with these keys, in order, until they come to as much as may be read in a turn. That of a damaged
   * row is undefined.
   */
  versions(replica: PartitionReplica, rowKeys: readonly RowKey[]): Map<RowKey, bigint | undefined> {
    const versions = new Map<RowKey, bigint | undefined>();
    let bytes = 0;
    for (const rowKey of rowKeys) {
      if (bytes >= knob("audit-bytes", ROWS_BYTES_MAX)) break;
      const row = this.snapshot({ replica, rowKey });
      versions.set(rowKey, row && replica.sketch.items.versionOf(row.live));
      if (row !== undefined) bytes += sentBytes(row);
    }
    replica.listing.notePage(versions.size, bytes);
    return versions;
  }

  /** Whether our row differs from a peer's, and no write under way explains that. */
  differsForGood(replica: PartitionReplica, { clock, row }: PeerRow): boolean {
    const { items } = replica.sketch;
    const ours = replica.rows.readDurable(row.rowKey);
    if (items.versionOf(ours.live) === items.versionOf(row.live)) return false;
    return (
      ours.ahead.isEmpty && row.ahead.isEmpty && !this.isUnderWay({ replica, rowKey: row.rowKey }, clock)
    );
  }

  /**
   * Makes our row good by a peer's. Under equal knowledge a difference is damage, and is voted on; what the peer's row knows
   * and ours does not makes ours lag, and the rows join. Where ours knows more, the peer is to act: joined all the same,
   * what the peer has lost would be taken for a removal. What writes under way may have touched is left to them.
   */
  repair(
    replica: PartitionReplica,
    { peer, clock, row }: PeerRow,
    done: (isRepaired: boolean) => void,
  ): void {
    const { rowKey } = row;
    const ours = this.snapshot({ replica, rowKey });
    const { items } = replica.sketch;
    if (ours === undefined || items.versionOf(ours.live) === items.versionOf(row.live)) return done(false);
    if (this.isUnderWay({ replica, rowKey }, clock) || replica.rows.refusesRepair(rowKey, row))
      return done(false);
    const theirContext = new Context(clock).joined(row.ahead);
    const ourContext = new Context(replica.durableClock).joined(ours.ahead);
    if (!ourContext.includesDotsOf(row.ahead)) {
      if (this.#isOnItsWay(replica, row.ahead, ourContext)) return done(false);
      replica.join(rowKey, { live: row.live, context: theirContext });
      this.#environment.counters.add("rows_repaired");
      return done(true);
    }
    if (!theirContext.includesDotsOf(ours.ahead)) return done(false);
    this.#votes.hold({ replica, rowKey, peer, theirs: row.live, done });
  }

  /**
   * Whether we lack a dot whose author is a replica that we reach. Its log will bring the dot together with the rest of its write. The audit
   * goes row by row, and would show a part of an atomic batch.
   */
  #isOnItsWay({ partition }: PartitionReplica, ahead: Context, ours: Context): boolean {
    const { liveness, view } = this.#environment;
    return [...ahead.vector.dots, ...ahead.dots].some(({ actor, counter }) => {
      const member = actorMember(actor);
      if (ours.covers(actor, counter) || !view.isReplica(partition, member)) return false;
      return liveness.isAlive(member) && liveness.incarnationOf(member) === actorIncarnation(actor);
    });
  }

  /** Stands for our durable clocks of these partitions. */
  clocks(partitions: Iterable<number>): bigint {
    const sorted = [...new Set(partitions)].sort((a, b) => a - b);
    return clocksDigest(
      sorted.flatMap((partition) => this.#environment.replica(partition)?.durableClock ?? []),
    );
  }
}

/** With its key, as it is sent. */
export function sentBytes(row: RowSnapshot): number {
  return row.rowKey.length + rowBytes(row);
}

/** 32 bits that stand for a clock: enough to tell who need not be compared now. */
export function clockDigest(clock: VersionVector): number {
  return Number(clocksDigest([clock]) & 0xffffffffn);
}

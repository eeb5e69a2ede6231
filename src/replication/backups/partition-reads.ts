/**
 * Reads partitions for backups, each at one moment. Before it takes the snapshot, the node waits until its replica has all that
 * was acknowledged by then; a replica that stays behind, or is in doubt, refuses, and the reader goes on to another one.
 *
 * A replica in the middle of a catch-up may have half of a batch, and rows that its position does not tell of. It waits for the rest, or leaves
 * the read to a neighbour. If no neighbour is better off, it serves, because a region that is cut off needs its backups most.
 */
import { VersionVector } from "../../causality/index.js";
import { changedRows, type PartitionReplica, type PartitionSnapshot } from "../../replica/index.js";
import type { Fill } from "../bounds.js";
import type { Environment } from "../environment.js";
import { failure } from "../operations/failures.js";
import type { Failure } from "../operations/operation.js";
import { type Acknowledged, acknowledgedWrites } from "./acknowledged-writes.js";
import { PartitionRead, type PartitionReadHandle, type Rest } from "./partition-read.js";
import { RowSelection } from "./row-selection.js";

/** Each keeps what was overwritten since on the disk, and a page in memory. Most of them wait for the clocks of far replicas. */
const READS_MAX = 32;
/** Longest wait for what the replica lacks, and how often it is looked at. Readers allow for it with `FIRST_MESSAGE_MS_MIN`. */
const BEHIND_MS = 5_000;
const LOOK_MS = 5;

export interface PartitionReadPlan {
  readonly partition: number;
  /** The position of an earlier read: rows that have not changed since are left out. Undefined: all rows. */
  readonly since: VersionVector | undefined;
  /** Undefined: of all. */
  readonly bucket: string | undefined;
  /** Only keys that begin with it. */
  readonly prefix: Buffer;
}

/** A read that has begun, or is about to. */
interface Open {
  fail(why: Failure): void;
}

export class PartitionReads {
  readonly #environment: Environment;
  readonly #fetch: (partition: number) => void;
  readonly #doubtsLayout: () => boolean;
  readonly #open = new Set<Open>();

  /**
   * @param fetch asks for what a partition lacks, soon
   * @param doubtsLayout whether other members may have what the node takes for its only copies
   */
  constructor(environment: Environment, fetch: (partition: number) => void, doubtsLayout: () => boolean) {
    this.#environment = environment;
    this.#fetch = fetch;
    this.#doubtsLayout = doubtsLayout;
  }

  get fill(): Fill {
    return { size: this.#open.size, max: READS_MAX };
  }

  /**
   * Calls back with a read of the partition at one moment, later than the call, or with why there is none. Whoever gets it closes
   * it.
   */
  begin(plan: PartitionReadPlan, done: (read: PartitionReadHandle | Failure) => void): void {
    const replica = this.#environment.replica(plan.partition);
    if (replica === undefined) return done(NOT_HELD);
    if (replica.doubt !== undefined) return done(IN_DOUBT);
    if (this.#doubtsLayout()) return done(IN_DOUBT);
    if (this.#open.size >= READS_MAX) return done(FULL);
    const opening: Open = {
      fail: (why) => {
        if (this.#open.delete(opening)) done(why);
      },
    };
    this.#open.add(opening);
    const { fetchedUnder } = replica;
    const hasPosition = positionCheck(replica);
    acknowledgedWrites(this.#environment, replica, (acknowledged) => {
      if ("kind" in acknowledged) return opening.fail(acknowledged);
      const wanted = acknowledged.dots.copy();
      if (plan.since !== undefined) wanted.join(openDots(plan.since));
      // The rest of a catch-up is not waited for if no replica that has answered can bring it.
      const isStuck = !acknowledged.dots.includes(fetchedUnder.beyond(replica.durableClock));
      const isReady = (): boolean =>
        !this.#environment.liveness.isComparingClocks &&
        holdsAll(replica, wanted) &&
        hasPosition() &&
        (isStuck || !replica.isPartial);
      this.#whenReady(replica, isReady, opening, () => {
        // What only an earlier backup has seen may be lost for good. All rows are read then.
        if (!holdsAll(replica, acknowledged.dots)) return opening.fail(BEHIND);
        this.#take(replica, plan, acknowledged, opening, (read) => {
          this.#open.delete(opening);
          this.#open.add(read);
          done(read);
        });
      });
    });
  }

  /** Ends all reads, because the node ends or its disk needs the room. */
  end(why: Failure): void {
    for (const read of [...this.#open]) read.fail(why);
  }

  /** Calls back once the replica is ready, or has waited for long enough. */
  #whenReady(replica: PartitionReplica, isReady: () => boolean, opening: Open, done: () => void): void {
    const { clock, timers } = this.#environment;
    if (isReady()) return done();
    this.#fetch(replica.partition);
    const endMs = clock.monotonicMs() + BEHIND_MS;
    const timer = timers.every(LOOK_MS, () => {
      const isOpen = this.#open.has(opening);
      if (isOpen && !isReady() && clock.monotonicMs() < endMs) return;
      timer.cancel();
      if (isOpen) done();
    });
  }

  #take(
    replica: PartitionReplica,
    plan: PartitionReadPlan,
    { hasWholeNeighbour, unheardRegions }: Acknowledged,
    opening: Open,
    done: (read: PartitionRead) => void,
  ): void {
    // A doubt that has just ended is still in the record on the disk.
    this.#environment.commit.whenDurable(() =>
      replica.snapshot((snapshot) => {
        const takenAtMs = Math.floor(this.#environment.liveness.expiryNowMs());
        const { record } = snapshot;
        if (record === undefined || record.doubt !== undefined || !this.#open.has(opening)) {
          snapshot.close();
          return opening.fail(IN_DOUBT);
        }
        if (hasWholeNeighbour && !record.clock.includes(replica.fetchedUnder)) {
          snapshot.close();
          return opening.fail(PARTIAL);
        }
        const selection = new RowSelection(plan.bucket, plan.prefix);
        const holdsSince = plan.since && holdsPosition(snapshot, plan.since);
        const since = holdsSince === true ? plan.since : undefined;
        restOf(snapshot, since, selection, (rest) => {
          if (!this.#open.has(opening)) return snapshot.close();
          const read: PartitionRead = new PartitionRead(record.clock, rest, {
            snapshot,
            selection,
            takenAtMs,
            unheardRegions,
            holdsSince,
            // The replica finds the damage in its own row, and heals it.
            damaged: (rowKey) => replica.rows.readStored(rowKey),
            closed: () => this.#open.delete(read),
          });
          done(read);
        });
      }),
    );
  }
}

/**
 * After all copies were repaired, the clock is empty until the first row is announced (rule 8). A later read could not tell by such a position that
 * the rows are lost. The returned function says whether the clock has a dot, or needs none.
 */
function positionCheck({ aheadRows, durableClock, rows }: PartitionReplica): () => boolean {
  let mayHaveRows = durableClock.size === 0 && rows.mayBeAhead;
  if (mayHaveRows)
    aheadRows.list(undefined, (rowKeys = []) => {
      mayHaveRows = rowKeys.length > 0;
    });
  return () => !mayHaveRows || durableClock.size > 0;
}

function restOf(
  snapshot: PartitionSnapshot,
  since: VersionVector | undefined,
  selection: RowSelection,
  done: (rest: Rest) => void,
): void {
  const all: Rest = { kind: "all", ranges: selection.ranges };
  if (since === undefined) return done(all);
  changedRows(
    snapshot,
    since,
    (rowKey) => selection.has(rowKey),
    (rowKeys) => done(rowKeys === undefined ? all : { kind: "changed", rowKeys }),
  );
}

/** Undefined if the replica cannot tell. Closed dots are missing only if all copies were lost, so they count as held unless it knows better. */
function holdsPosition(snapshot: PartitionSnapshot, position: VersionVector): boolean | undefined {
  return snapshot.hasApplied(position.dots) !== false && snapshot.hasApplied(openDots(position).dots);
}

/** What is closed in a position, all replicas hold the same of, whether they have closed it or not. */
function openDots(position: VersionVector): VersionVector {
  return VersionVector.from(position.entries().filter(([actor]) => !position.isClosed(actor)));
}

function holdsAll({ doubt, durableClock }: PartitionReplica, dots: VersionVector): boolean {
  return doubt === undefined && durableClock.includes(dots);
}

const NOT_HELD = failure(
  "NOT_READY",
  "this node holds no replica of the partition; nothing was read: ask a node that the layout names for it",
);
const IN_DOUBT = failure(
  "NOT_READY",
  "this node's replica of the partition may lack writes, and catches up; nothing was read: use another replica",
);
const BEHIND = failure(
  "NOT_READY",
  "this node's replica of the partition lacks writes that others have, and did not get them in time; nothing was read: use another replica, or try again",
);
const PARTIAL = failure(
  "NOT_READY",
  "this node's replica of the partition is in the middle of a catch-up, so its rows are of different moments; nothing was read: use another replica",
);
const FULL = failure(
  "OVERLOADED",
  `${READS_MAX} partitions are being read on this node, the most at a time; nothing was read: try again when one has ended`,
);

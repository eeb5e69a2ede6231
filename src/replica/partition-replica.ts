/**
 * One replica of one partition: its clock, its log and its rows. No other code changes them. Every change puts data, log
 * entry and clock into the batch of the turn, so they reach the disk together or not at all (rule 1).
 *
 * The clock advances by an in-order change or a completed catch-up, and never because a dot appeared in some context
 * (rule 6).
 */
import type { Actor, Dot, HybridClock, VersionVector } from "../causality/index.js";
import {
  type CatchUpPointer,
  type Delta,
  type Doubt,
  type LogNotes,
  type PartitionRecord,
  type RequestRecord,
  type RowKey,
  rowKeyType,
  sealRecord,
  writePartition,
} from "../codec/index.js";
import {
  applyNext,
  DataType,
  type Intent,
  joinRow,
  type LiveDot,
  type Row,
  type RowState,
  rowState,
  stamped,
  stripped,
} from "../crdt/index.js";
import { type GroupCommit, partitionKey, type StoreKey } from "../storage/index.js";
import { AheadRows } from "./ahead-rows.js";
import type { ConflictLog } from "./conflict-log.js";
import { mayCoordinate, type ReplicaPeers } from "./doubt.js";
import { reclaimOfRow, rowExpiryMs } from "./expirations.js";
import { FetchedClock } from "./fetched-clock.js";
import { ForgottenActors, forgottenKey, type StoredForgotten } from "./forgotten-actors.js";
import { KeyListing } from "./key-listing.js";
import type { DotJournal } from "./log/dot-journal.js";
import { DotLog, type StoredLog } from "./log/dot-log.js";
import { FormerLog } from "./log/former-log.js";
import { type PartitionLog, rowsOfRequest } from "./log/partition-log.js";
import { PartitionCopy } from "./partition-copy.js";
import type { PartitionSketch } from "./partition-sketch.js";
import { PartitionSnapshot } from "./partition-snapshot.js";
import { type DamageEvent, RowStore } from "./row-store.js";
import { Tombstones } from "./tombstones.js";

/**
 * How many request ids of each actor are searched for a lost write, the latest first. Clients retry soon or not at all.
 */
const LOST_REQUESTS_MAX = 10_000;

/** What a replica needs from its node. */
interface ReplicaEnvironment {
  readonly commit: GroupCommit;
  /** Undefined until the upgrade of the node is finalized: then its logs are as format 1 has them. */
  readonly journal: DotJournal | undefined;
  readonly hlc: HybridClock;
  readonly conflicts?: ConflictLog | undefined;
  /** The replica's clock or doubt has changed. The node has to save it in the batch of this turn. */
  markDirty(replica: PartitionReplica): void;
  /** Reports that a record failed its checksum, that a damaged one was met again, or that it was repaired. */
  reportDamage(partition: number, rowKey: RowKey, news: DamageEvent): void;
}

type ApplyResult =
  /** The change is in the batch of this turn. */
  | "applied"
  /** The replica had the dot already. It is acknowledged again once it is durable. */
  | "duplicate"
  /** Earlier dots of this actor are missing. They have to be fetched, and are never skipped (rule 4). */
  | "gap";

type RequestTrace =
  | {
      /**
       * `announced`: this replica has the log entry and cannot vouch for the row. A catch-up that is under way may not
       * have brought it yet, or its record is damaged.
       */
      readonly kind: "applied" | "announced";
      readonly dot: RequestRecord;
    }
  /** Some node applied the request, but the record of it cannot be read, or its write may be lost. */
  | { readonly kind: "damaged" };

/** What the store has of a replica, beside its rows and its log. */
export interface StoredReplica extends PartitionRecord {
  readonly forgotten?: StoredForgotten | undefined;
  readonly fetchedUnder?: VersionVector | undefined;
}

export class PartitionReplica {
  readonly partition: number;
  readonly rows: RowStore;
  readonly aheadRows: AheadRows;
  readonly tombstones: Tombstones;
  readonly copy: PartitionCopy;
  readonly log: PartitionLog;
  readonly sketch: PartitionSketch;
  readonly forgotten: ForgottenActors;
  readonly listing = new KeyListing();
  readonly #environment: ReplicaEnvironment;
  readonly #key: StoreKey;
  readonly #clock: VersionVector;
  readonly #durableClock: VersionVector;
  readonly #floor: VersionVector;
  /**
   * The last dot that this process minted here before it gave up an earlier replica of the partition. The replica must have it
   * again before it mints, or one dot would name two writes.
   */
  mintedBefore: Dot | undefined;
  #doubt: Doubt | undefined;
  /** The clock as the batch on its way to the disk has it. Undefined if that batch does not change it. */
  #saved: VersionVector | undefined;
  /** The batch of this turn will save the replica. */
  #isSaveDue = false;
  #whenAdvanced: (() => void) | undefined;
  readonly #fetched: FetchedClock;

  constructor(
    partition: number,
    record: StoredReplica,
    sketch: PartitionSketch,
    environment: ReplicaEnvironment,
    stored?: StoredLog,
  ) {
    this.partition = partition;
    this.sketch = sketch;
    this.#environment = environment;
    this.#key = partitionKey(partition);
    this.#clock = record.clock;
    this.#durableClock = record.clock.copy();
    this.#floor = record.floor;
    this.forgotten = new ForgottenActors(record.floor, record.forgotten);
    this.#doubt = record.doubt;
    this.#fetched = new FetchedClock(partition, environment.commit, record.fetchedUnder);
    this.rows = new RowStore(
      partition,
      environment.commit,
      { clock: this.#clock, durableClock: this.#durableClock, fetched: this.#fetched },
      sketch,
      (rowKey, news) => environment.reportDamage(partition, rowKey, news),
    );
    this.aheadRows = new AheadRows(partition, environment.commit, this.rows);
    const { commit, journal } = environment;
    this.log =
      journal === undefined
        ? new FormerLog(partition, commit, { clock: this.#clock, floor: this.#floor })
        : new DotLog(partition, commit, journal, this.#clock, stored);
    this.tombstones = new Tombstones(partition, environment.commit, this.rows);
    this.copy = new PartitionCopy(partition, environment.commit, this.rows, this.log);
    if (this.log.hasLostRequests) this.#raiseFloorAboveGaps(this.#floor);
  }

  /** The dots that were applied, durable or not. Read only. */
  get clock(): VersionVector {
    return this.#clock;
  }

  /** The dots that were applied and are durable. Only this clock is sent to other nodes. Read only. */
  get durableClock(): VersionVector {
    return this.#durableClock;
  }

  /** The log was trimmed up to here. Read only. */
  get floor(): VersionVector {
    return this.#floor;
  }

  /** Another replica needs these notes when it takes over the floor of this one. */
  get logNotes(): LogNotes {
    return { hasLostRequests: this.log.hasLostRequests, forgotten: this.forgotten.toVector() };
  }

  get doubt(): Doubt | undefined {
    return this.#doubt;
  }

  /** See `FetchedClock`. A vector that was returned never changes. */
  get fetchedUnder(): VersionVector {
    return this.#fetched.dots;
  }

  /** Whether a catch-up has brought some rows and not the others, so that the rows on the disk are of different moments. */
  get isPartial(): boolean {
    return !this.#durableClock.includes(this.fetchedUnder);
  }

  /**
   * Whether the replica may mint writes; see `mayCoordinate`. The removal of its source can leave it with nobody to hear while it still has a
   * part of a copy. Its writes would be discarded with that.
   */
  mayMint(peers: ReplicaPeers): boolean {
    return !this.rows.isCopying && mayCoordinate(this.#doubt, peers) && !this.lacksOwnDots;
  }

  /** See `mintedBefore`. */
  get lacksOwnDots(): boolean {
    const own = this.mintedBefore;
    return own !== undefined && !this.#clock.covers(own.actor, own.counter);
  }

  /** False once the node has given up the replica. Work that has waited for the disk or a peer checks this before it goes on. */
  get isHeld(): boolean {
    return this.rows.isHeld;
  }

  /**
   * The partition leaves the node. From now on, this replica changes no row and does not save its clock. The partition may come back as another
   * replica, which uses the same keys of the store.
   */
  giveUp(): void {
    this.rows.giveUp();
  }

  /** Sets the function to call when the durable clock has advanced. Undefined removes it. */
  set onAdvance(listener: (() => void) | undefined) {
    this.#whenAdvanced = listener;
  }

  setDoubt(doubt: Doubt | undefined): void {
    this.#doubt = doubt;
    this.#saveSoon();
    this.#environment.markDirty(this);
  }

  /**
   * Mints the next dot of `actor` for the change of one row. `following` more dots of the same write come directly
   * after it.
   */
  mint(
    actor: Actor,
    rowKey: RowKey,
    row: Row,
    intent: Intent,
    { requestId, following }: Pick<Delta, "requestId" | "following">,
  ): Delta {
    const hlc = this.#environment.hlc.next();
    const delta: Delta = {
      partition: this.partition,
      actor,
      counter: this.#clock.get(actor) + 1,
      hlc,
      rowKey,
      requestId,
      following,
      payload: intent.payload === undefined ? undefined : stamped(intent.payload, hlc),
      replaced: dotsOf(intent.replaced),
    };
    this.#enter(row, delta);
    return delta;
  }

  /**
   * Announces a whole row again under the next dot of `actor`, because its `ahead` has dots of past actors (rule 8).
   * The payloads keep their dots, so several replicas may announce the same row. Undefined if there is nothing to
   * announce.
   */
  announce(actor: Actor, rowKey: RowKey, isPast: (actor: Actor) => boolean): Delta | undefined {
    const row = this.rows.readPending(rowKey);
    if (row.damagedAt !== undefined) return undefined;
    const actors = this.aheadRows.unannounced(rowKey, row.ahead, isPast);
    if (actors.length === 0) return undefined;
    const announced = { state: rowState(row, this.#clock), actors };
    const delta = { ...this.#bareDelta(actor, rowKey), announced };
    this.#enter(row, delta);
    return delta;
  }

  /**
   * Removes what has expired of a row, under the next dot of `actor`. Undefined if nothing has to be removed. If the
   * row no longer expires at `expiresAtMs`, that entry of the index is removed, too.
   */
  reclaim(actor: Actor, rowKey: RowKey, expiresAtMs: number, nowMs: number): Delta | undefined {
    const row = this.rows.readPending(rowKey);
    const change = reclaimOfRow(rowKey, row, nowMs);
    if (rowExpiryMs(rowKey, row.live) !== expiresAtMs) this.rows.expirations.replace(rowKey, expiresAtMs, 0);
    if (change === undefined) return undefined;
    const { payload, replaced } = change;
    const delta = { ...this.#bareDelta(actor, rowKey), payload, replaced: dotsOf(replaced) };
    this.#enter(row, delta);
    return delta;
  }

  /** Closes the actors of a member up to an incarnation. Call it once all replicas hold the same dots of them. */
  closeActors(member: number, incarnation: number): void {
    this.#clock.close(member, incarnation);
    this.rows.mayBeAhead = true;
    this.#saveSoon();
  }

  /**
   * Forgets closed actors, once every replica has closed them. Their entries in the clocks and the rest of their log
   * are removed.
   */
  forgetActors(member: number, incarnation: number): void {
    this.#floor.close(member, incarnation);
    for (const [actor, counter] of this.#clock.entries())
      if (this.#floor.isClosed(actor)) this.forgotten.add(actor, counter);
    for (const vector of [this.#clock, this.#saved, this.#durableClock, this.#floor])
      vector?.forget(this.#floor);
    this.#saveForgotten();
    this.#saveSoon();
  }

  /** Applies the mutation of another node if it is the next one of its actor. */
  apply(delta: Delta): ApplyResult {
    const held = this.#clock.get(delta.actor);
    if (delta.counter <= held) return "duplicate";
    if (delta.counter > held + 1) return "gap";
    this.#environment.hlc.observe(delta.hlc);
    this.#enter(this.rows.readPending(delta.rowKey), delta);
    return "applied";
  }

  /**
   * Joins the whole row of another replica, for read repair and catch-up. The clock does not change. `soon` is the
   * clock at the end of this turn.
   */
  join(rowKey: RowKey, state: RowState, soon: VersionVector = this.#clock): void {
    for (const dot of state.live) this.#environment.hlc.observe(dot.payload.hlc);
    const row = this.rows.readPending(rowKey);
    this.#environment.conflicts?.noteJoin(rowKey, row, this.#clock, state);
    this.rows.write(rowKey, row, stripped(joinRow(rowKeyType(rowKey), row, this.#clock, state), soon));
  }

  /** Notes that a catch-up has brought rows as they were under this clock, which the replica does not adopt in the same batch. */
  noteFetched(clock: VersionVector): void {
    if (this.isHeld) this.#fetched.add(clock, this.#durableClock);
  }

  /**
   * Replaces a row by what the other replicas show, if this replica lacks no dot of it and its record is wrong (rule
   * 14). The row's `ahead` is kept.
   */
  restore(rowKey: RowKey, live: readonly LiveDot[]): void {
    for (const dot of live) this.#environment.hlc.observe(dot.payload.hlc);
    const row = this.rows.readStored(rowKey);
    this.rows.write(rowKey, row, { live, ahead: row.ahead, damagedAt: undefined });
  }

  /**
   * Stores the log entries that a catch-up brought. Those of overwritten and removed dots are stored, too, because
   * other replicas may catch up from this one (rule 7).
   */
  addPointers(pointers: readonly CatchUpPointer[]): void {
    for (const pointer of pointers) {
      if (this.#clock.covers(pointer.actor, pointer.counter)) continue;
      this.log.add(pointer.actor, pointer.counter, pointer.entry);
    }
  }

  /**
   * Raises the clock to the target of a completed catch-up, after its rows and log entries were stored. `floor` is the
   * source's floor if its log was trimmed.
   *
   * @param forgotten what the source knows of the actors that its floor has closed
   */
  adopt(target: VersionVector, floor: VersionVector | undefined, forgotten?: VersionVector): void {
    for (const [actor, counter] of floor?.entries() ?? [])
      if (!this.#clock.covers(actor, counter)) this.#floor.raise(actor, counter);
    for (const [member, incarnation] of floor?.closed() ?? [])
      if (incarnation > this.#clock.closedUpTo(member)) this.#floor.close(member, incarnation);
    if (forgotten !== undefined) this.forgotten.takeOver(forgotten);
    else if (floor !== undefined) this.forgotten.markUnknown(this.#floor);
    if (floor !== undefined) this.#saveForgotten();
    // The lost entries may be those that this catch-up had brought before a restart.
    const checked = this.log.hasLostRequests ? this.#clock.copy() : undefined;
    this.#clock.join(target);
    this.#clock.forget(this.#floor);
    if (checked !== undefined) this.#raiseFloorAboveGaps(checked);
    this.#saveSoon();
  }

  /** Raises the floor, because a log entry is lost. Peers that need dots up to here get a full sync from now on. */
  raiseFloor(actor: Actor, counter: number): void {
    this.#floor.raise(actor, counter);
    this.#saveSoon();
  }

  /**
   * Trims the log up to here, with its request ids, and a limited part of it at once. The floor rises in the same batch (rule 7). Returns
   * the number of removed entries, and whether all is done.
   */
  trimLog(upTo: VersionVector): Omit<ReturnType<PartitionLog["trim"]>, "upTo"> {
    const { upTo: reached, ...trimmed } = this.log.trim(upTo, this.#floor);
    for (const [actor, counter] of reached.entries())
      if (counter > this.#floor.get(actor)) this.raiseFloor(actor, counter);
    return trimmed;
  }

  /** What this replica knows of a request id, durable or not. Undefined if it knows nothing. */
  findRequest(requestId: string): RequestTrace | undefined {
    const dot = this.log.findRequest(requestId);
    if (dot === undefined) return undefined;
    if (dot === "damaged") return { kind: "damaged" };
    // A catch-up may have brought the pointer, and lost its source before the rows came.
    const mayBeLost = this.forgotten.mayBeLost(this.#clock, dot.actor, dot.counter);
    if (mayBeLost && !this.#showsRequest(dot, requestId)) return { kind: "damaged" };
    const isHere =
      this.#clock.covers(dot.actor, dot.counter) &&
      rowsOfRequest(this.log, dot, requestId).every(
        (row) => this.rows.readPending(row).damagedAt === undefined,
      );
    return { kind: isHere ? "applied" : "announced", dot };
  }

  /**
   * Whether each row of a request has its dot, or a later one of the same actor, which has taken its place. Only in a multi may a later
   * dot stand beside an earlier one.
   */
  #showsRequest(last: Dot, requestId: string): boolean {
    const rowKeys = rowsOfRequest(this.log, last, requestId);
    const isShown = (rowKey: RowKey, back: number): boolean => {
      const written = last.counter - back;
      const isMulti = rowKeyType(rowKey) === DataType.multi;
      return this.rows
        .readPending(rowKey)
        .live.some(
          ({ actor, counter }) =>
            actor === last.actor && (isMulti ? counter === written : counter >= written),
        );
    };
    return rowKeys.length > 0 && rowKeys.every(isShown);
  }

  /**
   * Accepts a damaged row as it is, once no other replica has the writes that it lacks. The request ids of these writes
   * are removed, because a client that retries one must not hear that it was applied. If such a write changed other
   * rows, too, a retry would apply it to them twice, so its state stays unknown.
   */
  acceptLoss(rowKey: RowKey): void {
    const { ahead, damagedAt } = this.rows.readPending(rowKey);
    if (damagedAt === undefined) return;
    for (const actor of ahead.actorsMissing(damagedAt)) {
      const upTo = damagedAt.counterOf(actor);
      const first = Math.max(this.floor.get(actor), upTo - LOST_REQUESTS_MAX) + 1;
      for (let counter = first; counter <= upTo; counter++)
        if (!ahead.covers(actor, counter)) this.log.dropRequest(actor, counter, rowKey);
    }
    this.rows.acceptLoss(rowKey);
  }

  /** Calls back with a snapshot of this replica as it is on disk. There is no call if the disk fails first. */
  snapshot(done: (snapshot: PartitionSnapshot) => void): void {
    PartitionSnapshot.take(this.#environment.commit, this, done);
  }

  /**
   * Writes the clock, floor and doubt in the batch of this turn, as the last thing that changes the batch. A replica that was given up
   * writes nothing, and operations that are under way still find the clock as of this batch.
   */
  save(): void {
    this.#isSaveDue = false;
    this.#saved = this.#clock.copy();
    if (!this.isHeld) return;
    this.#fetched.removeIfCovered(this.#clock);
    const key = this.#key;
    const record = { clock: this.#clock, floor: this.#floor, doubt: this.#doubt };
    this.#environment.commit.put(
      key,
      sealRecord(key, (writer) => writePartition(writer, record)),
    );
  }

  /**
   * The clock, floor or doubt has changed. The durable clock follows once the batch is on the disk, and before anything else that waits
   * for what the batch writes here.
   */
  #saveSoon(): void {
    if (this.#isSaveDue) return;
    this.#isSaveDue = true;
    this.#environment.markDirty(this);
    this.#environment.commit.firstWhenDurable(this.#noteDurable);
  }

  #saveForgotten(): void {
    if (!this.isHeld || this.#floor.lastClosed.length === 0) return;
    this.#environment.commit.put(
      forgottenKey(this.partition),
      this.forgotten.seal(this.partition, this.#floor),
    );
  }

  readonly #noteDurable = (): void => {
    if (this.#saved === undefined) return;
    this.#durableClock.become(this.#saved);
    this.#saved = undefined;
    this.#whenAdvanced?.();
  };

  /** A part of the log was damaged, and is gone. Whoever needs it gets a full sync. Only the dots beyond `checked` are looked at. */
  #raiseFloorAboveGaps(checked: VersionVector): void {
    for (const [actor, end] of this.#clock.entries()) {
      let next = Math.max(this.#floor.get(actor), checked.get(actor)) + 1;
      let lost = 0;
      for (const counter of this.log.countersAfter(actor, next - 1)) {
        if (counter > end) break;
        if (counter > next) lost = counter - 1;
        next = counter + 1;
      }
      if (next <= end) lost = end;
      if (lost > 0) this.raiseFloor(actor, lost);
    }
  }

  /** The next delta of `actor`, without a request id and without any change. */
  #bareDelta(actor: Actor, rowKey: RowKey): Delta {
    const counter = this.#clock.get(actor) + 1;
    const hlc = this.#environment.hlc.next();
    const nothing = { requestId: undefined, following: 0, payload: undefined, replaced: [] };
    return { partition: this.partition, actor, counter, hlc, rowKey, ...nothing };
  }

  #enter(row: Row, delta: Delta): void {
    const type = rowKeyType(delta.rowKey);
    this.#environment.conflicts?.noteDelta(row, this.#clock, delta);
    if (delta.announced === undefined)
      this.rows.write(delta.rowKey, row, applyNext(type, row, this.#clock, delta));
    else {
      const joined = joinRow(type, row, this.#clock, delta.announced.state);
      this.#clock.raise(delta.actor, delta.counter);
      this.rows.write(delta.rowKey, row, stripped(joined, this.#clock));
      this.aheadRows.markAnnounced(delta.rowKey, delta.announced);
    }
    this.log.add(delta.actor, delta.counter, delta);
    this.#saveSoon();
  }
}

/** Copies the dots without their payloads. */
function dotsOf(dots: readonly Dot[]): Dot[] {
  return dots.map(({ actor, counter }) => ({ actor, counter }));
}

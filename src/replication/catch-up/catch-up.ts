/**
 * The receiving side of catch-up. There is one session for each partition, and the receiver asks for one page at a time,
 * so it sets the pace. Rows and pointers of a page go to the store as they arrive. The clock is adopted with the last
 * page (rule 6), after the sender's stamp was merged (rule 9).
 *
 * A session that loses its source keeps its position and continues with the next source that covers its target. One that
 * the end of the node interrupts continues after the next start. A copy can only continue with its own source; see `CopyResumption`.
 */
import { Context, VersionVector } from "../../causality/index.js";
import {
  type CatchUpCopyPage,
  type CatchUpLogPage,
  type CatchUpPage,
  type CatchUpRequest,
  type CatchUpRowPage,
  CodecError,
  FEATURES,
  type RowKey,
} from "../../codec/index.js";
import { aboveFloor, isUnfilled, mayCoordinate, type PartitionReplica } from "../../replica/index.js";
import { knob, type Timer } from "../../runtime/index.js";
import type { Fill } from "../bounds.js";
import type { Environment } from "../environment.js";
import type { ReplicationSettings } from "../replication-settings.js";
import { CopyResumption } from "./copy-resumption.js";
import { CatchUpIntake } from "./intake.js";
import { PageRows } from "./page-rows.js";
import {
  type CatchUpReport,
  notBrought,
  noteLeftOut,
  noteShown,
  type Progress,
  progressFrom,
  reportOf,
  skipHeld,
} from "./progress.js";
import { type CatchUpRecord, catchUpKey, sealCatchUp, sealCopy } from "./record.js";
import { CatchUpSender } from "./sender.js";

const SESSIONS_MAX = 32;
/**
 * This part of the sessions is kept for replicas without doubt. They serve clients, and one that misses a dot acknowledges
 * nothing later of its actor. Without these sessions, it would wait until all new partitions of the node are filled.
 */
const SERVING_PART = 1 / 4;
/** So many partitions at a time move to this node at a bounded pace. More would be no faster, and hold up other replicas for days. */
const BOUNDED_MAX = 4;
/** More sessions than this at once mean that much is missing, beyond the usual gaps of live traffic. */
const BUSY_SESSIONS = 4;
const BUSY_FOR_MS = 1_000;
const PAGE_TIMEOUT_MS = 5_000;
/**
 * After so many copies of a partition that did not end, a catch-up fills it. That is many times slower, but it keeps its progress, so it
 * also ends where nodes or links never last for a whole copy.
 */
const COPY_TRIES = 2;
/** An interrupted copy asks again after this time. */
const REPEAT_MS = 500;
/** A replica counts as being filled for so long after a page. It is longer than a round of anti-entropy, which asks. */
const FILLING_FOR_MS = 3_000;
/**
 * Of the receiver's own rows, so many are looked at in a turn, and no more are removed once they come to so many bytes. The
 * batch keeps what they were until it is durable.
 */
const OWN_ROWS_PAGE = 256;
const OWN_ROWS_BYTES = 256 * 1024;

interface CatchUpHooks {
  /** Whether the peer last said that its replica is in doubt. */
  isInDoubt(partition: number, peer: number): boolean;
  /** The replica now holds everything that the source's clock covered. Called in the turn that writes it. */
  adopted(replica: PartitionReplica, source: number, isAllOfSource: boolean): void;
  /** The source cannot serve this partition. */
  refused(replica: PartitionReplica, source: number): void;
  /** A session has ended, so another partition may begin one. */
  ended(): void;
}

interface Session {
  readonly id: number;
  readonly replica: PartitionReplica;
  readonly source: number;
  readonly progress: Progress;
  /** What the source was known to have at the beginning. */
  readonly sourceClock: VersionVector;
  /** Fires when the requested page is overdue, or when the next page is to be requested. */
  timeout: Timer | undefined;
  /** Only a copy has it, if its source sends keys in order. */
  resumption?: CopyResumption;
}

export class CatchUp {
  readonly #environment: Environment;
  readonly #hooks: CatchUpHooks;
  readonly #sessions = new Map<number, Session>();
  /** Progress of sessions that lost their source. */
  readonly #kept = new Map<number, Progress>();
  /** By partition, how many copies did not end. */
  readonly #failedCopies = new Map<number, number>();
  readonly #intake: CatchUpIntake;
  readonly #sender: CatchUpSender;
  /** When a source last sent a page: behind one link it may be a long way to the next. */
  readonly #heardAtMs = new Map<number, number>();
  #busyAtMs = Number.NEGATIVE_INFINITY;
  #fillsUntilMs = Number.NEGATIVE_INFINITY;
  #lastId = 0;

  constructor(
    environment: Environment,
    settings: Pick<ReplicationSettings, "catchUpBytesPerSecond" | "catchUpPageBytes">,
    hooks: CatchUpHooks,
  ) {
    this.#environment = environment;
    this.#hooks = hooks;
    const isInDoubt = (partition: number, peer: number): boolean => hooks.isInDoubt(partition, peer);
    this.#sender = new CatchUpSender(environment, isInDoubt, settings.catchUpPageBytes);
    this.#intake = new CatchUpIntake(environment, settings.catchUpBytesPerSecond, (from, page) =>
      this.#takeArrived(from, page),
    );
  }

  get sessions(): Fill {
    return { size: this.#sessions.size, max: knob("catch-up-sessions", SESSIONS_MAX) };
  }

  /** Goes on where the process before this one ended, as far as its clock is still there. */
  restore(stored: ReadonlyMap<number, CatchUpRecord>): void {
    for (const [partition, record] of stored) {
      const replica = this.#environment.replica(partition);
      if (replica?.clock.includes(record.begin) !== true) continue;
      if (record.isCopy) {
        if (record.isSecondCopy === true) this.#failedCopies.set(partition, 1);
        this.#discardCopy(replica);
        continue;
      }
      this.#kept.set(partition, {
        ...record,
        shown: record.rows && record.target.copy(),
        copy: undefined,
        rowsReceived: 0,
      });
      replica.noteFetched(record.target);
      replica.rows.syncTarget = record.floor && record.target;
      replica.rows.syncFloor = record.floor && aboveFloor(record.position, record.floor);
      replica.rows.syncedUpTo = record.rows?.after;
    }
  }

  report(): CatchUpReport {
    const all = new Map(this.#kept);
    for (const [partition, { progress }] of this.#sessions) all.set(partition, progress);
    return reportOf(all, (partition) => this.#environment.replica(partition)?.clock);
  }

  /** Much is missing here, or was a moment ago. */
  get isBusy(): boolean {
    return this.#environment.clock.monotonicMs() - this.#busyAtMs < BUSY_FOR_MS;
  }

  /** Pages come for replicas that have nothing yet, or will as soon as the pace allows. */
  get isFilling(): boolean {
    if (this.#environment.clock.monotonicMs() < this.#fillsUntilMs) return true;
    return [...this.#sessions.values()].some(
      ({ replica, source }) => isUnfilled(replica.doubt) && this.#environment.links.isReceiving(source),
    );
  }

  /** How many replicas that are in no doubt catch up from another region. */
  get remoteSessions(): number {
    const { self, view } = this.#environment;
    return [...this.#sessions.values()].filter(
      ({ replica, source }) =>
        replica.doubt === undefined && view.memberByNumber(source)?.region !== self.region,
    ).length;
  }

  /** No session of this replica can begin before another one ends, or before the disk has taken what waits for it. */
  isFullFor({ doubt, partition }: PartitionReplica): boolean {
    // The last page of a session does not wait for the disk, so one session after the other would fill the memory.
    if (this.#environment.commit.isBehind) return true;
    const most = knob("catch-up-sessions", SESSIONS_MAX);
    if (doubt === undefined || this.#sessions.size >= most) return this.#sessions.size >= most;
    const inDoubt = [...this.#sessions.values()].filter(({ replica }) => replica.doubt !== undefined);
    const isBounded = (of: number): boolean => this.#intake.isBounded(of);
    if (
      isBounded(partition) &&
      inDoubt.filter(({ replica }) => isBounded(replica.partition)).length >= BOUNDED_MAX
    )
      return true;
    return inDoubt.length >= most - Math.floor(most * SERVING_PART);
  }

  /** How many sessions this peer is the source of. */
  sessionsFrom(peer: number): number {
    return [...this.#sessions.values()].filter(({ source }) => source === peer).length;
  }

  /** Whether a session of this partition runs, or a copy that did not end is being discarded. */
  isRunning(partition: number): boolean {
    return this.#sessions.has(partition) || this.#environment.replica(partition)?.rows.isCopying === true;
  }

  /**
   * Whether the replica has nothing, and its first catch-up is still to begin. Once it has begun, peers have to keep their logs from
   * then on: the replica needs what was written since, and may have to go on with another source.
   */
  awaitsFirstCatchUp({ doubt, partition }: PartitionReplica): boolean {
    return isUnfilled(doubt) && !this.isRunning(partition) && !this.#kept.has(partition);
  }

  /** Begins, or goes on, with this source. Does nothing while one runs for this partition, or too many do. */
  start(replica: PartitionReplica, source: number, sourceClock: VersionVector): void {
    if (this.isRunning(replica.partition) || this.isFullFor(replica)) return;
    const progress = this.#resumable(replica, sourceClock);
    const session: Session = {
      ...{ id: ++this.#lastId, replica, source, progress, timeout: undefined },
      sourceClock: sourceClock.copy(),
    };
    this.#sessions.set(replica.partition, session);
    this.#environment.counters.add("catch_up_sessions");
    if (this.mayCopy(replica, source)) this.#beginCopy(session);
    else this.#requestOncePaid(session);
  }

  /**
   * A replica that has nothing takes over all of another one. See `PartitionCopy`. An interrupted catch-up goes on as it began, even if it
   * has brought no row yet: its target and position would be wrong for a copy.
   */
  mayCopy({ doubt, clock, partition }: PartitionReplica, source: number): boolean {
    const { liveness, replicaPeers } = this.#environment;
    return (
      doubt?.cause === "empty" &&
      clock.size === 0 &&
      (this.#failedCopies.get(partition) ?? 0) < knob("copy-tries", COPY_TRIES) &&
      !this.#kept.has(partition) &&
      !mayCoordinate(doubt, replicaPeers(partition)) &&
      liveness.featuresOf(source) >= FEATURES.copies &&
      !this.#hooks.isInDoubt(partition, source)
    );
  }

  #beginCopy(session: Session): void {
    const { progress, replica } = session;
    replica.copy.begin((hasBegun) => {
      // The node has given up the replica meanwhile. What the store has of the partition by now may be the next replica's.
      if (!replica.isHeld) return;
      if (hasBegun) {
        const { partition } = replica;
        const record = sealCopy(partition, this.#failedCopies.has(partition));
        this.#environment.commit.put(catchUpKey(partition), record);
        if (!this.#isCurrent(session) || !this.mayCopy(replica, session.source)) {
          // Pages that came while the store is cleared would be removed with the rest.
          this.#suspend(session);
          return this.#discardCopy(replica);
        }
        const { clock, liveness } = this.#environment;
        progress.copy = { after: undefined };
        if (liveness.featuresOf(session.source) >= FEATURES.chunks)
          session.resumption = new CopyResumption(clock.monotonicMs());
        this.#environment.counters.add("full_syncs");
      }
      if (this.#isCurrent(session)) this.#requestOncePaid(session);
    });
  }

  /** No session can begin before that is done. */
  #discardCopy(replica: PartitionReplica): void {
    const { partition } = replica;
    this.#failedCopies.set(partition, (this.#failedCopies.get(partition) ?? 0) + 1);
    replica.rows.isCopying = true;
    replica.copy.discard(() => {
      this.#environment.commit.put(catchUpKey(partition), undefined);
      this.#hooks.ended();
    });
  }

  /** This node holds the partition no longer. */
  partitionLeft(partition: number): void {
    this.#sessions.get(partition)?.timeout?.cancel();
    if (this.#sessions.delete(partition)) this.#hooks.ended();
    this.#kept.delete(partition);
    this.#failedCopies.delete(partition);
  }

  /**
   * Drops an interrupted catch-up whose target the clock covers by now, or that no replica can finish, as after the loss of its source.
   * While a full sync is kept, the rows that it has passed refuse some repairs, and quorum reads of these rows fail. So a replica that votes
   * also gives up a sync that has no source for the time being, once it has had to refuse a repair.
   *
   * @param mayBeReached whether some other replica may have all of a target
   * @param hasSource whether one that can be asked is known to have it
   */
  dropIfOutdated(
    { clock, doubt, partition, rows }: PartitionReplica,
    mayBeReached: (target: VersionVector) => boolean,
    hasSource: (target: VersionVector) => boolean,
  ): void {
    const kept = this.#kept.get(partition);
    const target = kept?.target ?? rows.syncTarget;
    if (target === undefined || this.isRunning(partition)) return;
    const holdsUpReads = doubt === undefined && rows.hasRefusedRepair && !hasSource(target);
    if (clock.includes(target) || !mayBeReached(kept?.shown ?? target) || holdsUpReads) this.#drop(partition);
  }

  /** Ends the copies for peers that are no replicas any more. */
  layoutChanged(): void {
    this.#sender.layoutChanged();
  }

  /** A peer that has asked for pages of late. */
  isServing(peer: number): boolean {
    return this.#sender.isCatchingUp(peer);
  }

  /** Answers a page request of a peer. */
  serve(from: number, request: CatchUpRequest): void {
    this.#sender.serve(from, request);
  }

  /** Ends the copies that this node serves. Their receivers get a refusal in place of the next page. */
  closeSnapshots(): void {
    this.#sender.closeSnapshots();
  }

  receive(from: number, page: CatchUpPage): void {
    const nowMs = this.#environment.clock.monotonicMs();
    this.#heardAtMs.set(from, nowMs);
    if (this.#sessions.size >= BUSY_SESSIONS || hasMore(page)) this.#busyAtMs = nowMs;
    const session = this.#sessionOf(from, page);
    if (session?.resumption?.takes(page, session.progress.copy?.after) === false) return;
    // However long it waits here: its source was not silent.
    session?.timeout?.cancel();
    if (session !== undefined && page.body.kind !== "refused") this.#noteFilling(session, nowMs);
    this.#intake.add(from, page);
  }

  #noteFilling({ replica }: Session, atMs: number): void {
    if (isUnfilled(replica.doubt)) this.#fillsUntilMs = Math.max(this.#fillsUntilMs, atMs + FILLING_FOR_MS);
  }

  /** Once a round of anti-entropy. @param dots of all partitions: how many others hold that we do not */
  noteMissing(dots: number): void {
    const sessions = [...this.#sessions.values()].map(({ progress }) => progress);
    this.#intake.noteMissing(this.isBusy ? notBrought(dots, sessions) : 0);
  }

  /** Undefined if the page belongs to a session that has ended. */
  #sessionOf(from: number, { partition, session: id }: CatchUpPage): Session | undefined {
    const session = this.#sessions.get(partition);
    return session?.source === from && session.id === id ? session : undefined;
  }

  #takeArrived(from: number, page: CatchUpPage): void {
    const session = this.#sessionOf(from, page);
    if (session === undefined) return;
    this.#environment.hlc.observe(page.hlc);
    this.#take(session, page);
    if (!this.#sessions.has(page.partition)) this.#hooks.ended();
  }

  peerDown(peer: number): void {
    this.#sender.peerDown(peer);
    for (const session of [...this.#sessions.values()])
      if (session.source === peer) this.#interrupted(session);
  }

  close(): void {
    for (const session of this.#sessions.values()) session.timeout?.cancel();
    this.#sessions.clear();
    this.#intake.close();
    this.#sender.close();
  }

  #request(session: Session): void {
    const { progress, replica } = session;
    skipHeld(progress, replica);
    this.#awaitPage(session);
    session.resumption?.asked();
    const isSent = this.#environment.links.send(session.source, {
      type: "catch-up-request",
      partition: replica.partition,
      session: session.id,
      target: progress.target,
      position: progress.position,
      rows: progress.rows,
      copy: progress.copy,
    });
    if (!isSent) this.#interrupted(session);
  }

  /**
   * A source that sends pages of other sessions meanwhile is not silent: this one waits in its queue. Nor is a source silent
   * while a frame of it arrives, which may be the page: if the session ended, the page would be asked for again and again.
   */
  #awaitPage(session: Session): void {
    const { clock, links, timers } = this.#environment;
    const askedAtMs = clock.monotonicMs();
    session.timeout = timers.after(PAGE_TIMEOUT_MS, () => {
      const hasSentPages = (this.#heardAtMs.get(session.source) ?? 0) > askedAtMs;
      if (hasSentPages || links.isReceiving(session.source)) this.#awaitPage(session);
      else this.#interrupted(session);
    });
  }

  /** The source cannot be asked, or does not answer. A first request of a copy is not repeated, because it makes another snapshot. */
  #interrupted(session: Session): void {
    const { clock, timers } = this.#environment;
    const { progress, resumption } = session;
    if (resumption === undefined || progress.copy?.after === undefined) return this.#suspend(session);
    if (!resumption.isAwaiting) return;
    if (!resumption.mayRepeat(clock.monotonicMs())) return this.#suspend(session);
    session.timeout?.cancel();
    session.timeout = timers.after(REPEAT_MS, () => {
      if (this.#isCurrent(session)) this.#request(session);
    });
  }

  #take(session: Session, page: CatchUpPage): void {
    if (page.logNotes?.hasLostRequests === true) session.replica.log.noteLoss();
    switch (page.body.kind) {
      case "refused":
        return this.#refused(session, page.body.reason);
      case "below-floor":
        this.#environment.counters.add("full_syncs");
        // A removal in the old target may be of a write beyond it. The log would have told, and is gone.
        session.progress.target = undefined;
        session.progress.shown = undefined;
        session.progress.rows = { after: undefined };
        session.progress.leftOut = new Set();
        return this.#request(session);
      case "log":
        return this.#takeLog(session, page.body);
      case "rows":
        return this.#takeRows(session, page.body);
      case "copy":
        return this.#takeCopy(session, page.body, page.logNotes?.forgotten);
    }
  }

  #refused(session: Session, reason: string): void {
    this.#environment.log.debug({ partition: session.replica.partition, from: session.source }, reason);
    if (session.progress.copy === undefined) this.#forget(session);
    else this.#suspend(session);
    this.#hooks.refused(session.replica, session.source);
  }

  #takeCopy(
    session: Session,
    { entries, floor, isLast, target }: CatchUpCopyPage,
    forgotten: VersionVector | undefined,
  ): void {
    const { progress, replica } = session;
    if (progress.copy === undefined) return this.#suspend(session);
    progress.target ??= target;
    progress.floor ??= floor;
    try {
      const rows = replica.copy.take(entries);
      this.#environment.counters.add("catch_up_rows", rows);
      progress.rowsReceived += rows;
    } catch (error) {
      if (!(error instanceof CodecError)) throw error;
      return this.#refused(session, error.message);
    }
    if (isLast) return this.#adopt(session, progress.target, forgotten);
    progress.copy = { after: entries.lastKey };
    this.#continue(session);
  }

  #takeLog(session: Session, page: CatchUpLogPage): void {
    const { progress, replica } = session;
    progress.target ??= page.target;
    const { target } = progress;
    replica.addPointers(page.entries);
    this.#joinRows(session, new PageRows(replica, page, page.isLast ? target : undefined), () => {
      progress.position = page.position;
      noteLeftOut(progress, page);
      this.#noteRows(session, page);
      if (page.isLast) return this.#adopt(session, target);
      this.#save(session);
      this.#continue(session);
    });
  }

  #takeRows(session: Session, page: CatchUpRowPage): void {
    const { progress, replica } = session;
    const after = progress.rows?.after;
    progress.target ??= page.target;
    // Of another source, or cut since, it may be higher. Ours has to be above all that was skipped, whoever skipped it.
    if (after === undefined || progress.floor === undefined)
      progress.floor = aboveFloor(progress.floor ?? new VersionVector(), page.floor);
    noteShown(progress, page.clock);
    replica.rows.syncTarget = progress.target;
    replica.rows.syncFloor = aboveFloor(progress.position, progress.floor);
    replica.rows.syncedUpTo = page.upTo;
    this.#joinRows(session, new PageRows(replica, page, undefined), () => {
      this.#noteRows(session, page);
      const sent = new Set(page.rows.map((row) => row.rowKey));
      this.#joinAbsent(session, page, sent, after, () => {
        if (!this.#isCurrent(session)) return;
        if (page.upTo !== undefined) progress.rows = { after: page.upTo };
        else {
          progress.rows = undefined;
          progress.target = progress.shown;
          progress.position = aboveFloor(progress.position, progress.floor ?? new VersionVector());
        }
        this.#save(session);
        this.#continue(session);
      });
    });
  }

  /** Calls back in the turn that joins the last row. The progress is stored no sooner, so an interrupted page comes again. */
  #joinRows(session: Session, rows: PageRows, done: () => void): void {
    if (rows.joinNext()) return done();
    this.#environment.commit.whenDurable(() => {
      if (!this.#isCurrent(session)) return;
      this.#joinRows(session, rows, done);
      if (!this.#sessions.has(session.replica.partition)) this.#hooks.ended();
    });
  }

  #noteRows({ progress }: Session, { rows }: CatchUpLogPage | CatchUpRowPage): void {
    this.#environment.counters.add("catch_up_rows", rows.length);
    progress.rowsReceived += rows.length;
  }

  /** A row of ours inside the stretch that the source did not list is absent there, as of the source's clock (rule 7). */
  #joinAbsent(
    session: Session,
    page: CatchUpRowPage,
    sent: ReadonlySet<RowKey>,
    after: RowKey | undefined,
    done: () => void,
  ): void {
    const { replica } = session;
    const limit = knob("catch-up-own-rows", OWN_ROWS_PAGE);
    replica.rows.scan(after, limit, "pending", (error, rowKeys) => {
      if (!this.#isCurrent(session)) return;
      if (error !== undefined) return this.#suspend(session);
      const inStretch = rowKeys.filter((rowKey) => page.upTo === undefined || rowKey <= page.upTo);
      const passed: RowKey[] = [];
      let bytes = 0;
      for (const rowKey of inStretch) {
        if (bytes >= OWN_ROWS_BYTES) break;
        passed.push(rowKey);
        if (sent.has(rowKey)) continue;
        bytes += replica.rows.pendingBytes(rowKey);
        replica.join(rowKey, absentAt(page.clock));
      }
      if (passed.length === inStretch.length && inStretch.length < limit) return done();
      this.#environment.commit.whenDurable(() => {
        if (this.#isCurrent(session)) this.#joinAbsent(session, page, sent, passed.at(-1), done);
      });
    });
  }

  /** The next page is asked for once this one is durable and paid for: the disk and the budget set the pace. */
  #continue(session: Session): void {
    this.#environment.commit.whenDurable(() => {
      if (this.#isCurrent(session)) this.#requestOncePaid(session);
    });
  }

  #requestOncePaid(session: Session): void {
    const pauseMs = this.#intake.pauseBefore(session.replica.partition);
    if (pauseMs === 0) return this.#request(session);
    const endMs = this.#environment.clock.monotonicMs() + pauseMs;
    // While a bounded move waits for its next page, clients find this node as fast as ever.
    if (!this.#intake.isBounded(session.replica.partition)) this.#busyAtMs = endMs;
    this.#noteFilling(session, endMs);
    session.timeout = this.#environment.timers.after(pauseMs, () => {
      if (this.#isCurrent(session)) this.#request(session);
    });
  }

  #isCurrent(session: Session): boolean {
    return this.#sessions.get(session.replica.partition) === session;
  }

  #adopt(session: Session, target: VersionVector, forgotten?: VersionVector): void {
    const { progress, replica } = session;
    replica.adopt(target, progress.floor, forgotten);
    this.#forget(session);
    // What another source began may be less than this one has.
    this.#hooks.adopted(replica, session.source, replica.clock.includes(session.sourceClock));
  }

  /** Stores the progress in the batch of the page or a later one, so that it never claims more than is on disk. */
  #save({ progress, replica: { partition } }: Session): void {
    const { begin, floor, leftOut, position, rows } = progress;
    const target = progress.shown ?? progress.target;
    if (target === undefined) return;
    const record = { begin, target, position, rows, floor, leftOut, isCopy: false };
    this.#environment.commit.put(catchUpKey(partition), sealCatchUp(partition, record));
  }

  #suspend(session: Session): void {
    session.timeout?.cancel();
    if (!this.#isCurrent(session)) return;
    this.#sessions.delete(session.replica.partition);
    // No other session can go on with a copy, because its source keeps the snapshot for this session only.
    if (session.progress.copy !== undefined) return this.#discardCopy(session.replica);
    session.replica.rows.hasRefusedRepair = false;
    if (session.progress.target !== undefined) this.#kept.set(session.replica.partition, session.progress);
  }

  #forget(session: Session): void {
    session.timeout?.cancel();
    this.#sessions.delete(session.replica.partition);
    this.#drop(session.replica.partition);
  }

  #drop(partition: number): void {
    this.#kept.delete(partition);
    const replica = this.#environment.replica(partition);
    if (replica !== undefined) {
      replica.rows.syncTarget = undefined;
      replica.rows.isCopying = false;
    }
    this.#environment.commit.put(catchUpKey(partition), undefined);
  }

  #resumable(replica: PartitionReplica, sourceClock: VersionVector): Progress {
    const kept = this.#kept.get(replica.partition);
    const isWanted = (target: VersionVector): boolean =>
      sourceClock.reaches(target) && !replica.clock.includes(target);
    if (kept?.target !== undefined && isWanted(kept.target)) return kept;
    if (kept !== undefined) this.#drop(replica.partition);
    return progressFrom(replica.clock);
  }
}

/** Whether more pages of the partition follow. */
function hasMore({ body }: CatchUpPage): boolean {
  return body.kind === "rows" || ("isLast" in body && !body.isLast);
}

/** A row that the source of a full sync does not have. */
function absentAt(clock: VersionVector): { live: []; context: Context } {
  return { live: [], context: new Context(clock) };
}

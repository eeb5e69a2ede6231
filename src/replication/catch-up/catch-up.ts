/**
 * The receiving side of catch-up. It decides which sessions may run, at most one for each partition, and hands each its pages after the
 * sender's stamp was merged (rule 9). `CatchUpSession` says what a session does.
 *
 * A session that loses its source keeps its position and continues with the next source that covers its target. One that
 * the end of the node interrupts continues after the next start. A copy continues only with its own snapshot (`CopyResumption`), or else leaves
 * its rows to the next one (`CopyAttempts`).
 */
import type { VersionVector } from "../../causality/index.js";
import type { CatchUpPage, CatchUpRequest, RowKey } from "../../codec/index.js";
import { aboveFloor, FullSync, isUnfilled, type PartitionReplica } from "../../replica/index.js";
import { knob } from "../../runtime/index.js";
import type { Fill } from "../bounds.js";
import type { Environment } from "../environment.js";
import type { LogReaders } from "../hints/log-readers.js";
import { hasMissedHeartbeat } from "../missed-heartbeat.js";
import type { ReplicationSettings } from "../replication-settings.js";
import { AwaitedPartitions } from "./awaited-partitions.js";
import { CopyAttempts } from "./copy-attempts.js";
import { CatchUpIntake } from "./intake.js";
import { type CatchUpReport, notBrought, type Progress, progressFrom, reportOf } from "./progress.js";
import { type CatchUpRecord, catchUpKey } from "./record.js";
import { CatchUpSender, type SenderHooks } from "./sender.js";
import { CatchUpSession, type SessionOwner } from "./session.js";

const SESSIONS_MAX = 32;
/**
 * This part of the sessions is kept for replicas without doubt. They serve clients, and one that misses a dot acknowledges
 * nothing later of its actor. Without these sessions, it would wait until all new partitions of the node are filled.
 */
const SERVING_PART = 1 / 4;
/** Partitions that calls wait for may exceed `SESSIONS_MAX` by this part. */
const AWAITED_PART = 1 / 4;
/** The pages of such a partition, all but its first, are so many times as large as usual, because a session gets one page a round trip. */
const AWAITED_PAGE_SCALE = 4;
/** So many partitions at a time move to this node at a bounded pace. More would be no faster, and hold up other replicas for days. */
const BOUNDED_MAX = 4;
/** More sessions than this at once mean that much is missing, beyond the usual gaps of live traffic. */
const BUSY_SESSIONS = 4;
const BUSY_FOR_MS = 1_000;
/** A replica counts as being filled for so long after a page. It is longer than a round of anti-entropy, which asks. */
const FILLING_FOR_MS = 3_000;

interface CatchUpHooks extends SenderHooks {
  /** The replica now holds everything that the source's clock covered. Called in the turn that writes it. */
  adopted(replica: PartitionReplica, source: number, isAllOfSource: boolean): void;
  /** The source cannot serve this partition. */
  refused(replica: PartitionReplica, source: number): void;
  /** A session has ended, so another partition may begin one. */
  ended(): void;
}

export class CatchUp {
  readonly awaited: AwaitedPartitions;
  readonly #environment: Environment;
  readonly #hooks: CatchUpHooks;
  readonly #sessions = new Map<number, CatchUpSession>();
  /** Progress of sessions that lost their source. */
  readonly #kept = new Map<number, Progress>();
  readonly #copies: CopyAttempts;
  readonly #intake: CatchUpIntake;
  readonly #sender: CatchUpSender;
  /** When a source last sent a page: behind one link it may be a long way to the next. */
  readonly #heardAtMs = new Map<number, number>();
  readonly #owner: SessionOwner = {
    hasSentPages: (source, sinceMs) => (this.#heardAtMs.get(source) ?? 0) > sinceMs,
    pauseBefore: (session) => this.#pauseBefore(session),
    pageScale: (session, wanted) => this.#pageScale(session, wanted),
    suspend: (session) => this.#suspend(session),
    refused: (session) => this.#refused(session),
    copiedFurther: ({ replica }) => this.#copies.gotFurther(replica.partition),
    adopted: (session) => this.#adopted(session),
    joinedLater: ({ replica }) => this.#noteIfEnded(replica.partition),
  };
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
    this.awaited = new AwaitedPartitions(environment);
    this.#copies = new CopyAttempts(environment, hooks);
    this.#sender = new CatchUpSender(environment, hooks, settings.catchUpPageBytes);
    this.#intake = new CatchUpIntake(
      environment,
      settings.catchUpBytesPerSecond,
      this.awaited,
      (from, page) => this.#takeArrived(from, page),
    );
  }

  /** The peers that catch up from the logs of this node. */
  get logReaders(): LogReaders {
    return this.#sender.readers;
  }

  get sessions(): Fill {
    return { size: this.#sessions.size, max: withAwaited(knob("catch-up-sessions", SESSIONS_MAX)) };
  }

  /** Goes on where the process before this one ended, as far as its clock is still there. */
  restore(stored: ReadonlyMap<number, CatchUpRecord>): void {
    for (const [partition, record] of stored) {
      const replica = this.#environment.replica(partition);
      if (replica?.clock.includes(record.begin) !== true) continue;
      if (record.isCopy) {
        this.#copies.restore(replica, record.tries ?? 1);
        continue;
      }
      this.#kept.set(partition, {
        ...record,
        shown: record.rows && record.target.copy(),
        copy: undefined,
        rowsReceived: 0,
      });
      // An earlier version has stored no `FetchedClock`.
      replica.noteFetched(record.target);
      if (record.floor === undefined) continue;
      const logStart = aboveFloor(record.position, record.floor);
      replica.rows.sync = new FullSync(record.target, logStart, record.rows?.after);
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

  /** Pages come for replicas that began with nothing, or will as soon as the pace allows. */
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
    if (doubt === undefined && this.awaited.has(partition)) return this.#sessions.size >= withAwaited(most);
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

  /** Whether a page of this peer with this row waits to be joined. */
  isBringing(peer: number, partition: number, rowKey: RowKey): boolean {
    const session = this.#sessions.get(partition);
    return session?.source === peer && session.isBringing(rowKey);
  }

  /**
   * Whether a catch-up of this partition has brought some of its pages, whether it runs or waits for a source. Until it ends, the clock does not
   * tell which rows are here.
   */
  isMidway(partition: number): boolean {
    return this.#progressOf(partition)?.target !== undefined;
  }

  /** How many sessions this peer is the source of. */
  sessionsFrom(peer: number): number {
    return [...this.#sessions.values()].filter(({ source }) => source === peer).length;
  }

  /** Whether a session of this partition runs, or the store still clears up after a copy that did not end. */
  isRunning(partition: number): boolean {
    if (this.hasLeftovers(partition)) return false;
    return this.#sessions.has(partition) || this.#environment.replica(partition)?.rows.isCopying === true;
  }

  /**
   * Whether the replica has nothing, and its first catch-up is still to begin. Once it has begun, peers have to keep their logs from
   * then on: the replica needs what was written since, and may have to go on with another source.
   */
  awaitsFirstCatchUp({ doubt, partition }: PartitionReplica): boolean {
    return isUnfilled(doubt) && !this.isRunning(partition) && !this.#kept.has(partition);
  }

  /**
   * Ends a session whose source is a neighbour that has missed a heartbeat, if a source with this clock can go on where it is. A source in another region is
   * kept, because its line is more likely to be slow, and would carry the page twice.
   */
  leaveSilentSource(partition: number, otherClock: VersionVector): void {
    const environment = this.#environment;
    const session = this.#sessions.get(partition);
    if (session === undefined) return;
    const { progress, source } = session;
    if (!environment.replicaPeers(partition).local.includes(source)) return;
    if (!hasMissedHeartbeat(environment, source)) return;
    if (progress.target === undefined || otherClock.reaches(progress.target)) this.#suspend(session);
  }

  /** Begins, or goes on, with this source. Does nothing while one runs for this partition, or too many do. */
  start(replica: PartitionReplica, source: number, sourceClock: VersionVector): void {
    if (this.isRunning(replica.partition) || this.isFullFor(replica)) return;
    if (this.hasLeftovers(replica.partition) && !this.mayCopy(replica, source))
      return this.discardLeftovers(replica);
    const progress = this.#resumable(replica, sourceClock);
    const wasSourceInDoubt = this.#hooks.isInDoubt(replica.partition, source);
    const start = { id: ++this.#lastId, replica, source, progress, sourceClock, wasSourceInDoubt };
    const session = new CatchUpSession(this.#environment, this.#owner, start);
    this.#sessions.set(replica.partition, session);
    this.#environment.counters.add("catch_up_sessions");
    if (this.mayCopy(replica, source)) this.#beginCopy(session);
    else session.requestNext();
  }

  /**
   * A replica that has nothing takes over all of another one. See `PartitionCopy`. An interrupted catch-up goes on as it began, even if it
   * has brought no row yet: its target and position would be wrong for a copy.
   */
  mayCopy(replica: PartitionReplica, source: number): boolean {
    return !this.#kept.has(replica.partition) && this.#copies.mayBegin(replica, source);
  }

  /** Whether the rows of an interrupted copy wait for the next one. */
  hasLeftovers(partition: number): boolean {
    return this.#copies.isWaiting(partition);
  }

  /** No session of the replica can begin until the leftovers are gone. */
  discardLeftovers(replica: PartitionReplica, done?: () => void): void {
    this.#copies.discardLeftovers(replica, done);
  }

  #beginCopy(session: CatchUpSession): void {
    const { replica } = session;
    replica.copy.begin((hasBegun) => {
      // The node has given up the replica meanwhile. What the store has of the partition by now may be the next replica's.
      if (!replica.isHeld) return;
      if (hasBegun) {
        const mayGoOn = !session.hasEnded && this.mayCopy(replica, session.source);
        this.#copies.begun(replica.partition);
        if (!mayGoOn) {
          // Pages that came while the store is cleared would be removed with the rest.
          this.#suspend(session);
          return this.#copies.interrupted(replica);
        }
        session.becomeCopy();
      }
      session.requestNext();
    });
  }

  /** A catch-up that is under way or interrupted goes on, but its source does not count as heard at its end. */
  outdate(partition: number): void {
    const progress = this.#progressOf(partition);
    if (progress !== undefined) progress.isOutdated = true;
  }

  /** This node holds the partition no longer. */
  partitionLeft(partition: number): void {
    this.#sessions.get(partition)?.end();
    if (this.#sessions.delete(partition)) this.#hooks.ended();
    this.#kept.delete(partition);
    this.#copies.partitionLeft(partition);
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
    const target = kept?.target ?? rows.sync?.target;
    if (target === undefined || this.isRunning(partition)) return;
    const holdsUpReads = doubt === undefined && rows.sync?.hasRefusedRepair === true && !hasSource(target);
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
    if (session?.accepts(page) === false) return;
    if (session !== undefined && isFillingPage(session.replica, page)) this.#noteFilling(nowMs);
    this.#intake.add(from, page);
  }

  #noteFilling(atMs: number): void {
    this.#fillsUntilMs = Math.max(this.#fillsUntilMs, atMs + FILLING_FOR_MS);
  }

  /** Once a round of anti-entropy. @param dots of all partitions: how many others hold that we do not */
  noteMissing(dots: number): void {
    const sessions = [...this.#sessions.values()].map(({ progress }) => progress);
    this.#intake.noteMissing(this.isBusy ? notBrought(dots, sessions) : 0);
  }

  /** Undefined if the page belongs to a session that has ended. */
  #sessionOf(from: number, { partition, session: id }: CatchUpPage): CatchUpSession | undefined {
    const session = this.#sessions.get(partition);
    return session?.source === from && session.id === id ? session : undefined;
  }

  #takeArrived(from: number, page: CatchUpPage): void {
    const session = this.#sessionOf(from, page);
    if (session === undefined) return;
    this.#environment.hlc.observe(page.hlc);
    session.take(page);
    this.#noteIfEnded(page.partition);
  }

  peerDown(peer: number): void {
    this.#sender.peerDown(peer);
    for (const session of [...this.#sessions.values()]) if (session.source === peer) session.interrupted();
  }

  close(): void {
    for (const session of this.#sessions.values()) session.end();
    this.#sessions.clear();
    this.#intake.close();
    this.#sender.close();
  }

  #pauseBefore(session: CatchUpSession): number {
    const { self, view } = this.#environment;
    const { doubt, partition } = session.replica;
    const isFirstPage = session.progress.target === undefined;
    // Writes may wait for a gap, which the first page mostly closes. That page goes before the copies, and counts against their budget.
    if (isFirstPage && doubt === undefined && this.isFilling && view.isVoter(partition, self.number))
      return 0;
    const pauseMs = this.#intake.pauseBefore(partition);
    if (pauseMs === 0) return 0;
    const endMs = this.#environment.clock.monotonicMs() + pauseMs;
    // While a bounded move waits for its next page, clients find this node as fast as ever.
    if (!this.#intake.isBounded(partition)) this.#busyAtMs = endMs;
    if (isUnfilled(doubt)) this.#noteFilling(endMs);
    return pauseMs;
  }

  /** Together, larger pages take no more of the link and of memory than the usual ones of all sessions. Awaited partitions may add as much again. */
  #pageScale({ progress, replica }: CatchUpSession, wanted: number): number {
    const usual = Math.min(
      Math.max(wanted, this.#intake.pageScale),
      Math.floor(SESSIONS_MAX / this.#sessions.size),
    );
    if (progress.target === undefined || !this.awaited.has(replica.partition)) return usual;
    const awaited = [...this.#sessions.keys()].filter((partition) => this.awaited.has(partition));
    return Math.max(usual, Math.min(AWAITED_PAGE_SCALE, Math.floor(SESSIONS_MAX / awaited.length)));
  }

  #refused(session: CatchUpSession): void {
    if (session.progress.copy === undefined) this.#forget(session);
    else this.#suspend(session);
    this.#hooks.refused(session.replica, session.source);
  }

  #adopted(session: CatchUpSession): void {
    const { progress, replica, source, sourceClock } = session;
    this.#forget(session);
    // The target lacks the writes by which the source has ended its own doubt meanwhile.
    const hasRecovered = session.wasSourceInDoubt && !this.#hooks.isInDoubt(replica.partition, source);
    const isCurrent = !progress.isOutdated && !hasRecovered;
    // What another source began may be less than this one has.
    this.#hooks.adopted(replica, source, isCurrent && replica.clock.includes(sourceClock));
  }

  #noteIfEnded(partition: number): void {
    if (!this.#sessions.has(partition)) this.#hooks.ended();
  }

  #suspend(session: CatchUpSession): void {
    if (session.hasEnded) return;
    const { progress, replica } = session;
    this.#end(session);
    // No other session can go on with a copy, because its source keeps the snapshot for this session only.
    if (progress.copy !== undefined) return this.#copies.interrupted(replica);
    if (replica.rows.sync !== undefined) replica.rows.sync.hasRefusedRepair = false;
    if (progress.target !== undefined) this.#kept.set(replica.partition, progress);
  }

  #forget(session: CatchUpSession): void {
    this.#end(session);
    this.#drop(session.replica.partition);
  }

  #end(session: CatchUpSession): void {
    session.end();
    this.#sessions.delete(session.replica.partition);
  }

  #drop(partition: number): void {
    this.#kept.delete(partition);
    const replica = this.#environment.replica(partition);
    if (replica !== undefined) {
      replica.rows.sync = undefined;
      replica.rows.isCopying = false;
    }
    this.#environment.commit.put(catchUpKey(partition), undefined);
  }

  #progressOf(partition: number): Progress | undefined {
    return this.#sessions.get(partition)?.progress ?? this.#kept.get(partition);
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

function withAwaited(sessions: number): number {
  return sessions + Math.ceil(sessions * AWAITED_PART);
}

/**
 * After its copy, a replica fetches what was written meanwhile, which may take as long again. Only then can its neighbours copy from it. Single pages
 * do not count: a replica whose doubt has other reasons gets these for as long as clients write.
 */
function isFillingPage(replica: PartitionReplica, page: CatchUpPage): boolean {
  if (isUnfilled(replica.doubt)) return page.body.kind !== "refused";
  return replica.doubt?.cause === "empty" && hasMore(page);
}

/** Whether more pages of the partition follow. */
function hasMore({ body }: CatchUpPage): boolean {
  return body.kind === "rows" || ("isLast" in body && !body.isLast);
}

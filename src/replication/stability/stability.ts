/**
 * Decides what can be forgotten for good. That is safe once every member has the same view of the membership, every
 * replica of a partition has stated durably and under that view what it holds, and this replica holds all of it. Then
 * nothing older can arrive any more, and the node does the following, never because time has passed:
 *
 * - It announces a row again, as a whole and under a new dot, if the row holds a dot of a closed actor that no clock can
 *   reach because the dots before it died with a disk (rule 8).
 * - It closes the actors of past incarnations when no replica has such a row left. Their entries leave the clock once
 *   all replicas have closed them and trimmed their logs.
 * - It purges the tombstones that all replicas have seen (rule 10).
 *
 * A member that is down blocks all of this, because what it holds is unknown.
 */

import {
  type Actor,
  actorIncarnation,
  actorMember,
  INCARNATION_MAX,
  type VersionVector,
} from "../../causality/index.js";
import type { RowKey } from "../../codec/index.js";
import type { AheadReport, PartitionReplica } from "../../replica/index.js";
import { ORPHANED_MAX } from "../../replica/index.js";
import { knob } from "../../runtime/index.js";
import { Semaphore } from "../bounds.js";
import type { DeltaSender } from "../deltas/sender.js";
import type { Environment } from "../environment.js";
import { Blockers } from "./blockers.js";
import { ReachedStatements } from "./reached-statements.js";
import type { Statement, Statements } from "./statements.js";
import type { Views } from "./views.js";

/** The dots of past actors beyond the clock that our rows hold, as of one view. */
interface Examination {
  readonly view: number;
  readonly report: AheadReport;
  /** Rows that may still have to be announced: those of the report, and then those that follow them. */
  readonly toAnnounce: RowKey[];
}

/** What was looked at when nothing of a partition was left to be forgotten. Until it changes, nothing is. */
interface Rest {
  readonly view: number;
  readonly clock: VersionVector;
  readonly statements: readonly Statement[];
}

interface Distance {
  readonly partition: number;
  readonly member: number;
  readonly ours: VersionVector;
  readonly theirs: VersionVector;
  readonly sinceMs: number;
}

/** Statements are told every few seconds. Another region may hear a clock that moves all the time only once in half a minute. */
const BEHIND_MS = 10_000;
const FAR_BEHIND_MS = 40_000;
/** A step of one partition announces at most so many rows. */
const ANNOUNCEMENTS_MAX = 100;
/** While the batch that fills is this large, a step announces only one row, and none from twice that on. Rows may be large, and all partitions share the batch. */
const CROWDED_BATCH_BYTES = 16 * 1024 * 1024;
/**
 * Where a purge found many tombstones and none that may go, the next one waits: a region that comes back needs minutes to catch up,
 * and each look takes some microseconds a tombstone, in all partitions.
 */
const MANY_TOMBSTONES = 1_000;
const REST_MS_A_TOMBSTONE = 30;
const REST_MS_MAX = 300_000;

export class Stability {
  readonly #environment: Environment;
  readonly #views: Views;
  readonly #statements: Statements;
  readonly #reached: ReachedStatements;
  readonly #deltaSender: DeltaSender;
  readonly #examinations = new Map<number, Examination>();
  /** Most partitions of an idle cluster are here, and each is asked about every two seconds. */
  readonly #atRest = new Map<number, Rest>();
  readonly #waitedFor: Blockers;
  /** By partition and member: how far both were, and since when one of them has not come as far as the other. */
  readonly #distances = new Map<string, Distance>();
  /** Partitions whose step goes on by callbacks. */
  readonly #busy = new Set<number>();
  /** By partition, when the next purge may begin, on the monotonic clock. */
  readonly #purgeAtMs = new Map<number, number>();
  /** The first one runs. */
  readonly #purges: (() => void)[] = [];
  /**
   * Sweeps go beyond their first page one at a time. The catch-ups of many partitions end together, and clients would wait for a page of each
   * in every turn.
   */
  readonly #longSweeps: Semaphore;

  constructor(environment: Environment, views: Views, statements: Statements, deltaSender: DeltaSender) {
    this.#environment = environment;
    this.#views = views;
    this.#statements = statements;
    this.#reached = new ReachedStatements(environment.links, views);
    this.#deltaSender = deltaSender;
    this.#longSweeps = new Semaphore(1, (task) => environment.timers.endOfTurn(task));
    this.#waitedFor = new Blockers(environment.clock);
  }

  /** The orphaned dots in our rows, for the clock messages. Undefined until the rows were checked under the present view. */
  orphans(partition: number): VersionVector | undefined {
    return this.#examination(partition)?.report.orphans;
  }

  /**
   * Whether the replica has all dots of an actor that are left anywhere. That also holds for a past actor that is never closed, because
   * no replica has heard of it.
   */
  hasAllOf(replica: PartitionReplica, actor: Actor): boolean {
    const { view } = this.#environment;
    const member = actorMember(actor);
    // An unknown member may be one of a later layout.
    const isKnown = view.memberByNumber(member) !== undefined || view.wasRemoved(member);
    return isKnown && this.#views.isPast(actor) && this.#settled(replica) !== undefined;
  }

  /** Called once a round. Records which members keep tombstones from being purged. */
  noteBlockers(replicas: Iterable<PartitionReplica>): void {
    const withTombstones = [...replicas].filter(({ tombstones }) => tombstones.mayExist);
    this.#waitedFor.note(withTombstones.map((replica) => this.#blockers(replica)));
  }

  /** The members that blocked purging in the last round. A member that has caught up stays listed for a few seconds. */
  get purgeBlockers(): ReturnType<Blockers["report"]> {
    return this.#waitedFor.report();
  }

  /** Members that keep a partition from forgetting anything: away, of another view, ahead of us, or behind us. */
  #blockers(replica: PartitionReplica): number[] {
    const { partition } = replica;
    const unsettled = this.#environment
      .replicaPeers(partition)
      .others.filter((member) => this.#isBehind(replica, member));
    return [...new Set([...this.#views.dissenters(partition), ...unsettled])];
  }

  /**
   * Whether a member that has stated nothing yet, or not what we have, holds up the partition. While anybody writes, it is always some writes
   * behind, or ahead. So it counts only once it has not come as far for a while as we were.
   */
  #isBehind({ durableClock, partition }: PartitionReplica, member: number): boolean {
    const statement = this.#statementOf(member, partition);
    if (statement === undefined) return true;
    const key = `${partition}/${member}`;
    const { clock } = statement;
    if (durableClock.includes(clock) && clock.includes(durableClock)) {
      this.#distances.delete(key);
      return false;
    }
    const nowMs = this.#environment.clock.monotonicMs();
    const known = this.#distances.get(key);
    const isNear = this.#environment.replicaPeers(partition).local.includes(member);
    if (known !== undefined && !(clock.includes(known.ours) && durableClock.includes(known.theirs)))
      return nowMs - known.sinceMs >= (isNear ? BEHIND_MS : FAR_BEHIND_MS);
    this.#distances.set(key, { partition, member, ours: durableClock.copy(), theirs: clock, sinceMs: nowMs });
    return false;
  }

  /** Partitions may have left this node, and members the cluster. */
  layoutChanged(): void {
    const { self, view } = this.#environment;
    for (const [key, { member, partition }] of this.#distances)
      if (!view.isReplica(partition, self.number) || view.memberByNumber(member) === undefined)
        this.#distances.delete(key);
  }

  /** Purges, announces or closes what is safe for one partition. */
  advance(replica: PartitionReplica): void {
    if (this.#isAtRest(replica)) return;
    const { partition } = replica;
    if (this.#busy.has(partition) || this.#settled(replica) === undefined) return;
    const examination = this.#examination(partition);
    // A repaired store may have to announce all of its rows. To look for them again after each step would take their number squared.
    const isGoingOn = examination !== undefined && examination.toAnnounce.length > 0;
    if (isGoingOn || (examination !== undefined && !replica.rows.mayBeAhead)) return this.#conclude(replica);
    const view = this.#views.version;
    this.#busy.add(partition);
    this.#sweep(replica, (report) => {
      this.#busy.delete(partition);
      if (report === undefined || view !== this.#views.version) return;
      this.#examinations.set(partition, { view, report, toAnnounce: [...report.orphaned] });
      this.#conclude(replica);
    });
  }

  /** The clock has overtaken the rows that a catch-up has brought. They take less room once they are written without what was ahead. */
  sweepAfterCatchUp(replica: PartitionReplica): void {
    if (!replica.rows.isBeingSwept) this.#sweep(replica, () => undefined);
  }

  #sweep({ aheadRows }: PartitionReplica, done: (report: AheadReport | undefined) => void): void {
    aheadRows.sweep(
      (actor) => this.#views.isPast(actor),
      done,
      (task) => this.#longSweeps.run(task),
    );
  }

  #conclude(replica: PartitionReplica): void {
    const statements = this.#settled(replica);
    const examination = this.#examination(replica.partition);
    if (statements === undefined || examination === undefined) return;
    const { report } = examination;
    if (report.orphaned.length > 0) return this.#announce(replica, examination);
    const isPastClosed = this.#close(replica, statements, report);
    const isForgotten = this.#forget(replica, statements);
    if (!isPastClosed) return;
    if (replica.tombstones.mayExist) {
      const nowMs = this.#environment.clock.monotonicMs();
      if (nowMs >= (this.#purgeAtMs.get(replica.partition) ?? 0)) this.#purge(replica, statements);
    } else if (isForgotten) {
      const clock = replica.durableClock.copy();
      this.#atRest.set(replica.partition, { view: this.#views.version, clock, statements });
    }
  }

  #isAtRest(replica: PartitionReplica): boolean {
    const { doubt, durableClock, partition, rows, tombstones } = replica;
    const rest = this.#atRest.get(partition);
    if (rest === undefined) return false;
    const { others } = this.#environment.replicaPeers(partition);
    return (
      rest.view === this.#views.version &&
      doubt === undefined &&
      !rows.mayBeAhead &&
      !tombstones.mayExist &&
      rest.statements.length === others.length &&
      others.every((member, at) => this.#statements.get(member, partition) === rest.statements[at]) &&
      rest.clock.equals(durableClock)
    );
  }

  #examination(partition: number): Examination | undefined {
    const examination = this.#examinations.get(partition);
    return examination?.view === this.#views.version ? examination : undefined;
  }

  /** A statement of each other replica, all under our view, and none of them beyond us. Undefined: not yet. */
  #settled(replica: PartitionReplica): readonly Statement[] | undefined {
    if (replica.doubt !== undefined || !this.#views.isAgreedOn(replica.partition)) return undefined;
    const statements: Statement[] = [];
    let isBehind = false;
    for (const member of this.#environment.replicaPeers(replica.partition).others) {
      const latest = this.#statementOf(member, replica.partition);
      if (latest === undefined) return undefined;
      // All peers are asked, so that the replica waits for their statements at the same time.
      const statement = this.#reached.of(replica, member, latest);
      if (statement === undefined) isBehind = true;
      else statements.push(statement);
    }
    return isBehind ? undefined : statements;
  }

  #statementOf(member: number, partition: number): Statement | undefined {
    const statement = this.#statements.get(member, partition);
    return statement?.view === this.#views.agreedVersion(member) ? statement : undefined;
  }

  /** Announces the next rows of an examination. If this node may announce none, a later search finds them again. */
  #announce(replica: PartitionReplica, { report, toAnnounce }: Examination): void {
    const { actor, commit, counters, liveness, replicaPeers, self, view } = this.#environment;
    const mayAnnounce =
      view.isVoter(replica.partition, self.number) &&
      replica.mayMint(replicaPeers(replica.partition)) &&
      !liveness.isComparingClocks &&
      liveness.clockDrift() === undefined;
    if (!mayAnnounce) {
      toAnnounce.length = 0;
      return;
    }
    let [taken, isAnyAnnounced] = [0, false];
    for (const rowKey of toAnnounce.slice(0, knob("announcements", ANNOUNCEMENTS_MAX))) {
      if (commit.fillingBytes.size >= CROWDED_BATCH_BYTES * (isAnyAnnounced ? 1 : 2)) break;
      taken++;
      const delta = replica.announce(actor, rowKey, (other) => this.#views.isPast(other));
      if (delta === undefined) continue;
      isAnyAnnounced = true;
      counters.add("rows_announced");
      this.#deltaSender.sendWithBatch(delta);
    }
    const rowKeys = toAnnounce.splice(0, taken);
    const isCutShort = report.orphaned.length === knob("orphaned-rows", ORPHANED_MAX);
    // The search has not listed all. The rows that follow are taken without another one, for as long as they need an announcement.
    if (toAnnounce.length === 0 && isAnyAnnounced && isCutShort)
      replica.aheadRows.list(rowKeys.at(-1), (following = []) => toAnnounce.push(...following));
    replica.rows.mayBeAhead = true;
  }

  /**
   * Closes the past actors of each member of whom everybody holds the same, and nobody a row that was not announced. Dots
   * of theirs that no clock reaches died with their disks, or are in rows that were announced under other dots. Also of a
   * member of whose past nobody holds anything: what died with a disk may come back with a copy of it. Tombstones stay until
   * all of the past is closed, and nobody takes such a dot for a new one any more. False: something of it is open.
   */
  #close(replica: PartitionReplica, statements: readonly Statement[], report: AheadReport): boolean {
    const ours = replica.durableClock;
    const known = [ours, report.announced, ...statements.map(({ clock }) => clock)];
    const orphans = [report.orphans, ...statements.map((statement) => statement.orphans)];
    if (known.every(({ size }) => size === 0)) return true;
    let isAllClosed = true;
    const { others } = this.#environment.replicaPeers(replica.partition);
    for (const member of new Set([...others, this.#environment.self.number, ...openMembersOf(known, ours)])) {
      const upTo = this.#views.lastPastIncarnation(member);
      if (upTo <= ours.closedUpTo(member)) continue;
      const past = pastActors(known, member, upTo);
      const isSame = past.every((actor) =>
        statements.every(
          ({ clock }) => clock.isClosed(actor) || clock.counterOf(actor) === ours.counterOf(actor),
        ),
      );
      const isAnnounced = orphans.every(
        (vector) => vector !== undefined && pastActors([vector], member, upTo).length === 0,
      );
      if (isSame && isAnnounced) {
        this.#environment.counters.add("actors_closed", past.length);
        replica.closeActors(member, upTo);
      } else isAllClosed = false;
    }
    return isAllClosed;
  }

  /**
   * Entries of closed actors are kept as long as somebody may ask what they stood for. False: some wait until the log is
   * trimmed.
   */
  #forget(replica: PartitionReplica, statements: readonly Statement[]): boolean {
    const ours = replica.durableClock;
    let isDone = true;
    for (const member of new Set(ours.dots.map(({ actor }) => actorMember(actor)))) {
      const incarnation = ours.closedUpTo(member);
      const upTo = Math.min(incarnation, ...statements.map(({ clock }) => clock.closedUpTo(member)));
      if (upTo <= replica.floor.closedUpTo(member)) continue;
      const past = pastActors([ours], member, upTo);
      // They wrote nothing here. To forget that would only make watches and backups doubt their positions.
      if (past.length === 0) continue;
      const isTrimmed = past.every((actor) => replica.floor.counterOf(actor) >= ours.counterOf(actor));
      // Entries beyond the clock would go with their actors, although retries of their requests may still come.
      const isAmong = (actor: Actor): boolean =>
        actorMember(actor) === member && actorIncarnation(actor) <= upTo && !replica.floor.isClosed(actor);
      if (isTrimmed && !replica.log.actorsAhead().some(isAmong)) replica.forgetActors(member, upTo);
      else isDone = false;
    }
    return isDone;
  }

  /** One partition after the other: once a member is back that was away for long, all have something to purge. */
  #purge(replica: PartitionReplica, statements: readonly Statement[]): void {
    this.#busy.add(replica.partition);
    this.#purges.push(() => this.#purgeNow(replica, statements));
    if (this.#purges.length === 1) this.#purges[0]?.();
  }

  #purgeNow(replica: PartitionReplica, statements: readonly Statement[]): void {
    replica.tombstones.purge(
      ({ actor, counter }) =>
        replica.durableClock.covers(actor, counter) &&
        statements.every(({ clock }) => clock.covers(actor, counter)),
      (purged, left) => {
        const isVain = purged === 0 && left > MANY_TOMBSTONES;
        const restMs = isVain ? Math.min(left * REST_MS_A_TOMBSTONE, REST_MS_MAX) : 0;
        this.#purgeAtMs.set(replica.partition, this.#environment.clock.monotonicMs() + restMs);
        this.#busy.delete(replica.partition);
        this.#environment.counters.add("tombstones_purged", purged);
        this.#purges.shift();
        this.#purges[0]?.();
      },
    );
  }
}

/**
 * The members that the vectors name, also those of which they have only closed something. Those that our clock has closed for good may be
 * left out: an old cluster has many more of them than members.
 *
 * @param ours is one of the vectors
 */
function openMembersOf(vectors: readonly VersionVector[], ours: VersionVector): Set<number> {
  const members = new Set<number>();
  for (const vector of vectors) {
    for (let at = 0; at < vector.length; at++) members.add(actorMember(vector.actorAt(at)));
    if (vector !== ours && ours.includesClosed(vector)) continue;
    for (const last of vector.lastClosed)
      if (vector !== ours || actorIncarnation(last) < INCARNATION_MAX) members.add(actorMember(last));
  }
  return members;
}

/** The actors of a member up to an incarnation that have an entry. */
function pastActors(vectors: readonly VersionVector[], member: number, upTo: number): Actor[] {
  const actors: Actor[] = [];
  for (const vector of vectors)
    for (let at = 0; at < vector.length; at++) {
      const actor = vector.actorAt(at);
      const isPast = actorMember(actor) === member && actorIncarnation(actor) <= upTo;
      if (isPast && !actors.includes(actor)) actors.push(actor);
    }
  return actors;
}

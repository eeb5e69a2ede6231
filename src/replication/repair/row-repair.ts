/**
 * Repairs rows whose record is damaged. It fetches the row from every other replica and joins the answers. The row is
 * whole again when they cover the clock as of the damage (rule 12). Reads repair damaged rows, too, but a row that
 * nobody reads would otherwise refuse writes for ever and keep this replica from serving catch-ups.
 *
 * Replicas in doubt are asked, too, and those that are being filled. They may have what no other replica has, and they
 * cannot catch up from this one before the row is whole.
 *
 * Only a few rows are asked for at a time, because their answers share the links with live writes.
 *
 * Writes that only the damaged record held are lost. The node accepts that only when all other replicas have answered
 * and the missing dots cannot be on their way any more, because all of them belong to past actors, or to members that
 * have not kept them. If dots of this node's present actor are missing, its incarnation ends first.
 */
import { type Actor, actorMember } from "../../causality/index.js";
import type { AuditRowsReply, AuditRowsRequest, RowKey } from "../../codec/index.js";
import { ABSENT_ROW, coveringState, type RowState } from "../../crdt/index.js";
import { type PartitionReplica, rowBytes } from "../../replica/index.js";
import { knob, type Timer } from "../../runtime/index.js";
import type { Fill } from "../bounds.js";
import type { Environment } from "../environment.js";
import type { Views } from "../stability/views.js";
import { RowLog } from "./row-log.js";

const ROUND_MS = 2_000;
/** So many rows wait at most. A scrub finds the others again once half of the room is free. */
const ROWS_MAX = 1_000;
/** After so many rounds in which all were heard, missing dots of a present actor are not on their way to a disk any more. */
const ROUNDS_IN_VAIN = 3;
/** So many rows are asked for at a time, or fewer if the latest answers show that they would come to more bytes from one peer. */
const ASKED_MAX = 32;
const ASKED_BYTES = 1024 * 1024;
/** What an answer is taken to have before the first one has come. */
const ANSWER_BYTES_GUESS = 256 * 1024;
/** Each time that answers are overdue, the row waits twice as long for the next ones, because the line may be slow. */
const PATIENCE_MS_MAX = 64_000;
/** How often the log names the members that rows wait for. */
const WARN_MS = 30_000;
/** With all members in reach, a row is healed or given up in less time. */
const OVERDUE_MS = 15_000;
/** So many overdue rows never make room for others, so that the status goes on telling of them. */
const OLDEST_KEPT = 100;

interface RowRepairHooks {
  /** Whether the peer last said that its replica is in doubt. */
  isInDoubt(partition: number, peer: number): boolean;
  scrub(partition: number): void;
}

interface Patient {
  readonly replica: PartitionReplica;
  readonly rowKey: RowKey;
  /** On the monotonic clock. */
  readonly foundAtMs: number;
  /** Others that gave their state in this round. */
  heard: number;
  /** The version of the view that all members had when this round began, or 0 if they did not agree. */
  askedUnder: number;
  /** Rounds in which all did, and dots of present actors were missing. */
  inVain: number;
  patienceMs: number;
}

/** The calls for one row that are not answered yet. */
interface Asking {
  readonly callIds: Set<number>;
  /** On the monotonic clock. */
  readonly dueAtMs: number;
}

export class RowRepair {
  readonly #environment: Environment;
  readonly #views: Views;
  readonly #hooks: RowRepairHooks;
  readonly #patients = new Map<string, Patient>();
  /** The rows that are to be asked for in this round, in the order in which they have come to wait. */
  readonly #waiting = new Set<Patient>();
  readonly #asked = new Map<Patient, Asking>();
  /** The partitions with damaged rows for which there was no room. */
  readonly #overflowed = new Set<number>();
  #roundsWaited = 0;
  #answerBytes = ANSWER_BYTES_GUESS;
  #isAsking = false;
  readonly #lost: RowLog;
  #timer: Timer | undefined;

  constructor(environment: Environment, views: Views, hooks: RowRepairHooks) {
    this.#environment = environment;
    this.#lost = new RowLog(
      environment,
      "error",
      "a damaged row held writes that no other replica has; they are lost, and it is served without them",
    );
    this.#views = views;
    this.#hooks = hooks;
  }

  start(): void {
    this.#timer = this.#environment.timers.every(ROUND_MS, () => this.#runRound());
  }

  close(): void {
    this.#timer?.cancel();
  }

  get fill(): Fill {
    return { size: this.#patients.size, max: knob("damaged-rows", ROWS_MAX) };
  }

  /** Counts the rows that are still damaged, without those for which there was no room. */
  countWaiting(): number {
    return [...this.#patients.values()].filter((patient) => this.#needsRepair(patient)).length;
  }

  /** Counts the rows that have waited for longer than a repair takes. */
  countOverdue(): number {
    return [...this.#patients.values()].filter((patient) => this.#isOverdue(patient)).length;
  }

  /**
   * Repairs a row now, and tries again every few seconds until it is whole. Returns false if this row, or too many others, wait already.
   *
   * @param isUrgent whether an overdue row has to make room for it. If a scrub did that with all rows that it meets again, it would never end
   */
  repair(replica: PartitionReplica, rowKey: RowKey, isUrgent = false): boolean {
    const name = nameOf({ replica, rowKey });
    if (this.#patients.has(name)) return false;
    if (this.#patients.size >= knob("damaged-rows", ROWS_MAX) && !(isUrgent && this.#evictOverdue())) {
      this.#overflowed.add(replica.partition);
      return false;
    }
    const foundAtMs = this.#environment.clock.monotonicMs();
    const patient = { replica, rowKey, foundAtMs, heard: 0, askedUnder: 0, inVain: 0, patienceMs: ROUND_MS };
    this.#patients.set(name, patient);
    this.#waiting.add(patient);
    this.#askNext();
    return true;
  }

  /** Whether the partition is known to have a damaged row. */
  isHealing(partition: number): boolean {
    return [...this.#patients.values()].some(
      (patient) => patient.replica.partition === partition && this.#needsRepair(patient),
    );
  }

  #isOverdue({ foundAtMs }: Patient): boolean {
    return this.#environment.clock.monotonicMs() - foundAtMs >= OVERDUE_MS;
  }

  /** Rows that wait for a member must not keep out one that a peer could heal at once. Returns whether there is room now. */
  #evictOverdue(): boolean {
    let passed = 0;
    for (const [name, patient] of this.#patients) {
      if (!this.#isOverdue(patient)) return false;
      if (++passed <= OLDEST_KEPT || this.#asked.has(patient)) continue;
      this.#patients.delete(name);
      this.#waiting.delete(patient);
      this.#overflowed.add(patient.replica.partition);
      return true;
    }
    return false;
  }

  #runRound(): void {
    const { calls, clock } = this.#environment;
    for (const [patient, { callIds, dueAtMs }] of this.#asked) {
      if (clock.monotonicMs() < dueAtMs) continue;
      // A reply that a full queue dropped does not come any more.
      for (const id of callIds) calls.cancel(id);
      this.#asked.delete(patient);
      patient.patienceMs = Math.min(2 * patient.patienceMs, PATIENCE_MS_MAX);
    }
    for (const [name, patient] of this.#patients)
      if (!this.#needsRepair(patient)) this.#patients.delete(name);
      else if (!this.#asked.has(patient)) this.#waiting.add(patient);
    this.#askNext();
    this.#warnIfWaiting();
    if (2 * this.#patients.size > knob("damaged-rows", ROWS_MAX)) return;
    for (const partition of this.#overflowed) this.#hooks.scrub(partition);
    this.#overflowed.clear();
  }

  /** A member that is no replica is waited for, too, because it may keep copies of sloppy writes. */
  #warnIfWaiting(): void {
    const { liveness, log, self, view } = this.#environment;
    const rows = this.#patients.size;
    this.#roundsWaited = rows === 0 ? 0 : this.#roundsWaited + 1;
    if (this.#roundsWaited * ROUND_MS < WARN_MS) return;
    this.#roundsWaited = 0;
    const away = view.layout.members.filter(
      ({ number }) => number !== self.number && !liveness.isAlive(number),
    );
    if (away.length === 0) return;
    log.warn(
      { rows, notHeard: away.map(({ nodeId }) => nodeId) },
      "damaged rows wait for members that are away, and so do replicas that catch up from here; start these members, and remove one only if it is lost for good",
    );
  }

  #needsRepair({ replica, rowKey }: Patient): boolean {
    return replica.isHeld && replica.rows.readPending(rowKey).damagedAt !== undefined;
  }

  #askNext(): void {
    // A call that cannot be sent ends at once, and leads here again.
    if (this.#isAsking) return;
    this.#isAsking = true;
    for (const patient of this.#waiting) {
      if (this.#asked.size >= Math.min(ASKED_MAX, ASKED_BYTES / this.#answerBytes)) break;
      this.#waiting.delete(patient);
      if (this.#needsRepair(patient)) this.#ask(patient);
    }
    this.#isAsking = false;
  }

  #ask(patient: Patient): void {
    const { calls, clock, hlc, liveness, replicaPeers, timers } = this.#environment;
    const { replica, rowKey } = patient;
    const { others } = replicaPeers(replica.partition);
    patient.heard = 0;
    patient.askedUnder = this.#views.isAgreedOn(replica.partition) ? this.#views.version : 0;
    // Whoever met the damage may still be working on the row.
    if (others.length === 0) return timers.endOfTurn(() => this.#allHeard(patient));
    const alive = others.filter((member) => liveness.isAlive(member));
    if (alive.length === 0) return;
    const callIds = new Set<number>();
    let left = alive.length;
    this.#asked.set(patient, { callIds, dueAtMs: clock.monotonicMs() + patient.patienceMs });
    for (const member of alive) {
      const id = calls.call(
        member,
        "audit-rows-reply",
        (newId) => ({ ...requestOf(replica.partition, rowKey), id: newId, hlc: hlc.last }),
        (reply) => {
          const state = reply && stateIn(reply);
          if (state !== undefined) this.#take(patient, state, others);
          if (--left > 0) return;
          this.#asked.delete(patient);
          this.#askNext();
        },
      );
      callIds.add(id);
    }
  }

  #take(patient: Patient, state: RowState, others: readonly number[]): void {
    const { replica, rowKey } = patient;
    this.#answerBytes = Math.max(rowBytes(state), this.#answerBytes / 2);
    if (replica.rows.refusesRepair(rowKey, state)) return;
    replica.join(rowKey, state);
    patient.heard++;
    if (isCovered(replica, rowKey)) replica.acceptLoss(rowKey);
    else if (patient.heard === others.length) this.#allHeard(patient);
    if (!this.#needsRepair(patient)) this.#patients.delete(nameOf(patient));
  }

  #allHeard(patient: Patient): void {
    const { actor, counters, failStorage, view } = this.#environment;
    const { replica, rowKey } = patient;
    const missing = replica.rows.missingOf(rowKey);
    if (missing === undefined || !this.#views.isAgreedOn(replica.partition)) return;
    // Under an earlier view, a write may have reached a replica after its answer, or a node that was not asked.
    if (patient.askedUnder !== this.#views.version) return;
    const hasWaited = ++patient.inVain >= ROUNDS_IN_VAIN;
    // A member that has handed the partition over has kept none of its writes, although its incarnation goes on. If it gets the
    // partition back, it stays in doubt until this row is whole.
    const hasKeptNone = (member: number): boolean =>
      !view.isVoter(replica.partition, member) ||
      (hasWaited && this.#hooks.isInDoubt(replica.partition, member));
    const isGone = (other: Actor): boolean =>
      this.#views.isPast(other) || (other !== actor && hasKeptNone(actorMember(other)));
    if (missing.every(isGone)) {
      counters.add("rows_lost");
      this.#lost.add(replica.partition, rowKey);
      this.#patients.delete(nameOf(patient));
      return replica.acceptLoss(rowKey);
    }
    if (!missing.includes(actor) || !hasWaited) return;
    failStorage("a damaged row held writes of this node that no other replica has");
  }
}

function nameOf({ replica, rowKey }: Pick<Patient, "replica" | "rowKey">): string {
  return `${replica.partition}/${rowKey}`;
}

/** The request of an audit, because a replica in doubt refuses reads. Without our clock, the row comes in any case. */
function requestOf(partition: number, rowKey: RowKey): Omit<AuditRowsRequest, "hlc" | "id"> {
  const { ahead, live } = ABSENT_ROW;
  const parts = [{ partition, clock: undefined, rows: [{ rowKey, live, ahead }] }];
  return { type: "audit-rows-request", clocks: undefined, parts, wanted: [], among: [] };
}

/**
 * Undefined if the peer does not hold the partition yet, or has still to join a page of ours with the row. A peer whose row is damaged,
 * too, shows what it has gathered, under an empty clock.
 */
function stateIn({ parts: [part] }: AuditRowsReply): RowState | undefined {
  const row = part?.rows[0];
  if (row === undefined || part?.clock === undefined) return undefined;
  return coveringState(row, part.clock);
}

/**
 * Whether a damaged row lacks no write, and only the news that a member is closed. We may have closed it before the
 * others. Only what was forgotten of a member has no dots to be compared, and by then all replicas have closed it.
 */
function isCovered({ floor, rows }: PartitionReplica, rowKey: RowKey): boolean {
  return rows.missingOf(rowKey)?.length === 0 && rows.readPending(rowKey).ahead.vector.includesClosed(floor);
}

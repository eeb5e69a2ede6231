/**
 * Gives other replicas each row that is ahead of the clock of this one, whole: the next replicas of a moving partition (rule 25), or a
 * replica in doubt (rule 13). Such a row has a write that no clock tells of. Its author lost its disk, or is away, before the write had
 * spread, and a fallback or a read repair brought it here. Whoever catches up by clocks does not get it, so a later quorum could show
 * less than an earlier one did.
 *
 * The others join these rows like read repairs, and announce them in time (rule 8). A replica in doubt sends its clock with them, too (rule 5).
 * That clock may be old, but it fits the rows as well as that of any other replica, because a repaired store has forgotten its clocks.
 */
import type { RowKey } from "../../codec/index.js";
import { coveringState } from "../../crdt/index.js";
import type { PartitionReplica } from "../../replica/index.js";
import { knob } from "../../runtime/index.js";
import type { Environment } from "../environment.js";

/** Rows under way at once, to each of the others. */
const IN_FLIGHT_MAX = 8;
/** How long some rows wait for their answers before the receivers are probed. The wait doubles while no probe is answered. */
const ANSWER_MS = 10_000;
const ANSWER_MS_MAX = 600_000;
/** After a try of which too many were refused, the next one waits. A receiver also has so long to flush after a probe. */
const PAUSE_MS = 1_000;

interface Receivers {
  /** The version with which the present step of a move began. Another one begins the handover anew. */
  readonly since: number;
  readonly members: readonly number[];
  /** Whether so many of them have a row that it is safe. */
  readonly isEnough: (members: ReadonlySet<number>) => boolean;
  /** Whether they have to get rows, too, that come while it is under way. */
  readonly withLater: boolean;
}

/** A row on its way to one receiver. */
interface Unanswered {
  readonly member: number;
  readonly giveUp: () => void;
}

export class RowHandover {
  readonly #environment: Environment;
  /** By partition. */
  readonly #handovers = new Map<number, ReplicaHandover>();

  constructor(environment: Environment) {
    this.#environment = environment;
  }

  /** Whether all such rows are handed over. If not, it goes on with that, and has to be asked again. */
  isDone(replica: PartitionReplica, receivers: Receivers): boolean {
    let handover = this.#handovers.get(replica.partition);
    if (handover?.isFor(replica, receivers) !== true) {
      handover?.cancel();
      handover = new ReplicaHandover(this.#environment, replica, receivers);
      this.#handovers.set(replica.partition, handover);
    }
    return handover.goOn();
  }

  /** Ends the handover of one partition. */
  forget(partition: number): void {
    this.#handovers.get(partition)?.cancel();
    this.#handovers.delete(partition);
  }

  /** Ends all handovers. */
  clear(): void {
    for (const handover of this.#handovers.values()) handover.cancel();
    this.#handovers.clear();
  }
}

class ReplicaHandover {
  readonly #environment: Environment;
  readonly #replica: PartitionReplica;
  readonly #receivers: Receivers;
  /** What `repaired` was when it began. */
  readonly #repaired: number;
  /** The last row that is handed over. Undefined: none is. */
  #afterRow: RowKey | undefined;
  /** Who has which of the rows after that one. */
  readonly #holders = new Map<RowKey, Set<number>>();
  /** Of the present try, with its probes. */
  #calls: number[] = [];
  readonly #unanswered = new Set<Unanswered>();
  /** The receivers that have answered a probe of the present try. */
  readonly #probed = new Set<number>();
  #state: "waits" | "asks" | "done" = "waits";
  /** Of the next try, or of the end of this one. */
  #dueAtMs = 0;
  #patienceMs = ANSWER_MS;
  /** The number of the present try. Answers of earlier ones count for nothing. */
  #attempt = 0;

  constructor(environment: Environment, replica: PartitionReplica, receivers: Receivers) {
    this.#environment = environment;
    this.#replica = replica;
    this.#receivers = receivers;
    this.#repaired = replica.rows.repaired;
  }

  isFor(replica: PartitionReplica, { members, since, withLater }: Receivers): boolean {
    if (replica !== this.#replica || since !== this.#receivers.since) return false;
    // The last step goes on when a receiver is removed as dead. The one in its place needs all rows.
    if (members.join() !== this.#receivers.members.join()) return false;
    return !withLater || replica.rows.repaired === this.#repaired;
  }

  /** Returns whether all is handed over. */
  goOn(): boolean {
    const nowMs = this.#environment.clock.monotonicMs();
    if (this.#state !== "done" && nowMs >= this.#dueAtMs) this.#step();
    return this.#state === "done";
  }

  #step(): void {
    if (this.#state === "asks" && this.#probed.size === 0)
      this.#patienceMs = Math.min(this.#patienceMs * 2, ANSWER_MS_MAX);
    // To search the disk for nothing, for each of many partitions at once, would hold up requests.
    if (!this.#replica.rows.mayBeAhead) this.#finish();
    else if (this.#unanswered.size > 0) this.#probe();
    else this.#try();
  }

  cancel(): void {
    this.#attempt++;
    for (const call of this.#calls) this.#environment.calls.cancel(call);
    this.#calls = [];
    this.#unanswered.clear();
    this.#probed.clear();
    this.#state = "waits";
  }

  #finish(): void {
    this.cancel();
    this.#state = "done";
  }

  /**
   * On a slow line, a row that is sent again would only wait behind its first copy. So a short question follows the rows. A link keeps
   * its order: if the receiver answers that question and not a row, the row or its answer was dropped.
   */
  #probe(): void {
    const { calls, clock } = this.#environment;
    this.#dueAtMs = clock.monotonicMs() + this.#patienceMs;
    const unanswered = [...this.#unanswered];
    for (const member of new Set(unanswered.map(({ member }) => member))) {
      if (this.#probed.has(member)) continue;
      const heard = (reply: unknown): void => {
        if (reply === undefined) return;
        this.#probed.add(member);
        this.#patienceMs = ANSWER_MS;
        this.#dueAtMs = clock.monotonicMs() + PAUSE_MS;
      };
      this.#calls.push(calls.call(member, "stamp-reply", (id) => ({ type: "stamp-request", id }), heard));
    }
    for (const { giveUp } of unanswered.filter(({ member }) => this.#probed.has(member))) giveUp();
  }

  #try(): void {
    this.cancel();
    const attempt = this.#attempt;
    const isOver = (): boolean => attempt !== this.#attempt;
    this.#state = "asks";
    this.#dueAtMs = this.#environment.clock.monotonicMs() + this.#patienceMs;
    // Rows are read from the disk, and some may be on their way there.
    this.#environment.commit.whenDurable(() => {
      if (isOver()) return;
      this.#replica.aheadRows.list(this.#afterRow, (rowKeys) => {
        if (isOver()) return;
        if (rowKeys === undefined) return this.#pause();
        // A clock that has overtaken rows meanwhile must be durable, so that the receivers hear of it.
        if (rowKeys.length === 0)
          return this.#environment.commit.whenDurable(() => {
            if (!isOver()) this.#finish();
          });
        const first = rowKeys.slice(0, knob("handover-rows", IN_FLIGHT_MAX));
        this.#give(first, () => {
          if (!isOver()) this.#given(first);
        });
      });
    });
  }

  #given(rowKeys: readonly RowKey[]): void {
    const isSafe = (rowKey: RowKey): boolean =>
      this.#receivers.isEnough(this.#holders.get(rowKey) ?? new Set());
    if (!rowKeys.every(isSafe)) return this.#pause();
    this.#afterRow = rowKeys.at(-1);
    this.#holders.clear();
    this.#try();
  }

  #pause(): void {
    this.cancel();
    this.#dueAtMs = this.#environment.clock.monotonicMs() + PAUSE_MS;
  }

  /** Sends rows to those who do not have them yet. Calls back once each has answered, or will not. */
  #give(rowKeys: readonly RowKey[], done: () => void): void {
    const { calls, hlc, liveness, self } = this.#environment;
    const { durableClock, partition, rows } = this.#replica;
    let waiting = 1;
    const answered = (): void => {
      if (--waiting === 0) done();
    };
    for (const rowKey of rowKeys) {
      const holders = this.#holders.get(rowKey) ?? new Set([self.number]);
      this.#holders.set(rowKey, holders);
      const row = rows.readDurable(rowKey);
      const isNoNews = row.ahead.isEmpty || row.damagedAt !== undefined;
      for (const member of this.#receivers.members) {
        if (isNoNews) holders.add(member);
        if (holders.has(member) || !liveness.isAlive(member)) continue;
        waiting++;
        const state = coveringState(row, durableClock);
        const end = (): void => {
          if (this.#unanswered.delete(way)) answered();
        };
        const way: Unanswered = { member, giveUp: end };
        this.#unanswered.add(way);
        const call = calls.call(
          member,
          "repair-reply",
          (id) => ({ type: "repair-request", id, partition, rowKey, hlc: hlc.last, state }),
          (reply) => {
            if (reply?.outcome === "done") holders.add(member);
            end();
          },
        );
        this.#calls.push(call);
      }
    }
    answered();
  }
}

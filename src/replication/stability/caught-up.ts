/**
 * Tells when a replica last had all writes of its peers that are not away, as far as they have told. A replica that lacks one may do harm
 * when it removes an expired row: in a map, a value that had lost would show again. Counters need more; see `SurveyedWrites`.
 *
 * While anybody writes, a replica is always some writes behind. So it keeps the statements of one moment until its clock covers them.
 */
import type { PartitionReplica } from "../../replica/index.js";
import type { Environment } from "../environment.js";
import { PastTime } from "./past-time.js";
import { holdsAll, type Statement, type Statements } from "./statements.js";

/** A link that was lost is made again within this time. */
const AWAY_MS = 10_000;

interface Moment {
  readonly time: PastTime;
  readonly statements: ReadonlyMap<number, Statement>;
}

export class CaughtUp {
  readonly #environment: Environment;
  readonly #statements: Pick<Statements, "get">;
  /** The value is undefined while a statement is missing. */
  readonly #awaited = new WeakMap<PartitionReplica, Moment | undefined>();
  readonly #reached = new WeakMap<PartitionReplica, PastTime>();
  #cutOffAtMs = Number.NEGATIVE_INFINITY;

  constructor(environment: Environment, statements: Pick<Statements, "get">) {
    this.#environment = environment;
    this.#statements = statements;
  }

  /** The replica has all that its peers had at the returned time, which is `nowMs` of this call or of an earlier one. It is 0 if no such time is known. */
  untilMs(replica: PartitionReplica, nowMs: number): number {
    const moment = this.#awaited.get(replica) ?? this.#present(replica, nowMs);
    if (moment !== undefined && this.#hasReached(replica, moment)) {
      this.#awaited.delete(replica);
      this.#reached.set(replica, moment.time);
    } else this.#awaited.set(replica, moment);
    return this.#reached.get(replica)?.seenAt(nowMs) ?? 0;
  }

  /** Whether the replica lacked a statement or a write when it was last asked. */
  isWaiting(replica: PartitionReplica): boolean {
    return this.#awaited.has(replica);
  }

  /** The node hears too few others. Their links will come back one after the other, and until then no peer counts as away. */
  noteCutOff(): void {
    this.#cutOffAtMs = this.#environment.clock.monotonicMs();
  }

  /** Undefined while a replica that is not away has not told its clock. */
  #present({ partition }: PartitionReplica, nowMs: number): Moment | undefined {
    const { clock, liveness, replicaPeers, view } = this.#environment;
    const statements = new Map<number, Statement>();
    for (const member of replicaPeers(partition).others) {
      if (this.#isAway(member) || !view.isVoter(partition, member)) continue;
      const statement = this.#statements.get(member, partition);
      if (statement === undefined || !liveness.isAlive(member)) return undefined;
      statements.set(member, statement);
    }
    return { time: new PastTime(clock, nowMs), statements };
  }

  /** A peer that is away by now, holds the partition no longer, or has lost data, cannot give what it had. */
  #hasReached(replica: PartitionReplica, { statements }: Moment): boolean {
    return [...statements].every(([member, then]) => {
      if (holdsAll(replica, then) || !this.#environment.view.isVoter(replica.partition, member)) return true;
      const now = this.#statements.get(member, replica.partition);
      return this.#isAway(member) || (now !== undefined && (now.isInDoubt || holdsAll(replica, now)));
    });
  }

  #isAway(member: number): boolean {
    const { clock, liveness } = this.#environment;
    return Math.min(liveness.silentMs(member), clock.monotonicMs() - this.#cutOffAtMs) >= AWAY_MS;
  }
}

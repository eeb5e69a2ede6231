/**
 * Tells when a replica last had all writes of all its peers. A counter expires with the last of its adds, so a replica that lacks one
 * takes it for expired too soon. If it then removed the row, the earlier adds would be lost everywhere.
 *
 * While anybody writes, a replica is always some writes behind. So it keeps the statements of one moment until its clock covers them.
 */
import type { PartitionReplica } from "../../replica/index.js";
import type { Environment } from "../environment.js";
import { holdsAll, type Statement, type Statements } from "./statements.js";

interface Moment {
  readonly atMs: number;
  readonly statements: ReadonlyMap<number, Statement>;
}

export class CaughtUp {
  readonly #environment: Environment;
  readonly #statements: Pick<Statements, "get">;
  /** The value is undefined while a statement is missing. */
  readonly #awaited = new WeakMap<PartitionReplica, Moment | undefined>();
  readonly #untilMs = new WeakMap<PartitionReplica, number>();

  constructor(environment: Environment, statements: Pick<Statements, "get">) {
    this.#environment = environment;
    this.#statements = statements;
  }

  /** The replica has all that its peers had at the returned time, which is `nowMs` of this call or of an earlier one. It is 0 if no such time is known. */
  untilMs(replica: PartitionReplica, nowMs: number): number {
    const moment = this.#awaited.get(replica) ?? this.#present(replica, nowMs);
    if (moment !== undefined && this.#hasReached(replica, moment)) {
      this.#awaited.delete(replica);
      this.#untilMs.set(replica, moment.atMs);
    } else this.#awaited.set(replica, moment);
    return this.#untilMs.get(replica) ?? 0;
  }

  /** Whether the replica lacked a statement or a write when it was last asked. */
  isWaiting(replica: PartitionReplica): boolean {
    return this.#awaited.has(replica);
  }

  /** The peers that may take adds of which this replica does not hear. */
  away(replica: PartitionReplica): number[] {
    return this.#voters(replica).filter((member) => !this.#environment.liveness.isAlive(member));
  }

  #voters({ partition }: PartitionReplica): number[] {
    const { replicaPeers, view } = this.#environment;
    return replicaPeers(partition).others.filter((member) => view.isVoter(partition, member));
  }

  /** Undefined while a peer is away, or has not told its clock. */
  #present(replica: PartitionReplica, atMs: number): Moment | undefined {
    const statements = new Map<number, Statement>();
    for (const member of this.#voters(replica)) {
      const statement = this.#statements.get(member, replica.partition);
      if (statement === undefined || !this.#environment.liveness.isAlive(member)) return undefined;
      statements.set(member, statement);
    }
    return { atMs, statements };
  }

  /** A peer that holds the partition no longer, or has lost data, cannot give what it had. */
  #hasReached(replica: PartitionReplica, { statements }: Moment): boolean {
    return [...statements].every(([member, then]) => {
      if (holdsAll(replica, then) || !this.#environment.view.isVoter(replica.partition, member)) return true;
      const now = this.#statements.get(member, replica.partition);
      return now !== undefined && (now.isInDoubt || holdsAll(replica, now));
    });
  }
}

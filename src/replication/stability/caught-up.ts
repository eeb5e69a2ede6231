/**
 * Up to which time a replica has what its live peers had. A counter expires with the last of its adds, so a replica that lacks one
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
  readonly #awaited = new WeakMap<PartitionReplica, Moment>();
  readonly #untilMs = new WeakMap<PartitionReplica, number>();

  constructor(environment: Environment, statements: Pick<Statements, "get">) {
    this.#environment = environment;
    this.#statements = statements;
  }

  /** Returns the latest `nowMs` of a call at whose moment the peers had nothing that the replica still lacks. It is 0 if there is none. */
  untilMs(replica: PartitionReplica, nowMs: number): number {
    const moment = this.#awaited.get(replica) ?? this.#present(replica, nowMs);
    if (moment !== undefined && this.#hasReached(replica, moment)) {
      this.#awaited.delete(replica);
      this.#untilMs.set(replica, moment.atMs);
    } else if (moment !== undefined) this.#awaited.set(replica, moment);
    return this.#untilMs.get(replica) ?? 0;
  }

  /** Undefined while some live replica has not told its clock. */
  #present({ partition }: PartitionReplica, atMs: number): Moment | undefined {
    const { liveness, replicaPeers, view } = this.#environment;
    if (liveness.isDiscovering) return undefined;
    const statements = new Map<number, Statement>();
    for (const member of replicaPeers(partition).others) {
      if (!liveness.isAlive(member) || !view.isVoter(partition, member)) continue;
      const statement = this.#statements.get(member, partition);
      if (statement === undefined) return undefined;
      statements.set(member, statement);
    }
    return { atMs, statements };
  }

  /** A peer that has gone since, or has lost data, cannot give what it had. */
  #hasReached(replica: PartitionReplica, { statements }: Moment): boolean {
    return [...statements].every(([member, then]) => {
      const now = this.#statements.get(member, replica.partition);
      return now === undefined || now.isInDoubt || holdsAll(replica, then) || holdsAll(replica, now);
    });
  }
}

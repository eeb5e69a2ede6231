/**
 * Tells whether the replicas that have a write vouch that its partition has not moved on (rule 25). A majority of the replicas knew of such a
 * step, but one in doubt may have forgotten it. So where a level needs a majority, half of the replicas have to be free of doubt, unless all
 * have the write.
 */
import type { PartitionReplica } from "../../replica/index.js";
import type { Environment } from "../environment.js";
import { quorumInDoubt } from "../operations/failures.js";
import type { Failure, OperationOptions } from "../operations/operation.js";
import { countAvailable, type QuorumPart, type QuorumTracker, requiredCount } from "../operations/quorum.js";
import type { Statements } from "../stability/statements.js";

interface VouchedWrite {
  readonly options: OperationOptions;
  readonly replica: PartitionReplica;
}

export class LayoutVouching {
  readonly #environment: Environment;
  readonly #statements: Pick<Statements, "get" | "hasAnyDoubt">;

  constructor(environment: Environment, statements: Pick<Statements, "get" | "hasAnyDoubt">) {
    this.#environment = environment;
    this.#statements = statements;
  }

  /** Refuses a write that would wait in vain. A peer that has made no statement yet will probably vouch. */
  refusal({ options, replica }: VouchedWrite, parts: readonly QuorumPart[]): Failure | undefined {
    if (replica.doubt === undefined && !this.#statements.hasAnyDoubt) return undefined;
    if (!this.#appliesTo(options)) return undefined;
    const { liveness } = this.#environment;
    const isAlive = (member: number): boolean => liveness.isAlive(member);
    const mayVouch = (member: number): boolean => this.#isInDoubt(replica, member) !== true;
    if (areEnough(parts, isAlive, mayVouch)) return undefined;
    const sound = countAvailable(parts, (member) => isAlive(member) && mayVouch(member));
    return quorumInDoubt(requiredCount(parts), sound, liveness.isDiscovering);
  }

  /**
   * Notes in the tracker who vouches by now, and returns whether those are enough. A peer has to say on its present link that it is free of
   * doubt, because its word of a doubt may have been lost. What was noted of it stays when the link ends.
   */
  recount({ options, replica }: VouchedWrite, tracker: QuorumTracker): boolean {
    if (!this.#appliesTo(options)) return true;
    const vouchers = tracker.succeeded.filter((member) => {
      const isInDoubt = this.#isInDoubt(replica, member);
      return isInDoubt === undefined ? tracker.vouchers?.includes(member) : !isInDoubt;
    });
    tracker.vouchers = vouchers;
    return areEnough(
      tracker.parts,
      (member) => tracker.hasSucceeded(member),
      (member) => vouchers.includes(member),
    );
  }

  /** Whether enough replicas are alive and free of doubt for a read at this level, as far as they have said. */
  canAnswerReads(replica: PartitionReplica, parts: readonly QuorumPart[]): boolean {
    if (replica.doubt === undefined && !this.#statements.hasAnyDoubt) return true;
    const { liveness } = this.#environment;
    const answers = (member: number): boolean =>
      liveness.isAlive(member) && this.#isInDoubt(replica, member) !== true;
    return countAvailable(parts, answers) >= requiredCount(parts);
  }

  /** A sloppy write promises no overlap with reads. Where no partition was ever planned to move, all replicas count, as in the first release. */
  #appliesTo({ isSloppy }: OperationOptions): boolean {
    return !isSloppy && this.#environment.view.layout.isManaged === true;
  }

  /** Undefined for a peer that has made no statement on its present link. */
  #isInDoubt({ doubt, partition }: PartitionReplica, member: number): boolean | undefined {
    if (member === this.#environment.self.number) return doubt !== undefined;
    return this.#statements.get(member, partition)?.isInDoubt;
  }
}

function areEnough(
  parts: readonly QuorumPart[],
  isCounted: (member: number) => boolean,
  vouches: (member: number) => boolean,
): boolean {
  for (const { count, members } of parts) {
    if (2 * count <= members.length) continue;
    let sound = 0;
    for (const member of members) if (isCounted(member) && vouches(member)) sound++;
    if (2 * sound < members.length && !members.every(isCounted)) return false;
  }
  return true;
}

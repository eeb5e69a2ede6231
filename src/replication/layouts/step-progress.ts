/**
 * Finds out whether this node has finished its part in the present step of a moving partition (rule 25).
 *
 * - In `copy`, a next replica is finished when it has no backlog, because writes will wait for it. That also holds for one that
 *   stays. A newcomer is not finished while its disk is nearly full: as soon as it counted, its region would refuse values for the partition.
 * - In `both`, a next replica is finished when it has heard enough of the present ones to have every write that was acknowledged
 *   before they knew of this step. Later writes wait for a majority of the next replicas, too. A present replica is finished when a
 *   majority of the next ones has the rows of which no clock tells, and all that it had by then.
 * - In `leave`, a former replica is finished when a majority of the new ones has those rows, and all that it had by then.
 */
import type { VersionVector } from "../../causality/index.js";
import type { PartitionReplica } from "../../replica/index.js";
import { groupsOf, isMajority, type Move, meetsMajority } from "../../topology/index.js";
import type { PeerClocks } from "../deltas/acks.js";
import type { Environment } from "../environment.js";
import type { DiskRoom } from "../gossip/disk-room.js";
import { RowHandover } from "../stability/row-handover.js";
import type { Statements } from "../stability/statements.js";
import type { SurvivingWrites } from "../stability/surviving-writes.js";
import type { Views } from "../stability/views.js";
import type { LayoutVotes } from "./layout-votes.js";

/** What this node remembers of one partition in its present step. */
interface Progress {
  readonly since: number;
  /** In `copy`, the present replicas whose latest clock this one has reached at some time on their present link. */
  readonly reached: Set<number>;
  /** The present replicas that were heard in `both`. */
  readonly heard: Set<number>;
  /** What this replica had once it had given its rows. */
  clock: VersionVector | undefined;
}

export interface StepProgressParts {
  readonly peerClocks: PeerClocks;
  readonly room: Pick<DiskRoom, "isLow">;
  readonly statements: Statements;
  readonly surviving: Pick<SurvivingWrites, "awaits">;
  readonly views: Views;
  readonly votes: LayoutVotes;
}

export class StepProgress {
  readonly #environment: Environment;
  readonly #parts: StepProgressParts;
  readonly #progress = new Map<number, Progress>();
  readonly #rowHandover: RowHandover;

  constructor(environment: Environment, parts: StepProgressParts) {
    this.#environment = environment;
    this.#parts = parts;
    this.#rowHandover = new RowHandover(environment);
  }

  /** Forgets all partitions, and ends the handovers of their rows. */
  clear(): void {
    this.#progress.clear();
    this.#rowHandover.clear();
  }

  peerDown(peer: number): void {
    for (const { reached } of this.#progress.values()) reached.delete(peer);
  }

  /** Whether this node has done its part of the step. */
  isFinished(move: Move): boolean {
    const { self, view } = this.#environment;
    const { partition, replicas, step } = move;
    const present = view.layout.replicaSets[partition] ?? [];
    const [isMoving, isPresent] = [replicas.includes(self.number), present.includes(self.number)];
    const hasPart = step === "leave" ? isMoving && !isPresent : isMoving || isPresent;
    if (!hasPart) return true;
    const replica = this.#environment.replica(partition);
    if (replica === undefined) return false;
    if (step === "copy") {
      if (this.#wouldStayInDoubt(replica)) return false;
      return !isMoving || (this.#hasCaughtUp(move, replica) && (isPresent || !this.#parts.room.isLow));
    }
    if (step === "leave") return this.#isHandedOver(move, replica, present);
    if (isPresent && this.#awaitsOtherHalf(partition, present)) return false;
    if (isPresent && !this.#isHandedOver(move, replica, replicas)) return false;
    if (!isMoving) return true;
    return replica.doubt === undefined && this.#hasHeardEnough(move, replica.durableClock);
  }

  /** Before its votes are recalled, the step `both` puts a replica in doubt again. That doubt may last for as long as a peer is away. */
  #wouldStayInDoubt({ doubt, partition }: PartitionReplica): boolean {
    const { liveness, view } = this.#environment;
    if (doubt !== undefined || !this.#parts.votes.mayHaveLostLayouts) return false;
    return !view.replicaSet(partition).every((member) => liveness.isAlive(member));
  }

  /** Half of an even set is enough for the step `both`. After a removal, though, acknowledged writes may be left at the other half alone. */
  #awaitsOtherHalf(partition: number, present: readonly number[]): boolean {
    const { self, view } = this.#environment;
    const isAwaited = (member: number): boolean => this.#parts.surviving.awaits(partition, member);
    return groupsOf(view, present).some(
      (group) =>
        group.length % 2 === 0 &&
        group.includes(self.number) &&
        2 * group.filter(isAwaited).length >= group.length,
    );
  }

  #progressOf({ partition, since }: Move): Progress {
    const known = this.#progress.get(partition);
    if (known?.since === since) return known;
    const progress: Progress = { since, reached: new Set(), heard: new Set(), clock: undefined };
    this.#progress.set(partition, progress);
    return progress;
  }

  /** Whether this next replica has no backlog, neither from an absence nor from the time of its copy. */
  #hasCaughtUp(move: Move, { clock, doubt }: PartitionReplica): boolean {
    const { self, view } = this.#environment;
    const { statements } = this.#parts;
    if (doubt !== undefined) return false;
    const present = view.layout.replicaSets[move.partition] ?? [];
    const { reached } = this.#progressOf(move);
    for (const member of present) {
      const told = statements.get(member, move.partition);
      if (told?.isInDoubt === false && clock.includes(told.clock)) reached.add(member);
    }
    return meetsMajority(view, present, (member) => member === self.number || reached.has(member));
  }

  /**
   * A present replica counts once it knew of this step, and this node has all that it held then. Of each group, so many have to
   * count that every write that a majority had acknowledged before is among what they held.
   */
  #hasHeardEnough(move: Move, ours: VersionVector): boolean {
    const { heard } = this.#progressOf(move);
    const { self, view } = this.#environment;
    const { statements, views } = this.#parts;
    const { partition, since } = move;
    const present = view.layout.replicaSets[partition] ?? [];
    for (const member of present) {
      if (member === self.number) heard.add(member);
      if (heard.has(member)) continue;
      const statement = statements.get(member, partition);
      if (statement === undefined || statement.isInDoubt || !ours.includes(statement.clock)) continue;
      if (views.layoutVersionUnder(member, statement.view) >= since) heard.add(member);
    }
    return meetsMajority(this.#environment.view, present, (member) => heard.has(member));
  }

  /**
   * Whether a majority of these members has all of this replica. Its rows come first, because its clock may overtake a row before that is given.
   * A member counts only if it has told its clock in this step, on the present link. One that is away may have lost its disk.
   */
  #isHandedOver(move: Move, replica: PartitionReplica, members: readonly number[]): boolean {
    const { peerClocks, statements, views } = this.#parts;
    const { partition, since } = move;
    const progress = this.#progressOf(move);
    const hasGivenRows = this.#hasGivenRows(move, replica, members);
    const clock = hasGivenRows ? (progress.clock ?? replica.clock.copy()) : undefined;
    progress.clock = clock;
    if (clock === undefined) return false;
    return isMajority(this.#environment.view, members, (member) => {
      if (member === this.#environment.self.number) return true;
      const statement = statements.get(member, partition);
      if (statement === undefined || views.layoutVersionUnder(member, statement.view) < since) return false;
      return peerClocks.get(partition, member).includes(clock);
    });
  }

  /** @param members who are to have what no clock tells of */
  #hasGivenRows({ since, step }: Move, replica: PartitionReplica, members: readonly number[]): boolean {
    const isEnough = (holders: ReadonlySet<number>): boolean =>
      isMajority(this.#environment.view, members, (member) => holders.has(member));
    // In `both`, reads and writes take care of the next replicas by themselves.
    const withLater = step === "leave";
    return this.#rowHandover.isDone(replica, { since, members, isEnough, withLater });
  }
}

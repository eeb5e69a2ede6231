/**
 * Limits what a run may destroy, so that its promises can still be checked.
 *
 * Only one node of a run, the victim, may lose data: its disk is wiped or goes back in time, bits flip, or unflushed
 * writes are lost if the run does not flush always. This may happen any number of times. Then
 *
 * - a write that two replicas acknowledged, or one replica and a fallback, has a copy on another disk at every moment,
 *   so it must exist at the end;
 * - a write that one replica acknowledged must exist at the end, unless that replica was the victim and lost its disk
 *   after the write had begun;
 * - a write at QUORUM was acknowledged by a majority, and a victim votes in no read before it has heard n - w + 1
 *   others, so strict reads must keep seeing it. There is one exception: if a whole disk went back with its mark, or
 *   lost what was never flushed, nothing shows this to the node before it hears from its peers. Reads after such a loss
 *   need not see what was known before it.
 *
 * If the victim is a core of a host, the other cores may lose their whole folders together with it. That weakens no promise, because
 * copies of a write must be on different machines.
 *
 * When regions are given up, all their members become victims. A write must then exist if more nodes acknowledged it than were lost,
 * or if a member that stays minted it. A member that has handed the write's partition over since counts among the lost ones, because the majority that
 * took its data may be lost. If the lost ones may have had a quorum, as always after a move, both sides may serve strict operations until the
 * lost ones have ended, and neither sees those of the other.
 */
import type { Write } from "./history.js";

/**
 * How a disk lost data. `seen` and `unseen` say whether something on the disk shows the node that it has lost a part. `wiped` means that
 * the disk is empty, and `removed` that the node was removed from the cluster, so that the others have lost its disk.
 */
export type Damage = "seen" | "unseen" | "wiped" | "removed";

type Acknowledgement = Pick<
  Write,
  | "fate"
  | "partition"
  | "startedAtMs"
  | "answeredAttemptAtMs"
  | "acksReceived"
  | "fallbackAcks"
  | "minter"
  | "holders"
>;

interface Handover {
  readonly member: number;
  /** A member that has left the cluster has handed all partitions over. */
  readonly partition: number | "all";
  readonly atMs: number;
}

export class DamageBudget {
  /** The member number of the victim, whose disk may lose data. */
  readonly victim: number;
  /** The victim, and those who were given up with it. */
  readonly #victims: Set<number>;
  /** The members on the victim's host, if it has cores. */
  readonly #cores: readonly number[];
  /** The victim once its disk has lost data, and the cores that were emptied with it. */
  readonly #damaged = new Set<number>();
  /** From when until when the cluster had two sides, of which the lost one may have had a quorum. */
  #split: { readonly fromMs: number; untilMs: number } | undefined;
  readonly #handovers: Handover[] = [];
  readonly #destroyedAtMs: number[] = [];
  readonly #unseenAtMs: number[] = [];
  readonly #diskLostAtMs: number[] = [];
  #firstLostPartAtMs: number | undefined;
  #firstRemovedAtMs: number | undefined;
  #hasReplaced = false;
  #mayBringBack = false;
  /** Members that have fetched rows from the victim after it had lost data, or from one of these members. */
  readonly #heirs = new Set<number>();

  constructor(victim: number, cores: readonly number[] = []) {
    this.#cores = cores;
    this.victim = victim;
    this.#victims = new Set([victim]);
  }

  isVictim(member: number | undefined): boolean {
    return member !== undefined && (this.#victims.has(member) || this.#damaged.has(member));
  }

  hasLostDiskOf(member: number | undefined): boolean {
    return member !== undefined && this.#damaged.has(member);
  }

  /**
   * An operator begins to give members up.
   *
   * @param mayHaveQuorum whether they are enough for the quorum of some partition
   */
  givenUp(members: readonly number[], atMs: number, mayHaveQuorum: boolean): void {
    for (const member of members) this.#victims.add(member);
    if (mayHaveQuorum) this.#split ??= { fromMs: atMs, untilMs: atMs };
  }

  /** A member has dropped a partition that has moved away, or has left the cluster. */
  handedOver(member: number, partition: Handover["partition"], atMs: number): void {
    this.#handovers.push({ member, partition, atMs });
  }

  get hasDestroyed(): boolean {
    return this.#destroyedAtMs.length > 0;
  }

  /** Whether data was lost by then. A later loss explains nothing that a client saw at that time. */
  hasDestroyedBy(atMs: number): boolean {
    return this.#destroyedAtMs.some((each) => each <= atMs);
  }

  /** Whether data was lost then or later. An earlier loss takes nothing of a request that began at that time. */
  hasDestroyedSince(atMs: number): boolean {
    return this.#destroyedAtMs.some((each) => each >= atMs);
  }

  /** Whether the victim's disk has lost data. Its removal from the cluster does not count. */
  get hasLostDisk(): boolean {
    return this.#damaged.size > 0;
  }

  /**
   * Whether the victim's disk has lost a part of its data, and kept the rest. A clock may then cover writes that its rows lack. If whole disks are
   * lost, every replica can still tell which writes it has.
   */
  get hasLostPart(): boolean {
    return this.#firstLostPartAtMs !== undefined;
  }

  hasLostPartBy(atMs: number): boolean {
    return this.#firstLostPartAtMs !== undefined && this.#firstLostPartAtMs <= atMs;
  }

  /** Whether the victim's disk has lost data between these two times. Its removal from the cluster does not count. */
  hasLostDiskBetween(fromMs: number, untilMs: number): boolean {
    return this.#diskLostAtMs.some((atMs) => atMs >= fromMs && atMs <= untilMs);
  }

  /** Whether the victim was removed by then. It may keep serving clients for a while, cut off from the others. */
  hasRemovedBy(atMs: number): boolean {
    return this.#firstRemovedAtMs !== undefined && this.#firstRemovedAtMs <= atMs;
  }

  /** Whether this member may have been removed by then. */
  isRemovedBy(member: number | undefined, atMs: number): boolean {
    return this.isVictim(member) && this.hasRemovedBy(atMs);
  }

  /**
   * Whether an old copy was put back that is from before a loss. Lost data may exist again then, although the others
   * have given it up.
   */
  get mayBringBack(): boolean {
    return this.#mayBringBack;
  }

  /**
   * @param copiedAtMs set if the disk is back in its state of that time; undefined if a part of it is lost or damaged
   */
  destroyed(member: number, atMs: number, damage: Damage, copiedAtMs?: number): void {
    const isWipedCore = damage === "wiped" && this.#cores.includes(member);
    const isAllowed = damage === "removed" ? this.isVictim(member) : member === this.victim || isWipedCore;
    if (!isAllowed) throw new Error(`node ${member} lost data, and the victim is ${this.victim}`);
    if (copiedAtMs !== undefined) this.#mayBringBack ||= this.hasDestroyedSince(copiedAtMs);
    this.#destroyedAtMs.push(atMs);
    if (damage === "removed") this.#firstRemovedAtMs ??= atMs;
    else {
      this.#damaged.add(member);
      this.#diskLostAtMs.push(atMs);
    }
    if (damage === "seen" || damage === "unseen") this.#firstLostPartAtMs ??= atMs;
    if (damage === "unseen") this.#unseenAtMs.push(atMs);
    if (damage === "removed" && this.#split !== undefined) this.#split.untilMs = atMs;
  }

  /** A member got an empty disk while others had all its data. That excuses no loss. */
  replaced(): void {
    this.#hasReplaced = true;
  }

  /** Whether a node may rightly have found that it lacks what it once had. */
  get hasEmptied(): boolean {
    return this.#hasReplaced || this.hasDestroyed;
  }

  /** A replica has fetched rows from another one, as they were on that disk. */
  fetched(member: number, source: number): void {
    if (this.mayLackRows(source)) this.#heirs.add(member);
  }

  /** Whether a member may have taken over the damage of another disk. The victim can get its own damage back in this way. */
  mayHaveInherited(member: number): boolean {
    return this.#heirs.has(member);
  }

  /** Whether a member may lack rows that its clock covers, because their source had lost them. */
  mayLackRows(member: number): boolean {
    return this.#damaged.has(member) || this.#heirs.has(member);
  }

  /** Whether something may have been forgotten between these two times without a trace on any disk. */
  mayHaveForgotten(fromMs: number, untilMs: number): boolean {
    const split = this.#split;
    if (split !== undefined && fromMs <= split.untilMs && untilMs >= split.fromMs) return true;
    return this.#unseenAtMs.some((atMs) => atMs >= fromMs && atMs <= untilMs);
  }

  /** Whether an acknowledged write must still exist. */
  mustHold(write: Acknowledgement): boolean {
    return write.fate === "acknowledged" && !this.mayBeLost(write, Number.POSITIVE_INFINITY);
  }

  /** Whether a write may have been on the disks of victims alone when these lost data, until the given time. */
  mayBeLost(write: Acknowledgement, untilMs: number): boolean {
    // A retry that began after the loss is only acknowledged if the write still exists, or is applied again.
    const sinceMs = (this.hasLostPart ? undefined : write.answeredAttemptAtMs) ?? write.startedAtMs;
    const isAfter = this.#destroyedAtMs.some((atMs) => atMs >= sinceMs && atMs <= untilMs);
    if (!isAfter) return false;
    const gone = new Set<number | undefined>(this.#victims);
    // One victim is no majority of the replicas that took a partition over.
    if (this.#victims.size > 1)
      for (const { atMs, member, partition } of this.#handovers)
        if (atMs >= write.startedAtMs && (partition === "all" || partition === write.partition))
          gone.add(member);
    if (write.acksReceived + write.fallbackAcks > gone.size) return false;
    const isGone = (member: number | undefined): boolean => gone.has(member) || this.hasLostDiskOf(member);
    const { holders = [], minter } = write;
    return minter === undefined || isGone(minter) || (holders.length > 0 && holders.every(isGone));
  }
}

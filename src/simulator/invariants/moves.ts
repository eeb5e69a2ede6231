/**
 * (moves) A partition that moves keeps its writes where reads look for them (rule 25).
 *
 * - A write that a majority has acknowledged is on a majority of the replicas of the latest layout, at that time and after each later
 *   layout, until a dead member is removed.
 *   A stale read would show a mistake, too, but only if it came in the right moment and asked the right replicas.
 * - If a majority of the present replicas knew of `both` before such a write began, it is on a majority of the next ones as well.
 * - Each new replica has such writes from before `both` when it takes over.
 * - A replica that has counted for levels leaves the layout only when a majority of the others has what it had.
 * - A replica that has lost such a write with its disk has it again before its doubt ends, unless it goes by an outdated layout.
 * - There is one layout of each version, and the number of a member is never given to another node.
 *
 * The checks read layouts as they are stored, and count by themselves: the node's own ways to do that are under test.
 */
import { actorMember, type Dot, formatDot, type VersionVector } from "../../causality/index.js";
import type { NodeInspection } from "../../node/index.js";
import type { Layout, Member, Move } from "../../topology/index.js";
import type { DamageBudget } from "../ledgers/damage-budget.js";
import type { DiskClocks } from "../ledgers/disk-clocks.js";
import type { DiskLayouts } from "../ledgers/disk-layouts.js";
import type { Level } from "../plan/plan.js";
import { Violation } from "../violation.js";

interface Acknowledged {
  readonly partition: number;
  readonly dot: Dot;
  readonly level: Level;
  /** How many replicas had it. */
  readonly acks: number;
}

/** A write that was acknowledged by a majority of all replicas, or of those in one region. */
interface MajorityWrite {
  readonly partition: number;
  readonly dot: Dot;
  readonly region: string | undefined;
  /** That majority was the minter alone, so the write may go with its disk. */
  readonly isMinterAlone: boolean;
}

/** By member, the version of the layout by which it went when a write began. */
export type LayoutVersions = ReadonlyMap<number, number>;

type Replica = Pick<NodeInspection["partitions"][number], "doubt" | "partition">;
type Clocks = Pick<DiskClocks, "clockOf" | "heldBy">;
type Budget = Pick<DamageBudget, "hasLostDiskOf" | "isVictim" | "mayHaveForgotten">;

const REMOVALS = [
  "member-removed",
  "member-given-up",
  "regions-lost",
  "catch-up-source-lost",
  "sync-source-lost",
];

export class MoveChecks {
  readonly #clocks: Clocks;
  readonly #budget: Budget;
  /** Whether the victim may be removed as dead. */
  readonly #mayRemove: boolean;
  /** Replicas apply the dots of an actor in order, so the last one stands for those before it. */
  readonly #lastWrites = new Map<string, MajorityWrite>();
  /** By partition, those that there were when it last came to `both`. */
  readonly #beforeBoth = new Map<number, readonly MajorityWrite[]>();
  /** By partition and member, the clock of a former replica when its last step began. */
  readonly #owed = new Map<string, VersionVector | undefined>();
  /** By member, the writes that it had when its disk last lost data, and the version of the latest layout then. */
  readonly #lost = new Map<number, { readonly version: number; readonly writes: readonly MajorityWrite[] }>();
  readonly #wrong: string[] = [];
  /** The version of the last layout that has removed a dead member. */
  #removedIn: number | undefined;

  /** @param swarm the faults of the run */
  constructor(clocks: Clocks, budget: Budget, swarm: readonly string[]) {
    this.#mayRemove = swarm.some((name) => REMOVALS.includes(name));
    this.#clocks = clocks;
    this.#budget = budget;
  }

  /**
   * Notes a write that was acknowledged by replicas alone, at its first attempt.
   *
   * @param layout the latest one that any node has stored
   */
  acknowledged({ acks, dot, level, partition }: Acknowledged, layout: Layout, began: LayoutVersions): void {
    const region = level === "LOCAL_QUORUM" ? regionOf(layout, actorMember(dot.actor)) : undefined;
    if (region === undefined && level !== "QUORUM" && level !== "ALL") return;
    if (this.#mayCountRemoved(dot, layout, began)) return;
    const present = layout.replicaSets[partition] ?? [];
    const write = { partition, dot, region, isMinterAlone: acks === 1 };
    const name = `${partition}/${dot.actor}/${region}`;
    if (dot.counter > (this.#lastWrites.get(name)?.dot.counter ?? 0)) this.#lastWrites.set(name, write);
    this.#checkWrite(write, layout, present);
    const move = moveOf(layout, partition);
    if (move?.step !== "both") return;
    const knew = (member: number): boolean => (began.get(member) ?? 0) >= move.since;
    if (isMajority(within(layout, present, region), knew)) this.#checkWrite(write, layout, move.replicas);
  }

  /** The first node has stored a later layout. */
  advanced(previous: Layout, next: Layout): void {
    const isRemoved = ({ number }: Member): boolean =>
      this.#budget.isVictim(number) && regionOf(next, number) === undefined;
    if (this.#mayRemove && previous.members.some(isRemoved)) this.#beginAnew(next);
    for (const write of this.#lastWrites.values())
      this.#checkWrite(write, next, next.replicaSets[write.partition] ?? []);
    for (const [partition, present] of next.replicaSets.entries()) {
      const move = moveOf(next, partition);
      if (move?.since === next.version) this.#stepBegan(move, previous, next);
      for (const member of countedIn(previous, partition)) {
        const name = `${partition}/${member}`;
        if (present.includes(member) || (move?.step === "both" && move.replicas.includes(member))) {
          this.#owed.delete(name);
          continue;
        }
        if (!this.#owed.has(name)) this.#owed.set(name, this.#clocks.clockOf(member, partition));
        if (move?.step === "leave" && move.replicas.includes(member)) continue;
        if (next.version !== this.#removedIn)
          this.#checkHandedOver(member, partition, this.#owed.get(name), next);
        this.#owed.delete(name);
      }
    }
  }

  /** @param layout the latest one that any node has stored */
  diskLost(member: number, layout: Layout | undefined): void {
    if (layout === undefined) return;
    const writes = [...this.#lastWrites.values()].filter(({ dot, isMinterAlone, partition, region }) => {
      const group = within(layout, layout.replicaSets[partition] ?? [], region);
      const hadIt = this.#clocks.heldBy(member, partition)?.covers(dot.actor, dot.counter) === true;
      return hadIt && !isMinterAlone && group.length > 1 && group.includes(member);
    });
    this.#lost.set(member, { version: layout.version, writes });
  }

  /** @param layout the one by which the member goes */
  checkRefilled(member: number, layout: Layout, replicas: readonly Replica[]): void {
    const lost = this.#lost.get(member);
    if (lost === undefined || layout.version < lost.version || this.#isExcused) return;
    for (const { dot, partition } of lost.writes) {
      const replica = replicas.find((each) => each.partition === partition);
      if (replica === undefined || !layout.replicaSets[partition]?.includes(member)) continue;
      const lacksIt = this.#clocks.clockOf(member, partition)?.covers(dot.actor, dot.counter) === false;
      if (replica.doubt === undefined && lacksIt)
        this.#wrong.push(
          `node ${member} has lost ${formatDot(dot)} of partition ${partition}, which a majority had acknowledged, and is in no doubt in layout ${layout.version}`,
        );
    }
  }

  check(layouts: Pick<DiskLayouts, "wrong">): void {
    const first = layouts.wrong[0] ?? this.#wrong[0];
    if (first !== undefined) throw new Violation("moves", first);
  }

  /**
   * A replica that takes the place of a dead one has nothing at first, and votes in no read. So only later writes are checked. A former
   * replica still owes what it had when its last step began, and no more.
   */
  #beginAnew({ version }: Layout): void {
    this.#removedIn = version;
    this.#lastWrites.clear();
    this.#beforeBoth.clear();
    this.#lost.clear();
  }

  /** Whether the coordinator may have gone by a layout from before the last removal. */
  #mayCountRemoved({ actor }: Dot, layout: Layout, began: LayoutVersions): boolean {
    if (this.#removedIn === undefined) return false;
    const coordinator = actorMember(actor);
    return regionOf(layout, coordinator) === undefined || (began.get(coordinator) ?? 0) < this.#removedIn;
  }

  /** A disk that went back unnoticed tells the next replicas too little. */
  get #isExcused(): boolean {
    return this.#budget.mayHaveForgotten(0, Number.POSITIVE_INFINITY);
  }

  #stepBegan({ partition, step }: Move, previous: Layout, next: Layout): void {
    if (step === "both")
      this.#beforeBoth.set(
        partition,
        [...this.#lastWrites.values()].filter((write) => write.partition === partition),
      );
    const former = previous.replicaSets[partition] ?? [];
    for (const member of next.replicaSets[partition] ?? [])
      for (const write of former.includes(member) ? [] : (this.#beforeBoth.get(partition) ?? []))
        this.#checkWrite({ ...write, region: undefined }, next, [member]);
  }

  #checkWrite(
    { dot, isMinterAlone, partition, region }: MajorityWrite,
    layout: Layout,
    set: readonly number[],
  ): void {
    if (isMinterAlone && this.#budget.hasLostDiskOf(actorMember(dot.actor))) return;
    const replicas = within(layout, set, region);
    const hasIt = (member: number): boolean =>
      this.#clocks.heldBy(member, partition)?.covers(dot.actor, dot.counter) === true;
    // A region may have given up all of its replicas.
    if (this.#isExcused || replicas.length === 0 || isMajority(replicas, hasIt)) return;
    this.#wrong.push(
      `a majority has acknowledged ${formatDot(dot)} of partition ${partition}, and of the replicas ${replicas.join(", ")} in layout ${layout.version} only [${replicas.filter(hasIt).join(", ")}] have it`,
    );
  }

  #checkHandedOver(member: number, partition: number, owed: VersionVector | undefined, layout: Layout): void {
    const mayBeLost = this.#budget.hasLostDiskOf(member);
    if (owed === undefined || this.#isExcused || mayBeLost) return;
    const hasIt = (other: number): boolean => this.#clocks.heldBy(other, partition)?.includes(owed) === true;
    if (!isMajority(layout.replicaSets[partition] ?? [], hasIt))
      this.#wrong.push(
        `layout ${layout.version} takes partition ${partition} from node ${member}, and no majority of its replicas has all that this node had`,
      );
  }
}

/** The members that count for levels of a partition, or have counted and still hold it. */
function countedIn(layout: Layout, partition: number): readonly number[] {
  const move = moveOf(layout, partition);
  const others = move === undefined || move.step === "copy" ? [] : move.replicas;
  return [...new Set([...(layout.replicaSets[partition] ?? []), ...others])];
}

function moveOf({ moves }: Layout, partition: number): Move | undefined {
  return moves?.find((move) => move.partition === partition);
}

function regionOf({ members }: Layout, member: number): string | undefined {
  return members.find(({ number }) => number === member)?.region;
}

/** @param region undefined stands for all regions */
function within(layout: Layout, set: readonly number[], region: string | undefined): readonly number[] {
  return set.filter((member) => region === undefined || regionOf(layout, member) === region);
}

function isMajority(members: readonly number[], holds: (member: number) => boolean): boolean {
  return members.filter(holds).length * 2 > members.length;
}

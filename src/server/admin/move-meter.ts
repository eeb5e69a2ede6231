/**
 * How far a change of the layout is, and how fast it goes, by the layouts that this process has seen. A layout names only the partitions
 * that still move, so all else is remembered here, and is lost with the process.
 */
import type { Layout, Move } from "../../topology/index.js";

/** The work that a partition has before it in each step. Copying takes most of the time. */
const WORK: Readonly<Record<Move["step"], number>> = { copy: 10, both: 2, leave: 1 };
/** Each step takes a layout of its own, so no partition is done in the first three layouts of a change. */
const STEPS = 3;
/** The rate covers so much time before the last step that ended, and the wait for the first step in that time. */
const RECENT_MS = 120_000;
const MARKS_MAX = 1_000;
/** A move stands still if no step has ended for so long, and for twice the longest recent wait. */
const STILL_MS = 60_000;
/** A node that has just started learns of steps that ended while it was away. They say nothing about the rate. */
const STARTING_MS = 5_000;

export interface MoveProgress {
  /** All that the change moves. Undefined: this process has not seen it begin. */
  readonly partitions: number | undefined;
  readonly partitionsDone: number | undefined;
  /** A partition counts in part for each step. 0: the move stands still. Undefined: too few steps were seen to end. */
  readonly partitionsPerSecond: number | undefined;
  /** Undefined without a rate above 0. */
  readonly leftMs: number | undefined;
  /** Since a step was last seen to end, or else since the change was first seen. */
  readonly sinceStepMs: number;
}

/** A moment at which the change began, or steps ended. */
interface Mark {
  readonly atMs: number;
  /** What was left then. */
  readonly work: number;
}

interface Change {
  readonly partitions: number | undefined;
  readonly marks: Mark[];
  last: Mark;
}

type LayoutSource = { readonly layout: Layout };

/** Times are those of one monotonic clock. */
export class MoveMeter {
  readonly #node: LayoutSource;
  #seen: Layout | undefined;
  #startedAtMs: number | undefined;
  /** Undefined: nothing moves. */
  #change: Change | undefined;

  constructor(node: LayoutSource) {
    this.#node = node;
  }

  /** Takes note of the present layout. It costs nothing while that stays the same. */
  look(nowMs: number): void {
    const [before, layout] = [this.#seen, this.#node.layout];
    // Version 0 stands for a node that has not started yet.
    if (layout === before || layout.version === 0) return;
    this.#seen = layout;
    this.#startedAtMs ??= nowMs;
    if (layout.moves === undefined) {
      this.#change = undefined;
      return;
    }
    const mark = { atMs: nowMs, work: layout.moves.reduce((sum, { step }) => sum + WORK[step], 0) };
    if (this.#change === undefined || before === undefined || !continues(before, layout))
      this.#change = { partitions: totalOf(layout, before), marks: [], last: mark };
    else if (mark.work === this.#change.last.work) return;
    this.#change.last = mark;
    if (nowMs - this.#startedAtMs < STARTING_MS) return;
    const { marks } = this.#change;
    marks.push(mark);
    while (marks.length > MARKS_MAX || (marks[1]?.atMs ?? nowMs) <= nowMs - RECENT_MS) marks.shift();
  }

  /** Undefined while nothing moves. */
  progress(nowMs: number): MoveProgress | undefined {
    this.look(nowMs);
    if (this.#change === undefined) return undefined;
    const { last, marks, partitions } = this.#change;
    const workPerMs = rateOf(marks, nowMs);
    return {
      partitions,
      partitionsDone: partitions === undefined ? undefined : partitions - (this.#seen?.moves?.length ?? 0),
      partitionsPerSecond: workPerMs === undefined ? undefined : (workPerMs * 1_000) / WORK.copy,
      leftMs: workPerMs === undefined || workPerMs === 0 ? undefined : Math.ceil(last.work / workPerMs),
      sinceStepMs: Math.round(nowMs - last.atMs),
    };
  }
}

/** Work in a millisecond. The time counts until now, so the rate falls while nothing happens. */
function rateOf(marks: readonly Mark[], nowMs: number): number | undefined {
  const [first, last] = [marks[0], marks.at(-1)];
  if (first === undefined || last === undefined || last.atMs === first.atMs) return undefined;
  const waits = marks.map(({ atMs }, at) => atMs - (marks[at - 1]?.atMs ?? atMs));
  if (nowMs - last.atMs > Math.max(STILL_MS, 2 * Math.max(...waits))) return 0;
  return (first.work - last.work) / (nowMs - first.atMs);
}

/** How many partitions a change moves that is seen for the first time. Undefined if some may be done already. */
function totalOf({ moves = [], version }: Layout, before: Layout | undefined): number | undefined {
  const earliest = moves.find(({ step }) => step === "copy")?.since ?? (before?.version ?? 0) + 1;
  return version - earliest < STEPS ? moves.length : undefined;
}

/**
 * Whether the same partitions are still on their way to the same members, or have arrived. That is not so after an abort, and after
 * the next change has begun while this node was cut off.
 */
function continues(before: Layout, after: Layout): boolean {
  const [earlier, later] = [byPartition(before), byPartition(after)];
  const goesOn = ({ partition, since, step }: Move): boolean => {
    const was = earlier.get(partition);
    return was !== undefined && (was.step === step ? was.since === since : WORK[step] < WORK[was.step]);
  };
  const keepsGoal = (move: Move): boolean => {
    const was = goalOf(before, move.partition, move);
    const is = goalOf(after, move.partition, later.get(move.partition));
    return was.length === is.length && was.every((member) => is.includes(member));
  };
  return (after.moves ?? []).every(goesOn) && (before.moves ?? []).every(keepsGoal);
}

function byPartition({ moves = [] }: Layout): ReadonlyMap<number, Move> {
  return new Map(moves.map((move) => [move.partition, move]));
}

/** The replicas that a partition has once its move is over. */
function goalOf({ replicaSets }: Layout, partition: number, move: Move | undefined): readonly number[] {
  return move === undefined || move.step === "leave" ? (replicaSets[partition] ?? []) : move.replicas;
}

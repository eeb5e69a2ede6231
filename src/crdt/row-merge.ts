import { type Actor, Context, type Covers, type Dot, hasDot, VersionVector } from "../causality/index.js";
import type { DataType } from "./data-type.js";
import {
  compareDots,
  dropLosers,
  joinLive,
  type LiveDot,
  type Payload,
  type Row,
  type RowState,
} from "./row.js";

/**
 * One mutation of one row: the new dot, the payload that it writes, and the dots that it replaces. A removal has no
 * payload.
 */
export interface RowChange {
  readonly actor: Actor;
  readonly counter: number;
  readonly payload: Payload | undefined;
  /** The rest of the change's context (rule 3). These dots are removed from the row. */
  readonly replaced: readonly Dot[];
}

const NO_CONTEXT = new Context();
const NO_CLOCK = new VersionVector();

/** A row that does not exist. As of the partition's clock, it has no dots. */
export const ABSENT_ROW: Row = { live: [], ahead: NO_CONTEXT, damagedAt: undefined };

/** A row whose record failed its checksum when the partition had this clock. */
export function damagedRow(clock: VersionVector): Row {
  return { live: [], ahead: NO_CONTEXT, damagedAt: clock.copy() };
}

/** Whether the row needs no record, because it has no dots and its context is the clock. */
export function isAbsent(row: Row): boolean {
  return row.live.length === 0 && row.ahead.isEmpty && row.damagedAt === undefined;
}

/**
 * Whether the row only has the tombstone of a register. It is read as absent, and is purged once every replica has seen
 * it.
 */
export function isTombstone(row: Row): boolean {
  return row.live.length === 1 && row.live[0]?.payload.isTombstone === true;
}

class JoinedContext implements Covers {
  readonly #clock: VersionVector;
  readonly #ahead: Context;
  constructor(clock: VersionVector, ahead: Context) {
    this.#clock = clock;
    this.#ahead = ahead;
  }
  covers(actor: Actor, counter: number): boolean {
    return this.#clock.covers(actor, counter) || this.#ahead.covers(actor, counter);
  }
}

/**
 * The causal context of a row: the partition's clock joined with `ahead`, or `ahead` alone while the row is damaged.
 */
export function rowContext(row: Row, clock: VersionVector): Covers {
  if (row.damagedAt !== undefined) return row.ahead;
  return row.ahead.isEmpty ? clock : new JoinedContext(clock, row.ahead);
}

/** The row with its whole context, for other replicas. The row must not be damaged. */
export function rowState(row: Pick<Row, "live" | "ahead">, clock: VersionVector): RowState {
  const context = new Context(clock.copy());
  return { live: row.live, context: row.ahead.isEmpty ? context : context.joined(row.ahead) };
}

/** Like `rowState`, for a replica that may be in doubt. While it is being filled, its clock does not cover yet what it shows. */
export function coveringState({ ahead, live }: Pick<Row, "live" | "ahead">, clock: VersionVector): RowState {
  return rowState({ live, ahead: ahead.joined(Context.ofDots(live)) }, clock);
}

/**
 * The writes that a state is sure to have applied: those in the vector of its context, and those that it shows. It may know another
 * single dot only from a later write that replaced it. It then still shows the values that this dot had removed.
 */
export function appliedIn({ context, live }: RowState): Context {
  const applied = new Context(context.vector);
  for (const { actor, counter } of live) applied.add(actor, counter);
  return applied;
}

/**
 * Applies the next change of its actor. `clock` must cover all changes of the actor before this one, and not this one.
 * The caller raises the clock in the same batch. Replaced dots that the clock does not cover go to `ahead`. Otherwise,
 * a replaced dot that arrives late would live again (rule 4).
 */
export function applyChange(type: DataType, row: Row, clock: VersionVector, change: RowChange): Row {
  return joinRow(type, row, clock, changeState(change));
}

/**
 * Applies the next change of its actor, and raises the clock to it. This is what nearly all writes need: the clock covers all that the
 * change replaces, and nothing is left ahead of it.
 */
export function applyNext(type: DataType, row: Row, clock: VersionVector, change: RowChange): Row {
  const { actor, counter, payload, replaced } = change;
  if (!row.ahead.isEmpty || row.damagedAt !== undefined || !coversAll(clock, replaced)) {
    const changed = applyChange(type, row, clock, change);
    clock.raise(actor, counter);
    return stripped(changed, clock);
  }
  clock.raise(actor, counter);
  const kept = without(row.live, replaced);
  if (payload === undefined) return { live: kept, ahead: NO_CONTEXT, damagedAt: undefined };
  const written = { actor, counter, payload };
  const live = kept.length === 0 ? [written] : [...kept, written].sort(compareDots);
  return { live: dropLosers(type, live), ahead: NO_CONTEXT, damagedAt: undefined };
}

/** Most changes replace all that is there, which needs no new list. */
function without(live: readonly LiveDot[], replaced: readonly Dot[]): readonly LiveDot[] {
  for (const dot of live) if (!hasDot(replaced, dot)) return live.filter((each) => !hasDot(replaced, each));
  return ABSENT_ROW.live;
}

function coversAll(clock: VersionVector, dots: readonly Dot[]): boolean {
  for (const { actor, counter } of dots) if (!clock.covers(actor, counter)) return false;
  return true;
}

/** The state that a change describes: its new dot, and a context with the dots that it replaces. */
export function changeState({ actor, counter, payload, replaced }: RowChange): RowState {
  const context = Context.ofDots(replaced);
  context.add(actor, counter);
  return { live: payload === undefined ? [] : [{ actor, counter, payload }], context };
}

/** Joins the whole row of another replica, for catch-up, read repair and transfer. */
export function joinRow(type: DataType, row: Row, clock: VersionVector, theirs: RowState): Row {
  const live = joinLive(row.live, rowContext(row, clock), theirs.live, theirs.context);
  return merged(type, row, clock, live, theirs.context);
}

/** Joins the rows of several replicas. This is the result of a quorum read. */
export function joinStates(type: DataType, states: readonly [RowState, ...RowState[]]): RowState {
  const [first, ...rest] = states;
  return rest.reduce(
    (joined, state) => ({
      live: dropLosers(type, joinLive(joined.live, joined.context, state.live, state.context)),
      context: joined.context.joined(state.context),
    }),
    first,
  );
}

/** Adds dots to a state, even those that its context knows as removed. */
export function withDots(state: RowState, dots: readonly LiveDot[]): RowState {
  const live = dots.reduce<readonly LiveDot[]>(
    (joined, dot) => joinLive(joined, NO_CONTEXT, [dot], NO_CONTEXT),
    state.live,
  );
  return { live, context: state.context };
}

/** Removes from `ahead` what the clock covers. Returns the same row if `ahead` is empty. */
export function stripped(row: Row, clock: VersionVector): Row {
  if (row.ahead.isEmpty || row.damagedAt !== undefined) return row;
  return { live: row.live, ahead: row.ahead.beyond(clock), damagedAt: undefined };
}

function merged(
  type: DataType,
  row: Row,
  clock: VersionVector,
  live: readonly LiveDot[],
  context: Context,
): Row {
  const ahead = row.ahead.isEmpty ? context : row.ahead.joined(context);
  const isWhole =
    row.damagedAt === undefined || appliedIn({ live, context: ahead }).includes(new Context(row.damagedAt));
  const damagedAt = isWhole ? undefined : row.damagedAt;
  return {
    live: dropLosers(type, live),
    ahead: ahead.beyond(damagedAt === undefined ? clock : NO_CLOCK),
    damagedAt,
  };
}

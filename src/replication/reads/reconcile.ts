/**
 * Reconciles the answers of several replicas for one row. It returns the join of what they show, the replicas that are
 * stale, and the replicas that have lost something.
 *
 * A replica that lacks a dot which its clock covers states that the dot was removed. It can know that only from a later
 * dot that touched the row, and a replica that still shows the row has not applied that dot. If there is no such dot, one
 * of the two has silently lost a write, and a join would take the loss for a removal and spread it. The read then keeps
 * what either replica shows, writes nothing back that would remove it, and leaves the decision to a vote (rule 14).
 */
import { type Context, hasDot, type VersionVector } from "../../causality/index.js";
import { type RowKey, rowDigest, rowKeyType } from "../../codec/index.js";
import { appliedIn, joinStates, type LiveDot, type RowState, rowState, withDots } from "../../crdt/index.js";
import { needsThoroughLook } from "../../replica/index.js";

/**
 * One replica's answer for a row. Its knowledge is compared with the clock that the coordinator had when the read
 * began.
 */
export interface ReplicaRow {
  readonly member: number;
  readonly live: readonly LiveDot[];
  readonly clock: VersionVector;
  /** The part of the row's context that is beyond the clock. */
  readonly ahead: Context;
  /** Whether dots that the coordinator's clock lacks and this replica has may have touched the row. */
  readonly knowsMore: boolean;
  /** Whether dots that the coordinator's clock has and this replica lacks may have touched the row. */
  readonly knowsLess: boolean;
}

export interface ReconciledRow {
  readonly state: RowState;
  /** The replicas whose answer shows that they lack a part of the state. */
  readonly stale: readonly number[];
  /** Pairs of replicas that know the same about the row and show different values. */
  readonly disputes: readonly (readonly [ReplicaRow, ReplicaRow])[];
}

/**
 * @param comparesRemovals whether a replica is also stale if it shows the same row, but does not know of the same
 * removals
 */
export function reconcile(
  rowKey: RowKey,
  shown: readonly [ReplicaRow, ...ReplicaRow[]],
  comparesRemovals: boolean,
): ReconciledRow {
  const [first, ...rest] = shown;
  if (rest.length === 0) return { state: rowState(first, first.clock), stale: [], disputes: [] };
  const isEqual = rest.every(
    ({ live }) => live === first.live || rowDigest(rowKey, live) === rowDigest(rowKey, first.live),
  );
  // This is the case for most reads. Any of the contexts may be returned, because no replica lacks a dot that touched
  // the row.
  if (isEqual && !(comparesRemovals && shown.some(isApart)))
    return { state: rowState(first, first.clock), stale: [], disputes: [] };
  const seen = shown.map(withContext);
  const joined = joinStates(rowKeyType(rowKey), [rowState(first, first.clock), ...seen.slice(1)]);
  const state = withDots(joined, isEqual ? [] : unaccounted(seen));
  const digest = rowDigest(rowKey, state.live);
  const isStale = (each: Seen): boolean =>
    (rowDigest(rowKey, each.live) !== digest && takesSomething(rowKey, each, state)) ||
    (comparesRemovals && seen.some((other) => other !== each && mayKnowMore(other, each)));
  return {
    state,
    stale: seen.filter(isStale).map(({ member }) => member),
    disputes: isEqual ? [] : disputesIn(seen, (each) => rowDigest(rowKey, each.live)),
  };
}

/**
 * Whether a row has to be read again with a thorough look at the logs. A replica lacks a value and shows nothing that has replaced it,
 * and so many writes are under way that nobody has looked whether one of them has removed it. To assume so would spread a loss.
 *
 * @param reference the clock that the coordinator had when the read began
 */
export function needsThoroughRead(shown: readonly ReplicaRow[], reference: VersionVector): boolean {
  const seen = shown.map(withContext);
  const hasVanished = (holder: Seen, other: Seen): boolean =>
    holder.live.some((dot) => !dot.payload.isTombstone && lacks(other, dot)) &&
    other.live.every(({ actor, counter }) => holder.context.covers(actor, counter));
  return (
    seen.some((holder) => seen.some((other) => hasVanished(holder, other))) &&
    shown.some(({ clock }) => needsThoroughLook(clock, reference))
  );
}

function withContext(row: ReplicaRow): Seen {
  return { ...row, context: rowState(row, row.clock).context };
}

interface Seen extends ReplicaRow {
  readonly context: Context;
}

function isApart({ ahead, knowsLess, knowsMore }: ReplicaRow): boolean {
  return knowsMore || knowsLess || !ahead.isEmpty;
}

function mayKnowMore(a: Seen, b: Seen): boolean {
  return a.knowsMore || b.knowsLess || !b.context.includesDotsOf(a.ahead);
}

/** Whether `a` may have applied a write to the row that `b` has not, although `b` may know its dot. */
function mayHaveAppliedMore(a: Seen, b: Seen): boolean {
  return mayKnowMore(a, b) || !appliedIn(b).includesDotsOf(a.ahead);
}

/** The dots that some replica's clock covers and its row lacks, though no dot that it knows can have removed them. */
function unaccounted(seen: readonly Seen[]): LiveDot[] {
  return seen.flatMap((holder) =>
    holder.live.filter((dot) => {
      const lacking = seen.filter((other) => other !== holder && lacks(other, dot));
      // A tombstone is dropped without a dot once every replica has seen it.
      return (
        !dot.payload.isTombstone &&
        lacking.length > 0 &&
        lacking.every((other) => !mayHaveAppliedMore(other, holder))
      );
    }),
  );
}

/**
 * Whether joining the state changes the replica's row. A join does not bring back what the replica has lost, because
 * its clock covers that. The replica would then only take over what the others know, and its loss would look like a
 * removal that they have not heard of.
 */
function takesSomething(rowKey: RowKey, each: Seen, state: RowState): boolean {
  const { live } = joinStates(rowKeyType(rowKey), [each, state]);
  return rowDigest(rowKey, live) !== rowDigest(rowKey, each.live);
}

function lacks({ context, live }: Seen, dot: LiveDot): boolean {
  return context.covers(dot.actor, dot.counter) && !hasDot(live, dot);
}

function disputesIn(
  seen: readonly Seen[],
  digestOf: (each: Seen) => bigint,
): (readonly [ReplicaRow, ReplicaRow])[] {
  return seen.flatMap((a, at) =>
    seen
      .slice(at + 1)
      .filter((b) => digestOf(a) !== digestOf(b) && !mayHaveAppliedMore(a, b) && !mayHaveAppliedMore(b, a))
      .map((b) => [a, b] as const),
  );
}

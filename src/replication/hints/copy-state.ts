/**
 * What the copy of a sloppy write says of its row (rule 15).
 *
 * A delta names only the dots that it replaces. That is enough for a replica, which also gets the writes before it. A copy comes alone, and
 * these writes may be lost with the coordinator's disk. The values that they had replaced would then outlive a delete. So the copy of a removal
 * that empties its row carries the whole context of the row. On the wire and on the disk, that is an announcement without dots and actors,
 * which earlier versions pass over when they read a stored copy.
 */
import type { VersionVector } from "../../causality/index.js";
import { type Delta, rowKeyType } from "../../codec/index.js";
import { changeState, contextMatters, type Row, type RowState, rowState } from "../../crdt/index.js";

/** The copy of a delta, given its row and the clock of its replica after it. */
export function copyOf(delta: Delta, row: Row, clock: VersionVector): Delta {
  // An add gets no context: if its row had vanished from this disk before, it would remove the adds of others.
  const isRemoval = delta.payload === undefined && delta.replaced.length > 0;
  const isEmptied = row.live.length === 0 && row.damagedAt === undefined;
  if (!isRemoval || !isEmptied || !contextMatters(rowKeyType(delta.rowKey))) return delta;
  return { ...delta, announced: { state: rowState(row, clock), actors: [] } };
}

/** The copy for a fallback of an earlier version, which refuses one with a context. */
export function withoutContext({ announced: _, ...delta }: Delta): Delta {
  return delta;
}

/** False for a real announcement. That is about dots with actors of their own, which may be past. */
export function isCopy({ announced }: Delta): boolean {
  return announced === undefined || (announced.actors.length === 0 && announced.state.live.length === 0);
}

/** The state of the row that a replica joins when it gets the copy. */
export function stateOfCopy(copy: Delta): RowState {
  const state = changeState(copy);
  if (copy.announced === undefined) return state;
  return { live: state.live, context: copy.announced.state.context.joined(state.context) };
}

/**
 * What the copy of a sloppy write says of its row (rule 15).
 *
 * A delta names only the dots that it replaces. That is enough for a replica, which also gets the writes before it. A copy comes alone, and
 * these writes may be lost with the coordinator's disk. The values that they had replaced would then outlive a delete. So a copy that leaves
 * nothing else in its row carries the whole context of the row. On the wire and on the disk, that is an announcement without dots and actors,
 * which earlier versions pass over when they read a stored copy.
 */
import type { VersionVector } from "../../causality/index.js";
import { type Delta, rowKeyType } from "../../codec/index.js";
import {
  changeState,
  compareDots,
  contextMatters,
  type Row,
  type RowState,
  rowState,
} from "../../crdt/index.js";

/** The copy of a delta, given its row and the clock of its replica after it. */
export function copyOf(delta: Delta, row: Row, clock: VersionVector): Delta {
  if (!contextMatters(rowKeyType(delta.rowKey)) || delta.replaced.length === 0) return delta;
  // The context would remove every dot of the row that the copy does not bring.
  const isWholeRow =
    row.damagedAt === undefined &&
    row.live.length === (delta.payload === undefined ? 0 : 1) &&
    row.live.every((dot) => compareDots(dot, delta) === 0);
  if (!isWholeRow) return delta;
  return { ...delta, announced: { state: rowState({ live: [], ahead: row.ahead }, clock), actors: [] } };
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

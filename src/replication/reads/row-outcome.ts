/** Turns the joined state of one row into the outcome of a read. */
import type { VersionVector } from "../../causality/index.js";
import { encodeToken, type RowKey } from "../../codec/index.js";
import {
  type DataType,
  dropLosers,
  type LiveDot,
  type RowState,
  readingOf,
  readToken,
} from "../../crdt/index.js";
import type { Environment } from "../environment.js";
import { CLOCK_UNCHECKED } from "../operations/failures.js";
import type { Outcome } from "../operations/operation.js";
import { dotsSeen } from "./sessions.js";

/** The row to read, and how to show it. */
export interface RowQuery {
  readonly type: DataType;
  /** For a row of a map, the type of the leaf. */
  readonly readType: DataType;
  readonly rowKey: RowKey;
  /** The dots that the caller's session has seen. Undefined outside of a session. */
  readonly session: VersionVector | undefined;
}

type Clocks = Pick<Environment["liveness"], "expiryNowMs" | "isComparingClocks">;

export function outcomeOfRow(
  { readType, rowKey, session, type }: RowQuery,
  { context, live }: RowState,
  environment: Pick<Environment, "contextMark"> & { readonly liveness: Clocks },
): Outcome {
  const state = { live: dropLosers(type, live), context };
  const nowMs = timeOfRead(state.live.some(hasEnd), environment.liveness);
  if (nowMs === undefined) return CLOCK_UNCHECKED;
  const reading = readingOf(readType, state.live, nowMs);
  const seen = session === undefined ? undefined : dotsSeen(context);
  if (reading.kind !== "values") return seen === undefined ? reading : { ...reading, seen };
  const read = {
    kind: "read",
    values: reading.values,
    context: encodeToken(rowKey, readToken(state, nowMs), environment.contextMark()),
  } as const;
  return seen === undefined ? read : { ...read, seen };
}

/** The time by which a read tells what has expired. Undefined if the read needs one, and the node cannot trust its clock yet (rule 21). */
export function timeOfRead(isExpiring: boolean, liveness: Clocks): number | undefined {
  // Getting the time means comparing several clocks, and most rows never expire.
  if (!isExpiring) return 0;
  return liveness.isComparingClocks ? undefined : liveness.expiryNowMs();
}

export function hasEnd({ payload }: LiveDot): boolean {
  return payload.expiresAtMs > 0;
}

/**
 * Turns what LevelDB and the file system throw into `StoreError`, whose code says what the node can do about it.
 * LevelDB reports most failures as text, and abstract-level wraps some of them twice, so the whole chain of causes
 * is read.
 */
import { types } from "node:util";
import { StoreError, type StoreErrorCode } from "../../store.js";
import { codeOf, withWayOut } from "../store-files.js";

const CLOSED_CODES: ReadonlySet<unknown> = new Set([
  "LEVEL_DATABASE_NOT_OPEN",
  "LEVEL_ITERATOR_NOT_OPEN",
  "LEVEL_SNAPSHOT_NOT_OPEN",
]);
/** Bounds the walk through a chain of causes that might be a ring. */
const MAX_CAUSES = 8;

/** Of a table that was cut off: LevelDB reads behind its end. One that is gone, or cannot be read, may come back. */
const CUT_OFF_TABLE = /\.(?:ldb|sst): Invalid argument$/;

/** `error` as a `StoreError`: itself when it is one, else with a code found in it or its causes. */
export function toStoreError(error: unknown, action: string): StoreError {
  if (error instanceof StoreError) {
    return error;
  }
  const chain = causes(error);
  const code = chain.map(storeCodeOf).find((found) => found !== undefined);
  const detail = withWayOut(chain.at(-1));
  return new StoreError(code ?? closedCode(chain) ?? "IO", `${action}: ${detail}`, error);
}

function causes(error: unknown): unknown[] {
  const chain: unknown[] = [];
  for (
    let next: unknown = error;
    next !== undefined && chain.length < MAX_CAUSES;
    next = types.isNativeError(next) ? next.cause : undefined
  ) {
    chain.push(next);
  }
  return chain;
}

function storeCodeOf(error: unknown): StoreErrorCode | undefined {
  const code = codeOf(error);
  const message = types.isNativeError(error) ? error.message : "";
  // First, because LevelDB may dress a full disk up as any kind of failure.
  if (
    code === "ENOSPC" ||
    code === "EDQUOT" ||
    /no space left on device|disk quota exceeded/i.test(message)
  ) {
    return "DISK_FULL";
  }
  if (code === "LEVEL_LOCKED") {
    return "LOCKED";
  }
  if (code === "LEVEL_CORRUPTION" || /^corruption\b/i.test(message) || CUT_OFF_TABLE.test(message)) {
    return "CORRUPT";
  }
  return undefined;
}

/** "Not open" is the whole story only when no cause behind it says why. */
function closedCode(chain: readonly unknown[]): StoreErrorCode | undefined {
  return CLOSED_CODES.has(codeOf(chain.at(-1))) ? "CLOSED" : undefined;
}

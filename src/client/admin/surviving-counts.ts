/**
 * A node that adds to a counter before it hears of its clear keeps its whole total. A restore that has cleared a counter in use would add
 * the count of the backup to that total. So it reads what has survived the clear, and adds only the difference.
 */
import { inParallel } from "../calls/batch.js";
import { BucketCalls } from "../calls/bucket-calls.js";
import type { Dispatcher } from "../routing/dispatcher.js";
import type { ReadPatience } from "./partition-reads.js";
import { addressOfRow, type RowToRestore } from "./row-requests.js";

/** The first level that can be met is used. Nodes that are away take no adds, or take them unseen. */
const LEVELS = ["ALL", "EACH_QUORUM", "LOCAL_QUORUM"] as const;
/** Each read takes a round trip between regions. */
const READS_IN_FLIGHT_MAX = 256;

/** The rows in their order. Each counter of a cleared key has its count less what has survived. Never rejects: the keys are empty meanwhile. */
export async function lessSurvivors(
  dispatcher: Dispatcher,
  rows: readonly RowToRestore[],
  patience: ReadPatience,
): Promise<readonly RowToRestore[]> {
  const adjusted = new Map<RowToRestore, RowToRestore>();
  const levels = new Set(LEVELS);
  await inParallel(rows.filter(isClearedCounter), READS_IN_FLIGHT_MAX, async (given) => {
    for (const consistency of levels) {
      const read = () => readCounter(dispatcher, given, { ...patience, consistency });
      try {
        // The first read takes the clear to the replicas. The second one sees all that they have added without knowing it.
        await read();
        const { counter, found } = await read();
        if (found) adjusted.set(given, less(given, BigInt(counter)));
        return;
      } catch {
        levels.delete(consistency);
      }
    }
  });
  return rows.map((given) => adjusted.get(given) ?? given);
}

function isClearedCounter({ isCleared, row }: RowToRestore): boolean {
  return isCleared === true && (row.element?.type ?? row.type) === "DATA_TYPE_COUNTER";
}

function readCounter(
  dispatcher: Dispatcher,
  { row }: RowToRestore,
  options: ReadPatience & { readonly consistency: (typeof LEVELS)[number] },
) {
  const address = addressOfRow(row);
  const part =
    row.element === null ? {} : ({ path: row.element.path, leafType: "DATA_TYPE_COUNTER" } as const);
  const calls = new BucketCalls(dispatcher, address.type, address.bucket, undefined);
  return calls.read(address, dispatcher.terms(options, undefined), part);
}

function less(given: RowToRestore, survived: bigint): RowToRestore {
  const { row } = given;
  const { element } = row;
  const counter = String(BigInt((element ?? row).counter) - survived);
  return {
    ...given,
    row: element === null ? { ...row, counter } : { ...row, element: { ...element, counter } },
    isInUse: true,
  };
}

/**
 * A node that adds to a counter before it hears of its clear keeps its whole total. A restore that has cleared a counter in use would add
 * the count of the backup to that total. So it reads what has survived the clear, and adds only the difference.
 */
import { inParallel } from "../calls/batch.js";
import { isOverLimit, LimitWaits } from "../calls/limit-waits.js";
import { AtollError } from "../errors/atoll-error.js";
import type { Dispatcher } from "../routing/dispatcher.js";
import type { ReadPatience } from "./partition-reads.js";
import { addressOfRow, type RowToRestore } from "./row-requests.js";
import { readRow } from "./row-writes.js";

/** The read tries these levels before LOCAL_QUORUM, because nodes of other regions may add, too. */
const WIDE_LEVELS = ["ALL", "EACH_QUORUM"] as const;
/** The keys are empty meanwhile. So a wide level gets only this long, and one that has failed is left out for a while. */
const WIDE_TIMEOUT_MS = 3_000;
const LEFT_OUT_MS = 60_000;
/** Each read takes a round trip between regions. */
const READS_IN_FLIGHT_MAX = 256;

type Level = (typeof WIDE_LEVELS)[number] | "LOCAL_QUORUM";

interface Adjusted {
  /** All rows in their order. What has survived of a counter is subtracted from its count. */
  readonly rows: readonly RowToRestore[];
  /** Why some counters could not be read. These have their whole count. */
  readonly failure: AtollError | undefined;
}

export class SurvivingCounts {
  readonly #dispatcher: Dispatcher;
  readonly #leftOutUntilMs = new Map<Level, number>();

  constructor(dispatcher: Dispatcher) {
    this.#dispatcher = dispatcher;
  }

  /** Never rejects, because the rows have to be written in any case. */
  async subtractFrom(rows: readonly RowToRestore[], patience: ReadPatience): Promise<Adjusted> {
    const adjusted = new Map<RowToRestore, RowToRestore>();
    const waits = new LimitWaits();
    let failure: AtollError | undefined;
    await inParallel(rows.filter(isClearedCounter), READS_IN_FLIGHT_MAX, async (given) => {
      try {
        const survived = await this.#survived(given, patience, waits);
        if (survived !== undefined) adjusted.set(given, subtracted(given, survived));
      } catch (thrown) {
        failure ??= AtollError.from(thrown);
      }
    });
    return { rows: rows.map((given) => adjusted.get(given) ?? given), failure };
  }

  /** Undefined if the counter is gone. */
  async #survived(
    { row }: RowToRestore,
    { signal, timeoutMs }: ReadPatience,
    waits: LimitWaits,
  ): Promise<bigint | undefined> {
    const dispatcher = this.#dispatcher;
    const [address, path] = [addressOfRow(row), row.element?.path ?? []];
    const readAt = async (consistency: Level, withinMs: number): Promise<bigint | undefined> => {
      const options = { consistency, signal, timeoutMs: withinMs };
      const read = () =>
        waits.run(
          () => readRow(dispatcher, dispatcher.terms(options, undefined), address, path),
          undefined,
          signal,
        );
      // The first read takes the clear to the replicas. The second one sees all that they have added without knowing it.
      await read();
      const { counter, found } = await read();
      return found ? BigInt(counter) : undefined;
    };
    for (const level of WIDE_LEVELS) {
      if (performance.now() < (this.#leftOutUntilMs.get(level) ?? 0)) continue;
      try {
        return await readAt(level, Math.min(timeoutMs, WIDE_TIMEOUT_MS));
      } catch (thrown) {
        if (isOverLimit(AtollError.from(thrown))) throw thrown;
        this.#leftOutUntilMs.set(level, performance.now() + LEFT_OUT_MS);
      }
    }
    return await readAt("LOCAL_QUORUM", timeoutMs);
  }
}

function isClearedCounter({ isCleared, row }: RowToRestore): boolean {
  return isCleared === true && (row.element?.type ?? row.type) === "DATA_TYPE_COUNTER";
}

function subtracted(given: RowToRestore, survived: bigint): RowToRestore {
  const { row } = given;
  const { element } = row;
  const counter = String(BigInt((element ?? row).counter) - survived);
  return {
    ...given,
    row: element === null ? { ...row, counter } : { ...row, element: { ...element, counter } },
  };
}

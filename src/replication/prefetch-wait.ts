/**
 * Holds an operation back until its rows are prefetched. If more operations come than the disk can serve, those that have waited too long are
 * refused before the disk reads anything for them. The others keep most of their time, so the disk does not work for clients that have given up.
 */
import { encodeRowKey, type RowKey } from "../codec/index.js";
import { knob, SharedTimer } from "../runtime/index.js";
import { rowStoreKey } from "../storage/index.js";
import type { Environment } from "./environment.js";
import { failure } from "./operations/failures.js";
import { type Failure, isWrite, type Operation, type OperationOptions } from "./operations/operation.js";
import { writesOf } from "./writes/atomic-batch.js";
import { namedRows } from "./writes/update-edits.js";

/** An operation waits for this part of its timeout. It has to be less than a third, because the SDK then sends a write again. */
const QUEUED_PART = 1 / 4;
/** Frames may wait this long without any overload, as behind one page of a catch-up. */
const USUAL_BACKLOG_MS = 500;
/** Further rows of a large batch are read when they are needed. */
const OPERATION_ROWS_MAX = 1_000;
/** While so many rows wait, an operation that would add to them is refused at once. */
const QUEUED_ROWS_MAX = 65_536;

const DISK_BUSY = failure(
  "NOT_READY",
  "the disk of this node does not keep up with what is to be read; nothing was done, try again later or use another node",
);

type WaitEnvironment = Pick<Environment, "clock" | "commit" | "counters" | "links" | "timers">;

export class PrefetchWait {
  readonly #environment: WaitEnvironment;
  readonly #timer: SharedTimer;

  constructor(environment: WaitEnvironment) {
    this.#environment = environment;
    this.#timer = new SharedTimer(environment);
  }

  /** Counts an operation as refused for the sake of the disk, and returns its outcome. */
  shed(): Failure {
    this.#environment.counters.add("operations_shed");
    return DISK_BUSY;
  }

  /** Calls back with the rest of the timeout, or with a refusal. It does so at once if the rows are in memory. */
  hold(
    operation: Operation,
    partition: number,
    { timeoutMs, waits }: OperationOptions,
    done: (leftMs: number | Failure) => void,
  ): void {
    const { clock, commit, counters, links } = this.#environment;
    const { prefetcher } = commit;
    // The frames of peers get their rows first, and the answers to this operation would queue behind these frames.
    if (links.backlogMs > Math.max(USUAL_BACKLOG_MS, timeoutMs * QUEUED_PART)) return done(this.shed());
    const keys = rowsOf(operation)
      .take(OPERATION_ROWS_MAX)
      .map((rowKey) => rowStoreKey(partition, rowKey))
      .toArray();
    const isFull = prefetcher.size >= knob("prefetched-rows", QUEUED_ROWS_MAX);
    const fromMs = clock.monotonicMs();
    const endMs = fromMs + timeoutMs;
    const end = (hasRows: boolean): void => {
      const nowMs = clock.monotonicMs();
      waits?.add("disk", undefined, fromMs, nowMs, hasRows);
      done(hasRows && nowMs < endMs ? endMs - nowMs : this.shed());
    };
    const prefetch = prefetcher.fetch(keys, "client", () => {
      this.#timer.delete(waiting);
      end(true);
    });
    if (prefetch === undefined) return done(timeoutMs);
    const giveUp = (): void => {
      prefetcher.cancel(prefetch);
      end(false);
    };
    const waiting = {
      wakeAtMs: fromMs + timeoutMs * QUEUED_PART,
      wake: (): void => {
        if (prefetch.left === 0) return;
        // Under overload, reads begin shortly before this moment. If their operations were refused, too, the disk would serve nobody.
        if (!prefetch.hasBegun || waiting.wakeAtMs === endMs) return giveUp();
        waiting.wakeAtMs = endMs;
        this.#timer.add(waiting);
      },
    };
    if (isFull) return giveUp();
    counters.add("operations_prefetched");
    this.#timer.add(waiting);
  }
}

/** The rows that an operation names. Those of a range are found by a scan, which takes place on another thread anyway. */
function* rowsOf(operation: Operation): Generator<RowKey> {
  if (operation.kind === "get") {
    const { address, element } = operation;
    yield encodeRowKey(address.type, address.bucket, address.key, element);
  }
  if (!isWrite(operation)) return;
  for (const write of writesOf(operation)) {
    const { address } = write;
    if (write.kind === "update") yield* namedRows(address, write.changes);
    else yield encodeRowKey(address.type, address.bucket, address.key);
  }
}

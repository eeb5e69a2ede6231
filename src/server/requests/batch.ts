/**
 * Runs the items of a batch, each with its own result; a batch is no transaction. Only a bounded number of items runs
 * at a time, so a large batch neither holds all its values in memory nor uses up the node's limit of operations in
 * flight.
 */
import { createHash } from "node:crypto";
import type { Limits } from "../limits.js";

/** Operations of one batch that run at the same time: enough to share group commits and round trips. */
const BATCH_WIDTH_MAX = 256;
/** The SDK sends so many parts of a large batch at a time. Together they have to fit into the node's limit. */
const BATCHES_AT_ONCE = 8;

/** Starts `count` items in order, a bounded number at a time, and calls `done` when each called back. */
export function runBatch(
  count: number,
  { operationsInFlight }: Limits,
  start: (index: number, itemDone: () => void) => void,
  done: () => void,
): void {
  const width = Math.max(1, Math.min(BATCH_WIDTH_MAX, Math.floor(operationsInFlight / BATCHES_AT_ONCE)));
  let started = 0;
  let finished = 0;
  let isPumping = false;
  if (count === 0) {
    done();
    return;
  }
  const itemDone = (): void => {
    finished += 1;
    if (finished === count) done();
    else pump();
  };
  // An item may call back at once: the loop then goes on, instead of the stack growing.
  const pump = (): void => {
    if (isPumping) return;
    isPumping = true;
    while (started < count && started - finished < width) {
      const index = started;
      started += 1;
      start(index, itemDone);
    }
    isPumping = false;
  };
  pump();
}

/**
 * The request id of one item, 32 hexadecimal digits: the same item of a batch that is sent again has the same id, so
 * it is applied at most once.
 * @param batchRequestId 32 hexadecimal digits
 */
export function itemRequestId(batchRequestId: string, index: number): string {
  return createHash("sha256").update(`${batchRequestId}/${index}`).digest("hex").slice(0, 32);
}

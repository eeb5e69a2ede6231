/** Deletes all keys of a bucket, of whatever type they are. */
import { deleteKeys } from "../calls/delete-keys.js";
import type { WriteResult } from "../calls/results.js";
import type { Scan } from "../calls/scan.js";
import { AtollError } from "../errors/atoll-error.js";
import { afterDeletes } from "../errors/failure-messages.js";
import type { Buckets } from "./buckets.js";

interface Handle {
  readonly keys: Scan<Uint8Array>;
  remove(key: Uint8Array): Promise<WriteResult>;
}

/** @param deleted is told how many keys are deleted so far */
export async function dropBucket(
  buckets: Buckets,
  name: string,
  deleted: (count: number) => void,
): Promise<number> {
  let count = 0;
  try {
    for (const { keys, remove } of handlesOf(buckets, name))
      await deleteKeys(keys, remove, () => deleted(++count));
  } catch (thrown) {
    throw count > 0 && thrown instanceof AtollError ? afterDeletes(thrown, count) : thrown;
  }
  return count;
}

function handlesOf(buckets: Buckets, name: string): Handle[] {
  // New keys are mostly the highest ones, as in a queue. Going up, the drop would follow their writer for as long as it writes.
  const bytes = { keys: "bytes", reverse: true } as const;
  const [register, multi, flag] = [buckets.register(name), buckets.multi(name), buckets.flag(name)];
  const cleared = [buckets.counter(name), buckets.set(name), buckets.map(name)];
  return [
    { keys: register.keys(bytes), remove: (key) => register.delete(key) },
    { keys: multi.keys(bytes), remove: (key) => multi.delete(key) },
    { keys: flag.keys(bytes), remove: (key) => flag.disable(key) },
    ...cleared.map((handle) => ({
      keys: handle.keys(bytes),
      remove: (key: Uint8Array) => handle.clear(key),
    })),
  ];
}

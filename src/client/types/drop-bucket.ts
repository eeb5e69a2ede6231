/** Deletes all keys of a bucket, of whatever type they are. */
import { deleteKeys } from "../calls/delete-keys.js";
import type { WriteResult } from "../calls/results.js";
import type { ByteKeys, Scan, ScanOptions } from "../calls/scan.js";
import { AtollError } from "../errors/atoll-error.js";
import { afterDeletes } from "../errors/failure-messages.js";
import { given } from "../options/given.js";
import type { Buckets } from "./buckets.js";

/** The most attempts of a delete that ends with `MAYBE_APPLIED`. */
const TRIES_MAX = 3;

interface Handle {
  keys(options: ScanOptions & ByteKeys): Scan<Uint8Array>;
  remove(key: Uint8Array): Promise<WriteResult>;
}

/** @param deleted is told how many keys are deleted so far */
export async function dropBucket(
  buckets: Buckets,
  name: string,
  deleted: (count: number) => void,
): Promise<number> {
  if (typeof deleted !== "function")
    throw AtollError.invalid(
      "deleted",
      `deleted is ${given(deleted)}: give a function, or leave it out; a drop takes no options`,
    );
  let count = 0;
  try {
    for (const { keys, remove } of handlesOf(buckets, name))
      await deleteKeys(
        presentRange(keys),
        (key) => removeWithRetries(remove, key),
        () => deleted(++count),
      );
  } catch (thrown) {
    throw count > 0 && thrown instanceof AtollError ? afterDeletes(thrown, count) : thrown;
  }
  return count;
}

/** A node that dies leaves its deletes in doubt. A second delete does no harm here, because the key is to go whatever it holds. */
async function removeWithRetries(remove: Handle["remove"], key: Uint8Array): Promise<WriteResult> {
  for (let tries = 1; ; tries++)
    try {
      return await remove(key);
    } catch (thrown) {
      if (tries === TRIES_MAX || AtollError.from(thrown).reason !== "MAYBE_APPLIED") throw thrown;
    }
}

/** The keys from the highest to the lowest one that there is now. Without both ends, the drop would follow a writer of ascending or descending keys. */
async function* presentRange(keys: Handle["keys"]): AsyncGenerator<Uint8Array> {
  for await (const start of keys({ keys: "bytes", limit: 1 }))
    yield* keys({ keys: "bytes", reverse: true, start });
}

function handlesOf(buckets: Buckets, name: string): Handle[] {
  const [register, multi, flag] = [buckets.register(name), buckets.multi(name), buckets.flag(name)];
  const cleared = [buckets.counter(name), buckets.set(name), buckets.map(name)];
  return [
    { keys: (options) => register.keys(options), remove: (key) => register.delete(key) },
    { keys: (options) => multi.keys(options), remove: (key) => multi.delete(key) },
    { keys: (options) => flag.keys(options), remove: (key) => flag.disable(key) },
    ...cleared.map(
      (handle): Handle => ({
        keys: (options) => handle.keys(options),
        remove: (key) => handle.clear(key),
      }),
    ),
  ];
}

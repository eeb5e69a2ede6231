import { setImmediate } from "node:timers";
import type { TextKeys } from "../calls/scan.js";
import { AtollError } from "../errors/atoll-error.js";
import { given } from "../options/given.js";
import { onAbortUntil } from "../options/on-abort.js";
import { optionNames } from "../options/option-names.js";
import type { Buckets } from "../types/buckets.js";
import type { Keyed } from "../types/keyed.js";
import { Consumer, type OpenWatch } from "./consumer.js";
import type { AnyChange } from "./share-feed.js";
import { SubscriptionStore } from "./subscription-store.js";

/** How to take part in a subscription. */
export interface SubscribeOptions {
  /**
   * Whether a new subscription begins with all existing values, each with `initial: true`. It does not matter if there is a
   * subscription of this name already. Default: false.
   */
  readonly withExisting?: boolean;
  /** Ends the subscription's loop with CANCELLED. */
  readonly signal?: AbortSignal | undefined;
}

export const SUBSCRIBE_OPTIONS = optionNames<SubscribeOptions & TextKeys>({
  withExisting: "boolean",
  signal: "signal",
  keys: true,
});

/** A change that has to be acknowledged. */
export type Delivered<Item> = Item & {
  /**
   * Says that the work on this change is done. The position that the cluster keeps passes a change only after this, within a
   * few seconds. Idempotent.
   */
  readonly ack: () => void;
};

/** Changes that are acknowledged together. */
export interface DeliveredBatch<Item> {
  /** At least one. Several may be of one key. They are in order then. */
  readonly changes: readonly Item[];
  /** Acknowledges all of them. Idempotent. */
  readonly ack: () => void;
}

const BATCH_MAX = 1_000;

/** Equal parts of a bucket that consumers share out. More consumers than this wait until one of the others ends. */
const SHARES_MAX = 16;

interface Place {
  readonly db: Buckets;
  readonly name: string;
  readonly bucket: Pick<Keyed, "bucket" | "type">;
  readonly partitionCount: number;
  /** Lets `close` of the client wait for this work, and returns it. */
  readonly beforeClose: (work: Promise<void>) => Promise<void>;
}

/**
 * One consumer of a named subscription. It iterates over its part of the changes. Leaving the loop gives this part back to
 * the other consumers.
 *
 * - Every change is delivered at least once to one of the consumers. What is not acknowledged when a consumer ends is delivered
 *   again, to another one or later, and so is what was acknowledged in the last few seconds before it died.
 * - The changes of each key come in order, as in a watch, and to one consumer at a time. Only if a consumer hangs, or takes
 *   longer than ten seconds to acknowledge a change, may another one get the key while the first is still at work on it.
 * - If nobody has read the log before the nodes removed it, all existing values of that part are delivered again, each with
 *   `initial: true`. Keys that were deleted in the meantime are not reported.
 *
 * Errors are of the class `AtollError`. Once a loop has begun, temporary failures do not end it.
 */
export class Subscription<Item extends AnyChange>
  implements AsyncIterableIterator<Delivered<Item>, undefined, void>, AsyncDisposable
{
  readonly #consumer: Consumer<Item>;
  readonly #withExisting: boolean;
  readonly #signal: AbortSignal | undefined;
  readonly #beforeClose: Place["beforeClose"];
  readonly #items: AsyncGenerator<Delivered<Item>, undefined, void>;
  #begun: Promise<void> | undefined;
  #left: Promise<void> | undefined;
  #ignoreSignal: () => void = () => undefined;

  /**
   * @internal Use `client.subscribe`.
   * @throws AtollError INVALID_ARGUMENT for a wrong name
   */
  constructor(
    { beforeClose, bucket, db, name, partitionCount }: Place,
    { signal, withExisting = false }: SubscribeOptions,
    open: OpenWatch<Item>,
  ) {
    const target = {
      type: bucket.type,
      bucket: bucket.bucket,
      shares: Math.min(SHARES_MAX, partitionCount),
    };
    this.#consumer = new Consumer(name, new SubscriptionStore(db, name), target, open);
    this.#withExisting = withExisting;
    this.#beforeClose = beforeClose;
    this.#items = this.#read();
    this.#signal = signal;
  }

  /**
   * Resolves once the subscription exists. All writes after that are delivered. The first `next` waits for this, too.
   * @throws AtollError INVALID_ARGUMENT if the subscription follows another bucket
   */
  ready(): Promise<void> {
    if (this.#begun === undefined) this.#heedSignal();
    this.#begun ??= this.#consumer.join(this.#withExisting).catch((thrown: unknown) => {
      // No loop may follow, and the signal would keep this subscription in memory.
      this.#ignoreSignal();
      throw thrown;
    });
    return this.#begun;
  }

  /**
   * Since when the consumer cannot read some of its changes, or cannot store its position, in milliseconds since 1970. Undefined while it can
   * do both. The consumer keeps trying, so this is how a program can tell a quiet bucket from a cluster that is out of reach.
   */
  get cutSinceMs(): number | undefined {
    return this.#consumer.outage?.sinceMs;
  }

  /** The latest failure of that outage. Undefined while there is no outage, and until an attempt has failed. */
  get cutBy(): AtollError | undefined {
    return this.#consumer.outage?.error;
  }

  next(): Promise<IteratorResult<Delivered<Item>, undefined>> {
    return this.#items.next();
  }

  /**
   * The same changes in batches: `for await (const { changes, ack } of subscription.batches(500))`. A batch has what is there,
   * and does not wait to become full. Use either this or the loop over single changes.
   * @param size the most changes of a batch, from 1 to 1000
   * @throws AtollError INVALID_ARGUMENT for another size
   */
  batches(size: number): AsyncGenerator<DeliveredBatch<Item>, undefined, void> {
    if (!Number.isInteger(size) || size < 1 || size > BATCH_MAX)
      throw AtollError.invalid("size", `size is ${given(size)}: use a whole number from 1 to ${BATCH_MAX}`);
    const batches = this.#readBatches(size);
    const end = batches.return.bind(batches);
    // The generator alone would wait for the next change first.
    batches.return = async (value) => {
      this.#consumer.end();
      // A generator that has not begun does not run its `finally`.
      const [ended] = await Promise.all([end(value), this.#leave()]);
      return ended;
    };
    return batches;
  }

  /** Ends this consumer, and saves its position. A `next` that is waiting then resolves without a change. */
  async return(): Promise<IteratorResult<Delivered<Item>, undefined>> {
    this.#consumer.end();
    const [ended] = await Promise.all([this.#items.return(undefined), this.#leave()]);
    return ended;
  }

  [Symbol.asyncIterator](): this {
    return this;
  }

  /** Calls `return`, for `await using`. */
  async [Symbol.asyncDispose](): Promise<void> {
    await this.return();
  }

  async *#read(): AsyncGenerator<Delivered<Item>, undefined, void> {
    try {
      if (!(await this.#hasBegun())) return undefined;
      for (;;) {
        const taken = await this.#consumer.take();
        if (taken === undefined) return undefined;
        yield Object.assign(taken.item, { ack: taken.acknowledge });
      }
    } finally {
      await this.#leave();
    }
  }

  async *#readBatches(size: number): AsyncGenerator<DeliveredBatch<Item>, undefined, void> {
    try {
      if (!(await this.#hasBegun())) return undefined;
      for (;;) {
        const first = await this.#consumer.take();
        if (first === undefined) return undefined;
        const batch = [first];
        while (batch.length < size) {
          // The next changes of a page arrive within this turn of the event loop.
          const next = this.#consumer.takeReady() ?? (await turn().then(() => this.#consumer.takeReady()));
          if (next === undefined) break;
          batch.push(next);
        }
        yield {
          changes: batch.map(({ item }) => item),
          ack: () => {
            for (const { acknowledge } of batch) acknowledge();
          },
        };
      }
    } finally {
      await this.#leave();
    }
  }

  /** This waits until the subscription begins, because the signal would keep one that is never read in memory. */
  #heedSignal(): void {
    const signal = this.#signal;
    if (signal === undefined) return;
    const abort = (): void => {
      // A program that is at work on a change keeps its shares until its loop comes back, or the lease ends.
      // A loop that waits is back already. It leaves now, so that a `close` in this turn waits for it.
      const isLeaving = this.#consumer.isAwaited || !this.#consumer.isAtWork;
      this.#consumer.end(AtollError.cancelled(signal.reason));
      if (isLeaving) void this.#leave();
    };
    if (signal.aborted) abort();
    else this.#ignoreSignal = onAbortUntil(this.#consumer.ending, signal, abort);
  }

  /** False if it was ended before it had begun. */
  async #hasBegun(): Promise<boolean> {
    try {
      await this.ready();
      return true;
    } catch (thrown) {
      if (this.#consumer.isEnded) return false;
      throw thrown;
    }
  }

  #leave(): Promise<void> {
    this.#left ??= this.#beforeClose(this.#finish());
    return this.#left;
  }

  async #finish(): Promise<void> {
    this.#ignoreSignal();
    if (this.#begun === undefined) return;
    await this.#begun.catch(() => undefined);
    await this.#consumer.leave();
  }
}

function turn(): Promise<void> {
  return new Promise((over) => setImmediate(over));
}

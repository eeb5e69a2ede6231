/** Ends a scan or a watch: when its loop is left, or when the signal of its caller fires. */
import { AtollError } from "../errors/atoll-error.js";
import { onAbort, onAbortUntil } from "../options/on-abort.js";

/**
 * Hands out one page of a stream that stays open. Nothing is awaited until the loop comes back, so `close` is called if the
 * signal of the caller fires before that.
 * @param closing fires when the client closes, which ends the stream by itself
 */
export function* handOut<Page>(
  page: Page,
  callers: AbortSignal | undefined,
  closing: AbortSignal,
  close: () => void,
): Generator<Page, void, undefined> {
  if (callers?.aborted === true) close();
  const unheed = callers?.aborted === false ? onAbortUntil(closing, callers, close) : undefined;
  try {
    yield page;
  } finally {
    unheed?.();
  }
}

/**
 * Joins the two into one signal. The caller's is heeded only while something is awaited. `AbortSignal.any` would leave a trace of
 * every scan on it, and a program may use the same signal for as long as it runs.
 */
export class LoopEnd {
  readonly #controller = new AbortController();
  readonly #callers: AbortSignal | undefined;
  #isLeft = false;

  /** @param callers undefined if the caller has given no signal */
  constructor(callers: AbortSignal | undefined) {
    this.#callers = callers;
  }

  /** Fires at the end. */
  get signal(): AbortSignal {
    return this.#controller.signal;
  }

  /** Whether the loop was left. Then nobody has to hear of the end. */
  get isLeft(): boolean {
    return this.#isLeft;
  }

  leave(): void {
    this.#isLeft = true;
    this.#controller.abort();
  }

  /**
   * Call it before each item of a page, because the work on a whole page may take long.
   * @throws AtollError CANCELLED if the signal of the caller has fired
   */
  throwIfAborted(): void {
    if (this.#callers?.aborted === true) throw AtollError.cancelled(this.#callers.reason);
  }

  /** Waits for what `work` does, which has to end with `signal`. */
  async during<Result>(work: () => Promise<Result>): Promise<Result> {
    const callers = this.#callers;
    if (callers === undefined) return work();
    const abort = (): void => this.#controller.abort(callers.reason);
    if (callers.aborted) abort();
    const unheed = callers.aborted ? undefined : onAbort(callers, abort);
    try {
      return await work();
    } finally {
      unheed?.();
    }
  }

  /** Passes on the items, each of which is awaited as by `during`. */
  async *each<Item>(items: AsyncGenerator<Item, void, undefined>): AsyncGenerator<Item, void, undefined> {
    try {
      for (;;) {
        const { done, value } = await this.during(() => items.next());
        if (done === true) return;
        yield value;
      }
    } finally {
      await items.return();
    }
  }
}

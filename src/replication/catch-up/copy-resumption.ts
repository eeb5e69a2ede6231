/**
 * Lets the copy of a partition go on after its link has broken, or a page was lost. The source keeps the snapshot meanwhile, so the
 * receiver repeats its last request. A repeated request may be answered twice, and only one of the answers must be taken.
 */
import type { CatchUpPage } from "../../codec/index.js";

/**
 * The receiver waits for its source as long as the copy has taken so far, because to begin anew elsewhere would cost that time. The
 * least is enough to dial again, and the most is well below the time for which a source keeps an unused snapshot.
 */
const PATIENCE_MS_MIN = 3_000;
const PATIENCE_MS_MAX = 60_000;

/** All times are on the monotonic clock. */
export class CopyResumption {
  readonly #begunAtMs: number;
  /** A request is out, and no answer to it has been taken. */
  #isAwaiting = false;
  #hasRepeated = false;
  /** Undefined unless the copy is interrupted. */
  #givesUpAtMs: number | undefined;

  constructor(nowMs: number) {
    this.#begunAtMs = nowMs;
  }

  /** Otherwise, a page is being stored or paid for, and the next request follows by itself. */
  get isAwaiting(): boolean {
    return this.#isAwaiting;
  }

  asked(): void {
    this.#isAwaiting = true;
  }

  /** The request may have no answer. Returns whether to repeat it, or else to give the copy up. */
  mayRepeat(nowMs: number): boolean {
    const patienceMs = Math.min(PATIENCE_MS_MAX, Math.max(PATIENCE_MS_MIN, nowMs - this.#begunAtMs));
    this.#givesUpAtMs ??= nowMs + patienceMs;
    this.#hasRepeated = true;
    return nowMs < this.#givesUpAtMs;
  }

  /**
   * Whether the page is the awaited one. A source sends keys in order, so a second answer to an earlier request begins with a key that
   * the receiver has already.
   * @param after the last key that was stored
   */
  takes({ body }: CatchUpPage, after: Buffer | undefined): boolean {
    const first = body.kind === "copy" ? (body.compared?.from ?? body.entries.firstKey) : undefined;
    const isOld = first !== undefined && after !== undefined && first.compare(after) <= 0;
    if (this.#hasRepeated && (isOld || !this.#isAwaiting)) return false;
    this.#isAwaiting = false;
    this.#givesUpAtMs = undefined;
    return true;
  }
}

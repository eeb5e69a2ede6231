/**
 * The size of the pages that one session asks of a distant source. It gets one page a round trip, so usual pages would leave the line
 * and both nodes idle. Pages grow while the distance takes most of their time, and shrink when their bytes do: live messages wait behind them.
 */
import { PAGE_SCALE_MAX } from "../../replica/index.js";
import { knob } from "../../runtime/index.js";

/** On a shorter round trip, the work for a page sets the pace, and a larger one would only hold up live requests for longer. */
const DISTANT_MS = 40;
/** Most sessions fill a small gap, and end before this. */
const USUAL_PAGES = 16;

export class PageGrowth {
  #scale = 1;
  #pages = 0;
  #askedAtMs = 0;
  /** The shortest round trip so far. Later ones may include the wait behind our own pages, which would then seem short beside them. */
  #distanceMs = Number.POSITIVE_INFINITY;

  /** How many times as large as usual the next page should be. */
  get scale(): number {
    return this.#scale;
  }

  /** @param nowMs monotonic */
  asked(nowMs: number): void {
    this.#askedAtMs = nowMs;
  }

  /** @param roundTripMs that of small messages to the source */
  came(nowMs: number, roundTripMs: number): void {
    this.#distanceMs = Math.min(this.#distanceMs, roundTripMs);
    if (++this.#pages < knob("catch-up-usual-pages", USUAL_PAGES)) return;
    const hasRoom = this.#distanceMs >= DISTANT_MS && nowMs - this.#askedAtMs < 1.5 * this.#distanceMs;
    this.#scale = hasRoom ? Math.min(PAGE_SCALE_MAX, 2 * this.#scale) : Math.ceil(this.#scale / 2);
  }
}

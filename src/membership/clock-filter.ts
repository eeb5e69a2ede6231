/**
 * Estimates a peer's clock from its latest measurements. The one with the shortest round trip is the best (RFC 5905,
 * section 10).
 *
 * A measurement assumes that both ways take equally long. On a line that is full in one direction they do not, and all measurements are
 * wrong by half of the wait, which can be many seconds. So the estimate moves only as far as such a wait cannot explain the difference.
 * Before the first measurement, the peer is taken to have our time.
 */
const SAMPLES = 8;
/** No free line takes longer, even by satellite. Without this bound, a line that is full from the start would count as that long. */
const FREE_ROUND_TRIP_MS_MAX = 600;
/** Rounding and the drift of good clocks add less than this to the difference of two measurements. */
const TOLERANCE_MS = 50;

interface ClockSample {
  readonly roundTripMs: number;
  /** The peer's wall clock minus our monotonic one, which no step of our own wall clock makes wrong. */
  readonly offsetMs: number;
}

export class ClockFilter {
  readonly #samples: ClockSample[] = [];
  #best: ClockSample | undefined;
  /**
   * The shortest round trip of the samples that have aged without being contradicted. What a later one takes beyond it may have been spent in a
   * queue. Other samples prove nothing, because a round trip seems too short if this machine was suspended during it.
   */
  #shortestMs = FREE_ROUND_TRIP_MS_MAX;

  /** @param ownOffsetMs our wall clock minus our monotonic one */
  add(sample: ClockSample, ownOffsetMs: number): void {
    if (this.#samples.some((former) => contradicts(sample, former))) {
      this.#samples.length = 0;
      this.#best = undefined;
    }
    this.#samples.push(sample);
    this.#keepLatest(SAMPLES);
    const { offsetMs, roundTripMs } = this.#samples.reduce((best, other) =>
      other.roundTripMs <= best.roundTripMs ? other : best,
    );
    const errorMs = Math.max(0, roundTripMs - this.#shortestMs) / 2;
    const formerMs = this.#best?.offsetMs ?? ownOffsetMs;
    this.#best = {
      roundTripMs,
      offsetMs: Math.min(Math.max(formerMs, offsetMs - errorMs), offsetMs + errorMs),
    };
  }

  /**
   * Takes the first heartbeat on a new link, which has no round trip. Since the last link, the peer's clock may have been set, or ours may have stood
   * still. The former estimate holds only as far as this heartbeat agrees with it, and only until the next measurement.
   *
   * @param leastOffsetMs the offset if the heartbeat had taken no time
   * @param wayMsMax the longest time that it can have taken
   */
  beginAnew(leastOffsetMs: number, wayMsMax: number): void {
    this.#keepLatest(0);
    if (this.#best === undefined) return;
    const wayMs = this.#best.offsetMs - leastOffsetMs;
    if (wayMs < 0) this.#best = { ...this.#best, offsetMs: leastOffsetMs };
    else if (wayMs > wayMsMax) this.#best = undefined;
  }

  get best(): ClockSample | undefined {
    return this.#best;
  }

  /** Drops the older samples, and notes their round trips. A round trip of zero is ignored, because our clock was slow or stood still. */
  #keepLatest(count: number): void {
    for (const { roundTripMs } of this.#samples.splice(0, this.#samples.length - count))
      if (roundTripMs > 0) this.#shortestMs = Math.min(this.#shortestMs, roundTripMs);
  }
}

/** A measurement is wrong by half of its round trip at most. If two differ by more than both errors, the peer's clock was set, or a machine was suspended. */
function contradicts(one: ClockSample, other: ClockSample): boolean {
  const errorsMs = (one.roundTripMs + other.roundTripMs) / 2;
  return Math.abs(one.offsetMs - other.offsetMs) > errorsMs + TOLERANCE_MS;
}

/** Of three clocks or more, ours included, the median is the best guess at the true time (rule 21). */
export const CLOCKS_MIN = 3;

/**
 * How far our clock is from the median, in milliseconds: positive when we are ahead. Undefined where nobody can tell who is wrong:
 * with too few clocks, and for the clocks of two equal halves that are further apart than two good clocks can be.
 *
 * @param boundMs how far a good clock may be from the median
 */
export function driftFromMedian(peerOffsetsMs: readonly number[], boundMs: number): number | undefined {
  const offsets = sortedWithZero(peerOffsetsMs);
  if (offsets.length < CLOCKS_MIN) return undefined;
  const middle = Math.floor(offsets.length / 2);
  const upper = offsets[middle] ?? 0;
  const lower = offsets.length % 2 === 1 ? upper : (offsets[middle - 1] ?? 0);
  if (upper - lower <= 2 * boundMs) return -(lower + upper) / 2;
  // A clock that is far from both halves is wrong, whichever of them is right.
  if (upper < -boundMs) return -upper;
  return lower > boundMs ? -lower : undefined;
}

/** Sorts by insertion. The numbers are few, and `sort` would allocate two of them for each comparison. */
function sortedWithZero(numbers: readonly number[]): number[] {
  const sorted = [0];
  for (const number of numbers) {
    let at = sorted.length;
    for (; at > 0 && (sorted[at - 1] ?? 0) > number; at--) sorted[at] = sorted[at - 1] ?? 0;
    sorted[at] = number;
  }
  return sorted;
}

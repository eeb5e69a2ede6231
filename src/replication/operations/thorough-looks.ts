/**
 * Rations the thorough looks at the logs of a node (rule 14). Each ordinary removal that a lagging replica lacks can cause one, and the
 * replica that looks is also the source of that one's catch-up. Without a bound, reads could keep the lag up that makes them costly.
 */
import type { VersionVector } from "../../causality/index.js";
import { needsThoroughLook, THOROUGH_LOOKUPS_MAX } from "../../replica/index.js";
import type { Clock } from "../../runtime/index.js";

/** So many log entries take about a tenth of a second. */
const ENTRIES_A_SECOND = 65_536;

export class ThoroughLooks {
  readonly #clock: Pick<Clock, "monotonicMs">;
  #sinceMs = Number.NEGATIVE_INFINITY;
  #entries = 0;

  constructor(clock: Pick<Clock, "monotonicMs">) {
    this.#clock = clock;
  }

  /** Whether the node may look at what `ours` has beyond `theirs`. If so, that look is counted. */
  grant(ours: VersionVector, theirs: VersionVector): boolean {
    const nowMs = this.#clock.monotonicMs();
    if (nowMs - this.#sinceMs >= 1_000) [this.#sinceMs, this.#entries] = [nowMs, 0];
    const entries = ours.countBeyond(theirs);
    if (entries > THOROUGH_LOOKUPS_MAX || this.#entries + entries > ENTRIES_A_SECOND) return false;
    this.#entries += entries;
    return true;
  }
}

/** How long to wait after a look at what lies between two clocks, so that a series of such looks takes half of a ration. */
export function pauseAfterLookMs(a: VersionVector, b: VersionVector): number {
  if (!needsThoroughLook(a, b)) return 0;
  const entries = Math.min(Math.max(a.countBeyond(b), b.countBeyond(a)), THOROUGH_LOOKUPS_MAX);
  return (2_000 * entries) / ENTRIES_A_SECOND;
}

/**
 * Draws small limits for the core (`runtime/knobs.ts`): pages of a row or two, batches of one, queues that are full at
 * once. So the few rows of a run use the code that is written for millions.
 */
import { type DrawnKnobs, KNOBS, type Knob } from "../../runtime/index.js";
import type { SeededRandom } from "../../runtime/simulated/index.js";

/**
 * The shares of limits that a run changes, on average. Most runs change none, so that the usual limits are tested as
 * well.
 */
const SHARES = [0, 0, 0.15, 0.4];

/** Each of these values still allows every operation to finish. */
const SMALL: Readonly<Record<Knob, readonly [number, ...number[]]>> = {
  "ahead-page-rows": [1, 3],
  announcements: [1, 2],
  "audit-bytes": [1, 200],
  "audit-list-rows": [1, 4],
  "audit-own-rows": [1, 3],
  "audit-rows": [1, 3],
  "backup-page-rows": [1, 3],
  "catch-up-left-out": [0, 1],
  "catch-up-own-rows": [1, 3],
  "catch-up-page-pointers": [1, 5],
  "catch-up-page-rows": [1, 4],
  "catch-up-replaced-bytes": [0, 300],
  "catch-up-requests": [1, 4],
  "catch-up-sessions": [1, 2],
  "catch-up-usual-pages": [1],
  "changed-names-bytes": [0, 300],
  "changes-page-entries": [1, 4],
  "clear-page-rows": [1, 2],
  "clock-surveys": [1, 2],
  "compared-rows": [1, 3],
  "copies-in-flight": [1],
  "copy-chunk-entries": [1, 8],
  "copy-offer-rows": [1, 3],
  "copy-page-entries": [1, 5],
  "copy-tries": [1],
  "damage-votes": [1],
  "damage-votes-waiting": [1],
  "damaged-rows": [1, 2],
  "digest-page-rows": [1, 4],
  "early-delta-bytes": [0, 600],
  "early-reads": [0, 1],
  "filling-batch-bytes": [50_000, 500_000],
  "forgotten-actors": [0, 2],
  "former-logs": [1],
  "forwarded-bytes": [20_000, 40_000],
  "gap-dots": [0, 4],
  "handover-rows": [1, 2],
  "held-answer-bytes": [0, 2_000],
  "journal-entries": [10, 200],
  "known-to-clients-ms": [0],
  "last-step-ms": [0],
  "link-credit-bytes": [1_024, 16_384],
  "link-frame-bytes": [1, 300],
  "link-queue-bytes": [400, 4_000],
  "log-chunk-entries": [1, 10],
  "move-looks": [0],
  "orphaned-rows": [1, 2],
  "page-bytes": [1, 200],
  "partitions-a-turn": [1],
  "prefetched-rows": [4, 16],
  "pulled-rows": [1, 2],
  "quarantine-page-rows": [1, 3],
  "range-page-bytes": [0, 300],
  "range-questions": [1, 4],
  "range-touched-bytes": [0, 60],
  "range-turn-pages": [0, 0.01],
  "read-threads": [1, 4],
  "read-touch-lookups": [0, 2],
  "reclaimed-rows": [1],
  "row-list-bytes": [0, 40],
  "scan-large-bytes": [0, 40],
  "scan-page-rows": [1, 2],
  "scan-refills": [1],
  "scrub-page-rows": [1, 4],
  "served-copies": [1, 2],
  "snapshot-log-entries": [1, 3],
  "stored-page-entries": [1, 2],
  "tombstone-page-rows": [1, 3],
  "tombstone-pages": [1, 2],
  "trim-chunks": [1, 3],
  "trim-entries": [1, 8],
  "watch-page-changes": [1, 3],
  "watch-questions": [0, 2],
  "watch-turn-questions": [1, 3],
};

/** Each limit uses a random stream of its own, so that a new limit does not change what is drawn for the others. */
export function drawKnobs(random: SeededRandom): DrawnKnobs {
  const share = SHARES[random.split("share").below(SHARES.length)] ?? 0;
  const turned = KNOBS.filter((name) => random.split(`on/${name}`).chance(share));
  return Object.fromEntries(
    turned.map((name) => [name, SMALL[name][random.split(name).below(SMALL[name].length)] ?? SMALL[name][0]]),
  );
}

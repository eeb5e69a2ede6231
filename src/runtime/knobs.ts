/**
 * Limits of the core that a simulated run may draw small. It then takes branches for which a real cluster needs a million
 * rows, or a link that is clogged for minutes. FoundationDB does the same, and calls it "buggify".
 *
 * In production every knob has its usual value, and nothing can change it. A simulated run is one synchronous call, so
 * what it has drawn holds until it returns, and for nobody else.
 */
export const KNOBS = [
  "ahead-page-rows",
  "announcements",
  "audit-bytes",
  "audit-list-rows",
  "audit-own-rows",
  "audit-rows",
  "backup-page-rows",
  "catch-up-left-out",
  "catch-up-own-rows",
  "catch-up-page-pointers",
  "catch-up-page-rows",
  "catch-up-replaced-bytes",
  "catch-up-requests",
  "catch-up-sessions",
  "catch-up-usual-pages",
  "changed-names-bytes",
  "changes-page-entries",
  "clear-page-rows",
  "clock-surveys",
  "compared-rows",
  "copies-in-flight",
  "copy-chunk-entries",
  "copy-offer-rows",
  "copy-page-entries",
  "copy-tries",
  "damage-votes",
  "damage-votes-waiting",
  "damaged-rows",
  "digest-page-rows",
  "early-delta-bytes",
  "early-reads",
  "filling-batch-bytes",
  "forgotten-actors",
  "former-logs",
  "forwarded-bytes",
  "gap-dots",
  "handover-rows",
  "held-answer-bytes",
  "journal-entries",
  "known-to-clients-ms",
  "last-step-ms",
  "link-credit-bytes",
  "link-frame-bytes",
  "link-queue-bytes",
  "log-chunk-entries",
  "move-looks",
  "orphaned-rows",
  "page-bytes",
  "partitions-a-turn",
  "prefetched-rows",
  "pulled-rows",
  "quarantine-page-rows",
  "range-page-bytes",
  "range-questions",
  "range-touched-bytes",
  "range-turn-pages",
  "read-threads",
  "read-touch-lookups",
  "reclaimed-rows",
  "row-list-bytes",
  "scan-large-bytes",
  "scan-page-rows",
  "scan-refills",
  "scrub-page-rows",
  "served-copies",
  "snapshot-log-entries",
  "stored-page-entries",
  "tombstone-page-rows",
  "tombstone-pages",
  "trim-chunks",
  "trim-entries",
  "watch-page-changes",
  "watch-questions",
  "watch-turn-questions",
] as const;

export type Knob = (typeof KNOBS)[number];

export type DrawnKnobs = Readonly<Partial<Record<Knob, number>>>;

/** Undefined in production, where a search by name would cost every write. */
let drawn: DrawnKnobs | undefined;

export function knob(name: Knob, usual: number): number {
  return drawn?.[name] ?? usual;
}

/** For the simulator alone. */
export function withKnobs<T>(knobs: DrawnKnobs, run: () => T): T {
  const before = drawn;
  drawn = knobs;
  try {
    return run();
  } finally {
    drawn = before;
  }
}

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
  "audit-list-rows",
  "audit-rows",
  "backup-page-rows",
  "catch-up-left-out",
  "catch-up-own-rows",
  "catch-up-page-pointers",
  "catch-up-page-rows",
  "catch-up-replaced-bytes",
  "catch-up-sessions",
  "catch-up-usual-pages",
  "changes-page-entries",
  "clear-page-rows",
  "compared-rows",
  "copies-in-flight",
  "copy-offer-rows",
  "copy-page-entries",
  "copy-tries",
  "early-delta-bytes",
  "filling-batch-bytes",
  "former-logs",
  "journal-entries",
  "link-credit-bytes",
  "link-queue-bytes",
  "log-chunk-entries",
  "partitions-a-turn",
  "read-touch-lookups",
  "reclaimed-rows",
  "scan-page-rows",
  "scrub-page-rows",
  "stored-page-entries",
  "tombstone-page-rows",
  "trim-chunks",
  "trim-entries",
  "watch-page-changes",
  "watch-questions",
] as const;

export type Knob = (typeof KNOBS)[number];

export type DrawnKnobs = Readonly<Partial<Record<Knob, number>>>;

let drawn: DrawnKnobs = {};

export function knob(name: Knob, usual: number): number {
  return drawn[name] ?? usual;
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

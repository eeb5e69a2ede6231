/** Monotonic counts of one node object, by name in snake_case; the server exports them as metrics. */

/** All that a node counts. Metrics show each from the start, because a rate begins with the second value of a counter. */
export const COUNTER_NAMES = [
  "actors_closed",
  "audit_bytes",
  "audit_mismatches",
  "audit_rounds",
  "catch_up_rows",
  "catch_up_rows_kept",
  "catch_up_sessions",
  "commit_seconds",
  "commits",
  "conflicts_dropped",
  "conflicts_noted",
  "deltas_applied",
  "deltas_duplicate",
  "deltas_not_sent",
  "deltas_received",
  "deltas_refused",
  "deltas_sent",
  "fallback_delivered",
  "fallback_dropped",
  "fallback_held",
  "fallback_refused",
  "full_syncs",
  "hints_created",
  "hints_delivered",
  "hints_dropped",
  "hints_expired",
  "hints_unaccounted",
  "log_entries_trimmed",
  "operations_forwarded",
  "partitions_scrubbed",
  "read_repairs",
  "reads_hedged",
  "rows_announced",
  "rows_damaged",
  "rows_healed",
  "rows_lost",
  "rows_outvoted",
  "rows_reclaimed",
  "rows_repaired",
  "sketches_corrected",
  "sole_copies_damaged",
  "stores_regressed",
  "stores_repaired",
  "tombstones_purged",
  "watch_changes",
  "watch_resyncs",
  "watch_steps_back",
  "watches_begun",
  "writes_coordinated",
] as const;

type CounterName = (typeof COUNTER_NAMES)[number];

export class Counters {
  readonly #counts = new Map<CounterName, number>();

  add(name: CounterName, count = 1): void {
    this.#counts.set(name, (this.#counts.get(name) ?? 0) + count);
  }

  get(name: CounterName): number {
    return this.#counts.get(name) ?? 0;
  }

  snapshot(): Record<string, number> {
    const counts: Record<string, number> = {};
    for (const [name, count] of this.#counts) counts[name] = count;
    return counts;
  }
}

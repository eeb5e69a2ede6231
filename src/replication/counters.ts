/** Monotonic counts of one node object, by name in snake_case; the server exports them as metrics. */

/** All that a node counts, with the help text of its metric. */
export const COUNTER_HELP = {
  actors_closed:
    "Past incarnations of members that were closed, counted in each partition that they had written to.",
  audit_bytes: "Bytes sent to compare replicas.",
  audit_mismatches:
    "Partitions that differed from those of a peer in an audit, by more than writes on their way.",
  audit_rounds: "Audits with a peer that have ended.",
  catch_up_rows: "Rows received by catch-ups, full syncs and copies of partitions.",
  catch_up_rows_kept: "Rows of an interrupted copy that did not have to come again.",
  catch_up_sessions: "Catch-ups of a partition that this node has begun.",
  commit_seconds: "Time that batches took to reach the disk.",
  commits: "Batches written to the disk.",
  conflicts_dropped: "Records removed from the conflict log to keep it within its bounds.",
  conflicts_noted: "Records added to the conflict log.",
  deltas_applied: "Writes of other nodes that were applied without a catch-up, one for each row.",
  deltas_duplicate: "Writes of other nodes that the replica had already.",
  deltas_not_sent: "Writes that a link did not take, because it was down or full. A catch-up brings them.",
  deltas_received: "Writes that arrived from other nodes, one for each row.",
  deltas_refused: "Writes that arrived after their coordinator had restarted. A catch-up brings them.",
  deltas_sent: "Writes sent to other nodes, one for each row and peer.",
  fallback_delivered: "Copies of sloppy writes that were handed to a replica.",
  fallback_dropped: "Copies of sloppy writes that were dropped undelivered. The log says why.",
  fallback_held: "Copies of sloppy writes that this node took for a replica that was away.",
  fallback_refused: "Copies of sloppy writes that this node did not take, as for lack of room.",
  full_syncs: "Catch-ups that fetch all rows of a partition, copies included.",
  hints_created: "Log entries kept for a peer that was away.",
  hints_delivered: "Hints whose peer has got the write.",
  hints_dropped:
    "Hints given up for hint_budget_mb, or because their peer was emptied or is no replica any more.",
  hints_expired: "Hints given up because their peer was away for longer than max_hint_window_ms.",
  hints_unaccounted: "Absences of a peer whose hints did not add up. Any rise is a bug.",
  log_entries_trimmed: "Entries removed from the logs of partitions.",
  messages_dropped: "Messages to peers that were dropped, because the queue of their link was full.",
  operations_forwarded: "Operations passed on to a replica on another node.",
  operations_prefetched: "Operations that have waited for a thread to read their rows from the disk.",
  operations_shed: "Operations that were refused, because the disk did not get to their rows in time.",
  partitions_scrubbed: "Times that the rows of a partition were read from the disk to check them.",
  read_repairs: "Repairs that reads have begun, because replicas differed.",
  write_reminders: "Times that a replica was reminded of a write that had waited for it for unusually long.",
  reads_hedged: "Times that a read asked a further replica, because one was slow.",
  rows_announced: "Rows written again because no clock covered them, as after a lost or repaired disk.",
  rows_damaged: "Rows that failed their checksum.",
  rows_healed: "Damaged rows that can be read and written again.",
  rows_lost: "Damaged rows that were given up, because no other replica had all their writes.",
  rows_outvoted: "Rows replaced by a vote of the replicas, because no write explained their difference.",
  rows_reclaimed: "Rows from which this node has removed expired values.",
  rows_repaired: "Rows corrected by the audit or by a vote of the replicas.",
  sketches_corrected: "Scrubs that found other rows on the disk than the node had expected.",
  sole_copies_damaged: "Partitions without another copy that were in a store which lost data.",
  stores_regressed: "Times that a peer showed that the store of this node has lost writes.",
  stores_repaired: "Starts at which damaged files of the store were repaired.",
  tombstones_purged: "Tombstones removed because all replicas had seen them.",
  watch_changes: "Changes shown to watches.",
  watch_resyncs: "Watches that ended with RESYNC.",
  watch_steps_back:
    "Times that a watch went back in a partition, because no replica in reach had all that it had shown.",
  watches_begun: "Watches begun or resumed at this node.",
  writes_coordinated: "Writes of clients that this node has applied as their coordinator.",
};

type CounterName = keyof typeof COUNTER_HELP;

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

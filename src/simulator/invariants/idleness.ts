/**
 * (idle) What is done is not done again. Once a cluster is at rest, its nodes tell each other that they are there, and what they hold. They
 * send no rows, repair nothing, and write next to nothing.
 */
import type { NodeCounters } from "../../node/index.js";
import { Violation } from "../violation.js";

const DONE = [
  "catch_up_sessions",
  "deltas_sent",
  "fallback_delivered",
  "full_syncs",
  "read_repairs",
  "rows_announced",
  "rows_healed",
  "rows_reclaimed",
  "rows_repaired",
  "tombstones_purged",
  "watch_changes",
] as const;
/** Logs are trimmed once no retry can come, and past actors are closed thereafter. That takes any number of batches. */
const FORGOTTEN = ["actors_closed", "log_entries_trimmed"] as const;
/** What peers hold is stored now and then, and so is that members are closed which have written nothing. */
const COMMITS_MAX = 30;

function hasWrittenMuch(before: NodeCounters, after: NodeCounters): boolean {
  const grown = (name: string): number => (after[name] ?? 0) - (before[name] ?? 0);
  return grown("commits") > COMMITS_MAX && FORGOTTEN.every((name) => grown(name) <= 0);
}

/** @param audits that may begin in this time */
export function checkIdle(nodeId: string, before: NodeCounters, after: NodeCounters, audits: number): void {
  const grown = (name: string): number => (after[name] ?? 0) - (before[name] ?? 0);
  const busy = [
    ...DONE.filter((name) => grown(name) > 0),
    ...(hasWrittenMuch(before, after) ? ["commits"] : []),
    ...(grown("audit_rounds") > audits ? ["audit_rounds"] : []),
  ];
  if (busy.length === 0) return;
  const counts = busy.map((name) => `${grown(name)} ${name}`).join(", ");
  throw new Violation("idle", `${nodeId} is at rest, and yet counts ${counts}`);
}

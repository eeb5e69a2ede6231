/** Walks through the dots of a replica's log that a position lacks, in order. Catch-ups and watches use it. */
import { type Actor, type VersionVector, ZERO_HLC } from "../causality/index.js";
import type { LogEntry } from "../codec/index.js";
import type { PartitionReplica } from "./partition-replica.js";

/** `below-floor`: for at least one actor, the log no longer has the entries at which the walk has to begin. */
type WalkEnd = "all-taken" | "stopped" | "below-floor";

/**
 * Visits the missing dots of one actor after the other, up to the target. First it checks that the log still has the
 * entries of all actors, so that the result does not depend on where the walk stops. `position` rises with each dot
 * that `take` accepts, and always covers exactly these dots. `take` returns false to stop before its dot. Actors that
 * were forgotten are not in the log, so the caller has to check them first.
 *
 * A log entry that is missing or unreadable is never skipped. The floor rises above it, so that whoever needs it gets a
 * full sync, and hears with it that request ids are lost.
 *
 * @param order `oldest-first` begins with the actor whose next dot is the oldest. A walk whose target rises from page to page needs that: otherwise a busy
 *   actor could fill every page, and the later ones would never get their turn
 */
export function walkLog(
  replica: PartitionReplica,
  position: VersionVector,
  target: VersionVector,
  take: (actor: Actor, counter: number, entry: LogEntry) => boolean,
  order: "by-actor" | "oldest-first" = "by-actor",
): WalkEnd {
  const lacking = target.entries().filter(([actor, end]) => position.get(actor) < end);
  if (lacking.some(([actor]) => position.get(actor) < replica.floor.get(actor))) return "below-floor";
  for (const [actor, end] of order === "by-actor" ? lacking : oldestFirst(replica, lacking, position)) {
    for (let counter = position.get(actor) + 1; counter <= end; counter++) {
      const entry = replica.log.read(actor, counter);
      if (entry === undefined) {
        raiseAboveGaps(replica, lacking, position);
        return "below-floor";
      }
      if (!take(actor, counter, entry)) return "stopped";
      position.raise(actor, counter);
    }
  }
  return "all-taken";
}

function oldestFirst(
  { log }: PartitionReplica,
  lacking: readonly (readonly [Actor, number])[],
  position: VersionVector,
): readonly (readonly [Actor, number])[] {
  if (lacking.length < 2) return lacking;
  return lacking
    .map((end) => ({ end, hlc: log.read(end[0], position.get(end[0]) + 1)?.hlc ?? ZERO_HLC }))
    .sort((a, b) => Number(a.hlc - b.hlc))
    .map(({ end }) => end);
}

/** Mostly a whole chunk is missing, with entries of several actors, and one full sync is to make up for all of it. */
function raiseAboveGaps(
  replica: PartitionReplica,
  lacking: readonly (readonly [Actor, number])[],
  position: VersionVector,
): void {
  replica.log.noteLoss();
  for (const [actor, end] of lacking) {
    let last = 0;
    for (let counter = position.get(actor) + 1; counter <= end; counter++)
      if (replica.log.read(actor, counter) === undefined) last = counter;
    if (last > 0) replica.raiseFloor(actor, last);
  }
}

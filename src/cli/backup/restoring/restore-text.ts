/** Says what a restore is about to do, before it changes anything. */
import { counted, duration, wholeNumber } from "../../table.js";
import { unheardText } from "../backup-gaps.js";
import type { BackupMoment } from "../format/manifest.js";
import type { InPlaceOutcome } from "./restore-in-place.js";

/** Partitions that were read within this time of each other are not worth a warning. */
const SPREAD_MS_MIN = 10_000;
const UNDONE = ". --in-place undoes such writes, and deletes the keys that they have created";

/** @param askedMs the time in `--at`: the moment may be long before it, if nobody made backups then */
export function momentText(at: string, askedMs: number | undefined): string {
  if (askedMs === undefined) return at;
  return `${at}, ${duration(askedMs - Date.parse(at))} before the time that you named`;
}

/** One sentence if the partitions of this moment were read far apart, as in a long backup or one that was interrupted. Otherwise none. */
export function spreadLines(moment: BackupMoment | undefined, isInPlace: boolean): readonly string[] {
  if (moment?.readAt === undefined) return [];
  const spreadMs = Date.parse(moment.at) - Date.parse(moment.readAt);
  if (spreadMs < SPREAD_MS_MIN) return [];
  const began = `the first partitions of this backup were read ${duration(spreadMs)} before the last, at ${moment.readAt}`;
  return [`${began}, so it may lack writes made since then${isInPlace ? UNDONE : ""}`];
}

/** @param moment as `momentText` has it */
export function questionText(
  { deleted, restored }: Pick<InPlaceOutcome, "deleted" | "restored">,
  moment: string,
): string {
  const who = `${counted(restored, "key")} ${restored === 1 ? "gets the state back that it" : "get the state back that they"} had`;
  return `${who} at ${moment}, and ${wholeNumber(deleted)} ${deleted === 1 ? "is" : "are"} deleted. What they hold now is lost. Type yes to go on: `;
}

/** One sentence if a region was not heard when this moment was taken, and otherwise none. */
export function unheardLines(moment: BackupMoment | undefined, isInPlace: boolean): readonly string[] {
  const regions = moment?.unheardRegions ?? [];
  if (regions.length === 0) return [];
  return [
    `${unheardText(regions)} when this backup was taken, so it may lack writes that were acknowledged there${isInPlace ? UNDONE : ""}`,
  ];
}

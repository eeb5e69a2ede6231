/**
 * The moments that backups can go back to. A backup has one, unless several were merged into it. What a moment promises is in
 * `BackupMoment`: nothing that was written after `at` is in it, so the newest one at or before a time is the state of that time,
 * up to the distance of two moments.
 */
import { failed } from "../../failure.js";
import type { BackupMoment, Lack, Manifest, Part } from "./manifest.js";

/** The oldest first. */
export function momentsOf({ moments, parts, startedAt }: Manifest): readonly BackupMoment[] {
  const unheardRegions = unheardIn({ parts });
  const unheard = unheardRegions.length === 0 ? {} : { unheardRegions: [...unheardRegions] };
  // The parts of a merged backup tell of its last moment, even if an earlier release has merged it.
  if (moments !== undefined)
    return moments.map((moment, at) => (at === moments.length - 1 ? { ...moment, ...unheard } : moment));
  // ISO times sort as text.
  const taken = parts.map(({ takenAt }: Part) => takenAt).sort();
  return [{ startedAt, at: taken.at(-1) ?? startedAt, readAt: taken[0], ...lacksOf(parts), ...unheard }];
}

/** The backup may lack the latest writes of these regions. */
export function unheardIn({ parts }: Pick<Manifest, "parts">): readonly string[] {
  return [...new Set(parts.flatMap(({ unheardRegions = [] }) => unheardRegions))].sort();
}

function lacksOf(parts: readonly Part[]): Pick<BackupMoment, "lacks"> {
  const lacks = new Map<string, Lack>();
  for (const { position: _position, ...lack } of parts.flatMap((part) => part.lacks ?? []))
    if (lack.isUnsure !== true || !lacks.has(lack.at)) lacks.set(lack.at, lack);
  return lacks.size === 0 ? {} : { lacks: [...lacks.values()].sort((a, b) => (a.at < b.at ? -1 : 1)) };
}

/** A backup, as far as it matters for the choice of a moment. */
export interface Dated {
  readonly folder: string;
  readonly manifest: Pick<Manifest, "id" | "since">;
  /** The oldest first. */
  readonly moments: readonly BackupMoment[];
}

/** A moment, and the backup that has it. */
export interface FoundMoment {
  readonly folder: string;
  readonly moment: BackupMoment;
}

/**
 * The moment that misses the least of what was there at this time, and has nothing of later.
 * @param atMs undefined: the last one that there is
 * @throws CommandFailure for a time before the first moment
 */
export function momentAt(backups: readonly Dated[], atMs: number | undefined): FoundMoment {
  const inTime = backups.flatMap(({ folder, manifest, moments }) => {
    const moment = moments.findLast(({ at }) => atMs === undefined || Date.parse(at) <= atMs);
    return moment === undefined ? [] : { folder, manifest, moment };
  });
  const bases = basesOf(inTime, backups);
  let found: FoundMoment | undefined;
  for (const { folder, manifest, moment } of inTime) {
    if (bases.has(manifest.id)) continue;
    // A whole backup may take hours: beside it, smaller ones that began later know more.
    if (found === undefined || !isEarlier(moment, found.moment)) found = { folder, moment };
  }
  if (found !== undefined) return found;
  const first = backups.flatMap(({ moments }) => moments.map(({ at }) => at)).sort()[0];
  const asked = atMs === undefined ? "so far" : `to ${new Date(atMs).toISOString()}`;
  throw failed(
    `--at: the backup does not reach back ${asked}: its first moment is ${first ?? "not there yet"}`,
    "`atoll backup list DIR` shows the moments that there are.",
  );
}

/**
 * The ids of all backups that these build on. A backup knows more than those that it builds on, whatever the clocks said: they may
 * have been set back in between.
 */
function basesOf(builds: readonly Pick<Dated, "manifest">[], backups: readonly Dated[]): ReadonlySet<string> {
  const baseOf = new Map(backups.map(({ manifest }) => [manifest.id, manifest.since?.id]));
  const bases = new Set<string>();
  for (const { manifest } of builds)
    for (let id = baseOf.get(manifest.id); id !== undefined && !bases.has(id); id = baseOf.get(id))
      bases.add(id);
  return bases;
}

/**
 * By the clocks of the nodes, where both moments have that: nobody compares the clock of the machine that took the backup. Earlier
 * versions kept only the latter for merged backups.
 */
function isEarlier(one: BackupMoment, other: BackupMoment): boolean {
  return one.readAt === undefined || other.readAt === undefined
    ? one.startedAt < other.startedAt
    : one.readAt < other.readAt;
}

/** Which moments a folder has, for people and monitors. */
export interface MomentRange {
  readonly count: number;
  readonly first: string;
  readonly last: string;
  /** The longest time between two of them, in milliseconds, and when it ended. */
  readonly longestGapMs: number;
  readonly longestGapEndedAt: string;
}

/** Undefined: there is none. */
export function rangeOf(backups: readonly Dated[]): MomentRange | undefined {
  const times = backups.flatMap(({ moments }) => moments.map(({ at }) => at)).sort();
  const [first] = times;
  const last = times.at(-1);
  if (first === undefined || last === undefined) return undefined;
  let [longestGapMs, longestGapEndedAt] = [0, first];
  let beforeMs = Date.parse(first);
  for (const time of times) {
    const timeMs = Date.parse(time);
    if (timeMs - beforeMs > longestGapMs) [longestGapMs, longestGapEndedAt] = [timeMs - beforeMs, time];
    beforeMs = timeMs;
  }
  return { count: new Set(times).size, first, last, longestGapMs, longestGapEndedAt };
}

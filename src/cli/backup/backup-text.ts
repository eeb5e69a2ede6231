/** Shows backups to people. */
import { counted, duration, fieldLines, sizeText, tableLines, wholeNumber } from "../table.js";
import { type ListedBackup, strangerIn } from "./format/backup-listing.js";
import type { Manifest, Selection } from "./format/manifest.js";
import type { MomentRange } from "./format/moments.js";

/** All rows of a backup, and the bytes of its segments. */
export function summaryOf({ buckets, segments }: Pick<Manifest, "buckets" | "segments">): {
  readonly rows: number;
  readonly bytes: number;
} {
  return {
    rows: buckets.reduce((sum, { rows }) => sum + rows, 0),
    bytes: segments.reduce((sum, { bytes }) => sum + bytes, 0),
  };
}

/** The regions whose latest writes the last moment of a backup may lack. */
export function unheardBy({ moments }: ListedBackup): readonly string[] {
  return moments.at(-1)?.unheardRegions ?? [];
}

/** One backup with all that it says of itself. */
export function backupLines(backup: ListedBackup): string[] {
  const { folder, manifest } = backup;
  const unheard = unheardBy(backup).join(", ");
  const { buckets, cluster, encryption, finishedAt, id, selection, since, startedAt, version } = manifest;
  const { bytes, rows } = summaryOf(manifest);
  return [
    ...fieldLines([
      ["folder", folder],
      ["id", id],
      ["cluster", cluster.id],
      ["taken", `${startedAt} to ${finishedAt}`],
      ["by version", version],
      ["builds on", since === null ? "nothing" : `${since.id} in ${since.folder}`],
      ["holds", keysText(selection)],
      ...(unheard === "" ? [] : [["not heard", unheard] as const]),
      ["encrypted", encryption === null ? "no" : `with key ${encryption.keyId}`],
      ["size", `${counted(rows, "row")}, ${sizeText(bytes)}`],
    ]),
    "",
    ...tableLines(
      [{ title: "bucket" }, { title: "type" }, { title: "rows", align: "right" }],
      buckets.map(({ bucket, rows: count, type }) => [bucket, type, wholeNumber(count)]),
    ),
  ];
}

function keysText({ bucket, prefix }: Selection): string {
  const keys = [
    bucket === null ? [] : `bucket ${bucket}`,
    prefix === null ? [] : `keys that begin with ${Buffer.from(prefix, "base64").toString()}`,
  ].flat();
  return keys.length === 0 ? "all buckets" : keys.join(", ");
}

/** One line for each backup. */
export function listLines(backups: readonly ListedBackup[]): string[] {
  const isAnyUnheard = backups.some((backup) => unheardBy(backup).length > 0);
  return tableLines(
    [
      { title: "folder" },
      { title: "taken" },
      { title: "rows", align: "right" },
      { title: "size", align: "right" },
      { title: "holds" },
      { title: "builds on" },
      ...(isAnyUnheard ? [{ title: "not heard" }] : []),
    ],
    backups.map((backup) => {
      const { folder, manifest } = backup;
      const { bytes, rows } = summaryOf(manifest);
      const base = backups.find((other) => other.manifest.id === manifest.since?.id);
      const since = manifest.since === null ? "" : (base?.folder ?? `${manifest.since.id}, not here`);
      const holds = keysText(manifest.selection);
      const unheard = isAnyUnheard ? [unheardBy(backup).join(", ")] : [];
      return [folder, manifest.startedAt, wholeNumber(rows), sizeText(bytes), holds, since, ...unheard];
    }),
  );
}

/** What `atoll restore --at` can go back to with these backups. */
export function momentLine(
  backups: readonly ListedBackup[],
  { count, first, last, longestGapEndedAt, longestGapMs }: MomentRange,
): string {
  if (strangerIn(backups) !== undefined)
    return "restore --at needs the folder of one of them: they are of different clusters, or of different keys";
  const gap = `at most ${duration(longestGapMs)} apart (before ${longestGapEndedAt})`;
  return `restore --at takes any time from ${first} on: ${wholeNumber(count)} moments, ${gap}, the last at ${last}`;
}

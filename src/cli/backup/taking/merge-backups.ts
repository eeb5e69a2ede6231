/**
 * Merges increments that follow each other into one, so that a backup that grows by one every few seconds stays a short chain.
 * No moment is lost: each message of rows says when it was read, and the newest rows of a partition stand first. A restore takes
 * the first row of each name that it meets, so one that knows nothing of moments finds the last state.
 *
 * The merged backup has the id of its last increment. What builds on that one builds on the merged one from then on.
 */
import { countRows, withMoment } from "../../../client/backup.js";
import { withNotes } from "../backup-gaps.js";
import type { BackupTarget } from "../format/backup-files.js";
import {
  type BackupMoment,
  MANIFEST,
  type Manifest,
  type OpenBackup,
  type Part,
  partOf,
  type SafeLine,
} from "../format/manifest.js";
import { momentsOf } from "../format/moments.js";
import { messagesIn, SegmentCache } from "../format/segment-reading.js";
import { SegmentWriter } from "../format/segment-writer.js";
import { manifestOf } from "./create-backup.js";

interface MergeOptions {
  /** The oldest first. Each builds on the one before, and has nothing but changes. */
  readonly backups: readonly OpenBackup[];
  /** Their folders, which the merged one replaces. */
  readonly names: readonly string[];
  readonly target: BackupTarget;
  readonly segmentBytes: number;
  /** Asked once all rows are merged. False: the backups stay as they are, and the target is no backup. */
  readonly isWanted: () => Promise<boolean>;
  readonly signal: AbortSignal;
}

/** Segments that are in memory: increments have a few each, and a partition is in one of them. */
const SEGMENTS_OF_EACH = 4;

/** Whether it may be merged: what has all rows of a partition begins it anew. */
export function isMergeable({ parts, since }: Manifest): boolean {
  return since !== null && parts.every(({ holds }) => holds === "changes");
}

/**
 * Undefined: it was not wanted any more.
 * @throws DamagedSegment when one cannot be read; there is no merged backup then
 */
export async function mergeBackups(options: MergeOptions): Promise<Manifest | undefined> {
  const { backups, isWanted, names, segmentBytes, signal, target } = options;
  const [first, last] = [backups[0], backups.at(-1)];
  if (first === undefined || last === undefined) throw new Error("there is nothing to merge");
  const cache = new SegmentCache(SEGMENTS_OF_EACH * backups.length * segmentBytes);
  const safe: SafeLine[] = [];
  let segments = 0;
  const writer = new SegmentWriter({
    target,
    seal: last.seal,
    segmentBytes,
    nextName: () => {
      segments += 1;
      return `segment-${String(segments).padStart(5, "0")}.atoll`;
    },
    onSafe: async (line) => {
      const notesOf = ({ partition }: Part): Partial<Part> => {
        const { lacks, unheardRegions } = partOf(last.manifest, partition) ?? {};
        return { lacks, unheardRegions };
      };
      safe.push(withNotes(line, notesOf));
    },
    onRows: () => {},
  });
  const dated = risingMoments(backups);
  for (const { partition, position, takenAt } of last.manifest.parts) {
    await writer.begin({
      position: Buffer.from(position, "base64"),
      isComplete: false,
      takenAtMs: Date.parse(takenAt),
    });
    for (const { backup, times } of dated.toReversed()) {
      const part = partOf(backup.manifest, partition);
      for (const piece of part?.pieces ?? []) {
        signal.throwIfAborted();
        for (const message of messagesIn(await cache.read(backup, piece))) {
          const { runs, takenAtMs } = countRows(message);
          const atMs = times.get(takenAtMs) ?? takenAtMs;
          await writer.take(atMs === takenAtMs ? message : withMoment(message, atMs), runs);
        }
      }
    }
    writer.end(partition, true);
  }
  await writer.flush();
  if (!(await isWanted())) return undefined;
  const manifest: Manifest = {
    ...manifestOf(
      { ...last.manifest, startedAt: first.manifest.startedAt, since: first.manifest.since },
      safe,
    ),
    finishedAt: last.manifest.finishedAt,
    moments: dated.flatMap(({ moments }) => moments),
    replaces: [...names],
  };
  await target.write(MANIFEST, [Buffer.from(last.seal.closeDocument(manifest))]);
  return manifest;
}

interface DatedBackup {
  readonly backup: OpenBackup;
  readonly moments: readonly BackupMoment[];
  /** By what its messages say of their moment, 0 if nothing: what they are to say. In milliseconds since 1970. */
  readonly times: ReadonlyMap<number, number>;
}

/** Rows are told apart by their moment, so a clock that was set back must not give one to two increments. */
function risingMoments(backups: readonly OpenBackup[]): readonly DatedBackup[] {
  let lastMs = Number.NEGATIVE_INFINITY;
  return backups.map((backup) => {
    const times = new Map<number, number>();
    const moments = momentsOf(backup.manifest).map((moment) => {
      const atMs = Date.parse(moment.at);
      lastMs = Math.max(lastMs + 1, atMs);
      times.set(backup.manifest.moments === undefined ? 0 : atMs, lastMs);
      return { ...moment, at: new Date(lastMs).toISOString() };
    });
    return { backup, moments, times };
  });
}

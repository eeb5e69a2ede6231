/**
 * Reads the rows of a chain of backups as they were at its last moment. The newest changes are read first, and what they name is
 * passed over in what is older.
 */
import type { PartitionRow } from "../../../client/backup.js";
import { failed } from "../../failure.js";
import { type ChainPart, partsOf } from "../format/backup-chain.js";
import type { OpenBackup, Piece } from "../format/manifest.js";
import {
  contentFault,
  type DamagedSegment,
  rowBatches,
  type SegmentCache,
  segmentFault,
} from "../format/segment-reading.js";
import { passOf, RowIdentities, rowIdentity } from "./row-identities.js";

/** Of one partition. With more, its backups are read several times. */
const CHANGES_IN_MEMORY = 200_000;

/** One piece to read, in one pass over its partition. */
export interface Step extends ChainPart {
  readonly piece: Piece;
  readonly pass: number;
  readonly passes: number;
}

export interface PartitionPlan {
  readonly partition: number;
  readonly steps: readonly Step[];
  /** Rows of increments. */
  readonly changes: number;
}

/** What to read, in order, of each partition. @throws CommandFailure when the chain lacks rows */
export function plansOf(
  chain: readonly OpenBackup[],
  changesInMemory = CHANGES_IN_MEMORY,
): readonly PartitionPlan[] {
  const [newest] = chain;
  if (newest === undefined) throw new Error("a chain has at least one backup");
  return newest.manifest.parts.map(({ partition }) => {
    const parts = partsOf(chain, partition);
    if (parts === undefined) throw failed(`the backups lack all rows of partition ${partition}`);
    const changes = changesIn(parts);
    const passes = Math.max(1, Math.ceil(changes / changesInMemory));
    return { partition, steps: stepsOf(parts, passes), changes };
  });
}

function changesIn(parts: readonly ChainPart[]): number {
  return parts
    .filter(({ part }) => part.holds === "changes")
    .flatMap(({ part }) => part.pieces)
    .reduce((sum, { rows }) => sum + rows, 0);
}

function stepsOf(parts: readonly ChainPart[], passes: number): readonly Step[] {
  return Array.from({ length: passes }, (_, pass) =>
    parts.flatMap((each) => each.part.pieces.map((piece) => ({ ...each, piece, pass, passes }))),
  ).flat();
}

export function bytesOf(steps: readonly Step[]): number {
  return steps.reduce((sum, { piece }) => sum + piece.to - piece.from, 0);
}

/**
 * @param isSkippable the caller can leave out what is damaged. If not, all files are read now, and not only their lengths.
 * @throws CommandFailure when a file is missing or damaged
 */
export async function refuseDamage(steps: readonly Step[], isSkippable: boolean): Promise<void> {
  const faults: DamagedSegment[] = [];
  const needed = new Map<OpenBackup, Set<string>>();
  for (const { backup, piece } of steps)
    needed.set(backup, (needed.get(backup) ?? new Set()).add(piece.segment));
  for (const [backup, names] of needed)
    for (const segment of backup.manifest.segments) {
      if (!names.has(segment.name)) continue;
      const fault = await (isSkippable ? segmentFault(backup, segment) : contentFault(backup, segment));
      if (fault !== undefined) faults.push(fault);
    }
  const [first] = faults;
  if (first === undefined) return;
  const others = faults.length === 1 ? "" : `, and ${faults.length - 1} more segments are missing or damaged`;
  throw damageFailure(`${first.message}${others}`, "Nothing was restored.", isSkippable);
}

export function damageFailure(message: string, state: string, isSkippable: boolean): Error {
  const other = isSkippable ? ", or leave it out with --skip-damaged" : "";
  return failed(
    message,
    `${state} Copy it again from where the backup is kept${other}: \`atoll backup verify\` names all that are damaged.`,
  );
}

/** Whether no newer backup has said what became of the row. Takes note of what this one says. */
export function isLatest(
  row: PartitionRow,
  { part, pass, passes }: Step,
  seen: RowIdentities | undefined,
): boolean {
  if (seen === undefined) return true;
  const identity = rowIdentity(row);
  if (passOf(identity, passes) !== pass || seen.has(identity)) return false;
  // Nothing is older than a part with all rows, and each row is in it once.
  if (part.holds === "changes") seen.add(identity);
  return true;
}

/** How to read a chain for one thing after the other. */
export interface ChainView {
  readonly cache: SegmentCache;
  /** The newest of the chain, of which later rows than of this moment are passed over. */
  readonly newest: OpenBackup | undefined;
  readonly momentMs: number | undefined;
  /** Undefined: of all. */
  readonly bucket: string | undefined;
}

/** A few rows of a partition. */
interface LatestRows {
  readonly rows: readonly PartitionRow[];
  /** Where they are in the backup, and in which pass they were read: other rows of that place come in another one. */
  readonly place: string;
}

/** All rows of a partition, those that are deleted left out. @throws DamagedSegment */
export async function* latestRows(
  { changes, steps }: PartitionPlan,
  { bucket, cache, momentMs, newest }: ChainView,
): AsyncGenerator<LatestRows> {
  let seen: RowIdentities | undefined;
  let pass = -1;
  for (const step of steps) {
    if (step.pass !== pass && changes > 0) seen = new RowIdentities(Math.ceil(changes / step.passes));
    pass = step.pass;
    const { backup, piece } = step;
    const untilMs = backup === newest ? momentMs : undefined;
    for (const { first, rows } of rowBatches(await cache.read(backup, piece), bucket, untilMs))
      yield {
        rows: rows.filter((row) => isLatest(row, step, seen) && !row.isDeleted),
        place: `${backup.manifest.id} ${piece.segment} ${piece.from} ${step.pass} ${first}`,
      };
  }
}

/** Reads segments, and trusts none of them. */
import { countRows, decodeRows, type PartitionRow, readFrame, splitFrame } from "../../../client/backup.js";
import { ByteReader } from "../../../codec/index.js";
import { sha256 } from "./backup-files.js";
import type { OpenBackup, Piece, Segment } from "./manifest.js";

/** A segment that is not what the manifest says. */
export class DamagedSegment extends Error {
  /** Its file. */
  readonly path: string;

  constructor(path: string, fault: string) {
    super(`${path} ${fault}`);
    this.path = path;
  }
}

/** Decoded at once: so many rows, and no more bytes unless one row has more. */
const BATCH_ROWS_MAX = 512;
const BATCH_BYTES_MAX = 512 * 1024;

/** What is inside of a segment. @throws DamagedSegment */
async function readSegment({ seal, source }: OpenBackup, segment: Segment): Promise<Buffer> {
  const path = pathOf(source.path, segment);
  const file = await source.read(segment.name);
  if (file === undefined) throw new DamagedSegment(path, "is missing");
  if (file.length !== segment.bytes || sha256([file]) !== segment.sha256)
    throw new DamagedSegment(path, "is damaged: its checksum is wrong");
  const opened = seal.openSegment(segment.name, file);
  if (opened === undefined) throw new DamagedSegment(path, "is damaged: it cannot be decrypted");
  return opened;
}

/** Undefined: the file is there, and as long as it has to be. */
export async function segmentFault(
  { source }: OpenBackup,
  segment: Segment,
): Promise<DamagedSegment | undefined> {
  const bytes = await source.size(segment.name);
  const path = pathOf(source.path, segment);
  if (bytes === undefined) return new DamagedSegment(path, "is missing");
  if (bytes === segment.bytes) return undefined;
  return new DamagedSegment(path, `is damaged: it has ${bytes} bytes instead of ${segment.bytes}`);
}

/** The messages of a piece: each stands behind its length. */
export function* messagesIn(piece: Buffer): Generator<Buffer> {
  const reader = new ByteReader(piece);
  while (reader.remaining > 0) yield reader.bytes();
}

/** A few rows of a piece. */
interface RowBatch {
  /** In the backup. */
  readonly bytes: number;
  /** The number of the first row in its piece. */
  readonly first: number;
  readonly rows: readonly PartitionRow[];
}

/**
 * The rows of a piece, a few at a time, so that no more of them are in memory.
 * @param bucket undefined: of all buckets. Batches without any row of the bucket are not decoded.
 * @param untilMs rows of a later moment are passed over
 */
export function* rowBatches(
  piece: Buffer,
  bucket: string | undefined,
  untilMs = Number.POSITIVE_INFINITY,
): Generator<RowBatch> {
  let first = 0;
  for (const message of messagesIn(piece)) {
    if (untilMs !== Number.POSITIVE_INFINITY) {
      const { runs, takenAtMs } = countRows(message);
      if (takenAtMs > untilMs) {
        for (const { rows } of runs) first += rows;
        continue;
      }
    }
    for (const batch of splitFrame(message, BATCH_ROWS_MAX, BATCH_BYTES_MAX)) {
      let count = 0;
      let isWanted = bucket === undefined;
      readFrame(batch, (_type, of) => {
        count += 1;
        isWanted ||= of === bucket;
      });
      if (isWanted) yield { bytes: batch.length, first, rows: decodeRows(batch) };
      first += count;
    }
  }
}

/** Reads a segment, to see whether it is what the manifest says. @throws DamagedSegment */
export async function checkSegment(backup: OpenBackup, segment: Segment): Promise<void> {
  const { manifest, source } = backup;
  const opened = await readSegment(backup, segment);
  const pieces = manifest.parts.flatMap((part) =>
    part.pieces.filter((piece) => piece.segment === segment.name),
  );
  for (const piece of pieces) {
    let rows = 0;
    try {
      for (const message of messagesIn(opened.subarray(piece.from, piece.to)))
        readFrame(message, () => {
          rows += 1;
        });
    } catch (error) {
      const fault = error instanceof Error ? error.message : String(error);
      throw new DamagedSegment(pathOf(source.path, segment), `cannot be read: ${fault}`);
    }
    if (rows !== piece.rows)
      throw new DamagedSegment(
        pathOf(source.path, segment),
        `has ${rows} rows at byte ${piece.from}, and the manifest says ${piece.rows}`,
      );
  }
}

/** Undefined: it is what the manifest says. */
export async function contentFault(
  backup: OpenBackup,
  segment: Segment,
): Promise<DamagedSegment | undefined> {
  try {
    await checkSegment(backup, segment);
    return undefined;
  } catch (thrown) {
    if (thrown instanceof DamagedSegment) return thrown;
    throw thrown;
  }
}

function pathOf(folder: string, { name }: Segment): string {
  return `${folder}/${name}`;
}

/**
 * The segments that were read last. Partitions that are small share a segment: it is read from the disk and checked once, and
 * not for each of them.
 */
export class SegmentCache {
  readonly #bytesMax: number;
  /** By backup and name, the one that was used last at the end. */
  readonly #opened = new Map<string, { readonly bytes: number; readonly content: Promise<Buffer> }>();
  #bytes = 0;

  /** @param bytesMax of all that it keeps; the last one is kept in any case */
  constructor(bytesMax: number) {
    this.#bytesMax = bytesMax;
  }

  /** What is inside of a piece. @throws DamagedSegment */
  async read(backup: OpenBackup, piece: Piece): Promise<Buffer> {
    const id = `${backup.manifest.id} ${piece.segment}`;
    let opened = this.#opened.get(id);
    if (opened === undefined) {
      const segment = segmentOf(backup, piece);
      opened = { bytes: segment.bytes, content: readSegment(backup, segment) };
      this.#bytes += segment.bytes;
    }
    this.#opened.delete(id);
    this.#opened.set(id, opened);
    for (const [oldest, { bytes }] of this.#opened) {
      if (this.#bytes <= this.#bytesMax || oldest === id) break;
      this.#opened.delete(oldest);
      this.#bytes -= bytes;
    }
    return (await opened.content).subarray(piece.from, piece.to);
  }
}

function segmentOf({ manifest, source }: OpenBackup, piece: Piece): Segment {
  const segment = manifest.segments.find(({ name }) => name === piece.segment);
  if (segment !== undefined) return segment;
  throw new DamagedSegment(`${source.path}/${piece.segment}`, "is not in the manifest");
}

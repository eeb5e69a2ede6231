/** Writes what replicas send into segments of some MiB. A segment has rows of several partitions, if they are small. */
import type { PartitionMoment, PartitionSink, RowRun } from "../../../client/backup.js";
import { ByteWriter } from "../../../codec/index.js";
import { bytesDone } from "../row-garbage.js";
import { type BackupTarget, sha256 } from "./backup-files.js";
import type { BackupSeal } from "./backup-seal.js";
import { addRowCounts, type Piece, type RowType, type SafeLine, type WholePart } from "./manifest.js";

const ROW_TYPE_OF: Readonly<Record<RowRun["type"], RowType>> = {
  DATA_TYPE_REGISTER: "register",
  DATA_TYPE_MULTI: "multi",
  DATA_TYPE_COUNTER: "counter",
  DATA_TYPE_FLAG: "flag",
  DATA_TYPE_SET: "set",
  DATA_TYPE_MAP: "map",
};

/** Of a message, which stands before it. */
const LENGTH_BYTES_MAX = 8;

interface SegmentWriterOptions {
  readonly target: BackupTarget;
  readonly seal: BackupSeal;
  /** A segment has no more, unless one message has. */
  readonly segmentBytes: number;
  /** A name that no segment of the backup has yet. */
  readonly nextName: () => string;
  /** What is safe from now on. */
  readonly onSafe: (line: SafeLine) => Promise<void>;
  /** Hears of rows as they come; of a negative number when they are void. */
  readonly onRows: (rows: number) => void;
}

interface BucketCount {
  readonly bucket: string;
  readonly type: RowType;
  rows: number;
}

/** The partition that is being read. */
interface OpenPart {
  readonly moment: PartitionMoment;
  readonly pieces: Piece[];
  readonly counts: Map<string, BucketCount>;
  /** Of its rows in the open segment: how many there are, and where they begin. */
  rows: number;
  from: number;
}

/** Takes one partition after the other: for each, the replicas call `begin` and `take`, and then `end` is called. */
export class SegmentWriter implements PartitionSink {
  readonly #options: SegmentWriterOptions;
  /** Of the open segment, once it has rows. */
  #name: string | undefined;
  /** Its memory is used for one segment after the other. */
  readonly #open: ByteWriter;
  #part: OpenPart | undefined;
  /** They are whole, but not safe yet. */
  #waiting: WholePart[] = [];

  constructor(options: SegmentWriterOptions) {
    this.#options = options;
    this.#open = new ByteWriter(options.segmentBytes);
  }

  async begin(moment: PartitionMoment): Promise<void> {
    if (this.#part !== undefined) this.#forget(this.#part);
    this.#part = { moment, pieces: [], counts: new Map(), rows: 0, from: this.#open.length };
  }

  async take(frame: Buffer, runs: readonly RowRun[]): Promise<void> {
    const part = this.#openPart();
    // Its memory would double otherwise.
    if (this.#open.length > 0 && this.#open.length + frame.length + LENGTH_BYTES_MAX > this.#open.capacity)
      await this.flush();
    let rows = 0;
    for (const run of runs) {
      rows += run.rows;
      countOf(part, ROW_TYPE_OF[run.type], run.bucket).rows += run.rows;
    }
    this.#name ??= this.#options.nextName();
    this.#open.bytes(frame);
    bytesDone(frame.length);
    part.rows += rows;
    this.#options.onRows(rows);
  }

  /** A replica has sent all of the partition. @param isIncrement the read asked for changes alone */
  end(partition: number, isIncrement: boolean): void {
    const part = this.#openPart();
    this.#closePiece(part);
    const { isComplete, position, takenAtMs } = part.moment;
    this.#waiting.push({
      part: {
        partition,
        holds: isIncrement && !isComplete ? "changes" : "full",
        takenAt: new Date(takenAtMs).toISOString(),
        position: position.toString("base64"),
        pieces: part.pieces,
      },
      buckets: addRowCounts([[...part.counts.values()]]),
    });
    this.#part = undefined;
  }

  /** The read of a partition has failed. Writes those that are whole, so that the next run need not read them. */
  async keepWholeParts(): Promise<void> {
    if (this.#waiting.length === 0) return;
    if (this.#part !== undefined) this.#forget(this.#part);
    this.#part = undefined;
    await this.flush();
  }

  /** Writes what is in memory. */
  async flush(): Promise<void> {
    const { onSafe, seal, target } = this.#options;
    if (this.#part !== undefined) this.#closePiece(this.#part);
    const [name, parts] = [this.#name, this.#waiting];
    this.#waiting = [];
    if (name === undefined || this.#open.length === 0) {
      if (parts.length > 0) await onSafe({ segment: null, parts });
      return;
    }
    this.#name = undefined;
    const file = seal.closeSegment(name, this.#open.view());
    await target.write(name, file);
    this.#open.truncate(0);
    const bytes = file.reduce((sum, piece) => sum + piece.length, 0);
    await onSafe({ segment: { name, bytes, sha256: sha256(file) }, parts });
  }

  #openPart(): OpenPart {
    if (this.#part === undefined) throw new Error("the read of a partition has not begun");
    return this.#part;
  }

  /** Its rows in the open segment are a piece; the next ones begin another. */
  #closePiece(part: OpenPart): void {
    if (part.rows > 0 && this.#name !== undefined)
      part.pieces.push({ segment: this.#name, from: part.from, to: this.#open.length, rows: part.rows });
    part.rows = 0;
    part.from = 0;
  }

  /** What another replica sent is void. What of it is in segments already belongs to no partition. */
  #forget({ counts, from }: OpenPart): void {
    this.#open.truncate(from);
    const rows = [...counts.values()].reduce((sum, count) => sum + count.rows, 0);
    if (rows > 0) this.#options.onRows(-rows);
  }
}

function countOf({ counts }: OpenPart, type: RowType, bucket: string): BucketCount {
  const name = `${type} ${bucket}`;
  const known = counts.get(name);
  if (known !== undefined) return known;
  const count = { bucket, type, rows: 0 };
  counts.set(name, count);
  return count;
}

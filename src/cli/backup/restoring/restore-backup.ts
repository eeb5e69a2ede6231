/**
 * Puts a backup into a cluster, where nothing is yet. Of a chain of backups only the last state of each row is written, so that
 * nothing has to be deleted or counted back.
 */
import { randomUUID } from "node:crypto";
import * as z from "zod";
import type { BackupClient, RowRefusal, RowToRestore } from "../../../client/backup.js";
import { SUBSCRIPTION_BUCKET, SUBSCRIPTION_TAG } from "../../../codec/index.js";
import { failed } from "../../failure.js";
import { BackupSeal, peekDocument } from "../format/backup-seal.js";
import type { OpenBackup } from "../format/manifest.js";
import { ProgressLog, readEntries, readLog } from "../format/progress-log.js";
import { DamagedSegment, rowBatches, SegmentCache } from "../format/segment-reading.js";
import { bytesDone } from "../row-garbage.js";
import { allOrFirstFailure, isRefusal } from "../taking/create-backup.js";
import {
  bytesOf,
  damageFailure,
  isLatest,
  type PartitionPlan,
  plansOf,
  refuseDamage,
  type Step,
} from "./chain-rows.js";
import { lockRestore, type ProgressFile } from "./restore-lock.js";
import { bucketsFilledBy, firstEmptied, firstKeysFound } from "./restored-buckets.js";
import { RowIdentities } from "./row-identities.js";
import type { RowSelection } from "./row-selection.js";

/** Each holds a segment in memory, and what it needs to know of changes. */
const PARTITIONS_AT_ONCE = 4;
/** Neighbours are in as many segments as partitions were read at once, of up to 4 MiB. */
const SEGMENT_BYTES_IN_MEMORY = 16 * 2 ** 20;
/** Roughly, of the objects that a row and its write consist of. */
const ROW_OBJECTS_BYTES = 1024;

type Cluster = Pick<BackupClient, "clusterId" | "holdsKeys" | "restore">;

export interface RestoreOptions {
  readonly client: Cluster;
  /** The newest first. */
  readonly chain: readonly OpenBackup[];
  /** Of the newest, if it has several. In milliseconds since 1970; undefined: the last. */
  readonly momentMs?: number | undefined;
  readonly selection: RowSelection;
  readonly progress: ProgressFile;
  readonly isDamageSkipped: boolean;
  /** Of one partition. With more, its backups are read several times. Default: 200,000. */
  readonly changesInMemory?: number;
  /** Of each request. */
  readonly timeoutMs: number;
  readonly signal: AbortSignal;
  /** Rows of this run, and the share of the whole that is done. */
  readonly onProgress: (rows: number, fraction: number) => void;
  /** The restore goes on after an interruption, before which so many rows were written. */
  readonly onResumed?: (rows: number) => void;
}

/** All of it, with what was done before an interruption. */
export interface RestoreOutcome {
  readonly written: number;
  readonly expired: number;
  readonly refused: number;
  /** The first of them, of this run. */
  readonly refusals: readonly RowRefusal[];
  /** Segments that were left out. */
  readonly damaged: readonly string[];
}

const REFUSALS_KEPT_MAX = 20;

const HeadLine = z.object({
  restoreId: z.string(),
  backups: z.array(z.string()),
  clusterId: z.string(),
  selection: z.string(),
  /** False, or missing: an earlier version began it, which took no note of parts of pieces. */
  notesParts: z.boolean().optional(),
});
type HeadLine = z.infer<typeof HeadLine>;

/** So many pieces of the partition are done, in the order of `stepsOf`, with this outcome since the line before. */
const StepLine = z.object({
  partition: z.number(),
  steps: z.number(),
  /** Of the next piece, the rows before this one are done, too. */
  rows: z.number().optional(),
  written: z.number(),
  expired: z.number(),
  refused: z.number(),
  damaged: z.string().nullable(),
  /** The buckets that hold keys for good since this line, and did not by the lines before. */
  filled: z.array(z.string()).optional(),
});
type StepLine = z.infer<typeof StepLine>;
type Counts = Pick<StepLine, "written" | "expired" | "refused" | "filled">;
const NOTHING: Counts = { written: 0, expired: 0, refused: 0 };

/** @throws CommandFailure, or AtollError when the cluster fails; the same restore can go on from there */
export async function restoreBackup(options: RestoreOptions): Promise<RestoreOutcome> {
  const partitions = plansOf(options.chain, options.changesInMemory);
  if (!options.isDamageSkipped)
    await refuseDamage(
      partitions.flatMap(({ steps }) => steps),
      true,
    );
  await using _lock = await lockRestore(options.progress);
  const { head, isResumed, lines, log: begun } = await beginOrGoOn(options);
  await using log = begun;
  const run = new Restore(options, head, lines, log);
  if (isResumed) {
    run.doubt(partitions);
    options.onResumed?.(run.outcome.written);
  }
  run.bytesTotal = partitions.reduce((sum, { steps }) => sum + bytesOf(steps), 0);
  const queue = partitions.values();
  const worker = async (): Promise<void> => {
    for (const each of queue) await run.restorePartition(each);
  };
  try {
    await allOrFirstFailure(Array.from({ length: PARTITIONS_AT_ONCE }, worker), () => run.stop());
  } catch (thrown) {
    // The file would stand in the way of other restores, and the next run would not look whether the buckets are still empty.
    if (isRefusal(thrown) && !isResumed && (await isStillEmpty(options))) await log.end();
    throw thrown;
  }
  await log.end();
  return run.outcome;
}

/** The log cannot tell, because a request that was refused may have been allowed in part. False if the cluster does not say. */
function isStillEmpty(options: RestoreOptions): Promise<boolean> {
  return firstKeysFound(options).then(
    (holds) => holds === undefined,
    () => false,
  );
}

interface Run {
  readonly head: HeadLine;
  readonly isResumed: boolean;
  readonly lines: readonly StepLine[];
  readonly log: ProgressLog;
}

/** The moment of an interrupted restore, and the id of the backup that has it. Undefined: there is none, or it chose no moment. */
export async function notedMoment({
  files,
  name,
}: RestoreOptions["progress"]): Promise<{ readonly atMs: number; readonly id: string } | undefined> {
  const [first = ""] = (await readLog(files, name)) ?? [];
  const [moment = "", id] = HeadLine.safeParse(peekDocument(first)).data?.backups ?? [];
  const atMs = /^at (\d+)$/.exec(moment)?.[1];
  return atMs === undefined || id === undefined ? undefined : { atMs: Number(atMs), id };
}

/** @throws CommandFailure if one of the files is that of an interrupted restore into this cluster, other than in place */
export async function refuseInterrupted(
  { files, ofAllKinds = [] }: ProgressFile,
  clusterId: string,
): Promise<void> {
  for (const name of ofAllKinds) {
    const [first = ""] = (await readLog(files, name)) ?? [];
    if (HeadLine.safeParse(peekDocument(first)).data?.clusterId === clusterId)
      throw failed(
        `${files.path}/${name} is of another restore, which has not ended, and would double counters and siblings if it went on after this one`,
        "Run that one again to end it. If it is given up, remove the file.",
      );
  }
}

async function beginOrGoOn(options: RestoreOptions): Promise<Run> {
  const { chain, client, momentMs, progress, selection } = options;
  const backups = chain.map(({ manifest }) => manifest.id);
  const [newest = ""] = backups;
  if (momentMs !== undefined) backups.unshift(`at ${momentMs}`);
  const seal = new BackupSeal(newest, undefined);
  const fresh = {
    restoreId: randomUUID(),
    backups,
    clusterId: client.clusterId,
    selection: selection.text,
    notesParts: true,
  };
  const holds = await firstKeysFound(options);
  const file = `${progress.files.path}/${progress.name}`;
  const noted = (await readLog(progress.files, progress.name)) ?? [];
  const [first, ...rest] = await readEntries(noted, seal, progress.files, progress.name);
  const head = HeadLine.safeParse(first).data;
  // The head and its owner come first, and only the last line can have been cut off.
  if (head?.backups.includes(newest) === true && noted.length > rest.length + 3)
    throw failed(
      `${file} is damaged, so nobody can tell which counters and siblings are restored already`,
      "Drop the restored buckets, and remove that file: the restore then begins anew.",
    );
  const isSame =
    head?.clusterId === fresh.clusterId &&
    head.selection === fresh.selection &&
    head.backups.join() === backups.join();
  const lines = rest.map((line) => StepLine.parse(line));
  if (head !== undefined && isSame) {
    if (holds === undefined && lines.some(({ written }) => written > 0))
      throw failed(
        `${file} says that a part of this backup is restored, and the cluster holds nothing of it`,
        "If the cluster was set up anew since then, remove that file, and the restore begins anew.",
      );
    const emptied = await firstEmptied(options, new Set(lines.flatMap(({ filled = [] }) => filled)));
    if (emptied !== undefined)
      throw failed(
        `${file} says that a part of ${emptied} is restored, and the cluster holds nothing of it`,
        "Drop the other restored buckets, too, and remove that file: the restore then begins anew.",
      );
    const log = await ProgressLog.begin(progress.files, progress.name, seal, [head, ...lines]);
    return { head, isResumed: true, lines, log };
  }
  if (head !== undefined)
    throw failed(
      `${file} is of another restore, which has not ended`,
      "Run that one again to end it, or give this one a file of its own with --progress. If the other one is given up, remove the file.",
    );
  if (holds !== undefined)
    throw failed(
      `${holds} already, and a restore writes only where nothing is`,
      holds.includes(`"${SUBSCRIPTION_BUCKET}"`) ? SUBSCRIPTIONS_IN_THE_WAY : KEYS_IN_THE_WAY,
    );
  const log = await ProgressLog.begin(progress.files, progress.name, seal, [fresh]);
  return { head: fresh, isResumed: false, lines: [], log };
}

const KEYS_IN_THE_WAY =
  "Restore under another name with --bucket and --as-bucket, or give the keys their old state back with --in-place.";
const SUBSCRIPTIONS_IN_THE_WAY =
  `It holds the subscriptions, and their deletions of the last 14 days. Remove all of them first with \`atoll bucket drop ${SUBSCRIPTION_BUCKET}\`, ` +
  `or bring one back with --in-place --bucket ${SUBSCRIPTION_BUCKET} --prefix '${SUBSCRIPTION_TAG}NAME/'.`;

/** How much of a piece is done. */
interface PieceState {
  readonly partition: number;
  /** Its place among the pieces of the partition. */
  readonly at: number;
  /** The rows before this one are. */
  readonly rowsDone: number;
  /** Some of the rows after them may be written, too. */
  readonly isInDoubt: boolean;
}

/** A few rows of a piece. */
interface Batch {
  readonly bytes: number;
  /** The number of its first row in the piece. */
  readonly first: number;
  readonly rowCount: number;
  readonly wanted: readonly RowToRestore[];
}

class Restore {
  readonly #options: RestoreOptions;
  readonly #head: HeadLine;
  readonly #log: ProgressLog;
  readonly #segments = new SegmentCache(SEGMENT_BYTES_IN_MEMORY);
  readonly #done = new Map<number, Pick<StepLine, "steps" | "rows">>();
  /** Partitions that were under way when the restore was interrupted. */
  #inDoubt: ReadonlySet<number> = new Set();
  readonly #stop = new AbortController();
  readonly #signal: AbortSignal;
  readonly #refusals: RowRefusal[] = [];
  readonly #damaged = new Set<string>();
  readonly #filled = new Set<string>();
  readonly #sum = { written: 0, expired: 0, refused: 0 };
  #rowsOfRun = 0;
  #bytesDone = 0;
  bytesTotal = 0;

  constructor(options: RestoreOptions, head: HeadLine, lines: readonly StepLine[], log: ProgressLog) {
    this.#options = options;
    this.#head = head;
    this.#log = log;
    this.#signal = AbortSignal.any([options.signal, this.#stop.signal]);
    for (const line of lines) this.#did(line);
  }

  get outcome(): RestoreOutcome {
    return { ...this.#sum, refusals: this.#refusals, damaged: [...this.#damaged].sort() };
  }

  /** Another partition has failed. */
  stop(): void {
    this.#stop.abort();
  }

  /** Partitions are begun in their order, and only so many are under way: of the others, nothing can have been written. */
  doubt(partitions: readonly PartitionPlan[]): void {
    const left = partitions.filter(
      ({ partition, steps }) => (this.#done.get(partition)?.steps ?? 0) < steps.length,
    );
    this.#inDoubt = new Set(left.slice(0, PARTITIONS_AT_ONCE).map(({ partition }) => partition));
  }

  async restorePartition({ changes, partition, steps }: PartitionPlan): Promise<void> {
    const { rows: rowsDone = 0, steps: done } = this.#done.get(partition) ?? { steps: 0 };
    let seen: RowIdentities | undefined;
    let pass = -1;
    for (const [at, step] of steps.entries()) {
      this.#signal.throwIfAborted();
      if (step.pass !== pass && changes > 0) seen = new RowIdentities(Math.ceil(changes / step.passes));
      pass = step.pass;
      // What was written before an interruption is read again only for what it says of older rows.
      if (at >= done)
        await this.#restorePiece(step, seen, {
          partition,
          at,
          rowsDone: at === done ? rowsDone : 0,
          isInDoubt: at === done && this.#inDoubt.has(partition),
        });
      else if (step.part.holds === "changes") await this.#learn(step, seen);
      this.#bytesDone += step.piece.to - step.piece.from;
      this.#tell();
    }
  }

  /** Takes note of the rows that a piece names, and writes none. */
  async #learn(step: Step, seen: RowIdentities | undefined): Promise<void> {
    const piece = await this.#read(step);
    if (piece instanceof DamagedSegment) {
      if (this.#damaged.has(piece.path)) return;
      // Nobody could tell which older rows its rows have replaced, and their counts would be added on top.
      throw failed(
        `${piece.message}, and rows of it are restored already, so it cannot be left out`,
        "Copy it again from where the backup is kept. Or drop the restored buckets and remove the progress file: the restore then begins anew.",
      );
    }
    for (const { bytes } of this.#batches(piece, step, seen)) bytesDone(bytes);
  }

  /**
   * Batches are sent one after the other, and each is noted before the next one is sent. So after an interruption, one at most may
   * have been written without a note.
   */
  async #restorePiece(
    step: Step,
    seen: RowIdentities | undefined,
    { at, isInDoubt, partition, rowsDone }: PieceState,
  ): Promise<void> {
    const note = async (line: Omit<StepLine, "partition">): Promise<void> => {
      await this.#log.add({ ...line, partition });
      this.#did({ ...line, partition });
    };
    const piece = await this.#read(step);
    if (piece instanceof DamagedSegment)
      return await note({ ...NOTHING, steps: at + 1, damaged: piece.path });
    let last: Counts | undefined;
    for (const { bytes, first, rowCount, wanted } of this.#batches(piece, step, seen)) {
      if (first < rowsDone || wanted.length === 0) continue;
      if (last !== undefined) await note({ ...last, steps: at, rows: first, damaged: null });
      const isRepeated = isInDoubt && (last === undefined || this.#head.notesParts !== true);
      last = await this.#write(wanted, isRepeated);
      // The requests had a copy.
      bytesDone(2 * (bytes + rowCount * ROW_OBJECTS_BYTES));
      this.#tell();
    }
    await note({ ...(last ?? NOTHING), steps: at + 1, damaged: null });
  }

  /** What is inside of a piece, or why nobody can tell, where that may be left out. */
  async #read({ backup, piece }: Step): Promise<Buffer | DamagedSegment> {
    try {
      return await this.#segments.read(backup, piece);
    } catch (thrown) {
      if (!(thrown instanceof DamagedSegment)) throw thrown;
      if (this.#options.isDamageSkipped) return thrown;
      throw damageFailure(thrown.message, "What was restored stays, and the same command goes on.", true);
    }
  }

  /** The rows of a piece that are to be written, a few at a time. */
  *#batches(opened: Buffer, step: Step, seen: RowIdentities | undefined): Generator<Batch> {
    const { backup, piece } = step;
    const { chain, momentMs, selection } = this.#options;
    const untilMs = backup === chain[0] ? momentMs : undefined;
    for (const { bytes, first, rows } of rowBatches(opened, selection.bucket, untilMs)) {
      const wanted = rows.flatMap((row, at): RowToRestore | [] => {
        const selected = selection.take(row);
        if (selected === undefined || !isLatest(row, step, seen) || row.isDeleted) return [];
        return {
          row: selected,
          name: `${this.#head.restoreId} ${backup.manifest.id} ${piece.segment} ${piece.from} ${first + at}`,
        };
      });
      yield { bytes, first, rowCount: rows.length, wanted };
    }
  }

  async #write(rows: readonly RowToRestore[], isRepeated: boolean): Promise<Counts> {
    const { client, timeoutMs } = this.#options;
    const terms = { isRepeated, timeoutMs, signal: this.#signal };
    const { expired, refused, written } = await client.restore(rows, terms);
    this.#refusals.push(...refused.slice(0, REFUSALS_KEPT_MAX - this.#refusals.length));
    this.#rowsOfRun += written;
    const counts = { written, expired, refused: refused.reduce((sum, refusal) => sum + refusal.rows, 0) };
    const filled =
      refused.length > 0 ? [] : [...bucketsFilledBy(rows)].filter((name) => !this.#filled.has(name));
    return filled.length === 0 ? counts : { ...counts, filled };
  }

  #did({ damaged, expired, filled = [], partition, refused, rows, steps, written }: StepLine): void {
    this.#done.set(partition, { steps, rows });
    for (const name of filled) this.#filled.add(name);
    this.#sum.written += written;
    this.#sum.expired += expired;
    this.#sum.refused += refused;
    if (damaged !== null) this.#damaged.add(damaged);
  }

  #tell(): void {
    this.#options.onProgress(this.#rowsOfRun, this.#bytesDone / Math.max(1, this.bytesTotal));
  }
}

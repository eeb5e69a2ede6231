/** Makes a backup of a running cluster, partition by partition, and goes on with one that was interrupted. */
import { randomUUID } from "node:crypto";
import { addAbortListener, setMaxListeners } from "node:events";
import type { BackupClient } from "../../../client/backup.js";
import { AtollError } from "../../../client/index.js";
import { failed } from "../../failure.js";
import { type EarlierBackup, lacksSince, NotingReader, withNotes } from "../backup-gaps.js";
import { type BackupSource, type BackupTarget, isUnfinished } from "../format/backup-files.js";
import { BackupSeal, CIPHER, keyIdOf } from "../format/backup-seal.js";
import { isLockOf, lockLog } from "../format/log-lock.js";
import {
  addRowCounts,
  type BackupHead,
  FORMAT,
  HeadLine,
  MANIFEST,
  type Manifest,
  PROGRESS,
  SafeLine,
  type Selection,
  sealFor,
} from "../format/manifest.js";
import { ProgressLog, readEntries, readLog } from "../format/progress-log.js";
import { SegmentWriter } from "../format/segment-writer.js";

/** Each holds a segment in memory. */
const PARTITIONS_AT_ONCE = 4;
const SEGMENT_BYTES = 4 * 2 ** 20;

/** The backup that the new one builds on. */
export interface BackupBase {
  readonly manifest: Manifest;
  /** Where it is, seen from the new one. */
  readonly folder: string;
}

export interface CreateOptions {
  readonly client: Pick<BackupClient, "clusterId" | "partitionCount" | "readPartition">;
  readonly target: BackupTarget;
  /** The target, where it can be read: an interrupted backup in it goes on. */
  readonly source: (BackupSource & BackupTarget) | undefined;
  /** The caller has a lock that covers the folder. */
  readonly isLocked?: boolean;
  readonly version: string;
  readonly selection: Selection;
  readonly base: BackupBase | undefined;
  /** The new backup takes note of the writes that it lacks of this one. Default: the base. */
  readonly earlier?: EarlierBackup | undefined;
  readonly key: Buffer | undefined;
  /** Kept in memory until they are written, for each partition that is being read. Default: 4 MiB. */
  readonly segmentBytes?: number;
  /** Default: 4. */
  readonly partitionsAtOnce?: number;
  /** Of each message of a node. */
  readonly timeoutMs: number;
  readonly signal: AbortSignal;
  /** An interrupted backup goes on. What it has is as it was then. */
  readonly onResumed?: (startedAt: string) => void;
  /** Rows of this run, and the share of all partitions that is whole. */
  readonly onProgress: (rows: number, fraction: number) => void;
}

/** @throws CommandFailure, or AtollError when the cluster fails; what is safe by then stays for the next run */
export async function createBackup(options: CreateOptions): Promise<Manifest> {
  const { base, partitionsAtOnce = PARTITIONS_AT_ONCE, target } = options;
  const { segmentBytes = SEGMENT_BYTES } = options;
  const client = new NotingReader(options.client);
  checkBase(options);
  await using _lock = options.isLocked ? undefined : options.source && (await lockFolder(options.source));
  const { head, log: begun, safe, seal } = await beginOrGoOn(options);
  await using log = begun;
  const positions = new Map(base?.manifest.parts.map(({ partition, position }) => [partition, position]));
  const done = new Set(safe.flatMap(({ parts }) => parts.map(({ part }) => part.partition)));
  const left = Array.from({ length: client.partitionCount }, (_, partition) => partition).filter(
    (partition) => !done.has(partition),
  );
  let segments = Math.max(0, ...safe.map(({ segment }) => (segment === null ? 0 : numberOf(segment.name))));
  const nextName = (): string => {
    segments += 1;
    return `segment-${String(segments).padStart(5, "0")}.atoll`;
  };
  const lacksOf = lacksSince(options.earlier ?? base, client);
  const onSafe = async (written: SafeLine): Promise<void> => {
    const line = withNotes(written, (part) => ({ ...lacksOf(part), ...client.notesOf(part) }));
    await log?.add(line);
    safe.push(line);
  };
  let rows = 0;
  const onRows = (more: number): void => {
    rows += more;
    options.onProgress(rows, done.size / client.partitionCount);
  };
  const stop = new AbortController();
  const { signal } = stop;
  // `AbortSignal.any` would leave a trace of each backup on the caller's signal, which lasts for months with `--follow`.
  using _heeded = addAbortListener(options.signal, () => stop.abort(options.signal.reason));
  // Each read listens to it, and Node.js takes more than ten listeners for a leak.
  setMaxListeners(2 * partitionsAtOnce, signal);
  const patience = { timeoutMs: options.timeoutMs, signal };
  const selection = wireSelection(head.selection);
  const queue = left.values();
  const worker = async (): Promise<void> => {
    const writer = new SegmentWriter({ target, seal, segmentBytes, nextName, onSafe, onRows });
    for (const partition of queue) {
      const since = positions.get(partition);
      const asked = since === undefined ? selection : { ...selection, since: Buffer.from(since, "base64") };
      try {
        await client.readPartition(partition, asked, writer, patience);
      } catch (thrown) {
        // The failure of the read is what the operator has to hear. What cannot be kept is read again.
        if (log !== undefined) await writer.keepWholeParts().catch(() => undefined);
        throw thrown;
      }
      writer.end(partition, since !== undefined);
      done.add(partition);
    }
    await writer.flush();
  };
  try {
    await allOrFirstFailure(Array.from({ length: partitionsAtOnce }, worker), () => stop.abort());
  } catch (thrown) {
    // A refusal says that nothing was done, so a log that has nothing to go on from does not stay.
    if (isRefusal(thrown) && segments === 0 && safe.length === 0) await log?.end();
    throw thrown;
  }
  const manifest = manifestOf(head, safe);
  await target.write(MANIFEST, [Buffer.from(seal.closeDocument(manifest))]);
  const kept = new Set(manifest.segments.map(({ name }) => name));
  for (const { segment } of safe)
    if (segment !== null && !kept.has(segment.name)) await target.remove(segment.name);
  await log?.end();
  return manifest;
}

/** Whether the cluster does not take the credentials, or the user lacks a right. */
export function isRefusal(thrown: unknown): boolean {
  return thrown instanceof AtollError && ["PERMISSION_DENIED", "UNAUTHENTICATED"].includes(thrown.code);
}

/** Of a backup whose segments and parts are all safe. */
export function manifestOf(head: BackupHead, safe: readonly SafeLine[]): Manifest {
  const whole = safe.flatMap((line) => line.parts);
  const parts = whole.map(({ part }) => part).sort((a, b) => a.partition - b.partition);
  const used = new Set(parts.flatMap(({ pieces }) => pieces.map((piece) => piece.segment)));
  return {
    ...head,
    finishedAt: new Date().toISOString(),
    buckets: addRowCounts(whole.map(({ buckets }) => buckets)),
    // A replica that failed may have left one without any row that counts.
    segments: safe.flatMap(({ segment }) => (segment !== null && used.has(segment.name) ? segment : [])),
    parts,
  };
}

/** Waits for all, so that nothing is under way when it fails. @param stop ends the others when one has failed */
export async function allOrFirstFailure(work: readonly Promise<void>[], stop: () => void): Promise<void> {
  let first: { readonly reason: unknown } | undefined;
  await Promise.all(
    work.map((each) =>
      each.catch((reason: unknown) => {
        first ??= { reason };
        stop();
      }),
    ),
  );
  if (first !== undefined) throw first.reason;
}

interface Run {
  readonly head: BackupHead;
  readonly seal: BackupSeal;
  /** Undefined for a stream, which cannot go on. */
  readonly log: ProgressLog | undefined;
  readonly safe: SafeLine[];
}

/** Nothing is written into a folder that holds something else, not even a lock. */
async function lockFolder(folder: BackupSource & BackupTarget): Promise<AsyncDisposable> {
  const names = await folder.names();
  if (!names.includes(PROGRESS)) refuseFilled(folder.path, names);
  return await lockLog(folder, PROGRESS);
}

function refuseFilled(path: string, names: readonly string[]): void {
  if (!names.every((name) => isUnfinished(name) || isLockOf(PROGRESS, name)))
    throw failed(
      `${path} is not empty`,
      "A backup needs a folder of its own: name one that is empty, or that does not exist.",
    );
}

async function beginOrGoOn(options: CreateOptions): Promise<Run> {
  const { base, client, key, selection, source, target, version } = options;
  const lines = source && (await readLog(source, PROGRESS));
  if (source !== undefined && lines?.[0] !== undefined) return await goOn(options, source, lines);
  if (source !== undefined) refuseFilled(source.path, await source.names());
  const head: BackupHead = {
    format: FORMAT,
    id: randomUUID(),
    version,
    startedAt: new Date().toISOString(),
    cluster: { id: client.clusterId, partitions: client.partitionCount },
    selection,
    since: base === undefined ? null : { id: base.manifest.id, folder: base.folder },
    encryption: key === undefined ? null : { cipher: CIPHER, keyId: keyIdOf(key) },
  };
  const seal = new BackupSeal(head.id, key);
  const log = source && (await ProgressLog.begin(target, PROGRESS, seal, [head]));
  return { head, seal, log, safe: [] };
}

async function goOn(options: CreateOptions, source: BackupSource, lines: readonly string[]): Promise<Run> {
  const { base, client, key, selection, target } = options;
  const seal = sealFor(lines[0] ?? "", source.path, key);
  const [first, ...rest] = await readEntries(lines, seal, source, PROGRESS);
  const head = HeadLine.safeParse(first).data;
  if (head === undefined)
    throw failed(`${source.path} holds the beginning of a backup that cannot be read`, "Remove the folder.");
  const isSame =
    head.cluster.id === client.clusterId &&
    head.cluster.partitions === client.partitionCount &&
    head.selection.bucket === selection.bucket &&
    head.selection.prefix === selection.prefix &&
    (head.since?.id ?? null) === (base?.manifest.id ?? null);
  if (!isSame)
    throw failed(
      `${source.path} holds the beginning of another backup: of cluster "${head.cluster.id}", or with other options`,
      "Run the same command as then to go on with it, or name another folder.",
    );
  const safe = await withoutLost(
    source,
    rest.map((entry) => SafeLine.parse(entry)),
  );
  if (safe.length > 0) options.onResumed?.(head.startedAt);
  const kept = new Set(safe.map(({ segment }) => segment?.name));
  for (const name of await source.names())
    if (name.startsWith("segment-") && !kept.has(name)) await target.remove(name);
  return { head, seal, log: await ProgressLog.begin(target, PROGRESS, seal, [head, ...safe]), safe };
}

/** Leaves out the segments that are missing or have another length by now, and the parts that have rows in them. Those are read again. */
async function withoutLost(source: BackupSource, lines: readonly SafeLine[]): Promise<SafeLine[]> {
  const lost = new Set<string>();
  for (const { segment } of lines)
    if (segment !== null && (await source.size(segment.name)) !== segment.bytes) lost.add(segment.name);
  return lines.map((line) => ({
    ...line,
    segment: line.segment !== null && lost.has(line.segment.name) ? null : line.segment,
    parts: line.parts.filter(({ part }) => !part.pieces.some(({ segment }) => lost.has(segment))),
  }));
}

function checkBase({ base, client, key, selection }: CreateOptions): void {
  if (base === undefined) return;
  const { cluster, encryption, selection: before } = base.manifest;
  if (cluster.id !== client.clusterId || cluster.partitions !== client.partitionCount)
    throw failed(
      `--since: that backup is of cluster "${cluster.id}", and this is "${client.clusterId}"`,
      "The first backup of a cluster is one without --since.",
    );
  if (before.bucket !== selection.bucket || before.prefix !== selection.prefix)
    throw failed("--since: that backup is of other keys: give it the same --bucket and --prefix");
  if ((encryption === null) !== (key === undefined))
    throw failed("--since: of the two backups, either both are encrypted or none");
}

function wireSelection({ bucket, prefix }: Selection): { bucket?: string; prefix?: Buffer } {
  return {
    ...(bucket === null ? {} : { bucket }),
    ...(prefix === null ? {} : { prefix: Buffer.from(prefix, "base64") }),
  };
}

function numberOf(segment: string): number {
  return Number(/\d+/.exec(segment)?.[0]);
}

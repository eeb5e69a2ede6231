/** The manifest of a backup: what it consists of and what it covers. docs/formats.md describes it. */
import * as z from "zod";
import { CommandFailure, EXIT, failed } from "../../failure.js";
import { type BackupSource, isUnfinished } from "./backup-files.js";
import { BackupSeal, CIPHER, keyIdOf, peekDocument } from "./backup-seal.js";

export const MANIFEST = "manifest.json";
/** There while a backup is unfinished. */
export const PROGRESS = "progress.jsonl";
export const FORMAT = 1;

const ROW_TYPES = ["register", "multi", "counter", "flag", "set", "map"] as const;

const Count = z.int().nonnegative();
const Moment = z.iso.datetime();

const Segment = z.object({
  name: z.string().regex(/^segment-\d{5,}\.atoll$/),
  bytes: Count,
  /** Of the file, as it is stored. */
  sha256: z.string(),
});

/** Rows of one partition in one segment. The offsets count what is inside of the segment, once it is decrypted. */
const Piece = z.object({ segment: z.string(), from: Count, to: Count, rows: Count });

/** An earlier backup that has writes which this one lacks. */
const Lack = z.object({
  /** Where it was, seen from this one. */
  folder: z.string(),
  /** Its last moment. */
  at: Moment,
  /** The writes were missing once, and the clocks no longer tell whether they have come back. */
  isUnsure: z.boolean().optional(),
});

/** What a backup has of one partition. */
const Part = z.object({
  partition: Count,
  /** `full`: all rows. `changes`: those that changed since the backup that this one builds on. */
  holds: z.enum(["full", "changes"]),
  takenAt: Moment,
  /** What it covers, for the next backup that builds on this one. In base64. */
  position: z.string(),
  pieces: z.array(Piece),
  /** The part may lack the latest writes of these regions. */
  unheardRegions: z.array(z.string()).optional(),
  /** Each has the position of the earlier backup, by which a later one finds out whether the writes are back. */
  lacks: z.array(Lack.extend({ position: z.string() })).optional(),
});

const RowCount = z.object({ bucket: z.string(), type: z.enum(ROW_TYPES), rows: Count });

/** Of which keys a backup is: of all, or of those of one bucket, or of those with one beginning (in base64). */
const Selection = z.object({ bucket: z.string().nullable(), prefix: z.string().nullable() });

const BackupHead = z.object({
  format: z.literal(FORMAT),
  id: z.string(),
  /** The version of AtollDB that made it. */
  version: z.string(),
  startedAt: Moment,
  cluster: z.object({ id: z.string(), partitions: Count }),
  selection: Selection,
  /** The backup that it builds on, and where that was, seen from this one. */
  since: z.object({ id: z.string(), folder: z.string() }).nullable(),
  encryption: z.object({ cipher: z.literal(CIPHER), keyId: z.string() }).nullable(),
});

/**
 * A state that can be restored: with every write that was acknowledged before `startedAt`, by the clock of the machine that took
 * it, and with none made after `at`, by the clocks of the nodes.
 */
const BackupMoment = z.object({
  startedAt: Moment,
  at: Moment,
  /** When the first partition was read, by the clocks of the nodes. Earlier releases leave it out when they merge backups. */
  readAt: Moment.optional(),
  /** What its partitions lack, with each earlier backup once. */
  lacks: z.array(Lack).optional(),
  /** It may lack the latest writes of these regions. Earlier releases leave them out when they merge backups. */
  unheardRegions: z.array(z.string()).optional(),
});

const Manifest = BackupHead.extend({
  finishedAt: Moment,
  /** Of increments that were merged into this one: the oldest first. Their rows stand in the pieces with the newest first. */
  moments: z.array(BackupMoment).optional(),
  /** The folders beside this one that it was merged from. They are needed no more. */
  replaces: z.array(z.string()).optional(),
  buckets: z.array(RowCount),
  segments: z.array(Segment),
  parts: z.array(Part),
});

export type Segment = z.infer<typeof Segment>;
export type Piece = z.infer<typeof Piece>;
export type Lack = z.infer<typeof Lack>;
export type Part = z.infer<typeof Part>;
export type RowCount = z.infer<typeof RowCount>;
export type RowType = RowCount["type"];
export type Selection = z.infer<typeof Selection>;
export type BackupHead = z.infer<typeof BackupHead>;
export type BackupMoment = z.infer<typeof BackupMoment>;
export type Manifest = z.infer<typeof Manifest>;

/** The first line of an unfinished backup. */
export const HeadLine = BackupHead;

/** A partition that is whole, and its rows. */
const WholePart = z.object({ part: Part, buckets: z.array(RowCount) });
export type WholePart = z.infer<typeof WholePart>;

/** The other lines: a segment that is safe, and the partitions that are whole with it. */
export const SafeLine = z.object({ segment: Segment.nullable(), parts: z.array(WholePart) });
export type SafeLine = z.infer<typeof SafeLine>;

/** What has to be known of a manifest before anything else in it can be trusted. */
const Peeked = z.object({
  format: z.int(),
  id: z.string(),
  encryption: z.object({ keyId: z.string() }).nullable(),
});

/** A backup that can be read. */
export interface OpenBackup {
  readonly source: BackupSource;
  readonly seal: BackupSeal;
  readonly manifest: Manifest;
}

/**
 * Reads and checks the manifest of a backup.
 * @throws CommandFailure where there is none, it is damaged, or the key is missing, wrong or too much
 */
export async function openBackup(source: BackupSource, key: Buffer | undefined): Promise<OpenBackup> {
  const text = await readManifest(source);
  const seal = sealFor(text, source.path, key);
  const manifest = Manifest.safeParse(seal.openDocument(text));
  if (manifest.success) return { source, seal, manifest: manifest.data };
  throw new DamagedManifest(source.path);
}

/** What the manifest says, for a list. Of an encrypted one, nobody has checked whether it is true. */
export async function peekManifest(source: BackupSource): Promise<Manifest> {
  const text = await readManifest(source);
  const body = peekDocument(text);
  const isSealed = Peeked.safeParse(body).data?.encryption === null;
  if (isSealed) return (await openBackup(source, undefined)).manifest;
  checkFormat(body, source.path);
  const manifest = Manifest.safeParse(body);
  if (manifest.success) return manifest.data;
  throw new DamagedManifest(source.path);
}

async function readManifest(source: BackupSource): Promise<string> {
  const file = await source.read(MANIFEST);
  if (file !== undefined) return file.toString("utf8");
  const isUnfinished = (await source.size(PROGRESS)) !== undefined;
  throw isUnfinished
    ? failed(
        `${source.path} is no whole backup: it has no ${MANIFEST}`,
        "`atoll backup create` still runs, or was interrupted: with the same options it goes on where it stopped.",
      )
    : failed(
        `${source.path} holds no backup: it has no ${MANIFEST}`,
        "Name the folder of one backup: `atoll backup list DIR` shows those in a folder.",
      );
}

function checkFormat(body: unknown, path: string): z.infer<typeof Peeked> {
  const peeked = Peeked.safeParse(body);
  if (!peeked.success) throw new DamagedManifest(path);
  if (peeked.data.format > FORMAT)
    throw failed(
      `the backup in ${path} has format ${peeked.data.format}, and this version reads up to ${FORMAT}`,
      "Use the version of AtollDB that made it, or a later one.",
    );
  return peeked.data;
}

/** The seal of a manifest, or of the head of an unfinished backup. @throws CommandFailure when the key does not fit */
export function sealFor(text: string, path: string, key: Buffer | undefined): BackupSeal {
  const { encryption, id } = checkFormat(peekDocument(text), path);
  if (encryption === null && key !== undefined)
    throw failed(
      `the backup in ${path} is not encrypted, and so nobody can tell who made it`,
      "If that is right, leave out --key-file. For an encrypted backup, begin a whole one in a new folder.",
    );
  if (encryption !== null && key === undefined)
    throw failed(`the backup in ${path} is encrypted with key ${encryption.keyId}: name it with --key-file`);
  if (encryption !== null && key !== undefined && keyIdOf(key) !== encryption.keyId)
    throw failed(
      `the backup in ${path} is encrypted with key ${encryption.keyId}, and --key-file holds key ${keyIdOf(key)}`,
    );
  return new BackupSeal(id, key);
}

export class DamagedManifest extends CommandFailure {
  constructor(path: string) {
    super({
      exitCode: EXIT.failed,
      code: "FAILED",
      message: `the ${MANIFEST} of ${path} is damaged, or somebody has changed it`,
      advice: "Copy it again from where the backup is kept.",
    });
  }
}

/** Whether the files of a folder are those of a backup that was finished, without its manifest. One that is being made or removed has a mark. */
export function hasLostManifest(names: readonly string[]): boolean {
  const isMarked = names.some((name) => name === MANIFEST || name === PROGRESS || isUnfinished(name));
  return !isMarked && names.some((name) => name.startsWith("segment-"));
}

/** What a backup has of a partition. */
export function partOf({ parts }: Manifest, partition: number): Part | undefined {
  const part = parts[partition];
  return part?.partition === partition ? part : parts.find((each) => each.partition === partition);
}

/** Rows by bucket and type, of several lists together, in order. */
export function addRowCounts(lists: Iterable<readonly RowCount[]>): RowCount[] {
  const sums = new Map<string, RowCount>();
  for (const list of lists)
    for (const { bucket, rows, type } of list) {
      const name = `${bucket} ${type}`;
      sums.set(name, { bucket, type, rows: rows + (sums.get(name)?.rows ?? 0) });
    }
  return [...sums.entries()].sort(([a], [b]) => (a < b ? -1 : 1)).map(([, sum]) => sum);
}

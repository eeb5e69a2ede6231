/** A cluster in memory, as backups see one: rows by partition, with all that was written since the beginning. */
import { actorOf, VersionVector } from "../../../../src/causality/index.js";
import {
  type AddressedKey,
  addressOfRow,
  type BackupClient,
  countRows,
  type PartitionRow,
  type PartitionSelection,
  type PartitionSink,
  type RestoreOptions,
  type RowRefusal,
  type RowsRestored,
  type RowToRestore,
} from "../../../../src/client/backup.js";
import { AtollError } from "../../../../src/client/index.js";
import { decodeWatch, encodeWatch } from "../../../../src/codec/index.js";
import { type admin, adminService } from "../../../../src/wire/index.js";

type Client = Pick<
  BackupClient,
  "clusterId" | "partitionCount" | "readPartition" | "holdsKeys" | "restore" | "deleteKeys" | "requireRoom"
>;
/** As it is sent. */
export interface GivenRow extends admin.PartitionRow {
  bucket: string;
  key: Buffer;
}

const NOTHING = Buffer.alloc(0);
const WRITER = actorOf(1, 1);
const CLUSTER_MARK = Buffer.alloc(4);

export class FakeBackupCluster implements Client {
  readonly clusterId: string;
  readonly partitionCount: number;
  /** In each partition, what was written, in order. */
  readonly #writes: GivenRow[][];
  /** Rows of one message. */
  rowsOfMessage = 3;
  /** By its clocks. */
  nowMs = Date.UTC(2026, 0, 1);
  /** Its log does not reach back. */
  hasForgotten = false;
  /** Its clocks have closed the writer, and no longer say how many writes that made. */
  isWriterClosed = false;
  /** Positions still have the counter of the closed writer. */
  hasClosedCounter = false;
  /** Its nodes can tell whether they have all writes of an earlier position. */
  tellsWhatItHolds = true;
  /** Its replicas cannot ask these regions. */
  unheardRegions: readonly string[] = [];
  /** Called before each message of a read, each restore and each delete. */
  before: (what: "read" | "restore" | "delete") => void = () => {};
  /** Rows that it never takes. */
  refuses: (row: GivenRow) => boolean = () => false;
  /** The partitions of these keys take no values, because a disk is nearly full. */
  keysWithoutRoom: readonly string[] = [];
  /** The partitions that were read, in order. */
  readonly reads: number[] = [];
  /** So many replicas send a part of each partition before one sends all. */
  failuresOfEach = 0;
  readonly #names = new Set<string>();

  constructor(clusterId: string, partitionCount = 4) {
    this.clusterId = clusterId;
    this.partitionCount = partitionCount;
    this.#writes = Array.from({ length: partitionCount }, () => []);
  }

  write(...rows: readonly GivenRow[]): void {
    for (const row of rows) this.#writesOf(row).push(row);
  }

  /** The cluster loses all its writes. The result brings them back. */
  lose(): () => void {
    const lost = this.#writes.map((writes) => writes.splice(0));
    return () => this.write(...lost.flat());
  }

  /** All rows that are there, as text, in order. */
  rows(): readonly string[] {
    return this.#writes
      .flatMap((writes) => latest(writes).filter((row) => row.isDeleted !== true))
      .map(textOf)
      .sort();
  }

  async readPartition(partition: number, selection: PartitionSelection, sink: PartitionSink): Promise<void> {
    const writes = this.#writes[partition] ?? [];
    const since = selection.since && writesAt(partition, selection.since);
    const isComplete = since !== undefined && (this.hasForgotten || since > writes.length);
    const changed = since === undefined || isComplete ? undefined : new Set(writes.slice(since).map(nameOf));
    const { bucket, prefix = NOTHING } = selection;
    const rows = latest(writes).filter(
      (row) =>
        (changed === undefined ? row.isDeleted !== true : changed.has(nameOf(row))) &&
        (bucket === undefined || row.bucket === bucket) &&
        row.key.subarray(0, prefix.length).equals(prefix),
    );
    this.reads.push(partition);
    for (let attempt = 0; attempt <= this.failuresOfEach; attempt += 1) {
      await sink.begin({
        position: this.#positionOf(partition),
        isComplete,
        takenAtMs: this.nowMs,
        unheardRegions: this.unheardRegions,
        holdsSince: since === undefined || !this.tellsWhatItHolds ? undefined : since <= writes.length,
      });
      const sent = attempt < this.failuresOfEach ? rows.slice(attempt * 5) : rows;
      for (let at = 0; at < sent.length; at += this.rowsOfMessage) {
        this.before("read");
        const frame = encodeRows(sent.slice(at, at + this.rowsOfMessage));
        await sink.take(frame, countRows(frame).runs);
      }
    }
  }

  async holdsKeys(type: string, bucket: string, prefix: Uint8Array): Promise<boolean> {
    return this.#writes.some((writes) =>
      latest(writes).some(
        (row) =>
          row.isDeleted !== true &&
          row.type === type &&
          row.bucket === bucket &&
          row.key.subarray(0, prefix.length).equals(prefix),
      ),
    );
  }

  async restore(
    rows: readonly RowToRestore[],
    { isRepeated, signal }: RestoreOptions,
  ): Promise<RowsRestored> {
    this.before("restore");
    signal.throwIfAborted();
    for (const { row } of rows) await this.requireRoom(addressOfRow(row));
    const refused: RowRefusal[] = [];
    for (const { name, row } of rows) {
      if (this.#names.has(name) && !isRepeated) throw new Error(`${name} was restored twice`);
      this.#names.add(name);
      if (this.refuses(row))
        refused.push({ ...addressOfRow(row), rows: 1, error: AtollError.invalid("value", "no") });
      else this.write(row);
    }
    return { written: rows.length - refused.length, expired: 0, refused };
  }

  async requireRoom(address: AddressedKey): Promise<void> {
    const partition = this.#writesOf(address);
    if (this.keysWithoutRoom.some((key) => this.#writesOf({ key: Buffer.from(key) }) === partition))
      throw new AtollError({ code: "RESOURCE_EXHAUSTED", reason: "OVERLOADED", message: "the disk is full" });
  }

  async deleteKeys(keys: readonly AddressedKey[]): Promise<void> {
    this.before("delete");
    for (const { bucket, key, type } of keys)
      for (const row of latest(this.#writesOf({ key })))
        if (row.type === type && row.bucket === bucket && row.key.equals(key)) this.write(deleted(row));
  }

  #positionOf(partition: number): Buffer {
    const position = new VersionVector();
    if (!this.isWriterClosed || this.hasClosedCounter)
      position.raise(WRITER, this.#writes[partition]?.length ?? 0);
    if (this.isWriterClosed) position.closeAll([WRITER]);
    const token = encodeWatch(new Map([[partition, { position, seen: new VersionVector() }]]));
    return Buffer.concat([token, CLUSTER_MARK]);
  }

  #writesOf({ key }: Pick<GivenRow, "key">): GivenRow[] {
    const writes = this.#writes[key.reduce((sum, byte) => sum + byte, 0) % this.partitionCount];
    if (writes === undefined) throw new Error("there is no such partition");
    return writes;
  }
}

function writesAt(partition: number, position: Uint8Array): number {
  const token = Buffer.from(position).subarray(0, -CLUSTER_MARK.length);
  return decodeWatch(token).get(partition)?.position.counterOf(WRITER) ?? 0;
}

/** A message of a partition read. */
export function encodeRows(rows: readonly admin.PartitionRow[]): Buffer {
  return adminService.ReadPartition.responseSerialize({ rows: [...rows] });
}

export function register(key: string, value: string, bucket = "people"): GivenRow {
  const values = [{ data: Buffer.from(value), encoding: "VALUE_ENCODING_TEXT" as const }];
  return { type: "DATA_TYPE_REGISTER", bucket, key: Buffer.from(key), values };
}

export function counter(key: string, count: number, bucket = "visits"): GivenRow {
  return { type: "DATA_TYPE_COUNTER", bucket, key: Buffer.from(key), counter: count };
}

export function member(key: string, of: string, bucket = "tags"): GivenRow {
  return {
    type: "DATA_TYPE_SET",
    bucket,
    key: Buffer.from(key),
    element: { type: "DATA_TYPE_SET", member: Buffer.from(of) },
  };
}

export function deleted(row: GivenRow): GivenRow {
  const { bucket, element, key, type } = row;
  return { bucket, key, isDeleted: true, ...(type && { type }), ...(element && { element }) };
}

function latest(writes: readonly GivenRow[]): readonly GivenRow[] {
  return [...new Map(writes.map((row) => [nameOf(row), row])).values()];
}

function nameOf({ bucket, element, key, type }: GivenRow): string {
  return `${type} ${bucket} ${key.toString("hex")} ${bytes(element?.member).toString("hex")}`;
}

function textOf(row: GivenRow): string {
  const values = (row.values ?? []).map(({ data }) => bytes(data).toString());
  return `${nameOf(row)}: ${[...values, String(row.counter ?? 0)].join()}`;
}

function bytes(given: Buffer | Uint8Array | string | undefined): Buffer {
  return given === undefined ? NOTHING : Buffer.from(given);
}

/** As a reader gets it. */
export function decoded(row: GivenRow): PartitionRow {
  const [only] = adminService.ReadPartition.responseDeserialize(encodeRows([row])).rows;
  if (only === undefined) throw new Error("a row was lost");
  return only;
}

/**
 * Records every dot that was ever on a disk of the run, with its content and the request that it belongs to. It reads
 * the log entries in the batches that nodes write.
 */
import {
  type Actor,
  actorMember,
  type Dot,
  formatDot,
  type Hlc,
  type VersionVector,
  ZERO_HLC,
} from "../../causality/index.js";
import {
  isReceipt,
  openUnlessDamaged,
  type RowKey,
  readLogEntry,
  readRow,
  rowKeyType,
} from "../../codec/index.js";
import { DataType } from "../../crdt/index.js";
import type { WorldObserver } from "../../runtime/simulated/index.js";
import { dotOfLogKey, rowStoreKey, type StoreKey, tombstoneKey } from "../../storage/index.js";
import { nameOfDot, partitionOf } from "./disk-record.js";

type Batch = Parameters<WorldObserver["batchWritten"]>[1];

/** The result of a request. The last dot stands for all of its dots. */
export interface MintedDot extends Dot {
  readonly partition: number;
  readonly hlc: Hlc;
  /** What its coordinator certainly held when it minted the dot. Undefined if no batch of the coordinator shows it. */
  readonly before: VersionVector | undefined;
  /** Whether the dot was in its row after its batch. If not, it was a removal, or a newer write has won. */
  readonly isInRow: boolean;
  /** The row of the dot, if it is known. */
  readonly rowKey?: RowKey | undefined;
}

interface LoggedDot {
  readonly partition: number;
  readonly actor: Actor;
  readonly counter: number;
  readonly hlc: Hlc;
  /** The content of the log entry, without the checksum. */
  readonly content: string;
  readonly requestId: string | undefined;
  readonly rowKey: RowKey | undefined;
  /** How many more dots of the same request follow directly. */
  readonly following: number;
}

export class DotLedger {
  readonly #dots = new Map<string, { readonly record: Buffer; readonly dot: LoggedDot }>();
  readonly #clashes: string[] = [];
  /** By request id, and then by the last dot of each time that the request was applied: one of its dots. */
  readonly #byRequest = new Map<string, Map<string, LoggedDot>>();
  /** By name, the dots that were minted for a request. */
  readonly #minted = new Map<string, Pick<MintedDot, "before" | "isInRow">>();
  /** By name, the nodes on whose disk a dot of a request ever was. */
  readonly #holders = new Map<string, Set<number>>();
  /** By node and partition, the highest stamp on the node's disk. */
  readonly #stamps = new Map<string, Hlc>();
  readonly #lateStamps: string[] = [];
  readonly #withoutTombstone: string[] = [];
  #highestStamp = ZERO_HLC;

  /**
   * Adds the log entries of a batch. Returns the partitions in which the node minted dots. If the clock already covered
   * an entry of the node itself, the entry is only written again.
   *
   * @param clockOf the last clock on the node's disk before the batch
   */
  batchWritten(
    node: number,
    batch: Batch,
    clockOf: (partition: number) => VersionVector | undefined,
  ): ReadonlySet<number> {
    const minted = new Set<number>();
    for (const { key, value } of batch) {
      if (key.charCodeAt(0) !== LOG_LETTER || value === undefined) continue;
      const known = this.#dots.get(key);
      const isKnown = known?.record.equals(value) === true;
      const dot = isKnown ? known.dot : readDot(key, value);
      if (dot === undefined) continue;
      this.#addHolder(node, dot);
      const before = clockOf(dot.partition);
      const isHeld = before?.covers(dot.actor, dot.counter) === true;
      const isMinted = known === undefined && actorMember(dot.actor) === node && !isHeld;
      if (isMinted) minted.add(dot.partition);
      if (isMinted && dot.requestId !== undefined)
        this.#minted.set(nameOfDot(dot.partition, dot), {
          before: before?.copy(),
          isInRow: isInRow(dot, batch),
        });
      if (isMinted && removesRegister(dot, batch))
        this.#withoutTombstone.push(`${inWords(dot)} removes a register, and leaves no tombstone`);
      this.#addStamp(node, dot, isMinted);
      if (!isKnown) this.#add(key, value, dot, known?.dot);
    }
    return minted;
  }

  /**
   * Adds the log entries that a process finds at its start. The node may never have learned that some of them had
   * reached the disk. If another node brings them back to a coordinator that lost them, it has not minted them anew.
   */
  found(node: number, entries: Iterable<readonly [key: string, record: Buffer]>): void {
    for (const [key, record] of entries) {
      const dot = this.#dots.get(key)?.dot ?? readDot(key, record);
      if (dot === undefined) continue;
      this.#addHolder(node, dot);
      if (!this.#dots.has(key)) this.#add(key, record, dot, undefined);
    }
  }

  /** The nodes on whose disks the dot of a request has been so far. */
  holdersOf(dot: Pick<LoggedDot, "partition" | "actor" | "counter">): number[] {
    return [...(this.#holders.get(nameOfDot(dot.partition, dot)) ?? [])];
  }

  /** The node on whose disk the dot of a request was, if it was on no other. */
  soleHolderOf(dot: Pick<LoggedDot, "partition" | "actor" | "counter">): number | undefined {
    const [first, second] = this.holdersOf(dot);
    return second === undefined ? first : undefined;
  }

  /** Returns a dot for each time that the request was applied. Empty if it never was, as far as disks show, or if it changed nothing. */
  mintedBy(requestId: string): readonly MintedDot[] {
    const dots = [...(this.#byRequest.get(requestId)?.values() ?? [])];
    return dots
      .filter(({ rowKey }) => rowKey === undefined || !isReceipt(rowKey))
      .map((dot) => {
        const { actor, counter, following, hlc, partition } = dot;
        const { before, isInRow } = this.#minted.get(nameOfDot(dot.partition, dot)) ?? UNSEEN;
        const rowKey = following === 0 ? dot.rowKey : undefined;
        return { actor, counter: counter + following, hlc, partition, before, isInRow, rowKey };
      });
  }

  /** Notes that a node's disk may have lost data. */
  diskLost(node: number): void {
    for (const place of [...this.#stamps.keys()])
      if (place.startsWith(`${node}/`)) this.#stamps.delete(place);
  }

  /** Dots whose stamp is lower than one that was already on their node's disk. */
  get lateStamps(): readonly string[] {
    return this.#lateStamps;
  }

  /** Dots that left nothing of a register. An older write that arrives later would live. */
  get withoutTombstone(): readonly string[] {
    return this.#withoutTombstone;
  }

  /** The highest stamp that was ever on a disk. */
  get highestStamp(): Hlc {
    return this.#highestStamp;
  }

  /** Dots for which two disks had different entries. */
  get clashes(): readonly string[] {
    return this.#clashes;
  }

  /** The requests that were applied more than once, with a dot for each time. */
  *appliedTwice(): Generator<{ readonly requestId: string; readonly dots: readonly LoggedDot[] }> {
    for (const [requestId, byLast] of this.#byRequest)
      if (byLast.size > 1) yield { requestId, dots: [...byLast.values()] };
  }

  #addStamp(node: number, dot: LoggedDot, isMinted: boolean): void {
    const place = `${node}/${dot.partition}`;
    const highest = this.#stamps.get(place) ?? ZERO_HLC;
    if (isMinted && dot.hlc <= highest)
      this.#lateStamps.push(`${inWords(dot)} has stamp ${dot.hlc}, and its node held ${highest} before`);
    if (dot.hlc > highest) this.#stamps.set(place, dot.hlc);
    if (dot.hlc > this.#highestStamp) this.#highestStamp = dot.hlc;
  }

  #add(key: string, record: Buffer, dot: LoggedDot, known: LoggedDot | undefined): void {
    if (known === undefined) this.#dots.set(key, { record: Buffer.from(record), dot });
    else if (known.content !== dot.content)
      this.#clashes.push(`${inWords(dot)} is ${dot.content} here and ${known.content} there`);
    this.#addToRequest(dot);
  }

  #addHolder(node: number, dot: LoggedDot): void {
    if (dot.requestId === undefined) return;
    const name = nameOfDot(dot.partition, dot);
    this.#holders.set(name, (this.#holders.get(name) ?? new Set()).add(node));
  }

  #addToRequest(dot: LoggedDot): void {
    if (dot.requestId === undefined) return;
    const byLast = this.#byRequest.get(dot.requestId) ?? new Map<string, LoggedDot>();
    const last = nameOfDot(dot.partition, { ...dot, counter: dot.counter + dot.following });
    this.#byRequest.set(dot.requestId, byLast.set(last, dot));
  }
}

const LOG_LETTER = "l".charCodeAt(0);
const UNSEEN: Pick<MintedDot, "before" | "isInRow"> = { before: undefined, isInRow: true };

function isInRow({ actor, counter, partition, rowKey }: LoggedDot, batch: Batch): boolean {
  const key = rowKey === undefined ? undefined : rowStoreKey(partition, rowKey);
  const record = batch.find((write) => write.key === key)?.value;
  const row = key === undefined || record === undefined ? undefined : openUnlessDamaged(key, record, readRow);
  return row?.live.some((dot) => dot.actor === actor && dot.counter === counter) === true;
}

/** A delete with a context leaves a newer tombstone in its place, and the same batch may purge that. The mark of the tombstone then goes, too. */
function removesRegister({ partition, rowKey }: LoggedDot, batch: Batch): boolean {
  if (rowKey === undefined || isReceipt(rowKey) || rowKeyType(rowKey) !== DataType.register) return false;
  const removes = (removed: StoreKey): boolean =>
    batch.some(({ key, value }) => key === removed && value === undefined);
  return removes(rowStoreKey(partition, rowKey)) && !removes(tombstoneKey(partition, rowKey));
}

function readDot(key: string, record: Buffer): LoggedDot | undefined {
  const entry = openUnlessDamaged(key, record, readLogEntry);
  if (entry === undefined) return undefined;
  const { actor, counter } = dotOfLogKey(key as StoreKey);
  const content = `${entry.hlc} ${JSON.stringify(entry.rowKey)}`;
  const partition = partitionOf(key);
  const { following, hlc, requestId, rowKey } = entry;
  return { partition, actor, counter, hlc, content, requestId, rowKey, following };
}

function inWords(dot: LoggedDot): string {
  return `dot ${formatDot(dot)} of partition ${dot.partition}`;
}

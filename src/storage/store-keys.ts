/**
 * The keys of the store. A key begins with one letter for its kind. Partitions and members take two bytes; actors and
 * counters take eight:
 *
 *     m name                          what belongs to the node as a whole
 *     p partition                     clock, floor and doubts of a partition
 *     r partition rowKey              a row
 *     a partition rowKey              marks a row whose `ahead` is not empty, with the actors it was announced for
 *     t partition rowKey              marks a row that is a tombstone
 *     x partition expiry rowKey       marks a row that expires; expiry: its last milliseconds since 1970, eight bytes
 *     s partition                     the sketch of the rows, written at a clean stop
 *     j number                        the journal: what a batch added to the logs of all partitions; number: eight bytes
 *     k partition number              a chunk of the log of a partition; number: that of the journal record with its last entry, on
 *                                     this node or on the one that the chunk was copied from
 *     i partition number              what is in that chunk
 *     c number                        a conflict that last-write-wins decided, for people to look at; number: eight bytes
 *     d number                        a request that was done and changed nothing; number: eight bytes
 *     f number                        a request that this node has promised not to apply; number: eight bytes
 *     h home partition actor counter  a copy of a delta, kept for a replica that is away; home: its member number
 *     l partition actor counter       a log entry, and
 *     q partition requestId           the dot that a request id made: in folders of format 1, and between nodes
 *
 * Numbers are big-endian, so that a partition, an actor's dots and a bucket's keys are each one range. In memory a
 * store key is a string of code units below 256, like a row key.
 */
import type { Actor, Dot } from "../causality/index.js";
import { latin1OfHex, prefixLengths, type RowKey, type RowKeyRange, rowKeysBelow } from "../codec/index.js";

export type StoreKey = string & { readonly __storeKey: unique symbol };

/** A range of store keys, `[from, to)`. */
export interface StoreKeyRange {
  readonly from: StoreKey;
  readonly to: StoreKey;
  /** Whether the range is read from its end to its beginning. */
  readonly isReverse?: boolean;
}

export function metaKey(name: string): StoreKey {
  return `m${name}` as StoreKey;
}

export function partitionKey(partition: number): StoreKey {
  return `p${uint16(partition)}` as StoreKey;
}

/** The last store key of a row. It is kept because a row is mostly read and then written, and maps hash a string once. */
let lastRow = { partition: -1, rowKey: "", key: "" as StoreKey };

export function rowStoreKey(partition: number, rowKey: RowKey): StoreKey {
  if (lastRow.rowKey !== rowKey || lastRow.partition !== partition)
    lastRow = { partition, rowKey, key: `${rowPrefix(partition)}${rowKey}` as StoreKey };
  return lastRow.key;
}

/** The prefixes by partition. They are kept because every read and write of a row needs one. */
const rowPrefixes: string[] = [];

function rowPrefix(partition: number): string {
  const known = rowPrefixes[partition];
  if (known !== undefined) return known;
  const prefix = `r${uint16(partition)}`;
  rowPrefixes[partition] = prefix;
  return prefix;
}

export function aheadKey(partition: number, rowKey: RowKey): StoreKey {
  return `a${uint16(partition)}${rowKey}` as StoreKey;
}

export function tombstoneKey(partition: number, rowKey: RowKey): StoreKey {
  return `t${uint16(partition)}${rowKey}` as StoreKey;
}

/** The mark of a row that expires at this time, in milliseconds since 1970. */
export function expirationKey(partition: number, expiresAtMs: number, rowKey: RowKey): StoreKey {
  return `x${uint16(partition)}${uint64(expiresAtMs)}${rowKey}` as StoreKey;
}

/** The time and the row that an expiration key names. */
export function expirationOf(key: StoreKey): { readonly expiresAtMs: number; readonly rowKey: RowKey } {
  return { expiresAtMs: readUint64(key, 3), rowKey: key.slice(11) as string as RowKey };
}

/** The expirations of a partition, the earliest first. With `upToMs`, only those up to that time. */
export function expirationRange(partition: number, upToMs?: number): StoreKeyRange {
  const all = partitionRange("x", partition, undefined);
  if (upToMs === undefined) return all;
  return { ...all, to: `x${uint16(partition)}${uint64(upToMs + 1)}` as StoreKey };
}

export function sketchKey(partition: number): StoreKey {
  return `s${uint16(partition)}` as StoreKey;
}

/** The record of the journal that a batch has. */
export function journalKey(number: number): StoreKey {
  return `j${uint64(number)}` as StoreKey;
}

export function numberOfJournal(key: StoreKey): number {
  return readUint64(key, 1);
}

/** The whole journal. With `after`, only the records after that one. */
export function journalRange(after?: StoreKey): StoreKeyRange {
  return { from: (after === undefined ? "j" : `${after}\x00`) as StoreKey, to: "k" as StoreKey };
}

export function chunkKey(partition: number, number: number): StoreKey {
  return `k${uint16(partition)}${uint64(number)}` as StoreKey;
}

export function chunkHeadKey(partition: number, number: number): StoreKey {
  return `i${uint16(partition)}${uint64(number)}` as StoreKey;
}

/** The partition and the number in the key of a chunk or its head. */
export function addressOfChunk(key: StoreKey): { readonly partition: number; readonly number: number } {
  return { partition: readUint16(key, 1), number: readUint64(key, 3) };
}

/** The heads of all chunks. With `after`, only those after that one. */
export function chunkHeadRange(after?: StoreKey): StoreKeyRange {
  return { from: (after === undefined ? "i" : `${after}\x00`) as StoreKey, to: "j" as StoreKey };
}

/** A log entry as it is between nodes, and in a folder of format 1. */
export function logKey(partition: number, actor: Actor, counter: number): StoreKey {
  return `l${uint16(partition)}${uint64(actor)}${uint64(counter)}` as StoreKey;
}

/** The dot that a request id made, for nodes of earlier versions, and in a folder of format 1. */
export function requestKey(partition: number, requestId: string): StoreKey {
  return `q${uint16(partition)}${latin1OfHex(requestId)}` as StoreKey;
}

/** A record of the conflict log. */
export function conflictKey(number: number): StoreKey {
  return `c${uint64(number)}` as StoreKey;
}

/** Why a node will not apply a request: it was done and changed nothing, or the node has promised that to a peer. */
export type FenceKind = "done" | "promised";

const FENCE_LETTERS = { done: "d", promised: "f" } as const;

export function fenceKey(kind: FenceKind, number: number): StoreKey {
  return `${FENCE_LETTERS[kind]}${uint64(number)}` as StoreKey;
}

export function numberOfFence(key: StoreKey): number {
  return readUint64(key, 1);
}

/** All fences of a kind. With `after`, only those after that one. */
export function fenceRange(kind: FenceKind, after?: StoreKey): StoreKeyRange {
  const letter = FENCE_LETTERS[kind];
  return {
    from: (after === undefined ? letter : `${after}\x00`) as StoreKey,
    to: nextKind(letter) as StoreKey,
  };
}

/** Names a copy of a delta that is kept for a replica that is away. */
export interface CopyAddress {
  readonly home: number;
  readonly partition: number;
  readonly actor: Actor;
  readonly counter: number;
}

export function copyKey({ home, partition, actor, counter }: CopyAddress): StoreKey {
  return `h${uint16(home)}${uint16(partition)}${uint64(actor)}${uint64(counter)}` as StoreKey;
}

/** The address inside a copy's store key. */
export function copyAddressOf(key: StoreKey): CopyAddress {
  return {
    home: readUint16(key, 1),
    partition: readUint16(key, 3),
    actor: readUint64(key, 5) as Actor,
    counter: readUint64(key, 13),
  };
}

/** The copies for all homes. With `afterCopy`, only those after it. */
export function copyRange(afterCopy?: StoreKey): StoreKeyRange {
  return { from: (afterCopy === undefined ? "h" : `${afterCopy}\x00`) as StoreKey, to: "i" as StoreKey };
}

/** The rows of a partition. With `afterRow`, only those after it. */
export function rowRange(partition: number, afterRow?: RowKey): StoreKeyRange {
  return partitionRange("r", partition, afterRow);
}

/** The rows of a partition in a range. */
export function rowsWithin(partition: number, { from, to, isReverse }: RowKeyRange): StoreKeyRange {
  return { from: rowStoreKey(partition, from), to: rowStoreKey(partition, to), isReverse };
}

/** The prefixes of whole parts that a row of a set or map has, the shortest first. Other keys have none. */
export function prefixesOfKey(key: StoreKey): readonly StoreKey[] {
  const lengths = isRow(key) ? prefixLengths(key, ROW_KEY_AT) : undefined;
  return lengths?.map((length) => key.slice(0, length) as StoreKey) ?? NO_KEYS;
}

const NO_KEYS: readonly StoreKey[] = [];

/** The end of the range of all rows with such a prefix. */
export function prefixEnd(prefix: StoreKey): StoreKey {
  return rowKeysBelow(prefix as string as RowKey).to as string as StoreKey;
}

/** The marks of rows whose `ahead` is not empty. */
export function aheadRange(partition: number, afterRow?: RowKey): StoreKeyRange {
  return partitionRange("a", partition, afterRow);
}

/** The log entries of all partitions in a folder of format 1. With `after`, only those after that one. */
export function formerLogRange(after?: StoreKey): StoreKeyRange {
  return { from: (after === undefined ? "l" : `${after}\x00`) as StoreKey, to: "m" as StoreKey };
}

/** The request ids of all partitions in a folder of format 1. */
export function requestRange(after?: StoreKey): StoreKeyRange {
  return { from: (after === undefined ? "q" : `${after}\x00`) as StoreKey, to: "r" as StoreKey };
}

/** The partition in the key of anything that belongs to one. */
export function partitionOfKey(key: StoreKey): number {
  return readUint16(key, 1);
}

const ROW_KIND = "r".charCodeAt(0);

export function isRow(key: StoreKey): boolean {
  return key.charCodeAt(0) === ROW_KIND;
}

export function isRowOf(partition: number, key: StoreKey): boolean {
  return isRow(key) && key.length > 2 && partitionOfKey(key) === partition;
}

/** The dot inside a log entry's store key. */
export function dotOfLogKey(key: StoreKey): Dot {
  return { actor: readUint64(key, 3) as Actor, counter: readUint64(key, 11) };
}

/** The marks of tombstones. */
export function tombstoneRange(partition: number, afterRow?: RowKey): StoreKeyRange {
  return partitionRange("t", partition, afterRow);
}

/**
 * What a copy of a partition consists of, in the order of the keys: its log and its rows. The log comes in chunks or, if one of the nodes
 * has an earlier version or a folder of format 1, entry by entry, which may take request ids, too. Everything else of a partition
 * follows from these.
 */
export function copiedRanges(partition: number): readonly StoreKeyRange[] {
  return (["k", "l", "q", "r"] as const).map((kind) => partitionRange(kind, partition, undefined));
}

/** The marks of the rows of a partition. */
export function markRanges(partition: number): readonly StoreKeyRange[] {
  return (["a", "t", "x"] as const).map((kind) => partitionRange(kind, partition, undefined));
}

/** The rows of a partition with their marks. */
export function markedRowRanges(partition: number): readonly StoreKeyRange[] {
  return (["a", "r", "t", "x"] as const).map((kind) => partitionRange(kind, partition, undefined));
}

/**
 * The log of a partition. The journal may have entries of it for a while. They do no harm, since a dot always stands for the same write.
 *
 * @param isFormer whether the folder has the log as format 1 does
 */
export function logRanges(partition: number, isFormer: boolean): readonly StoreKeyRange[] {
  const kinds = isFormer ? (["l", "q"] as const) : (["i", "k"] as const);
  return kinds.map((kind) => partitionRange(kind, partition, undefined));
}

/**
 * The rows and logs of all partitions but these, which is nearly all that a partition takes on the disk. Neighbours are one range.
 *
 * @param count the number of partitions of the cluster
 */
export function rangesApartFrom(partitions: ReadonlySet<number>, count: number): StoreKeyRange[] {
  const ranges: StoreKeyRange[] = [];
  for (let first = 0; first < count; first++) {
    if (partitions.has(first)) continue;
    let last = first;
    while (last + 1 < count && !partitions.has(last + 1)) last++;
    for (const kind of ["k", "r"] as const)
      ranges.push({
        from: partitionRange(kind, first, undefined).from,
        to: partitionRange(kind, last, undefined).to,
      });
    first = last;
  }
  return ranges;
}

/** The part of `logRanges` that has the entries themselves. */
export function logEntryRange(partition: number, isFormer: boolean): StoreKeyRange {
  return partitionRange(isFormer ? "l" : "k", partition, undefined);
}

/** The kind and the partition come before it. */
const ROW_KEY_AT = 3;

/** The row key inside a row's or a mark's store key. */
export function rowKeyOf(key: StoreKey): RowKey {
  return key.slice(ROW_KEY_AT) as string as RowKey;
}

function partitionRange(
  kind: "r" | "a" | "i" | "k" | "l" | "q" | "t" | "x",
  partition: number,
  afterRow: RowKey | undefined,
): StoreKeyRange {
  const from = `${kind}${uint16(partition)}${afterRow === undefined ? "" : `${afterRow}\x00`}`;
  const to = partition === 0xffff ? nextKind(kind) : `${kind}${uint16(partition + 1)}`;
  return { from: from as StoreKey, to: to as StoreKey };
}

function nextKind(kind: string): string {
  return String.fromCharCode(kind.charCodeAt(0) + 1);
}

function uint16(value: number): string {
  return String.fromCharCode(value >>> 8, value & 0xff);
}

function readUint16(key: string, at: number): number {
  return key.charCodeAt(at) * 256 + key.charCodeAt(at + 1);
}

function readUint64(key: string, at: number): number {
  let value = 0;
  for (let i = at; i < at + 8; i++) value = value * 256 + key.charCodeAt(i);
  return value;
}

function uint64(value: number): string {
  const high = Math.floor(value / 2 ** 32);
  const low = value % 2 ** 32;
  return String.fromCharCode(
    high >>> 24,
    (high >>> 16) & 0xff,
    (high >>> 8) & 0xff,
    high & 0xff,
    low >>> 24,
    (low >>> 16) & 0xff,
    (low >>> 8) & 0xff,
    low & 0xff,
  );
}

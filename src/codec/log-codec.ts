/**
 * The dot log as it is on the disk. What a batch adds to the logs of all partitions is one record of the journal. Later the
 * entries of each partition are written again as a chunk. A head beside it says what is in there.
 */
import type { Actor, Dot } from "../causality/index.js";
import { type ByteReader, ByteWriter } from "./bytes.js";
import { codeOfDigit } from "./hex.js";
import type { LogEntry } from "./record.js";
import { checkedRowKey } from "./row-key.js";

/** An entry of a partition's log, with the dot that it is about. */
export interface LoggedDot extends Dot {
  readonly partition: number;
  readonly entry: LogEntry;
}

/** Counters of one actor that a chunk has, without a gap. */
export interface LogRun {
  readonly actor: Actor;
  readonly first: number;
  readonly last: number;
}

/** What is in a chunk. */
export interface ChunkHead {
  readonly runs: readonly LogRun[];
  /** A fingerprint of each request id in the chunk, unless no retry can come any more. See `fingerprintOf`. */
  readonly ids: readonly number[];
}

const REQUEST_ID = 0x01;
/** The actor is that of the entry before. */
const SAME_ACTOR = 0x02;
const IN_PART = 0x04;
const REQUEST_ID_BYTES = 16;
const STAMP_BYTES = 8;
/** Flags, partition, counter, stamp, following and the length of the row key. */
const ENTRY_BYTES_MIN = 13;
const RUN_BYTES_MIN = 10;
const FINGERPRINT_BYTES = 4;

/** Entries lie one after the other in pages of this size. A page is freed with the last of them. */
const PAGE_BYTES = 16 * 1024;
/** Room for the entry of a usual key. A longer one makes its page grow. */
const PAGE_ROOM_MIN = 256;
let openPage = new ByteWriter(PAGE_BYTES);

/**
 * An entry that waits in memory for its chunk. It is encoded once, and copied from there to the journal and to the chunk. As
 * objects and strings, the entries in memory would be most of what the garbage collector has to keep.
 */
export class PackedDot implements LoggedDot {
  readonly partition: number;
  readonly actor: Actor;
  readonly counter: number;
  /** The number of the journal record that has it. */
  readonly record: number;
  readonly flags: number;
  /** With a sign, because V8 allocates memory for larger numbers. */
  readonly #fingerprint: number;
  readonly #page: ByteWriter;
  readonly #start: number;
  readonly #end: number;

  /** @param entry may be a whole delta. Nothing of it is kept */
  constructor(partition: number, actor: Actor, counter: number, entry: LogEntry, record: number) {
    this.partition = partition;
    this.actor = actor;
    this.counter = counter;
    this.record = record;
    this.flags = flagsOf(entry);
    this.#fingerprint = entry.requestId === undefined ? 0 : fingerprintOf(entry.requestId) | 0;
    if (openPage.length > PAGE_BYTES - PAGE_ROOM_MIN) openPage = new ByteWriter(PAGE_BYTES);
    this.#page = openPage;
    this.#start = openPage.length;
    writeEntry(openPage, entry);
    this.#end = openPage.length;
  }

  /** It is decoded each time. */
  get entry(): LogEntry {
    return readEntry(this.#page.reader(this.#start, this.#end), this.flags);
  }

  /** That of the request id. Undefined if there is none. */
  get fingerprint(): number | undefined {
    return (this.flags & REQUEST_ID) === 0 ? undefined : this.#fingerprint >>> 0;
  }

  copyEntryTo(writer: ByteWriter): void {
    writer.rawPartOf(this.#page, this.#start, this.#end);
  }
}

export function writeLoggedDots(writer: ByteWriter, dots: readonly LoggedDot[]): void {
  writer.varint(dots.length);
  let before: Actor | undefined;
  for (const dot of dots) {
    const { actor } = dot;
    const isPacked = dot instanceof PackedDot;
    writer.uint8((isPacked ? dot.flags : flagsOf(dot.entry)) | (actor === before ? SAME_ACTOR : 0));
    writer.varint(dot.partition);
    if (actor !== before) writer.actor(actor);
    before = actor;
    writer.varint(dot.counter);
    if (isPacked) dot.copyEntryTo(writer);
    else writeEntry(writer, dot.entry);
  }
}

export function readLoggedDots(reader: ByteReader): LoggedDot[] {
  const dots: LoggedDot[] = [];
  let actor = 0 as Actor;
  for (let left = reader.count(ENTRY_BYTES_MIN); left > 0; left--) {
    const flags = reader.uint8();
    const partition = reader.varint();
    if ((flags & SAME_ACTOR) === 0) actor = reader.actor();
    dots.push({ partition, actor, counter: reader.varint(), entry: readEntry(reader, flags) });
  }
  return dots;
}

function flagsOf({ isLostInPart, requestId }: LogEntry): number {
  return (requestId === undefined ? 0 : REQUEST_ID) | (isLostInPart === true ? IN_PART : 0);
}

function writeEntry(writer: ByteWriter, { following, hlc, requestId, rowKey }: LogEntry): void {
  writer.hlc(hlc);
  if (requestId !== undefined) writer.hex(requestId);
  writer.varint(following);
  writer.latin1(rowKey);
}

function readEntry(reader: ByteReader, flags: number): LogEntry {
  const hlc = reader.hlc();
  const requestId = (flags & REQUEST_ID) === 0 ? undefined : reader.hex(REQUEST_ID_BYTES);
  const following = reader.varint();
  const rowKey = checkedRowKey(reader.latin1());
  return { rowKey, requestId, following, hlc, isLostInPart: (flags & IN_PART) !== 0 };
}

export function writeChunkHead(writer: ByteWriter, { ids, runs }: ChunkHead): void {
  writer.varint(runs.length);
  for (const { actor, first, last } of runs) {
    writer.actor(actor);
    writer.varint(first);
    writer.varint(last - first);
  }
  writer.varint(ids.length);
  for (const id of ids) writer.uint32(id);
}

export function readChunkHead(reader: ByteReader): ChunkHead {
  const runs: LogRun[] = [];
  for (let left = reader.count(RUN_BYTES_MIN); left > 0; left--) {
    const actor = reader.actor();
    const first = reader.varint();
    runs.push({ actor, first, last: first + reader.varint() });
  }
  const ids: number[] = [];
  for (let left = reader.count(FINGERPRINT_BYTES); left > 0; left--) ids.push(reader.uint32());
  return exactHead(runs, ids);
}

/** @param dots by actor and counter */
export function headOf(dots: readonly LoggedDot[]): ChunkHead {
  const runs: GrowingRun[] = [];
  const ids: number[] = [];
  for (const dot of dots) {
    extendRuns(runs, dot.actor, dot.counter);
    const id = fingerprintOfDot(dot);
    if (id !== undefined) ids.push(id);
  }
  return exactHead(runs, ids);
}

/** The same as `headOf(readLoggedDots(reader))`, without decoding the entries. Their row keys are checked when the chunk is read. */
export function readHeadOfDots(reader: ByteReader): ChunkHead {
  const runs: GrowingRun[] = [];
  const ids: number[] = [];
  let actor = 0 as Actor;
  for (let left = reader.count(ENTRY_BYTES_MIN); left > 0; left--) {
    const flags = reader.uint8();
    reader.varint(); // The partition.
    if ((flags & SAME_ACTOR) === 0) actor = reader.actor();
    extendRuns(runs, actor, reader.varint());
    reader.skip(STAMP_BYTES);
    if ((flags & REQUEST_ID) !== 0) ids.push(readFingerprint(reader));
    reader.varint(); // The number of following dots.
    reader.skip(reader.varint());
  }
  return exactHead(runs, ids);
}

interface GrowingRun extends Omit<LogRun, "last"> {
  last: number;
}

function extendRuns(runs: GrowingRun[], actor: Actor, counter: number): void {
  const run = runs.at(-1);
  if (run?.actor === actor && run.last === counter - 1) run.last = counter;
  else runs.push({ actor, first: counter, last: counter });
}

/** Copies the runs, which stay in memory as long as their chunk. `push` leaves room for 17 items in an array, and a copy leaves none. */
function exactHead(runs: readonly LogRun[], ids: readonly number[]): ChunkHead {
  return { runs: runs.slice(), ids };
}

/** That of its request id. Undefined if it has none. */
export function fingerprintOfDot(dot: LoggedDot): number | undefined {
  if (dot instanceof PackedDot) return dot.fingerprint;
  const { requestId } = dot.entry;
  return requestId === undefined ? undefined : fingerprintOf(requestId);
}

/** 32 bits that two request ids hardly ever share, whoever draws them. */
export function fingerprintOf(requestId: string): number {
  let hash = 0;
  for (let at = 0; at < requestId.length; at++) hash = mixedIn(hash, requestId.charCodeAt(at));
  return folded(hash);
}

/** Reads a request id, and returns its fingerprint. */
function readFingerprint(reader: ByteReader): number {
  let hash = 0;
  for (let left = REQUEST_ID_BYTES; left > 0; left -= 4) {
    const word = reader.uint32();
    for (let shift = 28; shift >= 0; shift -= 4) hash = mixedIn(hash, codeOfDigit((word >>> shift) & 0xf));
  }
  return folded(hash);
}

function mixedIn(hash: number, code: number): number {
  return Math.imul(hash ^ code, 0x01000193);
}

function folded(hash: number): number {
  return (hash ^ (hash >>> 15)) >>> 0;
}

/**
 * Where the entries of a partition's log are. The latest are in memory, in the tail, and as a copy in the journal. Those before them
 * are on the disk, in chunks.
 */
import type { Actor, Dot } from "../../causality/index.js";
import {
  fingerprintOf,
  fingerprintOfDot,
  type LogEntry,
  type LoggedDot,
  type LogRun,
  openUnlessDamaged,
  readLoggedDots,
  sealRecord,
  writeLoggedDots,
} from "../../codec/index.js";
import { knob } from "../../runtime/index.js";
import { chunkKey, type StoreKey } from "../../storage/index.js";
import type { ListedChunk, LogView, ReadRecord } from "./partition-log.js";

/** A chunk on the disk. */
export interface LogChunk {
  readonly number: number;
  readonly runs: readonly LogRun[];
}

/** A run of one actor, and the chunk that has it. */
interface Located extends Omit<LogRun, "actor"> {
  readonly chunk: LogChunk;
}

/** An entry with the number of its journal record. */
export interface JournaledDot extends LoggedDot {
  readonly record: number;
}

/** One actor's part of the tail. */
interface ActorTail {
  /** By counter. */
  readonly dots: JournaledDot[];
  /** No chunk has a higher counter of the actor. */
  readonly inChunksUpTo: number;
}

/**
 * A chunk goes to another node in one frame. Most have little more than 128 entries, but one has all that a batch wrote, and the key of
 * an entry may take 4 KiB.
 */
const SENT_ENTRIES_MAX = 4_096;

export class LogContents implements LogView {
  readonly #partition: number;
  readonly #readRecord: ReadRecord;
  readonly #tail = new Map<Actor, ActorTail>();
  /** By number, oldest first. */
  #chunks = new Map<number, LogChunk>();
  /** By actor, in order. A dot is in one chunk at most. */
  readonly #located = new Map<Actor, Located[]>();
  /** The chunk that was read last, because entries are mostly read one after the other. */
  #open: { readonly chunk: LogChunk; readonly dots: readonly LoggedDot[] | undefined } | undefined;
  /** The place in its chunk of the entry that was read last. */
  #readAt = -1;
  /** The numbers of the chunks in order, and whether one is too long to be sent. A copy asks for both with each page. */
  #listing: { readonly numbers: readonly number[]; readonly hasLong: boolean } | undefined;
  #tailSize = 0;
  /** The highest number that a chunk has, or had. */
  #lastChunk = 0;
  /** No journal record with an entry of the tail has this number or a higher one. */
  #end = Number.POSITIVE_INFINITY;

  constructor(partition: number, readRecord: ReadRecord) {
    this.#partition = partition;
    this.#readRecord = readRecord;
  }

  /** By number, oldest first. */
  get chunks(): ReadonlyMap<number, LogChunk> {
    return this.#chunks;
  }

  /** The number of entries in the tail. */
  get tailSize(): number {
    return this.#tailSize;
  }

  /** The actors that may have entries, in order. */
  get actors(): Actor[] {
    return [...new Set([...this.#tail.keys(), ...this.#located.keys()])].sort((a, b) => a - b);
  }

  /** The oldest journal record that has an entry of the tail. */
  get oldestRecord(): number {
    let oldest = Number.POSITIVE_INFINITY;
    for (const { dots } of this.#tail.values())
      for (const { record } of dots) if (record < oldest) oldest = record;
    return oldest;
  }

  /** The log as it is now, without the entries of the tail that come with this journal record or a later one. */
  before(record: number, readRecord: ReadRecord): LogView {
    const copy = new LogContents(this.#partition, readRecord);
    copy.#chunks = new Map(this.#chunks);
    for (const [actor, located] of this.#located) copy.#located.set(actor, [...located]);
    for (const { dots } of this.#tail.values())
      for (const dot of dots) if (dot.record < record) copy.add(dot);
    copy.#end = record;
    return copy;
  }

  has(actor: Actor, counter: number): boolean {
    const dots = this.#tail.get(actor)?.dots;
    return (
      (dots !== undefined && dots[placeOf(dots, counter)]?.counter === counter) ||
      this.chunkOf(actor, counter) !== undefined
    );
  }

  /** Adds an entry to the tail, unless there is one of the same dot. Returns whether it did. */
  addNew(dot: JournaledDot): boolean {
    const { dots, inChunksUpTo } = this.#tailOf(dot.actor);
    const last = dots.at(-1);
    // Every write comes here, and nearly always with the next counter.
    if (dot.counter > inChunksUpTo && (last === undefined || dot.counter > last.counter)) {
      dots.push(dot);
      this.#tailSize++;
      return true;
    }
    if (this.has(dot.actor, dot.counter)) return false;
    this.add(dot);
    return true;
  }

  /** Adds an entry to the tail. If there is one of the same dot, the new one takes its place. */
  add(dot: JournaledDot): void {
    const { dots } = this.#tailOf(dot.actor);
    const at = placeOf(dots, dot.counter);
    const replaced = dots[at]?.counter === dot.counter ? 1 : 0;
    dots.splice(at, replaced, dot);
    this.#tailSize += 1 - replaced;
  }

  /** The last dot in the tail that the request made. */
  findInTail(requestId: string): LoggedDot | undefined {
    const id = fingerprintOf(requestId);
    for (const { dots } of this.#tail.values()) {
      const found = dots.findLast((dot) => fingerprintOfDot(dot) === id && dot.entry.requestId === requestId);
      if (found !== undefined) return found;
    }
    return undefined;
  }

  keyOf({ actor, counter }: Dot): StoreKey | undefined {
    const chunk = this.chunkOf(actor, counter);
    return chunk && chunkKey(this.#partition, chunk.number);
  }

  read(actor: Actor, counter: number): LogEntry | undefined {
    const dots = this.#tail.get(actor)?.dots ?? [];
    const inTail = dots[placeOf(dots, counter)];
    if (inTail?.counter === counter) return inTail.entry;
    const chunk = this.chunkOf(actor, counter);
    const inChunk = (chunk && this.dotsOf(chunk)) ?? [];
    const isIt = (dot: LoggedDot | undefined): boolean => dot?.actor === actor && dot.counter === counter;
    this.#readAt = isIt(inChunk[this.#readAt + 1]) ? this.#readAt + 1 : inChunk.findIndex(isIt);
    return inChunk[this.#readAt]?.entry;
  }

  /** The chunk that has the dot. */
  chunkOf(actor: Actor, counter: number): LogChunk | undefined {
    const located = this.#located.get(actor);
    const last = located?.at(-1);
    // Mostly the dot is a new one.
    if (located === undefined || last === undefined || counter > last.last) return undefined;
    const run = located[placeIn(located, counter)];
    return run !== undefined && run.first <= counter ? run.chunk : undefined;
  }

  /** Undefined if the chunk is damaged or gone. */
  dotsOf(chunk: LogChunk): readonly LoggedDot[] | undefined {
    if (this.#open?.chunk !== chunk) this.#open = { chunk, dots: this.#readChunk(chunk) };
    return this.#open.dots;
  }

  *dotsAfter(after: Dot | undefined): Generator<Dot> {
    for (const actor of this.actors) {
      if (after !== undefined && actor < after.actor) continue;
      for (const counter of this.countersAfter(actor, after?.actor === actor ? after.counter : 0))
        yield { actor, counter };
    }
  }

  chunksAfter(after = 0): Iterable<ListedChunk> | undefined {
    const most = knob("copy-chunk-entries", SENT_ENTRIES_MAX);
    this.#listing ??= {
      numbers: [...this.#chunks.keys()],
      hasLong: [...this.#chunks.values()].some(({ runs }) => entriesIn(runs) > most),
    };
    if (this.#tailSize > most || this.#listing.hasLong) return undefined;
    return this.#chunksAfter(this.#listing.numbers, after);
  }

  /** The tail is the last chunk, with a number that no chunk on the disk has. */
  *#chunksAfter(numbers: readonly number[], after: number): Generator<ListedChunk> {
    for (
      let at = firstWhere(numbers.length, (place) => (numbers[place] ?? 0) > after);
      at < numbers.length;
      at++
    )
      yield { key: chunkKey(this.#partition, numbers[at] ?? 0) };
    if (this.#tailSize === 0 || this.#end <= after) return;
    const key = chunkKey(this.#partition, this.#end);
    yield { key, record: sealRecord(key, (writer) => writeLoggedDots(writer, this.tailDots())) };
  }

  /** The counters above this one for which there is an entry of the actor, in order. */
  *countersAfter(actor: Actor, above: number): Generator<number> {
    const located = this.#located.get(actor) ?? [];
    const dots = this.#tail.get(actor)?.dots ?? [];
    let inTail = placeOf(dots, above + 1);
    for (let at = placeIn(located, above + 1); at < located.length; at++) {
      const run = located[at];
      if (run === undefined) return;
      // What a catch-up brought may lie between two chunks.
      for (let dot = dots[inTail]; dot !== undefined && dot.counter < run.first; dot = dots[++inTail])
        yield dot.counter;
      for (let next = Math.max(run.first, above + 1); next <= run.last; next++) yield next;
    }
    for (let dot = dots[inTail]; dot !== undefined; dot = dots[++inTail]) yield dot.counter;
  }

  /** All that is in the tail, by actor and counter. */
  tailDots(): LoggedDot[] {
    const dots: LoggedDot[] = [];
    // Behind a disk that stands still, there may be more than one call takes as arguments.
    for (const actor of [...this.#tail.keys()].sort((a, b) => a - b))
      for (const dot of this.#tailOf(actor).dots) dots.push(dot);
    return dots;
  }

  clearTail(): void {
    this.#tail.clear();
    this.#tailSize = 0;
  }

  /** Removes the oldest entries of each actor from the tail, as far as they are due. Returns their number. */
  trimTail(isDue: (actor: Actor, counter: number) => boolean): number {
    let removed = 0;
    for (const [actor, { dots }] of [...this.#tail]) {
      const kept = dots.findIndex(({ counter }) => !isDue(actor, counter));
      removed += dots.splice(0, kept < 0 ? dots.length : kept).length;
      if (dots.length === 0) this.#tail.delete(actor);
    }
    this.#tailSize -= removed;
    return removed;
  }

  /**
   * The chunks of which all entries are due, oldest first. It looks no further than the last run that is due, because a log may be long.
   *
   * @param isDue holds for the counters of an actor up to some limit
   */
  *dueChunks(isDue: (actor: Actor, counter: number) => boolean): Generator<LogChunk> {
    let dueRuns = 0;
    for (const [actor, located] of this.#located)
      dueRuns += firstWhere(located.length, (at) => !isDue(actor, located[at]?.last ?? 0));
    for (const chunk of this.#chunks.values()) {
      if (dueRuns <= 0) return;
      const due = chunk.runs.filter(({ actor, last }) => isDue(actor, last)).length;
      dueRuns -= due;
      if (due === chunk.runs.length) yield chunk;
    }
  }

  /** Whether the chunk is later than all that is here, and has none of the same dots. */
  canAppend({ number, runs }: LogChunk): boolean {
    if (this.#tailSize > 0 || number <= this.#lastChunk) return false;
    return runs.every(({ actor, first, last }) => {
      const located = this.#located.get(actor) ?? [];
      const next = located[placeIn(located, first)];
      return next === undefined || next.first > last;
    });
  }

  /** Notes that a chunk which is lost had this number. It is removed later, and no other chunk may have the number until then. */
  noteLost(number: number): void {
    this.#lastChunk = Math.max(this.#lastChunk, number);
  }

  addChunk(chunk: LogChunk): void {
    this.#chunks.set(chunk.number, chunk);
    this.#listing = undefined;
    this.#lastChunk = Math.max(this.#lastChunk, chunk.number);
    for (const { actor, first, last } of chunk.runs) {
      const located = this.#located.get(actor) ?? [];
      this.#located.set(actor, located);
      // An object made by spreading the run would get a hidden class of its own from V8.
      located.splice(placeIn(located, first), 0, { first, last, chunk });
    }
  }

  removeChunk(chunk: LogChunk): void {
    this.#chunks.delete(chunk.number);
    this.#listing = undefined;
    for (const { actor, first } of chunk.runs) {
      const located = this.#located.get(actor) ?? [];
      const at = placeIn(located, first);
      if (located[at]?.chunk === chunk) located.splice(at, 1);
      if (located.length === 0) this.#located.delete(actor);
    }
  }

  /** The chunk has other entries from now on, of the same dots. */
  changed(chunk: LogChunk): void {
    if (this.#open?.chunk === chunk) this.#open = undefined;
  }

  clear(): void {
    this.clearTail();
    this.#chunks.clear();
    this.#listing = undefined;
    this.#located.clear();
  }

  #tailOf(actor: Actor): ActorTail {
    const known = this.#tail.get(actor);
    if (known !== undefined) return known;
    const tail = { dots: [], inChunksUpTo: this.#located.get(actor)?.at(-1)?.last ?? 0 };
    this.#tail.set(actor, tail);
    return tail;
  }

  #readChunk({ number }: LogChunk): readonly LoggedDot[] | undefined {
    const key = chunkKey(this.#partition, number);
    const record = this.#readRecord(key);
    return record && openUnlessDamaged(key, record, readLoggedDots);
  }
}

export function entriesIn(runs: readonly LogRun[]): number {
  return runs.reduce((sum, { first, last }) => sum + last - first + 1, 0);
}

/** Where the counter is, or would be. Mostly there are no gaps, and its place follows from the first one. */
function placeOf(dots: readonly Dot[], counter: number): number {
  const guess = counter - (dots[0]?.counter ?? counter);
  if (guess < 0) return 0;
  if (dots[guess]?.counter === counter) return guess;
  if ((dots.at(-1)?.counter ?? 0) < counter) return dots.length;
  return firstWhere(dots.length, (at) => (dots[at]?.counter ?? 0) >= counter);
}

/** The first run that ends at the counter or later. */
function placeIn(runs: readonly Located[], counter: number): number {
  if ((runs.at(-1)?.last ?? 0) < counter) return runs.length;
  return firstWhere(runs.length, (at) => (runs[at]?.last ?? 0) >= counter);
}

/** The first place for which something holds that holds for all places after it, too. */
function firstWhere(length: number, holds: (at: number) => boolean): number {
  let [low, high] = [0, length];
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (holds(middle)) high = middle;
    else low = middle + 1;
  }
  return low;
}

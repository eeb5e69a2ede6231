/**
 * Gives back the disk space of ranges that were cleared. LevelDB only notes removals, and drops the values when a compaction meets them.
 * It compacts where new data presses, and nobody writes to a partition that has moved away. Without this, a node that has given up half of
 * its data would keep all of its files, and every scan that ends beside such a range would pass all of its removed keys.
 *
 * Keys that were removed one by one keep their room in the same way on a disk that takes no values. They lie anywhere, so all keys are
 * compacted then. LevelDB rewrites each table into which a later write falls, so a few scattered writes make a round rewrite nearly the
 * whole store. After a round that has freed little, the next one therefore waits until more was removed.
 *
 * A compaction changes nothing that can be read, so it does no harm if a range is in use again, or if the process ends in the middle.
 */
import { setTimeout as sleep } from "node:timers/promises";
import type { KeyRange } from "../../store.js";
import {
  approximateSize,
  asBuffer,
  BEHIND_ALL_KEYS,
  compactRange,
  type LevelDatabase,
} from "./level-database.js";
import { statsOf } from "./level-stats.js";

const MEBIBYTE = 1024 * 1024;

export interface CompactionLimits {
  /** Partitions leave in groups, and their neighbours are compacted with them for little more work. So ranges wait this long for others. */
  readonly gatherMs: number;
  /** The most bytes of tables in one compaction. LevelDB cannot interrupt one, and waits for it before it closes. */
  readonly partBytes: number;
  /** Each compaction also rewrites the tables of the upper levels. Fewer bytes than these are not worth that. */
  readonly worthBytes: number;
}

const USUAL_LIMITS: CompactionLimits = { gatherMs: 30_000, partBytes: 64 * MEBIBYTE, worthBytes: MEBIBYTE };
/** Live data is rewritten with the cleared ranges that it lies between. At least this part of all has to be cleared. */
const WORTH_PART = 1 / 16;
/** A read that begins during a compaction keeps the old tables beside the new ones. So parts with live data are so many times smaller. */
const LIVE_PARTS = 4;
/** A compaction that may not begin asks again after this time. Backups that follow a cluster leave only short gaps. */
const AGAIN_MS = 500;
/** One step of a compaction writes its new tables before it deletes the old ones. Below level 0, it takes up to about this much. */
const STEP_BYTES = 32 * MEBIBYTE;
/** What the log in memory may add to level 0. */
const WRITE_BUFFER_BYTES = 16 * MEBIBYTE;
/** A disk has ample room if so many bytes are free, and this part of the size of the store besides. */
const AMPLE_BYTES = 1024 * MEBIBYTE;
const AMPLE_PART = 1 / 4;
/** A long range is divided by so many bytes of its keys. Keys that have these in common are compacted together. */
const DIVIDED_KEY_BYTES = 128;

/** What the compactor needs of its store. */
interface CompactorOwner {
  /** Whether a compaction that takes so much room for a while may begin now. */
  mayBegin(roomBytes: number): boolean;
  /** All that was worth it is compacted. LevelDB does not tell whether that has failed. */
  done(freedBytes: number): void;
}

/** Ranges that are compacted as one, with what lies between them. */
interface Group {
  readonly from: Buffer;
  to: Buffer;
  bytes: number;
  clearedBytes: number;
}

export class RangeCompactor {
  readonly #database: LevelDatabase;
  readonly #owner: CompactorOwner;
  readonly #limits: CompactionLimits;
  readonly #stopping = new AbortController();
  /** By their bounds, so that a range that is cleared again and again waits once. */
  readonly #waiting = new Map<string, KeyRange>();
  /** Since the last round over all keys began. */
  #removedBytes = 0;
  /** So many make the next round due. */
  #dueBytes: number;
  #isInRound = false;
  #isRunning = false;
  #isCompacting = false;

  constructor(database: LevelDatabase, owner: CompactorOwner, limits = USUAL_LIMITS) {
    this.#database = database;
    this.#owner = owner;
    this.#limits = limits;
    this.#dueBytes = limits.worthBytes;
  }

  add(range: KeyRange): void {
    this.#waiting.set(`${asBuffer(range.from).toString("hex")} ${asBuffer(range.to).toString("hex")}`, range);
    if (!this.#isRunning) void this.#run();
  }

  /** So many bytes were removed anywhere. What comes during a round counts for the next one. */
  addAll(removedBytes: number): void {
    this.#removedBytes += removedBytes;
    if (!this.#isRunning) void this.#run();
  }

  /** Ends the round after its present part, and forgets what was added. Returns whether work is left undone. */
  endAll(): boolean {
    const isWorkLeft = this.#isInRound || this.#removedBytes > 0;
    this.#isInRound = false;
    this.#removedBytes = 0;
    this.#dueBytes = this.#limits.worthBytes;
    return isWorkLeft;
  }

  /** Whether another round over all keys is to begin. */
  get isAllDue(): boolean {
    return this.#removedBytes >= this.#dueBytes;
  }

  /** Whether LevelDB works on a compaction of ours right now. */
  get isCompacting(): boolean {
    return this.#isCompacting;
  }

  /** A compaction under way ends first. Idempotent. */
  stop(): void {
    this.#stopping.abort();
  }

  /** Never rejects. It fails only if it is stopped or the database is closed, because LevelDB reports a failed compaction at the next write. */
  async #run(): Promise<void> {
    this.#isRunning = true;
    try {
      while (this.#waiting.size > 0 || this.isAllDue) {
        await this.#gatherAndCompact();
        if (this.isAllDue) await this.#compactAll();
      }
    } catch {
      this.#waiting.clear();
    }
    this.#isRunning = false;
  }

  async #gatherAndCompact(): Promise<void> {
    await this.#sleep(this.#limits.gatherMs);
    const ranges = [...this.#waiting.values()].sort((a, b) => Buffer.compare(a.from, b.from));
    this.#waiting.clear();
    const groups = await this.#groupsOf(ranges);
    let freedBytes = 0;
    for (const group of groups) freedBytes += await this.#compact(group);
    if (groups.length > 0) this.#owner.done(freedBytes);
  }

  /** This may take hours. Cleared ranges free more for less work, and need less room, so they never wait for it. */
  async #compactAll(): Promise<void> {
    this.#removedBytes = 0;
    this.#isInRound = true;
    const partBytes = this.#limits.partBytes / LIVE_PARTS;
    let [allBytes, freedBytes] = [0, 0];
    for (let start: Buffer = Buffer.alloc(0); start.compare(BEHIND_ALL_KEYS) < 0;) {
      const end = await this.#endOfPart(start, BEHIND_ALL_KEYS, partBytes);
      const bytes = await this.#sizeOf(start, end);
      while (
        this.#isInRound &&
        (this.#waiting.size > 0 || !this.#owner.mayBegin(this.roomNeeded() + partBytes))
      )
        await (this.#waiting.size > 0 ? this.#gatherAndCompact() : this.#sleep(AGAIN_MS));
      if (!this.#isInRound) break;
      freedBytes += await this.#compactPart(start, end, bytes);
      allBytes += bytes;
      start = end;
    }
    const isLittle = this.#isInRound && freedBytes < allBytes * WORTH_PART;
    this.#dueBytes = isLittle
      ? Math.min(2 * this.#dueBytes, this.#limits.partBytes)
      : this.#limits.worthBytes;
    this.#isInRound = false;
    this.#owner.done(freedBytes);
  }

  /** The groups that are worth a compaction. @param ranges in order */
  async #groupsOf(ranges: readonly KeyRange[]): Promise<Group[]> {
    const groups: Group[] = [];
    for (const range of ranges) {
      const [from, to] = [asBuffer(range.from), asBuffer(range.to)];
      const clearedBytes = await this.#sizeOf(from, to);
      if (clearedBytes === 0) continue;
      const last = groups.at(-1);
      const joinedBytes = last === undefined ? 0 : await this.#sizeOf(last.from, to);
      if (last === undefined || joinedBytes > this.#limits.partBytes)
        groups.push({ from, to, bytes: clearedBytes, clearedBytes });
      else if (to.compare(last.to) > 0) {
        last.to = to;
        last.bytes = joinedBytes;
        last.clearedBytes += clearedBytes;
      }
    }
    return groups.filter(
      ({ bytes, clearedBytes }) => clearedBytes >= Math.max(this.#limits.worthBytes, bytes * WORTH_PART),
    );
  }

  /** Returns by how many bytes the tables have shrunk. */
  async #compact({ from, to }: Group): Promise<number> {
    let freedBytes = 0;
    for (let start = from; start.compare(to) < 0;) {
      const end = await this.#endOfPart(start, to, this.#limits.partBytes);
      const bytes = await this.#sizeOf(start, end);
      while (!this.#owner.mayBegin(this.roomNeeded())) await this.#sleep(AGAIN_MS);
      freedBytes += await this.#compactPart(start, end, bytes);
      start = end;
    }
    return freedBytes;
  }

  /** Returns how many of its `bytes` the part has lost. Afterwards it rests as long as that took, for LevelDB's own compactions. */
  async #compactPart(from: Buffer, to: Buffer, bytes: number): Promise<number> {
    const startedAtMs = performance.now();
    this.#isCompacting = true;
    try {
      await compactRange(this.#database, from, to);
    } finally {
      this.#isCompacting = false;
    }
    const freedBytes = Math.max(0, bytes - (await this.#sizeOf(from, to)));
    await this.#sleep(performance.now() - startedAtMs);
    return freedBytes;
  }

  /** The keys of a cleared range cannot be read any more. So it bisects all possible ones, until a part has between half its size and all of it. */
  async #endOfPart(from: Buffer, to: Buffer, partBytes: number): Promise<Buffer> {
    if ((await this.#sizeOf(from, to)) <= partBytes) return to;
    let [low, high] = [from, to];
    for (let middle = keyBetween(low, high); middle !== undefined; middle = keyBetween(low, high)) {
      const bytes = await this.#sizeOf(from, middle);
      if (bytes > partBytes) high = middle;
      else if (bytes < partBytes / 2) low = middle;
      else return middle;
    }
    return high;
  }

  /** The first step merges all of level 0 into level 1. A compaction that runs out of room would end the store. */
  roomNeeded(): number {
    return Math.max(STEP_BYTES, statsOf(this.#database).upperBytes + WRITE_BUFFER_BYTES);
  }

  /**
   * With so much room, a round need not be finished. A disk takes values again with far less. Clients would use that up in seconds, and
   * would be refused again until the next round has come as far.
   */
  ampleRoom(): number {
    return AMPLE_BYTES + statsOf(this.#database).tableBytes * AMPLE_PART;
  }

  async #sizeOf(from: Buffer, to: Buffer): Promise<number> {
    const bytes = await approximateSize(this.#database, from, to);
    this.#stopping.signal.throwIfAborted();
    return bytes;
  }

  #sleep(delayMs: number): Promise<void> {
    return sleep(delayMs, undefined, { ref: false, signal: this.#stopping.signal });
  }
}

/** The key in the middle of two others, by their first bytes. Undefined if there is none between them. */
function keyBetween(low: Buffer, high: Buffer): Buffer | undefined {
  const numberOf = (key: Buffer): bigint =>
    BigInt(`0x${Buffer.concat([key], DIVIDED_KEY_BYTES).toString("hex")}`);
  const digits = ((numberOf(low) + numberOf(high)) / 2n).toString(16);
  const middle = Buffer.from(digits.padStart(2 * DIVIDED_KEY_BYTES, "0"), "hex");
  return middle.compare(low) > 0 && middle.compare(high) < 0 ? middle : undefined;
}

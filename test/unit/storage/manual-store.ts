/** A store and timers whose every callback a test fires by hand, so that it decides what happens in between. */
import {
  type Change,
  type Changes,
  type Entry,
  type KeyRange,
  listChanges,
  type Store,
  StoreError,
  type StoreSnapshot,
  type Timer,
  type Timers,
} from "../../../src/runtime/index.js";

interface WriteInFlight {
  readonly changes: readonly Change[];
  readonly sync: boolean;
  readonly done: (error: StoreError | undefined) => void;
}

interface ScanInFlight {
  readonly range: KeyRange;
  readonly limit: number;
  readonly entries: Entry[] | undefined;
  readonly done: (error: StoreError | undefined, entries: Entry[]) => void;
}

function nameOf(key: Change["key"]): string {
  return typeof key === "string" ? key : Buffer.from(key).toString("latin1");
}

export class ManualStore implements Store {
  readonly #contents = new Map<string, Buffer>();
  readonly #scans: ScanInFlight[] = [];
  readonly #clears: (() => void)[] = [];
  #write: WriteInFlight | undefined;
  /** Whether a scan sees the store as of its call, or as of its answer. */
  scansEarly = true;
  /** Of each write so far, whether it was flushed. */
  readonly syncs: boolean[] = [];
  /** The disk is fast until a test raises `loadsMax`. No load ever ends. */
  readonly readers = { loadsMax: 0, keysPerLoad: 1, load: (): void => undefined };
  readCount = 0;
  closeCount = 0;
  wholeCompactions = 0;

  compactAll(): void {
    this.wholeCompactions++;
  }

  /** Whether a compaction of everything has not ended yet. */
  isCompactingAll = false;

  endCompactingAll(): boolean {
    const wasCompacting = this.isCompactingAll;
    this.isCompactingAll = false;
    return wasCompacting;
  }

  get isWriting(): boolean {
    return this.#write !== undefined;
  }

  get isScanning(): boolean {
    return this.#scans.length > 0;
  }

  /** Keys of the write in flight. */
  get writing(): string[] {
    return (this.#write?.changes ?? []).map(({ key }) => nameOf(key));
  }

  get(key: Change["key"]): Buffer | undefined {
    this.readCount++;
    return this.#contents.get(nameOf(key));
  }

  /** Puts something there as if by an earlier run. */
  plant(key: string, value: string): void {
    this.#contents.set(key, Buffer.from(value));
  }

  /** Removes something as a faulty disk would. */
  lose(key: string): void {
    this.#contents.delete(key);
  }

  scan(range: KeyRange, limit: number, done: ScanInFlight["done"]): void {
    const entries = this.scansEarly ? this.#entries(range, limit) : undefined;
    this.#scans.push({ range, limit, entries, done });
  }

  answerScan(error?: StoreError): void {
    const scan = this.#scans.shift();
    scan?.done(error, error === undefined ? (scan.entries ?? this.#entries(scan.range, scan.limit)) : []);
  }

  write(changes: Changes, sync: boolean, done: (error: StoreError | undefined) => void): void {
    if (this.#write !== undefined) throw new Error("a second write began while one is in flight");
    this.#write = { changes: listChanges(changes), sync, done };
    this.syncs.push(sync);
  }

  /** The write in flight becomes visible, which a store may do long before it calls back. */
  show(): void {
    for (const { key, value } of this.#write?.changes ?? []) {
      const name = nameOf(key);
      if (value === undefined) this.#contents.delete(name);
      else this.#contents.set(name, Buffer.from(value));
    }
  }

  complete(): void {
    this.show();
    const write = this.#write;
    this.#write = undefined;
    write?.done(undefined);
  }

  fail(): void {
    const write = this.#write;
    this.#write = undefined;
    write?.done(new StoreError("DISK_FULL", "the test failed this write"));
  }

  clear(range: KeyRange, done: (error: StoreError | undefined) => void): void {
    this.#clears.push(() => {
      for (const [key] of this.#entries(range, Number.POSITIVE_INFINITY))
        this.#contents.delete(key.toString("latin1"));
      done(undefined);
    });
  }

  get isClearing(): boolean {
    return this.#clears.length > 0;
  }

  /** Ends the clear that began first. */
  endClear(): void {
    this.#clears.shift()?.();
  }

  /** Of what is visible by now. */
  snapshot(): StoreSnapshot {
    const contents = new Map(this.#contents);
    return {
      read: (keys, _bytesMax, done) =>
        done(
          undefined,
          keys.map((key) => contents.get(nameOf(key))),
        ),
      scan: () => {
        throw new Error("storage reads only single keys of this snapshot");
      },
      verify: (done) => done(undefined),
      close: () => undefined,
    };
  }

  close(done: () => void): void {
    this.closeCount++;
    done();
  }

  #entries(range: KeyRange, limit: number): Entry[] {
    const [from, to] = [range.from, range.to].map((key) => nameOf(key));
    return [...this.#contents]
      .filter(([key]) => key >= (from ?? "") && key < (to ?? ""))
      .sort(([a], [b]) => (a < b ? -1 : 1))
      .slice(0, limit)
      .map(([key, value]): Entry => [Buffer.from(key, "latin1"), value]);
  }
}

export class ManualTimers implements Timers {
  #atEnd: (() => void)[] = [];
  readonly #periodic = new Set<() => void>();

  get armed(): number {
    return this.#periodic.size;
  }

  /** Ends the present turn. */
  turn(): void {
    const tasks = this.#atEnd;
    this.#atEnd = [];
    for (const task of tasks) task();
  }

  /** Lets every period pass once. */
  tick(): void {
    for (const task of [...this.#periodic]) task();
  }

  after(): Timer {
    throw new Error("storage starts no single timers");
  }

  every(_periodMs: number, task: () => void): Timer {
    this.#periodic.add(task);
    return { cancel: () => this.#periodic.delete(task) };
  }

  endOfTurn(task: () => void): void {
    this.#atEnd.push(task);
  }
}

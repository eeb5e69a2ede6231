/** The durable content of a store at one moment, by store keys. */
import type { Entry, KeyRange, PageLimits, StoreError, StoreSnapshot } from "../runtime/index.js";
import { rowRange, type StoreKey, type StoreKeyRange } from "./store-keys.js";

/** The part of the group commit that its snapshots use. */
interface SnapshotOwner {
  /** Called when a read finds that the disk is broken. */
  failed(error: StoreError): void;
  /** Runs a task that reads, and so may find that the disk is broken. */
  guarded(task: () => void): void;
  /** Runs such a task after other events of the process. */
  later(task: () => void): void;
}

export class DurableSnapshot {
  readonly #snapshot: StoreSnapshot;
  readonly #owner: SnapshotOwner;
  #isClosed = false;

  constructor(snapshot: StoreSnapshot, owner: SnapshotOwner) {
    this.#snapshot = snapshot;
    this.#owner = owner;
  }

  /**
   * Calls back with the records of the keys, or of the first ones if these reach `bytesMax`; see `StoreSnapshot`. Others have their turn
   * first, also if there is no key. There is no call if the disk fails first, or if the snapshot is closed.
   */
  read(
    keys: readonly StoreKey[],
    bytesMax: number,
    done: (records: readonly (Buffer | undefined)[]) => void,
  ): void {
    if (keys.length === 0) return this.#owner.later(() => this.#answer(undefined, () => done([])));
    const bytes = keys.map((key) => Buffer.from(key, "latin1"));
    this.#snapshot.read(bytes, bytesMax, (error, records) => this.#answer(error, () => done(records)));
  }

  /**
   * Calls back with a page of a range, and with whether the range has no more; see `StoreSnapshot`. There is no call if
   * the disk fails first, or if the snapshot is closed.
   */
  scanBytes(
    range: KeyRange,
    most: PageLimits,
    done: (entries: readonly Entry[], isLast: boolean) => void,
  ): void {
    this.#snapshot.scan(range, most, (error, { entries, isLast }) =>
      this.#answer(error, () => done(entries, isLast)),
    );
  }

  /** Calls back if all that was read is right; see `StoreSnapshot`. Nothing can be read afterwards. */
  verify(done: () => void): void {
    this.#snapshot.verify((error) => this.#answer(error, done));
  }

  /** Further calls do nothing. */
  close(): void {
    this.#isClosed = true;
    this.#snapshot.close();
  }

  #answer(error: StoreError | undefined, done: () => void): void {
    if (error !== undefined) this.#owner.failed(error);
    else if (!this.#isClosed) this.#owner.guarded(done);
  }
}

/** The range as the disk has it. */
export function bytesOf({ from, to }: StoreKeyRange): { readonly from: Buffer; readonly to: Buffer } {
  return { from: Buffer.from(from, "latin1"), to: Buffer.from(to, "latin1") };
}

/** The rows of a partition that lie after any key of the disk. With `upTo`, the key of a row, only those up to that one. */
export function storedRowsAfter(
  partition: number,
  after?: Buffer,
  upTo?: Buffer,
): ReturnType<typeof bytesOf> {
  const { from, to } = bytesOf(rowRange(partition));
  return {
    from: after === undefined || after.compare(from) < 0 ? from : Buffer.concat([after, NEXT]),
    to: upTo === undefined ? to : Buffer.concat([upTo, NEXT]),
  };
}

/** A key with it appended is the next one. */
const NEXT = Buffer.alloc(1);

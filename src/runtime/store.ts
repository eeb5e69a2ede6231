/**
 * An ordered map of bytes to bytes on one disk: what the core asks of LevelDB, and all that it asks.
 *
 * Reads of single keys are synchronous, because a promise costs several times the read. On a slow disk, `readers` load
 * the keys beforehand. Writes are atomic batches.
 * A batch is visible to reads at some point between the call of `write` and its callback; the layer above
 * (`storage/`) hides it until then.
 */
export interface Store {
  /** The value of `key` as last written, or undefined. Throws `StoreError` when the disk fails. */
  get(key: Key): Buffer | undefined;
  /** A store whose reads never wait for a disk has none. */
  readonly readers?: StoreReaders | undefined;
  /** At most `limit` entries of `range`, in order, to `done`. Never calls back before it returns. */
  scan(range: KeyRange, limit: number, done: (error: StoreError | undefined, entries: Entry[]) => void): void;
  /**
   * Applies all of `changes` or none. With `sync`, they and all that was written before are flushed before the callback. Never calls back before
   * it returns. After an error the outcome of the batch is unknown and the store must be closed and opened anew
   * (LevelDB refuses further writes once one failed). One write at a time: callers wait for the callback.
   */
  write(changes: Changes, sync: boolean, done: (error: StoreError | undefined) => void): void;
  /**
   * Removes every key of `range`, part by part, beside other writes and without a flush. A crash may leave a part of them, and
   * a power cut may bring some back until a later write with `sync`. Nobody may write to the range meanwhile. Never calls back
   * before it returns. The disk may not get the room back without `compact`.
   */
  clear(range: KeyRange, done: (error: StoreError | undefined) => void): void;
  /**
   * Gives back the room that removed keys of `range` still take, in the background and unless the store is closed first. Nothing that
   * can be read changes. A store that frees the room of a key when it is removed does not have this method.
   */
  compact?(range: KeyRange): void;
  /** Like `compact`, for so many bytes that were removed anywhere. It may rewrite the whole store, so the store may wait for more. */
  compactAll?(removedBytes: number): void;
  /** The disk takes values again. The store gives up what `compactAll` has asked for if the room is ample, and returns whether work is left undone. */
  endCompactingAll?(): boolean;
  /**
   * These ranges as they are now, whatever is written later. A batch in flight is in it whole or not at all. Throws `StoreError`.
   */
  snapshot(ranges: readonly KeyRange[]): StoreSnapshot;
  /** From now on, `end` is called whenever snapshots keep room that the store is about to need. Their owner has to close them then. */
  whenSnapshotsMustEnd?(end: () => void): void;
  /** Closes it, and its snapshots; calls back when nothing more will touch the disk. Idempotent. */
  close(done: () => void): void;
}

/** Reads keys in the background, so that a later `get` of them does not wait for the disk. */
export interface StoreReaders {
  /** How many loads should be under way at most. It is 0 while `get` is fast. */
  readonly loadsMax: number;
  /** Up to so many keys are not worth more than one load. */
  readonly keysPerLoad: number;
  /** Has no result, and no failure: the `get` meets that. Never calls back before it returns. */
  load(keys: readonly string[], done: () => void): void;
}

/**
 * Ranges of a store as they were at one moment. The disk keeps the files of that moment until the snapshot is closed. Each read stays within
 * one of the ranges, and never calls back before it returns. A read may pass over a file that it cannot read, so nothing that was read
 * counts before `verify` has succeeded.
 */
export interface StoreSnapshot {
  /** Reads the values of the keys, and stops after the one with which they reach `bytesMax`. Keys in ascending order cost least. */
  read(
    keys: readonly Uint8Array[],
    bytesMax: number,
    done: (error: StoreError | undefined, values: readonly (Buffer | undefined)[]) => void,
  ): void;
  /** Reads a page of `range`, forwards. It ends with the entry that reaches one of the limits, or with the range. */
  scan(
    range: Pick<KeyRange, "from" | "to">,
    most: PageLimits,
    done: (error: StoreError | undefined, page: Page) => void,
  ): void;
  /** Fails if a read has passed over something. Otherwise it closes the snapshot. */
  verify(done: (error: StoreError | undefined) => void): void;
  /** Later reads fail. Idempotent. */
  close(): void;
}

export interface Page {
  readonly entries: readonly Entry[];
  /** The range has no more. A page that is full may be the last one without saying so. */
  readonly isLast: boolean;
}

/** Where a page ends. Bytes are those of keys and values. */
export interface PageLimits {
  readonly entries: number;
  readonly bytes: number;
}

/** `[from, to)`; backwards when `reverse`. */
export interface KeyRange {
  readonly from: Uint8Array;
  readonly to: Uint8Array;
  readonly reverse?: boolean;
  /** Nobody looks at the values, which may then come empty. Default: false. */
  readonly keysOnly?: boolean;
}

export type Entry = readonly [key: Buffer, value: Buffer];

/** Bytes, or a string with one code unit below 256 for each. A caller that has such a string need not make a buffer of it. */
export type Key = Uint8Array | string;

/** A put, or with `value` undefined a removal. */
export interface Change {
  readonly key: Key;
  readonly value: Uint8Array | undefined;
}

/** The changes of a batch, such as an array of them. A store has taken them all when its `write` returns. */
export interface Changes {
  forEach(take: (change: Change) => void): void;
}

export function listChanges(changes: Changes): Change[] {
  const list: Change[] = [];
  changes.forEach((change) => void list.push(change));
  return list;
}

export type StoreErrorCode =
  /** Another process has the folder open. */
  | "LOCKED"
  /** No space is left on the device. */
  | "DISK_FULL"
  /** The store's own files are damaged. */
  | "CORRUPT"
  /** Closed, or closing. */
  | "CLOSED"
  /** Any other failure of the disk. */
  | "IO";

/** A failure of the disk under a store. */
export class StoreError extends Error {
  override readonly name = "StoreError";
  readonly code: StoreErrorCode;
  constructor(code: StoreErrorCode, message: string, cause?: unknown) {
    super(message, cause === undefined ? undefined : { cause });
    this.code = code;
  }
}

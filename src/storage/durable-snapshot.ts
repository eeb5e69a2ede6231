/** The durable content of a store at one moment, by store keys. */
import type { Entry, KeyRange, PageLimits, StoreError, StoreSnapshot } from "../runtime/index.js";
import type { StoreKey, StoreKeyRange } from "./store-keys.js";

/** The part of the group commit that its snapshots use. */
interface SnapshotOwner {
  /** Called when a scan finds that the disk is broken. */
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

  /** Runs a task that reads. If it finds that the disk is broken, the node ends. */
  guarded(task: () => void): void {
    this.#owner.guarded(task);
  }

  /** Like `guarded`, once others have had their turn. Never runs if the snapshot is closed by then. */
  later(task: () => void): void {
    this.#owner.later(() => {
      if (!this.#isClosed) task();
    });
  }

  /** Throws `StoreError`, so call it inside `guarded` or a callback of `scanBytes`. */
  read(key: StoreKey): Buffer | undefined {
    return this.#snapshot.get(Buffer.from(key, "latin1"));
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
    this.#snapshot.scan(range, most, (error, { entries, isLast }) => {
      if (error !== undefined) return this.#owner.failed(error);
      this.#owner.guarded(() => done(entries, isLast));
    });
  }

  /** Further calls do nothing. */
  close(): void {
    this.#isClosed = true;
    this.#snapshot.close();
  }
}

/** The range as the disk has it. */
export function bytesOf({ from, to }: StoreKeyRange): { readonly from: Buffer; readonly to: Buffer } {
  return { from: Buffer.from(from, "latin1"), to: Buffer.from(to, "latin1") };
}

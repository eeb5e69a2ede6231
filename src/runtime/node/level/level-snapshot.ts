/** A snapshot of a LevelDB database. It has an iterator for each of its ranges, and no snapshot of LevelDB's own: see `level-moment.ts`. */
import { NO_PAGE, rangeWith } from "../../snapshot-reads.js";
import { type KeyRange, type Page, type PageLimits, StoreError, type StoreSnapshot } from "../../store.js";
import type { LevelDatabase } from "./level-database.js";
import { atThisMoment } from "./level-moment.js";
import { LevelRange } from "./level-range.js";

/** What the store knows of its database. */
interface SnapshotOwner {
  /** Why nothing is read any more. */
  readonly refusal: StoreError | undefined;
  /** A read failed with this. */
  failed(error: unknown): StoreError;
  /** The snapshot keeps no table any more. */
  closed(): void;
}

export class LevelSnapshot implements StoreSnapshot {
  readonly #ranges: readonly LevelRange[];
  readonly #owner: SnapshotOwner;
  #isOpen = true;
  /** The end of the latest read. An iterator serves one at a time. */
  #idle: Promise<unknown> = Promise.resolve();

  /** Throws what the database throws. */
  constructor(database: LevelDatabase, ranges: readonly KeyRange[], owner: SnapshotOwner) {
    this.#ranges = atThisMoment(database, (moment) =>
      ranges.map((range) => new LevelRange(database, range, moment)),
    );
    this.#owner = owner;
  }

  read(...[keys, bytesMax, done]: Parameters<StoreSnapshot["read"]>): void {
    const range = rangeWith(this.#ranges, keys);
    this.#inTurn(() => range.read(keys, bytesMax), [], done);
  }

  scan(part: KeyRange, most: PageLimits, done: (error: StoreError | undefined, page: Page) => void): void {
    const range = rangeWith(this.#ranges, [part.from, part.to]);
    this.#inTurn(() => range.scan(part, most), NO_PAGE, done);
  }

  verify(done: (error: StoreError | undefined) => void): void {
    const verify = async (): Promise<void> => {
      await Promise.all(this.#ranges.map((range) => range.verify()));
      this.close();
    };
    this.#inTurn(verify, undefined, (error) => done(error));
  }

  close(): void {
    if (!this.#isOpen) return;
    this.#isOpen = false;
    void Promise.allSettled(this.#ranges.map((range) => range.close())).then(() => this.#owner.closed());
  }

  #inTurn<Result>(
    read: () => Promise<Result>,
    nothing: Result,
    done: (error: StoreError | undefined, result: Result) => void,
  ): void {
    const reading = this.#idle.then(() => {
      if (this.#refusal !== undefined) throw this.#refusal;
      return read();
    });
    this.#idle = reading.then(
      () => undefined,
      () => undefined,
    );
    reading.then(
      (result) => done(undefined, result),
      // A read of several trips fails if its iterator is closed between them, which is no fault of the disk.
      (error: unknown) => done(this.#owner.failed(this.#refusal ?? error), nothing),
    );
  }

  get #refusal(): StoreError | undefined {
    return (
      this.#owner.refusal ?? (this.#isOpen ? undefined : new StoreError("CLOSED", "the snapshot is closed"))
    );
  }
}

/** A copy of what a simulated store held at one moment. */
import { NO_PAGE, rangeWith } from "../snapshot-reads.js";
import {
  type Entry,
  type KeyRange,
  type Page,
  type PageLimits,
  StoreError,
  type StoreSnapshot,
} from "../store.js";
import type { DiskModel } from "./disk-model.js";
import { fromKey, OrderedBytes, toKey } from "./ordered-bytes.js";
import type { SimulatedTimers } from "./simulated-timers.js";

export class SimulatedSnapshot implements StoreSnapshot {
  readonly #bytes: OrderedBytes;
  readonly #ranges: readonly KeyRange[];
  readonly #model: DiskModel;
  readonly #process: SimulatedTimers;
  /** Of its store: why nothing is read any more. */
  readonly #storeRefusal: () => StoreError | undefined;
  #isOpen = true;

  constructor(
    bytes: OrderedBytes,
    ranges: readonly KeyRange[],
    model: DiskModel,
    process: SimulatedTimers,
    storeRefusal: () => StoreError | undefined,
  ) {
    this.#bytes = new OrderedBytes(bytes);
    this.#ranges = ranges;
    this.#model = model;
    this.#process = process;
    this.#storeRefusal = storeRefusal;
  }

  read(...[keys, bytesMax, done]: Parameters<StoreSnapshot["read"]>): void {
    rangeWith(this.#ranges, keys);
    const values: (Buffer | undefined)[] = [];
    let bytes = 0;
    for (const key of keys) {
      const held = this.#bytes.get(toKey(key));
      values.push(held && Buffer.from(held));
      bytes += held?.length ?? 0;
      if (bytes >= bytesMax) break;
    }
    this.#answer(values, [], done);
  }

  scan(
    { from, to }: KeyRange,
    most: PageLimits,
    done: (error: StoreError | undefined, page: Page) => void,
  ): void {
    rangeWith(this.#ranges, [from, to]);
    const entries: Entry[] = [];
    let bytes = 0;
    for (const key of this.#bytes.range(toKey(from), toKey(to), most.entries, false)) {
      const value = Buffer.from(this.#bytes.get(key) ?? []);
      entries.push([fromKey(key), value]);
      bytes += key.length + value.length;
      if (bytes >= most.bytes) break;
    }
    this.#answer({ entries, isLast: bytes < most.bytes && entries.length < most.entries }, NO_PAGE, done);
  }

  verify(done: (error: StoreError | undefined) => void): void {
    this.#answer(undefined, undefined, (error) => done(error));
    this.close();
  }

  close(): void {
    this.#isOpen = false;
  }

  #answer<Result>(
    result: Result,
    nothing: Result,
    done: (error: StoreError | undefined, result: Result) => void,
  ): void {
    const refusal = this.#refusal;
    if (refusal !== undefined) return this.#process.endOfTurn(() => done(refusal, nothing));
    this.#model.perform("scan", () => this.#process.deliver(() => done(undefined, result)));
  }

  get #refusal(): StoreError | undefined {
    const closed = this.#isOpen ? undefined : new StoreError("CLOSED", "the snapshot is closed");
    return this.#storeRefusal() ?? closed;
  }
}

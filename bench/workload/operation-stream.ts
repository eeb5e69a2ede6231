/**
 * The operations of one client process, in order. The same seed gives the same operations. Each process inserts its own
 * items, so that processes need not communicate.
 */
import { InsertedItems } from "./inserted-items.js";
import { type Distribution, type KeyChoice, keyChoice } from "./key-choice.js";
import { KeyNames } from "./key-names.js";
import { SeededRandom } from "./random.js";
import { type SizeRange, sizeChoice } from "./sizes.js";
import { ELEMENTS, type OperationKind, SCAN_LENGTH_MAX, type Workload } from "./workloads.js";

export interface Operation {
  readonly kind: OperationKind;
  readonly key: string;
  /** The value to write. It has random bytes, and must not be changed. */
  readonly value: Uint8Array;
  /** The member or field that the operation concerns. */
  readonly element: string;
  /** The most records that a scan reads, or members that a page has. */
  readonly length: number;
  /** The item that an insert creates. -1 for other operations. */
  readonly item: number;
}

export interface StreamOptions {
  readonly workload: Workload;
  /** Replaces the distribution of the workload. */
  readonly keys: Distribution | undefined;
  readonly records: number;
  /** About how many inserts will follow, so that popular keys stay popular. */
  readonly insertsExpected: number;
  readonly keyBytes: number | undefined;
  readonly valueBytes: SizeRange;
  readonly seed: number;
  /** The number of this process, from 0. */
  readonly process: number;
  readonly processes: number;
}

/** Values are parts of this many random bytes. With fewer, values that are sent together would overlap, and could be compressed. */
const POOL_BYTES = 2 ** 22;
const NOTHING = new Uint8Array();
const ELEMENT_NAMES = Array.from({ length: ELEMENTS }, (_, at) => `field${at}`);

export class OperationStream {
  readonly #options: StreamOptions;
  readonly #random: SeededRandom;
  readonly #names: KeyNames;
  readonly #choose: KeyChoice;
  readonly #items: InsertedItems;
  readonly #size: (random: SeededRandom) => number;
  readonly #pool: Uint8Array;
  /** One entry for each percent. */
  readonly #kinds: readonly OperationKind[];

  constructor(options: StreamOptions) {
    const { keyBytes, keys, process, records, seed, valueBytes, workload, insertsExpected } = options;
    this.#options = options;
    this.#random = new SeededRandom(seed, process);
    this.#names = new KeyNames(keyBytes);
    this.#choose = keyChoice(keys ?? workload.keys, records, records + insertsExpected);
    this.#items = new InsertedItems(records);
    this.#size = sizeChoice(valueBytes);
    const largest = valueBytes.kind === "constant" ? valueBytes.bytes : valueBytes.max;
    this.#pool = randomBytes(POOL_BYTES + largest, seed);
    this.#kinds = workload.mix.flatMap(([kind, percent]) => new Array<OperationKind>(percent).fill(kind));
  }

  /** The operations that create the records which this process loads, in order. */
  *loads(): Generator<Operation, void, undefined> {
    const { process, processes, records, workload } = this.#options;
    for (let item = process; item < records; item += processes)
      yield this.#operation(workload.load, this.#names.of(item), -1);
  }

  /** The next operation of the run. */
  next(): Operation {
    const kind = this.#kinds[this.#random.below(this.#kinds.length)] ?? "read";
    if (kind === "insert") {
      const item = this.#items.take();
      return this.#operation(kind, this.#nameOf(item), item);
    }
    return this.#operation(kind, this.#nameOf(this.#choose(this.#random, this.#items.last)), -1);
  }

  /** Notes that an operation has ended, successfully or not. */
  settle({ item }: Operation): void {
    if (item !== -1) this.#items.settle(item);
  }

  #operation(kind: OperationKind, key: string, item: number): Operation {
    const random = this.#random;
    switch (kind) {
      case "update":
      case "insert":
      case "read-modify-write":
        return { kind, key, value: this.#value(), element: "", length: 0, item };
      case "scan":
        return { kind, key, value: NOTHING, element: "", length: 1 + random.below(SCAN_LENGTH_MAX), item };
      case "set-page":
        return { kind, key, value: NOTHING, element: "", length: ELEMENTS, item };
      case "set-add":
      case "set-remove":
      case "set-has":
      case "map-get":
        return { kind, key, value: NOTHING, element: this.#element(), length: 0, item };
      case "map-put":
        return { kind, key, value: this.#value(), element: this.#element(), length: 0, item };
      default:
        return { kind, key, value: NOTHING, element: "", length: 0, item };
    }
  }

  #element(): string {
    return ELEMENT_NAMES[this.#random.below(ELEMENTS)] ?? "";
  }

  #value(): Uint8Array {
    const from = this.#random.below(POOL_BYTES);
    return this.#pool.subarray(from, from + this.#size(this.#random));
  }

  /** All processes use the items that exist at the beginning. Later items belong to the process that inserts them. */
  #nameOf(item: number): string {
    const { process, processes, records } = this.#options;
    return this.#names.of(item < records ? item : records + (item - records) * processes + process);
  }
}

function randomBytes(length: number, seed: number): Uint8Array {
  const random = new SeededRandom(seed, -1);
  const words = new Uint32Array(Math.ceil(length / 4));
  for (let at = 0; at < words.length; at++) words[at] = random.below(2 ** 32);
  return new Uint8Array(words.buffer, 0, length);
}

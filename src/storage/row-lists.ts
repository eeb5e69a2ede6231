/**
 * Remembers which durable rows a small set or map has, so that the next read of it needs no scan of the store. Such a scan takes an
 * iterator and a trip to another thread, which cost as much as ten gets, and more after many overwrites.
 *
 * A list belongs to a *prefix* of row keys: the key of a set or map, or a path in a map. It has all rows with that prefix. Lists are entries of the
 * row cache, so they share its bound and are forgotten with their partition. The owner has to report every row that becomes durable.
 *
 *     entry  | suffix of the first key | suffix of the second key | … | padding
 */
import { knob } from "../runtime/index.js";
import type { RowCache } from "./row-cache.js";
import { prefixEnd, prefixesOfKey, type StoreKey, type StoreKeyRange } from "./store-keys.js";

/** That is room for 400 members that are UUIDs. Each new or removed row rewrites its list. */
const LIST_BYTES_MAX = 16 * 1024;
const ENTRY_BYTES_MIN = 32;
/** No row key contains these bytes. */
const SEPARATOR = "\x00\x02";

interface DurableRow {
  readonly key: StoreKey;
  /** Undefined if the row has no record. */
  readonly value: Buffer | undefined;
}

export class RowLists {
  readonly #cache: RowCache;

  constructor(cache: RowCache) {
    this.#cache = cache;
  }

  /** The first durable rows of a range, in its order. Undefined if no list covers the range. */
  within({ from, isReverse, to }: StoreKeyRange, limit: number): StoreKey[] | undefined {
    for (const prefix of prefixesOfKey(from)) {
      const text = to <= prefixEnd(prefix) ? this.#read(prefix) : undefined;
      if (text === undefined) continue;
      if (to <= from) return [];
      // The prefix may be long, so only the rows that are returned get it.
      const [low, high] = [from.slice(prefix.length), to.slice(prefix.length)];
      const isToEnd = to === prefixEnd(prefix);
      const suffixes = suffixesIn(text).filter((suffix) => suffix >= low && (isToEnd || suffix < high));
      if (isReverse === true) suffixes.reverse();
      return suffixes.slice(0, limit).map((suffix) => (prefix + suffix) as StoreKey);
    }
    return undefined;
  }

  /** Takes all durable rows of a range, in its order. It keeps them if the range is that of one prefix, and if they are few. */
  offer({ from, isReverse, to }: StoreKeyRange, keys: readonly StoreKey[]): void {
    if (isReverse === true || prefixesOfKey(from).at(-1) !== from || to !== prefixEnd(from)) return;
    const suffixes = keys.map((key) => key.slice(from.length));
    // A damaged disk may have any key.
    if (!suffixes.some((suffix) => suffix.includes(SEPARATOR))) this.#write(from, suffixes);
  }

  /**
   * Enters rows into their lists, or removes them. It also looks at rows that seem to be overwritten: the disk may have lost one before
   * its list was made.
   */
  update(rows: readonly DurableRow[]): void {
    let changed: Map<StoreKey, Set<string>> | undefined;
    for (const { key, value } of rows)
      for (const prefix of prefixesOfKey(key)) {
        const suffix = key.slice(prefix.length);
        const suffixes = changed?.get(prefix) ?? this.#outdatedBy(prefix, suffix, value !== undefined);
        if (suffixes === undefined) continue;
        if (value === undefined) suffixes.delete(suffix);
        else suffixes.add(suffix);
        changed ??= new Map();
        changed.set(prefix, suffixes);
      }
    for (const [prefix, suffixes] of changed ?? []) this.#write(prefix, [...suffixes].sort());
  }

  /** The list of a prefix. Undefined if there is none, or if it is right about this row. */
  #outdatedBy(prefix: StoreKey, suffix: string, isPresent: boolean): Set<string> | undefined {
    const text = this.#read(prefix);
    if (text === undefined || text.includes(SEPARATOR + suffix + SEPARATOR) === isPresent) return undefined;
    return new Set(suffixesIn(text));
  }

  /** A list is cached under the end of the range of its prefix, which is the key of no row. */
  #read(prefix: StoreKey): string | undefined {
    const entry = this.#cache.get(prefixEnd(prefix));
    return entry === "unknown" ? undefined : entry?.toString("latin1");
  }

  /** Entries have few sizes, so that most changes are made in place and push nothing out of the cache. */
  #write(prefix: StoreKey, suffixes: readonly string[]): void {
    const name = prefixEnd(prefix);
    const text = ["", ...suffixes, ""].join(SEPARATOR);
    if (text.length > knob("row-list-bytes", LIST_BYTES_MAX)) return this.#cache.delete(name);
    const entry = Buffer.allocUnsafe(Math.max(ENTRY_BYTES_MIN, 2 ** Math.ceil(Math.log2(text.length))));
    entry.fill(0, entry.write(text, "latin1"));
    const isCached = this.#cache.get(name) !== "unknown";
    this.#cache.set(name, entry, isCached ? this.#cache.lastPlace : undefined);
  }
}

function suffixesIn(text: string): string[] {
  return text.split(SEPARATOR).slice(1, -1);
}

/**
 * Remembers which durable rows a small set or map has, so that the next read of it needs no scan of the store. Such a scan takes an
 * iterator and a trip to another thread, which cost as much as ten gets, and more after many overwrites.
 *
 * A list belongs to a *beginning*: the key of a set or map, or a path in a map. It has all rows below that. Lists are entries of the
 * row cache, so they share its bound and are forgotten with their partition. The owner has to report every row that becomes durable.
 *
 *     entry  | rest of the first key | rest of the second key | … | padding
 */
import { knob } from "../runtime/index.js";
import type { RowCache } from "./row-cache.js";
import { beginningsOfKey, endBelow, type StoreKey, type StoreKeyRange } from "./store-keys.js";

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
    for (const beginning of beginningsOfKey(from)) {
      const text = to <= endBelow(beginning) ? this.#read(beginning) : undefined;
      if (text === undefined) continue;
      // The beginning may be long, so only the rows that are returned get it.
      const [low, high] = [from.slice(beginning.length), to.slice(beginning.length)];
      const isToEnd = to === endBelow(beginning);
      if (!isToEnd && !to.startsWith(beginning)) return [];
      const rests = restsIn(text).filter((rest) => rest >= low && (isToEnd || rest < high));
      if (isReverse === true) rests.reverse();
      return rests.slice(0, limit).map((rest) => (beginning + rest) as StoreKey);
    }
    return undefined;
  }

  /** Takes all durable rows of a range, in its order. It keeps them if the range is all that lies below a beginning, and if they are few. */
  offer({ from, isReverse, to }: StoreKeyRange, keys: readonly StoreKey[]): void {
    if (isReverse === true || beginningsOfKey(from).at(-1) !== from || to !== endBelow(from)) return;
    const rests = keys.map((key) => key.slice(from.length));
    // A damaged disk may have any key.
    if (!rests.some((rest) => rest.includes(SEPARATOR))) this.#write(from, rests);
  }

  /**
   * Enters rows into their lists, or removes them. It also looks at rows that seem to be overwritten: the disk may have lost one before
   * its list was made.
   */
  update(rows: readonly DurableRow[]): void {
    let changed: Map<StoreKey, Set<string>> | undefined;
    for (const { key, value } of rows)
      for (const beginning of beginningsOfKey(key)) {
        const rest = key.slice(beginning.length);
        const rests = changed?.get(beginning) ?? this.#outdatedBy(beginning, rest, value !== undefined);
        if (rests === undefined) continue;
        if (value === undefined) rests.delete(rest);
        else rests.add(rest);
        changed ??= new Map();
        changed.set(beginning, rests);
      }
    for (const [beginning, rests] of changed ?? []) this.#write(beginning, [...rests].sort());
  }

  /** The list of a beginning. Undefined if there is none, or if it is right about this row. */
  #outdatedBy(beginning: StoreKey, rest: string, isPresent: boolean): Set<string> | undefined {
    const text = this.#read(beginning);
    if (text === undefined || text.includes(SEPARATOR + rest + SEPARATOR) === isPresent) return undefined;
    return new Set(restsIn(text));
  }

  /** No row has the key at which the rows below a beginning end, so that is the name of their list. */
  #read(beginning: StoreKey): string | undefined {
    const entry = this.#cache.get(endBelow(beginning));
    return entry === "unknown" ? undefined : entry?.toString("latin1");
  }

  /** Entries have few sizes, so that most changes are made in place and push nothing out of the cache. */
  #write(beginning: StoreKey, rests: readonly string[]): void {
    const name = endBelow(beginning);
    const text = ["", ...rests, ""].join(SEPARATOR);
    if (text.length > knob("row-list-bytes", LIST_BYTES_MAX)) return this.#cache.delete(name);
    const entry = Buffer.allocUnsafe(Math.max(ENTRY_BYTES_MIN, 2 ** Math.ceil(Math.log2(text.length))));
    entry.fill(0, entry.write(text, "latin1"));
    const isCached = this.#cache.get(name) !== "unknown";
    this.#cache.set(name, entry, isCached ? this.#cache.lastPlace : undefined);
  }
}

function restsIn(text: string): string[] {
  return text.split(SEPARATOR).slice(1, -1);
}

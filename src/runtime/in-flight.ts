/**
 * Collections for operations in flight, which are added and deleted thousands of times a second.
 *
 * A `Set` or a `Map` must not be used for them. V8 replaces its table again and again while items come and go, and each old table points
 * to the next one and keeps its items. Once one of these tables has reached the old generation, every later operation survives the
 * collections of the young one, and the collector takes a quarter of the processor. Here, nothing refers to an item that was deleted.
 *
 * Links and entries are of classes for the same reason: if most objects of a literal survive one collection, as in a burst of calls, V8
 * makes all later ones in the old generation.
 */

/**
 * Copies the object of a literal that an operation keeps while it is in flight. V8 always makes such a copy in the young generation, and
 * the object of the literal never survives. A node turns that habit of V8 off, but the SDK must not set flags in a program's process.
 */
export function young<T extends object>(literal: T): T {
  return { ...literal };
}

/** The place of an item in a `LinkedList`. */
export class Link<T> {
  readonly item: T;
  isListed = true;
  before: Link<T> | undefined;
  after: Link<T> | undefined;

  constructor(item: T, before: Link<T> | undefined) {
    this.item = item;
    this.before = before;
  }
}

/** Items in the order in which they were added. */
export class LinkedList<T> {
  #first: Link<T> | undefined;
  #last: Link<T> | undefined;
  #size = 0;

  get size(): number {
    return this.#size;
  }

  get first(): Link<T> | undefined {
    return this.#first;
  }

  add(item: T): Link<T> {
    const link = new Link(item, this.#last);
    if (this.#last === undefined) this.#first = link;
    else this.#last.after = link;
    this.#last = link;
    this.#size++;
    return link;
  }

  /** Returns false if the item was deleted before. */
  delete(link: Link<T>): boolean {
    if (!link.isListed) return false;
    const { after, before } = link;
    if (before === undefined) this.#first = after;
    else before.after = after;
    if (after === undefined) this.#last = before;
    else after.before = before;
    link.isListed = false;
    link.before = undefined;
    link.after = undefined;
    this.#size--;
    return true;
  }

  /** A copy, so the list may change while the caller goes through it. */
  links(): Link<T>[] {
    const links: Link<T>[] = [];
    for (let link = this.#first; link !== undefined; link = link.after) links.push(link);
    return links;
  }
}

class Entry<T> {
  readonly number: number;
  readonly item: T;
  next: Entry<T> | undefined;

  constructor(number: number, item: T) {
    this.number = number;
    this.item = item;
  }
}

const BUCKETS_MIN = 4;

/** Items by whole numbers that mostly follow each other, such as ids and counters. It is a hash table with chains. */
export class NumberMap<T> {
  /** Their number is a power of two, and the lowest bits of an item's number choose its bucket. */
  #buckets = emptyBuckets<T>(BUCKETS_MIN);
  #size = 0;

  get size(): number {
    return this.#size;
  }

  get(number: number): T | undefined {
    let entry = this.#buckets[this.#bucketOf(number)];
    while (entry !== undefined && entry.number !== number) entry = entry.next;
    return entry?.item;
  }

  /** An item with the same number is replaced. */
  set(number: number, item: T): void {
    this.delete(number);
    if (this.#size === this.#buckets.length) this.#grow();
    this.#insert(new Entry(number, item));
    this.#size++;
  }

  /** Returns false if there was no such item. */
  delete(number: number): boolean {
    const bucket = this.#bucketOf(number);
    let before: Entry<T> | undefined;
    for (let entry = this.#buckets[bucket]; entry !== undefined; before = entry, entry = entry.next) {
      if (entry.number !== number) continue;
      if (before === undefined) this.#buckets[bucket] = entry.next;
      else before.next = entry.next;
      entry.next = undefined;
      this.#size--;
      return true;
    }
    return false;
  }

  clear(): void {
    this.#buckets = emptyBuckets(BUCKETS_MIN);
    this.#size = 0;
  }

  /** A copy, in the order of the numbers. */
  entries(): Pick<Entry<T>, "item" | "number">[] {
    return this.#all().sort((a, b) => a.number - b.number);
  }

  #all(): Entry<T>[] {
    const all: Entry<T>[] = [];
    for (const first of this.#buckets)
      for (let entry = first; entry !== undefined; entry = entry.next) all.push(entry);
    return all;
  }

  #bucketOf(number: number): number {
    return number & (this.#buckets.length - 1);
  }

  #insert(entry: Entry<T>): void {
    const bucket = this.#bucketOf(entry.number);
    entry.next = this.#buckets[bucket];
    this.#buckets[bucket] = entry;
  }

  #grow(): void {
    const all = this.#all();
    this.#buckets = emptyBuckets(2 * this.#buckets.length);
    for (const entry of all) this.#insert(entry);
  }
}

function emptyBuckets<T>(count: number): (Entry<T> | undefined)[] {
  return new Array<Entry<T> | undefined>(count).fill(undefined);
}

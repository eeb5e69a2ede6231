/** The handle of a map bucket: reads and updates maps through cursors into their schema. */
import type { kv } from "../../wire/index.js";
import type { BucketCalls } from "../calls/bucket-calls.js";
import { type WithExpiry, type WriteResult, writeResult } from "../calls/results.js";
import { AtollError } from "../errors/atoll-error.js";
import { checkOptions, PAGE_OPTIONS } from "../options/option-names.js";
import type { CallOptions, LastingOptions, PageOptions, UpdateOptions } from "../options/settings.js";
import type { Key, KeyLocation } from "../values/key.js";
import { expiryOf } from "../values/values.js";
import { Keyed } from "./keyed.js";
import { SetCursor } from "./map-cursor.js";
import { entryOf, type MapEntry } from "./map-entries.js";
import {
  chosen,
  clearAt,
  type Gatherer,
  type LeafPlace,
  type LeafRef,
  leafExpiryOf,
  type MapChange,
  type MapLocation,
  type MapRef,
  PLACE,
  type Place,
  wrongPlace,
} from "./map-place.js";
import type { MapSchema } from "./map-schema.js";

/** The content of a map. */
export interface MapRead<Value> {
  /** Whether the map holds anything, including what the schema does not name. */
  readonly found: boolean;
  readonly value: Value;
}

/** The part of a map that a change concerns: one leaf, or one member of a set in it. */
export type MapShown =
  | { readonly kind: "put"; readonly entry: MapEntry }
  /** The leaf or member no longer exists. */
  | { readonly kind: "deleted"; readonly entry: GoneEntry };

/** The leaf that was removed. With `member`, only this member of the set was removed. */
export type GoneEntry = Pick<MapEntry, "path" | "type"> & { readonly member?: string | Uint8Array };

/**
 * A bucket of maps: each key holds registers, counters, flags, sets and maps of these, by path. Each leaf merges by
 * itself, as its type does. If one region removes a place while another changes something inside it, the change
 * survives.
 *
 * ```ts
 * await places.update("p1", (place) => [place.visits.add(1), place.address.city.put("Paris")]);
 * const { value } = await places.get("p1");                      // { visits: 1, address: { city: "Paris" } }
 * const visits = await places.getAt("p1", (place) => place.visits);
 * ```
 *
 * `Cursor` is the type that makes changes, and `Value` the type of what is read. Both come from the schema that
 * `client.map` gets. Without a schema, cursors are `at("address", "city").as(register<string>())`, and a read returns a
 * list of entries.
 *
 * Every call rejects with an `AtollError`.
 */
export class AtollMap<Value, Cursor> extends Keyed<MapShown> {
  readonly #calls: BucketCalls;
  readonly #schema: MapSchema<Value, Cursor>;

  /** @internal Use `client.map(bucket, schema)`. */
  constructor(calls: BucketCalls, schema: MapSchema<Value, Cursor>) {
    super(calls);
    this.#calls = calls;
    this.#schema = schema;
  }

  /**
   * Applies up to 1,000 changes of leaves and members, in their order and all together or none. `ttlMs` applies to
   * everything that they write.
   * @param build makes the changes with a cursor: `(map) => [map.visits.add(1), map.open.enable()]`
   */
  async update(
    key: Key,
    build: (map: Cursor) => MapChange | readonly MapChange[],
    options: LastingOptions = {},
  ): Promise<WriteResult> {
    return this.#apply(key, changesOf(build, this.#cursor(key)), options);
  }

  /**
   * Reads all of one key into memory, page by page. This is no snapshot: changes in the meantime may be included or
   * not. What the schema does not name is left out. Use `entries` for a map that is too large for memory.
   */
  async get(key: Key, options: PageOptions = {}): Promise<MapRead<Value>> {
    const location = this.#location(key);
    return this.#gather(key, location, this.#schema.gather(location), options);
  }

  /**
   * Reads one place: `getAt(key, (map) => map.visits)`. A register, a counter or a flag is one small read; a set or a
   * map is read page by page.
   */
  async getAt<Part>(
    key: Key,
    select: (map: Cursor) => MapRef<Part>,
    options: PageOptions = {},
  ): Promise<Part> {
    const place = chosen(select, this.#cursor(key))[PLACE];
    checkOptions(options, PAGE_OPTIONS);
    const { pageSize: _ofPages, ...ofCall } = options;
    if (isLeaf(place)) return (await this.#readLeaf(key, place, ofCall)).value;
    return (await this.#gather(key, place.location, place.gather(), options)).value;
  }

  /** Reads a register, a counter or a flag in the map, together with the time at which it expires. */
  async getAtWithExpiry<Part>(
    key: Key,
    select: (map: Cursor) => LeafRef<Part>,
    options: CallOptions = {},
  ): Promise<WithExpiry<Part>> {
    const place = chosen(select, this.#cursor(key))[PLACE];
    if (!isLeaf(place)) throw wrongPlace("a register, a counter or a flag of the map");
    return await this.#readLeaf(key, place, options);
  }

  /** Whether a set in the map has this member: `has(key, (map) => map.tags, "geo")`. It reads no other member. */
  async has<Member extends Key>(
    key: Key,
    select: (map: Cursor) => SetCursor<Member>,
    member: Member,
    options: CallOptions = {},
  ): Promise<boolean> {
    return (await this.hasWithExpiry(key, select, member, options)).value;
  }

  /** Like `has`, together with the time at which this member expires. Each member has its own. */
  async hasWithExpiry<Member extends Key>(
    key: Key,
    select: (map: Cursor) => SetCursor<Member>,
    member: Member,
    options: CallOptions = {},
  ): Promise<WithExpiry<boolean>> {
    const cursor = chosen(select, this.#cursor(key));
    if (!(cursor instanceof SetCursor)) throw wrongPlace("a set of the map", "tags");
    const path = [...cursor[PLACE].location.path];
    const part = { path, leafType: "DATA_TYPE_SET", member: cursor.codec.encode(member) } as const;
    const { flag, expiresAtMs } = await this.#calls.get(key, options, part);
    return { value: flag, expiresAt: expiryOf(expiresAtMs) };
  }

  /**
   * Reads all leaves of one key in the order of their paths, and each member of its sets. It includes what the schema
   * does not name. Pages are fetched as they are used. Values are decoded by the encoding that is stored with them.
   */
  entries(key: Key, options: PageOptions = {}): AsyncGenerator<MapEntry, void, undefined> {
    return this.#calls.elements(key, options, (element, of) =>
      entryOf({ ...this.#location(of), path: element.path }, element),
    );
  }

  /** Removes everything at and below one place: `remove(key, (map) => map.address)`. */
  async remove(
    key: Key,
    select: (map: Cursor) => MapRef<unknown>,
    options: UpdateOptions = {},
  ): Promise<WriteResult> {
    return this.#apply(key, [clearAt(chosen(select, this.#cursor(key))[PLACE].location)], options);
  }

  /** Removes everything in the map that the node of this call knows. A very large map is cleared in steps. */
  async clear(key: Key, options: UpdateOptions = {}): Promise<WriteResult> {
    return writeResult(await this.#calls.delete(key, options));
  }

  /** @internal */
  protected override shown({ element, isDeleted }: kv.Change__Output, { key }: KeyLocation): MapShown {
    if (element === null) throw AtollError.from(new Error("a change of a map names no leaf"));
    const entry = entryOf({ ...this.#location(key), path: element.path }, element);
    const undecoded = entry.undecoded === undefined ? {} : { undecoded: entry.undecoded };
    if (!isDeleted) return { kind: "put", entry, ...undecoded };
    if (entry.undecoded !== undefined) return { kind: "deleted", entry, ...undecoded };
    const { path, type } = entry;
    return { kind: "deleted", entry: { path, type, ...(type === "set" ? { member: entry.member } : {}) } };
  }

  #location(key: Key): MapLocation {
    return { bucket: this.bucket, key, path: [] };
  }

  #cursor(key: Key): Cursor {
    return this.#schema.at(this.#location(key));
  }

  async #apply(key: Key, changes: readonly MapChange[], options: LastingOptions): Promise<WriteResult> {
    const operations = changes.map(({ operation }) => operation);
    return writeResult(await this.#calls.update(key, operations, options));
  }

  async #readLeaf<Part>(
    key: Key,
    { gather, leafType, location }: LeafPlace<Part>,
    options: CallOptions,
  ): Promise<WithExpiry<Part>> {
    const reply = await this.#calls.get(key, options, { path: [...location.path], leafType });
    const { counter, expiresAtMs, values } = reply;
    const leaf = { type: leafType, values, counter, member: NO_MEMBER, expiresAtMs };
    const gatherer = gather();
    if (reply.found) gatherer.take([], leaf);
    return { value: gatherer.value(), expiresAt: leafExpiryOf(leaf) };
  }

  async #gather<Part>(
    key: Key,
    { path }: MapLocation,
    gatherer: Gatherer<Part>,
    options: PageOptions,
  ): Promise<MapRead<Part>> {
    let found = false;
    await this.#calls.allPages(key, [...path], options, PAGE_SIZE, (elements) => {
      for (const element of elements) {
        found = true;
        gatherer.take(element.path.slice(path.length), element);
      }
    });
    return { found, value: gatherer.value() };
  }
}

function isLeaf<Part>(place: Place<Part>): place is LeafPlace<Part> {
  return place.leafType !== undefined;
}

/**
 * The changes that a callback makes.
 * @throws AtollError INVALID_ARGUMENT if there are none, or if one was not made by a cursor
 */
export function changesOf<Cursor>(
  build: (map: Cursor) => MapChange | readonly MapChange[],
  map: Cursor,
): readonly MapChange[] {
  const built: readonly unknown[] = typeof build === "function" ? [build(map)].flat() : [];
  const changes = built.filter(isChange);
  if (changes.length === built.length && built.length > 0) return changes;
  throw AtollError.invalid(
    "build",
    "the callback of a map update must return a list of changes: (map) => [map.visits.add(1)]",
  );
}

function isChange(each: unknown): each is MapChange {
  return typeof each === "object" && each !== null && "operation" in each;
}

const NO_MEMBER = Buffer.alloc(0);
/** The most that the server returns at once, because all pages are needed. A page of large values ends earlier. */
const PAGE_SIZE = 1_000;

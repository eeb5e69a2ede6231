/** The builders that `db.batch` passes to its callback: one for each data type, each returning writes of the batch. */
import type { kv } from "../../wire/index.js";
import { lasting } from "../calls/bucket-calls.js";
import { AtollError } from "../errors/atoll-error.js";
import { CONTEXT_NAMES, checkOptions, LIFETIME_NAMES, PUT_TERM_NAMES } from "../options/option-names.js";
import type { Lifetime, PutOptions, WriteOptions } from "../options/settings.js";
import { type AddressedKey, checkBucket, type Key, type KeyType, keyBytes } from "../values/key.js";
import { type Codec, encodeValue } from "../values/value-codec.js";
import { checkContext, checkPutTerms, wirePutTerms, wireValue } from "../values/values.js";
import { changesOf } from "./atoll-map.js";
import { type GivenMembers, isList } from "./atoll-set.js";
import { areBytes, type BucketOptions, codecOf, type SetOptions } from "./bucket-options.js";
import { ENTRIES, type PathCursor } from "./map-entries.js";
import { chosen, clearAt, type MapChange, type MapRef, PLACE } from "./map-place.js";
import { type MapCursor, type MapFields, type MapSchema, map } from "./map-schema.js";
import { BYTE_MEMBERS, type MemberCodec, TEXT_MEMBERS } from "./members.js";
import { counterAdd, counterSubtract, flagSet, setAdd, setRemove } from "./operations.js";

/** @internal */
export const WRITE = Symbol("write");

/** One write of a batch, made by a handle of `BatchWrites`. */
export interface Write {
  /** @internal */
  readonly [WRITE]: PreparedWrite | RefusedWrite;
}

/** A write with an invalid key or value. Its own result has the error, and the other writes are sent. */
interface RefusedWrite {
  readonly key: Key;
  readonly error: AtollError;
}

interface PreparedWrite {
  readonly key: Key;
  readonly address: AddressedKey;
  readonly item: kv.BatchWriteItem;
  /** The approximate size besides the key. */
  readonly bytes: number;
}

/**
 * The writes that the callback of a batch makes.
 * @throws AtollError INVALID_ARGUMENT for anything that was not made by one of these builders
 */
export function writesOf(build: (to: BatchWrites) => readonly Write[]): readonly Write[] {
  const isMade = (write: unknown): boolean => typeof write === "object" && write !== null && WRITE in write;
  const writes = typeof build === "function" ? build(new BatchWrites()) : undefined;
  // The results are paired with this list later, when the caller may have gone on to use its own.
  if (Array.isArray(writes) && writes.every(isMade)) return [...writes];
  throw AtollError.invalid(
    "build",
    'the callback of a batch must return a list of writes: (to) => [to.counter("views").add("home")]',
  );
}

/** @throws AtollError if the write cannot be sent */
export function preparedOf({ [WRITE]: made }: Write): PreparedWrite {
  if ("error" in made) throw made.error;
  return made;
}

/** The options of a single put in a batch. All others are options of the batch. */
type PutTerms = Pick<PutOptions, "context" | "ifAbsent" | "ifUnchanged" | "ttlMs">;

/**
 * Makes the writes of a batch, with handles like those of the client:
 * `(to) => [to.register<Order>("shop").put("{u1}:o1", order), to.counter("shop").add("{u1}:orders")]`.
 */
export class BatchWrites {
  /** Makes writes to a bucket of registers. */
  register<T = unknown>(bucket: string, options: BucketOptions<T> = {}): ValueWrites<T> {
    return new ValueWrites(new Place("DATA_TYPE_REGISTER", bucket), codecOf(options));
  }

  /** Makes writes to a bucket of multis. */
  multi<T = unknown>(bucket: string, options: BucketOptions<T> = {}): ValueWrites<T> {
    return new ValueWrites(new Place("DATA_TYPE_MULTI", bucket), codecOf(options));
  }

  /** Makes writes to a bucket of counters. */
  counter(bucket: string): CounterWrites {
    return new CounterWrites(new Place("DATA_TYPE_COUNTER", bucket));
  }

  /** Makes writes to a bucket of flags. */
  flag(bucket: string): FlagWrites {
    return new FlagWrites(new Place("DATA_TYPE_FLAG", bucket));
  }

  /** Makes writes to a bucket of sets. */
  set<Member extends string = string>(
    bucket: string,
    options?: { readonly members: "text" },
  ): SetWrites<Member>;
  set(bucket: string, options: { readonly members: "bytes" }): SetWrites<Uint8Array>;
  set(bucket: string, options?: SetOptions): SetWrites<string> | SetWrites<Uint8Array> {
    const place = new Place("DATA_TYPE_SET", bucket);
    return areBytes(options) ? new SetWrites(place, BYTE_MEMBERS) : new SetWrites(place, TEXT_MEMBERS);
  }

  /** Makes writes to a bucket of maps. */
  map<Fields extends MapFields>(bucket: string, fields: Fields): MapWrites<MapCursor<Fields>>;
  map(bucket: string): MapWrites<PathCursor>;
  map<Fields extends MapFields>(
    bucket: string,
    fields?: Fields,
  ): MapWrites<MapCursor<Fields>> | MapWrites<PathCursor> {
    const place = new Place("DATA_TYPE_MAP", bucket);
    return fields === undefined ? new MapWrites(place, ENTRIES) : new MapWrites(place, map(fields));
  }
}

/** A bucket of one type. It makes the messages for writes to it. */
class Place {
  readonly #type: KeyType;
  readonly bucket: string;

  constructor(type: KeyType, bucket: string) {
    this.#type = type;
    this.bucket = checkBucket(bucket);
  }

  put(key: Key, made: () => { readonly put: kv.PutRequest; readonly bytes: number }): Write {
    return this.#write(key, (address) => {
      const { put, bytes } = made();
      return { item: { put: { ...put, address } }, bytes };
    });
  }

  delete(key: Key, context: Uint8Array | undefined): Write {
    return this.#write(key, (address) => {
      const request = context === undefined ? {} : { context: checkContext("context", context) };
      return { item: { delete: { ...request, address } }, bytes: context?.length ?? 0 };
    });
  }

  /** If building the actions throws an `AtollError`, only this write fails. */
  update(key: Key, actions: () => readonly kv.Operation[], lifetime: Lifetime = {}): Write {
    checkOptions(lifetime, LIFETIME_NAMES);
    return this.#write(key, (address) => {
      const operations = lasting(actions(), lifetime);
      return { item: { update: { operations, address } }, bytes: bytesOf(operations) };
    });
  }

  #write(key: Key, make: (address: kv.Address) => Pick<PreparedWrite, "bytes" | "item">): Write {
    try {
      const address = { type: this.#type, bucket: this.bucket, key: keyBytes(key) };
      return { [WRITE]: { key, address, ...make(address) } };
    } catch (thrown) {
      if (thrown instanceof AtollError) return { [WRITE]: { key, error: thrown } };
      throw thrown;
    }
  }
}

/** Writes of registers or multis. */
export class ValueWrites<T> {
  readonly #place: Place;
  readonly #codec: Codec<T>;

  /** @internal */
  constructor(place: Place, codec: Codec<T>) {
    this.#place = place;
    this.#codec = codec;
  }

  /** See `Register.put` and `Multi.put`. */
  put(key: Key, value: T, options: PutTerms = {}): Write {
    checkOptions(options, PUT_TERM_NAMES);
    return this.#place.put(key, () => {
      const encoded = encodeValue(this.#codec, value, this.#place.bucket);
      const terms = wirePutTerms(checkPutTerms(options));
      return { put: { value: wireValue(encoded), ...terms }, bytes: encoded.data.length };
    });
  }

  /** Deletes one key. */
  delete(key: Key, options: Pick<WriteOptions, "context"> = {}): Write {
    checkOptions(options, CONTEXT_NAMES);
    return this.#place.delete(key, options.context);
  }
}

/** Writes of counters. */
export class CounterWrites {
  readonly #place: Place;

  /** @internal */
  constructor(place: Place) {
    this.#place = place;
  }

  /** Adds a whole number; a negative one subtracts. */
  add(key: Key, amount = 1, lifetime: Lifetime = {}): Write {
    return this.#place.update(key, () => [counterAdd(amount)], lifetime);
  }

  /** Subtracts a whole number. */
  subtract(key: Key, amount = 1, lifetime: Lifetime = {}): Write {
    return this.#place.update(key, () => [counterSubtract(amount)], lifetime);
  }

  /** Resets a counter to 0. */
  clear(key: Key): Write {
    return this.#place.delete(key, undefined);
  }
}

/** Writes of flags. */
export class FlagWrites {
  readonly #place: Place;

  /** @internal */
  constructor(place: Place) {
    this.#place = place;
  }

  /** Switches a flag on. */
  enable(key: Key, lifetime: Lifetime = {}): Write {
    return this.#place.update(key, () => [flagSet(true)], lifetime);
  }

  /** Switches a flag off. */
  disable(key: Key): Write {
    return this.#place.update(key, () => [flagSet(false)]);
  }
}

/** Writes of sets. */
export class SetWrites<Member extends Key = string> {
  readonly #place: Place;
  readonly #codec: MemberCodec<Member>;

  /** @internal */
  constructor(place: Place, codec: MemberCodec<Member>) {
    this.#place = place;
    this.#codec = codec;
  }

  /** Adds members. To set a lifetime, use `add(key, ["a", "b"], { ttlMs })`. */
  add(key: Key, ...given: GivenMembers<Member, Lifetime>): Write {
    const [members, lifetime = {}] = isList(given) ? given : [given];
    return this.#place.update(key, () => [setAdd(this.#codec, members)], lifetime);
  }

  /** Removes members. */
  remove(key: Key, ...members: readonly Member[]): Write {
    return this.#place.update(key, () => [setRemove(this.#codec, members)]);
  }

  /** Removes all members. */
  clear(key: Key): Write {
    return this.#place.delete(key, undefined);
  }
}

/** Writes of maps. */
export class MapWrites<Cursor> {
  readonly #place: Place;
  readonly #schema: Pick<MapSchema<unknown, Cursor>, "at">;

  /** @internal */
  constructor(place: Place, schema: Pick<MapSchema<unknown, Cursor>, "at">) {
    this.#place = place;
    this.#schema = schema;
  }

  /** Applies changes, made as for `AtollMap.update`. */
  update(key: Key, build: (map: Cursor) => MapChange | readonly MapChange[], lifetime: Lifetime = {}): Write {
    checkOptions(lifetime, LIFETIME_NAMES);
    const operations = () => changesOf(build, this.#cursor(key)).map(({ operation }) => operation);
    return this.#place.update(key, operations, lifetime);
  }

  /** Removes everything at and below one place. */
  remove(key: Key, select: (map: Cursor) => MapRef<unknown>): Write {
    return this.#place.update(key, () => [
      clearAt(chosen(select, this.#cursor(key))[PLACE].location).operation,
    ]);
  }

  /** Removes everything in the map. */
  clear(key: Key): Write {
    return this.#place.delete(key, undefined);
  }

  #cursor(key: Key): Cursor {
    return this.#schema.at({ bucket: this.#place.bucket, key, path: [] });
  }
}

const OPERATION_OVERHEAD_BYTES = 16;

function bytesOf(operations: readonly kv.Operation[]): number {
  let bytes = 0;
  for (const { path = [], put, setAdd: added, setRemove: removed } of operations) {
    bytes += OPERATION_OVERHEAD_BYTES + (put?.data?.length ?? 0);
    for (const part of [...path, ...(added?.members ?? removed?.members ?? [])])
      bytes += OPERATION_OVERHEAD_BYTES + part.length;
  }
  return bytes;
}

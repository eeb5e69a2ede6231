/** Makes the writes that put rows of a backup back. Pure: rows in, items of a batch out. */
import { SIBLING_BYTES_MAX } from "../../codec/index.js";
import type { admin, kv } from "../../wire/index.js";
import { ITEM_OVERHEAD_BYTES } from "../calls/batch-calls.js";
import { AtollError } from "../errors/atoll-error.js";
import { NEVER_EXPIRES } from "../options/settings.js";
import type { AddressedKey, KeyType } from "../values/key.js";
import { derivedRequestId } from "../values/request-id.js";

/** A row as a partition read gives it, with the key that it is to have. */
export interface RowToRestore {
  readonly row: admin.PartitionRow__Output;
  /** No other row of the same restore has it. A restore that is repeated gives it to the same row again. */
  readonly name: string;
  /** The restore has cleared its key, to which others may write meanwhile. */
  readonly isCleared?: boolean;
}

/** What must not be written twice: it would count twice, or stand there twice. */
type Once =
  | { readonly kind: "sibling"; readonly value: kv.Value__Output }
  | { readonly kind: "count"; readonly path: readonly Buffer[]; readonly isCleared: boolean };

/** One item of a batch. */
export interface RowWrite {
  readonly address: AddressedKey;
  readonly item: kv.BatchWriteItem;
  /** Roughly, on the wire. */
  readonly bytes: number;
  /** How many of the given rows it writes. Each sibling of a multi is a write of its own, of the same row. */
  readonly rows: number;
  /** Undefined: writing it again changes nothing. */
  readonly once: Once | undefined;
}

interface RowWrites {
  readonly writes: readonly RowWrite[];
  /** Rows that are over by now. */
  readonly expired: number;
}

/** Of one update, which is one request to the node that writes it. */
const OPERATIONS_MAX = 128;
const OPERATIONS_BYTES_MAX = 512 * 1024;

/** @param nowMs what ends by then is left out */
export function rowWrites(rows: readonly RowToRestore[], nowMs: number): RowWrites {
  const writes: RowWrite[] = [];
  let open: OpenUpdate | undefined;
  let expired = 0;
  for (const given of rows) {
    const made = writesOf(given, nowMs);
    if (made === undefined) {
      expired += 1;
      continue;
    }
    if ("writes" in made) {
      writes.push(...made.writes);
      continue;
    }
    if (open === undefined || !open.takes(made)) {
      if (open !== undefined) writes.push(open.write);
      open = new OpenUpdate(made);
    }
    open.add(made);
  }
  if (open !== undefined) writes.push(open.write);
  return { writes, expired };
}

/** An operation that may share an update with others of its key. */
interface Joined {
  readonly address: AddressedKey;
  readonly operation: kv.Operation;
  readonly bytes: number;
}

class OpenUpdate {
  readonly #address: AddressedKey;
  readonly #operations: kv.Operation[] = [];
  #bytes = 0;

  constructor({ address }: Joined) {
    this.#address = address;
  }

  takes({ address, bytes }: Joined): boolean {
    const { type, bucket, key } = this.#address;
    return (
      this.#operations.length < OPERATIONS_MAX &&
      this.#bytes + bytes <= OPERATIONS_BYTES_MAX &&
      address.type === type &&
      address.bucket === bucket &&
      address.key.equals(key)
    );
  }

  add({ bytes, operation }: Joined): void {
    this.#operations.push(operation);
    this.#bytes += bytes;
  }

  get write(): RowWrite {
    return {
      address: this.#address,
      item: { update: { address: this.#address, operations: this.#operations } },
      bytes: this.#address.key.length + this.#bytes + ITEM_OVERHEAD_BYTES,
      rows: this.#operations.length,
      once: undefined,
    };
  }
}

/** Undefined: the row is over. */
function writesOf(given: RowToRestore, nowMs: number): Joined | { writes: RowWrite[] } | undefined {
  const { row } = given;
  const address = addressOfRow(row);
  switch (address.type) {
    case "DATA_TYPE_REGISTER":
    case "DATA_TYPE_MULTI": {
      const writes = row.values.flatMap((value, place) => {
        const ttlMs = ttlOf(value.expiresAtMs, nowMs);
        return ttlMs === undefined ? [] : putOf(given, address, { value, ttlMs, place });
      });
      // A row has its newest sibling first. That one is written last, so that it gets the highest stamp again.
      return writes.length === 0 ? undefined : { writes: writes.reverse() };
    }
    case "DATA_TYPE_COUNTER":
      return countOf(given, address, { path: [], counter: row.counter, expiresAtMs: row.expiresAtMs }, nowMs);
    case "DATA_TYPE_FLAG":
      return joined(address, { flagSet: row.flag }, row.expiresAtMs, nowMs);
    default:
      return elementOf(given, address, nowMs);
  }
}

interface Lasting {
  readonly value: kv.Value__Output;
  readonly ttlMs: string;
  /** Among all values of the row: when the restore is repeated, some of the others may have ended. */
  readonly place: number;
}

function putOf({ name }: RowToRestore, address: AddressedKey, { place, ttlMs, value }: Lasting): RowWrite {
  const { data, encoding } = value;
  const put = { address, value: { data, encoding }, ttlMs };
  const isOnce = address.type === "DATA_TYPE_MULTI";
  return {
    address,
    item: isOnce ? { put, requestId: requestIdOf(name, address, place) } : { put },
    bytes: address.key.length + data.length + ITEM_OVERHEAD_BYTES,
    rows: 1,
    once: isOnce ? { kind: "sibling", value } : undefined,
  };
}

interface Counted {
  readonly path: Buffer[];
  readonly counter: string;
  readonly expiresAtMs: string;
}

function countOf(
  { isCleared = false, name }: RowToRestore,
  address: AddressedKey,
  { path, counter, expiresAtMs }: Counted,
  nowMs: number,
): { writes: RowWrite[] } | undefined {
  const ttlMs = ttlOf(expiresAtMs, nowMs);
  if (ttlMs === undefined) return undefined;
  const write: RowWrite = {
    address,
    item: {
      update: { address, operations: [{ path, counterAdd: counter, ttlMs }] },
      requestId: requestIdOf(name, address, 0),
    },
    bytes: address.key.length + bytesOf(path) + ITEM_OVERHEAD_BYTES,
    rows: 1,
    once: { kind: "count", path, isCleared },
  };
  return { writes: [write] };
}

/** A member of a set, or a leaf of a map. */
function elementOf(
  given: RowToRestore,
  address: AddressedKey,
  nowMs: number,
): Joined | { writes: RowWrite[] } | undefined {
  const { element } = given.row;
  if (element === null) throw new RangeError("a row of a set or a map has no element");
  const { expiresAtMs, member, path, type, values } = element;
  // Members of a set may come without the type of a leaf: there is only one.
  const leaf = address.type === "DATA_TYPE_SET" ? "DATA_TYPE_SET" : knownType(type);
  switch (leaf) {
    case "DATA_TYPE_SET":
      return joined(address, { path, setAdd: { members: [member] } }, expiresAtMs, nowMs);
    case "DATA_TYPE_FLAG":
      return joined(address, { path, flagSet: element.flag }, expiresAtMs, nowMs);
    case "DATA_TYPE_COUNTER":
      return countOf(given, address, element, nowMs);
    default: {
      const [value] = values;
      if (leaf !== "DATA_TYPE_REGISTER" || value === undefined)
        throw new RangeError("a leaf of a map has no value");
      const { data, encoding } = value;
      return joined(address, { path, put: { data, encoding } }, value.expiresAtMs, nowMs);
    }
  }
}

function joined(
  address: AddressedKey,
  action: kv.Operation,
  expiresAtMs: string,
  nowMs: number,
): Joined | undefined {
  const ttlMs = ttlOf(expiresAtMs, nowMs);
  if (ttlMs === undefined) return undefined;
  const { path = [], put, setAdd } = action;
  const bytes = bytesOf(path) + bytesOf(setAdd?.members ?? []) + (put?.data?.length ?? 0);
  return { address, operation: { ...action, ttlMs }, bytes };
}

const PART_OVERHEAD_BYTES = 16;

function bytesOf(parts: readonly (Uint8Array | string)[]): number {
  return parts.reduce((bytes, part) => bytes + part.length + PART_OVERHEAD_BYTES, PART_OVERHEAD_BYTES);
}

/** What is left of its time; undefined: nothing. */
function ttlOf(expiresAtMs: string, nowMs: number): string | undefined {
  if (Number(expiresAtMs) === 0) return NEVER_EXPIRES;
  const leftMs = Number(expiresAtMs) - Math.ceil(nowMs);
  return leftMs > 0 ? String(leftMs) : undefined;
}

/** Why every cluster refuses the writes that would put the row back, whatever its settings are. Undefined: it may take them. */
export function foreseenRefusal(
  { counter, element, values }: Pick<admin.PartitionRow__Output, "counter" | "element" | "values">,
  nowMs: number,
): AtollError | undefined {
  const siblings = values.filter(({ expiresAtMs }) => ttlOf(expiresAtMs, nowMs) !== undefined);
  // Regions that were apart may each have put siblings up to the limit.
  if (siblings.length > 1 && siblings.reduce((bytes, { data }) => bytes + data.length, 0) > SIBLING_BYTES_MAX)
    return new AtollError({
      code: "FAILED_PRECONDITION",
      reason: "TOO_MANY_SIBLINGS",
      message: `siblings of more than ${SIBLING_BYTES_MAX} bytes together cannot be brought back by puts`,
    });
  if (Number.isSafeInteger(Number(element?.counter ?? counter))) return undefined;
  return new AtollError({
    code: "OUT_OF_RANGE",
    reason: undefined,
    message: "a count beyond 2^53 - 1 cannot be brought back by one write",
  });
}

function requestIdOf(name: string, address: AddressedKey, place: number): Buffer {
  return derivedRequestId({ text: name, isFirst: true }, address, place);
}

/** @throws RangeError for a type that only a newer version knows */
export function addressOfRow({ bucket, key, type }: admin.PartitionRow__Output): AddressedKey {
  return { type: knownType(type), bucket, key };
}

function knownType(type: kv.DataType__Output): KeyType {
  if (typeof type === "string" && type !== "DATA_TYPE_UNSPECIFIED") return type;
  throw new RangeError("a row has a type that only a newer version knows");
}

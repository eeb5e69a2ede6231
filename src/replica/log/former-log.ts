/**
 * The log of a partition as format 1 has it, with a record for each entry and one for each request id. A node keeps its logs so until
 * its upgrade is finalized, because the version before it has to be able to open the folder at any time.
 */
import type { Actor, Dot, VersionVector } from "../../causality/index.js";
import {
  type LogEntry,
  openUnlessDamaged,
  type RequestRecord,
  type RowKey,
  readLogEntry,
  readRequestRecord,
  sealRecord,
  writeLogEntry,
  writeRequestRecord,
} from "../../codec/index.js";
import { knob } from "../../runtime/index.js";
import {
  type GroupCommit,
  logEntryRange,
  logKey,
  logRanges,
  requestKey,
  type StoreKeyRange,
} from "../../storage/index.js";
import {
  dotsOfChunk,
  type LogView,
  type PartitionLog,
  partsOfRequest,
  type ReadRecord,
} from "./partition-log.js";

const UNREADABLE = Buffer.alloc(1);
const ENTRY_BYTES_GUESS = 128;
/** Key 19, version 1, actor 8, counter about 3, stamp 8, checksum 4. */
const REQUEST_RECORD_BYTES = 43;
/** Each costs a read from the store. */
const TRIMMED_AT_ONCE = 256;

/** The replica's clock and floor, as they are at any time. */
interface Bounds {
  readonly clock: VersionVector;
  readonly floor: VersionVector;
}

export class FormerLog implements PartitionLog {
  readonly hasLostRequests = false;
  readonly #partition: number;
  readonly #commit: GroupCommit;
  readonly #bounds: Bounds;
  /** Entries up to here were removed. Below the floor with which the process began, some may be left until the logs are converted. */
  readonly #trimmed: VersionVector;
  #entryBytes = ENTRY_BYTES_GUESS;

  constructor(partition: number, commit: GroupCommit, bounds: Bounds) {
    this.#partition = partition;
    this.#commit = commit;
    this.#bounds = bounds;
    this.#trimmed = bounds.floor.copy();
  }

  get entryBytes(): number {
    return this.#entryBytes;
  }

  get entryRange(): StoreKeyRange {
    return logEntryRange(this.#partition, true);
  }

  add(actor: Actor, counter: number, entry: LogEntry): void {
    const key = logKey(this.#partition, actor, counter);
    const record = sealRecord(key, (writer) => writeLogEntry(writer, entry));
    this.#commit.put(key, record);
    const idBytes = entry.requestId === undefined ? 0 : REQUEST_RECORD_BYTES;
    this.#entryBytes += (key.length + record.length + idBytes - this.#entryBytes) / 64;
    if (entry.requestId === undefined) return;
    const idKey = requestKey(this.#partition, entry.requestId);
    const last = { actor, counter: counter + entry.following, hlc: entry.hlc };
    this.#commit.put(
      idKey,
      sealRecord(idKey, (writer) => writeRequestRecord(writer, last)),
    );
  }

  addChunk(number: number, record: Buffer): void {
    for (const { actor, counter, entry } of dotsOfChunk(this.#partition, number, record))
      this.add(actor, counter, entry.isLostInPart === true ? { ...entry, requestId: undefined } : entry);
  }

  read(actor: Actor, counter: number): LogEntry | undefined {
    return readEntry(this.#partition, { actor, counter }, (key) => this.#commit.readPending(key));
  }

  /** An entry that cannot be read counts, too. */
  *countersAfter(actor: Actor, above: number): Generator<number> {
    for (const counter of countersAfter(this.#bounds, actor, above))
      if (this.#commit.readPending(logKey(this.#partition, actor, counter)) !== undefined) yield counter;
  }

  actorsAhead(): readonly Actor[] {
    return [];
  }

  findRequest(requestId: string): RequestRecord | "damaged" | undefined {
    const key = requestKey(this.#partition, requestId);
    const record = this.#commit.readPending(key);
    if (record === undefined) return undefined;
    return openUnlessDamaged(key, record, readRequestRecord) ?? "damaged";
  }

  dropRequest(actor: Actor, counter: number, rowKey: RowKey): void {
    const entry = this.read(actor, counter);
    const requestId = entry?.requestId;
    if (entry?.rowKey !== rowKey || requestId === undefined) return;
    const parts = partsOfRequest(this, { actor, counter }, entry);
    for (const part of parts) {
      const known = this.read(actor, part);
      if (known !== undefined) this.add(actor, part, { ...known, requestId: undefined });
    }
    this.#commit.put(requestKey(this.#partition, requestId), parts.length === 1 ? undefined : UNREADABLE);
  }

  trim(upTo: VersionVector, floor: VersionVector): ReturnType<PartitionLog["trim"]> {
    const limit = knob("trim-entries", TRIMMED_AT_ONCE);
    let [entries, looked] = [0, 0];
    for (const [actor, counter] of upTo.entries())
      for (let next = this.#trimmed.get(actor) + 1; next <= counter; next++) {
        if (looked++ >= limit) return { upTo: this.#trimmed, entries, isDone: false };
        if (this.#remove(actor, next)) entries++;
        // A full sync has raised the floor, and there are no entries below it.
        else next = Math.max(next, Math.min(counter, floor.counterOf(actor)));
        this.#trimmed.raise(actor, next);
      }
    return { upTo: this.#trimmed, entries, isDone: true };
  }

  noteLoss(): void {
    // Format 1 has no place for it.
  }

  noteAged(): void {
    // Nothing is kept in memory.
  }

  durable(readRecord: ReadRecord): LogView {
    const partition = this.#partition;
    const bounds = { clock: this.#bounds.clock.copy(), floor: this.#bounds.floor.copy() };
    return {
      keyOf: ({ actor, counter }) => logKey(partition, actor, counter),
      read: (actor, counter) => readEntry(partition, { actor, counter }, readRecord),
      *dotsAfter(after) {
        for (const [actor] of bounds.clock.entries()) {
          if (after !== undefined && actor < after.actor) continue;
          for (const counter of countersAfter(bounds, actor, after?.actor === actor ? after.counter : 0))
            yield { actor, counter };
        }
      },
      chunksAfter: () => undefined,
    };
  }

  clear(): readonly StoreKeyRange[] {
    return logRanges(this.#partition, true);
  }

  /** Returns whether the entry could be read. One that is not there costs no write, for after a start the floor may be behind what was trimmed. */
  #remove(actor: Actor, counter: number): boolean {
    const key = logKey(this.#partition, actor, counter);
    const record = this.#commit.readPending(key);
    if (record === undefined) return false;
    const entry = openUnlessDamaged(key, record, readLogEntry);
    this.#commit.put(key, undefined);
    const requestId = entry?.requestId;
    if (requestId !== undefined && entry?.following === 0)
      this.#commit.put(requestKey(this.#partition, requestId), undefined);
    return entry !== undefined;
  }
}

/** The counters that may have an entry. */
function* countersAfter({ clock, floor }: Bounds, actor: Actor, above: number): Generator<number> {
  const last = clock.counterOf(actor);
  for (let counter = Math.max(above, floor.counterOf(actor)) + 1; counter <= last; counter++) yield counter;
}

function readEntry(partition: number, { actor, counter }: Dot, readRecord: ReadRecord): LogEntry | undefined {
  const key = logKey(partition, actor, counter);
  const record = readRecord(key);
  return record && openUnlessDamaged(key, record, readLogEntry);
}

/**
 * Converts the logs of a data folder of format 1, which has a record for each log entry and one for each request id. Each batch
 * takes some entries away and adds them as chunks, so the conversion goes on where it was when the process ended.
 */
import {
  headOf,
  type LoggedDot,
  openUnlessDamaged,
  readLogEntry,
  readRequestRecord,
  sealRecord,
  writeChunkHead,
  writeLoggedDots,
} from "../../codec/index.js";
import { lossIn } from "../../replica/index.js";
import { type Change, type Entry, knob, type Runtime, type Store } from "../../runtime/index.js";
import {
  addressOfChunk,
  bytesOf,
  chunkHeadKey,
  chunkHeadRange,
  chunkKey,
  dotOfLogKey,
  formerLogRange,
  partitionOfKey,
  requestRange,
  type StoreKey,
  type StoreKeyRange,
} from "../../storage/index.js";
import { readAll } from "./read-all.js";

const PAGE_ENTRIES = 1_024;
/** Progress is logged each time that so many records were converted. */
const TOLD_RECORDS = 200_000;

type Done = (error: Error | undefined) => void;

/** Makes the changes for a page of records. No chunk has `number` or the next one. */
type ChangesOf = (entries: readonly Entry[], number: number) => Change[];

/** Does nothing if the logs were converted before. */
export function convertLogs(runtime: Pick<Runtime, "log">, store: Store, done: Done): void {
  hasAny(store, [formerLogRange(), requestRange()], (error, isDue) => {
    if (error !== undefined || !isDue) return done(error);
    let last = 0;
    const note = (key: StoreKey): void => {
      last = Math.max(last, addressOfChunk(key).number);
    };
    readAll(store, chunkHeadRange, note, (failure) => {
      if (failure !== undefined) return done(failure);
      const conversion = new Conversion(runtime, store, last);
      conversion.run(formerLogRange, chunksOf, (cause) => {
        // The entries have their request ids. What is left to find out is whether some of these cannot be read.
        if (cause === undefined) conversion.run(requestRange, lossesOf, done);
        else done(cause);
      });
    });
  });
}

function hasAny(
  store: Store,
  [range, ...others]: readonly StoreKeyRange[],
  done: (error: Error | undefined, hasAny: boolean) => void,
): void {
  if (range === undefined) return done(undefined, false);
  store.scan(bytesOf(range), 1, (error, entries) => {
    if (error !== undefined || entries.length > 0) done(error, true);
    else hasAny(store, others, done);
  });
}

class Conversion {
  readonly #log: Runtime["log"];
  readonly #store: Store;
  #number: number;
  #converted = 0;

  /** @param number that of the last chunk that there is */
  constructor({ log }: Pick<Runtime, "log">, store: Store, number: number) {
    this.#log = log;
    this.#store = store;
    this.#number = number + 1;
  }

  run(rangeAfter: (after?: StoreKey) => StoreKeyRange, changesOf: ChangesOf, done: Done): void {
    const next = (after?: StoreKey): void => {
      const limit = knob("stored-page-entries", PAGE_ENTRIES);
      this.#store.scan(bytesOf(rangeAfter(after)), limit, (error, entries) => {
        const last = entries.at(-1);
        if (error !== undefined || last === undefined) return done(error);
        this.#tell(entries.length);
        const removals = entries.map(([key]) => ({ key, value: undefined }));
        this.#number += 2;
        this.#store.write([...changesOf(entries, this.#number), ...removals], true, (failure) => {
          if (failure === undefined) next(last[0].toString("latin1") as StoreKey);
          else done(failure);
        });
      });
    };
    next();
  }

  #tell(more: number): void {
    const before = this.#converted;
    this.#converted += more;
    if (before === 0 || Math.floor(before / TOLD_RECORDS) < Math.floor(this.#converted / TOLD_RECORDS))
      this.#log.warn(
        { records: this.#converted },
        "converting the logs of the version before; the node takes requests after that",
      );
  }
}

function chunksOf(entries: readonly Entry[], number: number): Change[] {
  const byPartition = new Map<number, LoggedDot[]>();
  const damaged = new Set<number>();
  for (const [bytes, record] of entries) {
    const key = bytes.toString("latin1") as StoreKey;
    const partition = partitionOfKey(key);
    const dots = byPartition.get(partition) ?? [];
    byPartition.set(partition, dots);
    const entry = openUnlessDamaged(key, record, readLogEntry);
    if (entry === undefined) damaged.add(partition);
    else dots.push({ partition, ...dotOfLogKey(key), entry });
  }
  return [...byPartition].flatMap(([partition, dots]) => {
    const [key, headKey] = [chunkKey(partition, number), chunkHeadKey(partition, number)];
    const head = sealRecord(headKey, (writer) => writeChunkHead(writer, headOf(dots)));
    return [
      { key, value: sealRecord(key, (writer) => writeLoggedDots(writer, dots)) },
      { key: headKey, value: head },
    ]
      .concat(damaged.has(partition) ? lossIn(partition, number + 1) : [])
      .map(changeOf);
  });
}

function lossesOf(entries: readonly Entry[], number: number): Change[] {
  const damaged = new Set<number>();
  for (const [bytes, record] of entries) {
    const key = bytes.toString("latin1") as StoreKey;
    if (openUnlessDamaged(key, record, readRequestRecord) === undefined) damaged.add(partitionOfKey(key));
  }
  return [...damaged].map((partition) => changeOf(lossIn(partition, number + 1)));
}

function changeOf({ key, value }: { readonly key: StoreKey; readonly value: Buffer }): Change {
  return { key: Buffer.from(key, "latin1"), value };
}

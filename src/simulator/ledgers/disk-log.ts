/**
 * Shows the logs on a disk entry by entry, each with a key of its own, whether the journal has it or a chunk. So observers need
 * not know how logs are stored.
 */
import {
  type LoggedDot,
  openUnlessDamaged,
  readLoggedDots,
  sealRecord,
  writeLogEntry,
} from "../../codec/index.js";
import type { SimulatedHost, WorldObserver } from "../../runtime/simulated/index.js";
import {
  addressOfChunk,
  formerLogRange,
  journalRange,
  logKey,
  numberOfJournal,
  type StoreKey,
  type StoreKeyRange,
} from "../../storage/index.js";
import { recordsOn } from "./disk-record.js";

type Batch = Parameters<WorldObserver["batchWritten"]>[1];

/** The batch with what it adds to the logs. A chunk adds something if it was copied from another node, or written anew. */
export function withLogEntries(batch: Batch): Batch {
  const record = batch.find(({ key, value }) => key.startsWith("j") && value !== undefined);
  const number = record && numberOfJournal(record.key as StoreKey);
  const isAdding = (key: string): boolean =>
    key.startsWith("j") || (key.startsWith("k") && addressOfChunk(key as StoreKey).number !== number);
  const entries: Batch[number][] = [];
  for (const { key, value } of batch)
    if (value !== undefined && isAdding(key))
      for (const dot of openUnlessDamaged(key, value, readLoggedDots) ?? []) entries.push(entryOf(dot));
  return entries.length === 0 ? batch : batch.concat(entries);
}

/** All entries of all logs on a disk, of whichever format. The later one of the same dot counts. */
export function logEntriesOn(host: Pick<SimulatedHost, "disk">): ReadonlyMap<string, Buffer> {
  const dotsIn = (range: StoreKeyRange): LoggedDot[] =>
    [...recordsOn(host, range)].flatMap(
      ([key, record]) => openUnlessDamaged(key, record, readLoggedDots) ?? [],
    );
  const dots = [...dotsIn(CHUNKS), ...dotsIn(journalRange())];
  return new Map([
    ...recordsOn(host, formerLogRange()),
    ...dots.map(entryOf).map(({ key, value }) => [key, value] as const),
  ]);
}

const CHUNKS = { from: "k", to: "l" } as StoreKeyRange;

function entryOf({ actor, counter, entry, partition }: LoggedDot): {
  readonly key: string;
  readonly value: Buffer;
} {
  const key = logKey(partition, actor, counter);
  return { key, value: sealRecord(key, (writer) => writeLogEntry(writer, entry)) };
}

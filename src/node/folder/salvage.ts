/**
 * Takes over rows whose clock cannot be trusted: of a store that was repaired, any part of which may be gone, or be as it
 * once was, or of a partition whose clock is damaged. The replicas forget their clocks, and keep their rows as what each
 * is for certain: some dots, known to have lived. A full sync from the others then joins what they have; what only this
 * store had is not lost, and is announced as rows of a past actor are. Without those marks a dot that no clock covers
 * would look like one that everybody has seen. A row that cannot be read is gone.
 */
import { Context, VersionVector } from "../../causality/index.js";
import { openUnlessDamaged, type RowKey, readRow, sealRecord, writeRow } from "../../codec/index.js";
import { fetchedKey, forgottenKey, lossIn, newDoubt } from "../../replica/index.js";
import { catchUpKey } from "../../replication/index.js";
import {
  type Change,
  type Entry,
  type KeyRange,
  type Store,
  StoreError,
  type StoreSnapshot,
} from "../../runtime/index.js";
import { aheadKey, rowKeyOf, rowRange, type StoreKey, sketchKey } from "../../storage/index.js";
import { partitionChange } from "./stored-state.js";

/** Rows may be large, and a page is in memory several times while it is written. */
const PAGE = { entries: 500, bytes: 4 * 1024 * 1024 };
/** A node may hold tens of thousands of partitions. */
const PARTITIONS_A_FLUSH = 256;

/**
 * Calls back once all of it is durable; until then it is done again from the start by the next opening.
 * @param hasLostLogs parts of the logs may be gone, too. Nothing else in the store shows that, and rows may have writes whose request
 *   ids are lost
 */
export function salvage(
  store: Store,
  held: readonly number[],
  hasLostLogs: boolean,
  done: (error: Error | undefined) => void,
): void {
  let changes: Change[] = [];
  const salvageFrom = (at: number): void => {
    const partition = held[at];
    if (partition === undefined) return done(undefined);
    // Its rows first: what says that they are to be salvaged is the clock that is still there.
    salvageRows(store, partition, undefined, (failure) => {
      if (failure !== undefined) return done(failure);
      const { key, value } = lossIn(partition);
      changes.push(...emptyPartition(partition), ...(hasLostLogs ? [{ key: bytesOf(key), value }] : []));
      const next = at + 1;
      if (next < held.length && next % PARTITIONS_A_FLUSH !== 0) return salvageFrom(next);
      store.write(changes, true, (error) => (error === undefined ? salvageFrom(next) : done(error)));
      changes = [];
    });
  };
  salvageFrom(0);
}

/** Calls back with those of the partitions of which the store has a row. */
export function partitionsWithRows(
  store: Store,
  partitions: readonly number[],
  done: (error: Error | undefined, found: readonly number[]) => void,
): void {
  const found: number[] = [];
  const lookFrom = (at: number): void => {
    const partition = partitions[at];
    if (partition === undefined) return done(undefined, found);
    const { from, to } = rowRange(partition);
    store.scan({ from: bytesOf(from), to: bytesOf(to) }, 1, (error, entries) => {
      if (error !== undefined) return done(error, found);
      if (entries.length > 0) found.push(partition);
      lookFrom(at + 1);
    });
  };
  lookFrom(0);
}

function salvageRows(
  store: Store,
  partition: number,
  after: RowKey | undefined,
  done: (error?: Error) => void,
): void {
  const { from, to } = rowRange(partition, after);
  const rows = { from: bytesOf(from), to: bytesOf(to) };
  let snapshot: StoreSnapshot;
  try {
    // Only snapshots have pages that are bounded in bytes. Each page has its own, so that the disk keeps no rows that were replaced.
    snapshot = store.snapshot([rows]);
  } catch (error) {
    if (error instanceof StoreError) return done(error);
    throw error;
  }
  readPage(snapshot, rows, (error, { entries, isLast }) => {
    snapshot.close();
    const [last] = entries.at(-1) ?? [];
    if (error !== undefined || last === undefined) return done(error);
    store.write(
      entries.flatMap((entry) => salvagedRow(partition, entry)),
      true,
      (failure) => {
        if (failure !== undefined || isLast) return done(failure);
        salvageRows(store, partition, rowKeyOf(last.toString("latin1") as StoreKey), done);
      },
    );
  });
}

function readPage(
  snapshot: StoreSnapshot,
  range: KeyRange,
  done: Parameters<StoreSnapshot["scan"]>[2],
): void {
  snapshot.scan(range, PAGE, (error, page) => {
    if (error !== undefined) done(error, page);
    else snapshot.verify((fault) => done(fault, page));
  });
}

function salvagedRow(partition: number, [key, record]: Entry): Change[] {
  const storeKey = key.toString("latin1") as StoreKey;
  const mark = bytesOf(aheadKey(partition, rowKeyOf(storeKey)));
  const row = openUnlessDamaged(storeKey, record, readRow);
  if (row === undefined || row.live.length === 0)
    return [
      { key, value: undefined },
      { key: mark, value: undefined },
    ];
  const known = { live: row.live, ahead: row.ahead.joined(Context.ofDots(row.live)), damagedAt: undefined };
  return [
    { key, value: sealRecord(storeKey, (writer) => writeRow(writer, known)) },
    { key: mark, value: Buffer.alloc(0) },
  ];
}

/** The sketch, a catch-up under way and the last counters of past actors go with the clock, because they speak of rows that may be gone. */
function emptyPartition(partition: number): Change[] {
  const record = { clock: new VersionVector(), floor: new VersionVector(), doubt: newDoubt("empty") };
  return [
    partitionChange(partition, record),
    { key: bytesOf(sketchKey(partition)), value: undefined },
    { key: bytesOf(catchUpKey(partition)), value: undefined },
    { key: bytesOf(fetchedKey(partition)), value: undefined },
    { key: bytesOf(forgottenKey(partition)), value: undefined },
  ];
}

function bytesOf(key: StoreKey): Buffer {
  return Buffer.from(key, "latin1");
}

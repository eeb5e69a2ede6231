/**
 * Digests of live data, for operators and tests. Two replicas with equal data have equal digests. Tombstones are left
 * out because replicas purge them at different times, and so is everything that is a replica's own.
 */
import type { RowKey } from "../../codec/index.js";
import { hash64, rowDigest } from "../../codec/index.js";
import { type PartitionReplica, rowBytes } from "../../replica/index.js";
import { knob, StoreError } from "../../runtime/index.js";
import type { DigestProgress, DigestReport } from "../node-api.js";

/** One turn reads at most so many rows, and about so many bytes, because live requests wait for it. */
const PAGE_ROWS = 128;
const TURN_BYTES = 256 * 1024;

interface DigestHooks {
  /** Calls back in a later turn. */
  pause(next: () => void): void;
  /** Called before the rows of each turn are read. If it returns false, the digest stops, and `done` is not called. */
  advanced(progress: DigestProgress): boolean;
  done(error: Error | undefined, report: DigestReport | undefined): void;
}

interface PartitionDigest {
  digest: bigint;
  rows: number;
}

export function digestOf(
  replicas: readonly PartitionReplica[],
  { advanced, done, pause }: DigestHooks,
): void {
  const partitions = new Map<number, string>();
  const queue = [...replicas].sort((a, b) => a.partition - b.partition);
  let rows = 0;
  const next = (): void => {
    const replica = queue.shift();
    if (replica === undefined) {
      const text = [...partitions].map(([partition, digest]) => `${partition}=${digest}`).join(",");
      return done(undefined, { partitions, all: hex(hash64(text)), rows });
    }
    const digest: PartitionDigest = { digest: 0n, rows: 0 };
    const partitionsDone = replicas.length - queue.length - 1;
    const goesOn = (): boolean =>
      advanced({ partitionsDone, partitionsTotal: replicas.length, rowsRead: rows + digest.rows });
    addRows({ replica, digest, pause, goesOn }, undefined, (error) => {
      if (error !== undefined) return done(error, undefined);
      // A partition that has left the node meanwhile was being emptied while it was read.
      if (replica.isHeld) {
        partitions.set(replica.partition, hex(digest.digest));
        rows += digest.rows;
      }
      next();
    });
  };
  next();
}

interface Reading {
  readonly replica: PartitionReplica;
  readonly digest: PartitionDigest;
  readonly pause: DigestHooks["pause"];
  readonly goesOn: () => boolean;
}

/** Rows are combined with exclusive or: their order does not matter. */
function addRows(
  reading: Reading,
  after: RowKey | undefined,
  done: (error: Error | undefined) => void,
): void {
  reading.replica.rows.scan(after, knob("digest-page-rows", PAGE_ROWS), "durable", (error, rowKeys) => {
    if (error !== undefined) return done(error);
    addPage(reading, rowKeys, 0, (unreadable) => {
      if (unreadable !== undefined || rowKeys.length < knob("digest-page-rows", PAGE_ROWS)) done(unreadable);
      else addRows(reading, rowKeys.at(-1), done);
    });
  });
}

function addPage(
  reading: Reading,
  rowKeys: readonly RowKey[],
  from: number,
  done: (error: Error | undefined) => void,
): void {
  const { digest, goesOn, pause, replica } = reading;
  if (!goesOn()) return;
  let at = from;
  try {
    for (let bytes = 0; at < rowKeys.length && bytes < TURN_BYTES; at++) {
      const rowKey = rowKeys[at];
      if (rowKey !== undefined) bytes += addRow(replica, digest, rowKey);
    }
  } catch (unreadable) {
    // Whoever asks hears of it, and the node ends for it.
    if (unreadable instanceof StoreError) done(unreadable);
    throw unreadable;
  }
  if (at === rowKeys.length) done(undefined);
  else pause(() => addPage(reading, rowKeys, at, done));
}

/** @returns how large the row is */
function addRow(replica: PartitionReplica, digest: PartitionDigest, rowKey: RowKey): number {
  const row = replica.rows.readDurable(rowKey);
  const live = row.live.filter((dot) => !dot.payload.isTombstone);
  if (live.length > 0) {
    digest.digest ^= rowDigest(rowKey, live);
    digest.rows++;
  }
  return rowBytes(row);
}

function hex(value: bigint): string {
  return value.toString(16).padStart(16, "0");
}

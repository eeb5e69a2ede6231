/**
 * Puts rows of a backup back, many at a time, so that it can be repeated: what a restore wrote before it was interrupted
 * counts once.
 */
import { randomBytes } from "node:crypto";
import { setTimeout as pause } from "node:timers/promises";
import type { kv } from "../../wire/index.js";
import { halvesOf, inParallel, runBatch } from "../calls/batch.js";
import { ITEM_OVERHEAD_BYTES, writeMethod } from "../calls/batch-calls.js";
import { BucketCalls } from "../calls/bucket-calls.js";
import { isOverLimit, LimitWaits } from "../calls/limit-waits.js";
import type { CallTerms } from "../connection/call-terms.js";
import { AtollError } from "../errors/atoll-error.js";
import { attemptFailure, isTooLarge } from "../errors/attempt-failure.js";
import type { Dispatcher } from "../routing/dispatcher.js";
import type { AddressedKey } from "../values/key.js";
import type { ReadPatience } from "./partition-reads.js";
import { withSilentReplicas } from "./row-replicas.js";
import { type RowToRestore, type RowWrite, rowWrites } from "./row-requests.js";

/** What came of the rows that were given. Each is in one of the three. */
export interface RowsRestored {
  readonly written: number;
  /** Their time is over, so they were left out. */
  readonly expired: number;
  /** The cluster will never take them, for a limit that it has. Of a multi, some siblings may be written. */
  readonly refused: readonly RowRefusal[];
}

/** Rows of one key that the cluster refused, and why. */
export interface RowRefusal extends AddressedKey {
  readonly rows: number;
  readonly error: AtollError;
}

/** How to write them. */
export interface RestoreOptions extends ReadPatience {
  /** Some of the rows may have been written before, under the same names. */
  readonly isRepeated: boolean;
}

/** Nodes restart and lose each other: a batch is sent so often before the restore gives up. Waits for a user's limit are extra. */
const ROUNDS_MAX = 8;
const PAUSE_MS_MIN = 100;
const PAUSE_MS_MAX = 10_000;
const LOOKS_IN_FLIGHT_MAX = 16;
/** A write that says so may have been sent before: the nodes look for it. */
const REPEATED = { text: "restore", isFirst: false };

/** @throws AtollError when the cluster cannot take the rows now. What was written stays, and the rows can be given again. */
export async function restoreRows(
  dispatcher: Dispatcher,
  rows: readonly RowToRestore[],
  options: RestoreOptions,
): Promise<RowsRestored> {
  const { expired, writes } = rowWrites(rows, Date.now());
  const refused = await writeInRounds(dispatcher, writes, options);
  const rowsRefused = refused.reduce((sum, refusal) => sum + refusal.rows, 0);
  return { written: rows.length - expired - rowsRefused, expired, refused };
}

/**
 * Deletes keys with all that they hold.
 * @throws AtollError when the cluster cannot do it now, or does not want to. Some may be gone by then.
 */
export async function deleteKeys(
  dispatcher: Dispatcher,
  keys: readonly AddressedKey[],
  patience: ReadPatience,
): Promise<void> {
  const writes = keys.map((address) => ({
    address,
    item: { delete: { address } },
    bytes: address.key.length + ITEM_OVERHEAD_BYTES,
    rows: 1,
    once: undefined,
  }));
  const [refusal] = await writeInRounds(dispatcher, writes, { ...patience, isRepeated: false });
  if (refusal !== undefined) throw refusal.error;
}

/**
 * Finds out whether the partition of a key takes values, and changes no row. One update adds a random member to the set of the same name,
 * and removes it again. A nearly full disk refuses that like any other addition. Other lasting refusals say nothing about room.
 * @throws AtollError when the partition takes no values now
 */
export async function requireRoom(
  dispatcher: Dispatcher,
  { bucket, key }: AddressedKey,
  patience: ReadPatience,
): Promise<void> {
  const address: AddressedKey = { type: "DATA_TYPE_SET", bucket, key };
  const members = [randomBytes(16)];
  const item = { update: { address, operations: [{ setAdd: { members } }, { setRemove: { members } }] } };
  // An update of one row is never sent in halves.
  const probe = { address, item, bytes: key.length + ITEM_OVERHEAD_BYTES, rows: 1, once: undefined };
  await writeInRounds(dispatcher, [probe], { ...patience, isRepeated: false });
}

/** Until each write is made or refused. */
async function writeInRounds(
  dispatcher: Dispatcher,
  writes: readonly RowWrite[],
  { isRepeated, signal, timeoutMs }: RestoreOptions,
): Promise<readonly RowRefusal[]> {
  const refused = new Map<string, RowRefusal>();
  const waits = new LimitWaits();
  let pending = writes;
  /** They may have been sent before. */
  const inDoubt = new Set(isRepeated ? writes : []);
  for (let round = 1; pending.length > 0;) {
    const terms = dispatcher.terms({ consistency: "LOCAL_QUORUM", timeoutMs, signal }, undefined);
    let failure: AtollError | undefined;
    const failed: RowWrite[] = [];
    for (const { error, write } of await writeAll(dispatcher, terms, pending, inDoubt)) {
      // This says nothing about the row. The restore stops, and can go on with other credentials or rights.
      if (error.code === "UNAUTHENTICATED" || error.code === "PERMISSION_DENIED") throw error;
      if (mayPass(error)) {
        if (error.maybeApplied) inDoubt.add(write);
        if (failure === undefined || isOverLimit(failure)) failure = error;
        failed.push(write);
      } else if (isTooLong(write, error)) failed.push(...halvesOfUpdate(write));
      else {
        const { address, rows } = write;
        const row = siblingsOf(write) ?? String(refused.size);
        // Several siblings are one row.
        if (!refused.has(row)) refused.set(row, { ...address, rows, error });
      }
    }
    if (failed.length < pending.length) waits.succeeded();
    pending = failed;
    if (failure === undefined) continue;
    if (signal.aborted) throw AtollError.cancelled(signal.reason);
    // An abort is noticed by the next round.
    if (isOverLimit(failure)) {
      if (!(await waits.mayRetry(failure, signal)) && !signal.aborted) throw failure;
    } else {
      if (round >= ROUNDS_MAX) {
        const replicas = failed.flatMap(({ address }) =>
          dispatcher.replicasOf(dispatcher.partitionOf(address.bucket, address.key)),
        );
        throw await withSilentReplicas(failure, new Set(replicas), dispatcher.clusterId, signal);
      }
      await pause(Math.min(PAUSE_MS_MAX, PAUSE_MS_MIN * 2 ** round), undefined, { signal }).catch(() => {});
      round += 1;
    }
  }
  return [...refused.values()];
}

/** Whether the cluster has a lower limit than usual for the operations of one update, or for a message. */
function isTooLong({ rows }: RowWrite, error: AtollError): boolean {
  const { code, metadata } = error;
  const hasTooMany = code === "INVALID_ARGUMENT" && String(metadata.field).endsWith("update.operations");
  return rows > 1 && (hasTooMany || isTooLarge(error));
}

function halvesOfUpdate({ address, bytes, item, once }: RowWrite): RowWrite[] {
  return halvesOf(item.update?.operations ?? []).map((operations) => ({
    ...{ address, once, rows: operations.length, bytes: Math.ceil(bytes / 2) },
    item: { update: { address, operations } },
  }));
}

/** Names the multi that the write adds a sibling to. Undefined: it is of another type. */
function siblingsOf({ address, once }: RowWrite): string | undefined {
  return once?.kind === "sibling" ? `${address.bucket} ${address.key.toString("latin1")}` : undefined;
}

interface FailedWrite {
  readonly write: RowWrite;
  readonly error: AtollError;
}

async function writeAll(
  dispatcher: Dispatcher,
  terms: CallTerms,
  writes: readonly RowWrite[],
  inDoubt: ReadonlySet<RowWrite>,
): Promise<readonly FailedWrite[]> {
  const isToFind = (write: RowWrite): boolean => write.once !== undefined && inDoubt.has(write);
  const free = writes.filter((write) => !isToFind(write));
  const { failed, missing } = await lookFor(dispatcher, terms, writes.filter(isToFind));
  return [
    ...failed,
    ...(await send(dispatcher, terms, free)),
    ...(await send(dispatcher, { ...terms, request: REPEATED }, missing)),
  ];
}

async function send(
  dispatcher: Dispatcher,
  terms: CallTerms,
  writes: readonly RowWrite[],
): Promise<readonly FailedWrite[]> {
  const items = writes.map(({ address, bytes, item }) => ({
    partition: dispatcher.partitionOf(address.bucket, address.key),
    payload: item,
    bytes,
  }));
  const method = writeMethod(terms, (result) => result.put ?? result.update ?? result.delete);
  const results = await runBatch<kv.BatchWriteItem, kv.BatchWriteResponse__Output, object>(
    dispatcher,
    terms,
    items,
    method,
  );
  return writes.flatMap((write, at) => {
    const error = results[at];
    return error instanceof AtollError ? { write, error } : [];
  });
}

/**
 * Which of the writes have not been made yet. A node may still be about to make one, so the others are sent with the names
 * that they had, by which no replica takes them twice.
 */
async function lookFor(
  dispatcher: Dispatcher,
  terms: CallTerms,
  writes: readonly RowWrite[],
): Promise<{ readonly missing: readonly RowWrite[]; readonly failed: readonly FailedWrite[] }> {
  const missing: RowWrite[] = [];
  const failed: FailedWrite[] = [];
  await inParallel([...byPlace(writes).values()], LOOKS_IN_FLIGHT_MAX, async (together) => {
    const [first] = together;
    if (first?.once === undefined) return;
    const path = first.once.kind === "count" ? first.once.path : [];
    try {
      missing.push(...missingOf(together, await readRow(dispatcher, terms, first.address, path)));
    } catch (thrown) {
      const error = AtollError.from(thrown);
      failed.push(...together.map((write) => ({ write, error })));
    }
  });
  return { missing, failed };
}

/** The siblings of one multi are looked for together; a counter is alone. */
function byPlace(writes: readonly RowWrite[]): Map<string, RowWrite[]> {
  const places = new Map<string, RowWrite[]>();
  for (const [at, write] of writes.entries()) {
    const place = siblingsOf(write) ?? String(at);
    const together = places.get(place);
    if (together === undefined) places.set(place, [write]);
    else together.push(write);
  }
  return places;
}

/** Reads the row of a key, or with a path a counter in a map. */
export function readRow(
  dispatcher: Dispatcher,
  terms: CallTerms,
  address: AddressedKey,
  path: readonly Buffer[],
): Promise<kv.GetResponse__Output> {
  const calls = new BucketCalls(dispatcher, address.type, address.bucket, undefined);
  return calls.read(
    address,
    terms,
    path.length > 0 ? { path: [...path], leafType: "DATA_TYPE_COUNTER" } : {},
  );
}

function missingOf(writes: readonly RowWrite[], there: kv.GetResponse__Output): readonly RowWrite[] {
  const left = [...there.values];
  return writes.flatMap((write) => {
    const { once } = write;
    if (once?.kind === "sibling") {
      const { data, encoding } = once.value;
      const at = left.findIndex((value) => value.encoding === encoding && value.data.equals(data));
      if (at === -1) return write;
      left.splice(at, 1);
      return [];
    }
    // A restore writes a count at once, so a counter that exists has got it. That does not hold after a clear in place, because other
    // clients may have added since. The write is then sent again, and its request id keeps it from counting twice.
    return there.found && once?.isCleared !== true ? [] : write;
  });
}

/** Another attempt may do better. */
function mayPass(error: AtollError): boolean {
  const { code, maybeApplied, reason } = error;
  if (maybeApplied || attemptFailure(error).scope !== "answer") return true;
  return (
    code === "UNAVAILABLE" || code === "DEADLINE_EXCEEDED" || reason === "OVERLOADED" || code === "CANCELLED"
  );
}

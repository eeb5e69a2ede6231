/**
 * Finds, before LevelDB opens a store, what it will drop from the store's log.
 *
 * LevelDB passes over what it cannot read in its log, goes on with what follows, and tells nobody but a text file that it
 * never flushes; the log is gone by then. What is missing in the middle shows nowhere: the mark and the clocks are of
 * later. So the log is read here first, by LevelDB's rules, while nothing is lost yet that could show it.
 *
 * LevelDB's numbering of all changes, without gaps, shows also what it is silent about: blocks of zeros, and the unflushed
 * end of an older log that a power cut took while a newer log has gone on.
 */
import { join } from "node:path";
import { filesIn, readIfThere } from "../store-files.js";
import type { Manifest } from "./level-manifest.js";
import { isLog, numberOf } from "./level-names.js";
import { RecordReader } from "./level-records.js";

/** Of a batch: number of its first change u64, number of changes u32. */
const BATCH_HEADER_BYTES = 12;

/** What will not be there once the store is open. */
interface LogDamage {
  /** Of the log, unreadable. */
  readonly droppedBytes: number;
  /** Numbered by later ones, and not there. */
  readonly missingChanges: number;
  /** The logs that bytes are dropped of, or that end too early. */
  readonly names: readonly string[];
}

/**
 * Undefined when LevelDB will read all that was written, but for an end that was cut off: whether that was ever
 * acknowledged the mark tells. Rejects with a `StoreError` when a log cannot be read: LevelDB would drop it.
 * @param folder of the store; one that is not there has no log
 * @param manifest undefined if the store has none that is whole
 */
export async function findLogDamage(
  folder: string,
  manifest: Manifest | undefined,
): Promise<LogDamage | undefined> {
  let droppedBytes = 0;
  let missingChanges = 0;
  // The first batch must follow the last change in the MANIFEST without a gap. Otherwise the oldest log has lost all its batches.
  let next = manifest === undefined ? undefined : manifest.lastChange + 1;
  const damaged = new Set<string>();
  const names = await logsIn(folder, manifest?.logNumber ?? 0);
  let [previous] = names;
  for (const name of names) {
    // Bounded by LevelDB, to little more than a write buffer. One that vanishes is that of another process, which has turned
    // it into a table.
    const log = (await readIfThere(join(folder, name))) ?? Buffer.alloc(0);
    for (const batch of new RecordReader().read(log)) {
      if (typeof batch === "number" || batch.length < BATCH_HEADER_BYTES) {
        const dropped = typeof batch === "number" ? batch : batch.length;
        if (dropped > 0) damaged.add(name);
        droppedBytes += dropped;
        continue;
      }
      const first = Number(batch.readBigUInt64LE(0));
      if (first > (next ?? first)) damaged.add(previous ?? name);
      missingChanges += Math.max(0, first - (next ?? first));
      next = first + batch.readUInt32LE(8);
      previous = name;
    }
  }
  return damaged.size === 0 ? undefined : { droppedBytes, missingChanges, names: [...damaged] };
}

/** Oldest first. LevelDB deletes a log once its changes are in a table, so there are few. */
async function logsIn(folder: string, logNumber: number): Promise<string[]> {
  const logs = (await filesIn(folder)).filter((name) => isLog(name) && numberOf(name) >= logNumber);
  return logs.sort((a, b) => numberOf(a) - numberOf(b));
}

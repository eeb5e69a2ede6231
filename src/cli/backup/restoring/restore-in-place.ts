/**
 * Gives keys of a running cluster the state back that they had in a backup, also where newer data is. Only keys that differ are
 * touched: each is deleted and written again, so that its old state counts as the latest write for every type. A register need not
 * be deleted for that. All other keys are served as always.
 *
 * A cluster whose disks are full takes deletes and refuses rows. So the keys that are new go first, in all partitions, which makes
 * room. Each other key is deleted just before its first row is written, and only if its partition has just been found to take values:
 * whatever ends the restore, few keys have neither state.
 *
 * Which keys differ is found out anew by each run, from what the cluster holds then. So nothing has to be noted, and a run after an
 * interruption does what is left. Partition by partition, the rows of both sides are summed up into a few bytes for each key of the
 * backup. Of keys that are new nothing is kept, because a mistake may have made more of them than there is memory.
 */
import { randomUUID } from "node:crypto";
import type {
  AddressedKey,
  BackupClient,
  PartitionRow,
  PartitionSink,
  RowRefusal,
  RowToRestore,
} from "../../../client/backup.js";
import { addressOfRow, decodeRows, foreseenRefusal, splitFrame } from "../../../client/backup.js";
import { SUBSCRIPTION_BUCKET } from "../../../codec/index.js";
import { failed } from "../../failure.js";
import { BackupSeal } from "../format/backup-seal.js";
import type { OpenBackup } from "../format/manifest.js";
import { ProgressLog } from "../format/progress-log.js";
import { DamagedSegment, SegmentCache } from "../format/segment-reading.js";
import { bytesDone } from "../row-garbage.js";
import { allOrFirstFailure } from "../taking/create-backup.js";
import {
  bytesOf,
  type ChainView,
  damageFailure,
  latestRows,
  type PartitionPlan,
  plansOf,
  refuseDamage,
} from "./chain-rows.js";
import { contentOf, type KeyState, keyIdOf } from "./key-states.js";
import { refuseInterrupted } from "./restore-backup.js";
import { lockRestore, type ProgressFile } from "./restore-lock.js";
import { passOf } from "./row-identities.js";
import type { RowSelection } from "./row-selection.js";

const PARTITIONS_AT_ONCE = 4;
const SEGMENT_BYTES_IN_MEMORY = 16 * 2 ** 20;
/** Of one partition. With more, both sides are read several times. */
const KEYS_IN_MEMORY = 100_000;
/** Decoded, deleted or written at once. */
const BATCH_ROWS = 512;
const BATCH_BYTES = 512 * 1024;
const REFUSALS_KEPT_MAX = 20;

export interface InPlaceOptions {
  readonly client: Pick<
    BackupClient,
    "clusterId" | "partitionCount" | "readPartition" | "requireRoom" | "deleteKeys" | "restore"
  >;
  /** The newest first. */
  readonly chain: readonly OpenBackup[];
  readonly momentMs?: number | undefined;
  readonly selection: RowSelection;
  /** A file that is there as long as it runs: no other restore begins, and a backup that is kept current removes nothing. */
  readonly progress: ProgressFile;
  /** Finds out what differs, and changes nothing. */
  readonly isDryRun: boolean;
  /** Is called whenever keys are about to be deleted: new ones for good, or changed ones in order to be written again. */
  readonly onDeleting?: (keys: "new" | "changed") => void;
  /** Is called whenever rows are about to be written. */
  readonly onWriting?: () => void;
  /** Default: 100,000. */
  readonly keysInMemory?: number;
  /** Of one partition. With more, its backups are read several times. Default: 200,000. */
  readonly changesInMemory?: number;
  readonly timeoutMs: number;
  readonly signal: AbortSignal;
  /** Rows that were written, and the share of the whole that is done. */
  readonly onProgress: (rows: number, fraction: number) => void;
}

/** Rows of one key that could not be brought back. */
export interface InPlaceRefusal extends RowRefusal {
  /** What the key held before the restore is deleted. */
  readonly isEmptied: boolean;
}

export interface InPlaceOutcome {
  /** Keys that have their old state again. */
  readonly restored: number;
  /** Keys that did not exist then, and are gone. */
  readonly deleted: number;
  /** Whether the backup has any of the selected keys, changed or not. */
  readonly hasKeys: boolean;
  readonly refusals: readonly InPlaceRefusal[];
  readonly refused: number;
  /** Keys that have changed only in these regions were not found, and stay as they are. */
  readonly unheardRegions: readonly string[];
}

/** @throws CommandFailure, or AtollError when the cluster fails; the same call does what is left */
export async function restoreInPlace(options: InPlaceOptions): Promise<InPlaceOutcome> {
  const plans = plansOf(options.chain, options.changesInMemory);
  refuseOtherKeys(options);
  // In the middle, it would leave keys deleted.
  await refuseDamage(
    plans.flatMap(({ steps }) => steps),
    false,
  );
  await using _lock = await lockRestore(options.progress);
  if (!options.isDryRun) await refuseInterrupted(options.progress, options.client.clusterId);
  const { files, name } = options.progress;
  const head = { inPlace: options.client.clusterId };
  const log = await ProgressLog.begin(files, name, new BackupSeal("", undefined), [head]);
  const stop = new AbortController();
  const run = new InPlace(options, AbortSignal.any([options.signal, stop.signal]));
  const bytes = plans.reduce((sum, { steps }) => sum + bytesOf(steps), 0);
  run.bytesTotal = options.isDryRun ? bytes : 2 * bytes;
  const ofAll = async (work: (plan: PartitionPlan) => Promise<void>): Promise<void> => {
    const queue = plans.values();
    const worker = async (): Promise<void> => {
      for (const plan of queue) {
        await work(plan);
        await log.add({ partition: plan.partition });
      }
    };
    await allOrFirstFailure(Array.from({ length: PARTITIONS_AT_ONCE }, worker), () => stop.abort());
  };
  try {
    await ofAll((plan) => run.compare(plan));
    if (!options.isDryRun) await ofAll((plan) => run.bringBack(plan));
  } finally {
    await log.end();
  }
  return run.outcome;
}

/** What a backup does not cover is not known to have been absent, and must not be deleted. */
function refuseOtherKeys({ chain, client, selection }: InPlaceOptions): void {
  const manifest = chain[0]?.manifest;
  if (manifest === undefined) return;
  const { cluster, selection: held } = manifest;
  if (cluster.id !== client.clusterId || cluster.partitions !== client.partitionCount)
    throw failed(
      `--in-place: the backup is of cluster "${cluster.id}", and this is "${client.clusterId}"`,
      "Restore it under another name with --bucket and --as-bucket.",
    );
  const beginning = Buffer.from(held.prefix ?? "", "base64");
  const isCovered =
    (held.bucket === null || held.bucket === selection.bucket) &&
    selection.prefix.subarray(0, beginning.length).equals(beginning);
  if (!isCovered)
    throw failed(
      "--in-place: the backup has only some of these keys, and nobody can tell what became of the others",
      "`atoll backup list DIR` shows which it has: name them with --bucket and --prefix.",
    );
}

/** The keys of a partition that are compared together. */
interface KeyPass {
  /** No other pass of any partition has it. */
  readonly name: string;
  /** Of the partition. */
  readonly passes: number;
  readonly has: (keyId: Buffer) => boolean;
  /** What ends by then is not there, on either side. */
  readonly nowMs: number;
}

/** Both sides of a pass. */
interface Comparison {
  /** All keys of the backup, by their ids. */
  readonly keys: ReadonlyMap<string, KeyState>;
  /** One for each key that the cluster would not take back, also where it is as it was. By the ids of the keys. */
  readonly refusals: ReadonlyMap<string, RowRefusal>;
  /** How many other keys the cluster has. */
  readonly news: number;
}

class InPlace {
  readonly #options: InPlaceOptions;
  readonly #signal: AbortSignal;
  readonly #view: ChainView;
  /** Of the old state. */
  readonly #momentMs: number;
  readonly #id = randomUUID();
  readonly #sum = { restored: 0, deleted: 0, refused: 0, hasKeys: false };
  readonly #refusals: InPlaceRefusal[] = [];
  readonly #unheard = new Set<string>();
  readonly #keysInMemory: number;
  /** Keys to bring back, by the name of their pass. */
  readonly #kept = new Map<string, ReadonlyMap<string, KeyState>>();
  #keysKept = 0;
  #rows = 0;
  #bytesDone = 0;
  bytesTotal = 0;

  constructor(options: InPlaceOptions, signal: AbortSignal) {
    this.#options = options;
    this.#signal = signal;
    this.#keysInMemory = options.keysInMemory ?? KEYS_IN_MEMORY;
    this.#view = {
      cache: new SegmentCache(SEGMENT_BYTES_IN_MEMORY),
      newest: options.chain[0],
      momentMs: options.momentMs,
      bucket: options.selection.bucket,
    };
    this.#momentMs = options.momentMs ?? Date.parse(options.chain[0]?.manifest.startedAt ?? "");
  }

  get outcome(): InPlaceOutcome {
    return { ...this.#sum, refusals: this.#refusals, unheardRegions: [...this.#unheard].sort() };
  }

  /** Finds out what differs, and deletes the keys that are new. */
  async compare(plan: PartitionPlan): Promise<void> {
    for (const pass of this.#passesOf(plan)) {
      const compared = await this.#readBoth(plan, pass);
      const { keys, news, refusals } = compared;
      for (const [name, refusal] of refusals)
        if (isChanged(keys.get(name))) this.#refuse({ ...refusal, isEmptied: false });
      const old = toBringBack(compared);
      this.#sum.restored += old.size;
      this.#sum.hasKeys ||= keys.size > 0;
      const { isDryRun } = this.#options;
      const deleted = isDryRun || news === 0 ? news : await this.#deleteNew(plan.partition, pass, keys);
      this.#sum.deleted += deleted;
      if (!isDryRun) this.#keep(pass, old);
      this.#did(plan, pass);
    }
  }

  /** Gives the keys that were there their old state back. */
  async bringBack(plan: PartitionPlan): Promise<void> {
    for (const pass of this.#passesOf(plan)) {
      const old = this.#kept.get(pass.name) ?? toBringBack(await this.#readBoth(plan, pass));
      this.#kept.delete(pass.name);
      if (old.size > 0) await this.#writeBefore(plan, old);
      this.#did(plan, pass);
    }
  }

  *#passesOf({ partition, steps }: PartitionPlan): Generator<KeyPass> {
    const rows = steps.reduce((sum, { piece }) => sum + piece.rows, 0);
    const passes = Math.max(1, Math.ceil(rows / this.#keysInMemory));
    for (let pass = 0; pass < passes; pass += 1) {
      this.#signal.throwIfAborted();
      const has = (id: Buffer): boolean => passOf(id, passes) === pass;
      yield { name: `${partition} ${pass}`, passes, has, nowMs: Date.now() };
    }
  }

  /** Saves a second comparison, as far as there is room. */
  #keep({ name }: KeyPass, keys: ReadonlyMap<string, KeyState>): void {
    if (this.#keysKept + keys.size > this.#keysInMemory) return;
    this.#keysKept += keys.size;
    this.#kept.set(name, keys);
  }

  #did({ steps }: PartitionPlan, { passes }: KeyPass): void {
    this.#bytesDone += bytesOf(steps) / passes;
    this.#tell();
  }

  async #readBoth(plan: PartitionPlan, pass: KeyPass): Promise<Comparison> {
    const keys = new Map<string, KeyState>();
    const refusals = new Map<string, RowRefusal>();
    try {
      for await (const { rows } of latestRows(plan, this.#view)) {
        this.#signal.throwIfAborted();
        for (const row of rows) {
          if (this.#options.selection.take(row) === undefined) continue;
          const found = this.#contentIn(pass, row);
          // What has ended since is known to have been there: if it is there again, it is not new.
          const { name } = found ?? this.#contentIn({ ...pass, nowMs: this.#momentMs }, row) ?? {};
          if (name === undefined) continue;
          const state = keys.get(name) ?? { now: 0n, before: 0n };
          state.before += found?.content ?? 0n;
          keys.set(name, state);
          const error = found && foreseenRefusal(row, pass.nowMs);
          if (error !== undefined) refusals.set(name, { ...addressOfRow(row), rows: 1, error });
        }
      }
    } catch (thrown) {
      if (!(thrown instanceof DamagedSegment)) throw thrown;
      throw damageFailure(thrown.message, "What was restored stays, and the same command goes on.", false);
    }
    let news = 0;
    let lastNew: string | undefined;
    const begin = (): void => {
      for (const state of keys.values()) state.now = 0n;
      news = 0;
      lastNew = undefined;
    };
    await this.#readNow(plan.partition, begin, (row) => {
      const found = this.#contentIn(pass, row);
      if (found === undefined) return;
      const state = keys.get(found.name);
      if (state !== undefined) state.now += found.content;
      else if (found.name !== lastNew) {
        // The rows of a key come one after the other.
        news += 1;
        lastNew = found.name;
      }
    });
    return { keys, refusals, news };
  }

  /** What the row adds to the state of its key, and the id of that. Undefined: the pass passes it over. */
  #contentIn(
    { has, nowMs }: KeyPass,
    row: PartitionRow,
  ): { readonly name: string; readonly content: bigint } | undefined {
    // Consumers of subscriptions go on from where they are. Their old positions would repeat or skip what has changed since.
    if (row.bucket === SUBSCRIPTION_BUCKET && this.#options.selection.bucket !== SUBSCRIPTION_BUCKET)
      return undefined;
    const content = contentOf(row, nowMs);
    const id = keyIdOf(row);
    return content === undefined || !has(id) ? undefined : { name: id.toString("latin1"), content };
  }

  /** Reads what the cluster holds of the selected keys. @param begin is called when a replica begins, and what came before is void */
  async #readNow(
    partition: number,
    begin: () => void,
    take: (row: PartitionRow) => void,
    batchTaken: () => Promise<void> = async () => {},
  ): Promise<void> {
    const { client, selection, timeoutMs } = this.#options;
    const sink: PartitionSink = {
      begin: async ({ unheardRegions = [] }) => {
        for (const region of unheardRegions) this.#unheard.add(region);
        begin();
      },
      take: async (frame) => {
        for (const batch of splitFrame(frame, BATCH_ROWS, BATCH_BYTES)) {
          // What is not in the backup is deleted, so both sides have to go by the same selection.
          for (const row of decodeRows(batch)) if (selection.take(row) !== undefined) take(row);
          await batchTaken();
        }
        bytesDone(frame.length);
      },
    };
    const { bucket, prefix } = selection;
    const asked = { ...(bucket === undefined ? {} : { bucket }), prefix };
    await client.readPartition(partition, asked, sink, { timeoutMs, signal: this.#signal });
  }

  /**
   * Reads the cluster again: nobody has kept which keys are new. So it also deletes those that were made since. Returns their number.
   * @param old all keys of the backup in this pass
   */
  async #deleteNew(partition: number, pass: KeyPass, old: ReadonlyMap<string, KeyState>): Promise<number> {
    const { client, onDeleting, timeoutMs } = this.#options;
    let deleted = 0;
    let lastNew: string | undefined;
    let found: AddressedKey[] = [];
    const deleteFound = async (): Promise<void> => {
      const keys = found;
      found = [];
      deleted += keys.length;
      if (keys.length === 0) return;
      onDeleting?.("new");
      await client.deleteKeys(keys, { timeoutMs, signal: this.#signal });
    };
    const take = (row: PartitionRow): void => {
      const name = this.#contentIn(pass, row)?.name;
      if (name === undefined || name === lastNew || old.has(name)) return;
      lastNew = name;
      found.push(addressOfRow(row));
    };
    await this.#readNow(partition, () => {}, take, deleteFound);
    return deleted;
  }

  async #writeBefore(plan: PartitionPlan, keys: ReadonlyMap<string, KeyState>): Promise<void> {
    const { client, onDeleting, onWriting, selection, signal, timeoutMs } = this.#options;
    // The failure of another partition must not come between the delete of a key and its rows.
    const patience = { timeoutMs, signal };
    const inTheWay = new Set([...keys].flatMap(([name, { now }]) => (now === 0n ? [] : name)));
    const emptied = new Set<string>();
    for await (const { place, rows } of latestRows(plan, this.#view)) {
      const wanted: RowToRestore[] = [];
      const replaced: AddressedKey[] = [];
      for (const [at, row] of rows.entries()) {
        const name = keyIdOf(row).toString("latin1");
        if (selection.take(row) === undefined || !keys.has(name)) continue;
        if (inTheWay.delete(name) && row.type !== "DATA_TYPE_REGISTER") {
          replaced.push(addressOfRow(row));
          emptied.add(name);
        }
        wanted.push({ row, name: `${this.#id} ${place} ${at}`, isCleared: emptied.has(name) });
      }
      if (wanted.length === 0) continue;
      const [first] = replaced;
      if (first !== undefined) {
        await client.requireRoom(first, { timeoutMs, signal: this.#signal });
        onDeleting?.("changed");
        await client.deleteKeys(replaced, patience);
      }
      onWriting?.();
      const { refused, written } = await client.restore(wanted, { ...patience, isRepeated: false });
      for (const refusal of refused)
        this.#refuse({ ...refusal, isEmptied: emptied.has(keyIdOf(refusal).toString("latin1")) });
      this.#rows += written;
      this.#tell();
    }
  }

  #refuse(refusal: InPlaceRefusal): void {
    this.#sum.refused += refusal.rows;
    if (this.#refusals.length < REFUSALS_KEPT_MAX) this.#refusals.push(refusal);
  }

  #tell(): void {
    this.#options.onProgress(this.#rows, this.#bytesDone / Math.max(1, this.bytesTotal));
  }
}

/** Of a key whose old state has ended by now, there is nothing to bring back, and what it holds stays. */
function isChanged(state: KeyState | undefined): boolean {
  return state !== undefined && state.before !== 0n && state.now !== state.before;
}

/** The keys that are not as they were. Those that the cluster would not take back are left out: they must not be deleted. */
function toBringBack({ keys, refusals }: Comparison): ReadonlyMap<string, KeyState> {
  return new Map([...keys].filter(([name, state]) => isChanged(state) && !refusals.has(name)));
}

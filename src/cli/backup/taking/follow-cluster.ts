/**
 * Keeps a backup of a running cluster current: every few seconds it takes an increment, which becomes a moment to go back to.
 *
 * Increments, and no log of all writes: the nodes keep what a key holds and not what it held, so a value can only be had again if
 * it was read in time. That makes the distance of two increments the precision of the whole, for all data types alike, and every
 * moment a backup that is complete by itself. Three chores bound what that costs, one at a time and beside the increments:
 *
 * - Increments are merged, sixteen at a time, and so are the merged ones. No moment is lost, and the chain stays short.
 * - A new whole backup begins a new chain from time to time, so that a restore has not to read all changes there ever were.
 * - A chain is removed when the next one reaches back far enough.
 *
 * An increment that fails is removed, and the next one has what it missed: the backup is whole at every moment, and only older.
 */
import { basename } from "node:path";
import { setTimeout as pause } from "node:timers/promises";
import { AtollError } from "../../../client/index.js";
import { failureOf } from "../../client-session.js";
import { CommandFailure, failed } from "../../failure.js";
import {
  type EarlierBackup,
  forgottenParts,
  lackLines,
  unheardText,
  withoutLacksBefore,
} from "../backup-gaps.js";
import { BackupSeal, keyIdOf } from "../format/backup-seal.js";
import { FOLLOW_LOG, FollowedFolder, WHOLE } from "../format/followed-folder.js";
import { lockLog, refuseOwned } from "../format/log-lock.js";
import {
  type BackupMoment,
  DamagedManifest,
  MANIFEST,
  type Manifest,
  openBackup,
} from "../format/manifest.js";
import { momentsOf, unheardIn } from "../format/moments.js";
import { ProgressLog } from "../format/progress-log.js";
import { DamagedSegment } from "../format/segment-reading.js";
import { isDiskFull } from "../long-run.js";
import { ChainUpkeep } from "./chain-upkeep.js";
import { type BackupBase, type CreateOptions, createBackup, isRefusal } from "./create-backup.js";
import { type Chain, chainOf, checkSegmentLengths, linkOf, readChain } from "./followed-chain.js";

/** Of increments, and of what they are merged to: a merge has some of each in memory. */
const SEGMENT_BYTES = 2 ** 20;
/** A node asks all regions for their clocks before it reads a partition: with few at once, that would take most of the time. */
const INCREMENT = { segmentBytes: SEGMENT_BYTES, partitionsAtOnce: 16 };
const MERGED_AT_ONCE = 16;
/** Each has less to send again than the one before. */
const CATCH_UP_MAX = 16;
/** After a disk was too full for a new whole backup. */
const RENEW_AGAIN_MS = 3_600_000;

export interface FollowOptions
  extends Pick<CreateOptions, "client" | "version" | "selection" | "key" | "timeoutMs" | "signal"> {
  readonly folder: string;
  /** From the beginning of one increment to that of the next. */
  readonly everyMs: number;
  /** One can go back for at least so long. */
  readonly keepMs: number;
  /** The age at which a chain is followed by a new one. */
  readonly renewMs: number;
  /** How many increments of about one size are merged. Default: 16. */
  readonly mergedAtOnce?: number;
  /** Rows of the backup that is being taken, and the share of it that is done. */
  readonly onProgress: (rows: number, fraction: number) => void;
  readonly onMoment: (moment: BackupMoment, rows: number) => void;
  /** Hears why the backup falls behind, once for each reason, and when it is current again. */
  readonly onTrouble: (text: string) => void;
}

interface FollowOutcome {
  /** Of this run. */
  readonly moments: number;
  /** The last one that there is. */
  readonly last: BackupMoment | undefined;
}

/**
 * Until the signal.
 * @throws CommandFailure, or AtollError for what does not pass by itself; the same call goes on from there
 */
export async function followCluster(options: FollowOptions): Promise<FollowOutcome> {
  const folder = new FollowedFolder(options.folder);
  await folder.generations();
  const seal = new BackupSeal("", undefined);
  await using _lock = await lockLog(folder.files, FOLLOW_LOG);
  await refuseOwned(folder.files, FOLLOW_LOG);
  const log = await ProgressLog.begin(folder.files, FOLLOW_LOG, seal, [
    { follows: options.client.clusterId },
  ]);
  try {
    await folder.removeLeftovers();
    return await new Follower(folder, options).run();
  } finally {
    await log.end();
  }
}

class Follower {
  readonly #folder: FollowedFolder;
  readonly #options: FollowOptions;
  #last: BackupMoment | undefined;
  #moments = 0;
  /** To be built on from the next increment on. */
  #renewed: Chain | undefined;
  #renewNotBeforeMs = 0;
  #chore: Promise<void> | undefined;
  /** Ends a chore, too, when an increment fails for good. */
  readonly #stop = new AbortController();
  readonly #signal: AbortSignal;
  readonly #upkeep: ChainUpkeep;
  #trouble: string | undefined;
  /** What was said of the writes that the last moment lacks. */
  #lacks: readonly string[] = [];
  /** The regions that the last moment did not hear. */
  #unheard: readonly string[] = [];
  /** Of a chore. */
  #untidy: string | undefined;

  constructor(folder: FollowedFolder, options: FollowOptions) {
    this.#folder = folder;
    this.#options = options;
    this.#signal = AbortSignal.any([options.signal, this.#stop.signal]);
    const { keepMs, key, mergedAtOnce = MERGED_AT_ONCE } = options;
    this.#upkeep = new ChainUpkeep({
      folder,
      key,
      keepMs,
      mergedAtOnce,
      segmentBytes: SEGMENT_BYTES,
      signal: this.#signal,
    });
  }

  async run(): Promise<FollowOutcome> {
    const { everyMs, signal } = this.#options;
    let chain = await this.#firstChain();
    try {
      while (!signal.aborted) {
        const dueMs = performance.now() + everyMs;
        chain = this.#renewed ?? chain;
        this.#renewed = undefined;
        await this.#takeMoment(chain);
        this.#beginChore(chain);
        const leftMs = Math.max(0, dueMs - performance.now());
        await pause(leftMs, undefined, { signal }).catch(() => {});
      }
    } finally {
      this.#stop.abort();
      await this.#chore;
    }
    return { moments: this.#moments, last: this.#last };
  }

  /** The newest chain that has a whole backup, or a new one. */
  async #firstChain(): Promise<Chain> {
    const generations = await this.#folder.generations();
    let isDamaged = false;
    for (const generation of generations.toReversed()) {
      const whole = await this.#wholeOf(generation);
      isDamaged ||= whole === "damaged";
      if (typeof whole === "string") continue;
      // Behind a damaged one, an older chain can still tell whose folder this is.
      this.#refuseOther(whole);
      const chain = isDamaged ? undefined : await this.#wholeChain(generation);
      if (chain === undefined) break;
      this.#last = momentsOf(chain.base.manifest).at(-1);
      return chain;
    }
    const newest = generations.at(-1);
    const isBegun = newest !== undefined && !(await this.#hasFinishedWhole(newest));
    const generation = isBegun ? newest : this.#folder.newGeneration(new Date(), newest);
    try {
      return chainOf(generation, await this.#take(generation, WHOLE, undefined));
    } catch (thrown) {
      // An empty generation would be taken for a backup that was interrupted.
      if (isRefusal(thrown) && (await this.#folder.backup(generation, WHOLE).names()).length === 0)
        await this.#folder.removeGeneration(generation);
      throw thrown;
    }
  }

  async #hasFinishedWhole(generation: string): Promise<boolean> {
    const found = [await this.#folder.backups(generation), await this.#folder.withoutManifests(generation)];
    return found.flat().includes(WHOLE);
  }

  /** @throws CommandFailure if the key does not fit */
  async #wholeOf(generation: string): Promise<Manifest | "unfinished" | "damaged"> {
    if (!(await this.#hasFinishedWhole(generation))) return "unfinished";
    const files = this.#folder.backup(generation, WHOLE);
    try {
      return (await openBackup(files, this.#options.key)).manifest;
    } catch (thrown) {
      const isLost = (await files.size(MANIFEST)) === undefined;
      if (!(thrown instanceof CommandFailure && (isLost || thrown instanceof DamagedManifest))) throw thrown;
      this.#options.onTrouble(`${thrown.message}. So a new whole backup is taken`);
      return "damaged";
    }
  }

  /** Undefined: one of its backups is damaged. What there is stays as it is, and nothing more is built on it. */
  async #wholeChain(generation: string): Promise<Chain | undefined> {
    try {
      const chain = await readChain(this.#folder, generation, this.#options.key);
      await checkSegmentLengths(this.#folder, chain, this.#options.key);
      return chain;
    } catch (thrown) {
      if (!(thrown instanceof CommandFailure)) throw thrown;
      this.#options.onTrouble(`${thrown.message}. So a new whole backup is taken`);
      return undefined;
    }
  }

  #refuseOther({ cluster, encryption, selection }: Manifest): void {
    const { client, folder, key, selection: asked } = this.#options;
    const isSame =
      cluster.id === client.clusterId &&
      cluster.partitions === client.partitionCount &&
      selection.bucket === asked.bucket &&
      selection.prefix === asked.prefix &&
      encryption?.keyId === (key && keyIdOf(key));
    if (!isSame)
      throw failed(
        `${folder} holds another backup: of cluster "${cluster.id}", or with other options`,
        "Run the same command as then to go on with it, or name another folder.",
      );
  }

  async #take(
    generation: string,
    name: string,
    base: BackupBase | undefined,
    earlier?: EarlierBackup,
  ): Promise<Manifest> {
    const { client, key, onProgress, selection, timeoutMs, version } = this.#options;
    const files = this.#folder.backup(generation, name);
    return await createBackup({
      client,
      target: files,
      source: files,
      isLocked: true,
      version,
      selection,
      base,
      earlier,
      key,
      ...(base === undefined ? {} : INCREMENT),
      timeoutMs,
      signal: this.#signal,
      // An increment is soon done, and says so.
      onProgress: base === undefined ? onProgress : () => {},
    });
  }

  /** One that fails is removed: the next one has all that it would have had. */
  async #takeIncrement(chain: Chain): Promise<Manifest> {
    const name = this.#folder.newIncrement(new Date());
    try {
      const manifest = await this.#take(chain.generation, name, chain.base);
      chain.links.push(linkOf(name, manifest));
      chain.base = { manifest, folder: `../${name}` };
      return manifest;
    } catch (thrown) {
      await this.#folder.removeIncrement(chain.generation, name);
      throw thrown;
    }
  }

  async #takeMoment(chain: Chain): Promise<void> {
    try {
      const manifest = await this.#takeIncrement(chain);
      this.#moments += 1;
      const [moment] = momentsOf(manifest);
      this.#last = moment;
      const forgotten = forgottenIn(manifest);
      const lacks = lackLines(moment, this.#folder.backup(chain.generation, WHOLE).path);
      const isResumed = forgotten === undefined && this.#trouble !== undefined;
      for (const line of lacks) if (!isResumed && !this.#lacks.includes(line)) this.#options.onTrouble(line);
      if (lacks.length === 0 && this.#lacks.length > 0) this.#trouble ??= "lacks writes";
      this.#lacks = lacks;
      if (forgotten !== undefined) this.#tell(forgotten, "taken whole");
      else if (this.#trouble !== undefined) {
        const but = lacks.length === 0 ? "" : `, but ${lacks.join("; ")}`;
        this.#options.onTrouble(`the backup is current again${but}`);
        this.#trouble = undefined;
      }
      this.#tellUnheard(unheardIn(manifest));
      const rows = manifest.buckets.reduce((sum, count) => sum + count.rows, 0);
      if (moment !== undefined) this.#options.onMoment(moment, rows);
    } catch (thrown) {
      if (this.#options.signal.aborted) return;
      const trouble = passingTrouble(thrown);
      if (trouble === undefined) throw thrown;
      this.#tell(`the backup falls behind: ${trouble}`);
    }
  }

  #tellUnheard(regions: readonly string[]): void {
    if (regions.join() === this.#unheard.join()) return;
    this.#unheard = regions;
    this.#options.onTrouble(
      regions.length === 0
        ? "each region that was not heard has come back or was given up"
        : `${unheardText(regions)}, so moments may lack writes that were acknowledged there`,
    );
  }

  /** @param reason the same trouble may come with other numbers */
  #tell(trouble: string, reason = trouble): void {
    if (reason === this.#trouble) return;
    this.#trouble = reason;
    this.#options.onTrouble(trouble);
  }

  /** Of a chore. */
  #tellUntidy(trouble: string, reason = trouble): void {
    if (this.#signal.aborted || reason === this.#untidy) return;
    this.#untidy = reason;
    this.#options.onTrouble(`the backup is current, but takes more room than it should: ${trouble}`);
  }

  /**
   * The time of the last moment, or of this machine if that is earlier. One node whose clock jumps ahead would otherwise make all that
   * there is seem old.
   */
  get #nowMs(): number {
    return Math.min(Date.parse(this.#last?.at ?? ""), Date.now());
  }

  #beginChore(chain: Chain): void {
    // A new chain takes the place of this one first.
    if (this.#chore !== undefined || this.#renewed !== undefined || this.#signal.aborted) return;
    this.#chore = this.#doChores(chain)
      .catch((thrown: unknown) => {
        this.#tellUntidy(passingTrouble(thrown) ?? String(thrown));
      })
      .finally(() => {
        this.#chore = undefined;
      });
  }

  async #doChores(chain: Chain): Promise<void> {
    // Also where the chain is damaged: a new whole backup is what helps then.
    const [upkeep] = await Promise.allSettled([this.#upkeep.run(chain, this.#nowMs)]);
    await this.#renew(chain);
    if (upkeep.status === "rejected") throw upkeep.reason;
    this.#untidy = undefined;
  }

  /**
   * After a whole backup that took long, nodes may no longer know what has changed since, and have to send all rows again. The
   * present chain goes on until that is over.
   */
  async #catchUp(chain: Chain): Promise<void> {
    for (let round = 0; round < CATCH_UP_MAX; round += 1) {
      const manifest = await this.#takeIncrement(chain);
      const forgotten = forgottenIn(manifest);
      if (forgotten === undefined) return;
      this.#tellUntidy(forgotten, "taken whole");
    }
  }

  /** A new chain goes on to name the moments whose writes are lost, unless these are too old to be kept. */
  #endOf({ base: { folder, manifest }, generation }: Chain): EarlierBackup {
    return {
      manifest: withoutLacksBefore(manifest, this.#nowMs - this.#options.keepMs),
      folder: `../../${generation}/${basename(folder)}`,
    };
  }

  async #renew(present: Chain): Promise<void> {
    const { renewMs } = this.#options;
    const ageMs = this.#nowMs - present.wholeAtMs;
    if (this.#signal.aborted || !(ageMs >= renewMs) || performance.now() < this.#renewNotBeforeMs) return;
    const newest = (await this.#folder.generations()).at(-1);
    const generation =
      newest === undefined || newest === present.generation
        ? this.#folder.newGeneration(new Date(), newest)
        : newest;
    try {
      const isWhole = (await this.#folder.backups(generation)).includes(WHOLE);
      const chain = isWhole
        ? await readChain(this.#folder, generation, this.#options.key)
        : chainOf(generation, await this.#take(generation, WHOLE, undefined, this.#endOf(present)));
      await this.#catchUp(chain);
      await this.#upkeep.end(present);
      this.#renewed = chain;
    } catch (thrown) {
      if (isDiskFull(thrown)) {
        // The increments need the room more. Once it is whole, somebody may restore from it.
        const isWhole = (await this.#folder.backups(generation)).includes(WHOLE);
        if (!isWhole || !(await this.#folder.isBeingRestored()))
          await this.#folder.removeGeneration(generation);
        this.#renewNotBeforeMs = performance.now() + RENEW_AGAIN_MS;
      }
      throw thrown;
    }
  }
}

/** What to say of an increment for which the logs of some partitions did not reach back. Undefined: all did. */
function forgottenIn(manifest: Manifest): string | undefined {
  const whole = forgottenParts(manifest);
  if (whole === 0) return undefined;
  return `${whole} of ${manifest.parts.length} partitions were taken whole: their nodes no longer knew what had changed, or too many rows had. If this comes again, set \`log_window_ms\` above the time that a whole backup takes`;
}

/** These have to be told to somebody: no waiting helps. */
const LASTING = new Set([
  "INVALID_ARGUMENT",
  "UNIMPLEMENTED",
  "FAILED_PRECONDITION",
  "UNAUTHENTICATED",
  "PERMISSION_DENIED",
]);

/** What to say of a failure that may pass by itself; undefined: it does not. */
function passingTrouble(thrown: unknown): string | undefined {
  if (isDiskFull(thrown)) return "the disk is full";
  if (thrown instanceof DamagedSegment) return thrown.message;
  if (thrown instanceof AtollError && !LASTING.has(thrown.code)) return failureOf(thrown).message;
  return undefined;
}

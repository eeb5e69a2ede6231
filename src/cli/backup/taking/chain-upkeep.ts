/** Keeps what a followed backup has on the disk within bounds: merges increments, and removes chains that nobody needs. */
import { CommandFailure } from "../../failure.js";
import type { FollowedFolder } from "../format/followed-folder.js";
import { WHOLE } from "../format/followed-folder.js";
import { MANIFEST, openBackup } from "../format/manifest.js";
import { momentsOf } from "../format/moments.js";
import { DamagedSegment } from "../format/segment-reading.js";
import type { Chain, Link } from "./followed-chain.js";
import { linkOf } from "./followed-chain.js";
import { mergeBackups } from "./merge-backups.js";

interface UpkeepOptions {
  readonly folder: FollowedFolder;
  readonly key: Buffer | undefined;
  readonly keepMs: number;
  /** How many backups of about one size are merged. */
  readonly mergedAtOnce: number;
  readonly segmentBytes: number;
  readonly signal: AbortSignal;
}

export class ChainUpkeep {
  readonly #options: UpkeepOptions;
  /** By generation: its first moment after the whole backup. */
  readonly #firstMoments = new Map<string, number>();

  constructor(options: UpkeepOptions) {
    this.#options = options;
  }

  /**
   * A restore finds its files by the backups that there were when it began, also when it goes on after an interruption: while there
   * is one, nothing changes.
   * @param nowMs never later than it is: what is older than `keepMs` by then may go
   * @throws DamagedSegment when increments cannot be merged; they stay as they are from then on
   */
  async run(chain: Chain, nowMs: number): Promise<void> {
    if (await this.#options.folder.isBeingRestored()) return;
    // Not at once after the merge: a restore that began just before finds them.
    await this.#removeReplaced(chain);
    await this.#removeOld(chain, nowMs);
    for (let run = this.#mergeableRun(chain); run !== undefined; run = this.#mergeableRun(chain))
      if ((await this.#options.folder.isBeingRestored()) || !(await this.#merge(chain, run))) return;
  }

  /** Nothing will build on the chain any more. */
  async end(chain: Chain): Promise<void> {
    if (!(await this.#options.folder.isBeingRestored())) await this.#removeReplaced(chain);
  }

  async #removeReplaced({ generation, replaced }: Chain): Promise<void> {
    for (const manifest of replaced.splice(0))
      await this.#options.folder.removeReplaced(generation, manifest);
  }

  /** A chain goes once the next one reaches back far enough. */
  async #removeOld(chain: Chain, nowMs: number): Promise<void> {
    const { folder, keepMs } = this.#options;
    const generations = await folder.generations();
    for (const [at, generation] of generations.entries()) {
      const next = generations[at + 1];
      if (generation === chain.generation || next === undefined) return;
      const firstMs = this.#firstMoments.get(next) ?? (await this.#firstMomentOf(next));
      if (firstMs === undefined) return;
      this.#firstMoments.set(next, firstMs);
      if (!(firstMs <= nowMs - keepMs)) return;
      await folder.removeGeneration(generation);
      this.#firstMoments.delete(generation);
    }
  }

  async #firstMomentOf(generation: string): Promise<number | undefined> {
    const { folder, key } = this.#options;
    let firstMs: number | undefined;
    for (const name of await folder.backups(generation)) {
      if (name === WHOLE) continue;
      const backup = await openBackup(folder.backup(generation, name), key).catch(ignoreDamage);
      for (const { at } of backup === undefined ? [] : momentsOf(backup.manifest))
        firstMs = Math.min(firstMs ?? Date.parse(at), Date.parse(at));
    }
    return firstMs;
  }

  /** The first ones that follow each other and have about as many moments. */
  #mergeableRun({ links }: Chain): readonly Link[] | undefined {
    const { mergedAtOnce, signal } = this.#options;
    if (signal.aborted) return undefined;
    let run: Link[] = [];
    for (const link of links) {
      const [first] = run;
      if (!link.isMergeable) run = [];
      else if (first !== undefined && this.#levelOf(first) === this.#levelOf(link)) run.push(link);
      else run = [link];
      if (run.length === mergedAtOnce) return run;
    }
    return undefined;
  }

  /** How often its parts were merged. */
  #levelOf({ moments }: Link): number {
    let level = 0;
    for (let left = moments; left >= this.#options.mergedAtOnce; left /= this.#options.mergedAtOnce)
      level += 1;
    return level;
  }

  /** False: somebody has begun to restore from the parts. */
  async #merge({ generation, links, replaced }: Chain, run: readonly Link[]): Promise<boolean> {
    const { folder, key, segmentBytes, signal } = this.#options;
    const [first] = run;
    if (first === undefined) return false;
    const names = run.map(({ name }) => name);
    const place = links.indexOf(first);
    // They stay as they are, and the others are merged.
    const leave = (): void => {
      links.splice(place, run.length, ...run.map((link) => ({ ...link, isMergeable: false })));
    };
    const backups = await Promise.all(
      names.map((each) => openBackup(folder.backup(generation, each), key)),
    ).catch((thrown: unknown) => {
      leave();
      throw thrown;
    });
    const startedAt = backups[0]?.manifest.startedAt ?? "";
    const moments = run.reduce((sum, link) => sum + link.moments, 0);
    const name = folder.newMerged(startedAt, moments);
    try {
      const target = folder.backup(generation, name);
      await target.announce(MANIFEST);
      const isWanted = async (): Promise<boolean> => !(await folder.isBeingRestored());
      const manifest = await mergeBackups({ backups, names, target, segmentBytes, isWanted, signal });
      if (manifest === undefined) {
        await folder.removeIncrement(generation, name);
        return false;
      }
      links.splice(place, run.length, linkOf(name, manifest));
      replaced.push(manifest);
      return true;
    } catch (thrown) {
      await folder.removeIncrement(generation, name);
      if (thrown instanceof DamagedSegment) leave();
      throw thrown;
    }
  }
}

/** Without one that is damaged, a chain seems to begin later than it does, and the one before it stays for longer. */
function ignoreDamage(thrown: unknown): undefined {
  if (!(thrown instanceof CommandFailure)) throw thrown;
}

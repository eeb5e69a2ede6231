/** Clients that carry a token from before a loss to the time after it: sessions, a watch, and backups of changes. */

import { VersionVector } from "../../../src/causality/index.js";
import type { RowKey } from "../../../src/codec/index.js";
import type { Failure, PartitionPage, PartitionRow } from "../../../src/replication/index.js";
import { getOf, putOf, type RunningNode } from "../../../src/simulator/index.js";
import { WatchReader } from "../watch-reader.js";
import { EARLY_VALUE, type NewKeys } from "./new-keys.js";
import type { Client, Scene } from "./scene.js";

/**
 * Each session puts one key, and reads it later. After the losses, it finds its put. At rest, an older session is served or told that it is lost,
 * but never asked to try again.
 */
export class Sessions implements Client {
  readonly #scene: Scene;
  readonly #sessions: {
    readonly key: string;
    readonly beganAtMs: number;
    seen?: VersionVector | undefined;
    isMissed?: true;
  }[] = [];

  constructor(scene: Scene) {
    this.#scene = scene;
  }

  step(node: RunningNode): void {
    const scene = this.#scene;
    const isNew = this.#sessions.at(-1)?.seen === undefined || scene.random.chance(0.3);
    if (isNew) this.#sessions.push({ key: `session-${this.#sessions.length}`, beganAtMs: scene.nowMs });
    const session = scene.random.oneOf(this.#sessions.slice(-1));
    const operation = isNew ? putOf(session.key, "v") : getOf(session.key);
    scene.submit(node, operation, { session: session.seen ?? new VersionVector() }, (outcome) => {
      if (outcome.kind !== "failed") session.seen = outcome.seen;
      if (outcome.kind === "read" && outcome.values.length === 0) session.isMissed = true;
    });
  }

  check(): number {
    const scene = this.#scene;
    const sessions = this.#sessions.filter(({ seen }) => seen !== undefined);
    for (const { beganAtMs, isMissed, key, seen } of sessions) {
      const { nodeId } = scene.random.oneOf(scene.living).member;
      const shown = scene.cluster.values(nodeId, key, { session: seen }).join();
      const isSafe = scene.isAfterAllLosses(beganAtMs);
      if (isSafe && isMissed) throw new Error(`${key}, begun at ${beganAtMs}, has missed its own put`);
      const allowed = [
        "v",
        ...(isSafe ? [] : [""]),
        ...(isSafe && scene.recallsActors ? [] : ["! SESSION_LOST"]),
      ];
      if (!allowed.includes(shown))
        throw new Error(`${key}, begun at ${beganAtMs}, reads "${shown}" at ${nodeId}`);
    }
    return sessions.filter(({ beganAtMs }) => scene.isAfterAllLosses(beganAtMs)).length;
  }
}

/** A watch that moves from node to node. It ends with `RESYNC`, or shows all registers that were written after the losses. */
export class Watcher implements Client {
  readonly #scene: Scene;
  readonly #written: NewKeys;
  #reader: WatchReader;
  /** Since when the present reader has a position. */
  #beganAtMs: number | undefined;

  constructor(scene: Scene, written: NewKeys) {
    this.#scene = scene;
    this.#written = written;
    this.#reader = new WatchReader(scene.cluster);
  }

  step(node: RunningNode): void {
    if (this.#scene.random.chance(0.15)) this.#moveTo(node);
  }

  check(): number {
    const scene = this.#scene;
    this.#moveTo(scene.random.oneOf(scene.living));
    const reader = this.#reader;
    const sinceMs = this.#beganAtMs ?? scene.nowMs;
    const bound = this.#written.keys.filter(
      ({ isThere, putAtMs = 0, type }) =>
        type === "register" && isThere !== undefined && putAtMs > sinceMs && scene.isAfterAllLosses(putAtMs),
    );
    try {
      reader.waitFor(Object.fromEntries(bound.map(({ isThere, name }) => [name, isThere ? "v" : undefined])));
      return bound.length;
    } catch (cause) {
      if (reader.failure?.reason === "RESYNC") return 0;
      throw new Error(`the watch from ${sinceMs} does not go on: ${String(cause).split("\n")[0]}`, { cause });
    } finally {
      reader.close();
    }
  }

  #moveTo({ member }: RunningNode): void {
    if (this.#reader.failure?.reason === "RESYNC") {
      this.#reader = new WatchReader(this.#scene.cluster);
      this.#beganAtMs = undefined;
    }
    const { token } = this.#reader;
    if (token.length > 0) this.#beganAtMs ??= this.#scene.nowMs;
    this.#reader.tryToWatch(member.nodeId, token.length > 0 ? token : undefined);
  }
}

/** Values are compared by their beginning. */
const TEXT_BYTES = 8;
const REPLICA_WAITS_MS = 5_000;

interface Backup {
  readonly position: VersionVector;
  readonly beganAtMs: number;
  /** A replica that hands the partition over may still have what its successor has lost. */
  readonly isOfFormerReplica: boolean;
  /** What a restore of the chain would show. */
  readonly rows: ReadonlyMap<RowKey, string>;
  /** When the backups of the chain began of which a later one has said that writes are lost. */
  readonly warnedOfMs: readonly number[];
}

/** A chain of backups of changes for each partition. At rest it has all that a whole backup has. It warns of lost rows, and only then. */
export class Backups implements Client {
  readonly #scene: Scene;
  readonly #chains = new Map<number, Backup>();
  readonly #first = new Map<number, Backup>();

  constructor(scene: Scene) {
    this.#scene = scene;
  }

  prepare(): void {
    for (const partition of this.#scene.partitions)
      this.#first.set(partition, this.#takeAtRest(partition, undefined));
  }

  step(node: RunningNode): void {
    const scene = this.#scene;
    if (!scene.random.chance(0.2)) return;
    const partition = scene.random.oneOf(scene.partitions);
    const base = this.#chains.get(partition);
    this.#take(node, partition, base, (backup) => {
      if ("kind" in backup) return;
      // A replica that has waited in vain warns of writes that may only be late. That warning ends when they arrive.
      const hasWaited = scene.nowMs - backup.beganAtMs >= REPLICA_WAITS_MS;
      this.#chains.set(partition, hasWaited ? { ...backup, warnedOfMs: base?.warnedOfMs ?? [] } : backup);
    });
  }

  check(): number {
    const bases = [...this.#first, ...this.#chains];
    for (const [partition, base] of bases) this.#check(partition, base);
    return bases.length;
  }

  #check(partition: number, base: Backup): void {
    const scene = this.#scene;
    const what = `the backup of partition ${partition} since ${base.beganAtMs}`;
    const { rows, warnedOfMs } = this.#takeAtRest(partition, base);
    const isUnharmed = scene.hasUnharmedReplica(partition);
    const isSafe = isUnharmed && base === this.#first.get(partition);
    if (warnedOfMs.some((atMs) => isSafe || scene.isAfterAllLosses(atMs)))
      throw new Error(`${what} warns of a loss after ${warnedOfMs}`);
    // A write may also rot before it has reached the unharmed replica.
    const hasLostWrites =
      !isSafe && scene.cluster.log.some((line) => line.includes("it is served without them"));
    if (scene.hasRot && (!isUnharmed || hasLostWrites)) return;
    const whole = this.#takeAtRest(partition, undefined).rows;
    const isLost = ([rowKey, text]: [RowKey, string]): boolean =>
      text === EARLY_VALUE.slice(0, TEXT_BYTES) && !whole.has(rowKey);
    const mustWarn = base === this.#first.get(partition) && scene.recallsActors;
    if (mustWarn && warnedOfMs.length === 0 && [...base.rows].some(isLost))
      throw new Error(`${what} does not warn, although early rows are lost`);
    for (const rowKey of new Set([...whole.keys(), ...rows.keys()]))
      if (rows.get(rowKey) !== whole.get(rowKey))
        throw new Error(
          `${what} has ${rows.get(rowKey)} for ${JSON.stringify(rowKey)}, and the cluster has ${whole.get(rowKey)}`,
        );
  }

  #takeAtRest(partition: number, base: Backup | undefined): Backup {
    const scene = this.#scene;
    let result: Backup | Failure | undefined;
    this.#take(scene.random.oneOf(scene.replicasOf(partition)), partition, base, (backup) => {
      result = backup;
    });
    scene.cluster.waitUntil("a backup", () => result !== undefined);
    if (result === undefined || "kind" in result)
      throw new Error(`a backup fails at rest: ${result?.message}`);
    return result;
  }

  #take(
    { api, member }: RunningNode,
    partition: number,
    base: Backup | undefined,
    done: (backup: Backup | Failure) => void,
  ): void {
    const beganAtMs = this.#scene.nowMs;
    const isOfFormerReplica = !this.#scene.view.isVoter(partition, member.number);
    api.readPartition(
      { partition, since: base?.position, bucket: undefined, prefix: Buffer.alloc(0) },
      (read) => {
        if ("kind" in read) return done(read);
        const rows = new Map(read.isComplete ? [] : base?.rows);
        const warnedOfMs = [...(base?.warnedOfMs ?? [])];
        if (base?.isOfFormerReplica === false && read.holdsSince === false) warnedOfMs.push(base.beganAtMs);
        const takePage = (page: PartitionPage | Failure): void => {
          if (page.kind === "failed") return done(page);
          for (const row of page.rows)
            if (row.isDeleted) rows.delete(row.rowKey);
            else rows.set(row.rowKey, textOf(row));
          if (!page.isLast) return read.next(takePage);
          read.close();
          done({ position: read.position, beganAtMs, isOfFormerReplica, rows, warnedOfMs });
        };
        read.next(takePage);
      },
    );
  }
}

function textOf({ reading }: PartitionRow): string {
  if (reading.kind === "values")
    return reading.values.map(({ data }) => data.toString("utf8", 0, TEXT_BYTES)).join();
  return String(reading.kind === "counter" ? reading.value : reading.isEnabled);
}

/**
 * Keeps the sketches of a node true to its disk. It scans one partition at a time, page by page with pauses, and uses a
 * small part of one core. Partitions without a known sketch come first, after a start without a checkpoint; then those
 * whose sketch contradicts their rows; then each in turn, because only reading shows what a disk has lost.
 */
import { type PartitionReplica, scrub } from "../../replica/index.js";
import type { Timer } from "../../runtime/index.js";
import type { Environment } from "../environment.js";

const PAUSE_MS = 20;
/** Pause while an operator waits for the scrub, or while it chases a writer of new keys. */
const PAUSE_HURRIED_MS = 1;

/** A scrub of all partitions, for which an operator waits. */
interface FullScrub {
  /** These are not scrubbed yet. */
  readonly partitions: Set<number>;
  /** These are due for no other reason. */
  readonly added: Set<number>;
  readonly scrubbed: () => void;
}

export class Scrubber {
  readonly #environment: Environment;
  readonly #intervalMs: number;
  /** Partitions to scrub before any that is only in turn, in order. */
  readonly #due = new Set<number>();
  #waiting: FullScrub | undefined;
  #running: number | undefined;
  #ticks: Timer | undefined;

  /** @param intervalMs from one partition in turn to the next */
  constructor(environment: Environment, intervalMs: number) {
    this.#environment = environment;
    this.#intervalMs = intervalMs;
  }

  start(): void {
    for (const partition of this.#held())
      if (this.#environment.replica(partition)?.sketch.isReady === false) this.#due.add(partition);
    this.#next();
    // The turns go by the time of day, so that a node that restarts often does not read its first partitions only.
    let turn = Math.floor(this.#environment.clock.wallMs() / this.#intervalMs);
    this.#ticks = this.#environment.timers.every(this.#intervalMs, () => {
      const held = this.#held();
      const partition = held[turn++ % Math.max(1, held.length)];
      if (partition !== undefined) this.request(partition);
    });
  }

  close(): void {
    this.#ticks?.cancel();
  }

  /** Scrubs the partition as soon as possible. */
  request(partition: number): void {
    this.#due.add(partition);
    this.#waiting?.added.delete(partition);
    this.#next();
  }

  /**
   * Scrubs all partitions at full speed, and calls `scrubbed` for each, also for one that leaves this node meanwhile. A
   * second call replaces the first.
   * @returns the function that gives this up. The partition that is being read is then finished at the usual pace
   */
  scrubAll(scrubbed: () => void): () => void {
    const partitions = new Set(this.#held());
    const waiting = { partitions, added: partitions.difference(this.#due), scrubbed };
    this.#waiting = waiting;
    for (const partition of partitions) this.#due.add(partition);
    this.#next();
    return () => {
      if (this.#waiting !== waiting) return;
      this.#waiting = undefined;
      for (const partition of waiting.added) this.#due.delete(partition);
    };
  }

  #held(): readonly number[] {
    return this.#environment.view.partitionsOf(this.#environment.self.number);
  }

  #next(): void {
    for (const partition of this.#due) {
      if (this.#running !== undefined) return;
      this.#due.delete(partition);
      const replica = this.#environment.replica(partition);
      if (replica === undefined) this.#noteScrubbed(partition);
      else this.#begin(replica);
    }
  }

  #begin(replica: PartitionReplica): void {
    this.#running = replica.partition;
    scrub(replica, {
      pause: (next, isChasing) => {
        const pauseMs = this.#waiting === undefined && !isChasing ? PAUSE_MS : PAUSE_HURRIED_MS;
        this.#environment.timers.after(pauseMs, next);
      },
      done: (wasWrong) => this.#done(replica, wasWrong),
    });
  }

  #done(replica: PartitionReplica, wasWrong: boolean): void {
    const { counters, log, timers } = this.#environment;
    this.#running = undefined;
    counters.add("partitions_scrubbed");
    // A partition that the node gives up is emptied while it may still be read.
    if (wasWrong && replica.isHeld) {
      counters.add("sketches_corrected");
      log.warn(
        { partition: replica.partition },
        "the disk lacks rows that were written; the audit restores them from other replicas",
      );
    }
    this.#noteScrubbed(replica.partition);
    timers.after(PAUSE_HURRIED_MS, () => this.#next());
  }

  #noteScrubbed(partition: number): void {
    const waiting = this.#waiting;
    if (waiting?.partitions.delete(partition) !== true) return;
    if (waiting.partitions.size === 0) this.#waiting = undefined;
    waiting.scrubbed();
  }
}

/**
 * Counts the expired rows that are still on this node's disk, at intervals, and the members that keep them from being
 * removed. Operators see it in the status; no decision depends on it.
 */
import type { PartitionReplica } from "../../replica/index.js";
import type { Environment } from "../environment.js";
import { Blockers } from "./blockers.js";

/** The most rows that are counted. A larger exact number is not worth its cost. */
const ROWS_MAX = 10_000;
/** Time that the first replica needs to remove rows that have just expired. */
const HELD_UP_MS = 5_000;

export class ReclaimBacklog {
  readonly #waitsFor: (replica: PartitionReplica) => readonly number[];
  readonly #blockers: Blockers;
  #rows = 0;
  #isCounting = false;

  /** @param waitsFor members that keep this node from removing what is due of a partition; none: it is about to */
  constructor({ clock }: Environment, waitsFor: (replica: PartitionReplica) => readonly number[]) {
    this.#waitsFor = waitsFor;
    this.#blockers = new Blockers(clock);
  }

  /** As of the last count; at most `ROWS_MAX`. */
  get rows(): number {
    return this.#rows;
  }

  get blockers(): ReturnType<Blockers["report"]> {
    return this.#blockers.report();
  }

  /** @param nowMs what expires by then is due */
  count(replicas: readonly PartitionReplica[], nowMs: number): void {
    if (this.#isCounting) return;
    this.#isCounting = true;
    const queue = replicas.filter(({ rows }) => rows.expirations.soonestMs <= nowMs);
    const waiting: (readonly number[])[] = [];
    let counted = 0;
    const next = (): void => {
      const replica = queue.shift();
      if (replica === undefined) {
        this.#isCounting = false;
        this.#rows = counted;
        this.#blockers.note(waiting);
        return;
      }
      const { expirations } = replica.rows;
      // The reclaimer does not search a replica that is being filled, so its time would stay unknown and cost a search in every round.
      if (expirations.soonestMs === 0)
        return expirations.findSoonest(() => {
          if (expirations.soonestMs > 0 && expirations.soonestMs <= nowMs) queue.unshift(replica);
          next();
        });
      const isHeldUp = (): boolean => expirations.soonestMs <= nowMs - HELD_UP_MS;
      expirations.count(nowMs, ROWS_MAX - counted, (_error, count) => {
        counted += count;
        if (count === 0 || !isHeldUp()) return next();
        // The time may be that of a row which another replica has removed long ago.
        expirations.findSoonest(() => {
          if (isHeldUp()) waiting.push(this.#waitsFor(replica));
          next();
        });
      });
    };
    next();
  }
}

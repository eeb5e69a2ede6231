/**
 * Exchanges the rows that differ with the peer, in messages of bounded size, and repairs this node's rows by what the
 * peer has.
 *
 * If both sides had equal clocks, the clocks are not sent. One digest proves that they are still equal, each side has
 * the context of the other's rows, and both sides repair. Otherwise this node sends its clock with the request, and only
 * this node repairs, and only rows that no write in progress has touched.
 */

import type { Context, VersionVector } from "../../causality/index.js";
import type { AuditPart, AuditRowsReply, RowKey, RowSnapshot } from "../../codec/index.js";
import { ABSENT_ROW } from "../../crdt/index.js";
import type { PartitionReplica } from "../../replica/index.js";
import { knob } from "../../runtime/index.js";
import type { Environment } from "../environment.js";
import { pauseAfterLookMs } from "../operations/thorough-looks.js";
import type { AuditClient } from "./client.js";
import { type AuditRows, type FoundRow, NO_ROW, ROWS_BYTES_MAX, sentBytes } from "./rows.js";

const ROWS_MAX = 1_000;
/** The peer may take so many times as long as this node to search the same partitions. */
const SEARCH_SLOWNESS = 4;
/** The rations of looks are renewed after this time. */
const AGAIN_MS = 1_000;
const NOTHING_AHEAD: Context = ABSENT_ROW.ahead;

/** The replicas whose rows are exchanged. */
export interface ComparedReplicas {
  readonly replicas: readonly PartitionReplica[];
  /** Both sides had equal clocks when they compared. */
  readonly isSettled: boolean;
}

interface ExchangeParts {
  readonly environment: Environment;
  readonly peer: number;
  readonly rows: AuditRows;
  readonly ask: AuditClient;
  /** How long this node took to read all keys of the partitions. The peer does the same to find the wanted rows. */
  readonly searchMs: number;
}

interface ExchangeResult {
  readonly isComplete: boolean;
  /** No write was in progress, so the rows that did not differ are equal. */
  readonly isSettled: boolean;
  /** So many writes are under way that one side cannot tell which rows these have touched. Some rows were not compared. */
  readonly isTooFar: boolean;
  /** Rows that did differ. */
  readonly differing: number;
  /** One of them differed although no write to it was under way. */
  readonly isUnexplained: boolean;
  /** Rows of ours that were made good. */
  readonly repaired: number;
}

export class AuditExchange {
  readonly #parts: ExchangeParts;
  readonly #group: ComparedReplicas;
  readonly #done: (result: ExchangeResult) => void;
  readonly #queue: FoundRow[];
  #wanted: Set<bigint>;
  #isSettled: boolean;
  #isAskedAgain = false;
  #differing = 0;
  #isUnexplained = false;
  #repaired = 0;

  /** @param wanted hashes of the keys of rows that only the peer has */
  constructor(
    parts: ExchangeParts,
    group: ComparedReplicas,
    found: readonly FoundRow[],
    wanted: ReadonlySet<bigint>,
    done: (result: ExchangeResult) => void,
  ) {
    this.#parts = parts;
    this.#group = group;
    this.#queue = [...found];
    this.#wanted = new Set(wanted);
    this.#isSettled = group.isSettled;
    this.#done = done;
  }

  begin(): void {
    this.#next();
  }

  #next(): void {
    if (this.#queue.length === 0 && this.#wanted.size === 0) return this.#end(true);
    const { ask, environment, rows, searchMs } = this.#parts;
    const taken = this.#take();
    const among = this.#wanted.size === 0 ? [] : this.#group.replicas.map(({ partition }) => partition);
    const parts = this.#partsOf(taken);
    const named = [...parts.map(({ partition }) => partition), ...among];
    const clocks = this.#isSettled ? rows.clocks(named) : undefined;
    const clocksSent = new Map(
      this.#group.replicas.map(({ partition, durableClock }) => [partition, durableClock.copy()]),
    );
    const wanted = [...this.#wanted];
    ask.request(
      "audit-rows-reply",
      (id) => ({ type: "audit-rows-request", id, hlc: environment.hlc.last, clocks, parts, wanted, among }),
      (reply) => {
        if (reply === undefined) return this.#end(false);
        environment.hlc.observe(reply.hlc);
        if (!reply.isMoved && this.#isTooFar(reply)) return this.#askAgain(taken);
        if (!reply.isMoved) return this.#makeGood(reply, taken, clocksSent);
        if (!this.#isSettled) return this.#end(false);
        this.#isSettled = false;
        this.#queue.unshift(...taken);
        this.#next();
      },
      wanted.length === 0 ? 0 : SEARCH_SLOWNESS * searchMs,
    );
  }

  #take(): FoundRow[] {
    const taken: FoundRow[] = [];
    let bytes = 0;
    while (taken.length < knob("audit-rows", ROWS_MAX) && bytes < knob("audit-bytes", ROWS_BYTES_MAX)) {
      const next = this.#queue.shift();
      if (next === undefined) break;
      taken.push(next);
      if (this.#isSettled) bytes += sentBytes({ ...next, ...next.replica.rows.readDurable(next.rowKey) });
    }
    return taken;
  }

  /** Settled: our rows. Else which rows we ask for, and our clocks, for it is only we who act. */
  #partsOf(taken: readonly FoundRow[]): AuditPart[] {
    const byReplica = new Map<PartitionReplica, RowSnapshot[]>();
    if (!this.#isSettled)
      for (const replica of this.#group.replicas) byReplica.set(replica, [askedFor(NO_ROW)]);
    for (const found of taken) {
      const row = this.#isSettled ? this.#parts.rows.snapshot(found) : askedFor(found.rowKey);
      const rows = byReplica.get(found.replica) ?? [];
      byReplica.set(found.replica, rows);
      if (row !== undefined) rows.push(row);
    }
    return [...byReplica].map(([{ partition, durableClock }, rows]) => ({
      partition,
      clock: this.#isSettled ? undefined : durableClock.copy(),
      rows,
    }));
  }

  #isTooFar(reply: AuditRowsReply): boolean {
    if (this.#isSettled || isFull(reply)) return false;
    return this.#group.replicas.some((replica) => {
      const clock = reply.parts.find(({ partition }) => partition === replica.partition)?.clock;
      return clock === undefined || this.#parts.rows.touchedBeyond(replica, clock) === undefined;
    });
  }

  /** Our clock may have aged while the peer searched, or a ration of looks may be used up. The peer remembers its search for some seconds. */
  #askAgain(taken: readonly FoundRow[]): void {
    if (this.#isAskedAgain) return this.#end(true);
    this.#isAskedAgain = true;
    this.#queue.unshift(...taken);
    this.#parts.environment.timers.after(AGAIN_MS, () => this.#next());
  }

  #makeGood(
    reply: AuditRowsReply,
    asked: readonly FoundRow[],
    clocksSent: ReadonlyMap<number, VersionVector>,
  ): void {
    this.#isAskedAgain = false;
    const unanswered = crowdedOut(asked, reply);
    this.#queue.unshift(...unanswered);
    const { environment, peer, rows } = this.#parts;
    const wantedBefore = this.#wanted.size;
    let [left, pauseMs] = [1, 0];
    const oneDone = (isRepaired: boolean): void => {
      if (isRepaired) this.#repaired++;
      if (--left > 0) return;
      if (pauseMs === 0) this.#next();
      else environment.timers.after(pauseMs, () => this.#next());
    };
    for (const part of reply.parts) {
      const replica = this.#group.replicas.find(({ partition }) => partition === part.partition);
      const clock = part.clock ?? clocksSent.get(part.partition);
      if (replica === undefined || clock === undefined) continue;
      pauseMs += pauseAfterLookMs(clocksSent.get(part.partition) ?? clock, clock);
      const { items } = replica.sketch;
      for (const row of part.rows) {
        this.#wanted.delete(items.keyHash(row.rowKey));
        if (items.versionOf(row.live) !== items.versionOf(replica.rows.readPending(row.rowKey).live))
          this.#differing++;
        this.#isUnexplained ||= rows.differsForGood(replica, { peer, clock, row });
        left++;
        rows.repair(replica, { peer, clock, row }, oneDone);
      }
    }
    // The wanted rows are not there any more, or writes to them are under way.
    if (this.#wanted.size === wantedBefore && unanswered.length === 0) this.#wanted.clear();
    oneDone(false);
  }

  #end(isComplete: boolean): void {
    this.#done({
      isComplete,
      isSettled: this.#isSettled,
      isTooFar: this.#isAskedAgain,
      differing: this.#differing,
      isUnexplained: this.#isUnexplained,
      repaired: this.#repaired,
    });
  }
}

function askedFor(rowKey: RowKey): RowSnapshot {
  return { rowKey, live: [], ahead: NOTHING_AHEAD };
}

function isFull({ parts }: AuditRowsReply): boolean {
  return (
    parts.flatMap((part) => part.rows).reduce((sum, row) => sum + sentBytes(row), 0) >=
    knob("audit-bytes", ROWS_BYTES_MAX)
  );
}

/** The rows that were asked for, and for which the reply had no room. They are always fewer than were asked for, so the exchange ends. */
function crowdedOut(asked: readonly FoundRow[], reply: AuditRowsReply): FoundRow[] {
  if (!isFull(reply)) return [];
  const answered = new Set(reply.parts.flatMap((part) => part.rows.map(({ rowKey }) => rowKey)));
  const left = asked.filter(({ rowKey }) => !answered.has(rowKey));
  return left.length < asked.length ? left : [];
}

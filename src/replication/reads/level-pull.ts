/**
 * Fetches into this node's replica what the replicas of a level hold of some rows. A write that depends on these rows
 * needs it, because it is compiled from what this replica holds (rule 23).
 */
import { type Covers, hasDot, VersionVector } from "../../causality/index.js";
import { afterRowKey, type RowKey, type RowKeyRange, readTypeOfRow, rowKeyType } from "../../codec/index.js";
import type { LiveDot, RowState } from "../../crdt/index.js";
import type { PartitionReplica } from "../../replica/index.js";
import { knob } from "../../runtime/index.js";
import type { Environment } from "../environment.js";
import { failure } from "../operations/failures.js";
import type { Failure } from "../operations/operation.js";
import type { DamageVotes } from "../repair/damage-vote.js";
import type { LatencyWindow } from "./latency-window.js";
import { QuorumRead } from "./quorum-read.js";
import type { QuorumPlan } from "./quorum-request.js";
import { RangeRead, type RangeResult } from "./range-read.js";
import type { ReplicaRanges } from "./replica-ranges.js";
import { dotsSeen } from "./sessions.js";

/** How many single rows are read at the same time, and how many if none of them has a value. */
const ROWS_AT_A_TIME = 64;
const SMALL_ROWS_AT_A_TIME = 256;
const RANGES_AT_A_TIME = 16;
/** How many rows one page of a range has. */
const PAGE_ROWS = 256;

/** The rows to fetch: single ones by name, and all that exist in some ranges. */
export interface PulledRows {
  readonly rowKeys: ReadonlySet<RowKey>;
  readonly ranges: readonly RowKeyRange[];
  /** Once more rows than this were found in the ranges, it ends, and says what is left of them. Undefined: it reads all. */
  readonly rowsMax?: number;
  /** Whether all single rows are counters, flags or members. */
  readonly areSmall?: boolean;
}

export interface Pulled {
  readonly kind: "pulled";
  /** The lowest number of replicas that answered for any of the rows. It includes this node's replica. */
  readonly answers: number;
  /** Whether one of them had something in these rows. */
  readonly wasThere: boolean;
  /** The dots of the partition that the replicas of the level have seen, those of removed rows included. */
  readonly seen: VersionVector;
  /** The context of each row that was read by its name. One row may be far ahead of another. */
  readonly contexts: ReadonlyMap<RowKey, Covers>;
  /** What was not read. Undefined: all was. */
  readonly rest?: readonly RowKeyRange[];
}

interface Shared {
  readonly rowLatency: LatencyWindow;
  readonly rangeLatency: LatencyWindow;
  readonly votes: DamageVotes;
  readonly replicaRanges: ReplicaRanges;
}

export class LevelPull {
  readonly #environment: Environment;
  readonly #shared: Shared;
  readonly #plan: QuorumPlan;
  readonly #done: (result: Pulled | Failure) => void;
  readonly #rowKeys: Iterator<RowKey>;
  readonly #ranges: RowKeyRange[];
  readonly #rowsMax: number;
  readonly #rowsAtATime: number;
  #rowsFound = 0;
  #rowsOpen = 0;
  #isReadingRows = false;
  #isReadingRanges = false;
  /** Of ranges that are being read, or whose turn has not come. */
  readonly #pages = new Map<RowKeyRange, RangeResult | "asked">();
  #answers = Number.POSITIVE_INFINITY;
  #wasThere = false;
  readonly #seen = new VersionVector();
  readonly #contexts = new Map<RowKey, Covers>();
  #isOver = false;

  constructor(
    environment: Environment,
    shared: Shared,
    plan: QuorumPlan,
    { areSmall = false, ranges, rowKeys, rowsMax = Number.POSITIVE_INFINITY }: PulledRows,
    done: (result: Pulled | Failure) => void,
  ) {
    this.#environment = environment;
    this.#shared = shared;
    this.#plan = plan;
    this.#rowKeys = rowKeys.values();
    this.#ranges = [...ranges];
    this.#rowsMax = rowsMax;
    this.#rowsAtATime = knob("pulled-rows", areSmall ? SMALL_ROWS_AT_A_TIME : ROWS_AT_A_TIME);
    this.#done = done;
  }

  run(): void {
    this.#readRows();
  }

  /** An answer may come at once. So this is a loop: if each answer began the next read, many rows would overflow the stack. */
  #readRows(): void {
    if (this.#isReadingRows) return;
    this.#isReadingRows = true;
    let isEnd = false;
    while (!isEnd && !this.#isOver && this.#rowsOpen < this.#rowsAtATime) {
      const next = this.#rowKeys.next();
      isEnd = next.done === true;
      if (next.done !== true) this.#readRow(next.value);
    }
    this.#isReadingRows = false;
    if (isEnd && this.#rowsOpen === 0) this.#readRanges();
  }

  #readRow(rowKey: RowKey): void {
    this.#rowsOpen++;
    const { rowLatency: latency, votes } = this.#shared;
    const query = { type: rowKeyType(rowKey), readType: readTypeOfRow(rowKey), rowKey, session: undefined };
    new QuorumRead(this.#environment, { latency, votes }, this.#plan, query, (result) => {
      this.#rowsOpen--;
      if (result.kind === "failed") return this.#finish(result);
      this.#seen.join(dotsSeen(result.state.context));
      this.#contexts.set(rowKey, result.state.context);
      if (this.#hold([{ rowKey, state: result.state }], result.answers)) this.#readRows();
    }).run();
  }

  /**
   * An update may clear many parts of a map, and each read may take a round trip between regions, so several are under way at a time. Their
   * pages are taken in the order of the ranges: what is left is the end of these.
   */
  #readRanges(): void {
    if (this.#isReadingRanges) return;
    this.#isReadingRanges = true;
    while (!this.#isOver && this.#readRangesOn());
    this.#isReadingRanges = false;
  }

  /** Returns false where it has to wait. */
  #readRangesOn(): boolean {
    const [first] = this.#ranges;
    if (first === undefined || this.#rowsFound > this.#rowsMax) {
      const rest = first === undefined ? {} : { rest: this.#ranges };
      this.#finish({
        kind: "pulled",
        answers: this.#answers,
        wasThere: this.#wasThere,
        seen: this.#seen,
        contexts: this.#contexts,
        ...rest,
      });
      return false;
    }
    const page = this.#pages.get(first);
    if (page !== undefined && page !== "asked") return this.#takePage(first, page);
    const next = this.#ranges.slice(0, RANGES_AT_A_TIME).find((range) => !this.#pages.has(range));
    if (next !== undefined) this.#readRange(next);
    return next !== undefined;
  }

  #readRange(range: RowKeyRange): void {
    this.#pages.set(range, "asked");
    const { rangeLatency: latency, replicaRanges: ranges, votes } = this.#shared;
    const plan = { ...this.#plan, range, limit: Math.min(knob("pulled-rows", PAGE_ROWS), this.#rowsMax) };
    new RangeRead(this.#environment, { latency, ranges, votes }, plan, (result) => {
      if (result.kind === "failed") return this.#finish(result);
      this.#pages.set(range, result);
      this.#readRanges();
    }).run();
  }

  #takePage(range: RowKeyRange, { answers, rows, seen, upTo }: RangeResult): boolean {
    this.#pages.delete(range);
    this.#seen.join(seen);
    if (!this.#hold(rows, answers)) return false;
    this.#rowsFound += rows.length;
    if (upTo === undefined) this.#ranges.shift();
    else this.#ranges[0] = afterRowKey(range, upTo);
    return true;
  }

  /** Returns false when the pull is over. */
  #hold(rows: readonly { readonly rowKey: RowKey; readonly state: RowState }[], answers: number): boolean {
    if (this.#isOver) return false;
    this.#answers = Math.min(this.#answers, answers);
    this.#wasThere ||= rows.some(({ state }) => state.live.length > 0);
    if (rows.every(({ rowKey, state }) => holdOrJoin(this.#plan.replica, rowKey, state))) return true;
    this.#finish(
      failure(
        "NOT_READY",
        "this replica is still fetching its data and lacks rows that this write depends on; nothing was written, so use another node",
      ),
    );
    return false;
  }

  #finish(result: Pulled | Failure): void {
    if (this.#isOver) return;
    this.#isOver = true;
    this.#done(result);
  }
}

/**
 * Makes sure that this replica holds the state, and nothing that the state knows to be removed. It mostly does already,
 * because a read repairs every stale replica that answered. If this replica did not answer, the state is joined here.
 * Returns false if a full sync has to bring the row first.
 */
function holdOrJoin(replica: PartitionReplica, rowKey: RowKey, state: RowState): boolean {
  const row = replica.rows.readPending(rowKey);
  const isHere = state.live.every((dot) => hasDot(row.live, dot));
  const isRemoved = (dot: LiveDot): boolean =>
    state.context.covers(dot.actor, dot.counter) && !hasDot(state.live, dot);
  if ((isHere && !row.live.some(isRemoved)) || row.damagedAt !== undefined) return true;
  if (replica.rows.refusesReadRepair(rowKey, state)) return false;
  replica.join(rowKey, state);
  return true;
}

/**
 * A quorum read of a range of rows. As many replicas as the level needs send a page of their rows. The pages are joined
 * row by row, up to the end of the shortest one. Where they differ, the joined row is written back before the caller
 * gets it, as in a quorum read of each row. A row that a page does not list is absent on that replica, as of the page's
 * clock. If this node has its own page at once, as for a small set or map, the others get its digest, and send only a page that differs.
 *
 * Every acknowledged write is seen, as R + W > N promises. A range read does not compare removals of rows that no
 * replica lists: a write that was never acknowledged may appear in one read and not in the next.
 */
import { Context, VersionVector } from "../../causality/index.js";
import {
  FEATURES,
  pageDigest,
  type RangeBody,
  type RangeRows,
  type RowKey,
  type RowKeyRange,
  type RowSnapshot,
} from "../../codec/index.js";
import { ABSENT_ROW, type RowState, rowState } from "../../crdt/index.js";
import { touchedBeyond } from "../../replica/index.js";
import type { Environment } from "../environment.js";
import { failure } from "../operations/failures.js";
import type { Failure } from "../operations/operation.js";
import type { DamageVotes } from "../repair/damage-vote.js";
import type { LatencyWindow } from "./latency-window.js";
import {
  asksThoroughly,
  type Given,
  looksThoroughly,
  type QuorumPlan,
  QuorumRequest,
} from "./quorum-request.js";
import { needsThoroughRead, type ReconciledRow, type ReplicaRow, reconcile } from "./reconcile.js";
import type { ReplicaRanges } from "./replica-ranges.js";
import { dotsSeen } from "./sessions.js";

export interface RangePlan extends QuorumPlan {
  readonly range: RowKeyRange;
  /** With 0, the read asks only for the key of the next row. */
  readonly limit: number;
}

interface RangeRow {
  readonly rowKey: RowKey;
  readonly state: RowState;
}

export interface RangeResult {
  readonly kind: "stretch";
  /** The rows in order, including those that no longer show anything. */
  readonly rows: readonly RangeRow[];
  /**
   * The last row of the page. If only the key of the next row was asked for, this is that key. Undefined at the end of
   * the range.
   */
  readonly upTo: RowKey | undefined;
  /** The dots of the partition that a session has seen after this read. */
  readonly seen: VersionVector;
  /** How many replicas answered, this node's included. */
  readonly answers: number;
}

type Answer = RangeRows;

/** One replica's answer, with its rows by key. */
interface RowsBody extends Pick<Answer, "clock" | "upTo" | "touched"> {
  readonly member: number;
  readonly rows: ReadonlyMap<RowKey, RowSnapshot>;
  /**
   * The rows that were touched by dots of this node's clock that this replica lacks. Undefined if it may be any row.
   */
  readonly missed: ReadonlySet<RowKey> | undefined;
}

interface Repair {
  readonly rowKey: RowKey;
  readonly reconciled: ReconciledRow;
}

interface RangeReadParts {
  readonly latency: LatencyWindow;
  readonly ranges: ReplicaRanges;
  readonly votes: DamageVotes;
}

export class RangeRead {
  readonly #environment: Environment;
  readonly #parts: RangeReadParts;
  readonly #plan: RangePlan;
  readonly #done: (result: RangeResult | Failure) => void;
  readonly #asking: QuorumRequest<Answer>;
  /** This node's clock when the read began. The knowledge of every replica is compared with it. */
  readonly #reference: VersionVector;
  /** This node's page, once it was read. */
  #own: Answer | undefined;
  #ownDigest: bigint | undefined;

  constructor(
    environment: Environment,
    parts: RangeReadParts,
    plan: RangePlan,
    done: (result: RangeResult | Failure) => void,
  ) {
    this.#environment = environment;
    this.#parts = parts;
    this.#plan = plan;
    this.#done = done;
    const { latency, ranges } = parts;
    const { isThorough, limit, range, replica } = plan;
    const against = replica.durableClock.copy();
    this.#reference = against;
    this.#asking = new QuorumRequest<Answer>(environment, latency, plan, {
      own: (take) =>
        ranges.read(replica, { range, limit, against, isThorough }, (body) => {
          if (body.kind === "rows") this.#own = body;
          take(body);
        }),
      ask: (member, take) => this.#ask(member, take),
      enough: (answers) => this.#conclude(answers),
      failed: done,
    });
  }

  run(): void {
    this.#asking.run();
  }

  #ask(member: number, take: (body: RangeBody | undefined) => void): number {
    const { calls, liveness } = this.#environment;
    const { limit, range, replica } = this.#plan;
    const isThorough = asksThoroughly(this.#environment, this.#plan, member);
    const own = liveness.featuresOf(member) >= FEATURES.samePages ? this.#own : undefined;
    if (own !== undefined) this.#ownDigest ??= pageDigest(own);
    const question = { range, limit, against: this.#reference, isThorough, digest: own && this.#ownDigest };
    return calls.call(
      member,
      "range-reply",
      (id) => ({ type: "range-request", id, partition: replica.partition, ...question }),
      (reply) => {
        const body = reply?.body;
        take(body?.kind === "same" ? own && { ...own, clock: body.clock, touched: body.touched } : body);
      },
    );
  }

  #conclude(answers: readonly Given<Answer>[]): void {
    const pages = answers.map(({ answer }) => answer);
    if (this.#plan.limit === 0) return this.#finish(this.#next(pages));
    const [page] = pages;
    if (page !== undefined && pages.every(({ rows }) => rows === page.rows))
      return this.#finish(agreed(page, pages));
    const bodies = answers.map(({ answer, member }) => this.#body(member, answer));
    const { isReverse } = this.#plan.range;
    const upTo = shortest(bodies, isReverse);
    const rows: RangeRow[] = [];
    const repairs: Repair[] = [];
    for (const rowKey of rowKeysOf(bodies, upTo, isReverse)) {
      const [first, ...rest] = bodies.map((body) => shownIn(body, rowKey));
      if (first === undefined) return this.#finish(failure("INTERNAL", "a range was answered without rows"));
      const reconciled = reconcile(rowKey, [first, ...rest], false);
      const mayBeLoss = reconciled.stale.length > 0 && this.#plan.isThorough !== true;
      if (mayBeLoss && needsThoroughRead([first, ...rest], this.#reference)) return this.#readThoroughly();
      this.#parts.votes.settle(this.#plan.replica, rowKey, reconciled.disputes);
      if (reconciled.stale.length > 0) repairs.push({ rowKey, reconciled });
      rows.push({ rowKey, state: reconciled.state });
    }
    const stretch: RangeResult = {
      kind: "stretch",
      rows,
      upTo,
      seen: seenIn(pages),
      answers: answers.length,
    };
    this.#repair(answers, repairs, () => this.#finish(stretch));
  }

  #readThoroughly(): void {
    this.#asking.close();
    new RangeRead(this.#environment, this.#parts, { ...this.#plan, isThorough: true }, this.#done).run();
  }

  /** Returns the key that comes first. A replica of an earlier version answers with the row itself. */
  #next(answers: readonly Answer[]): RangeResult {
    const names = answers.map(({ rows, upTo }) => ({ upTo: rows[0]?.rowKey ?? upTo }));
    const seen = new VersionVector();
    for (const { clock } of answers) seen.join(dotsSeen(new Context(clock)));
    return {
      kind: "stretch",
      rows: [],
      upTo: shortest(names, this.#plan.range.isReverse),
      seen,
      answers: answers.length,
    };
  }

  #body(member: number, { clock, rows, touched, upTo }: Answer): RowsBody {
    const isOurs = member === this.#environment.self.number;
    const { replica } = this.#plan;
    const isThorough = looksThoroughly(this.#environment, this.#plan, this.#reference, clock);
    const missed = isOurs ? NO_ROWS : touchedBeyond(replica, clock, { known: this.#reference, isThorough });
    return { member, clock, upTo, touched, missed, rows: new Map(rows.map((row) => [row.rowKey, row])) };
  }

  /**
   * Sends each stale replica the joined rows that it lacks, before the caller gets them. A replica that takes the place
   * of a stale one gets all of them.
   */
  #repair(answers: readonly Given<Answer>[], repairs: readonly Repair[], done: () => void): void {
    if (repairs.length === 0) return done();
    this.#environment.counters.add("read_repairs", repairs.length);
    const stale = [...new Set(repairs.flatMap(({ reconciled }) => reconciled.stale))];
    const lackedBy = (member: number): readonly Repair[] =>
      answers.some((given) => given.member === member)
        ? repairs.filter(({ reconciled }) => reconciled.stale.includes(member))
        : repairs;
    this.#asking.repairStale(stale, (member, taken) => this.#offer(member, lackedBy(member), taken), done);
  }

  #offer(member: number, repairs: readonly Repair[], taken: (isTaken: boolean) => void): void {
    let left = repairs.length;
    for (const { rowKey, reconciled } of repairs)
      this.#asking.repairRow(member, rowKey, reconciled.state, (isTaken) => {
        if (!isTaken) return taken(false);
        left--;
        if (left === 0) taken(true);
      });
  }

  #finish(result: RangeResult | Failure): void {
    this.#asking.close();
    this.#done(result);
  }
}

const NO_ROWS: ReadonlySet<RowKey> = new Set();

/** The result if all replicas have the same page. Any of their clocks may be the context of its rows. */
function agreed({ clock, rows, upTo }: Answer, pages: readonly Answer[]): RangeResult {
  const states = rows.map((row) => ({ rowKey: row.rowKey, state: rowState(row, clock) }));
  return { kind: "stretch", rows: states, upTo, seen: seenIn(pages), answers: pages.length };
}

function seenIn(pages: readonly Answer[]): VersionVector {
  const seen = new VersionVector();
  for (const { clock, rows } of pages) {
    seen.join(dotsSeen(new Context(clock)));
    for (const { ahead } of rows) if (!ahead.isEmpty) seen.join(dotsSeen(ahead));
  }
  return seen;
}

/** The end of the shortest page. Not all replicas have answered for the rows beyond it. */
function shortest(bodies: readonly Pick<Answer, "upTo">[], isReverse: boolean): RowKey | undefined {
  const ends = bodies.flatMap(({ upTo }) => upTo ?? []).sort();
  return isReverse ? ends.at(-1) : ends[0];
}

/** The keys of all rows that every page covers, in the order of the read. */
function rowKeysOf(bodies: readonly RowsBody[], upTo: RowKey | undefined, isReverse: boolean): RowKey[] {
  const isReached = (rowKey: RowKey): boolean =>
    upTo === undefined || (isReverse ? rowKey >= upTo : rowKey <= upTo);
  const rowKeys = new Set<RowKey>();
  for (const { rows } of bodies) for (const rowKey of rows.keys()) if (isReached(rowKey)) rowKeys.add(rowKey);
  const ordered = [...rowKeys].sort();
  return isReverse ? ordered.reverse() : ordered;
}

function shownIn({ clock, member, missed, rows, touched }: RowsBody, rowKey: RowKey): ReplicaRow {
  const { live, ahead } = rows.get(rowKey) ?? ABSENT_ROW;
  return {
    member,
    live,
    ahead,
    clock,
    knowsMore: touched?.has(rowKey) ?? true,
    knowsLess: missed?.has(rowKey) ?? true,
  };
}

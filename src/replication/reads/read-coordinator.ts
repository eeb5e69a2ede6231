/** Coordinates reads: it chooses the replicas to ask, and turns the rows into what the client asked for. */
import { Context, VersionVector } from "../../causality/index.js";
import { encodeRowKey, FEATURES, type RowKeyRange, recordDigest } from "../../codec/index.js";
import { contextMatters, type RowState, rowState } from "../../crdt/index.js";
import type { PartitionReplica } from "../../replica/index.js";
import { SharedTimer } from "../../runtime/index.js";
import type { Environment } from "../environment.js";
import { CLOCK_UNCHECKED } from "../operations/failures.js";
import type { Failure, Operation, OperationOptions, Outcome } from "../operations/operation.js";
import type { QuorumPart } from "../operations/quorum.js";
import type { DamageVotes } from "../repair/damage-vote.js";
import { LatencyWindow } from "./latency-window.js";
import { LevelPull, type Pulled, type PulledRows } from "./level-pull.js";
import { elementRange, pageOf, readTypeOf } from "./paging.js";
import { QuorumRead } from "./quorum-read.js";
import { HEDGE_PART_OF_TIME_LEFT, type QuorumPlan } from "./quorum-request.js";
import { type RangePlan, RangeRead } from "./range-read.js";
import { RegisterRead, type RegisterReads, type RowRead } from "./register-read.js";
import type { ReplicaRanges } from "./replica-ranges.js";
import { RowComparisons } from "./row-comparisons.js";
import { hasEnd, outcomeOfRow, timeOfRead } from "./row-outcome.js";

type ReadOperation = Extract<Operation, { kind: "get" | "list" | "range" }>;
type GetOperation = Extract<Operation, { kind: "get" }>;

export class ReadCoordinator {
  readonly #environment: Environment;
  readonly #votes: DamageVotes;
  readonly #ranges: ReplicaRanges;
  readonly #isCatchingUp: (peer: number) => boolean;
  readonly #hedges: SharedTimer;
  readonly #comparisons: RowComparisons;
  readonly #registerReads: RegisterReads;
  readonly #rowLatency = new LatencyWindow();
  readonly #rangeLatency = new LatencyWindow();
  /**
   * Kept apart, because asking for a key is much faster than reading rows. Otherwise, every read of rows would look
   * late.
   */
  readonly #nameLatency = new LatencyWindow();
  /** For each replica set, its members in order of preference, as of `#preferredAtMs`. */
  readonly #preferred = new Map<readonly number[], readonly number[]>();
  #preferredAtMs = 0;

  /** @param isCatchingUp whether a peer is busy with fetching writes that it missed */
  constructor(
    environment: Environment,
    votes: DamageVotes,
    ranges: ReplicaRanges,
    isCatchingUp: (peer: number) => boolean,
  ) {
    this.#environment = environment;
    this.#votes = votes;
    this.#ranges = ranges;
    this.#isCatchingUp = isCatchingUp;
    this.#hedges = new SharedTimer(environment);
    this.#comparisons = new RowComparisons(environment, this.#rowLatency, this.#hedges);
    this.#registerReads = { environment, readAtLevel: this.#readAtLevel.bind(this) };
  }

  /** Partitions may have other replicas from now on. */
  layoutChanged(): void {
    this.#preferred.clear();
  }

  /** Called before the frames of this turn are sent. */
  beforeFlush(): void {
    this.#comparisons.beforeFlush();
  }

  read(
    operation: ReadOperation,
    options: OperationOptions,
    replica: PartitionReplica,
    parts: readonly QuorumPart[],
    done: (outcome: Outcome) => void,
  ): void {
    if (operation.kind === "get") return this.#readRow(operation, options, replica, parts, done);
    const plan = this.#planOf(options, replica, parts);
    if (operation.kind === "range") return this.#readRange(operation.range, { ...operation, ...plan }, done);
    const range = elementRange(operation);
    if ("kind" in range) return done(range);
    this.#readRange(range, { ...plan, limit: operation.limit, isKeysOnly: false }, done);
  }

  #readRow(
    { address, element }: GetOperation,
    options: OperationOptions,
    replica: PartitionReplica,
    parts: readonly QuorumPart[],
    done: (outcome: Outcome) => void,
  ): void {
    const { type, bucket, key } = address;
    const readType = readTypeOf(address, element);
    if (typeof readType === "object") return done(readType);
    const rowKey = encodeRowKey(type, bucket, key, element);
    const { clock, view } = this.#environment;
    const { session, timeoutMs } = options;
    const read = {
      type,
      readType,
      rowKey,
      session,
      options,
      replica,
      parts,
      layoutVersion: view.layout.version,
      done,
    };
    const isAlone = this.#isOursAlone(replica, parts);
    const peer = isAlone ? undefined : this.#onlyOther(read);
    if (isAlone || peer !== undefined) {
      const record = replica.rows.durableRecord(rowKey);
      const own = this.#ownOutcome(read, record);
      if (own !== undefined && peer !== undefined)
        return this.#comparisons.ask(
          peer,
          new RegisterRead(this.#registerReads, read, peer, recordDigest(record), own),
        );
      if (own !== undefined) return done(own);
    }
    this.#readAtLevel(read, clock.monotonicMs() + timeoutMs, undefined, done);
  }

  /** What this node's row shows. Undefined if it is damaged. */
  #ownOutcome(read: RowRead, record: Buffer | undefined): Outcome | undefined {
    const state = ownRow(read, record);
    return state && outcomeOfRow(read, state, this.#environment);
  }

  /** See `RegisterReads`. */
  #readAtLevel(...[read, deadlineMs, last, done]: Parameters<RegisterReads["readAtLevel"]>): QuorumRead {
    const { layoutVersion, options, parts, replica } = read;
    const usual = this.#planOf(options, replica, parts);
    const candidates =
      last === undefined ? usual.candidates : [...usual.candidates.filter((member) => member !== last), last];
    const plan = { ...usual, candidates, deadlineMs, layoutVersion };
    const shared = { latency: this.#rowLatency, votes: this.#votes };
    const quorumRead = new QuorumRead(this.#environment, shared, plan, read, (result) =>
      done(result.kind === "failed" ? result : outcomeOfRow(read, result.state, this.#environment)),
    );
    quorumRead.run();
    return quorumRead;
  }

  /**
   * The replica whose answer is enough beside this node's own, if it says that it has the same record. Undefined if more is needed.
   * In a register, equal records say all; the other types have to compare what the replicas know of removals, too (rule 16).
   */
  #onlyOther({
    options: { timeoutMs },
    parts,
    replica: { doubt, partition },
    type,
  }: RowRead): number | undefined {
    const { liveness, self } = this.#environment;
    const [part] = parts;
    if (contextMatters(type) || doubt !== undefined || parts.length !== 1) return undefined;
    if (part?.count !== 2 || !part.members.includes(self.number)) return undefined;
    for (const member of this.#byPreference(partition)) {
      if (member === self.number || !part.members.includes(member) || !liveness.isAlive(member)) continue;
      const isSoon = this.#rowLatency.hedgeAfterMs([member]) <= timeoutMs * HEDGE_PART_OF_TIME_LEFT;
      return isSoon && liveness.featuresOf(member) >= FEATURES.comparisons ? member : undefined;
    }
    return undefined;
  }

  /**
   * Joins into this node's rows what the replicas of the level hold of them. See `LevelPull`. If this node's rows are
   * enough, only a session has to know what they have seen.
   */
  pull(
    rows: PulledRows,
    options: OperationOptions,
    replica: PartitionReplica,
    parts: readonly QuorumPart[],
    done: (result: Pulled | Failure) => void,
  ): void {
    const isNothing = rows.rowKeys.size === 0 && rows.ranges.length === 0;
    if (isNothing || (options.session === undefined && this.#isOursAlone(replica, parts)))
      return done({
        kind: "pulled",
        answers: 1,
        wasThere: false,
        seen: new VersionVector(),
        contexts: NO_CONTEXTS,
      });
    const shared = {
      rowLatency: this.#rowLatency,
      rangeLatency: this.#rangeLatency,
      votes: this.#votes,
      replicaRanges: this.#ranges,
    };
    const plan = { ...this.#planOf(options, replica, parts), session: undefined };
    new LevelPull(this.#environment, shared, plan, rows, done).run();
  }

  /** Whether an answer of this node alone satisfies the level, and this node may give one. */
  #isOursAlone(replica: PartitionReplica, parts: readonly QuorumPart[]): boolean {
    const { self } = this.#environment;
    if (replica.doubt !== undefined) return false;
    for (const { count, members } of parts) if (count !== 1 || !members.includes(self.number)) return false;
    return true;
  }

  #planOf(options: OperationOptions, replica: PartitionReplica, parts: readonly QuorumPart[]): QuorumPlan {
    const deadlineMs = this.#environment.clock.monotonicMs() + options.timeoutMs;
    const candidates = this.#byPreference(replica.partition);
    const layoutVersion = this.#environment.view.layout.version;
    const { session, waits } = options;
    return { replica, parts, layoutVersion, candidates, deadlineMs, session, hedges: this.#hedges, waits };
  }

  #readRange(
    range: RowKeyRange,
    plan: Omit<RangePlan, "range"> & { readonly isKeysOnly: boolean },
    done: (outcome: Outcome) => void,
  ): void {
    const { liveness } = this.#environment;
    const latency = plan.limit === 0 ? this.#nameLatency : this.#rangeLatency;
    const shared = { latency, votes: this.#votes, ranges: this.#ranges };
    new RangeRead(this.#environment, shared, { ...plan, range }, (result) => {
      if (result.kind === "failed") return done(result);
      const isExpiring = result.rows.some(({ state }) => state.live.some(hasEnd));
      const nowMs = timeOfRead(isExpiring, liveness);
      const mark = this.#environment.contextMark();
      done(nowMs === undefined ? CLOCK_UNCHECKED : pageOf(result, { ...plan, nowMs }, mark));
    }).run();
  }

  /**
   * This node comes first, then the replicas of its region, then the others. Nearer ones come before those farther
   * away, and those that catch up come last within their region.
   */
  #byPreference(partition: number): readonly number[] {
    const nowMs = this.#environment.clock.monotonicMs();
    if (nowMs - this.#preferredAtMs >= PREFERRED_FOR_MS) {
      this.#preferredAtMs = nowMs;
      this.#preferred.clear();
    }
    const replicas = this.#environment.view.replicaSet(partition);
    const known = this.#preferred.get(replicas);
    if (known !== undefined) return known;
    const members = this.#nearestFirst(partition);
    this.#preferred.set(replicas, members);
    return members;
  }

  #nearestFirst(partition: number): number[] {
    const { liveness, self, view } = this.#environment;
    const local = view.replicasIn(partition, self.region);
    const distance = (member: number): number =>
      member === self.number
        ? -1
        : liveness.roundTripMs(member) +
          (this.#isCatchingUp(member) ? CATCHING_UP_MS : 0) +
          (local.includes(member) ? 0 : REMOTE_MS);
    return [...view.replicaSet(partition)].sort((a, b) => distance(a) - distance(b));
  }
}

/** This node's row, for an outcome that is made at once. Undefined if the row is damaged. */
function ownRow({ replica, rowKey, session }: RowRead, record: Buffer | undefined): RowState | undefined {
  const { durableClock, rows } = replica;
  const row = rows.openDurable(rowKey, record);
  if (row.damagedAt !== undefined) return undefined;
  // The clock need not be copied, because the outcome is made at once. A session keeps what it saw, and needs a copy.
  const isKept = session !== undefined || !row.ahead.isEmpty;
  return isKept ? rowState(row, durableClock) : { live: row.live, context: new Context(durableClock) };
}

/** Distances change slowly, and every read needs the order, so it is kept for this long. */
const PREFERRED_FOR_MS = 100;
/** Ranks a replica that is catching up behind the others of its region. */
const CATCHING_UP_MS = 10_000;
/** Ranks every replica of this region before those of other regions, whatever their latency. */
const REMOTE_MS = 1_000_000;

const NO_CONTEXTS: Pulled["contexts"] = new Map();

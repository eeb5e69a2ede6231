/**
 * One audit with one peer, from the side that started it. The first request sums up all partitions that both nodes hold.
 * The answer names those that differ, with the first cells of their summed sketches. If the cells do not decode, the
 * session asks for more. If the sum still does not decode, it compares the partitions one by one, and both nodes list
 * the keys of a partition that does not decode either. Then the nodes exchange the rows, and each repairs its own. One
 * differing row takes two round trips.
 *
 * Nothing relies on the sketches being exact: rows are compared before they are repaired.
 */
import { type AuditReply, type AuditReplyMessage, CELL_WORDS, type CodedCells } from "../../codec/index.js";
import { ABSENT_ROW } from "../../crdt/index.js";
import {
  decodeDifference,
  emptyCells,
  keyHashOf,
  type PartitionReplica,
  rowVersionOf,
  SKETCH_CELLS,
  touchedBeyond,
} from "../../replica/index.js";
import type { Environment } from "../environment.js";
import type { AuditClient } from "./client.js";
import { AuditExchange, type ComparedReplicas } from "./exchange.js";
import { type AuditRows, clockDigest, NO_ROW } from "./rows.js";
import { cellsOf, FIRST_CELLS } from "./service.js";
import { AuditWalk } from "./walk.js";

/** How many cells there are after the next answer, as a multiple of the present number. */
const CELLS_GROWTH = 1.5;

export interface AuditResult {
  /** The peer answered to the end. */
  readonly isComplete: boolean;
  /** Partitions that were not compared, because they were being written. */
  readonly busy: readonly number[];
  /** Partitions that differed by more than writes on their way. */
  readonly unequal: readonly number[];
  /** Rows of ours that were made good. */
  readonly repaired: number;
}

interface SessionParts {
  readonly environment: Environment;
  readonly rows: AuditRows;
  readonly ask: AuditClient;
  readonly peer: number;
  /** Compared if their clocks are equal; ascending. */
  readonly settled: readonly PartitionReplica[];
  /** Compared all the same. */
  readonly forced: readonly PartitionReplica[];
  /**
   * Of the differences in a partition that is being written, those that are more than writes on their way. To look up a row takes a scan of
   * its partition.
   */
  lasting(replica: PartitionReplica, differences: ReadonlySet<bigint>): ReadonlySet<bigint>;
  /** Whether a walk is worth its cost although hundreds of writes are under way, which alone would keep the sketch from decoding. */
  isUrgent(replica: PartitionReplica): boolean;
  /** Whether a catch-up has brought some of its pages. */
  isCatchingUp(replica: PartitionReplica): boolean;
  /** A sketch and its rows contradict each other. */
  scrub(replica: PartitionReplica): void;
  done(result: AuditResult): void;
}

/** Partitions that are decoded together. */
interface AuditGroup extends ComparedReplicas {
  /** The peer's first cells, where they came with its answer. */
  readonly cells: CodedCells;
  /** The number of cells to request first, if none came with the answer. */
  readonly firstCells: number;
}

const NO_CELLS = emptyCells(0);

export class AuditSession {
  readonly #parts: SessionParts;
  #groups: AuditGroup[] = [];
  #busy: readonly number[] = [];
  readonly #unequal = new Set<number>();
  /** These replicas differed under equal clocks. That is a mismatch, unless a read has put the differing rows ahead of a clock, or writes have come since. */
  readonly #unexplained = new Set<PartitionReplica>();
  #repaired = 0;
  /** How long the last search for rows by their hashes took here. */
  #searchMs = 0;

  constructor(parts: SessionParts) {
    this.#parts = parts;
  }

  begin(): void {
    const { ask, forced, settled } = this.#parts;
    const entries = [
      ...settled.map((replica) => ({ replica, clock: clockDigest(replica.durableClock) })),
      ...forced.map((replica) => ({ replica, clock: undefined })),
    ]
      .map(({ replica, clock }) => ({ partition: replica.partition, clock, check: replica.sketch.check }))
      .sort((a, b) => a.partition - b.partition);
    ask.request(
      "audit-reply",
      (id) => ({ type: "audit-request", id, entries }),
      (reply) => this.#answered(reply, (answer) => this.#compared(answer)),
    );
  }

  #compared(reply: AuditReply): void {
    const { forced, settled } = this.#parts;
    this.#busy = reply.busy;
    const unequal = new Set(reply.unequal);
    const isUnequal = ({ partition }: PartitionReplica): boolean => unequal.has(partition);
    const together = settled.filter(isUnequal);
    for (const replica of together) this.#unexplained.add(replica);
    if (together.length > 0)
      this.#groups.push({ replicas: together, isSettled: true, cells: reply.cells, firstCells: FIRST_CELLS });
    for (const replica of forced.filter(isUnequal))
      this.#groups.push({ replicas: [replica], isSettled: false, cells: NO_CELLS, firstCells: FIRST_CELLS });
    this.#next();
  }

  /** The sketches of a partition that is being written nearly always differ. It counts only once a row has shown that something is wrong. */
  #noteUnequal(replicas: readonly PartitionReplica[]): void {
    const before = this.#unequal.size;
    for (const { partition } of replicas) this.#unequal.add(partition);
    this.#parts.environment.counters.add("audit_mismatches", this.#unequal.size - before);
  }

  #next(): void {
    const group = this.#groups.shift();
    if (group === undefined) return this.#end(true);
    if (group.cells.counts.length === 0) this.#askForMore(group);
    else this.#decode(group);
  }

  #decode(group: AuditGroup): void {
    const { replicas, cells, isSettled } = group;
    const [first] = replicas;
    const count = cells.counts.length;
    if (first === undefined || count > SKETCH_CELLS) return this.#end(false);
    const key = first.sketch.items.sketchKey;
    const difference = decodeDifference(key, cellsOf(replicas, 0, count), cells);
    if (difference.isComplete) {
      const { ours, theirs } = difference;
      const lasting =
        isSettled || this.#parts.lasting(first, new Set([...ours, ...theirs].map(rowVersionOf)));
      const hashesOf = (items: typeof ours): Set<bigint> =>
        new Set(items.filter((item) => lasting === true || lasting.has(rowVersionOf(item))).map(keyHashOf));
      if (lasting !== true && lasting.size === 0) return this.#next();
      return this.#exchange(group, hashesOf(ours), hashesOf(theirs));
    }
    if (count < SKETCH_CELLS) return this.#askForMore(group);
    if (replicas.length === 1) return this.#walk(group);
    // Together they differ by more than all cells can tell, so each may well need them all.
    for (const replica of replicas)
      this.#groups.push({ replicas: [replica], isSettled, cells: NO_CELLS, firstCells: SKETCH_CELLS });
    this.#next();
  }

  #askForMore(group: AuditGroup): void {
    const from = group.cells.counts.length;
    const to = from === 0 ? group.firstCells : Math.min(SKETCH_CELLS, Math.ceil(from * CELLS_GROWTH));
    const partitions = group.replicas.map(({ partition }) => partition);
    this.#parts.ask.request(
      "audit-cells-reply",
      (id) => ({ type: "audit-cells-request", id, partitions, from, to }),
      (reply) =>
        this.#answered(reply, ({ check, cells }) => {
          if (cells.counts.length !== to - from) return this.#end(false);
          // Written since, so the cells are not of one set: all of them at once, then.
          if (from > 0 && check !== checkOf(group.cells))
            return this.#askForMore({ ...group, cells: NO_CELLS, firstCells: to });
          this.#decode({ ...group, cells: joined(group.cells, cells) });
        }),
    );
  }

  /** The rows with these hashes: of ours in the first set, of theirs in the second, of both where versions differ. */
  #exchange(group: AuditGroup, ours: ReadonlySet<bigint>, theirs: ReadonlySet<bigint>): void {
    const { environment, rows, scrub } = this.#parts;
    const beganAtMs = environment.clock.monotonicMs();
    rows.find(group.replicas, new Set([...ours, ...theirs]), (found) => {
      this.#searchMs = environment.clock.monotonicMs() - beganAtMs;
      const seen = new Set(found.map(({ replica, rowKey }) => replica.sketch.items.keyHash(rowKey)));
      const wanted = new Set([...theirs].filter((hash) => !seen.has(hash)));
      const isPhantom = [...ours].some((hash) => !seen.has(hash));
      this.#exchangeRows(group, found, wanted, (isContradicted) => {
        // What the sketch says of our rows is not so.
        if (isPhantom || (isContradicted && seen.size > 0))
          for (const replica of group.replicas) scrub(replica);
        this.#next();
      });
    });
  }

  #walk(group: AuditGroup): void {
    const [replica] = group.replicas;
    if (replica === undefined) return this.#next();
    const walk = new AuditWalk(replica, this.#parts.rows, this.#parts.ask, {
      differing: (found, done) => this.#exchangeRows(group, found, new Set(), () => done()),
      done: (isComplete) => (isComplete ? this.#next() : this.#end(false)),
      outrun: () => this.#leaveOut([replica]),
    });
    if (group.isSettled || this.#parts.isUrgent(replica)) walk.begin();
    else this.#ifNear(replica, () => walk.begin());
  }

  /**
   * Rows that a write under way may have touched are left alone. Where one side lacks hundreds of writes, that may be any row, and
   * a walk would read them all for nothing. A row that nobody can have touched tells: the peer leaves it out if we lack so many, and
   * sends its clock along with it if not. A replica in the middle of a catch-up counts as far away, whatever its clock says.
   */
  #ifNear(replica: PartitionReplica, walk: () => void): void {
    const { ask, environment } = this.#parts;
    const { durableClock, partition } = replica;
    const { ahead, live } = ABSENT_ROW;
    const parts = [{ partition, clock: durableClock.copy(), rows: [{ rowKey: NO_ROW, live, ahead }] }];
    const { last: hlc } = environment.hlc;
    ask.request(
      "audit-rows-reply",
      (id) => ({ type: "audit-rows-request", id, hlc, clocks: undefined, parts, wanted: [], among: [] }),
      (reply) =>
        this.#answered(reply, ({ parts: [theirs] }) => {
          const isNear = theirs?.clock !== undefined && touchedBeyond(replica, theirs.clock) !== undefined;
          if (isNear && !this.#parts.isCatchingUp(replica)) walk();
          else this.#leaveOut([replica]);
        }),
    );
  }

  #leaveOut(replicas: readonly PartitionReplica[]): void {
    this.#busy = [...this.#busy, ...replicas.map(({ partition }) => partition)];
    this.#next();
  }

  #exchangeRows(
    group: AuditGroup,
    found: ConstructorParameters<typeof AuditExchange>[2],
    wanted: ReadonlySet<bigint>,
    done: (isContradicted: boolean) => void,
  ): void {
    const { environment, peer, rows, ask } = this.#parts;
    new AuditExchange(
      { environment, peer, rows, ask, searchMs: this.#searchMs },
      group,
      found,
      wanted,
      (result) => {
        this.#repaired += result.repaired;
        if (result.isUnexplained || result.repaired > 0) this.#noteUnequal(group.replicas);
        else if (result.differing > 0 || (result.isComplete && !result.isSettled))
          for (const replica of group.replicas) this.#unexplained.delete(replica);
        if (!result.isComplete) this.#end(false);
        else if (result.isTooFar) this.#leaveOut(group.replicas);
        else done(result.isSettled && result.differing === 0);
      },
    ).begin();
  }

  #answered<T extends AuditReplyMessage>(reply: T | undefined, take: (reply: T) => void): void {
    if (reply === undefined) this.#end(false);
    else take(reply);
  }

  #end(isComplete: boolean): void {
    this.#groups = [];
    this.#noteUnequal([...this.#unexplained]);
    this.#parts.done({
      isComplete,
      busy: this.#busy,
      unequal: [...this.#unequal],
      repaired: this.#repaired,
    });
  }
}

/** The checksum of all items, from the first cell. */
function checkOf({ words }: CodedCells): bigint {
  return (BigInt((words[5] ?? 0) >>> 0) << 32n) | BigInt((words[4] ?? 0) >>> 0);
}

function joined(first: CodedCells, more: CodedCells): CodedCells {
  const cells = emptyCells(first.counts.length + more.counts.length);
  cells.words.set(first.words);
  cells.words.set(more.words, first.counts.length * CELL_WORDS);
  cells.counts.set(first.counts);
  cells.counts.set(more.counts, first.counts.length);
  return cells;
}

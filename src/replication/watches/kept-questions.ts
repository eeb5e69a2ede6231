/**
 * The questions for changes that are kept for one replica. Most writes concern few watches, so the replica's log is read once for all
 * questions that had nothing to show at the last look. Those are *quiet*, and share one position until a write falls into their range.
 */
import { VersionVector } from "../../causality/index.js";
import type { ChangesBody, ChangesRequest, RowKeyRange } from "../../codec/index.js";
import { noChangesUpTo, type PartitionReplica, rowsWrittenSince } from "../../replica/index.js";

export type ChangesQuestion = Pick<ChangesRequest, "partition" | "range" | "since" | "seen" | "hasRows">;

/** Both fields are out of date while the question is quiet, and current again when it is deleted or concerned. */
export interface KeptQuestion {
  question: ChangesQuestion;
  /** The answer to give if nothing more happens. */
  last: ChangesBody;
}

export class KeptQuestions<Kept extends KeptQuestion> {
  readonly #replica: PartitionReplica;
  readonly #quiet = new Map<Kept, RowKeyRange>();
  /** The quiet questions that have read the log since the last look. Their own position is at least the shared one. */
  readonly #ahead = new Set<Kept>();
  /** These are new, may be concerned by a write, or have seen more than the replica has. Each reads the log from a position of its own. */
  readonly #others = new Set<Kept>();
  /** The durable clock at the last look. */
  #position = NOTHING;

  constructor(replica: PartitionReplica) {
    this.#replica = replica;
  }

  get size(): number {
    return this.#quiet.size + this.#others.size;
  }

  all(): Kept[] {
    return [...this.#quiet.keys(), ...this.#others];
  }

  add(kept: Kept): void {
    noteAnswer(kept, kept.last);
    this.#others.add(kept);
  }

  /** Returns false if the question is not kept. */
  delete(kept: Kept): boolean {
    if (!this.#quiet.delete(kept)) return this.#others.delete(kept);
    if (!this.#ahead.delete(kept))
      noteAnswer(kept, noChangesUpTo(this.#position, kept.question.since ?? NOTHING));
    return true;
  }

  /** Looks at what has become durable since the last look. Returns the questions that may have something to show. */
  concerned(): Kept[] {
    const written = this.#quiet.size === 0 ? [] : rowsWrittenSince(this.#replica, this.#position);
    this.#quiet.forEach(({ from, to }, kept) => {
      if (written?.some((rowKey) => rowKey >= from && rowKey < to) === false) return;
      this.delete(kept);
      this.#others.add(kept);
    });
    this.#ahead.clear();
    this.#position = this.#replica.durableClock.copy();
    return [...this.#others];
  }

  /** Whether the question has to read the log for itself. */
  isConcerned(kept: Kept): boolean {
    return this.#others.has(kept);
  }

  /** A question that was concerned has nothing to show after all. */
  keepOn(kept: Kept, body: ChangesBody): void {
    noteAnswer(kept, body);
    if (body.kind === "changes" && this.#others.delete(kept)) {
      this.#quiet.set(kept, kept.question.range);
      this.#ahead.add(kept);
    }
  }
}

/** Keeps an answer that shows nothing, and moves the question on to its position. */
function noteAnswer(kept: KeptQuestion, body: ChangesBody): void {
  kept.last = body;
  if (body.kind === "changes") kept.question = { ...kept.question, since: body.position, seen: NOTHING };
}

const NOTHING = new VersionVector();

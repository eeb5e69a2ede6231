/**
 * Request ids that this replica will not apply (rule 17), whether or not it has a dot of them:
 *
 * - Promised ids: a retry at another node asked this replica for the id, got the answer "unknown here", and may have
 *   been applied there since. If a late attempt arrives here, the fence stops it.
 * - Ids of requests that were done and changed nothing. For example, a removal found nothing. If it were repeated, it
 *   would remove what was written since.
 *
 * Both kinds are on disk: a client may retry after a restart, and a late attempt may outlive this process at a node that forwards
 * it. Both are bounded, and the oldest ids are dropped first.
 */
import { openUnlessDamaged, sealRecord } from "../../codec/index.js";
import { type FenceKind, fenceKey, type GroupCommit } from "../../storage/index.js";
import type { Fill } from "../bounds.js";
import { ConcurrentRetries } from "./concurrent-retries.js";

const IDS_MAX = 100_000;
/** Many are dropped at a time, because finding the oldest means skipping all that were dropped before. */
const DROPPED_AT_ONCE = 5_000;
const REQUEST_ID_BYTES = 16;

export interface StoredFence {
  readonly kind: FenceKind;
  readonly number: number;
  readonly record: Buffer;
}

export class RequestFences {
  /** Retries that this replica may soon apply. */
  readonly retries = new ConcurrentRetries();
  readonly #promised: FencedIds;
  readonly #done: FencedIds;
  #count = 0;

  /** @param stored the records from before this start; of each kind the oldest first */
  constructor(commit: Pick<GroupCommit, "put">, stored: readonly StoredFence[]) {
    this.#promised = new FencedIds("promised", commit);
    this.#done = new FencedIds("done", commit);
    for (const { kind, number, record } of stored) {
      this.#count = Math.max(this.#count, number);
      (kind === "done" ? this.#done : this.#promised).load(number, record);
    }
  }

  get fill(): Fill {
    return { size: this.#promised.size + this.#done.size, max: 2 * IDS_MAX };
  }

  /** The number of the latest fence. */
  get count(): number {
    return this.#count;
  }

  /** Promises, in the batch of this turn, not to apply the request. Each lookup gets a new promise; a request that was done stays done. */
  promise(requestId: string): void {
    this.#promised.add(requestId, ++this.#count);
  }

  /** Whether the request was promised to a peer after the fence with the number `count`. */
  isPromisedSince(requestId: string, count: number): boolean {
    return (this.#promised.numberOf(requestId) ?? 0) > count;
  }

  /** Records, in the batch of this turn, that the request was done and changed nothing. */
  done(requestId: string): void {
    this.#done.add(requestId, ++this.#count);
  }

  of(requestId: string): FenceKind | undefined {
    if (this.#done.numberOf(requestId) !== undefined) return "done";
    return this.#promised.numberOf(requestId) === undefined ? undefined : "promised";
  }
}

/** The fences of one kind, in memory and on disk. It keeps each id once, with the last number that it got. */
class FencedIds {
  readonly #kind: FenceKind;
  readonly #commit: Pick<GroupCommit, "put">;
  readonly #numbers = new Map<string, number>();

  constructor(kind: FenceKind, commit: Pick<GroupCommit, "put">) {
    this.#kind = kind;
    this.#commit = commit;
  }

  get size(): number {
    return this.#numbers.size;
  }

  numberOf(requestId: string): number | undefined {
    // Every write asks, and mostly there are none. Even an empty map would enter the id into V8's table of all strings.
    return this.size === 0 ? undefined : this.#numbers.get(requestId);
  }

  load(number: number, record: Buffer): void {
    const key = fenceKey(this.#kind, number);
    const requestId = openUnlessDamaged(key, record, (reader) => reader.hex(REQUEST_ID_BYTES));
    if (requestId !== undefined) this.#remember(requestId, number);
  }

  add(requestId: string, number: number): void {
    const key = fenceKey(this.#kind, number);
    this.#commit.put(
      key,
      sealRecord(key, (writer) => writer.hex(requestId)),
    );
    this.#remember(requestId, number);
  }

  #remember(requestId: string, number: number): void {
    this.#drop(requestId);
    this.#numbers.set(requestId, number);
    if (this.#numbers.size <= IDS_MAX) return;
    let left = DROPPED_AT_ONCE;
    for (const oldest of this.#numbers.keys()) {
      if (left-- === 0) break;
      this.#drop(oldest);
    }
  }

  #drop(requestId: string): void {
    const number = this.#numbers.get(requestId);
    if (number === undefined) return;
    this.#numbers.delete(requestId);
    this.#commit.put(fenceKey(this.#kind, number), undefined);
  }
}

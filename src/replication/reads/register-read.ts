/**
 * A read of a register that needs one answer beside this node's own, as each read at a quorum of three replicas does. The other
 * replica nearly always has the same record, so it is first asked no more than that (`RowComparisons`). If it has another one, or
 * does not answer soon, a `QuorumRead` follows, and the first of the two to end gives the outcome.
 */
import type { PartitionReplica } from "../../replica/index.js";
import type { Environment } from "../environment.js";
import { LAYOUT_CHANGED } from "../operations/failures.js";
import type { OperationOptions, Outcome } from "../operations/operation.js";
import type { QuorumPart } from "../operations/quorum.js";
import type { QuorumRead } from "./quorum-read.js";
import type { ComparedRead } from "./row-comparisons.js";
import type { RowQuery } from "./row-outcome.js";

/** A read of one row that this node coordinates. */
export interface RowRead extends RowQuery {
  readonly options: OperationOptions;
  readonly replica: PartitionReplica;
  readonly parts: readonly QuorumPart[];
  /** The layout of which the parts are. */
  readonly layoutVersion: number;
  readonly done: (outcome: Outcome) => void;
}

/** What all such reads of a node share. */
export interface RegisterReads {
  readonly environment: Environment;
  /** Begins a quorum read. @param last the replica to ask last, because it cannot answer, or not soon */
  readAtLevel(
    read: RowRead,
    deadlineMs: number,
    last: number | undefined,
    done: (outcome: Outcome) => void,
  ): QuorumRead;
}

export class RegisterRead implements ComparedRead {
  readonly digest: bigint;
  readonly #shared: RegisterReads;
  readonly #read: RowRead;
  readonly #peer: number;
  readonly #own: Outcome;
  readonly #deadlineMs: number;
  #quorumRead: QuorumRead | undefined;
  #whenEnded: (() => void) | undefined;
  #isOver = false;

  /**
   * @param peer the other replica
   * @param digest that of this node's record
   * @param own what that record shows. It is the outcome if the other replica has the same one
   */
  constructor(shared: RegisterReads, read: RowRead, peer: number, digest: bigint, own: Outcome) {
    this.digest = digest;
    this.#shared = shared;
    this.#read = read;
    this.#peer = peer;
    this.#own = own;
    this.#deadlineMs = shared.environment.clock.monotonicMs() + read.options.timeoutMs;
  }

  get partition(): number {
    return this.#read.replica.partition;
  }

  get rowKey(): RowRead["rowKey"] {
    return this.#read.rowKey;
  }

  compared(isSame: boolean | undefined, askedAtMs: number, nowMs: number): void {
    if (this.#isOver) return;
    const { fence, view } = this.#shared.environment;
    const { layoutVersion, options } = this.#read;
    options.waits?.add("replica", this.#peer, askedAtMs, nowMs, isSame !== undefined);
    if (isSame !== true) return this.#readAtLevel(isSame === undefined ? this.#peer : undefined);
    this.#quorumRead?.close();
    // Other replicas may count by now (rule 25).
    const isOutdated = view.layout.version !== layoutVersion || fence.isBehind;
    this.#end(isOutdated ? LAYOUT_CHANGED : this.#own);
  }

  late(ended: () => void): void {
    this.#whenEnded = ended;
    this.#shared.environment.counters.add("reads_hedged");
    this.#readAtLevel(this.#peer);
  }

  #readAtLevel(last: number | undefined): void {
    this.#quorumRead ??= this.#shared.readAtLevel(this.#read, this.#deadlineMs, last, (outcome) =>
      this.#end(outcome),
    );
  }

  #end(outcome: Outcome): void {
    this.#isOver = true;
    this.#whenEnded?.();
    this.#read.done(outcome);
  }
}

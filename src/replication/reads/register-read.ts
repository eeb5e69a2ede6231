/**
 * A read of a register that needs one answer beside this node's own, as each read at a quorum of three replicas does. The other
 * replica nearly always has the same record, so it is first asked no more than that (`RowComparisons`). If it has another one, or
 * does not answer soon, a `QuorumRead` follows, and the first of the two to end gives the outcome.
 */
import type { ComparedRow } from "../../codec/index.js";
import type { Environment } from "../environment.js";
import { LAYOUT_CHANGED } from "../operations/failures.js";
import type { Outcome } from "../operations/operation.js";
import type { Waits } from "../operations/waits.js";
import type { QuorumRead } from "./quorum-read.js";
import type { ComparedRead } from "./row-comparisons.js";

interface RegisterReadParts extends ComparedRow {
  /** The other replica. */
  readonly peer: number;
  /** The layout by which its answer is enough. */
  readonly layoutVersion: number;
  readonly waits: Waits | undefined;
  /** What this node's row shows. It is the outcome if the other replica has the same record. */
  readonly own: Outcome;
  /** Begins a quorum read. @param last the replica to ask last, because it cannot answer, or not soon */
  readonly readAtLevel: (last: number | undefined, done: (outcome: Outcome) => void) => QuorumRead;
  readonly done: (outcome: Outcome) => void;
}

export class RegisterRead implements ComparedRead {
  readonly partition: number;
  readonly rowKey: ComparedRow["rowKey"];
  readonly digest: bigint;
  readonly #environment: Environment;
  readonly #parts: RegisterReadParts;
  #quorumRead: QuorumRead | undefined;
  #whenEnded: (() => void) | undefined;
  #isOver = false;

  constructor(environment: Environment, parts: RegisterReadParts) {
    this.partition = parts.partition;
    this.rowKey = parts.rowKey;
    this.digest = parts.digest;
    this.#environment = environment;
    this.#parts = parts;
  }

  compared(isSame: boolean | undefined, askedAtMs: number, nowMs: number): void {
    if (this.#isOver) return;
    const { fence, view } = this.#environment;
    const { layoutVersion, own, peer, waits } = this.#parts;
    waits?.add("replica", peer, askedAtMs, nowMs, isSame !== undefined);
    if (isSame !== true) return this.#readAtLevel(isSame === undefined ? peer : undefined);
    this.#quorumRead?.close();
    // Other replicas may count by now (rule 25).
    const isOutdated = view.layout.version !== layoutVersion || fence.isBehind;
    this.#end(isOutdated ? LAYOUT_CHANGED : own);
  }

  late(ended: () => void): void {
    this.#whenEnded = ended;
    this.#environment.counters.add("reads_hedged");
    this.#readAtLevel(this.#parts.peer);
  }

  #readAtLevel(last: number | undefined): void {
    this.#quorumRead ??= this.#parts.readAtLevel(last, (outcome) => this.#end(outcome));
  }

  #end(outcome: Outcome): void {
    this.#isOver = true;
    this.#whenEnded?.();
    this.#parts.done(outcome);
  }
}

/**
 * A repair that an operator starts: it audits with one peer after the other until no difference is left. A full repair
 * first reads all records from the disk.
 */

import type { Environment } from "../environment.js";
import { failure } from "../operations/failures.js";
import type { Failure } from "../operations/operation.js";
import type { RowRepair } from "../repair/row-repair.js";
import type { Audit } from "./audit.js";
import type { Scrubber } from "./scrubber.js";
import { isAuditable } from "./service.js";

/** Each time with one peer: what one does not finish the next goes on with. */
const SESSIONS_MAX = 1_000;
const RETRY_MS = 50;

interface RepairProgress {
  /** Partitions compared with one peer, and partitions read. */
  readonly partitionsDone: number;
  readonly partitionsTotal: number;
  /** Rows of this node that were repaired since the repair began. */
  readonly rowsRepaired: number;
  /** Rows of this node that had failed their checksum and are served again, since the repair began. */
  readonly rowsHealed: number;
  /** Those of them whose writes no other replica had. */
  readonly rowsLost: number;
  /** At least so many rows of this node are still damaged. Only the outcome has this. */
  readonly rowsWaiting?: number;
  readonly partitionsDiffering: number;
  /** Ids of peers that were not there, did not answer to the end, or share a partition that could not be compared. */
  readonly nodesMissed: readonly string[];
}

/** A report of a repair: progress any number of times, and at the end the outcome or a failure. */
export type RepairStep = { readonly kind: "progress" | "done"; readonly progress: RepairProgress } | Failure;

export class Repair {
  readonly #environment: Environment;
  readonly #audit: Audit;
  readonly #scrubber: Scrubber;
  readonly #rowRepair: Pick<RowRepair, "countWaiting">;
  readonly #step: (step: RepairStep) => void;
  readonly #peers: readonly number[];
  readonly #missed = new Set<number>();
  readonly #differing = new Set<number>();
  readonly #repairedBefore: number;
  readonly #healedBefore: number;
  readonly #lostBefore: number;
  readonly #total: number;
  #done = 0;
  #isOver = false;
  #giveUpReading: (() => void) | undefined;

  constructor(
    environment: Environment,
    audit: Audit,
    scrubber: Scrubber,
    rowRepair: Pick<RowRepair, "countWaiting">,
    isFull: boolean,
    step: (step: RepairStep) => void,
  ) {
    this.#environment = environment;
    this.#audit = audit;
    this.#scrubber = scrubber;
    this.#rowRepair = rowRepair;
    this.#step = step;
    this.#peers = audit.peers;
    this.#repairedBefore = environment.counters.get("rows_repaired");
    this.#healedBefore = environment.counters.get("rows_healed");
    this.#lostBefore = environment.counters.get("rows_lost");
    const held = environment.view.partitionsOf(environment.self.number).length;
    this.#total = this.#peers.reduce((sum, peer) => sum + audit.sharedWith(peer).length, isFull ? held : 0);
    if (isFull) this.#read(held);
    else environment.timers.endOfTurn(() => this.#compareFrom(0));
  }

  get isOver(): boolean {
    return this.#isOver;
  }

  /** The caller does not wait for the repair any more. */
  cancel(): void {
    this.#isOver = true;
    this.#giveUpReading?.();
  }

  /** The node ends. */
  close(): void {
    if (this.#isOver) return;
    this.#isOver = true;
    this.#step(failure("NOT_READY", "this node ended before its repair did; run it again"));
  }

  #read(held: number): void {
    let left = held;
    if (left === 0) return this.#environment.timers.endOfTurn(() => this.#compareFrom(0));
    this.#giveUpReading = this.#scrubber.scrubAll(() => {
      left--;
      this.#done++;
      this.#report();
      // The damaged rows of the last page have to be counted, too, even if there is no peer to compare with.
      if (left === 0) this.#environment.timers.after(RETRY_MS, () => this.#compareFrom(0));
    });
  }

  #compareFrom(at: number): void {
    const peer = this.#peers[at];
    if (this.#isOver) return;
    if (peer === undefined) return this.#end();
    this.#compare(peer, false, SESSIONS_MAX, () => {
      this.#done += this.#audit.sharedWith(peer).length;
      this.#report();
      this.#compareFrom(at + 1);
    });
  }

  #compare(peer: number, isForced: boolean, sessionsLeft: number, done: () => void): void {
    if (this.#isOver) return;
    const again = (isNextForced: boolean, left: number): void => {
      this.#environment.timers.after(RETRY_MS, () => this.#compare(peer, isNextForced, left, done));
    };
    if (!this.#environment.links.isUp(peer)) {
      this.#missed.add(peer);
      return done();
    }
    const isBegun = this.#audit.runWith(peer, isForced, (result) => {
      for (const partition of result.unequal) this.#differing.add(partition);
      this.#report();
      if (!result.isComplete) this.#missed.add(peer);
      if (!result.isComplete || sessionsLeft === 0) return done();
      if (result.repaired > 0) return again(isForced, sessionsLeft - 1);
      if (result.busy.length > 0 && !isForced) return again(true, sessionsLeft - 1);
      // What is left out even now has a replica that is in doubt, here or there, or whose sketch is still being built.
      if (result.busy.length > 0 || !this.#audit.sharedWith(peer).every(isAuditable)) this.#missed.add(peer);
      done();
    });
    if (!isBegun) again(isForced, sessionsLeft);
  }

  #end(): void {
    this.#isOver = true;
    this.#step({
      kind: "done",
      progress: { ...this.#progress, rowsWaiting: this.#rowRepair.countWaiting() },
    });
  }

  #report(): void {
    if (!this.#isOver) this.#step({ kind: "progress", progress: this.#progress });
  }

  get #progress(): RepairProgress {
    const { counters, view } = this.#environment;
    return {
      partitionsDone: this.#done,
      partitionsTotal: this.#total,
      rowsRepaired: counters.get("rows_repaired") - this.#repairedBefore,
      rowsHealed: counters.get("rows_healed") - this.#healedBefore,
      rowsLost: counters.get("rows_lost") - this.#lostBefore,
      partitionsDiffering: this.#differing.size,
      nodesMissed: [...this.#missed].flatMap((member) => view.memberByNumber(member)?.nodeId ?? []),
    };
  }
}

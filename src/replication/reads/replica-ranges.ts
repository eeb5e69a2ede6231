/**
 * Reads ranges of this node's replicas, for coordinators on this and other nodes. Only a few are read at the same time,
 * and the next one begins in a later turn of the event loop. So reads of single rows and writes get their part of the
 * processor and of the disk.
 */
import type { RangeBody } from "../../codec/index.js";
import { type PartitionReplica, type RangeQuestion, readRange } from "../../replica/index.js";
import { knob, type Timers } from "../../runtime/index.js";
import { type Fill, Semaphore } from "../bounds.js";

const PLACES = 4;
/** Scans of a large cluster ask for fewer ranges than this, unless the answers come too late for them. */
const WAITING_MAX = 4_096;

export class ReplicaRanges {
  readonly #places: Semaphore;
  /** A scan asks many partitions at once for their next keys. These questions wait apart, so that a page of a set or a clear does not wait for all of them. */
  readonly #namingPlaces: Semaphore;
  readonly #waitingMax = knob("range-questions", WAITING_MAX);

  constructor(timers: Timers) {
    this.#places = new Semaphore(PLACES, (task) => timers.endOfTurn(task));
    this.#namingPlaces = new Semaphore(PLACES, (task) => timers.endOfTurn(task));
  }

  get fill(): Fill {
    return { size: this.#places.waiting + this.#namingPlaces.waiting, max: this.#waitingMax };
  }

  read(replica: PartitionReplica, question: RangeQuestion, done: (body: RangeBody) => void): void {
    // The requester then asks another replica, as it does when a replica is in doubt.
    if (this.fill.size >= this.#waitingMax) return done({ kind: "refused", reason: "in-doubt" });
    (question.limit === 0 ? this.#namingPlaces : this.#places).run((leave) =>
      readRange(replica, question, (body) => {
        leave();
        done(body);
      }),
    );
  }
}

/**
 * Reads ranges of this node's replicas, for coordinators on this and other nodes. Only a few are read at the same time,
 * and the next one begins in a later turn of the event loop. So reads of single rows and writes get their part of the
 * processor and of the disk. Small sets and maps that need no scan of the store are read at once, up to a bound for each turn.
 */
import type { RangeBody } from "../../codec/index.js";
import {
  type PartitionReplica,
  partOfPage,
  type RangeQuestion,
  readListedRange,
  readRange,
} from "../../replica/index.js";
import { knob, type Timers } from "../../runtime/index.js";
import { type Fill, Semaphore } from "../bounds.js";

const PLACES = 4;
/** What is read at once in one turn is about as much work as so many full pages. */
const TURN_PAGES = 4;
/** Scans of a large cluster ask for fewer ranges than this, unless the answers come too late for them. */
const WAITING_MAX = 4_096;

export class ReplicaRanges {
  readonly #places: Semaphore;
  /** A scan asks many partitions at once for their next keys. These questions wait apart, so that a page of a set or a clear does not wait for all of them. */
  readonly #namingPlaces: Semaphore;
  readonly #waitingMax = knob("range-questions", WAITING_MAX);
  readonly #timers: Timers;
  /** What was read at once in this turn, in full pages. */
  #turnPages = 0;

  constructor(timers: Timers) {
    this.#timers = timers;
    this.#places = new Semaphore(PLACES, (task) => timers.endOfTurn(task));
    this.#namingPlaces = new Semaphore(PLACES, (task) => timers.endOfTurn(task));
  }

  get fill(): Fill {
    return { size: this.#places.waiting + this.#namingPlaces.waiting, max: this.#waitingMax };
  }

  read(replica: PartitionReplica, question: RangeQuestion, done: (body: RangeBody) => void): void {
    const listed = this.#readListed(replica, question);
    if (listed !== undefined) return done(listed);
    // The requester then asks another replica, as it does when a replica is in doubt.
    if (this.fill.size >= this.#waitingMax) return done({ kind: "refused", reason: "in-doubt" });
    (question.limit === 0 ? this.#namingPlaces : this.#places).run((leave) =>
      readRange(replica, question, (body) => {
        leave();
        done(body);
      }),
    );
  }

  #readListed(replica: PartitionReplica, question: RangeQuestion): RangeBody | undefined {
    // A thorough look at the log takes as long as a page, however few rows it is for.
    if (question.isThorough === true || this.#turnPages >= knob("range-turn-pages", TURN_PAGES))
      return undefined;
    const body = readListedRange(replica, question);
    if (body === undefined) return undefined;
    if (this.#turnPages === 0)
      this.#timers.endOfTurn(() => {
        this.#turnPages = 0;
      });
    this.#turnPages += partOfPage(body);
    return body;
  }
}

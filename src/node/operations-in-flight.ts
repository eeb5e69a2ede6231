/**
 * The client operations in flight. Their number is bounded, and so is what their writes hold in memory. Each is answered
 * exactly once, and all are answered when the node ends.
 */
import {
  type Failure,
  type FailureReason,
  type Fill,
  failure,
  heldBytesOfWrite,
  isWrite,
  type Operation,
  type Outcome,
} from "../replication/index.js";
import { LinkedList } from "../runtime/index.js";

/**
 * While replicas do not answer, each write keeps its values in memory until its deadline. The write that reaches this sum is
 * the last one to be taken, so that a single one is always taken, however large it is.
 */
const WRITE_BYTES_MAX = 256 * 1024 * 1024;

interface Ticket {
  readonly isWrite: boolean;
  readonly writeBytes: number;
  readonly done: (outcome: Outcome) => void;
}

export class OperationsInFlight {
  readonly #max: number;
  readonly #writeBytesMax: number;
  readonly #tickets = new LinkedList<Ticket>();
  #writeBytes = 0;

  constructor(max: number, writeBytesMax = WRITE_BYTES_MAX) {
    this.#max = max;
    this.#writeBytesMax = writeBytesMax;
  }

  get size(): number {
    return this.#tickets.size;
  }

  get fill(): Fill {
    return { size: this.#tickets.size, max: this.#max };
  }

  /** Why the node cannot take one more now. */
  refusalOf(operation: Operation): Failure | undefined {
    if (this.#tickets.size >= this.#max)
      return failure(
        "OVERLOADED",
        `${this.#tickets.size} operations are in flight, the most that this node takes; nothing was done, try again later`,
      );
    if (this.#writeBytes >= this.#writeBytesMax && isWrite(operation))
      return failure(
        "OVERLOADED",
        `writes of ${this.#writeBytes} bytes are in flight, the most that this node takes; nothing was done, try again later`,
      );
    return undefined;
  }

  /** The returned function answers, the first time that it is called. */
  begin(operation: Operation, done: (outcome: Outcome) => void): (outcome: Outcome) => void {
    const ticket: Ticket = { isWrite: isWrite(operation), writeBytes: heldBytesOfWrite(operation), done };
    const link = this.#tickets.add(ticket);
    this.#writeBytes += ticket.writeBytes;
    return (outcome) => {
      if (!this.#tickets.delete(link)) return;
      this.#writeBytes -= ticket.writeBytes;
      done(outcome);
    };
  }

  /** The node ends: nobody else will answer. */
  failAll(why: string, readReason: FailureReason): void {
    const links = this.#tickets.links();
    for (const link of links) this.#tickets.delete(link);
    this.#writeBytes = 0;
    for (const { item: ticket } of links)
      ticket.done(
        ticket.isWrite
          ? failure(
              "MAYBE_APPLIED",
              `${why}; the write may or may not have been applied, and is never applied twice; it may still come after a read: write again only if that does no harm, or with the same request id if you gave one`,
            )
          : failure(readReason, `${why}; a read changes nothing, so try again`),
      );
  }
}

/**
 * Records when the audit brings a row of an atomic batch to a replica that cannot get the batch from its author. The replica takes
 * such a row, and shows it without the others until a log brings them.
 */
import { type Actor, actorIncarnation, actorMember } from "../../causality/index.js";
import { readMessagesOf } from "../../codec/index.js";
import type { NodeApi } from "../../node/index.js";
import { viewOf } from "../../topology/index.js";
import { batchOfRow } from "../plan/batches.js";

type Receiver = Pick<NodeApi, "layout" | "status">;

export class AuditCarries {
  readonly #carriedFromMs = new Map<number, number>();
  readonly #processOf: (member: number) => Receiver | undefined;

  constructor(processOf: (member: number) => Receiver | undefined) {
    this.#processOf = processOf;
  }

  frameDelivered(to: number, frame: Buffer, atMs: number): void {
    readMessagesOf(["audit-rows-request", "audit-rows-reply"], frame, ({ parts }) => {
      const receiver = this.#processOf(to);
      if (receiver === undefined) return;
      for (const { partition, rows } of parts)
        for (const { ahead, rowKey } of rows) {
          const batch = batchOfRow(rowKey);
          if (batch === undefined || this.#carriedFromMs.has(batch)) continue;
          if ([...ahead.vector.dots, ...ahead.dots].some(({ actor }) => isAway(actor, partition, receiver)))
            this.#carriedFromMs.set(batch, atMs);
        }
    });
  }

  /** When the audit first carried a row of the batch. It is infinite while it has not. */
  carriedFromMs(batch: number): number {
    return this.#carriedFromMs.get(batch) ?? Number.POSITIVE_INFINITY;
  }
}

/** Whether the receiver holds the author of a write for down, knows that it has restarted, or that it has given the partition up. */
function isAway(author: Actor, partition: number, receiver: Receiver): boolean {
  const view = viewOf(receiver.layout);
  const member = actorMember(author);
  if (!view.isReplica(partition, member)) return true;
  const { incarnation: own, peers } = receiver.status();
  const peer = peers.find(({ nodeId }) => nodeId === view.memberByNumber(member)?.nodeId);
  return peer?.isAlive === false || (peer?.incarnation ?? own) !== actorIncarnation(author);
}

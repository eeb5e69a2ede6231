/** Writes by hand, for tests that fill a replica without a coordinator. */
import { type Actor, Context } from "../../../src/causality/index.js";
import type { Delta, RowKey } from "../../../src/codec/index.js";
import { DataType, type Payload } from "../../../src/crdt/index.js";
import type { PartitionReplica } from "../../../src/replica/index.js";
import { live, payload } from "../crdt/row-builders.js";
import { rowKeyOf } from "../replica/replica-fixture.js";

/** The write of a register that follows what the replica has of an actor. */
export function nextDelta(
  replica: PartitionReplica,
  actor: Actor,
  key: string,
  part: Partial<Payload> = {},
): Delta {
  const counter = replica.clock.counterOf(actor) + 1;
  const value = payload(counter, part);
  const rowKey = rowKeyOf(key, DataType.register);
  const plain = { requestId: undefined, following: 0, replaced: [] };
  return { partition: replica.partition, actor, counter, hlc: value.hlc, rowKey, payload: value, ...plain };
}

export function write(
  replica: PartitionReplica,
  actor: Actor,
  key: string,
  part: Partial<Payload> = {},
): void {
  replica.apply(nextDelta(replica, actor, key, part));
}

/** Gives the replica a row with a dot that its clock does not reach, as a read repair does. */
export function writeAhead(replica: PartitionReplica, actor: Actor, counter: number, key: string): RowKey {
  const dot = live(actor, counter, 1_000);
  const rowKey = rowKeyOf(key);
  replica.join(rowKey, { live: [dot], context: Context.ofDots([dot]) });
  return rowKey;
}

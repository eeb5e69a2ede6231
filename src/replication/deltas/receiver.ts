/**
 * Receives the deltas of other nodes. It relays them inside the region where asked to, applies them in the order of
 * their actor's counters, and acknowledges them once they are durable.
 *
 * A delta that arrives before its predecessors waits for a moment in a bounded buffer. So does a part of a write until
 * the other parts have arrived, because all of them are applied in one batch. A catch-up fetches what is still missing
 * then.
 */

import { type Actor, actorIncarnation, actorMember, type VersionVector } from "../../causality/index.js";
import {
  type AckEntry,
  type Delta,
  type DeltaMessage,
  decodeRowKey,
  type RowKey,
} from "../../codec/index.js";
import type { PartitionReplica } from "../../replica/index.js";
import { knob } from "../../runtime/index.js";
import type { Fill } from "../bounds.js";
import type { Environment } from "../environment.js";
import type { AckSender } from "./acks.js";
import type { DeltaSender } from "./sender.js";

const EARLY_BYTES_MAX = 8 * 1024 * 1024;
/**
 * After a cut, deltas of the other regions lack their predecessors in every partition, for as long as the catch-up takes. They get only this
 * part of the buffer. The rest is for writes whose other parts are on their way: their coordinators wait for them.
 */
const GAPPED_PART = 0.5;
const DELTA_OVERHEAD_BYTES = 256;

interface DeltaReceiverHooks {
  /** Dots of its actor up to this one are missing; they may still arrive. */
  gap(dot: AckEntry): void;
  /** Whether the replica has nothing, and will copy the partition from a peer. */
  awaitsCopy(replica: PartitionReplica): boolean;
  /** Whether the partition moves here, and the disk has no room for it. */
  awaitsRoom(replica: PartitionReplica): boolean;
  /** Applied and durable. */
  landed(delta: Delta): void;
}

interface Applied {
  readonly replica: PartitionReplica;
  readonly delta: Delta;
  readonly isAwaited: boolean;
}

/** The deltas that a batch of the store applies. */
interface Landing {
  readonly batch: number;
  readonly deltas: Applied[];
}

export class DeltaReceiver {
  readonly #environment: Environment;
  readonly #acks: AckSender;
  readonly #deltaSender: DeltaSender;
  readonly #hooks: DeltaReceiverHooks;
  readonly #early = new EarlyDeltas();
  /** What the present batch applies. */
  #landing: Landing | undefined;

  constructor(
    environment: Environment,
    acks: AckSender,
    deltaSender: DeltaSender,
    hooks: DeltaReceiverHooks,
  ) {
    this.#environment = environment;
    this.#acks = acks;
    this.#deltaSender = deltaSender;
    this.#hooks = hooks;
  }

  get bufferedBytes(): Fill {
    return { size: this.#early.bytes, max: knob("early-delta-bytes", EARLY_BYTES_MAX) };
  }

  receive({ delta, isAwaited, isRelayed }: Omit<DeltaMessage, "type">): void {
    const replica = this.#environment.replica(delta.partition);
    if (replica === undefined || !this.#isOfThisPartition(delta)) return;
    this.#environment.counters.add("deltas_received");
    if (isRelayed) this.#deltaSender.relay(delta, isAwaited);
    if (this.#isClosed(delta.actor) && !replica.clock.covers(delta.actor, delta.counter)) {
      this.#environment.counters.add("deltas_refused");
      return;
    }
    if (replica.rows.isFrozen || replica.rows.sync?.target.covers(delta.actor, delta.counter) === true)
      return;
    // A replica with a row takes no copy, and has to merge all rows one by one. So even an actor's first dot is dropped.
    if (this.#hooks.awaitsCopy(replica)) return;
    if (this.#hooks.awaitsRoom(replica)) return;
    const isNew = !replica.clock.covers(delta.actor, delta.counter);
    // Others may meet the level without this disk, and go on writing. A catch-up brings what is left out.
    if (isNew && this.#environment.commit.isBehind) return this.#hooks.gap(delta);
    const isPart = delta.following > 0 && isNew;
    if (isPart) this.#wait(replica, delta);
    else this.#take(replica, delta, isAwaited);
    this.retryBuffered(replica);
  }

  /** A write waits for this replica. Either its delta or the acknowledgement may be lost. See `Reminders`. */
  remind({ actor, counter, partition }: AckEntry): void {
    const replica = this.#environment.replica(partition);
    if (replica?.isHeld !== true || this.#isClosed(actor)) return;
    const held = replica.durableClock.get(actor);
    if (held >= counter) this.#acks.add({ partition, actor, counter: held }, true);
    else this.#hooks.gap({ partition, actor, counter });
  }

  /** This node holds the partition no longer, so nobody will take what waits for it. */
  partitionLeft(partition: number): void {
    this.#early.drop(partition);
  }

  /**
   * Applies buffered deltas that fit now that the clock has risen. Those whose actor was closed while they waited are
   * refused, like those that arrive afterwards.
   */
  retryBuffered(replica: PartitionReplica): void {
    if (replica.rows.isFrozen) return;
    for (;;) {
      const write = this.#early.takeNext(replica);
      const [first] = write;
      if (first === undefined) return;
      if (this.#isClosed(first.actor)) this.#environment.counters.add("deltas_refused", write.length);
      else for (const part of write) this.#take(replica, part, true);
    }
  }

  /** @param isAwaited true where that was not kept */
  #take(replica: PartitionReplica, delta: Delta, isAwaited: boolean): void {
    switch (replica.apply(delta)) {
      case "applied":
        this.#environment.counters.add("deltas_applied");
        return this.#acknowledgeOnceDurable({ replica, delta, isAwaited });
      case "duplicate":
        this.#environment.counters.add("deltas_duplicate");
        return this.#environment.commit.whenDurable(() => this.#acknowledge(replica, delta, isAwaited));
      case "gap":
        return this.#wait(replica, delta);
    }
  }

  /** All deltas of a batch wait together. */
  #acknowledgeOnceDurable(applied: Applied): void {
    const { commit } = this.#environment;
    if (this.#landing?.batch === commit.fillingBatch) return void this.#landing.deltas.push(applied);
    const landing = { batch: commit.fillingBatch, deltas: [applied] };
    this.#landing = landing;
    commit.whenDurable(() => {
      if (this.#landing === landing) this.#landing = undefined;
      for (const { delta, isAwaited, replica } of landing.deltas) {
        this.#acknowledge(replica, delta, isAwaited);
        this.#hooks.landed(delta);
      }
    });
  }

  /** The node may have given up the replica meanwhile, and with it the dot. */
  #acknowledge(replica: PartitionReplica, delta: Delta, isAwaited: boolean): void {
    if (replica.isHeld) this.#acks.add(delta, isAwaited);
  }

  /**
   * A replica that has nothing yet lacks the predecessors of nearly all that comes, until it was filled. Those deltas would
   * take the room of replicas that only lack a moment. It keeps none but the parts of an actor's first write.
   */
  #wait({ clock, doubt }: PartitionReplica, delta: Delta): void {
    this.#hooks.gap(delta);
    const isNext = this.#early.continues(clock, delta);
    if (isNext || doubt === undefined || clock.size > 0) this.#early.add(delta, isNext);
  }

  /**
   * A node that has learned of a newer incarnation applies no live delta of an older one, and none of a removed member.
   * Catch-up brings what other replicas hold of them (rule 8).
   */
  #isClosed(actor: Actor): boolean {
    const { liveness, view } = this.#environment;
    const member = actorMember(actor);
    return (
      view.memberByNumber(member) === undefined || actorIncarnation(actor) < liveness.incarnationOf(member)
    );
  }

  #isOfThisPartition(delta: Delta): boolean {
    return partitionOfRow(this.#environment, delta.rowKey) === delta.partition;
  }
}

/** What waits of one actor in one partition. */
interface Waiting {
  readonly deltas: Map<number, Delta>;
  /** All that follow the clock are here, up to this one. */
  completeUpTo: number;
}

/** Deltas that came before their predecessors, by partition, actor and counter; bounded in bytes. */
class EarlyDeltas {
  readonly #byPartition = new Map<number, Map<Actor, Waiting>>();
  #bytes = 0;

  get bytes(): number {
    return this.#bytes;
  }

  /** Whether all dots of its actor before it are in the clock or here. */
  continues(clock: VersionVector, { actor, counter, partition }: Delta): boolean {
    const upTo = this.#byPartition.get(partition)?.get(actor)?.completeUpTo;
    return counter === clock.get(actor) + 1 || counter - 1 === upTo;
  }

  /** A full buffer drops the delta: catch-up brings it. */
  add(delta: Delta, isNext: boolean): void {
    const most = knob("early-delta-bytes", EARLY_BYTES_MAX) * (isNext ? 1 : GAPPED_PART);
    if (this.#bytes + sizeOf(delta) > most) return;
    const byActor = this.#byPartition.get(delta.partition) ?? new Map<Actor, Waiting>();
    this.#byPartition.set(delta.partition, byActor);
    const waiting = byActor.get(delta.actor) ?? { deltas: new Map<number, Delta>(), completeUpTo: 0 };
    byActor.set(delta.actor, waiting);
    if (isNext) waiting.completeUpTo = Math.max(waiting.completeUpTo, delta.counter);
    if (waiting.deltas.has(delta.counter)) return;
    waiting.deltas.set(delta.counter, owned(delta));
    this.#bytes += sizeOf(delta);
  }

  drop(partition: number): void {
    for (const { deltas } of this.#byPartition.get(partition)?.values() ?? [])
      for (const delta of deltas.values()) this.#remove(deltas, delta);
    this.#byPartition.delete(partition);
  }

  /** Removes and returns the write that is next in order by now, if all of it is there; drops what is held already. */
  takeNext(replica: PartitionReplica): readonly Delta[] {
    const byActor = this.#byPartition.get(replica.partition);
    for (const [actor, { deltas }] of byActor ?? []) {
      const held = replica.clock.get(actor);
      const next = deltas.get(held + 1);
      const write = next === undefined ? NOTHING : partsFrom(deltas, next);
      for (const part of write) this.#remove(deltas, part);
      if (write.length > 0) return write;
      // They mostly came in order, and looking through all of them each time would cost their number squared.
      for (const delta of deltas.values()) {
        if (delta.counter > held) break;
        this.#remove(deltas, delta);
      }
      if (deltas.size === 0) byActor?.delete(actor);
    }
    if (byActor?.size === 0) this.#byPartition.delete(replica.partition);
    return NOTHING;
  }

  #remove(deltas: Map<number, Delta>, delta: Delta): void {
    deltas.delete(delta.counter);
    this.#bytes -= sizeOf(delta);
  }
}

const NOTHING: readonly Delta[] = [];

/** Returns all parts of a write in order, or nothing while a part is missing. The last part usually arrives last. */
function partsFrom(deltas: ReadonlyMap<number, Delta>, first: Delta): readonly Delta[] {
  if (!deltas.has(first.counter + first.following)) return NOTHING;
  const parts = [first];
  for (let ahead = 1; ahead <= first.following; ahead++) {
    const part = deltas.get(first.counter + ahead);
    if (part === undefined) return NOTHING;
    parts.push(part);
  }
  return parts;
}

/** Copies the value. It is a view of its frame, and would keep the whole frame in memory. */
function owned(delta: Delta): Delta {
  const { payload } = delta;
  return payload === undefined
    ? delta
    : { ...delta, payload: { ...payload, data: Buffer.from(payload.data) } };
}

function sizeOf(delta: Delta): number {
  return DELTA_OVERHEAD_BYTES + delta.rowKey.length + (delta.payload?.data.length ?? 0);
}

/** The partition that a row belongs to: only bucket and key count (rule 22). */
export function partitionOfRow(environment: Environment, rowKey: RowKey): number {
  const { bucket, key } = decodeRowKey(rowKey);
  return environment.view.partitionOf(bucket, key);
}

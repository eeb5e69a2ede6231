/**
 * Acknowledgements between replicas, in both directions.
 *
 * `AckSender` tells the node that minted a dot that this node holds it durably, with all dots before it. It merges what
 * one turn acknowledges, and sends it at the end of the turn if a write waits for it; otherwise with the next frame to
 * that node, or after a short delay. Nodes of other regions get them after a longer delay only.
 *
 * `PeerClocks` keeps what each peer is known to hold, by its acknowledgements and its clocks.
 */
import { type Actor, actorMember, VersionVector } from "../../causality/index.js";
import type { AckEntry } from "../../codec/index.js";
import type { Environment } from "../environment.js";

/** So long a node may take what others hold for missing. A message by itself costs both sides as much as a small write. */
const UNAWAITED_FOR_MS = 20;
/** Each replica of a region acknowledges, so that most frames between regions would be acknowledgements. */
const UNAWAITED_FAR_FOR_MS = 250;

interface DueAcks {
  readonly byPartition: Map<number, AckEntry>;
  /** Whether they go to another region. */
  readonly isFar: boolean;
  isAwaited: boolean;
}

export class AckSender {
  readonly #environment: Environment;
  readonly #due = new Map<Actor, DueAcks>();
  /** Whether a timer runs for those of this region, and for the others. */
  readonly #isTimed = { near: false, far: false };

  constructor(environment: Environment) {
    this.#environment = environment;
  }

  /** Acknowledges a dot. It must be durable here. */
  add(entry: AckEntry, isAwaited: boolean): void {
    const { self, view } = this.#environment;
    const member = actorMember(entry.actor);
    if (member === self.number) return;
    let due = this.#due.get(entry.actor);
    if (due === undefined) {
      due = { byPartition: new Map(), isFar: view.memberByNumber(member)?.region !== self.region, isAwaited };
      this.#due.set(entry.actor, due);
    }
    const known = due.byPartition.get(entry.partition);
    if (known === undefined || known.counter < entry.counter) due.byPartition.set(entry.partition, entry);
    due.isAwaited ||= isAwaited;
    if (isAwaited) this.#environment.links.flushSoon();
    else this.#sendLater(due.isFar);
  }

  /** This node has dropped its copy. Under a later layout, an acknowledgement would count for the next copy (rule 25). */
  partitionLeft(partition: number): void {
    for (const [actor, { byPartition }] of this.#due) {
      byPartition.delete(partition);
      if (byPartition.size === 0) this.#due.delete(actor);
    }
  }

  flush(): void {
    const { hlc, links } = this.#environment;
    for (const [actor, { byPartition, isAwaited, isFar }] of this.#due) {
      const member = actorMember(actor);
      if (!isAwaited && (isFar || !links.hasMessages(member))) continue;
      links.send(member, { type: "ack", hlc: hlc.last, entries: [...byPartition.values()] });
      this.#due.delete(actor);
    }
  }

  #sendLater(isFar: boolean): void {
    const distance = isFar ? "far" : "near";
    if (this.#isTimed[distance]) return;
    this.#isTimed[distance] = true;
    this.#environment.timers.after(isFar ? UNAWAITED_FAR_FOR_MS : UNAWAITED_FOR_MS, () => {
      this.#isTimed[distance] = false;
      for (const due of this.#due.values()) due.isAwaited ||= due.isFar === isFar;
      if (this.#due.size > 0) this.#environment.links.flushSoon();
    });
  }
}

/**
 * What each peer is known to hold durably, by partition. A peer may hold more. It may hold less if it has lost its disk since
 * its last statement. `FormerCopies` removes the clocks of copies that may have been dropped.
 */
export class PeerClocks {
  readonly #clocks = new Map<number, Map<number, VersionVector>>();
  /** Members of which more is known, or less, than the store has. */
  readonly #changed = new Set<number>();

  get(partition: number, member: number): VersionVector {
    return this.#clocks.get(partition)?.get(member) ?? EMPTY;
  }

  /**
   * A whole clock. It replaces what was known: a peer that lost its store holds less than before. It is copied, because
   * acknowledgements raise it from now on: in the peer's statement, which it came with, it stays one moment.
   */
  set(partition: number, member: number, clock: VersionVector): void {
    if (this.get(partition, member).equals(clock)) return;
    this.restore(partition, member, clock);
    this.#changed.add(member);
  }

  /** Restores the clock that the store has of a peer, until the peer sends its own. */
  restore(partition: number, member: number, clock: VersionVector): void {
    this.#ofPartition(partition).set(member, clock.copy());
  }

  raise(partition: number, member: number, actor: Actor, counter: number): void {
    const clocks = this.#ofPartition(partition);
    const known = clocks.get(member);
    if (known !== undefined) known.raise(actor, counter);
    else clocks.set(member, VersionVector.from([[actor, counter]]));
    this.#changed.add(member);
  }

  forget(partition: number, member: number): void {
    this.set(partition, member, EMPTY);
  }

  /** Forgets a member that was removed from the cluster. */
  drop(member: number): void {
    for (const clocks of this.#clocks.values()) clocks.delete(member);
    this.#changed.delete(member);
  }

  /** Members of whom the store is to be told; after this it has been. */
  takeChanged(): number[] {
    const changed = [...this.#changed];
    this.#changed.clear();
    return changed;
  }

  #ofPartition(partition: number): Map<number, VersionVector> {
    const known = this.#clocks.get(partition);
    if (known !== undefined) return known;
    const clocks = new Map<number, VersionVector>();
    this.#clocks.set(partition, clocks);
    return clocks;
  }
}

const EMPTY = new VersionVector();

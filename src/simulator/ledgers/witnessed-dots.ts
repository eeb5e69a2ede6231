/**
 * Records which of their own dots nodes have told all others of, by the number of the batch that has them. If a store goes back behind
 * such a batch, its node must learn of that. What it lost of the time after that number, nobody could tell it. A peer stores the
 * number with its own next batch, so after a restart it may know an earlier one.
 */
import { actorMember, VersionVector } from "../../causality/index.js";

interface CountedClock {
  readonly batch: number;
  readonly partition: number;
  readonly clock: VersionVector;
}

export class WitnessedDots {
  /** By node, its own dots on its disk of which some node has not been told. */
  readonly #untold = new Map<number, CountedClock[]>();
  /** By node and peer, the last number that the peer was told by the present process of the node. */
  readonly #told = new Map<number, Map<number, number>>();
  /** By node and partition, in the order in which they were told. Each clock includes those before it. */
  readonly #witnessed = new Map<number, Map<number, CountedClock[]>>();
  readonly #nodes = new Set<number>();

  /** A node has a partition's clock on its disk, in the batch with this number. */
  written(node: number, batch: number, partition: number, clock: VersionVector): void {
    const own = new VersionVector();
    for (let at = 0; at < clock.length; at++)
      if (actorMember(clock.actorAt(at)) === node) own.raise(clock.actorAt(at), clock.counterAt(at));
    if (own.length === 0) return;
    const untold = this.#untold.get(node) ?? [];
    this.#untold.set(node, untold);
    untold.push({ batch, partition, clock: own });
  }

  /**
   * The process counts on from what its disk has, so its numbers may be those of batches that were lost. Of the other nodes, it knows
   * only what its disk has. It may copy their later dots, and hand them back without knowing that these were lost.
   *
   * @param storedOf the number that the node's disk has for another node, or 0
   */
  started(node: number, storedOf: (other: number) => number): void {
    this.#nodes.add(node);
    this.#untold.delete(node);
    this.#told.delete(node);
    for (const told of this.#told.values()) told.delete(node);
    for (const [other, partitions] of this.#witnessed) {
      if (other === node) continue;
      const stored = storedOf(other);
      for (const clocks of partitions.values()) {
        const firstUnknown = clocks.findIndex(({ batch }) => batch > stored);
        if (firstUnknown >= 0) clocks.length = firstUnknown;
      }
    }
  }

  /** A peer has heard from a node how many batches are durable there. */
  told(node: number, peer: number, batches: number): void {
    const told = this.#told.get(node) ?? new Map<number, number>();
    this.#told.set(node, told.set(peer, batches));
    const untold = this.#untold.get(node) ?? [];
    if (told.size < this.#nodes.size - 1 || untold.length === 0) return;
    let byAll = batches;
    for (const each of told.values()) byAll = Math.min(byAll, each);
    if (untold.every(({ batch }) => batch > byAll)) return;
    const left: CountedClock[] = [];
    for (const each of untold)
      if (each.batch <= byAll) this.#add(node, each);
      else left.push(each);
    this.#untold.set(node, left);
  }

  /** The node's own dots of a partition of which all others were told. */
  of(node: number, partition: number): VersionVector {
    return this.#witnessed.get(node)?.get(partition)?.at(-1)?.clock ?? NOTHING;
  }

  #add(node: number, told: CountedClock): void {
    told.clock.join(this.of(node, told.partition));
    const partitions = this.#witnessed.get(node) ?? new Map<number, CountedClock[]>();
    const clocks = partitions.get(told.partition) ?? [];
    this.#witnessed.set(node, partitions.set(told.partition, clocks));
    clocks.push(told);
  }
}

const NOTHING = new VersionVector();

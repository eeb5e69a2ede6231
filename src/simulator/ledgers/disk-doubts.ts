/**
 * Records what disks say about replicas in doubt. It finds a replica that was empty and is in no doubt or mints too early, and a
 * replica that has forgotten its own dots, learns of that, and is not in doubt.
 */
import { type Actor, actorMember, type Dot, formatDot, type VersionVector } from "../../causality/index.js";
import type { PartitionRecord } from "../../codec/index.js";
import type { LayoutView } from "../../topology/index.js";

export class DiskDoubts {
  /** By node, the incarnations that it had before its present process, according to clocks on any disk. */
  readonly #past = new Map<number, ReadonlySet<Actor>>();
  /** The replicas that were ever in doubt in the present process of their node. */
  readonly #hasDoubted = new Set<string>();
  readonly #inDoubt = new Set<string>();
  /** The replicas that were ever in doubt since their disk last lost something. */
  readonly #hasDoubtedSince = new Set<string>();
  /** What such replicas had when their disk lost something again. What they lacked by then, they had doubted. */
  readonly #hadThen = new Map<string, VersionVector>();
  /** The replicas that were empty and had heard from no other replica, both before their last batch and after it. */
  readonly #hasHeardNobody = new Set<string>();
  /** By replica, whether it had peers in every layout so far. One without peers has nobody to hear, and needs no doubt. */
  readonly #hasPeers = new Map<string, boolean>();
  /** The replicas whose first record had no doubt. They are judged later, because their layout may come with the same batch. */
  readonly #begunSure: { readonly node: number; readonly partition: number }[] = [];
  readonly #wrong: string[] = [];

  get wrong(): readonly string[] {
    const sure = this.#begunSure
      .filter(({ node, partition }) => this.#hasPeers.get(placeOf(node, partition)))
      .map(({ node, partition }) => `node ${node} begins a replica of partition ${partition} in no doubt`);
    return [...this.#wrong, ...sure];
  }

  /** Call it with each layout. */
  placed(view: LayoutView): void {
    for (let partition = 0; partition < view.layout.partitionCount; partition++) {
      const nodes = view.replicaSet(partition);
      for (const place of nodes.map((node) => placeOf(node, partition)))
        this.#hasPeers.set(place, nodes.length > 1 && this.#hasPeers.get(place) !== false);
    }
  }

  /** Notes the record of a partition of which the node's disk had none. */
  begun(node: number, partition: number, { doubt }: PartitionRecord): void {
    if (doubt === undefined) this.#begunSure.push({ node, partition });
  }

  /** Whether any replica of a node is in doubt according to its disk. */
  isAnyIn(node: number): boolean {
    for (const place of this.#inDoubt) if (place.startsWith(`${node}/`)) return true;
    return false;
  }

  /** Whether the replica is in doubt according to its disk. */
  isIn(node: number, partition: number): boolean {
    return this.#inDoubt.has(placeOf(node, partition));
  }

  /** Whether the replica was ever in doubt in the present process. Its peers may still think that it is. */
  hasDoubted(node: number, partition: number): boolean {
    return this.#hasDoubted.has(placeOf(node, partition));
  }

  /** Notes that a node's disk may have lost data. @param clockOf the last clock of a partition on it */
  diskLost(node: number, clockOf: (partition: number) => VersionVector | undefined): void {
    for (const place of new Set([...this.#hasDoubtedSince, ...this.#hadThen.keys()]))
      if (place.startsWith(`${node}/`)) {
        this.#hasDoubtedSince.delete(place);
        const had = clockOf(Number(place.slice(place.indexOf("/") + 1)));
        if (had !== undefined) this.#hadThen.set(place, had.copy());
      }
  }

  /** Notes that a process has started. `known` has every clock that was ever on a disk. */
  started(node: number, known: Iterable<VersionVector>): void {
    for (const places of [this.#hasDoubted, this.#inDoubt])
      for (const place of [...places]) if (place.startsWith(`${node}/`)) places.delete(place);
    const past = new Set<Actor>();
    for (const clock of known)
      for (const [actor] of clock.entries()) if (actorMember(actor) === node) past.add(actor);
    this.#past.set(node, past);
  }

  /**
   * @param now the record that the process finds; undefined if there is none or if it is unreadable, which puts the
   *   replica in doubt
   */
  found(node: number, partition: number, now: PartitionRecord | undefined): void {
    const place = placeOf(node, partition);
    if (now === undefined) for (const places of [this.#hasDoubted, this.#hasDoubtedSince]) places.add(place);
    else this.#note(place, now);
  }

  /** @param witnessed the node's own dots of the partition of which all others know that they were on its disk */
  written(
    node: number,
    partition: number,
    before: PartitionRecord | undefined,
    now: PartitionRecord,
    witnessed: VersionVector,
  ): void {
    const place = placeOf(node, partition);
    this.#note(place, now);
    // A doubt may begin again in the same batch that has a dot from before, when others had been heard. So this batch
    // alone proves nothing.
    if (hasHeardNobody(now) && (before === undefined || hasHeardNobody(before)))
      this.#hasHeardNobody.add(place);
    else this.#hasHeardNobody.delete(place);
    if (before === undefined || this.#hasDoubtedSince.has(place)) return;
    const remembered = this.#rememberedIn(node, before.clock, now.clock, witnessed);
    const had = this.#hadThen.get(place);
    if (remembered !== undefined && had?.covers(remembered.actor, remembered.counter) !== false)
      this.#wrong.push(
        `node ${node} takes ${formatDot(remembered)} of partition ${partition} from others, which is its own, and has not doubted what else it forgot`,
      );
  }

  /** Notes that a node minted a dot in its last batch. */
  minted(node: number, partition: number): void {
    if (this.#hasHeardNobody.has(placeOf(node, partition)))
      this.#wrong.push(
        `node ${node} mints in partition ${partition}, and has heard nobody since it was empty`,
      );
  }

  #note(place: string, { doubt }: PartitionRecord): void {
    if (doubt === undefined) this.#inDoubt.delete(place);
    else for (const places of [this.#inDoubt, this.#hasDoubted, this.#hasDoubtedSince]) places.add(place);
  }

  /**
   * A dot that an earlier process of the node minted and told others to have on its disk, and that the present one has only now. A
   * crash may lose the last batch of a process, whose dots others have. That is no sign that it lost anything else.
   */
  #rememberedIn(
    node: number,
    before: VersionVector,
    now: VersionVector,
    witnessed: VersionVector,
  ): Dot | undefined {
    for (const [actor, counter] of now.entries()) {
      const first = before.counterOf(actor) + 1;
      const isPast = this.#past.get(node)?.has(actor) === true;
      if (isPast && !before.isClosed(actor) && counter >= first && witnessed.covers(actor, first))
        return { actor, counter: first };
    }
    return undefined;
  }
}

function hasHeardNobody({ doubt }: PartitionRecord): boolean {
  return doubt?.cause === "empty" && !doubt.hasCaughtUp && doubt.settled.length === 0;
}

function placeOf(node: number, partition: number): string {
  return `${node}/${partition}`;
}

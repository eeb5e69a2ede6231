/**
 * Knows from which peers a replica may catch up. A peer is a source of a partition if its last clock came over the present link, and said that
 * its replica is in no doubt. The clocks themselves are in `PeerClocks`, where they outlast links.
 */
import type { VersionVector } from "../../causality/index.js";
import type { ClockMessage } from "../../codec/index.js";
import type { Layout } from "../../topology/index.js";
import type { PeerClocks } from "../deltas/acks.js";
import type { Environment } from "../environment.js";
import type { Views } from "../stability/views.js";

/** What a peer has said with its last clock of a partition. */
interface Told {
  readonly isInDoubt: boolean;
  readonly layoutVersion: number;
}

export class Sources {
  readonly #environment: Environment;
  readonly #peerClocks: PeerClocks;
  readonly #views: Views;
  /** By peer and partition. */
  readonly #told = new Map<number, Map<number, Told>>();
  /** By peer, the partitions of `#told` whose replicas are in no doubt. */
  readonly #sure = new Map<number, Set<number>>();
  /** See `removalVersionOf`. */
  #removalVersion: number;

  constructor(environment: Environment, peerClocks: PeerClocks, views: Views) {
    this.#environment = environment;
    this.#peerClocks = peerClocks;
    this.#views = views;
    this.#removalVersion = removalVersionOf(environment.view.layout);
  }

  /** A peer has told a clock. Returns true if nothing was known of its replica before. */
  note(peer: number, { isInDoubt, partition, view }: ClockMessage): boolean {
    const told = this.#told.get(peer) ?? new Map<number, Told>();
    this.#told.set(peer, told);
    const isNew = !told.has(partition);
    told.set(partition, { isInDoubt, layoutVersion: this.#views.layoutVersionUnder(peer, view) });
    const sure = this.#sure.get(peer) ?? new Set<number>();
    this.#sure.set(peer, sure);
    if (isInDoubt) sure.delete(partition);
    else sure.add(partition);
    return isNew;
  }

  /** The peer is no source of the partition until it tells its clock again. */
  forget(partition: number, peer: number): void {
    this.#told.get(peer)?.delete(partition);
    this.#sure.get(peer)?.delete(partition);
  }

  /** The partition is new to this node. A peer that told a former copy that it holds nothing may have acknowledged writes since. */
  opened(partition: number): void {
    for (const peer of this.#told.keys()) this.forget(partition, peer);
  }

  peerDown(peer: number): void {
    this.#told.delete(peer);
    this.#sure.delete(peer);
  }

  layoutStored(next: Layout): void {
    this.#removalVersion = removalVersionOf(next);
  }

  has(partition: number, peer: number): boolean {
    return this.#toldBy(peer, partition)?.isInDoubt === false && !this.isOutdated(partition, peer);
  }

  /** Whether the peer last said that its replica is in doubt; false before its first clock. */
  isInDoubt(partition: number, peer: number): boolean {
    return this.#toldBy(peer, partition)?.isInDoubt === true;
  }

  /**
   * Whether a replica in doubt has to wait for the next clock of a peer, because its last one is from before a removal. The peer may have taken
   * the place of the dead member, and falls into doubt only when it learns of that.
   */
  isOutdated(partition: number, peer: number): boolean {
    if (this.#environment.replica(partition)?.doubt === undefined) return false;
    const told = this.#toldBy(peer, partition);
    return told?.isInDoubt === false && told.layoutVersion < this.#removalVersion;
  }

  /** Whether any replica of the peer is in no doubt. Such a peer belongs to a cluster that serves. */
  isEstablished(peer: number): boolean {
    return (this.#sure.get(peer)?.size ?? 0) > 0;
  }

  /** Whether a source can complete a catch-up to this clock. */
  anyReaches(partition: number, target: VersionVector): boolean {
    const { others } = this.#environment.replicaPeers(partition);
    return others.some((peer) => this.has(partition, peer) && this.#reaches(partition, peer, target));
  }

  /** Whether a peer may complete it later. A peer that has told no clock over its present link may have anything. */
  anyMayReach(partition: number, target: VersionVector): boolean {
    const { others } = this.#environment.replicaPeers(partition);
    return others.some(
      (peer) => this.#toldBy(peer, partition) === undefined || this.#reaches(partition, peer, target),
    );
  }

  #reaches(partition: number, peer: number, target: VersionVector): boolean {
    return this.#peerClocks.get(partition, peer).reaches(target);
  }

  #toldBy(peer: number, partition: number): Told | undefined {
    return this.#told.get(peer)?.get(partition);
  }
}

/** The version of the layout that last removed a member. It is 0 in a cluster without moves, where no member takes a dead one's place early. */
function removalVersionOf({ isManaged, removed }: Layout): number {
  return isManaged === true ? (removed?.at(-1)?.layoutVersion ?? 0) : 0;
}

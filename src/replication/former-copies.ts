/**
 * Keeps a peer's former copy of a partition from counting for its new one (rule 25). A next replica drops its copy when its move is
 * aborted, and a later move may fill it without the writes that it had acknowledged. So only what the peer says under the layout that
 * gives it the partition, or under a later one, counts for levels, handovers, sessions and the quarantine.
 */
import { filledAnew, type Layout } from "../topology/index.js";
import type { Sources } from "./catch-up/sources.js";
import type { PeerClocks } from "./deltas/acks.js";
import type { Environment } from "./environment.js";
import type { DownPeers } from "./hints/down-peers.js";
import type { Statements } from "./stability/statements.js";
import type { Views } from "./stability/views.js";
import type { WriteCoordinator } from "./writes/write-coordinator.js";

/** A leaving replica drops its copy with the next layout at the earliest, and begins another one with the layout after that. */
const LAYOUTS_TO_RETURN = 2;

interface Parts {
  readonly downPeers: Pick<DownPeers, "clocksForgotten">;
  readonly peerClocks: PeerClocks;
  readonly sources: Pick<Sources, "forget">;
  readonly statements: Statements;
  readonly views: Pick<Views, "layoutVersionUnder">;
  readonly writes: Pick<WriteCoordinator, "withdraw">;
}

export class FormerCopies {
  readonly #environment: Environment;
  readonly #parts: Parts;
  /** By peer and partition, the version of the layout before which the peer may have had another copy. */
  readonly #filledSince = new Map<number, Map<number, number>>();
  /** By peer, the first and the last of the versions under which it has spoken before this node had them. */
  readonly #ahead = new Map<number, { readonly first: number; readonly last: number }>();

  constructor(environment: Environment, parts: Parts) {
    this.#environment = environment;
    this.#parts = parts;
    // A peer may still go by a move that was aborted before this node started.
    const { view } = environment;
    for (const { partition, replicas, since } of view.layout.moves ?? [])
      for (const peer of replicas)
        if (view.isNewcomer(partition, peer)) this.#noteFilled(peer, partition, since);
  }

  /** Whether the frame that is being read may speak of a former copy. */
  isOfFormerCopy(peer: number, partition: number): boolean {
    const since = this.#filledSince.get(peer)?.get(partition);
    return since !== undefined && this.#environment.fence.isBefore(peer, since);
  }

  /** A peer goes by a layout that this node does not have yet. */
  heardAhead(peer: number, version: number): void {
    const known = this.#ahead.get(peer);
    const isOpen = known !== undefined && known.last > this.#environment.view.layout.version;
    this.#ahead.set(peer, { first: isOpen ? known.first : version, last: version });
  }

  /** The clocks that are forgotten leave the disk in the batch of the layout, so that no restart brings them back. */
  layoutStored(next: Layout): void {
    const { self, view } = this.#environment;
    for (const byPeer of [this.#filledSince, this.#ahead])
      for (const peer of byPeer.keys()) if (view.memberByNumber(peer) === undefined) byPeer.delete(peer);
    const filled = filledAnew(view.layout, next).filter(({ member }) => member !== self.number);
    for (const member of this.#heardUnderSkipped(next))
      for (const partition of view.partitionsSharedBy(self.number, member))
        filled.push({ member, partition });
    for (const { member, partition } of filled) this.#forget(member, partition, next.version);
    for (const peer of new Set(filled.map(({ member }) => member)))
      this.#parts.downPeers.clocksForgotten(peer);
  }

  /**
   * The peers that have spoken under a layout which this node skips. Any of their replicas may have been leaving then, and a leaving replica
   * acknowledges writes that it does not hand over.
   */
  #heardUnderSkipped(next: Layout): number[] {
    const present = this.#environment.view.layout.version;
    return [...this.#ahead].flatMap(([peer, { first, last }]) =>
      last > present && Math.max(first, present + 1) + LAYOUTS_TO_RETURN <= next.version ? [peer] : [],
    );
  }

  #noteFilled(peer: number, partition: number, version: number): void {
    this.#filledSince.set(peer, (this.#filledSince.get(peer) ?? new Map()).set(partition, version));
  }

  #forget(peer: number, partition: number, version: number): void {
    const { peerClocks, sources, statements, views, writes } = this.#parts;
    this.#noteFilled(peer, partition, version);
    const told = statements.get(peer, partition);
    if (told === undefined || views.layoutVersionUnder(peer, told.view) < version) {
      peerClocks.forget(partition, peer);
      statements.forget(peer, partition);
      // Otherwise, a peer in doubt would seem to have said that it holds nothing.
      sources.forget(partition, peer);
    }
    writes.withdraw(peer, partition, peerClocks.get(partition, peer).get(this.#environment.actor));
  }
}

/**
 * Keeps a peer's former copy of a partition from counting for its new one (rule 25). A next replica drops its copy when its move is
 * aborted, and a later move may fill it without the writes that it had acknowledged. So only what the peer says under the layout that
 * gives it the partition, or under a later one, counts for levels, handovers, sessions and the quarantine.
 */
import { filledAnew, type Layout } from "../topology/index.js";
import type { AntiEntropy } from "./catch-up/anti-entropy.js";
import type { PeerClocks } from "./deltas/acks.js";
import type { Environment } from "./environment.js";
import type { DownPeers } from "./hints/down-peers.js";
import type { Statements } from "./stability/statements.js";
import type { Views } from "./stability/views.js";
import type { WriteCoordinator } from "./writes/write-coordinator.js";

interface Parts {
  readonly antiEntropy: Pick<AntiEntropy, "forgetSource">;
  readonly downPeers: Pick<DownPeers, "save">;
  readonly peerClocks: PeerClocks;
  readonly statements: Statements;
  readonly views: Pick<Views, "layoutVersionUnder">;
  readonly writes: Pick<WriteCoordinator, "withdraw">;
}

export class FormerCopies {
  readonly #environment: Environment;
  readonly #parts: Parts;
  /** By peer and partition, the version of the layout before which the peer may have had another copy. */
  readonly #filledSince = new Map<number, Map<number, number>>();

  constructor(environment: Environment, parts: Parts) {
    this.#environment = environment;
    this.#parts = parts;
  }

  /** Whether the frame that is being read may speak of a former copy. */
  isOfFormerCopy(peer: number, partition: number): boolean {
    const since = this.#filledSince.get(peer)?.get(partition);
    return since !== undefined && this.#environment.fence.isBefore(peer, since);
  }

  /** The clocks that are forgotten leave the disk in the batch of the layout, so that no restart brings them back. */
  layoutStored(next: Layout): void {
    const { self, view } = this.#environment;
    for (const peer of this.#filledSince.keys())
      if (view.memberByNumber(peer) === undefined) this.#filledSince.delete(peer);
    const filled = filledAnew(view.layout, next).filter(({ member }) => member !== self.number);
    for (const { member, partition } of filled) this.#forget(member, partition, next.version);
    this.#parts.downPeers.save(new Set(filled.map(({ member }) => member)));
  }

  #forget(peer: number, partition: number, version: number): void {
    const { antiEntropy, peerClocks, statements, views, writes } = this.#parts;
    this.#filledSince.set(peer, (this.#filledSince.get(peer) ?? new Map()).set(partition, version));
    const told = statements.get(peer, partition);
    if (told === undefined || views.layoutVersionUnder(peer, told.view) < version) {
      peerClocks.forget(partition, peer);
      statements.forget(peer, partition);
      // Otherwise, a peer in doubt would seem to have said that it holds nothing.
      antiEntropy.forgetSource(peer, partition);
    }
    writes.withdraw(peer, partition, peerClocks.get(partition, peer).get(this.#environment.actor));
  }
}

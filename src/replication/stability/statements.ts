/**
 * The last statement of each peer about each of its replicas, on the link that is up. A statement is one moment of the
 * peer's durable state under one view of the membership. Only such a moment proves that nothing older is still to come;
 * `PeerClocks`, which acknowledgements raise dot by dot, cannot.
 */
import type { VersionVector } from "../../causality/index.js";
import type { PartitionReplica } from "../../replica/index.js";

export interface Statement {
  readonly clock: VersionVector;
  readonly isInDoubt: boolean;
  /** See `ClockMessage` for these two. */
  readonly awaitsFirstCatchUp?: boolean;
  readonly owesRows?: boolean;
  readonly view: number;
  readonly orphans: VersionVector | undefined;
}

/** Entries only: what is closed there and not yet here is our turn to close. */
export function holdsAll(replica: PartitionReplica, { clock }: Pick<Statement, "clock">): boolean {
  for (let at = 0; at < clock.length; at++)
    if (!replica.durableClock.covers(clock.actorAt(at), clock.counterAt(at))) return false;
  return true;
}

export class Statements {
  readonly #byPeer = new Map<number, Map<number, Statement>>();
  /** By peer, the partitions whose statements say so. A peer without any has no entry. */
  readonly #inDoubt = new Map<number, Set<number>>();

  get(peer: number, partition: number): Statement | undefined {
    return this.#byPeer.get(peer)?.get(partition);
  }

  /** Whether the peer has told the clock of its replica, and has said that it is in no doubt. */
  isSound(peer: number, partition: number): boolean {
    return this.get(peer, partition)?.isInDoubt === false;
  }

  /** Whether the peer has said of any replica that it is in doubt. */
  hasDoubt(peer: number): boolean {
    return this.#inDoubt.has(peer);
  }

  get hasAnyDoubt(): boolean {
    return this.#inDoubt.size > 0;
  }

  set(peer: number, partition: number, statement: Statement): void {
    const statements = this.#byPeer.get(peer) ?? new Map<number, Statement>();
    this.#byPeer.set(peer, statements);
    statements.set(partition, statement);
    if (statement.isInDoubt)
      this.#inDoubt.set(peer, (this.#inDoubt.get(peer) ?? new Set<number>()).add(partition));
    else this.#inDoubt.get(peer)?.delete(partition);
    if (this.#inDoubt.get(peer)?.size === 0) this.#inDoubt.delete(peer);
  }

  forget(peer: number, partition: number): void {
    this.#byPeer.get(peer)?.delete(partition);
    this.#inDoubt.get(peer)?.delete(partition);
    if (this.#inDoubt.get(peer)?.size === 0) this.#inDoubt.delete(peer);
  }

  peerDown(peer: number): void {
    this.#byPeer.delete(peer);
    this.#inDoubt.delete(peer);
  }
}

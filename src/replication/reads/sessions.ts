/**
 * Session guarantees: read your writes, monotonic reads, monotonic writes, and writes follow reads (Terry et al.,
 * "Session Guarantees for Weakly Consistent Replicated Data", 1994), for a client that moves between nodes and regions.
 * The session token names the dots that the client has seen, and a replica serves the client once its durable clock
 * covers them (rule 19). A replica that is behind fetches what it lacks. If that takes too long, another replica serves
 * the client.
 *
 * A token leaves out the dots that all replicas of a partition are known to hold.
 */
import { type Actor, actorMember, type Context, VersionVector } from "../../causality/index.js";
import type { PartitionReplica } from "../../replica/index.js";
import type { Timer } from "../../runtime/index.js";
import type { PeerClocks } from "../deltas/acks.js";
import type { Environment } from "../environment.js";
import { failure } from "../operations/failures.js";
import type { Failure } from "../operations/operation.js";
import type { Stability } from "../stability/stability.js";
import type { Statements } from "../stability/statements.js";

/** How often a waiting session checks the replica's clock. */
const LOOK_MS = 5;
/**
 * The longest time that a session waits for this replica. It never waits for more than half of the operation's timeout.
 */
const WAIT_MS = 1_000;

interface Parts {
  readonly peerClocks: PeerClocks;
  readonly stability: Stability;
  readonly statements: Statements;
  /** Starts to fetch soon what a partition lacks, before the backlog of other partitions. */
  readonly fetch: (partition: number) => void;
}

export class Sessions {
  readonly #environment: Environment;
  readonly #peerClocks: PeerClocks;
  readonly #stability: Stability;
  readonly #statements: Statements;
  readonly #fetch: (partition: number) => void;

  constructor(environment: Environment, parts: Parts) {
    this.#environment = environment;
    this.#peerClocks = parts.peerClocks;
    this.#stability = parts.stability;
    this.#statements = parts.statements;
    this.#fetch = parts.fetch;
  }

  /**
   * Calls back with undefined once this replica may serve a session that has seen these dots, or else with the reason
   * for refusing it.
   */
  admit(
    replica: PartitionReplica,
    dots: VersionVector,
    timeoutMs: number,
    done: (refusal: Failure | undefined) => void,
  ): void {
    const { clock, timers } = this.#environment;
    const admission = this.#judge(replica, dots);
    if (admission !== "behind") return done(admission === "covered" ? undefined : admission);
    this.#fetch(replica.partition);
    if (!this.#isWorthWaiting(replica, dots)) return done(behind(replica, dots));
    const endMs = clock.monotonicMs() + Math.min(WAIT_MS, timeoutMs / 2);
    const timer: Timer = timers.every(LOOK_MS, () => {
      const now = this.#judge(replica, dots);
      if (now === "behind" && clock.monotonicMs() < endMs) return;
      timer.cancel();
      if (now === "behind") done(behind(replica, dots));
      else done(now === "covered" ? undefined : now);
    });
  }

  /**
   * A replica in doubt does not wait if a neighbour can serve, because a doubt may last for minutes. A replica that reaches no other region
   * waits only for dots whose author or known holder is alive. The coordinator then forwards the request, which also finds an unknown holder.
   */
  #isWorthWaiting({ clock, doubt, partition }: PartitionReplica, dots: VersionVector): boolean {
    const { liveness, replicaPeers } = this.#environment;
    const { local, others } = replicaPeers(partition);
    const canServe = (member: number): boolean =>
      liveness.isAlive(member) && this.#statements.isSound(member, partition);
    if (doubt !== undefined && local.some(canServe)) return false;
    if (liveness.isDiscovering || liveness.hasStoodStill) return true;
    const alive = others.filter((member) => liveness.isAlive(member));
    if (alive.some((member) => !local.includes(member))) return true;
    return dots.dots.every(
      ({ actor, counter }) =>
        clock.covers(actor, counter) ||
        alive.some(
          (member) =>
            member === actorMember(actor) || this.#peerClocks.get(partition, member).covers(actor, counter),
        ),
    );
  }

  /**
   * Orders the members to which a session may be passed on. Those that are known to hold its dots come first.
   *
   * @param prefersAuthors whether the authors of the dots that this replica lacks come next
   */
  likeliestFirst(
    partition: number,
    members: readonly number[],
    dots: VersionVector,
    prefersAuthors: boolean,
  ): number[] {
    const replica = prefersAuthors ? this.#environment.replica(partition) : undefined;
    const missing =
      replica === undefined || replica.doubt !== undefined
        ? []
        : dots.dots.filter(({ actor, counter }) => !replica.clock.covers(actor, counter));
    const rank = (member: number): number => {
      if (this.#peerClocks.get(partition, member).includes(dots)) return 0;
      return missing.some(({ actor }) => actorMember(actor) === member) ? 1 : 2;
    };
    return members.toSorted((a, b) => rank(a) - rank(b));
  }

  /**
   * The dots that a token has to name, because some replica may lack them. Once all replicas have held a dot at the same time, every
   * later replica gets it, too. That is so for the dots of a closed actor.
   */
  unstableDots(partition: number, dots: VersionVector): VersionVector {
    const { others } = this.#environment.replicaPeers(partition);
    const replica = this.#environment.replica(partition);
    const named = new VersionVector();
    const isCurrent = this.#knowsPresentReplicas(partition);
    for (const [actor, counter] of dots.entries()) {
      const isHeld =
        (isCurrent || replica?.durableClock.isClosed(actor) === true) &&
        replica?.durableClock.covers(actor, counter) === true &&
        others.every((member) => this.#peerClocks.get(partition, member).covers(actor, counter));
      if (!isHeld) named.raise(actor, counter);
    }
    return named;
  }

  /**
   * What a token has to keep of a partition that the present call does not touch. It also keeps the dots that may be lost, because the session
   * would otherwise go back in time there without an error.
   */
  shortened(partition: number, dots: VersionVector): VersionVector {
    const replica = this.#environment.replica(partition);
    if (replica === undefined) return dots;
    const named = this.unstableDots(partition, dots);
    for (const [actor, counter] of lostDots(replica, dots)) named.raise(actor, counter);
    return named;
  }

  /**
   * Does what `unstableDots` does for several partitions, and leaves out those that need no dots. Dots of closed actors are left out,
   * because all replicas hold them.
   */
  unstableDotsByPartition(seen: Iterable<readonly [number, VersionVector]>): Map<number, VersionVector> {
    const named = new Map<number, VersionVector>();
    for (const [partition, dots] of seen) {
      const open = VersionVector.from(dots.entries().filter(([actor]) => !dots.isClosed(actor)));
      const unstable = this.unstableDots(partition, open);
      if (unstable.size > 0) named.set(partition, unstable);
    }
    return named;
  }

  /**
   * Whether the known clocks of the peers describe the replicas as they are now. A later layout may have other replicas. And a peer that has said
   * nothing on its present link may have been emptied, and filled by replicas that lacked a dot which it had acknowledged. A replica in doubt
   * may have forgotten a later layout.
   */
  #knowsPresentReplicas(partition: number): boolean {
    if (this.#environment.fence.isBehind) return false;
    if (this.#environment.replica(partition)?.doubt !== undefined) return false;
    const { others } = this.#environment.replicaPeers(partition);
    return others.every((member) => this.#statements.isSound(member, partition));
  }

  #judge(replica: PartitionReplica, dots: VersionVector): "covered" | "behind" | Failure {
    const { clock, doubt, durableClock } = replica;
    if (lostDots(replica, dots).length > 0) return LOST;
    if (doubt === undefined && durableClock.includes(dots)) return "covered";
    const missing = dots.dots.filter(({ actor, counter }) => !clock.covers(actor, counter));
    return missing.some(({ actor }) => this.#stability.hasAllOf(replica, actor)) ? LOST : "behind";
  }
}

function lostDots(
  { durableClock, forgotten }: PartitionReplica,
  dots: VersionVector,
): readonly (readonly [Actor, number])[] {
  return dots.entries().filter(([actor, counter]) => forgotten.mayBeLost(durableClock, actor, counter));
}

/**
 * The dots that a session has seen after reading this context. The result is a vector, so a single dot of the context
 * also stands for all dots before it.
 */
export function dotsSeen(context: Context): VersionVector {
  const dots = VersionVector.from(context.vector.entries());
  for (const { actor, counter } of context.dots) dots.raise(actor, counter);
  return dots;
}

const LOST = failure(
  "SESSION_LOST",
  "the session has seen writes of a node that has restarted or was given up since, and it is unknown whether they survived; nothing was done: begin a new session",
);

function behind(replica: PartitionReplica, dots: VersionVector): Failure {
  const missing = dots.countBeyond(replica.durableClock);
  return failure(
    "SESSION_BEHIND",
    `no replica that was asked has all writes that the session has seen; the last one lacks ${missing}. Nothing was done: try again or begin a new session`,
    { missing: String(missing) },
  );
}

/**
 * What a node has missed while it was away: the first clock that each peer tells after the start. A replica acknowledges no write of an
 * actor before it has all earlier ones, so it is of no use to a write quorum until it has reached these clocks. The node is not ready before
 * that, because operators then stop the next one.
 */
import type { VersionVector } from "../../causality/index.js";
import type { Environment } from "../environment.js";

/** A peer that is first heard later than this was away itself, or cut off. */
const HEARING_MS = 10_000;

export class MissedWrites {
  readonly #environment: Environment;
  readonly #isFetching: (partition: number) => boolean;
  #hearsUntilMs: number;
  /** The members that it has had a link with since its start, and itself. */
  readonly #met: Set<number>;
  #isLate = false;
  /** By peer and partition. Undefined once the node has caught up, so that it does not fall back with every gap. */
  #firstClocks: Map<number, Map<number, VersionVector>> | undefined = new Map();

  /** @param isFetching whether a catch-up runs or waits for its turn. The node does not wait for writes that no peer gives it. */
  constructor(environment: Environment, isFetching: (partition: number) => boolean) {
    this.#environment = environment;
    this.#isFetching = isFetching;
    this.#met = new Set([environment.self.number]);
    this.#hearsUntilMs = environment.clock.monotonicMs() + HEARING_MS;
  }

  /** Whether the node had stopped waiting before it met a quorum of its region, and has begun again. */
  get isLate(): boolean {
    return this.#isLate;
  }

  /** A node that was cut off since its start learns what it has missed only as it meets a quorum of each partition. */
  peerUp(peer: number): void {
    if (this.#met.has(peer)) return;
    const { clock, self, view } = this.#environment;
    const wasNeeded = view
      .partitionsOf(self.number)
      .some(
        (partition) =>
          this.#environment.replicaPeers(partition).local.includes(peer) &&
          !view.hasQuorum(partition, self.region, this.#met),
      );
    this.#met.add(peer);
    if (!wasNeeded) return;
    this.#isLate ||= this.#firstClocks === undefined;
    this.#firstClocks ??= new Map();
    this.#hearsUntilMs = clock.monotonicMs() + HEARING_MS;
  }

  told(peer: number, partition: number, clock: VersionVector): void {
    if (this.#firstClocks === undefined || !this.#isHearing) return;
    const clocks = this.#firstClocks.get(peer) ?? new Map<number, VersionVector>();
    this.#firstClocks.set(peer, clocks);
    if (!clocks.has(partition)) clocks.set(partition, clock.copy());
  }

  /** Counts the partitions that still fetch missed writes, or wait for the clock of a live peer. */
  countPartitions(): number {
    if (this.#firstClocks === undefined) return 0;
    const { liveness, self, view } = this.#environment;
    const count = view.partitionsOf(self.number).filter((partition) => this.#isBehind(partition)).length;
    if (count === 0 && !liveness.isDiscovering) this.#firstClocks = undefined;
    return count;
  }

  #isBehind(partition: number): boolean {
    const { liveness } = this.#environment;
    const replica = this.#environment.replica(partition);
    if (replica === undefined) return false;
    return this.#environment.replicaPeers(partition).others.some((peer) => {
      const first = this.#firstClocks?.get(peer)?.get(partition);
      if (first === undefined) return this.#isHearing && liveness.isAlive(peer);
      return !replica.clock.includes(first) && this.#isFetching(partition);
    });
  }

  get #isHearing(): boolean {
    return this.#environment.clock.monotonicMs() < this.#hearsUntilMs;
  }
}

/**
 * What a node has missed while it was away: the first clock that each peer tells after the start. A replica acknowledges no write of an
 * actor before it has all earlier ones, so it is of no use to a write quorum until it has reached these clocks. The node is not ready before
 * that, because operators then stop the next one.
 *
 * What is written during a long catch-up forms the next backlog. So the node then waits for a moment in which it has the latest clocks, too.
 */
import type { VersionVector } from "../../causality/index.js";
import type { PartitionReplica } from "../../replica/index.js";
import type { Environment } from "../environment.js";

/** A peer that is first heard later than this was away itself, or cut off. */
const HEARING_MS = 10_000;
/**
 * The node waits for the latest clocks at most so many times as long as for the first ones. That is enough for writes that come at four fifths of the pace
 * of a catch-up. Behind a full line, it might never reach them.
 */
const PATIENCE = 4;

interface Hooks {
  /** Whether a catch-up runs or waits for its turn. The node does not wait for writes that no peer gives it. */
  isFetching(partition: number): boolean;
  /** Whether the latest clock of a peer has more than the replica. */
  isLagging(replica: PartitionReplica): boolean;
}

export class MissedWrites {
  readonly #environment: Environment;
  readonly #hooks: Hooks;
  #beganAtMs: number;
  /** Until when the node waits for the latest clocks. Undefined until it has reached the first ones. */
  #waitsUntilMs: number | undefined;
  /** The members that it has had a link with since its start, and itself. */
  readonly #met: Set<number>;
  #isLate = false;
  /** By peer and partition. Undefined once the node has caught up, so that it does not fall back with every gap. */
  #firstClocks: Map<number, Map<number, VersionVector>> | undefined = new Map();

  constructor(environment: Environment, hooks: Hooks) {
    this.#environment = environment;
    this.#hooks = hooks;
    this.#met = new Set([environment.self.number]);
    this.#beganAtMs = environment.clock.monotonicMs();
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
    this.#beganAtMs = clock.monotonicMs();
    this.#waitsUntilMs = undefined;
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
    const replicas = view
      .partitionsOf(self.number)
      .flatMap((partition) => this.#environment.replica(partition) ?? []);
    const behind = replicas.filter((replica) => this.#isBehind(replica)).length;
    if (behind > 0 || liveness.isDiscovering) return behind;
    const lagging = this.#countLagging(replicas);
    if (lagging === 0) this.#firstClocks = undefined;
    return lagging;
  }

  #countLagging(replicas: readonly PartitionReplica[]): number {
    const nowMs = this.#environment.clock.monotonicMs();
    this.#waitsUntilMs ??= nowMs + PATIENCE * (nowMs - this.#beganAtMs);
    if (nowMs >= this.#waitsUntilMs) return 0;
    const { isFetching, isLagging } = this.#hooks;
    return replicas.filter((replica) => isFetching(replica.partition) && isLagging(replica)).length;
  }

  #isBehind({ clock, partition }: PartitionReplica): boolean {
    const { liveness } = this.#environment;
    return this.#environment.replicaPeers(partition).others.some((peer) => {
      const first = this.#firstClocks?.get(peer)?.get(partition);
      if (first === undefined) return this.#isHearing && liveness.isAlive(peer);
      return !clock.includes(first) && this.#hooks.isFetching(partition);
    });
  }

  get #isHearing(): boolean {
    return this.#environment.clock.monotonicMs() < this.#beganAtMs + HEARING_MS;
  }
}

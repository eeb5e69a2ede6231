/**
 * Spares the links between regions while several replicas of a region have nothing, as after a region was added. One of them
 * fetches the partition from another region, and the others wait, and then copy it from there.
 *
 * It is the turn of the first one in the replica set. All know that order, and it differs between partitions, which spreads
 * the work. The turn passes to the next one for good if that node is away, or has filled none of its replicas for some time. So
 * nobody waits for ever, also if that node cannot reach a source which others reach.
 */
import { FEATURES } from "../../codec/index.js";
import { isUnfilled, type PartitionReplica } from "../../replica/index.js";
import type { Environment } from "../environment.js";

/** Several rounds of anti-entropy, in each of which a node tells that it fills replicas. */
const PATIENCE_MS = 10_000;

interface Turn {
  readonly member: number;
  readonly sinceMs: number;
}

export class RegionTurns {
  readonly #environment: Environment;
  readonly #isSource: (partition: number, member: number) => boolean;
  /** By partition of which this node has nothing. */
  readonly #turns = new Map<number, Turn>();
  /** When each member last told that it fills replicas. */
  readonly #filledAtMs = new Map<number, number>();

  /** @param isSource whether a peer has told that its replica is in no doubt */
  constructor(environment: Environment, isSource: (partition: number, member: number) => boolean) {
    this.#environment = environment;
    this.#isSource = isSource;
  }

  /** The partition is new to this node. */
  reset(partition: number): void {
    this.#turns.delete(partition);
  }

  /** Whether the replica leaves it to another one of its region to fetch the partition from elsewhere. */
  isWaiting({ doubt, partition }: PartitionReplica): boolean {
    if (!isUnfilled(doubt)) {
      this.reset(partition);
      return false;
    }
    const { clock, self, view } = this.#environment;
    const members = view.replicasIn(partition, self.region);
    const nowMs = clock.monotonicMs();
    const passedOn = (from: number | undefined): Turn => {
      const at = from === undefined ? -1 : members.indexOf(from);
      return { member: members[at + 1] ?? self.number, sinceMs: nowMs };
    };
    let turn = this.#turns.get(partition) ?? passedOn(undefined);
    while (turn.member !== self.number && !this.#isAtWork(partition, turn, nowMs))
      turn = passedOn(turn.member);
    this.#turns.set(partition, turn);
    return turn.member !== self.number;
  }

  /** Tells the region that this node fills replicas. */
  tell(): void {
    const { links, liveness, self, view } = this.#environment;
    for (const { number } of view.membersIn(self.region))
      if (number !== self.number && liveness.featuresOf(number) >= FEATURES.paces)
        links.send(number, { type: "filling" });
  }

  /** A peer tells that it fills replicas. */
  receive(from: number): void {
    this.#filledAtMs.set(from, this.#environment.clock.monotonicMs());
  }

  #isAtWork(partition: number, { member, sinceMs }: Turn, nowMs: number): boolean {
    const { liveness } = this.#environment;
    // A source of the region is asked before all others. Where one is left out, it has refused.
    if (this.#isSource(partition, member)) return false;
    if (!liveness.isAlive(member) && !liveness.isDiscovering) return false;
    return nowMs - Math.max(sinceMs, this.#filledAtMs.get(member) ?? sinceMs) < PATIENCE_MS;
  }
}

/**
 * Finds out which replicas a consistency level waits for, as seen from this node. While a partition moves, a level has to be met
 * among its present replicas and among its next ones (rule 25).
 */
import { type LayoutView, standInFor } from "../../topology/index.js";
import type { Consistency, ConsistencyLevel } from "./consistency.js";
import { badRequest } from "./failures.js";
import type { Failure } from "./operation.js";
import { ConsistencyError, DEFAULT_CONSISTENCY, type QuorumPart, quorumParts } from "./quorum.js";

type LevelSets = ReturnType<LayoutView["levelSets"]>;

export class Levels {
  readonly #region: string;
  readonly #present: () => LayoutView;
  readonly #isAlive: (member: number) => boolean;
  /** By level, then by the sets in which it must be met. Every operation asks for its parts. */
  readonly #known = new Map<ConsistencyLevel, Map<LevelSets, readonly QuorumPart[]>>();
  /** Parts that need as many of the same members are one object, because writes with the same parts share a round for their stamps. */
  readonly #alike = new Map<string, readonly QuorumPart[]>();

  /** @param region that of this node */
  constructor(region: string, present: () => LayoutView, isAlive: (member: number) => boolean) {
    this.#region = region;
    this.#present = present;
    this.#isAlive = isAlive;
  }

  /** The parts of the level for a partition, or why it cannot be met. */
  of(consistency: Consistency | undefined, partition: number): readonly QuorumPart[] | Failure {
    const asked = consistency ?? DEFAULT_CONSISTENCY;
    const sets = this.#present().levelSets(partition);
    if ("replicas" in asked) return this.#partsOf(asked, sets);
    const ofLevel = this.#known.get(asked.level) ?? new Map<LevelSets, readonly QuorumPart[]>();
    const known = ofLevel.get(sets);
    if (known !== undefined) return known;
    this.#known.set(asked.level, ofLevel);
    const parts = this.#partsOf(asked, sets);
    if ("kind" in parts) return parts;
    const name = parts.map(({ count, members }) => `${count} of ${members.toSorted()}`).join(" and ");
    const shared = this.#alike.get(name) ?? parts;
    this.#alike.set(name, shared);
    // The region that stands in for this one depends on who is alive.
    const hasStandIn = sets.length > 1 && sets.some((set) => !set.has(this.#region));
    if (!hasStandIn) ofLevel.set(sets, shared);
    return shared;
  }

  /** Partitions may have other replicas from now on. */
  layoutChanged(): void {
    this.#known.clear();
    this.#alike.clear();
  }

  #partsOf(consistency: Consistency, sets: LevelSets): readonly QuorumPart[] | Failure {
    const regionIn = (set: LevelSets[number]): string =>
      sets.length === 1 ? this.#region : standInFor(this.#region, set, this.#isAlive);
    try {
      return sets.flatMap((set) => quorumParts(consistency, set, regionIn(set)));
    } catch (error) {
      if (error instanceof ConsistencyError) return badRequest("options.consistency", error.message);
      throw error;
    }
  }
}

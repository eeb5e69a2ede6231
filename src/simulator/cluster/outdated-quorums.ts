/**
 * Keeps clients from a quorum that goes by an outdated layout. A member that has lost its disk can form one if half of its set has missed a move.
 * Such a quorum acknowledges writes that are not ordered, and under a first layout it also serves reads (docs/consistency.md, "Exceptions").
 * Clients avoid these calls, so that no invariant needs an excuse for them.
 */
import { type Layout, viewOf } from "../../topology/index.js";

export class OutdatedQuorums {
  /** Nodes with an earlier layout may be in such a quorum. */
  #safeFrom = 0;

  /** @param layouts by member, the one by which it goes */
  diskLost(member: number, layouts: ReadonlyMap<number, Layout>, latest: Layout): void {
    const isOutdated = (other: number): boolean =>
      other !== member && (layouts.get(other) ?? latest).version < latest.version;
    const hasQuorum = (layout: Layout, partition: number): boolean => {
      const sets = setsOf(layout, partition);
      const isQuorum = (set: readonly number[]): boolean =>
        set.includes(member) && 2 * set.filter(isOutdated).length >= set.length;
      return sets.join(" ") !== setsOf(latest, partition).join(" ") && sets.some(isQuorum);
    };
    for (const [other, layout] of layouts)
      if (isOutdated(other) && layout.replicaSets.some((_, partition) => hasQuorum(layout, partition)))
        this.#safeFrom = latest.version;
  }

  /** Whether clients make such a call at a node with this layout. */
  allows(call: "read" | "write", { isManaged, version }: Layout): boolean {
    return version >= this.#safeFrom || (call === "read" && isManaged === true);
  }
}

function setsOf(layout: Layout, partition: number): number[][] {
  return viewOf(layout)
    .levelSets(partition)
    .map((byRegion) => [...byRegion.values()].flat());
}

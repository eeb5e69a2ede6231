/**
 * Finds out which dots a replica must hold so that a read of its rows misses no write that was acknowledged before. It asks all
 * replicas that can be reached for their clocks. In its own region so many have to answer that each write that a quorum there
 * acknowledged is among what they hold.
 */
import { VersionVector } from "../../causality/index.js";
import type { PartitionReplica } from "../../replica/index.js";
import type { Environment } from "../environment.js";
import { failure, LAYOUT_CHANGED } from "../operations/failures.js";
import type { Failure } from "../operations/operation.js";
import { surveyClocks } from "../stability/clock-survey.js";

const BEHIND = failure(
  "NOT_READY",
  "this node is about to get a later layout; nothing was read: try again, or at another node",
);

/** What the replicas have answered. */
export interface Acknowledged {
  readonly dots: VersionVector;
  /** No quorum of the replicas in these regions has answered, so the dots may lack writes which a quorum there acknowledged. */
  readonly unheardRegions: readonly string[];
  /** Another replica of this region has answered, and is not in the middle of a catch-up. */
  readonly hasWholeNeighbour: boolean;
}

/** May call back before it returns. */
export function acknowledgedWrites(
  environment: Environment,
  { partition }: PartitionReplica,
  done: (acknowledged: Acknowledged | Failure) => void,
): void {
  const { version } = environment.view.layout;
  surveyClocks(environment, partition, environment.replicaPeers(partition).others, (heard) => {
    const { fence, liveness, self, view } = environment;
    // In the later layout, writes may be acknowledged by replicas that were not asked (rule 25).
    if (fence.isBehind) return done(BEHIND);
    // A replica that counts by now may have answered before it had taken over.
    if (view.layout.version !== version) return done(LAYOUT_CHANGED);
    const unheard = new Set<string>();
    for (const set of view.levelSets(partition))
      for (const [region, members] of set) {
        const known = members.filter((member) => member === self.number || heard.has(member)).length;
        // A node that has just started would rather wait for a quorum than leave a warning in the backup.
        const needed = Math.ceil((members.length + (liveness.isDiscovering ? 1 : 0)) / 2);
        if (region === self.region && known < needed)
          return done(tooFew(needed, known, liveness.isDiscovering));
        // Half of an even set usually has all acknowledged writes. It may not after a removal, or if the other half has moved the partition.
        if (2 * known <= members.length) unheard.add(region);
      }
    const dots = new VersionVector();
    for (const { clock } of heard.values())
      for (const [actor, counter] of clock.entries()) if (!clock.isClosed(actor)) dots.raise(actor, counter);
    const isWhole = (member: number): boolean => heard.get(member)?.isPartial === false;
    const hasWholeNeighbour = view.replicasIn(partition, self.region).some(isWhole);
    done({ dots, unheardRegions: [...unheard].sort(), hasWholeNeighbour });
  });
}

function tooFew(needed: number, known: number, isDiscovering: boolean): Failure {
  return failure(
    isDiscovering ? "NOT_READY" : "QUORUM_UNAVAILABLE",
    `${known} replicas of the partition can be asked in this region, and ${needed} must be, or acknowledged writes may be missing; nothing was read: try another region, or again once their nodes are back`,
    { required: String(needed), alive: String(known) },
  );
}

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
import type { SurvivingWrites } from "../stability/surviving-writes.js";

/** A member that was cut off when the survey began has been silent for longer than this at its end, and may still count as alive. */
const SILENT_MS = 1_500;

const BEHIND = failure(
  "NOT_READY",
  "this node is about to get a later layout; nothing was read: try again, or at another node",
);

/** What the replicas have answered. */
export interface Acknowledged {
  readonly dots: VersionVector;
  /** So few replicas of these regions have answered that the dots may lack writes which a quorum there acknowledged. */
  readonly unheardRegions: readonly string[];
  /** Another replica of this region has answered, and is not in the middle of a catch-up. */
  readonly hasWholeNeighbour: boolean;
}

/** May call back before it returns. */
export function acknowledgedWrites(
  environment: Environment,
  { partition }: PartitionReplica,
  surviving: Pick<SurvivingWrites, "awaits">,
  done: (acknowledged: Acknowledged | Failure) => void,
): void {
  const { version } = environment.view.layout;
  surveyClocks(environment, partition, environment.replicaPeers(partition).others, (heard) => {
    const { fence, liveness, self, view } = environment;
    // In the later layout, writes may be acknowledged by replicas that were not asked (rule 25).
    if (fence.isBehind) return done(BEHIND);
    // A replica that counts by now may have answered before it had taken over.
    if (view.layout.version !== version) return done(LAYOUT_CHANGED);
    // A replica that has come since a removal does not know whether the survivors have caught up from each other.
    const cannotTell =
      view.layout.removed !== undefined && view.layout.replicaSets[partition]?.includes(self.number) !== true;
    const isAwaited = (member: number): boolean =>
      !heard.has(member) && (cannotTell || surviving.awaits(partition, member));
    const unheard = new Set<string>();
    for (const set of view.levelSets(partition))
      for (const [region, members] of set) {
        const needed = members.length - Math.floor(members.length / 2);
        const unanswered = members.filter((member) => member !== self.number && !heard.has(member));
        const known = members.length - unanswered.length;
        // Each half of an even set has all acknowledged writes, unless a removal has made the set, or a move has gone on with the other half alone.
        if (
          2 * known === members.length &&
          (members.some(isAwaited) || mayLackLayout(environment, unanswered))
        )
          unheard.add(region);
        if (known >= needed) continue;
        if (region === self.region) return done(tooFew(needed, known, liveness.isDiscovering));
        unheard.add(region);
      }
    const dots = new VersionVector();
    for (const { clock } of heard.values())
      for (const [actor, counter] of clock.entries()) if (!clock.isClosed(actor)) dots.raise(actor, counter);
    const isWhole = (member: number): boolean => heard.get(member)?.isPartial === false;
    const hasWholeNeighbour = view.replicasIn(partition, self.region).some(isWhole);
    done({ dots, unheardRegions: [...unheard].sort(), hasWholeNeighbour });
  });
}

/**
 * Whether the members that are not heard could have made a layout by themselves. Any half could, because this node may have voted
 * for a join, and missed the layout with the newcomer.
 *
 * @param unanswered the replicas that sent no clock. They do not count as heard, because they may have lost later layouts with their disks.
 */
function mayLackLayout({ liveness, self, view }: Environment, unanswered: readonly number[]): boolean {
  const { members } = view.layout;
  const isHeard = (member: number): boolean =>
    member === self.number || (liveness.isAlive(member) && liveness.health(member).silentMs < SILENT_MS);
  const witnesses = members.filter(({ number }) => isHeard(number) && !unanswered.includes(number));
  return 2 * witnesses.length <= members.length;
}

function tooFew(needed: number, known: number, isDiscovering: boolean): Failure {
  return failure(
    isDiscovering ? "NOT_READY" : "QUORUM_UNAVAILABLE",
    `${known} replicas of the partition can be asked in this region, and ${needed} must be, or acknowledged writes may be missing; nothing was read: try another region, or again once their nodes are back`,
    { required: String(needed), alive: String(known) },
  );
}

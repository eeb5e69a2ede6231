/** Counts the acknowledgements that the reply to a write reports. */
import type { LayoutView } from "../../topology/index.js";
import type { QuorumTracker } from "../operations/quorum.js";

/**
 * Only replicas that count for levels are reported. Any other may drop its copy without handing the write over: a next replica that is being
 * filled, one whose move was aborted since it acknowledged, and a former one (rule 25). If the present layout has too few replicas
 * for the write's level, the write keeps the replicas of the earlier layout, and those count, too.
 */
export function acksReceived(view: LayoutView, partition: number, tracker: QuorumTracker): number {
  let count = 0;
  for (const member of tracker.succeeded)
    if (view.isVoter(partition, member) || tracker.isInLevel(member)) count++;
  return count;
}

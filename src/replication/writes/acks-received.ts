/** Counts the acknowledgements that the reply to a write reports. */
import type { LayoutView } from "../../topology/index.js";
import type { QuorumTracker } from "../operations/quorum.js";

/** A next replica does not count while it is being filled, because an abort would drop its copy without handing anything over (rule 25). */
export function acksReceived(view: LayoutView, partition: number, tracker: QuorumTracker): number {
  let count = 0;
  for (const member of tracker.succeeded) if (!view.isNewcomer(partition, member)) count++;
  return count;
}

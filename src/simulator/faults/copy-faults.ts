/**
 * Tests what fallbacks are for (rule 15). A node is cut off from all other replicas of a partition. It takes a sloppy
 * write, and a node that holds no replica keeps a copy. Then the first node loses its disk, so the copy is all that is
 * left of the write. For some more seconds, the copy cannot be handed over, because the queues of its holder are full.
 */
import { readMessagesOf } from "../../codec/index.js";
import type { RunningNode } from "../cluster/cluster-processes.js";
import type { PlannedFault } from "../plan/plan.js";
import { cutOff, type FaultStage, nodeOf } from "./fault.js";
import { loseDisk } from "./host-faults.js";

/** Longer than a node needs to notice that all others are away. */
const WAITS_MS = 8_000;
/** The time until the client has the answer that its write was done. */
const ANSWERED_MS = 5;
const RESTART_MS = 200;
const FULL_QUEUES_MS = 4_000;

interface Sides {
  readonly replicas: readonly RunningNode[];
  readonly fallbacks: readonly RunningNode[];
}

/** Returns false if there is no node that could hold a copy. */
export function loseAllButCopies(stage: FaultStage, fault: PlannedFault): boolean {
  const node = nodeOf(stage, fault.node);
  const sides = sidesOf(stage, fault, node);
  if (sides === undefined) return false;
  const { replicas, fallbacks } = sides;
  const heal = cutOff(stage, node, replicas);
  const lose = (): void => {
    heal();
    if (!stage.keeper.crash(node, { loseUnsynced: true }, RESTART_MS)) return;
    loseDisk(stage, node, RESTART_MS);
    stage.fired(fault);
    for (const from of fallbacks)
      for (const to of replicas)
        stage.messageFaults.disturb(
          from.member.number,
          to.member.number,
          { drop: 1, sparesState: true },
          FULL_QUEUES_MS,
        );
  };
  const unwatch = stage.watchFrames((_from, to, frame) => {
    if (to !== node.member.number || !tellsOfCopy(frame)) return;
    unwatch();
    stage.later(ANSWERED_MS, lose);
  });
  stage.during(fault.forMs + WAITS_MS, () => {
    unwatch();
    heal();
  });
  return true;
}

/** Chooses a partition that the node holds, and that some other node does not hold. */
function sidesOf(stage: FaultStage, { peer }: PlannedFault, node: RunningNode): Sides | undefined {
  const { replicaSets } = node.api.layout;
  const shared = replicaSets.filter(
    (set) => set.includes(node.member.number) && set.length < stage.nodes.length,
  );
  const set = shared[peer % shared.length];
  if (set === undefined) return undefined;
  const others = stage.nodes.filter((other) => other !== node);
  const isReplica = ({ member }: RunningNode): boolean => set.includes(member.number);
  return { replicas: others.filter(isReplica), fallbacks: others.filter((other) => !isReplica(other)) };
}

function tellsOfCopy(frame: Buffer): boolean {
  let isHeld = false;
  readMessagesOf(["hold-reply"], frame, (reply) => {
    isHeld ||= reply.isHeld;
  });
  return isHeld;
}

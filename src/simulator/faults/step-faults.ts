/** Faults that are aimed at the steps of a move: at the member that leads it, and at the node that is being filled. */
import { readMessagesOf } from "../../codec/index.js";
import type { Move } from "../../topology/index.js";
import type { RunningNode } from "../cluster/cluster-processes.js";
import type { PlannedFault } from "../plan/plan.js";
import { cutOff, type FaultKind, type FaultStage, nodeOf } from "./fault.js";
import { applied, takeIn } from "./operator.js";

/** Joins a node, which gets its share. In half of the faults, it takes the place of a member of its region. */
function grow(stage: FaultStage, fault: PlannedFault, joined: (nodeId: string) => void): void {
  const { nodeId, region } = nodeOf(stage, fault.node).member;
  takeIn(stage, fault, region, (name) => {
    joined(name);
    return applied({ capacities: new Map([[name, 1]]), leaving: fault.atMs % 2 === 0 ? [nodeId] : [] });
  });
}

const LEADER_AWAY_MS = [200, 1_500, 4_000];

/**
 * While a node joins, the member that makes each layout dies. That happens when it has sent the layout to the others for their votes, or when
 * it has stored the layout and told nobody yet.
 */
function killLeaders(stage: FaultStage, fault: PlannedFault): void {
  const kill = (number: number): void =>
    stage.later(0, () => {
      const leader = stage.nodes.find(({ member }) => member.number === number);
      const awayMs = LEADER_AWAY_MS[fault.peer % LEADER_AWAY_MS.length] ?? 0;
      if (leader !== undefined && stage.keeper.crash(leader, { loseUnsynced: false }, awayMs))
        stage.fired(fault);
    });
  // The bits of the amount say for each layout in turn at which of the two moments its maker dies.
  let moments = Math.round(fault.amount * 1_000);
  let hasKilled = false;
  const diesVoting = (): boolean => moments % 2 === 1;
  const unwatchVotes = stage.watchFrames((from, _to, frame) =>
    readMessagesOf(["vote-request"], frame, ({ layout }) => {
      if (hasKilled || !diesVoting() || layout.length === 0) return;
      hasKilled = true;
      kill(from);
    }),
  );
  const unwatchLayouts = stage.watchLayouts((maker) => {
    if (!diesVoting()) kill(maker);
    moments >>= 1;
    hasKilled = false;
  });
  stage.during(fault.forMs, () => {
    unwatchVotes();
    unwatchLayouts();
  });
  grow(stage, fault, () => undefined);
}

const STEPS: readonly Move["step"][] = ["copy", "copy", "both", "leave"];
/** The trouble begins within this time after the step. A copy between regions takes about as long. */
const AFTER_STEP_MS_MAX = 400;
/** The part of the fault's time for which the trouble lasts. */
const TROUBLE_PART = 1 / 4;
const DISK_FULL_SHARE = 0.45;
const DISK_LOW_SHARE = 0.2;
const POWER_CUT_SHARE = 0.2;

/** A node joins, and gets into trouble at one of the steps of its move. */
function troubleNewcomer(stage: FaultStage, fault: PlannedFault): void {
  const step = STEPS[fault.peer % STEPS.length];
  grow(stage, fault, (nodeId) => {
    const unwatch = stage.watchLayouts((_maker, { moves = [] }) => {
      const newcomer = stage.nodes.find(({ member }) => member.nodeId === nodeId);
      if (newcomer === undefined || !moves.some((move) => move.step === step)) return;
      unwatch();
      stage.later(fault.forMs % AFTER_STEP_MS_MAX, () => trouble(stage, fault, newcomer));
    });
  });
}

function trouble(stage: FaultStage, { amount, forMs }: PlannedFault, node: RunningNode): void {
  const lastsMs = forMs * TROUBLE_PART;
  if (amount < DISK_FULL_SHARE) {
    node.host.disk.full = true;
    stage.during(lastsMs, () => {
      node.host.disk.full = false;
    });
  } else if (amount < DISK_FULL_SHARE + DISK_LOW_SHARE) {
    const { api } = node;
    if (node.isUp) api.setDiskLow(true);
    stage.during(lastsMs, () => {
      if (node.isUp && node.api === api) api.setDiskLow(false);
    });
  } else if (amount < DISK_FULL_SHARE + DISK_LOW_SHARE + POWER_CUT_SHARE)
    stage.keeper.crash(node, { loseUnsynced: true }, lastsMs);
  else
    stage.during(
      lastsMs,
      cutOff(
        stage,
        node,
        stage.nodes.filter((other) => other !== node),
      ),
    );
}

export const STEP_FAULTS: readonly FaultKind[] = [
  {
    name: "leaders-die",
    family: "process",
    summary:
      "a node joins, and at every step the member dies that leads the change: during the vote, or with the layout on its disk alone",
    forMs: [8_000, 25_000],
    inject: killLeaders,
  },
  {
    name: "newcomer-fails",
    family: "process",
    summary:
      "a node joins, and at a step of its move its disk is full or nearly full, it loses its power, or it is cut off",
    forMs: [6_000, 20_000],
    knobs: { "copy-page-entries": 5 },
    inject: troubleNewcomer,
  },
];

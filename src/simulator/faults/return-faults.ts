/** Members come back on other machines or with other disks. */
import { type AskersLayout, originsToShow } from "../../node/index.js";
import type { Layout } from "../../topology/index.js";
import type { RunningNode } from "../cluster/cluster-processes.js";
import { layoutOn } from "../ledgers/disk-layouts.js";
import type { PlannedFault } from "../plan/plan.js";
import { type FaultKind, type FaultStage, nodeOf } from "./fault.js";
import { ASK_EVERY_MS, addressesOn } from "./operator.js";

/** The share of these faults in which the victim comes back without its disk. */
const EMPTY_SHARE = 0.5;
/** Longer than the faults of a run last. A node that nobody has taken in by then starts where it was. */
const UNTIL_CALM_MS = 600_000;

/** The victim moves to another machine, and often a second member does at the same time, with its disk. */
function moveMembers(stage: FaultStage, fault: PlannedFault): void {
  comeBack(stage, fault, nodeOf(stage, fault.node), fault.amount < EMPTY_SHARE);
  const second = nodeOf(stage, fault.peer);
  // In a cluster of two, the victim alone would vote for the new addresses of the other member, and it may lose that vote with its disk.
  if (fault.peer % 2 === 0 && second.api.layout.members.length > 2) comeBack(stage, fault, second, false);
}

function comeBack(stage: FaultStage, fault: PlannedFault, node: RunningNode, isEmpty: boolean): void {
  if (!stage.keeper.crash(node, { loseUnsynced: false }, UNTIL_CALM_MS)) return;
  if (isEmpty) {
    node.host.disk.wipe();
    stage.destroyed(node, "wiped");
  }
  const { api, member } = node;
  const { host, nodeId, number, region, zone } = member;
  const newcomer = { nodeId, region, zone, host, ...addressesOn(`${nodeId}-since-${fault.atMs}`) };
  const isWaiting = (): boolean => node.api === api && !node.isUp && !node.isRemoved;
  // A node that was removed meanwhile becomes a new member under its old name.
  const startAsNew = (layout: Layout): void => {
    const taken = layout.members.find(({ peerAddress }) => peerAddress === newcomer.peerAddress);
    if (taken !== undefined && stage.nodes.every((each) => each.member.number !== taken.number))
      stage.join(taken, layout);
  };
  // The answer may be lost. A real node asks until it has one, also after the faults of the run have stopped.
  stage.watchLayouts((_maker, layout) => stage.time.schedule(ASK_EVERY_MS, () => startAsNew(layout)));
  const ask = (attempt: number): void => {
    if (!isWaiting()) return;
    stage.later(ASK_EVERY_MS, () => ask(attempt + 1));
    const asked = nodeOf(stage, fault.peer + attempt);
    if (!asked.isUp) return;
    const stored = storedAt(node);
    asked.api.changeLayout(
      { kind: "join", newcomer, number: isEmpty ? undefined : number, stored },
      (outcome) => {
        if (outcome.kind === "failed") return;
        const { layout } = outcome;
        if (layout.members.every((each) => each.number !== number)) return startAsNew(layout);
        if (!isWaiting()) return;
        node.configured = layout;
        stage.fired(fault);
        stage.keeper.begin(node);
      },
    );
  };
  stage.later(fault.forMs / 2, () => ask(0));
}

/** What a node that does not run can show of its store. */
function storedAt({ host }: RunningNode): AskersLayout | undefined {
  const store = { get: (key: Buffer) => host.disk.peek(key.toString("latin1")) };
  const layout = layoutOn(host.disk);
  return layout && { version: layout.version, layout, origins: originsToShow(store, layout.version) };
}

/** More would only take time. */
const DISKS_MAX = 6;
const ASKING_SHARE = 0.3;
const LOOK_EVERY_MS = 20;

/**
 * Once the cluster is at rest, an operator gives each member an empty disk, and goes on as soon as that member calls itself ready. In the
 * end, no disk is left that saw a write arrive, and the cluster must have lost nothing.
 */
function replaceDisks(stage: FaultStage, fault: PlannedFault): void {
  stage.atRest(() => {
    const members = stage.nodes.filter(({ isRemoved }) => !isRemoved);
    if (members.some(({ api }) => api.layout.replicaSets.some((set) => set.length < 2))) return undefined;
    const first = fault.node % members.length;
    const left = [...members.slice(first), ...members.slice(0, first)].slice(0, DISKS_MAX);
    const replaceNext = (): void => {
      const [node] = left;
      if (node === undefined) return stage.fired(fault);
      // The layout that a node got when it joined is in its folder, so it has to ask again. A member of the list may do so, too.
      const isAsking = node.configured.version > 1 || fault.amount < ASKING_SHARE;
      stage.keeper.crash(node, { loseUnsynced: false }, isAsking ? UNTIL_CALM_MS : fault.forMs);
      node.host.disk.wipe();
      stage.replaced(node);
      if (isAsking) stage.time.schedule(fault.forMs, () => joinInPlace(stage, node, members));
      const look = (): void => {
        // A node that began alone takes the cluster for new until a member connects. The operator sees that its status names nobody else.
        const isBack = node.isUp && node.api.status().state === "READY" && node.api.layout.members.length > 1;
        if (!isBack) return void stage.time.schedule(LOOK_EVERY_MS, look);
        left.shift();
        replaceNext();
      };
      look();
    };
    replaceNext();
    return {
      why: () => left[0] && `${left[0].member.nodeId} is not ready on its new disk`,
      isReadMeanwhile: false,
    };
  });
}

/** Asks one member after the other, and starts the node with the layout that it gets. */
function joinInPlace(
  stage: FaultStage,
  node: RunningNode,
  members: readonly RunningNode[],
  attempt = 0,
): void {
  const { capacity: _, number: __, ...newcomer } = node.member;
  const askNext = (): void =>
    void stage.time.schedule(ASK_EVERY_MS, () => joinInPlace(stage, node, members, attempt + 1));
  const asked = members[attempt % members.length];
  if (asked?.isUp !== true) return askNext();
  asked.api.changeLayout({ kind: "join", newcomer, number: undefined }, (outcome) => {
    if (outcome.kind === "failed") return askNext();
    node.configured = outcome.layout;
    stage.keeper.begin(node);
  });
}

export const RETURN_FAULTS: readonly FaultKind[] = [
  {
    name: "member-rejoins",
    family: "process",
    summary:
      "one or two members come back with other addresses, one of them often without its disk, and ask to join",
    forMs: [500, 12_000],
    isDestructive: true,
    inject: moveMembers,
  },
  {
    name: "disks-replaced",
    family: "disk",
    summary: "after the cluster has come to rest, one member after the other gets an empty disk",
    forMs: [100, 3_000],
    // Rows that have rotted and are not found yet may be all that a new disk gets.
    isAloneAmong: ["rot-at-rest"],
    inject: replaceDisks,
  },
];

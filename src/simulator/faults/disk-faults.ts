/** Faults of disks: they are full, slow or broken, have flipped bits, are lost, or go back in time. */
import { type CatchUpCopyPage, readMessagesOf } from "../../codec/index.js";
import type { RunningNode } from "../cluster/cluster-processes.js";
import { votesOn } from "../ledgers/disk-votes.js";
import type { PlannedFault } from "../plan/plan.js";
import { loseAllButCopies } from "./copy-faults.js";
import { cutOff, type FaultKind, type FaultStage, nodeOf } from "./fault.js";
import { loseDisk } from "./host-faults.js";

const SLOW_FACTOR_MAX = 150;
/** The time between the loss of a disk and the next start of its node. */
const REPAIR_MS = 200;
/** The node ends again this soon after its start, before it has heard from any other node. */
const AGAIN_MS = 60;
const APART_MS = 4_000;
/** The node is connected to the others for less than this, so it has told them only a part of what it has. */
const BACK_MS_MAX = 1_500;
const ROTTEN_ROWS = 8;
/** How long to wait for the copy of a partition that is to be interrupted. */
const COPIES_WITHIN_MS = 5_000;
/** If there are fallbacks, the share of these faults in which copies survive. */
const COPIED_SHARE = 0.7;

/** The content of a disk at some moment. */
interface DiskCopy {
  readonly snapshot: ReturnType<RunningNode["host"]["disk"]["snapshot"]>;
  readonly takenAtMs: number;
}

function copyDisk(stage: FaultStage, node: RunningNode): DiskCopy {
  return { snapshot: node.host.disk.snapshot(), takenAtMs: stage.time.nowMs };
}

/** The fault counts as fired if the node ends or fails to start because of its disk. */
function firesOnEnd(stage: FaultStage, fault: PlannedFault, node: RunningNode): () => void {
  return stage.watchEnds((ended, end) => {
    const isOfDisk = end instanceof Error || end.kind === "storage-failed";
    if (ended === node && isOfDisk) stage.fired(fault);
  });
}

/** Selects the records whose store key begins with one of these letters. See `storage/store-keys`. */
function ofKind(letters: string): (key: Buffer) => boolean {
  return (key) => letters.includes(String.fromCharCode(key[0] ?? 0));
}

/** Flips a bit of one record. */
function flip(stage: FaultStage, fault: PlannedFault, letters: string): void {
  const node = nodeOf(stage, fault.node);
  if (node.host.disk.flipBit(ofKind(letters)) === undefined) return;
  stage.destroyed(node, "seen");
  stage.fired(fault);
}

/**
 * Puts a copy back, and returns whether it has. If the mark on the disk was lost or replaced in the meantime, nothing tells the node
 * that its store is old. Such a copy is not put back over a vote that still counts, because no consensus holds then. Nor is a store that
 * waited for its salvage put back without the files beside it: only those could show that its clocks claim what is in its holes.
 */
function putBack(stage: FaultStage, node: RunningNode, copy: DiskCopy, what: "disk" | "store"): boolean {
  const { disk } = node.host;
  const { snapshot, takenAtMs } = copy;
  const isSeen = what === "store" && disk.hasMarkSince(snapshot);
  if (!isSeen && hasOpenVoteSince(stage, node, copy)) return false;
  if (!isSeen && what === "store" && snapshot.isRepairDue) return false;
  disk.rollback(snapshot, what);
  stage.destroyed(node, isSeen ? "seen" : "unseen", takenAtMs);
  return true;
}

/** Whether the node has voted since the copy was taken, on a version of the layout that some node does not have yet. */
function hasOpenVoteSince(stage: FaultStage, { host }: RunningNode, { snapshot }: DiskCopy): boolean {
  return [...votesOn(host.disk, true)].some(
    ({ key, record, version }) =>
      snapshot.bytes.get(key)?.equals(record) !== true &&
      stage.nodes.some(({ api }) => api.layout.version < version),
  );
}

function rollBack(stage: FaultStage, fault: PlannedFault, what: "disk" | "store"): void {
  const node = nodeOf(stage, fault.node);
  const copy = copyDisk(stage, node);
  const batches = stage.batchesOf(node);
  stage.later(fault.forMs, () => {
    // This is no power cut. That could also take the latest mark, and nothing on the disk would show the loss.
    if (!stage.keeper.crash(node, { loseUnsynced: false }, REPAIR_MS)) return;
    if (putBack(stage, node, copy, what) && stage.batchesOf(node) > batches) stage.fired(fault);
  });
}

/**
 * Tests what doubt and checksums are for. A minority is cut off, and misses writes that the majority acknowledges. Then
 * one node of the majority loses them from its disk, and is cut off together with the minority. These nodes are a
 * majority now, and none of them has the writes.
 */
function failTheOtherHalf(
  stage: FaultStage,
  fault: PlannedFault,
  lose: (forgetful: RunningNode, before: DiskCopy) => void,
): void {
  const forgetful = nodeOf(stage, fault.node);
  const others = stage.nodes.filter((node) => node !== forgetful);
  const turned = others.map((_, i) => others[(i + fault.peer) % others.length] ?? forgetful);
  const minority = turned.slice(0, Math.floor(stage.nodes.length / 2));
  const rest = turned.slice(minority.length);
  const cut = (from: readonly RunningNode[], to: readonly RunningNode[]): void => {
    for (const a of from) for (const b of to) stage.network.cut(a.member.number, b.member.number);
  };
  const before = copyDisk(stage, forgetful);
  cut(minority, [forgetful, ...rest]);
  stage.later(fault.forMs, () => {
    if (!stage.keeper.crash(forgetful, { loseUnsynced: false }, REPAIR_MS)) return stage.network.healAll();
    lose(forgetful, before);
    stage.fired(fault);
    for (const node of minority) stage.network.heal(forgetful.member.number, node.member.number);
    cut([forgetful], rest);
  });
  stage.during(fault.forMs + APART_MS, () => stage.network.healAll());
}

function endAgain(stage: FaultStage, node: RunningNode): void {
  stage.keeper.crash(node, { loseUnsynced: false }, REPAIR_MS);
}

/**
 * A node is cut off and then loses its disk. What it wrote alone may have reached no other node, one node, or all nodes
 * in part if it was connected again for a moment. There may also be copies at fallbacks. Its clients may have moved to
 * other nodes, and know what it had.
 */
function loseWhatFewHave(stage: FaultStage, fault: PlannedFault): void {
  if (fault.amount < COPIED_SHARE && loseAllButCopies(stage, fault)) return;
  const node = nodeOf(stage, fault.node);
  const others = stage.nodes.filter((other) => other !== node);
  const kept = fault.amount < 0.6 ? undefined : others[fault.peer % others.length];
  const before = stage.batchesOf(node);
  const heal = cutOff(
    stage,
    node,
    others.filter((other) => other !== kept),
  );
  const lose = (): void => {
    if (!stage.keeper.crash(node, { loseUnsynced: true }, REPAIR_MS)) return;
    loseDisk(stage, node, REPAIR_MS);
    if (stage.batchesOf(node) > before) stage.fired(fault);
  };
  const isBackBefore = fault.amount < 0.3;
  stage.during(fault.forMs, heal);
  stage.later(fault.forMs + (isBackBefore ? (fault.amount / 0.3) * BACK_MS_MAX : 0), lose);
}

/**
 * A node has lost its disk. In the middle of the first copy of a partition, it loses its source, or ends. In half of the cases, something
 * else happens while the next copy compares the leftovers.
 */
function interruptCopy(stage: FaultStage, fault: PlannedFault): void {
  const node = nodeOf(stage, fault.node);
  if (!stage.keeper.crash(node, { loseUnsynced: true }, REPAIR_MS)) return;
  loseDisk(stage, node, REPAIR_MS);
  const interruptAt = (isIt: (page: CatchUpCopyPage) => boolean, how: number): void => {
    const unwatch = stage.watchFrames((from, to, frame) => {
      if (to !== node.member.number || !hasCopyPage(frame, isIt)) return;
      unwatch();
      stage.fired(fault);
      stage.later(0, () => {
        if (how < 0.4) stage.network.dropLink(from, to);
        else endAgain(stage, how < 0.7 ? node : nodeOf(stage, from - 1));
      });
    });
    stage.during(COPIES_WITHIN_MS, unwatch);
  };
  interruptAt(isAmidRows, fault.amount);
  if (fault.peer % 2 === 1) interruptAt(({ compared }) => compared !== undefined, (fault.amount * 10) % 1);
}

function hasCopyPage(frame: Buffer, isIt: (page: CatchUpCopyPage) => boolean): boolean {
  let hasIt = false;
  readMessagesOf(["catch-up-page"], frame, ({ body }) => {
    hasIt ||= body.kind === "copy" && isIt(body);
  });
  return hasIt;
}

/** Rows come last, after the log. */
function isAmidRows({ entries: { lastKey }, isLast }: CatchUpCopyPage): boolean {
  return !isLast && lastKey !== undefined && ofKind("r")(lastKey);
}

export const DISK_FAULTS: readonly FaultKind[] = [
  {
    name: "disk-full",
    family: "disk",
    summary: "no space is left for a while",
    forMs: [500, 6_000],
    inject: (stage, fault) => {
      const node = nodeOf(stage, fault.node);
      node.host.disk.full = true;
      const unwatch = firesOnEnd(stage, fault, node);
      stage.during(fault.forMs, () => {
        node.host.disk.full = false;
        unwatch();
      });
    },
  },
  {
    name: "disk-slow",
    family: "disk",
    summary: "everything on a disk takes up to 150 times as long",
    forMs: [500, 6_000],
    inject: (stage, fault) => {
      const node = nodeOf(stage, fault.node);
      const before = stage.batchesOf(node);
      node.host.disk.slowFactor = 5 + fault.amount * SLOW_FACTOR_MAX;
      stage.during(fault.forMs, () => {
        node.host.disk.slowFactor = 1;
        if (stage.batchesOf(node) > before) stage.fired(fault);
      });
    },
  },
  {
    name: "disk-unreadable",
    family: "disk",
    summary: "a node ends, and cannot start for a while, because a file of its store cannot be read",
    forMs: [500, 6_000],
    inject: (stage, fault) => {
      const node = nodeOf(stage, fault.node);
      if (!stage.keeper.crash(node, { loseUnsynced: false }, REPAIR_MS)) return;
      node.host.disk.unreadable = true;
      const unwatch = firesOnEnd(stage, fault, node);
      stage.during(fault.forMs, () => {
        node.host.disk.unreadable = false;
        unwatch();
      });
    },
  },
  {
    name: "fsync-error",
    family: "disk",
    summary: "a flush fails, and what it should have flushed may be gone later",
    forMs: [4_000, 8_000],
    inject: (stage, fault) => {
      // With later flushes, this would also take acknowledged writes, on any node.
      if (!stage.keeper.isFlushedAlways) return;
      const node = nodeOf(stage, fault.node);
      node.host.disk.failNextSync("IO");
      stage.during(fault.forMs, firesOnEnd(stage, fault, node));
    },
  },
  {
    name: "disk-error",
    family: "disk",
    summary: "a write fails, and nobody knows what reached the disk",
    forMs: [4_000, 8_000],
    inject: (stage, fault) => {
      const node = nodeOf(stage, fault.node);
      node.host.disk.failNextWrite("IO");
      stage.during(fault.forMs, firesOnEnd(stage, fault, node));
    },
  },
  {
    name: "bit-flip-row",
    family: "disk",
    summary: "a bit flips in a row",
    forMs: [1, 1],
    isDestructive: true,
    inject: (stage, fault) => flip(stage, fault, "r"),
  },
  {
    name: "bit-flip-log",
    family: "disk",
    summary: "a bit flips in the log of a partition, or in the journal of all logs",
    forMs: [1, 1],
    isDestructive: true,
    inject: (stage, fault) => flip(stage, fault, "jikalq"),
  },
  {
    name: "bit-flip-wal",
    family: "disk",
    summary:
      "a bit flips in the store's own log; the next start cannot read some batches, and continues with those after them",
    forMs: [100, 3_000],
    isDestructive: true,
    inject: (stage, fault) => {
      const node = nodeOf(stage, fault.node);
      if (!node.isUp) return;
      const lost = node.host.disk.flipLogBit();
      stage.keeper.crash(node, { loseUnsynced: false }, fault.forMs);
      stage.destroyed(node, "seen");
      if (lost > 0) stage.fired(fault);
    },
  },
  {
    name: "bit-flip-clock",
    family: "disk",
    summary:
      "a bit flips in a partition's clock, or in the record that names the disk's node; it is found at the next start",
    forMs: [300, 3_000],
    isDestructive: true,
    inject: (stage, fault) => {
      const node = nodeOf(stage, fault.node);
      if (!stage.keeper.crash(node, { loseUnsynced: false }, fault.forMs)) return;
      flip(stage, fault, "pm");
    },
  },
  {
    name: "disk-wiped",
    family: "disk",
    summary: "a machine comes back with an empty disk",
    forMs: [300, 6_000],
    isDestructive: true,
    inject: (stage, fault) => {
      const node = nodeOf(stage, fault.node);
      if (!stage.keeper.crash(node, { loseUnsynced: true }, fault.forMs)) return;
      loseDisk(stage, node, fault.forMs);
      stage.fired(fault);
    },
  },
  {
    name: "forgetful-majority",
    family: "disk",
    summary: "a node that has writes loses its disk, and is left with a minority that has missed them",
    forMs: [300, 1_200],
    isDestructive: true,
    inject: (stage, fault) =>
      failTheOtherHalf(stage, fault, (node, before) => {
        if (fault.amount < 0.4) return loseDisk(stage, node, REPAIR_MS);
        putBack(stage, node, before, "store");
        // The node must not forget the doubt that it found at its start, even if it ends again at once.
        if (fault.amount < 0.7) stage.later(REPAIR_MS + AGAIN_MS, () => endAgain(stage, node));
      }),
  },
  {
    name: "rotten-majority",
    family: "disk",
    summary:
      "bits flip in most rows of a node that has writes, and it is left with a minority that has missed them",
    forMs: [300, 1_200],
    isDestructive: true,
    inject: (stage, fault) =>
      failTheOtherHalf(stage, fault, (node) => {
        for (let count = 0; count < ROTTEN_ROWS; count++) node.host.disk.flipBit(ofKind("r"));
        stage.destroyed(node, "seen");
      }),
  },
  {
    name: "few-have-it",
    family: "disk",
    summary: "a node that was cut off loses its disk, with writes that few other nodes have, or none",
    forMs: [500, 5_000],
    isDestructive: true,
    strandsWrites: true,
    withCores: "also",
    inject: loseWhatFewHave,
  },
  {
    name: "copy-interrupted",
    family: "disk",
    summary: "a node loses its disk, and in the middle of a partition's copy also its source, or it ends",
    forMs: [1, 1],
    isDestructive: true,
    knobs: { "copy-page-entries": 5 },
    inject: interruptCopy,
  },
  {
    name: "store-rolled-back",
    family: "disk",
    summary: "a store goes back to its state of some seconds ago, and the mark beside it shows that",
    forMs: [800, 8_000],
    isDestructive: true,
    inject: (stage, fault) => rollBack(stage, fault, "store"),
  },
  {
    name: "disk-rolled-back",
    family: "disk",
    summary:
      "a whole disk goes back to its state of some seconds ago, including the mark, as when the image of a machine is restored",
    forMs: [800, 8_000],
    isDestructive: true,
    inject: (stage, fault) => rollBack(stage, fault, "disk"),
  },
];

/**
 * Faults of a disk after the cluster has come to rest. Rows disappear although the replica's clock covers them, or
 * their bits flip. The audit has to find this, and reads must not spread it. During catch-ups, it could not be tested,
 * because the replica would pass the loss on as a removal before anything could notice it.
 */
import { openUnlessDamaged, readRow } from "../../codec/index.js";
import type { Row } from "../../crdt/index.js";
import type { RunningNode } from "../cluster/cluster-processes.js";
import type { PlannedFault } from "../plan/plan.js";
import { type FaultKind, type FaultStage, nodeOf } from "./fault.js";

/** The time between the end of the process and its next start. */
const RESTART_MS = 200;
const ROWS_MAX = 3;
const LOST_SHARE = 0.6;
const ROW_LETTER = "r".charCodeAt(0);

function rotAtRest(stage: FaultStage, fault: PlannedFault): void {
  stage.atRest(() => {
    const node = nodeOf(stage, fault.node);
    if (node.isRemoved || !node.isUp) return undefined;
    const keys = rot(node, 1 + (fault.peer % ROWS_MAX), fault.amount < LOST_SHARE);
    if (keys.length === 0) return undefined;
    stage.destroyed(node, "seen");
    stage.fired(fault);
    // A process that keeps running has the rows in its sketch, and maybe in its cache. Only reading the disk shows that
    // they are gone.
    const isRestarted = fault.forMs % 2 === 0;
    if (isRestarted) stage.keeper.crash(node, { loseUnsynced: false }, RESTART_MS);
    const why = (): string | undefined => {
      const left = keys.filter((key) => !isWhole(node, key)).length;
      return left === 0
        ? undefined
        : `${node.member.nodeId} lacks ${left} of ${keys.length} rows that rotted`;
    };
    // Reads repair the rows that they meet. Without reads, the audit has to find all of them.
    return { why, isReadMeanwhile: fault.peer % 2 === 0 };
  });
}

/**
 * Removes or damages some rows that a node holds and that show something: others may go at any time. Returns their store keys. Changes of the
 * layout may have left a partition with a single copy, which nobody could repair.
 */
function rot({ api, host, member }: RunningNode, count: number, isLost: boolean): string[] {
  const { replicaSets } = api.layout;
  const isShared = (set: readonly number[] = []): boolean => set.length > 1 && set.includes(member.number);
  const isHeldRow = (key: Buffer): boolean =>
    key[0] === ROW_LETTER &&
    isShared(replicaSets[key.readUInt16BE(1)]) &&
    rowAt(host, key.toString("latin1"))?.live.length !== 0;
  const keys = Array.from({ length: count }, () =>
    isLost ? host.disk.loseRecord(isHeldRow) : host.disk.flipBit(isHeldRow)?.toString("latin1"),
  );
  return keys.filter((key) => key !== undefined);
}

function isWhole({ host }: RunningNode, key: string): boolean {
  const row = rowAt(host, key);
  return row !== undefined && row.damagedAt === undefined;
}

/** Undefined if it is not there, or fails its checksum. */
function rowAt({ disk }: RunningNode["host"], key: string): Row | undefined {
  const record = disk.peek(key);
  return record && openUnlessDamaged(key, record, readRow);
}

export const REST_FAULTS: readonly FaultKind[] = [
  {
    name: "rot-at-rest",
    family: "disk",
    summary: "rows of a replica disappear, or their bits flip, after the cluster has come to rest",
    forMs: [1, 1_000],
    isDestructive: true,
    inject: rotAtRest,
  },
];

/** A disaster leaves nothing that costs room or work for ever. No client would notice that, so this looks into the nodes. */
import { knob } from "../../../src/runtime/index.js";
import type { RunningNode } from "../../../src/simulator/index.js";
import { copiesHeld, rowsOf } from "../inspected.js";
import type { Scene } from "./scene.js";

const CLEARED_WITHIN_MS = 200_000;
const QUIET_MS = 10_000;
const ROUND_MS = 2_000;
/** A run has fewer rows, so announcements without end still fail it. */
const ANNOUNCED_MAX = 5_000;
const IN_ROWS = ["tombstones", "rowsAhead", "rowsExpiring", "expirations"] as const;
const WORK = ["audit_mismatches", "catch_up_sessions", "deltas_sent", "rows_announced", "rows_repaired"];

export function checkLeftovers(scene: Scene): void {
  const { cluster, living } = scene;
  const begunAtMs = scene.nowMs;
  for (;;) {
    const before = WORK.map((name) => cluster.total(name));
    cluster.runFor(QUIET_MS);
    const left = [
      ...WORK.filter((name, at) => cluster.total(name) !== before[at]),
      ...living.flatMap((node) => leftAt(scene, node).map((what) => `${what} at ${node.member.nodeId}`)),
    ];
    if (left.length === 0) return;
    if (scene.nowMs - begunAtMs > CLEARED_WITHIN_MS + announcingMs(scene))
      throw new Error(`there is no end to ${left.join(", ")}`);
  }
}

/** The time that a repaired store needs on top if the seed lets it find only one or two rows to announce in a round. */
function announcingMs({ cluster }: Scene): number {
  const isSlow = knob("orphaned-rows", Number.POSITIVE_INFINITY) <= 2;
  return isSlow ? Math.min(cluster.total("rows_announced"), ANNOUNCED_MAX) * ROUND_MS : 0;
}

function leftAt({ cluster, hasRot }: Scene, node: RunningNode): string[] {
  const partitions = rowsOf(cluster, node);
  // The inspection itself begins the repair of a row that the node has forgotten, so a second look would prove nothing.
  if (partitions.some(({ rowsDamaged }) => rowsDamaged > 0))
    throw new Error(`${node.member.nodeId} has damaged rows`);
  const left: string[] = IN_ROWS.filter((count) => partitions.some((rows) => rows[count] > 0));
  // A copy takes over the gaps of a rotten log. They do no harm, because whoever needs them gets a full sync.
  if (!hasRot && partitions.some(({ logEntries, logEntriesDue }) => logEntries < logEntriesDue))
    left.push("gaps in the log");
  if (copiesHeld({ nodes: [node] }) > 0) left.push("copies of sloppy writes");
  if (node.api.status().partitionsInDoubt?.length) left.push("doubt");
  if (node.api.status().partitionsUnconfirmed !== 0) left.push("unconfirmed partitions");
  return left;
}

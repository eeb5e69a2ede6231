/** The tables and fields that `atoll admin` prints for people. */
import type { Blocker, NodeDigest, NodeLag, NodeStatus, PeerHints } from "../../client/index.js";
import { type Column, counted, duration, fieldLines, tableLines, wholeNumber } from "../table.js";
import type { DigestComparison } from "./digests.js";

const LISTED_MAX = 20;

const PEER_COLUMNS: readonly Column[] = [
  { title: "PEER" },
  { title: "REGION" },
  { title: "STATE" },
  { title: "ROUND TRIP", align: "right" },
  { title: "LAST HEARD", align: "right" },
  { title: "QUEUE BYTES", align: "right" },
  { title: "CLOCK OFFSET", align: "right" },
];

const DAY_MS = 24 * 3_600_000;
const WARNED_DAYS = 30;

export function statusText(status: Omit<NodeStatus, "rows">): string {
  const { partitionsHeld, partitionsCatchingUp } = status;
  const catchingUp = partitionsCatchingUp === 0 ? "" : `, ${partitionsCatchingUp} catching up`;
  const fields = fieldLines([
    ["node", `${status.nodeId} in ${status.region}`],
    [
      "cluster",
      status.clusterId === "" ? "not known yet" : `${status.clusterId}, layout ${status.layoutVersion}`,
    ],
    ...status.layoutDisputes.map(
      ({ difference, nodeId }) => ["other layout", `${nodeId}: ${difference}`] as const,
    ),
    ["state", status.reason === "" ? status.state : `${status.state}: ${status.reason}`],
    // A node that takes no requests has said why.
    ...(["", status.reason].includes(status.writeProblem)
      ? []
      : [["writes", `refused: ${status.writeProblem}`] as const]),
    ["version", status.version],
    ...(status.isUpgradeOpen
      ? [
          [
            "upgrade",
            "nodes can still go back, unless members were removed with --lost; once all are to keep this version, run atoll admin finalize",
          ] as const,
        ]
      : []),
    ["up", `${duration(status.uptimeMs)}, incarnation ${status.incarnation}`],
    ...certificateFields(status.certificateExpiresAtMs),
    ["partitions", `${partitionsHeld}${catchingUp}`],
    ...catchUpFields(status.catchUp),
    ...blockerFields("deletes kept", status.purgeBlockers),
    ...reclaimFields(status.rowsToReclaim),
    ...blockerFields("expired kept", status.reclaimBlockers),
    ...status.peers
      .filter(({ isConnected, problem }) => !isConnected && problem !== "")
      .map(({ nodeId, problem }) => ["no link", `${nodeId}: ${problem}`] as const),
  ]);
  const rows = status.peers.map((peer) => [
    peer.nodeId,
    peer.region,
    peerState(peer),
    peer.isAlive ? duration(peer.roundTripMs) : "-",
    peer.lastHeardMs === 0 ? "-" : duration(peer.lastHeardMs),
    wholeNumber(peer.queueBytes),
    peer.isAlive ? `${peer.clockOffsetMs.toFixed(1)} ms` : "-",
  ]);
  return [...fields, ...section(PEER_COLUMNS, rows)].join("\n");
}

/** Nothing for a node without a certificate. */
function certificateFields(expiresAtMs: number): (readonly [string, string])[] {
  if (expiresAtMs === 0) return [];
  const days = Math.floor((expiresAtMs - Date.now()) / DAY_MS);
  const date = new Date(expiresAtMs).toISOString().slice(0, 10);
  const left = days < 0 ? "has expired" : `${days} days left`;
  return [["certificate", `until ${date}, ${left}${days < WARNED_DAYS ? ": renew it" : ""}`]];
}

/** Nothing while nothing is fetched. */
function catchUpFields(catchUp: NodeStatus["catchUp"]): (readonly [string, string])[] {
  const { partitions, fullSyncs, dotsDone, dotsTotal, rowsReceived } = catchUp;
  if (partitions === 0) return [];
  const whole = fullSyncs === 0 ? "" : `, ${fullSyncs} of them by all rows`;
  const rows = counted(rowsReceived, "row");
  // How many writes are lacking is known once a source has answered. A fetch of all rows counts no writes before its last row.
  const countsWrites = dotsTotal > 0 && (dotsDone > 0 || fullSyncs < partitions);
  const writes = countsWrites ? [`${wholeNumber(dotsDone)} of ${wholeNumber(dotsTotal)} writes`] : [];
  const arrived =
    dotsTotal === 0 && rowsReceived === 0 ? "nothing has arrived yet" : [...writes, rows].join(", ");
  return [["fetching", `${counted(partitions, "partition")}${whole}: ${arrived}`]];
}

/** Nothing while nothing waits. */
function reclaimFields(rows: number): (readonly [string, string])[] {
  if (rows === 0) return [];
  const isMore = rows >= EXPIRED_MAX ? " or more" : "";
  return [["expired", `${counted(rows, "row")}${isMore} ${rows === 1 ? "waits" : "wait"} to be removed`]];
}

/** Nodes do not count beyond. */
const EXPIRED_MAX = 10_000;
/** Deletes take some seconds to be forgotten where all is well. */
const BLOCKING_MS_WORTH_TELLING = 15_000;

function blockerFields(title: string, blockers: readonly Blocker[]): (readonly [string, string])[] {
  return blockers
    .filter(({ blockingMs }) => blockingMs >= BLOCKING_MS_WORTH_TELLING)
    .map(({ nodeId, blockingMs, partitions }) => [
      title,
      `${counted(partitions, "partition")} ${partitions === 1 ? "waits" : "wait"} for ${nodeId}, for ${duration(blockingMs)}`,
    ]);
}

const PEER_LAG_COLUMNS: readonly Column[] = [
  { title: "PEER" },
  { title: "REGION" },
  { title: "SILENT FOR", align: "right" },
  { title: "IT LACKS", align: "right" },
  { title: "WE LACK", align: "right" },
  { title: "PARTITIONS BEHIND", align: "right" },
];

const REGION_LAG_COLUMNS: readonly Column[] = [
  { title: "WRITTEN IN" },
  { title: "ARRIVED", align: "right" },
  { title: "P50", align: "right" },
  { title: "P99", align: "right" },
  { title: "MAX", align: "right" },
];

export function lagText({ nodeId, peers, regions }: NodeLag): string {
  const behind = peers.map((peer) => [
    peer.nodeId,
    peer.region,
    peer.silentMs === 0 ? "-" : duration(peer.silentMs),
    wholeNumber(peer.dotsBehind),
    wholeNumber(peer.dotsMissing),
    wholeNumber(peer.partitionsBehind),
  ]);
  const delays = regions.map((region) => [
    region.region,
    wholeNumber(region.count),
    duration(region.p50Ms),
    duration(region.p99Ms),
    duration(region.maxMs),
  ]);
  const sections = [...section(PEER_LAG_COLUMNS, behind), ...section(REGION_LAG_COLUMNS, delays)];
  return [
    `as ${nodeId} sees it, in writes`,
    ...(sections.length === 0 ? ["", "it has no peers"] : sections),
    ...silentRegions(peers),
  ].join("\n");
}

/** What was written in a region that is cut off is in no count. */
function silentRegions(peers: NodeLag["peers"]): string[] {
  const lines = [...new Set(peers.map(({ region }) => region))].flatMap((region) => {
    const silentMs = Math.min(...peers.filter((peer) => peer.region === region).map((peer) => peer.silentMs));
    return silentMs === 0
      ? []
      : [
          `nothing was heard of its peers in ${region} for ${duration(silentMs)}: what they have written since is not counted`,
        ];
  });
  return lines.length === 0 ? [] : ["", ...lines];
}

const HINT_COLUMNS: readonly Column[] = [
  { title: "PEER" },
  { title: "AWAY FOR", align: "right" },
  { title: "PENDING", align: "right" },
  { title: "RATE/S", align: "right" },
  { title: "ETA", align: "right" },
  { title: "CREATED", align: "right" },
  { title: "DELIVERED", align: "right" },
  { title: "EXPIRED", align: "right" },
  { title: "DROPPED", align: "right" },
  { title: "COPIES", align: "right" },
  { title: "NEXT" },
];

export function hintsText({ peers }: { readonly peers: readonly PeerHints[] }): string {
  if (peers.length === 0) return "the node has no peers";
  const rows = peers.map((peer) => [
    peer.nodeId,
    peer.oldestAgeMs === 0 ? "-" : duration(peer.oldestAgeMs),
    wholeNumber(peer.pending),
    peer.ratePerSecond === 0 ? "-" : wholeNumber(peer.ratePerSecond),
    peer.estimatedMs === 0 ? "-" : duration(peer.estimatedMs),
    wholeNumber(peer.created),
    wholeNumber(peer.delivered),
    wholeNumber(peer.expired),
    wholeNumber(peer.dropped),
    wholeNumber(peer.copiesHeld),
    peer.isFullSyncDue ? "full sync" : "",
  ]);
  return tableLines(HINT_COLUMNS, rows).join("\n");
}

/** What a repair came to. */
export interface RepairOutcome {
  readonly partitionsCompared: number;
  readonly partitionsDiffering: number;
  readonly rowsRepaired: number;
  readonly rowsHealed: number;
  readonly rowsLost?: number | undefined;
  readonly rowsWaiting?: number | undefined;
  readonly nodesMissed: readonly string[];
}

export function repairText(outcome: RepairOutcome): string {
  const { nodesMissed, rowsLost = 0, rowsWaiting = 0 } = outcome;
  const waiting = `at least ${wholeNumber(rowsWaiting)}: if they do not heal, "atoll admin status" soon says what they wait for`;
  const lost =
    rowsLost === 0 ? "" : `, of which ${wholeNumber(rowsLost)} may have lost writes: compare with a backup`;
  return fieldLines([
    ["compared", wholeNumber(outcome.partitionsCompared)],
    ["differed", wholeNumber(outcome.partitionsDiffering)],
    ["rows repaired", wholeNumber(outcome.rowsRepaired)],
    ["rows healed", wholeNumber(outcome.rowsHealed) + lost],
    ...(rowsWaiting === 0 ? [] : [["still damaged", waiting] as [string, string]]),
    ...(nodesMissed.length === 0 ? [] : [["incomplete with", nodesMissed.join(", ")] as [string, string]]),
  ]).join("\n");
}

export function digestText({ nodeId, partitions, all, rows }: NodeDigest): string {
  return fieldLines([
    ["node", nodeId],
    ["digest", all],
    ["partitions", wholeNumber(Object.keys(partitions).length)],
    ["rows", wholeNumber(rows)],
  ]).join("\n");
}

const SHARED_ONLY =
  "a digest covers all partitions of its node; only partitions that several of these nodes hold are compared";

export function comparisonText({ equal, nodes, differing }: DigestComparison): string {
  const columns = [{ title: "NODE" }, { title: "ENDPOINT" }, { title: "DIGEST" }];
  const table = tableLines(
    columns,
    nodes.map(({ nodeId, endpoint, all }) => [nodeId, endpoint, all]),
  );
  const areDigestsApart = new Set(nodes.map(({ all }) => all)).size > 1;
  const scope = areDigestsApart ? [SHARED_ONLY] : [];
  return [...table, "", ...scope, equal ? "equal" : `different in ${partitionList(differing)}`].join("\n");
}

function peerState({ isAlive, isConnected }: NodeStatus["peers"][number]): string {
  if (isAlive) return "alive";
  return isConnected ? "silent" : "unreachable";
}

function partitionList(differing: readonly number[]): string {
  const listed = differing.slice(0, LISTED_MAX).join(", ");
  const more = differing.length - LISTED_MAX;
  return `partition${differing.length === 1 ? "" : "s"} ${listed}${more > 0 ? ` and ${more} more` : ""}`;
}

/** A table below an empty line, unless it has no rows. */
function section(columns: readonly Column[], rows: readonly (readonly string[])[]): string[] {
  return rows.length === 0 ? [] : ["", ...tableLines(columns, rows)];
}

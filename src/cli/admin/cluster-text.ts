/** The state of the whole cluster as people read it: one line that says whether it is safe, then why not, then each region. */
import type { ClusterStatus, MemberStatus, NodeStatus, RegionStatus, Risk } from "../../client/index.js";
import { hostIdOf } from "../../topology/index.js";
import { type Column, duration, fieldLines, tableLines, wholeNumber } from "../table.js";

const COLUMNS: readonly Column[] = [
  { title: "REGION" },
  { title: "NODES ALIVE" },
  { title: "LACK COPIES", align: "right" },
  { title: "LACK A QUORUM", align: "right" },
  { title: "DISK FREE", align: "right" },
  { title: "LATEST WRITES CAME" },
];

const GIB = 2 ** 30;

const CUT_OFF =
  "this node reaches no other region: it may be cut off. Look from another region before you replace anything";

/** @param node that was asked, if it has told of itself */
export function clusterText(
  cluster: ClusterStatus,
  node?: Pick<NodeStatus, "nodeId" | "purgeBlockers">,
): string {
  const { isSafe, members, regions } = cluster;
  const silent = regions.filter(({ nodesAlive }) => nodesAlive === 0);
  const isCutOff = silent.length === regions.length - 1 && silent.some(({ partitions }) => partitions > 0);
  const risks = [
    ...(isCutOff ? [CUT_OFF] : []),
    ...cluster.risks.map((risk) => riskText(risk, cluster, node)),
  ];
  const holding = regions.filter((region) => isCounted(region, regions));
  const alive = holding.reduce((sum, { nodesAlive }) => sum + nodesAlive, 0);
  const verdict = isSafe
    ? `SAFE: ${alive} nodes in ${holding.length} ${holding.length === 1 ? "region" : "regions"}`
    : `AT RISK: ${risks[0] ?? ""}`;
  return [
    verdict,
    ...risks.slice(1).map((risk) => `         ${risk}`),
    ...(isSafe
      ? [
          ...majorityLines(members),
          ...untoldLines(members),
          ...emptyLines(cluster),
          ...spareLines(regions),
          ...hostLines(regions),
        ]
      : []),
    "",
    ...tableLines(
      COLUMNS,
      regions.map((region) => regionCells(region, cluster)),
    ),
    ...upkeepLines(members),
  ].join("\n");
}

/** Members without data are no risk to it, but they count for the majority that each change of the layout needs. */
function majorityLines(members: readonly MemberStatus[]): string[] {
  const away = members.filter(({ isAlive }) => !isAlive).map(({ nodeId }) => nodeId);
  if (away.length === 0 || 2 * away.length < members.length) return [];
  return [
    `      no new node can join and the layout cannot change while ${away.length} of ${members.length} members are away; bring them back, or if they are gone for good, run "atoll admin remove-member ${away.join(" ")} --lost"`,
  ];
}

/** A node that is alive and has no report counts as well, even if it is being filled or hears few others. */
function untoldLines(members: readonly MemberStatus[]): string[] {
  const untold = members
    .filter(({ isAlive, version }) => isAlive && version === "")
    .map(({ nodeId }) => nodeId);
  if (untold.length === 0) return [];
  return [
    `      not checked: ${namesOf(untold)}; nodes of an earlier version do not tell of their copies and links, so ask each with "atoll admin status" before you stop a node`,
  ];
}

/** The first line leaves out regions without data, so these lines name them. */
function emptyLines({ members, regions }: ClusterStatus): string[] {
  const moving = members.filter(({ partitionsHeld, state }) => partitionsHeld > 0 || state === "draining");
  return regions
    .filter((region) => !isCounted(region, regions))
    .map(({ region }) =>
      moving.some((member) => member.region === region)
        ? `      ${region} is not counted while it is added or removed: "atoll admin layout" shows how far that is`
        : `      ${region} holds no data; to give it some, run "atoll admin layout add-region ${region}", then "atoll admin layout apply"`,
    );
}

/** A region that has only some of the partitions cannot stand in for the others. */
function isCounted({ partitions }: RegionStatus, regions: readonly RegionStatus[]): boolean {
  return partitions > 0 && regions.every((other) => other.partitions <= partitions);
}

/** With all nodes there, nothing else says that a region cannot do without one. */
function spareLines(regions: readonly RegionStatus[]): string[] {
  // A region of one node is meant to be so. A node of an earlier version does not count the copies.
  const tight = regions.filter(
    ({ copies, nodes, partitions }) => partitions > 0 && nodes > 1 && (copies || nodes) < 3,
  );
  if (tight.length === 0) return [];
  const names = tight.map(({ region }) => region).join(", ");
  return [
    `      the loss of one node stops writes at LOCAL_QUORUM in ${names}; a region needs three copies on three nodes to go on without one`,
  ];
}

/** Three copies outlive the loss of a node, but not that of a host which keeps two of them. */
function hostLines(regions: readonly RegionStatus[]): string[] {
  return regions
    .filter(({ copies, essentialHosts }) => copies >= 3 && essentialHosts.length > 0)
    .map(
      ({ essentialHosts, region }) =>
        `      the loss of host ${essentialHosts.join(" or ")} stops writes at LOCAL_QUORUM in ${region}, because it keeps several copies of the same data; a region needs three hosts to go on without one`,
    );
}

/** The node that was asked knows for whom its deletes wait. */
function riskText(
  { kind, message, nodeId }: Risk,
  { members }: ClusterStatus,
  node: Pick<NodeStatus, "nodeId" | "purgeBlockers"> | undefined,
): string {
  if (kind !== "deletes") return message;
  const blockers = node?.nodeId === nodeId ? node.purgeBlockers : [];
  const [longest] = blockers.toSorted((one, other) => other.blockingMs - one.blockingMs);
  const waitedMs = members.find((member) => member.nodeId === nodeId)?.deletesBlockedMs ?? 0;
  return longest === undefined
    ? `${nodeId}: deletes have waited for ${duration(waitedMs)} for a member that has not seen them: name ${nodeId} with --endpoint to see which`
    : `${nodeId}: deletes have waited for ${duration(longest.blockingMs)} for ${longest.nodeId}, which has not seen them`;
}

function regionCells(region: RegionStatus, { members }: ClusterStatus): string[] {
  const disks = members.filter((member) => member.region === region.region && member.diskTotalBytes > 0);
  const least = Math.min(...disks.map(({ diskFreeBytes }) => diskFreeBytes));
  return [
    region.region,
    `${region.nodesAlive} of ${region.nodes}`,
    `${wholeNumber(region.partitionsShort)} of ${wholeNumber(region.partitions)}`,
    wholeNumber(region.partitionsWithoutQuorum),
    disks.length === 0 ? "-" : `${(least / GIB).toFixed(1)} GiB`,
    delayText(region),
  ];
}

/** How long writes have waited for nodes that are away, whether replicas still compare their data, and how fast disks are: the worst node of each. */
function upkeepLines(members: readonly MemberStatus[]): string[] {
  // Without a version, a node has told nothing of itself. One that shares no data has nobody to compare it with.
  const told = members.filter(({ partitionsHeld, version }) => version !== "" && partitionsHeld > 0);
  if (members.length < 2 || told.length === 0) return [];
  const hint = told.toSorted((one, other) => other.oldestHintMs - one.oldestHintMs)[0];
  const audit = told.toSorted((one, other) => other.auditAgeMs - one.auditAgeMs)[0];
  const never = told.filter(({ auditAgeMs }) => auditAgeMs === 0).map(({ nodeId }) => nodeId);
  const audits = [
    ...(audit && audit.auditAgeMs > 0 ? [`at most ${duration(audit.auditAgeMs)} ago (${audit.nodeId})`] : []),
    ...(never.length > 0 ? [`none yet on ${namesOf(never)}`] : []),
  ];
  return [
    "",
    ...fieldLines([
      [
        "oldest hint",
        hint && hint.oldestHintMs > 0 ? `${duration(hint.oldestHintMs)} (${hint.nodeId})` : "none",
      ],
      ["last audit", audits.join(", ")],
      ...diskFields(told),
    ]),
  ];
}

/** Nodes that have written nothing of late have no figure. A disk that stands still is among the risks. */
function diskFields(members: readonly MemberStatus[]): [string, string][] {
  const [slowest, ...rest] = members
    .filter(({ commitMs }) => commitMs > 0)
    .sort((one, other) => other.commitMs - one.commitMs);
  if (slowest === undefined) return [];
  // The cores of a host share a disk, so they are slow together.
  const apart = rest.filter(({ nodeId }) => hostIdOf(nodeId) !== hostIdOf(slowest.nodeId));
  const [next] = apart;
  const others = apart.length < rest.length ? "other hosts" : "the others";
  const compared = next === undefined ? "" : `, at most ${duration(next.commitMs)} at ${others}`;
  return [["disk write", `${duration(slowest.commitMs)} at the slowest node (${slowest.nodeId})${compared}`]];
}

const NAMES_MAX = 3;

function namesOf(nodeIds: readonly string[]): string {
  const more = nodeIds.length - NAMES_MAX;
  return `${nodeIds.slice(0, NAMES_MAX).join(", ")}${more > 0 ? ` and ${more} more` : ""}`;
}

/** By the region that is the furthest behind. */
function delayText({ delays, region }: RegionStatus): string {
  const others = delays.filter((delay) => delay.region !== region);
  const [worst] = others.toSorted(
    (one, other) => Math.max(other.silentMs, other.delayMs) - Math.max(one.silentMs, one.delayMs),
  );
  if (worst === undefined) return "-";
  if (worst.silentMs > worst.delayMs) return `${worst.region} not heard for ${duration(worst.silentMs)}`;
  return worst.delayMs === 0 ? "-" : `up to ${duration(worst.delayMs)} late, from ${worst.region}`;
}

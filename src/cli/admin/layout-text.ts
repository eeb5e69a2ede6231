/** The layout as people read it. */
import type { LayoutMember, LayoutPlan, LayoutReport, PlannedMember } from "../../client/index.js";
import { type Column, counted, duration, fieldLines, sizeText, tableLines, wholeNumber } from "../table.js";

const COLUMNS: readonly Column[] = [
  { title: "NODE" },
  { title: "REGION" },
  { title: "ZONE" },
  { title: "HOST" },
  { title: "STATE" },
  { title: "CAPACITY", align: "right" },
  { title: "PARTITIONS", align: "right" },
  { title: "DATA", align: "right" },
];

export function layoutText(layout: LayoutReport): string {
  const { maxMbps, members, moving, partitionCount, plan, replicasPerRegion, version } = layout;
  const awaited = awaitedText(layout);
  const planned = new Map(plan?.members.map((member) => [member.nodeId, member]));
  const next = (before: number, after: number | undefined): string =>
    after === undefined || after === before
      ? wholeNumber(before)
      : `${wholeNumber(before)} -> ${wholeNumber(after)}`;
  const rows = members.map((member) => {
    const after = planned.get(member.nodeId);
    const isLeaving = member.isLeaving || after?.isLeaving === true;
    const state = [member.isAlive ? "alive" : "away", ...(isLeaving ? ["leaves"] : [])].join(", ");
    return [
      ...[member.nodeId, member.region, member.zone, member.host, state],
      next(member.capacity, after?.capacity),
      next(member.partitions, after?.partitions),
      dataText(member, after),
    ];
  });
  const cannotLeave = members
    .filter(({ isAlive, nodeId }) => !isAlive && planned.get(nodeId)?.isLeaving === true)
    .map(({ nodeId }) => nodeId);
  const fields = fieldLines([
    ["layout", `${version}, with ${counted(partitionCount, "partition")}`],
    ["copies", `${next(replicasPerRegion, plan?.replicasPerRegion)} in each region${fewerText(layout)}`],
    ["moving", movingText(moving)],
    ...(maxMbps === 0 ? [] : [["pace", `at most ${wholeNumber(maxMbps)} Mbit/s into each node`] as const]),
    ...(awaited === "" ? [] : [["waits for", awaited] as const]),
    ["planned", planText(layout)],
    ...(plan === undefined || plan.estimatedMs === 0 ? [] : [["takes", timeText(plan)] as const]),
    ...(cannotLeave.length === 0
      ? []
      : [["cannot leave", `${cannotLeave.join(", ")}: away (${ifDead(members, cannotLeave)})`] as const]),
  ]);
  return [...fields, "", ...tableLines(COLUMNS, rows)].join("\n");
}

/** Without whom the moves do not go on, and why. Empty if they do. */
export function awaitedText({ members, waitsFor }: LayoutReport): string {
  const away = waitsFor.filter((awaited) =>
    members.some(({ isAlive, nodeId }) => nodeId === awaited && !isAlive),
  );
  const full = waitsFor.filter((awaited) => !away.includes(awaited));
  return [
    ...(away.length === 0 ? [] : [`${away.join(", ")}: away (${ifDead(members, away)})`]),
    ...(full.length === 0 ? [] : [`${full.join(", ")}: the disk is nearly full`]),
  ].join("; ");
}

/** Names the regions that have too few nodes for the copies, or will have once the plan is applied. */
function fewerText({ members, partitionCount, plan, replicasPerRegion }: LayoutReport): string {
  const planned = new Map(plan?.members.map(({ nodeId, partitions }) => [nodeId, partitions]));
  const held = new Map<string, number>();
  for (const { nodeId, partitions, region } of members)
    held.set(region, (held.get(region) ?? 0) + (planned.get(nodeId) ?? partitions));
  const wanted = (plan?.replicasPerRegion ?? replicasPerRegion) * partitionCount;
  // A moving partition is counted at its former and its next nodes, so only whole multiples of the partitions are copies.
  const fewer = [...held].filter(([, count]) => count > 0 && count < wanted && count % partitionCount === 0);
  const names = fewer.map(([region, count]) => `${count / partitionCount} in ${region}`);
  return names.length === 0 ? "" : `, but only ${names.join(" and ")}: each copy needs a node of its own`;
}

function movingText({ both, copy, leave }: LayoutReport["moving"]): string {
  if (copy + both + leave === 0) return "nothing";
  const steps = [
    [copy, "copy their data"],
    [both, "are served by old and new nodes"],
    [leave, "are served by the new nodes"],
  ] as const;
  const parts = steps.filter(([count]) => count > 0).map(([count, what]) => `${count} ${what}`);
  return `${counted(copy + both + leave, "partition")}: ${parts.join(", ")}`;
}

/** What a node has, and what it is to get. */
function dataText({ dataBytes }: LayoutMember, after: PlannedMember | undefined): string {
  const has = dataBytes === 0 ? "-" : sizeText(dataBytes);
  return after === undefined || after.bytesReceived === 0 ? has : `${has} + ${sizeText(after.bytesReceived)}`;
}

function planText({ plan, version }: LayoutReport): string {
  if (plan === undefined) return "nothing";
  if (plan.problem !== "") return `it cannot be applied: ${plan.problem}`;
  const bytes = plan.members.reduce((sum, { bytesReceived }) => sum + bytesReceived, 0);
  const size = bytes === 0 ? "" : `, ${sizeText(bytes)}`;
  return `${counted(plan.partitionsMoved, "partition")} ${plan.partitionsMoved === 1 ? "gets" : "get"} other replicas${size}; begin with: atoll admin layout apply --only ${version}`;
}

function timeText({ estimatedMs, members }: LayoutPlan): string {
  const idle = `about ${duration(estimatedMs)} if the cluster is idle`;
  if (members.every(({ partitionsReceived }) => partitionsReceived === 0)) return idle;
  return `${idle}; under load, copies give way to clients and can take ten times as long or more`;
}

/** `remove-member` refuses the last member of a region. */
function ifDead(members: LayoutReport["members"], away: readonly string[]): string {
  const alive = new Set(members.filter(({ isAlive }) => isAlive).map(({ region }) => region));
  const lost = members.find(({ nodeId, region }) => away.includes(nodeId) && !alive.has(region));
  const command = lost === undefined ? "remove-member NODE" : `layout remove-region ${lost.region} --lost`;
  return `start it again, or if it is gone for good: atoll admin ${command}`;
}

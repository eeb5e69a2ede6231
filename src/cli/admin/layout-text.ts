/** The layout as people read it. */
import type {
  LayoutMember,
  LayoutPlan,
  LayoutReport,
  MoveProgress,
  PartitionMove,
  PlannedFlow,
  PlannedMember,
} from "../../client/index.js";
import { hostIdOf, machineKeyOf } from "../../topology/index.js";
import { type Column, counted, duration, fieldLines, sizeText, tableLines, wholeNumber } from "../table.js";
import { isMoving } from "./layout-outcome.js";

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

const FLOW_COLUMNS: readonly Column[] = [
  { title: "FROM" },
  { title: "TO" },
  { title: "PARTITIONS", align: "right" },
  { title: "DATA", align: "right" },
];

const MOVE_COLUMNS: readonly Column[] = [
  { title: "PARTITION", align: "right" },
  { title: "STEP" },
  { title: "FROM" },
  { title: "TO" },
];

/** There may be a flow for each pair of nodes. */
const FLOWS_SHOWN = 12;
const NEW_COPY = "(new copy)";
const DROPPED = "(dropped)";

/** @param isAll whether to list every flow of the plan, and every partition that moves */
export function layoutText(layout: LayoutReport, isAll = false): string {
  const { maxMbps, members, moves, moving, partitionCount, plan, progress, replicasPerRegion, version } =
    layout;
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
  const cannotReceive = members
    .filter(({ isAlive, nodeId }) => !isAlive && (planned.get(nodeId)?.partitionsReceived ?? 0) > 0)
    .map(({ nodeId }) => nodeId);
  const cramped = roomText(plan);
  const risk = riskText(layout);
  const fields = fieldLines([
    ["layout", `${version}, with ${counted(partitionCount, "partition")}`],
    ["copies", `${next(replicasPerRegion, plannedCopies(layout))} in each region${otherCopiesText(layout)}`],
    ["moving", movingText(moving)],
    ...(progress === undefined ? [] : progressFields(progress)),
    ...(maxMbps === 0 ? [] : [["pace", `at most ${wholeNumber(maxMbps)} Mbit/s into each node`] as const]),
    ...(awaited === "" ? [] : [["waits for", awaited] as const]),
    ["planned", planText(layout)],
    ...(plan === undefined || plan.estimatedMs === 0 || cannotLeave.length > 0
      ? []
      : [["takes", timeText(plan)] as const]),
    ...(risk === "" ? [] : [["less safe", risk] as const]),
    ...(cramped === "" ? [] : [["does not fit", cramped] as const]),
    ...(cannotLeave.length === 0
      ? []
      : [["cannot leave", `${cannotLeave.join(", ")}: away (${ifDead(members, cannotLeave)})`] as const]),
    ...(cannotReceive.length === 0
      ? []
      : [["would wait for", `${cannotReceive.join(", ")}: away, and is to get data`] as const]),
  ]);
  const blocks = [
    fields,
    tableLines(COLUMNS, rows),
    flowLines(plan?.flows ?? [], isAll),
    isAll ? moveLines(moves) : [],
  ];
  return blocks.flatMap((lines) => (lines.length === 0 ? [] : [lines.join("\n")])).join("\n\n");
}

/** Without whom the moves do not go on, and why. Empty if they do. */
export function awaitedText({ members, moves, waitsFor }: LayoutReport): string {
  const away = waitsFor.filter((awaited) =>
    members.some(({ isAlive, nodeId }) => nodeId === awaited && !isAlive),
  );
  const full = waitsFor.filter((awaited) => !away.includes(awaited));
  const isOnlyCopying = (nodeId: string): boolean => {
    const own = moves.filter(({ from, to }) => from.includes(nodeId) || to.includes(nodeId));
    return own.length > 0 && own.every(({ step, to }) => step === "copy" && to.includes(nodeId));
  };
  const hasMajority = 2 * members.filter(({ isAlive }) => isAlive).length > members.length;
  const abort =
    hasMajority && away.every(isOnlyCopying)
      ? "; to end the change without it: atoll admin layout abort"
      : "";
  return [
    ...(away.length === 0 ? [] : [`${away.join(", ")}: away (${ifDead(members, away)}${abort})`]),
    ...(full.length === 0 ? [] : [`${full.join(", ")}: the disk is nearly full`]),
  ].join("; ");
}

/** A node that is to get data. */
export type Receiver = Pick<PlannedMember, "nodeId" | "bytesReceived" | "bytesLacking">;

/** Names the nodes whose disks are too small for what they are to get. Empty if there is none. */
export function roomText(plan: { readonly members: readonly Receiver[] } | undefined): string {
  return (plan?.members ?? [])
    .filter(({ bytesLacking }) => bytesLacking > 0)
    .map(
      ({ bytesLacking, bytesReceived, nodeId }) =>
        `${nodeId} is to get about ${sizeText(bytesReceived)}, and its disk lacks room for ${sizeText(bytesLacking)} of it`,
    )
    .join("; ");
}

/** Names the nodes that are to get data and have not told of their disks. The text is empty if there is none. */
export function unknownRoomText({ members, plan }: LayoutReport): string {
  // A store that was measured is never of size 0, even if it has no rows.
  const silent = new Set(members.filter(({ dataBytes }) => dataBytes === 0).map(({ nodeId }) => nodeId));
  const names = (plan?.members ?? [])
    .filter(({ nodeId, partitionsReceived }) => partitionsReceived > 0 && silent.has(nodeId))
    .map(({ nodeId }) => nodeId);
  return names.length === 0
    ? ""
    : `it is not known whether the data fits on ${names.join(", ")}: no report of the disk has come. The move waits for a disk that is nearly full`;
}

/** Names the failure that the cluster tolerates now, and would not tolerate after the plan. Empty if there is none. */
function riskText({ members, plan, replicasPerRegion }: LayoutReport): string {
  if (plan?.problem !== "") return "";
  const planned = new Map(plan.members.map(({ nodeId, partitions }) => [nodeId, partitions]));
  const regions = [...new Set(members.map(({ region }) => region))].map((name) => {
    const nodes = members.filter(({ region }) => region === name);
    const holders = nodes.filter(({ partitions }) => partitions > 0);
    const next = nodes.filter(({ nodeId, partitions }) => (planned.get(nodeId) ?? partitions) > 0);
    return {
      name,
      before: Math.min(replicasPerRegion, disksOf(holders)),
      after: Math.min(plan.replicasPerRegion, disksOf(next)),
      hasCores: disksOf(next) < next.length,
      needsEachHost: outlivesHost(replicasPerRegion, holders) && !outlivesHost(plan.replicasPerRegion, next),
    };
  });
  const copies = (time: "before" | "after"): number => regions.reduce((sum, region) => sum + region[time], 0);
  if (copies("after") === 1 && copies("before") > 1)
    return 'one copy of the data is left, and the loss of a disk loses data. Run "atoll admin repair --full" at each node that stays first, while damage can still heal';
  const tight = regions.filter(
    ({ after, before, needsEachHost }) => after > 0 && (needsEachHost || (before >= 3 && after < 3)),
  );
  const lost = tight.some(({ after, hasCores }) => hasCores || after >= 3) ? "host" : "node";
  return tight.length === 0
    ? ""
    : `the loss of one ${lost} leaves partitions without a quorum in ${tight.map(({ name }) => name).join(", ")}`;
}

/** Whether a majority of the copies is left when one host is lost. Placement spreads the copies over the hosts as evenly as their nodes allow. */
function outlivesHost(replicas: number, holders: readonly LayoutMember[]): boolean {
  const copies = Math.min(replicas, holders.length);
  const nodesByHost = new Map<string, number>();
  for (const { host } of holders) nodesByHost.set(host, (nodesByHost.get(host) ?? 0) + 1);
  const minority = Math.ceil(copies / 2) - 1;
  const room = [...nodesByHost.values()].reduce((sum, nodes) => sum + Math.min(minority, nodes), 0);
  return copies > 0 && room >= copies;
}

/** The cores of a host share a disk, so their copies count as one. */
function disksOf(members: readonly LayoutMember[]): number {
  return new Set(members.map(machineKeyOf)).size;
}

/** A plan that cannot be applied tells no number of copies. */
function plannedCopies({ plan, replicasPerRegion }: LayoutReport): number {
  return plan?.problem === "" ? plan.replicasPerRegion : replicasPerRegion;
}

/** Names the regions that have fewer copies than are wanted, or will have once the plan is applied. An abort may also leave more. */
function otherCopiesText(layout: LayoutReport): string {
  const { members, moving, partitionCount, plan } = layout;
  const planned = new Map(plan?.members.map(({ nodeId, partitions }) => [nodeId, partitions]));
  const held = new Map<string, number>();
  for (const { nodeId, partitions, region } of members)
    held.set(region, (held.get(region) ?? 0) + (planned.get(nodeId) ?? partitions));
  const wanted = plannedCopies(layout) * partitionCount;
  const fewer = [...held].filter(([, count]) => count > 0 && count < wanted);
  const whole = fewer
    .filter(([, count]) => count % partitionCount === 0)
    .map(([region, count]) => `${count / partitionCount} in ${region}`);
  // A moving partition is counted at its former and its next nodes, so only whole multiples of the partitions are copies then.
  const averageText = ([region, count]: readonly [string, number]): string =>
    `${Math.floor((count * 100) / partitionCount) / 100} on average in ${region}`;
  const uneven = fewer
    .filter(([, count]) => !isMoving(moving) && count % partitionCount !== 0)
    .map(averageText);
  const more = [...held].filter(([, count]) => !isMoving(moving) && count > wanted).map(averageText);
  const notes = [
    ...(whole.length === 0 ? [] : [`only ${whole.join(" and ")}: each copy needs a node of its own`]),
    ...(uneven.length === 0 ? [] : [`only ${uneven.join(" and ")}`]),
    ...(more.length === 0 ? [] : [`${more.join(" and ")}, until the next change`]),
  ];
  return notes.length === 0 ? "" : `, but ${notes.join("; and ")}`;
}

/** What a change that is under way still has to do. */
export function underWayText({ members, moving, progress }: LayoutReport): string {
  const left = progress?.leftMs === undefined ? "" : `; ${leftText(progress.leftMs)} left`;
  if (isMoving(moving)) return `moving ${movingText(moving)}${left}`;
  const leaving = members.filter(({ isLeaving }) => isLeaving).map(({ nodeId }) => nodeId);
  return `all has moved; still to leave: ${leaving.join(", ")}`;
}

function movingText({ both, copy, leave }: LayoutReport["moving"]): string {
  if (copy + both + leave === 0) return "nothing";
  const steps = [
    [copy, "copy their data"],
    [both, "are served by old and new nodes"],
    [leave, "wait for a handover"],
  ] as const;
  const parts = steps.filter(([count]) => count > 0).map(([count, what]) => `${wholeNumber(count)} ${what}`);
  return `${counted(copy + both + leave, "partition")}: ${parts.join(", ")}`;
}

function progressFields(progress: MoveProgress): [name: string, value: string][] {
  const { leftMs, partitions, partitionsDone } = progress;
  const done =
    partitions === undefined || partitionsDone === undefined
      ? "unknown: this node has not seen the change begin, so ask another one"
      : `${wholeNumber(partitionsDone)} of ${counted(partitions, "partition")}`;
  return [
    ["done", done],
    ["rate", rateText(progress)],
    ["time left", leftMs === undefined ? "unknown" : leftText(leftMs)],
  ];
}

function leftText(leftMs: number): string {
  return `about ${duration(Math.max(1_000, leftMs))}`;
}

function rateText({ partitionsPerSecond: rate, sinceStepMs }: MoveProgress): string {
  if (rate === undefined) return "not measured yet";
  if (rate === 0) return `0: no partition has ended a step for ${duration(sinceStepMs)}`;
  const per = (count: number, time: string): string =>
    `${count < 10 ? count.toFixed(1) : wholeNumber(count)} partitions ${time}`;
  if (rate >= 1) return per(rate, "a second");
  return rate * 60 >= 1 ? per(rate * 60, "a minute") : per(rate * 3_600, "an hour");
}

function flowLines(flows: readonly PlannedFlow[], isAll: boolean): string[] {
  if (flows.length === 0) return [];
  const shown = isAll ? flows : flows.slice(0, FLOWS_SHOWN);
  const rows = shown.map(({ bytes, from, partitions, to }) => [
    from || NEW_COPY,
    to || DROPPED,
    wholeNumber(partitions),
    bytes === 0 ? "-" : sizeText(bytes),
  ]);
  const more = flows.length - shown.length;
  const rest = more === 0 ? [] : [`and ${wholeNumber(more)} more: atoll admin layout --all`];
  return [...tableLines(FLOW_COLUMNS, rows), ...rest];
}

function moveLines(moves: readonly PartitionMove[]): string[] {
  if (moves.length === 0) return [];
  const rows = moves.map(({ from, partition, step, to }) => [
    String(partition),
    step,
    from.join(", ") || NEW_COPY,
    to.join(", ") || DROPPED,
  ]);
  return tableLines(MOVE_COLUMNS, rows);
}

/** What a node has, and what it is to get. */
function dataText({ dataBytes }: LayoutMember, after: PlannedMember | undefined): string {
  const has = dataBytes === 0 ? "-" : sizeText(dataBytes);
  return after === undefined || after.bytesReceived === 0 ? has : `${has} + ${sizeText(after.bytesReceived)}`;
}

function planText({ moving, plan, version }: LayoutReport): string {
  if (plan === undefined) return "nothing";
  if (plan.problem !== "") return `it cannot be applied: ${plan.problem}`;
  const bytes = plan.members.reduce((sum, { bytesReceived }) => sum + bytesReceived, 0);
  const size = bytes === 0 ? "" : `, ${sizeText(bytes)}`;
  // Each step of a move makes another version, so the present one will be refused by the time that the plan can begin.
  const next = isMoving(moving)
    ? "it can begin when the present change has ended: atoll admin layout wait"
    : `begin with: atoll admin layout apply --only ${version}`;
  return `${counted(plan.partitionsMoved, "partition")} ${plan.partitionsMoved === 1 ? "gets" : "get"} other replicas${size}; ${next}`;
}

function timeText({ estimatedMs, members }: LayoutPlan): string {
  const idle = `about ${duration(estimatedMs)} if the cluster is idle`;
  if (members.every(({ partitionsReceived }) => partitionsReceived === 0)) return idle;
  return `${idle}; under load, copies give way to clients and can take ten times as long or more`;
}

/** `remove-member` refuses the last member of a region. Without a majority, all that are gone have to be given up at once. */
function ifDead(members: LayoutReport["members"], away: readonly string[]): string {
  const alive = new Set(members.filter(({ isAlive }) => isAlive).map(({ region }) => region));
  const unheard = members.filter(({ isAlive }) => !isAlive);
  if (2 * unheard.length > members.length) {
    const command = unheard.some(({ region }) => alive.has(region))
      ? `remove-member ${unheard.map(({ nodeId }) => nodeId).join(" ")}`
      : `layout remove-region ${[...new Set(unheard.map(({ region }) => region))].join(" ")}`;
    return `this node hears no majority, so ask another one, or start them again; if all are gone for good: atoll admin ${command} --lost`;
  }
  const lost = members.find(({ nodeId, region }) => away.includes(nodeId) && !alive.has(region));
  const command =
    lost === undefined
      ? `remove-member ${nameToRemove(members, away)}`
      : `layout remove-region ${lost.region} --lost`;
  return `start it again, mend the network if it runs, or read its log, which may tell of a full disk; if it is gone for good: atoll admin ${command}`;
}

/** A dead host is removed as a whole. The partitions of a single core might go to its other cores, which are dead, too. */
function nameToRemove(members: LayoutReport["members"], away: readonly string[]): string {
  const running = new Set(members.filter(({ isAlive }) => isAlive).map(({ nodeId }) => hostIdOf(nodeId)));
  const [name, ...more] = new Set(away.map((id) => (running.has(hostIdOf(id)) ? id : hostIdOf(id))));
  return name === undefined || more.length > 0 ? "NODE" : name;
}

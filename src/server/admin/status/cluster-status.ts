/**
 * Answers the question of operators whether the data is safe now. It compares the layout with the members that are alive, and looks
 * at what these tell of themselves.
 */

import {
  hasTakenOver,
  hostIdOf,
  type Layout,
  type LayoutView,
  type Member,
  viewOf,
} from "../../../topology/index.js";
import { authorityWarning } from "../../config/certificate-faults.js";
import { awaitedIds } from "./awaited-members.js";
import { backlogRisks, survivorRisks } from "./catch-up-risks.js";
import { healingRisks, lossRisks } from "./damage-risks.js";
import { cutMoveRisks, flapRisks, hearsRegion, linkRisks, silenceRisks, trustRisks } from "./link-risks.js";
import type { MemberReport } from "./member-report.js";
import type { ClusterParts, Risk } from "./risk.js";
import { signInRisks } from "./sign-in-risks.js";

const SECOND_MS = 1_000;
const DAY_MS = 24 * 3_600 * SECOND_MS;
/** Certificates are renewed in good time, so one that is this close to its end was forgotten. */
const CERTIFICATE_DAYS_MIN = 7;
/** Writes cross an ocean in a tenth of a second. */
const DELAY_MS_MAX = 30 * SECOND_MS;
/** Deletes wait while a member is restarted or upgraded. */
const DELETES_BLOCKED_MS_MAX = DAY_MS;

export interface RegionState extends RegionCopies {
  readonly delays: readonly Delay[];
  /** Without one of them, some partition has no quorum in the region. */
  readonly essentialHosts: string[];
}

/** What a member tells of itself. Undefined if it cannot be reached, or is of an earlier version. */
export interface MemberState {
  readonly nodeId: string;
  readonly region: string;
  readonly isAlive: boolean;
  readonly report: MemberReport | undefined;
}

export interface ClusterState {
  /** The worst first. */
  readonly risks: readonly Risk[];
  readonly regions: readonly RegionState[];
  readonly members: readonly MemberState[];
  readonly layoutVersion: number;
}

export function clusterStateOf(parts: ClusterParts): ClusterState {
  const { alive, layout, reports } = parts;
  const view = viewOf(layout);
  const regions = [...new Set(layout.members.map(({ region }) => region))];
  const copies = regions.map((region) => copiesIn(view, region, parts));
  const holding = copies.flatMap(({ partitions, region }) => (partitions === 0 ? [] : [region]));
  return {
    risks: [
      ...layout.members.flatMap((member) => lossRisks(member, parts)),
      ...copyRisks(view, parts),
      ...copies.flatMap((each) => quorumRisks(each, layout, parts)),
      ...layout.members.flatMap((member) => survivorRisks(member, view, parts)),
      ...layout.members.flatMap((member) => backlogRisks(member, parts)),
      ...layout.members.flatMap((member) => healingRisks(member, parts)),
      ...copies.flatMap((each) => removalRisks(each, view)),
      ...layout.members.flatMap((member) => versionRisks(member, parts)),
      ...signInRisks(parts),
      ...layout.members.flatMap((member) => memberRisks(member, view, parts)),
      ...trustRisks(parts),
      ...delayRisks(holding, parts),
      ...flapRisks(parts),
      ...linkRisks(parts),
      ...silenceRisks(parts),
      ...moveRisks(view, parts),
      ...cutMoveRisks(view, parts),
    ],
    regions: copies.map((each) => ({
      ...each,
      delays: delaysInto(each.region, parts),
      essentialHosts: essentialHostsIn(view, each.region),
    })),
    members: layout.members.map(({ nodeId, region }) => ({
      nodeId,
      region,
      isAlive: alive.has(nodeId),
      report: reports.get(nodeId),
    })),
    layoutVersion: layout.version,
  };
}

interface RegionCopies {
  readonly region: string;
  readonly nodes: number;
  readonly nodesAlive: number;
  readonly partitions: number;
  /** The fewest that one of them has in the region, alive or not. 0 if the region holds nothing. */
  readonly copies: number;
  readonly partitionsShort: number;
  readonly partitionsWithoutQuorum: number;
  /** That the loss of one more replica leaves without a quorum. */
  readonly partitionsWithoutSpare: number;
}

/** What a node is still being filled with has no vote, so it counts as if it were away. */
function copiesIn(view: LayoutView, region: string, { alive, reports }: ClusterParts): RegionCopies {
  // Members of other regions count while this one is added or leaves.
  const { members } = view.layout;
  const here = new Set(members.filter(({ nodeId }) => alive.has(nodeId)).map(({ number }) => number));
  const filling = members
    .map(({ nodeId, number }) => ({ number, lacks: new Set(withoutVote(reports.get(nodeId))) }))
    .filter(({ lacks }) => lacks.size > 0);
  const hereFor = (partition: number): ReadonlySet<number> => {
    const empty = filling.filter(({ lacks }) => lacks.has(partition)).map(({ number }) => number);
    return empty.length === 0 ? here : new Set([...here].filter((member) => !empty.includes(member)));
  };
  const counts = { partitions: 0, partitionsShort: 0, partitionsWithoutQuorum: 0, partitionsWithoutSpare: 0 };
  let copies = 0;
  for (let partition = 0; partition < view.layout.partitionCount; partition++) {
    // A quorum is counted in each of these sets. Members that still copy the partition, or only hand it over, are in none.
    const sets = view.levelSets(partition).flatMap((set) => {
      const replicas = set.get(region) ?? [];
      return replicas.length === 0 ? [] : [replicas];
    });
    if (sets.length === 0) continue;
    const voting = hereFor(partition);
    const leftOf = (set: readonly number[]): number => set.filter((member) => voting.has(member)).length;
    const short = sets.filter((set) => leftOf(set) < set.length);
    copies = Math.min(...(copies === 0 ? [] : [copies]), ...sets.map(({ length }) => length));
    counts.partitions++;
    if (short.length > 0) counts.partitionsShort++;
    if (!view.hasQuorum(partition, region, voting)) counts.partitionsWithoutQuorum++;
    else if (short.some((set) => leftOf(set) - 1 <= set.length / 2)) counts.partitionsWithoutSpare++;
  }
  const nodes = view.membersIn(region);
  const nodesAlive = nodes.filter(({ number }) => here.has(number)).length;
  return { region, nodes: nodes.length, nodesAlive, copies, ...counts };
}

/** Those that keep half of a set or more. Partitions that are held alike share their sets, which are looked at once. */
function essentialHostsIn(view: LayoutView, region: string): string[] {
  const all = Array.from({ length: view.layout.partitionCount }, (_, partition) => view.levelSets(partition));
  const essential = [...new Set(all)].flat().flatMap((set) => {
    const hosts = (set.get(region) ?? []).map((member) => view.memberByNumber(member)?.host ?? "");
    return hosts.filter((host) => 2 * hosts.filter((each) => each === host).length >= hosts.length);
  });
  return [...new Set(essential)].sort();
}

function withoutVote(report: MemberReport | undefined): readonly number[] {
  return report === undefined ? [] : [...report.partitionsEmpty, ...report.partitionsInDoubt];
}

/** The cores of a host share a disk, so their copies count as one. */
function disksOf(view: LayoutView, members: readonly number[]): number {
  return new Set(members.map((member) => view.machineOf(member))).size;
}

/** Keys are lost with their last copy, wherever that is. What a node is still being filled with is no copy yet. */
function copyRisks(view: LayoutView, { alive, reports }: ClusterParts): Risk[] {
  const { members, partitionCount } = view.layout;
  const here = new Map(
    members
      .filter(({ nodeId }) => alive.has(nodeId))
      .map(({ nodeId, number }) => [number, new Set(reports.get(nodeId)?.partitionsEmpty)]),
  );
  let [none, one, isMeantSo] = [0, 0, true];
  for (let partition = 0; partition < partitionCount; partition++) {
    const replicas = view.replicaSet(partition).filter((member) => view.isVoter(partition, member));
    const left = disksOf(
      view,
      replicas.filter((member) => here.get(member)?.has(partition) === false),
    );
    if (left === 0) none++;
    if (left === 1) one++;
    if (left === 1 && disksOf(view, replicas) > 1) isMeantSo = false;
  }
  const advice =
    here.size === members.length
      ? "wait until the nodes that are being filled have their data"
      : 2 * here.size < members.length
        ? "bring back nodes that are away; this node hears too few members to replace one"
        : "bring back or replace nodes that are away, and let new ones be filled";
  const risks: Risk[] = [];
  if (none > 0)
    risks.push({
      kind: "RISK_KIND_NO_COPY",
      message: `no copy of ${none} of ${partitionCount} partitions can be reached: bring back nodes that are away`,
    });
  if (one > 0)
    risks.push({
      kind: "RISK_KIND_ONE_COPY",
      message: isMeantSo
        ? `${one === partitionCount ? "all data" : `the data of ${one} of ${partitionCount} partitions`} has a single copy: a lost disk loses it. ${moreCopies(view.layout, alive)}`
        : `${one} of ${partitionCount} partitions have one copy left: ${advice}`,
    });
  return risks;
}

/** More copies than these are seldom worth their disks. */
const COPIES_ADVISED = 3;

/**
 * How a cluster with a single copy comes to more. A copy on the same host would be lost with the first one. A node of the same region
 * goes first, because the name of another region may be a slip.
 */
function moreCopies(
  { leaving = [], members, moves, replicasPerRegion }: Layout,
  alive: ReadonlySet<string>,
): string {
  if (moves !== undefined) return 'Data is being moved: "atoll admin layout" shows how far it is';
  const staying = members.filter(({ number }) => !leaving.includes(number));
  const holding = staying.filter(({ capacity }) => capacity !== 0);
  const hostsOf = (some: Layout["members"]): number =>
    new Set(some.filter(({ region }) => region === holding[0]?.region).map(({ host }) => host)).size;
  const waiting = staying.filter(({ capacity, nodeId }) => capacity === 0 && alive.has(nodeId));
  const apart = waiting.filter(
    ({ host, region }) => !holding.some((member) => member.host === host && member.region === region),
  );
  const newcomer = apart.find(({ region }) => region === holding[0]?.region) ?? apart[0];
  const hosts = hostsOf(newcomer === undefined ? holding : [...holding, newcomer]);
  const steps = [
    ...(newcomer === undefined ? [] : [`add ${hostIdOf(newcomer.nodeId)}`]),
    ...(hosts > replicasPerRegion ? [`replicas ${Math.min(hosts, COPIES_ADVISED)}`] : []),
  ];
  if (steps.length === 0) return "Add nodes on other hosts, or keep backups";
  return `Run ${[...steps, "apply"].map((step) => `"atoll admin layout ${step}"`).join(", then ")}`;
}

/** No other cause is left if all nodes of a region vote. */
const NEEDS_OTHER_REGIONS = "while the region is added or removed, they need other regions";

function quorumRisks(
  copies: RegionCopies,
  { members }: Layout,
  { alive, reports }: Pick<ClusterParts, "alive" | "reports">,
): Risk[] {
  const { partitions, partitionsWithoutQuorum, partitionsWithoutSpare, region } = copies;
  const here = members.filter((member) => member.region === region).map(({ nodeId }) => nodeId);
  const isFilling = (nodeId: string): boolean => withoutVote(reports.get(nodeId)).length > 0;
  const away = here.filter((nodeId) => !alive.has(nodeId));
  const filling = here.filter(isFilling);
  const names = [
    ...(away.length === 0 ? [] : [`away: ${away.join(", ")}`]),
    ...(filling.length === 0 ? [] : [`being filled: ${filling.join(", ")}`]),
  ].join("; ");
  if (partitions === 0) return [];
  if (copies.nodesAlive === 0)
    return [
      {
        kind: "RISK_KIND_NO_QUORUM",
        region,
        message: `${region}: no node is heard. The region is down, or it is cut off and goes on by itself`,
      },
    ];
  if (partitionsWithoutQuorum > 0)
    return [
      {
        kind: "RISK_KIND_NO_QUORUM",
        region,
        message: `${region}: ${partitionsWithoutQuorum} of ${partitions} partitions take no writes at LOCAL_QUORUM; ${names || NEEDS_OTHER_REGIONS}`,
      },
    ];
  if (partitionsWithoutSpare > 0)
    return [
      {
        kind: "RISK_KIND_NO_SPARE",
        region,
        message: `${region}: the loss of one more node stops writes at LOCAL_QUORUM; ${names}`,
      },
    ];
  return [];
}

/**
 * Where all nodes that are left are well, nothing else says that data has fewer copies than before. The layout does not keep the region of a
 * removed node. So it is read from the name, which is the region and a number unless somebody chose another one. A region with a single
 * node was probably meant to have no more.
 */
function removalRisks({ partitions, partitionsShort, region }: RegionCopies, view: LayoutView): Risk[] {
  const { members, partitionCount, removed = [], replicasPerRegion } = view.layout;
  const hasLost = removed.some(({ nodeId }) => hostIdOf(nodeId).replace(/-\d+$/, "") === region);
  if (partitions === 0 || partitionsShort > 0 || !hasTakenOver(view.layout)) return [];
  const sets = Array.from({ length: partitionCount }, (_, partition) => view.replicasIn(partition, region));
  const fewest = sets.reduce((least, set) => Math.min(least, set.length), Infinity);
  const able = members.filter((member) => member.region === region && member.capacity !== 0).length;
  if (fewest === 0 && able === 0)
    return [
      {
        kind: "RISK_KIND_PARTIAL_REGION",
        region,
        message: `${region} holds only ${partitions} of ${partitionCount} partitions, as after a change that was aborted, and needs other regions for the rest: plan \`atoll admin layout add-region ${region}\` or \`remove-region ${region}\`, and apply it`,
      },
    ];
  if (fewest < Math.min(able, replicasPerRegion))
    return [
      {
        kind: "RISK_KIND_NO_SPARE",
        region,
        message: `${region}: data has ${fewest} of ${replicasPerRegion} copies, as after a change that was aborted: plan \`atoll admin layout replicas ${replicasPerRegion}\`, and apply it`,
      },
    ];
  if (!hasLost) return [];
  const disks = sets.reduce((least, set) => Math.min(least, disksOf(view, set)), fewest);
  if (disks < 2 || disks >= replicasPerRegion) return [];
  return [
    {
      kind: "RISK_KIND_NO_SPARE",
      region,
      message: `${region}: data has ${disks} of ${replicasPerRegion} copies since a node was removed, and the loss of another one may stop writes at LOCAL_QUORUM: add a node, or plan \`atoll admin layout replicas ${disks}\` if that is meant`,
    },
  ];
}

/** A change that waits for a member does not end by itself, and no other one can begin. */
function moveRisks(view: LayoutView, { alive, reports }: ClusterParts): Risk[] {
  const awaited = awaitedIds(view, alive, reports);
  if (awaited.length === 0) return [];
  const message = `a change of the layout stands still, because it waits for ${awaited.join(", ")}: "atoll admin layout" says what helps`;
  return [{ kind: "RISK_KIND_MOVE_STALLED", message }];
}

/** The first release sends no report and does not know that it is too old, so only other members can tell. */
function versionRisks({ nodeId, region }: Member, { outdated }: ClusterParts): Risk[] {
  if (!outdated.has(nodeId)) return [];
  const message = `${nodeId}: its version was too old for the cluster when it was last heard, so it may fail calls or check no rights: start it with the version of the others`;
  return [{ kind: "RISK_KIND_OUTDATED_NODE", region, nodeId, message }];
}

function memberRisks(
  { nodeId, number, region }: Member,
  view: LayoutView,
  { maxClockDriftMs, nowMs, reports }: ClusterParts,
): Risk[] {
  const report = reports.get(nodeId);
  if (report === undefined) return [];
  const risks: Risk[] = [];
  const add = (kind: Risk["kind"], what: string): void => {
    risks.push({ kind, region, nodeId, message: `${nodeId}: ${what}` });
  };
  if (report.isDiskBehind)
    add(
      "RISK_KIND_DISK",
      "the disk stands still, or does not keep up with the writes, and other nodes take them: see what else uses it, or replace it",
    );
  if (report.diskState === "low")
    add("RISK_KIND_DISK", "the disk is nearly full, and its region refuses values: make room, or add a node");
  else if (report.diskState === "filling") add("RISK_KIND_DISK", "the disk is filling up: make room soon");
  const certificateDays = (report.certificateExpiresAtMs - nowMs) / DAY_MS;
  if (report.certificateExpiresAtMs > 0 && certificateDays < CERTIFICATE_DAYS_MIN)
    add(
      "RISK_KIND_CERTIFICATE",
      certificateDays < 0
        ? "the certificate has expired: renew it"
        : `the certificate expires in ${Math.floor(certificateDays)} days: renew it`,
    );
  // An expired certificate is among the faults, too.
  const isExpiryTold = report.certificateExpiresAtMs > 0 && certificateDays < 0;
  for (const fault of report.certificateFaults)
    if (!isExpiryTold || !fault.startsWith("its certificate has expired"))
      add("RISK_KIND_CERTIFICATE", fault);
  for (const end of report.authorityEnds) {
    const warning = authorityWarning(end, CERTIFICATE_DAYS_MIN, nowMs);
    if (warning !== undefined) add("RISK_KIND_CERTIFICATE", warning);
  }
  if (Math.abs(report.clockOffsetMs) > maxClockDriftMs / 2) {
    const others = view.machines
      .filter((machine) => machine !== view.machineOf(number))
      .flatMap((machine) => machine.find((core) => report.hears.includes(core.nodeId))?.nodeId ?? []);
    add(
      "RISK_KIND_CLOCK",
      others.length === 1
        ? `the clock differs by ${Math.abs(Math.round(report.clockOffsetMs))} ms from that of ${others[0]}, and no third host tells which one is wrong: see to the time services of both`
        : `the clock is wrong by ${Math.round(report.clockOffsetMs)} ms, and ${maxClockDriftMs} ms stop its writes: see to its time service`,
    );
  }
  if (report.deletesBlockedMs > DELETES_BLOCKED_MS_MAX)
    add(
      "RISK_KIND_DELETES",
      `deletes have waited for ${Math.floor(report.deletesBlockedMs / DAY_MS)} days for a member that has not seen them: \`atoll admin status\` names it`,
    );
  return risks;
}

interface Delay {
  readonly region: string;
  readonly delayMs: number;
  readonly silentMs: number;
}

/** The worst of what the nodes of a region tell, by the region of the writers. Nodes also tell of regions that are gone, which do not count. */
function delaysInto(region: string, { layout, reports }: ClusterParts): Delay[] {
  const worst = new Map<string, Delay>();
  const regions = new Set(layout.members.map((member) => member.region));
  for (const { nodeId } of layout.members.filter((member) => member.region === region))
    for (const delay of reports.get(nodeId)?.delays ?? []) {
      if (!regions.has(delay.region)) continue;
      const known = worst.get(delay.region) ?? delay;
      worst.set(delay.region, {
        region: delay.region,
        delayMs: Math.max(known.delayMs, delay.delayMs),
        // A region is heard as long as one node hears it, and passes on what it writes.
        silentMs: Math.min(known.silentMs, delay.silentMs),
      });
    }
  return [...worst.values()].sort((one, other) => (one.region < other.region ? -1 : 1));
}

/** @param regions those that hold data: no writes are expected from any other region, or in it */
function delayRisks(regions: readonly string[], parts: ClusterParts): Risk[] {
  // A delay is measured between two clocks, so one that is wrong makes writes look late.
  const clocksOffMs = Math.max(
    0,
    ...[...parts.reports.values()].map(({ clockOffsetMs }) => Math.abs(clockOffsetMs)),
  );
  return regions.flatMap((region) =>
    delaysInto(region, parts).flatMap((delay): Risk[] => {
      const seconds = Math.round(Math.max(delay.delayMs - clocksOffMs, delay.silentMs) / SECOND_MS);
      if (seconds * SECOND_MS <= DELAY_MS_MAX || !regions.includes(delay.region)) return [];
      const isBridge = (third: string): boolean =>
        [region, delay.region].every((end) => third !== end && hearsRegion(third, end, parts));
      const message =
        delay.silentMs > DELAY_MS_MAX
          ? `${region}: ${silenceText(delay.region, seconds, regions.filter(isBridge))}`
          : `${region}: writes of ${delay.region} arrive up to ${seconds} s late`;
      return [{ kind: "RISK_KIND_LAG", region, message }];
    }),
  );
}

/** @param bridges regions that hold data and hear both sides, so that catch-ups bring the writes from there */
function silenceText(silent: string, seconds: number, bridges: readonly string[]): string {
  return bridges.length === 0
    ? `nothing has come from ${silent} for ${seconds} s`
    : `no node has heard ${silent} for ${seconds} s, so its writes come late, by way of ${bridges.join(", ")}`;
}

/**
 * (a) The quarantine of a removed node has what only that node had. If it alone acknowledged a put that does not exist
 * in the cluster at the end, the put is in its quarantine, or another write has replaced it. This also applies to its
 * own dots on its disk that no other disk ever had, acknowledged or not.
 *
 * The node may have handed the put to a member that only a later layout has removed. The quarantine of that member then counts, too.
 */
import { actorMember, type Dot, formatDot } from "../../causality/index.js";
import { openUnlessDamaged, readRow } from "../../codec/index.js";
import type { RunningNode } from "../cluster/cluster-processes.js";
import type { DamageBudget } from "../ledgers/damage-budget.js";
import type { DiskClocks } from "../ledgers/disk-clocks.js";
import type { DiskFacts } from "../ledgers/disk-facts.js";
import { partitionOf, recordsOn } from "../ledgers/disk-record.js";
import type { History, Read, Write } from "../ledgers/history.js";
import { Violation } from "../violation.js";

/** The range of store keys of rows. See `storage/store-keys`. */
const ROWS = { from: "r", to: "s" };

type Disks = Pick<DiskFacts, "mintedBy">;

interface Facts {
  readonly history: History;
  readonly budget: DamageBudget;
  readonly disks: Disks;
}

type Judged = Pick<RunningNode, "isRemoved" | "member" | "quarantine" | "removedBy">;

export function checkQuarantine(
  history: History,
  final: readonly Read[],
  nodes: readonly Judged[],
  budget: DamageBudget,
  disks: Disks,
): void {
  for (const node of nodes.filter(({ isRemoved }) => isRemoved))
    for (const read of final)
      for (const write of history.writesOf(read.key))
        if (isLost(write, read, { budget, disks, history }, node) && !isPassedOn(write, node, nodes))
          throw lost(write, node);
}

/** The parts of a node that are searched for such dots. */
type Searched = Pick<RunningNode, "isRemoved" | "member" | "quarantine" | "host">;

export function checkQuarantineComplete(
  nodes: readonly Searched[],
  clocks: Pick<DiskClocks, "isHeldAlone">,
): void {
  for (const { host, member, quarantine } of nodes.filter(({ isRemoved }) => isRemoved))
    for (const { partition, dot } of liveDotsOn(host))
      if (
        actorMember(dot.actor) === member.number &&
        clocks.isHeldAlone(member.number, partition, dot) &&
        !quarantine.some((write) => write.partition === partition && formatDot(write.dot) === formatDot(dot))
      )
        throw new Violation(
          "a",
          `only ${member.nodeId} had ${formatDot(dot)} of partition ${partition}, and it is not in its quarantine`,
        );
}

function* liveDotsOn(host: Searched["host"]): Generator<{ readonly partition: number; readonly dot: Dot }> {
  for (const [key, value] of recordsOn(host, ROWS))
    for (const dot of openUnlessDamaged(key, value, readRow)?.live ?? [])
      yield { partition: partitionOf(key), dot };
}

function isLost(
  write: Write,
  final: Read,
  { budget, disks, history }: Facts,
  { member, quarantine }: Judged,
): boolean {
  if (write.kind !== "put" || write.fate !== "acknowledged" || write.minter !== member.number) return false;
  // A disk that has lost the put cannot give it to a quarantine. It may be the node's own, or that of a member to which it had handed the put.
  if (budget.hasLostDiskBetween(write.startedAtMs, Number.POSITIVE_INFINITY)) return false;
  if (final.texts.includes(write.value)) return false;
  if (isAmong(write, quarantine)) return false;
  return !history.writesOf(write.key).some((other) => mayReplace(other, write, disks, budget));
}

function isPassedOn(write: Write, { removedBy }: Judged, nodes: readonly Judged[]): boolean {
  if (removedBy === undefined) return false;
  return nodes.some((other) => (other.removedBy ?? 0) > removedBy && isAmong(write, other.quarantine));
}

function isAmong(write: Write, quarantine: Judged["quarantine"]): boolean {
  return quarantine.some(({ hlc, key }) => hlc === write.hlc && key.toString() === write.key.name);
}

/**
 * A register keeps the write with the highest stamp. A sibling is removed by a write that had read it, or by a delete
 * of all values.
 */
function mayReplace(other: Write, put: Write, disks: Disks, budget: DamageBudget): boolean {
  if (other === put || other.fate === "refused") return false;
  if (other.observed?.includes(put.value) === true) return true;
  if (put.key.type === "multi") return other.kind === "delete" && other.observed === undefined;
  const dots = disks.mintedBy(other.requestId);
  // A disk that was lost may have had the only log entry of a write without an answer.
  if (other.fate === "unknown")
    return dots.length === 0
      ? budget.hasLostDiskBetween(other.startedAtMs, Number.POSITIVE_INFINITY)
      : dots.some(({ hlc }) => hlc >= put.hlc);
  // Both sides may have applied a request that was repeated, and its client has heard one of the stamps.
  if (dots.some(({ hlc }) => hlc > put.hlc)) return true;
  // Of two equal stamps, that of the higher member wins.
  return other.hlc === put.hlc ? (other.minter ?? 0) > (put.minter ?? 0) : other.hlc > put.hlc;
}

function lost({ key, value, hlc }: Write, { member, quarantine }: Judged): Violation {
  return new Violation(
    "a",
    `acknowledged put ${value} of ${key.name} (stamp ${hlc}) is neither in the cluster nor in the ${quarantine.length} writes of ${member.nodeId} in quarantine`,
  );
}

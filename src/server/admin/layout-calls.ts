/** What operators see of the layout, and how they change it. */
import type { LayoutRequest, NodeApi } from "../../node/index.js";
import { type Failure, failure } from "../../replication/index.js";
import {
  type Layout,
  LayoutError,
  type Member,
  planOf,
  viewOf,
  withBytesLacking,
} from "../../topology/index.js";
import type { admin } from "../../wire/index.js";
import type { MoveProgress } from "./move-meter.js";
import { changeOf, flowsOf } from "./replica-changes.js";
import { awaitedIds } from "./status/awaited-members.js";
import type { MemberReport } from "./status/member-report.js";

const STEPS = { copy: "MOVE_STEP_COPY", both: "MOVE_STEP_BOTH", leave: "MOVE_STEP_LEAVE" } as const;

/**
 * What a new replica takes in a second in an idle cluster, by `npm run bench:grow`. It is much less than a disk or a link could
 * carry, since the replica checks each row.
 */
const COPIED_BYTES_PER_SECOND = 5 * 2 ** 20;
/**
 * However little data there is, each of the three steps of a move waits for the clocks of the replicas and for a vote on the next layout, which
 * comes to five seconds at most. Partitions with rows often end a step at different times, and the first ones then wait three seconds for
 * the others (`GATHER_MS_LEAST`). One such wait is counted.
 */
const STEPS_MS = 8_000;

/**
 * @param reports what members tell of themselves, by node id
 * @param progress left out while nothing moves
 */
export function describeLayout(
  node: Pick<NodeApi, "layout" | "status">,
  self: string,
  reports: ReadonlyMap<string, MemberReport>,
  progress?: MoveProgress,
): admin.DescribeLayoutResponse {
  const { layout } = node;
  const {
    leaving = [],
    maxMbps = 0,
    members,
    moves = [],
    partitionCount,
    replicasPerRegion,
    version,
  } = layout;
  const view = viewOf(layout);
  const alive = new Set(node.status().peers.flatMap(({ isAlive, nodeId }) => (isAlive ? [nodeId] : [])));
  alive.add(self);
  // The disk of a node that still copies a partition has to have room before the partition goes on.
  const isFull = ({ nodeId, number }: Member): boolean =>
    reports.get(nodeId)?.diskState === "low" &&
    moves.some(({ partition }) => view.isNewcomer(partition, number));
  const awaited = new Set(awaitedIds(view, alive, reports));
  const waitsFor = members
    .filter((member) => awaited.has(member.nodeId) || isFull(member))
    .map(({ nodeId }) => nodeId);
  return {
    version,
    partitionCount,
    replicasPerRegion,
    members: members.map(({ capacity = 1, host, nodeId, number, region, zone }) => ({
      ...{ nodeId, region, zone, host, capacity },
      isAlive: alive.has(nodeId),
      isLeaving: leaving.includes(number),
      partitions: view.partitionsOf(number).length,
      dataBytes: reports.get(nodeId)?.dataBytes ?? 0,
    })),
    ...(layout.staged === undefined ? {} : { plan: describePlan(layout, reports) }),
    moving: describeMoves(layout),
    waitsFor,
    maxMbps,
    ...(progress === undefined ? {} : { progress: describeProgress(progress, waitsFor.length > 0) }),
  };
}

function describeMoves(layout: Layout): admin.MovingPartition[] {
  const positions = new Map(layout.members.map(({ number }, position) => [number, position]));
  const positionsOf = (numbers: readonly number[]): number[] =>
    numbers.flatMap((number) => positions.get(number) ?? []);
  return (layout.moves ?? []).map((move) => {
    const { from, to } = changeOf(layout, move);
    return {
      partition: move.partition,
      step: STEPS[move.step],
      fromMembers: positionsOf(from),
      toMembers: positionsOf(to),
    };
  });
}

/** @param isWaiting whether the move waits for a member. Nobody can tell how long that takes. */
function describeProgress(progress: MoveProgress, isWaiting: boolean): admin.MoveProgress {
  const { leftMs, partitions, partitionsDone, partitionsPerSecond, sinceStepMs } = progress;
  return {
    ...(partitions === undefined || partitionsDone === undefined ? {} : { partitions, partitionsDone }),
    ...(partitionsPerSecond === undefined ? {} : { partitionsPerSecond }),
    ...(leftMs === undefined || isWaiting ? {} : { leftMs }),
    sinceStepMs,
  };
}

/** The mean. Keys are spread by their hash, so partitions are of one size. */
function partitionBytesOf(reports: ReadonlyMap<string, MemberReport>): number {
  let [bytes, partitions] = [0, 0];
  for (const { dataBytes, partitionsHeld } of reports.values()) {
    if (dataBytes === 0) continue;
    bytes += dataBytes;
    partitions += partitionsHeld;
  }
  return partitions === 0 ? 0 : bytes / partitions;
}

function describePlan(layout: Layout, reports: ReadonlyMap<string, MemberReport>): admin.LayoutPlan {
  const partitionBytes = partitionBytesOf(reports);
  try {
    const { members, moves, replicasPerRegion } = planOf(layout);
    const next = new Map(moves.map(({ partition, replicas }) => [partition, replicas]));
    const sets = layout.replicaSets.map((set, partition) => next.get(partition) ?? set);
    const leaving = [...(layout.leaving ?? []), ...(layout.staged?.leaving ?? [])];
    const planned = members.map(({ capacity = 1, nodeId, number }) => {
      const received = moves.filter(
        ({ partition, replicas }) =>
          replicas.includes(number) && layout.replicaSets[partition]?.includes(number) !== true,
      ).length;
      return {
        nodeId,
        capacity,
        isLeaving: capacity === 0 && leaving.includes(number),
        partitions: sets.filter((set) => set.includes(number)).length,
        partitionsReceived: received,
        bytesReceived: Math.round(received * partitionBytes),
      };
    });
    const most = Math.max(0, ...planned.map(({ bytesReceived }) => bytesReceived));
    const copyingMs = Math.round((most * 1_000) / COPIED_BYTES_PER_SECOND);
    return {
      replicasPerRegion,
      members: withBytesLacking(planned, reports),
      partitionsMoved: moves.length,
      estimatedMs: moves.length === 0 || partitionBytes === 0 ? 0 : STEPS_MS + copyingMs,
      flows: flowsOf(layout, moves).map((flow) => ({
        ...flow,
        bytes: Math.round(flow.partitions * partitionBytes),
      })),
    };
  } catch (error) {
    if (!(error instanceof LayoutError)) throw error;
    return { problem: error.message };
  }
}

/** What a request asks of the node. */
export function layoutRequestOf(request: admin.ChangeLayoutRequest__Output): LayoutRequest | Failure {
  const { capacities, leaving, maxMbps, replicasPerRegion, version } = request;
  switch (request.action) {
    case "LAYOUT_ACTION_PLAN": {
      const given = new Map(Object.entries(capacities));
      // A node that was to replace itself would only be removed.
      const both = leaving.find((nodeId) => (given.get(nodeId) ?? 0) > 0);
      if (both !== undefined)
        return failure(
          "BAD_REQUEST",
          `leaving: ${both} cannot both leave and have capacity ${given.get(both)}`,
          { field: "leaving" },
        );
      return {
        kind: "stage",
        edit: {
          capacities: given,
          leaving: [...new Set(leaving)],
          ...(replicasPerRegion === 0 ? {} : { replicasPerRegion }),
        },
      };
    }
    case "LAYOUT_ACTION_REVERT":
      return version === "0" ? { kind: "unstage" } : { kind: "unstage", version: Number(version) };
    case "LAYOUT_ACTION_APPLY":
      return {
        kind: "apply",
        version: version === "0" ? undefined : Number(version),
        ...(maxMbps === 0 ? {} : { maxMbps }),
      };
    case "LAYOUT_ACTION_ABORT":
      return { kind: "abort" };
    case "LAYOUT_ACTION_GIVE_UP":
      if (leaving.length > 0) return { kind: "give-up", nodeIds: [...new Set(leaving)] };
      return failure("BAD_REQUEST", "leaving: name the members that were lost", { field: "leaving" });
    case "LAYOUT_ACTION_UNSPECIFIED":
      return failure("BAD_REQUEST", "action: say what to do with the layout", { field: "action" });
  }
}

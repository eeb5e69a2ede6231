/** What a node tells about itself. */
import type { VersionVector } from "../../causality/index.js";
import type { LayoutView, Member, Move } from "../../topology/index.js";
import type { StartedNode } from "../node.js";
import {
  type DelayReport,
  type LagReport,
  NO_CATCH_UP,
  type NodeState,
  type NodeStatus,
  type PeerLag,
  type PeerStatus,
} from "../node-api.js";

/** Name servers in Kubernetes keep an address for 30 seconds, and there may be two of them in a row. */
const HALF_LINK_WAIT_MS = 120_000;

/** A node without an open store holds nothing and knows no peer. */
export function emptyStatus(
  state: NodeState,
  reason: string,
  incarnation: number,
  layoutVersion: number,
): NodeStatus {
  return {
    state,
    reason,
    writeProblem: reason,
    incarnation,
    layoutVersion,
    partitionsHeld: 0,
    partitionsCatchingUp: 0,
    catchUp: NO_CATCH_UP,
    purgeBlockers: [],
    rowsToReclaim: 0,
    reclaimBlockers: [],
    layoutDisputes: [],
    isUpgradeOpen: false,
    peers: [],
  };
}

export function statusOf(node: StartedNode, isDraining: boolean): NodeStatus {
  const replicas = [...node.replicas.values()];
  const doubtful = replicas.filter((replica) => replica.doubt !== undefined);
  const empty: number[] = [];
  const filled: number[] = [];
  for (const replica of doubtful)
    (replica.mayMint(node.replicaPeers(replica.partition)) ? filled : empty).push(replica.partition);
  // A node goes on to serve what it has while it copies partitions that it was given: it forwards their requests.
  const waiting = empty.filter(
    (partition) => !node.isAdded(partition) && !node.view.isNewcomer(partition, node.self.number),
  );
  const isMeeting = node.membership.isDiscovering && partitionsWithoutQuorum(node, () => true) > 0;
  const isUnsure =
    mayLackPartitions(node) ||
    node.layoutDoubt.refusal !== undefined ||
    node.membership.mayBeDuplicate ||
    node.replicator.access.hasOldUsers;
  const sendsClientsAway = isDraining || node.view.isAboutToLeave(node.self.number);
  const behind = node.replicator.countPartitionsBehind();
  const state: NodeState = sendsClientsAway
    ? "DRAINING"
    : waiting.length > 0 || isMeeting || isUnsure
      ? "JOINING"
      : doubtful.length > 0 || behind > 0
        ? "CATCHING_UP"
        : "READY";
  const reason = reasonFor(node, state, { waiting: waiting.length, doubtful: doubtful.length, behind });
  const isServing = state === "READY" || state === "CATCHING_UP";
  const writeProblem = isServing ? writeProblemOf(node) : reason;
  const startProblem = state === "READY" ? startProblemOf(node, writeProblem === "") : undefined;
  return {
    state,
    reason,
    writeProblem,
    ...(startProblem === undefined ? {} : { startProblem }),
    isDiskBehind: node.isDiskBehind,
    rowsUnhealed: node.replicator.countRowsUnhealed(),
    incarnation: node.incarnation,
    layoutVersion: node.view.layout.version,
    partitionsHeld: replicas.length,
    partitionsCatchingUp: doubtful.length,
    partitionsEmpty: empty,
    partitionsInDoubt: filled,
    partitionsUnconfirmed: node.replicator.countPartitionsUnconfirmed(),
    partitionsWithBacklog: node.replicator.countPartitionsWithBacklog(),
    ...copyRecipientsOf(node),
    catchUp: node.replicator.catchUp.report(),
    ...(node.replicator.auditAgeMs === undefined ? {} : { auditAgeMs: node.replicator.auditAgeMs }),
    purgeBlockers: named(node, node.replicator.stability.purgeBlockers),
    rowsToReclaim: node.replicator.reclaimer.backlog.rows,
    reclaimBlockers: named(node, node.replicator.reclaimer.backlog.blockers),
    layoutDisputes: [
      ...[...node.replicator.layouts.disputes].map(([member, difference]) => ({
        nodeId: node.view.memberByNumber(member)?.nodeId ?? "",
        difference,
      })),
      ...node.membership.disputes(),
    ],
    isUpgradeOpen: node.replicator.featureLevel.isOpen,
    outdatedMembers: idsOf(node, (member) => node.replicator.featureLevel.isOutdated(member)),
    firstReleaseMembers: idsOf(
      node,
      (member) => node.membership.isAlive(member) && node.membership.featuresOf(member) === 0,
    ),
    peers: others(node).map(({ number, nodeId, region }): PeerStatus => {
      const health = node.membership.health(number);
      return {
        nodeId,
        region,
        isConnected: health.isLinked,
        isAlive: health.isAlive,
        isFlapping: health.isFlapping,
        incarnation: node.membership.incarnationOf(number),
        roundTripMs: health.roundTripMs,
        lastHeardMs: health.silentMs,
        queueBytes: node.links.queuedBytes(number),
        sentBytes: node.links.sentBytes(number),
        savedBytes: node.links.savedBytes(number),
        clockOffsetMs: health.clockOffsetMs ?? 0,
        problem: node.links.problem(number) ?? "",
      };
    }),
  };
}

function idsOf(node: StartedNode, isMeant: (member: number) => boolean): string[] {
  return others(node).flatMap(({ nodeId, number }) => (isMeant(number) ? [nodeId] : []));
}

/**
 * Counts the partitions of which the node reaches too few replicas in its region for LOCAL_QUORUM.
 *
 * @param counts whether the replica of a member that is reached counts
 * @param isReached by default, whether the member is alive
 */
function partitionsWithoutQuorum(
  { membership, replicas, replicator, self, view }: StartedNode,
  counts: (partition: number, member: number) => boolean,
  isReached = (member: number): boolean => membership.isAlive(member),
): number {
  const needed = membersNeeded(view, self.region).map(({ number }) => number);
  const reached = needed.filter((number) => number === self.number || isReached(number));
  // This is asked several times a second, and nearly always everybody is there, and sure of its data.
  if (reached.length === needed.length && !reached.some((member) => replicator.hasDoubt(member))) return 0;
  // There may be 65,536 partitions, and in most of them all count.
  const all = new Set(reached);
  const votersOf = (partition: number): ReadonlySet<number> =>
    reached.every((member) => counts(partition, member))
      ? all
      : new Set(reached.filter((member) => counts(partition, member)));
  return [...replicas.keys()].filter(
    (partition) => !view.hasQuorum(partition, self.region, votersOf(partition)),
  ).length;
}

/** Those who may count for LOCAL_QUORUM in a region. While it is added or leaves, they are in other regions, too. */
function membersNeeded(view: LayoutView, region: string): readonly Member[] {
  const { members, moves = [] } = view.layout;
  const hasStandIn = ({ partition }: Move): boolean =>
    view.levelSets(partition).some((set) => !set.has(region));
  return moves.some(hasStandIn) ? members : view.membersIn(region);
}

/**
 * A node that reaches nobody is ready after its first seconds, so that it serves reads and operators. If the next node were restarted then,
 * the region would take no writes. A full disk and a wrong clock do not count, because the restart that mends them must not wait for that.
 */
function startProblemOf(node: StartedNode, canWrite: boolean): string | undefined {
  const hasMet = (member: number): boolean => node.membership.hasMet(member);
  const unmet = canWrite ? 0 : partitionsWithoutQuorum(node, () => true, hasMet);
  if (unmet > 0)
    return `since its start, the node has met too few replicas of ${unmet} partitions for LOCAL_QUORUM${notReached(node)}`;
  const behind = node.replicator.countPartitionsBehindLate();
  return behind > 0 ? mayLackWrites(behind) : (layoutProblemOf(node) ?? halfLinkProblemOf(node));
}

/**
 * The neighbours of a node with a new address find it one after the other. The next restart may take the only one that has, so a quorum is
 * not enough. The wait has a limit, because one neighbour with a broken network would otherwise keep all others from starting.
 */
function halfLinkProblemOf({ links, membership, self, view }: StartedNode): string | undefined {
  if (membership.ageMs >= HALF_LINK_WAIT_MS) return undefined;
  const names = membersNeeded(view, self.region)
    .filter(({ number }) => !membership.hasMet(number) && links.isHalfLinked(number))
    .map(({ nodeId }) => nodeId);
  if (names.length === 0) return undefined;
  return `these nodes run, but their links with this one work in one direction only: ${names.join(", ")}; a name server may still have a former address`;
}

function mayLackWrites(partitions: number): string {
  return `${partitions} partitions may still lack writes that the node missed while it was away`;
}

function writeProblemOf(node: StartedNode): string {
  const { membership, replicas, replicator, self, view } = node;
  const drift = membership.clockDrift();
  if (drift !== undefined) return drift;
  if (node.isDiskBehind) return "the disk of this node does not keep up with what is to be written";
  // A replica in doubt does not count for the stamp of a write (rule 24). It may stay so for as long as a neighbour is away.
  const doubting = new Set<number>();
  const lacking = partitionsWithoutQuorum(node, (partition, member) => {
    const isInDoubt =
      member === self.number
        ? replicas.get(partition)?.doubt !== undefined
        : replicator.isInDoubt(partition, member);
    if (isInDoubt) doubting.add(member);
    return !isInDoubt;
  });
  if (lacking === 0) return forwardingProblemOf(node) ?? diskProblemOf(node);
  const namesOf = (isMeant: (member: number) => boolean): string =>
    membersNeeded(view, self.region)
      .flatMap(({ nodeId, number }) => (isMeant(number) ? [nodeId] : []))
      .join(", ");
  const away = namesOf((member) => member !== self.number && !membership.isAlive(member));
  const absent = away === "" ? "" : `; not reached: ${away}`;
  const filling = doubting.size === 0 ? "" : `; being filled: ${namesOf((member) => doubting.has(member))}`;
  return `${lacking} of ${replicas.size} partitions have too few replicas for LOCAL_QUORUM${absent}${filling}`;
}

/**
 * The node forwards the writes of partitions that it does not hold. They go to a replica of its own region if one is alive, and else to
 * another region. Undefined if a quorum is alive there for each of them.
 */
function forwardingProblemOf(node: StartedNode): string | undefined {
  const { membership, replicas, self, view } = node;
  const { members, partitionCount } = view.layout;
  const alive = members.filter(({ number }) => number === self.number || membership.isAlive(number));
  if (alive.length === members.length) return undefined;
  const reached = new Set(alive.map(({ number }) => number));
  let lacking = 0;
  for (let partition = 0; partition < partitionCount; partition++) {
    if (replicas.has(partition)) continue;
    const isServedIn = (region: string): boolean =>
      view
        .replicasIn(partition, region)
        .some((member) => reached.has(member) && view.isVoter(partition, member));
    const regions = isServedIn(self.region) ? [self.region] : view.regions.filter(isServedIn);
    if (!regions.some((region) => view.hasQuorum(partition, region, reached))) lacking++;
  }
  if (lacking === 0) return undefined;
  return `${lacking} partitions that this node does not hold have too few replicas for LOCAL_QUORUM${notReached(node)}`;
}

/** Who asks whether a node can write wants to store something, so values count, and not the deletes that go on. */
function diskProblemOf({ replicas, replicator }: StartedNode): string {
  // This is asked several times a second, and nearly always there is room.
  if (!replicator.room.isTight) return "";
  const full = [...replicas.keys()].flatMap((partition) => replicator.room.fullReplicaOf(partition) ?? []);
  if (full.length === 0) return "";
  const names = [...new Set(full)].sort().join(", ");
  return `${full.length} of ${replicas.size} partitions take no values, because a disk is nearly full: ${names}; deletes and reads go on`;
}

function copyRecipientsOf({ replicator, self, view }: StartedNode): Pick<NodeStatus, "copyRecipients"> {
  if (view.layout.leaving?.includes(self.number) !== true) return {};
  return {
    copyRecipients: replicator
      .copyRecipients()
      .flatMap((member) => view.memberByNumber(member)?.nodeId ?? []),
  };
}

function named(
  { view }: StartedNode,
  blockers: StartedNode["replicator"]["stability"]["purgeBlockers"],
): NodeStatus["purgeBlockers"] {
  return blockers.map(({ member, ...blocker }) => ({
    nodeId: view.memberByNumber(member)?.nodeId ?? "",
    ...blocker,
  }));
}

/**
 * An emptied node starts with the layout of its member list, and a later one may have given it partitions. If it called itself ready,
 * an operator would go on to empty the next node, which may have the last copy of these.
 */
function mayLackPartitions({ replicas, replicator }: StartedNode): boolean {
  return replicas.size === 0 && !replicator.layouts.isShared;
}

function layoutProblemOf(node: StartedNode): string | undefined {
  const { warning } = node.layoutDoubt;
  return warning === undefined ? undefined : warning + notReached(node);
}

function reasonFor(
  node: StartedNode,
  state: NodeState,
  { behind, doubtful, waiting }: Readonly<Record<"behind" | "doubtful" | "waiting", number>>,
): string {
  switch (state) {
    case "DRAINING":
      return node.view.isAboutToLeave(node.self.number)
        ? `the node is about to leave the cluster${notReached(node)}`
        : "the node is shutting down";
    case "JOINING": {
      if (node.membership.mayBeDuplicate)
        return "peers say that another live process is this node; if they go on to say so, it ends";
      const [refusal] = node.membership.refusals.values();
      const why = refusal === undefined ? "" : `; refused: ${refusal}`;
      return awaitedBy(node, waiting) + notReached(node) + why;
    }
    case "CATCHING_UP":
      return doubtful > 0
        ? `${doubtful} partitions catch up and do not vote in reads yet${notReached(node)}`
        : mayLackWrites(behind);
    default:
      return node.membership.clockDrift() ?? layoutProblemOf(node) ?? "";
  }
}

/** What a node that is joining waits for. */
function awaitedBy(node: StartedNode, waiting: number): string {
  if (mayLackPartitions(node))
    return "the node holds no partitions by the layout with which it has started, and no peer has confirmed that layout yet";
  if (waiting > 0)
    return `${waiting} partitions are new on this node or have lost data, and wait for their first catch-up`;
  if (node.layoutDoubt.refusal !== undefined) return node.layoutDoubt.refusal;
  return node.replicator.access.hasOldUsers
    ? "the node has just started, and has not heard yet whether users have changed meanwhile"
    : "the node has just started, and has not reached enough peers for a quorum yet";
}

/** A node has to hear others before it votes or leaves, so those who are away may be why it waits. */
function notReached(node: StartedNode): string {
  const absent = others(node).filter(({ number }) => !node.membership.isAlive(number));
  return absent.length === 0 ? "" : `; not reached: ${absent.map(({ nodeId }) => nodeId).join(", ")}`;
}

export function lagOf(node: StartedNode): LagReport {
  const peers = others(node).map(({ number, nodeId, region }): PeerLag => {
    const counts = { dotsBehind: 0, dotsMissing: 0, writesBehind: 0, writesMissing: 0, partitionsBehind: 0 };
    for (const { doubt, durableClock: ours, partition } of node.replicas.values()) {
      if (!node.view.isReplica(partition, number)) continue;
      const theirs = node.replicator.peerClocks.get(partition, number);
      const [behind, missing] = [ours.countBeyond(theirs), theirs.countBeyond(ours)];
      const writesBehind =
        behind - (node.replicator.isSound(partition, number) ? closedBeyond(ours, theirs) : 0);
      counts.dotsBehind += behind;
      counts.dotsMissing += missing;
      counts.writesBehind += writesBehind;
      counts.writesMissing += missing - (doubt === undefined ? closedBeyond(theirs, ours) : 0);
      if (writesBehind > 0) counts.partitionsBehind++;
    }
    const silentMs = node.membership.silentMs(number);
    return { nodeId, region, silentMs, ...counts };
  });
  return { peers, regions: delaysOf(node).regions };
}

export function delaysOf(node: StartedNode): DelayReport {
  const peers = others(node).map(({ number, region }) => ({
    region,
    silentMs: node.membership.silentMs(number),
  }));
  const regions = node.replicator.lag.report(node.wallMs);
  return { peers, regions: regions.filter(({ region }) => node.view.regions.includes(region)) };
}

/**
 * Counts the members that one clock has closed further than the other. Replicas close a member only when all of them have its writes, and
 * each does so in its own time. So the later one lacks no write, unless it has lost data since.
 */
function closedBeyond(one: VersionVector, other: VersionVector): number {
  return one.lastClosed.reduce((count, actor) => (other.isClosed(actor) ? count : count + 1), 0);
}

function others(node: StartedNode): { number: number; nodeId: string; region: string }[] {
  return node.view.layout.members.filter(({ number }) => number !== node.self.number);
}

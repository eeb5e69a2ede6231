/** What the parts of replication share: the node's identity, replicas, links and clocks. */
import { type Actor, actorIncarnation, type HybridClock } from "../causality/index.js";
import type { ContextMark } from "../codec/index.js";
import type { PartitionReplica, ReplicaPeers } from "../replica/index.js";
import type { Clock, Log, Timers } from "../runtime/index.js";
import type { GroupCommit } from "../storage/index.js";
import type { Layout, LayoutView, Member } from "../topology/index.js";
import type { Counters } from "./counters.js";
import type { Calls } from "./links/calls.js";
import type { LayoutFence } from "./links/layout-fence.js";
import type { PeerLinks } from "./links/peer-links.js";
import type { BucketPolicies } from "./operations/bucket-policies.js";
import type { LiveLoad } from "./operations/live-load.js";
import type { ThoroughLooks } from "./operations/thorough-looks.js";

/** What the node knows about which members are alive, and about time. */
interface Liveness {
  /** Whether the member was heard within the failure timeout and hears us. Always true for this node. */
  isAlive(member: number): boolean;
  /** Whether links with the member fall silent one after the other. It may count as alive while none of its writes arrive. */
  isFlapping(member: number): boolean;
  /** Whether a link with the member has lately fallen silent. The next one may do the same, so other members are chosen first. */
  hasFlapped(member: number): boolean;
  /** For how long nothing was heard of a member that is not alive, since the start at most. Otherwise 0. */
  silentMs(member: number): number;
  /** Tells how long ago a member was last heard. Unlike `silentMs`, it does so for a member that is alive, too. */
  health(member: number): { readonly silentMs: number };
  /** This node has just started and may still be connecting to its peers. */
  readonly isDiscovering: boolean;
  /** This node has just stood still, so a member that it does not hear may be well. */
  readonly hasStoodStill: boolean;
  /** This node has just started, and cannot tell yet whether its clock is right. */
  readonly isComparingClocks: boolean;
  /** 0 for ourselves; a guess before the first measurement. */
  roundTripMs(member: number): number;
  /** The newest incarnation known of a member; 0 before its first Hello. */
  incarnationOf(member: number): number;
  /** What a peer can do beyond the first build of its protocol version; see `FEATURES`. */
  featuresOf(member: number): number;
  /** A peer has told us of this incarnation of a member. */
  learn(member: number, incarnation: number): void;
  /** Why this node must not coordinate writes for its clock's sake; undefined when it may. */
  clockDrift(): string | undefined;
  /** The present time for expiry: the wall clock, corrected if it is known to be wrong. */
  expiryNowMs(): number;
  /** A time that the clocks of all coordinators have passed. Undefined if too few clocks are known. */
  commonPastMs(): number | undefined;
}

export interface Environment {
  readonly self: Member;
  readonly actor: Actor;
  /** The present layout. Read it anew in every turn, because a later one may take its place. */
  readonly view: LayoutView;
  readonly fence: LayoutFence;
  /** What the configuration describes by itself: the first layout of the cluster, as far as the operator knows. */
  readonly configured: Layout;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly log: Log;
  readonly hlc: HybridClock;
  readonly commit: GroupCommit;
  readonly links: PeerLinks;
  readonly calls: Calls;
  readonly liveness: Liveness;
  readonly counters: Counters;
  readonly buckets: BucketPolicies;
  readonly live: LiveLoad;
  readonly looks: ThoroughLooks;
  /** The mark of the contexts that clients get. They have none until the cluster is finalized for it. */
  contextMark(): ContextMark;
  /** The disk has lost writes that no other replica has. The node ends, and restarts under a new incarnation. */
  failStorage(message: string): void;
  /** Adopts a later layout. The node calls `durable` once it is stored and the node goes by it. */
  adoptLayout(layout: Layout, durable: () => void): void;
  /** Undefined for a partition that this node does not hold. */
  replica(partition: number): PartitionReplica | undefined;
  /** The partitions whose replica here is in doubt, ascending. */
  partitionsInDoubt(): readonly number[];
  replicaPeers(partition: number): ReplicaPeers;
}

/** By member, the newest incarnation that this node knows. */
export function knownIncarnations({ actor, liveness, self, view }: Environment): Map<number, number> {
  const incarnations = new Map<number, number>();
  for (const { number } of view.layout.members)
    incarnations.set(
      number,
      number === self.number ? actorIncarnation(actor) : liveness.incarnationOf(number),
    );
  return incarnations;
}

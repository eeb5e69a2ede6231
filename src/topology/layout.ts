/** One node as the layout knows it. */
export interface Member {
  /** Small, positive, below 2^16, never reused in this cluster. */
  readonly number: number;
  readonly nodeId: string;
  readonly region: string;
  readonly zone: string;
  readonly host: string;
  /** host:port for clients, for peers, and for the admin HTTP server. */
  readonly clientAddress: string;
  readonly peerAddress: string;
  readonly adminAddress: string;
  /** How much of its region's data it takes, compared with the others: 1 if left out. 0: none, it waits or is emptied. */
  readonly capacity?: number;
}

/**
 * The step of a partition that gets other replicas. `copy`: the next replicas fetch the data, and count for no level. `both`:
 * a level needs enough of the present replicas and enough of the next ones. `leave`: the next ones have taken over, and the
 * former ones hand over what only they have.
 */
export type MoveStep = "copy" | "both" | "leave";

/** A partition that gets other replicas. */
export interface Move {
  readonly partition: number;
  readonly step: MoveStep;
  /** The version of the first layout with this step. */
  readonly since: number;
  /** The next replica set; in the last step, the former one. */
  readonly replicas: readonly number[];
}

/** What an operator has planned, and not applied yet. */
export interface StagedChange {
  /** As before if left out. */
  readonly replicasPerRegion?: number;
  /** By member number; as before if left out. 0: the member is to be emptied. */
  readonly capacities: readonly (readonly [member: number, capacity: number])[];
  /** Members that leave the cluster once they are empty. */
  readonly leaving: readonly number[];
}

/** Removed members that a layout still names: it does not grow for ever. */
export const REMOVED_MAX = 1_000;

/** One that is a member no more. */
export interface RemovedMember {
  /** Nobody's from then on. */
  readonly number: number;
  readonly nodeId: string;
  /** The version of the first layout without it. */
  readonly layoutVersion: number;
  /** Former replicas that got partitions back with that layout, by ascending number. Left out: none. */
  readonly returned?: readonly number[];
}

/** Which nodes there are and which partitions they hold. Immutable; a change makes a layout with a higher version. */
export interface Layout {
  readonly version: number;
  readonly clusterId: string;
  /** A power of two, fixed when the cluster is created. */
  readonly partitionCount: number;
  /** Copies of each partition in each region; fewer where the region has fewer nodes. */
  readonly replicasPerRegion: number;
  /** Present when the highest member number ever given went with its member: new members get numbers above it. */
  readonly numbersUsedUpTo?: number;
  /** For people, who ask what became of a node: the latest, in the order of their going. Left out: nobody went. */
  readonly removed?: readonly RemovedMember[];
  /**
   * Members have joined or moved by command. From then on the layout alone says who the members are, and a list in a
   * configuration file only says where they are reached.
   */
  readonly isManaged?: true;
  /** Left out: nothing is planned. */
  readonly staged?: StagedChange;
  /** Members that leave the cluster once they are empty. Left out: none. */
  readonly leaving?: readonly number[];
  /** While partitions move: what was different before, should the change be aborted. */
  readonly former?: StagedChange;
  /**
   * While partitions move: the megabits that each next replica's node may take in during a second, for all partitions that it
   * gets. Left out: no more than its configuration allows.
   */
  readonly maxMbps?: number;
  /** By ascending number. */
  readonly members: readonly Member[];
  /** For each partition the member numbers of its replica set, by region, then by preference. */
  readonly replicaSets: readonly (readonly number[])[];
  /** By ascending partition. Left out: none moves. */
  readonly moves?: readonly Move[];
}

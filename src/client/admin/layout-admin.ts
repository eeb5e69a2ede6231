/** The layout as operators see and change it: who holds the data, and who is to hold it. */
import type { ClientUnaryCall, CallOptions as GrpcCallOptions, requestCallback } from "@grpc/grpc-js";
import type { AdminServiceClient, admin } from "../../wire/index.js";
import { checkOptions, optionNames } from "../options/option-names.js";
import { checkFields, nodeIdList } from "./argument-types.js";
import { type AdminCallOptions, LAYOUT_TIMEOUT_MS } from "./call-options.js";
import { wholeNumber } from "./whole-number.js";

const MAX_MBPS = 1_000_000;
const EDIT_FIELDS = optionNames<LayoutEdit>({ capacities: true, leaving: true, replicasPerRegion: true });

const STEPS: Partial<Record<admin.MoveStep__Output, PartitionMove["step"]>> = {
  MOVE_STEP_COPY: "copy",
  MOVE_STEP_BOTH: "both",
  MOVE_STEP_LEAVE: "leave",
};

/** A node of the cluster, and what it holds. */
export interface LayoutMember {
  readonly nodeId: string;
  readonly region: string;
  readonly zone: string;
  readonly host: string;
  /** How much of its region's data it takes, compared with the others. 0: none. */
  readonly capacity: number;
  /** As the node asked sees it. */
  readonly isAlive: boolean;
  /** It leaves the cluster once it is empty. */
  readonly isLeaving: boolean;
  /** Of which it is a replica. */
  readonly partitions: number;
  /** What its store takes on disk. 0 if it cannot be reached, or is of an earlier release. */
  readonly dataBytes: number;
}

/** What a plan gives to a node. */
export interface PlannedMember
  extends Pick<LayoutMember, "nodeId" | "capacity" | "isLeaving" | "partitions"> {
  /** Partitions that it gets. */
  readonly partitionsReceived: number;
  /** About how much data that is; 0 if nobody knows. */
  readonly bytesReceived: number;
  /** About how much room its disk lacks for that; 0 if the data fits, or nobody knows. */
  readonly bytesLacking: number;
}

/** The partitions in which one node is to take the place of another one of its region. It may fetch their data from any replica. */
export interface PlannedFlow {
  /** The id of the node that gives its copies up. Empty: the region gets more copies. */
  readonly from: string;
  /** The id of the node that gets copies. Empty: the region keeps fewer. */
  readonly to: string;
  readonly partitions: number;
  /** About how much data they have; 0 if nobody knows. */
  readonly bytes: number;
}

/** What is planned, and not applied yet. */
export interface LayoutPlan {
  readonly replicasPerRegion: number;
  readonly members: readonly PlannedMember[];
  /** That get other replicas. */
  readonly partitionsMoved: number;
  /** Why it cannot be applied. Empty if it can. */
  readonly problem: string;
  /**
   * About how long it takes in an idle cluster. Under load, copies give way to clients and can take ten times as long or more. It is 0 if
   * nothing moves, or if nobody knows how much data there is.
   */
  readonly estimatedMs: number;
  /** What would move from where to where, the largest flow first. */
  readonly flows: readonly PlannedFlow[];
}

/** A partition that gets other replicas. */
export interface PartitionMove {
  readonly partition: number;
  /** `copy`: the new nodes fetch the data. `both`: old and new nodes serve. `leave`: the new ones serve, and the old ones hand over the rest. */
  readonly step: "copy" | "both" | "leave";
  /** The ids of the nodes that give their copy up. */
  readonly from: readonly string[];
  /** The ids of the nodes that get one. */
  readonly to: readonly string[];
}

/** How far a change is, as the node asked has seen it. What an abort leaves to hand over counts as a change of its own. */
export interface MoveProgress {
  /** All that the change moves. Undefined: the node has not seen it begin, as after a restart. */
  readonly partitions: number | undefined;
  /** Those that have moved. Undefined if `partitions` is. */
  readonly partitionsDone: number | undefined;
  /** In about the last two minutes. A partition counts in part for each step. 0: the move stands still. Undefined: not measured yet. */
  readonly partitionsPerSecond: number | undefined;
  /** About how long it still takes. Undefined: there is no rate above 0, or the move waits for a member. */
  readonly leftMs: number | undefined;
  /** Since the node last saw a partition end a step, or first saw the change. */
  readonly sinceStepMs: number;
}

/** Who holds the data, what is planned, and what is moving. */
export interface LayoutReport {
  readonly version: number;
  readonly partitionCount: number;
  readonly replicasPerRegion: number;
  readonly members: readonly LayoutMember[];
  /** Undefined: nothing is planned. */
  readonly plan: LayoutPlan | undefined;
  /** How many partitions are in each step of their move. */
  readonly moving: { readonly copy: number; readonly both: number; readonly leave: number };
  /** Each of these partitions, in ascending order. */
  readonly moves: readonly PartitionMove[];
  /** Undefined: no partition moves. */
  readonly progress: MoveProgress | undefined;
  /** Members without which the moves do not go on: they are away, or the disk to which they copy data is nearly full. */
  readonly waitsFor: readonly string[];
  /**
   * While data moves: the megabits that each node may take in during a second for that. 0: no more than its configuration
   * allows.
   */
  readonly maxMbps: number;
}

/** What to add to the plan. */
export interface LayoutEdit {
  /** By node id. 0: the node is to be emptied. */
  readonly capacities?: Readonly<Record<string, number>>;
  /** Ids of nodes that are to leave the cluster. They are emptied first, whether or not others take their place. None may get a capacity above 0 in the same edit. */
  readonly leaving?: readonly string[];
  /** Copies of each partition in each region. */
  readonly replicasPerRegion?: number;
}

/** What forgetting a plan may set. */
export interface RevertOptions extends AdminCallOptions {
  /** Forget only what the layout of this version plans. Default: whatever is planned. */
  readonly version?: number;
}

/** What applying a plan may set. */
export interface ApplyOptions extends AdminCallOptions {
  /** Apply only what the layout of this version plans. Default: whatever is planned. */
  readonly version?: number;
  /**
   * The megabits that each node may take in during a second while the data moves: 1 to 1,000,000. Default: no more than its
   * configuration allows.
   */
  readonly maxMbps?: number;
}

type Send = <Reply>(
  options: AdminCallOptions,
  send: (options: GrpcCallOptions, done: requestCallback<Reply>) => ClientUnaryCall,
  kind?: "change",
) => Promise<Reply>;

/** What has changed. */
interface LayoutChanged {
  readonly layoutVersion: number;
}

/** Plans who holds the data, and applies that. Every change needs a majority of the members. */
export class LayoutAdmin {
  readonly #stub: InstanceType<typeof AdminServiceClient>;
  readonly #send: Send;

  /** @internal */
  constructor(stub: InstanceType<typeof AdminServiceClient>, send: Send) {
    this.#stub = stub;
    this.#send = send;
  }

  /** The members, the plan, and the partitions that are moving. */
  async describe(options: AdminCallOptions = {}): Promise<LayoutReport> {
    const { members, moving, plan, progress, ...layout } =
      await this.#send<admin.DescribeLayoutResponse__Output>(options, (callOptions, done) =>
        this.#stub.describeLayout({}, callOptions, done),
      );
    const idsAt = (positions: readonly number[]): string[] =>
      positions.flatMap((position) => members[position]?.nodeId ?? []);
    const moves = moving.flatMap(({ fromMembers, partition, step: name, toMembers }) => {
      const step = STEPS[name];
      return step === undefined ? [] : [{ partition, step, from: idsAt(fromMembers), to: idsAt(toMembers) }];
    });
    const countOf = (step: PartitionMove["step"]): number =>
      moves.filter((move) => move.step === step).length;
    return {
      ...layout,
      version: Number(layout.version),
      members: members.map((member) => ({ ...member, dataBytes: Number(member.dataBytes) })),
      plan:
        plan === null
          ? undefined
          : {
              ...plan,
              estimatedMs: Number(plan.estimatedMs),
              members: plan.members.map((member) => ({
                ...member,
                bytesReceived: Number(member.bytesReceived),
                bytesLacking: Number(member.bytesLacking),
              })),
              flows: plan.flows.map((flow) => ({ ...flow, bytes: Number(flow.bytes) })),
            },
      moving: { copy: countOf("copy"), both: countOf("both"), leave: countOf("leave") },
      progress: progress === null ? undefined : progressOf(progress),
      moves,
    };
  }

  /** Adds to the plan. Nothing moves before it is applied. */
  async plan(edit: LayoutEdit, options: AdminCallOptions = {}): Promise<LayoutChanged> {
    checkFields("edit", edit, "{ replicasPerRegion: 3 }");
    checkOptions(edit, EDIT_FIELDS);
    const { capacities = {}, leaving = [], replicasPerRegion = 0 } = edit;
    checkFields("capacities", capacities, '{ "eu-1": 100 }');
    for (const [nodeId, capacity] of Object.entries(capacities))
      wholeNumber(`capacities.${nodeId}`, capacity);
    wholeNumber("replicasPerRegion", replicasPerRegion);
    const asked = {
      capacities: { ...capacities },
      leaving: nodeIdList("leaving", leaving),
      replicasPerRegion,
    };
    return this.#change({ action: "LAYOUT_ACTION_PLAN", ...asked }, options);
  }

  /** Forgets the plan. */
  async revert(options: RevertOptions = {}): Promise<LayoutChanged> {
    checkFields("options", options, "{ version: 7 }");
    const { version = 0, ...callOptions } = options;
    checkVersion(version);
    return this.#change({ action: "LAYOUT_ACTION_REVERT", version }, callOptions);
  }

  /** Begins what is planned. Resolves when the move has begun; `describe` shows how far it is. */
  async apply(options: ApplyOptions = {}): Promise<LayoutChanged> {
    checkFields("options", options, "{ version: 7 }");
    const { maxMbps, version = 0, ...callOptions } = options;
    if (maxMbps !== undefined) wholeNumber("maxMbps", maxMbps, 1, MAX_MBPS);
    checkVersion(version);
    return await this.#change({ action: "LAYOUT_ACTION_APPLY", maxMbps: maxMbps ?? 0, version }, callOptions);
  }

  /** Ends what is under way. What has moved by then stays where it is. */
  abort(options: AdminCallOptions = {}): Promise<LayoutChanged> {
    return this.#change({ action: "LAYOUT_ACTION_ABORT" }, options);
  }

  /**
   * Removes members that were lost at once: whole regions, half of the cluster, or more. What only they have is lost to the cluster.
   * If they come back, they save that to a quarantine file, and end.
   */
  async giveUp(nodeIds: readonly string[], options: AdminCallOptions = {}): Promise<LayoutChanged> {
    return this.#change(
      { action: "LAYOUT_ACTION_GIVE_UP", leaving: nodeIdList("nodeIds", nodeIds) },
      options,
    );
  }

  async #change(request: admin.ChangeLayoutRequest, options: AdminCallOptions): Promise<LayoutChanged> {
    const { layoutVersion } = await this.#send<admin.ChangeLayoutResponse__Output>(
      { ...options, timeoutMs: options.timeoutMs ?? LAYOUT_TIMEOUT_MS },
      (callOptions, done) => this.#stub.changeLayout(request, callOptions, done),
      "change",
    );
    return { layoutVersion: Number(layoutVersion) };
  }
}

function checkVersion(version: number): void {
  wholeNumber("version", version, 0, Number.MAX_SAFE_INTEGER);
}

function progressOf(progress: admin.MoveProgress__Output): MoveProgress {
  const { leftMs, partitions, partitionsDone, partitionsPerSecond, sinceStepMs } = progress;
  return {
    partitions,
    partitionsDone,
    partitionsPerSecond,
    leftMs: leftMs === undefined ? undefined : Number(leftMs),
    sinceStepMs: Number(sinceStepMs),
  };
}

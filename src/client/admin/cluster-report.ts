/** What a node knows of the whole cluster, and what is at risk. */
import type { admin } from "../../wire/index.js";
import { type NodeState, STATES } from "./reports.js";

/** What is at risk. `unknown` is a kind that only a newer node has. */
export type RiskKind =
  | "no-copy"
  | "no-quorum"
  | "one-copy"
  | "no-spare"
  | "disk"
  | "certificate"
  | "clock"
  | "lag"
  | "deletes"
  | "open-node"
  | "no-link"
  | "move-stalled"
  | "sign-in"
  | "partial-region"
  | "data-lost"
  | "no-report"
  | "rows-damaged"
  | "outdated-node"
  | "unknown";

/** Something that could cost data, or stop requests. */
export interface Risk {
  readonly kind: RiskKind;
  /** What it is about. Empty: the whole cluster. */
  readonly region: string;
  readonly nodeId: string;
  /** For people: what is wrong, and what helps. */
  readonly message: string;
}

/** How late writes of another region arrive. */
export interface RegionDelay {
  /** That they were written in. */
  readonly region: string;
  /** The most within the last minute. */
  readonly delayMs: number;
  /** For how long nothing has been heard of that region; 0 while it is heard. */
  readonly silentMs: number;
}

/** One region. */
export interface RegionStatus {
  readonly region: string;
  readonly nodes: number;
  readonly nodesAlive: number;
  /** With a copy in the region. */
  readonly partitions: number;
  /** The fewest copies that one of them has in the region, alive or not. 0 from a node of an earlier version. */
  readonly copies: number;
  /** Of which fewer copies are alive than there should be. */
  readonly partitionsShort: number;
  /** That take no writes at `LOCAL_QUORUM`. */
  readonly partitionsWithoutQuorum: number;
  /** The hosts whose loss stops writes at `LOCAL_QUORUM`. Empty from a node of an earlier version. */
  readonly essentialHosts: readonly string[];
  readonly delays: readonly RegionDelay[];
}

/** One node, as it describes itself. All numbers are 0 if it cannot be reached, or is of an earlier release. */
export interface MemberStatus {
  readonly nodeId: string;
  readonly region: string;
  readonly isAlive: boolean;
  /** Of the software. */
  readonly version: string;
  readonly state: NodeState;
  readonly partitionsHeld: number;
  readonly partitionsCatchingUp: number;
  readonly diskTotalBytes: number;
  readonly diskFreeBytes: number;
  /** What its store takes. */
  readonly dataBytes: number;
  /** Writes that it keeps for peers that are away. */
  readonly hintsPending: number;
  /** For how long the first of these peers has been away. */
  readonly oldestHintMs: number;
  /** For how long deletes have waited for a member that has not seen them. */
  readonly deletesBlockedMs: number;
  /** Since it last compared its data with another replica. */
  readonly auditAgeMs: number;
  /** Its clock minus the median of those of its peers. */
  readonly clockOffsetMs: number;
  readonly certificateExpiresAtMs: number;
  /** Reads and writes that clients asked it for in the last ten seconds. */
  readonly operationsPerSecond: number;
  readonly p50Ms: number;
  readonly p99Ms: number;
  /** The mean time that its disk took for a batch of writes in the last ten seconds. 0 if it wrote none. */
  readonly commitMs: number;
}

/** The cluster, as one of its nodes sees it. */
export interface ClusterStatus {
  /** Whether nothing is at risk. */
  readonly isSafe: boolean;
  /** The worst first. */
  readonly risks: readonly Risk[];
  readonly regions: readonly RegionStatus[];
  readonly members: readonly MemberStatus[];
  readonly layoutVersion: number;
}

const KINDS: Readonly<Record<admin.RiskKind__Output, RiskKind>> = {
  RISK_KIND_UNSPECIFIED: "unknown",
  RISK_KIND_NO_COPY: "no-copy",
  RISK_KIND_NO_QUORUM: "no-quorum",
  RISK_KIND_ONE_COPY: "one-copy",
  RISK_KIND_NO_SPARE: "no-spare",
  RISK_KIND_DISK: "disk",
  RISK_KIND_CERTIFICATE: "certificate",
  RISK_KIND_CLOCK: "clock",
  RISK_KIND_LAG: "lag",
  RISK_KIND_DELETES: "deletes",
  RISK_KIND_OPEN_NODE: "open-node",
  RISK_KIND_NO_LINK: "no-link",
  RISK_KIND_MOVE_STALLED: "move-stalled",
  RISK_KIND_SIGN_IN: "sign-in",
  RISK_KIND_PARTIAL_REGION: "partial-region",
  RISK_KIND_DATA_LOST: "data-lost",
  RISK_KIND_NO_REPORT: "no-report",
  RISK_KIND_ROWS_DAMAGED: "rows-damaged",
  RISK_KIND_OUTDATED_NODE: "outdated-node",
};

/** @internal */
export function clusterStatusOf(response: admin.GetClusterStatusResponse__Output): ClusterStatus {
  const { layoutVersion, members, regions, risks } = response;
  return {
    isSafe: risks.length === 0,
    risks: risks.map((risk) => ({ ...risk, kind: KINDS[risk.kind] ?? "unknown" })),
    regions: regions.map((region) => ({
      ...region,
      delays: region.delays.map((delay) => ({ ...delay, silentMs: Number(delay.silentMs) })),
    })),
    members: members.map((member) => ({
      ...member,
      state: STATES[member.state],
      diskTotalBytes: Number(member.diskTotalBytes),
      diskFreeBytes: Number(member.diskFreeBytes),
      dataBytes: Number(member.dataBytes),
      hintsPending: Number(member.hintsPending),
      oldestHintMs: Number(member.oldestHintMs),
      deletesBlockedMs: Number(member.deletesBlockedMs),
      auditAgeMs: Number(member.auditAgeMs),
      certificateExpiresAtMs: Number(member.certificateExpiresAtMs),
      operationsPerSecond: Number(member.operationsPerSecond),
    })),
    layoutVersion: Number(layoutVersion),
  };
}

/** What the checks for risks are given, and what they find. */
import type { Layout } from "../../../topology/index.js";
import type { admin } from "../../../wire/index.js";
import type { MemberReport } from "./member-report.js";

export interface ClusterParts {
  readonly layout: Layout;
  /** The ids of members that some member hears which can be asked. */
  readonly alive: ReadonlySet<string>;
  readonly reports: ReadonlyMap<string, MemberReport>;
  /** The ids of members that were asked for a report, and have sent none in time. */
  readonly silent: ReadonlySet<string>;
  /** The ids of members that had an earlier version than the cluster needs when the asked node last heard them. */
  readonly outdated: ReadonlySet<string>;
  /** The ids of members that the asked node hears, and that run the first release. */
  readonly firstRelease: ReadonlySet<string>;
  /** The most that a clock may be wrong. */
  readonly maxClockDriftMs: number;
  readonly nowMs: number;
}

export interface Risk {
  readonly kind: admin.RiskKind;
  readonly message: string;
  readonly region?: string;
  readonly nodeId?: string;
}

/**
 * Local multi-region clusters of real processes: starts them, emulates the network between their regions, and injects
 * faults. For the `atoll cluster` command, the demo, the benchmarks and the tests.
 */
export { ClusterError, type ClusterErrorCode } from "./cluster-error.js";
export type { Narrator } from "./demo/index.js";
export type { DrillKind, DrillOptions, DrillReport } from "./drill/index.js";
export { findFreeRange } from "./free-ports.js";
export { type ClusterStatus, LocalCluster, type NodeStatus } from "./local-cluster.js";
export { lastVersionUnderWay, movePollMs, pauseUntilLayout } from "./polling.js";
export { builtPrograms, type Programs } from "./programs.js";
export { PartialStart, type StartOptions, startCluster } from "./start-cluster.js";

/** Loaded by those who run one: it brings the clients of a cluster, for which `atoll cluster` does not wait. */
export const loadDemo = () => import("./demo/index.js");
/** The same for drills. */
export const loadDrills = () => import("./drill/index.js");

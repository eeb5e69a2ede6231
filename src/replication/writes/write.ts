/** A write that this node coordinates, from its arrival to its answer. */
import type { VersionVector } from "../../causality/index.js";
import type { PartitionReplica } from "../../replica/index.js";
import type { OperationOptions, Outcome, WriteOperation } from "../operations/operation.js";
import type { QuorumPart } from "../operations/quorum.js";
import type { Pulled } from "../reads/level-pull.js";

export interface Write {
  readonly operation: WriteOperation;
  readonly options: OperationOptions;
  readonly replica: PartitionReplica;
  readonly parts: readonly QuorumPart[];
  /** On the monotonic clock. */
  readonly deadlineMs: number;
  /** The number of the latest fence when the write began, or when the other replicas were last asked about its request id. */
  readonly fences: number;
  /** Called once a retry has minted its dots, so that waiting lookups of other nodes are answered. */
  readonly minted: (() => void) | undefined;
  /** What the level has seen of the rows that the write removes. Others may have removed some of them before. */
  readonly seenAtLevel?: VersionVector | undefined;
  /** What the level knows of each single row that was read first. */
  readonly contexts?: Pulled["contexts"] | undefined;
  /** Set once the rows were read again, because another write had removed them meanwhile. */
  readonly isSecondLook?: boolean;
  readonly done: (outcome: Outcome) => void;
}

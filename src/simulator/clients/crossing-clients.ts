/**
 * Clients that write and read while the partition of their key passes from one step of its move to the next. Nodes go by different
 * layouts then, for some tens of milliseconds, and operations at random times hardly ever meet that.
 */
import type { Layout } from "../../topology/index.js";
import type { ClusterProcesses } from "../cluster/cluster-processes.js";
import type { PlannedCrossing, PlannedOperation } from "../plan/plan.js";

const WRITES = 4;
const WRITE_GAP_MS = 25;
/** A client takes part in so many steps at most, because the checks compare all operations on a key with each other. */
const STEPS_MAX = 4;

interface Values {
  readonly partitionOf: (key: number) => number | undefined;
  /** @param written called if a write is acknowledged */
  readonly run: (planned: PlannedOperation, written?: () => void) => void;
}

export class CrossingClients {
  readonly #cluster: ClusterProcesses;
  readonly #values: Values;
  /** By client, the steps that it still takes part in. */
  readonly #stepsLeft = new Map<PlannedCrossing, number>();

  constructor(cluster: ClusterProcesses, values: Values) {
    this.#cluster = cluster;
    this.#values = values;
  }

  run(planned: PlannedCrossing): void {
    this.#stepsLeft.set(planned, STEPS_MAX);
  }

  /** The first node has stored this layout. */
  layoutChanged({ moves = [], replicaSets, version }: Layout): void {
    for (const [planned, left] of this.#stepsLeft) {
      const partition = this.#values.partitionOf(planned.key);
      const move = moves.find((each) => each.partition === partition && each.since === version);
      if (left === 0 || move === undefined || move.step === "copy") continue;
      this.#stepsLeft.set(planned, left - 1);
      const present = replicaSets[move.partition] ?? [];
      const moving = [...present, ...move.replicas].filter(
        (member) => present.includes(member) !== move.replicas.includes(member),
      );
      for (let write = 0; write < WRITES; write++)
        this.#cluster.world.time.schedule(write * WRITE_GAP_MS, () =>
          this.#cross(planned, moving[write % moving.length]),
        );
    }
  }

  /** One of the two operations is at the planned node, and the local one at a member that gets the partition or gives it up. */
  #cross({ kind: _, readLevel, ...call }: PlannedCrossing, moving: number | undefined): void {
    const at = this.#cluster.nodes.findIndex(({ member }) => member.number === moving);
    const operation = (kind: "put" | "get", level: PlannedCrossing["level"]): PlannedOperation => {
      const node = level === "LOCAL_QUORUM" && at >= 0 ? at : call.node;
      return { ...call, kind, level, node, usesContext: false, readsAgainAt: [] };
    };
    this.#values.run(operation("put", call.level), () => this.#values.run(operation("get", readLevel)));
  }
}

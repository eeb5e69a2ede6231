/**
 * The standard gRPC health service: SERVING exactly while the node takes requests. A service of its own says whether it takes
 * writes, because a balancer that took off all nodes without a quorum would end their reads, too. Watchers learn of a change
 * within a quarter of a second, and of a drain at once.
 */
import type { Server } from "@grpc/grpc-js";
import type { NodeStatus } from "../../node/index.js";
import type { HostedNode } from "../host/node-host.js";
import { HealthService } from "./health-service.js";

const POLL_MS = 250;
/** The whole server, and the service that applications ask for by name. */
const SERVICES = ["", "atoll.kv.v1.KvService"];
/** SERVING while the node takes all writes at the default level. */
const WRITES = "atoll.kv.v1.KvService/writes";

/**
 * Whether a node takes requests: while it is ready, and while it catches up on some partitions. Health checks, `/readyz` and
 * the metrics all go by this.
 */
export function isServing(status: NodeStatus): boolean {
  return status.state === "READY" || status.state === "CATCHING_UP";
}

/** Why the next node may not be restarted yet, as far as this one is concerned. Undefined: it may. `/startupz` goes by this. */
export function startProblemIn({ reason, startProblem, state }: NodeStatus): string | undefined {
  return startProblem ?? (state === "READY" ? undefined : reason);
}

export class Health {
  readonly #service = new HealthService([...SERVICES, WRITES]);
  readonly #node: HostedNode;
  readonly #poll: NodeJS.Timeout;
  #isServing = false;
  #canWrite = false;

  constructor(node: HostedNode) {
    this.#node = node;
    this.#poll = setInterval(() => this.update(), POLL_MS);
  }

  addTo(server: Server): void {
    this.#service.addTo(server);
  }

  /** Looks at the node now. Watchers are told of changes only. */
  update(): void {
    const status = this.#node.status();
    const serving = isServing(status);
    const canWrite = status.writeProblem === "";
    if (serving !== this.#isServing) for (const service of SERVICES) this.#set(service, serving);
    if (canWrite !== this.#canWrite) this.#set(WRITES, canWrite);
    this.#isServing = serving;
    this.#canWrite = canWrite;
  }

  #set(service: string, isWell: boolean): void {
    this.#service.set(service, isWell ? "SERVING" : "NOT_SERVING");
  }

  close(): void {
    clearInterval(this.#poll);
  }
}

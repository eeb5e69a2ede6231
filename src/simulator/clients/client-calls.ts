/**
 * How clients send operations of any kind. If an answer is late or in doubt, they repeat the call with the same request
 * id, at the same or another node, as the SDK does.
 */
import type { KeyAddress, Operation, Outcome } from "../../replication/index.js";
import type { Layout } from "../../topology/index.js";
import type { ClusterProcesses, RunningNode } from "../cluster/cluster-processes.js";
import type { LayoutVersions } from "../invariants/moves.js";
import { type History, mayHaveApplied, type Write } from "../ledgers/history.js";
import type { PlannedCall } from "../plan/plan.js";
import type { CallSession } from "./client-sessions.js";
import type { FirstAttempt, WriteChecks } from "./write-checks.js";

/** An operation with all of its attempts. */
interface Call {
  readonly planned: PlannedCall;
  readonly operation: Operation;
  /** Undefined for reads. */
  readonly requestId: string | undefined;
  readonly name: string;
  /** Where the client records the result. Undefined for reads. */
  readonly told: Pick<Write, "fate" | "endedAtMs"> | undefined;
  readonly session: CallSession | undefined;
  /** Retries that a process takes after this time are ignored, because request ids are kept for a limited time only. */
  readonly lateFromMs: number;
  attempts: number;
  /** The first attempt of a write that reached a node. */
  first: FirstAttempt | undefined;
  /** How many attempts have no answer yet. */
  open: number;
  mayHaveApplied: boolean;
  isDone: boolean;
}

/**
 * Receives an answer. If a member was asked, it also receives that member, and the layouts by which the member went when
 * it took the call and when it answered, and the time at which it was asked.
 */
type Answered = (
  outcome: Outcome,
  askedOf: number | undefined,
  layouts: readonly Layout[],
  askedAtMs?: number,
) => void;

export class ClientCalls {
  readonly #cluster: ClusterProcesses;
  readonly #history: History;
  readonly #retriesWithinMs: number;
  readonly #checks: WriteChecks;
  readonly #tell: (text: string) => void;

  constructor(
    cluster: ClusterProcesses,
    history: History,
    requestIdWindowMs: number,
    checks: WriteChecks,
    tell: (text: string) => void,
  ) {
    this.#cluster = cluster;
    this.#history = history;
    this.#retriesWithinMs = RETRIES_SHARE_OF_WINDOW * requestIdWindowMs;
    this.#checks = checks;
    this.#tell = tell;
  }

  get nowMs(): number {
    return this.#cluster.world.time.nowMs;
  }

  read(
    call: Pick<Call, "planned" | "operation" | "name" | "session">,
    nodeIndex: number,
    answered: Answered,
  ): void {
    this.#attempt(newCall(call, undefined, undefined, Number.POSITIVE_INFINITY), nodeIndex, answered);
  }

  /** Calls back with each answer, until one says that the write was done. */
  write(
    call: Pick<Call, "planned" | "operation" | "name" | "session"> & {
      readonly requestId: string;
      readonly told: Pick<
        Write,
        | "partition"
        | "fate"
        | "endedAtMs"
        | "acksReceived"
        | "fallbackAcks"
        | "answeredAttemptAtMs"
        | "askedOf"
      >;
    },
    written: (outcome: Outcome & { kind: "written" }, answeredBy: number | undefined) => void = () =>
      undefined,
  ): void {
    const { operation, told } = call;
    const address = addressOf(operation);
    told.partition = address && this.#cluster.view.partitionOf(address.bucket, address.key);
    const made = newCall(call, call.requestId, told, this.nowMs + this.#retriesWithinMs);
    this.#attempt(made, call.planned.node, (outcome, answeredBy, _layouts, askedAtMs) => {
      if (told.fate === "acknowledged") return;
      told.endedAtMs = this.nowMs;
      if (outcome.kind === "written") {
        told.fate = "acknowledged";
        told.acksReceived = outcome.acksReceived;
        told.fallbackAcks = outcome.fallbackAcks;
        told.answeredAttemptAtMs = askedAtMs;
        told.askedOf = answeredBy;
        const only = made.attempts === 1 ? made.first : undefined;
        this.#checks.written(call.requestId, call.planned, outcome, only, this.#cluster.view);
        written(outcome, answeredBy);
      }
      // The write is refused only if no attempt is open, because an open one may still be applied.
      else told.fate = made.mayHaveApplied || made.open > 0 ? "unknown" : "refused";
    });
  }

  #attempt(call: Call, nodeIndex: number, answered: Answered): void {
    const node = this.#nodeFor(nodeIndex, call.told === undefined ? "read" : "write");
    if (node === undefined) return this.#waitForNode(call, answered);
    const isRetry = call.attempts > 0;
    const { planned } = call;
    const retry = planned.retries[call.attempts];
    call.attempts++;
    call.open++;
    if (call.told !== undefined) call.told.fate = "unknown";
    this.#tell(`${call.name} at ${node.member.nodeId}${isRetry ? " again" : ""}`);
    let isAnswered = false;
    const session = call.session?.begin();
    const options = {
      consistency: { level: planned.level },
      timeoutMs: planned.timeoutMs,
      requestId: call.requestId,
      isRetry,
      isSloppy: planned.isSloppy,
      isOrdered: planned.isOrdered,
      session: session?.seen,
    };
    const { api } = node;
    const askedAtMs = this.nowMs;
    const execute = (): void => {
      if (!isRetry && call.told !== undefined)
        call.first = this.#checks.attempted(
          node.member.number,
          restingLayout(this.#cluster),
          layoutVersions(this.#cluster),
        );
      const takenBy = api.layout;
      api.execute(call.operation, options, (outcome) => {
        if (isAnswered) throw new Error(`an operation had two outcomes: ${call.name}`);
        isAnswered = true;
        call.open--;
        if (mayHaveApplied(outcome)) call.mayHaveApplied = true;
        if (outcome.kind !== "failed") call.isDone = true;
        session?.saw(outcome);
        this.#history.count(outcome);
        this.#tell(`  ${call.name}: ${inWords(outcome)}`);
        answered(outcome, node.member.number, [takenBy, api.layout], askedAtMs);
      });
    };
    // The call arrives as if over the network: a paused process takes it later, and a dead one never does.
    const arrive = (): void => {
      const { isSuspended } = node.host;
      node.host.runtime.timers.endOfTurn(() => {
        // A suspended machine cannot tell how long a first attempt has waited, and the replicas may have forgotten its retries.
        const isRepeated = isRetry || (isSuspended && call.attempts > 1);
        if (!isRepeated || this.nowMs <= call.lateFromMs) execute();
        else this.#tell(`  ${call.name} comes too late to ${node.member.nodeId}`);
      });
    };
    if (isRetry || planned.lingersMs === 0) arrive();
    else
      this.#cluster.world.time.schedule(planned.lingersMs, () => {
        // The connection ends with the process.
        if (node.isUp && node.api === api) arrive();
      });
    this.#planRetry(call, retry, answered);
  }

  #planRetry(call: Call, retry: PlannedCall["retries"][number] | undefined, answered: Answered): void {
    if (retry === undefined) return;
    this.#cluster.world.time.schedule(retry.afterMs, () => {
      if (!call.isDone) this.#attempt(call, retry.node, answered);
    });
  }

  /** Nothing was sent. A client with retries waits until a node is up. */
  #waitForNode(call: Call, answered: Answered): void {
    this.#tell(`${call.name}: no node is up`);
    const next = call.planned.retries[call.attempts] ?? call.planned.retries.at(-1);
    if (next === undefined || this.nowMs + next.afterMs > call.lateFromMs)
      return answered(UNREACHABLE, undefined, []);
    this.#planRetry(call, next, answered);
  }

  /** The planned node, or the next one that is up. The SDK finds this out by being refused. */
  #nodeFor(index: number, kind: "read" | "write"): RunningNode | undefined {
    const { nodes, outdatedQuorums } = this.#cluster;
    for (let i = 0; i < nodes.length; i++) {
      const node = nodes[(index + i) % nodes.length];
      if (node?.isUp === true && outdatedQuorums.allows(kind, node.api.layout)) return node;
    }
    return undefined;
  }
}

function layoutVersions({ nodes }: ClusterProcesses): LayoutVersions {
  return new Map(nodes.map(({ api, member }) => [member.number, api.layout.version]));
}

/** The layout by which all nodes go that are up. Undefined: they go by several, or partitions are moving. */
export function restingLayout({ nodes }: ClusterProcesses): number | undefined {
  const layouts = nodes.filter(({ isUp }) => isUp).map(({ api }) => api.layout);
  const [first] = layouts;
  const isResting = layouts.every(({ moves, version }) => moves === undefined && version === first?.version);
  return isResting ? first?.version : undefined;
}

const UNREACHABLE: Outcome = { kind: "failed", reason: "NOT_READY", message: "no node is up", metadata: {} };

/** The rest of the window is for calls that still wait inside the cluster, and for fast clocks. */
const RETRIES_SHARE_OF_WINDOW = 0.6;

/** All keys of a batch are of one partition. */
function addressOf(operation: Operation): KeyAddress | undefined {
  if (operation.kind === "range") return undefined;
  return operation.kind === "batch" ? operation.writes[0]?.address : operation.address;
}

function newCall(
  { planned, operation, name, session }: Pick<Call, "planned" | "operation" | "name" | "session">,
  requestId: Call["requestId"],
  told: Call["told"],
  lateFromMs: number,
): Call {
  return {
    planned,
    operation,
    name,
    session,
    requestId,
    told,
    lateFromMs,
    attempts: 0,
    first: undefined,
    open: 0,
    mayHaveApplied: false,
    isDone: false,
  };
}

function inWords(outcome: Outcome): string {
  switch (outcome.kind) {
    case "read":
      return `[${outcome.values.map(({ data, hlc }) => `${data.toString()}@${hlc}`).join(", ")}]`;
    case "written":
      return `written @${outcome.hlc}, ${outcome.acksReceived} acks, ${outcome.fallbackAcks} copies`;
    case "counter":
      return `${outcome.value}`;
    case "flag":
      return outcome.isEnabled ? "on" : "off";
    case "page":
      return `${outcome.rows.length} rows`;
    case "failed":
      return `${outcome.reason} (${outcome.message})`;
  }
}

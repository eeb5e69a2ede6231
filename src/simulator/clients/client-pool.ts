/**
 * The clients of a run, with the keys and values that they read and write. Like a session, each client remembers the
 * last context that it got for every key.
 */
import { actorMember, Context, type Hlc, ZERO_HLC } from "../../causality/index.js";
import { decodeToken, encodeRowKey } from "../../codec/index.js";
import { DataType, type ReadToken } from "../../crdt/index.js";
import type { SeededRandom } from "../../runtime/simulated/index.js";
import { type Layout, viewOf } from "../../topology/index.js";
import type { ClusterProcesses } from "../cluster/cluster-processes.js";
import { checkReadDurable } from "../invariants/durability.js";
import { checkStampAboveRead } from "../invariants/stamps.js";
import type { History, KeyUnderTest, MetLevel, Write } from "../ledgers/history.js";
import { BUCKET, deleteOf, getOf, putOf } from "../plan/operations.js";
import type { Action, PlannedCall, PlannedFault, PlannedOperation } from "../plan/plan.js";
import { BackupClients } from "./backup-clients.js";
import { BatchClients } from "./batch-clients.js";
import { ClientCalls, restingLayout } from "./client-calls.js";
import { type CallSession, ClientSessions } from "./client-sessions.js";
import { CompoundClients } from "./compound-clients.js";
import { CrossingClients } from "./crossing-clients.js";
import { LifetimeClients } from "./lifetime-clients.js";
import { ListedClients } from "./listed-clients.js";
import { RevisionClients } from "./revision-clients.js";
import { ScanClients } from "./scan-clients.js";
import { UserClients } from "./user-clients.js";
import { WatchClients } from "./watch-clients.js";
import { type Disks, WriteChecks } from "./write-checks.js";

interface Known {
  readonly context: Buffer;
  readonly values: readonly string[];
  readonly stamps: ReadonlySet<Hlc>;
}

export class ClientPool {
  readonly #cluster: ClusterProcesses;
  readonly #history: History;
  readonly #disks: Disks;
  readonly #random: SeededRandom;
  readonly #calls: ClientCalls;
  readonly #sessions: ClientSessions;
  readonly #compounds: CompoundClients;
  readonly #lifetimes: LifetimeClients;
  readonly #listed: ListedClients;
  readonly #scans: ScanClients;
  readonly #watches: WatchClients;
  readonly #batches: BatchClients;
  readonly #backups: BackupClients;
  readonly #users: UserClients;
  readonly #revisions: RevisionClients;
  readonly #crossings: CrossingClients;
  readonly #known = new Map<string, Known>();
  #count = 0;

  constructor(
    cluster: ClusterProcesses,
    history: History,
    disks: Disks,
    random: SeededRandom,
    requestIdWindowMs: number,
    tell: (text: string) => void,
  ) {
    this.#cluster = cluster;
    this.#history = history;
    this.#disks = disks;
    this.#random = random;
    this.#sessions = new ClientSessions(disks.clocks);
    const checks = new WriteChecks(disks, cluster);
    this.#calls = new ClientCalls(cluster, history, requestIdWindowMs, checks, tell);
    this.#lifetimes = new LifetimeClients(this.#calls, history, () => this.#requestId());
    this.#listed = new ListedClients(this.#calls, history, () => this.#requestId());
    this.#scans = new ScanClients(cluster, this.#calls, history);
    this.#watches = new WatchClients(cluster, this.#calls, history, tell);
    this.#backups = new BackupClients(cluster, history, disks.clocks, tell);
    this.#users = new UserClients(cluster, history, tell);
    this.#revisions = new RevisionClients(this.#calls, history, () => this.#requestId());
    this.#batches = new BatchClients(this.#calls, history, {
      partitionOf: (name) => this.#partitionOf(name),
      restingLayout: () => restingLayout(cluster),
      newRequestId: () => this.#requestId(),
    });
    this.#crossings = new CrossingClients(cluster, {
      partitionOf: (index) => {
        const key = this.#keyAt(index);
        return key && this.#partitionOf(key.name);
      },
      run: (planned, written) => this.#runOfValue(planned, written),
    });
    this.#compounds = new CompoundClients(this.#calls, history, {
      sessionOf: (planned, name) => this.#sessionOf(planned, name),
      newRequestId: () => this.#requestId(),
    });
  }

  run(planned: Exclude<Action, PlannedFault>): void {
    switch (planned.kind) {
      case "lasting":
      case "glance":
        return this.#lifetimes.run(planned);
      case "update":
      case "look":
        return this.#compounds.run(planned);
      case "enter":
      case "leave":
        return this.#listed.run(planned);
      case "scan":
        return this.#scans.run(planned);
      case "watch":
        return this.#watches.run(planned);
      case "add-user":
      case "remove-user":
        return this.#users.run(planned);
      case "revise":
        return this.#revisions.run(planned);
      case "crossing":
        return this.#crossings.run(planned);
      case "backup":
        return this.#backups.run(planned);
      case "batch":
      case "peek":
        return this.#batches.run(planned);
      default:
        return this.#runOfValue(planned);
    }
  }

  /** The first node has stored this layout. */
  layoutChanged(layout: Layout): void {
    this.#crossings.layoutChanged(layout);
  }

  #keyAt(index: number): KeyUnderTest | undefined {
    return this.#history.keys[index % this.#history.keys.length];
  }

  #runOfValue(planned: PlannedOperation, written?: () => void): void {
    const key = this.#keyAt(planned.key);
    if (key === undefined) return;
    if (planned.kind === "get") this.#read(planned, key);
    else this.#write(planned, planned.kind, key, written);
  }

  #read(planned: PlannedOperation, key: KeyUnderTest): void {
    const startedAtMs = this.#calls.nowMs;
    const name = `c${planned.client} get ${key.name} ${planned.level}`;
    const session = this.#sessionOf(planned, key.name);
    const call = { planned, operation: getOf(key.name, key.type), name, session };
    const partition = this.#partitionOf(key.name);
    const { doubts } = this.#disks.clocks;
    const inDoubt = this.#cluster.nodes.filter(({ member }) => doubts.isIn(member.number, partition));
    this.#calls.read(call, planned.node, (outcome, askedOf, layouts) => {
      if (outcome.kind !== "read" || askedOf === undefined) return;
      const token = tokenOf(key, outcome.context);
      checkReadDurable(this.#disks.clocks, partition, token.live);
      const texts = outcome.values.map(({ data }) => data.toString());
      const stamps = new Set(outcome.values.map(({ hlc }) => hlc));
      this.#remember(planned, key, { context: outcome.context, values: texts, stamps });
      // A node that is no voter passes the read on, perhaps to another region. It goes by its own layouts, which may not be the latest.
      const isVoter = layouts.every((layout) => viewOf(layout).isVoter(partition, askedOf));
      const region = isVoter ? this.#cluster.view.memberByNumber(askedOf)?.region : undefined;
      this.#history.reads.push({
        key,
        isStrict: planned.level === "QUORUM",
        quorumOf: planned.level === "LOCAL_QUORUM" ? region : undefined,
        met: this.#levelOf(planned),
        session: session?.name,
        askedOf,
        isByOthers: !isVoter || inDoubt.some(({ member }) => member.number === askedOf),
        startedAtMs,
        endedAtMs: this.#calls.nowMs,
        values: outcome.values,
        texts,
        stamp: token.hlc,
        token,
      });
      const [node, ...readsAgainAt] = planned.readsAgainAt;
      if (node !== undefined)
        this.#cluster.world.time.schedule(TURNAROUND_MS, () =>
          this.#read({ ...planned, node, readsAgainAt }, key),
        );
    });
  }

  #write(planned: PlannedOperation, kind: "put" | "delete", key: KeyUnderTest, written?: () => void): void {
    const known = planned.usesContext ? this.#known.get(knownName(planned, key)) : undefined;
    if (kind === "delete" && key.type === "multi" && known === undefined) return;
    // A delete with a context does not remove newer values. Reads of strict keys are checked by stamp, so their deletes
    // have no context.
    const used = kind === "delete" && key.type === "register" && key.isStrict ? undefined : known;
    const session = this.#sessionOf(planned, key.name);
    const readStamp = used === undefined ? ZERO_HLC : tokenOf(key, used.context).hlc;
    const write: Write = {
      kind,
      key,
      value: `${kind === "put" ? "v" : "d"}${this.#count++}`,
      requestId: this.#requestId(),
      session: session?.name,
      observed: used?.values,
      ...(used === undefined ? {} : { observedStamps: used.stamps, readStamp }),
      isOrdered: planned.isOrdered,
      startedAtMs: this.#calls.nowMs,
      endedAtMs: Number.POSITIVE_INFINITY,
      fate: "unknown",
      hlc: 0n,
      acksReceived: 0,
      fallbackAcks: 0,
      minter: undefined,
    };
    this.#history.writes.push(write);
    const level = this.#levelOf(planned);
    const operation =
      kind === "put"
        ? putOf(key.name, write.value, key.type, used?.context)
        : deleteOf(key.name, key.type, used?.context);
    const over = used === undefined ? "" : ` over [${used.values.join(",")}]`;
    const name = `c${planned.client} ${kind} ${key.name}=${write.value} ${planned.level}${over}`;
    this.#calls.write(
      { planned, operation, name, session, requestId: write.requestId, told: write },
      (outcome, answeredBy) => {
        this.#written(planned, write, outcome, readStamp);
        if (
          !planned.isSloppy &&
          outcome.context.length > 0 &&
          (kind === "put" || planned.retries.length === 0)
        )
          write.met = level;
        if (answeredBy !== write.minter) write.answeredBy = answeredBy;
        if (written !== undefined) this.#cluster.world.time.schedule(TURNAROUND_MS, written);
      },
    );
  }

  /** @param readStamp the stamp of what the client had read, if it passed the context of that read */
  #written(
    planned: PlannedOperation,
    write: Write,
    outcome: { readonly context: Buffer; readonly hlc: Hlc },
    readStamp: Hlc,
  ): void {
    const minted = this.#disks.dots.mintedBy(write.requestId);
    // A lost disk may lead to several dots. For a put, the context in the answer tells which one is meant.
    const dot = minted.length === 1 ? minted[0] : tokenOf(write.key, outcome.context).live[0];
    write.hlc = outcome.hlc;
    write.minter = dot === undefined ? undefined : actorMember(dot.actor);
    write.holders =
      dot &&
      this.#disks.dots.holdersOf({
        actor: dot.actor,
        counter: dot.counter,
        partition: this.#partitionOf(write.key.name),
      });
    if (planned.level === "LOCAL_QUORUM" && !planned.isSloppy && planned.retries.length === 0)
      write.orderedIn = this.#cluster.view.memberByNumber(write.minter ?? 0)?.region;
    // A delete that found nothing has no context, unless a retry was answered by its receipt.
    if (outcome.context.length === 0) return;
    checkStampAboveRead(outcome.hlc, readStamp);
    const values = write.kind === "put" ? [write.value] : [];
    this.#remember(planned, write.key, { context: outcome.context, values, stamps: new Set([outcome.hlc]) });
  }

  #levelOf({ level }: PlannedOperation): MetLevel {
    const { moves, version } = this.#cluster.view.layout;
    return { level, layoutVersion: moves === undefined ? version : undefined };
  }

  #sessionOf({ client, isOfSession }: PlannedCall, name: string): CallSession | undefined {
    return isOfSession ? this.#sessions.of(client, this.#partitionOf(name)) : undefined;
  }

  #partitionOf(name: string): number {
    return this.#cluster.view.partitionOf(BUCKET, Buffer.from(name));
  }

  #remember(planned: PlannedOperation, key: KeyUnderTest, known: Known): void {
    this.#known.set(knownName(planned, key), known);
  }

  #requestId(): string {
    return Array.from({ length: 4 }, () => this.#random.uint32().toString(16).padStart(8, "0")).join("");
  }
}

/** The time between an answer and the client's next request. */
const TURNAROUND_MS = 1;

const NO_TOKEN: ReadToken = { live: [], context: new Context(), hlc: ZERO_HLC };

function tokenOf(key: KeyUnderTest, context: Buffer): ReadToken {
  if (context.length === 0) return NO_TOKEN;
  return decodeToken(encodeRowKey(DataType[key.type], BUCKET, Buffer.from(key.name)), context);
}

function knownName(planned: PlannedOperation, key: KeyUnderTest): string {
  return `${planned.client} ${key.name}`;
}

/**
 * Reads whole partitions for a backup, each from one of its replicas, and from the next one when that fails. Another region may lack
 * writes of the own one, so it serves only if the own one cannot.
 */
import { setTimeout as sleep } from "node:timers/promises";
import { connectivityState, type CallOptions as GrpcCallOptions } from "@grpc/grpc-js";
import { AdminServiceClient, type admin, adminService } from "../../wire/index.js";
import { firstPageError, PageStream } from "../calls/page-stream.js";
import { arrivedBytes, channelOptions, channelSecurity, closeStub, RENEWED } from "../channels/channel.js";
import { type OwnExpiry, ownExpiryOf } from "../channels/own-expiry.js";
import { withAddress } from "../channels/transport-messages.js";
import { AtollError } from "../errors/atoll-error.js";
import { attemptFailure } from "../errors/attempt-failure.js";
import { moreInformative } from "../errors/failure-messages.js";
import type { ConnectOptions } from "../options/settings.js";
import { authorizationOf, type SignInOptions } from "../options/sign-in.js";
import type { ClusterView } from "../routing/cluster-view.js";
import type { NodeHandle } from "../routing/node-handle.js";
import { countRows, type RowRun } from "./partition-frames.js";

/** What of a partition to read. */
export interface PartitionSelection {
  /** Of an earlier read: only what changed since. */
  readonly since?: Uint8Array;
  readonly bucket?: string;
  readonly prefix?: Uint8Array;
}

/** What a read covers. */
export interface PartitionMoment {
  /** It is the `since` of a later read, of any replica. */
  readonly position: Buffer;
  /** All rows are sent, although `since` was given: no log reaches back to it, or the replica is behind it. */
  readonly isComplete: boolean;
  readonly takenAtMs: number;
  /** The read may lack writes that were acknowledged in these regions. A node of an earlier version names none. */
  readonly unheardRegions?: readonly string[];
  /** Whether the replica has all writes that `since` covers. Undefined: it cannot tell, or no `since` was given. */
  readonly holdsSince?: boolean | undefined;
}

/** Takes the rows of one partition. Its failures end the read: no other replica is asked for them. */
export interface PartitionSink {
  /** A replica begins to send. What another one sent is void: it is of another moment, and was cut off. */
  begin(moment: PartitionMoment): Promise<void>;
  /**
   * An encoded `atoll.admin.v1.ReadPartitionResponse`, and the rows that it has: at least one. The next one waits until it is
   * taken.
   */
  take(frame: Buffer, runs: readonly RowRun[]): Promise<void>;
}

/** How long to wait for a message of a replica, and what gives up on the whole. */
export interface ReadPatience {
  readonly timeoutMs: number;
  readonly signal: AbortSignal;
}

/** Replicas may restart, be behind, or have other reads to do first: all of them are asked so often. */
const ROUNDS_MAX = 8;
const PAUSE_MS_MIN = 250;
const PAUSE_MS_MAX = 8_000;
/**
 * A node may wait two seconds for other replicas, and five for what an earlier read has seen, before it sends anything. A reader that
 * gives up sooner begins that wait anew with each attempt, and its abandoned reads fill the node.
 */
const FIRST_MESSAGE_MS_MIN = 8_000;
/** While rows keep arriving over a slow line, a message is waited for up to so many timeouts more. A new read would begin the partition anew. */
const MORE_TIMEOUTS_MAX = 10;
/**
 * The system of a frozen node still accepts connections, and a handshake is given 20 seconds. A node that has not answered after this
 * time is asked after its neighbours until it has.
 */
const CONNECT_MS = 1_000;

type ReadTerms = Pick<ConnectOptions, "tls"> & SignInOptions;
type AdminStub = InstanceType<typeof AdminServiceClient>;
/** Waits between two rounds of a read, and rejects if the signal comes first. */
type Pause = (ms: number, signal: AbortSignal) => Promise<void>;

export class PartitionReads {
  readonly #view: ClusterView;
  readonly #terms: ReadTerms;
  readonly #ownExpiry: OwnExpiry;
  readonly #pause: Pause;
  readonly #stubs = new Map<NodeHandle, AdminStub>();
  /** The nodes whose latest read has timed out. One whose disk hangs would otherwise cost a timeout for each of its partitions. */
  readonly #silent = new WeakSet<NodeHandle>();
  /** The wait for the first connection to each node. All reads share it, so a frozen node is waited for once. */
  readonly #dialled = new Map<NodeHandle, Promise<void>>();

  constructor(
    view: ClusterView,
    terms: ReadTerms,
    pause: Pause = (ms, signal) => sleep(ms, undefined, { signal }),
  ) {
    this.#view = view;
    this.#terms = terms;
    this.#pause = pause;
    this.#ownExpiry = ownExpiryOf(terms.tls);
  }

  /** @throws AtollError when no replica could send the whole partition; and whatever the sink throws */
  async read(
    partition: number,
    selection: PartitionSelection,
    sink: PartitionSink,
    patience: ReadPatience,
  ): Promise<void> {
    const request: admin.ReadPartitionRequest = {
      partition,
      clusterId: this.#view.clusterId,
      since: Buffer.from(selection.since ?? []),
      bucket: selection.bucket ?? "",
      prefix: Buffer.from(selection.prefix ?? []),
    };
    this.#closeFormer();
    let failure: AtollError | undefined;
    for (let round = 1; ; round += 1) {
      let mayPass = false;
      let isHomeBusy = false;
      await Promise.all(this.#view.routeTo(partition).home.replicas.map((node) => this.#dial(node)));
      const home = this.#view.routeTo(partition).home.replicas;
      const replicas = this.#replicas(partition);
      let earlierCount = 0;
      for (const node of replicas) {
        const isHome = home.includes(node);
        if (isHomeBusy && !isHome) continue;
        let error = await this.#readFrom(node, request, sink, patience);
        if (isHome && error !== undefined && hasBroken(error))
          error = await this.#readFrom(node, request, sink, patience);
        if (error?.code === "DEADLINE_EXCEEDED") this.#silent.add(node);
        else this.#silent.delete(node);
        if (error === undefined) return;
        isHomeBusy ||= isHome && error.reason === "OVERLOADED";
        if (error.code === "CANCELLED" && patience.signal.aborted) throw error;
        // The address is from the layout, so a server that does not know the method is a node of an earlier version.
        if (error.code === "UNIMPLEMENTED") earlierCount += 1;
        else failure = moreInformative(failure, error);
        mayPass ||= !FINAL.has(error.code);
      }
      if (earlierCount > 0 && earlierCount === replicas.length) throw withoutBackups(partition, replicas);
      if (!mayPass || round >= ROUNDS_MAX) throw failure ?? noReplica(partition);
      await this.#pause(Math.min(PAUSE_MS_MAX, PAUSE_MS_MIN * 2 ** round), patience.signal).catch(
        (thrown) => {
          throw AtollError.cancelled(thrown);
        },
      );
      this.#view.refresh();
    }
  }

  close(): void {
    for (const stub of this.#stubs.values()) closeStub(stub);
    this.#stubs.clear();
    this.#dialled.clear();
  }

  /** gRPC would go on dialling the address of a node that has left or moved. */
  #closeFormer(): void {
    for (const [node, stub] of this.#stubs) {
      if (this.#view.nodeOf(node.nodeId) === node) continue;
      closeStub(stub);
      this.#stubs.delete(node);
      this.#dialled.delete(node);
    }
  }

  /** Those of the own region first, by the preference of the layout: it spreads the partitions over the nodes. */
  #replicas(partition: number): readonly NodeHandle[] {
    const { home, away } = this.#view.routeTo(partition);
    const groups = [home.replicas, away.flatMap(({ replicas }) => replicas)];
    const all = groups
      .map((nodes) => putLast(nodes, (node) => this.#silent.has(node)))
      .flatMap((nodes) => putLast(nodes, (node) => isConnecting(this.#stubs.get(node))));
    return putLast(all, (node) => node.isAvoided);
  }

  #dial(node: NodeHandle): Promise<void> {
    const dialled = this.#dialled.get(node) ?? connectBriefly(this.#stub(node));
    this.#dialled.set(node, dialled);
    return dialled;
  }

  /** Why the replica did not send all; undefined: it did. @throws what the sink throws */
  async #readFrom(
    node: NodeHandle,
    request: admin.ReadPartitionRequest,
    sink: PartitionSink,
    patience: ReadPatience,
  ): Promise<AtollError | undefined> {
    const { address } = node;
    const stub = this.#stub(node);
    const stream = new PageStream<Buffer>((options) => openRaw(stub, request, options));
    const next = async (timeoutMs = patience.timeoutMs) => {
      let timeouts = 0;
      const moreMs = (): number => (timeouts++ < MORE_TIMEOUTS_MAX && arrivedBytes(stub) > 0 ? timeoutMs : 0);
      try {
        const frame = await stream.next({ ...patience, timeoutMs, moreMs });
        return frame === undefined ? cutOff() : { frame, ...countRows(frame) };
      } catch (thrown) {
        return firstPageError(thrown);
      }
    };
    let isOver = false;
    try {
      const isIncrement = (request.since?.length ?? 0) > 0;
      const head = await next(Math.max(patience.timeoutMs, isIncrement ? FIRST_MESSAGE_MS_MIN : 0));
      if (head instanceof AtollError) return withAddress(head, address, this.#ownExpiry);
      await sink.begin(momentOf(head.frame));
      let rowsTotal = 0;
      for (let message = head; ;) {
        const { frame, isLast, runs } = message;
        for (const { rows } of runs) rowsTotal += rows;
        if (runs.length > 0) await sink.take(frame, runs);
        isOver = isLast;
        if (isLast) return rowsTotal === message.rowsTotal ? undefined : cutOff();
        const following = await next();
        if (following instanceof AtollError) return withAddress(following, address);
        message = following;
      }
    } finally {
      if (isOver) stream.finish();
      else stream.cancel();
    }
  }

  #stub(node: NodeHandle): AdminStub {
    let stub = this.#stubs.get(node);
    if (stub === undefined) {
      const { tls } = this.#terms;
      stub = new AdminServiceClient(node.address, channelSecurity(tls), {
        ...channelOptions(authorizationOf(this.#terms)),
        ...RENEWED,
      });
      this.#stubs.set(node, stub);
    }
    return stub;
  }
}

/** Resolves when the connection is made or has failed, or after `CONNECT_MS`. The attempt goes on then. Never rejects. */
function connectBriefly(stub: AdminStub): Promise<void> {
  const channel = stub.getChannel();
  const deadlineMs = Date.now() + CONNECT_MS;
  // This begins to connect. It is done once, because it would also revive a channel that was closed meanwhile.
  channel.getConnectivityState(true);
  return new Promise((resolve) => {
    const look = (late?: Error): void => {
      const state = channel.getConnectivityState(false);
      const isUndecided = state === connectivityState.IDLE || state === connectivityState.CONNECTING;
      if (isUndecided && late === undefined) channel.watchConnectivityState(state, deadlineMs, look);
      else resolve();
    };
    look();
  });
}

function isConnecting(stub: AdminStub | undefined): boolean {
  return stub?.getChannel().getConnectivityState(false) === connectivityState.CONNECTING;
}

function putLast(nodes: readonly NodeHandle[], isLast: (node: NodeHandle) => boolean): NodeHandle[] {
  return [...nodes.filter((node) => !isLast(node)), ...nodes.filter(isLast)];
}

const { path, requestSerialize, responseDeserialize } = adminService.ReadPartition;

/** Without decoding the messages. */
function openRaw(stub: AdminStub, request: admin.ReadPartitionRequest, options: GrpcCallOptions) {
  return stub.makeServerStreamRequest(path, requestSerialize, (bytes: Buffer) => bytes, request, options);
}

function momentOf(head: Buffer): PartitionMoment {
  const { holdsSince, isComplete, position, takenAtMs, unheardRegions } = responseDeserialize(head);
  return { position, isComplete, takenAtMs: Number(takenAtMs), unheardRegions, holdsSince };
}

/** The request itself or its user is refused, or the node is of a release that has no such method. */
const FINAL: ReadonlySet<AtollError["code"]> = new Set([
  "INVALID_ARGUMENT",
  "UNIMPLEMENTED",
  "FAILED_PRECONDITION",
  "PERMISSION_DENIED",
  "UNAUTHENTICATED",
]);

/** Whether the connection broke under the read. The node may be well, and answer on a new one. */
function hasBroken(error: AtollError): boolean {
  const { mayHaveArrived, scope } = attemptFailure(error);
  return error.reason === undefined && scope === "node" && mayHaveArrived;
}

function cutOff(): AtollError {
  return new AtollError({
    code: "UNAVAILABLE",
    reason: undefined,
    message: "the node ended the read of a partition before all rows had come",
  });
}

function withoutBackups(partition: number, replicas: readonly NodeHandle[]): AtollError {
  const names = replicas.map(({ nodeId }) => nodeId).join(", ");
  return new AtollError({
    code: "UNIMPLEMENTED",
    reason: undefined,
    message: `partition ${partition} is held only by nodes of a version without backups (${names}): upgrade them, and try again`,
  });
}

function noReplica(partition: number): AtollError {
  return new AtollError({
    code: "UNAVAILABLE",
    reason: undefined,
    message: `the layout names no node that holds partition ${partition}`,
  });
}

/**
 * The operator's client: it asks one named node for its status, lag, hints and digest, and starts repairs. It never
 * fails over, because the answer is about that node.
 */
import type {
  ClientReadableStream,
  ClientUnaryCall,
  CallOptions as GrpcCallOptions,
  requestCallback,
} from "@grpc/grpc-js";
import { AdminServiceClient, type admin, type kv, kvService } from "../../wire/index.js";
import { channelOptions, channelSecurity, closeStub } from "../channels/channel.js";
import { type OwnExpiry, ownExpiryOf } from "../channels/own-expiry.js";
import { withTlsTold } from "../channels/tls-probe.js";
import { isWrongAddress, withAddress } from "../channels/transport-messages.js";
import { AtollError } from "../errors/atoll-error.js";
import { attemptFailure } from "../errors/attempt-failure.js";
import { clientClosed } from "../errors/failure-messages.js";
import { given } from "../options/given.js";
import { onAbort } from "../options/on-abort.js";
import { checkOptions, optionNames, SIGN_IN_OPTIONS } from "../options/option-names.js";
import { checkEndpoint, checkTimeoutMs, TIMEOUT_MS_DEFAULT, type TlsOptions } from "../options/settings.js";
import { authorizationOf, type SignInOptions } from "../options/sign-in.js";
import { AccessAdmin } from "./access-admin.js";
import { BucketAdmin } from "./bucket-admin.js";
import { type AdminCallOptions, LAYOUT_TIMEOUT_MS } from "./call-options.js";
import { type ClusterStatus, clusterStatusOf } from "./cluster-report.js";
import { type ConflictSelection, listConflicts } from "./conflicts.js";
import { LayoutAdmin } from "./layout-admin.js";
import {
  type Blocker,
  type Conflict,
  type DigestProgress,
  type NodeDigest,
  type NodeLag,
  type NodeStatus,
  type PeerHints,
  type RepairProgress,
  STATES,
} from "./reports.js";
import { StreamSilence } from "./stream-silence.js";

/** Which conflicts to list, and what each of the calls for that may set. */
export interface AdminConflictOptions extends AdminCallOptions, ConflictSelection {}

interface AdminDigestOptions extends AdminCallOptions {
  readonly summaryOnly?: boolean;
  /** Hears how far it is, unless the node has an earlier version. */
  readonly onProgress?: (progress: DigestProgress) => void;
}

/** What a repair may set. */
export interface AdminRepairOptions extends AdminCallOptions {
  /** Read every row of the node from its disk first. */
  readonly full?: boolean;
  /** Hears how far it is. */
  readonly onProgress?: (progress: RepairProgress) => void;
}

const CALL = { timeoutMs: true, signal: "signal" } as const;
const CALL_OPTIONS = optionNames<AdminCallOptions>(CALL);
const DIGEST_OPTIONS = optionNames<AdminDigestOptions>({ ...CALL, summaryOnly: "boolean", onProgress: true });
const REPAIR_OPTIONS = optionNames<AdminRepairOptions>({ ...CALL, full: "boolean", onProgress: true });
const CONFLICT_OPTIONS = optionNames<AdminConflictOptions>({
  ...CALL,
  bucket: true,
  prefix: true,
  limit: true,
  values: "boolean",
});

/** A connection to one node for operators. It asks that node and no other: nothing fails over. */
export class AdminClient implements AsyncDisposable {
  readonly #endpoint: string;
  readonly #usesTls: boolean;
  readonly #ownExpiry: OwnExpiry;
  readonly #stub: InstanceType<typeof AdminServiceClient>;
  #isClosed = false;
  /** The users of the cluster, their rights and their tokens. */
  readonly access: AccessAdmin;
  /** Who holds the data, and who is to hold it. */
  readonly layout: LayoutAdmin;
  /** The buckets, and how they are kept. */
  readonly buckets: BucketAdmin;

  /** @internal Use `connectAdmin`. */
  constructor(endpoint: string, tls: TlsOptions | undefined, signIn: SignInOptions) {
    this.#endpoint = endpoint;
    this.#usesTls = tls !== undefined;
    this.#ownExpiry = ownExpiryOf(tls);
    this.#stub = new AdminServiceClient(
      endpoint,
      channelSecurity(tls),
      channelOptions(authorizationOf(signIn)),
    );
    const send: ConstructorParameters<typeof LayoutAdmin>[1] = (options, call, kind) => {
      checkOptions(options, CALL_OPTIONS);
      return this.#call(options, call, kind);
    };
    this.access = new AccessAdmin(this.#stub, send);
    this.layout = new LayoutAdmin(this.#stub, send);
    this.buckets = new BucketAdmin(this.#stub, send);
  }

  /** The node, its partitions and its peers. */
  async status(options: AdminCallOptions = {}): Promise<NodeStatus> {
    checkOptions(options, CALL_OPTIONS);
    const status = await this.#call<admin.GetStatusResponse__Output>(options, (callOptions, done) =>
      this.#stub.getStatus({}, callOptions, done),
    );
    return {
      ...status,
      state: STATES[status.state],
      incarnation: Number(status.incarnation),
      layoutVersion: Number(status.layoutVersion),
      uptimeMs: Number(status.uptimeMs),
      certificateExpiresAtMs: Number(status.certificateExpiresAtMs),
      catchUp: {
        partitions: status.catchUp?.partitions ?? 0,
        fullSyncs: status.catchUp?.fullSyncs ?? 0,
        dotsTotal: Number(status.catchUp?.dotsTotal ?? 0),
        dotsDone: Number(status.catchUp?.dotsDone ?? 0),
        rowsReceived: Number(status.catchUp?.rowsReceived ?? 0),
      },
      purgeBlockers: status.purgeBlockers.map(blockerOf),
      rowsToReclaim: Number(status.rowsToReclaim),
      reclaimBlockers: status.reclaimBlockers.map(blockerOf),
      peers: status.peers.map((peer) => ({
        ...peer,
        incarnation: Number(peer.incarnation),
        lastHeardMs: Number(peer.lastHeardMs),
        queueBytes: Number(peer.queueBytes),
      })),
    };
  }

  /** The whole cluster, as its nodes describe themselves to this one, and what is at risk. */
  async cluster(options: AdminCallOptions = {}): Promise<ClusterStatus> {
    checkOptions(options, CALL_OPTIONS);
    const status = await this.#call<admin.GetClusterStatusResponse__Output>(options, (callOptions, done) =>
      this.#stub.getClusterStatus({}, callOptions, done),
    );
    return clusterStatusOf(status);
  }

  /** How far each replica is behind. */
  async lag(options: AdminCallOptions = {}): Promise<NodeLag> {
    checkOptions(options, CALL_OPTIONS);
    const { nodeId, peers, regions } = await this.#call<admin.GetLagResponse__Output>(
      options,
      (callOptions, done) => this.#stub.getLag({}, callOptions, done),
    );
    return {
      nodeId,
      peers: peers.map((peer) => ({
        ...peer,
        silentMs: Number(peer.silentMs),
        dotsBehind: Number(peer.dotsBehind),
        dotsMissing: Number(peer.dotsMissing),
      })),
      regions: regions.map((region) => ({ ...region, count: Number(region.count) })),
    };
  }

  /** What the node keeps for each of its peers that is away. */
  async hints(options: AdminCallOptions = {}): Promise<readonly PeerHints[]> {
    checkOptions(options, CALL_OPTIONS);
    const { peers } = await this.#call<admin.ListHintsResponse__Output>(options, (callOptions, done) =>
      this.#stub.listHints({}, callOptions, done),
    );
    return peers.map((peer) => ({
      ...peer,
      pending: Number(peer.pending),
      oldestAgeMs: Number(peer.oldestAgeMs),
      estimatedMs: Number(peer.estimatedMs),
      created: Number(peer.created),
      delivered: Number(peer.delivered),
      expired: Number(peer.expired),
      dropped: Number(peer.dropped),
      copiesHeld: Number(peer.copiesHeld),
    }));
  }

  /**
   * Digests of the node's live data, by partition unless `summaryOnly`. The node reads all its rows for that. Without `timeoutMs` it may take as long
   * as it needs, unless it is silent for five seconds; aborting ends it.
   */
  async digest(options: AdminDigestOptions = {}): Promise<NodeDigest> {
    checkOptions(options, DIGEST_OPTIONS);
    checkListener(options.onProgress);
    const request = { isSummaryOnly: options.summaryOnly ?? false };
    const digest = await this.#stream<admin.ReadDigestResponse__Output>(
      { ...options, silenceMs: options.timeoutMs === undefined ? TIMEOUT_MS_DEFAULT : undefined },
      (callOptions) => this.#stub.readDigest(request, callOptions),
      ({ digest, partitionsDone, partitionsTotal, rowsRead }) => {
        if (!digest) options.onProgress?.({ partitionsDone, partitionsTotal, rowsRead: Number(rowsRead) });
      },
    ).then(
      (last) => last.digest,
      (error: AtollError) => {
        if (error.code !== "UNIMPLEMENTED") throw error;
        // A node of an earlier version can only answer at the end.
        return this.#call<admin.GetDigestResponse__Output>(options, (callOptions, done) =>
          this.#stub.getDigest(request, callOptions, done),
        );
      },
    );
    if (!digest) throw AtollError.from(new Error("the node answered without a digest"));
    const { nodeId, partitions, all, rows } = digest;
    return { nodeId, partitions: { ...partitions }, all, rows: Number(rows) };
  }

  /**
   * Compares the node's replicas with those of its peers, and heals what differs. Without `timeoutMs` it may take as long
   * as it needs; aborting ends it.
   */
  async repair(options: AdminRepairOptions = {}): Promise<RepairProgress> {
    checkOptions(options, REPAIR_OPTIONS);
    checkListener(options.onProgress);
    const last = await this.#stream<admin.RepairResponse__Output>(
      options,
      (callOptions) => this.#stub.repair({ isFull: options.full ?? false }, callOptions),
      (step) => options.onProgress?.(progressOf(step)),
    );
    return progressOf(last);
  }

  /**
   * What last-write-wins discarded on the node, in the buckets that keep a conflict log: newest first, page by page as the
   * caller goes on. Each page is a call of its own, to which `timeoutMs` applies.
   */
  conflicts(options: AdminConflictOptions = {}): AsyncGenerator<Conflict, void, undefined> {
    checkOptions(options, CONFLICT_OPTIONS);
    return listConflicts(options, (request) =>
      this.#call<admin.ListConflictsResponse__Output>(options, (callOptions, done) =>
        this.#stub.listConflicts(request, callOptions, done),
      ),
    );
  }

  /**
   * Removes a member that is dead for good; the node asked must reach a majority of the others. The member's number is
   * never used again, and should it come back, it is refused. Resolves once the node asked has the new layout durably.
   * The others learn of it from that node.
   * @throws AtollError FAILED_PRECONDITION with REMOVAL_REFUSED when that is not safe, INVALID_ARGUMENT for no member.
   */
  async removeMember(
    nodeId: string,
    options: AdminCallOptions = {},
  ): Promise<{ readonly layoutVersion: number }> {
    checkOptions(options, CALL_OPTIONS);
    const { layoutVersion } = await this.#call<admin.RemoveMemberResponse__Output>(
      { ...options, timeoutMs: options.timeoutMs ?? LAYOUT_TIMEOUT_MS },
      (callOptions, done) => this.#stub.removeMember({ nodeId }, callOptions, done),
      "change",
    ).catch((error: AtollError) => {
      throw withRemovalState(error);
    });
    return { layoutVersion: Number(layoutVersion) };
  }

  /**
   * Lets an upgraded cluster use all that its version knows. From then on, no node can go back to an earlier version. Resolves once
   * the level is on the disk of this node, and the other members have confirmed it or have had two seconds for that.
   * `nodesLacking` names the members that are away or have not confirmed it.
   * @throws AtollError FAILED_PRECONDITION with NOT_FINALIZED while a member is away or has an earlier version. The message names it.
   */
  async finalize(
    options: AdminCallOptions = {},
  ): Promise<{ readonly level: number; readonly nodesLacking: readonly string[] }> {
    checkOptions(options, CALL_OPTIONS);
    const { level, nodesLacking } = await this.#call<admin.FinalizeResponse__Output>(
      options,
      (callOptions, done) => this.#stub.finalize({}, callOptions, done),
      "change",
    );
    return { level, nodesLacking };
  }

  /** @internal The result has the client address of each member, by its id. */
  async addresses(options: AdminCallOptions = {}): Promise<ReadonlyMap<string, string>> {
    const layout = await this.#clientLayout(options);
    return new Map(layout?.members.map(({ clientAddress, nodeId }) => [nodeId, clientAddress]));
  }

  /** @internal The result has the ids of the replicas of each partition. It is empty unless the node has the layout of this version. */
  async replicaSets(version: number, options: AdminCallOptions = {}): Promise<string[][]> {
    const layout = await this.#clientLayout(options);
    if (!layout || Number(layout.version) !== version) return [];
    const ids = new Map(layout.members.map(({ nodeId, number }) => [number, nodeId]));
    return layout.replicaSets.map(({ members }) => members.flatMap((number) => ids.get(number) ?? []));
  }

  /** @internal Whether the node has a later layout. The node asks no other member, and sends nothing while it has none. */
  async hasLayoutAfter(version: number, options: AdminCallOptions = {}): Promise<boolean> {
    return Boolean(await this.#clientLayout(options, { knownVersion: version }));
  }

  async #clientLayout(
    options: AdminCallOptions,
    request: kv.GetLayoutRequest = {},
  ): Promise<kv.GetLayoutResponse__Output["layout"]> {
    const { path, requestSerialize, responseDeserialize } = kvService.GetLayout;
    const { layout } = await this.#call<kv.GetLayoutResponse__Output>(options, (callOptions, done) =>
      this.#stub.makeUnaryRequest(path, requestSerialize, responseDeserialize, request, callOptions, done),
    );
    return layout;
  }

  /** Refuses further calls, and closes the connection. It does not wait for calls under way, which may fail. Idempotent. */
  async close(): Promise<void> {
    this.#isClosed = true;
    closeStub(this.#stub);
  }

  /** `close`, for `await using`. */
  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  /** @throws AtollError CANCELLED if the signal has fired, FAILED_PRECONDITION if the client is closed */
  #checkWanted(signal: AbortSignal | undefined): void {
    if (signal?.aborted) throw AtollError.cancelled(signal.reason);
    if (this.#isClosed) throw clientClosed("connectAdmin");
  }

  /** @param kind The failure of a change says whether it may have been made. */
  async #call<Reply>(
    options: AdminCallOptions,
    send: (options: GrpcCallOptions, done: requestCallback<Reply>) => ClientUnaryCall,
    kind?: "change",
  ): Promise<Reply> {
    const timeoutMs = checkTimeoutMs(options.timeoutMs ?? TIMEOUT_MS_DEFAULT);
    const { signal } = options;
    this.#checkWanted(signal);
    let unheed: (() => void) | undefined;
    try {
      return await new Promise<Reply>((resolve, reject) => {
        const call = send({ deadline: new Date(Date.now() + timeoutMs) }, (error, reply) => {
          if (error !== null) reject(signal?.aborted ? AtollError.cancelled(signal.reason) : error);
          else if (reply === undefined) reject(new Error("the node answered with no message"));
          else resolve(reply);
        });
        unheed = signal === undefined ? undefined : onAbort(signal, () => call.cancel());
      });
    } catch (thrown) {
      const error = await this.#told(thrown);
      const isInDoubt = kind === "change" && attemptFailure(error).mayHaveArrived && !isWrongAddress(error);
      throw isInDoubt ? error.asMaybeApplied() : error;
    } finally {
      unheed?.();
    }
  }

  /** Reads a stream to its end, and resolves to its last message. With `silenceMs`, it fails if the node sends nothing for so long. */
  async #stream<Step>(
    { signal, silenceMs, timeoutMs }: AdminCallOptions & { readonly silenceMs?: number | undefined },
    begin: (options: GrpcCallOptions) => ClientReadableStream<Step>,
    onStep: (step: Step) => void,
  ): Promise<Step> {
    this.#checkWanted(signal);
    const call = begin(
      timeoutMs === undefined ? {} : { deadline: new Date(Date.now() + checkTimeoutMs(timeoutMs)) },
    );
    const unheed = signal === undefined ? undefined : onAbort(signal, () => call.cancel());
    const silence = silenceMs === undefined ? undefined : new StreamSilence(call, silenceMs);
    try {
      let last: Step | undefined;
      for await (const step of call) {
        last = step;
        onStep(step);
        silence?.heard();
      }
      if (last === undefined) throw new Error("the node answered with no message");
      return last;
    } catch (thrown) {
      throw signal?.aborted ? AtollError.cancelled(signal.reason) : await this.#told(thrown);
    } finally {
      silence?.close();
      unheed?.();
      // After a silence, or if `onStep` has thrown, the node would go on with its work.
      call.cancel();
    }
  }

  async #told(thrown: unknown): Promise<AtollError> {
    const error = AtollError.from(thrown);
    const told = AtollError.from(await withTlsTold(error, this.#endpoint, this.#usesTls));
    return withAddress(told, this.#endpoint, this.#ownExpiry);
  }
}

function checkListener(onProgress: unknown): void {
  if (onProgress !== undefined && typeof onProgress !== "function")
    throw AtollError.invalid(
      "onProgress",
      `onProgress is ${given(onProgress)}: give a function, or leave it out`,
    );
}

/** A node that answers says itself what it did. */
function withRemovalState(error: AtollError): AtollError {
  const { code, reason, metadata, maybeApplied, message, cause } = error;
  if (reason !== undefined) return error;
  const state = maybeApplied
    ? "it may have removed the member: ask again, and it says so"
    : "nothing was done";
  return new AtollError({ code, reason, metadata, message: `${message}; ${state}`, maybeApplied, cause });
}

function blockerOf(blocker: admin.Blocker__Output): Blocker {
  return { ...blocker, blockingMs: Number(blocker.blockingMs) };
}

function progressOf(step: admin.RepairResponse__Output): RepairProgress {
  const { rowsHealed, rowsLost, rowsRepaired, rowsWaiting, ...rest } = step;
  const lost = Number(rowsLost) > 0 ? { rowsLost: Number(rowsLost) } : {};
  const waiting = rowsWaiting > 0 ? { rowsWaiting } : {};
  return { ...rest, rowsRepaired: Number(rowsRepaired), rowsHealed: Number(rowsHealed), ...lost, ...waiting };
}

/**
 * A connection to the admin service of one node, on its client port.
 * @param endpoint host:port
 * @param tls for nodes that serve over TLS
 * @param signIn for clusters with users
 * @throws AtollError INVALID_ARGUMENT for an endpoint that cannot be. Connecting itself happens at the first call.
 */
export function connectAdmin(endpoint: string, tls?: TlsOptions, signIn: SignInOptions = {}): AdminClient {
  checkOptions(signIn, SIGN_IN_OPTIONS);
  return new AdminClient(checkEndpoint(endpoint), tls, signIn);
}

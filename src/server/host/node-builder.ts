/** Builds nodes on the real runtime: this machine's clocks, disk and network. */
import {
  AUDIT_INTERVAL_MS,
  CATCH_UP_PAGE_BYTES,
  createNode,
  type NodeApi,
  type NodeEnd,
  type NodeSettings,
} from "../../node/index.js";
import type { Log } from "../../runtime/index.js";
import {
  FolderHistory,
  GrpcTransport,
  limitsFor,
  NodeDisk,
  NodeRandom,
  NodeTimers,
  PauseWatchingClock,
} from "../../runtime/node/index.js";
import type { Layout } from "../../topology/index.js";
import { BindError } from "../bind-error.js";
import { formatHostPort, type HostPort } from "../config/addresses.js";
import type { ServerConfig } from "../config/server-config.js";
import type { Credentials } from "../config/tls.js";
import { longestMessage } from "../limits.js";
import { admission, type JoinAudit } from "./admission.js";
import type { ClaimCheck } from "./founding.js";
import type { BuiltNode } from "./node-life.js";
import { type PeerCheck, peerCheck } from "./peer-certificate.js";

/** What differs from one node of a server to the next. */
export interface NodePlan {
  /** Where the peers reach it. */
  readonly listen: HostPort;
  /** The layout, once the port that was bound is known. */
  readonly layoutAt: (peerPort: number) => Layout;
  readonly minimumIncarnation: number;
  /** Where it reaches peers at present, by id, if not at their addresses in the layout. */
  readonly peerAddresses: () => Readonly<Record<string, string>>;
  readonly onEnd: (end: NodeEnd) => void;
  /** See `NodeSettings`. */
  readonly describeSelf: () => Buffer;
}

interface ListeningNode extends BuiltNode {
  readonly peerPort: number;
}

/** Builds a node that is not started; its peer port listens. Rejects with `BindError`, leaving nothing open. */
export type NodeBuilder = (plan: NodePlan) => Promise<ListeningNode>;

/** @param claimOf see `ClaimCheck` */
export function realNodes(
  config: ServerConfig,
  credentials: Credentials,
  log: Log,
  claimOf: ClaimCheck,
  audit: JoinAudit,
): NodeBuilder {
  const history = new FolderHistory(config.dataFolder);
  return async ({ describeSelf, listen, layoutAt, minimumIncarnation, onEnd, peerAddresses }) => {
    let check: PeerCheck | undefined;
    let built: NodeApi | undefined;
    const regionOf = (id: string) => built?.layout.members.find(({ nodeId }) => nodeId === id)?.region;
    const transport = new GrpcTransport({
      listenAddress: formatHostPort(listen),
      serverCredentials: credentials.peersAccepted,
      channelCredentials: credentials.peersDialled,
      log,
      checkPeer: (hello, certificate) => {
        const claim = built && claimOf(hello, built.layout);
        if (claim !== undefined) onEnd({ kind: "identity-refused", message: claim });
        return check?.(hello, certificate);
      },
      join: admission({
        node: () => built,
        isSignInRequired: config.auth.isRequired,
        peerAddresses,
        audit,
      }),
      isCompressedTo: ({ nodeId }) =>
        config.compressesBetweenRegions && regionOf(nodeId) !== regionOf(config.nodeId),
      limits: limitsFor(longestMessage(config.limits)),
    });
    const peerPort = await transport.listen().catch(async (error: unknown) => {
      await closed(transport);
      throw new BindError("peer", listen, error);
    });
    const clock = new PauseWatchingClock();
    try {
      const [timers, random] = [new NodeTimers(), new NodeRandom()];
      const disk = new NodeDisk(config.dataFolder, log, history, config);
      const runtime = { clock, timers, random, disk, transport, log };
      const layout = layoutAt(peerPort);
      const placed = { layout, minimumIncarnation, peerAddressOverrides: peerAddresses() };
      const settings = { ...nodeSettings(config), ...placed, describeSelf };
      const node = createNode(runtime, settings, onEnd);
      built = node;
      check = peerCheck({
        layout: () => node.layout,
        peerAddresses,
        isRequired: config.auth.isRequired,
        log,
      });
      // A node that could not start leaves its transport to us.
      const release = () => {
        clock.close();
        return closed(transport).finally(() => disk.close());
      };
      return { node, peerPort, release };
    } catch (error) {
      clock.close();
      await closed(transport);
      throw error;
    }
  };
}

function nodeSettings(
  config: ServerConfig,
): Omit<NodeSettings, "layout" | "minimumIncarnation" | "peerAddressOverrides"> {
  return {
    nodeId: config.nodeId,
    isRejoining: config.isRejoining,
    fsync: config.fsync,
    fsyncIntervalMs: config.fsyncIntervalMs,
    maxClockDriftMs: config.maxClockDriftMs,
    auditIntervalMs: AUDIT_INTERVAL_MS,
    requestIdWindowMs: config.requestIdWindowMs,
    logWindowMs: config.logWindowMs,
    maxHintWindowMs: config.maxHintWindowMs,
    hintBudgetBytes: config.hintBudgetBytes,
    fallbackBytesMax: config.fallbackBytesMax,
    catchUpBytesPerSecond: config.catchUpBytesPerSecond,
    copiesGiveWay: config.copiesGiveWay,
    catchUpPageBytes: CATCH_UP_PAGE_BYTES,
    rowCacheBytes: config.rowCacheBytes,
    conflictLog: config.conflictLog,
    maxSiblings: config.limits.siblings,
    defaultTtlsMs: config.defaultTtlsMs,
    isOrdered: config.isOrdered,
    maxOperationsInFlight: config.limits.operationsInFlight,
    watchedPartitionsMax: config.limits.watchedPartitions,
  };
}

function closed(transport: GrpcTransport): Promise<void> {
  return new Promise((done) => transport.close(done));
}

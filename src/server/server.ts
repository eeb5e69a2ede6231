/**
 * One server: a node, kept alive, behind its three ports. What starts here is stopped here, in the reverse order, and
 * a start that fails leaves nothing open.
 *
 *     client port (gRPC) ──┐
 *     admin port (HTTP) ───┼──▶ NodeHost ──▶ node ──▶ peer port, disk
 *     health, metrics ─────┘
 */

import { createRequire } from "node:module";
import { resolve } from "node:path";
import type { ServerCredentials } from "@grpc/grpc-js";
import * as z from "zod";
import type { NodeApi, NodeStatus } from "../node/index.js";
import type { Log } from "../runtime/index.js";
import type { Layout, Member } from "../topology/index.js";
import { readAdminToken } from "./access/admin-token.js";
import { AuditLog } from "./access/audit-log.js";
import { RateLimits } from "./access/rate-limits.js";
import { SignIn } from "./access/sign-in.js";
import { Health, startProblemIn } from "./admin/health.js";
import { AdminHttp } from "./admin/http.js";
import { ServerMetrics } from "./admin/metrics.js";
import { describeSelf, encodeReport } from "./admin/status/member-report.js";
import { ClientPort } from "./client-port.js";
import { formatHostPort, type HostPort } from "./config/addresses.js";
import { authorityFaults, certificateFaults, hostsOf } from "./config/certificate-faults.js";
import { Certificates } from "./config/certificates.js";
import { clusterIdOf, keptRejoining, layoutOf, noteStore } from "./config/cluster-layout.js";
import { QUARANTINE_ALL, refuseCoresFolder, savesEveryRow } from "./config/cores-folder.js";
import { exposures } from "./config/exposure.js";
import { completeConfig, type GivenConfig } from "./config/given-config.js";
import type { ClusterConfig, ListenerName, ServerConfig } from "./config/server-config.js";
import { makeCredentials } from "./config/tls.js";
import { Console } from "./console/console.js";
import { DiskWatch } from "./host/disk-watch.js";
import { type ClaimCheck, claimCheck } from "./host/founding.js";
import { type Joined, joinCluster, withoutJoining } from "./host/joining.js";
import { type NodeBuilder, realNodes } from "./host/node-builder.js";
import { type FinalEnd, NodeHost, type Rescue, type RescuedEnd } from "./host/node-host.js";
import { writeQuarantine } from "./host/quarantine-file.js";
import { Signal } from "./host/signal.js";
import { CallsInFlight } from "./requests/unary-call.js";
import { openLog } from "./server-log.js";

export interface AtollServerOptions {
  /** Instead of the log that the configuration names. */
  readonly log?: Log;
  /** How nodes are built, instead of on this machine's disk and network. For tests. */
  readonly buildNode?: NodeBuilder;
  /** Ends a start that still waits for the cluster that the node is to join, or reads its store. */
  readonly signal?: AbortSignal;
  /** The data folder of the host, if the node is one of its cores, and the host has drawn the id of the cluster. See `claimCheck`. */
  readonly foundingHostFolder?: string | undefined;
  /** The member list has only the cores of this node's host, and the host has made it. So no operator can add the members that it lacks. */
  readonly isListOfOwnCores?: boolean | undefined;
  /** The server calls it when its node begins to write a quarantine, which may take long. The server ends afterwards. */
  readonly onQuarantine?: (() => void) | undefined;
  /**
   * The first core of a host has this, and calls it for each request of `/startupz`. It resolves with the name of another core that has to be
   * waited for and the reason, or with undefined. It never rejects.
   */
  readonly otherCoresProblem?: (() => Promise<string | undefined>) | undefined;
}

/** Why a server came to its end. */
export type ServerEnd =
  | { readonly kind: "stopped" }
  /** It serves nothing any more: stop it. */
  | FinalEnd;

const manifest: unknown = createRequire(import.meta.url)("atolldb/package.json");
/** The same in sources and in what was compiled of them. */
const PACKAGE_VERSION = z.object({ version: z.string() }).parse(manifest).version;

/** How long requests in flight may take to end when the server stops. */
const DRAIN_LIMIT_MS = 5_000;

export class AtollServer {
  readonly config: ServerConfig;
  readonly #log: Log;
  readonly #host: NodeHost;
  readonly #health: Health;
  readonly #metrics: ServerMetrics;
  readonly #disk: DiskWatch;
  readonly #calls = new CallsInFlight();
  readonly #ended = new Signal<ServerEnd>();
  readonly #ports: Record<ListenerName, number>;
  readonly #certificates: Certificates | undefined;
  /** Placed once: it takes a while in a large cluster. */
  #layout: Layout | undefined;
  #peerAddresses: ServerConfig["peerAddresses"];
  #signIn: SignIn | undefined;
  #admin: AdminHttp | undefined;
  #clients: ClientPort | undefined;
  #stopped: Promise<void> | undefined;

  private constructor(
    config: ServerConfig,
    placed: (ports: Readonly<Record<ListenerName, number>>) => Layout,
    buildNode: NodeBuilder,
    {
      certificates,
      log,
      onQuarantine,
    }: { readonly certificates: Certificates | undefined; readonly log: Log } & Pick<
      AtollServerOptions,
      "onQuarantine"
    >,
  ) {
    const { client, peer, admin } = config.listen;
    this.config = config;
    this.#peerAddresses = config.peerAddresses;
    this.#log = log;
    this.#ports = { client: client.port, peer: peer.port, admin: admin.port };
    this.#host = new NodeHost({
      log,
      slowFromMs: config.log.slowFromMs,
      isRejoining: config.isRejoining,
      rescue: (node, why) => {
        onQuarantine?.();
        return rescue(config, node, why, log);
      },
      onOver: (end) => this.#ended.fire(end),
      build: async (minimumIncarnation, onEnd) => {
        const layoutAt = (port: number): Layout => {
          this.#layout ??= placed({ ...this.#ports, peer: port });
          return this.#layout;
        };
        const listen: HostPort = { host: peer.host, port: this.#ports.peer };
        const peerAddresses = () => this.#peerAddresses;
        const describe = (): Buffer => this.#describeSelf();
        const built = await buildNode({
          ...{ listen, layoutAt, minimumIncarnation, peerAddresses, onEnd },
          describeSelf: describe,
        });
        this.#ports.peer = built.peerPort;
        return built;
      },
    });
    this.#health = new Health(this.#host);
    this.#certificates = certificates;
    this.#disk = new DiskWatch({
      folder: config.dataFolder,
      reserveBytes: config.diskReserveBytes,
      openTables: config.openTables,
      log,
      looked: ({ state }) => this.#host.setDiskLow(state === "low"),
    });
    this.#metrics = new ServerMetrics(this.#host, {
      nodeId: config.nodeId,
      region: regionOf(config),
      certificates,
      disk: this.#disk,
    });
  }

  /**
   * Opens the ports, then the node; resolves once requests can be taken. The node may still wait for its peers: see
   * `status`. Rejects with `ConfigError`, `BindError`, or what the node says of its data folder.
   */
  static async start(given: GivenConfig, options: AtollServerOptions = {}): Promise<AtollServer> {
    const complete = completeConfig(given);
    // A program that runs the node may change its working directory later.
    const asked = { ...complete, dataFolder: resolve(complete.dataFolder) };
    let { nodeId } = asked;
    const log = options.log ?? openLog(() => nodeId, asked.log);
    await refuseCoresFolder(asked.dataFolder);
    const { adminTokenFile } = asked.auth;
    const adminToken = adminTokenFile === undefined ? undefined : await readAdminToken(adminTokenFile);
    const certificates = asked.tls && (await Certificates.open(asked.tls, log));
    tellFaults(asked, certificates, log);
    certificates?.onChange(() => tellFaults(asked, certificates, log));
    const credentials = makeCredentials(certificates, certificates?.clientAuthority);
    const { claimOf, config, layoutAt, members } = await placeIn(
      asked,
      { credentials: credentials.peersDialled, adminToken, certificateFaults: faultsOf(asked, certificates) },
      log,
      options,
    ).catch((error: unknown) => {
      certificates?.close();
      throw error;
    });
    nodeId = config.nodeId;
    for (const exposure of exposures(config, certificates?.files.cert, members)) log.warn({}, exposure);
    const buildNode = options.buildNode ?? realNodes(config, credentials, log, claimOf, new AuditLog(log));
    const { onQuarantine } = options;
    const server = new AtollServer(config, layoutAt, buildNode, { certificates, log, onQuarantine });
    try {
      await server.#open(credentials.clients, options);
      if (config.cluster.kind === "single") await noteStore(config.dataFolder, config.dataFolder);
      if (options.isListOfOwnCores !== true) tellUnlisted(config, server.#host.layout, log);
      return server;
    } catch (error) {
      await server.stop();
      throw error;
    }
  }

  /** host:port of each listener, with the ports that were bound. */
  get addresses(): Readonly<Record<ListenerName, string>> {
    const of = (name: ListenerName) =>
      formatHostPort({ host: this.config.listen[name].host, port: this.#ports[name] });
    return { client: of("client"), peer: of("peer"), admin: of("admin") };
  }

  /** Resolves when it was stopped, or when the node came to an end for good; the owner then stops it. */
  get ended(): Promise<ServerEnd> {
    return this.#ended.fired;
  }

  status(): NodeStatus {
    return this.#host.status();
  }

  /** Why `/startupz` waits for this node, or undefined if it does not. Other cores of the host do not count here. */
  startProblem(): string | undefined {
    return startProblemIn(this.status());
  }

  /** Reads the certificate files at once, and not when it looks at them next. Never rejects. */
  async readCertificates(): Promise<void> {
    await this.#certificates?.look();
  }

  /** Reaches peers there from now on: by id, if not at their addresses in the layout. */
  setPeerAddresses(addresses: ServerConfig["peerAddresses"]): void {
    this.#peerAddresses = addresses;
    this.#host.reachPeersAt(addresses);
  }

  /**
   * Drains and stops: health says NOT_SERVING, new operations are refused, those in flight have five seconds; then
   * the connections and the node are closed. Idempotent, never rejects.
   */
  stop(): Promise<void> {
    this.#stopped ??= this.#stop();
    return this.#stopped;
  }

  async #open(
    clientCredentials: ServerCredentials,
    { otherCoresProblem, signal }: AtollServerOptions,
  ): Promise<void> {
    const { config } = this;
    const identity = { nodeId: config.nodeId, region: regionOf(config) };
    const shared = { node: this.#host, identity, version: PACKAGE_VERSION };
    const observe = this.#metrics.observe.bind(this.#metrics);
    const countItems = this.#metrics.countItems.bind(this.#metrics);
    const audit = new AuditLog(this.#log);
    const { nodeId } = config;
    const signIn = new SignIn({
      config: config.auth,
      nodeId,
      node: this.#host,
      audit,
      limits: new RateLimits({
        operations: config.limits.userOperationsPerSecond,
        bytes: config.limits.userBytesPerSecond,
      }),
    });
    this.#signIn = signIn;
    const pages = new Console({
      node: this.#host,
      nodeId,
      maxClockDriftMs: config.maxClockDriftMs,
      showsKeysToUsersOnly: config.tls?.clientCa !== undefined,
    });
    const admin = await AdminHttp.listen(
      {
        ...shared,
        metrics: this.#metrics,
        tls: this.#certificates,
        signIn,
        console: pages.answer.bind(pages),
        otherCoresProblem,
      },
      config.listen.admin,
    );
    this.#admin = admin.http;
    this.#ports.admin = admin.port;
    const clients = await ClientPort.listen(
      {
        ...shared,
        limits: config.limits,
        calls: this.#calls,
        observe,
        moves: this.#metrics.moves,
        countItems,
        health: this.#health,
        credentials: clientCredentials,
        reflection: config.reflection,
        openTables: config.openTables,
        log: this.#log,
        audit,
        isSignInRequired: config.auth.isRequired,
        certificates: this.#certificates,
        maxClockDriftMs: config.maxClockDriftMs,
        signIn,
      },
      config.listen.client,
    );
    this.#clients = clients.clients;
    this.#ports.client = clients.port;
    const leave = (): void => void this.#host.stop();
    signal?.addEventListener("abort", leave, { once: true });
    if (signal?.aborted === true) leave();
    await this.#host.start().finally(() => signal?.removeEventListener("abort", leave));
    await this.#disk.look();
    this.#health.update();
  }

  /** What other members are told when an operator asks them about the cluster. */
  #describeSelf(): Buffer {
    return encodeReport(
      describeSelf({
        node: this.#host,
        region: regionOf(this.config),
        version: PACKAGE_VERSION,
        disk: this.#disk.usage,
        traffic: this.#metrics.traffic,
        certificates: this.#certificates,
        hosts: hostsOf(this.config),
        auth: this.config.auth,
        lacksJwtKeys: this.#signIn?.lacksJwtKeys ?? false,
      }),
    );
  }

  async #stop(): Promise<void> {
    this.#host.drain();
    this.#health.update();
    await this.#clients?.close(DRAIN_LIMIT_MS);
    await this.#host.stop();
    this.#health.close();
    await this.#admin?.close();
    await this.#disk.close();
    this.#metrics.close();
    this.#signIn?.close();
    this.#certificates?.close();
    this.#ended.fire({ kind: "stopped" });
  }
}

interface Placed {
  readonly config: ServerConfig;
  readonly layoutAt: (ports: Readonly<Record<ListenerName, number>>) => Layout;
  /** Without those that may have joined a cluster which this node describes. */
  readonly members: readonly Member[];
  readonly claimOf: ClaimCheck;
}

/** The cluster that a server is in: the one that it describes, or the one that it joins, which may choose the node's id. */
async function placeIn(
  config: ServerConfig,
  showing: Parameters<typeof joinCluster>[2],
  log: Log,
  { foundingHostFolder, signal }: AtollServerOptions,
): Promise<Placed> {
  const { cluster } = config;
  if (cluster.kind === "join")
    return placedAs(await joinCluster(config, cluster, showing, log, signal), config, cluster, log);
  const last = await withoutJoining(config, log);
  if (last !== undefined && cluster.kind === "single") return placedAs(last, config, cluster, log);
  const isRejoining = await keptRejoining(config);
  const clusterId = await clusterIdOf(config);
  const claimOf = await claimCheck(config, foundingHostFolder, log);
  const members = cluster.kind === "members" ? cluster.members : [];
  return {
    config: { ...config, isRejoining },
    layoutAt: (ports) => layoutOf(config, cluster, clusterId, ports),
    members,
    claimOf,
  };
}

/** A node keeps the id and the region that it has joined with. */
function placedAs(
  { layout, nodeId }: Joined,
  config: ServerConfig,
  cluster: Exclude<ClusterConfig, { kind: "members" }>,
  log: Log,
): Placed {
  const { members } = layout;
  const { region } = members.find((member) => member.nodeId === nodeId) ?? cluster;
  if (region !== cluster.region)
    log.warn(
      { region },
      "the node stays in the region that it has joined: the configuration has another name",
    );
  const joined = { ...config, nodeId, cluster: { ...cluster, region } };
  return { config: joined, layoutAt: () => layout, members, claimOf: () => undefined };
}

/** Saves what only this node has, and says where it is. */
async function rescue(
  { dataFolder, nodeId }: ServerConfig,
  node: Pick<NodeApi, "unreplicated">,
  why: RescuedEnd["kind"],
  log: Log,
): Promise<Rescue> {
  const isAll = savesEveryRow(dataFolder);
  const more = isAll
    ? ""
    : `a copy on a member that is away counts as held, so keep this folder until that member is back, and start this node again if that member is removed; if a member has lost its disk since this node ran, create the file ${QUARANTINE_ALL} in this folder and start the node again, which saves every row; `;
  const rejoin =
    why === "removed"
      ? `${more}to use this machine again, start a node with an empty data folder and --join`
      : `move ${dataFolder} aside (with --cores, the folder of the whole host), start the node again while other members run, with --rejoin and the id of the cluster unless it has a member list, and then import what you want to keep`;
  try {
    const { file, writes } = await writeQuarantine(dataFolder, nodeId, node);
    if (writes === 0 && why === "second-history")
      return { isNothingLost: true, advice: `all that it took was deleted again; ${rejoin}` };
    if (writes === 0) {
      const advice = `the other members are known to have all writes of this data folder; if the folder was emptied earlier, nothing is known of its former content; ${rejoin}`;
      return { isNothingLost: true, advice };
    }
    log.warn(
      { file, writes },
      `the node ${why === "removed" ? "was removed" : "has begun the cluster a second time"}; ${isAll ? "all its rows" : "writes that no other member is known to have"} were saved to the quarantine file`,
    );
    const saved = isAll
      ? `every row was saved, as the file ${QUARANTINE_ALL} asks,`
      : `${writes === 1 ? "1 write" : `${writes} writes`} that no other member is known to have ${writes === 1 ? "was" : "were"} saved`;
    const advice = `${saved} to ${file}: inspect the file with "atoll admin quarantine list --data ${dataFolder}"; ${rejoin}`;
    return { isNothingLost: false, advice };
  } catch (error) {
    const cause = error instanceof Error ? error.message : String(error);
    const advice = `the writes that no other member is known to have could not be saved to ${dataFolder} (${cause}): they are still in the store, so make room if the disk is full, and start the node again`;
    return { isNothingLost: false, hasFailed: true, advice };
  }
}

function faultsOf(config: ServerConfig, certificates: Certificates | undefined): string[] {
  if (config.tls === undefined || certificates === undefined) return [];
  return certificateFaults(certificates.files, config.tls.cert, hostsOf(config));
}

/** Says in the log what is wrong with the node's certificate and its authorities. */
function tellFaults(config: ServerConfig, certificates: Certificates | undefined, log: Log): void {
  if (certificates === undefined) return;
  for (const fault of [...faultsOf(config, certificates), ...authorityFaults(certificates.files)])
    log.error({}, `a certificate will be refused: ${fault}`);
}

/** Says in the log which members of the layout are missing in the member list, if the configuration has one. */
function tellUnlisted({ cluster }: ServerConfig, { members }: Layout, log: Log): void {
  if (cluster.kind !== "members") return;
  const listed = new Set(cluster.members.map(({ nodeId }) => nodeId));
  const unlisted = members.map(({ nodeId }) => nodeId).filter((nodeId) => !listed.has(nodeId));
  if (unlisted.length === 0) return;
  log.warn(
    { members: unlisted },
    `the cluster has members that the configuration does not name: ${unlisted.join(", ")}; the node knows them from its data folder, and works with them all the same`,
  );
}

function regionOf({ cluster, nodeId }: ServerConfig): string {
  if (cluster.kind !== "members") return cluster.region;
  return cluster.members.find((member) => member.nodeId === nodeId)?.region ?? "";
}

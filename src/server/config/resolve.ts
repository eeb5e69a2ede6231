/**
 * Turns merged settings into the configuration of a server. It fills in the defaults and looks for contradictions, and
 * it reports all of them at once.
 */
import type { ConflictLogSettings } from "../../replica/index.js";
import type { Member } from "../../topology/index.js";
import { nearestName } from "../../wire/index.js";
import { DEFAULT_LIMITS, type Limits, MESSAGE_OVERHEAD_BYTES, PIPELINE_FRAME_BYTES } from "../limits.js";
import { formatHostPort, type HostPort, isLoopback, isWildcard, parseHostPort } from "./addresses.js";
import { coreIdsOf, expandMembers, type NodeEntry } from "./cores.js";
import { DEFAULTS } from "./defaults.js";
import { ConfigError } from "./layers.js";
import type { Settings } from "./schema.js";
import type { ClusterConfig, JwtConfig, ListenerName, ServerConfig, TlsConfig } from "./server-config.js";
import { newcomerPlaceOf, soleIdOf, solePlaceOf } from "./sole-node.js";

type Report = (problem: string) => void;

/** Returns the configuration of one node. Throws `ConfigError` with every contradiction. */
export function resolveConfig(settings: Settings): ServerConfig {
  const problems: string[] = [];
  const report: Report = (problem) => problems.push(problem);
  const members = settings.cluster?.members && expandMembers(settings.cluster.members);
  const nodeId = nodeIdOf(settings, members, report);
  const self = members?.find((member) => member.id === nodeId);
  const listen = listenersOf(settings, self);
  const requestIdWindowMs = requestIdWindowOf(settings, report);
  const config: ServerConfig = {
    nodeId,
    dataFolder: settings.data ?? DEFAULTS.data,
    listen,
    announce: settings.announce,
    cluster: clusterOf(settings, members, listen, report),
    isRejoining: settings.rejoin !== undefined,
    peerAddresses: settings.peer_addresses ?? {},
    fsync: settings.fsync ?? DEFAULTS.fsync,
    fsyncIntervalMs: settings.fsync_interval_ms ?? DEFAULTS.fsync_interval_ms,
    maxClockDriftMs: settings.max_clock_drift_ms ?? DEFAULTS.max_clock_drift_ms,
    defaultTtlsMs: defaultTtlsOf(settings),
    isOrdered: ordersOf(settings),
    requestIdWindowMs,
    logWindowMs: logWindowOf(settings, requestIdWindowMs, report),
    maxHintWindowMs: settings.max_hint_window_ms ?? DEFAULTS.max_hint_window_ms,
    hintBudgetBytes: (settings.hint_budget_mb ?? DEFAULTS.hint_budget_mb) * 2 ** 20,
    fallbackBytesMax: (settings.fallback_max_mb ?? DEFAULTS.fallback_max_mb) * 2 ** 20,
    copiesGiveWay: settings.copies_give_way ?? DEFAULTS.copies_give_way,
    compressesBetweenRegions: settings.compress_between_regions ?? DEFAULTS.compress_between_regions,
    catchUpBytesPerSecond: (settings.catch_up_mb_per_second ?? DEFAULTS.catch_up_mb_per_second) * 2 ** 20,
    diskReserveBytes: (settings.disk_reserve_mb ?? DEFAULTS.disk_reserve_mb) * 2 ** 20,
    rowCacheBytes: (settings.row_cache_mb ?? DEFAULTS.row_cache_mb) * 2 ** 20,
    openTables: settings.open_tables ?? DEFAULTS.open_tables,
    readThreads: settings.read_threads ?? DEFAULTS.read_threads,
    conflictLog: conflictLogOf(settings),
    limits: limitsOf(settings, report),
    log: {
      level: settings.log?.level ?? DEFAULTS.log.level,
      file: settings.log?.file,
      slowFromMs: settings.log?.slow_ms ?? DEFAULTS.log.slow_ms,
    },
    auth: {
      isRequired: (settings.auth ?? DEFAULTS.auth) === "required",
      adminTokenFile: settings.admin_token_file,
      jwt: jwtOf(settings, report),
    },
    tls: tlsOf(settings, report),
    reflection: settings.reflection ?? DEFAULTS.reflection,
  };
  if (settings.cores !== undefined)
    report("cores: one server runs one node, on one core; atoll start runs a node for each core");
  checkSelf(settings, self, report);
  checkListeners(listen, report);
  checkExposure(settings, listen, report);
  checkPeerAddresses(settings, members, nodeId, report);
  if (problems.length > 0) throw new ConfigError(problems);
  return config;
}

function nodeIdOf(settings: Settings, members: readonly NodeEntry[] | undefined, report: Report): string {
  // The cluster chooses an id for a newcomer without one.
  if (settings.join !== undefined) return settings.node ?? "";
  if (members === undefined) return soleIdOf(settings);
  const ids = members.map((member) => member.id);
  const [only] = ids;
  if (settings.node === undefined) {
    if (ids.length === 1 && only !== undefined) return only;
    report(`node: say which member this node is (--node ID), one of ${ids.join(", ")}`);
    return "";
  }
  if (ids.includes(settings.node)) return settings.node;
  const cores = coreIdsOf(settings, settings.node);
  if (cores.length > 0) {
    report(
      `node: ${settings.node} stands for one node for each core; name one of ${cores.join(", ")}, or run them all with atoll start`,
    );
    return settings.node;
  }
  const nearest = nearestName(settings.node, ids);
  const hint = nearest === undefined ? "" : `; did you mean ${nearest}?`;
  report(`node: ${settings.node} is not among cluster.members (${ids.join(", ")})${hint}`);
  return settings.node;
}

function listenersOf(
  settings: Settings,
  self: NodeEntry | undefined,
): Readonly<Record<ListenerName, HostPort>> {
  const of = (name: ListenerName): HostPort => {
    const text = settings.listen?.[name] ?? self?.[name] ?? DEFAULTS.listen[name];
    const address = parseHostPort(text);
    if (address === undefined) throw new ConfigError([`listen.${name}: ${text} is not host:port`]);
    return address;
  };
  return { client: of("client"), peer: of("peer"), admin: of("admin") };
}

function clusterOf(
  settings: Settings,
  members: readonly NodeEntry[] | undefined,
  listen: Readonly<Record<ListenerName, HostPort>>,
  report: Report,
): ClusterConfig {
  const { rejoin } = settings;
  const cluster = { ...settings.cluster, id: settings.cluster?.id ?? rejoin };
  if (rejoin !== undefined && rejoin !== cluster.id)
    report(`rejoin: ${rejoin}, but cluster.id is ${cluster.id}`);
  if (settings.join !== undefined) {
    if (rejoin !== undefined) report("rejoin: a node that joins asks a member by itself; leave rejoin out");
    if (members !== undefined)
      report("join: a node that joins a cluster gets the members from there; leave cluster.members out");
    if (settings.region === undefined)
      report("region: say in which region the node is that joins (--region)");
    const addresses = [settings.join].flat();
    for (const [name, { port }] of Object.entries(listen))
      if (port === 0) report(`listen.${name}: a node that joins a cluster needs a port that stays; 0 is any`);
    return { kind: "join", id: cluster.id, addresses, ...newcomerPlaceOf(settings, listen.peer) };
  }
  const partitions = cluster.partitions ?? DEFAULTS.cluster.partitions;
  if (members === undefined) {
    const replicas = cluster.replicas ?? DEFAULTS.cluster.replicas;
    return { kind: "single", id: cluster.id, partitions, replicas, ...solePlaceOf(settings) };
  }
  if (cluster.id === undefined) report("cluster.id: missing; every member of one cluster names the same id");
  checkMembers(members, report);
  const replicas = cluster.replicas ?? Math.min(DEFAULTS.cluster.replicas, hostsMaxOf(members));
  if (settings.announce !== undefined)
    report("announce: cluster.members says where this node is reached; change its entry there");
  const inOrder = members.map(memberOf).toSorted((left, right) => left.number - right.number);
  return { kind: "members", id: cluster.id ?? "", partitions, replicas, members: inOrder };
}

/**
 * The number of hosts in the region that has most. More replicas than that would put two of them on one host, where
 * they fail together and share its cores.
 */
function hostsMaxOf(members: readonly NodeEntry[]): number {
  const hosts = new Map<string, Set<string>>();
  for (const { region, host } of members) hosts.set(region, (hosts.get(region) ?? new Set()).add(host));
  return Math.max(...[...hosts.values()].map(({ size }) => size));
}

function memberOf({ number, id, region, zone, host, client, peer, admin }: NodeEntry): Member {
  return {
    number,
    nodeId: id,
    region,
    zone,
    host,
    clientAddress: client,
    peerAddress: peer,
    adminAddress: admin,
  };
}

/** No two members may have the same number, the same id, or an address in common. */
function checkMembers(members: readonly NodeEntry[], report: Report): void {
  const seen = new Map<string, string>();
  for (const member of members) {
    const claims = [
      ["number", `number ${member.number}`],
      ["id", `id ${member.id}`],
      ["client", `address ${member.client}`],
      ["peer", `address ${member.peer}`],
      ["admin", `address ${member.admin}`],
    ] as const;
    for (const [key, claim] of claims) {
      const path = member.pathOf(key);
      const owner = seen.get(claim);
      if (owner === undefined) seen.set(claim, path);
      else report(`${path}: ${claim} is taken by ${owner}`);
    }
  }
}

/** If both the settings and the member list say where this node is, they must agree. */
function checkSelf(settings: Settings, self: NodeEntry | undefined, report: Report): void {
  if (self === undefined) return;
  for (const key of ["region", "zone", "host"] as const) {
    const said = settings[key];
    if (said !== undefined && said !== self[key]) {
      report(`${key}: ${said}, but cluster.members puts ${self.id} in ${key} ${self[key]}`);
    }
  }
}

function checkListeners(listen: Readonly<Record<ListenerName, HostPort>>, report: Report): void {
  const pairs = [
    ["client", "peer"],
    ["client", "admin"],
    ["peer", "admin"],
  ] as const;
  for (const [left, right] of pairs) {
    const [one, other] = [listen[left], listen[right]];
    const meet = one.host === other.host || isWildcard(one.host) || isWildcard(other.host);
    if (one.port === other.port && one.port !== 0 && meet) {
      report(`listen.${right}: port ${other.port} is taken by listen.${left} (${formatHostPort(one)})`);
    }
  }
}

function tlsOf({ tls }: Settings, report: Report): TlsConfig | undefined {
  if (tls === undefined) return undefined;
  const { ca, cert, client_ca: clientCa, key } = tls;
  return { ...allOf("tls", { cert, key, ca }, report), clientCa };
}

function jwtOf({ jwt }: Settings, report: Report): JwtConfig | undefined {
  if (jwt === undefined) return undefined;
  const { audience, issuer, keys, user_claim: userClaim = "sub" } = jwt;
  return { ...allOf("jwt", { issuer, audience, keys }, report), userClaim };
}

/** The settings of a section that make sense only together. Several sources may each give a part of them. */
function allOf<Key extends string>(
  section: string,
  given: Readonly<Record<Key, string | undefined>>,
  report: Report,
): Record<Key, string> {
  const keys = Object.keys(given);
  const needed = `${keys.slice(0, -1).join(", ")} and ${keys.at(-1)}`;
  for (const [key, value] of Object.entries(given))
    if (value === undefined) report(`${section}.${key}: missing; ${section} needs ${needed}`);
  return given as Record<Key, string>;
}

function checkExposure(
  settings: Settings,
  listen: Readonly<Record<ListenerName, HostPort>>,
  report: Report,
): void {
  if (settings.tls !== undefined) {
    if (settings.insecure === true)
      report("insecure: this switches TLS off, but tls is configured; remove one of them");
    return;
  }
  if (settings.insecure === true) return;
  for (const name of ["client", "peer", "admin"] as const) {
    if (isLoopback(listen[name].host)) continue;
    report(
      `listen.${name}: ${formatHostPort(listen[name])} can be reached by other machines without TLS; ` +
        "configure tls, or accept that with --insecure",
    );
  }
}

/** Nodes that join may share one file. A peer that is not among the members may have joined since. */
function checkPeerAddresses(
  settings: Settings,
  members: readonly NodeEntry[] | undefined,
  nodeId: string,
  report: Report,
): void {
  if (members !== undefined && settings.peer_addresses?.[nodeId] !== undefined)
    report(`peer_addresses.${nodeId}: this is the node itself; remove the entry`);
}

function defaultTtlsOf({ buckets }: Settings): Map<string, number> {
  const ttls = new Map<string, number>();
  for (const [name, { default_ttl_ms: ttlMs }] of Object.entries(buckets ?? {}))
    if (ttlMs !== undefined) ttls.set(name, ttlMs);
  return ttls;
}

function ordersOf({ buckets }: Settings): Map<string, boolean> {
  const orders = new Map<string, boolean>();
  for (const [name, { order }] of Object.entries(buckets ?? {}))
    if (order !== undefined) orders.set(name, order);
  return orders;
}

function conflictLogOf({ buckets, conflict_log_records, conflict_log_mb }: Settings): ConflictLogSettings {
  const logged = Object.entries(buckets ?? {}).filter(([, bucket]) => bucket.conflict_log === true);
  return {
    buckets: new Set(logged.map(([name]) => name)),
    recordsMax: conflict_log_records ?? DEFAULTS.conflict_log_records,
    bytesMax: (conflict_log_mb ?? DEFAULTS.conflict_log_mb) * 2 ** 20,
  };
}

/** A client repeats a request until its timeout. Replicas must remember the answer to the first attempt until then. */
function requestIdWindowOf(settings: Settings, report: Report): number {
  const least = 2 * (settings.limits?.max_timeout_ms ?? DEFAULT_LIMITS.maxTimeoutMs);
  const given = settings.request_id_window_ms;
  if (given !== undefined && given < least)
    report(
      `request_id_window_ms: ${given} is less than twice limits.max_timeout_ms (${least / 2}); set at least ${least}`,
    );
  return given ?? Math.max(DEFAULTS.request_id_window_ms, least);
}

/** The log has the ids of requests. */
function logWindowOf({ log_window_ms }: Settings, requestIdWindowMs: number, report: Report): number {
  if (log_window_ms !== undefined && log_window_ms < requestIdWindowMs)
    report(
      `log_window_ms: ${log_window_ms} is less than request_id_window_ms (${requestIdWindowMs}); set at least that, or leave it out`,
    );
  return log_window_ms ?? requestIdWindowMs;
}

function limitsOf(settings: Settings, report: Report): Limits {
  const given = settings.limits ?? {};
  const maxTimeoutMs = given.max_timeout_ms ?? DEFAULT_LIMITS.maxTimeoutMs;
  const limits: Limits = {
    keyBytes: given.key_bytes ?? DEFAULT_LIMITS.keyBytes,
    valueBytes: given.value_bytes ?? DEFAULT_LIMITS.valueBytes,
    messageBytes: given.message_bytes ?? DEFAULT_LIMITS.messageBytes,
    batchItems: given.batch_items ?? DEFAULT_LIMITS.batchItems,
    operationsInFlight: given.operations_in_flight ?? DEFAULT_LIMITS.operationsInFlight,
    watchedPartitions: given.watched_partitions ?? DEFAULT_LIMITS.watchedPartitions,
    streamsPerConnection: given.streams_per_connection ?? DEFAULT_LIMITS.streamsPerConnection,
    siblings: given.siblings ?? DEFAULT_LIMITS.siblings,
    userStreams: given.user_streams,
    userConnections: given.user_connections,
    userOperationsPerSecond: given.user_operations_per_second,
    userBytesPerSecond:
      given.user_mb_per_second === undefined ? undefined : given.user_mb_per_second * 2 ** 20,
    maxTimeoutMs,
    defaultTimeoutMs: given.default_timeout_ms ?? Math.min(DEFAULT_LIMITS.defaultTimeoutMs, maxTimeoutMs),
  };
  const needed = limits.keyBytes + limits.valueBytes + MESSAGE_OVERHEAD_BYTES;
  if (limits.messageBytes < needed) {
    report(
      `limits.message_bytes: ${limits.messageBytes} is too small for the longest key and value; set at least ${needed} ` +
        `(key_bytes + value_bytes + ${MESSAGE_OVERHEAD_BYTES} for the rest)`,
    );
  } else if (limits.messageBytes < PIPELINE_FRAME_BYTES) {
    report(
      `limits.message_bytes: ${limits.messageBytes} is too small for a frame of a pipeline; set at least ${PIPELINE_FRAME_BYTES}`,
    );
  }
  if (limits.defaultTimeoutMs > maxTimeoutMs) {
    report(
      `limits.default_timeout_ms: ${limits.defaultTimeoutMs} is above limits.max_timeout_ms (${maxTimeoutMs})`,
    );
  }
  return limits;
}

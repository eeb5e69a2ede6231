/**
 * What a node tells other members of itself, so that an operator can ask any of them about the whole cluster. A report of another
 * version may have more or fewer fields: what is missing is unknown, and the rest is ignored.
 */
import * as z from "zod";
import type { NodeStatus } from "../../../node/index.js";
import { type Layout, viewOf } from "../../../topology/index.js";
import { authorityFaults, certificateFaults, trustNamesOf } from "../../config/certificate-faults.js";
import type { Certificates } from "../../config/certificates.js";
import type { AuthConfig } from "../../config/server-config.js";
import type { DiskUsage } from "../../host/disk-watch.js";
import type { HostedNode } from "../../host/node-host.js";
import type { Traffic } from "../traffic-meter.js";

const amount = z.number().nonnegative().catch(0);

const REPORT = z.object({
  version: z.string().max(64).catch(""),
  state: z.enum(["JOINING", "READY", "CATCHING_UP", "DRAINING", "RECOVERING"]).catch("READY"),
  partitionsHeld: amount,
  partitionsCatchingUp: amount,
  /** Those of which it has no copy yet. */
  partitionsEmpty: z.array(z.number()).max(65_536).catch([]),
  /** Those of which it has a copy that does not vote yet. */
  partitionsInDoubt: z.array(z.number()).max(65_536).catch([]),
  /** See `NodeStatus` for these two. */
  partitionsUnconfirmed: amount,
  partitionsWithBacklog: amount,
  /** The numbers of the members that hold data by its layout, and are not being emptied to leave. */
  holders: z.array(z.number()).max(1_000).catch([]),
  diskTotalBytes: amount,
  diskFreeBytes: amount,
  diskState: z.enum(["well", "filling", "low"]).catch("well"),
  isDiskBehind: z.boolean().catch(false),
  /** Since its process started: damaged rows with writes that nobody else had, and partitions whose only copy was in a damaged store. */
  rowsLost: amount,
  soleCopiesDamaged: amount,
  /** See `NodeStatus`. */
  rowsUnhealed: amount,
  dataBytes: amount,
  hintsPending: amount,
  oldestHintMs: amount,
  /** Copies of sloppy writes that it keeps, by the member that they are for. */
  copiesHeld: z
    .array(z.object({ nodeId: z.string(), count: amount }))
    .max(1_000)
    .catch([]),
  /** See `NodeStatus`. Undefined also if its version does not tell. */
  copyRecipients: z.array(z.string()).max(1_000).optional().catch(undefined),
  deletesBlockedMs: amount,
  auditAgeMs: amount,
  clockOffsetMs: z.number().catch(0),
  /** In the last seconds: of reads and writes that clients asked this node for. */
  operationsPerSecond: amount,
  p50Ms: amount,
  p99Ms: amount,
  /** In the last seconds: the mean time that its disk took for a batch. */
  commitMs: amount,
  certificateExpiresAtMs: amount,
  /** Why others refuse its certificate, as far as it can tell by itself. */
  certificateFaults: z.array(z.string()).max(16).catch([]),
  authorityEnds: z
    .array(z.object({ setting: z.enum(["tls.ca", "tls.client_ca"]), atMs: amount }))
    .max(2)
    .catch([]),
  /** Whether it has `tls.client_ca`. Undefined if its version does not tell. */
  clientCertificates: z.enum(["optional", "required"]).optional().catch(undefined),
  /** See `trustNamesOf`. All four are empty without TLS, and the keys also if its version does not tell. */
  issuers: z.array(z.string()).max(1_000).catch([]),
  authorities: z.array(z.string()).max(1_000).catch([]),
  issuerKeys: z.array(z.string()).max(1_000).catch([]),
  authorityKeys: z.array(z.string()).max(1_000).catch([]),
  /** Its setting. Undefined if its version does not tell. */
  auth: z.enum(["optional", "required"]).optional().catch(undefined),
  /** Whether it has the settings `jwt`. Undefined if its version does not tell. */
  takesJwts: z.boolean().optional().catch(undefined),
  /** Whether its file `jwt.keys` cannot be used. */
  lacksJwtKeys: z.boolean().catch(false),
  /** The ids of members that it hears: some may be cut off from whoever asks. */
  hears: z.array(z.string()).max(1_000).catch([]),
  /** The ids of members whose links with it fall silent, one after the other. */
  flapping: z.array(z.string()).max(1_000).catch([]),
  /** How late the writes of each region arrived in the last minute, at most. */
  delays: z
    .array(z.object({ region: z.string(), delayMs: amount, silentMs: amount }))
    .max(1_000)
    .catch([]),
});

export type MemberReport = z.infer<typeof REPORT>;

type OwnCertificates = Pick<Certificates, "authorityEnds" | "expiresAtMs" | "files" | "problem">;

interface SelfParts {
  readonly node: Pick<HostedNode, "counters" | "layout" | "present" | "status">;
  readonly region: string;
  readonly version: string;
  readonly disk: DiskUsage;
  /** Undefined without TLS. */
  readonly certificates: OwnCertificates | undefined;
  /** At which others reach the node. */
  readonly hosts: readonly string[];
  readonly auth: AuthConfig;
  readonly lacksJwtKeys?: boolean;
  readonly traffic: Traffic;
}

export function describeSelf({
  auth,
  certificates,
  disk,
  hosts,
  lacksJwtKeys = false,
  node,
  region,
  traffic,
  version,
}: SelfParts): MemberReport {
  const status = node.status();
  const hints = node.present.hints();
  const { rows_lost: rowsLost = 0, sole_copies_damaged: soleCopiesDamaged = 0 } = node.counters();
  return {
    version,
    state: status.state,
    partitionsHeld: status.partitionsHeld,
    partitionsCatchingUp: status.partitionsCatchingUp,
    partitionsEmpty: [...(status.partitionsEmpty ?? [])],
    partitionsInDoubt: [...(status.partitionsInDoubt ?? [])],
    partitionsUnconfirmed: status.partitionsUnconfirmed ?? 0,
    partitionsWithBacklog: status.partitionsWithBacklog ?? 0,
    holders: holdersIn(node.layout),
    diskTotalBytes: disk.totalBytes,
    diskFreeBytes: disk.freeBytes,
    diskState: disk.state,
    isDiskBehind: status.isDiskBehind ?? false,
    rowsLost,
    soleCopiesDamaged,
    rowsUnhealed: status.rowsUnhealed ?? 0,
    dataBytes: disk.storeBytes,
    hintsPending: hints.reduce((sum, { pending }) => sum + pending, 0),
    oldestHintMs: Math.max(0, ...hints.map(({ oldestAgeMs }) => oldestAgeMs)),
    copiesHeld: hints.flatMap(({ copiesHeld: count, nodeId }) => (count === 0 ? [] : [{ nodeId, count }])),
    copyRecipients: status.copyRecipients?.slice(),
    deletesBlockedMs: Math.max(0, ...status.purgeBlockers.map(({ blockingMs }) => blockingMs)),
    auditAgeMs: status.auditAgeMs ?? 0,
    clockOffsetMs: -medianOf([0, ...clockOffsetsOf(node.layout, status.peers)]),
    certificateExpiresAtMs: certificates?.expiresAtMs ?? 0,
    certificateFaults: certificates === undefined ? [] : faultsOf(certificates, hosts),
    authorityEnds: [...(certificates?.authorityEnds ?? [])],
    ...(certificates === undefined
      ? { issuers: [], authorities: [], issuerKeys: [], authorityKeys: [] }
      : trustNamesOf(certificates.files)),
    clientCertificates: certificates?.files.clientCa === undefined ? "optional" : "required",
    auth: auth.isRequired ? "required" : "optional",
    takesJwts: auth.jwt !== undefined,
    lacksJwtKeys,
    ...traffic,
    hears: status.peers.flatMap(({ isAlive, nodeId }) => (isAlive ? [nodeId] : [])),
    flapping: status.peers.flatMap(({ isFlapping, nodeId }) => (isFlapping ? [nodeId] : [])),
    delays: delaysOf(node, region),
  };
}

function holdersIn({ leaving = [], replicaSets }: Layout): number[] {
  return [...new Set(replicaSets.flat())].filter((member) => !leaving.includes(member));
}

/** One for each other machine that is heard, as the node's own check of its clock takes them. */
function clockOffsetsOf(layout: Layout, peers: NodeStatus["peers"]): number[] {
  const byId = new Map(peers.map((peer) => [peer.nodeId, peer]));
  return viewOf(layout).machines.flatMap((machine) => {
    const cores = machine.map(({ nodeId }) => byId.get(nodeId));
    // The node is not among its own peers.
    const isOwn = cores.includes(undefined);
    return isOwn ? [] : (cores.find((core) => core?.isAlive)?.clockOffsetMs ?? []);
  });
}

function faultsOf({ files, problem }: OwnCertificates, hosts: readonly string[]): string[] {
  return [
    ...certificateFaults(files, "its certificate", hosts),
    ...authorityFaults(files),
    ...(problem === undefined
      ? []
      : [`do not restart it before its certificate files are mended: ${problem}`]),
  ];
}

export function encodeReport(report: MemberReport): Buffer {
  return Buffer.from(JSON.stringify(report));
}

/** Undefined for bytes that are no report. */
export function decodeReport(bytes: Buffer): MemberReport | undefined {
  try {
    return REPORT.parse(JSON.parse(bytes.toString()));
  } catch {
    return undefined;
  }
}

/** A region is silent for as long as the last of its nodes that was heard. */
function delaysOf(node: Pick<HostedNode, "present">, own: string): MemberReport["delays"] {
  const { peers, regions } = node.present.delays();
  const recent = new Map(regions.map(({ recentMaxMs, region }) => [region, recentMaxMs]));
  const names = new Set([...recent.keys(), ...peers.map(({ region }) => region)]);
  return [...names].sort().map((region) => {
    const silences = peers.filter((peer) => peer.region === region).map(({ silentMs }) => silentMs);
    const silentMs = region === own || silences.length === 0 ? 0 : Math.min(...silences);
    return { region, delayMs: recent.get(region) ?? 0, silentMs };
  });
}

function medianOf(numbers: readonly number[]): number {
  const sorted = numbers.toSorted((one, other) => one - other);
  return sorted[sorted.length >> 1] ?? 0;
}

/**
 * Looks at a host before a node starts there, and says what would keep it from working: its data folder and disk, its ports, its
 * certificate, the files that tokens are checked with, and whether it reaches the other members. Nothing is created or changed.
 */

import { constants, existsSync } from "node:fs";
import { access, readFile, stat, statfs } from "node:fs/promises";
import { request } from "node:http";
import { request as requestTls } from "node:https";
import { connect, isIP } from "node:net";
import { dirname, join, resolve } from "node:path";
import { connect as connectTls } from "node:tls";
import { types } from "node:util";
import {
  codeOf,
  findNeeds,
  freeBytes,
  hasSeekCompactions,
  lacksInodes,
  mayStartWithoutFiles,
  refuseBrokenLink,
  tablesIn,
  withWayOut,
} from "../runtime/node/index.js";
import { hostIdOf } from "../topology/index.js";
import { greetTls, takesConnections } from "../wire/index.js";
import { readAdminToken } from "./access/admin-token.js";
import { readIssuerKeys } from "./access/issuer-keys.js";
import { tryPort } from "./bind-error.js";
import { formatHostPort, parseHostPort } from "./config/addresses.js";
import {
  authorityEnds,
  authorityFaults,
  authorityWarning,
  certificateFaults,
  hostsOf,
} from "./config/certificate-faults.js";
import { tlsFilesProblem } from "./config/certificates.js";
import { checkIdFile, JOINED_FILE, refuseLostStores } from "./config/cluster-layout.js";
import { refuseCoresFolder } from "./config/cores-folder.js";
import { completeConfig, type GivenConfig } from "./config/given-config.js";
import type { ServerConfig } from "./config/server-config.js";
import { readTlsFiles, type TlsFiles } from "./config/tls.js";
import { answersHealthCheck } from "./host/admin-port.js";
import { diskStateOf, TOO_MANY_TABLES } from "./host/disk-watch.js";
import { unclaimedText } from "./host/founding.js";

export interface Finding {
  readonly subject: "data folder" | "disk" | "ports" | "certificate" | "sign-in" | "members" | "clock";
  /** With a problem, the node does not start, or does not work. */
  readonly state: "ok" | "warning" | "problem";
  /** For people: what was found, and what helps. */
  readonly message: string;
}

const CONNECT_MS = 2_000;
/** HTTP tells the time in whole seconds. */
const CLOCK_MS_MAX = 2_000;
/** A new authority has to reach all nodes and clients. */
const AUTHORITY_DAYS_MIN = 30;
/** A node answers this beginning of HTTP/2, and most other servers refuse it. */
const GREETING = "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n";
const STALLED = "takes connections and does not answer: its process may be stalled";
const MIB = 2 ** 20;
/** About half a gigabyte. From this size on, seek compactions keep the disk busy for long. */
const LARGE_STORE_TABLES = 256;

/** Looks at everything at once. Never rejects. */
export async function preflight(given: GivenConfig): Promise<readonly Finding[]> {
  const config = completeConfig(given);
  const parts = [
    folderFinding,
    tableFindings,
    diskFinding,
    portFindings,
    certificateFindings,
    signInFindings,
    memberFindings,
  ];
  const findings = await Promise.all(parts.map((find) => find(config)));
  return findings.flat();
}

async function folderFinding(config: ServerConfig): Promise<Finding> {
  const { dataFolder } = config;
  const subject = "data folder";
  const found = await nearestFolder(resolve(dataFolder));
  try {
    if (!(await stat(found)).isDirectory())
      return { subject, state: "problem", message: `${found} is no folder: name another one with --data` };
    await access(found, constants.W_OK | constants.X_OK);
    const refusal = await checkFolder(config).catch((error: Error) => error);
    if (types.isNativeError(refusal)) return { subject, state: "problem", message: refusal.message };
    const isNew = found !== resolve(dataFolder);
    return {
      subject,
      state: "ok",
      message: isNew ? `${dataFolder} will be created` : `${dataFolder} is there`,
    };
  } catch (error) {
    const why = codeOf(error) === "EROFS" ? withWayOut(error) : "give it to the node's user";
    return { subject, state: "problem", message: `${found} cannot be written: ${why}` };
  }
}

/** Rejects as a start would, as far as that can be told without opening the store. */
async function checkFolder({ cluster, dataFolder, isRejoining }: ServerConfig): Promise<void> {
  refuseBrokenLink(resolve(dataFolder));
  await refuseCoresFolder(dataFolder);
  // A start by another user, as with `sudo`, may have left files that the node's user cannot read.
  const [missing] = (await findNeeds(join(dataFolder, "store"))).missing;
  if (missing !== undefined && !mayStartWithoutFiles(dataFolder))
    throw new Error(
      `${join(dataFolder, "store", missing)} is missing: put it back, or else a start says how to go on without it`,
    );
  if (cluster.kind !== "single") return;
  // A node that has joined has the id of its cluster in the layout that it was given.
  const hasJoined = existsSync(join(dataFolder, JOINED_FILE));
  if (cluster.id === undefined && !hasJoined) {
    await checkIdFile(dataFolder);
    await unclaimedText(dataFolder);
  }
  if (!isRejoining) await refuseLostStores(dataFolder, [dataFolder], cluster.id);
}

async function tableFindings({ dataFolder, openTables }: ServerConfig): Promise<readonly Finding[]> {
  // `folderFinding` reports a store that cannot be read.
  const tables = (await tablesIn(join(dataFolder, "store")).catch(() => [])).length;
  const findings: Finding[] = [];
  if (tables > openTables)
    findings.push({
      subject: "data folder",
      state: "warning",
      message: `${tables} tables, ${openTables} open: ${TOO_MANY_TABLES}`,
    });
  if (!hasSeekCompactions())
    findings.push({ subject: "disk", state: "ok", message: "LevelDB is rebuilt without seek compactions" });
  else if (tables > LARGE_STORE_TABLES)
    findings.push({
      subject: "disk",
      state: "warning",
      message: "the prebuilt LevelDB rewrites a store of this size over and over: run atoll rebuild-leveldb",
    });
  return findings;
}

async function diskFinding({ dataFolder, diskReserveBytes }: ServerConfig): Promise<Finding> {
  const disk = await statfs(await nearestFolder(resolve(dataFolder)));
  const free = freeBytes(disk, process.getuid?.() === 0);
  const total = disk.blocks * disk.bsize;
  if (total === 0) return { subject: "disk", state: "ok", message: "the file system does not tell its size" };
  const state = diskStateOf({ free, total }, diskReserveBytes, "well");
  const room = `${Math.floor(free / MIB).toLocaleString("en-US")} MiB are free`;
  if (state !== "low" && lacksInodes(disk))
    return {
      subject: "disk",
      state: "problem",
      message: `${room}, but no inodes (df -i): delete other files`,
    };
  if (state === "well") return { subject: "disk", state: "ok", message: room };
  const what = state === "low" ? "the node would refuse values" : "the disk is filling up";
  return { subject: "disk", state: state === "low" ? "problem" : "warning", message: `${room}: ${what}` };
}

async function portFindings({ listen }: ServerConfig): Promise<readonly Finding[]> {
  const tried = await Promise.all(
    Object.entries(listen).map(async ([name, address]) => {
      const error = await tryPort(address);
      if (error === undefined) return [];
      const problem =
        error.code === "EADDRINUSE" ? "it is in use; if that is this node, it runs already" : error.message;
      return [`${name} ${formatHostPort(address)}: ${problem}`];
    }),
  );
  const problems = tried.flat();
  if (problems.length === 0) return [{ subject: "ports", state: "ok", message: "all three are free" }];
  return problems.map((message) => ({ subject: "ports", state: "problem", message }));
}

async function certificateFindings(config: ServerConfig): Promise<readonly Finding[]> {
  const { tls } = config;
  const subject = "certificate";
  if (tls === undefined) return [{ subject, state: "ok", message: "none: connections are not encrypted" }];
  const files = await readTlsFiles(tls).catch((error: Error) => error);
  if (files instanceof Error) return [{ subject, state: "problem", message: files.message }];
  const problem = tlsFilesProblem(files, tls);
  const faults =
    problem === undefined
      ? [...certificateFaults(files, tls.cert, hostsOf(config)), ...authorityFaults(files)]
      : [problem];
  if (faults.length > 0) return faults.map((message) => ({ subject, state: "problem", message }));
  return [
    { subject, state: "ok", message: `${tls.cert} is valid` },
    ...authorityEnds(files).flatMap((end): Finding[] => {
      const message = authorityWarning(end, AUTHORITY_DAYS_MIN, Date.now());
      return message === undefined
        ? []
        : [{ subject, state: end.atMs <= Date.now() ? "problem" : "warning", message }];
    }),
  ];
}

async function signInFindings({ auth: { adminTokenFile, jwt } }: ServerConfig): Promise<readonly Finding[]> {
  const subject = "sign-in";
  const look = (read: Promise<unknown>, ok: string, prefix: string): Promise<Finding> =>
    read.then(
      () => ({ subject, state: "ok", message: ok }),
      ({ message }: Error) => ({ subject, state: "problem", message: `${prefix}${message}` }),
    );
  return await Promise.all([
    ...(adminTokenFile === undefined
      ? []
      : [look(readAdminToken(adminTokenFile), `${adminTokenFile} has a token`, "")]),
    ...(jwt === undefined ? [] : [look(readIssuerKeys(jwt.keys), `${jwt.keys} has keys`, "jwt.keys: ")]),
    ...(jwt === undefined ? [] : await privateKeyFindings(jwt.keys)),
  ]);
}

/** A node takes the public part of a private key, so nothing else shows this mistake. */
async function privateKeyFindings(path: string): Promise<readonly Finding[]> {
  const text = await readFile(path, "latin1").catch(() => "");
  if (!/PRIVATE KEY-----|"d"\s*:/.test(text)) return [];
  const message = `jwt.keys: ${path} holds a private key, with which anybody who reads it can make tokens: keep the public key alone there`;
  return [{ subject: "sign-in", state: "warning", message }];
}

/** Undefined without TLS, and if the files cannot be used, which is a finding of its own. */
async function usableTlsFiles({ tls }: ServerConfig): Promise<TlsFiles | undefined> {
  const files = tls && (await readTlsFiles(tls).catch(() => undefined));
  return tls && files && tlsFilesProblem(files, tls) === undefined ? files : undefined;
}

async function joinFinding(config: ServerConfig, addresses: readonly string[]): Promise<Finding> {
  const files = await usableTlsFiles(config);
  let stalledCount = 0;
  const found = await Promise.all(
    addresses.map(async (address) => {
      if (!(await takesConnections(address, CONNECT_MS))) return [address];
      const { fault, hasStalled } = await greetPeer(address, config, files);
      if (hasStalled) {
        stalledCount += 1;
        return [`${address} (it ${STALLED})`];
      }
      if (config.tls === undefined && (await greetTls(address, false)) !== "nothing")
        return [`${address} (it requires TLS: set "tls" for this node, too)`];
      if (config.tls === undefined && (await answersHealthCheck(address)))
        return [`${address} (it is an admin port: give the peer port)`];
      return fault === undefined ? [] : [`${address} (no TLS connection with a peer port: ${fault})`];
    }),
  );
  const left = found.flat();
  if (left.length === 0)
    return { subject: "members", state: "ok", message: "the cluster to join is reached" };
  // A node that has joined before needs nobody for its start.
  const isMember = existsSync(join(config.dataFolder, JOINED_FILE));
  const state = isMember || left.length < addresses.length ? "warning" : "problem";
  const mayBeTls = files !== undefined && stalledCount < left.length;
  const causes = mayBeTls ? "addresses, firewalls and tls.ca" : "addresses and firewalls";
  return { subject: "members", state, message: `not reached: ${left.join(", ")}; see to ${causes}` };
}

async function memberFindings(config: ServerConfig): Promise<readonly Finding[]> {
  const { cluster, nodeId, peerAddresses } = config;
  if (cluster.kind === "single") return [];
  if (cluster.kind === "join") return [await joinFinding(config, cluster.addresses)];
  const own = cluster.members.find((member) => member.nodeId === nodeId);
  // The cores of a host start together, so none of them runs before this one.
  const others = cluster.members.filter(
    (member) => hostIdOf(member.nodeId) !== hostIdOf(nodeId) || member.host !== own?.host,
  );
  const files = await usableTlsFiles(config);
  const strangers = Object.keys(peerAddresses).filter(
    (peer) => peer === nodeId || cluster.members.every(({ nodeId: id }) => id !== peer),
  );
  const found = await Promise.all(
    others.map(async (member) => {
      const address = peerAddresses[member.nodeId] ?? member.peerAddress;
      const isThere = await takesConnections(address, CONNECT_MS);
      const [greeting, offsetMs] = await Promise.all([
        isThere ? greetPeer(address, config, files) : undefined,
        clockOffsetMs(member.adminAddress, files),
      ]);
      return {
        nodeId: member.nodeId,
        isReached: isThere,
        hasStalled: greeting?.hasStalled === true,
        tlsFault: greeting?.fault,
        offsetMs,
      };
    }),
  );
  const silent = found.filter((member) => !member.isReached).map((member) => member.nodeId);
  const summary: Finding =
    silent.length === 0
      ? {
          subject: "members",
          state: "ok",
          message:
            others.length === 1 ? "the other one is reached" : `all ${others.length} others are reached`,
        }
      : {
          subject: "members",
          state: "warning",
          message: `not reached, not started yet, or removed since: ${silent.join(", ")}`,
        };
  const hasFault = found.some((member) => member.hasStalled || member.tlsFault !== undefined);
  return [
    ...((hasFault || others.length === 0) && summary.state === "ok" ? [] : [summary]),
    ...found.flatMap(({ hasStalled, nodeId: peer, tlsFault: fault }): Finding[] => {
      if (hasStalled) return [{ subject: "members", state: "warning", message: `${peer} ${STALLED}` }];
      if (fault === undefined) return [];
      const remedy = /expired/.test(fault)
        ? "renew the certificate that has expired, or change the authority if that has"
        : "both certificates have to be valid, and of an authority that the other node has in tls.ca";
      const message = `no TLS connection with ${peer} (${fault}): ${remedy}`;
      return [{ subject: "members", state: "problem", message }];
    }),
    ...strangers.map((peer): Finding => {
      const message = `peer_addresses.${peer}: is not among cluster.members; that is right only if it has joined since`;
      return { subject: "members", state: "warning", message };
    }),
    ...clockFindings(found),
  ];
}

/** Nothing if no member tells its time. */
function clockFindings(
  members: readonly { readonly nodeId: string; readonly offsetMs: number | undefined }[],
): readonly Finding[] {
  const told = members.flatMap(({ nodeId, offsetMs }) =>
    offsetMs === undefined ? [] : { nodeId, offsetMs },
  );
  const wrong = told.filter(({ offsetMs }) => Math.abs(offsetMs) > CLOCK_MS_MAX).map(({ nodeId }) => nodeId);
  const subject = "clock";
  if (told.length === 0) return [];
  const whose = told.length === members.length ? "the others" : told.map(({ nodeId }) => nodeId).join(", ");
  if (wrong.length === 0) return [{ subject, state: "ok", message: `it agrees with those of ${whose}` }];
  const message = `this clock differs by seconds from ${wrong.join(", ")}: see to the time services`;
  return [{ subject, state: "problem", message }];
}

interface Greeting {
  readonly hasStalled: boolean;
  /** This has gone wrong with TLS. Silence is no such fault, because a peer that refuses a certificate says so, or hangs up. */
  readonly fault?: string | undefined;
}

/** The system takes connections for a process that is stalled, so only an answer shows that it runs. */
async function greetPeer(
  address: string,
  { tls }: ServerConfig,
  files: TlsFiles | undefined,
): Promise<Greeting> {
  if (files !== undefined) return await greetWithTls(address, files);
  return { hasStalled: tls === undefined && (await isStalled(address)) };
}

function isStalled(address: string): Promise<boolean> {
  const target = parseHostPort(address);
  if (target === undefined) return Promise.resolve(false);
  return new Promise((done) => {
    const socket = connect({ ...target, timeout: CONNECT_MS });
    const end = (isSilent: boolean) => (): void => {
      socket.destroy();
      done(isSilent);
    };
    socket
      .once("timeout", end(true))
      .once("data", end(false))
      .once("close", end(false))
      .on("error", end(false));
    socket.write(GREETING);
  });
}

/** Connects to a member's peer port. The result has no fault if both sides trust each other. */
function greetWithTls(address: string, { ca, cert, key }: TlsFiles): Promise<Greeting> {
  const target = parseHostPort(address);
  if (target === undefined) return Promise.resolve({ hasStalled: false });
  return new Promise((done) => {
    const names = isIP(target.host) === 0 ? { servername: target.host } : {};
    const socket = connectTls({ ...target, ...names, ca, cert, key, ALPNProtocols: ["h2"] });
    const end = (fault?: string, hasStalled = false): void => {
      clearTimeout(timer);
      socket.destroy();
      done({ fault, hasStalled });
    };
    const timer = setTimeout(() => end(undefined, true), CONNECT_MS);
    // Who does not trust this node's certificate says so only after the handshake. Anybody else speaks first in HTTP/2.
    socket.once("data", () => end());
    socket.on("error", (error) => end("reason" in error ? String(error.reason) : error.message));
    socket.once("close", () => end("it hangs up"));
  });
}

/** This clock minus that of a member, to the second. Undefined if it does not tell. */
function clockOffsetMs(adminAddress: string, tls: TlsFiles | undefined): Promise<number | undefined> {
  const target = parseHostPort(adminAddress);
  if (target === undefined) return Promise.resolve(undefined);
  return new Promise((done) => {
    const options = { ...target, path: "/livez", method: "HEAD", timeout: CONNECT_MS };
    const asking = tls === undefined ? request(options) : requestTls({ ...options, ca: tls.ca });
    asking
      .once("response", ({ headers }) => {
        asking.destroy();
        const theirs = Date.parse(headers.date ?? "");
        done(Number.isNaN(theirs) ? undefined : Date.now() - theirs);
      })
      .once("timeout", () => asking.destroy())
      .once("close", () => done(undefined))
      .once("error", () => done(undefined))
      .end();
  });
}

/** The folder itself, or the first one above it that exists. */
async function nearestFolder(folder: string): Promise<string> {
  for (let path = folder; ; path = dirname(path)) {
    const isThere = await stat(path).then(
      () => true,
      () => false,
    );
    if (isThere || path === dirname(path)) return path;
  }
}

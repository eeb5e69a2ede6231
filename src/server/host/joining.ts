/**
 * Makes this node a member of a running cluster. It asks any member, and keeps the layout that it gets in the data folder. A later
 * start needs no member for that, unless the node is reached at other addresses by then. A node that has asked for other
 * addresses, and has not kept the answer, asks again wherever it starts. The last member of a cluster has nobody to ask, and takes
 * other addresses by itself. A member whose layout is older than that of this node is shown the later one before it makes the next.
 */
import { existsSync } from "node:fs";
import { readFile } from "node:fs/promises";
import { join } from "node:path";
import { setTimeout as pause } from "node:timers/promises";
import {
  type ChannelCredentials,
  connectivityState,
  Metadata,
  type ServiceError,
  status,
} from "@grpc/grpc-js";
import { FEATURE_LEVEL } from "../../codec/index.js";
import { type Log, StoreError } from "../../runtime/index.js";
import {
  cannotRead,
  codeOf,
  lackBesideRoom,
  NodeDisk,
  packLayout,
  replaceDurably,
  roomToOpen,
} from "../../runtime/node/index.js";
import {
  decodeLayout,
  encodeLayout,
  hostOfAddress,
  hostsInTurn,
  type Layout,
  type Member,
  tellsOfRemoval,
} from "../../topology/index.js";
import {
  CLOSABLE_CONNECTS,
  HandshakeLimit,
  KvServiceClient,
  type kv,
  PeerServiceClient,
  type peer,
} from "../../wire/index.js";
import { checkPorts } from "../bind-error.js";
import { clusterIdInFolder, createFolder, hasStore, JOINED_FILE } from "../config/cluster-layout.js";
import type { ClusterConfig, ListenerName, ServerConfig } from "../config/server-config.js";
import { announcedAddress, soleIdOf } from "../config/sole-node.js";
import {
  adminPortRefusal,
  causeIn,
  joinRefusal,
  lags,
  noMemberThere,
  stillLagging,
  takesNoNodes,
  unreachable,
  withoutMajority,
} from "./join-refusal.js";
import { type StoredLayout, storedLayoutIn } from "./stored-layout.js";

const ANSWER_MS = 12_000;
/** The first connection to an address gets this time. It doubles whenever it was not enough, so a slow link gets all of `ANSWER_MS` in the end. */
const CONNECT_MS = 3_000;
const RETRY_MS = 1_000;
const GIVE_UP_MS = 20_000;
/** An address is asked so many more times after a removed node has answered there. */
const ASKS_PAST_REMOVED = 8;
/**
 * Each request has a connection of its own. gRPC dials once more after a failure, even for a client that is closed. That must not happen
 * while the node asks, because it would take a turn at a balancer, and each request could then meet the same backend.
 */
const CHANNEL_OPTIONS = {
  ...CLOSABLE_CONNECTS,
  "grpc.max_receive_message_length": 16 * 2 ** 20,
  "grpc.use_local_subchannel_pool": 1,
  // The links between nodes take no proxy from the environment, and a join goes the same way as they will.
  "grpc.enable_http_proxy": 0,
  "grpc.initial_reconnect_backoff_ms": 60_000,
};
const IN_DOUBT =
  "the cluster may have other addresses for this node; it starts all the same, and asks again at its next start";

type JoinConfig = Extract<ClusterConfig, { kind: "join" }>;
type Addresses = Pick<Member, "adminAddress" | "clientAddress" | "peerAddress">;

/** The node as a member, and the layout that it starts with. */
export interface Joined {
  readonly nodeId: string;
  readonly layout: Layout;
}

/** What the data folder has of the last answer. */
interface Kept {
  readonly joined: Joined;
  /** The layout as the member has sent it. */
  readonly text: string;
  /** No majority has confirmed it, or the node has asked again since then. So the cluster may have other addresses for it than this layout has. */
  readonly isInDoubt: boolean;
}

/** What this node shows to those that it asks. */
interface Showing {
  readonly credentials: ChannelCredentials;
  /** Client ports may ask who this node is. Undefined without a token in the configuration. */
  readonly adminToken: string | undefined;
  /** The node has found these faults in its own certificate. */
  readonly certificateFaults: readonly string[];
}

interface Asking extends Showing {
  readonly usesTls: boolean;
  readonly stored: StoredLayout | undefined;
  /** The time within which the next connection to an address has to be made, where `CONNECT_MS` was not enough. */
  readonly connectMs: Map<string, number>;
}

/** The layout of this node shows that the nodes that it has asked were removed. */
class OnlyRemovedError extends Error {}

/** Rejects with a message for people if no member takes the node in within 20 seconds, or once `signal` is aborted. */
export async function joinCluster(
  config: ServerConfig,
  cluster: JoinConfig,
  showing: Showing,
  log: Log,
  signal?: AbortSignal,
): Promise<Joined> {
  await createFolder(config.dataFolder);
  const file = join(config.dataFolder, JOINED_FILE);
  const kept = await keptLayout(file);
  const known = kept?.joined;
  if (known !== undefined) checkName(config, known, "");
  if (known !== undefined && (cluster.id ?? known.layout.clusterId) !== known.layout.clusterId)
    throw new Error(
      `${config.dataFolder} is a data folder of cluster ${known.layout.clusterId}, and not of ${cluster.id}; nothing was changed: correct cluster.id or --data`,
    );
  const unmoved = known !== undefined && mayStartWith(known, config) ? known : undefined;
  if (unmoved !== undefined && kept?.isInDoubt === false) return unmoved;
  // The node tells what is wrong with its store when it opens it.
  const stored = await storedLayoutIn(config.dataFolder, log).catch(() => undefined);
  if (known !== undefined && stored?.mayBeOld === false && isLastMember(known, stored.layout))
    return await settleAlone(config, { nodeId: known.nodeId, layout: stored.layout }, log);
  // The request changes the cluster, so a node that could not start afterwards must not make it.
  return await whileLocked(config, log, async () => {
    await checkPorts(config);
    const request = await requestOf(config, cluster, known, stored);
    const asking = { ...showing, usesTls: config.tls !== undefined, stored, connectMs: new Map() };
    if (kept?.isInDoubt === false) keep(file, { ...kept, isInDoubt: true });
    try {
      const { isUnconfirmed, layout, nodeId } = await untilTaken(
        cluster.addresses,
        request,
        asking,
        log,
        signal,
      );
      const joined = { nodeId, layout: decodeLayout(layout) };
      keep(file, { joined, text: layout.toString("utf8"), isInDoubt: isUnconfirmed });
      if (isUnconfirmed) log.warn({ reason: "no majority has confirmed its addresses" }, IN_DOUBT);
      return joined;
    } catch (error) {
      // All others refuse a removed member, too. Its node then saves the writes that only it has, and ends.
      if (known !== undefined && error instanceof Error && tellsOfRemoval(error.message)) return known;
      // A first node asks even as the last member, because it may be meant to join another cluster, which has to refuse it.
      if (error instanceof OnlyRemovedError && stored?.mayBeOld === false) {
        const last = { nodeId: request.nodeId ?? "", layout: stored.layout };
        if (isLastMember(known ?? last, stored.layout)) return keepAlone(config, last, log);
      }
      if (unmoved === undefined || signal?.aborted === true) throw error;
      // All members may be in doubt at once, after a cluster was moved as a whole and back. None could start if each needed another.
      log.warn({ reason: error instanceof Error ? error.message : String(error) }, IN_DOUBT);
      return unmoved;
    }
  });
}

/**
 * What a node starts with that once joined, has become the last member, and is now started like a first node. Like that one, it needs no
 * `--join` when others join it later, as long as it keeps its addresses. Resolves to undefined for every other node.
 */
export async function withoutJoining(config: ServerConfig, log: Log): Promise<Joined | undefined> {
  const { cluster, dataFolder, isRejoining, listen } = config;
  const file = join(dataFolder, JOINED_FILE);
  if (cluster.kind !== "single" || isRejoining || !existsSync(file)) return undefined;
  const kept = await keptLayout(file);
  const own = memberOf(kept?.joined);
  if (kept === undefined || own === undefined) return undefined;
  const known = kept.joined;
  // With the id of the cluster, the configuration says all that its first node needs.
  if (cluster.id !== undefined && (cluster.id !== known.layout.clusterId || own.number === 1))
    return undefined;
  checkName(config, known, soleIdOf({ region: cluster.region }));
  if (!kept.isInDoubt && known.layout.members.length === 1 && mayStartWith(known, config)) return known;
  const stored = await storedLayoutIn(dataFolder, log);
  if (stored === undefined || !isLastMember(known, stored.layout)) return undefined;
  if (Object.values(listen).some(({ port }) => port === 0))
    throw new Error(`the node of ${dataFolder} has joined a cluster, so it needs ports that stay; 0 is any`);
  return await settleAlone(config, { nodeId: known.nodeId, layout: stored.layout }, log);
}

/**
 * Whether the kept layout has the node at its present addresses. One from the time when it was the last member also needs the store, because only
 * that knows who has joined since.
 */
function mayStartWith(known: Joined, config: ServerConfig): boolean {
  const own = memberOf(known);
  const isComplete = known.layout.members.length > 1 || hasStore(config.dataFolder);
  return own !== undefined && isAt(own, addressesOf(config)) && isComplete;
}

/** @param unnamed the id that the configuration has if it names no node */
function checkName({ dataFolder, nodeId }: ServerConfig, known: Joined, unnamed: string): void {
  if (![known.nodeId, unnamed].includes(nodeId))
    throw new Error(
      `${dataFolder} is the data folder of ${known.nodeId}, and not of ${nodeId}; nothing was changed: correct --node or --data`,
    );
}

/** @param present the layout of the node's data, which may be older than an answer that the node has not started with */
function isLastMember({ layout, nodeId }: Joined, present: Layout): boolean {
  const isCurrent = present.clusterId === layout.clusterId && present.version >= layout.version;
  return isCurrent && present.members.every((member) => member.nodeId === nodeId);
}

/** Holds the lock of the data folder during the work. A node that runs waits for room on its disk, but this one ends. */
async function whileLocked<T>({ dataFolder }: ServerConfig, log: Log, work: () => Promise<T>): Promise<T> {
  try {
    return await new NodeDisk(dataFolder, log).whileLocked(work);
  } catch (error) {
    if (!(error instanceof StoreError) || error.code !== "DISK_FULL") throw error;
    const lack = lackBesideRoom(dataFolder, roomToOpen(join(dataFolder, "store"))) ?? "make room";
    const message = `the disk of the data folder ${dataFolder} is too full: ${lack}, and start the node again`;
    throw new Error(message, { cause: error });
  }
}

/** Calls `keepAlone`, unless the folder or a port is in use. */
function settleAlone(config: ServerConfig, last: Joined, log: Log): Promise<Joined> {
  return whileLocked(config, log, async () => {
    await checkPorts(config);
    return keepAlone(config, last, log);
  });
}

/** Gives the only member the configured addresses. The layout keeps its version, as it does when a sole first node moves. */
function keepAlone(config: ServerConfig, { layout, nodeId }: Joined, log: Log): Joined {
  const members = layout.members.map((member) => ({ ...member, ...addressesOf(config) }));
  const joined = { nodeId, layout: { ...layout, members } };
  const text = encodeLayout(joined.layout).toString("utf8");
  keep(join(config.dataFolder, JOINED_FILE), { joined, text, isInDoubt: false });
  log.info({}, "the node is the only member of its cluster, so it needs nobody to agree to its addresses");
  return joined;
}

function memberOf(joined: Joined | undefined): Member | undefined {
  return joined?.layout.members.find(({ nodeId }) => nodeId === joined.nodeId);
}

function addressesOf({ announce, listen }: ServerConfig): Addresses {
  const at = (name: ListenerName): string => announcedAddress(listen[name], announce);
  return { clientAddress: at("client"), peerAddress: at("peer"), adminAddress: at("admin") };
}

/** @param known what the node was told when it last asked */
async function requestOf(
  config: ServerConfig,
  cluster: JoinConfig,
  known: Joined | undefined,
  stored: StoredLayout | undefined,
): Promise<peer.JoinRequest> {
  const own = memberOf(known);
  // The first node of a cluster has other addresses now, and others to ask.
  const soleClusterId = known === undefined ? await clusterIdInFolder(config.dataFolder) : undefined;
  const name = soleClusterId !== undefined && config.nodeId === "" ? soleIdOf(cluster) : config.nodeId;
  const isStored = hasStore(config.dataFolder);
  if (name === "" && known === undefined && isStored)
    throw new Error(`${config.dataFolder} has the data of a member; say which one it is (--node ID)`);
  return {
    clusterId: known?.layout.clusterId ?? cluster.id ?? soleClusterId ?? "",
    number: own?.number ?? 0,
    nodeId: own?.nodeId ?? name,
    region: own?.region ?? cluster.region,
    zone: own?.zone ?? cluster.zone,
    host: own?.host ?? cluster.host,
    ...addressesOf(config),
    hasStore: isStored,
    isOpen: !config.auth.isRequired,
    featureLevel: FEATURE_LEVEL,
    storedVersion: stored?.layout.version ?? 0,
  };
}

/** Earlier versions read `nodeId` and `layout`, and ignore the rest. */
function keep(file: string, { isInDoubt, joined: { nodeId }, text }: Kept): void {
  replaceDurably(file, JSON.stringify({ nodeId, layout: text, ...(isInDoubt ? { isInDoubt } : {}) }));
}

async function keptLayout(file: string): Promise<Kept | undefined> {
  let text: string;
  try {
    text = await readFile(file, "utf8");
  } catch (error) {
    if (codeOf(error) === "ENOENT") return undefined;
    throw cannotRead(file, error);
  }
  try {
    const kept: unknown = JSON.parse(text);
    if (typeof kept === "object" && kept !== null && "nodeId" in kept && "layout" in kept)
      return {
        joined: { nodeId: String(kept.nodeId), layout: decodeLayout(Buffer.from(String(kept.layout))) },
        text: String(kept.layout),
        isInDoubt: "isInDoubt" in kept,
      };
  } catch {
    // What is no JSON, or no layout, is told like what is something else.
  }
  throw new Error(`${file} is damaged: delete it, and the node asks the cluster again`);
}

function isAt(member: Member, addresses: Addresses): boolean {
  return (
    member.clientAddress === addresses.clientAddress &&
    member.peerAddress === addresses.peerAddress &&
    member.adminAddress === addresses.adminAddress
  );
}

/**
 * Asks one address after the other. Whoever answers and refuses has the last word. A server that does not know the request is not asked
 * again, and neither is an address with nothing but removed nodes, or an admin port.
 */
async function untilTaken(
  addresses: readonly string[],
  request: peer.JoinRequest,
  asking: Asking,
  log: Log,
  signal: AbortSignal | undefined,
): Promise<peer.JoinResponse__Output> {
  const giveUpAtMs = performance.now() + GIVE_UP_MS;
  const leaving = aborted(signal);
  leaving.catch(() => undefined);
  // An answer says more than the silence of the address that is asked last.
  let answer: string | undefined;
  let removed: string | undefined;
  const wrongPorts: string[] = [];
  const logged = new Map<string, string>();
  const greeted = new Set<string>();
  let left = hostsInTurn(addresses, hostOfAddress);
  while (left.length > 0) {
    for (const address of left) {
      try {
        const askOnce = () => Promise.race([ask(address, request, asking), leaving]);
        return await pastRemoved(
          address,
          askOnce,
          () => signal?.aborted !== true && performance.now() < giveUpAtMs,
        );
      } catch (error) {
        signal?.throwIfAborted();
        const { code, details = String(error) } = error as ServiceError;
        const gone = noMemberThere(address, details);
        if (code === status.UNIMPLEMENTED || gone !== undefined) {
          left = left.filter((other) => other !== address);
          removed = gone ?? removed;
          if (gone === undefined) log.warn({ address }, takesNoNodes([address]));
          else log.warn({ address, reason: details }, "the node there is no member any more");
          continue;
        }
        const wrong = await adminPortRefusal({ code, details }, address);
        if (wrong !== undefined) {
          left = left.filter((other) => other !== address);
          wrongPorts.push(wrong);
          if (left.length > 0) log.warn({ address }, wrong);
          continue;
        }
        const isLate = performance.now() >= giveUpAtMs;
        // The server may have come up since the first greeting.
        if (isLate) greeted.clear();
        const refusal = await joinRefusal({ code, details }, address, asking, greeted);
        if (refusal !== undefined) throw new Error(refusal, { cause: error });
        answer = withoutMajority(address, details) ?? stillLagging(address, details) ?? answer;
        if (isLate)
          throw new Error(answer ?? unreachable(left, details, asking.certificateFaults), { cause: error });
        const state =
          answer === undefined
            ? "no member has answered yet"
            : lags(details)
              ? "the member lags"
              : "the member reaches too few others";
        if (logged.get(address) !== state)
          log.warn(
            { address, reason: causeIn(details) },
            `${state}; asking again for up to ${GIVE_UP_MS / 1_000} s to join the cluster`,
          );
        logged.set(address, state);
        await pause(RETRY_MS, undefined, signal === undefined ? {} : { signal });
      }
    }
  }
  if (removed !== undefined) throw new OnlyRemovedError(removed);
  throw new Error(wrongPorts.length > 0 ? wrongPorts.join(". ") : takesNoNodes(addresses));
}

/**
 * An address may stand for many nodes, so a removed one does not speak for it. Its answer holds unless a member answers soon afterwards.
 * Other failures do not count, because a removed node may end at any moment.
 */
async function pastRemoved(
  address: string,
  askOnce: () => Promise<peer.JoinResponse__Output>,
  hasTime: () => boolean,
): Promise<peer.JoinResponse__Output> {
  let removal: unknown;
  for (let asks = 0; ; asks++) {
    try {
      return await askOnce();
    } catch (error) {
      const { code, details = "" } = error as ServiceError;
      const isOfMember =
        code === status.FAILED_PRECONDITION ||
        lags(details) ||
        withoutMajority(address, details) !== undefined;
      if (noMemberThere(address, details) !== undefined) removal = error;
      else if (removal === undefined || isOfMember) throw error;
      if (asks === ASKS_PAST_REMOVED || !hasTime()) throw removal;
    }
  }
}

/** Rejects once the signal is aborted, and never resolves. */
function aborted(signal: AbortSignal | undefined): Promise<never> {
  return new Promise((_resolve, reject) =>
    signal?.addEventListener("abort", () => reject(signal.reason), { once: true }),
  );
}

/** Whoever gives the address of a member's client port means the same member. */
async function ask(
  address: string,
  request: peer.JoinRequest,
  asking: Asking,
): Promise<peer.JoinResponse__Output> {
  try {
    return await askMember(address, request, asking);
  } catch (error) {
    if ((error as ServiceError).code !== status.UNIMPLEMENTED) throw error;
    const { header, layout } = await layoutAt(address, asking.credentials, asking.adminToken);
    const member = layout?.members.find(({ nodeId }) => nodeId === header?.nodeId) ?? layout?.members[0];
    if (member === undefined) throw error;
    return await askMember(member.peerAddress, request, asking);
  }
}

/** A member that lags is asked again, and is shown the stored layout. Of two members, it could get that from nobody else. */
async function askMember(
  address: string,
  request: peer.JoinRequest,
  asking: Asking,
): Promise<peer.JoinResponse__Output> {
  const { stored } = asking;
  try {
    return await askPeer(address, request, asking);
  } catch (error) {
    if (stored === undefined || !lags((error as ServiceError).details)) throw error;
    const { layout, origins = Buffer.alloc(0) } = stored;
    const storedLayout = packLayout(encodeLayout(layout));
    return await askPeer(address, { ...request, storedLayout, origins }, asking);
  }
}

function askPeer(
  address: string,
  request: peer.JoinRequest,
  asking: Asking,
): Promise<peer.JoinResponse__Output> {
  const client = new PeerServiceClient(address, new HandshakeLimit(asking.credentials), CHANNEL_OPTIONS);
  const connectMs = asking.connectMs.get(address) ?? CONNECT_MS;
  let timer: NodeJS.Timeout | undefined;
  return new Promise<peer.JoinResponse__Output>((resolve, reject) => {
    const call = client.join(request, { deadline: Date.now() + ANSWER_MS }, (error, response) => {
      if (response === undefined) reject(error ?? new Error("the member answered with no message"));
      else resolve(response);
    });
    timer = setTimeout(() => {
      if (client.getChannel().getConnectivityState(false) === connectivityState.READY) return;
      asking.connectMs.set(address, Math.min(2 * connectMs, ANSWER_MS));
      const details = `no connection within ${connectMs / 1_000} s`;
      reject(Object.assign(new Error(details), { code: status.DEADLINE_EXCEEDED, details }));
      call.cancel();
    }, connectMs);
  }).finally(() => {
    clearTimeout(timer);
    client.close();
  });
}

function layoutAt(
  address: string,
  credentials: ChannelCredentials,
  adminToken: string | undefined,
): Promise<kv.GetLayoutResponse__Output> {
  const metadata = new Metadata();
  // gRPC takes only ASCII, and its error would quote the token.
  if (adminToken !== undefined && /^[!-~]+$/.test(adminToken))
    metadata.set("authorization", `Bearer ${adminToken}`);
  const client = new KvServiceClient(address, new HandshakeLimit(credentials), CHANNEL_OPTIONS);
  return new Promise<kv.GetLayoutResponse__Output>((resolve, reject) => {
    client.getLayout({}, metadata, { deadline: Date.now() + ANSWER_MS }, (error, response) => {
      if (response?.layout == null) reject(error ?? new Error("the member answered with no layout"));
      else resolve(response);
    });
  }).finally(() => client.close());
}

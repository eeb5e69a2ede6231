/** Keeps the client's copy of the cluster layout, and one handle for each node in it. */
import type { kv } from "../../wire/index.js";
import type { ChannelTerms } from "../channels/channel.js";
import { AtollError } from "../errors/atoll-error.js";
import { mayBeKnownElsewhere } from "../errors/attempt-failure.js";
import { LayoutSource } from "./layout-source.js";
import { type HandleKeeper, NodeHandle } from "./node-handle.js";
import type { RetryBudget } from "./retry-budget.js";
import { type Route, RoutingTable } from "./routing-table.js";

/** The shortest time between two fetches of the layout. */
const REFRESH_PAUSE_MS = 250;
/** The shortest time between two looks for members that may have moved. Each fetches a whole layout. */
const LOOK_PAUSE_MS = 2_000;
/** A client that has had no reply to a call for so long asks whether its layout is the present one. The answer is a header alone if it is. */
const QUIET_MS = 5_000;

/** What the client signs in with. The header is undefined if it has none. */
interface Credentials {
  readonly header: string | undefined;
}

/**
 * The cluster as this client knows it: the newest layout seen, and one handle for each of its nodes. Replies tell the
 * layout's version; a newer one is fetched once, whoever notices it. Nodes keep their connection from one layout to the
 * next for as long as they keep their address.
 *
 * Members can move while the layout keeps its version, and then nobody tells. So a member that cannot be reached is looked for, and
 * so is one at whose address another server may be answering.
 *
 * A client that gets no replies to calls asks now and then. Otherwise all nodes that it knows could leave before it has heard of a new one.
 */
export class ClusterView {
  readonly #homeRegion: string;
  readonly #channel: ChannelTerms;
  readonly #source: LayoutSource;
  readonly #closing = new AbortController();
  readonly #quietTimer: NodeJS.Timeout;
  #nodes = new Map<string, NodeHandle>();
  #table: RoutingTable;
  #refreshing: Promise<void> | undefined;
  #refreshedAtMs = Number.NEGATIVE_INFINITY;
  #lookedAtMs = Number.NEGATIVE_INFINITY;
  #searchedAtMs = Number.NEGATIVE_INFINITY;
  /** The node that answered last. A quiet client asks this one, so that it needs no new connection. */
  #lastNode: NodeHandle | undefined;
  #isQuiet = true;
  /**
   * Each refusal may count as a failed sign-in of the user. So the client does not ask by itself again until a call has succeeded, or it
   * has another token.
   */
  #refreshRefused: Credentials | undefined;
  /** The same holds for the requests of `search`. They have their own mark, because a stranger may have caused the one above. */
  #searchRefused: Credentials | undefined;
  /** All handles share these callbacks. A closure for each handle would keep the handles of all earlier layouts in memory. */
  readonly #keeper: HandleKeeper = {
    stillAway: () => {
      if (!this.#stillHas(this.#refreshRefused)) this.refresh();
    },
    neighboursOf: (node) =>
      this.#table.nodes.filter((other) => other !== node && other.region === node.region),
  };

  /**
   * The region has to be there at first. If it is removed later, the client goes on in the others.
   * @param endpoints are asked for the layout when a known node does not answer
   * @throws AtollError when the layout cannot be used, or has no such region
   */
  constructor(
    layout: kv.Layout__Output,
    homeRegion: string,
    endpoints: readonly string[],
    channel: ChannelTerms,
    budget: RetryBudget,
  ) {
    this.#source = new LayoutSource(endpoints, channel, budget, this.#closing.signal, layout.partitionCount);
    this.#channel = channel;
    this.#homeRegion = homeRegion;
    this.#table = this.#adopt(layout);
    const { regions } = this.#table;
    if (!regions.includes(homeRegion))
      throw AtollError.invalid(
        "region",
        `the cluster has no region "${homeRegion}"; it has: ${regions.join(", ")}. Name one of these, or leave the option out`,
      );
    this.#quietTimer = setInterval(() => this.#askIfQuiet(), QUIET_MS).unref();
  }

  get region(): string {
    return this.#homeRegion;
  }

  get clusterId(): string {
    return this.#table.clusterId;
  }

  get layoutVersion(): bigint {
    return this.#table.version;
  }

  get partitionCount(): number {
    return this.#table.partitionCount;
  }

  partitionOf(bucket: string, key: Uint8Array): number {
    return this.#table.partitionOf(bucket, key);
  }

  /** By the present layout, so it holds only until the next one. */
  routeTo(partition: number): Route {
    return this.#table.routeTo(partition);
  }

  nodeOf(nodeId: string): NodeHandle | undefined {
    return this.#nodes.get(nodeId);
  }

  /** Takes note of who answered: when it tells of a newer layout, that is fetched in the background. */
  noticed(header: kv.ReplyHeader__Output | null, node: NodeHandle): void {
    if (header === null) return;
    node.isCatchingUp = header.catchingUp;
    this.#lastNode = node;
    this.#isQuiet = false;
    this.#refreshRefused = undefined;
    this.#searchRefused = undefined;
    node.mayHaveMoved = false;
    this.noticedLayout(header, node);
  }

  /**
   * Takes note of the layout's version alone. A reply of a stream may have waited for its loop for minutes, so it does not show that
   * there is no newer layout by now, and the client counts as quiet all the same.
   */
  noticedLayout(header: kv.ReplyHeader__Output, node: NodeHandle): void {
    if (header.layoutVersion === this.#table.versionText) return;
    if (BigInt(header.layoutVersion) > this.#table.version) this.refresh(node);
  }

  /** Fetches the layout unless that is under way or was just done; from `first` when given. Never fails. */
  refresh(first?: NodeHandle): void {
    if (performance.now() - this.#refreshedAtMs >= REFRESH_PAUSE_MS) this.#begin(() => this.#refresh(first));
  }

  /** Asks the other nodes where this one is, unless the client has just looked. Another server may be at its address. Never fails. */
  search(node: NodeHandle): void {
    node.mayHaveMoved = true;
    if (performance.now() - this.#searchedAtMs < LOOK_PAUSE_MS || this.#stillHas(this.#searchRefused)) return;
    this.#begin(() => this.#searchMoved());
  }

  /** Closes every connection. Idempotent. */
  async close(): Promise<void> {
    this.#closing.abort();
    clearInterval(this.#quietTimer);
    await this.#refreshing;
    for (const node of this.#nodes.values()) node.close();
  }

  #askIfQuiet(): void {
    const last = this.#lastNode;
    const isUsable = last !== undefined && !last.isAvoided && this.#nodes.get(last.nodeId) === last;
    if (this.#isQuiet && !this.#stillHas(this.#refreshRefused)) this.refresh(isUsable ? last : undefined);
    this.#isQuiet = true;
  }

  #stillHas(refused: Credentials | undefined): boolean {
    return refused !== undefined && refused.header === this.#channel.authorization?.();
  }

  /** One fetch is under way at a time. */
  #begin(fetch: () => Promise<void>): void {
    if (this.#closing.signal.aborted || this.#refreshing !== undefined) return;
    this.#refreshing = fetch().finally(() => {
      this.#refreshing = undefined;
      this.#refreshedAtMs = performance.now();
    });
  }

  async #refresh(first: NodeHandle | undefined): Promise<void> {
    const { clusterId, nodes } = this.#table;
    const reached = nodes.filter((node) => node !== first && !node.isAvoided);
    const avoided = nodes.filter((node) => node !== first && node.isAvoided);
    const isLooking =
      first === undefined &&
      reached.length < nodes.length &&
      performance.now() - this.#lookedAtMs >= LOOK_PAUSE_MS;
    if (isLooking) this.#lookedAtMs = performance.now();
    const header = this.#channel.authorization?.();
    try {
      const asked = isLooking
        ? this.#source.layoutInTurn(reached, clusterId)
        : this.#source.newerLayout(first === undefined ? reached : [first, ...reached], this.#table);
      await this.#learn(await asked.catch((thrown: unknown) => this.#askAvoided(avoided, thrown)));
    } catch (thrown) {
      // The layout at hand still serves; the next reply that tells of a newer one asks again.
      this.#refreshRefused = isSignedOut(thrown) ? { header } : undefined;
    }
  }

  /**
   * A node that is leaving serves no calls, but still tells the layout. It may be the last one that the client knows.
   * @param thrown is why no other node has told it
   */
  #askAvoided(avoided: readonly NodeHandle[], thrown: unknown): Promise<kv.Layout__Output | undefined> {
    if (avoided.length === 0 || isSignedOut(thrown)) return Promise.reject(thrown);
    return this.#source.layoutOfNodes(avoided, this.#table.clusterId);
  }

  async #searchMoved(): Promise<void> {
    this.#searchedAtMs = performance.now();
    const { clusterId, nodes } = this.#table;
    const others = nodes.filter((node) => !node.mayHaveMoved && !node.isAvoided);
    const moved = nodes.filter((node) => node.mayHaveMoved);
    const header = this.#channel.authorization?.();
    try {
      await this.#learn(await this.#source.layoutInTurn(others, clusterId, moved));
    } catch (thrown) {
      this.#searchRefused = isSignedOut(thrown) ? { header } : undefined;
    }
  }

  async #learn(layout: kv.Layout__Output | undefined): Promise<void> {
    const { clusterId, version } = this.#table;
    if (layout?.clusterId !== clusterId) return;
    if (BigInt(layout.version) > version) this.#table = this.#adopt(layout);
    else if (BigInt(layout.version) === version) await this.#follow(layout);
  }

  /**
   * Takes new addresses from a layout of the present version: of members that are avoided or may have moved, and answer there. Whoever told it
   * may have a member list of before they moved.
   */
  async #follow({ clusterId, members }: kv.Layout__Output): Promise<void> {
    const addresses = new Map<string, string>();
    const look = async ({ clientAddress, nodeId }: kv.Member__Output): Promise<void> => {
      const node = this.#nodes.get(nodeId);
      if (node === undefined || !(node.isAvoided || node.mayHaveMoved) || node.address === clientAddress)
        return;
      if (await this.#source.isAt(clientAddress, nodeId, clusterId)) addresses.set(nodeId, clientAddress);
    };
    await Promise.all(members.map(look));
    if (addresses.size === 0 || this.#closing.signal.aborted) return;
    const { layout } = this.#table;
    const moved = layout.members.map((member) => ({
      ...member,
      clientAddress: addresses.get(member.nodeId) ?? member.clientAddress,
    }));
    this.#table = this.#adopt({ ...layout, members: moved });
  }

  /** Nothing changes unless the whole layout can be used. */
  #adopt(layout: kv.Layout__Output): RoutingTable {
    const nodes = new Map<string, NodeHandle>();
    const table = new RoutingTable(layout, this.#homeRegion, (member) => {
      const { nodeId, region, clientAddress } = member;
      const known = this.#nodes.get(nodeId);
      const isSame = known?.address === clientAddress && known.region === region;
      const node = isSame
        ? known
        : new NodeHandle(nodeId, region, clientAddress, this.#channel, this.#keeper);
      nodes.set(nodeId, node);
      return node;
    });
    for (const [nodeId, node] of this.#nodes) {
      if (nodes.get(nodeId) !== node) node.close();
    }
    this.#nodes = nodes;
    return table;
  }
}

function isSignedOut(thrown: unknown): boolean {
  const error = AtollError.from(thrown);
  return error.reason === "NOT_SIGNED_IN" && !mayBeKnownElsewhere(error);
}

/**
 * Clients that watch the listed keys. When its watch has begun, each client scans the existing rows, and reads the
 * changes page by page. After a while, or if its node is down, it continues from its token at another node. If the
 * token is too old, it begins a new watch, as the answer says. At the end of the run, it stays at its node as long as
 * that is up.
 *
 * A slow client rests in the middle of each page. Its token is then one that it has raised itself, as the SDK does.
 */
import { type Hlc, stepsOf, ZERO_HLC } from "../../causality/index.js";
import { decodeWatch, encodeWatch } from "../../codec/index.js";
import { type PageRow, Scan, type WatchChange, type WatchHandle } from "../../replication/index.js";
import type { ClusterProcesses, RunningNode } from "../cluster/cluster-processes.js";
import type { Following, History, Sight, TokenTaken } from "../ledgers/history.js";
import {
  LISTED_KEYS,
  listedPartitions,
  listedRange,
  listedRowOf,
  listedStampOf,
  prefixOf,
} from "../plan/listed-keys.js";
import type { PlannedWatch } from "../plan/plan.js";
import type { ClientCalls } from "./client-calls.js";
import type { CallSession } from "./client-sessions.js";

/** How often a client checks whether its node is still up, and how far its watch has come. */
const LOOK_MS = 250;
/** The pause before the next attempt after a watch has failed. */
const AGAIN_MS = 200;

export class WatchClients {
  readonly #cluster: ClusterProcesses;
  readonly #calls: ClientCalls;
  readonly #history: History;
  readonly #tell: (text: string) => void;

  constructor(cluster: ClusterProcesses, calls: ClientCalls, history: History, tell: (text: string) => void) {
    this.#cluster = cluster;
    this.#calls = calls;
    this.#history = history;
    this.#tell = tell;
  }

  run(planned: PlannedWatch): void {
    const following: Following = {
      isTagged: planned.isTagged,
      hasAll: false,
      isServed: false,
      isToStay: false,
      sights: [],
      shown: new Map(),
      tokens: [],
    };
    this.#history.followings.push(following);
    new WatchClient(this.#cluster, this.#calls, planned, following, this.#tell).visit(undefined);
  }
}

class WatchClient {
  readonly #cluster: ClusterProcesses;
  readonly #calls: ClientCalls;
  readonly #planned: PlannedWatch;
  readonly #following: Following;
  readonly #tell: (text: string) => void;
  #visits = 0;
  #handle: WatchHandle | undefined;
  #token: Buffer | undefined;
  #tokenMoves = 0;
  /** The token is one that the client has raised, and it has not taken the rest of the page. */
  #isAmidPage = false;
  /** Increased when the watch begins anew or is set back. It may then show older rows than before. */
  #era = 0;
  #stepsBack = 0;
  /** The rows that were shown since the watch began anew. See `TokenTaken` for their stamps. */
  readonly #fresh = new Map<string, Hlc>();
  /** Where the watch began anew. */
  #begin: TokenTaken["positions"] | undefined;

  constructor(
    cluster: ClusterProcesses,
    calls: ClientCalls,
    planned: PlannedWatch,
    following: Following,
    tell: (text: string) => void,
  ) {
    this.#cluster = cluster;
    this.#calls = calls;
    this.#planned = planned;
    this.#following = following;
    this.#tell = tell;
  }

  /** Continues from a token at the next node of the plan. Without a token, it begins a new watch. */
  visit(token: Buffer | undefined): void {
    const visit = this.#visits++;
    const node = this.#nodeOf(visit);
    if (node === undefined) return this.#after(AGAIN_MS, () => this.visit(token));
    const { api, member } = node;
    const { isTagged, client } = this.#planned;
    const what = `c${client} watch ${prefixOf(isTagged)} at ${member.nodeId}`;
    this.#tell(token === undefined ? what : `${what} from its token`);
    this.#token = token;
    this.#stepsBack = stepsBackAt(node);
    if (token === undefined) this.#beginAnew();
    // A raised token does not say what was shown beyond its position.
    else if (this.#isAmidPage) this.#era++;
    this.#isAmidPage = false;
    let isOver = false;
    const end = (delayMs: number, from: () => Buffer | undefined): void => {
      if (isOver) return;
      isOver = true;
      this.#following.isServed = false;
      this.#handle?.close();
      this.#handle = undefined;
      this.#after(delayMs, () => this.visit(from()));
    };
    const range = listedRange("register", { isTagged, isReverse: false });
    const partitions = listedPartitions(isTagged, this.#cluster.layout.partitionCount);
    const from = token === undefined ? undefined : decodeWatch(token);
    const handle = api.watch(
      { range, partitions, from },
      {
        began: () => {
          if (isOver) return;
          this.#following.isServed = true;
          this.#takeToken(node);
          this.#noteToken();
          if (token === undefined) this.#scan(node, partitions);
          this.#handle?.pull();
        },
        changed: (changes) => {
          if (!isOver) this.#takePage(node, changes, () => isOver);
        },
        steppedBack: () => {
          if (!isOver) this.#takeToken(node);
        },
        failed: ({ message, reason }) => {
          this.#tell(`  ${what}: ${reason} (${message})`);
          end(AGAIN_MS, () => (reason === "RESYNC" ? undefined : this.#token));
        },
      },
    );
    if ("kind" in handle) return end(AGAIN_MS, () => token);
    this.#handle = handle;
    const look = (): void => {
      if (isOver) return;
      if (!node.isUp || node.api !== api) return end(AGAIN_MS, () => this.#token);
      if (this.#token !== undefined && !this.#isAmidPage && handle.tokenVersion !== this.#tokenMoves) {
        this.#takeToken(node);
        this.#noteToken();
      }
      this.#after(LOOK_MS, look);
    };
    this.#after(LOOK_MS, look);
    const stay = this.#planned.stays[visit];
    if (stay !== undefined)
      this.#after(stay.forMs, () => {
        if (node.isUp && node.api === api && !this.#following.isToStay) end(stay.restMs, () => this.#token);
      });
  }

  /** Shows the changes, and asks for the next page after the planned pause. */
  #takePage(node: RunningNode, changes: readonly WatchChange[], isOver: () => boolean): void {
    const { pauseMs } = this.#planned;
    const before = this.#token;
    this.#takeToken(node);
    const after = this.#token;
    const takeFrom = (first: number): void => {
      this.#isAmidPage = false;
      this.#token = after;
      for (const change of changes.slice(first)) this.#show(change);
      this.#noteToken();
    };
    const half = pauseMs === 0 ? 0 : Math.floor(changes.length / 2);
    if (half === 0 || before === undefined) takeFrom(0);
    else {
      this.#isAmidPage = true;
      this.#token = raised(before, changes, half);
      for (const change of changes.slice(0, half)) this.#show(change);
      this.#noteToken();
    }
    this.#after(pauseMs, () => {
      if (isOver()) return;
      if (this.#isAmidPage) takeFrom(half);
      this.#handle?.pull();
    });
  }

  #beginAnew(): void {
    this.#era++;
    this.#fresh.clear();
    this.#begin = undefined;
    this.#following.hasAll = false;
  }

  /** Takes the present token. A watch that continues from it shows everything that was not delivered yet. */
  #takeToken(node: RunningNode): void {
    const steps = stepsBackAt(node);
    if (steps !== this.#stepsBack) this.#era++;
    this.#stepsBack = steps;
    this.#token = this.#handle?.token();
    this.#tokenMoves = this.#handle?.tokenVersion ?? 0;
  }

  /** Records the token, after everything was shown that came with it. */
  #noteToken(): void {
    if (this.#token === undefined) return;
    const positions = decodeWatch(this.#token);
    this.#begin ??= positions;
    const stamps = new Map(this.#fresh);
    this.#following.tokens.push({ atMs: this.#calls.nowMs, positions, begin: this.#begin, stamps });
  }

  #show({ context, reading, rowKey }: WatchChange): void {
    const sight = sightOf({ context, reading, rowKey }, this.#era, this.#calls.nowMs);
    this.#following.sights.push(sight);
    this.#following.shown.set(sight.name, sight);
    const highest = this.#fresh.get(sight.name) ?? ZERO_HLC;
    this.#fresh.set(sight.name, sight.stamp > ZERO_HLC && highest > sight.stamp ? highest : sight.stamp);
  }

  /** Scans the existing rows, in a session that has seen everything before the watch. */
  #scan(node: RunningNode, partitions: readonly number[]): void {
    const era = this.#era;
    const seen = this.#handle?.seen();
    const { client, isTagged, level } = this.#planned;
    const name = `c${client} scan ${prefixOf(isTagged)} beside its watch ${level}`;
    const range = listedRange("register", { isTagged, isReverse: false });
    const scan = new Scan(partitions, range, (partition, rest, limit, done) => {
      const operation = { kind: "range", partition, range: rest, limit, isKeysOnly: false } as const;
      const dots = seen?.get(partition);
      const session: CallSession | undefined =
        dots === undefined ? undefined : { name, begin: () => ({ seen: dots, saw: () => undefined }) };
      const index = this.#cluster.nodes.indexOf(node);
      this.#calls.read({ planned: this.#planned, operation, name, session }, index, done);
    });
    const rows: PageRow[] = [];
    const goOn = (): void =>
      scan.next(LISTED_KEYS, (result) => {
        if (this.#era !== era || "kind" in result) return;
        rows.push(...result.rows);
        if (result.isEnd) this.#takeAll(rows);
        else goOn();
      });
    goOn();
  }

  /** A write during the scan may come in the scan, as a change, or both. */
  #takeAll(rows: readonly PageRow[]): void {
    const { shown } = this.#following;
    const sights = rows.map((row) => sightOf(row, this.#era, this.#calls.nowMs));
    for (const name of [...shown.keys()]) if (!this.#fresh.has(name)) shown.delete(name);
    for (const sight of sights)
      if (sight.stamp > (shown.get(sight.name)?.stamp ?? -1n)) shown.set(sight.name, sight);
    this.#following.hasAll = true;
  }

  /** The planned node, or the next one that is up. */
  #nodeOf(visit: number): RunningNode | undefined {
    const { nodes } = this.#cluster;
    const { node, nodes: planned } = this.#planned;
    const index = planned[visit % Math.max(1, planned.length)] ?? node;
    for (let i = 0; i < nodes.length; i++) {
      const candidate = nodes[(index + i) % nodes.length];
      if (candidate?.isUp === true) return candidate;
    }
    return undefined;
  }

  #after(delayMs: number, task: () => void): void {
    this.#cluster.world.time.schedule(delayMs, task);
  }
}

/** The token from before a page, once the first `taken` of its changes were taken. */
function raised(token: Buffer, changes: readonly WatchChange[], taken: number): Buffer {
  const positions = decodeWatch(token);
  for (const { actor, counter, partition } of stepsOf(changes).slice(0, taken).flat())
    positions.get(partition)?.position.raise(actor, counter);
  return encodeWatch(positions);
}

function sightOf(
  { context, reading, rowKey }: Pick<PageRow, "context" | "reading" | "rowKey">,
  era: number,
  atMs: number,
): Sight {
  const stamp = listedStampOf({ context, rowKey });
  return { ...listedRowOf({ reading, rowKey }), stamp, era, atMs };
}

/** How often any watch of the node was set back. */
function stepsBackAt({ api }: RunningNode): number {
  return api.counters().watch_steps_back ?? 0;
}

/** Follows all keys of one type with a watch, goes on from its token at other nodes, and keeps the last change of each row. */
import { decodeWatch, type RowKey } from "../../../src/codec/index.js";
import type { NodeApi } from "../../../src/node/index.js";
import type { Failure, WatchChange, WatchHandle } from "../../../src/replication/index.js";
import type { SeededRandom } from "../../../src/runtime/simulated/index.js";
import type { RunningNode, SimulatedCluster } from "../../../src/simulator/index.js";
import type { Line, TypeName } from "./calls.js";
import { PARTITIONS } from "./shapes.js";
import { allKeysOf, linesOfRow } from "./translation.js";

const LOOK_MS = 200;
/** After this share of the pages the reader stops until its next look, and goes on at another node. More pages may have been ready. */
const LEAVING_SHARE = 0.3;
/** After these failures, the watch goes on at another node. */
const TRANSIENT: readonly Failure["reason"][] = ["QUORUM_UNAVAILABLE", "NOT_READY", "DRAINING"];

interface OpenWatch {
  readonly node: RunningNode;
  readonly api: NodeApi;
  readonly handle: WatchHandle;
}

export class Watcher {
  readonly type: TypeName;
  readonly #cluster: SimulatedCluster;
  readonly #random: SeededRandom;
  readonly #nextNode: () => RunningNode;
  readonly #rows = new Map<RowKey, WatchChange>();
  #open: OpenWatch | undefined;
  /** The token that came with the last page. Undefined until the first watch has begun. */
  #token: Buffer | undefined;
  #failure: Failure | undefined;
  #isLeaving = false;

  constructor(cluster: SimulatedCluster, random: SeededRandom, type: TypeName, nextNode: () => RunningNode) {
    this.type = type;
    this.#cluster = cluster;
    this.#random = random;
    this.#nextNode = nextNode;
    this.#look();
  }

  get hasBegun(): boolean {
    return this.#token !== undefined;
  }

  /** What the changes so far add up to. Throws if the watch has ended for good. */
  lines(): Line<number>[] {
    if (this.#failure !== undefined)
      throw new Error(`the watch of each ${this.type} has ended with ${this.#failure.reason}`);
    return [...this.#rows.values()].flatMap((change) =>
      change.isDeleted ? [] : linesOfRow(this.type, change),
    );
  }

  /** Ends the present watch, and goes on from its token at a node that is drawn anew. */
  resume(): void {
    if (this.#isServed) this.#open?.handle.close();
    this.#open = undefined;
    this.#isLeaving = false;
    if (this.#failure !== undefined) return;
    const node = this.#nextNode();
    const from = this.#token === undefined ? undefined : decodeWatch(this.#token);
    const handle = node.api.watch(
      { range: allKeysOf(this.type, false), partitions: PARTITIONS, from, needsPeers: true },
      {
        began: () => this.#keepToken(),
        changed: (changes) => {
          for (const change of changes) this.#rows.set(change.rowKey, change);
          this.#keepToken();
          this.#isLeaving = this.#random.chance(LEAVING_SHARE);
          if (!this.#isLeaving) this.#open?.handle.pull();
        },
        failed: (failure) => this.#ended(failure),
      },
    );
    if ("kind" in handle) return this.#ended(handle);
    this.#open = { node, api: node.api, handle };
    handle.pull();
  }

  get #isServed(): boolean {
    return this.#open?.node.isUp === true && this.#open.node.api === this.#open.api;
  }

  #look(): void {
    if (this.#isLeaving || !this.#isServed) this.resume();
    this.#cluster.world.time.schedule(LOOK_MS, () => this.#look());
  }

  #keepToken(): void {
    this.#token = this.#open?.handle.token() ?? this.#token;
  }

  #ended(failure: Failure): void {
    this.#open = undefined;
    if (!TRANSIENT.includes(failure.reason)) this.#failure = failure;
  }
}

/**
 * A run in which a writer never stops. Something happens to the cluster, and then it has to recover and to do its upkeep under the same load.
 *
 * Real rates would take too long to simulate. So pages, queues and buffers shrink by a factor, and each write stands for that many.
 */
import { CATCH_UP_PAGE_BYTES } from "../../../src/node/index.js";
import type { Failure } from "../../../src/replication/index.js";
import { type DrawnKnobs, withKnobs } from "../../../src/runtime/index.js";
import { SeededRandom } from "../../../src/runtime/simulated/seeded-random.js";
import { type RunningNode, SimulatedCluster } from "../../../src/simulator/index.js";
import { checkFills } from "../../../src/simulator/invariants/bounds.js";
import { FAULTS, REGIONS } from "../outage-faults.js";
import { SteadyClients } from "../steady-clients.js";
import { RECOVERY, UPKEEP } from "./duties.js";
import { EVENTS, HINT_WINDOW_MS } from "./events.js";
import { BackupChain, SeriesWatch } from "./followers.js";
import { Reader } from "./reader.js";
import type { Scene } from "./scene.js";
import { Writer } from "./writer.js";

const KIB = 1_024;
/** The usual values of the limits that shrink. */
const USUAL: DrawnKnobs = {
  "ahead-page-rows": 256,
  announcements: 100,
  "audit-list-rows": 1_000,
  "audit-rows": 1_000,
  "backup-page-rows": 128,
  "catch-up-left-out": 1_000,
  "catch-up-own-rows": 256,
  "catch-up-page-pointers": 256,
  "catch-up-page-rows": 256,
  "catch-up-replaced-bytes": 1_024 * KIB,
  "changes-page-entries": 512,
  "clear-page-rows": 1_000,
  "copy-page-entries": 256,
  "early-delta-bytes": 8_192 * KIB,
  "journal-entries": 64 * KIB,
  "link-credit-bytes": 4_096 * KIB,
  "link-queue-bytes": 16_384 * KIB,
  "log-chunk-entries": 128,
  "read-touch-lookups": 256,
  "scrub-page-rows": 128,
  "stored-page-entries": 256,
  "tombstone-page-rows": 256,
  "trim-entries": 256,
  "watch-page-changes": 256,
};
const FACTOR = 64;
const DONE_WITHIN_MS = 180_000;
/** More than the nodes send on a line between regions in a second without writes. */
const IDLE_BYTES = 40_000;
/** That of the SDK. */
const TIMEOUT_MS = 5_000;
const LOOK_MS = 500;
const SETTINGS = {
  catchUpBytesPerSecond: (65_536 * KIB) / FACTOR,
  catchUpPageBytes: CATCH_UP_PAGE_BYTES / FACTOR,
  fallbackBytesMax: (65_536 * KIB) / FACTOR,
  maxHintWindowMs: HINT_WINDOW_MS,
  requestIdWindowMs: 20_000,
};
/** None of these may rise once the cluster has recovered. */
const ALARMS = ["audit_mismatches", "rows_outvoted", "rows_damaged", "hints_unaccounted"];

export function runUnderLoad(seed: number): void {
  const shrunk = Object.entries(USUAL).map(([name, usual]) => [name, Math.ceil(usual / FACTOR)]);
  withKnobs(Object.fromEntries(shrunk), () => new Load(seed).run());
}

class Load implements Scene {
  readonly cluster: SimulatedCluster;
  readonly random: SeededRandom;
  readonly writer: Writer;
  readonly #events: string[];
  readonly #story: string[];
  readonly #failures: string[] = [];

  /** Consecutive seeds take the events in turn. Up to three outages follow before the cluster has recovered. */
  constructor(seed: number) {
    const random = new SeededRandom(seed);
    const events = Object.keys(EVENTS);
    this.#events = [events[seed % events.length] as string];
    // Two lost disks could take an acknowledged write along.
    const outages = Object.keys(FAULTS).filter((fault) => fault !== "lost disk");
    for (let left = random.oneOf([0, 0, 1, 1, 3]); left > 0; left--) this.#events.push(random.oneOf(outages));
    this.random = random;
    const regions = REGIONS.slice(
      0,
      this.#events.some((event) => event.startsWith("region")) ? 2 : random.oneOf([1, 1, 1, 2, 2, 3]),
    );
    const [nodesPerRegion, partitions] = [3 + random.below(2), random.oneOf([1, 1, 2, 4, 16])];
    this.cluster = SimulatedCluster.ready({ seed, regions, nodesPerRegion, partitions, settings: SETTINGS });
    const perSecond = random.oneOf([30, 60, 120]);
    this.writer = new Writer(this.#sceneOf("writer"), perSecond);
    this.#story = [
      `${regions.length} regions of ${nodesPerRegion}, ${partitions} partitions`,
      `${perSecond} a second of ${this.writer.habits}`,
    ];
  }

  get nodes(): RunningNode[] {
    const { nodes, view } = this.cluster;
    return nodes.filter(({ member }) => view.memberByNumber(member.number) !== undefined);
  }

  fail = (what: string): void => {
    this.#failures.push(`at ${Math.round(this.cluster.world.time.nowMs)} ms ${what}`);
  };

  run(): void {
    const { cluster } = this;
    const reader = new Reader(this.#sceneOf("reader"));
    const watch = new SeriesWatch(this.#sceneOf("watch"));
    const backups = new BackupChain(this.#sceneOf("backups"));
    const following = { "show the series": () => watch.catchUp(), "back up": () => backups.grow() };
    try {
      this.#slowDown();
      cluster.runFor(5_000);
      for (const event of this.#events) {
        this.#story.push(event);
        EVENTS[event]?.(this);
        cluster.runFor(this.random.between(500, 5_000));
      }
      // The power of a region also comes back for a node that has left.
      for (const node of cluster.nodes) if (node.isUp && !this.nodes.includes(node)) cluster.stop(node);
      this.#fulfil(RECOVERY);
      const before = ALARMS.map((name) => cluster.total(name));
      this.#serveDuring(() => this.#fulfil({ ...UPKEEP, ...following }));
      const alarm = ALARMS.find((name, at) => cluster.total(name) !== before[at]);
      if (alarm !== undefined) throw new Error(`${alarm} has risen`);
      for (const client of [this.writer, reader, watch, backups]) client.stop();
      if (reader.answered === 0) throw new Error("no read was answered");
      cluster.runFor(5_000);
      this.#fulfil({ agree: () => () => cluster.difference() });
      this.writer.check();
    } catch (cause) {
      throw new Error(`${this.#story.join("; ")}: ${(cause as Error).message}`, { cause });
    }
    cluster.stopAll();
  }

  /** Each client draws from random numbers of its own. */
  #sceneOf(client: string): Scene {
    const { cluster, fail, writer } = this;
    const nodes = (): RunningNode[] => this.nodes;
    return {
      cluster,
      fail,
      writer,
      random: this.random.split(client),
      get nodes() {
        return nodes();
      },
    };
  }

  /** A disk, a link and the line between the regions may be slow for the whole run, so that some replicas are always behind. */
  #slowDown(): void {
    const { cluster, random } = this;
    const [{ host, member }, peer] = [random.oneOf(cluster.nodes), random.oneOf(cluster.nodes).member];
    if (random.chance(0.3)) {
      const factor = random.oneOf([3, 10, 30]);
      host.disk.slowFactor = factor;
      this.#story.push(`the disk of ${member.nodeId} is ${factor} times as slow`);
    }
    if (random.chance(0.3) && cluster.inRegion("us").length > 0) {
      const bytesPerSecond = random.oneOf([2, 4]) * this.writer.bytesPerSecond + IDLE_BYTES;
      cluster.world.network.limitBandwidth("eu", "us", bytesPerSecond);
      this.#story.push(`the line from eu to us takes ${bytesPerSecond} bytes a second`);
    }
    if (random.chance(0.3) && peer !== member) {
      const baseMs = random.oneOf([50, 300]);
      cluster.world.network.setLatency(peer.number, member.number, { baseMs, jitterMs: 5 });
      this.#story.push(`${peer.nodeId} reaches ${member.nodeId} in ${baseMs} ms`);
    }
  }

  /** No call may fail meanwhile: neither one of the writer, nor one of clients that send requests of all kinds and levels. */
  #serveDuring(work: () => void): void {
    const { cluster, fail, nodes, random, writer } = this;
    // A repaired store has lost request ids, so a retry may stay undecided until their window has passed.
    const isExcused = ({ reason }: Failure): boolean =>
      reason === "MAYBE_APPLIED" && this.#events.includes("a repaired store");
    const clients = new SteadyClients({
      cluster,
      random: random.split("clients"),
      timeoutMs: TIMEOUT_MS,
      isImpatient: true,
      hasBulk: false,
      levels: ["LOCAL_ONE", "LOCAL_QUORUM", "QUORUM", "EACH_QUORUM", "ALL"],
      nodesFor: () => nodes,
      isSentAway: () => false,
      isExcused,
      fail,
    });
    writer.onFailure = (failure, call) => isExcused(failure) || fail(`${call}: ${failure.message}`);
    clients.begin();
    work();
    clients.end();
  }

  #fulfil(duties: typeof UPKEEP): void {
    const open = new Map(Object.entries(duties).map(([name, begin]) => [name, begin(this)]));
    for (let waitedMs = 0; open.size > 0; waitedMs += LOOK_MS) {
      this.cluster.runFor(LOOK_MS);
      const [first, ...others] = this.#failures;
      if (first !== undefined) throw new Error(`${first} (and ${others.length} more)`);
      for (const { api, member } of this.nodes) {
        const inspection = api.inspect();
        if (inspection !== undefined) checkFills(member.nodeId, inspection);
      }
      for (const [name, left] of open) if (left() === undefined) open.delete(name);
      if (waitedMs >= DONE_WITHIN_MS)
        throw new Error([...open].map(([name, left]) => `it does not ${name}: ${left()}`).join("; "));
    }
  }
}

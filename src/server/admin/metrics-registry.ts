/**
 * The metrics in the form of the Prometheus library, loaded at the first scrape (see `metrics.ts`). Counts are read
 * from the node at each scrape. No key is ever a label.
 */
import type { ELDHistogram } from "node:perf_hooks";
import { Counter, Gauge, type Metric, type MetricValueWithName, Registry } from "@prometheus-io/client";
import { NO_COUNTS, type NodeStatus } from "../../node/index.js";
import { COUNTER_HELP, LAG_BOUNDS_MS } from "../../replication/index.js";
import { hasSeekCompactions } from "../../runtime/node/index.js";
import { hostIdOf, viewOf } from "../../topology/index.js";
import type { Certificates } from "../config/certificates.js";
import type { DiskWatch } from "../host/disk-watch.js";
import type { HostedNode } from "../host/node-host.js";
import { isServing } from "./health.js";
import { defineMoveGauges } from "./move-gauges.js";
import type { MoveMeter } from "./move-meter.js";
import { defineReachGauges } from "./reach-gauges.js";
import type { RequestDurations } from "./request-durations.js";
import { SubscriptionGauges } from "./subscription-gauges.js";

const NANOSECONDS = 1e9;

type Peer = NodeStatus["peers"][number];

/** What the server counted of requests, and what surrounds the node. All go on changing. */
interface RequestCounts {
  readonly durations: RequestDurations;
  readonly items: Readonly<Record<string, number>>;
  readonly moves: MoveMeter;
  /** Undefined without TLS. */
  readonly certificates: Pick<Certificates, "authorityEnds" | "expiresAtMs"> | undefined;
  readonly nodeId: string;
  readonly region: string;
  readonly disk: Pick<DiskWatch, "usage">;
}

const HELP: Readonly<Record<string, string>> = {
  ...COUNTER_HELP,
  scan_rows: "Rows that scans have returned to clients.",
  batch_get_items: "Items of the batches of gets that clients have sent.",
  batch_write_items: "Items of the batches of writes that clients have sent.",
};

export class MetricsRegistry {
  readonly #registry = new Registry();
  readonly #node: HostedNode;
  readonly #counts: RequestCounts;
  readonly #eventLoop: ELDHistogram;
  readonly #counters = new Map<string, Counter>();
  readonly #subscriptions: SubscriptionGauges;
  /** The status is made once for each scrape, because it looks at every partition and many metrics read it. */
  #status: NodeStatus;

  constructor(node: HostedNode, counts: RequestCounts, eventLoop: ELDHistogram, eventLoopSampleMs: number) {
    this.#node = node;
    this.#status = node.status();
    const scraped = {
      get layout() {
        return node.layout;
      },
      status: () => this.#status,
    };
    this.#counts = counts;
    this.#eventLoop = eventLoop;
    this.#defineProcess(eventLoopSampleMs);
    this.#definePeers();
    this.#subscriptions = new SubscriptionGauges(node, this.#registry);
    this.#gauge("atoll_ready", "1 when the node takes requests.", () => (isServing(this.#status) ? 1 : 0));
    this.#gauge(
      "atoll_can_write",
      "1 when the node takes all writes at LOCAL_QUORUM in all its partitions.",
      () => (this.#status.writeProblem === "" ? 1 : 0),
    );
    defineReachGauges(scraped, counts.region, this.#registry);
    if (counts.certificates !== undefined) this.#defineCertificates(counts.certificates);
    const { disk } = counts;
    this.#gauge(
      "atoll_disk_total_bytes",
      "Size of the disk of the data folder.",
      () => disk.usage.totalBytes,
    );
    this.#gauge("atoll_disk_free_bytes", "Free space on that disk.", () => disk.usage.freeBytes);
    this.#gauge("atoll_disk_low", "1 while the node refuses values, because its disk is nearly full.", () =>
      disk.usage.state === "low" ? 1 : 0,
    );
    this.#gauge("atoll_store_bytes", "What the node's store takes on disk.", () => disk.usage.storeBytes);
    this.#gauge(
      "atoll_store_manifest_bytes",
      "The part of the store that grows until the node is restarted.",
      () => disk.usage.manifestBytes,
    );
    this.#gauge(
      "atoll_store_tables",
      "The tables of the store. Reads slow down once they exceed open_tables.",
      () => disk.usage.tables,
    );
    this.#gauge(
      "atoll_store_open_tables_max",
      "The setting open_tables of this node.",
      () => disk.usage.openTables,
    );
    const seekCompactions = Number(hasSeekCompactions());
    this.#gauge(
      "atoll_store_seek_compactions",
      "1 if gets make LevelDB compact. For a large store, run atoll rebuild-leveldb and restart the node.",
      () => seekCompactions,
    );
    this.#defineHints();
    this.#gauge(
      "atoll_upgrade_open",
      "1 while an upgrade can still be undone: run atoll admin finalize.",
      () => (this.#status.isUpgradeOpen ? 1 : 0),
    );
    this.#gauge(
      "atoll_access_list_bytes",
      "The list of users, rights, tokens and settings of buckets, with the remains of removals. New names are refused at 3 MiB.",
      () => node.present.access?.bytes.length ?? 0,
    );
    this.#gauge(
      "atoll_access_list_in_use_bytes",
      "That list without the remains of removals. It may take 1 MiB.",
      () => node.present.access?.bytesInUse ?? 0,
    );
    this.#gauge("atoll_incarnation", "The incarnation of the node.", () => this.#status.incarnation);
    this.#gauge(
      "atoll_partitions_held",
      "Partitions that the node holds.",
      () => this.#status.partitionsHeld,
    );
    this.#gauge(
      "atoll_reclaim_lag_seconds",
      "For how long the row that waits the longest has been this node's to remove, its end being past by every clock.",
      () => node.present.reclaimLagMs / 1_000,
    );
    this.#gauge(
      "atoll_rows_to_reclaim",
      "Rows of this node that are over by every clock and wait to be removed, up to 10000.",
      () => this.#status.rowsToReclaim,
    );
    this.#gauge(
      "atoll_reclaim_blockers",
      "Members that keep these rows from being removed; the admin status names them.",
      () => this.#status.reclaimBlockers.length,
    );
    this.#gauge("atoll_watches_open", "Watches that clients follow.", () => node.present.watchesOpen);
    this.#gauge(
      "atoll_partitions_moving",
      "Partitions of the cluster that get other replicas.",
      () => node.layout.moves?.length ?? 0,
    );
    defineMoveGauges(scraped, counts.moves, this.#registry);
    this.#gauge(
      "atoll_partitions_catching_up",
      "Partitions that may not vote yet.",
      () => this.#status.partitionsCatchingUp,
    );
  }

  /** Everything, in Prometheus' text format. */
  async text(): Promise<string> {
    for (const [name, count] of Object.entries({
      ...NO_COUNTS,
      ...this.#node.counters(),
      ...this.#counts.items,
    })) {
      const counter = this.#counterOf(name);
      counter.reset();
      counter.inc(count);
    }
    await this.#subscriptions.update();
    this.#status = this.#node.status();
    const parts = [this.#requests(), this.#operations(), this.#lag(), this.#registry];
    return (await Promise.all(parts.map((registry) => registry.metrics()))).join("");
  }

  #operations(): Registry {
    const name = "atoll_operations_total";
    const help = "Operations of clients by kind, consistency level and outcome.";
    const values = [...this.#node.operations.counts].map(({ count, ...labels }) => ({
      labels,
      value: count,
    }));
    return registryOf({ name, help, type: "counter", values });
  }

  /** Of writes as they arrive, by the region that they were written in and this one. */
  #lag(): Registry {
    const name = "atoll_replication_lag_seconds";
    const help = "From the stamp of a write to its place on the disk of this node, by regions.";
    const values = this.#node.present.delays().regions.flatMap(({ count, counts, region, sumMs }) => {
      const labels = { from_region: region, to_region: this.#counts.region };
      const buckets = counts.map((upTo, at) => {
        const le = (LAG_BOUNDS_MS[at] ?? 0) / 1_000;
        return { metricName: `${name}_bucket`, labels: { le, ...labels }, value: upTo };
      });
      return [
        ...buckets,
        { metricName: `${name}_bucket`, labels: { le: "+Inf", ...labels }, value: count },
        { metricName: `${name}_sum`, labels, value: sumMs / 1_000 },
        { metricName: `${name}_count`, labels, value: count },
      ];
    });
    return registryOf({ name, help, type: "histogram", values });
  }

  #requests(): Registry {
    const name = "atoll_request_duration_seconds";
    const help = "From the arrival of a request to its answer, by method and outcome.";
    const values = this.#counts.durations.values(name);
    return registryOf({ name, help, type: "histogram", values });
  }

  #counterOf(name: string): Counter {
    let counter = this.#counters.get(name);
    if (counter === undefined) {
      const help = HELP[name] ?? name;
      counter = new Counter({ name: `atoll_${name}_total`, help, registers: [this.#registry] });
      this.#counters.set(name, counter);
    }
    return counter;
  }

  #gauge(name: string, help: string, read: () => number): void {
    new Gauge({
      name,
      help,
      registers: [this.#registry],
      collect() {
        this.set(read());
      },
    });
  }

  #defineProcess(sampleMs: number): void {
    const lagSeconds = (betweenSamplesNs: number) => lagSecondsOf(betweenSamplesNs, sampleMs);
    const delay = this.#eventLoop;
    this.#gauge(
      "atoll_process_resident_memory_bytes",
      "Memory that the process holds.",
      () => process.memoryUsage().rss,
    );
    this.#gauge("atoll_process_heap_used_bytes", "JavaScript objects.", () => process.memoryUsage().heapUsed);
    new Gauge({
      name: "atoll_event_loop_lag_seconds",
      help: "How late the event loop ran, since the last scrape.",
      labelNames: ["quantile", "lag_quantile"],
      registers: [this.#registry],
      collect() {
        const set = (quantile: string, ns: number): void =>
          this.set({ quantile, lag_quantile: quantile }, lagSeconds(ns));
        set("0.5", delay.percentile(50));
        set("0.99", delay.percentile(99));
        set("1", delay.max);
        delay.reset();
      },
    });
  }

  #defineCertificates(certificates: NonNullable<RequestCounts["certificates"]>): void {
    this.#gauge(
      "atoll_certificate_expires_timestamp_seconds",
      "When the node's certificate expires, in seconds since 1970. Only with TLS.",
      () => certificates.expiresAtMs / 1_000,
    );
    new Gauge({
      name: "atoll_authority_expires_timestamp_seconds",
      help: "When the authority of the node's certificate, or that of clients, expires. Only with TLS.",
      labelNames: ["setting"],
      registers: [this.#registry],
      collect() {
        this.reset();
        for (const { atMs, setting } of certificates.authorityEnds) this.set({ setting }, atMs / 1_000);
      },
    });
  }

  #defineHints(): void {
    const node = this.#node;
    this.#gauge("atoll_hints_pending", "Writes that the node keeps for peers that are away.", () =>
      node.present.hints().reduce((sum, { pending }) => sum + pending, 0),
    );
    this.#gauge(
      "atoll_fallback_copies",
      "Copies of sloppy writes that the node keeps for other members.",
      () => node.present.hints().reduce((sum, { copiesHeld }) => sum + copiesHeld, 0),
    );
    this.#gauge("atoll_hints_oldest_seconds", "For how long the first of these peers has been away.", () =>
      Math.max(0, ...node.present.hints().map(({ oldestAgeMs }) => oldestAgeMs / 1_000)),
    );
    this.#gauge(
      "atoll_deletes_blocked_seconds",
      "For how long deletes have waited for a member that has not seen them.",
      () => Math.max(0, ...this.#status.purgeBlockers.map(({ blockingMs }) => blockingMs / 1_000)),
    );
    this.#gauge(
      "atoll_audit_age_seconds",
      "Since the node last compared its data with that of another replica. 0 before the first time.",
      () => (this.#status.auditAgeMs ?? 0) / 1_000,
    );
  }

  /** The values are set anew at each scrape, so a peer that has left has none. */
  #perPeer(
    Metric: typeof Counter | typeof Gauge,
    name: string,
    help: string,
    read: (peer: Peer) => number,
  ): void {
    const peers = (): readonly Peer[] => this.#status.peers;
    new Metric({
      name,
      help,
      labelNames: PEER_LABELS,
      registers: [this.#registry],
      collect(this: Counter<string> | Gauge<string>) {
        this.reset();
        for (const peer of peers()) this.inc(labelsOf(peer), read(peer));
      },
    });
  }

  #definePeers(): void {
    this.#gauge(
      "atoll_peers_connected",
      "Peers with a link that is up.",
      () => this.#status.peers.filter((peer) => peer.isConnected).length,
    );
    this.#perPeer(
      Counter,
      "atoll_peer_bytes_sent_total",
      "Bytes of frames sent to the peer, before compression, since the node started.",
      (peer) => peer.sentBytes,
    );
    this.#perPeer(
      Counter,
      "atoll_peer_bytes_saved_total",
      "Bytes of frames to the peer that compression has saved, since the node started.",
      (peer) => peer.savedBytes,
    );
    this.#perPeer(Gauge, "atoll_peer_alive", "1 when the peer hears us and we hear it.", (peer) =>
      peer.isAlive ? 1 : 0,
    );
    this.#perPeer(
      Gauge,
      "atoll_peer_flapping",
      "1 when links with the peer fall silent again and again.",
      (peer) => (peer.isFlapping ? 1 : 0),
    );
    this.#perPeer(
      Gauge,
      "atoll_peer_same_host",
      "1 when the peer runs on another core of this host.",
      (peer) => (hostIdOf(peer.nodeId) === hostIdOf(this.#counts.nodeId) ? 1 : 0),
    );
    this.#perPeer(Gauge, "atoll_peer_partitions", "Partitions that the peer holds by the layout.", (peer) => {
      const view = viewOf(this.#node.layout);
      const member = view.memberById(peer.nodeId);
      return member === undefined ? 0 : view.partitionsOf(member.number).length;
    });
    this.#perPeer(
      Gauge,
      "atoll_peer_queue_bytes",
      "Bytes that wait for the peer.",
      (peer) => peer.queueBytes,
    );
    this.#perPeer(
      Gauge,
      "atoll_peer_round_trip_seconds",
      "Round trip to the peer.",
      (peer) => peer.roundTripMs / 1_000,
    );
    this.#perPeer(
      Gauge,
      "atoll_peer_clock_offset_seconds",
      "The peer's wall clock minus ours.",
      (peer) => peer.clockOffsetMs / 1_000,
    );
  }
}

/**
 * Prometheus renames a label that the scraped target has, too, and `region` is one that many targets have. So each such label
 * comes a second time, under a name of its own.
 */
const PEER_LABELS = ["peer", "region", "peer_region"] as const;

function labelsOf({ nodeId, region }: Peer): Record<(typeof PEER_LABELS)[number], string> {
  return { peer: nodeId, region, peer_region: region };
}

/** What Node measures is the time between two samples, which is the period when nothing is late. */
function lagSecondsOf(betweenSamplesNs: number, sampleMs: number): number {
  return Math.max(0, betweenSamplesNs / NANOSECONDS - sampleMs / 1_000);
}

interface CountedMetric {
  readonly name: string;
  readonly help: string;
  readonly type: "counter" | "histogram";
  readonly values: readonly MetricValueWithName<string>[];
}

/**
 * Wraps values that were counted outside the library. A registry needs only `name` and `get` to print them, and keeps their order.
 * `AggregatorRegistry` would separate the buckets of a histogram from their sum and count, which scrapers expect together.
 */
function registryOf(metric: CountedMetric): Registry {
  const registry = new Registry();
  registry.registerMetric({ name: metric.name, get: async () => metric } as unknown as Metric);
  return registry;
}

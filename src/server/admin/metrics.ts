/**
 * The metrics that Prometheus scrapes. Each server has its own set, so several can run in one process. Requests and
 * the event loop are measured from the start, but the Prometheus library is loaded at the first scrape: most local
 * clusters are never scraped.
 */
import { type ELDHistogram, monitorEventLoopDelay } from "node:perf_hooks";
import type { Certificates } from "../config/certificates.js";
import type { DiskWatch } from "../host/disk-watch.js";
import type { HostedNode } from "../host/node-host.js";
import type { ItemCounter } from "../requests/unary-call.js";
import type { MetricsRegistry } from "./metrics-registry.js";
import { MoveMeter } from "./move-meter.js";
import { RequestDurations } from "./request-durations.js";
import { type Traffic, TrafficMeter } from "./traffic-meter.js";

/** How often the event loop's delay is sampled, milliseconds. Sampling wakes the process, so not too often. */
const EVENT_LOOP_SAMPLE_MS = 20;
/** How often the layout is looked at, so that a move is measured whether or not somebody asks. */
const LAYOUT_SAMPLE_MS = 250;

/** What surrounds the node. */
interface Surroundings {
  readonly nodeId: string;
  readonly region: string;
  /** Undefined without TLS. */
  readonly certificates: Pick<Certificates, "authorityEnds" | "expiresAtMs"> | undefined;
  readonly disk: Pick<DiskWatch, "usage">;
}

export class ServerMetrics {
  readonly moves: MoveMeter;
  /** Of `text`: Prometheus' text format. */
  readonly contentType = "text/plain; version=0.0.4; charset=utf-8";
  readonly #node: HostedNode;
  readonly #surroundings: Surroundings;
  readonly #durations = new RequestDurations();
  readonly #traffic: TrafficMeter;
  readonly #eventLoop: ELDHistogram = monitorEventLoopDelay({ resolution: EVENT_LOOP_SAMPLE_MS });
  readonly #items: Record<string, number> = { scan_rows: 0, batch_get_items: 0, batch_write_items: 0 };
  readonly #layoutTimer: NodeJS.Timeout;
  #registry: Promise<MetricsRegistry> | undefined;

  constructor(node: HostedNode, surroundings: Surroundings) {
    this.#node = node;
    this.#surroundings = surroundings;
    this.#traffic = new TrafficMeter(this.#durations, () => node.counters());
    this.#eventLoop.enable();
    this.moves = new MoveMeter(node);
    this.#layoutTimer = setInterval(() => this.moves.look(performance.now()), LAYOUT_SAMPLE_MS);
    this.#layoutTimer.unref();
  }

  /** One request that ended; see `RequestObserver`. */
  observe(method: string, outcome: string, seconds: number): void {
    this.#durations.observe(method, outcome, seconds);
  }

  /** See `ItemCounter`. */
  countItems(...[what, count]: Parameters<ItemCounter>): void {
    this.#items[what] = (this.#items[what] ?? 0) + count;
  }

  /** See `TrafficMeter`. */
  get traffic(): Traffic {
    return this.#traffic.traffic;
  }

  /** Everything, in Prometheus' text format. */
  async text(): Promise<string> {
    this.#registry ??= this.#load();
    return (await this.#registry).text();
  }

  close(): void {
    this.#eventLoop.disable();
    this.#traffic.close();
    clearInterval(this.#layoutTimer);
  }

  async #load(): Promise<MetricsRegistry> {
    const { MetricsRegistry } = await import("./metrics-registry.js");
    const counts = {
      durations: this.#durations,
      items: this.#items,
      moves: this.moves,
      ...this.#surroundings,
    };
    return new MetricsRegistry(this.#node, counts, this.#eventLoop, EVENT_LOOP_SAMPLE_MS);
  }
}

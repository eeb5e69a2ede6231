/**
 * Measures three regions far apart: how the distance affects clients that stay in their region, how far the regions are
 * behind, and how many bytes cross the links.
 */

import type { LocalCluster } from "../../cluster/index.js";
import { countsOf, Observation } from "../geo/index.js";
import type { BenchResult } from "../load/index.js";
import { benchCluster, siteInEach, WAN_SHAPE } from "./clusters.js";
import {
  atMost,
  type Bench,
  type Figure,
  type Goal,
  type GrowingPart,
  growingPart,
  type Part,
} from "./goal.js";
import { fill, p99Of, runTurn, type Turn } from "./load.js";
import { Sampled, takeRounds } from "./sampled.js";
import { settled } from "./settling.js";
import { ratios } from "./verdict.js";
import { inFlight, rows } from "./words.js";

/** The rate of all regions together. It is low enough that nobody waits for a processor. */
const CALM_PER_SECOND = 900;
const CALM_IN_FLIGHT = 256;
const PEAK_IN_FLIGHT = 64;
/** Each region sends ten probes a second, so a percentile needs the probes of this many turns. */
const LAG_TURNS = 10;
const LAG_BUCKET = "lag";
const LAG_TIMEOUT_MS = 60_000;
const BYTES_NODES = 3;

export const localLatencies: Goal = {
  id: "G7",
  measure: "three regions: local put and get, p99 with the WAN on ÷ off",
  target: "≤ 1.2",
  needs: ["wan"],
  run: async (bench) => {
    const far = await bench.shared.wan.take(bench);
    const near = await benchCluster(bench, { ...WAN_SHAPE, wan: false });
    try {
      for (const cluster of [far, near]) await fillAll(bench, cluster);
      const on = new CalmSide(bench, "on", far);
      const off = new CalmSide(bench, "off", near);
      await takeRounds(bench, [on, off]);
      const what = `WAN on ÷ off, 3 regions of 1 node, a client process in each, ${CALM_PER_SECOND} gets and puts a second in all (open loop), ${rows(bench.sizes.rows)}`;
      const figure = (name: string, one: Part, other: Part): Figure => ({
        what: `${name}: ${what}`,
        unit: "",
        bound: atMost(1.2),
        rounds: ratios(one.rounds, other.rounds),
        parts: [one, other],
      });
      return [figure("put", on.puts, off.puts), figure("get", on.gets, off.gets)];
    } finally {
      await near.down();
    }
  },
};

export const replicationLag: Goal = {
  id: "G8",
  measure: "replication lag p99 minus the link's one-way delay, at half of peak load",
  target: "≤ 25 ms",
  needs: ["wan"],
  run: async (bench) => {
    const cluster = await bench.shared.wan.take(bench);
    await fillAll(bench, cluster);
    const peaks: number[] = [];
    const beyond: number[] = [];
    const pairs = new Map<string, number[]>();
    for (let round = 1; round <= bench.rounds; round++) {
      const peak = await peakPerSecond(bench, cluster);
      const lags = await lagsAt(bench, cluster, peak / 2);
      peaks.push(peak);
      for (const { beyondMs, pair } of lags) pairs.set(pair, [...(pairs.get(pair) ?? []), beyondMs]);
      beyond.push(Math.max(...lags.map(({ beyondMs }) => beyondMs)));
      bench.note(`round ${round} of ${bench.rounds}`);
    }
    const parts = [...pairs].map(([name, found]) => ({ name, unit: "ms", rounds: found }));
    return [
      {
        what: `of the worst pair, from a put until a watch of the other region shows it, 3 regions of 1 node, a client process in each; half of what ${inFlight(PEAK_IN_FLIGHT)} in each made in the same round`,
        unit: "ms",
        bound: atMost(25),
        rounds: beyond,
        parts: [...parts, { name: "peak", unit: "puts a second", rounds: peaks }],
      },
    ];
  },
};

export const wanBytes: Goal = {
  id: "G9",
  measure: "WAN bytes per put, per remote region, at load",
  target: "≤ 160",
  needs: [],
  run: async (bench) => {
    const regions = WAN_SHAPE.regions.length;
    const cluster = await benchCluster(bench, {
      regions: WAN_SHAPE.regions,
      nodesPerRegion: BYTES_NODES,
      direct: true,
    });
    try {
      await fillAll(bench, cluster);
      const puts: number[] = [];
      const bytes = new Sampled(bench, "bytes between regions", "bytes a put", async (seconds) => {
        const before = await bytesBetweenRegions(cluster);
        const { run } = await runTurn(bench, { ...peakOf(bench, cluster), seconds, warmUpSeconds: 0 });
        await settled(bench, cluster);
        puts.push(run.perSecond);
        return ((await bytesBetweenRegions(cluster)) - before) / run.count;
      });
      await takeRounds(bench, [bytes]);
      return [
        {
          what: `frames between nodes of different regions, both ways and all included, until all hold the same ÷ puts of 120 bytes ÷ ${regions - 1} remote regions; 3 regions of ${BYTES_NODES} nodes, a client process in each with ${inFlight(PEAK_IN_FLIGHT)}`,
          unit: "bytes",
          bound: atMost(160),
          rounds: bytes.rounds.map((all) => all / (regions - 1)),
          parts: [bytes, { name: "load", unit: "puts a second", rounds: puts.slice(1) }],
        },
      ];
    } finally {
      await cluster.down();
    }
  },
};

/** The p99 of puts and of gets, in milliseconds. */
class CalmSide {
  readonly puts: GrowingPart;
  readonly gets: GrowingPart;
  readonly #bench: Bench;
  readonly #cluster: LocalCluster;

  constructor(bench: Bench, name: string, cluster: LocalCluster) {
    this.puts = growingPart(`put, ${name}`, "ms");
    this.gets = growingPart(`get, ${name}`, "ms");
    this.#bench = bench;
    this.#cluster = cluster;
  }

  warmUp(): Promise<unknown> {
    return this.#take(this.#bench.sizes.warmUpSeconds);
  }

  async measure(): Promise<void> {
    const { run } = await this.#take(this.#bench.sizes.seconds);
    this.puts.rounds.push(p99Of(run, "update"));
    this.gets.rounds.push(p99Of(run, "read"));
  }

  #take(seconds: number): Promise<BenchResult> {
    return runTurn(this.#bench, {
      workload: "a",
      sites: siteInEach(this.#cluster),
      records: this.#bench.sizes.rows,
      concurrency: CALM_IN_FLIGHT,
      perSecond: CALM_PER_SECOND,
      seconds,
    });
  }
}

async function fillAll(bench: Bench, cluster: LocalCluster): Promise<void> {
  await fill(bench, { sites: siteInEach(cluster), records: bench.sizes.rows });
  await settled(bench, cluster);
}

function peakOf(bench: Bench, cluster: LocalCluster): Turn {
  return {
    workload: "writes",
    sites: siteInEach(cluster),
    records: bench.sizes.rows,
    concurrency: PEAK_IN_FLIGHT,
    seconds: bench.sizes.seconds,
  };
}

async function peakPerSecond(bench: Bench, cluster: LocalCluster): Promise<number> {
  const { run } = await runTurn(bench, peakOf(bench, cluster));
  await settled(bench, cluster);
  return run.perSecond;
}

interface PairLag {
  readonly pair: string;
  readonly beyondMs: number;
}

async function lagsAt(bench: Bench, cluster: LocalCluster, perSecond: number): Promise<PairLag[]> {
  const sites = cluster.regions.map((region) => ({ region, endpoints: cluster.endpoints(region) }));
  const probes = { sites, bucket: LAG_BUCKET, timeoutMs: LAG_TIMEOUT_MS, tls: undefined };
  const observation = await Observation.open({ probes, cluster, faults: [] }, bench.signal);
  try {
    const seconds = LAG_TURNS * bench.sizes.seconds;
    const turn = { ...peakOf(bench, cluster), perSecond, seconds, concurrency: CALM_IN_FLIGHT };
    const { geo } = await runTurn(bench, turn, observation);
    return (geo?.lag ?? []).map(({ from, latency, linkMs, to }) => ({
      pair: `${from} to ${to}`,
      beyondMs: latency.p99Ms - (linkMs ?? Number.NaN),
    }));
  } finally {
    await observation.close();
  }
}

/** The bytes since the nodes started, after compression. */
async function bytesBetweenRegions(cluster: LocalCluster): Promise<number> {
  const sent = await countBetweenRegions(cluster, "atoll_peer_bytes_sent_total");
  return sent - (await countBetweenRegions(cluster, "atoll_peer_bytes_saved_total"));
}

async function countBetweenRegions({ nodes }: LocalCluster, metric: string): Promise<number> {
  const counts = await Promise.all(
    nodes.map(({ admin, region }) =>
      countsOf([admin], metric, (labels) => !labels.includes(`region="${region}"`)),
    ),
  );
  return counts.flat().reduce<number>((sum, bytes) => sum + (bytes ?? Number.NaN), 0);
}

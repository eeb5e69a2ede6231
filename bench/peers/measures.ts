/** What is measured at each store, and how `--only` chooses among measures and stores. */
import { InvalidArgumentError } from "commander";
import type { PhaseResult } from "../load/index.js";

export interface Measure {
  /** The name in `--only`. */
  readonly key: string;
  readonly name: string;
  readonly words: readonly string[];
  /** Returns NaN if the run has no such figure. */
  of(run: PhaseResult): number;
}

function rate(workload: string): Measure {
  return {
    key: workload,
    name: `YCSB ${workload.toUpperCase()}, 128 in flight, operations a second`,
    words: ["--workload", workload, "--concurrency", "128"],
    of: (run) => run.perSecond,
  };
}

const MEASURES: readonly Measure[] = [
  rate("a"),
  rate("c"),
  {
    key: "update",
    name: "one client, median ms of an update (lower is better)",
    words: ["--workload", "writes", "--concurrency", "1"],
    of: ({ operations }) => operations.find(({ count }) => count > 0)?.latency.p50Ms ?? Number.NaN,
  },
];

const PEERS = ["etcd", "cassandra", "redis"] as const;
export type PeerKey = (typeof PEERS)[number];

export interface Choice {
  readonly peers: readonly PeerKey[];
  readonly measures: readonly Measure[];
}

export const EVERYTHING: Choice = { peers: PEERS, measures: MEASURES };
export const CHOICES = [...PEERS, ...MEASURES.map(({ key }) => key)];

/** Parses `--only`. A list without a store means all stores, and one without a measure means all measures. */
export function parseChoice(text: string): Choice {
  const names = text.split(",").map((name) => name.trim().toLowerCase());
  if (!names.every((name) => CHOICES.includes(name)))
    throw new InvalidArgumentError(`It has to be some of ${CHOICES.join(", ")}, with commas between them.`);
  const peers = PEERS.filter((key) => names.includes(key));
  const measures = MEASURES.filter(({ key }) => names.includes(key));
  return { peers: peers.length > 0 ? peers : PEERS, measures: measures.length > 0 ? measures : MEASURES };
}

/** The outages, all in the region of the clients. Each one lasts, and the other region stays whole. */
import type { LocalCluster } from "../../../cluster/index.js";

export const HOME = "eu";
export const AWAY = "us";
const [FIRST, SECOND] = [`${HOME}-1`, `${HOME}-2`] as const;

export interface Outage {
  readonly begin: (cluster: LocalCluster) => Promise<unknown>;
  readonly end: (cluster: LocalCluster) => Promise<unknown>;
  /** No write is in doubt, because no node fails that takes part in one. */
  readonly isGentle?: boolean;
}

type Verb = "kill" | "partition" | "pause" | "resume" | "start" | "stop";

function each(verb: Verb, ...names: readonly string[]): Outage["begin"] {
  return (cluster) => Promise.all(names.map((name) => cluster[verb](name)));
}

const heal: Outage["end"] = (cluster) => cluster.heal();

export const OUTAGES: Readonly<Record<string, Outage>> = {
  "one-killed": { begin: each("kill", FIRST), end: each("start", FIRST) },
  "one-frozen": { begin: each("pause", FIRST), end: each("resume", FIRST) },
  "one-cut-off": { begin: each("partition", FIRST), end: heal },
  "two-stopped": { begin: each("stop", FIRST, SECOND), end: each("start", HOME), isGentle: true },
  "two-killed": { begin: each("kill", FIRST, SECOND), end: each("start", HOME) },
  "two-frozen": { begin: each("pause", FIRST, SECOND), end: each("resume", FIRST, SECOND) },
  "two-cut-off": { begin: each("partition", FIRST, SECOND), end: heal },
  "regions-apart": { begin: each("partition", HOME), end: heal, isGentle: true },
  "region-killed": { begin: each("kill", HOME), end: each("start", HOME) },
  "region-frozen": { begin: each("pause", HOME), end: each("resume", HOME) },
  "region-removed": {
    begin: (cluster) => cluster.remove(HOME),
    end: (cluster) => cluster.addNodes(HOME, 3),
    isGentle: true,
  },
};

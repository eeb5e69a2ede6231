/** What goes away in a drill, and what is left. */
import { hostIdOf } from "../../src/topology/index.js";
import { ClusterError } from "../cluster-error.js";
import type { ClusterPlaces } from "../session.js";

const KINDS = ["region-loss", "node-loss", "link-cut"] as const;

/** What a drill can do to a local cluster. */
export type DrillKind = (typeof KINDS)[number];

export function isDrillKind(text: string): text is DrillKind {
  return KINDS.some((kind) => kind === text);
}

export interface Outage {
  /** `external`: somebody else takes a region, a host with cores or a node away. */
  readonly kind: DrillKind | "external";
  /** The region, host or node that goes away. */
  readonly target: string;
  /** The region of the target. */
  readonly region: string;
  /** The nodes that stop; none if only links are cut. */
  readonly stopped: readonly string[];
  /** The regions that keep a node which neither stops nor is cut off. */
  readonly surviving: readonly string[];
}

/**
 * @param target by default the first region, or the first node
 * @throws ClusterError if there is no such region, host or node, or nobody who would be left
 */
export function planOutage({ nodes, regions }: ClusterPlaces, kind: Outage["kind"], target?: string): Outage {
  const ids = nodes.map(({ id }) => id);
  const known = {
    "region-loss": regions,
    "node-loss": ids,
    "link-cut": regions,
    external: [...new Set([...regions, ...ids.map(hostIdOf), ...ids])],
  }[kind];
  const name = target ?? known[0] ?? "";
  if (!known.includes(name))
    throw new ClusterError("NOT_FOUND", `there is no ${JSON.stringify(name)} here, only ${known.join(", ")}`);
  const named = nodes.filter(({ id, region }) => id === name || region === name);
  const gone = named.length > 0 ? named : nodes.filter(({ id }) => hostIdOf(id) === name);
  const left = nodes.filter((node) => !gone.includes(node));
  if (left.length === 0)
    throw new ClusterError("INVALID", `${name} is all there is: a drill needs somebody who goes on`);
  return {
    kind,
    target: name,
    region: gone[0]?.region ?? name,
    stopped: kind === "link-cut" ? [] : gone.map(({ id }) => id),
    surviving: regions.filter((region) => left.some((node) => node.region === region)),
  };
}

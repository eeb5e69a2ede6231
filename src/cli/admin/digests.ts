/** Compares the digests of nodes, to tell whether they hold the same data. */
import type { NodeDigest } from "../../client/index.js";
import { failed } from "../failure.js";
import { counted } from "../table.js";

/** Nodes of two clusters may have the same id. Their `identity` then tells them apart. */
export type IdentifiedDigest = NodeDigest & { readonly identity?: string };

export interface DigestComparison {
  /** Every partition is the same on all of the nodes that hold it. */
  readonly equal: boolean;
  readonly nodes: readonly { readonly endpoint: string; readonly nodeId: string; readonly all: string }[];
  /** The partitions that are not, by number. */
  readonly differing: readonly number[];
  /** So many partitions are held by several of the nodes. */
  readonly partitionsCompared: number;
  /** These endpoints lead to nodes that share no partition with the others. */
  readonly uncompared: readonly string[];
  /** These endpoints lead to a node that was named before. */
  readonly repeated: readonly string[];
}

/**
 * Compares by partition, because nodes that hold different partitions have different digests over all of them.
 * Nodes that share no partition cannot be compared: that throws, for `equal` would mean nothing.
 */
export function compareDigests(
  endpoints: readonly string[],
  digests: readonly IdentifiedDigest[],
): DigestComparison {
  const named = digests.map((digest, at) => ({
    ...digest,
    endpoint: endpoints[at] ?? "",
    identity: digest.identity ?? digest.nodeId,
  }));
  const distinct = named.filter((node) => node === named.find(({ identity }) => identity === node.identity));
  if (distinct.length === 1)
    throw failed(
      `these endpoints lead to the same node, ${named[0]?.nodeId}, so there is nothing to compare`,
    );
  const hashes = new Map<string, string>();
  const shared = new Set<string>();
  const differing = new Set<string>();
  for (const { partitions } of distinct) {
    for (const [partition, hash] of Object.entries(partitions)) {
      const known = hashes.get(partition);
      if (known === undefined) hashes.set(partition, hash);
      else {
        shared.add(partition);
        if (known !== hash) differing.add(partition);
      }
    }
  }
  if (shared.size === 0) throw failed("these nodes share no partition, so there is nothing to compare");
  return {
    equal: differing.size === 0,
    nodes: named.map(({ endpoint, nodeId, all }) => ({ endpoint, nodeId, all })),
    differing: [...differing].map(Number).toSorted((left, right) => left - right),
    partitionsCompared: shared.size,
    uncompared: distinct
      .filter(({ partitions }) => !Object.keys(partitions).some((partition) => shared.has(partition)))
      .map(({ endpoint }) => endpoint),
    repeated: named.filter((node) => !distinct.includes(node)).map(({ endpoint }) => endpoint),
  };
}

/** Says what the verdict of a comparison rests on. */
export function coverageText({ nodes, partitionsCompared, repeated, uncompared }: DigestComparison): string {
  const ids = new Map(nodes.map(({ endpoint, nodeId }) => [endpoint, nodeId]));
  const line = (what: string, endpoints: readonly string[]): string[] =>
    endpoints.length === 0
      ? []
      : [`${what}: ${endpoints.map((each) => `${ids.get(each)} (${each})`).join(", ")}`];
  return [
    `compared ${counted(partitionsCompared, "partition")}`,
    ...line("not compared, because they share no partition with the others", uncompared),
    ...line("named again, and counted once", repeated),
  ].join("\n");
}

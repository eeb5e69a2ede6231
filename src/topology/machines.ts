/** Tells which members are the cores of one host. */
import type { Member } from "./layout.js";

/** The name of the host if the node runs on one of its cores, as `web` for `web-core-2`. Otherwise the node's own id. */
export function hostIdOf(nodeId: string): string {
  return nodeId.replace(/-core-\d+$/, "");
}

/**
 * Members with the same key share a disk and a clock. Both parts have to match: nodes on loopback all have the same `host`, and nodes on
 * different hosts may be named like cores.
 */
export function machineKeyOf({ host, nodeId }: Pick<Member, "host" | "nodeId">): string {
  return `${hostIdOf(nodeId)} ${host}`;
}

/** Takes one node of each host before a second one of any. The cores of a host fail together, and would use up all attempts. */
export function hostsInTurn<Node>(nodes: readonly Node[], hostOf: (node: Node) => string): Node[] {
  return [...Map.groupBy(nodes, hostOf).values()]
    .flatMap((cores) => cores.map((node, turn) => ({ node, turn })))
    .sort((left, right) => left.turn - right.turn)
    .map(({ node }) => node);
}

/** The part of `host:port` that the cores of a host have in common. */
export function hostOfAddress(address: string): string {
  return address.replace(/:\d+$/, "");
}

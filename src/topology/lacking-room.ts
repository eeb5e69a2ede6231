/** Whether the data that nodes are to get fits on their disks. The nodes on the cores of one host share a disk. */
import { hostIdOf } from "./machines.js";

interface Receiver {
  readonly nodeId: string;
  readonly bytesReceived: number;
}

interface Disk {
  /** This is 0 if the node has not measured its disk. */
  readonly diskTotalBytes: number;
  readonly diskFreeBytes: number;
}

/**
 * Adds to each node the bytes for which its disk has no room. What a host lacks is split among its nodes in proportion to what they get. A
 * disk of which no node has told lacks nothing. What a node gives away makes no room in time, because it keeps that until the new replicas
 * have it.
 */
export function withBytesLacking<Node extends Receiver>(
  nodes: readonly Node[],
  disks: ReadonlyMap<string, Disk>,
): (Node & { readonly bytesLacking: number })[] {
  const hosts = Map.groupBy(nodes, ({ nodeId }) => hostIdOf(nodeId));
  return nodes.map((node) => {
    const sharing = hosts.get(hostIdOf(node.nodeId)) ?? [];
    const received = sharing.reduce((sum, { bytesReceived }) => sum + bytesReceived, 0);
    const known = sharing
      .flatMap(({ nodeId }) => disks.get(nodeId) ?? [])
      .filter(({ diskTotalBytes }) => diskTotalBytes > 0);
    const lacking = Math.max(0, ...known.map(({ diskFreeBytes }) => received - diskFreeBytes));
    return {
      ...node,
      bytesLacking: lacking === 0 ? 0 : Math.ceil(lacking * (node.bytesReceived / received)),
    };
  });
}

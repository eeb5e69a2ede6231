/**
 * The partitions of the whole cluster that this node cannot serve, as metrics. A partition whose replicas are all down has no node
 * of its own that could report it, so every node counts all partitions.
 */
import { Gauge, type Registry } from "@prometheus-io/client";
import { type LayoutView, viewOf } from "../../topology/index.js";
import type { HostedNode } from "../host/node-host.js";

type Node = Pick<HostedNode, "layout" | "status">;
type IsOutOfReach = (view: LayoutView, partition: number, reached: ReadonlySet<number>) => boolean;

export function defineReachGauges(node: Node, region: string, registry: Registry): void {
  const gauge = (name: string, help: string, isOutOfReach: IsOutOfReach): void => {
    new Gauge({
      name,
      help,
      registers: [registry],
      collect() {
        this.set(countPartitions(node, isOutOfReach));
      },
    });
  };
  gauge(
    "atoll_partitions_without_quorum",
    "Partitions of the cluster of which the node reaches too few replicas in its region for LOCAL_QUORUM.",
    (view, partition, reached) => !view.hasQuorum(partition, region, reached),
  );
  gauge(
    "atoll_partitions_unreachable",
    "Partitions of the cluster of which the node reaches no replica in any region.",
    (view, partition, reached) =>
      !view.replicaSet(partition).some((member) => reached.has(member) && view.isVoter(partition, member)),
  );
}

function countPartitions(node: Node, isOutOfReach: IsOutOfReach): number {
  const away = new Set(node.status().peers.flatMap(({ isAlive, nodeId }) => (isAlive ? [] : [nodeId])));
  if (away.size === 0) return 0;
  const view = viewOf(node.layout);
  const { members, partitionCount } = view.layout;
  const reached = new Set(members.flatMap(({ nodeId, number }) => (away.has(nodeId) ? [] : [number])));
  let count = 0;
  for (let partition = 0; partition < partitionCount; partition++)
    if (isOutOfReach(view, partition, reached)) count++;
  return count;
}

/** The progress of a change of the layout as metrics. All are 0 while nothing moves, and what is unknown has no series. */
import { Gauge, type Registry } from "@prometheus-io/client";
import { awaitedMembers, viewOf } from "../../topology/index.js";
import type { HostedNode } from "../host/node-host.js";
import type { MoveMeter, MoveProgress } from "./move-meter.js";

type Node = Pick<HostedNode, "layout" | "status">;

export function defineMoveGauges(node: Node, moves: MoveMeter, registry: Registry): void {
  const gauge = (name: string, help: string, read: (progress: MoveProgress) => number | undefined): void => {
    new Gauge({
      name,
      help,
      registers: [registry],
      collect() {
        const progress = moves.progress(performance.now());
        const value = progress === undefined ? 0 : read(progress);
        if (value === undefined) this.remove();
        else this.set(value);
      },
    });
  };
  gauge(
    "atoll_move_partitions",
    "Partitions that the present change of the layout moves in all. Absent if the node has not seen it begin.",
    ({ partitions }) => partitions,
  );
  gauge(
    "atoll_move_partitions_done",
    "Those of them that have moved. Absent if the node has not seen the change begin.",
    ({ partitionsDone }) => partitionsDone,
  );
  gauge(
    "atoll_move_partitions_per_second",
    "The recent rate of the move. 0 if it stands still, and absent until it is measured.",
    ({ partitionsPerSecond }) => partitionsPerSecond,
  );
  gauge(
    "atoll_move_left_seconds",
    "About how long the move still takes. Absent without a rate above 0, and while it waits for a member that is away.",
    ({ leftMs }) => (leftMs === undefined || waitsForMember(node) ? undefined : leftMs / 1_000),
  );
  gauge(
    "atoll_move_since_step_seconds",
    "Since the node last saw a partition end a step of its move, or first saw the change.",
    ({ sinceStepMs }) => sinceStepMs / 1_000,
  );
  new Gauge({
    name: "atoll_move_partitions_in_step",
    help: "Partitions of the cluster in each step of their move.",
    labelNames: ["step"],
    registers: [registry],
    collect() {
      const counts = { copy: 0, both: 0, leave: 0 };
      for (const { step } of node.layout.moves ?? []) counts[step] += 1;
      for (const [step, count] of Object.entries(counts)) this.set({ step }, count);
    },
  });
}

function waitsForMember(node: Node): boolean {
  const view = viewOf(node.layout);
  const away = new Set(node.status().peers.flatMap(({ isAlive, nodeId }) => (isAlive ? [] : [nodeId])));
  return awaitedMembers(view, (member) => !away.has(view.memberByNumber(member)?.nodeId ?? "")).size > 0;
}

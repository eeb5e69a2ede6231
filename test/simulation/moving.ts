/** An operator who moves the partitions of a simulated cluster. */
import { expect } from "vitest";
import type { LayoutOutcome, LayoutRequest } from "../../src/node/index.js";
import type { SimulatedCluster } from "../../src/simulator/index.js";
import type { LayoutEdit } from "../../src/topology/index.js";

export function change(cluster: SimulatedCluster, at: string, request: LayoutRequest): LayoutOutcome {
  let outcome: LayoutOutcome | undefined;
  cluster.node(at).api.changeLayout(request, (answer) => {
    outcome = answer;
  });
  cluster.waitUntil("an answer", () => outcome !== undefined);
  if (outcome === undefined) throw new Error("unreachable");
  return outcome;
}

/** Plans capacities by node id, and begins the change. */
export function move(
  cluster: SimulatedCluster,
  at: string,
  capacities: Readonly<Record<string, number>>,
): void {
  apply(cluster, at, { capacities: new Map(Object.entries(capacities)) });
}

/** Begins a move of little data, and returns when the next replicas have their copies. No partition has ended its first step by then. */
export function moveUntilCopied(
  cluster: SimulatedCluster,
  at: string,
  capacities: Readonly<Record<string, number>>,
): void {
  move(cluster, at, capacities);
  const { version } = cluster.node(at).api.layout;
  cluster.waitUntil("all have the layout, and their copies", () =>
    cluster.nodes.every(
      ({ api }) => api.layout.version >= version && api.status().partitionsCatchingUp === 0,
    ),
  );
  expect(cluster.node(at).api.layout.version).toBe(version);
}

/** Moves data, and waits until only the new replicas count. Former ones may be away. */
export function moveAndWait(
  cluster: SimulatedCluster,
  at: string,
  capacities: Readonly<Record<string, number>>,
): void {
  move(cluster, at, capacities);
  const { api } = cluster.node(at);
  cluster.waitUntil("the new replicas serve", () =>
    (api.layout.moves ?? []).every(({ step }) => step === "leave"),
  );
}

/** Plans a change, and begins it. */
export function apply(cluster: SimulatedCluster, at: string, edit: LayoutEdit): void {
  expect(change(cluster, at, { kind: "stage", edit })).toMatchObject({ kind: "changed" });
  expect(change(cluster, at, { kind: "apply", version: undefined })).toMatchObject({ kind: "changed" });
}

export function isMoved(cluster: SimulatedCluster): boolean {
  const layouts = cluster.nodes.map(({ api }) => api.layout);
  return layouts.every(({ moves, version }) => moves === undefined && version === layouts[0]?.version);
}

/** Removes a dead member. */
export function remove(cluster: SimulatedCluster, at: string, nodeId: string): void {
  const answers: string[] = [];
  cluster.node(at).api.removeMember(nodeId, ({ kind }) => answers.push(kind));
  cluster.waitUntil("it is removed", () => answers.includes("removed"));
}

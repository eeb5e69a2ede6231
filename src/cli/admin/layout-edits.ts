/** Turns the words of an operator into an edit of the layout, where that depends on what the layout has already. */
import type { LayoutEdit, LayoutReport } from "../../client/index.js";
import { hostIdOf } from "../../topology/index.js";
import { usageError } from "../failure.js";

/** The name of a host with cores stands for all its nodes, unless a member has that very name. Other names stay as they are. */
export function nodesNamed({ members }: LayoutReport, names: readonly string[]): string[] {
  const ids = members.map(({ nodeId }) => nodeId);
  return names.flatMap((name) => {
    const cores = ids.filter((id) => hostIdOf(id) === name);
    return ids.includes(name) || cores.length === 0 ? [name] : cores;
  });
}

/** A script that runs again must not move data away from a node that somebody has given a larger capacity. */
export function adding(layout: LayoutReport, nodes: readonly string[], given?: number): LayoutEdit {
  const capacities = nodes.map((node) => [node, given ?? capacityOf(layout, node) ?? 1]);
  return { capacities: Object.fromEntries(capacities) };
}

/**
 * Throws a usage error unless `next` can take the place of `old`. With any other node, the edit would only remove `old`, and leave its
 * region with fewer copies. Unknown names are left to `checkNames`.
 */
export function replacing(layout: LayoutReport, old: string, next: string): LayoutEdit {
  const [leaving, coming] = [old, next].map((node) => layout.members.find(({ nodeId }) => nodeId === node));
  const refusal = (why: string): Error =>
    usageError(`${next} cannot take the place of ${old}: ${why}. Nothing was planned`);
  if ([old, next].some((name) => nodesNamed(layout, [name])[0] !== name))
    throw refusal(
      `a host with cores is not replaced as one; plan \`layout add ${next}\` and \`layout remove ${old}\``,
    );
  if (old === next) throw refusal("it is the same node");
  if (leaving !== undefined && coming !== undefined) {
    if (leaving.region !== coming.region)
      throw refusal(`it is in ${coming.region}, and not in ${leaving.region}`);
    if (coming.isLeaving) throw refusal("it is leaving the cluster; `atoll admin layout abort` keeps it");
    if (coming.capacity > 0)
      throw refusal("it holds data already, and the new node has to be one that waits");
    const isRepeated = layout.plan?.members.some(({ isLeaving, nodeId }) => nodeId === old && isLeaving);
    if (capacityOf(layout, next) !== undefined && isRepeated !== true)
      throw refusal("data is planned for it already; `atoll admin layout revert` forgets the plan");
  }
  return { leaving: [old], capacities: { [next]: Math.max(1, leaving?.capacity ?? 1) } };
}

/** Throws a usage error if the edit names a node that is no member. */
export function checkNames({ members }: LayoutReport, { capacities = {}, leaving = [] }: LayoutEdit): void {
  const known = members.map(({ nodeId }) => nodeId);
  const unknown = [...leaving, ...Object.keys(capacities)].find((node) => !known.includes(node));
  if (unknown !== undefined)
    throw usageError(`${unknown} is not a member; the members are ${known.join(", ")}`);
}

/** That of the plan, or else the present one. Undefined if the node has none in either. */
function capacityOf({ members, plan }: LayoutReport, node: string): number | undefined {
  return [...(plan?.members ?? []), ...members].find(
    ({ capacity, nodeId }) => nodeId === node && capacity > 0,
  )?.capacity;
}

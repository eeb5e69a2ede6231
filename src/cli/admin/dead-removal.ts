/** Removes dead members, and tells the operator what else that does: it may lose partitions, and it may end a change of the layout. */
import { type AdminClient, AtollError, type LayoutReport } from "../../client/index.js";
import type { EndpointOptions } from "../client-options.js";
import { confirmRemoval } from "../confirm-removal.js";
import { differencesFrom, isUnderWay } from "./layout-outcome.js";

export interface RemovalOptions extends EndpointOptions {
  readonly lost?: boolean;
  readonly yes?: boolean;
}

const NO_COPY =
  "warning: the nodes that are left have no complete copy of some partitions. Once the others are removed, keys will be missing, and " +
  '"atoll admin status" will not say so. Keep their disks: a removed node that starts again saves its writes to a quarantine file. ' +
  "First create an empty file quarantine-all in its data folder, so that it also saves the rows that it believes other nodes have.";

/**
 * Asks for a confirmation, unless the options have one, and then calls `remove`.
 *
 * @param names what the operator has to type
 * @param remove is given the present layout, if the node tells it
 */
export async function removeDead<Result>(
  admin: AdminClient,
  names: string,
  { timeout: timeoutMs, yes }: RemovalOptions,
  remove: (layout: LayoutReport | undefined) => Promise<Result>,
): Promise<Result> {
  const describe = (): Promise<LayoutReport | undefined> =>
    admin.layout.describe({ timeoutMs }).catch(withoutReport);
  const [cluster, before] = await Promise.all([
    admin.cluster({ timeoutMs }).catch(withoutReport),
    describe(),
  ]);
  if (cluster?.risks.some(({ kind }) => kind === "no-copy") === true) process.stderr.write(`${NO_COPY}\n`);
  if (yes !== true) await confirmRemoval(names);
  const result = await remove(before);
  const cancelled =
    before !== undefined && isUnderWay(before) ? cancelledSteps(before, await describe()) : [];
  if (cancelled.length > 0)
    process.stderr.write(
      `The removal has ended the change that was under way: ${cancelled.join(", ")}. Plan again what is left of it.\n`,
    );
  return result;
}

/** What the change was to do for the members that stay, and will not do any more. */
function cancelledSteps(before: LayoutReport, after: LayoutReport | undefined): string[] {
  if (after === undefined) return [];
  const staying = new Set(after.members.filter(({ isLeaving }) => !isLeaving).map(({ nodeId }) => nodeId));
  return differencesFrom(
    { ...before, members: before.members.filter(({ nodeId }) => staying.has(nodeId)) },
    after,
  );
}

/** Nodes of earlier versions do not have these reports, so the removal goes on without them. If the node is away, the removal fails next. */
function withoutReport(error: unknown): undefined {
  if (error instanceof AtollError) return undefined;
  throw error;
}

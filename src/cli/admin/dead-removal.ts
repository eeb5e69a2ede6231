/** Removes dead members, and tells the operator what else that does: it may lose partitions, and it may end a change of the layout. */
import { type AdminClient, AtollError, type LayoutReport } from "../../client/index.js";
import type { EndpointOptions } from "../client-options.js";
import { confirmRemoval } from "../confirm-removal.js";
import { differencesFrom, isUnderWay } from "./layout-outcome.js";

export interface RemovalOptions extends EndpointOptions {
  readonly lost?: boolean;
  readonly yes?: boolean;
}

const KEEP_DISKS =
  "Keep their disks: a removed node that starts again saves its writes to a quarantine file. " +
  "First create an empty file quarantine-all in its data folder, so that it also saves the rows that it believes other nodes have.";
const NO_COPY =
  "warning: the nodes that are left have no complete copy of some partitions. Once the others are removed, keys will be missing, and " +
  `"atoll admin status" will not say so. ${KEEP_DISKS}`;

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
  const [warning, before] = await Promise.all([warningOfCopies(admin, timeoutMs), describe()]);
  if (warning !== undefined) process.stderr.write(`${warning}\n`);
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

/** The result is undefined if the nodes that are left have every partition, or if the node is of a version that cannot tell. */
async function warningOfCopies(admin: AdminClient, timeoutMs: number): Promise<string | undefined> {
  try {
    const { risks } = await admin.cluster({ timeoutMs });
    if (risks.some(({ kind }) => kind === "no-copy")) return NO_COPY;
    const silence = risks.find(({ kind }) => kind === "no-report");
    return silence === undefined ? undefined : uncheckedText(silence.message);
  } catch (error) {
    if (!(error instanceof AtollError)) throw error;
    return error.code === "UNIMPLEMENTED" ? undefined : uncheckedText(error.message);
  }
}

function uncheckedText(why: string): string {
  return (
    `warning: the copies on the nodes that are left could not be checked (${why}). ` +
    `Keys may be missing once the others are removed. ${KEEP_DISKS}`
  );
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

/** Nodes of earlier versions do not have this report, so the removal goes on without it. If the node is away, the removal fails next. */
function withoutReport(error: unknown): undefined {
  if (error instanceof AtollError) return undefined;
  throw error;
}

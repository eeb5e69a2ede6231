/** Changes who holds the data of a running cluster, and waits until it has moved. */
import {
  type AdminClient,
  AtollError,
  connectAdmin,
  type LayoutEdit,
  type LayoutReport,
} from "../src/client/index.js";
import { ClusterError } from "./cluster-error.js";
import { lastVersionUnderWay, movePollMs, pauseUntilLayout } from "./polling.js";

/** A move is given up when no step has ended and no row has arrived for so long. */
const STILL_MS = 120_000;
/** The nodes are asked what they fetch only when nothing was seen to move for so long. */
const ASK_NODES_AFTER_MS = 10_000;
/** The node that is asked may be paused for a moment. */
const LOOKS_MAX = 4;

/**
 * Rejects with `FAILED` if the cluster refuses the change, if somebody else ends it, or if nothing moves any more, and when `signal`
 * aborts. What has begun to move goes on.
 * @param endpoint of a node that stays
 * @param nodes the endpoints of all that may get data
 */
export async function moveData(
  endpoint: string,
  nodes: readonly string[],
  edit: LayoutEdit,
  signal: AbortSignal = new AbortController().signal,
): Promise<void> {
  const admin = connectAdmin(endpoint);
  let isPlanned = false;
  try {
    const before = await admin.layout.describe({ signal });
    const obstacle = obstacleIn(before, edit);
    if (obstacle !== undefined) throw refusal(`${obstacle}, so this command has moved no data`, endpoint);
    const { layoutVersion: version } = await admin.layout.plan(edit, { signal });
    isPlanned = true;
    // The version guards the apply against later plans, but not against one that came between the look and this one.
    if (version > before.version + 1 && plansMore(await admin.layout.describe({ signal }), edit))
      throw unfinished(
        `another change was planned at the same time, and the plan now has both, so this command has moved no data; see: atoll admin layout --endpoint ${endpoint}`,
      );
    try {
      await admin.layout.apply({ signal, version });
    } catch (error) {
      // The next change would carry it out, too. A plan that somebody else may have added to stays, with this one in it.
      if (before.plan === undefined)
        isPlanned = await admin.layout.revert({ version }).then(
          () => false,
          () => true,
        );
      throw error;
    }
    let left = Number.POSITIVE_INFINITY;
    const fetched = new Map<string, number>();
    const begunAtMs = performance.now();
    let underWayVersion = version + 1;
    for (let changedAtMs = begunAtMs; left > 0;) {
      await pauseUntilLayout(admin, underWayVersion, movePollMs(performance.now() - begunAtMs), signal);
      const layout = await lookAtMove(admin, signal);
      underWayVersion = lastVersionUnderWay(layout);
      const { both, copy, leave } = layout.moving;
      // Each partition has three steps before it, and each member that leaves has one.
      const leaving = layout.members.filter(({ isLeaving }) => isLeaving).length;
      const steps = 3 * copy + 2 * both + leave + leaving;
      if (steps !== left) changedAtMs = performance.now();
      left = steps;
      if (left === 0 && !hasCome(edit, layout))
        throw unfinished(
          `somebody ended the change before all data had moved; see: atoll admin layout --endpoint ${endpoint}`,
        );
      if (performance.now() - changedAtMs > ASK_NODES_AFTER_MS && (await haveFetched(nodes, fetched, signal)))
        changedAtMs = performance.now();
      if (performance.now() - changedAtMs > STILL_MS)
        throw unfinished(
          `${copy + both + leave} partitions do not move any more; see: atoll admin layout --endpoint ${endpoint}`,
        );
    }
  } catch (error) {
    if (!(error instanceof AtollError)) throw error;
    const state = error.maybeApplied
      ? "the change may have been planned or begun"
      : `the cluster did not change who holds its data${isPlanned ? ", and the change may still be planned" : ""}`;
    throw new ClusterError(
      "FAILED",
      `${state}: ${error.message}; see: atoll admin layout --endpoint ${endpoint}`,
      error,
      { maybeApplied: isPlanned || error.maybeApplied },
    );
  } finally {
    await admin.close();
  }
}

/** Rejects with `FAILED` if new nodes would get no data, because another change is planned or under way, or the node does not tell. */
export async function checkNoOtherChange(
  endpoint: string,
  signal: AbortSignal = new AbortController().signal,
): Promise<void> {
  await using admin = connectAdmin(endpoint);
  const layout = await admin.layout.describe({ signal }).catch((error: unknown) => {
    if (!(error instanceof AtollError)) throw error;
    throw refusal(`the layout could not be read, so no node was started: ${error.message}`, endpoint, error);
  });
  const obstacle = obstacleIn(layout, {});
  if (obstacle !== undefined) throw refusal(`${obstacle}, so no node was started`, endpoint);
}

function refusal(why: string, endpoint: string, cause?: unknown): ClusterError {
  return new ClusterError("FAILED", `${why}; see: atoll admin layout --endpoint ${endpoint}`, cause);
}

function unfinished(message: string, cause?: unknown): ClusterError {
  return new ClusterError("FAILED", message, cause, { maybeApplied: true });
}

/** Says why the edit is not to be planned. During a move, versions follow each other too fast to take a refused plan back. */
function obstacleIn(layout: LayoutReport, edit: LayoutEdit): string | undefined {
  const { both, copy, leave } = layout.moving;
  if (both + copy + leave > 0) return "partitions are still moving";
  return plansMore(layout, edit) ? "another change is planned, and would be carried out, too" : undefined;
}

/** Whether the plan has something that the edit does not replace. */
function plansMore(
  { members, plan, replicasPerRegion }: LayoutReport,
  { capacities = {}, leaving = [] }: LayoutEdit,
): boolean {
  if (plan === undefined) return false;
  const present = new Map(members.map(({ capacity, nodeId }) => [nodeId, capacity]));
  const others = plan.members.filter(({ nodeId }) => !(nodeId in capacities || leaving.includes(nodeId)));
  return (
    plan.replicasPerRegion !== replicasPerRegion ||
    others.some(({ capacity, isLeaving, nodeId }) => isLeaving || capacity !== present.get(nodeId))
  );
}

async function lookAtMove(admin: AdminClient, signal: AbortSignal): Promise<LayoutReport> {
  for (let look = 1; ; look++) {
    try {
      return await admin.layout.describe({ signal });
    } catch (error) {
      if (!(error instanceof AtollError)) throw error;
      if (look === LOOKS_MAX || signal.aborted)
        throw unfinished(
          `the data has begun to move, and its end could not be waited for: ${error.message}; see: atoll admin layout`,
          error,
        );
    }
  }
}

/**
 * Whether a node that is being filled has come further since it was last asked. The size of its store would not tell, because the writes of
 * clients change it, too. A node that does not answer shows no progress.
 * @param fetched how far each one was, by endpoint. It is brought up to date.
 */
async function haveFetched(
  nodes: readonly string[],
  fetched: Map<string, number>,
  signal: AbortSignal,
): Promise<boolean> {
  const answers = await Promise.allSettled(
    nodes.map(async (endpoint) => {
      await using admin = connectAdmin(endpoint);
      const { catchUp, partitionsCatchingUp } = await admin.status({ signal });
      // The sum also falls, when a partition is complete.
      const sum = partitionsCatchingUp === 0 ? 0 : catchUp.rowsReceived + catchUp.dotsDone;
      const before = fetched.get(endpoint) ?? 0;
      fetched.set(endpoint, sum);
      return sum !== before;
    }),
  );
  return answers.some((answer) => answer.status === "fulfilled" && answer.value);
}

/** Of the cluster, as a running node knows it. */
export async function memberIds(endpoint: string): Promise<ReadonlySet<string>> {
  await using admin = connectAdmin(endpoint);
  const { members } = await admin.layout.describe();
  return new Set(members.map(({ nodeId }) => nodeId));
}

/** A change that was aborted leaves nothing that moves, either. */
function hasCome({ capacities = {}, leaving = [] }: LayoutEdit, { members }: LayoutReport): boolean {
  const present = new Map(members.map(({ capacity, nodeId }) => [nodeId, capacity]));
  const isTaken = Object.entries(capacities).every(([nodeId, capacity]) => present.get(nodeId) === capacity);
  return isTaken && !leaving.some((nodeId) => present.has(nodeId));
}

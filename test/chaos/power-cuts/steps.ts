/** What a cluster is doing when its power is cut. Each step begins and ends with running nodes that all hold every partition. */
import type { LocalCluster } from "../../../cluster/index.js";
import { connectAdmin, type LayoutReport } from "../../../src/client/index.js";
import { until } from "../../e2e/support/polling.js";
import type { PoweredCluster } from "./powered-cluster.js";

export const REGION = "local";
/** Far more than a busy machine needs. */
export const PATIENCE_MS = 300_000;

const SERVING_MS = 8_000;
const STARTING_MS = 2_500;
const FILLING_MS = 5_000;

type Step = (powered: PoweredCluster, nodeId: string) => Promise<void>;

export const STEPS_OF_ONE_NODE: Readonly<Record<string, Step>> = {
  "while it serves": async (powered) => {
    await powered.cutWithin(SERVING_MS);
    await powered.cluster.start(REGION);
  },
  "while it recovers from a cut": async (powered) => {
    await powered.cutWithin(SERVING_MS);
    await cutDuringStart(powered, STARTING_MS);
  },
};

export const STEPS: Readonly<Record<string, Step>> = {
  ...STEPS_OF_ONE_NODE,
  "while an empty disk is filled": async (powered, nodeId) => {
    await powered.replaceDisk(nodeId);
    await cutDuringStart(powered, FILLING_MS);
  },
  "while a node joins, and while another leaves": async (powered, nodeId) => {
    const { cluster } = powered;
    const adding = powered.addNode(REGION);
    await Promise.race([adding, untilLayout(cluster, nodeId, "a move", isMoving)]);
    await powered.cutWithin(FILLING_MS, adding);
    await cluster.start(REGION);
    await untilLayout(cluster, nodeId, "the end of the move", (layout) => !isMoving(layout));
    await cutDuringRemoval(powered, nodeId);
  },
};

async function cutDuringStart(powered: PoweredCluster, withinMs: number): Promise<void> {
  const { cluster } = powered;
  const starting = cluster.start(REGION);
  const running = until("a process of each node", async () => {
    const pids = await Promise.all(cluster.nodes.map(({ id }) => cluster.pid(id)));
    return pids.includes(undefined) ? "one has none" : undefined;
  });
  await Promise.race([starting, running]);
  await powered.cutWithin(withinMs, starting);
  await cluster.start(REGION);
}

async function cutDuringRemoval(powered: PoweredCluster, nodeId: string): Promise<void> {
  const { cluster } = powered;
  const staying = cluster.nodes.find(({ id }) => id !== nodeId)?.id ?? "";
  await using admin = connectAdmin(cluster.node(staying).client);
  await admin.layout.plan({ leaving: [nodeId] });
  await admin.layout.apply();
  await powered.cutWithin(FILLING_MS);
  // The start of a node that has left fails. The checks after the step show whether all others run.
  await cluster.start(REGION).catch(() => {});
  await untilLayout(cluster, staying, `${nodeId} has left`, ({ members }) =>
    members.every((member) => member.nodeId !== nodeId),
  );
  await cluster.remove(nodeId);
  await powered.removeDisk(nodeId);
}

function isMoving({ moving }: LayoutReport): boolean {
  return moving.copy + moving.both + moving.leave > 0;
}

async function untilLayout(
  cluster: LocalCluster,
  nodeId: string,
  what: string,
  isThere: (layout: LayoutReport) => boolean,
): Promise<void> {
  await using admin = connectAdmin(cluster.node(nodeId).client);
  const complaint = async (): Promise<string | undefined> => {
    const layout = await admin.layout.describe();
    return isThere(layout) ? undefined : `version ${layout.version} moves ${JSON.stringify(layout.moving)}`;
  };
  await until(what, complaint, PATIENCE_MS);
}

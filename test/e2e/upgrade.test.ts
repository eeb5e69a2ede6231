/**
 * A cluster of the released build becomes one of this build, node by node, while clients write; and one node goes back once. What the
 * released build does not know is refused until the upgrade is finalized.
 */
import { rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { expect, it } from "vitest";
import { type AdminClient, type AtollClient, AtollError, connectAdmin } from "../../src/client/index.js";
import { History } from "./support/history.js";
import { allLinked } from "./support/linking.js";
import { Load } from "./support/load.js";
import { until } from "./support/polling.js";
import { hasReleasedBuild, releasedCommand } from "./support/released-build.js";
import { report } from "./support/report.js";
import { TestCluster } from "./support/test-cluster.js";

const ROOT = join(import.meta.dirname, "..", "..");
const TIMEOUT_MS = 300_000;

/**
 * The outcome of this put depends on the version of every replica. The client connects to a node up to a second after its restart, and
 * answers UNAVAILABLE until then, while the other nodes serve the load.
 */
async function putInOrder(db: AtollClient): Promise<void> {
  const put = () => db.register<string>("ordered").put("k", "v", { order: true });
  let attempt: Promise<unknown> | undefined;
  await until("the client to reach every replica", async () => {
    attempt = put();
    const error = await attempt.then(() => undefined, AtollError.from);
    return error?.code === "UNAVAILABLE" ? error.message : undefined;
  });
  await attempt;
}

it.skipIf(!(await hasReleasedBuild()))(
  "upgrades one node after the other without a failed call, and goes back",
  async () => {
    const wrapper = join(import.meta.dirname, "support", "node-of-version.mjs");
    const present = join(ROOT, "dist", "src", "cli", "main.js");
    const links = join(ROOT, "dist", "programs", "links-process.js");
    const programs = { node: [wrapper, await releasedCommand(), present], links: [links] };
    // All begin with the released build: nothing was written by a later one yet.
    const cluster = await TestCluster.start({ regions: ["eu"], nodesPerRegion: 3, direct: true, programs });
    const { local } = cluster;
    const marked = (nodeId: string): string => join(local.dataDir, nodeId, "upgraded");

    const db = await cluster.client("eu");
    const history = new History();
    const load = Load.start([db], history);
    await load.goesOn("with the released build");
    const [first, ...others] = local.nodes.map(({ id }) => id);
    if (first === undefined) throw new Error("a cluster has nodes");
    const atFirst = async <Answer>(ask: (admin: AdminClient) => Promise<Answer>): Promise<Answer> => {
      await using admin = connectAdmin(local.node(first).client);
      return await ask(admin);
    };
    const addUser = (admin: AdminClient) => admin.access.addUser("ann", undefined);
    const change = async (nodeId: string, isReleased: boolean): Promise<void> => {
      if (isReleased) await rm(marked(nodeId));
      else await writeFile(marked(nodeId), "");
      await local.stop(nodeId);
      await local.start(nodeId);
      await until(`${nodeId} to have caught up`, async () => {
        await using admin = connectAdmin(local.node(nodeId).client);
        const { state } = await admin.status();
        return state === "ready" ? undefined : state;
      });
      await allLinked(cluster);
      await load.goesOn(`with ${nodeId} of ${isReleased ? "the released" : "this"} build`);
    };
    await expect(putInOrder(db)).rejects.toMatchObject({ code: "UNIMPLEMENTED", maybeApplied: false });
    await change(first, false);
    await putInOrder(db);
    await expect(atFirst(addUser)).rejects.toMatchObject({
      reason: "NOT_FINALIZED",
      message: expect.stringContaining("`atoll admin finalize`"),
    });
    await expect(atFirst((admin) => admin.finalize())).rejects.toThrow(
      `an earlier version than this one: ${others.join(", ")}; nothing was done: upgrade them first`,
    );
    await change(first, true);
    await expect(putInOrder(db)).rejects.toMatchObject({ code: "UNIMPLEMENTED" });
    for (const nodeId of [first, ...others]) await change(nodeId, false);
    await expect(atFirst(addUser)).rejects.toMatchObject({ reason: "NOT_FINALIZED" });
    expect(await atFirst((admin) => admin.status())).toMatchObject({ isUpgradeOpen: true });
    await atFirst((admin) => admin.finalize());
    expect(await atFirst((admin) => admin.status())).toMatchObject({ isUpgradeOpen: false });
    await atFirst(addUser);
    await load.goesOn("with the finalized upgrade");
    // The next start converts the logs. The released build would serve the folder without checking any rights.
    await expect(change(first, true)).rejects.toThrow("the data folder has format 3");
    await writeFile(marked(first), "");
    await local.start(first);
    for (const nodeId of [first, ...others]) await change(nodeId, false);
    await load.stop();

    const convergedMs = await cluster.converge();
    report({ acknowledged: history.count("acknowledged"), convergedMs, failures: history.failures() });
    expect(history.count("refused")).toBe(0);
    expect(history.failures()).toEqual([]);
    expect(await history.brokenIn(db, Load.bucket)).toEqual([]);

    // Nothing keeps the released build from an empty folder, so the other nodes have to tell the operator.
    const last = others.at(-1) ?? "";
    const untilOutdated = (expected: string[]): Promise<void> =>
      until(`the status to name ${expected.length} outdated members`, async () => {
        const { risks } = await atFirst((admin) => admin.cluster());
        const named = risks.filter(({ kind }) => kind === "outdated-node").map(({ nodeId }) => nodeId);
        return named.join() === expected.join() ? undefined : JSON.stringify(risks);
      });
    await untilOutdated([]);
    await local.stop(last);
    await rm(join(local.dataDir, last, "data"), { recursive: true });
    await rm(marked(last));
    await local.start(last);
    await untilOutdated([last]);
    await local.stop(last);
    await writeFile(marked(last), "");
    await local.start(last);
    await untilOutdated([]);
  },
  TIMEOUT_MS,
);

/**
 * One node grows to three and to six, loses a process for good in the middle of that, gets a second region, and shrinks to three.
 * Meanwhile the SDK of this build and that of the released one each run YCSB A on keys of their own.
 */
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { expect, it } from "vitest";
import { findFreePorts } from "../../cluster/free-ports.js";
import { type AdminClient, connectAdmin, type LayoutEdit } from "../../src/client/index.js";
import type { Death } from "./support/calls.js";
import { configFile, NodeProcess, temporaryFolder } from "./support/node-process.js";
import { until } from "./support/polling.js";
import { report } from "./support/report.js";
import { PRESENT_SDK, releasedSdk } from "./support/sdks.js";
import { SteadyLoad } from "./support/steady-load.js";

const KILLED = "eu-3";
const NEWCOMERS = ["eu-4", "eu-5", "eu-6"];
const LEAVING = ["eu-1", "eu-4", "eu-5", "us-2"];
const STAYING = ["eu-2", "eu-6", "us-1"];
/** Each newcomer gets about a megabyte, which takes seconds at this pace. */
const SLOW_MBPS = 1;
/** A node asks all members before it describes the layout, which would be more work than the load if it were asked all the time. */
const DESCRIBE_PAUSE_MS = 250;

/** Nodes that know one address of their cluster, each as if on a machine of its own. */
class Nodes {
  readonly #folder = temporaryFolder();
  readonly #ports = new Map<string, readonly number[]>();
  readonly #processes = new Map<string, NodeProcess>();
  #first: string | undefined;

  /** Of one that was started. */
  clientOf(nodeId: string): string {
    return `127.0.0.1:${this.#ports.get(nodeId)?.[0]}`;
  }

  processOf(nodeId: string): NodeProcess {
    const node = this.#processes.get(nodeId);
    if (node === undefined) throw new Error(`${nodeId} was never started`);
    return node;
  }

  async start(nodeId: string): Promise<void> {
    const ports = await findFreePorts(3);
    this.#ports.set(nodeId, ports);
    const [client, peer, admin] = ports.map((port) => `127.0.0.1:${port}`);
    const file = configFile({
      ...{ node: nodeId, region: nodeId.slice(0, 2), host: `host-of-${nodeId}` },
      ...{ data: join(this.#folder, nodeId), listen: { client, peer, admin } },
      ...(this.#first === undefined ? { cluster: { partitions: 16 } } : { join: this.#first }),
    });
    const node = new NodeProcess(["--config", file]);
    this.#first ??= peer;
    this.#processes.set(nodeId, node);
    await node.started();
  }
}

/** Plans a change, begins it, and waits until all has moved. */
async function change(admin: AdminClient, edit: LayoutEdit): Promise<void> {
  await admin.layout.plan(edit);
  await admin.layout.apply();
  await moved(admin, ["copy", "both", "leave"]);
}

/** Waits until no partition is in one of these steps. */
async function moved(admin: AdminClient, steps: readonly ("copy" | "both" | "leave")[]): Promise<void> {
  await until(
    `the end of the steps ${steps.join(", ")}`,
    async () => {
      const { moving, waitsFor } = await admin.layout.describe();
      if (steps.every((step) => moving[step] === 0)) return undefined;
      await delay(DESCRIBE_PAUSE_MS);
      return JSON.stringify({ moving, waitsFor });
    },
    60_000,
  );
}

function holding(...nodeIds: string[]): LayoutEdit {
  return { capacities: Object.fromEntries(nodeIds.map((nodeId) => [nodeId, 1])) };
}

async function holders(admin: AdminClient): Promise<string[]> {
  const { members } = await admin.layout.describe();
  return members.flatMap(({ nodeId, partitions }) => (partitions > 0 ? [nodeId] : [])).toSorted();
}

/** Kills a node while the newcomers copy rows, and while writes are under way there. */
async function killWhileCopying(
  nodes: Nodes,
  admin: AdminClient,
  loads: readonly SteadyLoad[],
): Promise<Death> {
  await using newcomer = connectAdmin(nodes.clientOf("eu-4"));
  await until("a newcomer has copied rows", async () => {
    const { catchUp } = await newcomer.status();
    return catchUp.rowsReceived > 0 ? undefined : JSON.stringify(catchUp);
  });
  const surges = new AbortController();
  await Promise.all(loads.map((load) => load.surge(surges.signal)));
  surges.abort();
  const fromMs = performance.now();
  nodes.processOf(KILLED).signal("SIGKILL");
  expect((await nodes.processOf(KILLED).exit()).code).toBe("SIGKILL");
  const { moving } = await admin.layout.describe();
  expect(moving.copy + moving.both, "partitions that still catch up after the kill").toBeGreaterThan(0);
  // This process has had an answer since the node ended, so its clients have seen their connections close.
  return { fromMs, untilMs: performance.now() };
}

async function equalDigests(nodes: Nodes): Promise<void> {
  await until("equal digests", async () => {
    const digests = await Promise.all(
      STAYING.map(async (nodeId) => {
        await using admin = connectAdmin(nodes.clientOf(nodeId));
        return await admin.digest();
      }),
    );
    if (new Set(digests.map(({ all }) => all)).size === 1) return undefined;
    return digests.map(({ all, nodeId, rows }) => `${nodeId} has ${all} of ${rows} rows`).join(", ");
  });
}

it("grows to six nodes, loses one, gets a region and shrinks to three, and only writes at the lost node are in doubt", {
  tags: "long",
}, async ({ annotate }) => {
  const released = await releasedSdk();
  if (released === undefined) await annotate("the history lacks the released build, so its SDK is left out");
  const sdks = released === undefined ? [PRESENT_SDK] : [PRESENT_SDK, released];
  const nodes = new Nodes();
  await nodes.start("eu-1");
  const loads = await Promise.all(sdks.map((sdk) => SteadyLoad.start(sdk, nodes.clientOf("eu-1"), KILLED)));
  const goOn = (when: string) => Promise.all(loads.map((load) => load.goesOn(when)));

  await Promise.all(["eu-2", KILLED].map((nodeId) => nodes.start(nodeId)));
  await using admin = connectAdmin(nodes.clientOf("eu-2"));
  await change(admin, holding("eu-2", KILLED));
  expect(await holders(admin)).toEqual(["eu-1", "eu-2", KILLED]);
  await goOn("at three nodes");

  for (const nodeId of NEWCOMERS) await nodes.start(nodeId);
  await admin.layout.plan(holding(...NEWCOMERS));
  await admin.layout.apply({ maxMbps: SLOW_MBPS });
  const death = await killWhileCopying(nodes, admin, loads);
  await goOn("without a node");
  // The move goes on without the dead node, up to the step in which it would hand over what only it has.
  await moved(admin, ["copy", "both"]);
  expect((await admin.layout.describe()).waitsFor).toEqual([KILLED]);
  await admin.removeMember(KILLED);
  await moved(admin, ["copy", "both", "leave"]);
  expect(await holders(admin)).toEqual(["eu-1", "eu-2", ...NEWCOMERS]);
  await goOn("at five nodes");

  await Promise.all(["us-1", "us-2"].map((nodeId) => nodes.start(nodeId)));
  await change(admin, holding("us-1", "us-2"));
  expect(await holders(admin)).toEqual(["eu-1", "eu-2", ...NEWCOMERS, "us-1", "us-2"]);
  await change(admin, { leaving: LEAVING });
  for (const nodeId of LEAVING) {
    const { code, stderr } = await nodes.processOf(nodeId).exit();
    expect([nodeId, code, stderr]).toEqual([nodeId, 0, expect.stringContaining("has left the cluster")]);
  }
  expect(await holders(admin)).toEqual(STAYING);
  await goOn("at three nodes of two regions");
  await Promise.all(loads.map((load) => load.stop()));

  await equalDigests(nodes);
  for (const load of loads) {
    const { broken, figures } = await load.verdict(death);
    report({ sdk: load.name, ...figures });
    const none = { failed: [], failedAtOtherNodes: [], registers: [], counters: [] };
    expect.soft(broken, `promises to the ${load.name} SDK`).toEqual(none);
  }
});

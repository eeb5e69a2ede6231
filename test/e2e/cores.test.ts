/** One host with a node for each core, as real processes: they serve as one, and none is left when one is gone. */

import { once } from "node:events";
import { rm, writeFile } from "node:fs/promises";
import { createServer } from "node:net";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { expect, it, onTestFinished } from "vitest";
import { z } from "zod";
import { findFreeRange } from "../../cluster/index.js";
import { connect } from "../../src/client/index.js";
import { ANY_PORTS, NodeProcess, temporaryFolder } from "./support/node-process.js";
import { until } from "./support/polling.js";

const Node = z.strictObject({
  id: z.string(),
  endpoint: z.string(),
  admin: z.string(),
  peer: z.string(),
  pid: z.number(),
});
const Started = z.strictObject({ id: z.string(), pid: z.number(), nodes: z.tuple([Node, Node]) });
const KEYS = Array.from({ length: 64 }, (_, number) => `key${number}`);

/** For two cores, which take six ports from the first one on. */
function portFlags(first: number): string[] {
  return ["client", "peer", "admin"].flatMap((name, at) => [`--${name}`, `127.0.0.1:${first + at}`]);
}

async function twoCores(data = join(temporaryFolder(), "data")) {
  const host = new NodeProcess(["--cores", "2", "--data", data, ...portFlags(await findFreeRange(6))]);
  const { nodes } = Started.parse(await host.document());
  // Of a test that fails, too.
  onTestFinished(() => {
    for (const { pid } of nodes) if (isAlive(pid)) process.kill(pid, "SIGKILL");
  });
  return { host, data, nodes };
}

function isAlive(pid: number): boolean {
  try {
    return process.kill(pid, 0);
  } catch {
    return false;
  }
}

function gone(nodes: readonly { readonly pid: number }[]): Promise<void> {
  return until("the nodes to be gone", () => {
    const left = nodes.filter(({ pid }) => isAlive(pid));
    return left.length === 0 ? undefined : `${left.map(({ pid }) => pid).join(", ")} run`;
  });
}

/** Requests that clients sent to a node itself. */
async function requestsOf(admin: string): Promise<number> {
  const text = await (await fetch(`http://${admin}/metrics`)).text();
  const counts = text.matchAll(/^atoll_request_duration_seconds_count\{.*\} (\d+)$/gm);
  return [...counts].reduce((sum, [, count]) => sum + Number(count), 0);
}

/** The status of the answer, and its reason. */
async function startupAt({ admin }: { readonly admin: string }): Promise<[number, string]> {
  const answer = await fetch(`http://${admin}/startupz`);
  return [answer.status, z.object({ reason: z.string() }).parse(await answer.json()).reason];
}

it("takes requests at any of its nodes, and has the data when it is started again", async () => {
  const { data, host, nodes } = await twoCores();
  const [first, second] = nodes;
  {
    await using db = await connect({ endpoints: [first.endpoint] });
    await Promise.all(KEYS.map((key) => db.register("b").put(key, `value of ${key}`)));
    // Who knows one endpoint has learned the other: both were asked, each for what it holds.
    expect(await requestsOf(first.admin)).toBeGreaterThan(10);
    expect(await requestsOf(second.admin)).toBeGreaterThan(10);
  }
  const read = async (endpoint: string) => {
    await using db = await connect({ endpoints: [endpoint] });
    return await Promise.all(KEYS.map(async (key) => (await db.register("b").get(key)).value));
  };
  const written = KEYS.map((key) => `value of ${key}`);
  expect(await read(second.endpoint)).toEqual(written);

  expect((await host.stop()).code).toBe(0);
  expect(nodes.filter(({ pid }) => isAlive(pid))).toEqual([]);
  const alone = await new NodeProcess(["--data", data, ...ANY_PORTS]).exit();
  expect([alone.code, alone.stderr]).toEqual([
    1,
    expect.stringContaining(`${data} is that of a host with 2 cores`),
  ]);
  const again = await twoCores(data);
  expect(await read(again.nodes[0].endpoint)).toEqual(written);
  // Whichever of its processes is told: the host stops.
  process.kill(again.nodes[1].pid, "SIGTERM");
  expect((await again.host.exit()).code).toBe(0);
  expect(again.nodes.filter(({ pid }) => isAlive(pid))).toEqual([]);
});

it("has started only while all its nodes have, ends when one of them does, and says which", async () => {
  const { host, nodes } = await twoCores();
  await expect.poll(() => startupAt(nodes[0]), { timeout: 30_000 }).toEqual([200, ""]);
  process.kill(nodes[1].pid, "SIGSTOP");
  expect(await startupAt(nodes[0])).toEqual([503, "local-1-core-2: its process does not answer"]);
  process.kill(nodes[1].pid, "SIGKILL");
  const { code, stderr } = await host.exit();
  expect(stderr).toContain(
    "error: local-1-core-2: its process ended with SIGKILL; the other nodes of this host are stopped, too\n",
  );
  expect(code).toBe(1);
  expect(nodes.filter(({ pid }) => isAlive(pid))).toEqual([]);
});

it("leaves no node behind when it is killed, or stopped at once", async () => {
  const killed = await twoCores();
  killed.host.signal("SIGKILL");
  await gone(killed.nodes);
  const { host, nodes } = await twoCores(killed.data);
  process.kill(nodes[0].pid, "SIGSTOP");
  host.signal("SIGTERM");
  await gone([nodes[1]]);
  expect(host.hasEnded).toBe(false);
  host.signal("SIGINT");
  expect((await host.exit()).code).toBe(1);
  await gone(nodes);
});

it("does not start in part", async () => {
  const first = await findFreeRange(6);
  // The client port of the second core.
  const port = first + 3;
  const taken = createServer().listen(port, "127.0.0.1");
  onTestFinished(() => {
    taken.close();
  });
  await once(taken, "listening");
  const flags = ["--cores", "2", ...portFlags(first)];
  const unnamed = await new NodeProcess([...flags, "--admin", "127.0.0.1:0"]).exit();
  expect([unnamed.code, unnamed.stderr]).toEqual([
    2,
    expect.stringContaining("listen.admin: must name the port"),
  ]);
  const { code, stderr, stdout } = await new NodeProcess(flags).exit();
  expect(stderr).toContain(`local-1-core-2: listen.client: cannot listen on 127.0.0.1:${port}`);
  expect(code).toBe(1);
  expect(JSON.parse(stdout)).toMatchObject({ error: { code: "FAILED" } });
});

it("notices that its stores are lost, also if its first start had to wait for room", {
  tags: "long",
}, async () => {
  const folder = temporaryFolder();
  const [data, full] = [join(folder, "data"), join(folder, "full.mjs")];
  // The disk seems full for as long as this file is there.
  await writeFile(
    full,
    `import fs from "node:fs";
    import { syncBuiltinESMExports } from "node:module";
    const { statfsSync } = fs;
    fs.statfsSync = (path) =>
      fs.existsSync(new URL(import.meta.url)) ? { ...statfsSync(path), bavail: 0, bfree: 0 } : statfsSync(path);
    syncBuiltinESMExports();`,
  );
  const first = await findFreeRange(6);
  const flags = ["--cores", "2", "--data", data, ...portFlags(first)];
  const host = new NodeProcess(flags, { NODE_OPTIONS: `--import ${pathToFileURL(full)}` });
  for (const port of [first + 2, first + 5]) {
    const told = async () => (await fetch(`http://127.0.0.1:${port}/readyz`)).text();
    await expect.poll(told, { timeout: 60_000 }).toContain("is too full");
  }
  await rm(full);
  await host.document();
  await host.stop();

  for (const core of ["core-1", "core-2"]) await rm(join(data, core), { recursive: true });
  await expect(new NodeProcess(flags).document()).resolves.toMatchObject({
    error: { message: expect.stringContaining("has no store any more") },
  });
});

/** A member that has lost its disk, and is started as if it were a cluster of its own. */
import { mkdir, mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, expect, it } from "vitest";
import { findFreePorts } from "../../cluster/free-ports.js";
import { AtollServer, parseConfig } from "../../src/server/index.js";
import { SILENT } from "../unit/server/server-fixture.js";

let folder: string;
const servers = new Set<AtollServer>();

beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), "atoll-founding-"));
});

afterAll(async () => {
  await Promise.all([...servers].map((server) => server.stop()));
  await rm(folder, { recursive: true, force: true });
});

async function configOf(name: string, settings: object = {}) {
  const [client, peer, admin] = (await findFreePorts(3)).map((port) => `127.0.0.1:${port}`);
  return { region: "eu", data: join(folder, name), listen: { client, peer, admin }, ...settings };
}

async function start(config: object): Promise<AtollServer> {
  const server = await AtollServer.start(parseConfig(config), { log: SILENT });
  servers.add(server);
  return server;
}

async function stop(server: AtollServer): Promise<void> {
  await server.stop();
  servers.delete(server);
}

it("ends when the former members dial it, and waits for a decision", async () => {
  const config = await configOf("first", { cluster: { partitions: 4 } });
  const first = await start(config);
  const second = await start(await configOf("second", { join: first.addresses.peer }));
  const isLinked = () => second.status().peers.some(({ isConnected }) => isConnected);
  await expect.poll(isLinked, { timeout: 20_000 }).toBe(true);
  await stop(first);
  await rm(join(folder, "first"), { recursive: true });

  // A start that failed a day ago has drawn an id, and nobody could dial the node since.
  await mkdir(join(folder, "first"));
  await writeFile(join(folder, "first", "cluster-id"), "cluster-drawn\n");
  await writeFile(join(folder, "first", "founding"), `${Date.now() - 86_400_000}\n`);
  const founder = await start(config);
  const end = await founder.ended;
  expect(end).toMatchObject({
    kind: "identity-refused",
    message: expect.stringMatching(/^a node of cluster cluster-\w+ \(eu-2\) has a member at this .*--join/),
  });
  await stop(founder);
  await expect(start(config)).rejects.toThrow(/a node of cluster cluster-\w+ \(eu-2\) has a member/);

  // It is to be a new cluster.
  await rm(join(folder, "first", "founding"));
  const problems = () => second.status().peers.map(({ problem }) => problem);
  const own = await start(config);
  await expect.poll(problems, { timeout: 20_000 }).toEqual([expect.stringMatching(/this is cluster/)]);
  expect(own.status().state).toBe("READY");
  await stop(own);

  // It is the member.
  await rm(join(folder, "first"), { recursive: true });
  const { cluster, ...rest } = config as typeof config & { readonly cluster: object };
  expect(cluster).toBeDefined();
  const member = await start({ ...rest, join: second.addresses.peer, node: "eu-1" });
  await expect.poll(() => member.status().state, { timeout: 20_000 }).toBe("READY");
  expect(member.status().peers).toMatchObject([{ nodeId: "eu-2" }]);
});

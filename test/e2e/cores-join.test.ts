/** A host with a node for each core joins a running cluster by one command. */
import { rm } from "node:fs/promises";
import { createServer } from "node:net";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { z } from "zod";
import { findFreeRange } from "../../cluster/index.js";
import { atoll } from "./cli-fixture.js";
import { fewPartitions, Host, portFlags, portsFor } from "./support/cores-host.js";
import { NodeProcess, temporaryFolder } from "./support/node-process.js";

const Layout = z.object({ members: z.array(z.object({ nodeId: z.string(), partitions: z.number() })) });

/** A first host with two cores, and the flags of another one that is to join it. */
async function firstHost() {
  const flags = ["--cores", "2", "--data", join(temporaryFolder(), "data")];
  const host = new NodeProcess([...flags, ...(await portsFor(2)), ...fewPartitions()]);
  const [first] = Host.parse(await host.document()).nodes;
  if (first === undefined) throw new Error("the host has two nodes");
  const data = join(temporaryFolder(), "data");
  const joining = ["--join", first.peer, "--region", "local", "--host", "h2", "--node", "web"];
  return { data, endpoint: first.endpoint, flags, host, joining: [...joining, "--data", data] };
}

async function run(endpoint: string, ...words: string[]): Promise<string> {
  const result = await atoll([...words, "--endpoint", endpoint]);
  expect(result).toMatchObject({ code: 0 });
  return result.stdout;
}

/** The number of partitions of each member. */
async function partitionsAt(endpoint: string): Promise<Record<string, number>> {
  const { members } = Layout.parse(JSON.parse(await run(endpoint, "admin", "layout", "--json")));
  return Object.fromEntries(members.map(({ nodeId, partitions }) => [nodeId, partitions]));
}

it("joins, takes the data of the first host by its name, and starts again only with --join", async () => {
  const { data, endpoint, host, joining } = await firstHost();
  await run(endpoint, "put", "k", "kept");
  const own = ["--cores", "3", ...(await portsFor(3))];
  const web = new NodeProcess([...joining, ...own]);
  const { nodes } = Host.parse(await web.document());
  expect(nodes.map(({ id }) => id)).toEqual(["web-core-1", "web-core-2", "web-core-3"]);
  const at = nodes[0]?.endpoint ?? "";

  await run(at, "admin", "layout", "add", "web");
  await run(at, "admin", "layout", "remove", "local-1");
  await run(at, "admin", "layout", "apply");
  expect(await host.exit()).toMatchObject({ code: 0 });
  const partitions = await partitionsAt(at);
  expect(Object.keys(partitions)).toEqual(nodes.map(({ id }) => id));
  expect(Math.min(...Object.values(partitions))).toBeGreaterThan(0);
  await web.stop();

  const alone = await new NodeProcess(["--data", data, ...own]).exit();
  expect([alone.code, alone.stderr]).toEqual([1, expect.stringContaining("start the host with --join")]);
  // The address in --join is that of a member that has left, and nobody asks there.
  await new NodeProcess([...joining, ...own]).document();
  expect(await run(at, "get", "k")).toContain("kept");
});

it("leaves no member behind if a port of its last core is in use, or if its name is that of a host that runs", async () => {
  const { endpoint, joining } = await firstHost();
  const first = await findFreeRange(9);
  const taken = createServer();
  onTestFinished(() => void taken.close());
  await new Promise<void>((done) => taken.listen(first + 8, "127.0.0.1", done));
  const blocked = await new NodeProcess([...joining, "--cores", "3", ...portFlags(first)]).exit();
  expect([blocked.code, blocked.stderr]).toEqual([1, expect.stringContaining(`port ${first + 8} is in use`)]);

  const twin = [...joining, "--node", "local-1", "--cores", "3", ...(await portsFor(3))];
  const refused = await new NodeProcess(twin).exit();
  expect([refused.code, refused.stderr]).toEqual([1, expect.stringContaining("local-1-core-1")]);
  expect(Object.keys(await partitionsAt(endpoint))).toEqual(["local-1-core-1", "local-1-core-2"]);
});

it("lets the first host come back by --join, at other addresses and with an empty folder", {
  tags: "long",
}, async () => {
  const { endpoint, flags, host, joining } = await firstHost();
  const web = new NodeProcess([...joining, "--cores", "3", ...(await portsFor(3))]);
  const [other] = Host.parse(await web.document()).nodes;
  if (other === undefined) throw new Error("the host has three nodes");
  await run(endpoint, "put", "k", "kept");
  await run(endpoint, "admin", "layout", "add", "web");
  await run(endpoint, "admin", "layout", "replicas", "2");
  await run(endpoint, "admin", "layout", "apply");
  await host.stop();

  const back = [...flags, "--join", other.peer, "--region", "local", "--node", "local-1"];
  for (const isEmptied of [false, true]) {
    if (isEmptied) await rm(flags.at(-1) ?? "", { recursive: true });
    const again = new NodeProcess([...back, ...(await portsFor(2))]);
    const at = Host.parse(await again.document()).nodes[0]?.endpoint ?? "";
    const read = async () => (await atoll(["get", "k", "--consistency", "ALL", "--endpoint", at])).stdout;
    await expect.poll(read, { timeout: 60_000 }).toContain("kept");
    expect(Object.keys(await partitionsAt(other.endpoint))).toHaveLength(5);
    await again.stop();
  }
});

it("keeps its name, warns of cores that it no longer runs, and is removed by its name once it is dead", {
  tags: "long",
}, async () => {
  const { data, endpoint, joining } = await firstHost();
  const third = [...joining, "--node", "third", "--host", "h3", "--data", join(temporaryFolder(), "data")];
  await new NodeProcess([...third, ...(await portsFor(1))]).document();
  const ports = await portsFor(2);
  const web = new NodeProcess([...joining, "--cores", "2", ...ports]);
  await web.document();
  await web.stop();
  const mistyped = await new NodeProcess([...joining, "--node", "wbe", "--cores", "2", ...ports]).exit();
  expect([mistyped.code, mistyped.stderr]).toEqual([
    1,
    expect.stringContaining("is the data folder of web-core-"),
  ]);

  await rm(data, { recursive: true });
  const smaller = new NodeProcess([...joining, "--cores", "1", ...ports]);
  await smaller.document();
  expect((await smaller.stop()).stderr).toContain("does not run web-core-2");
  const removal = async () =>
    (await atoll(["admin", "remove-member", "web", "--yes", "--endpoint", endpoint])).code;
  await expect.poll(removal, { timeout: 60_000 }).toBe(0);
  expect(Object.keys(await partitionsAt(endpoint))).toEqual(["local-1-core-1", "local-1-core-2", "third"]);
});

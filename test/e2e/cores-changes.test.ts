/** One host with a node for each core, while it runs: nodes leave it, and it reads its files again. */
import { existsSync } from "node:fs";
import { rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { connect as connectTls } from "node:tls";
import { expect, it, onTestFinished } from "vitest";
import { makeAuthority, makeNodeCertificate } from "../../src/cli/certs/authority.js";
import { connect } from "../../src/client/index.js";
import { atoll } from "./cli-fixture.js";
import { fewPartitions, Host, portsFor } from "./support/cores-host.js";
import { configFile, NodeProcess, temporaryFolder } from "./support/node-process.js";
import { until } from "./support/polling.js";

function isAlive(pid: number): boolean {
  try {
    return process.kill(pid, 0);
  } catch {
    return false;
  }
}

/** The serial number of the certificate that a server shows. */
function serialAt(endpoint: string): Promise<string> {
  const [host, port] = endpoint.split(":");
  return new Promise((done, failed) => {
    const socket = connectTls(
      { host, port: Number(port), rejectUnauthorized: false, ALPNProtocols: ["h2"] },
      () => {
        done(socket.getPeerCertificate().serialNumber);
        socket.destroy();
      },
    );
    socket.on("error", failed);
  });
}

/** A host with two cores, and another node that has joined it. */
async function joinedHost() {
  const data = join(temporaryFolder(), "data");
  const flags = ["--cores", "2", ...(await portsFor(2)), "--data", data, ...fewPartitions()];
  const host = new NodeProcess(flags);
  const [first, second] = Host.parse(await host.document()).nodes;
  if (first === undefined || second === undefined) throw new Error("the host has two nodes");
  const otherFlags = [
    ...["--join", first.peer, "--region", "local", "--host", "other"],
    ...["--data", join(temporaryFolder(), "data"), ...(await portsFor(1))],
  ];
  const other = new NodeProcess(otherFlags);
  const { endpoint, id } = await other.started();
  const change = async (...words: string[]): Promise<void> => {
    const plan = await atoll(["admin", "layout", ...words, "--json", "--endpoint", endpoint]);
    expect(plan).toMatchObject({ code: 0 });
    expect(await atoll(["admin", "layout", "apply", "--json", "--endpoint", endpoint])).toMatchObject({
      code: 0,
    });
  };
  await change("add", id);
  return { change, data, endpoint, first, flags, host, id, other, otherFlags, second };
}

it("goes on without a core that has left, also without its folder, and ends with 0 when all have left", {
  tags: "long",
}, async () => {
  const { change, data, first, flags, host, id, second } = await joinedHost();
  expect([first.id, id]).toEqual(["local-1-core-1", "local-2"]);
  await change("remove", second.id);
  await until("the core to leave", () => (isAlive(second.pid) ? "it runs" : undefined), 90_000);
  expect(await atoll(["admin", "status", "--endpoint", first.endpoint])).toMatchObject({ code: 0 });
  const { code, stderr } = await host.stop();
  expect([code, stderr]).toEqual([0, expect.stringContaining(`${second.id}: it has left the cluster`)]);

  const again = new NodeProcess(flags);
  expect(Host.parse(await again.document()).nodes.map((node) => node.id)).toEqual([first.id]);
  // The host has no member list in which an operator could name the other node.
  expect(await again.stop()).toMatchObject({ code: 0, stderr: expect.not.stringContaining("does not name") });
  await rm(join(data, "core-2"), { recursive: true });

  const last = new NodeProcess(flags);
  expect(Host.parse(await last.document()).nodes.map((node) => node.id)).toEqual([first.id]);
  expect(await atoll(["put", "k", "v", "--endpoint", first.endpoint])).toMatchObject({ code: 0 });
  await change("remove", first.id);
  expect(await last.exit()).toMatchObject({ code: 0 });
  expect(existsSync(join(data, "core-2"))).toBe(false);
});

it("ends when it was emptied and a member dials it, and is that member again with the id that it names", {
  tags: "long",
}, async () => {
  const { data, endpoint, first, flags, host, other, otherFlags } = await joinedHost();
  await host.stop();
  await rm(data, { recursive: true });

  const founder = await new NodeProcess(flags).exit();
  const [, clusterId] = /start the host with --rejoin (cluster-\w+)\. /.exec(founder.stderr) ?? [];
  expect([founder.code, clusterId]).toEqual([1, expect.any(String)]);
  const refused = await new NodeProcess(flags).exit();
  expect([refused.code, refused.stderr]).toEqual([
    1,
    expect.stringContaining(`delete ${join(data, "founding")}`),
  ]);

  await rm(data, { recursive: true });
  await other.stop();
  const waiting = new NodeProcess([...flags, "--rejoin", clusterId ?? ""]);
  const early = (...words: string[]) => atoll([...words, "--timeout", "1000", "--endpoint", first.endpoint]);
  const told = async () => (await early("admin", "status")).stdout;
  await expect.poll(told, { timeout: 30_000 }).toContain("waits for another member");
  await waiting.stop();
  const mistaken = await new NodeProcess([...flags, "--rejoin", "other"]).exit();
  expect(mistaken.stderr).toContain(`was begun with --rejoin ${clusterId}, and not with other`);
  // The folder remembers that it waits.
  const again = new NodeProcess(flags);
  await expect.poll(told, { timeout: 30_000 }).toContain("waits for another member");
  expect((await early("put", "k", "v")).code).not.toBe(0);
  new NodeProcess(otherFlags);
  await again.document();
  const status = () => atoll(["admin", "status", "--endpoint", endpoint]);
  await expect.poll(async () => (await status()).code, { timeout: 30_000 }).toBe(0);
});

it("lets each core save its writes when all were removed, and then fails", { tags: "long" }, async () => {
  const { data, endpoint, first, flags, host, other, otherFlags, second } = await joinedHost();
  await other.stop();
  const keys = Array.from({ length: 12 }, (_, at) => `k${at}`);
  const db = await connect({ endpoints: [first.endpoint] });
  onTestFinished(() => db.close());
  const puts = await Promise.allSettled(keys.map((key) => db.register("default").put(key, "v")));
  const written = keys.filter((_, at) => puts[at]?.status === "fulfilled");
  await host.stop();
  new NodeProcess(otherFlags);
  const giveUp = () =>
    atoll(["admin", "remove-member", first.id, second.id, "--lost", "--yes", "--endpoint", endpoint]);
  await expect.poll(async () => (await giveUp()).code, { timeout: 30_000 }).toBe(0);

  const { code, stderr } = await new NodeProcess(flags).exit();
  expect([code, stderr]).toEqual([1, expect.stringContaining("no node of this host is a member")]);
  const { stdout } = await atoll(["admin", "quarantine", "export", "--data", data]);
  expect(written).not.toEqual([]);
  for (const key of written) expect(stdout).toContain(`"${key}"`);
});

it("reads its certificates again on SIGHUP, at each core", async () => {
  const folder = temporaryFolder();
  const authority = await makeAuthority("nodes", 2);
  const tls = { cert: join(folder, "node.crt"), key: join(folder, "node.key"), ca: join(folder, "ca.crt") };
  const renew = async (): Promise<void> => {
    const { cert, key } = await makeNodeCertificate(authority, ["127.0.0.1"], 2);
    await writeFile(tls.key, key);
    await writeFile(tls.cert, cert);
  };
  await renew();
  await writeFile(tls.ca, authority.cert);
  const host = new NodeProcess([
    ...["--cores", "2", ...(await portsFor(2))],
    "--config",
    configFile({ tls, data: join(folder, "data") }),
  ]);
  const { nodes } = Host.parse(await host.document());
  expect(existsSync(join(folder, "data", "core-2"))).toBe(true);
  const serials = () => Promise.all(nodes.map(({ endpoint }) => serialAt(endpoint)));
  const [before] = await serials();
  await renew();
  host.signal("SIGHUP");
  await until("new certificates at both cores", async () => {
    const shown = await serials();
    return shown.includes(before ?? "") ? `they show ${shown.join(", ")}` : undefined;
  });
  expect(await host.stop()).toMatchObject({ code: 0 });
});

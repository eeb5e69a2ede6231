/** What nodes compress of the frames that they send each other. */
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { findFreePorts } from "../../cluster/free-ports.js";
import { connect } from "../../src/client/index.js";
import { AtollServer, parseConfig } from "../../src/server/index.js";
import { SILENT } from "../unit/server/server-fixture.js";
import { linked } from "./linked.js";

const VALUE = "a value ".repeat(10_000);

/** By peer, as `/metrics` tells it. */
async function savedBytes(admin: string): Promise<Record<string, number>> {
  const text = await (await fetch(`http://${admin}/metrics`)).text();
  const samples = [...text.matchAll(/^atoll_peer_bytes_saved_total{peer="([^"]+)".*} (\d+)$/gm)];
  return Object.fromEntries(samples.map(([, peer, bytes]) => [peer, Number(bytes)]));
}

it("nodes compress for other regions and not for their own, unless they are told not to", async () => {
  const folder = await mkdtemp(join(tmpdir(), "atoll-compression-"));
  onTestFinished(() => rm(folder, { recursive: true, force: true }));
  const ports = await findFreePorts(9);
  const next = (): string => `127.0.0.1:${ports.shift()}`;
  const members = ["eu-1", "eu-2", "us-1"].map((id, index) => ({
    ...{ number: index + 1, id, region: id.slice(0, 2), zone: "a", host: id },
    ...{ client: next(), peer: next(), admin: next() },
  }));
  const servers: AtollServer[] = [];
  for (const { id } of members) {
    const config = parseConfig({
      node: id,
      data: join(folder, id),
      cluster: { id: "compression", partitions: 1, replicas: 2, members },
      ...(id === "us-1" ? { compress_between_regions: false } : {}),
    });
    const server = await AtollServer.start(config, { log: SILENT });
    onTestFinished(() => server.stop());
    servers.push(server);
  }
  await linked(servers);
  for (const region of ["eu", "us"]) {
    const endpoints = members.filter((member) => member.region === region).map(({ client }) => client);
    await using db = await connect({ endpoints, region, regionOnly: true, timeoutMs: 20_000 });
    await db.register("b").put(region, VALUE, { consistency: "ALL" });
    expect((await db.register("b").get("eu", { consistency: "LOCAL_ONE" })).value).toBe(VALUE);
  }

  const [first = {}, second = {}, far] = await Promise.all(members.map(({ admin }) => savedBytes(admin)));
  expect((first["us-1"] ?? 0) + (second["us-1"] ?? 0)).toBeGreaterThan(VALUE.length * 0.9);
  expect([first["eu-2"], second["eu-1"]]).toEqual([0, 0]);
  expect(far).toEqual({ "eu-1": 0, "eu-2": 0 });
});

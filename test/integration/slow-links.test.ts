/** What nodes make of a link on which a single write takes longer than the failure timeout. */
import { randomBytes } from "node:crypto";
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { it, onTestFinished } from "vitest";
import { findFreePorts } from "../../cluster/free-ports.js";
import { LinkNetwork } from "../../cluster/links/index.js";
import { connect } from "../../src/client/index.js";
import { AtollServer, parseConfig } from "../../src/server/index.js";
import { until } from "../e2e/support/polling.js";
import { SILENT } from "../unit/server/server-fixture.js";
import { linked } from "./linked.js";

const MEBIBYTE = 2 ** 20;
/** Random, so that compression does not shorten it. */
const VALUE = randomBytes(8 * MEBIBYTE);
/** The value takes over eight seconds. */
const SLOW = { delayMs: 5, jitterFraction: 0, bitsPerSecond: 8_000_000 };

it("a value that was written while a region was cut off reaches it over a slow link", {
  tags: "long",
}, async () => {
  const folder = await mkdtemp(join(tmpdir(), "atoll-slow-links-"));
  onTestFinished(() => rm(folder, { recursive: true, force: true }));
  const host = "127.0.0.1";
  const ports = await findFreePorts(8);
  const nextPort = (): number => ports.shift() ?? 0;
  const next = (): string => `${host}:${nextPort()}`;
  const members = ["eu", "us"].map((region, index) => ({
    ...{ number: index + 1, id: region, region, zone: "a", host },
    ...{ client: next(), peer: next(), admin: next() },
  }));
  const routes = [
    { from: "eu", to: "us", listen: { host, port: nextPort() } },
    { from: "us", to: "eu", listen: { host, port: nextPort() } },
  ];
  const nodes = members.map(({ id, peer, region }) => ({
    ...{ id, region },
    peer: { host, port: Number(peer.split(":")[1]) },
  }));
  const network = new LinkNetwork(nodes, () => SLOW);
  onTestFinished(() => network.close());
  await network.listen(routes);
  const servers: AtollServer[] = [];
  for (const { id } of members) {
    const config = parseConfig({
      node: id,
      data: join(folder, id),
      cluster: { id: "slow", partitions: 1, replicas: 1, members },
      peer_addresses: Object.fromEntries(
        routes.filter(({ from }) => from === id).map(({ listen, to }) => [to, `${host}:${listen.port}`]),
      ),
      limits: { value_bytes: 9 * MEBIBYTE, message_bytes: 10 * MEBIBYTE, siblings: 1 },
    });
    const server = await AtollServer.start(config, { log: SILENT });
    onTestFinished(() => server.stop());
    servers.push(server);
  }
  await linked(servers);
  const [eu, us] = await Promise.all(
    members.map(({ client, region }) =>
      connect({ endpoints: [client], region, regionOnly: true, timeoutMs: 20_000 }),
    ),
  );
  onTestFinished(async () => void (await Promise.all([eu?.close(), us?.close()])));

  network.cut(routes);
  await until("the regions to lose each other", () =>
    servers.some((server) => server.status().peers.some(({ isConnected }) => isConnected))
      ? "they are linked"
      : undefined,
  );
  await eu?.register("b").put("k", VALUE, { consistency: "LOCAL_QUORUM" });
  network.heal(routes);
  await until(
    "the value to arrive",
    async () => {
      const read = await us?.register("b").get("k", { consistency: "LOCAL_ONE" });
      return read?.value instanceof Uint8Array && VALUE.equals(read.value) ? undefined : "it is not there";
    },
    60_000,
  );
});

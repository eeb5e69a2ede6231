/** A cluster as `atoll certs` begins it: nodes know each other by their certificates, and everybody signs in. */
import { once } from "node:events";
import { mkdtemp, rm, writeFile } from "node:fs/promises";
import type { IncomingMessage } from "node:http";
import { get } from "node:https";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, expect, it, onTestFinished, vi } from "vitest";
import { findFreePorts } from "../../cluster/free-ports.js";
import {
  type CertificatePair,
  makeAuthority,
  makeClientCertificate,
  makeNodeCertificate,
} from "../../src/cli/certs/authority.js";
import { AtollError, connect, connectAdmin } from "../../src/client/index.js";
import { AtollServer, parseConfig } from "../../src/server/index.js";
import { SILENT } from "../unit/server/server-fixture.js";

const TOKEN = "the-token-of-the-administrator";
const PORTS = ["client", "peer", "admin"];
const HOSTS = ["127.0.0.1", "127.0.0.2", "127.0.0.3"];

let folder: string;
let clients: CertificatePair;
let ca: Buffer;
const servers: AtollServer[] = [];

beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), "atoll-certified-"));
  const nodes = await makeAuthority("nodes", 2);
  clients = await makeAuthority("clients", 2);
  await writeFile(join(folder, "ca.crt"), nodes.cert);
  await writeFile(join(folder, "client-ca.crt"), clients.cert);
  await writeFile(join(folder, "token"), TOKEN);
  ca = Buffer.from(nodes.cert);
  const ports = await findFreePorts(9);
  const members = HOSTS.map((host, at) => {
    const next = (): string => `${host}:${ports.shift()}`;
    return {
      ...{ number: at + 1, id: `eu-${at + 1}`, region: "eu", zone: "a", host },
      ...{ client: next(), peer: next(), admin: next() },
    };
  });
  const start = async (at: number, named: string): Promise<void> => {
    const { cert, key } = await makeNodeCertificate(nodes, [named], 2);
    await writeFile(join(folder, `${at}.crt`), cert);
    await writeFile(join(folder, `${at}.key`), key);
    const tls = {
      cert: join(folder, `${at}.crt`),
      key: join(folder, `${at}.key`),
      ca: join(folder, "ca.crt"),
    };
    const config = parseConfig({
      ...{ node: `eu-${at + 1}`, data: join(folder, `data-${at}`), auth: "required" },
      cluster: { id: "certified", partitions: 4, members },
      tls: { ...tls, client_ca: join(folder, "client-ca.crt") },
      admin_token_file: join(folder, "token"),
    });
    servers.push(await AtollServer.start(config, { log: SILENT }));
  };
  for (const [at, host] of HOSTS.entries()) await start(at, host);
  // A new cluster takes no users until its members have met.
  await vi.waitUntil(() => servers.every((server) => server.status().state === "READY"), { timeout: 30_000 });
  await servers.pop()?.stop();
  // The third one comes back with the certificate of the first: whoever copied it cannot pose as another node.
  await start(2, "127.0.0.1");
});

afterAll(async () => {
  await Promise.all(servers.map((server) => server.stop()));
  await rm(folder, { recursive: true, force: true });
});

/** What a client with a certificate of this name shows. */
async function certified(name: string): Promise<{ ca: Buffer; cert: Buffer; key: Buffer }> {
  const { cert, key } = await makeClientCertificate(clients, name, 1);
  return { ca, cert: Buffer.from(cert), key: Buffer.from(key) };
}

it("links nodes that show their own certificates, and says why another one is not linked", async () => {
  const [first, second, third] = servers;
  const linksOf = (server: AtollServer | undefined) =>
    server?.status().peers.flatMap(({ isConnected, nodeId }) => (isConnected ? [nodeId] : []));
  await expect.poll(() => linksOf(first), { timeout: 20_000 }).toEqual(["eu-2"]);
  await expect.poll(() => linksOf(second), { timeout: 20_000 }).toEqual(["eu-1"]);
  const why = () =>
    third
      ?.status()
      .layoutDisputes.map(({ difference }) => difference)
      .join();
  await expect
    .poll(why, { timeout: 20_000 })
    .toContain("it refuses this node: the certificate that says it is node eu-3");
  // The refusal above may be that of the second node.
  const problem = () => first?.status().peers.find(({ nodeId }) => nodeId === "eu-3")?.problem;
  await expect
    .poll(problem, { timeout: 20_000 })
    .toContain("the certificate that says it is node eu-3 names IP Address:127.0.0.1, and none of");
});

it("lets who has a certificate be the user that it names", async () => {
  const [address = ""] = servers.map(({ addresses }) => addresses.client);
  await using admin = connectAdmin(address, await certified("operator"), { token: TOKEN });
  await admin.access.addUser("shop", undefined);
  await using shop = connectAdmin(address, await certified("shop"));
  expect(await shop.access.caller()).toEqual({ user: "shop", rights: [], isSignInRequired: true });
  expect((await shop.status()).certificateExpiresAtMs).toBeGreaterThan(Date.now());
  await using stranger = connectAdmin(address, await certified("stranger"));
  await expect(stranger.status()).rejects.toMatchObject({ code: "UNAUTHENTICATED" });
  const without = connect({ endpoints: [address], tls: { ca }, token: TOKEN, connectTimeoutMs: 3_000 });
  const refused = await without.then(String, AtollError.from);
  // The time may be up before the next attempt is refused as well.
  expect(refused).toMatchObject({ code: expect.stringMatching(/^(UNAVAILABLE|DEADLINE_EXCEEDED)$/) });
});

it("names an expired certificate of the client as the cause, also to a program that runs", async () => {
  const config = parseConfig({
    data: join(folder, "alone"),
    listen: Object.fromEntries((await findFreePorts(3)).map((port, at) => [PORTS[at], `127.0.0.1:${port}`])),
    tls: {
      ...{ cert: join(folder, "0.crt"), key: join(folder, "0.key"), ca: join(folder, "ca.crt") },
      client_ca: join(folder, "client-ca.crt"),
    },
  });
  let server = await AtollServer.start(config, { log: SILENT });
  onTestFinished(() => server.stop());
  const endpoints = [server.addresses.client];
  const tls = {
    caFile: join(folder, "ca.crt"),
    certFile: join(folder, "shop.crt"),
    keyFile: join(folder, "shop.key"),
  };
  const put = async (days: number): Promise<void> => {
    const { cert, key } = await makeClientCertificate(clients, "shop", days);
    await Promise.all([writeFile(tls.certFile, cert), writeFile(tls.keyFile, key)]);
  };
  await put(1);
  await using running = await connect({ endpoints, tls, timeoutMs: 1_000 });
  await put(-0.001);
  const expired = /the certificate of the client \(tls.cert\) has expired on \d{4}-/;
  await using admin = connectAdmin(server.addresses.client, tls);
  await expect(admin.status()).rejects.toThrow(expired);
  await expect(connect({ endpoints, tls })).rejects.toThrow(expired);
  // The program reads its files every ten seconds, and shows them when it connects anew.
  const failure = async (): Promise<string> => {
    await server.stop();
    server = await AtollServer.start(config, { log: SILENT });
    return await running
      .register("b")
      .get("k")
      .then(() => "", String);
  };
  await expect.poll(failure, { timeout: 40_000, interval: 1_000 }).toMatch(expired);
}, 60_000);

it("shows no key on the admin port to who has no certificate, where nobody has to sign in", async () => {
  const listen = { client: "127.0.0.1:0", peer: "127.0.0.1:0", admin: "127.0.0.1:0" };
  const files = { cert: "0.crt", key: "0.key", ca: "ca.crt", client_ca: "client-ca.crt" };
  const tls = Object.fromEntries(Object.entries(files).map(([name, file]) => [name, join(folder, file)]));
  const data = join(folder, "data-open");
  const config = parseConfig({ ...{ node: "open-1", region: "open", data, listen, tls }, auth: "optional" });
  const server = await AtollServer.start(config, { log: SILENT });
  onTestFinished(() => server.stop());
  const codeOf = async (path: string): Promise<number | undefined> => {
    const asked = get(`https://${server.addresses.admin}${path}`, { ca, agent: false });
    const [answer] = (await once(asked, "response")) as [IncomingMessage];
    answer.resume();
    return answer.statusCode;
  };
  expect(await codeOf("/console/key?type=register&bucket=b&key=k")).toBe(401);
  expect(await codeOf("/metrics")).toBe(200);
});

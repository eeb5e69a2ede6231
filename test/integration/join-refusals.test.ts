/** A node that is to join through a client port, or with certificates that do not fit: it joins, or is told at once what to do. */
import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, expect, it } from "vitest";
import { findFreePorts } from "../../cluster/free-ports.js";
import { type CertificatePair, makeAuthority, makeNodeCertificate } from "../../src/cli/certs/authority.js";
import { AtollServer, parseConfig } from "../../src/server/index.js";
import { SILENT } from "../unit/server/server-fixture.js";

let folder: string;
let nodes: CertificatePair;
let others: CertificatePair;
let token: string;
/** The first one asks its clients for certificates, and the second one does not. */
let members: AtollServer[];

beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), "atoll-refusals-"));
  [nodes, others] = [await makeAuthority("nodes", 2), await makeAuthority("others", 2)];
  token = await put("token", "the-token-of-the-administrator");
  const client_ca = await put("client-ca.crt", others.cert);
  const certified = await tlsOf(nodes);
  const settings = { cluster: { partitions: 4 }, auth: "required", admin_token_file: token };
  members = [
    await start({ ...settings, tls: { ...certified, client_ca } }),
    await start({ ...settings, tls: certified }),
  ];
});

afterAll(async () => {
  await Promise.all(members.map((server) => server.stop()));
  await rm(folder, { recursive: true, force: true });
});

async function put(name: string, text: string): Promise<string> {
  const path = join(folder, name);
  await writeFile(path, text);
  return path;
}

async function tlsOf(
  authority: CertificatePair,
  days = 2,
): Promise<{ cert: string; key: string; ca: string }> {
  const { cert, key } = await makeNodeCertificate(authority, ["127.0.0.1"], days);
  const name = authority === nodes ? "node" : "other";
  return {
    cert: await put(`${name}.crt`, cert),
    key: await put(`${name}.key`, key),
    ca: await put(`${name}-ca.crt`, authority.cert),
  };
}

async function start(settings: object): Promise<AtollServer> {
  const [client, peer, admin] = (await findFreePorts(3)).map((port) => `127.0.0.1:${port}`);
  const data = await mkdtemp(join(folder, "data-"));
  const config = parseConfig({ region: "eu", data, listen: { client, peer, admin }, ...settings });
  return await AtollServer.start(config, { log: SILENT });
}

it("joins through a client port where it has the token of the configuration", async () => {
  const at = members[1]?.addresses.client;
  const joined = await start({
    join: at,
    tls: await tlsOf(nodes),
    admin_token_file: token,
    auth: "required",
  });
  expect(joined.config.nodeId).toBe("eu-2");
  await joined.stop();
});

it("is told to take the peer port where a client port wants to know who it is", async () => {
  const [asksForCertificates, asksForUsers] = members.map(({ addresses }) => addresses.client);
  const tls = await tlsOf(nodes);
  await expect(start({ join: asksForUsers, tls })).rejects.toThrow(
    /has to sign in: give --join the peer port/,
  );
  await expect(start({ join: asksForCertificates, tls, admin_token_file: token })).rejects.toThrow(
    /does not trust this node's certificate: tls.cert .* give --join the peer port/,
  );
});

it("is told that a client port has refused its token", async () => {
  const admin_token_file = await put("other-token", "the-token-of-somebody-else");
  await expect(
    start({ join: members[1]?.addresses.client, tls: await tlsOf(nodes), admin_token_file }),
  ).rejects.toThrow(/has refused the token in admin_token_file/);
});

it("is told what is wrong with its certificates at a peer port", async () => {
  const at = members[0]?.addresses.peer;
  const foreign = await tlsOf(others);
  await expect(start({ join: at, tls: foreign })).rejects.toThrow(
    /no TLS connection with .* certificate.*; tls\.ca has to .* the peer port/,
  );
  const trusting = { ...foreign, ca: join(folder, "node-ca.crt") };
  await expect(start({ join: at, tls: trusting })).rejects.toThrow(/does not trust this node's certificate/);
  await expect(start({ join: at })).rejects.toThrow(/requires TLS/);
});

it("is told that its certificate has expired", async () => {
  await expect(start({ join: members[0]?.addresses.peer, tls: await tlsOf(nodes, -1) })).rejects.toThrow(
    /does not trust this node's certificate: \S+node\.crt has expired on /,
  );
});

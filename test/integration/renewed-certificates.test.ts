/** Two nodes whose authority is replaced by another one while they run, and who is let in at their ports meanwhile. */
import { mkdtemp, readFile, rm, writeFile } from "node:fs/promises";
import type { IncomingMessage } from "node:http";
import { get } from "node:https";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { connect } from "node:tls";
import { credentials } from "@grpc/grpc-js";
import { afterAll, beforeAll, expect, it, onTestFinished } from "vitest";
import { findFreePorts } from "../../cluster/free-ports.js";
import { statusText } from "../../src/cli/admin/text.js";
import { type CertificatePair, makeAuthority, makeNodeCertificate } from "../../src/cli/certs/authority.js";
import { connectAdmin } from "../../src/client/index.js";
import { AtollServer, parseConfig } from "../../src/server/index.js";
import { HandshakeLimit, PeerServiceClient, type peer } from "../../src/wire/index.js";
import { call, failureOf, SILENT } from "../unit/server/server-fixture.js";

const DAY_MS = 86_400_000;

let folder: string;
let members: object[];
let former: CertificatePair;
let next: CertificatePair;
const servers: AtollServer[] = [];

beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), "atoll-renewed-"));
  [former, next] = [await makeAuthority("former", 9), await makeAuthority("next", 9)];
  const ports = await findFreePorts(6);
  members = [0, 1].map((at) => {
    const [client, peerPort, admin] = ports.slice(3 * at, 3 * at + 3).map((port) => `127.0.0.1:${port}`);
    return {
      ...{ number: at + 1, id: `eu-${at + 1}`, region: "eu", zone: "a" },
      host: `h${at}`,
      client,
      peer: peerPort,
      admin,
    };
  });
  for (const at of [0, 1]) {
    await put(at, { authorities: [former], signer: former });
    servers.push(await start(at));
  }
});

afterAll(async () => {
  await Promise.all(servers.map((server) => server.stop()));
  await rm(folder, { recursive: true, force: true });
});

/** Writes the files of a node. */
async function put(
  at: number,
  {
    authorities,
    signer,
  }: { readonly authorities: readonly CertificatePair[]; readonly signer?: CertificatePair },
): Promise<void> {
  await writeFile(join(folder, `${at}-ca.crt`), authorities.map(({ cert }) => cert).join("\n"));
  if (signer === undefined) return;
  const { cert, key } = await makeNodeCertificate(signer, ["127.0.0.1"], 5);
  await writeFile(join(folder, `${at}.crt`), cert);
  await writeFile(join(folder, `${at}.key`), key);
}

async function start(at: number): Promise<AtollServer> {
  const [cert, key, ca] = [`${at}.crt`, `${at}.key`, `${at}-ca.crt`].map((name) => join(folder, name));
  const config = parseConfig({
    ...{ node: `eu-${at + 1}`, data: join(folder, `data-${at}`), tls: { cert, key, ca } },
    cluster: { id: "renewed", partitions: 4, members },
  });
  return await AtollServer.start(config, { log: SILENT });
}

function server(at: number): AtollServer {
  const found = servers[at];
  if (found === undefined) throw new Error(`node ${at} does not run`);
  return found;
}

/** The name of the authority that has signed what a port shows. */
function signerAt(address: string): Promise<string> {
  const [host, port] = address.split(":");
  return new Promise((done, failed) => {
    const socket = connect(
      { host, port: Number(port), rejectUnauthorized: false, ALPNProtocols: ["h2", "http/1.1"] },
      () => {
        done(String(socket.getPeerCertificate().issuer.CN));
        socket.destroy();
      },
    );
    socket.on("error", failed);
  });
}

/** What the peer port of the first node answers to who shows a certificate of this authority, or none. */
async function answerTo(signer: CertificatePair | undefined): Promise<string> {
  const shown = signer && (await makeNodeCertificate(signer, ["127.0.0.1"], 1));
  const authorities = Buffer.from(`${former.cert}\n${next.cert}`);
  const security =
    shown === undefined
      ? credentials.createSsl(authorities)
      : credentials.createSsl(authorities, Buffer.from(shown.key), Buffer.from(shown.cert));
  const client = new PeerServiceClient(server(0).addresses.peer, new HandshakeLimit(security));
  const request: peer.JoinRequest = { clusterId: "of nobody" };
  const { code } = await failureOf(
    call((metadata, options, done) => client.join(request, metadata, options, done)),
  );
  client.close();
  return code;
}

async function metricsOf(address: string): Promise<string> {
  const response = await new Promise<IncomingMessage>((done, failed) =>
    get(`https://${address}/metrics`, { rejectUnauthorized: false }, done).on("error", failed),
  );
  return await text(response);
}

it("let in whoever has a certificate that they trust at the time, and show new ones at every port", async () => {
  const areLinked = () =>
    expect
      .poll(() => servers.map((each) => each.status().peers.map(({ isConnected }) => isConnected)), {
        timeout: 50_000,
      })
      .toEqual([[true], [true]]);
  await areLinked();
  // Who is let in is told that this is another cluster.
  const [isLetIn, isRefused] = ["FAILED_PRECONDITION", "UNAVAILABLE"];
  expect([await answerTo(former), await answerTo(next), await answerTo(undefined)]).toEqual([
    isLetIn,
    isRefused,
    isRefused,
  ]);

  for (const at of [0, 1]) await put(at, { authorities: [former, next] });
  await put(0, { authorities: [former, next], signer: next });
  for (const each of servers) await each.readCertificates();
  const { client, peer: peerAddress, admin } = server(0).addresses;
  expect(await Promise.all([client, peerAddress, admin].map(signerAt))).toEqual(["next", "next", "next"]);
  expect([await answerTo(former), await answerTo(next)]).toEqual([isLetIn, isLetIn]);
  // Its links are new ones, between a certificate of either authority.
  await server(1).stop();
  servers[1] = await start(1);
  await areLinked();

  await put(1, { authorities: [next], signer: next });
  await put(0, { authorities: [next] });
  for (const each of servers) await each.readCertificates();
  expect([await answerTo(former), await answerTo(next)]).toEqual([isRefused, isLetIn]);
});

it("say when their certificates end", async () => {
  const { admin, client } = server(0).addresses;
  await using operator = connectAdmin(client, { ca: Buffer.from(`${former.cert}\n${next.cert}`) });
  const status = await operator.status({ timeoutMs: 30_000 });
  expect(statusText(status)).toMatch(/^certificate +until \d{4}-\d\d-\d\d, 4 days left: renew it$/m);
  const { certificateExpiresAtMs } = status;
  expect(Math.round((certificateExpiresAtMs - Date.now()) / DAY_MS)).toBe(5);
  expect(await metricsOf(admin)).toContain(
    `\natoll_certificate_expires_timestamp_seconds ${certificateExpiresAtMs / 1_000}\n`,
  );
});

it("are at risk while their files would not let them start, and tell when their authority ends", async () => {
  const { admin, client } = server(0).addresses;
  await using operator = connectAdmin(client, { ca: Buffer.from(`${former.cert}\n${next.cert}`) });
  const ends = /^atoll_authority_expires_timestamp_seconds\{setting="tls.ca"\} (\d+)$/m.exec(
    await metricsOf(admin),
  );
  expect(Math.round((Number(ends?.[1]) * 1_000 - Date.now()) / DAY_MS)).toBe(9);
  const inUse = await readFile(join(folder, "0.crt"));
  onTestFinished(() => writeFile(join(folder, "0.crt"), inUse));
  await writeFile(join(folder, "0.crt"), (await makeNodeCertificate(next, ["127.0.0.1"], 30)).cert);
  await server(0).readCertificates();
  const { risks } = await operator.cluster({ timeoutMs: 30_000 });
  expect(risks.map(({ message }) => message).join("\n")).toMatch(
    /^eu-1: do not restart it before its certificate files are mended: .*is the key of another certificate/m,
  );
});

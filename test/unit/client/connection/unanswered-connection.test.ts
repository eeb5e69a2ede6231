/** A host accepts a connection and hangs. It is reset later, and never says that the connection is over. */
import { once } from "node:events";
import { writeFile } from "node:fs/promises";
import { type AddressInfo, connect, createServer, type Socket } from "node:net";
import { join } from "node:path";
import { createServer as createTlsServer } from "node:tls";
import { ServerCredentials } from "@grpc/grpc-js";
import { afterEach, beforeEach, describe, expect, it, onTestFinished, vi } from "vitest";
import { makeAuthority, makeNodeCertificate } from "../../../../src/cli/certs/authority.js";
import {
  channelSecurity,
  checkHealth,
  closeStub,
  openKvStub,
} from "../../../../src/client/channels/channel.js";
import { connectAdmin } from "../../../../src/client/index.js";
import { TemporaryFolders } from "../../server/temporary-folders.js";
import { FakeCluster } from "../fake-cluster.js";

const folders = new TemporaryFolders();
const authority = await makeAuthority("nodes", 1);
const { cert, key } = await makeNodeCertificate(authority, ["127.0.0.1"], 1);

beforeEach(() => void vi.useFakeTimers({ toFake: ["setInterval", "clearInterval"] }));
afterEach(() => {
  vi.useRealTimers();
  return folders.removeAll();
});

/** The host carries what its first client says to the node, and holds back the answer. Later clients are served at once. */
async function hangingHost(node: string) {
  const sockets: Socket[] = [];
  const held: Buffer[] = [];
  const host = createServer((client) => {
    const inner = connect(Number(node.split(":")[1]), "127.0.0.1");
    client.pipe(inner);
    if (sockets.length === 0) inner.on("data", (bytes: Buffer) => held.push(bytes));
    else inner.pipe(client);
    for (const socket of [client, inner]) sockets.push(socket.on("error", () => undefined));
  });
  await once(host.listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => {
    host.close();
    for (const socket of sockets) socket.destroy();
  });
  return {
    address: `127.0.0.1:${(host.address() as AddressInfo).port}`,
    holdsAnswer: () => expect.poll(() => held.length).toBeGreaterThan(0),
    isFirstClosed: () => sockets[0]?.closed,
    answer: () => sockets[0]?.write(Buffer.concat(held.splice(0))),
    resume: () => sockets[1]?.pipe(sockets[0] as Socket),
    connections: () => sockets.length / 2,
  };
}

async function caFile(): Promise<string> {
  const file = join(await folders.make(), "ca.pem");
  await writeFile(file, authority.cert);
  return file;
}

describe.each([
  ["without TLS", async () => undefined],
  ["with TLS", async () => ({ ca: Buffer.from(authority.cert) })],
  ["with TLS from files", async () => ({ caFile: await caFile() })],
])("a connection %s that is accepted", (_how, tlsOptions) => {
  async function prepared() {
    const tls = await tlsOptions();
    const identity = { private_key: Buffer.from(key), cert_chain: Buffer.from(cert) };
    const cluster = await FakeCluster.start(
      { eu: 1 },
      1,
      tls && ServerCredentials.createSsl(null, [identity]),
    );
    return { tls, host: await hangingHost(cluster.node("eu-1").address) };
  }

  async function dialled() {
    const { host, tls } = await prepared();
    const timersBefore = vi.getTimerCount();
    const stub = openKvStub(host.address, channelSecurity(tls));
    onTestFinished(() => closeStub(stub));
    stub.getChannel().getConnectivityState(true);
    await host.holdsAnswer();
    return { host, stub, timersBefore, usesTls: tls !== undefined };
  }

  it("and never answered is closed, and another one is made", async () => {
    const { host, stub } = await dialled();
    vi.advanceTimersByTime(20_000);
    await expect.poll(host.isFirstClosed).toBe(true);
    await expect.poll(() => checkHealth(stub), { timeout: 10_000 }).toBe(true);
  });

  it("and never answered fails the calls that wait for it, and they say why", async () => {
    const { host, tls } = await prepared();
    const admin = connectAdmin(host.address, tls);
    onTestFinished(() => admin.close());
    const failure = admin.status({ timeoutMs: 3_000 }).catch((error: unknown) => error);
    await host.holdsAnswer();
    vi.advanceTimersByTime(20_000);
    expect(await failure).toMatchObject({
      code: "UNAVAILABLE",
      message: expect.stringContaining(`${host.address} has accepted a connection and said nothing for 20 s`),
    });
  });

  it("and never answered ends with its channel, and leaves no timer", async () => {
    const { host, stub, timersBefore } = await dialled();
    closeStub(stub);
    await expect.poll(host.isFirstClosed).toBe(true);
    expect(vi.getTimerCount()).toBe(timersBefore);
  });

  it("and answered slowly is kept", async () => {
    const { host, stub, usesTls } = await dialled();
    if (usesTls) {
      vi.advanceTimersByTime(15_000);
      host.answer();
      await host.holdsAnswer();
    }
    vi.advanceTimersByTime(15_000);
    host.answer();
    host.resume();
    await expect.poll(() => checkHealth(stub), { timeout: 10_000 }).toBe(true);
    vi.advanceTimersByTime(60_000);
    await expect.poll(() => checkHealth(stub), { timeout: 10_000 }).toBe(true);
    expect(host.connections()).toBe(1);
  });
});

it("a connection is given up that falls silent after the handshake of TLS, as at a proxy", async () => {
  const proxy = createTlsServer({ cert, key, ALPNProtocols: ["h2"] });
  await once(proxy.listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => void proxy.close());
  const address = `127.0.0.1:${(proxy.address() as AddressInfo).port}`;
  const admin = connectAdmin(address, { ca: Buffer.from(authority.cert) });
  onTestFinished(() => admin.close());
  const failure = admin.status({ timeoutMs: 3_000 }).catch(String);
  const [socket] = (await once(proxy, "secureConnection")) as [Socket];
  await once(
    socket.on("error", () => undefined),
    "data",
  );
  vi.advanceTimersByTime(21_000);
  expect(await failure).toContain("said nothing for 20 s");
  await expect.poll(() => socket.closed).toBe(true);
});

/** A connection lasts while bytes come over it, however late the answer to a ping is, and ends when none come. */
import { connectivityState, ServerCredentials, status } from "@grpc/grpc-js";
import { afterEach, beforeEach, describe, expect, it, onTestFinished, vi } from "vitest";
import { makeAuthority, makeNodeCertificate } from "../../../../src/cli/certs/authority.js";
import { channelSecurity, closeStub, openKvStub } from "../../../../src/client/channels/channel.js";
import { FakeCluster } from "../fake-cluster.js";
import { SlowLine } from "../slow-line.js";

const authority = await makeAuthority("nodes", 1);
const { cert, key } = await makeNodeCertificate(authority, ["127.0.0.1"], 1);

beforeEach(() => void vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout"] }));
afterEach(() => void vi.useRealTimers());

describe.each([
  ["without TLS", undefined],
  ["with TLS", { ca: Buffer.from(authority.cert) }],
])("a connection %s", (_how, tls) => {
  async function connected() {
    const identity = { private_key: Buffer.from(key), cert_chain: Buffer.from(cert) };
    const security = tls && ServerCredentials.createSsl(null, [identity]);
    const cluster = await FakeCluster.start({ eu: 1 }, 1, security);
    const line = await SlowLine.to(cluster.node("eu-1").address);
    const stub = openKvStub(line.address, channelSecurity(tls));
    onTestFinished(() => closeStub(stub));
    const ask = () => new Promise((done) => stub.getLayout({}, done));
    expect(await ask()).toBeNull();
    const isReady = () => stub.getChannel().getConnectivityState(false) === connectivityState.READY;
    return { ask, isReady, line };
  }

  it("lasts while nothing is asked of its node", async () => {
    const { isReady, line } = await connected();
    await line.pass(40);
    expect([isReady(), line.connections]).toEqual([true, 1]);
  });

  it("ends within 14 s once its node has vanished, although nothing is asked of it", async () => {
    const { isReady, line } = await connected();
    line.bytesPerSecond = 0;
    await line.pass(12);
    expect(isReady()).toBe(true);
    await line.pass(2);
    expect(isReady()).toBe(false);
  });

  it("fails its calls as unavailable once its node has vanished", async () => {
    const { ask, line } = await connected();
    line.bytesPerSecond = 0;
    const failure = ask();
    await line.pass(14);
    expect(await failure).toMatchObject({ code: status.UNAVAILABLE, details: "Connection dropped" });
  });

  it("lasts while the answer to a ping waits behind bytes that keep coming", async () => {
    const { ask, line } = await connected();
    line.bytesPerSecond = 1;
    const failure = ask();
    await line.pass(40);
    line.bytesPerSecond = Number.POSITIVE_INFINITY;
    await line.pass(1);
    expect([await failure, line.connections]).toEqual([null, 1]);
  });
});

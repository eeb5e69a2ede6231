/** An address drops all packets, so that a connect to it neither succeeds nor fails. */
import dns from "node:dns";
import { connectivityState } from "@grpc/grpc-js";
import { afterEach, beforeEach, expect, it, onTestFinished, vi } from "vitest";
import { makeAuthority } from "../../../../src/cli/certs/authority.js";
import {
  channelSecurity,
  checkHealth,
  closeStub,
  openKvStub,
} from "../../../../src/client/channels/channel.js";
import { connectAdmin } from "../../../../src/client/index.js";
import { holdConnects, SILENT_HOST } from "../../wire/held-connects.js";
import { FakeCluster } from "../fake-cluster.js";

const SILENT = `${SILENT_HOST}:1`;
const ca = Buffer.from((await makeAuthority("nodes", 1)).cert);

beforeEach(async () => {
  // The channel of the test before closes in the next turn, and may dial until then.
  await new Promise(setImmediate);
  vi.useFakeTimers({ toFake: ["setInterval", "clearInterval"] });
});
afterEach(() => void vi.useRealTimers());

/** Dials a node by a name that has these addresses. */
async function dialName(hosts: string[]) {
  const cluster = await FakeCluster.start({ eu: 1 }, 1);
  const lookup = vi.spyOn(dns.promises, "lookup");
  lookup.mockImplementation(async () => hosts.map((address) => ({ address, family: 4 })) as never);
  onTestFinished(() => lookup.mockRestore());
  const held = holdConnects();
  const port = cluster.node("eu-1").address.split(":")[1];
  const stub = openKvStub(`node.test:${port}`, channelSecurity(undefined));
  onTestFinished(() => closeStub(stub));
  stub.getChannel().getConnectivityState(true);
  return { stub, ...(await held) };
}

it("a connect is given up after 5 s, and the name is resolved again", async () => {
  vi.useRealTimers();
  vi.useFakeTimers({ toFake: ["setInterval", "clearInterval", "setTimeout", "clearTimeout"] });
  const hosts = [SILENT_HOST];
  const { socket, stub } = await dialName(hosts);
  hosts[0] = "127.0.0.1";
  vi.advanceTimersByTime(5_000);
  expect(socket.destroyed).toBe(true);
  await expect.poll(() => stub.getChannel().getConnectivityState(false)).toBe(connectivityState.READY);
});

it("a connect that succeeds after 4 s is kept", async () => {
  const { release, socket, stub } = await dialName([SILENT_HOST]);
  vi.advanceTimersByTime(4_000);
  release();
  expect(await checkHealth(stub)).toBe(true);
  vi.advanceTimersByTime(60_000);
  expect(socket.destroyed).toBe(false);
});

it("a connect that is given up fails the calls that wait for it, and they say why", async () => {
  const held = holdConnects();
  const admin = connectAdmin(SILENT);
  onTestFinished(() => admin.close());
  const failure = admin.status({ timeoutMs: 3_000 }).catch((error: unknown) => error);
  await held;
  vi.advanceTimersByTime(5_000);
  expect(await failure).toMatchObject({
    code: "UNAVAILABLE",
    message: expect.stringContaining(`${SILENT} cannot be reached (no answer within 5 s)`),
  });
});

it.each([
  ["without TLS", undefined],
  ["with TLS", { ca }],
])("a connect %s ends with its channel, and leaves no timer", async (_how, tls) => {
  const held = holdConnects();
  const timersBefore = vi.getTimerCount();
  const stub = openKvStub(SILENT, channelSecurity(tls));
  stub.getChannel().getConnectivityState(true);
  const { socket } = await held;
  stub.close();
  await new Promise(setImmediate);
  expect(socket.destroyed).toBe(true);
  expect(vi.getTimerCount()).toBe(timersBefore);
});

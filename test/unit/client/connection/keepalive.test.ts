import { connectivityState, credentials } from "@grpc/grpc-js";
import { expect, it, onTestFinished } from "vitest";
import { channelOptions, checkHealth } from "../../../../src/client/connection/channel.js";
import { KvServiceClient } from "../../../../src/wire/index.js";
import { TestProxy } from "../../runtime/node/grpc/grpc-test-proxy.js";
import { FakeCluster } from "../fake-cluster.js";

it("notices a node that vanished although nothing is asked of it", async () => {
  const cluster = await FakeCluster.start({ eu: 1 });
  const proxy = await new TestProxy(() => cluster.node("eu-1").address).start();
  onTestFinished(() => proxy.close());
  // Long enough that no ping is under way once the only call has ended.
  const options = {
    ...channelOptions(undefined),
    "grpc.keepalive_time_ms": 500,
    "grpc.keepalive_timeout_ms": 500,
  };
  const stub = new KvServiceClient(proxy.address, credentials.createInsecure(), options);
  onTestFinished(() => stub.close());
  await checkHealth(stub);
  const state = () => stub.getChannel().getConnectivityState(false);
  expect(state()).toBe(connectivityState.READY);
  proxy.isSilent = true;
  await expect.poll(state, { timeout: 15_000 }).not.toBe(connectivityState.READY);
});

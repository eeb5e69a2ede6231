/** The pings of the client port wait behind the replies that are on their way. */
import { promisify } from "node:util";
import { Server, ServerCredentials, type ServerWritableStream } from "@grpc/grpc-js";
import { expect, it, onTestFinished, vi } from "vitest";
import { channelSecurity, closeStub, openKvStub } from "../../../src/client/channels/channel.js";
import { DEFAULT_LIMITS, grpcServerOptions } from "../../../src/server/limits.js";
import { type kv, kvService } from "../../../src/wire/index.js";
import { SlowLine } from "../client/slow-line.js";

it("keeps a client whose answer to a ping is a minute late, and drops one that gives none for two minutes", async () => {
  vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout"] });
  onTestFinished(() => void vi.useRealTimers());
  const server = new Server(grpcServerOptions(DEFAULT_LIMITS));
  onTestFinished(() => server.forceShutdown());
  let served: ServerWritableStream<unknown, kv.ScanResponse> | undefined;
  const Scan = (stream: NonNullable<typeof served>): void => {
    served = stream;
    stream.write({ nextPageToken: Buffer.alloc(200_000) });
  };
  server.addService({ Scan: kvService.Scan }, { Scan });
  const port = await promisify(server.bindAsync.bind(server))(
    "127.0.0.1:0",
    ServerCredentials.createInsecure(),
  );
  const line = await SlowLine.to(`127.0.0.1:${port}`);
  line.bytesPerSecond = 1_000;
  const stub = openKvStub(line.address, channelSecurity(undefined));
  onTestFinished(() => closeStub(stub));
  stub.scan({}).on("error", () => undefined);
  await line.pass(100);
  expect(served?.cancelled).toBe(false);
  await line.pass(25);
  expect(served?.cancelled).toBe(true);
});

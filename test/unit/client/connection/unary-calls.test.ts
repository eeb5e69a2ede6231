import { once } from "node:events";
import { createServer, type ServerHttp2Stream } from "node:http2";
import type { AddressInfo } from "node:net";
import { credentials } from "@grpc/grpc-js";
import { expect, it, onTestFinished, vi } from "vitest";
import { openKvStub } from "../../../../src/client/channels/channel.js";
import { unaryCalls } from "../../../../src/client/connection/unary-calls.js";

it("a large request counts as sent only once the connection has taken it", async () => {
  const bytes = 900_000;
  let arrivedBytes = 0;
  // The client cannot be further ahead than the window of the server.
  const server = createServer({ settings: { initialWindowSize: 65_535 } }).on(
    "stream",
    (stream: ServerHttp2Stream) => {
      stream.on("data", (chunk: Buffer) => {
        arrivedBytes += chunk.length;
      });
      stream.on("end", () => stream.respond({ "grpc-status": "12" }, { endStream: true }));
    },
  );
  await once(server.listen(0, "127.0.0.1"), "listening");
  const stub = openKvStub(
    `127.0.0.1:${(server.address() as AddressInfo).port}`,
    credentials.createInsecure(),
  );
  onTestFinished(async () => {
    stub.close();
    await new Promise((closed) => server.close(closed));
  });
  const arrivedWhenSent: number[] = [];
  const options = {
    deadlineMs: performance.now() + 60_000,
    onSent: () => void arrivedWhenSent.push(arrivedBytes),
  };
  const request = { address: { key: Buffer.alloc(bytes) } };
  await new Promise((done) =>
    unaryCalls(stub, { arrivedBytes: vi.fn(), scan: vi.fn(), watch: vi.fn() }).get(request, options, done),
  );
  expect(arrivedWhenSent).toHaveLength(1);
  expect(arrivedWhenSent[0]).toBeGreaterThan(bytes / 2);
});

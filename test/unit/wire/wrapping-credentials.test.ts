import { once } from "node:events";
import type { AddressInfo } from "node:net";
import tls from "node:tls";
import { Client, credentials } from "@grpc/grpc-js";
import { expect, it, onTestFinished } from "vitest";
import { makeAuthority, makeNodeCertificate } from "../../../src/cli/certs/authority.js";
import { HandshakeLimit } from "../../../src/wire/index.js";

/** Calls a server of TLS at this host, and returns the server names that it was sent, and why the call has failed. */
async function dial(host: string, certified: string) {
  const authority = await makeAuthority("nodes", 1);
  const identity = await makeNodeCertificate(authority, [certified], 1);
  const names: string[] = [];
  const server = tls.createServer(
    {
      ...identity,
      ALPNProtocols: ["h2"],
      SNICallback: (name, done) => {
        names.push(name);
        done(null, undefined);
      },
    },
    (socket) => socket.on("error", () => undefined).destroy(),
  );
  await once(server.listen(0, "127.0.0.1"), "listening");
  const security = new HandshakeLimit(credentials.createSsl(Buffer.from(authority.cert)));
  const client = new Client(`${host}:${(server.address() as AddressInfo).port}`, security);
  onTestFinished(() => {
    client.close();
    server.close();
  });
  const same = (bytes: Buffer): Buffer => bytes;
  const failure = await new Promise<string>((resolve) => {
    client.makeUnaryRequest("/a/b", same, same, Buffer.alloc(0), (error) => resolve(String(error)));
  });
  return { failure, names };
}

it("sends no IP address as the name of the server, and still checks that the certificate has it", async () => {
  const { connect } = tls;
  const { failure, names } = await dial("127.0.0.1", "127.0.0.2");
  expect(names).toEqual([]);
  expect(failure).toContain("IP: 127.0.0.1 is not in the cert's list");
  expect(tls.connect).toBe(connect);
});

it("sends a host name", async () => {
  expect((await dial("localhost", "localhost")).names).toContain("localhost");
});

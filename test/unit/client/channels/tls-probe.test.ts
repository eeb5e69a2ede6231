/** Why a server that asks for certificates has hung up on a client. */
import { once } from "node:events";
import type { AddressInfo } from "node:net";
import { createServer } from "node:tls";
import { status } from "@grpc/grpc-js";
import { expect, it, onTestFinished } from "vitest";
import { makeAuthority, makeNodeCertificate } from "../../../../src/cli/certs/authority.js";
import { DISTRUSTS_CLIENT, withTlsTold } from "../../../../src/client/channels/tls-probe.js";
import { TransportFailure } from "../../../../src/client/channels/transport-failure.js";

it.each([
  ["No connection established. Last error: Failed to connect", true],
  ["No connection established. Last error: read ECONNRESET", true],
  ["No connection established. Last error: write EPIPE", true],
  // This connection was established, so the server had accepted the certificate.
  ["read ECONNRESET", false],
])("is that it does not trust the client, after %s: %s", async (text, isDistrust) => {
  const authority = await makeAuthority("nodes", 1);
  const identity = await makeNodeCertificate(authority, ["127.0.0.1"], 1);
  const server = createServer({ ...identity, ca: authority.cert, requestCert: true }).listen(0, "127.0.0.1");
  onTestFinished(() => server[Symbol.asyncDispose]());
  await once(server, "listening");
  const address = `127.0.0.1:${(server.address() as AddressInfo).port}`;
  const told = await withTlsTold(new TransportFailure(status.UNAVAILABLE, text), address, true);
  expect(told.message.includes(DISTRUSTS_CLIENT)).toBe(isDistrust);
});

/** What a backup says when nodes hang up on its certificate. */
import { promisify } from "node:util";
import { Server, ServerCredentials } from "@grpc/grpc-js";
import { expect, it, onTestFinished } from "vitest";
import {
  makeAuthority,
  makeClientCertificate,
  makeNodeCertificate,
} from "../../../../src/cli/certs/authority.js";
import { PartitionReads } from "../../../../src/client/admin/partition-reads.js";
import type { ClusterView } from "../../../../src/client/routing/cluster-view.js";

/** The pauses between the rounds of a read would take half a minute. */
const NO_PAUSE = async (): Promise<void> => {};

it("names the client's expired certificate as the cause", async () => {
  const authority = await makeAuthority("nodes", 1);
  const identity = await makeNodeCertificate(authority, ["127.0.0.1"], 1);
  const expired = await makeClientCertificate(authority, "backup", -0.001);
  const ca = Buffer.from(authority.cert);
  const pair = { cert_chain: Buffer.from(identity.cert), private_key: Buffer.from(identity.key) };
  const server = new Server();
  onTestFinished(() => server.forceShutdown());
  const bind = promisify(server.bindAsync.bind(server));
  const port = await bind("127.0.0.1:0", ServerCredentials.createSsl(ca, [pair], true));
  const node = { nodeId: "eu-1", address: `127.0.0.1:${port}` };
  const route = { home: { replicas: [node] }, away: [] };
  const view = { clusterId: "", routeTo: () => route, nodeOf: () => node, refresh: () => undefined };
  const tls = { ca, cert: Buffer.from(expired.cert), key: Buffer.from(expired.key) };
  const reads = new PartitionReads(view as unknown as ClusterView, { tls }, NO_PAUSE);
  onTestFinished(() => reads.close());
  const sink = { begin: async () => undefined, take: async () => undefined };
  const patience = { timeoutMs: 15_000, signal: new AbortController().signal };
  await expect(reads.read(0, {}, sink, patience)).rejects.toThrow(
    /the certificate of the client \(tls.cert\) has expired on \d{4}-/,
  );
});

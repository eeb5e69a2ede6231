/** What the status of a running cluster says between the steps of a change of its authority. */
import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { findFreePorts } from "../../cluster/free-ports.js";
import { type CertificatePair, makeAuthority, makeNodeCertificate } from "../../src/cli/certs/authority.js";
import { connectAdmin } from "../../src/client/index.js";
import { AtollServer, parseConfig } from "../../src/server/index.js";
import { SILENT } from "../unit/server/server-fixture.js";

it("names a step that was left out at one node, though its link is still open", async () => {
  const folder = await mkdtemp(join(tmpdir(), "atoll-authority-"));
  onTestFinished(() => rm(folder, { recursive: true, force: true }));
  const [old, next] = [await makeAuthority("old", 30), await makeAuthority("next", 30)];
  const give = async (name: string, signer: CertificatePair, ...trusted: readonly CertificatePair[]) => {
    const [cert = "", key = "", ca = ""] = ["crt", "key", "ca"].map((end) => join(folder, `${name}.${end}`));
    const own = await makeNodeCertificate(signer, ["127.0.0.1"], 30);
    await writeFile(cert, own.cert);
    await writeFile(key, own.key);
    await writeFile(ca, trusted.map((authority) => authority.cert).join("\n"));
    return { cert, key, ca };
  };
  const start = async (node: string, settings: object): Promise<AtollServer> => {
    const [client, peer, admin] = (await findFreePorts(3)).map((port) => `127.0.0.1:${port}`);
    const own = { node, data: join(folder, node), listen: { client, peer, admin } };
    const tls = await give(node, old, old, next);
    const server = await AtollServer.start(parseConfig({ ...own, tls, ...settings }), { log: SILENT });
    onTestFinished(() => server.stop());
    return server;
  };
  const first = await start("n1", { cluster: { partitions: 4 } });
  const second = await start("n2", { join: first.addresses.peer, region: "local" });
  await using admin = connectAdmin(second.addresses.client, { ca: Buffer.from(`${old.cert}\n${next.cert}`) });
  const risks = async (): Promise<string[]> =>
    (await admin.cluster()).risks.flatMap(({ kind, message }) => (kind === "one-copy" ? [] : message));
  const expectRisks = (...starts: readonly string[]) =>
    expect.poll(risks, { timeout: 20_000 }).toEqual(starts.map((text) => expect.stringContaining(text)));
  await expectRisks();

  await give("n1", next, next);
  await first.readCertificates();
  await expectRisks("n2: tls.ca of n1 lacks the authority of its certificate");

  await give("n2", next, next);
  await give("n1", old, next);
  await Promise.all([first.readCertificates(), second.readCertificates()]);
  await expectRisks("n1: do not restart it before its certificate files are mended");

  await give("n1", next, next);
  await first.readCertificates();
  await expectRisks();
});

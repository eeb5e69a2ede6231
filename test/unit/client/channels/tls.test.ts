import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { ServerCredentials } from "@grpc/grpc-js";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { makeAuthority, makeNodeCertificate } from "../../../../src/cli/certs/authority.js";
import { connect, connectAdmin } from "../../../../src/client/index.js";
import { FakeCluster } from "../fake-cluster.js";

/** Self-signed for 127.0.0.1, until 2126. It protects nothing: it exists for this test. */
const CERTIFICATE = Buffer.from(`-----BEGIN CERTIFICATE-----
MIIBlzCCAT6gAwIBAgIUffEMeUkXVKYuI4qLa7LiB/3+WwEwCgYIKoZIzj0EAwIw
GDEWMBQGA1UEAwwNQXRvbGxEQiB0ZXN0czAgFw0yNjExMjEwODMxMjJaGA8yMTI2
MTAyODA4MzEyMlowGDEWMBQGA1UEAwwNQXRvbGxEQiB0ZXN0czBZMBMGByqGSM49
AgEGCCqGSM49AwEHA0IABPcLdhBZwNWzeIMaIhNcJ/KNQ+CcUM9n+T1edSpwJwZR
WP2Xi4uG2wOVYB79jIxnDePxmmT6e8pMY7iurBNVSH+jZDBiMB0GA1UdDgQWBBRg
eMrmffdrizbKouywEjGD0Z0wMTAfBgNVHSMEGDAWgBRgeMrmffdrizbKouywEjGD
0Z0wMTAPBgNVHRMBAf8EBTADAQH/MA8GA1UdEQQIMAaHBH8AAAEwCgYIKoZIzj0E
AwIDRwAwRAIgK4kCjsEtVeNl2MBlAdvRiBCaShWthbOSKe0FoR2SBnwCIBnRtyfK
29wolX3N2EwKSMga7xb/ss2fd30rm0JiLyro
-----END CERTIFICATE-----
`);
const KEY = Buffer.from(`-----BEGIN PRIVATE KEY-----
MIGHAgEAMBMGByqGSM49AgEGCCqGSM49AwEHBG0wawIBAQQgRiFORiofJVDry5M5
sKg/nsAE2EtuNk576dOx6zFktH6hRANCAAT3C3YQWcDVs3iDGiITXCfyjUPgnFDP
Z/k9XnUqcCcGUVj9l4uLhtsDlWAe/YyMZw3j8Zpk+nvKTGO4rqwTVUh/
-----END PRIVATE KEY-----
`);

describe("a cluster that serves over TLS", () => {
  it("is reached by a client that knows its authority, and by no other", async () => {
    const security = ServerCredentials.createSsl(
      null,
      [{ private_key: KEY, cert_chain: CERTIFICATE }],
      false,
    );
    const cluster = await FakeCluster.start({ eu: 1 }, 1, security);
    // Twice in one line, as `cat` joins files without line ends.
    const ca = Buffer.from(String(CERTIFICATE).trimEnd().repeat(2));
    const db = await cluster.connect({ tls: { ca } });
    await db.register("b").put("k", 1);

    const { address } = cluster.node("eu-1");
    const accounts = [
      [undefined, `the server on ${address} requires TLS: connect with TLS, and name the authority (tls.ca)`],
      [{}, `the certificate of the server on ${address} is not trusted (self-signed certificate)`],
    ] as const;
    for (const [tls, account] of accounts) {
      // It has all the time that a test has, and does not take it.
      const options = { endpoints: [address], connectTimeoutMs: 600_000, ...(tls && { tls }) };
      const failure = { code: "UNAVAILABLE", metadata: { field: "tls" } };
      const told = { ...failure, message: expect.stringContaining(account) };
      await expect(connect(options)).rejects.toMatchObject(told);
      await using admin = connectAdmin(address, tls);
      await expect(admin.status()).rejects.toMatchObject(told);
    }
  });

  it("is reached with files that are read again when they change", async () => {
    const folder = await mkdtemp(join(tmpdir(), "atoll-tls-"));
    onTestFinished(() => rm(folder, { recursive: true }));
    const caFile = join(folder, "ca.crt");
    const security = ServerCredentials.createSsl(
      null,
      [{ private_key: KEY, cert_chain: CERTIFICATE }],
      false,
    );
    const cluster = await FakeCluster.start({ eu: 1 }, 1, security);
    await expect(cluster.connect({ tls: { caFile } })).rejects.toThrow("there is no such file");
    await expect(cluster.connect({ tls: { caFile, ca: CERTIFICATE } })).rejects.toThrow("all as files");
    await writeFile(caFile, CERTIFICATE);
    // The moment at which the files are read next is for the test to say.
    vi.useFakeTimers({ toFake: ["setInterval", "clearInterval"] });
    onTestFinished(() => void vi.useRealTimers());
    const db = await cluster.connect({ tls: { caFile } });
    await db.register("b").put("k", 1);

    const authority = await makeAuthority("another", 1);
    const renewed = await makeNodeCertificate(authority, ["127.0.0.1"], 1);
    const pair = { private_key: Buffer.from(renewed.key), cert_chain: Buffer.from(renewed.cert) };
    const node = cluster.node("eu-1");
    node.kill();
    await node.start(ServerCredentials.createSsl(null, [pair], false));
    await expect(db.register("b").get("k", { timeoutMs: 2_000 })).rejects.toThrow("certificate");
    // In one line, as `cat` joins files without line ends.
    await writeFile(caFile, `${String(CERTIFICATE).trimEnd()}${authority.cert}`);
    vi.advanceTimersByTime(10_000);
    await expect.poll(() => db.register("b").get("k"), { timeout: 20_000 }).toMatchObject({ value: 1 });
  });

  it("is not tried with files that do not belong together, and says which one is wrong", async () => {
    const folder = await mkdtemp(join(tmpdir(), "atoll-tls-"));
    onTestFinished(() => rm(folder, { recursive: true }));
    const another = await makeNodeCertificate(await makeAuthority("another", 1), ["127.0.0.1"], 1);
    const [cert, key, otherKey] = [join(folder, "cert"), join(folder, "key"), join(folder, "other")];
    await Promise.all([writeFile(cert, CERTIFICATE), writeFile(key, KEY), writeFile(otherKey, another.key)]);
    const right = { caFile: cert, certFile: cert, keyFile: key };
    const cases = [
      [{ ...right, keyFile: otherKey }, "tls.keyFile is the key of another certificate than tls.certFile"],
      [{ ...right, certFile: key }, "tls.certFile holds no certificate in PEM"],
      [{ ...right, keyFile: cert }, "tls.keyFile holds no private key in PEM"],
      [{ ...right, caFile: key }, "tls.caFile holds no certificate in PEM"],
      [{ ...right, caFile: folder }, "it cannot be read: EISDIR"],
      [
        { cert: CERTIFICATE, key: Buffer.from(another.key) },
        "tls.key is the key of another certificate than tls.cert",
      ],
    ] as const;
    const { address } = (await FakeCluster.start({ eu: 1 }, 1)).node("eu-1");
    for (const [tls, account] of cases)
      await expect(connect({ endpoints: [address], tls })).rejects.toMatchObject({
        ...{ code: "INVALID_ARGUMENT", metadata: { field: "tls" } },
        message: expect.stringContaining(account),
      });
  });

  it("is not tried with an authority that is no certificate", async () => {
    const cluster = await FakeCluster.start({ eu: 1 });
    const connecting = cluster.connect({ tls: { ca: Buffer.from("no PEM") } });
    await expect(connecting).rejects.toMatchObject({ code: "INVALID_ARGUMENT", metadata: { field: "tls" } });
  });
});

import { X509Certificate } from "node:crypto";
import { once } from "node:events";
import type { AddressInfo } from "node:net";
import { connect, createServer } from "node:tls";
import { generate } from "selfsigned";
import { expect, it, onTestFinished, vi } from "vitest";
import {
  type CertificatePair,
  makeAuthority,
  makeClientCertificate,
  makeNodeCertificate,
} from "../../../../src/cli/certs/authority.js";
import {
  authorityEnds,
  authorityFaults,
  certificateFaults,
  trustNamesOf,
} from "../../../../src/server/config/certificate-faults.js";
import { peerCheck } from "../../../../src/server/host/peer-certificate.js";
import { fakeLayout } from "../fake-node.js";
import { SILENT } from "../server-fixture.js";

const DAY_MS = 86_400_000;

it("tells what others will refuse about a certificate", async () => {
  const [authority, other] = [await makeAuthority("one", 10), await makeAuthority("other", 10)];
  const { cert } = await makeNodeCertificate(authority, ["eu-1.example", "10.0.0.1"], 5);
  const faults = (pem: string, ca: string, hosts: string[], nowMs = Date.now()): string =>
    certificateFaults({ cert: Buffer.from(pem), ca: Buffer.from(ca) }, "node.crt", hosts, nowMs).join("; ");
  expect(faults(cert, authority.cert, ["eu-1.example", "10.0.0.1"])).toBe("");
  expect(faults(cert, authority.cert, ["eu-1.example."])).toBe("");
  expect(faults(cert, `${other.cert}\n${authority.cert}`, [])).toBe("");
  expect(faults(cert, other.cert, [])).toContain("is signed by no authority in tls.ca");
  expect(faults(cert, authority.cert, ["eu-2.example", "10.0.0.1"])).toBe(
    "node.crt does not name eu-2.example, where others reach this node",
  );
  expect(faults(cert, authority.cert, [], Date.now() + 6 * DAY_MS)).toMatch(
    /^node.crt has expired on \d{4}-/,
  );
  const early = faults(cert, authority.cert, [], Date.now() - 6 * DAY_MS);
  expect(early).toMatch(/^node.crt is not valid before [\d-]{10}T[\d:]{8}Z: check/);
  expect(early).toMatch(/is signed by an authority that is not valid before [\d-]{10}T[\d:]{8}Z \(CN=one\)/);
  const client = await makeClientCertificate(authority, "shop", 5);
  expect(faults(client.cert, authority.cert, [])).toContain("is for clients only");
  const server = await generate([{ name: "commonName", value: "server" }], {
    ...{ ca: authority, keyType: "ec", algorithm: "sha256" },
    extensions: [{ name: "extKeyUsage", serverAuth: true }],
  });
  expect(faults(server.cert, authority.cert, [])).toContain(
    'is for servers only, and nodes show it as clients, too: it needs "clientAuth"',
  );
  expect(faults("nothing", authority.cert, [])).toContain("holds no certificate");
});

it("trusts a certificate that has signed itself and may sign no other, if tls.ca has it", async () => {
  const { cert } = await generate([{ name: "commonName", value: "node" }], {
    ...{ keyType: "ec", algorithm: "sha256" },
    extensions: [{ name: "keyUsage", digitalSignature: true }],
  });
  const faults = (ca: string): string[] =>
    certificateFaults({ cert: Buffer.from(cert), ca: Buffer.from(ca) }, "node.crt", []);
  expect(faults(cert)).toEqual([]);
  expect(faults((await makeAuthority("other", 1)).cert)).toEqual([
    expect.stringContaining("no authority in tls.ca"),
  ]);
});

it("tells when the authority ends that has signed the certificate, and the last one of clients", async () => {
  const [early, late] = [await makeAuthority("early", 3), await makeAuthority("late", 50)];
  const both = Buffer.from(`${early.cert}\n${late.cert}`);
  const daysOf = async (signer: CertificatePair, clientCa?: Buffer): Promise<unknown[]> => {
    const cert = Buffer.from((await makeNodeCertificate(signer, ["127.0.0.1"], 365)).cert);
    const ends = authorityEnds({ ca: both, cert, clientCa });
    return ends.map(({ atMs, setting }) => [setting, Math.round((atMs - Date.now()) / DAY_MS)]);
  };
  expect(await daysOf(late)).toEqual([["tls.ca", 50]]);
  expect(await daysOf(early, both)).toEqual([
    ["tls.ca", 3],
    ["tls.client_ca", 50],
  ]);
});

it("tells that the authority of clients ends with the first certificate of its chain", async () => {
  const [root, other] = [await makeAuthority("root", 50), await makeAuthority("other", 20)];
  const daysOf = (...pems: string[]): number[] =>
    authorityEnds({ ca: Buffer.alloc(0), cert: Buffer.alloc(0), clientCa: Buffer.from(pems.join("\n")) }).map(
      ({ atMs }) => Math.round((atMs - Date.now()) / DAY_MS),
    );
  const between = async (days: number): Promise<string> => {
    const { cert } = await generate([{ name: "commonName", value: `for ${days} days` }], {
      ...{ ca: root, keyType: "ec", algorithm: "sha256" },
      notAfterDate: new Date(Date.now() + days * DAY_MS),
      extensions: [{ name: "basicConstraints", cA: true }],
    });
    return cert;
  };
  const [short, long] = [await between(3), await between(90)];
  expect(daysOf(short, root.cert)).toEqual([3]);
  expect(daysOf(short, long, root.cert)).toEqual([50]);
  expect(daysOf(short, root.cert, other.cert)).toEqual([20]);
  expect(daysOf(root.cert, root.cert)).toEqual([50]);
});

it("finds the authority of a certificate as TLS does, by name", async () => {
  const name = "AtollDB authority";
  const [first, second] = [await makeAuthority(name, 10), await makeAuthority(name, 10)];
  const [expired, root] = [await makeAuthority(name, -0.01), await makeAuthority("root", 10)];
  const made = await generate([{ name: "commonName", value: "between" }], {
    ...{ ca: root, keyType: "ec", algorithm: "sha256" },
    extensions: [
      { name: "basicConstraints", cA: true },
      { name: "keyUsage", keyCertSign: true },
    ],
  });
  const between = { cert: `${made.cert}\n`, key: made.private };
  const [own, far] = [
    await makeNodeCertificate(first, ["127.0.0.1"], 5),
    await makeNodeCertificate(between, ["127.0.0.1"], 5),
  ];
  const chained = { cert: far.cert + between.cert, key: far.key };
  const several = /tls.ca has several authorities named CN=AtollDB authority/;
  const cases = [
    [own, [first], "trusted", /^$/],
    [own, [first, first], "trusted", /^$/],
    // The certificates that the second one signs will be refused.
    [own, [first, second], "trusted", several],
    [own, [second, first], "refused", several],
    [own, [second], "refused", /is signed by no authority in tls.ca/],
    [own, [expired, first], "trusted", several],
    [chained, [root], "trusted", /^$/],
    [far, [between, root], "trusted", /^$/],
    [far, [between], "refused", /is signed by CN=between, and tls.ca lacks the authority of that one/],
    [far, [root], "refused", /is signed by no authority in tls.ca/],
  ] as const;
  for (const [shown, authorities, expected, fault] of cases) {
    const ca = authorities.map(({ cert }) => cert).join("");
    expect(await verdictOf(shown, ca)).toBe(expected);
    const faults = certificateFaults({ cert: Buffer.from(shown.cert), ca: Buffer.from(ca) }, "node.crt", []);
    expect(faults.join("; ")).toMatch(fault);
  }
});

it("tells the key of the authority that has signed the certificate, if the node has it", async () => {
  const [first, second] = [await makeAuthority("alike", 10), await makeAuthority("alike", 10)];
  const cert = Buffer.from((await makeNodeCertificate(second, ["127.0.0.1"], 5)).cert);
  const { authorityKeys, issuerKeys } = trustNamesOf({ cert, ca: Buffer.from(first.cert + second.cert) });
  expect(authorityKeys.map((key) => issuerKeys.includes(key))).toEqual([false, true]);
  expect(trustNamesOf({ cert, ca: Buffer.from(first.cert) }).issuerKeys).toEqual([""]);
});

it("tells of a block that is damaged or cut off in a file of authorities", async () => {
  const [first, second] = [await makeAuthority("first", 10), await makeAuthority("second", 10)];
  const whole = Buffer.from(`# two authorities\n${first.cert}${second.cert}`);
  expect(authorityFaults({ ca: whole, clientCa: whole })).toEqual([]);
  for (const [block, fault] of [
    [second.cert.replace("\nMII", "\nAAA"), "has a damaged certificate"],
    [second.cert.replace("\nMII", "\n-II"), "has a damaged certificate"],
    [second.cert.slice(1), "has a damaged certificate"],
    [second.cert.slice(0, 200), "is cut off"],
  ]) {
    const file = Buffer.from(first.cert + block);
    expect(authorityFaults({ ca: file, clientCa: undefined })).toEqual([
      expect.stringContaining(`tls.ca ${fault}`),
    ]);
    expect(authorityFaults({ ca: whole, clientCa: file })).toEqual([
      expect.stringContaining(`tls.client_ca ${fault}`),
    ]);
  }
  const hidden = first.cert + first.cert.replace("\nMII", "\nAAA") + second.cert;
  expect(await verdictOf(await makeNodeCertificate(second, ["127.0.0.1"], 5), hidden)).toBe("refused");
});

/** What the TLS of Node.js makes of a server with this certificate. */
async function verdictOf(shown: CertificatePair, ca: string): Promise<string> {
  const listener = createServer(shown, (socket) => socket.end());
  listener.on("tlsClientError", () => undefined);
  listener.listen(0, "127.0.0.1");
  await once(listener, "listening");
  const { port } = listener.address() as AddressInfo;
  const socket = connect({ ca, host: "127.0.0.1", port, rejectUnauthorized: false });
  await once(socket, "secureConnect");
  const verdict = socket.authorized ? "trusted" : "refused";
  socket.destroy();
  listener.close();
  await once(listener, "close");
  return verdict;
}

it("refuses a peer with the certificate of another node where everybody has to sign in, and else warns once", async () => {
  const [member] = fakeLayout().members;
  if (member === undefined) throw new Error("the layout has no members");
  const other = "eu-west-2";
  const second = { ...member, number: 2, nodeId: other, host: "b", peerAddress: "b.example:1" };
  const layout = { ...fakeLayout(), members: [member, second] };
  const own = member.nodeId;
  const authority = await makeAuthority("one", 10);
  const { raw } = new X509Certificate((await makeNodeCertificate(authority, [other], 5)).cert);
  const warnings: string[] = [];
  const log = { ...SILENT, warn: (_fields: object, message: string) => void warnings.push(message) };
  let peerAddresses: Readonly<Record<string, string>> = {};
  const checkOf = (isRequired: boolean) =>
    peerCheck({ layout: () => layout, peerAddresses: () => peerAddresses, isRequired, log });
  const hello = (nodeId: string) => ({
    ...{ clusterId: "test", nodeId, number: 2, incarnation: 1, instance: "0".repeat(16) },
    ...{ protocolVersion: 5, features: 3 },
  });
  const [strict, lenient] = [checkOf(true), checkOf(false)];
  expect(strict(hello(own), undefined)).toBeUndefined();
  expect(strict(hello(other), raw)).toBeUndefined();
  expect(warnings).toEqual([]);
  expect(strict(hello(own), raw)).toContain(`says it is node ${own} names DNS:${other}`);
  for (let time = 0; time < 2; time += 1) expect(lenient(hello(own), raw)).toBeUndefined();
  expect(warnings).toHaveLength(2);
  // The settings were read again, and say that it is reached through the other one's host.
  peerAddresses = { [own]: `${other}:7401` };
  expect(strict(hello(own), raw)).toBeUndefined();
});

it("reads the files of a node once for all its reports, and judges their dates each time", async () => {
  const authority = await makeAuthority("one", 10);
  const { cert } = await makeNodeCertificate(authority, ["eu-1.example"], 5);
  const files = { cert: Buffer.from(cert), ca: Buffer.from(authority.cert) };
  const verify = vi.spyOn(X509Certificate.prototype, "verify");
  onTestFinished(() => verify.mockRestore());
  expect(certificateFaults(files, "it", [])).toEqual([]);
  expect(certificateFaults(files, "it", [], Date.now() + 6 * DAY_MS).join()).toContain("has expired");
  expect(new Set(verify.mock.contexts).size).toBe(1);
  expect(trustNamesOf(files)).toBe(trustNamesOf(files));
});

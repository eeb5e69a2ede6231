import promises, { mkdir, mkdtemp, rm, symlink, writeFile } from "node:fs/promises";
import { createServer } from "node:http";
import { syncBuiltinESMExports } from "node:module";
import { type AddressInfo, createServer as createTcpServer } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createServer as createTlsServer } from "node:tls";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { findFreeRange } from "../../../cluster/index.js";
import {
  type CertificatePair,
  makeAuthority,
  makeNodeCertificate,
} from "../../../src/cli/certs/authority.js";
import { parseConfig, preflight } from "../../../src/server/index.js";

async function folder(): Promise<string> {
  const path = await mkdtemp(join(tmpdir(), "atoll-preflight-"));
  onTestFinished(() => rm(path, { recursive: true }));
  return path;
}

/** A port that somebody listens on, with a clock that is `offsetMs` ahead. */
async function member(offsetMs = 0): Promise<string> {
  const server = createServer((_request, response) => {
    response.setHeader("date", new Date(Date.now() + offsetMs).toUTCString());
    response.end();
  });
  await new Promise<void>((done) => server.listen(0, "127.0.0.1", done));
  onTestFinished(() => void server.close());
  return `127.0.0.1:${(server.address() as AddressInfo).port}`;
}

/** The system takes connections for a process that is stalled, and nothing answers them. */
async function stalledMember(): Promise<string> {
  const server = createTcpServer((socket) => socket.on("error", () => {}).resume());
  await new Promise<void>((done) => server.listen(0, "127.0.0.1", done));
  onTestFinished(() => void server.close());
  return `127.0.0.1:${(server.address() as AddressInfo).port}`;
}

/** The peer port of a node that trusts one authority. */
async function tlsMember({ cert, key }: CertificatePair, ca: string): Promise<string> {
  const server = createTlsServer({ cert, key, ca, requestCert: true, rejectUnauthorized: true });
  server.on("tlsClientError", () => {});
  server.on("secureConnection", (socket) => socket.on("error", () => {}).write("settings"));
  await new Promise<void>((done) => server.listen(0, "127.0.0.1", done));
  onTestFinished(() => void server.close());
  return `127.0.0.1:${(server.address() as AddressInfo).port}`;
}

async function findingsOf(settings: object, isWell = false): Promise<string[]> {
  const listen = { client: "127.0.0.1:0", peer: "127.0.0.1:0", admin: "127.0.0.1:0" };
  const found = await preflight(parseConfig({ data: join(await folder(), "data"), listen, ...settings }));
  return found
    .filter(({ state }) => (state === "ok") === isWell)
    .map(({ message, subject }) => `${subject}: ${message}`);
}

function entry(id: string, number: number, peer: string, admin: string): object {
  return { number, id, region: "eu", zone: "a", host: id, client: `10.0.0.${number}:7400`, peer, admin };
}

describe("a host before a node starts there", () => {
  it("is well with a free disk and free ports", async () => {
    expect(await findingsOf({})).toEqual([]);
  });

  it("names the missing target of a link at the data folder, or above it", async () => {
    const link = join(await folder(), "link");
    await symlink("nowhere", link);
    for (const data of [link, join(link, "below")])
      expect(await findingsOf({ data })).toEqual([
        expect.stringContaining(`data folder: ${link} is a link to nowhere, which is missing`),
      ]);
  });

  it("does not blame the owner of a folder for a file system that is read-only", async () => {
    const readOnly = Object.assign(new Error("EROFS: read-only file system"), { code: "EROFS" });
    const access = vi.spyOn(promises, "access").mockRejectedValue(readOnly);
    syncBuiltinESMExports();
    onTestFinished(() => {
      access.mockRestore();
      syncBuiltinESMExports();
    });
    expect(await findingsOf({})).toEqual([expect.stringContaining("mount the file system for writing")]);
  });

  it.each([
    ["CURRENT", [expect.stringMatching(/^data folder: .*CURRENT cannot be read/)]],
    ["000003.log", [expect.stringMatching(/^data folder: .*000003.log cannot be read/)]],
    ["LOG.old", []],
  ])("names a file of the store that cannot be read, if a start needs it: %s", async (name, findings) => {
    const data = await folder();
    // Unlike a file of another user, a folder in its place cannot be read by root either.
    await mkdir(join(data, "store", name), { recursive: true });
    expect(await findingsOf({ data, cluster: { id: "c" } })).toEqual(findings);
  });

  it("names a disk that has room and no inodes", async () => {
    const disk = { ...(await promises.statfs(tmpdir())), files: 200, ffree: 0 };
    const statfs = vi.spyOn(promises, "statfs").mockResolvedValue(disk);
    syncBuiltinESMExports();
    onTestFinished(() => {
      statfs.mockRestore();
      syncBuiltinESMExports();
    });
    expect(await findingsOf({})).toEqual([expect.stringMatching(/^disk: .* but no inodes/)]);
  });

  it("names a port that is in use, and a data folder that is none", async () => {
    const taken = await member();
    const file = join(await folder(), "file");
    await writeFile(file, "");
    const listen = { client: taken, peer: "127.0.0.1:0", admin: "127.0.0.1:0" };
    expect(await findingsOf({ data: file, listen })).toEqual([
      `data folder: ${file} is no folder: name another one with --data`,
      `ports: client ${taken}: it is in use; if that is this node, it runs already`,
    ]);
  });

  it("names a folder that has lost its store, as a start would", async () => {
    const data = await folder();
    for (const name of ["cluster-id", "had-store"]) await writeFile(join(data, name), "shop");
    expect(await findingsOf({ data })).toContainEqual(expect.stringContaining("add --rejoin shop"));
  });

  it("names a missing file of the store, unless its loss is accepted, and a claim of another cluster", async () => {
    const data = await folder();
    await mkdir(join(data, "store"));
    await writeFile(join(data, "store", "CURRENT"), "MANIFEST-000004\n");
    await writeFile(join(data, "cluster-id"), "shop");
    expect(await findingsOf({ data })).toEqual([expect.stringContaining("MANIFEST-000004 is missing")]);
    await writeFile(join(data, "accept-missing"), "");
    expect(await findingsOf({ data })).toEqual([]);
    await writeFile(join(data, "founding"), "claimed by cluster other (eu-2)\n");
    expect(await findingsOf({ data })).toEqual([expect.stringContaining("a node of cluster other")]);
  });

  it("names a folder that has joined and lost its store, and not one that has its store", async () => {
    const data = await folder();
    for (const name of ["joined-layout", "had-store"]) await writeFile(join(data, name), "");
    expect(await findingsOf({ data })).toEqual([expect.stringContaining("start it with --join")]);
    await mkdir(join(data, "store"));
    await writeFile(join(data, "store", "CURRENT"), "");
    expect(await findingsOf({ data })).toEqual([]);
  });

  it("names members that are not reached, and a clock that is wrong", async () => {
    // The system gives these ports to no listener that asks for any port, as `member` does.
    const unheard = await findFreeRange(2);
    const members = [
      entry("eu-1", 1, "10.0.0.1:7401", "10.0.0.1:7402"),
      entry("eu-2", 2, `127.0.0.1:${unheard}`, `127.0.0.1:${unheard + 1}`),
      entry("eu-3", 3, await member(), await member(90_000)),
    ];
    const peer_addresses = { "eu-4": "10.0.0.9:7401" };
    const found = await findingsOf({ node: "eu-1", cluster: { id: "c", members }, peer_addresses });
    expect(found).toContainEqual(
      expect.stringContaining("peer_addresses.eu-4: is not among cluster.members"),
    );
    expect(found).toContain("members: not reached, not started yet, or removed since: eu-2");
    expect(found).toContain("clock: this clock differs by seconds from eu-3: see to the time services");
  });

  /** The findings of a member whose list names a stalled one, and of a node that joins there. */
  async function besideStalledMember(settings: object) {
    const stalled = await stalledMember();
    const first = await findFreeRange(3);
    const [client, peer, admin] = [0, 1, 2].map((step) => `127.0.0.1:${first + step}`);
    const members = [
      entry("eu-1", 1, `${peer}`, `${admin}`),
      entry("eu-2", 2, stalled, await stalledMember()),
    ];
    const found = await Promise.all([
      findingsOf({ ...settings, node: "eu-1", cluster: { id: "c", members } }),
      findingsOf({ ...settings, region: "eu", listen: { client, peer, admin }, join: stalled }),
    ]);
    return { found, stalled };
  }

  it("names a member, and a cluster to join, whose port takes connections and does not answer", async () => {
    const { found, stalled } = await besideStalledMember({});
    expect(found).toEqual([
      [expect.stringContaining("members: eu-2 takes connections and does not answer")],
      [expect.stringContaining(`${stalled} (it takes connections and does not answer`)],
    ]);
  });

  it("names such a port with TLS, too, and gives no advice on certificates", async () => {
    const authority = await makeAuthority("ours", 90);
    const at = await folder();
    const files = Object.entries({
      ...(await makeNodeCertificate(authority, ["127.0.0.1"], 365)),
      ca: authority.cert,
    });
    await Promise.all(files.map(([name, pem]) => writeFile(join(at, name), pem)));
    const tls = Object.fromEntries(files.map(([name]) => [name, join(at, name)]));
    const { found, stalled } = await besideStalledMember({ tls });
    const told = "takes connections and does not answer: its process may be stalled";
    expect(found.map((all) => all.filter((finding) => finding.startsWith("members")))).toEqual([
      [`members: eu-2 ${told}`],
      [`members: not reached: ${stalled} (it ${told}); see to addresses and firewalls`],
    ]);
  });

  it("names members that do not trust its certificate, or whose certificate it does not trust", async () => {
    const [ours, theirs] = [await makeAuthority("ours", 90), await makeAuthority("theirs", 90)];
    const [own, other] = [
      await makeNodeCertificate(ours, ["127.0.0.1"], 1),
      await makeNodeCertificate(theirs, ["127.0.0.1"], 1),
    ];
    const at = await folder();
    const files = { cert: join(at, "node.crt"), key: join(at, "node.key"), ca: join(at, "ca.crt") };
    await writeFile(files.cert, own.cert);
    await writeFile(files.key, own.key);
    await writeFile(files.ca, ours.cert);
    const trusting = await tlsMember(own, ours.cert);
    const strange = await tlsMember(other, theirs.cert);
    const distrustful = await tlsMember(own, theirs.cert);
    const members = [entry("eu-1", 1, "10.0.0.1:7401", "10.0.0.1:7402")];
    for (const [index, address] of [trusting, strange, distrustful].entries())
      members.push(entry(`eu-${index + 2}`, index + 2, address, await member()));
    const found = await findingsOf({ node: "eu-1", cluster: { id: "c", members }, tls: files });
    const faults = found.filter((finding) => finding.includes("no TLS connection"));
    expect(faults.map((fault) => /with (eu-\d)/.exec(fault)?.[1])).toEqual(["eu-3", "eu-4"]);
  });

  it("names the files that a start would refuse, and keys of an issuer that are none", async () => {
    const authority = await makeAuthority("ours", 90);
    const own = await makeNodeCertificate(authority, ["127.0.0.1"], 1);
    const at = await folder();
    const tls = { cert: join(at, "node.crt"), key: join(at, "node.key"), ca: join(at, "ca.crt") };
    const [admin_token_file, keys] = [join(at, "token"), join(at, "keys")];
    const settings = { tls, admin_token_file, jwt: { issuer: "i", audience: "a", keys } };
    await writeFile(tls.cert, own.cert);
    await writeFile(tls.key, authority.key);
    await writeFile(tls.ca, authority.cert);
    await writeFile(keys, "https://id.example/keys");
    expect(await findingsOf(settings)).toEqual([
      `certificate: ${tls.key} is the key of another certificate than ${tls.cert}`,
      expect.stringContaining("sign-in: admin_token_file: cannot be read"),
      expect.stringContaining(`sign-in: jwt.keys: ${keys} holds no public key`),
    ]);
    await writeFile(tls.key, own.key);
    await writeFile(admin_token_file, "sixteen-characters");
    await writeFile(keys, authority.cert);
    expect(await findingsOf(settings)).toEqual([]);
    await writeFile(keys, authority.key);
    expect(await findingsOf(settings)).toEqual([expect.stringContaining(`${keys} holds a private key`)]);
    for (const file of [keys, tls.ca]) await writeFile(file, authority.cert + own.cert.slice(0, 200));
    expect(await findingsOf(settings)).toEqual([
      expect.stringContaining("certificate: tls.ca is cut off"),
      expect.stringContaining(`sign-in: jwt.keys: ${keys} is cut off`),
    ]);
  });

  it("names an admin port that is given to join", async () => {
    const base = await findFreeRange(3);
    const [client, peer, admin] = [0, 1, 2].map((at) => `127.0.0.1:${base + at}`);
    expect(await findingsOf({ region: "eu", listen: { client, peer, admin }, join: await member() })).toEqual(
      [expect.stringContaining("it is an admin port: give the peer port")],
    );
  });

  it("names a cluster to join that does not trust its certificate", async () => {
    const [ours, theirs] = [await makeAuthority("ours", 90), await makeAuthority("theirs", 90)];
    const own = await makeNodeCertificate(ours, ["127.0.0.1"], 1);
    const at = await folder();
    const tls = { cert: join(at, "node.crt"), key: join(at, "node.key"), ca: join(at, "ca.crt") };
    await Promise.all([
      writeFile(tls.cert, own.cert),
      writeFile(tls.key, own.key),
      writeFile(tls.ca, ours.cert),
    ]);
    const [trusting, distrustful] = [await tlsMember(own, ours.cert), await tlsMember(own, theirs.cert)];
    const first = await findFreeRange(3);
    const [client, peer, admin] = [0, 1, 2].map((step) => `127.0.0.1:${first + step}`);
    const settings = { tls, region: "eu", listen: { client, peer, admin } };
    expect(await findingsOf({ ...settings, join: trusting })).toEqual([]);
    expect(await findingsOf({ ...settings, join: distrustful })).toEqual([
      expect.stringContaining(`members: not reached: ${distrustful} (no TLS connection with a peer port: `),
    ]);
    expect(await findingsOf({ ...settings, tls: undefined, join: trusting })).toEqual([
      expect.stringContaining(`${trusting} (it requires TLS`),
    ]);
  });

  it("names an authority that expires within a month, or has expired", async () => {
    const [nodes, clients] = [await makeAuthority("nodes", 20), await makeAuthority("clients", -0.01)];
    const own = await makeNodeCertificate(nodes, ["127.0.0.1"], 365);
    const at = await folder();
    const files = Object.entries({ ...own, ca: nodes.cert, client_ca: clients.cert });
    await Promise.all(files.map(([name, pem]) => writeFile(join(at, name), pem)));
    const tls = Object.fromEntries(files.map(([name]) => [name, join(at, name)]));
    expect(await findingsOf({ tls })).toEqual([
      expect.stringContaining("the authority in tls.ca expires on"),
      expect.stringContaining("the authority in tls.client_ca has expired on"),
    ]);
  });

  it("says that the clock was compared", async () => {
    const members = [
      entry("eu-1", 1, "10.0.0.1:7401", "10.0.0.1:7402"),
      entry("eu-2", 2, await member(), await member()),
    ];
    const found = await findingsOf({ node: "eu-1", cluster: { id: "c", members } }, true);
    expect(found).toEqual(
      expect.arrayContaining([
        "members: the other one is reached",
        "clock: it agrees with those of the others",
      ]),
    );
  });
});

it("warns of a store that has more tables than stay open", async () => {
  const data = await folder();
  await mkdir(join(data, "store"));
  for (let table = 1; table <= 65; table++) await writeFile(join(data, "store", `${table}.ldb`), "");
  const warningsWith = async (open_tables: number) =>
    (await findingsOf({ data, open_tables })).filter((finding) => finding.includes("open_tables"));
  expect(await warningsWith(64)).toEqual([expect.stringMatching(/^data folder: 65 tables, 64 open/)]);
  expect(await warningsWith(65)).toEqual([]);
});

/** Real nodes on real ports: in processes of their own where exit codes count, else in this one. */
import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { type ChannelCredentials, credentials } from "@grpc/grpc-js";
import { afterEach, describe, expect, it } from "vitest";
import { findFreePorts } from "../../cluster/free-ports.js";
import {
  type CertificatePair,
  makeAuthority,
  makeClientCertificate,
  makeNodeCertificate,
} from "../../src/cli/certs/authority.js";
import { connect, type TlsOptions } from "../../src/client/index.js";
import { AtollServer, parseConfig } from "../../src/server/index.js";
import { HandshakeLimit, KvServiceClient, type kv } from "../../src/wire/index.js";
import { call, failureOf, SILENT } from "../unit/server/server-fixture.js";
import { TemporaryFolders } from "../unit/server/temporary-folders.js";
import { linked } from "./linked.js";

const ANY_PORTS = ["--client", "127.0.0.1:0", "--peer", "127.0.0.1:0", "--admin", "127.0.0.1:0"];
const address: kv.Address = { type: "DATA_TYPE_REGISTER", bucket: "b", key: Buffer.from("k") };
const START_LIMIT_MS = 90_000;

const folders = new TemporaryFolders();
const children: Started[] = [];
const clients: InstanceType<typeof KvServiceClient>[] = [];
const servers: AtollServer[] = [];

afterEach(async () => {
  for (const client of clients.splice(0)) client.close();
  for (const child of children.splice(0)) await child.kill();
  await Promise.all(servers.splice(0).map((server) => server.stop()));
  await folders.removeAll();
});

/** `atoll start …` in a process of its own. */
class Started {
  readonly #child: ChildProcess;
  readonly #ended: Promise<number | null>;
  stdout = "";
  stderr = "";

  constructor(args: readonly string[]) {
    this.#child = spawn(process.execPath, ["dist/src/cli/main.js", "start", ...args], {
      stdio: ["ignore", "pipe", "pipe"],
    });
    this.#child.stdout?.on("data", (chunk: Buffer) => {
      this.stdout += chunk.toString();
    });
    this.#child.stderr?.on("data", (chunk: Buffer) => {
      this.stderr += chunk.toString();
    });
    this.#ended = once(this.#child, "close").then(() => this.#child.exitCode);
    children.push(this);
  }

  get pid(): number | undefined {
    return this.#child.pid;
  }

  /** Resolves with the exit code. */
  ended(): Promise<number | null> {
    return this.#ended;
  }

  signal(name: NodeJS.Signals): void {
    this.#child.kill(name);
  }

  /** Takes nothing any more of what it says. */
  closePipes(): void {
    this.#child.stdout?.destroy();
    this.#child.stderr?.destroy();
  }

  async kill(): Promise<void> {
    this.#child.kill("SIGKILL");
    await this.#ended;
  }

  /** The document that `--json` prints. */
  async document(): Promise<Record<string, unknown>> {
    await expect.poll(() => this.stdout, { timeout: START_LIMIT_MS }).toMatch(/\n$/);
    const document: unknown = JSON.parse(this.stdout);
    return typeof document === "object" && document !== null ? { ...document } : {};
  }
}

function clientOf(endpoint: unknown, channel: ChannelCredentials = credentials.createInsecure()) {
  const client = new KvServiceClient(String(endpoint), channel);
  clients.push(client);
  return client;
}

async function freeAddresses(count: number): Promise<string[]> {
  return (await findFreePorts(count)).map((port) => `127.0.0.1:${port}`);
}

describe("atoll start", () => {
  it("says where it is, keeps what it acknowledged, and ends with 0 on SIGTERM", async () => {
    const data = await folders.make();
    const first = new Started(["--region", "eu", "--data", data, "--json", ...ANY_PORTS]);
    const document = await first.document();
    expect(document).toEqual({
      id: "eu-1",
      endpoint: expect.stringMatching(/^127\.0\.0\.1:[1-9]\d*$/),
      admin: expect.stringMatching(/^127\.0\.0\.1:[1-9]\d*$/),
      peer: expect.stringMatching(/^127\.0\.0\.1:[1-9]\d*$/),
      pid: first.pid,
    });
    const client = clientOf(document.endpoint);
    await call((...rest) => client.put({ address, value: { data: Buffer.from("Ada") } }, ...rest));
    const ready = await fetch(`http://${document.admin}/readyz`);
    expect(ready.status).toBe(200);
    first.signal("SIGTERM");
    expect([await first.ended(), first.stderr]).toEqual([0, ""]);

    const second = new Started(["--region", "eu", "--data", data, "--json", ...ANY_PORTS]);
    const again = clientOf((await second.document()).endpoint);
    const read = await call<kv.GetResponse__Output>((...rest) => again.get({ address }, ...rest));
    expect(read.values[0]?.data.toString()).toBe("Ada");
    second.signal("SIGINT");
    expect(await second.ended()).toBe(0);
  });

  it("goes on when nobody reads any more what it says", async () => {
    const folder = await folders.make();
    const config = join(folder, "node.yaml");
    // The program loads the package for reflection only when it is asked for.
    await writeFile(config, "region: eu\nreflection: true\n");
    const node = new Started(["--config", config, "--data", join(folder, "data"), "--json", ...ANY_PORTS]);
    const { endpoint } = await node.document();
    node.closePipes();
    await writeFile(config, "region: [\n");
    // It warns of the settings, which it cannot read again.
    node.signal("SIGHUP");
    const client = clientOf(endpoint);
    await call((...rest) => client.put({ address, value: { data: Buffer.from("Ada") } }, ...rest));
    node.signal("SIGTERM");
    expect(await node.ended()).toBe(0);
  });

  it("ends with 2, and says why, when its flags or settings are wrong", async () => {
    const flag = new Started(["--regin", "eu"]);
    const setting = new Started(["--client", "7400"]);
    expect([await flag.ended(), flag.stdout]).toEqual([2, ""]);
    expect(flag.stderr).toContain("unknown option '--regin'");
    expect([await setting.ended(), setting.stdout]).toEqual([2, ""]);
    expect(setting.stderr).toBe("error: --client: must be host:port, as in 127.0.0.1:7400 or [::1]:7400\n");
  });
});

describe("a node that cannot start", () => {
  it("frees its ports", async () => {
    const data = await folders.make();
    const any = { client: "127.0.0.1:0", peer: "127.0.0.1:0", admin: "127.0.0.1:0" };
    servers.push(await AtollServer.start(parseConfig({ data, listen: any }), { log: SILENT }));
    const [client, peer, admin] = await freeAddresses(3);
    const config = parseConfig({ data, listen: { client, peer, admin } });
    await expect(AtollServer.start(config, { log: SILENT })).rejects.toThrow("is in use by another node");
    const elsewhere = parseConfig({ data: await folders.make(), listen: { client, peer, admin } });
    servers.push(await AtollServer.start(elsewhere, { log: SILENT }));
  });
});

describe("TLS", () => {
  const file = (name: string) => join("test/unit/server/tls-fixture", name);
  const tls = { cert: file("cert.pem"), key: file("key.pem"), ca: file("cert.pem") };

  it("is between peers, towards clients and on the admin port", async () => {
    const folder = await folders.make();
    const authority = await makeAuthority("nodes", 1);
    const node = await makeNodeCertificate(authority, ["127.0.0.1", "localhost"], 1);
    const tls = { cert: join(folder, "node.crt"), key: join(folder, "node.key"), ca: join(folder, "ca.crt") };
    await writeFile(tls.cert, node.cert);
    await writeFile(tls.key, node.key);
    await writeFile(tls.ca, authority.cert);
    const free = await freeAddresses(6);
    const members = [1, 2].map((number) => {
      const [client, peer, admin] = free.slice((number - 1) * 3, number * 3);
      return { number, id: `eu-${number}`, region: "eu", zone: "a", host: `h${number}`, client, peer, admin };
    });
    for (const member of members) {
      const data = await folders.make();
      const config = parseConfig({
        node: member.id,
        data,
        tls,
        cluster: { id: "c", partitions: 8, members },
      });
      servers.push(await AtollServer.start(config, { log: SILENT }));
    }
    // The first one may be ready while the second one still catches up, and does not count for ALL.
    await linked(servers);
    const [first] = servers;

    const ca = await readFile(tls.ca);
    const trusting = clientOf(first?.addresses.client, new HandshakeLimit(credentials.createSsl(ca)));
    const options: kv.RequestOptions = { consistency: { level: "CONSISTENCY_LEVEL_ALL" } };
    const put: kv.PutRequest = { address, value: { data: Buffer.from("Ada") }, options };
    expect(await call((...rest) => trusting.put(put, ...rest))).toMatchObject({ acksReceived: 2 });
    const plain = clientOf(first?.addresses.client);
    expect(await failureOf(call((...rest) => plain.put(put, ...rest)))).toMatchObject({
      code: "UNAVAILABLE",
    });
    await expect(fetch(`http://${first?.addresses.admin}/livez`)).rejects.toThrow();
  });

  it("lets in only clients with a certificate, where their authority is configured", async () => {
    const folder = await folders.make();
    const [nodes, clients, others] = await Promise.all(
      ["nodes", "clients", "others"].map((name) => makeAuthority(name, 1)),
    );
    if (nodes === undefined || clients === undefined || others === undefined) throw new Error("unreachable");
    const node = await makeNodeCertificate(nodes, ["127.0.0.1"], 1);
    const files = { cert: node.cert, key: node.key, ca: nodes.cert, client_ca: clients.cert };
    const paths = Object.fromEntries(Object.keys(files).map((name) => [name, join(folder, name)]));
    for (const [name, text] of Object.entries(files)) await writeFile(join(folder, name), text);
    const listen = { client: "127.0.0.1:0", peer: "127.0.0.1:0", admin: "127.0.0.1:0" };
    const config = parseConfig({ data: await folders.make(), listen, tls: paths });
    const server = await AtollServer.start(config, { log: SILENT });
    servers.push(server);

    const ca = Buffer.from(nodes.cert);
    const as = ({ cert, key }: CertificatePair): TlsOptions => ({
      ca,
      cert: Buffer.from(cert),
      key: Buffer.from(key),
    });
    const open = (tls: TlsOptions) => connect({ endpoints: [server.addresses.client], tls });
    const [known, stranger] = [
      await makeClientCertificate(clients, "orders", 1),
      await makeClientCertificate(others, "orders", 1),
    ];
    await using db = await open(as(known));
    await db.register("b").put("k", "Ada");
    expect(await db.register("b").get("k")).toMatchObject({ found: true, value: "Ada" });
    for (const tls of [{ ca }, as(stranger)])
      await expect(open(tls)).rejects.toMatchObject({
        metadata: { field: "tls" },
        message: expect.stringContaining("certificate of the client"),
      });
  });

  it("refuses files that do not fit together", async () => {
    const data = await folders.make();
    const listen = { client: "127.0.0.1:0", peer: "127.0.0.1:0", admin: "127.0.0.1:0" };
    const config = parseConfig({ data, listen, tls: { ...tls, key: file("cert.pem") } });
    await expect(AtollServer.start(config, { log: SILENT })).rejects.toThrow(/^tls: /);
  });
});

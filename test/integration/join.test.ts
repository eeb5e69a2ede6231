/** Nodes that join a cluster in which everybody shows a certificate, and come back in every way that machines do. */
import { mkdir, mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, afterEach, beforeAll, expect, it, onTestFinished } from "vitest";
import { findFreePorts } from "../../cluster/free-ports.js";
import { actorMember } from "../../src/causality/index.js";
import { type CertificatePair, makeAuthority, makeNodeCertificate } from "../../src/cli/certs/authority.js";
import { type AtollClient, connect, connectAdmin } from "../../src/client/index.js";
import { decodeToken, encodeRowKey } from "../../src/codec/index.js";
import { DataType } from "../../src/crdt/index.js";
import type { Log } from "../../src/runtime/index.js";
import { AtollServer, parseConfig } from "../../src/server/index.js";
import { SILENT } from "../unit/server/server-fixture.js";

const TOKEN = "the-token-of-the-administrator";
const PATIENTLY = { timeout: 30_000 };

let folder: string;
let authority: CertificatePair;
const servers = new Set<AtollServer>();

beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), "atoll-join-"));
  authority = await makeAuthority("nodes", 2);
  await writeFile(join(folder, "ca.crt"), authority.cert);
  await writeFile(join(folder, "token"), TOKEN);
});

afterEach(() => Promise.all([...servers].map(stop)));

afterAll(async () => {
  await rm(folder, { recursive: true, force: true });
});

interface Start {
  /** Its folders. */
  readonly at: number;
  /** Whom its certificate names. */
  readonly named?: string;
  readonly settings?: object;
  readonly data?: string;
  readonly log?: Log;
}

async function start({ at, data = `data-${at}`, named = "127.0.0.1", settings = {}, log = SILENT }: Start) {
  const { cert, key } = await makeNodeCertificate(authority, [named], 2);
  const own = join(folder, `certificates-${at}-${named}`);
  await mkdir(own, { recursive: true });
  await writeFile(join(own, "node.crt"), cert);
  await writeFile(join(own, "node.key"), key);
  const [client, peer, admin] = (await findFreePorts(3)).map((port) => `127.0.0.1:${port}`);
  const config = parseConfig({
    ...{ region: "eu", data: join(folder, data), listen: { client, peer, admin }, auth: "required" },
    tls: { cert: join(own, "node.crt"), key: join(own, "node.key"), ca: join(folder, "ca.crt") },
    admin_token_file: join(folder, "token"),
    ...settings,
  });
  const server = await AtollServer.start(config, { log });
  servers.add(server);
  return server;
}

async function stop(server: AtollServer): Promise<void> {
  await server.stop();
  servers.delete(server);
}

function adminAt(server: AtollServer) {
  return connectAdmin(server.addresses.client, { ca: Buffer.from(authority.cert) }, { token: TOKEN });
}

/** A client that is given the address of `endpoint` alone, and asks eu-2 first whenever it can reach that node. */
async function clientOfSecond(endpoint: AtollServer): Promise<AtollClient> {
  const db = await connect({
    ...{ endpoints: [endpoint.addresses.client], tls: { ca: Buffer.from(authority.cert) }, token: TOKEN },
    balancing: { policy: "weighted", weights: { "eu-1": 0, "eu-3": 0 } },
  });
  onTestFinished(() => db.close());
  return db;
}

/**
 * Writes until member 2 coordinates a put, and lets no put fail. Every node holds all partitions and so forwards nothing: the
 * client has reached that member itself.
 */
async function reachesSecond(db: AtollClient): Promise<void> {
  const failures: unknown[] = [];
  const coordinator = async (): Promise<number | undefined> => {
    const put = await db
      .register("b")
      .put("k", "v")
      .catch((error: unknown) => void failures.push(error));
    const rowKey = encodeRowKey(DataType.register, "b", Buffer.from("k"));
    const dot = put && decodeToken(rowKey, Buffer.from(put.context)).live[0];
    return dot && actorMember(dot.actor);
  };
  await expect.poll(coordinator, PATIENTLY).toBe(2);
  expect(failures).toEqual([]);
}

/** Waits until each of them is ready, and hears all others. */
async function together(...nodes: AtollServer[]): Promise<void> {
  for (const node of nodes) {
    const seen = () => {
      const { peers, state } = node.status();
      return [state, peers.filter(({ isAlive, isConnected }) => isAlive && isConnected).length];
    };
    await expect.poll(seen, PATIENTLY).toEqual(["READY", nodes.length - 1]);
  }
}

/** Stops a node, and removes it as dead. */
async function remove(gone: AtollServer, asked: AtollServer, other: AtollServer): Promise<void> {
  await stop(gone);
  await together(asked, other);
  await using admin = adminAt(asked);
  const { layoutVersion } = await admin.removeMember(gone.config.nodeId);
  await expect.poll(() => other.status().layoutVersion, PATIENTLY).toBe(layoutVersion);
}

/** The settings of a node with a member list, which has three of these ports for each member. */
function listed(number: number, ports: readonly number[]): object {
  const members = Array.from({ length: ports.length / 3 }, (_, at) => {
    const [client, peer, admin] = ports.slice(3 * at).map((port) => `127.0.0.1:${port}`);
    return {
      number: at + 1,
      id: `eu-${at + 1}`,
      region: "eu",
      zone: "a",
      host: `h${at + 1}`,
      client,
      peer,
      admin,
    };
  });
  const cluster = { id: "listed", partitions: 4, members };
  return { node: `eu-${number}`, listen: {}, cluster };
}

it("takes a node in that shows who it is, knows it again, and refuses strangers", async () => {
  const first = await start({ at: 0, settings: { cluster: { partitions: 4 } } });
  const peer = first.addresses.peer;
  const admin = adminAt(first);
  const membersOf = async () =>
    (await admin.layout.describe()).members.map(({ nodeId, partitions }) => `${nodeId}: ${partitions}`);

  await expect(start({ at: 1, named: "127.0.0.9", settings: { join: peer } })).rejects.toThrow(
    /the certificate of the new node names IP Address:127\.0\.0\.9, and not 127\.0\.0\.1/,
  );
  await expect(start({ at: 1, settings: { join: peer, auth: "optional" } })).rejects.toThrow(
    /the new node would let anybody read and change all data/,
  );
  await expect(start({ at: 1, settings: { join: peer, cluster: { id: "another" } } })).rejects.toThrow(
    /this is cluster .*, and the node is of another/,
  );
  expect(await membersOf()).toEqual(["eu-1: 4"]);

  const second = await start({ at: 1, settings: { join: peer } });
  expect(second.config.nodeId).toBe("eu-2");
  await admin.layout.plan({ capacities: { "eu-2": 1 } });
  await admin.layout.apply();
  await expect.poll(membersOf, { timeout: 20_000 }).toEqual(["eu-1: 4", "eu-2: 4"]);
  const moving = async () => (await admin.layout.describe()).moving;
  await expect.poll(moving, { timeout: 20_000 }).toEqual({ copy: 0, both: 0, leave: 0 });

  await expect(start({ at: 2, settings: { join: peer, node: "eu-2" } })).rejects.toThrow(
    /eu-2 is a member already, and alive/,
  );
  await stop(second);
  // The same folder on a machine with other addresses.
  const moved = await start({ at: 3, data: "data-1", settings: { join: peer } });
  expect(moved.config.nodeId).toBe("eu-2");
  await expect.poll(() => moved.status().state, { timeout: 20_000 }).toBe("READY");
  await stop(moved);
  const isHere = async () => (await admin.layout.describe()).members.map(({ isAlive }) => isAlive);
  await expect.poll(isHere, { timeout: 20_000 }).toEqual([true, false]);
  // The same name with an empty folder: the disk was lost.
  const emptied = await start({ at: 4, settings: { join: peer, node: "eu-2" } });
  await expect.poll(() => emptied.status().state, { timeout: 20_000 }).toBe("READY");
  expect(await membersOf()).toEqual(["eu-1: 4", "eu-2: 4"]);
  await admin.close();

  // The first node of the cluster moves to another machine, and asks the other one.
  await stop(first);
  const firstMoved = await start({ at: 5, data: "data-0", settings: { join: emptied.addresses.peer } });
  expect(firstMoved.config.nodeId).toBe("eu-1");
  await expect.poll(() => firstMoved.status().state, { timeout: 20_000 }).toBe("READY");
  const linked = () => emptied.status().peers.map(({ isConnected, nodeId }) => [nodeId, isConnected]);
  await expect.poll(linked, { timeout: 20_000 }).toEqual([["eu-1", true]]);
  await stop(firstMoved);
  await expect(start({ at: 5, data: "data-1" })).rejects.toThrow(/has joined a cluster.*--join/);
});

it("changes nothing in the cluster for a node whose folder or port is that of another one", async () => {
  const first = await start({ at: 40, settings: { cluster: { partitions: 4 } } });
  const settings = { join: first.addresses.peer };
  const second = await start({ at: 41, settings });
  await together(first, second);
  const { layoutVersion } = first.status();

  for (const data of ["data-40", "data-41"])
    await expect(start({ at: 42, data, settings })).rejects.toThrow(/data-4\d is in use by another node/);
  const [client, peer] = (await findFreePorts(2)).map((port) => `127.0.0.1:${port}`);
  const listen = { client, peer, admin: second.addresses.admin };
  await expect(start({ at: 42, settings: { ...settings, listen } })).rejects.toThrow(
    /listen.admin: .* is in use by another process/,
  );
  await together(first, second);

  await stop(first);
  const renamed = { join: second.addresses.peer, node: "eu-9" };
  await expect(start({ at: 42, data: "data-40", settings: renamed })).rejects.toThrow(
    /is that of a member, and no member is named eu-9/,
  );
  expect(second.status().layoutVersion).toBe(layoutVersion);
});

it("has a running client follow a node that has joined to other addresses, also after a removal", async () => {
  const first = await start({ at: 10, settings: { host: "h1", cluster: { partitions: 4 } } });
  const joining = (at: number, host: string) => start({ at, settings: { host, join: first.addresses.peer } });
  let second = await joining(11, "h2");
  const third = await joining(12, "h3");
  await using admin = adminAt(first);
  await admin.layout.plan({ capacities: { "eu-2": 1, "eu-3": 1 } });
  await admin.layout.apply();
  const moving = async () => (await admin.layout.describe()).moving;
  await expect.poll(moving, PATIENTLY).toEqual({ copy: 0, both: 0, leave: 0 });
  const db = await clientOfSecond(first);
  await reachesSecond(db);

  const moveSecond = async (...others: AtollServer[]): Promise<void> => {
    const before = second.addresses.client;
    await stop(second);
    second = await joining(11, "h2");
    expect(second.addresses.client).not.toBe(before);
    await together(second, ...others);
  };
  await moveSecond(first, third);
  await reachesSecond(db);

  await remove(third, first, second);
  await moveSecond(first);
  await reachesSecond(db);
});

it("has a running client follow a member that gets other addresses in the lists after a removal", async () => {
  const ports = await findFreePorts(12);
  const member = (number: number, list: readonly number[]) =>
    start({ at: 20 + number, settings: listed(number, list) });
  const before = ports.slice(0, 9);
  const [first, second, third] = await Promise.all([member(1, before), member(2, before), member(3, before)]);
  await together(first, second, third);
  const db = await clientOfSecond(first);
  await remove(third, first, second);
  await reachesSecond(db);

  await Promise.all([first, second].map(stop));
  const after = before.toSpliced(3, 3, ...ports.slice(9));
  await together(...(await Promise.all([member(1, after), member(2, after)])));
  await reachesSecond(db);
});

it("names at the start the members that have joined, and that the member list lacks", async () => {
  const settings = listed(1, await findFreePorts(3));
  const told: [fields: object, message: string][] = [];
  const warn = (fields: object, message: string): void => {
    if (message.includes("does not name")) told.push([fields, message]);
  };
  const log = { ...SILENT, warn };
  const first = await start({ at: 30, settings, log });
  const joining = (at: number) => start({ at, settings: { join: first.addresses.peer }, log });
  const second = await joining(31);
  await together(first, second, await joining(32));
  // A node without a list has none that could lack anybody.
  await stop(second);
  await joining(31);
  expect(told).toEqual([]);

  await stop(first);
  await start({ at: 30, settings, log });
  expect(told).toEqual([
    [{ members: ["eu-2", "eu-3"] }, expect.stringContaining("the configuration does not name: eu-2, eu-3;")],
  ]);
});

/**
 * A cluster for the fuzzing of a peer port: a node, its honest neighbour, and members of another region that are
 * hostile. At the end, nodes take the places of those, and all data has to be what it was.
 */
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { ChannelCredentials, ServerCredentials } from "@grpc/grpc-js";
import { findFreePorts } from "../../cluster/free-ports.js";
import { incarnationAt } from "../../src/causality/index.js";
import { makeAuthority, makeNodeCertificate } from "../../src/cli/certs/authority.js";
import { type AtollClient, connect, connectAdmin } from "../../src/client/index.js";
import { HandshakeLimit } from "../../src/wire/index.js";
import { until } from "../e2e/support/polling.js";
import { HostileMember } from "./hostile-member.js";
import type { PeerPort } from "./peer-port.js";

const HOST = "127.0.0.1";
const CLUSTER_ID = "fuzzed";
const TOKEN = "the-token-of-the-administrator";
const KEYS = Array.from({ length: 200 }, (_, n) => n);
/** Generous, like the next one: a busy machine is no failure. */
const ANSWER_MS = 60_000;
const CONVERGED_MS = 120_000;

/** Runs a node with these settings. Resolves, once it is ready, to what stops it. */
type StartNode = (id: string, settings: object) => Promise<() => Promise<void>>;

interface MemberSettings {
  readonly number: number;
  readonly id: string;
  readonly region: string;
  readonly client: string;
  readonly peer: string;
  readonly admin: string;
}

interface FuzzedClusterOptions {
  /** For the files of all nodes. */
  readonly folder: string;
  /** How many members are hostile. */
  readonly hostile: number;
  /** Whether nodes have certificates. Without them, a link opens several times as fast. */
  readonly isCertified: boolean;
  readonly start: StartNode;
}

export class FuzzedCluster {
  readonly #folder: string;
  readonly #start: StartNode;
  /** The hostile ones first, because the lower number leads; the target last. */
  readonly #members: readonly MemberSettings[];
  readonly #certificates: Certificates | undefined;
  #hostile: HostileMember[] = [];
  #before = "";

  private constructor(
    { folder, start }: FuzzedClusterOptions,
    members: readonly MemberSettings[],
    certificates: Certificates | undefined,
  ) {
    this.#folder = folder;
    this.#start = start;
    this.#members = members;
    this.#certificates = certificates;
  }

  /** Starts all nodes, writes data, and stops the nodes whose places hostile members are to take. */
  static async start(options: FuzzedClusterOptions): Promise<FuzzedCluster> {
    const { folder, hostile, isCertified } = options;
    await writeFile(join(folder, "token"), TOKEN);
    const certificates = isCertified ? await makeCertificates(folder) : undefined;
    const ids = [...Array.from({ length: hostile }, (_, at) => `us-${at + 1}`), "eu-1", "eu-2"];
    const ports = await findFreePorts(3 * ids.length);
    const next = (): string => `${HOST}:${ports.shift()}`;
    const members = ids.map((id, at) => ({
      ...{ number: at + 1, id, region: id.slice(0, 2), zone: "a", host: id },
      ...{ client: next(), peer: next(), admin: next() },
    }));
    const cluster = new FuzzedCluster(options, members, certificates);
    const stops = new Map(
      await Promise.all(ids.map(async (id) => [id, await cluster.#startNode(id)] as const)),
    );
    await cluster.#converged();
    await using db = await cluster.#connect();
    await Promise.all(KEYS.map((n) => db.register("data").put(`k${n}`, n)));
    cluster.#before = await cluster.#converged();
    await Promise.all(cluster.#hostileIds.map((id) => stops.get(id)?.()));
    return cluster;
  }

  /** The node whose peer port is fuzzed. */
  get target(): string {
    return "eu-2";
  }

  /** Has the hostile members take their places. */
  async open(): Promise<PeerPort> {
    const { ca, cert, key } = this.#certificates ?? {};
    const credentials =
      ca === undefined
        ? ChannelCredentials.createInsecure()
        : new HandshakeLimit(ChannelCredentials.createSsl(ca, key, cert));
    const serverCredentials =
      ca === undefined || cert === undefined || key === undefined
        ? ServerCredentials.createInsecure()
        : ServerCredentials.createSsl(ca, [{ cert_chain: cert, private_key: key }], true);
    const target = this.#member(this.target).peer;
    const incarnation = incarnationAt(Date.now());
    for (const { id, number, peer } of this.#hostileIds.map((each) => this.#member(each)))
      this.#hostile.push(
        await HostileMember.start({
          hello: { clusterId: CLUSTER_ID, nodeId: id, number, incarnation },
          ...{ listen: peer, target, channelCredentials: credentials, serverCredentials },
        }),
      );
    return { address: target, credentials, isCertified: ca !== undefined, members: this.#hostile };
  }

  /** The hostile members leave, and nodes take their places. Rejects if these do not all come to hold the data that there was. */
  async expectUnharmed(): Promise<void> {
    for (const member of this.#hostile.splice(0)) member.close();
    await Promise.all(this.#hostileIds.map((id) => this.#startNode(id)));
    if ((await this.#converged()) !== this.#before) throw new Error("the data of the cluster has changed");
    await using db = await this.#connect();
    const check = async (n: number): Promise<void> => {
      const { value } = await db.register("data").get(`k${n}`, { consistency: "ALL" });
      if (value !== n) throw new Error(`k${n} is ${value}`);
    };
    await Promise.all(KEYS.map(check));
    await db.register("data").put("after", "written", { consistency: "ALL" });
  }

  close(): void {
    for (const member of this.#hostile.splice(0)) member.close();
  }

  get #hostileIds(): readonly string[] {
    return this.#members.flatMap(({ id, region }) => (region === "us" ? [id] : []));
  }

  #startNode(id: string): Promise<() => Promise<void>> {
    const { admin, client, peer } = this.#member(id);
    const at = (name: string): string => join(this.#folder, name);
    return this.#start(id, {
      ...{ node: id, data: at(id), auth: "required", admin_token_file: at("token"), fsync: "never" },
      ...(this.#certificates && {
        tls: { cert: at("node.crt"), key: at("node.key"), ca: at("ca.crt") },
      }),
      cluster: { id: CLUSTER_ID, partitions: 8, replicas: this.#members.length, members: this.#members },
      listen: { admin, client, peer },
    });
  }

  #member(id: string): MemberSettings {
    const member = this.#members.find((known) => known.id === id);
    if (member === undefined) throw new Error(`no member ${id}`);
    return member;
  }

  /** For clients. */
  get #tls(): { readonly tls?: { readonly ca: Buffer } } {
    return this.#certificates === undefined ? {} : { tls: { ca: this.#certificates.ca } };
  }

  #connect(): Promise<AtollClient> {
    return connect({
      ...{ endpoints: [this.#member(this.target).client], region: "eu" },
      ...{ ...this.#tls, token: TOKEN, connectTimeoutMs: ANSWER_MS, timeoutMs: ANSWER_MS },
    });
  }

  /**
   * Waits until all nodes are linked, hold equal data and are ready, and returns the digest. Data alone says nothing about the rest: a
   * node that comes back has its data before its peers reach it, and is in doubt if a hostile member has told of more batches.
   */
  async #converged(): Promise<string> {
    const admins = this.#members.map(({ client }) => connectAdmin(client, this.#tls.tls, { token: TOKEN }));
    try {
      const unlinked = async (): Promise<string | undefined> => {
        const statuses = await Promise.all(admins.map((admin) => admin.status()));
        const apart = statuses.flatMap(({ nodeId, peers }) =>
          peers.flatMap((peer) => (peer.isConnected && peer.isAlive ? [] : [`${nodeId} and ${peer.nodeId}`])),
        );
        return apart.length === 0 ? undefined : apart.join(", ");
      };
      await until("links between all nodes", unlinked, CONVERGED_MS);
      let digests: readonly string[] = [];
      const state = async (): Promise<string | undefined> => {
        digests = await Promise.all(admins.map(async (admin) => (await admin.digest()).all));
        return new Set(digests).size === 1 ? undefined : digests.join(", ");
      };
      await until("equal digests on all nodes", state, CONVERGED_MS);
      const unready = async (): Promise<string | undefined> => {
        const statuses = await Promise.all(admins.map((admin) => admin.status()));
        return statuses.find(({ state }) => state !== "ready")?.reason;
      };
      await until("all nodes to vote in reads", unready, CONVERGED_MS);
      return digests[0] ?? "";
    } finally {
      await Promise.all(admins.map((admin) => admin.close()));
    }
  }
}

/** Of all nodes: they are at one address. */
interface Certificates {
  readonly ca: Buffer;
  readonly cert: Buffer;
  readonly key: Buffer;
}

async function makeCertificates(folder: string): Promise<Certificates> {
  const authority = await makeAuthority("nodes", 2);
  const { cert, key } = await makeNodeCertificate(authority, [HOST], 2);
  const files = { "ca.crt": authority.cert, "node.crt": cert, "node.key": key };
  for (const [name, text] of Object.entries(files)) await writeFile(join(folder, name), text);
  return { ca: Buffer.from(authority.cert), cert: Buffer.from(cert), key: Buffer.from(key) };
}

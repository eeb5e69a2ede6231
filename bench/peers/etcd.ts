/** Three members of etcd with its default settings, from the `etcd` on the PATH. */
import { drawPorts, LOOPBACK, NODES, type Servers, versionOf } from "./servers.js";
import type { Access, MissingStore, Store } from "./store.js";

const NAME = "etcd";
const PROBE_TIMEOUT_MS = 5_000;

export async function findEtcd(): Promise<Store | MissingStore> {
  const version = await versionOf("etcd", "--version");
  if (version === undefined)
    return { name: NAME, missing: "no etcd runs from the PATH. On Debian: apt-get install etcd-server" };
  const setup = "three members, linearizable reads; two members flush a write before the answer";
  return { name: NAME, version, setup, runsOnJvm: false, start };
}

async function start(servers: Servers, signal: AbortSignal): Promise<Access> {
  const ports = await drawPorts(2 * NODES.length);
  const members = NODES.map((node, at) => ({
    node,
    client: `${LOOPBACK}:${ports[2 * at]}`,
    peer: `http://${LOOPBACK}:${ports[2 * at + 1]}`,
  }));
  const all = members.map(({ node, peer }) => `member-${node}=${peer}`).join(",");
  for (const { node, client, peer } of members)
    servers.start(node, "etcd", [
      ...["--name", `member-${node}`, "--data-dir", "data", "--initial-cluster", all],
      ...["--listen-client-urls", `http://${client}`, "--advertise-client-urls", `http://${client}`],
      ...["--listen-peer-urls", peer, "--initial-advertise-peer-urls", peer],
    ]);
  for (const { client } of members) await servers.untilReady(() => checkHealth(client), signal);
  const endpoints = members.map(({ client }) => client).join(",");
  return { words: ["--driver", "etcd", "--endpoint", endpoints, "--consistency", "LOCAL_QUORUM"] };
}

/** A member is healthy once it has a leader. */
async function checkHealth(endpoint: string): Promise<void> {
  const reply = await fetch(`http://${endpoint}/health`, { signal: AbortSignal.timeout(PROBE_TIMEOUT_MS) });
  const text = await reply.text();
  if (!reply.ok) throw new Error(`${endpoint} answers ${text}`);
}

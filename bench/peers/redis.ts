/** A primary and two replicas of Redis that flush every write, from the `redis-server` on the PATH. */
import { RedisSocket } from "../drivers/redis-socket.js";
import { drawPorts, LOOPBACK, NODES, type Servers, versionOf } from "./servers.js";
import type { Access, MissingStore, Store } from "./store.js";

const NAME = "Redis";
const PROBE_TIMEOUT_MS = 5_000;
const SETTINGS = [
  ...["--bind", LOOPBACK, "--appendonly", "yes", "--appendfsync", "always"],
  // Snapshots and rewrites would fork processes that work during the turns of other stores.
  ...["--save", "", "--auto-aof-rewrite-percentage", "0"],
  ...["--repl-diskless-sync-delay", "0"],
];

export async function findRedis(): Promise<Store | MissingStore> {
  const version = await versionOf("redis-server", "--version");
  if (version === undefined)
    return {
      name: NAME,
      missing: "no redis-server runs from the PATH. On Debian: apt-get install redis-server",
    };
  const setup =
    "a primary and two replicas, appendfsync always, WAIT 1, no pipelining; the primary alone answers reads";
  return { name: NAME, version, setup, runsOnJvm: false, start };
}

async function start(servers: Servers, signal: AbortSignal): Promise<Access> {
  const ports = await drawPorts(NODES.length);
  for (const [at, node] of NODES.entries()) {
    const role = at === 0 ? [] : ["--replicaof", LOOPBACK, String(ports[0])];
    servers.start(node, "redis-server", ["--port", String(ports[at]), ...SETTINGS, ...role]);
  }
  const primary = `${LOOPBACK}:${ports[0]}`;
  await servers.untilReady(() => checkReplicas(primary), signal);
  return { words: ["--driver", "redis-unpipelined", "--endpoint", primary, "--write-consistency", "2"] };
}

async function checkReplicas(primary: string): Promise<void> {
  const socket = await RedisSocket.open(primary, PROBE_TIMEOUT_MS);
  try {
    const online = String(await socket.ask(["INFO", "replication"])).match(/state=online/g)?.length ?? 0;
    if (online < NODES.length - 1) throw new Error(`${online} of its replicas are online`);
  } finally {
    socket.close();
  }
}

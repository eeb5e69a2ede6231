/**
 * Three nodes of Cassandra 5.0, from a folder of jars. The jars come without scripts and settings, so both are here.
 * The nodes differ in their addresses and share their ports, because clients expect one port for all nodes.
 */
import { readdirSync, writeFileSync } from "node:fs";
import { createRequire } from "node:module";
import { delimiter, join, resolve } from "node:path";
import { pathToFileURL } from "node:url";
import { stringify } from "yaml";
import { clientOptions, KEYSPACE, loadedPackage, PACKAGE } from "../drivers/cassandra.js";
import { OPERATION_TIMEOUT_MS } from "../side-by-side.js";
import { drawPorts, NODES, type Servers, versionOf } from "./servers.js";
import type { Access, MissingStore, Store } from "./store.js";

const NAME = "Cassandra";
const HEAP = "2G";
const GET_JARS = "mvn -f bench/peers/cassandra.pom.xml dependency:copy-dependencies -DoutputDirectory=";

/** Cassandra reaches into these parts of Java. */
const OPENED = [
  ...["io", "lang", "lang.module", "lang.reflect", "net", "nio", "util", "util.concurrent"].map(
    (name) => `java.base/java.${name}`,
  ),
  ...["loader", "math", "misc", "module", "ref", "reflect", "util.jar"].map(
    (name) => `java.base/jdk.internal.${name}`,
  ),
  "java.base/java.util.concurrent.atomic",
  "java.base/sun.nio.ch",
  "java.management.rmi/com.sun.jmx.remote.internal.rmi",
  "java.management/com.sun.jmx.remote.security",
  "java.rmi/sun.rmi.registry",
  "java.rmi/sun.rmi.server",
  "java.sql/java.sql",
  "jdk.management/com.sun.management.internal",
];

/** Without a file, the logger would write every debug message, which takes time. */
const LOGGING = `<configuration>
  <appender name="OUT" class="ch.qos.logback.core.ConsoleAppender">
    <encoder><pattern>%level %date %msg%n</pattern></encoder>
  </appender>
  <root level="WARN"><appender-ref ref="OUT"/></root>
</configuration>
`;

interface Installation {
  readonly folder: string;
  /** The jar with which Cassandra measures the size of objects. */
  readonly agent: string;
  readonly driver: Awaited<ReturnType<typeof loadedPackage>>;
}

interface Ports {
  readonly client: number;
  readonly peer: number;
}

/** @param given the folder with the jars, if the user named one */
export async function findCassandra(given: string | undefined): Promise<Store | MissingStore> {
  const lacks = (missing: string): MissingStore => ({ name: NAME, missing });
  if (given === undefined)
    return lacks(
      `name the folder of its jars with --cassandra DIR, a whole path. To fill it: ${GET_JARS}DIR`,
    );
  const folder = resolve(given);
  const jars = jarsAmong(filesIn(folder));
  if (jars === undefined) return lacks(`its jars are not in ${folder}. To get them: ${GET_JARS}${folder}`);
  const java = await versionOf("java", "-version");
  if (java === undefined || !/^1[17]\b/.test(java))
    return lacks(
      `it needs Java 11 or 17, and the PATH has ${java ?? "none"}. On Debian: apt-get install openjdk-17-jre-headless`,
    );
  const driver = await loadedPackage(async () => {
    const require = createRequire(import.meta.url);
    return require(require.resolve(PACKAGE, { paths: [folder, import.meta.dirname] }));
  }).catch(() => undefined);
  if (driver === undefined)
    return lacks(`its client is not installed. To get it: npm install --prefix ${folder} ${PACKAGE}@4`);
  return {
    name: NAME,
    version: jars.version,
    setup: `three replicas, LOCAL_QUORUM; two replicas flush a write before the answer (commitlog_sync: batch); Java ${java}, G1, heaps of ${HEAP}`,
    runsOnJvm: true,
    start: (servers, signal) => start({ folder, agent: jars.agent, driver }, servers, signal),
  };
}

/** Returns undefined unless the files include Cassandra and its agent. */
export function jarsAmong(files: readonly string[]): { version: string; agent: string } | undefined {
  const [version] = files.flatMap((file) => /^cassandra-all-(\d.*)\.jar$/.exec(file)?.[1] ?? []);
  const agent = files.find((file) => /^jamm-.*\.jar$/.test(file));
  return version === undefined || agent === undefined ? undefined : { version, agent };
}

/** The content of a node's cassandra.yaml. What it does not name has Cassandra's default. */
export function settingsOf(node: number, ports: Ports) {
  const seeds = NODES.map((seed) => `${addressOf(seed)}:${ports.peer}`).join(",");
  const timeout = `${OPERATION_TIMEOUT_MS}ms`;
  return {
    cluster_name: "bench",
    partitioner: "org.apache.cassandra.dht.Murmur3Partitioner",
    endpoint_snitch: "SimpleSnitch",
    // Seeds with tokens of their own can all start at the same time. Each gets a third of the ring.
    seed_provider: [
      { class_name: "org.apache.cassandra.locator.SimpleSeedProvider", parameters: [{ seeds }] },
    ],
    auto_bootstrap: false,
    num_tokens: 1,
    initial_token: String((BigInt(node - 1) * 2n ** 64n) / BigInt(NODES.length) - 2n ** 63n + 1n),
    listen_address: addressOf(node),
    rpc_address: addressOf(node),
    storage_port: ports.peer,
    native_transport_port: ports.client,
    commitlog_sync: "batch",
    // An operation may take as long as at the other stores.
    read_request_timeout: timeout,
    write_request_timeout: timeout,
    request_timeout: timeout,
  };
}

async function start(installation: Installation, servers: Servers, signal: AbortSignal): Promise<Access> {
  const [client = 0, peer = 0] = await drawPorts(2);
  for (const node of NODES) {
    const home = servers.folderOf(node);
    writeFileSync(
      join(home, "cassandra.yaml"),
      stringify(settingsOf(node, { client, peer }), { version: "1.1" }),
    );
    writeFileSync(join(home, "logback.xml"), LOGGING);
    servers.start(node, "java", javaWords(installation, home));
  }
  const endpoints = NODES.map((node) => `${addressOf(node)}:${client}`);
  // The nodes are asked one after the other, because changes of the schema must not overlap.
  for (const endpoint of endpoints)
    await servers.untilReady(() => writeToAll(installation, endpoint), signal);
  const modules = [join(installation.folder, "node_modules"), process.env.NODE_PATH ?? []].flat();
  return {
    words: ["--driver", "cassandra", "--endpoint", endpoints.join(","), "--consistency", "LOCAL_QUORUM"],
    env: { NODE_PATH: modules.join(delimiter) },
  };
}

function javaWords({ agent, folder }: Installation, home: string): string[] {
  return [
    ...[`-Xms${HEAP}`, `-Xmx${HEAP}`, "-XX:+UseG1GC", "-XX:+PerfDisableSharedMem"],
    `-javaagent:${join(folder, agent)}`,
    ...OPENED.map((name) => `--add-opens=${name}=ALL-UNNAMED`),
    "-Djava.net.preferIPv4Stack=true",
    // Libraries unpack native code there, and a JVM that is killed does not remove it.
    ...[`-Djava.io.tmpdir=${home}`, `-Djna.tmpdir=${home}`],
    `-Dlogback.configurationFile=${join(home, "logback.xml")}`,
    `-Dcassandra.config=${pathToFileURL(join(home, "cassandra.yaml"))}`,
    `-Dcassandra.storagedir=${home}`,
    "-Dcassandra-foreground=yes",
    "-Dcassandra.skip_wait_for_gossip_to_settle=0",
    ...["-cp", join(folder, "*"), "org.apache.cassandra.service.CassandraDaemon"],
  ];
}

/**
 * Creates the keyspace with three replicas, where the load tool would create it with one. A write at ALL then shows that
 * all three are there.
 */
async function writeToAll({ driver }: Installation, endpoint: string): Promise<void> {
  const client = new driver.Client(clientOptions({ endpoints: [endpoint] }));
  const terms = { consistency: driver.types.consistencies.all, readTimeout: OPERATION_TIMEOUT_MS };
  try {
    await client.connect();
    const { rowLength } = await client.execute("SELECT peer FROM system.peers", [], terms);
    if (rowLength < NODES.length - 1) throw new Error(`a node knows ${rowLength} of the others`);
    for (const query of [
      `CREATE KEYSPACE IF NOT EXISTS ${KEYSPACE} WITH replication = {'class': 'SimpleStrategy', 'replication_factor': ${NODES.length}}`,
      `CREATE TABLE IF NOT EXISTS ${KEYSPACE}.ready (key text PRIMARY KEY)`,
      `INSERT INTO ${KEYSPACE}.ready (key) VALUES ('ready')`,
    ])
      await client.execute(query, [], terms);
  } finally {
    await client.shutdown();
  }
}

function addressOf(node: number): string {
  return `127.0.0.${node}`;
}

function filesIn(folder: string): string[] {
  try {
    return readdirSync(folder);
  } catch {
    return [];
  }
}

/**
 * The cluster layout that a configuration describes. A node without a member list is a cluster of its own. It draws the
 * cluster's id at its first start and keeps it in the data folder, because all data there belongs to that cluster. The folder also
 * remembers whether the node has founded that cluster, has had a store of it, or waits to rejoin it.
 */
import { randomBytes } from "node:crypto";
import { existsSync, readdirSync, writeFileSync } from "node:fs";
import { readFile, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { textOfFile } from "../../codec/index.js";
import { cannotRead, codeOf, createOnce, makeFolder, withWayOut } from "../../runtime/node/index.js";
import { createLayout, type Layout, LayoutError, type Member } from "../../topology/index.js";
import { ConfigError } from "./layers.js";
import type { ClusterConfig, ListenerName, ServerConfig } from "./server-config.js";
import { announcedAddress } from "./sole-node.js";

const ID_FILE = "cluster-id";
/** When the node of this folder has founded a cluster, in milliseconds since 1970. See `claimCheck`. */
export const FOUNDING_FILE = "founding";
/** Of a node that joined a cluster. */
export const JOINED_FILE = "joined-layout";
/** Has the id that the node was given with `--rejoin`. */
const REJOIN_FILE = "rejoin";
/** This file tells a folder whose stores were deleted from one whose first start was interrupted. */
const HAD_STORE_FILE = "had-store";

/**
 * Whether the node waits for the other members, by its configuration or by an earlier start. A service manager may start it again
 * without the option. Rejects if the folder was begun for another cluster.
 */
export async function keptRejoining({ cluster, dataFolder, isRejoining }: ServerConfig): Promise<boolean> {
  const file = join(dataFolder, REJOIN_FILE);
  if (!existsSync(file)) {
    if (!isRejoining || hasStore(dataFolder)) return isRejoining;
    await createFolder(dataFolder);
    createOnce(file, `${cluster.id}\n`);
    return true;
  }
  const kept = (await readFile(file, "utf8")).trim();
  if (isRejoining && kept !== "" && kept !== cluster.id)
    throw new Error(
      `${dataFolder} was begun with --rejoin ${kept}, and not with ${cluster.id}; nothing was changed: if the first id was mistyped, empty the data folder, and start again`,
    );
  return true;
}

/**
 * Notes in `folder` that a node has opened its store. It never rejects, because the next start tries again.
 *
 * @param folder the data folder of a single node, or that of the host of a core
 */
export async function noteStore(folder: string, nodeFolder: string): Promise<void> {
  const file = join(folder, HAD_STORE_FILE);
  if (existsSync(file) || !hasStore(nodeFolder)) return;
  await writeFile(file, "", { flush: true }).catch(() => undefined);
}

/**
 * Rejects if nodes without a member list have lost all their stores, and would begin their cluster anew under its former id. They would
 * find no old key and take writes, and a member that dials them would not be taken for one of another cluster.
 *
 * @param folder the data folder of a single node, or that of a host with cores
 * @param nodeFolders those of the nodes that are to run
 */
export async function refuseLostStores(
  folder: string,
  nodeFolders: readonly string[],
  configuredId: string | undefined,
): Promise<void> {
  if (!hadStore(folder) || nodeFolders.some(hasStore)) return;
  refuseJoined(folder);
  if (nodeFolders.every((each) => existsSync(join(each, REJOIN_FILE)))) return;
  const bytes = await readFile(join(folder, ID_FILE)).catch(() => undefined);
  const id = bytes === undefined ? configuredId : textOfFile(bytes, "replace").trim();
  if (id === undefined || id === "" || (configuredId ?? id) !== id) return;
  throw new Error(
    `the data folder ${folder} has had data of cluster ${id}, and has no store any more; nothing was changed: if the cluster has ` +
      `other members, add --rejoin ${id}, and they fill it. To begin a new cluster, move the files of ${folder} aside`,
  );
}

/** The folder of a single node has a mark even if an earlier version has made it. */
function hadStore(folder: string): boolean {
  return [HAD_STORE_FILE, "mark"].some((name) => existsSync(join(folder, name)));
}

/**
 * Whether every start on the folder has failed before a node ran, as when a port was in use.
 * @param folder the data folder of a single node, or that of a host with cores
 */
export function hasNeverRun(folder: string): boolean {
  return !hadStore(folder) && !hasStore(folder) && !hasStore(join(folder, "core-1"));
}

/** These may be in the folder of a store that is gone, or on a new volume. */
const NO_DATA = /^(?:LOCK|LOG|LOG\.old|lost\+found|\..*)$/;

/** A store that cannot be looked at counts, because the node says what is wrong with it. */
export function hasStore(nodeFolder: string): boolean {
  const store = join(nodeFolder, "store");
  try {
    return readdirSync(store).some((name) => !NO_DATA.test(name));
  } catch {
    return existsSync(store);
  }
}

/** The configured id of the cluster, or else the one in the data folder. It may create the folder. See also `refuseLostStores`. */
export async function clusterIdOf({ cluster, dataFolder, isRejoining }: ServerConfig): Promise<string> {
  if (cluster.kind === "single" && !isRejoining) await refuseLostStores(dataFolder, [dataFolder], cluster.id);
  if (cluster.id === undefined) return await keptClusterId(dataFolder);
  if (cluster.kind === "single") await storeGivenClusterId(dataFolder, cluster.id);
  return cluster.id;
}

/** Keeps a configured id in a new folder. An operator gives the id once to bring a first node back, and the next start may lack it. */
export async function storeGivenClusterId(dataFolder: string, id: string): Promise<void> {
  await createFolder(dataFolder);
  if (!isUsed(dataFolder) && !existsSync(join(dataFolder, JOINED_FILE))) createIdFile(dataFolder, id, false);
}

/** The cluster id that is stored in a data folder. Where there is none, it draws one and creates the folder. */
export async function keptClusterId(dataFolder: string): Promise<string> {
  const file = join(dataFolder, ID_FILE);
  await createFolder(dataFolder);
  refuseJoined(dataFolder);
  await checkIdFile(dataFolder);
  const drawn = `cluster-${randomBytes(8).toString("hex")}`;
  return createIdFile(dataFolder, drawn, true) ? drawn : await readIdFile(file);
}

/** A node that has joined a cluster must not begin one. */
function refuseJoined(dataFolder: string): void {
  if (existsSync(join(dataFolder, JOINED_FILE)))
    throw new Error(
      `the node of ${dataFolder} has joined a cluster; nothing was changed: start it with --join and the address of any other member`,
    );
}

/** Rejects if a folder has data and has lost the id of its cluster, or if the file with the id cannot be used. It only reads. */
export async function checkIdFile(dataFolder: string): Promise<void> {
  const file = join(dataFolder, ID_FILE);
  if (existsSync(file)) await readIdFile(file);
  else if (isUsed(dataFolder))
    throw new Error(
      `${file} is missing, and the folder has data in it; nothing was changed: put it back, write the id of the cluster that ` +
        "the data belongs to there, or set cluster.id",
    );
}

async function readIdFile(file: string): Promise<string> {
  const bytes = await readFile(file).catch((error: unknown) => {
    throw cannotRead(file, error);
  });
  const kept = textOfFile(bytes, "replace").trim();
  if (kept !== "") return kept;
  throw new Error(
    `${file} is empty: write the id of the cluster that the data belongs to, or set cluster.id`,
  );
}

function isUsed(dataFolder: string): boolean {
  return ["store", "core-1"].some((name) => existsSync(join(dataFolder, name)));
}

/** Returns false if the file exists. */
function createIdFile(dataFolder: string, id: string, isFounding: boolean): boolean {
  const file = join(dataFolder, ID_FILE);
  if (existsSync(file)) return false;
  try {
    // The founding file comes first: after a crash, a start that finds the id would not write it.
    if (isFounding) writeFileSync(join(dataFolder, FOUNDING_FILE), `${Date.now()}\n`, { flush: true });
    return createOnce(file, `${id}\n`);
  } catch (error) {
    throw new Error(`${file} cannot be written (${withWayOut(error)})`, { cause: error });
  }
}

/** The id that a cluster of one node has kept in this folder. Undefined if there is none, or if a start that failed has only drawn it. */
export async function clusterIdInFolder(dataFolder: string): Promise<string | undefined> {
  if (existsSync(join(dataFolder, FOUNDING_FILE)) && hasNeverRun(dataFolder)) return undefined;
  return existsSync(join(dataFolder, ID_FILE)) ? await keptClusterId(dataFolder) : undefined;
}

/** Rejects with a message that says why the folder cannot be used. */
export async function createFolder(folder: string): Promise<void> {
  try {
    makeFolder(folder);
  } catch (error) {
    // The system says "file exists" where the path names a file. What helps the reader is that it is no folder.
    const isFile = codeOf(error) === "EEXIST";
    const why = isFile ? "it is not a folder" : withWayOut(error);
    throw new Error(`the data folder ${folder} cannot be used: ${why}`, { cause: error });
  }
}

/** Throws `ConfigError` when the members do not make a valid layout. */
export function layoutOf(
  config: ServerConfig,
  cluster: Exclude<ClusterConfig, { kind: "join" }>,
  clusterId: string,
  ports: Readonly<Record<ListenerName, number>>,
): Layout {
  const members = cluster.kind === "members" ? cluster.members : [soleMember(config, cluster, ports)];
  try {
    return createLayout({
      clusterId,
      partitionCount: cluster.partitions,
      replicasPerRegion: cluster.replicas,
      members,
    });
  } catch (error) {
    if (error instanceof LayoutError) throw new ConfigError([`cluster: ${error.message}`]);
    throw error;
  }
}

function soleMember(
  config: ServerConfig,
  { region, zone, host }: Extract<ClusterConfig, { kind: "single" }>,
  ports: Readonly<Record<ListenerName, number>>,
): Member {
  const announced = (name: ListenerName): string =>
    announcedAddress({ host: config.listen[name].host, port: ports[name] }, config.announce);
  return {
    number: 1,
    nodeId: config.nodeId,
    region,
    zone,
    host,
    clientAddress: announced("client"),
    peerAddress: announced("peer"),
    adminAddress: announced("admin"),
  };
}

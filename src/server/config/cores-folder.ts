/**
 * The data folder of a host that runs a node on each of several cores. It has a file with the number of cores, and a
 * folder for each node. Each node holds its own part of the data, so the number is fixed at the first start: with fewer
 * nodes, some of the data would be out of reach.
 *
 *     DATA/cores        4
 *     DATA/cluster-id   if the host has begun its cluster
 *     DATA/had-store    if one of its nodes has opened a store
 *     DATA/core-1 …     what a node stores: see `runtime/node`
 *     DATA/core-2.left  if that node is no member any more. It says whether the node has saved every row
 */
import { existsSync } from "node:fs";
import { readFile, writeFile } from "node:fs/promises";
import { dirname, join } from "node:path";
import { textOfFile } from "../../codec/index.js";
import { cannotRead, codeOf, createOnce, withWayOut } from "../../runtime/node/index.js";
import {
  checkIdFile,
  clusterIdInFolder,
  createFolder,
  JOINED_FILE,
  keptClusterId,
  noteStore,
  refuseLostStores,
  storeGivenClusterId,
} from "./cluster-layout.js";
import type { CoresConfig } from "./host-config.js";
import type { Settings } from "./schema.js";

/** An operator makes this file in the folder of a removed node to have every row saved. */
export const QUARANTINE_ALL = "quarantine-all";
const CORES_FILE = "cores";
const LEFT_SUFFIX = ".left";
const FIRST_NODE = "core-1";
/** What the folder of a single node has from its first start on. */
const NODE_ENTRIES = ["store", "mark"];

/**
 * Returns the complete settings of each node, and creates the folder at the first start. Rejects when the folder
 * belongs to a single node or to another number of cores, or would begin its cluster a second time; then nothing was changed.
 *
 * A node that is no member any more is left out. No member dials it, so it might never hear of its removal again, and take writes.
 * It runs once more if an operator has since asked it to save every row.
 */
export async function openCoresFolder(config: CoresConfig): Promise<readonly Settings[]> {
  const { isNew, kept } = await checkCoresFolder(config);
  if (isNew) await claim(config.dataFolder, config.nodes.length);
  const id = await clusterIdOfHost(config);
  for (const { data = "" } of kept) await noteCoreStore(data);
  return kept.map((node) => ({ ...node, cluster: { ...node.cluster, id } }));
}

/** The checks of `openCoresFolder` that only read. Resolves with whether no host has begun the folder, and with the nodes that are to run. */
export async function checkCoresFolder({
  clusterId,
  dataFolder,
  membership,
  nodes,
}: CoresConfig): Promise<{ readonly isNew: boolean; readonly kept: readonly Settings[] }> {
  const made = await readCores(dataFolder);
  if (made === undefined && NODE_ENTRIES.some((name) => existsSync(join(dataFolder, name))))
    throw new Error(
      `the data folder ${dataFolder} is that of a single node: start it without --cores, or take an empty folder`,
    );
  if (made !== undefined && made !== nodes.length)
    throw new Error(
      `the data folder ${dataFolder} was made with ${made} cores, not ${nodes.length}: start it with --cores ${made}, ` +
        "or take an empty folder; the number of cores of a folder cannot be changed",
    );
  if (membership === "own" && nodes.some(hasCoreJoined))
    throw new Error(
      `the nodes of ${dataFolder} have joined a cluster; nothing was changed: start the host with --join, the address of a member on another host, and --node with its name. If there is no other host, start it at its former addresses, and give --join one of them`,
    );
  const haveLeft = await Promise.all(nodes.map(({ data = "" }) => hasLeftForGood(data)));
  const kept = nodes.filter((_, at) => haveLeft[at] === false);
  if (kept.length === 0)
    throw new Error(
      `no node of the data folder ${dataFolder} is a member of its cluster any more: see with "atoll admin quarantine list --data ${dataFolder}" whether they have left writes, and take an empty folder`,
    );
  if (membership === "own" && clusterId === undefined) await checkIdFile(dataFolder);
  const folders = kept.map(({ data = "" }) => data);
  if (membership === "own" && kept.every(({ rejoin }) => rejoin === undefined))
    await refuseLostStores(dataFolder, folders, clusterId);
  return { isNew: made === undefined, kept };
}

/** Whether an operator has asked for every row of the node with this folder. The file in the folder of a host counts for all its cores. */
export function savesEveryRow(folder: string): boolean {
  const isAskedIn = (asked: string): boolean => existsSync(join(asked, QUARANTINE_ALL));
  const host = dirname(folder);
  return isAskedIn(folder) || (existsSync(join(host, CORES_FILE)) && isAskedIn(host));
}

/** Whether the node has left, and has saved every row if an operator has asked for that. */
async function hasLeftForGood(coreFolder: string): Promise<boolean> {
  const left = `${coreFolder}${LEFT_SUFFIX}`;
  if (!existsSync(left)) return false;
  if (!savesEveryRow(coreFolder)) return true;
  return (await readFile(left, "utf8").catch(() => "")) === QUARANTINE_ALL;
}

/** Whether the node of this core has joined a cluster at an earlier start. */
export function hasCoreJoined({ data = "" }: Settings): boolean {
  return existsSync(join(data, JOINED_FILE));
}

/** Notes in the folder of the host that the node of a core has a store, if it has one. Never rejects. */
export async function noteCoreStore(coreFolder: string): Promise<void> {
  await noteStore(dirname(coreFolder), coreFolder);
}

/** Notes that the node of a core is no member any more, and has saved what only it had. Never rejects: the next start tries again. */
export async function noteCoreLeft(coreFolder: string): Promise<void> {
  const saved = savesEveryRow(coreFolder) ? QUARANTINE_ALL : "";
  await writeFile(`${coreFolder}${LEFT_SUFFIX}`, saved, { flush: true }).catch(() => undefined);
}

/** Rejects when the folder belongs to a host with several cores, and not to a single node. */
export async function refuseCoresFolder(dataFolder: string): Promise<void> {
  const made = await readCores(dataFolder);
  if (made === undefined) return;
  throw new Error(
    `the data folder ${dataFolder} is that of a host with ${made} cores: start it with --cores ${made}, or take another folder`,
  );
}

/** Undefined for a host that joins and has not begun a cluster itself: each of its nodes keeps the id that it is told. */
async function clusterIdOfHost(config: CoresConfig): Promise<string | undefined> {
  const { clusterId, dataFolder, membership } = config;
  if (membership === "list") return clusterId;
  if (membership === "join") return clusterId ?? (await clusterIdInFolder(dataFolder));
  if (clusterId === undefined) return await keptClusterId(dataFolder);
  await storeGivenClusterId(dataFolder, clusterId);
  return clusterId;
}

async function claim(dataFolder: string, cores: number): Promise<void> {
  await createFolder(dataFolder);
  const file = join(dataFolder, CORES_FILE);
  let isFirst: boolean;
  try {
    isFirst = createOnce(file, `${cores}\n`);
  } catch (error) {
    throw new Error(`${file} cannot be written (${withWayOut(error)})`, { cause: error });
  }
  if (!isFirst)
    throw new Error(
      `the data folder ${dataFolder} was just begun by another host: give this one a folder of its own`,
    );
}

/** Undefined when the folder has no such file. */
async function readCores(dataFolder: string): Promise<number | undefined> {
  const file = join(dataFolder, CORES_FILE);
  let text: string;
  try {
    text = textOfFile(await readFile(file), "replace").trim();
  } catch (error) {
    const code = codeOf(error);
    // Without a folder here there is nothing to read. `createFolder` reports a path that cannot be one.
    if (code !== "ENOENT" && code !== "ENOTDIR") throw cannotRead(file, error);
    if (!existsSync(join(dataFolder, FIRST_NODE))) return undefined;
    throw new Error(
      `${file} is missing, and the folder is that of a host with several cores; nothing was changed: put it back, or write ` +
        "the number of its core-… folders there",
    );
  }
  if (/^[1-9]\d?$/.test(text)) return Number(text);
  throw new Error(`${file} should hold the number of cores that the folder was made with: write it there`);
}

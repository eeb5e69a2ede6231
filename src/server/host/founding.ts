/**
 * Notices when a node founds a cluster by mistake. With neither a member list nor `--join`, an empty data folder makes it a cluster of
 * its own. If it had joined others and its disk was lost, that is wrong: clients that start anew could take the empty cluster for
 * the former one, and leave their writes there. The former members still dial its address, so the node ends when one does, and does
 * not start again before somebody has decided. The nodes of a host with several cores found a cluster together, and share one file.
 */
import { renameSync, writeFileSync } from "node:fs";
import { readFile } from "node:fs/promises";
import { basename, join } from "node:path";
import type { Log, PeerHello } from "../../runtime/index.js";
import type { Layout } from "../../topology/index.js";
import { FOUNDING_FILE, hasNeverRun } from "../config/cluster-layout.js";
import type { ServerConfig } from "../config/server-config.js";

/**
 * Members dial every two seconds. Later, the cluster has data of its own, and another one that dials it has an address that was given
 * away.
 */
const FOUNDING_MS = 10 * 60_000;
const CLAIMED = "claimed by cluster ";

/** Returns why a node that hears this peer has to end. Undefined if it may go on. */
export type ClaimCheck = (hello: PeerHello, layout: Layout) => string | undefined;

/**
 * Rejects if the node has ended for this reason before. Call it once the folder has the id of the cluster.
 *
 * @param hostFolder see `AtollServerOptions.foundingHostFolder`
 */
export async function claimCheck(
  { cluster, dataFolder }: ServerConfig,
  hostFolder: string | undefined,
  log: Log,
): Promise<ClaimCheck> {
  const isAlone = cluster.kind === "single" && cluster.id === undefined;
  if (!isAlone && hostFolder === undefined) return () => undefined;
  const founders = cluster.kind === "members" ? cluster.members.length : 1;
  const file = join(hostFolder ?? dataFolder, FOUNDING_FILE);
  const note = (line: string): void => {
    // The cores of a host write at the same time, and their own folders may not exist yet.
    const partial = `${file}.${basename(dataFolder)}.partial`;
    try {
      writeFileSync(partial, `${line}\n`, { flush: true });
      renameSync(partial, file);
    } catch (error) {
      log.error({ file, error: String(error) }, "the state of the founding could not be written");
    }
  };
  let foundedAtMs = Number.parseInt(await unclaimedText(dataFolder, hostFolder), 10);
  // No member could dial the node during starts that failed, so the time counts from this one.
  if (!Number.isNaN(foundedAtMs) && hasNeverRun(hostFolder ?? dataFolder)) {
    foundedAtMs = Date.now();
    note(String(foundedAtMs));
  }
  const isFounding = (): boolean => {
    const ageMs = Date.now() - foundedAtMs;
    return ageMs >= 0 && ageMs < FOUNDING_MS;
  };
  return ({ clusterId, nodeId }, layout) => {
    if (clusterId === layout.clusterId || !isFounding()) return undefined;
    if (layout.members.some(({ number }) => number > founders)) return undefined;
    const claimant = `${clusterId} (${nodeId})`;
    note(`${CLAIMED}${claimant}`);
    return reasonOf(claimant, file, hostFolder);
  };
}

/** What the founding file says; empty without one. Rejects if another cluster has claimed the node. It only reads. */
export async function unclaimedText(dataFolder: string, hostFolder?: string): Promise<string> {
  const file = join(hostFolder ?? dataFolder, FOUNDING_FILE);
  const text = await readFile(file, "utf8").catch(() => "");
  if (text.startsWith(CLAIMED))
    throw new Error(reasonOf(text.slice(CLAIMED.length).trim(), file, hostFolder));
  return text;
}

/** @param claimant the id of the other cluster, and that of its node in brackets */
function reasonOf(claimant: string, file: string, hostFolder: string | undefined): string {
  const wayBack =
    hostFolder === undefined
      ? "empty the folder again, and start it with --join, the peer port of another member, and --node with its name"
      : `empty ${hostFolder} again, and start it with --join, the peer port of a member on another host, and --node with its name. If it was the first host and the others have no majority, start the host with --rejoin ${claimant.slice(0, claimant.lastIndexOf(" ("))}`;
  return (
    `a node of cluster ${claimant} has a member at this node's address, and this one has founded a cluster of its own, because its data ` +
    `folder was empty. If it is that member, ${wayBack}. If it is to be a new cluster, or clients have written here meanwhile, ` +
    `delete ${file} and start it again`
  );
}

/** A whole backup, and the increments that were built on it to keep it current. */

import { failed } from "../../failure.js";
import { type FollowedFolder, WHOLE } from "../format/followed-folder.js";
import { MANIFEST, type Manifest, openBackup } from "../format/manifest.js";
import { momentsOf } from "../format/moments.js";
import { segmentFault } from "../format/segment-reading.js";
import type { BackupBase } from "./create-backup.js";
import { isMergeable } from "./merge-backups.js";

/** A whole backup, and what builds on it. */
export interface Chain {
  readonly generation: string;
  /** The whole backup first. */
  readonly links: Link[];
  /** Merged backups whose parts are still there. The smaller ones first: what those replace must never outlast them. */
  readonly replaced: Manifest[];
  /** What the next increment builds on. */
  base: BackupBase;
  /** When the whole backup was done, by the clocks of the cluster or of this machine: by the one that was behind. */
  readonly wholeAtMs: number;
}

/** A backup of the chain, as far as it matters for what is to be done with it. */
export interface Link {
  readonly name: string;
  readonly id: string;
  readonly sinceId: string | undefined;
  readonly moments: number;
  readonly isMergeable: boolean;
}

/** Of a whole backup that nothing builds on yet. */
export function chainOf(generation: string, whole: Manifest): Chain {
  return {
    generation,
    links: [linkOf(WHOLE, whole)],
    replaced: [],
    base: { manifest: whole, folder: `../${WHOLE}` },
    wholeAtMs: Math.min(endOf(whole), Date.parse(whole.finishedAt)),
  };
}

export function linkOf(name: string, manifest: Manifest): Link {
  return {
    name,
    id: manifest.id,
    sinceId: manifest.since?.id,
    moments: momentsOf(manifest).length,
    isMergeable: isMergeable(manifest),
  };
}

function endOf(manifest: Manifest): number {
  return Date.parse(momentsOf(manifest).at(-1)?.at ?? "");
}

/**
 * The chain as it is on the disk: from the whole backup on, each that builds on the one before.
 * @throws CommandFailure if one of its backups is damaged or missing
 */
export async function readChain(
  folder: FollowedFolder,
  generation: string,
  key: Buffer | undefined,
): Promise<Chain> {
  const read = async (name: string): Promise<Manifest> =>
    (await openBackup(folder.backup(generation, name), key)).manifest;
  const chain = chainOf(generation, await read(WHOLE));
  const names = await folder.backups(generation);
  const links: Link[] = [];
  const replaced = new Set<string>();
  for (const name of names.filter((each) => each !== WHOLE)) {
    const manifest = await read(name);
    links.push(linkOf(name, manifest));
    for (const each of manifest.replaces ?? []) replaced.add(each);
    if (manifest.replaces?.some((each) => names.includes(each)) === true) chain.replaced.push(manifest);
  }
  chain.replaced.sort((a, b) => momentsOf(a).length - momentsOf(b).length);
  const left = links.filter(({ name }) => !replaced.has(name));
  for (let last = chain.links[0]; last !== undefined;) {
    const { id } = last;
    last = left.find(({ sinceId }) => sinceId === id);
    if (last === undefined) break;
    chain.links.push(last);
    chain.base = { manifest: await read(last.name), folder: `../${last.name}` };
  }
  const lost = (await folder.withoutManifests(generation)).find((name) => !replaced.has(name));
  if (lost !== undefined)
    throw failed(`the ${MANIFEST} of ${folder.backup(generation, lost).path} is missing`);
  const reached = new Set(chain.links);
  const orphan = left.find((link) => !reached.has(link));
  if (orphan !== undefined)
    throw failed(`${folder.backup(generation, orphan.name).path} builds on a backup that is missing`);
  return chain;
}

/**
 * Looks at the lengths of the segments alone. `atoll backup verify` reads them.
 * @throws CommandFailure for a segment that is missing or cut short
 */
export async function checkSegmentLengths(
  folder: FollowedFolder,
  { generation, links }: Chain,
  key: Buffer | undefined,
): Promise<void> {
  for (const { name } of links) {
    const backup = await openBackup(folder.backup(generation, name), key);
    for (const segment of backup.manifest.segments) {
      const fault = await segmentFault(backup, segment);
      if (fault !== undefined) throw failed(fault.message);
    }
  }
}

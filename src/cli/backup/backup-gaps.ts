/**
 * Finds out which writes a backup lacks, and says so. A cluster may lose writes that an earlier backup has, as with a region. The
 * positions of the two backups show that until the writer is closed. After that, only the replica that was read can tell.
 */
import { basename, dirname, join, posix, resolve } from "node:path";
import type { VersionVector } from "../../causality/index.js";
import type { BackupClient, PartitionMoment, PartitionSink } from "../../client/backup.js";
import { AtollError } from "../../client/index.js";
import { CLUSTER_MARK_BYTES, CodecError, decodeWatch } from "../../codec/index.js";
import { CommandFailure } from "../failure.js";
import { isGeneration } from "./format/followed-folder.js";
import { type BackupMoment, type Manifest, type Part, partOf, type SafeLine } from "./format/manifest.js";
import { momentsOf } from "./format/moments.js";

/** The backup that a new one is compared with. */
export interface EarlierBackup {
  readonly manifest: Manifest;
  /** Where it is, seen from the new one. */
  readonly folder: string;
}

/** The same line, whose parts have these fields, too. */
export function withNotes(line: SafeLine, notesOf: (part: Part) => Partial<Part>): SafeLine {
  const parts = line.parts.map(({ buckets, part }) => ({ buckets, part: { ...part, ...notesOf(part) } }));
  return { ...line, parts };
}

/** The result tells what a part lacks of the earlier backup, and still lacks of those before that one. */
export function lacksSince(
  earlier: EarlierBackup | undefined,
  reader: Pick<NotingReader, "holdsSince">,
): (part: Part) => Pick<Part, "lacks"> {
  if (earlier === undefined) return () => ({});
  const { folder, manifest } = earlier;
  const at = momentsOf(manifest).at(-1)?.at ?? manifest.startedAt;
  return (part) => {
    const before = partOf(manifest, part.partition);
    const lacks: NonNullable<Part["lacks"]> = [];
    for (const lack of before?.lacks ?? []) {
      const held = heldOf(part, lack.position);
      // `heldOf` ignores writers that were closed already. A loss that it never saw stays listed.
      const wasShown = before !== undefined && heldOf(before, lack.position) !== "all";
      if (held === "all" && wasShown) continue;
      const doubt = held === "unknown" ? { isUnsure: true } : {};
      lacks.push({ ...lack, folder: posix.join(folder, lack.folder), ...doubt });
    }
    // A restore puts changes on top of the earlier rows, so only a part with all rows can drop any.
    if (before !== undefined && part.holds === "full" && reader.holdsSince(part) !== true) {
      const { position, unheardRegions = [] } = before;
      const held = reader.holdsSince(part) === false ? "less" : heldOf(part, position);
      if (held === "less") lacks.push({ folder, at, position });
      // Ordinary restarts leave it unknown, too. So only a backup that was taken across a cut is doubted.
      if (held === "unknown" && unheardRegions.length > 0)
        lacks.push({ folder, at, position, isUnsure: true });
    }
    return lacks.length === 0 ? {} : { lacks };
  };
}

/** How much a part has of the writes of an earlier position. A clock forgets the counters of writers that it has closed. */
function heldOf({ partition, position }: Part, earlier: string): "all" | "less" | "unknown" {
  const [now, then] = [clockOf(position, partition), clockOf(earlier, partition)];
  if (now === undefined || then === undefined) return "unknown";
  const missing = then
    .entries()
    .filter(([actor, counter]) => !then.isClosed(actor) && now.counterOf(actor) < counter);
  if (missing.length === 0) return "all";
  return missing.every(([actor]) => now.isClosed(actor) && now.counterOf(actor) === 0) ? "unknown" : "less";
}

/** Undefined: a later version has written the position in another way. */
function clockOf(position: string, partition: number): VersionVector | undefined {
  try {
    return decodeWatch(Buffer.from(position, "base64").subarray(0, -CLUSTER_MARK_BYTES)).get(partition)
      ?.position;
  } catch (thrown) {
    if (thrown instanceof CodecError) return undefined;
    throw thrown;
  }
}

/** How many partitions of an increment have all rows because no log reached back, and not because their replica was behind. */
export function forgottenParts({ parts, since }: Manifest): number {
  const isBehind = ({ lacks = [] }: Part): boolean => lacks.some(({ folder }) => folder === since?.folder);
  return parts.filter((part) => part.holds === "full" && !isBehind(part)).length;
}

/**
 * One sentence for each earlier backup that has writes which this moment lacks.
 * @param path the folder of the backup that has the moment
 */
export function lackLines(moment: BackupMoment | undefined, path: string): readonly string[] {
  // The folders of a backup that is kept current are merged away, and its moments stay.
  const isFollowed = isGeneration(basename(dirname(resolve(path))));
  return (moment?.lacks ?? []).map(({ at, folder, isUnsure = false }) => {
    const name = isFollowed ? `moment ${at}` : `backup ${join(path, folder)} (${at})`;
    const advice = isFollowed
      ? `restore them with --at ${at}, or copy the folder, before --keep is over`
      : "keep that backup, and restore them from it";
    const end = isFollowed ? "--keep is over and the backup is renewed" : "you take a backup without --since";
    return `the earlier ${name} ${isUnsure ? "may have" : "has"} writes that this one lacks: the replicas that were read afterwards were behind it, as after the loss of a region. If that region is only cut off and comes back, there is nothing to do. If it is lost: ${advice}. Restored writes are new ones, so this warning stays until ${end}`;
  });
}

type Reader = Pick<BackupClient, "clusterId" | "partitionCount" | "readPartition">;

/** Reads partitions through a client, and takes note of what their replicas say that they may lack. */
export class NotingReader implements Reader {
  readonly clusterId: string;
  readonly partitionCount: number;
  readonly #client: Reader;
  readonly #moments = new Map<number, PartitionMoment>();

  constructor(client: Reader) {
    this.clusterId = client.clusterId;
    this.partitionCount = client.partitionCount;
    this.#client = client;
  }

  readonly readPartition: Reader["readPartition"] = (partition, selection, sink, patience) => {
    const noting: PartitionSink = {
      begin: (moment) => {
        this.#moments.set(partition, moment);
        return sink.begin(moment);
      },
      take: (frame, runs) => sink.take(frame, runs),
    };
    return this.#client.readPartition(partition, selection, noting, patience);
  };

  /** Whether the replica had all writes of the backup that the part builds on. Undefined: it did not say. */
  holdsSince({ partition }: Part): boolean | undefined {
    return this.#moments.get(partition)?.holdsSince;
  }

  notesOf({ partition }: Part): Pick<Part, "unheardRegions"> {
    const regions = this.#moments.get(partition)?.unheardRegions ?? [];
    return regions.length === 0 ? {} : { unheardRegions: [...regions] };
  }
}

interface RegionQuorums {
  readonly regions: readonly { readonly region: string; readonly partitionsWithoutQuorum: number }[];
}

/** The regions in which a node hears no quorum of some partition. The answer is for a warning, so a node that gives none fails nothing. */
export async function unheardNow(status: () => Promise<RegionQuorums>): Promise<readonly string[]> {
  try {
    const { regions } = await status();
    return regions.filter((each) => each.partitionsWithoutQuorum > 0).map(({ region }) => region);
  } catch (thrown) {
    if (thrown instanceof AtollError || thrown instanceof CommandFailure) return [];
    throw thrown;
  }
}

/** The beginning of a sentence about one or more regions in which too few replicas answered. */
export function unheardText(regions: readonly string[]): string {
  return regions.length === 1
    ? `no quorum of region ${regions[0]} was heard`
    : `no quorums of regions ${regions.join(", ")} were heard`;
}

/** The same backup without what it lacks of moments before this time, in milliseconds since 1970. */
export function withoutLacksBefore(manifest: Manifest, fromMs: number): Manifest {
  const parts = manifest.parts.map((part) => ({
    ...part,
    lacks: part.lacks?.filter(({ at }) => Date.parse(at) >= fromMs),
  }));
  return { ...manifest, parts };
}

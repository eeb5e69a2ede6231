/**
 * Reads the quarantine files in the data folder of a removed node. The server writes them
 * (`server/host/quarantine-file.ts`).
 */
import { readdir } from "node:fs/promises";
import { join } from "node:path";
import * as z from "zod";
import { openLines, textLines } from "../data/text-lines.js";
import { failed } from "../failure.js";

const NAME = /^quarantine(?:-(\d{1,9}))?\.jsonl$/;
/** The folder of a host with `--cores` has this file, and a folder for each of its nodes. */
const CORES_FILE = "cores";
const CORE = /^core-\d+$/;

const common = {
  node: z.string(),
  partition: z.number(),
  bucket: z.string(),
  /** Undefined: the key is no text, and `keyHex` has its bytes. */
  key: z.string().optional(),
  keyHex: z.string().optional(),
  type: z.string(),
  dot: z.string(),
  stamp: z.string().regex(/^\d+$/),
  writtenAt: z.string(),
};

const Line = z.discriminatedUnion("state", [
  z.object({
    ...common,
    state: z.literal("value"),
    encoding: z.enum(["bytes", "text", "msgpack", "json"]),
    data: z.base64(),
    expiresAt: z.string().optional(),
  }),
  z.object({ ...common, state: z.enum(["deleted", "damaged"]) }),
]);

type QuarantinedWrite = z.infer<typeof Line>;

/** Those of each folder, oldest first. Throws `CommandFailure` when there is none at all, and names a folder without one otherwise. */
export async function quarantineFiles(folders: readonly string[]): Promise<readonly string[]> {
  const files = await Promise.all(folders.map(filesIn));
  const lacking = folders
    .filter((_, at) => files[at]?.length === 0)
    .map((folder) => `${folder} has no quarantine file`);
  if (lacking.length === folders.length)
    throw failed(
      lacking.join("; "),
      "A node that was removed from its cluster leaves one in its data folder, if it has writes that no other has.",
    );
  for (const line of lacking) process.stderr.write(`${line}\n`);
  return files.flat();
}

async function filesIn(folder: string): Promise<readonly string[]> {
  let names: readonly string[];
  try {
    names = await readdir(folder);
  } catch (error) {
    throw failed(`cannot read ${folder}: ${error instanceof Error ? error.message : String(error)}`);
  }
  const numbered = names.flatMap((name) => {
    const match = NAME.exec(name);
    return match === null ? [] : [{ name, number: Number(match[1] ?? 1) }];
  });
  const own = numbered.sort((a, b) => a.number - b.number).map(({ name }) => join(folder, name));
  const cores = names.includes(CORES_FILE) ? names.filter((name) => CORE.test(name)).sort() : [];
  const ofCores = await Promise.all(cores.map((core) => filesIn(join(folder, core))));
  return [...own, ...ofCores.flat()];
}

/** Throws `CommandFailure` at the first line that is none. */
export async function* quarantinedWrites(file: string): AsyncGenerator<QuarantinedWrite> {
  for await (const { number, content } of textLines((await openLines(file)).chunks)) {
    const fault = (why: string) => failed(`${file}, line ${number}: ${why}; the file is damaged`);
    if ("fault" in content) throw fault(content.fault);
    let parsed: unknown;
    try {
      parsed = JSON.parse(content.text);
    } catch {
      throw fault("is not JSON");
    }
    const line = Line.safeParse(parsed);
    if (!line.success) throw fault(z.prettifyError(line.error));
    yield line.data;
  }
}

/**
 * The writes of several files as one list. Nodes that were removed together have many of the same writes, and some may have missed the
 * newest one of a key. So each write comes once, and of a register only the one with the highest stamp.
 *
 * A node writes its partitions in ascending order, so only one partition is in memory at a time.
 */
export async function* mergedWrites(
  files: readonly string[],
  isWanted: (write: QuarantinedWrite) => boolean,
): AsyncGenerator<QuarantinedWrite> {
  const readers = files.map(quarantinedWrites);
  try {
    const heads: (QuarantinedWrite | undefined)[] = [];
    for (const reader of readers) heads.push(await nextOf(reader));
    while (heads.some((head) => head !== undefined)) {
      const partition = Math.min(...heads.map((head) => head?.partition ?? Number.POSITIVE_INFINITY));
      const writes = new Map<string, QuarantinedWrite>();
      for (const [at, reader] of readers.entries())
        for (let head = heads[at]; head?.partition === partition; head = heads[at]) {
          if (isWanted(head)) keepNewest(writes, head);
          heads[at] = await nextOf(reader);
        }
      yield* writes.values();
    }
  } finally {
    for (const reader of readers) await reader.return(undefined);
  }
}

async function nextOf(reader: AsyncGenerator<QuarantinedWrite>): Promise<QuarantinedWrite | undefined> {
  const next = await reader.next();
  return next.done === true ? undefined : next.value;
}

/** A damaged row replaces nothing, because nobody knows what it held. */
function keepNewest(writes: Map<string, QuarantinedWrite>, write: QuarantinedWrite): void {
  const { bucket, dot, key, keyHex, stamp, state, type } = write;
  const isReplacing = type === "register" && state !== "damaged";
  const id = JSON.stringify([bucket, type, key, keyHex, ...(isReplacing ? [] : [dot, stamp, state])]);
  const kept = writes.get(id);
  if (kept === undefined || BigInt(kept.stamp) < BigInt(stamp)) writes.set(id, write);
}

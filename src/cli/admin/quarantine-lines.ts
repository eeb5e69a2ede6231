/**
 * Reads the quarantine files in the data folder of a removed node. The server writes them
 * (`server/host/quarantine-file.ts`).
 */
import { readdir } from "node:fs/promises";
import { join } from "node:path";
import * as z from "zod";
import { openLines, textLines } from "../data/text-lines.js";
import { EXIT, failed } from "../failure.js";

const NAME = /^quarantine(?:-(\d{1,9}))?\.jsonl$/;
/** The node is saving its writes, or has failed to. */
const PARTIAL = "quarantine.partial";
/** The folder of a host with `--cores` has such a folder for each of its nodes. */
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
  covers: z.array(z.object({ after: z.number(), last: z.string() })).optional(),
  stamp: z.string().regex(/^\d+$/),
  writtenAt: z.string(),
};

const Line = z.discriminatedUnion("state", [
  z.looseObject({
    ...common,
    state: z.literal("value"),
    encoding: z.enum(["bytes", "text", "msgpack", "json"]),
    data: z.base64(),
    expiresAt: z.string().optional(),
  }),
  z.looseObject({ ...common, state: z.enum(["deleted", "damaged"]) }),
]);

export type QuarantinedWrite = z.infer<typeof Line>;

/** Those of each folder, oldest first. Throws `CommandFailure` when there is none at all, and names a folder without one otherwise. */
export async function quarantineFiles(folders: readonly string[]): Promise<readonly string[]> {
  const files = await Promise.all(folders.map(filesIn));
  const without = folders.filter((_, at) => files[at]?.length === 0);
  const lacking = await Promise.all(without.map(lackText));
  if (lacking.length === folders.length)
    throw failed(
      lacking.join("; "),
      (await Promise.all(folders.map(isDataFolder))).includes(true)
        ? "A node that was removed from its cluster leaves one in its data folder, if it has writes that no other has. It writes the file when it hears of its removal, so start it once, with this version, where it reaches a member."
        : "Name the data folder of the removed node, or a folder with its quarantine file.",
    );
  for (const line of lacking) process.stderr.write(`${line}\n`);
  return files.flat();
}

/** A node of a local cluster has its data folder inside of its own one. */
async function lackText(folder: string): Promise<string> {
  if (await isDataFolder(folder)) return `${folder} has no quarantine file`;
  const inner = join(folder, "data");
  return `${folder} is no data folder${(await isDataFolder(inner)) ? `, but ${inner} is one` : ""}`;
}

async function isDataFolder(folder: string): Promise<boolean> {
  const names = await readdir(folder).catch(() => []);
  return names.some((name) => name === "store" || CORE.test(name));
}

async function filesIn(folder: string): Promise<readonly string[]> {
  let names: readonly string[];
  try {
    names = await readdir(folder);
  } catch (error) {
    throw failed(`cannot read ${folder}: ${error instanceof Error ? error.message : String(error)}`);
  }
  if (names.includes(PARTIAL)) {
    process.exitCode = EXIT.failed;
    process.stderr.write(
      `${folder}: the node has not finished saving its writes, so some may be in its store alone. Keep the folder; if the node has ended, start it again, with room on its disk\n`,
    );
  }
  const numbered = names.flatMap((name) => {
    const match = NAME.exec(name);
    return match === null ? [] : [{ name, number: Number(match[1] ?? 1) }];
  });
  const own = numbered.sort((a, b) => a.number - b.number).map(({ name }) => join(folder, name));
  const cores = names.filter((name) => CORE.test(name)).sort();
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

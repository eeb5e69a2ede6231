/**
 * What only a removed node has, as a file of JSON lines in its data folder, for `atoll admin quarantine`. A file is there
 * whole or not at all, and none is ever overwritten: where a node is started again after its removal and has more to
 * tell than before, the next file has a number.
 *
 *     {"node", "partition", "bucket", "key" | "keyHex", "type", "dot", "stamp", "writtenAt", "state", "encoding", "data"}
 *
 * `state` is value, deleted or damaged; only a value has `encoding`, its bytes as base64 in `data`, and `expiresAt` if it expires.
 * A row of a set also has `member`. A row of a map has `path`, the type of its `leaf`, and `member` if that is a set. Bytes that are no text
 * stand in `memberHex` and `pathHex` instead. The first line of a partition may have `covers`: see `UnreplicatedWrite`.
 */

import { isUtf8 } from "node:buffer";
import { createHash } from "node:crypto";
import { createReadStream } from "node:fs";
import { open, readdir, rename, rm, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { formatDot, hlcWallMs } from "../../causality/index.js";
import { leafOf } from "../../codec/index.js";
import { DataType, ValueEncoding } from "../../crdt/index.js";
import type { NodeApi, UnreplicatedWrite } from "../../node/index.js";
import { savesEveryRow } from "../config/cores-folder.js";

const NAME = /^quarantine(?:-(\d{1,9}))?\.jsonl$/;
const PARTIAL = "quarantine.partial";

interface Quarantine {
  /** Undefined: the other members have everything. */
  readonly file: string | undefined;
  readonly writes: number;
}

/** Reads the store, hands over the lines page by page, and resolves to the number of writes. */
type Lines = (take: (page: string) => Promise<unknown>) => Promise<number>;

/** Resolves once it is on the disk. Rejects when it cannot be: then everything is in the store, as before. */
export async function writeQuarantine(
  folder: string,
  nodeId: string,
  node: Pick<NodeApi, "unreplicated">,
): Promise<Quarantine> {
  const partial = join(folder, PARTIAL);
  const isAll = savesEveryRow(folder);
  const lines: Lines = (take) => passLines(nodeId, node, isAll, take);
  const before = await lastQuarantine(folder);
  const known = before && join(folder, before.name);
  // Until the end, this file tells that writes may be unsaved.
  await writeFile(partial, "");
  // A supervisor starts the node again and again, and the disk may have no room for a second copy.
  const saved = known === undefined ? undefined : await countIfSame(known, lines);
  const writes = saved ?? (await writeAll(partial, lines));
  if (writes === 0 || saved !== undefined) {
    await rm(partial);
    return { file: known, writes };
  }
  const number = (before?.number ?? 0) + 1;
  const file = join(folder, number === 1 ? "quarantine.jsonl" : `quarantine-${number}.jsonl`);
  await rename(partial, file);
  await syncFolder(folder);
  return { file, writes };
}

async function passLines(
  nodeId: string,
  node: Pick<NodeApi, "unreplicated">,
  isAll: boolean,
  take: (lines: string) => Promise<unknown>,
): Promise<number> {
  let count = 0;
  await new Promise<void>((resolve, reject) => {
    const takePage = (writes: readonly UnreplicatedWrite[], next: () => void): void => {
      count += writes.length;
      take(writes.map((write) => `${JSON.stringify(lineOf(nodeId, write))}\n`).join("")).then(next, reject);
    };
    node.unreplicated(takePage, (error) => (error === undefined ? resolve() : reject(error)), isAll);
  });
  return count;
}

async function writeAll(path: string, lines: Lines): Promise<number> {
  const file = await open(path, "w");
  try {
    const count = await lines((page) => file.appendFile(page));
    await file.sync();
    return count;
  } catch (error) {
    // What was written may have filled the disk, and then the store would not open again. The empty file tells that writes are unsaved.
    await file.truncate(0).catch(() => undefined);
    throw error;
  } finally {
    await file.close();
  }
}

function lineOf(
  nodeId: string,
  { bucket, covers, dot, element, hlc, key, partition, state, type }: UnreplicatedWrite,
): object {
  return {
    node: nodeId,
    partition,
    bucket,
    ...textOrHex("key", key),
    type: nameOf(DataType, type),
    ...(type === DataType.map ? placeInMap(element) : textOrHex("member", element[0])),
    dot: formatDot(dot),
    ...(covers === undefined
      ? {}
      : { covers: covers.map(({ after, last }) => ({ after, last: formatDot(last) })) }),
    stamp: String(hlc),
    writtenAt: new Date(hlcWallMs(hlc)).toISOString(),
    state: state.kind,
    ...(state.kind === "value"
      ? {
          encoding: nameOf(ValueEncoding, state.encoding),
          data: state.data.toString("base64"),
          ...(state.expiresAtMs === 0 ? {} : { expiresAt: new Date(state.expiresAtMs).toISOString() }),
        }
      : {}),
  };
}

function placeInMap(element: readonly Buffer[]): object {
  const { member, path, type } = leafOf(element);
  return {
    ...(path.every((step) => isUtf8(step))
      ? { path: path.map((step) => step.toString("utf8")) }
      : { pathHex: path.map((step) => step.toString("hex")) }),
    leaf: nameOf(DataType, type),
    ...textOrHex("member", member),
  };
}

function textOrHex(field: string, bytes: Buffer | undefined): object {
  if (bytes === undefined) return {};
  return isUtf8(bytes) ? { [field]: bytes.toString("utf8") } : { [`${field}Hex`]: bytes.toString("hex") };
}

function nameOf(numbers: Readonly<Record<string, number>>, number: number): string {
  return Object.keys(numbers).find((name) => numbers[name] === number) ?? String(number);
}

async function lastQuarantine(
  folder: string,
): Promise<{ readonly name: string; readonly number: number } | undefined> {
  const found = (await readdir(folder)).flatMap((name) => {
    const match = NAME.exec(name);
    return match === null ? [] : [{ name, number: Number(match[1] ?? 1) }];
  });
  return found.sort((a, b) => a.number - b.number).at(-1);
}

/** Resolves to the number of writes if the file has just these lines. Both are in the order of the store. */
async function countIfSame(path: string, lines: Lines): Promise<number | undefined> {
  const hash = createHash("sha256");
  const count = await lines(async (page) => hash.update(page));
  return hash.digest("hex") === (await digestOf(path)) ? count : undefined;
}

async function digestOf(path: string): Promise<string> {
  const hash = createHash("sha256");
  for await (const chunk of createReadStream(path)) hash.update(chunk);
  return hash.digest("hex");
}

/** A folder remembers its names only once it is flushed itself. */
async function syncFolder(folder: string): Promise<void> {
  const handle = await open(folder, "r");
  try {
    await handle.sync();
  } finally {
    await handle.close();
  }
}

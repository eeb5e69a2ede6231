/**
 * A node's files, read behind LevelDB's back: they come and go meanwhile, and what fails may be the disk below them.
 *
 * Only bytes that were read and are wrong are damage. Whatever else keeps a file from being read may pass, so the node that
 * needs it does not start, and changes nothing: that is what `cannotRead` says.
 */
import {
  closeSync,
  constants,
  copyFileSync,
  existsSync,
  fstatSync,
  fsyncSync,
  linkSync,
  openSync,
  readFileSync,
  renameSync,
  rmSync,
  type Stats,
  writeFileSync,
} from "node:fs";
import { open, readdir, readFile, stat } from "node:fs/promises";
import { basename, dirname, join } from "node:path";
import { StoreError } from "../store.js";
import { makeFolder } from "./make-folder.js";

/** None when the folder is not there. */
export async function filesIn(folder: string): Promise<string[]> {
  try {
    return await readdir(folder);
  } catch (error) {
    if (isMissing(error)) return [];
    throw cannotRead(folder, error);
  }
}

/** One that has gone meanwhile has none. */
export async function bytesOf(folder: string, names: readonly string[]): Promise<number> {
  let bytes = 0;
  for (const name of names)
    bytes += await stat(join(folder, name)).then(
      ({ size }) => size,
      () => 0,
    );
  return bytes;
}

/** Undefined when the file is not there. */
export async function readIfThere(path: string): Promise<Buffer | undefined> {
  try {
    return await readFile(path);
  } catch (error) {
    if (isMissing(error)) return undefined;
    throw cannotRead(path, error);
  }
}

/**
 * Throws `StoreError` when a file cannot be opened, or is none; one that is not there is for the caller to miss. At once, for
 * there may be thousands, and each takes some microseconds.
 */
export function checkReadable(path: string): void {
  let file: number | undefined;
  try {
    file = openSync(path, "r");
    expectFile(fstatSync(file));
  } catch (error) {
    if (!isMissing(error)) throw cannotRead(path, error);
  } finally {
    if (file !== undefined) closeSync(file);
  }
}

/** Throws when a folder or a device is in the place of a file. */
export function expectFile(found: Stats): void {
  if (!found.isFile()) throw Object.assign(new Error("EISDIR: it is not a file"), { code: "EISDIR" });
}

export function isMissing(error: unknown): boolean {
  return codeOf(error) === "ENOENT";
}

const WAYS_OUT = new Map<unknown, string>([
  ["EACCES", "let the node's user read and write it"],
  ["EPERM", "let the node's user read and write it"],
  ["EMFILE", "let this process open more files (ulimit -n)"],
  ["ENFILE", "let this machine open more files (fs.file-max)"],
  ["EISDIR", "put the file back in its place"],
  ["EIO", "see what the system's log says of the disk"],
]);

/** Names the file, the cause and the way out. */
export function cannotRead(path: string, error: unknown): StoreError {
  if (error instanceof StoreError) return error;
  // What follows a comma is the call and the path.
  const cause = (error instanceof Error ? error.message : String(error)).split(", ", 1)[0];
  const wayOut = WAYS_OUT.get(codeOf(error)) ?? "mend that";
  return new StoreError(
    "IO",
    `${path} cannot be read (${cause}); nothing was changed: ${wayOut}, and start again`,
    error,
  );
}

function codeOf(error: unknown): unknown {
  return error instanceof Error && "code" in error ? error.code : undefined;
}

/** Flushes the files of a folder whose names end so. One that has gone meanwhile needs none. */
export async function flushFiles(folder: string, ending: string): Promise<void> {
  for (const name of await readdir(folder)) {
    if (!name.endsWith(ending)) continue;
    const file = await open(join(folder, name), "r").catch((error: unknown) => {
      if (isMissing(error)) return undefined;
      throw error;
    });
    await file?.sync().finally(() => file.close());
  }
}

/** An empty file, on the disk when this returns: a power cut must not undo it. */
export function createDurably(path: string): void {
  flush(path, "a");
  flush(dirname(path), "r");
}

/** Takes the place of what is there, whole or not at all. */
export function replaceDurably(path: string, bytes: Buffer | string): void {
  const partial = `${path}.partial`;
  writeFileSync(partial, bytes, { flush: true });
  renameSync(partial, path);
  flush(dirname(path), "r");
}

/**
 * Makes a file that is there whole or not at all, whenever the process or the machine ends. Returns false if there is one already,
 * so that two processes that start at once agree on its content.
 */
export function createOnce(path: string, text: string): boolean {
  // On a full disk, a start must not fail for a file that it does not need.
  if (existsSync(path)) return false;
  const partial = `${path}.${process.pid}.partial`;
  try {
    writeFileSync(partial, text, { flush: true });
    if (!linkUnlessTaken(partial, path)) return false;
  } finally {
    rmSync(partial, { force: true });
  }
  flush(dirname(path), "r");
  return true;
}

function linkUnlessTaken(from: string, to: string): boolean {
  try {
    linkSync(from, to);
  } catch (error) {
    if (codeOf(error) === "EEXIST") return false;
    // Some file systems have no links.
    renameSync(from, to);
  }
  return true;
}

/** Moves a file into a folder, where nothing is ever replaced: numbers of tables come again. Answers where it is now. */
export function setAside(path: string, folder: string): string {
  makeFolder(folder);
  const target = freePath(folder, basename(path));
  renameSync(path, target);
  flush(folder, "r");
  return target;
}

/** As `setAside`, and leaves the file where it is. One that is there already, as after a start that failed, is not copied again. */
export function copyAside(path: string, folder: string): string {
  makeFolder(folder);
  const bytes = readFileSync(path);
  const name = basename(path);
  for (let count = 1; existsSync(numbered(folder, name, count)); count++)
    if (readFileSync(numbered(folder, name, count)).equals(bytes)) return numbered(folder, name, count);
  const target = freePath(folder, name);
  const partial = join(folder, `${name}.partial`);
  copyFileSync(path, partial, constants.COPYFILE_FICLONE);
  flush(partial, "r+");
  renameSync(partial, target);
  flush(folder, "r");
  return target;
}

function freePath(folder: string, name: string): string {
  let count = 1;
  while (existsSync(numbered(folder, name, count))) count++;
  return numbered(folder, name, count);
}

function numbered(folder: string, name: string, count: number): string {
  return join(folder, count === 1 ? name : `${name}.${count}`);
}

function flush(path: string, flags: string): void {
  const opened = openSync(path, flags);
  try {
    fsyncSync(opened);
  } finally {
    closeSync(opened);
  }
}

/** Makes, replaces and moves the files of a data folder, so that a power cut does not undo it or leave half of a file. */
import { randomUUID } from "node:crypto";
import {
  closeSync,
  constants,
  copyFileSync,
  existsSync,
  fsyncSync,
  linkSync,
  openSync,
  readFileSync,
  renameSync,
  rmSync,
  statSync,
  writeFileSync,
} from "node:fs";
import { open, readdir } from "node:fs/promises";
import { basename, dirname, join } from "node:path";
import { makeFolder } from "./make-folder.js";
import { codeOf, isMissing } from "./store-files.js";

/** More than any log of a store has. */
const COMPARED_BYTES_MAX = 256 * 1024 * 1024;

/** Flushes the numbered files of a folder whose names end so, in the order of their numbers. One that has gone meanwhile needs no flush. */
export async function flushFiles(folder: string, ending: string): Promise<void> {
  const names = (await readdir(folder)).filter((name) => name.endsWith(ending));
  for (const name of names.sort((a, b) => Number.parseInt(a, 10) - Number.parseInt(b, 10))) {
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
  // The pid would not do as a name: processes in two containers may have the same one.
  const partial = `${path}.${randomUUID()}.partial`;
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

/**
 * As `setAside`, and leaves the file where it is. Nothing may write to it any more. One that is there already, as after a start that
 * failed, is not copied again.
 */
export function copyAside(path: string, folder: string): string {
  makeFolder(folder);
  const name = basename(path);
  for (let count = 1; existsSync(numbered(folder, name, count)); count++)
    if (haveSameContent(path, numbered(folder, name, count))) return numbered(folder, name, count);
  const target = freePath(folder, name);
  const partial = join(folder, `${name}.partial`);
  linkOrCopy(path, partial);
  flush(partial, "r+");
  renameSync(partial, target);
  flush(folder, "r");
  return target;
}

/** A link takes neither time nor room, and a MANIFEST may have gigabytes. */
function linkOrCopy(from: string, to: string): void {
  rmSync(to, { force: true });
  try {
    linkSync(from, to);
  } catch {
    // The two are on different file systems, or on one that has no links.
    copyFileSync(from, to, constants.COPYFILE_FICLONE);
  }
}

/** Files too large to be compared at once count as different, unless they are the same file. */
function haveSameContent(one: string, other: string): boolean {
  const [a, b] = [statSync(one, { bigint: true }), statSync(other, { bigint: true })];
  if (a.size !== b.size) return false;
  if (a.dev === b.dev && a.ino === b.ino) return true;
  return a.size <= COMPARED_BYTES_MAX && readFileSync(one).equals(readFileSync(other));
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

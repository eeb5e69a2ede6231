/**
 * A node's files, read behind LevelDB's back: they come and go meanwhile, and what fails may be the disk below them.
 *
 * Only bytes that were read and are wrong are damage. Whatever else keeps a file from being read may pass, so the node that
 * needs it does not start, and changes nothing: that is what `cannotRead` says.
 */
import { closeSync, fstatSync, openSync, type Stats } from "node:fs";
import { type FileHandle, open, readdir, readFile, stat } from "node:fs/promises";
import { join } from "node:path";
import { StoreError } from "../store.js";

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

/** Reads a file of any size. Only the last piece is shorter than the others, also if the file grows meanwhile. */
export async function* readInPieces(path: string, pieceBytes: number): AsyncGenerator<Buffer> {
  let file: FileHandle | undefined;
  try {
    file = await open(path, "r");
    for (let isLast = false; !isLast;) {
      const piece = await fill(Buffer.allocUnsafe(pieceBytes), file);
      isLast = piece.length < pieceBytes;
      yield piece;
    }
  } catch (error) {
    throw cannotRead(path, error);
  } finally {
    await file?.close();
  }
}

async function fill(buffer: Buffer, file: FileHandle): Promise<Buffer> {
  let filled = 0;
  while (filled < buffer.length) {
    const { bytesRead } = await file.read(buffer, filled, buffer.length - filled);
    if (bytesRead === 0) break;
    filled += bytesRead;
  }
  return buffer.subarray(0, filled);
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
  ["EROFS", "mount the file system for writing; if it was, see what the system's log says of the disk"],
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

/** LevelDB tells these failures in the words of the system, without their codes. */
const CODES_BY_WORDS = [
  [/too many open files in system/i, "ENFILE"],
  [/too many open files/i, "EMFILE"],
  [/read-only file system/i, "EROFS"],
] as const;

/** Returns the message of an error, with the way out if the process has run out of files or the file system is read-only. */
export function withWayOut(error: unknown): string {
  const message = error instanceof Error ? error.message : String(error);
  const code = CODES_BY_WORDS.find(([words]) => words.test(message))?.[1];
  return code === undefined ? message : `${message}: ${WAYS_OUT.get(code)}`;
}

/** Returns the code of an error. It does not ask for the class: under test runners such as Jest, the errors of Node.js are of another realm. */
export function codeOf(error: unknown): unknown {
  return typeof error === "object" && error !== null && "code" in error ? error.code : undefined;
}

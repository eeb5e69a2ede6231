/**
 * The files of certificates and their private keys. What can go wrong with files is told as a failure of the command, with the path
 * and a way out.
 */
import { existsSync } from "node:fs";
import { open, readFile, rename, rm } from "node:fs/promises";
import { join } from "node:path";
import { type CommandFailure, failed } from "../failure.js";
import { makeFolders } from "../make-folders.js";
import { openReplacement } from "../open-replacement.js";
import type { CertificatePair } from "./authority.js";

const KEY_MODE = 0o600;

/** Where a pair is kept. */
export function pathsOf(dir: string, name: string): CertificatePair {
  return { cert: join(dir, `${name}.crt`), key: join(dir, `${name}.key`) };
}

/** @param advice what to do if there is no such file */
export async function read(path: string, advice: string): Promise<string> {
  try {
    return await readFile(path, "utf8");
  } catch (error) {
    throw failed(`${path} cannot be read: ${causeOf(error)}`, advice);
  }
}

export async function makeFolder(dir: string): Promise<void> {
  await makeFolders(dir).catch((error: unknown) => {
    throw failed(`the folder ${dir} cannot be made: ${causeOf(error)}`, "--dir names another one");
  });
}

/** Refuses to go on if one of the files is there, because a new one beside the old ones would not belong to them. */
export function refuseExisting(paths: readonly string[]): void {
  const found = paths.find((path) => existsSync(path));
  if (found !== undefined)
    throw failed(
      `${found} exists already, and is not replaced`,
      'to replace the certificate of a node or client: "atoll certs renew"',
    );
}

/**
 * Never replaces a file. If one cannot be written, those that this call has made are removed, because they would block the next try.
 *
 * @param secrets further files that belong to the pair. As with the key, only their owner may read them.
 */
export async function writePair(
  paths: CertificatePair,
  { cert, key }: CertificatePair,
  secrets: readonly { readonly path: string; readonly text: string }[] = [],
): Promise<void> {
  refuseExisting([paths.cert, paths.key]);
  const files = [
    { path: paths.key, text: key, mode: KEY_MODE },
    { path: paths.cert, text: cert, mode: undefined },
    ...secrets.map((secret) => ({ ...secret, mode: KEY_MODE })),
  ];
  const made: string[] = [];
  for (const { mode, path, text } of files) {
    try {
      await using file = await open(path, "wx", mode);
      made.push(path);
      await file.writeFile(text);
      await file.sync();
    } catch (error) {
      await Promise.allSettled(made.map((own) => rm(own)));
      throw unwritable(path, error);
    }
  }
}

/** A node that looks in between finds files that do not belong together, and looks again. */
export async function replacePair(paths: CertificatePair, { cert, key }: CertificatePair): Promise<void> {
  await writeBeside(paths.key, key, KEY_MODE);
  await writeBeside(paths.cert, cert);
  try {
    await rename(`${paths.key}.new`, paths.key);
    await rename(`${paths.cert}.new`, paths.cert);
  } catch (error) {
    throw failed(`${paths.key} and ${paths.cert} cannot be replaced: ${causeOf(error)}`);
  }
}

async function writeBeside(replaced: string, text: string, mode?: number): Promise<void> {
  const path = `${replaced}.new`;
  try {
    await using file = await openReplacement(path, replaced, mode);
    await file.writeFile(text);
    await file.sync();
  } catch (error) {
    throw unwritable(path, error);
  }
}

function unwritable(path: string, error: unknown): CommandFailure {
  return failed(`${path} cannot be written: ${causeOf(error)}`);
}

function causeOf(error: unknown): string {
  return error instanceof Error ? error.message : String(error);
}

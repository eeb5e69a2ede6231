/** The files of a backup, in a folder. */
import { createHash } from "node:crypto";
import { open, readdir, readFile, rename, rm, stat, utimes, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { failed } from "../../failure.js";
import { flushFolder } from "../../flush-folder.js";
import { makeFolders } from "../../make-folders.js";

/** What a backup is written to. */
export interface BackupTarget {
  /** Resolves when the whole file is safe; until then there is none of that name. Leaves the pieces as they are. */
  write(name: string, pieces: readonly Buffer[]): Promise<void>;
  /** Resolves when the line is safe. */
  append(name: string, line: string): Promise<void>;
  /** It need not be there. */
  remove(name: string): Promise<void>;
  /** Says of a file that it is in use, or was so long ago. */
  touch(name: string, agoMs?: number): Promise<void>;
}

/** What a backup is read from. */
export interface BackupSource {
  /** For messages. */
  readonly path: string;
  names(): Promise<readonly string[]>;
  /** Undefined: there is no such file. */
  read(name: string): Promise<Buffer | undefined>;
  /** Undefined: there is no such file. */
  size(name: string): Promise<number | undefined>;
  /** When the file was written or touched last. Undefined: there is no such file. */
  touchedAtMs(name: string): Promise<number | undefined>;
}

/** What a file has while it is written. */
const UNFINISHED = ".unfinished";

/** Whether the file is being written, or was when a program was killed. It stands for nothing. */
export function isUnfinished(name: string): boolean {
  return name.endsWith(UNFINISHED);
}

/** A folder of the file system. It is made when the first file is written. */
export class BackupFolder implements BackupTarget, BackupSource {
  readonly path: string;

  constructor(path: string) {
    this.path = path;
  }

  async names(): Promise<readonly string[]> {
    return (await this.#ifThere(readdir(this.path))) ?? [];
  }

  read(name: string): Promise<Buffer | undefined> {
    return this.#ifThere(readFile(join(this.path, name)));
  }

  async size(name: string): Promise<number | undefined> {
    return (await this.#ifThere(stat(join(this.path, name))))?.size;
  }

  async write(name: string, pieces: readonly Buffer[]): Promise<void> {
    await makeFolders(this.path);
    const unfinished = join(this.path, `${name}${UNFINISHED}`);
    await using file = await open(unfinished, "w");
    try {
      for (const piece of pieces) await file.writeFile(piece);
      await file.sync();
    } catch (thrown) {
      // A disk that is full gets its room back.
      await rm(unfinished, { force: true });
      throw this.#withPath(thrown, name);
    }
    await rename(unfinished, join(this.path, name));
    await flushFolder(this.path);
  }

  async append(name: string, line: string): Promise<void> {
    await using file = await open(join(this.path, name), "a");
    try {
      await file.writeFile(line);
      await file.sync();
    } catch (thrown) {
      throw this.#withPath(thrown, name);
    }
  }

  async remove(name: string): Promise<void> {
    await rm(join(this.path, name), { force: true });
  }

  /** Says that a file will be written, once all that it stands for is there. */
  async announce(name: string): Promise<void> {
    await makeFolders(this.path);
    await writeFile(join(this.path, `${name}${UNFINISHED}`), "");
  }

  /** Makes a file one that is announced, at once and also on a full disk. It need not be there. */
  async withdraw(name: string): Promise<void> {
    const path = join(this.path, name);
    await this.#ifThere(rename(path, `${path}${UNFINISHED}`));
  }

  async touch(name: string, agoMs = 0): Promise<void> {
    const time = new Date(Date.now() - agoMs);
    await utimes(join(this.path, name), time, time);
  }

  async touchedAtMs(name: string): Promise<number | undefined> {
    return (await this.#ifThere(stat(join(this.path, name))))?.mtimeMs;
  }

  /** The error of a file that is open does not say where that is. Its message gets the file, as Node.js gives it in other errors. */
  #withPath(thrown: unknown, name: string): unknown {
    if (!(thrown instanceof Error)) return thrown;
    const message = `${thrown.message} '${join(this.path, name)}'`;
    return Object.assign(thrown, { path: this.path, message });
  }

  async #ifThere<Result>(asked: Promise<Result>): Promise<Result | undefined> {
    try {
      return await asked;
    } catch (error) {
      const code = error instanceof Error && "code" in error ? error.code : undefined;
      if (code === "ENOENT") return undefined;
      if (code === "ENOTDIR") throw failed(`${this.path} is a file`, "A backup is a folder: name that.");
      throw error;
    }
  }
}

export function sha256(pieces: readonly Buffer[]): string {
  const hash = createHash("sha256");
  for (const piece of pieces) hash.update(piece);
  return hash.digest("hex");
}

/**
 * A real file system in a file, whose power can be cut. A cut shuts the file system down without its journal, as the tests of Linux
 * do it, and mounts it again. All that was only in the page cache is then gone.
 */
import { execFile } from "node:child_process";
import { mkdir, readdir, rm, rmdir, stat, truncate, writeFile } from "node:fs/promises";
import { dirname, join } from "node:path";
import { promisify } from "node:util";
import type { SeededRandom } from "../../../src/runtime/simulated/index.js";

const run = promisify(execFile);

/** The options of each kind leave out what it does to protect programs that forget a flush. */
export const FILE_SYSTEMS = {
  ext4: "loop,data=writeback,noauto_da_alloc",
  xfs: "loop",
  btrfs: "loop,noflushoncommit",
} as const;
export type FileSystem = keyof typeof FILE_SYSTEMS;

/** The file is sparse, so it takes only what is written. */
const DISK_BYTES = 8 * 1024 ** 3;
const BLOCK_BYTES = 4096;
/** For each cut, one of these is the part of the files and folders that the kernel has just written back. */
const WRITTEN_BACK_PARTS = [0, 0.1, 0.5];

/** Rejects with what is missing for such disks. */
export async function checkTools(kind: FileSystem): Promise<void> {
  if (process.platform !== "linux" || process.getuid?.() !== 0)
    throw new Error("only root on Linux can mount the disks of this test");
  for (const program of ["xfs_io", `mkfs.${kind}`])
    await run(program, ["-V"]).catch(() => {
      throw new Error(`${program} does not run; on Debian: apt-get install e2fsprogs xfsprogs btrfs-progs`);
    });
}

export class LoopDisk {
  /** Where it is mounted. */
  readonly path: string;
  readonly #kind: FileSystem;

  private constructor(path: string, kind: FileSystem) {
    this.path = path;
    this.#kind = kind;
  }

  /** Makes the folder `path`, and the disk in a file beside it. */
  static async make(path: string, kind: FileSystem): Promise<LoopDisk> {
    const disk = new LoopDisk(path, kind);
    await mkdir(path);
    await writeFile(disk.#image, "");
    await truncate(disk.#image, DISK_BYTES);
    await run(`mkfs.${kind}`, ["-q", disk.#image]);
    await disk.#mount();
    return disk;
  }

  /** No process may have a file of the disk open any more. */
  async cutPower(random: SeededRandom): Promise<void> {
    // A shutdown hits whatever file system has the path.
    const [own, above] = await Promise.all([stat(this.path), stat(dirname(this.path))]);
    if (own.dev === above.dev) throw new Error(`${this.path} is not mounted`);
    await this.#writeBackSome(random);
    await run("xfs_io", ["-x", "-c", "shutdown", this.path]);
    await run("umount", [this.path]);
    await this.#mount();
  }

  async remove(): Promise<void> {
    await run("umount", [this.path]);
    await rm(this.#image);
    await rmdir(this.path);
  }

  get #image(): string {
    return `${this.path}.img`;
  }

  async #mount(): Promise<void> {
    await run("mount", ["-o", FILE_SYSTEMS[this.#kind], this.#image, this.path]);
  }

  /** The kernel may write any page at any time. So a later file may survive an earlier one, and the end of a file what is before it. */
  async #writeBackSome(random: SeededRandom): Promise<void> {
    const part = random.oneOf(WRITTEN_BACK_PARTS);
    const names = (await readdir(this.path, { recursive: true })).filter(() => random.chance(part));
    for (const name of names) {
      const path = join(this.path, name);
      const found = await stat(path);
      const lastBlock = Math.max(0, found.size - BLOCK_BYTES);
      const command = found.isFile() && random.chance(0.5) ? `sync_range -w -a ${lastBlock} 0` : "fsync";
      await run("xfs_io", ["-r", "-c", command, path]);
    }
  }
}

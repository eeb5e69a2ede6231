/**
 * Where a cluster keeps what:
 *
 *     cluster.json                      what it is made of
 *     links.pid, links.log              the links process
 *     starting.lock                     while a command starts processes
 *     <node>/node.json, node.pid        how a node is started, and as which process it runs
 *     <node>/node.log, output.log       what it logs, and what it says before it can
 *     <node>/data/                      its store
 */
import {
  accessSync,
  constants,
  mkdirSync,
  readdirSync,
  readFileSync,
  realpathSync,
  rmdirSync,
  rmSync,
  writeFileSync,
} from "node:fs";
import { join, resolve } from "node:path";
import { ClusterError, messageOf, systemCodeOf } from "./cluster-error.js";
import type { ClusterFile } from "./cluster-file.js";

/** The files of one process. */
export interface ProcessFiles {
  readonly folder: string;
  readonly pid: string;
  /** Stands in the command line of the process, which tells it from another process that reuses its pid. */
  readonly marker: string;
  readonly output: string;
}

export interface NodeFiles extends ProcessFiles {
  readonly config: string;
  readonly data: string;
  readonly log: string;
}

export class ClusterFolder {
  readonly path: string;
  readonly clusterFile: string;
  readonly startLock: string;

  /** The folder does not have to be there yet. */
  constructor(path: string) {
    this.path = resolvedPath(path);
    this.clusterFile = join(this.path, "cluster.json");
    this.startLock = join(this.path, "starting.lock");
  }

  create(): void {
    try {
      mkdirSync(this.path, { recursive: true, mode: 0o700 });
    } catch (error) {
      throw new ClusterError("INVALID", `${this.path} can be no folder for a cluster: ${messageOf(error)}`);
    }
  }

  isEmpty(): boolean {
    return readdirSync(this.path).length === 0;
  }

  node(id: string): NodeFiles {
    const folder = join(this.path, id);
    const config = join(folder, "node.json");
    return {
      folder,
      config,
      marker: config,
      pid: join(folder, "node.pid"),
      data: join(folder, "data"),
      log: join(folder, "node.log"),
      output: join(folder, "output.log"),
    };
  }

  links(): ProcessFiles {
    return {
      folder: this.path,
      pid: join(this.path, "links.pid"),
      marker: this.clusterFile,
      output: join(this.path, "links.log"),
    };
  }

  /** Removes what `cluster` put here, and the folder too unless somebody else put something there. */
  remove(cluster: ClusterFile): void {
    // Another command may look at the lock of a node meanwhile, which writes files.
    for (const node of cluster.nodes)
      rmSync(this.node(node.id).folder, { recursive: true, force: true, maxRetries: 3 });
    const links = this.links();
    for (const path of [links.pid, links.output, this.startLock, this.clusterFile])
      rmSync(path, { force: true });
    try {
      rmdirSync(this.path);
    } catch {
      // Not empty: the rest is not ours.
    }
  }
}

/** Throws `FAILED` for the folder of a node that another user has added, as with `sudo`. The node would pass for stopped. */
export function checkAccess({ folder }: ProcessFiles): void {
  try {
    accessSync(folder, constants.X_OK);
  } catch (error) {
    if (systemCodeOf(error) === "EACCES")
      throw new ClusterError(
        "FAILED",
        `${folder} belongs to another user: run the command as that user`,
        error,
      );
  }
}

/** Undefined when there is no file or no pid in it. */
export function readPid(files: ProcessFiles): number | undefined {
  const text = readOrEmpty(files.pid).trim();
  // 0 and 1 are pids with a meaning of their own for `kill`.
  return /^[1-9]\d{0,9}$/.test(text) && text !== "1" ? Number(text) : undefined;
}

export function writePid(files: ProcessFiles, pid: number): void {
  writeFileSync(files.pid, `${pid}\n`);
}

export function removePid(files: ProcessFiles): void {
  rmSync(files.pid, { force: true });
}

/** Without symbolic links, so that one folder has one name whichever way it was reached. */
function resolvedPath(path: string): string {
  try {
    return realpathSync(path);
  } catch {
    const absolute = resolve(path);
    const parent = resolve(absolute, "..");
    return parent === absolute ? absolute : join(resolvedPath(parent), absolute.slice(parent.length));
  }
}

function readOrEmpty(path: string): string {
  try {
    return readFileSync(path, "utf8");
  } catch {
    return "";
  }
}

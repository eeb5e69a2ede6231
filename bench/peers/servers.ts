/**
 * The processes and the temporary folder of one store. Each process is known here from its start on, so that `end`
 * leaves nothing behind, even if the store was only half started.
 */
import { execFile, spawn } from "node:child_process";
import { once } from "node:events";
import { closeSync, mkdirSync, mkdtempSync, openSync, readFileSync } from "node:fs";
import { rm } from "node:fs/promises";
import { createServer } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as delay } from "node:timers/promises";
import { promisify } from "node:util";
import { unlessAborted } from "../interruption.js";

export const LOOPBACK = "127.0.0.1";
/** The numbers of the nodes that each store has. */
export const NODES = [1, 2, 3] as const;

/** Three JVMs take minutes to start on a small machine that is busy. */
const READY_WITHIN_MS = 300_000;
const POLL_MS = 500;
const LOG_LINES = 15;
/** Linux counts processor time in hundredths of a second. */
const TICKS_PER_SECOND = 100;

export class Servers {
  readonly #pids: number[] = [];
  readonly #endings: (() => Promise<void>)[] = [];
  #folder: string | undefined;
  #death: string | undefined;

  /** Says which process has ended by itself, with its last output if that is known. It is undefined while all run. */
  get death(): string | undefined {
    const gone = this.#pids.find((pid) => !isAlive(pid));
    return this.#death ?? (gone === undefined ? undefined : `process ${gone} has ended`);
  }

  /** Makes the folder of a node, and returns its path. */
  folderOf(node: number): string {
    this.#folder ??= mkdtempSync(join(tmpdir(), "atoll-peers-"));
    const folder = join(this.#folder, String(node));
    mkdirSync(folder, { recursive: true });
    return folder;
  }

  /** Starts a program in the folder of its node, where its output goes as well. */
  start(node: number, program: string, words: readonly string[]): void {
    const cwd = this.folderOf(node);
    const log = join(cwd, "output.log");
    const output = openSync(log, "a");
    const child = spawn(program, words, { cwd, stdio: ["ignore", output, output] });
    closeSync(output);
    const ended = new Promise<unknown>((resolve) => {
      child.once("error", ({ message }) => resolve(message));
      child.once("exit", (code, signal) => resolve(signal ?? `exit code ${code}`));
    }).then((how) => {
      this.#death ??= `node ${node} (${program}) ended: ${how}\n${endOf(log)}`;
    });
    this.adopt(child.pid === undefined ? [] : [child.pid], async () => {
      // The data is thrown away, so there is nothing to wait for.
      child.kill("SIGKILL");
      await ended;
    });
  }

  /** Takes over processes that were started in another way. */
  adopt(pids: readonly number[], end: () => Promise<void>): void {
    this.#pids.push(...pids);
    this.#endings.push(end);
  }

  /** Repeats `probe` until it resolves. Rejects if a process ends first, or if it takes too long. */
  async untilReady(probe: () => Promise<void>, signal: AbortSignal): Promise<void> {
    const endMs = performance.now() + READY_WITHIN_MS;
    for (;;) {
      await delay(POLL_MS, undefined, { signal });
      if (this.#death !== undefined) throw new Error(this.#death);
      try {
        // Each probe has a signal of its own, so that listeners do not pile up on the shared one.
        return await unlessAborted(AbortSignal.any([signal]), probe());
      } catch (cause) {
        if (performance.now() > endMs)
          throw new Error(`it is not ready after ${READY_WITHIN_MS / 1_000} s: ${messageOf(cause)}`, {
            cause,
          });
      }
    }
  }

  /** The processor time of all processes since their start. It is NaN where there is no /proc. */
  cpuSeconds(): number {
    try {
      return this.#pids.reduce(
        (sum, pid) => sum + cpuSecondsIn(readFileSync(`/proc/${pid}/stat`, "utf8")),
        0,
      );
    } catch {
      return Number.NaN;
    }
  }

  /** Ends all processes, waits for that, and removes the folder. */
  async end(): Promise<void> {
    await Promise.all(this.#endings.splice(0).map((end) => end()));
    if (this.#folder !== undefined) await rm(this.#folder, { recursive: true, force: true, maxRetries: 5 });
  }
}

/** Reads user and system time from /proc/PID/stat. They include threads that have ended, of which a JVM has many. */
export function cpuSecondsIn(stat: string): number {
  // The name of the program stands in parentheses, and may itself contain spaces and parentheses.
  const [user, system] = stat
    .slice(stat.lastIndexOf(")") + 2)
    .split(" ")
    .slice(11);
  return (Number(user) + Number(system)) / TICKS_PER_SECOND;
}

/** Lets the system choose different ports on which nobody listens now. */
export async function drawPorts(count: number): Promise<number[]> {
  const listeners = Array.from({ length: count }, () => createServer().listen(0, LOOPBACK));
  try {
    await Promise.all(listeners.map((listener) => once(listener, "listening")));
    return listeners.flatMap((listener) => {
      const address = listener.address();
      return typeof address === "object" && address !== null ? [address.port] : [];
    });
  } finally {
    await Promise.all(listeners.map((listener) => new Promise((closed) => listener.close(closed))));
  }
}

/** Asks a program on the PATH for its version. Resolves to undefined if there is no such program, or if it fails. */
export async function versionOf(program: string, option: string): Promise<string | undefined> {
  try {
    const { stdout, stderr } = await promisify(execFile)(program, [option]);
    return versionIn(stdout + stderr);
  } catch {
    return undefined;
  }
}

/** Finds the version in what etcd, Redis or Java say about themselves. */
export function versionIn(text: string): string {
  return /(?:version:? "?|\bv=)(\d+(?:\.\d+)*)/i.exec(text)?.[1] ?? "unknown";
}

export function messageOf(error: unknown): string {
  return error instanceof Error ? error.message : String(error);
}

function isAlive(pid: number): boolean {
  try {
    return process.kill(pid, 0);
  } catch {
    return false;
  }
}

function endOf(log: string): string {
  try {
    return readFileSync(log, "utf8").trimEnd().split("\n").slice(-LOG_LINES).join("\n");
  } catch (error) {
    return `Its output cannot be read: ${messageOf(error)}`;
  }
}

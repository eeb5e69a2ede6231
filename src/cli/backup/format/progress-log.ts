/**
 * Tells how far something long has come, line by line, so that it can go on after an interruption. Each line is sealed: one that
 * was cut off when the process ended says nothing.
 */
import { readlinkSync } from "node:fs";
import { hostname, uptime } from "node:os";
import * as z from "zod";
import { failed } from "../../failure.js";
import type { BackupSource, BackupTarget } from "./backup-files.js";
import type { BackupSeal } from "./backup-seal.js";

/** Who writes a log, and when that machine was started. Two that wrote one backup would spoil it. */
const Owner = z.object({
  pid: z.int().positive(),
  host: z.string(),
  bootedAtMs: z.number().optional(),
  pidNamespace: z.string().optional(),
});
/** The start of a machine is computed from two clocks. */
const BOOT_MS_MAX = 60_000;
/** So often, a process that is at work touches its log, for those who look from other machines. */
const IN_USE_MS = 15_000;
/** A process of another machine that has touched its log so lately is taken for running. */
const ELSEWHERE_MS = 60_000;

/** It says that it is in use until it is disposed of or ended. */
export class ProgressLog implements AsyncDisposable {
  readonly #name: string;
  readonly #seal: BackupSeal;
  readonly #files: BackupTarget;
  readonly #use: NodeJS.Timeout;
  #touched: Promise<void> = Promise.resolve();
  /** Lines are written one after the other. */
  #last: Promise<void> = Promise.resolve();

  private constructor(files: BackupTarget, name: string, seal: BackupSeal) {
    this.#files = files;
    this.#name = name;
    this.#seal = seal;
    this.#use = setInterval(() => {
      this.#touched = files.touch(name).catch(() => {});
    }, IN_USE_MS);
  }

  /** Begins a log, with these entries. The first one says what it is a log of. */
  static async begin(
    files: BackupTarget,
    name: string,
    seal: BackupSeal,
    [head, ...entries]: readonly [object, ...object[]],
  ): Promise<ProgressLog> {
    const owner = {
      pid: process.pid,
      host: hostname(),
      bootedAtMs: bootedAtMs(),
      pidNamespace: pidNamespace(),
    };
    const lines = [head, owner, ...entries].map((entry) => Buffer.from(seal.closeDocument(entry)));
    await files.write(name, lines);
    return new ProgressLog(files, name, seal);
  }

  /** Resolves when the entry is safe. */
  async add(entry: object): Promise<void> {
    const line = this.#seal.closeDocument(entry);
    const turn = this.#last.then(() => this.#files.append(this.#name, line));
    this.#last = turn.catch(() => {});
    await turn;
  }

  /** The work has stopped, and may go on from here at once, also on another machine. */
  async [Symbol.asyncDispose](): Promise<void> {
    clearInterval(this.#use);
    await this.#touched;
    // There is none any more if the work is done.
    await this.#files.touch(this.#name, ELSEWHERE_MS).catch(() => {});
  }

  /** The work is done. */
  async end(): Promise<void> {
    clearInterval(this.#use);
    await this.#last;
    await this.#files.remove(this.#name);
  }
}

/** The lines of a log; undefined: there is none. */
export async function readLog(files: BackupSource, name: string): Promise<readonly string[] | undefined> {
  const text = (await files.read(name))?.toString("utf8");
  return text?.split("\n").filter((line) => line !== "");
}

/**
 * What the lines of a log say, up to the first that was cut off.
 * @throws CommandFailure while the process that writes them runs
 */
export async function readEntries(
  lines: readonly string[],
  seal: BackupSeal,
  files: BackupSource,
  name: string,
): Promise<unknown[]> {
  const entries: unknown[] = [];
  for (const line of lines) {
    const entry = seal.openDocument(line);
    if (entry === undefined) break;
    entries.push(entry);
  }
  const owner = Owner.safeParse(entries[1]);
  if (!owner.success) return entries;
  refuseRunning(owner.data, `${files.path}/${name}`, await files.touchedAtMs(name));
  return entries.toSpliced(1, 1);
}

function refuseRunning(owner: z.infer<typeof Owner>, path: string, touchedAtMs = 0): void {
  const { host, pid } = owner;
  // Containers can share a host name, and yet number their processes each by itself.
  const isInOtherContainer = (owner.pidNamespace ?? pidNamespace()) !== pidNamespace();
  if (host !== hostname() || isInOtherContainer) {
    if (Date.now() - touchedAtMs >= ELSEWHERE_MS) return;
    throw failed(
      `process ${pid} on ${host} is at it already`,
      "If it has ended, the same command goes on after a minute.",
    );
  }
  // Since then, the machine was started anew, and the number is another program's.
  const isOfThisBoot = Math.abs((owner.bootedAtMs ?? bootedAtMs()) - bootedAtMs()) <= BOOT_MS_MAX;
  if (pid === process.pid || !isOfThisBoot) return;
  try {
    process.kill(pid, 0);
  } catch (error) {
    // EPERM: it runs, and is another user's.
    if (error instanceof Error && "code" in error && error.code === "ESRCH") return;
  }
  throw failed(
    `process ${pid} is at it already`,
    `Once it has ended, the same command goes on. If it is another program by now, delete the second line of ${path}.`,
  );
}

/** Undefined where the system does not tell. */
function pidNamespace(): string | undefined {
  try {
    return readlinkSync("/proc/self/ns/pid");
  } catch {
    return undefined;
  }
}

function bootedAtMs(): number {
  return Date.now() - uptime() * 1_000;
}

/**
 * Reads what a process has logged since a given moment. Logs are appended to, so they also hold the output of earlier
 * processes.
 */
import { closeSync, fstatSync, openSync, readSync, statSync } from "node:fs";

const LINES_MAX = 15;
const BYTES_MAX = 1024 * 1024;
/** As `atoll start` prints errors, with `--json` and without, as Node.js prints those that end it, and as nodes log them. */
const ERROR = /^error: |^\w*Error(?: \[\w+\])?: |^\{"error":|^\{"level":[56]0,/;

export class LogSince {
  readonly paths: readonly string[];
  readonly #sizes: readonly number[];

  /** From now on. The files do not have to be there yet. */
  constructor(paths: readonly string[]) {
    this.paths = paths;
    this.#sizes = paths.map((path) => statSync(path, { throwIfNoEntry: false })?.size ?? 0);
  }

  /** The last errors, and behind them the last of the other lines, if there is room. Empty when nothing was said. */
  read(): string {
    const lines = this.paths.flatMap((path, at) => linesFrom(path, this.#sizes[at] ?? 0));
    const errors = lines.filter((line) => ERROR.test(line)).slice(-LINES_MAX);
    const others = lines.filter((line) => !ERROR.test(line));
    return [...errors, ...others.slice(Math.max(0, others.length - LINES_MAX + errors.length))].join("\n");
  }
}

function linesFrom(path: string, start: number): string[] {
  let file: number;
  try {
    file = openSync(path, "r");
  } catch {
    return [];
  }
  try {
    const { size } = fstatSync(file);
    // Somebody emptied it meanwhile: all of it is new.
    const from = Math.max(size < start ? 0 : start, size - BYTES_MAX);
    const bytes = Buffer.alloc(size - from);
    const length = readSync(file, bytes, 0, bytes.length, from);
    return bytes
      .toString("utf8", 0, length)
      .split("\n")
      .filter((line) => line !== "");
  } finally {
    closeSync(file);
  }
}

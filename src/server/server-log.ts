/** The server's log: JSON lines to stderr or to a file. Stdout is left for results. */
import { writeSync } from "node:fs";
import { resolve } from "node:path";
import { destination, pino } from "pino";
import type { Log } from "../runtime/index.js";
import { ConfigError } from "./config/layers.js";
import type { ServerConfig } from "./config/server-config.js";

const STDERR = 2;
/** Lines that cannot be written, as on a full disk, wait in memory. Beyond this they are dropped. */
const WAITING_BYTES_MAX = 1024 * 1024;
const RETRY_MS = 1_000;
const OPTIONS = { sync: true, maxLength: WAITING_BYTES_MAX };

type Target = ReturnType<typeof destination>;

/**
 * Written synchronously: what a crash was about is in it. Throws `ConfigError` when the file cannot be opened. Later failures end nothing,
 * because a node can do without its log.
 *
 * @param nodeId is asked for each line: a node that joins may get its name from the cluster
 */
export function openLog(nodeId: () => string, { level, file }: ServerConfig["log"]): Log {
  const target = file === undefined ? destination({ ...OPTIONS, dest: STDERR }) : openFile(file);
  const log = pino({ level, base: null, mixin: () => ({ node: nodeId() }) }, target);
  retryAfterFailures(target, log);
  return log;
}

function openFile(file: string): Target {
  let target: Target;
  try {
    // Pino would take a name of digits for a file descriptor.
    target = destination({ ...OPTIONS, dest: resolve(file), mkdir: true });
  } catch (error) {
    throw new ConfigError([
      `log.file: cannot be opened: ${error instanceof Error ? error.message : String(error)}`,
    ]);
  }
  // The log itself cannot say that it fails, and it has the audit lines.
  let hasTold = false;
  target.on("write", () => {
    hasTold = false;
  });
  target.on("error", ({ message }: Error) => {
    if (!hasTold) warn(`log.file cannot be written, so lines wait in memory, and may be lost: ${message}`);
    hasTold = true;
  });
  return target;
}

function warn(text: string): void {
  try {
    writeSync(STDERR, `warning: ${text}\n`);
  } catch {
    // Stderr may be closed, or on the same disk.
  }
}

/**
 * Pino retries a failed write only when it buffers another line, and it buffers none once its buffer is full. So a timer retries until the
 * waiting lines are written, and so does the end of the process. The timer keeps no process alive.
 */
function retryAfterFailures(target: Target, log: Log): void {
  let timer: NodeJS.Timeout | undefined;
  let dropped = 0;
  const retry = (): void => {
    clearTimeout(timer);
    timer = undefined;
    process.off("exit", retry);
    target.write("");
    const hasFailedAgain = timer !== undefined;
    if (hasFailedAgain || dropped === 0) return;
    const lines = dropped;
    dropped = 0;
    log.error({ lines }, "lines of this log are lost, because it could not be written for a while");
  };
  target.on("drop", () => dropped++);
  target.on("error", () => {
    if (timer !== undefined) return;
    timer = setTimeout(retry, RETRY_MS).unref();
    process.on("exit", retry);
  });
}

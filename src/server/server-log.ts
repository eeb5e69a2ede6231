/** The server's log: JSON lines to stderr or to a file. Stdout is left for results. */
import { destination, pino } from "pino";
import type { Log } from "../runtime/index.js";
import type { ServerConfig } from "./config/server-config.js";

const STDERR = 2;
/** Lines that cannot be written, as on a full disk, wait in memory. Beyond this they are dropped. */
const WAITING_BYTES_MAX = 1024 * 1024;
const RETRY_MS = 1_000;

/**
 * Written synchronously: what a crash was about is in it. Throws when the file cannot be opened. Later failures end nothing,
 * because a node can do without its log.
 *
 * @param nodeId is asked for each line: a node that joins may get its name from the cluster
 */
export function openLog(nodeId: () => string, { level, file }: ServerConfig["log"]): Log {
  const options = { sync: true, maxLength: WAITING_BYTES_MAX };
  const target =
    file === undefined
      ? destination({ ...options, dest: STDERR })
      : destination({ ...options, dest: file, mkdir: true });
  const log = pino({ level, base: null, mixin: () => ({ node: nodeId() }) }, target);
  retryAfterFailures(target, log);
  return log;
}

/**
 * Pino retries a failed write only when it buffers another line, and it buffers none once its buffer is full. So a timer retries until the
 * waiting lines are written, and so does the end of the process. The timer keeps no process alive.
 */
function retryAfterFailures(target: ReturnType<typeof destination>, log: Log): void {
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

/**
 * Runs commands of `atoll` in processes that stay: each takes one at a time, and a new one starts only when all have
 * work. They end with the process that uses them.
 */
import { type ChildProcess, fork } from "node:child_process";
import { join } from "node:path";
import type { Outcome } from "../cli-fixture.js";

const HOST = join(import.meta.dirname, "command-host.mjs");

interface HostedCommand {
  /** The `main.js` of a build. */
  readonly main: string;
  readonly args: readonly string[];
  readonly env: NodeJS.ProcessEnv;
  readonly stdin: string | Uint8Array;
  /** When the command's process is killed. */
  readonly limitMs: number;
}

const idleByBuild = new Map<string, ChildProcess[]>();

export function runHosted({ args, env, limitMs, main, stdin }: HostedCommand): Promise<Outcome> {
  const idle = idleByBuild.getOrInsert(main, []);
  const host = idle.pop() ?? startHost(main);
  return new Promise((resolve) => {
    const limit = setTimeout(() => host.kill("SIGKILL"), limitMs);
    const ended = (code: number | null, signal: string | null): void =>
      finish({ code: code ?? signal, stdout: "", stderr: "" });
    const answered = (outcome: Outcome): void => {
      idle.push(host);
      finish(outcome);
    };
    const finish = (outcome: Outcome): void => {
      clearTimeout(limit);
      host.off("message", answered).off("exit", ended);
      resolve(outcome);
    };
    host.on("message", answered).on("exit", ended);
    host.send({ args, env, stdin: Buffer.from(stdin).toString("base64") });
  });
}

/** It keeps nobody from ending, and ends when its parent does. */
function startHost(main: string): ChildProcess {
  const host = fork(HOST, [main], { execArgv: [], stdio: ["ignore", "inherit", "inherit", "ipc"] });
  host.unref();
  host.channel?.unref();
  return host;
}

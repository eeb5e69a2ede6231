/** Compiles a native addon with node-gyp, which comes with npm. */
import { spawn } from "node:child_process";
import { once } from "node:events";
import { existsSync } from "node:fs";
import { dirname, join } from "node:path";
import { createInterface } from "node:readline";
import { failed } from "../failure.js";

const NODE_PREFIX = dirname(dirname(process.execPath));
const BESIDE_NODE = join(NODE_PREFIX, "lib/node_modules/npm/node_modules/node-gyp/bin/node-gyp.js");
const LINES_SHOWN_MAX = 15;
/** node-gyp logs its steps and its own stack trace around the cause of a failure. */
const NOISE = /^gyp (?:info|ERR! (?:stack\s+at|System|command|cwd|node|not ok))/;

/** Rejects with a `CommandFailure` that shows the end of the output. No process of it is left when it ends. */
export async function compileAddon(
  folder: string,
  stopping: AbortSignal,
  compiled: (files: number) => void,
): Promise<void> {
  const nodeGyp = process.env.npm_config_node_gyp ?? BESIDE_NODE;
  if (!existsSync(nodeGyp))
    throw failed(`node-gyp is not at ${nodeGyp}`, "Install npm, and run: npx atoll rebuild-leveldb");
  // Without headers of its own, node-gyp downloads them.
  const headers = existsSync(join(NODE_PREFIX, "include/node/node_api.h"))
    ? [`--nodedir=${NODE_PREFIX}`]
    : [];
  stopping.throwIfAborted();
  // In a process group of their own, make and the compilers can be ended together.
  const child = spawn(process.execPath, [nodeGyp, "rebuild", "--jobs=max", ...headers], {
    cwd: folder,
    detached: true,
    // A killed compiler leaves temporary files, which are then removed with the folder.
    env: { ...process.env, TMPDIR: folder },
    stdio: ["ignore", "pipe", "pipe"],
  });
  const stop = (): void => endGroup(child.pid);
  stopping.addEventListener("abort", stop);
  let files = 0;
  let lastLines: readonly string[] = [];
  for (const input of [child.stdout, child.stderr])
    createInterface({ input }).on("line", (line) => {
      if (line.includes("CXX(target)")) compiled(++files);
      else if (!NOISE.test(line)) lastLines = [...lastLines, line].slice(-LINES_SHOWN_MAX);
    });
  const [code] = await once(child, "close").finally(() => stopping.removeEventListener("abort", stop));
  stopping.throwIfAborted();
  if (code !== 0)
    throw failed(
      "LevelDB does not compile; nothing was changed",
      [
        ...lastLines,
        "It needs a C++ compiler, make and Python. On Debian: apt install g++ make python3",
      ].join("\n"),
    );
}

function endGroup(pid: number | undefined): void {
  try {
    if (pid !== undefined) process.kill(-pid, "SIGKILL");
  } catch {
    // The group has ended already.
  }
}

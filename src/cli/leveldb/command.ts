/** `atoll rebuild-leveldb`: replaces the LevelDB of this installation by one without seek compactions. */
import { Command } from "commander";
import { failed, printDocument } from "../failure.js";
import { ProgressBar } from "../progress-bar.js";
import { stopOnSignals } from "../stop-on-signals.js";
import { isRebuilt, levelPackage, loadsAddon, rebuiltAddon, removeRebuilt } from "./addon.js";
import { compileAddon } from "./node-gyp.js";
import { rebuild } from "./rebuild.js";
import { compactsOnGets } from "./seek-compaction.js";

interface RebuildOptions {
  readonly undo?: boolean;
  readonly json?: boolean;
}

const HELP = `
Under steady gets and writes, the prebuilt LevelDB rewrites a large store over and over. This command changes one line in a copy of
LevelDB's sources, compiles it, checks the result, and puts it into node_modules. It needs a C++ compiler, make and Python, on Linux or
macOS. It uses node-gyp of npm, which downloads the headers of Node.js only if they are not installed. It touches no data folder.
Nodes use the result from their next start. Run it again after each installation or upgrade.
With --json: {rebuilt, changed, addon}.`;

/** @param folder where the package classic-level is installed */
export function rebuildLevelDbCommand(folder = levelPackage()): Command {
  return new Command("rebuild-leveldb")
    .description("compile LevelDB without seek compactions, for large stores")
    .option("--undo", "go back to the prebuilt LevelDB")
    .option("--json", "print one JSON document")
    .addHelpText("after", HELP)
    .action((options: RebuildOptions) => run(folder, options));
}

async function run(folder: string, { json, undo }: RebuildOptions): Promise<void> {
  const rebuilt = undo !== true;
  const changed = rebuilt ? !(isRebuilt(folder) && loadsAddon(folder)) : isRebuilt(folder);
  try {
    if (changed && rebuilt) await rebuildWithProgress(folder);
    if (changed && !rebuilt) removeRebuilt(folder);
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    if (code !== "EACCES" && code !== "EPERM" && code !== "EROFS") throw error;
    throw failed(
      `${folder} cannot be written (${code})`,
      "Run the command as the user who has installed AtollDB. For a container, rebuild while you build the image.",
    );
  }
  if (json === true) return printDocument({ rebuilt, changed, addon: rebuilt ? rebuiltAddon(folder) : null });
  const kind = rebuilt ? "the rebuilt LevelDB" : "the prebuilt LevelDB";
  process.stdout.write(
    changed ? `Nodes use ${kind} from their next start.\n` : `This installation has ${kind} already.\n`,
  );
}

async function rebuildWithProgress(folder: string): Promise<void> {
  if (process.platform === "win32") throw failed("LevelDB can be rebuilt on Linux and macOS only");
  const bar = ProgressBar.onStderr("files");
  const stopping = new AbortController();
  const stop = async (): Promise<void> => stopping.abort(failed("interrupted; nothing was changed"));
  // A terminal that closes does not reach the compilers, which have a process group of their own.
  const signals = stopOnSignals(process, stop, ["SIGTERM", "SIGINT", "SIGHUP"]);
  try {
    await rebuild(folder, {
      compile: (work) => {
        process.stderr.write("compiling LevelDB, which takes about a minute\n");
        return compileAddon(work, stopping.signal, (files) => bar.update(files, undefined));
      },
      compactsOnGets,
    });
  } finally {
    signals.close();
    bar.clear();
  }
}

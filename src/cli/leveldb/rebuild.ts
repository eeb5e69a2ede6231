/** Builds LevelDB without seek compactions from a copy of its sources, checks the result, and puts it where the package finds it. */
import {
  chmod,
  cp,
  mkdir,
  mkdtemp,
  open,
  readdir,
  readFile,
  rename,
  rm,
  stat,
  writeFile,
} from "node:fs/promises";
import { dirname, join } from "node:path";
import { failed } from "../failure.js";
import { rebuiltAddon } from "./addon.js";
import { SOURCE_CHANGE } from "./seek-compaction.js";

export interface RebuildSteps {
  /** Leaves `build/Release/classic_level.node` in the folder. */
  compile(folder: string): Promise<void>;
  compactsOnGets(packageFolder: string, folder: string): Promise<boolean>;
}

const WORK_PREFIX = ".rebuild-";
/** A work folder of this age is that of a command that was killed. */
const ABANDONED_MS = 60 * 60_000;
/** The copy must not find another addon than the one that is built in it. */
const NOT_COPIED = ["build", "prebuilds", "node_modules"];
/** The user of the node is often another one than the user who installs. */
const FOR_ALL_TO_READ = 0o755;

/** Changes nothing if it fails. */
export async function rebuild(packageFolder: string, steps: RebuildSteps): Promise<void> {
  const names = await readdir(packageFolder);
  for (const name of names)
    if (name.startsWith(WORK_PREFIX)) await removeIfAbandoned(join(packageFolder, name));
  // Inside the package, the copy finds the packages that it needs, and its addon can be moved in one step.
  const work = await mkdtemp(join(packageFolder, WORK_PREFIX));
  try {
    for (const name of names)
      if (!NOT_COPIED.includes(name) && !name.startsWith(WORK_PREFIX))
        await cp(join(packageFolder, name), join(work, name), { recursive: true });
    await changeSource(work);
    await steps.compile(work);
    const compacts = await steps.compactsOnGets(work, join(work, "store")).catch((error: Error) => {
      throw failed(`the rebuilt LevelDB does not work: ${error.message}; nothing was changed`);
    });
    if (compacts) throw failed("the rebuilt LevelDB still compacts on gets; nothing was changed");
    await install(join(work, "build", "Release", "classic_level.node"), rebuiltAddon(packageFolder));
  } finally {
    await rm(work, { recursive: true, force: true });
  }
}

async function removeIfAbandoned(work: string): Promise<void> {
  if (Date.now() - (await stat(work)).mtimeMs > ABANDONED_MS)
    await rm(work, { recursive: true, force: true });
}

async function changeSource(folder: string): Promise<void> {
  const { file, find, replace } = SOURCE_CHANGE;
  const source = await readFile(join(folder, file), "utf8").catch(() => "");
  if (source.split(find).length !== 2)
    throw failed(
      `the package classic-level does not have the sources that this version knows (${file}); nothing was changed`,
      "Install AtollDB anew, with the versions that it names.",
    );
  await writeFile(join(folder, file), source.replace(find, replace));
}

/** A node does not start with half an addon, so the file is on the disk before it gets its name. */
async function install(built: string, target: string): Promise<void> {
  await using file = await open(built, "r");
  await file.sync();
  const release = dirname(target);
  await mkdir(release, { recursive: true });
  for (const path of [dirname(release), release, built]) await chmod(path, FOR_ALL_TO_READ);
  await rename(built, target);
}

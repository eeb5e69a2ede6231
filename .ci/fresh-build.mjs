// Builds unless the built code is as new as all that it is made from. It is a global setup of vitest, too.
// It checks no types, which halves its time: the `types` check reports their errors.
import { spawnSync } from "node:child_process";
import { readdirSync, statSync } from "node:fs";
import { join } from "node:path";

const SOURCES = ["src", "cluster", "bench"];
const SETTINGS = [join(".ci", "build.mjs"), "package-lock.json", "tsconfig.json", "tsconfig.build.json"];
/** The build writes this file last, so one that broke off does not pass for fresh. */
const WRITTEN_LAST = join("dist", "programs", "LICENSES");

export default function setup() {
  const changedMs = Math.max(...[...SOURCES.flatMap(filesIn), ...SETTINGS].map(writtenMs));
  if (writtenMs(WRITTEN_LAST) > changedMs) return;
  const build = spawnSync(process.execPath, [join(".ci", "build.mjs"), "--noCheck"], { encoding: "utf8" });
  if (build.error) throw build.error;
  if (writtenMs(WRITTEN_LAST) <= changedMs)
    throw new Error(`nothing was built:\n${build.stdout}${build.stderr}`);
}

/** @param {string} folder */
function filesIn(folder) {
  return readdirSync(folder, { recursive: true, withFileTypes: true })
    .filter((entry) => entry.isFile())
    .map((entry) => join(entry.parentPath, entry.name));
}

/** Zero for a file that is not there. @param {string} file */
function writtenMs(file) {
  return statSync(file, { throwIfNoEntry: false })?.mtimeMs ?? 0;
}

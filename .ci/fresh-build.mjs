// A vitest global setup: the built code that suites run must be as new as the sources.
// It checks no types, which halves its time: the `types` check reports their errors.
import { spawnSync } from "node:child_process";
import { existsSync, readdirSync, statSync } from "node:fs";
import { join } from "node:path";

export default function setup() {
  const changedMs = Math.max(...["src", "cluster", "bench"].map(newestMs));
  if (newestMs("dist") > changedMs) return;
  const build = spawnSync(process.execPath, [join(".ci", "build.mjs"), "--noCheck"], { encoding: "utf8" });
  if (build.error) throw build.error;
  if (newestMs("dist") <= changedMs) throw new Error(`nothing was built:\n${build.stdout}${build.stderr}`);
}

/** When the folder's newest file was written; 0 without any. @param {string} folder @returns {number} */
function newestMs(folder) {
  if (!existsSync(folder)) return 0;
  const files = readdirSync(folder, { recursive: true, withFileTypes: true }).filter((entry) =>
    entry.isFile(),
  );
  return Math.max(0, ...files.map((entry) => statSync(join(entry.parentPath, entry.name)).mtimeMs));
}

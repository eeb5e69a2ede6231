// `npm run build`: compiles everything into dist, and then makes each program that people and nodes start into a few
// large files, packages included. Node.js would take most of the time of a short command to load hundreds of small ones.
// Arguments are for the compiler. Whoever imports the package gets the compiled modules, and so do the benchmarks.
import { spawnSync } from "node:child_process";
import { existsSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { basename, join } from "node:path";
import { build } from "esbuild";

/**
 * Beside `atoll` itself, the processes and threads that it starts. It looks for them beside its own files, so all are in one folder.
 * `main.js` takes the place of the compiled one: its path is known to scripts of users.
 */
const PROGRAMS = {
  "src/cli/main": "src/cli/main.ts",
  "programs/core-process": "src/cli/start/core-process.ts",
  "programs/sweep-process": "src/cli/sim/sweep-process.ts",
  "programs/read-thread": "src/runtime/node/level/read-thread.ts",
  "programs/links-process": "cluster/links-process.ts",
  "programs/guard-process": "cluster/drill/guard-process.ts",
  "programs/client-process": "bench/load/client-process.ts",
};
/** Packages that look for native code or other files in their own folder. */
const APART = ["@grpc/reflection", "@node-rs/crc32", "level", "msgpackr-extract"];
/**
 * Modules that the programs load with `require`, because an `import` costs a node a tenth of the processor time of its start. Node.js
 * would search the text of the packages for their exports, and load its WebSocket client with `node:http`.
 */
const REQUIRED = [...APART, "node:http"];
const FOLDER = join("dist", "programs");
const LIST = join(FOLDER, "files.json");

const compiler = spawnSync(
  join("node_modules", ".bin", "tsc"),
  ["-p", "tsconfig.build.json", ...process.argv.slice(2)],
  { stdio: "inherit" },
);
if (compiler.error) throw compiler.error;
await bundle();
process.exitCode = compiler.status ?? 1;

async function bundle() {
  const { metafile } = await build({
    entryPoints: PROGRAMS,
    outdir: "dist",
    chunkNames: "programs/[name]-[hash]",
    bundle: true,
    splitting: true,
    platform: "node",
    format: "esm",
    target: "node26",
    plugins: [loadWithRequire(REQUIRED)],
    // What packages in CommonJS ask Node.js for. Modules of ours have no such name.
    banner: {
      js: 'import { createRequire as requireFrom } from "node:module"; const require = requireFrom(import.meta.url);',
    },
    // Read only with --enable-source-maps.
    sourcemap: true,
    sourcesContent: false,
    metafile: true,
    logLevel: "warning",
  });
  refuseLateCommonJs(metafile);
  const made = Object.keys(metafile.outputs).map((path) => basename(path));
  dropOld(made);
  writeFileSync(join(FOLDER, "LICENSES"), licensesOf(Object.keys(metafile.inputs)));
}

/**
 * Leaves modules out of the bundle, and turns each static import of them into a call of `require`.
 * @param {readonly string[]} names
 * @returns {import("esbuild").Plugin}
 */
function loadWithRequire(names) {
  return {
    name: "load-with-require",
    setup(bundler) {
      bundler.onResolve({ filter: new RegExp(`^(${names.join("|")})$`) }, ({ kind, path }) =>
        kind === "import-statement" ? { path, namespace: "required" } : { path, external: true },
      );
      bundler.onLoad({ filter: /./, namespace: "required" }, ({ path }) => ({
        contents: `module.exports = require(${JSON.stringify(path)});`,
      }));
    },
  };
}

/**
 * In a bundle, `import()` of a module in CommonJS gives a default export alone. The compiled sources would work, and the programs would not.
 * @param {import("esbuild").Metafile} metafile
 */
function refuseLateCommonJs({ inputs }) {
  for (const [file, { imports }] of Object.entries(inputs))
    for (const { kind, path } of imports)
      if (kind === "dynamic-import" && inputs[path]?.format === "cjs" && !file.includes("node_modules"))
        throw new Error(
          `${file} loads ${path} with import(), which gives no named exports: add that name to APART`,
        );
}

/**
 * A node that runs while its next version is built may still load a part of its own. So files of the build before stay.
 * @param {readonly string[]} made
 */
function dropOld(made) {
  const before = existsSync(LIST) ? JSON.parse(readFileSync(LIST, "utf8")) : [];
  // The same once more is no build to keep files for.
  if (made.length === before.length && made.every((name) => before.includes(name))) return;
  const kept = new Set([...made, ...before, basename(LIST)]);
  for (const name of readdirSync(FOLDER)) if (!kept.has(name)) rmSync(join(FOLDER, name));
  writeFileSync(LIST, JSON.stringify(made));
}

/** The terms of the packages inside, which have to go with them. @param {readonly string[]} inputs */
function licensesOf(inputs) {
  const packages = new Set(inputs.flatMap((path) => /^.*node_modules\/(?:@[^/]+\/)?[^/]+/.exec(path) ?? []));
  return [...packages]
    .sort()
    .map((folder) => {
      const files = readdirSync(folder).filter((name) => /^(licen[cs]e|notice)/i.test(name));
      const texts = files.map((name) => readFileSync(join(folder, name), "utf8"));
      return [folder.replace(/^.*node_modules\//, ""), ...texts].join("\n\n");
    })
    .join(`\n\n${"-".repeat(80)}\n\n`);
}

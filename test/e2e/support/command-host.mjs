// Runs commands of the built `atoll` one after the other in one process. Starting a process for each would take most of
// the time of a build. `command-hosts.ts` starts this file and sends it the commands. Its argument is
// the `main.js` of the build.
import { Readable, Writable } from "node:stream";
import { pathToFileURL } from "node:url";

const { runProgram } = await import(new URL("program.js", pathToFileURL(process.argv[2])).href);

/** @typedef {{ args: readonly string[], env: Readonly<Record<string, string>>, stdin: string }} Command `stdin` is base64 */

/** @param {string} name @param {unknown} value of a property of the process */
const replace = (name, value) => Object.defineProperty(process, name, { value, configurable: true });

/** Collects what the command writes. @param {Buffer[]} chunks */
const collector = (chunks) =>
  new Writable({
    write(chunk, _encoding, done) {
      chunks.push(chunk);
      done();
    },
  });

/** @param {Command} command */
async function run({ args, env, stdin }) {
  /** @type {{ stdout: Buffer[], stderr: Buffer[] }} */
  const written = { stdout: [], stderr: [] };
  replace("stdout", collector(written.stdout));
  replace("stderr", collector(written.stderr));
  replace("stdin", Readable.from(stdin === "" ? [] : [Buffer.from(stdin, "base64")], { objectMode: false }));
  process.env = { ...env };
  process.exitCode = undefined;
  const code = await runProgram(args);
  process.exitCode = undefined;
  const text = (/** @type {Buffer[]} */ chunks) => Buffer.concat(chunks).toString();
  return { code, stdout: text(written.stdout), stderr: text(written.stderr) };
}

process.on("message", (/** @type {Command} */ command) => {
  void run(command).then((outcome) => process.send?.(outcome));
});
process.on("disconnect", () => process.exit());

/** The grammar of the command, without a node. */
import { spawnSync } from "node:child_process";
import { existsSync, readFileSync } from "node:fs";
import { dirname, join, relative } from "node:path";
import { describe, expect, it } from "vitest";
import { z } from "zod";
import manifest from "../../package.json" with { type: "json" };
import { atoll, failureIn, MAIN } from "./cli-fixture.js";
import { ANY_PORTS, NodeProcess, temporaryFolder } from "./support/node-process.js";

const ROOT = join(import.meta.dirname, "..", "..");
const VERBS = [
  ...["start", "cluster", "get", "put", "delete", "counter", "flag", "set", "map"],
  ...["import", "export", "admin", "sim", "demo"],
];

/** Prints the address of every file that is loaded. */
const TELL_MODULES = `
  import { register } from "node:module";
  const hooks = "export async function load(url, context, next) { process._rawDebug('loads ' + url); return next(url, context); }";
  register("data:text/javascript," + encodeURIComponent(hooks));
`;

/** The sources that the loaded files were made of, as paths in this project. */
async function modulesOf(...args: string[]): Promise<string[]> {
  const { stderr } = await atoll(args, {
    execArgv: ["--import", `data:text/javascript,${encodeURIComponent(TELL_MODULES)}`],
  });
  return [...stderr.matchAll(/^loads file:\/\/(.+)$/gm)].flatMap(([, file = ""]) => {
    if (file.includes("/node_modules/")) return relative(ROOT, file);
    const { sources } = SourceMap.parse(JSON.parse(readFileSync(`${file}.map`, "utf8")));
    return sources.map((source) => relative(ROOT, join(dirname(file), source)));
  });
}

const SourceMap = z.object({ sources: z.array(z.string()) });

describe("atoll", () => {
  it("says its version, and nothing else", async () => {
    const manifest = readFileSync(join(ROOT, "package.json"), "utf8");
    const { version } = z.object({ version: z.string() }).parse(JSON.parse(manifest));
    expect(await atoll(["--version"])).toEqual({ code: 0, stdout: `${version}\n`, stderr: "" });
  });

  it("lists its verbs and what the exit codes mean", async () => {
    const help = await atoll(["--help"]);
    expect([help.code, help.stderr]).toEqual([0, ""]);
    for (const verb of VERBS) expect(help.stdout).toMatch(new RegExp(`^  ${verb} `, "m"));
    expect(help.stdout).toContain("0 ok, 1 failed, 2 usage, 3 not found, 4 unavailable");
    const none = await atoll([]);
    expect([none.code, none.stdout, none.stderr]).toEqual([2, "", help.stdout]);
  });

  it.each(VERBS)("explains %s", async (verb) => {
    const [flag, word] = await Promise.all([atoll([verb, "--help"]), atoll(["help", verb])]);
    expect([flag.code, flag.stderr]).toEqual([0, ""]);
    expect(flag.stdout).toContain(`Usage: atoll ${verb}`);
    expect(word).toEqual(flag);
  });

  it.each([
    [["gte", "k"], "unknown command 'gte'\n(Did you mean get?)", "atoll"],
    [["get"], "missing required argument 'KEY'", "atoll get"],
    [["get", "a", "b"], "too many arguments for 'get'", "atoll get"],
    [["get", "k", "--buckets", "b"], "unknown option '--buckets'\n(Did you mean --bucket?)", "atoll get"],
    [["get", "k", "--bucket"], "option '--bucket <B>' argument missing", "atoll get"],
    [["get", "k", "--type", "counter"], "Allowed choices are register, multi", "atoll get"],
    [["get", "k", "--consistency", "MOST"], "one of ONE, TWO, THREE", "atoll get"],
    [["get", "k", "--timeout", "-5"], "in milliseconds", "atoll get"],
    [["put", "k", "v", "--context", "?"], "not base64", "atoll put"],
    [["put", "k", "v", "--if-absent", "--context", "AAAA"], "cannot be used with", "atoll put"],
    [["counter", "add", "k", "1.5"], "whole number", "atoll counter add"],
    [["map", "enable", "k", "a//b"], "A step of it is empty", "atoll map enable"],
    [["admin", "stat"], "unknown command 'stat'", "atoll admin"],
    [["cluster", "up", "--nodes", "x"], "whole number", "atoll cluster up"],
    [["start", "--port", "1"], "unknown option '--port'", "atoll start"],
  ])("answers %j with what is wrong, and exit code 2", async (args, problem, help) => {
    const outcome = await atoll(args);
    expect([outcome.code, outcome.stdout]).toEqual([2, ""]);
    expect(outcome.stderr).toMatch(/^error: /);
    expect(outcome.stderr).toContain(problem);
    expect(outcome.stderr.endsWith(`see: ${help} --help\n`)).toBe(true);
  });

  it("gives a program one document, whatever is wrong", async () => {
    const usage = await atoll(["get", "--json", "--bad"]);
    expect([usage.code, failureIn(usage).code]).toEqual([2, "USAGE"]);
    const cluster = await atoll(["cluster", "status", "--data", join(ROOT, "no-such-folder"), "--json"]);
    expect([cluster.code, failureIn(cluster).code]).toEqual([3, "NOT_FOUND"]);
    const start = await atoll(["start", "--config", join(ROOT, "no-such-file"), "--json"]);
    expect([start.code, failureIn(start).code]).toEqual([2, "USAGE"]);
    for (const { stderr } of [usage, cluster, start]) expect(stderr).toMatch(/^error: /);
  });
});

const ANY_PORT = "127.0.0.1:0";
const PORTS = ["--client", ANY_PORT, "--peer", ANY_PORT, "--admin", ANY_PORT];

describe("options of Node.js", () => {
  it("may switch off the warnings that the command switches off, too", async () => {
    const { code, stderr } = await atoll(["--version"], { execArgv: ["--no-deprecation"] });
    expect([code, stderr]).toEqual([0, ""]);
  });

  it.each([
    ["start", "--disallow-code-generation-from-strings"],
    ["doctor", "--disallow-code-generation-from-strings"],
    ["start", "--jitless"],
    ["start", "--no-addons"],
  ])("are named if %s cannot work with them: %s", async (verb, option) => {
    const data = join(temporaryFolder(), "data");
    const outcome = await atoll([verb, "--data", data, ...PORTS, "--json"], { execArgv: [option] });
    expect([outcome.code, failureIn(outcome).code]).toEqual([1, "FAILED"]);
    expect(failureIn(outcome).message).toContain(`run Node.js without ${option}`);
    expect(existsSync(data)).toBe(false);
  });

  it("stop no verb that works with them", async () => {
    const execArgv = ["--no-addons", "--disallow-code-generation-from-strings"];
    const outcome = await atoll(["cluster", "status", "--data", temporaryFolder(), "--json"], { execArgv });
    expect(failureIn(outcome).code).toBe("NOT_FOUND");
  });
});

describe("a version of Node.js", () => {
  it("that is older than the package asks for is named before a node makes its folder", async () => {
    const oldest = Number(/\d+/.exec(manifest.engines.node));
    const older = `Object.defineProperty(process.versions, "node", { value: "${oldest - 1}.9.0" })`;
    const data = join(temporaryFolder(), "data");
    const execArgv = ["--import", `data:text/javascript,${encodeURIComponent(older)}`];
    const outcome = await atoll(["start", "--data", data, ...PORTS, "--json"], { execArgv });
    expect([outcome.code, failureIn(outcome).code]).toEqual([1, "FAILED"]);
    expect(failureIn(outcome).message).toContain(
      `needs Node.js ${oldest} or newer, and this is ${oldest - 1}.9.0`,
    );
    expect(existsSync(data)).toBe(false);
  });
});

describe.runIf(process.platform === "linux")("the system", () => {
  /** Runs a command after a line of the shell, in which `$2` is an empty folder. */
  function after(line: string, verb: string) {
    const args = ["-c", `${line}; exec "$0" "$1" ${verb}`, process.execPath, MAIN, temporaryFolder()];
    return spawnSync("sh", args, { encoding: "utf8" });
  }

  it.each(["cluster status", "doctor"])("is named as the cause if %s has lost its current folder", (verb) => {
    const { status, stderr } = after('cd "$2"; rmdir "$2"', verb);
    expect([status, stderr]).toEqual([
      1,
      expect.stringMatching(/^error: the current folder does not exist/m),
    ]);
  });

  it("may give less address space than WebAssembly would reserve", () => {
    const { status, stderr } = after("ulimit -v 8000000", "get --help");
    expect([status, stderr]).toEqual([0, ""]);
  });
});

describe("loading", () => {
  it("of a client takes no server, and of a server no client", async () => {
    const get = await modulesOf("get", "k", "--endpoint", "127.0.0.1:1", "--timeout", "1");
    expect(get.filter((path) => path.startsWith("src/client/"))).not.toEqual([]);
    expect(get.filter((path) => /^(src\/(server|node|storage)|cluster)\//.test(path))).toEqual([]);
    const start = await modulesOf("start", "--config", join(ROOT, "no-such-file"));
    expect(start.filter((path) => path.startsWith("src/server/"))).not.toEqual([]);
    expect(start.filter((path) => /^(src\/client|cluster)\//.test(path))).toEqual([]);
  });

  it("of a server takes neither the parser for exports of CommonJS nor the WebSocket client of Node.js", async () => {
    const tell = 'process.on("exit", () => process._rawDebug(process.moduleLoadList.join("\\n")))';
    const node = new NodeProcess(ANY_PORTS, {
      NODE_OPTIONS: `--import data:text/javascript,${encodeURIComponent(tell)}`,
    });
    await node.started();
    const { stderr } = await node.stop();
    expect(stderr).toMatch(/^NativeModule http$/m);
    expect(stderr).not.toMatch(/cjs-module-lexer|undici/);
  });

  it("of a command about a local cluster takes neither client nor server", async () => {
    const paths = await modulesOf("cluster", "status", "--data", join(ROOT, "no-such-folder"));
    expect(paths.filter((path) => path.startsWith("cluster/"))).not.toEqual([]);
    expect(paths.filter((path) => /^src\/(client|server)\/|@grpc/.test(path))).toEqual([]);
  });

  it("of the version and the help takes neither client nor server", async () => {
    for (const flag of ["--version", "--help"]) {
      const paths = await modulesOf(flag);
      expect(paths.filter((path) => !/^(src\/cli|node_modules\/commander)\//.test(path))).toEqual([]);
    }
  });
});

it.runIf(process.platform === "linux")(
  "fails if the file of its output takes only a part of the last write",
  () => {
    // The file may have 512 bytes.
    const script = 'ulimit -f 1; head -c 510 /dev/zero > "$2"; "$0" "$1" --version >> "$2"';
    const args = ["-c", script, process.execPath, MAIN, join(temporaryFolder(), "output")];
    const { status, stderr } = spawnSync("sh", args, { encoding: "utf8" });
    expect([status, stderr]).toEqual([1, expect.stringContaining("the output cannot be written")]);
  },
);

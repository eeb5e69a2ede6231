/**
 * The package as its users get it: packed, put into an empty project, imported from JavaScript and from
 * TypeScript; and built as npm does for a git URL. Needs the built code.
 */
import { execFile } from "node:child_process";
import {
  cpSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { promisify } from "node:util";
import { afterAll, beforeAll, describe, expect, test } from "vitest";

const run = promisify(execFile);

const ROOT = join(import.meta.dirname, "..", "..");
const project = mkdtempSync(join(tmpdir(), "atoll-package-"));
const installed = join(project, "node_modules", "atolldb");

/** Writes a file of the project and runs it with node; gives its standard output. */
async function runFile(name: string, text: string, env: NodeJS.ProcessEnv = {}): Promise<string> {
  writeFileSync(join(project, name), text);
  const { stdout } = await run(process.execPath, [name], {
    cwd: project,
    env: { ...process.env, ...env },
    timeout: 30_000,
  });
  return stdout;
}

/** As npm would install it, with the dependencies that it declares, and no other, taken from this project. */
beforeAll(async () => {
  const packed = await run(
    "npm",
    ["pack", "--ignore-scripts", "--silent", "--json", "--pack-destination", project],
    { cwd: ROOT, timeout: 60_000 },
  );
  const tarball = /"filename":\s*"([^"]+)"/.exec(packed.stdout)?.[1] ?? "";
  mkdirSync(installed, { recursive: true });
  await run("tar", ["-xzf", join(project, tarball), "-C", installed, "--strip-components", "1"]);
  const { dependencies } = JSON.parse(readFileSync(join(installed, "package.json"), "utf8"));
  // The types of Node.js are what any project in TypeScript brings itself.
  for (const name of [...Object.keys(dependencies), "@types/node"]) {
    mkdirSync(dirname(join(project, "node_modules", name)), { recursive: true });
    symlinkSync(join(ROOT, "node_modules", name), join(project, "node_modules", name));
  }
  writeFileSync(
    join(project, "package.json"),
    JSON.stringify({ name: "consumer", private: true, type: "module" }),
  );
});

/** What a put through the installed client into the installed server reads as afterwards. */
async function putAndGet(): Promise<string> {
  const data = mkdtempSync(join(project, "data-"));
  return await runFile(
    "put-and-get.mjs",
    `
    import { connect } from "atolldb";
    import { AtollServer, parseConfig } from "atolldb/server";
    const listen = { client: "127.0.0.1:0", peer: "127.0.0.1:0", admin: "127.0.0.1:0" };
    const log = { level: "error" };
    const server = await AtollServer.start(parseConfig({ data: ${JSON.stringify(data)}, listen, log }));
    const db = await connect({ endpoints: [server.addresses.client] });
    await db.register("profiles").put("u42", { name: "Ada" });
    console.log((await db.register("profiles").get("u42")).value.name);
    await db.close();
    await server.stop();
    `,
  );
}

afterAll(() => rmSync(project, { recursive: true, force: true }));

test("the package holds what a user needs, and no sources, tests or leftovers", () => {
  const top = readdirSync(installed);
  expect(top).toEqual(expect.arrayContaining(["dist", "proto", "package.json", "LICENSE", "README.md"]));
  for (const stray of ["src", "test", ".ci", "node_modules"]) expect(top).not.toContain(stray);
  const files = readdirSync(installed, { recursive: true, encoding: "utf8" });
  expect(files.filter((path) => /\.test\.|\.tsbuildinfo$|\.log$/.test(path))).toEqual([]);
  expect(readFileSync(join(installed, "LICENSE"), "utf8")).toContain("Apache License");
});

test("installed from a tarball, it puts and gets", async () => {
  expect(await putAndGet()).toBe("Ada\n");
});

describe("from JavaScript", () => {
  /** Nobody listens on this port: every call must end with a typed error, at its deadline or before. */
  const program = `
    import { AtollError, connect } from "atolldb";
    try {
      const db = await connect({ endpoints: ["127.0.0.1:1"], connectTimeoutMs: 1000 });
      await db.register("profiles").get("u42");
      await db.close();
      console.log("connected to nothing");
    } catch (error) {
      console.log(error instanceof AtollError ? "AtollError " + error.code : String(error));
    }
  `;

  test("the main export connects, and fails with a typed error", async () => {
    expect(await runFile("main.mjs", program)).toMatch(/^AtollError [A-Z_]+\n$/);
  });

  test("it loads no server code", async () => {
    const coverage = join(project, "coverage");
    await runFile("loaded.mjs", program, { NODE_V8_COVERAGE: coverage });
    const loaded = new Set(
      readdirSync(coverage).flatMap((name) => {
        const report = readFileSync(join(coverage, name), "utf8");
        return [...report.matchAll(/"url":"file:\/\/([^"]+)"/g)].map((match) => match[1] ?? "");
      }),
    );
    const ours = [...loaded].filter((path) => path.includes("/atolldb/dist/"));
    expect(ours.some((path) => path.endsWith("/atolldb/dist/src/client/index.js"))).toBe(true);
    expect(
      ours.filter((path) => !/\/dist\/src\/(client|wire|runtime|causality|crdt|codec|topology)\//.test(path)),
    ).toEqual([]);
    const serverPackages =
      /\/node_modules\/(level|classic-level|abstract-level|pino|prom-client|commander|yaml|grpc-health-check|@grpc\/reflection)\//;
    expect([...loaded].filter((path) => serverPackages.test(path))).toEqual([]);
  });

  test("a node can be embedded", async () => {
    const names = await runFile(
      "server.mjs",
      'console.log(Object.keys(await import("atolldb/server")).length > 0);',
    );
    expect(names).toBe("true\n");
  });

  test("nothing else can be imported", async () => {
    const inner = 'import("atolldb/dist/src/node/index.js").catch((error) => console.log(error.code));';
    expect(await runFile("inner.mjs", inner)).toBe("ERR_PACKAGE_PATH_NOT_EXPORTED\n");
  });

  test("the command answers", async () => {
    const { bin, version } = JSON.parse(readFileSync(join(installed, "package.json"), "utf8"));
    const { stdout } = await run(process.execPath, [join(installed, bin.atoll), "--version"]);
    expect(stdout.trim()).toBe(version);
  });
});

describe("from TypeScript", () => {
  /** Compiles one file as a strict project would; gives what the compiler says. */
  async function compile(name: string, text: string): Promise<string> {
    writeFileSync(join(project, name), text);
    const options = ["--strict", "--exactOptionalPropertyTypes", "--noEmit", "--types", "node"];
    const target = ["--target", "es2023", "--module", "nodenext", "--moduleResolution", "nodenext"];
    const compiler = join(ROOT, "node_modules", ".bin", "tsc");
    try {
      await run(compiler, [...options, ...target, name], { cwd: project, timeout: 60_000 });
      return "";
    } catch (error) {
      if (error instanceof Error && "stdout" in error) return String(error.stdout);
      throw error;
    }
  }

  const program = (body: string) => `
    import { AtollError, connect, counter, map, register, set } from "atolldb";
    interface Profile { name: string }
    const db = await connect({ endpoints: ["127.0.0.1:7400"], region: "eu-west" });
    const profiles = db.register<Profile>("profiles");
    try {
      ${body}
    } catch (error) {
      if (error instanceof AtollError) console.error(error.code, error.message);
    } finally {
      await db.close();
    }
  `;

  test("a register, a map with a schema and a session check, and what is read has its type", async () => {
    const body = `
      await profiles.put("u42", { name: "Ada" });
      const hit = await profiles.get("u42");
      const name: string | undefined = hit?.value?.name;
      console.log(name);
      const fields = { visits: counter(), tags: set(), address: map({ city: register<string>() }) };
      const places = db.session().map("places", fields);
      await places.update("p1", (place) => [place.visits.add(1), place.address.city.put("Paris")]);
      const { value } = await places.get("p1");
      const city: string | undefined = value.address.city;
      const tags: ReadonlySet<string> = await places.getAt("p1", (place) => place.tags);
      console.log(city, tags, value.visits.toFixed());
    `;
    expect(await compile("typed.ts", program(body))).toBe("");
  });

  test("a value of another type is refused, in a register and in a map", async () => {
    const body = `
      await profiles.put("u42", { name: 7 });
      await db.map("m", { city: register<string>() }).update("k", (m) => m.city.put(7));
      await db.map("m", { n: counter() }).getAt("k", (m) => m.other);
    `;
    const errors = (await compile("mistyped.ts", program(body))).match(/error TS\d+/g);
    expect(errors).toEqual(["error TS2322", "error TS2345", "error TS2339"]);
  });
});

/** npm takes a git URL as a checkout: it installs the tools, runs `prepare`, and packs what is there then. */
test("from a git URL, npm finds a checkout that its own script builds", { tags: "long" }, async () => {
  const source = join(project, "source");
  const left = new Set(
    [".git", ".atoll", "coverage", "dist", "node_modules"].map((name) => join(ROOT, name)),
  );
  cpSync(ROOT, source, { recursive: true, filter: (path) => !left.has(path) });
  symlinkSync(join(ROOT, "node_modules"), join(source, "node_modules"));
  await run("npm", ["run", "--silent", "prepare"], { cwd: source, timeout: 170_000 });
  for (const path of ["src/cli/main.js", "src/client/index.d.ts", "programs/links-process.js"])
    expect(existsSync(join(source, "dist", path))).toBe(true);
});

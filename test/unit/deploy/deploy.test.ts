/** What the files in `deploy` name is there: files, settings, variables, flags, ports, paths and values of the chart. */
import { existsSync, readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, it, test } from "vitest";
import { parseAllDocuments, parse as parseYaml } from "yaml";
import { startCommand } from "../../../src/cli/start/command.js";
import { loadHost, strayVariables } from "../../../src/server/index.js";

const ROOT = join(import.meta.dirname, "..", "..", "..");
const read = (path: string): string => readFileSync(join(ROOT, path), "utf8");

const FILES = readdirSync(join(ROOT, "deploy"), { recursive: true, withFileTypes: true })
  .filter((entry) => entry.isFile())
  .map((entry) => join(entry.parentPath, entry.name).slice(ROOT.length + 1));
const CHART = "deploy/helm";
const TEMPLATES = FILES.filter((path) => path.startsWith(`${CHART}/templates/`));

function matchesIn(paths: readonly string[], pattern: RegExp): string[] {
  const found = paths.flatMap((path) => [...read(path).matchAll(pattern)].map(([, name = ""]) => name));
  return [...new Set(found)];
}

/** The paths of all keys, as in `tls.secret`. Empty maps end a path: they take anything. */
function keysOf(content: unknown, prefix = ""): string[] {
  if (typeof content !== "object" || content === null || Array.isArray(content)) return [];
  return Object.entries(content).flatMap(([key, value]) => [
    `${prefix}${key}`,
    ...keysOf(value, `${prefix}${key}.`),
  ]);
}

const VALUES: unknown = parseYaml(read(`${CHART}/values.yaml`));
const VALUE_KEYS = keysOf(VALUES);

/** Whether the chart knows the value, or a map that takes anything above it. */
function isValue(key: string): boolean {
  if (VALUE_KEYS.includes(key)) return true;
  const above = key.split(".").slice(0, -1).join(".");
  return above !== "" && isValue(above) && VALUE_KEYS.every((known) => !known.startsWith(`${above}.`));
}

test.each(FILES.filter((path) => /\.(?:ya?ml|json)$/.test(path) && !TEMPLATES.includes(path)))(
  "%s can be parsed",
  (path) => {
    expect(parseAllDocuments(read(path)).flatMap(({ errors }) => errors)).toEqual([]);
  },
);

test("every variable is one that the product reads", () => {
  const variables = matchesIn(FILES, /\b(ATOLL_[A-Z_]+)\b/g);
  expect(variables).toContain("ATOLL_ANNOUNCE");
  expect(strayVariables(Object.fromEntries(variables.map((name) => [name, "x"])))).toEqual([]);
});

test("every probe asks for a path of the admin port", () => {
  const server = read("src/server/admin/http.ts");
  const paths = matchesIn(FILES, /(\/[a-z]+z)\b/g);
  expect(paths).toContain("/startupz");
  expect(paths.filter((path) => !server.includes(`"${path}"`))).toEqual([]);
});

describe("the image", () => {
  const lines = read("deploy/Dockerfile").split("\n");
  const copied = lines
    .filter((line) => line.startsWith("COPY ") && !line.includes("--from="))
    .flatMap((line) => line.split(" ").slice(1, -1));

  it("copies files that exist and that reach the builder", () => {
    const sent = read("deploy/Dockerfile.dockerignore").split("\n");
    expect(copied.length).toBeGreaterThan(5);
    expect(copied.filter((path) => !existsSync(join(ROOT, path)) || !sent.includes(`!${path}`))).toEqual([]);
  });

  it("has the command where the package has it, and all that the compiler takes", () => {
    const { bin } = JSON.parse(read("package.json"));
    expect(read("deploy/Dockerfile")).toContain(`ln -s /atoll/${bin.atoll} `);
    const { include } = JSON.parse(read("tsconfig.build.json"));
    expect(copied).toEqual(expect.arrayContaining(include));
  });
});

describe("the Compose file", () => {
  const { services } = parseYaml(read("deploy/compose/compose.yaml"), { merge: true });

  it.each(Object.keys(services))(
    "starts a node of %s that clients reach at its published port",
    async (name) => {
      const { command, environment, healthcheck, ports, volumes } = services[name];
      const [verb, ...flags] = command;
      const [source, target] = volumes[0].split(":");
      expect([verb, flags[0], flags[1], flags[2]]).toEqual(["start", "--config", target, "--node"]);
      const known = startCommand().options.map(({ long }) => long);
      expect(known).toEqual(expect.arrayContaining([flags[0], flags[2]]));
      const host = await loadHost({
        file: join(ROOT, "deploy/compose", source),
        environment,
        flags: { node: flags[3] },
      });
      if (host.kind !== "node" || host.config.cluster.kind !== "members") throw new Error("no single member");
      const self = host.config.cluster.members.find(({ nodeId }) => nodeId === host.config.nodeId);
      const { port } = host.config.listen.client;
      expect(self).toMatchObject({
        region: name,
        clientAddress: `127.0.0.1:${port}`,
        peerAddress: `${name}:7401`,
      });
      expect(ports).toEqual([`127.0.0.1:${port}:${port}`]);
      expect(environment.ATOLL_ENDPOINT).toBe(`127.0.0.1:${port}`);
      expect(existsSync(join(ROOT, healthcheck.test[2].replace("/atoll/", "")))).toBe(true);
    },
  );
});

describe("the chart", () => {
  it("is for this version of the product", () => {
    const { appVersion, version } = parseYaml(read(`${CHART}/Chart.yaml`));
    const product = JSON.parse(read("package.json")).version;
    expect([appVersion, version]).toEqual([product, product]);
  });

  it("restarts no node and takes none off for what only its writes lack", () => {
    const probes = read(`${CHART}/templates/nodes.yaml`).matchAll(
      /(\w+)Probe:\s+httpGet: \{ path: ([^,]+),/g,
    );
    expect([...probes].map(([, probe, path]) => `${probe} ${path}`)).toEqual([
      "startup /startupz",
      "readiness /readyz",
      "liveness /livez",
    ]);
  });

  it("uses values that it has, and has none that it does not use", () => {
    const used = matchesIn(TEMPLATES, /\.Values\.([\w.]+)/g);
    expect(used.filter((key) => !isValue(key))).toEqual([]);
    const isUsed = (key: string): boolean =>
      used.some((name) => name === key || key.startsWith(`${name}.`) || name.startsWith(`${key}.`));
    expect(VALUE_KEYS.filter((key) => !isUsed(key))).toEqual([]);
  });

  it("has a schema for each value", () => {
    const { properties } = JSON.parse(read(`${CHART}/values.schema.json`));
    const { global: _ofHelm, ...own } = properties;
    expect(Object.keys(own).toSorted()).toEqual(Object.keys(VALUES ?? {}).toSorted());
  });

  it("has the values that the examples set", () => {
    const dns = keysOf(parseYaml(read("deploy/dns/values-eu-west.yaml")));
    const { spec } = parseYaml(read("deploy/argocd/applicationset.yaml"));
    const filled = spec.template.spec.source.helm.values.replace(/\{\{.*?\}\}/g, "x");
    const keys = [...dns, ...keysOf(parseYaml(filled))];
    expect(keys).toContain("tls.issuer.name");
    expect(keys.filter((key) => !isValue(key))).toEqual([]);
  });

  it("replaces each address of the image for IPv6, at the same port", () => {
    const ofImage = matchesIn(["deploy/Dockerfile"], /(ATOLL_LISTEN_\w+=\S+)/g);
    const ofChart = read(`${CHART}/templates/nodes.yaml`).matchAll(/(ATOLL_LISTEN_\w+), value: "(.+)"/g);
    expect([...ofChart].map(([, name, value]) => `${name}=${value}`)).toEqual(
      ofImage.map((variable) => variable.replace("0.0.0.0", "[::]")),
    );
  });

  it("writes settings that a node takes", async () => {
    const names = read(`${CHART}/templates/_names.tpl`);
    const set = [...names.matchAll(/(?:set \$settings|\$settings := dict) "(\w+)"/g)].map(([, key]) => key);
    const tls = { cert: "a", key: "b", ca: "c" };
    const settings = { region: "eu", join: ["a:1"], tls, insecure: true, admin_token_file: "d" };
    expect(set.toSorted()).toEqual(Object.keys(settings).toSorted());
    const { insecure: _without, ...secure } = settings;
    await expect(loadHost({ flags: secure })).resolves.toMatchObject({ kind: "node" });
  });
});

test("the examples of nginx lead to the client port", () => {
  const nginx = read("deploy/nginx/nginx.conf");
  const ports = [...nginx.matchAll(/eu-west-\d:(\d+)/g)].map(([, port]) => port);
  expect(new Set(ports)).toEqual(new Set(["7400"]));
  expect(ports).toHaveLength(6);
});

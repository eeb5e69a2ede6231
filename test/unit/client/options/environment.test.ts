import { mkdir, mkdtemp, rm, writeFile } from "node:fs/promises";
import { syncBuiltinESMExports } from "node:module";
import os, { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, describe, expect, it, onTestFinished, vi } from "vitest";
import { clusterFromEnvironment } from "../../../../src/client/index.js";

const VARIABLES = ["ENDPOINT", "CLUSTER", "USER", "PASSWORD", "TOKEN", "CA", "CERT", "CERT_KEY"];
let folder = "";

beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), "atoll-clusters-"));
  for (const name of VARIABLES) vi.stubEnv(`ATOLL_${name}`, "");
  vi.stubEnv("XDG_CONFIG_HOME", folder);
});
afterEach(async () => {
  vi.unstubAllEnvs();
  await rm(folder, { recursive: true });
});

async function write(text: string): Promise<void> {
  await mkdir(join(folder, "atoll"), { recursive: true });
  await writeFile(join(folder, "atoll", "config.yaml"), text);
}

describe("the cluster that the environment names", () => {
  it("is not the current one for an empty name", async () => {
    await write("current: prod\nclusters:\n  prod: { endpoint: prod.example:7400 }\n");
    expect(() => clusterFromEnvironment({ cluster: "" })).toThrow("is empty");
  });

  it.each(["@s3cret", "!s3cret x", "*s3cret"])(
    "is refused without quoting the password %s",
    async (password) => {
      await write(`clusters:\n  prod:\n    password: ${password}\n`);
      expect(() => clusterFromEnvironment()).toThrow(/^(?!.*s3cret).*in quotes$/s);
    },
  );

  it("is one on this machine where nothing is said", () => {
    expect(clusterFromEnvironment()).toEqual({ endpoints: ["127.0.0.1:7400"] });
    expect(() => clusterFromEnvironment({ cluster: "prod" })).toThrow("there is no file");
  });

  it("needs no home folder", () => {
    vi.stubEnv("XDG_CONFIG_HOME", "");
    const homedir = vi.spyOn(os, "homedir").mockImplementation(() => {
      throw new Error("uv_os_homedir returned ENOENT");
    });
    syncBuiltinESMExports();
    onTestFinished(() => {
      homedir.mockRestore();
      syncBuiltinESMExports();
    });
    expect(clusterFromEnvironment()).toEqual({ endpoints: ["127.0.0.1:7400"] });
    expect(() => clusterFromEnvironment({ cluster: "prod" })).toThrow("set HOME or XDG_CONFIG_HOME");
  });

  it("is that of the variables", () => {
    vi.stubEnv("ATOLL_ENDPOINT", "a:1, b:2\r");
    vi.stubEnv("ATOLL_CA", "ca.crt");
    vi.stubEnv("ATOLL_USER", "eve");
    vi.stubEnv("ATOLL_PASSWORD", "hers");
    const named = { endpoints: ["a:1", "b:2"], tls: { caFile: "ca.crt" } };
    expect(clusterFromEnvironment()).toEqual({ ...named, user: "eve", password: "hers" });
    expect(clusterFromEnvironment({ token: "t" })).toEqual({ ...named, token: "t" });
  });

  it("is in the file; variables win over the current one, and lose to the one that is named", async () => {
    await write(`current: test
clusters:
  test: { endpoint: "a:1", user: ann, password: secret }
  prod: { endpoint: ["b:1", "b:2"], region: eu, token: atoll_1, ca: prod.crt }
`);
    expect(clusterFromEnvironment()).toEqual({ endpoints: ["a:1"], user: "ann", password: "secret" });
    vi.stubEnv("ATOLL_ENDPOINT", "c:1");
    vi.stubEnv("ATOLL_TOKEN", "atoll_2");
    expect(clusterFromEnvironment()).toEqual({ endpoints: ["c:1"], token: "atoll_2" });
    const caFile = join(folder, "atoll", "prod.crt");
    const prod = { endpoints: ["b:1", "b:2"], region: "eu", tls: { caFile }, token: "atoll_1" };
    expect(clusterFromEnvironment({ cluster: "prod" })).toEqual(prod);
    vi.stubEnv("ATOLL_CLUSTER", "dev");
    expect(() => clusterFromEnvironment()).toThrow("has no cluster dev; it has test, prod");
  });

  it.each([
    ["clusters: { test: { endpoints: [a] } }", "clusters.test: endpoints is unknown"],
    ["clusters: { test: { endpoint: 7 } }", "clusters.test.endpoint: is neither an address nor a list"],
    ["clusters: { test: { token: 7 } }", "clusters.test.token: is no text"],
    ["clusters: [a]", "clusters: has no fields"],
    ["current: 7\nclusters: {}", "current: is no name"],
    ["clusters: {}\ncluster: a", "cluster: unknown"],
    ["a: [", "cannot be read"],
  ])("is refused with what is wrong in the file: %s", async (text, message) => {
    await write(text);
    expect(() => clusterFromEnvironment()).toThrow(message);
  });
});

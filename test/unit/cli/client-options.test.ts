import { readFile } from "node:fs/promises";
import { Command } from "commander";
import { afterEach, beforeEach, describe, expect, it, vi } from "vitest";
import {
  addClusterOptions,
  addEndpointOptions,
  endpointsOf,
  lastingTlsOf,
  parseConsistency,
  parseTimeoutMs,
  singleEndpointOf,
  tlsOf,
} from "../../../src/cli/client-options.js";

const VARIABLE = "ATOLL_ENDPOINT";
beforeEach(() => {
  for (const name of [VARIABLE, "ATOLL_CA", "ATOLL_CERT", "ATOLL_CERT_KEY"]) vi.stubEnv(name, "");
});
afterEach(() => {
  vi.unstubAllEnvs();
});

function endpoints(...args: string[]): readonly string[] {
  return endpointsOf(addEndpointOptions(new Command()).parse(args, { from: "user" }).opts());
}

describe("endpoints", () => {
  it("are those of the flags, else of the environment, else the default", () => {
    expect(endpoints()).toEqual(["127.0.0.1:7400"]);
    process.env[VARIABLE] = "";
    expect(endpoints()).toEqual(["127.0.0.1:7400"]);
    process.env[VARIABLE] = " \r";
    expect(endpoints()).toEqual(["127.0.0.1:7400"]);
    process.env[VARIABLE] = "a:1, b:2\r";
    expect(endpoints()).toEqual(["a:1", "b:2"]);
    expect(endpoints("--endpoint", "c:3")).toEqual(["c:3"]);
  });

  it("may be repeated, or in a list", () => {
    expect(endpoints("--endpoint", "a:1,b:2", "--endpoint", "c:3")).toEqual(["a:1", "b:2", "c:3"]);
  });

  it("are one for a verb that asks one node", () => {
    const one = (...list: string[]) => singleEndpointOf({ endpoint: list, timeout: 1 });
    expect(one("a:1")).toBe("a:1");
    expect(() => one("a:1", "b:2")).toThrow("this asks one node");
  });
});

describe("flags", () => {
  const read = (...args: string[]) =>
    addClusterOptions(new Command().exitOverride().configureOutput({ writeErr: () => {} }))
      .parse(args, { from: "user" })
      .opts();

  it("have defaults", () => {
    expect(read()).toEqual({ bucket: "default", type: "register", timeout: 5_000 });
  });

  it("know the data types", () => {
    expect(read("--type", "multi").type).toBe("multi");
    expect(() => read("--type", "counter")).toThrow("Allowed choices are register, multi");
  });

  it("take a consistency by name or number", () => {
    expect(["QUORUM", "local_quorum", "each-quorum", "3"].map(parseConsistency)).toEqual([
      "QUORUM",
      "LOCAL_QUORUM",
      "EACH_QUORUM",
      3,
    ]);
    for (const bad of ["", "0", "-1", "1.5", "MOST", "99999"]) {
      expect(() => parseConsistency(bad)).toThrow("one of ONE, TWO");
    }
  });

  it("take whole milliseconds", () => {
    expect(["1", "5000", "2147483647"].map(parseTimeoutMs)).toEqual([1, 5_000, 2_147_483_647]);
    for (const bad of ["0", "-5", "1.5", "1e3", "", "5s", "2147483648"]) {
      expect(() => parseTimeoutMs(bad)).toThrow("in milliseconds");
    }
  });
});

describe("TLS", () => {
  const FILE = "package.json";
  const tls = (...args: string[]) =>
    tlsOf(addEndpointOptions(new Command()).parse(args, { from: "user" }).opts());

  it("is used where a flag or a variable says so, and its files are read", async () => {
    const text = await readFile(FILE);
    expect(await tls()).toBeUndefined();
    expect(await tls("--tls")).toEqual({});
    expect(await tls("--cert", FILE, "--cert-key", FILE)).toEqual({ cert: text, key: text });
    vi.stubEnv("ATOLL_CA", `${FILE}\r`);
    expect(await tls()).toEqual({ ca: text });
  });

  it("fails with the flag or the variable whose file cannot be read", async () => {
    vi.stubEnv("ATOLL_CERT_KEY", "nowhere");
    await expect(tls()).rejects.toThrow("ATOLL_CERT_KEY: cannot read it");
    await expect(tls("--cert-key", "there")).rejects.toThrow("--cert-key: cannot read it");
  });
});

it("gives a lasting command the path of the authority, so that it is read again, unless that is no regular file", async () => {
  const file = import.meta.filename;
  expect(await lastingTlsOf({ timeout: 1, ca: file })).toEqual({ caFile: file });
  expect(await lastingTlsOf({ timeout: 1, ca: "/dev/null" })).toEqual({ ca: Buffer.alloc(0) });
});

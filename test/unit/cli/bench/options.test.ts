import { describe, expect, it, onTestFinished, vi } from "vitest";
import { DRIVERS, divide, WORKLOADS } from "../../../../bench/index.js";
import {
  concurrency,
  driver as driverOf,
  loadOf,
  perSecond,
  type RunFlags,
  seconds,
  workload,
} from "../../../../src/cli/bench/options.js";

function flagsOf(flags: Partial<RunFlags>): RunFlags {
  const [driver] = DRIVERS;
  if (driver === undefined) throw new Error("there is no driver");
  return {
    workload: workload("A"),
    driver,
    bucket: "b",
    endpoint: ["127.0.0.1:1"],
    timeout: 1_000,
    records: 10,
    load: true,
    warmup: 0,
    concurrency: 4,
    valueSize: { kind: "constant", bytes: 1 },
    seed: 1,
    ...flags,
  };
}

describe("the options of a load", () => {
  it("refuse what excludes each other, and what cannot be", async () => {
    await expect(loadOf(flagsOf({ seconds: 1, operations: 5 }))).rejects.toThrow("exclude each other");
    await expect(loadOf(flagsOf({ region: ["a", "b"], processes: 1 }))).rejects.toThrow(
      "as many --processes",
    );
    await expect(loadOf(flagsOf({ operations: 1, processes: 2 }))).rejects.toThrow("at least one for each");
    await expect(loadOf(flagsOf({ data: "x" }))).rejects.toThrow("exclude each other");
    expect(() => workload("z")).toThrow("Use one of a, b, c");
  });

  it("refuse regions and clusters of drivers that have none", async () => {
    const driver = driverOf("redis");
    await expect(loadOf(flagsOf({ driver, region: ["a"] }))).rejects.toThrow("redis knows no regions");
    const { endpoint: _none, ...flags } = flagsOf({ data: "x", driver: driverOf("null") });
    await expect(loadOf(flags)).rejects.toThrow("leave it out");
  });

  it("name the range that a number is out of", () => {
    expect(concurrency("32768")).toBe(32_768);
    expect(() => concurrency("100000000")).toThrow("from 1 to 32768: a client has no more under way at once");
    expect(seconds("0.5")).toBe(0.5);
    for (const text of ["0", "10000000", "1e3", "-1", ""])
      expect(() => seconds(text)).toThrow("Use a number from 0.001 to 1000000.");
    expect(() => perSecond("100000000000")).toThrow("to 10000000.");
  });

  it("are divided among processes, and those among regions", async () => {
    const plans = divide(await loadOf(flagsOf({ region: ["a", "b"], operations: 7, rate: 9, processes: 3 })));
    expect(
      plans.map(({ operations, perSecond, process, target }) => ({
        operations,
        perSecond,
        process,
        region: target.region,
      })),
    ).toEqual([
      { operations: 3, perSecond: 3, process: 0, region: "a" },
      { operations: 2, perSecond: 3, process: 1, region: "b" },
      { operations: 2, perSecond: 3, process: 2, region: "a" },
    ]);
  });

  it("take a client for each region, and ten seconds", async () => {
    const plans = divide(await loadOf(flagsOf({ region: ["a", "b"] })));
    expect(plans.map(({ concurrency, seconds }) => [concurrency, seconds])).toEqual([
      [4, 10],
      [4, 10],
    ]);
  });

  it("know every workload", () => {
    for (const { name } of WORKLOADS) expect(workload(name).name).toBe(name);
  });
});

it("warns of TLS for a driver that knows none", async () => {
  const said = vi.spyOn(process.stderr, "write").mockReturnValue(true);
  onTestFinished(() => said.mockRestore());
  await loadOf(flagsOf({ driver: driverOf("redis"), tls: true }));
  expect(said.mock.calls).toEqual([[expect.stringContaining("--tls has no effect")]]);
});

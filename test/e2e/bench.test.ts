/** The load tool as its users run it, on real clusters. What it measures is checked for sense, never for speed. */
import { execFile } from "node:child_process";
import { once } from "node:events";
import { readFileSync, rmSync, writeFileSync } from "node:fs";
import { createServer } from "node:net";
import { hostname } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { z } from "zod";
import { RespReader } from "../../bench/drivers/resp.js";
import { BenchResult } from "../../bench/load/index.js";
import { type LocalCluster, startCluster } from "../../cluster/index.js";
import { atoll, collect, failureIn, spawnAtoll, temporaryFolder } from "./cli-fixture.js";
import { STARTS_WITHIN_MS } from "./support/node-process.js";

let cluster: LocalCluster;
beforeAll(async () => {
  cluster = await startCluster({
    regions: ["eu-west", "us-east"],
    nodesPerRegion: 1,
    partitions: 8,
    readyWithinMs: STARTS_WITHIN_MS,
  });
});
afterAll(async () => {
  await cluster.down();
});

async function bench(...args: readonly string[]): Promise<BenchResult> {
  const outcome = await atoll(["bench", "run", "--json", "--timeout", "20000", "--warmup", "0.2", ...args]);
  expect([outcome.code, outcome.stderr]).toEqual([0, ""]);
  return BenchResult.parse(JSON.parse(outcome.stdout));
}

const Ceilings = z.object({
  machine: z.object({ cores: z.number() }),
  versions: z.object({ node: z.string() }),
  base: z.string(),
  ceilings: z.array(
    z.object({
      name: z.string(),
      perSecond: z.number().positive(),
      ofBase: z.number().nonnegative(),
      p50Us: z.number().nullable(),
      rounds: z.array(z.number()).length(1),
    }),
  ),
});

const Goals = z.object({
  commit: z.string().nullable(),
  isQuick: z.literal(true),
  goals: z.array(
    z.object({
      id: z.string(),
      figures: z.array(
        z.object({
          value: z.number().nonnegative(),
          verdict: z.string(),
          parts: z.array(z.object({ name: z.string(), rounds: z.array(z.number()) })),
        }),
      ),
    }),
  ),
});

describe("the ceilings of a machine", () => {
  it("are measured one by one, each also as a share of the unary echo", async () => {
    const folder = temporaryFolder();
    try {
      const out = join(folder, "ceilings.json");
      const program = join(import.meta.dirname, "..", "..", "dist", "bench", "ceilings.js");
      const options = ["--rounds", "1", "--milliseconds", "20", "--out", out];
      await promisify(execFile)(process.execPath, [program, ...options]);
      const text = readFileSync(out, "utf8");
      const { base, ceilings } = Ceilings.parse(JSON.parse(text));
      expect(ceilings.length).toBeGreaterThan(15);
      expect(ceilings.find(({ name }) => name === base)?.ofBase).toBe(1);
      expect(text).not.toContain(hostname());
      expect(text).not.toContain(folder);
    } finally {
      rmSync(folder, { recursive: true });
    }
  });
});

describe("the goals of speed and cost", () => {
  it("are measured, or it is said what that takes", async () => {
    const folder = temporaryFolder();
    try {
      const out = join(folder, "goals.json");
      const program = join(import.meta.dirname, "..", "..", "dist", "bench", "goals.js");
      const options = ["--quick", "--rounds", "1", "--only", "G1b,G5", "--out", out];
      const { stdout } = await promisify(execFile)(process.execPath, [program, ...options]);
      expect(stdout).toContain("not measured: needs a redis server: --redis HOST:PORT");
      const text = readFileSync(out, "utf8");
      const [, writes] = Goals.parse(JSON.parse(text)).goals;
      expect(writes?.figures).toHaveLength(1);
      for (const { name, rounds } of writes?.figures[0]?.parts ?? []) {
        expect([name, rounds.length]).toEqual([name, 1]);
      }
      expect(text).not.toContain(hostname());
      expect(text).not.toContain(folder);
    } finally {
      rmSync(folder, { recursive: true });
    }
  });
});

describe("atoll bench run", () => {
  it("loads records, runs YCSB A on them from two regions, and adds up what each client did", async () => {
    const result = await bench(
      ...["--data", cluster.dataDir, "--workload", "a", "--region", "eu-west,us-east"],
      ...["--records", "200", "--operations", "400", "--value-size", "10..100", "--concurrency", "8"],
      ...["--consistency", "LOCAL_ONE"],
    );
    expect(result.settings).toMatchObject({
      regions: ["eu-west", "us-east"],
      processes: 2,
      valueBytes: "10..100",
      readConsistency: "LOCAL_ONE",
      operations: 400,
    });
    expect(result.load).toMatchObject({ count: 200, errors: 0 });
    expect(result.run.operations.map(({ operation }) => operation)).toEqual(["read", "update"]);
    const failures = result.run.operations.flatMap(({ errors }) => Object.keys(errors));
    // A client may read what the other one's region has not sent yet.
    expect(failures.filter((reason) => reason !== "NOT_FOUND")).toEqual([]);
    expect(result.run.count + result.run.errors).toBe(400);
    const told = result.run.series.reduce((sum, { count, errors }) => sum + count + errors, 0);
    expect(told).toBe(400);
    for (const { latency } of result.run.operations) {
      expect(latency.p50Ms).toBeGreaterThan(0);
      expect(latency.maxMs).toBeGreaterThanOrEqual(latency.p99Ms);
    }
  });

  for (const workload of ["d", "e", "f", "counters", "sets", "maps"])
    it(`runs workload ${workload}`, async () => {
      const result = await bench(
        ...["--endpoint", cluster.endpoints("eu-west").join(","), "--workload", workload],
        ...["--bucket", workload, "--records", "100", "--operations", "100", "--concurrency", "4"],
      );
      expect(result.run).toMatchObject({ count: 100, errors: 0 });
    });

  it("cuts regions apart on schedule, and shows lag, staleness and what the heal took", async () => {
    const { geo, run } = await bench(
      ...["--data", cluster.dataDir, "--region", "eu-west,us-east", "--consistency", "LOCAL_ONE"],
      ...["--bucket", "faulty", "--records", "20", "--rate", "40", "--seconds", "6"],
      ...["--at", "1s partition eu-west us-east", "--at", "3.5s heal", "--at", "4s start eu-west"],
    );
    expect(geo?.faults.map(({ error, text }) => [text, error === null])).toEqual([
      ["partition eu-west us-east", true],
      ["heal", true],
      ["start eu-west", false],
    ]);
    expect([geo?.faultsMissed, geo?.standing]).toEqual([[], []]);
    expect(geo?.faults[1]?.convergedMs).toBeGreaterThan(0);
    expect(geo?.lag.map(({ from, to }) => [from, to])).toEqual([
      ["eu-west", "us-east"],
      ["us-east", "eu-west"],
    ]);
    for (const { latency, linkMs, seen, writes } of geo?.lag ?? []) {
      expect(seen).toBeGreaterThan(10);
      expect(seen).toBe(writes);
      expect(linkMs).toBe(0);
      // What was written at the beginning of the cut waited for its end.
      expect(latency.maxMs).toBeGreaterThan(1_000);
    }
    expect(Math.max(...(geo?.staleness ?? []).flatMap(({ ms }) => ms))).toBeGreaterThan(1_000);
    expect(geo?.convergence?.ms).toBeGreaterThan(0);
    // What a node sends in its last moments is not counted.
    const written = geo?.peerBytes?.written ?? Number.POSITIVE_INFINITY;
    expect(geo?.peerBytes?.sent).toBeGreaterThan(0.8 * written);
    expect(run.count).toBeGreaterThan(0);
  });

  it.each([
    ["1s kill nobody", 'there is no node or region "nobody"'],
    ["1s partition eu-west eu-west", "there is no link between"],
    ["2s heal", "is not before the end: the run has 2 s"],
  ])("refuses %s before anything starts", async (fault, why) => {
    const refused = await atoll(["bench", "run", "--data", cluster.dataDir, "--seconds", "2", "--at", fault]);
    expect([refused.code, refused.stdout]).toEqual([2, ""]);
    expect(refused.stderr).toContain(`--at "${fault}"`);
    expect(refused.stderr).toContain(why);
  });

  it("says which faults a run of so many operations was too short for, and what it leaves cut", async () => {
    const { code, stderr, stdout } = await atoll([
      ...["bench", "run", "--json", "--data", cluster.dataDir, "--consistency", "LOCAL_ONE", "--warmup", "0"],
      ...["--bucket", "short", "--records", "1", "--operations", "40", "--rate", "40"],
      ...["--at", "0s partition us-east", "--at", "3600s heal"],
    ]);
    await cluster.heal();
    expect(code).toBe(0);
    expect(stderr).toContain('the run was over before "3600s heal"');
    expect(stderr).toContain("the run is over, and eu-west <-> us-east is cut");
    const { geo } = BenchResult.parse(JSON.parse(stdout));
    expect([geo?.faultsMissed, geo?.standing]).toEqual([["3600s heal"], ["eu-west <-> us-east is cut"]]);
  });

  it("does not pass off the writes of a region that is away as seen there", { tags: "long" }, async () => {
    const { code, stdout } = await atoll([
      ...["bench", "run", "--json", "--warmup", "0", "--consistency", "LOCAL_ONE"],
      ...["--data", cluster.dataDir, "--region", "eu-west,us-east"],
      ...["--bucket", "away", "--records", "20", "--rate", "40", "--seconds", "4"],
      ...["--at", "1s kill us-east"],
    ]);
    await cluster.start("us-east");
    expect(code).toBe(0);
    const { geo } = BenchResult.parse(JSON.parse(stdout));
    expect(geo?.standing).toEqual(["us-east-1 is stopped"]);
    const [toDead, fromDead] = geo?.lag ?? [];
    expect(toDead?.seen).toBeLessThan(toDead?.writes ?? 0);
    expect(fromDead?.writes).toBeLessThan(toDead?.writes ?? 0);
  });

  it("ends early by a signal, with what was measured, and does not pass for a whole run", async () => {
    // A store that has the tool interrupted by the first write that it gets.
    const store = createServer((socket) => {
      const reader = new RespReader();
      socket.on("error", () => {});
      socket.on("data", (chunk: Buffer) => {
        for (const command of reader.push(chunk)) {
          if (Array.isArray(command) && String(command[0]) === "SET" && !child.killed) child.kill("SIGINT");
          socket.write("+OK\r\n");
        }
      });
    }).listen(0, "127.0.0.1");
    await once(store, "listening");
    const address = store.address();
    const endpoint = `127.0.0.1:${typeof address === "object" ? address?.port : ""}`;
    const child = spawnAtoll([
      ...["bench", "run", "--json", "--driver", "redis", "--endpoint", endpoint, "--workload", "writes"],
      ...["--no-load", "--warmup", "0", "--seconds", "3600"],
    ]);
    const [stdout, stderr] = [collect(child.stdout), collect(child.stderr)];
    const [code] = await once(child, "close");
    store.close();
    expect(code).toBe(1);
    expect(stderr()).toMatch(/^error: interrupted after \d+\.\d of 3600 s$/m);
    const { interrupted, run } = BenchResult.parse(JSON.parse(stdout()));
    expect(interrupted).toBe("run");
    expect(run.seconds).toBeLessThan(3_600);
  });

  it("fails where all operations did", async () => {
    const { code, stderr, stdout } = await atoll([
      ...["bench", "run", "--json", "--endpoint", cluster.endpoints("eu-west").join(","), "--no-load"],
      ...["--bucket", "empty", "--workload", "c", "--operations", "20", "--warmup", "0"],
    ]);
    expect([code, stderr]).toEqual([1, "error: all 20 operations failed\n"]);
    expect(BenchResult.parse(JSON.parse(stdout)).run).toMatchObject({ count: 0, errors: 20 });
  });

  it("asks with a gRPC call for each operation, at a rate", async () => {
    const result = await bench(
      ...["--endpoint", cluster.endpoints("us-east").join(","), "--driver", "atoll-unary"],
      ...["--workload", "c", "--bucket", "c", "--records", "50", "--rate", "100", "--seconds", "1"],
    );
    expect(result.run.count + result.run.unstarted).toBe(100);
    expect(result.settings).toMatchObject({ driver: "atoll-unary", ratePerSecond: 100 });
  });

  it("prints a table with what the store promised", async () => {
    const { code, stdout } = await atoll([
      "bench",
      "run",
      "--driver",
      "null",
      "--operations",
      "500",
      "--warmup",
      "0",
    ]);
    expect(code).toBe(0);
    expect(stdout).toMatch(/guarantee +none: nothing is stored/);
    expect(stdout).toMatch(/^OPERATION +COUNT +OPS\/S +P50 MS/m);
    expect(stdout).toMatch(/^read +\d+/m);
  });

  it("writes a page with charts, and one that compares two runs", async () => {
    const folder = temporaryFolder();
    try {
      const [result, page, compared] = ["result.json", "page.html", "compared.html"].map((name) =>
        join(folder, name),
      );
      if (result === undefined || page === undefined || compared === undefined) throw new Error("no paths");
      const run = ["bench", "run", "--driver", "null", "--operations", "200", "--warmup", "0", "--json"];
      const { code, stdout } = await atoll([...run, "--report", page]);
      expect(code).toBe(0);
      expect(readFileSync(page, "utf8")).toContain("Load test of the load tool itself");
      writeFileSync(result, stdout);
      expect((await atoll(["bench", "report", result, result, "--out", compared])).code).toBe(0);
      expect(readFileSync(compared, "utf8")).toContain("result #2");
      const onto = await atoll(["bench", "report", result, "--out", join(folder, ".", "result.json")]);
      expect([onto.code, readFileSync(result, "utf8")]).toEqual([2, stdout]);
    } finally {
      rmSync(folder, { recursive: true });
    }
  });

  it("says that nothing answers", async () => {
    const gone = await atoll(["bench", "run", "--json", "--endpoint", "127.0.0.1:1", "--timeout", "500"]);
    expect([gone.code, failureIn(gone).code]).toEqual([
      4,
      expect.stringMatching(/^(UNAVAILABLE|DEADLINE_EXCEEDED)$/),
    ]);
  });
});

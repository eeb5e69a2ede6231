/** Drills as an operator runs them, on a real cluster: what they report, and that they leave nothing behind. */
import { once } from "node:events";
import { afterAll, beforeAll, expect, it } from "vitest";
import { z } from "zod";
import { type LocalCluster, startCluster } from "../../cluster/index.js";
import { connect } from "../../src/client/index.js";
import { atoll, collect, failureIn, type Outcome, spawnAtoll } from "./cli-fixture.js";
import { nodeDigest } from "./support/convergence.js";
import { STARTS_WITHIN_MS } from "./support/node-process.js";
import { until } from "./support/polling.js";

const REGIONS = ["us-east", "eu-west", "ap-northeast"];
const SHORT = ["--seconds", "2", "--json"];

const Tally = z.strictObject({ calls: z.number(), succeeded: z.number() });
const Report = z.strictObject({
  ok: z.boolean(),
  kind: z.string(),
  target: z.string(),
  bucket: z.string(),
  stopped: z.array(z.string()),
  surviving: z.array(z.string()),
  countedMs: z.number(),
  awayMs: z.number(),
  returnMs: z.number(),
  convergenceMs: z.number(),
  service: z.array(
    z.strictObject({
      region: z.string(),
      level: z.string(),
      reads: Tally,
      writes: Tally,
      slowestMs: z.number().nullable(),
      rtoMs: z.number().nullable(),
      failures: z.record(z.string(), z.number()),
    }),
  ),
  durability: z.array(
    z.strictObject({ level: z.string(), acknowledged: z.number(), missing: z.number(), lost: z.number() }),
  ),
  lost: z.array(z.unknown()),
});

let cluster: LocalCluster;
beforeAll(async () => {
  cluster = await startCluster({
    regions: REGIONS,
    nodesPerRegion: 1,
    partitions: 16,
    readyWithinMs: STARTS_WITHIN_MS,
  });
});
afterAll(() => cluster.down({ graceMs: 0 }));

/** The report of a drill that passed and left the cluster whole. */
async function passed({ code, stderr, stdout }: Outcome): Promise<z.infer<typeof Report>> {
  expect([code, stderr]).toEqual([0, expect.stringContaining("it is back")]);
  const report = Report.parse(JSON.parse(stdout));
  expect(report).toMatchObject({ ok: true, lost: [] });
  expect(report.durability.every(({ acknowledged, lost }) => acknowledged > 0 && lost === 0)).toBe(true);
  await isWhole();
  await using db = await connect({ endpoints: cluster.endpoints() });
  const left: string[] = [];
  for await (const key of db.register(report.bucket).keys()) left.push(key);
  expect(left).toEqual([]);
  return report;
}

async function isWhole(): Promise<void> {
  const { cut, nodes } = await cluster.status();
  expect([cut, nodes.map(({ state }) => state)]).toEqual([[], REGIONS.map(() => "ready")]);
}

async function drillOf(kind: string, target: string): Promise<z.infer<typeof Report>> {
  const allowed = await atoll(["cluster", "drills", "on", "--data", cluster.dataDir, "--json"]);
  expect(JSON.parse(allowed.stdout)).toMatchObject({ allowsDrills: true });
  return await passed(
    await atoll(["drill", kind, target, "--data", cluster.dataDir, ...SHORT], { limitMs: 120_000 }),
  );
}

/** Nobody has a quorum in a region that is gone, and its clients are served elsewhere. */
function expectServedElsewhere({ service }: z.infer<typeof Report>): void {
  expect(service.filter(({ level }) => level === "EACH_QUORUM").map(({ rtoMs }) => rtoMs)).toEqual(
    REGIONS.map(() => null),
  );
  expect(service.every(({ level, writes }) => level === "EACH_QUORUM" || writes.succeeded > 0)).toBe(true);
}

it("touches no cluster that is not marked, and names the way out", async () => {
  await cluster.allowDrills(false);
  const look = async () => ({
    status: await cluster.status(),
    digests: await Promise.all(cluster.nodes.map(({ id }) => nodeDigest(cluster, id))),
  });
  const before = await look();
  for (const kind of ["region-loss", "node-loss", "link-cut"]) {
    const refused = await atoll(["drill", kind, "--data", cluster.dataDir, "--json"]);
    expect(refused.code).toBe(2);
    expect(failureIn(refused).message).toContain(`atoll cluster drills on --data ${cluster.dataDir}`);
  }
  expect(await look()).toEqual(before);
});

it("takes a region away, and reports what that did", async () => {
  const report = await drillOf("region-loss", "eu-west");
  expect(report).toMatchObject({ stopped: ["eu-west-1"], surviving: ["us-east", "ap-northeast"] });
  expectServedElsewhere(report);
});

it("takes a node away, and reports what that did", { tags: "long" }, async () => {
  const report = await drillOf("node-loss", "us-east-1");
  expect(report).toMatchObject({ stopped: ["us-east-1"], surviving: ["eu-west", "ap-northeast"] });
  expectServedElsewhere(report);
});

it("cuts links, and reports which writes the other regions lacked", { tags: "long" }, async () => {
  const report = await drillOf("link-cut", "ap-northeast");
  expect(report).toMatchObject({ stopped: [], surviving: ["us-east", "eu-west"] });
  const missingAt = (level: string) => report.durability.find((one) => one.level === level)?.missing;
  expect(missingAt("LOCAL_QUORUM")).toBeGreaterThan(0);
  expect(missingAt("EACH_QUORUM")).toBe(0);
});

it("brings back what it took away even if it is killed", async () => {
  await cluster.allowDrills(true);
  const drill = spawnAtoll(["drill", "region-loss", "--data", cluster.dataDir, "--seconds", "60"]);
  const told = collect(drill.stderr);
  await until("the region to be gone", () => (told().includes("it is gone") ? undefined : told()));
  const exit = once(drill, "exit");
  drill.kill("SIGKILL");
  await exit;
  await until("the region to be back", async () => {
    const { nodes } = await cluster.status();
    return nodes.find(({ state }) => state !== "ready")?.id;
  });
});

it("measures what somebody else does to a cluster that is not marked", { tags: "long" }, async () => {
  await cluster.allowDrills(false);
  const drill = spawnAtoll([
    "drill",
    "external",
    "us-east",
    "--endpoint",
    cluster.endpoints().join(),
    ...SHORT,
  ]);
  const [stdout, stderr] = [collect(drill.stdout), collect(drill.stderr)];
  const exit = once(drill, "close");
  const isTold = (text: string) => until(text, () => (stderr().includes(text) ? undefined : stderr()));
  await isTold("now stop us-east");
  await cluster.kill("us-east");
  await isTold("now start us-east again");
  await cluster.start("us-east");
  const [code] = await exit;
  const report = await passed({ code, stdout: stdout(), stderr: stderr() });
  expect(report).toMatchObject({ kind: "external", target: "us-east", stopped: ["us-east-1"] });
});

it("does not claim to bring back what somebody else stops", async () => {
  const endpoints = cluster.endpoints().join();
  const drill = spawnAtoll(["drill", "external", "us-east", "--endpoint", endpoints]);
  const told = collect(drill.stderr);
  const exit = once(drill, "close");
  await until("the drill to ask for it", () => (told().includes("now stop us-east") ? undefined : told()));
  drill.kill("SIGINT");
  expect(await exit).toEqual([1, null]);
  expect(told()).toContain("interrupted: if you have stopped us-east, start it again\n");
});

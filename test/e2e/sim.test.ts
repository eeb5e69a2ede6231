/** `atoll sim` as its users run it, and the sweep that every build looks at. */
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, describe, expect, it } from "vitest";
import { z } from "zod";
import { drawPlan, runPlan } from "../../src/simulator/index.js";
import { atoll, atollAlone, type Outcome } from "./cli-fixture.js";

/** What every build looks at: a quarter of a minute of two cores. */
const SWEPT = { seeds: "1..20", runs: 20 };
/** What runs twice, in one process and in two, and has to come out the same. Five seeds would all go to one process. */
const REPEATED = { seeds: "318..323", runs: 6 };
/** A short run with faults. */
const REPLAYED = "322";
/** Of one command. A machine that builds may have other work, and then takes several times as long. */
const SWEEP_LIMIT_MS = 300_000;
/** A kind of fault must have been on in so many runs before its share of effects says anything. Most kinds are. */
const RUNS_ON_MIN = 3;
const KINDS_JUDGED_MIN = 20;
const FIRED_SHARE_MIN = 0.2;
/** A fault with that share misses three runs half of the time, and this many about once in a hundred times. */
const FURTHER_RUNS = 20;
const LAST_FURTHER_SEED = 2_000;

const FIXTURES = join(import.meta.dirname, "..", "simulation", "fixtures");
const folder = mkdtempSync(join(tmpdir(), "atoll-sim-"));
afterAll(() => rmSync(folder, { recursive: true }));

const Document = z.object({
  runs: z.number(),
  hash: z.string(),
  coverage: z.record(z.string(), z.object({ on: z.number(), fired: z.number() })),
  violations: z.array(z.object({ seed: z.number(), invariant: z.string(), message: z.string() })),
  shrunken: z.unknown(),
});

function documentIn({ stdout }: Outcome): z.infer<typeof Document> {
  return Document.parse(JSON.parse(stdout));
}

function sweep(seeds: string, jobs: number): string[] {
  return ["sim", "--seeds", seeds, "--jobs", String(jobs), "--json", "--no-shrink"];
}

/** Whether the fault takes effect in one of the next runs in which it is on. */
function firesLater(fault: string): boolean {
  for (let seed = SWEPT.runs + 1, runs = 0; seed <= LAST_FURTHER_SEED && runs < FURTHER_RUNS; seed++) {
    const plan = drawPlan(seed);
    if (!plan.swarm.includes(fault)) continue;
    if (runPlan(plan).coverage.fired.includes(fault)) return true;
    runs++;
  }
  return false;
}

describe("a sweep", () => {
  it(
    "breaks no promise, and has the faults take effect that are often on",
    async () => {
      const swept = await atollAlone(sweep(SWEPT.seeds, 2), { limitMs: SWEEP_LIMIT_MS });
      const { violations, runs, coverage } = documentIn(swept);
      expect(violations).toEqual([]);
      expect([swept.code, runs]).toEqual([0, SWEPT.runs]);
      const judged = Object.entries(coverage).filter(([, { on }]) => on >= RUNS_ON_MIN);
      expect(judged.length).toBeGreaterThanOrEqual(KINDS_JUDGED_MIN);
      for (const [name, { on, fired }] of judged)
        if (fired === 0) expect(firesLater(name), name).toBe(true);
        else expect(fired, name).toBeGreaterThanOrEqual(Math.floor(FIRED_SHARE_MIN * on));
    },
    SWEEP_LIMIT_MS,
  );

  it(
    "comes out the same in any number of processes",
    async () => {
      const limits = { limitMs: SWEEP_LIMIT_MS };
      const one = documentIn(await atoll(sweep(REPEATED.seeds, 1), limits));
      const two = documentIn(await atoll(sweep(REPEATED.seeds, 2), limits));
      expect([one.runs, one.violations]).toEqual([REPEATED.runs, []]);
      expect(two).toMatchObject({ runs: REPEATED.runs, hash: one.hash });
    },
    SWEEP_LIMIT_MS,
  );
});

describe("atoll sim", () => {
  it("replays a seed with its log, its faults, and what came of it", async () => {
    const { code, stdout, stderr } = await atoll(["sim", "--seed", REPLAYED, "--trace"]);
    expect([code, stderr]).toEqual([0, ""]);
    expect(stdout).toMatch(/^ +[\d.]+ start ap-1$/m);
    expect(stdout).toMatch(/^ +[\d.]+ +c\d put strict-/m);
    expect(stdout).toMatch(/^ +[\d.]+ fault /m);
    expect(stdout).toMatch(/^ +[\d.]+ converged$/m);
    expect(stdout).toMatch(/^violations +0$/m);
  });

  it("replays a fixture", async () => {
    const fixture = join(FIXTURES, "no-read-repair.json");
    expect(documentIn(await atoll(["sim", "--fixture", fixture, "--json"]))).toMatchObject({ runs: 1 });
  });

  it("stops when its time is over", async () => {
    const seeds = ["--seeds", "318..100000", "--minutes", "0.005", "--jobs", "1"];
    const outcome = await atoll(["sim", ...seeds, "--json", "--no-shrink"]);
    expect(outcome.code).toBe(0);
    expect(documentIn(outcome).runs).toBeGreaterThan(0);
  });

  it.each([
    [["--seed", "1", "--seeds", "1..2"], "exclude each other"],
    [["--seed", "1", "--minutes", "1"], "--minutes goes with many seeds"],
    [["--seeds", "1..2", "--trace"], "--trace shows one run"],
    [["--seeds", "2..1"], "the lower one first"],
    [["--jobs", "0"], "from 1 to 999"],
    [["--fixture", join(folder, "none")], "cannot read the fixture"],
    [["--fixture", join(folder, "bad.json")], "is not a fixture"],
  ])("refuses %j", async (args, problem) => {
    writeFileSync(join(folder, "bad.json"), "{}");
    const { code, stdout, stderr } = await atoll(["sim", ...args]);
    expect([code, stdout]).toEqual([2, ""]);
    expect(stderr).toContain(problem);
  });
});

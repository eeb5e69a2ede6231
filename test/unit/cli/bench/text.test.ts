import { describe, expect, it } from "vitest";
import { LiveLines } from "../../../../src/cli/bench/progress.js";
import { benchLines, failureText, leftLines } from "../../../../src/cli/bench/text.js";
import { sampleResult } from "../../bench/sample-result.js";

describe("a result for people", () => {
  it("has a table, the errors by reason, and what the store promised", () => {
    const lines = benchLines(sampleResult("atoll", 5, { TIMEOUT: 3, OVERLOADED: 1 }));
    expect(lines).toContain("  read: 3 times TIMEOUT");
    expect(lines).toContain("guarantee  none");
    expect(lines.find((line) => line.startsWith("read"))).toMatch(
      /200 +100 +1\.00 +2\.00 +5\.00 +6\.00 +7\.00 +4$/,
    );
  });

  it("says when the store did not keep up", () => {
    const { run, ...rest } = sampleResult("atoll", 5);
    const lines = benchLines({ ...rest, run: { ...run, unstarted: 1_234 } });
    expect(lines.join("\n")).toContain(
      "the run had not caught up when it ended: 1,234 operations were due and never began",
    );
  });
});

describe("what a run says beside its figures", () => {
  const whole = sampleResult("atoll", 5);

  it("is which faults did not happen, and what is still cut", () => {
    const geo = {
      ...{ faults: [], faultsMissed: ["9s heal"], standing: ["a <-> b is cut"] },
      ...{ lag: [], staleness: [], peerBytes: null, convergence: null },
    };
    expect(leftLines({ ...whole, geo })).toEqual([
      'the run was over before "9s heal": it did not happen',
      "the run is over, and a <-> b is cut: nothing heals that by itself",
    ]);
    expect(leftLines(whole)).toEqual([]);
  });

  it("is that it was interrupted, and in what", () => {
    expect(failureText(whole)).toBeUndefined();
    const settings = { ...whole.settings, seconds: 30 };
    expect(failureText({ ...whole, settings, interrupted: "run" })).toBe("interrupted after 2.0 of 30 s");
    const load = { ...whole.run, count: 12 };
    const loading = {
      ...whole,
      load,
      settings: { ...settings, records: 9_000 },
      interrupted: "run",
    } as const;
    expect(failureText(loading)).toBe("interrupted when 12 of 9,000 records were written");
    expect(failureText({ ...whole, interrupted: "convergence" })).toContain(
      "after the run, before all nodes",
    );
  });

  it("is that nothing worked", () => {
    const run = { ...whole.run, count: 0, errors: 1_200 };
    expect(failureText({ ...whole, run })).toBe("all 1,200 operations failed");
    expect(failureText({ ...whole, run: { ...run, errors: 0 } })).toContain("no operation");
    expect(failureText({ ...whole, run: { ...run, count: 1 } })).toBeUndefined();
  });
});

describe("live lines", () => {
  const second = { second: 0, count: 1_500, errors: 2, p50Ms: 0.5, p99Ms: 3, maxMs: 20 };

  it("say each second how it goes", () => {
    const written: string[] = [];
    new LiveLines({ isTTY: true, write: (text) => written.push(text) }).second(second);
    expect(written).toEqual(["   1 s      1,500 ops/s  p50 0.50 ms  p99 3.00 ms  max 20.00 ms  2 errors\n"]);
  });

  it("are not there off a terminal", () => {
    const written: string[] = [];
    new LiveLines({ write: (text) => written.push(text) }).second(second);
    expect(written).toEqual([]);
  });
});

import { expect, it } from "vitest";
import { interruption } from "../../../../src/cli/sim/report.js";

it("tells what a sweep had found when it was interrupted", () => {
  const lost = { seed: 7, invariant: "a", message: "a write is lost" } as const;
  expect(interruption({ runs: 12, violations: [lost] }).text).toBe(
    "error: interrupted after 12 runs\nseed 7 breaks (a): a write is lost",
  );
  expect(interruption({ runs: 12, violations: [] }).text).toContain("None of them broke a promise.");
});

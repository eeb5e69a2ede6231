import { expect, it } from "vitest";
import { actorOf, VersionVector } from "../../../../src/causality/index.js";
import { ThoroughLooks } from "../../../../src/replication/index.js";

it("grants a bounded number of log entries in each second, and counts no look that is too long to be taken", () => {
  let nowMs = 0;
  const looks = new ThoroughLooks({ monotonicMs: () => nowMs });
  const grant = (dots: number): boolean =>
    looks.grant(VersionVector.from([[actorOf(1, 1), dots]]), new VersionVector());
  expect([20_000, 16_000, 16_000, 16_000, 16_000, 16_000, 300].map(grant)).toEqual([
    false,
    true,
    true,
    true,
    true,
    false,
    true,
  ]);
  nowMs = 1_000;
  expect(grant(16_000)).toBe(true);
});

/** What a write is told when it fails after something else has happened to it. */
import { expect, it } from "vitest";
import {
  afterInterruption,
  CLEAR_INTERRUPTED,
  LAYOUT_CHANGED,
  ofReadBeforeWrite,
  REPEAT_INTERRUPTED,
  readTimeout,
} from "../../../../src/replication/operations/failures.js";

it("does not deny earlier steps of a write whose read is late after an interruption", () => {
  const late = ofReadBeforeWrite(readTimeout(2, 1));
  expect(afterInterruption(LAYOUT_CHANGED, late)).toBe(late);
  expect(afterInterruption(REPEAT_INTERRUPTED, late)).toBe(REPEAT_INTERRUPTED);
  expect(afterInterruption(CLEAR_INTERRUPTED, late)).toMatchObject({
    reason: "MAYBE_APPLIED",
    message: expect.stringMatching(/^a part of the elements is cleared/),
  });
});

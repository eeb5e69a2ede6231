import { expect, it } from "vitest";
import { limitsFor } from "../../../../../src/runtime/node/grpc/grpc-limits.js";

it("a frame has room for the longest layout, however short the values of clients are", () => {
  expect(limitsFor(2 ** 18).frameBytes).toBeGreaterThan(16 * 2 ** 20);
  expect(limitsFor(100 * 2 ** 20).frameBytes).toBe(108 * 2 ** 20);
});

import { expect, it } from "vitest";
import { DEFAULT_LIMITS, grpcServerOptions, longestMessage } from "../../../src/server/limits.js";

const LOWERED = { ...DEFAULT_LIMITS, siblings: 1, valueBytes: 1_024, messageBytes: 262_144 };

it("lowered limits leave room between nodes for the largest value that was stored before", () => {
  expect(longestMessage(LOWERED)).toBeGreaterThan(64 * 2 ** 20);
});

it("lowered limits leave room in a reply for a page of the longest keys", () => {
  expect(grpcServerOptions(LOWERED)["grpc.max_send_message_length"]).toBeGreaterThan(
    1_000 * LOWERED.keyBytes,
  );
});

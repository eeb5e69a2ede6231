/** What `bucket alter` makes of its flags, before it asks a node. */
import { expect, it, onTestFinished, vi } from "vitest";
import { bucketCommand, settingsOf, surveyText } from "../../../../src/cli/admin/bucket-command.js";
import { BucketAdmin } from "../../../../src/client/admin/bucket-admin.js";
import { BUCKETS_MAX } from "../../../../src/codec/index.js";

it("changes what is named, and puts back what is to be reset", () => {
  expect(settingsOf({ ttl: 5_000, order: "on", reset: ["level"] })).toEqual({
    ttlMs: 5_000,
    order: true,
    consistency: undefined,
  });
  expect(() => settingsOf({})).toThrow("say what to change");
});

it("does not set and reset the same thing", () => {
  expect(() => settingsOf({ ttl: 5_000, reset: ["order", "ttl"] })).toThrow(
    "--ttl and --reset ttl exclude each other",
  );
  expect(() => settingsOf({ conflictLog: "off", reset: ["conflict-log"] })).toThrow("--reset conflict-log");
});

it.each(["0", "1000000", "x"])("says which numbers of siblings there are: not %s", async (number) => {
  const command = bucketCommand();
  for (const each of command.commands) each.exitOverride().configureOutput({ writeErr: () => {} });
  await expect(command.parseAsync(["alter", "b", "--siblings", number], { from: "user" })).rejects.toThrow(
    "Use a whole number from 1 to 999999.",
  );
});

it("says that there are no buckets only if all partitions were searched", () => {
  expect(surveyText({ buckets: [], partitionsUnsearched: 0 })).toBe("there are no buckets yet");
  expect(surveyText({ buckets: [], partitionsUnsearched: 2 })).toBe(
    "buckets may be missing: no replica of 2 partitions has answered",
  );
});

it("names the limit of the list as the reason if a bucket is not found beyond it", async () => {
  const contents = [{ type: "register", rows: 1, bytes: 1, isEstimated: true }] as const;
  const buckets = Array.from({ length: BUCKETS_MAX }, (_, at) => ({
    name: `b${at}`,
    contents,
    settings: {},
  }));
  vi.spyOn(BucketAdmin.prototype, "survey").mockResolvedValue({ buckets, partitionsUnsearched: 16 });
  const write = vi.spyOn(process.stdout, "write").mockReturnValue(true);
  onTestFinished(() => void vi.restoreAllMocks());
  const describe = (name: string) => bucketCommand().parseAsync(["describe", name], { from: "user" });
  await expect(describe("other")).rejects.toThrow(
    "no bucket other was found, but the search ends at 10,000 buckets",
  );
  await describe("b1");
  expect(write.mock.lastCall?.[0]).toContain("sizes too low: the search ends at 10,000 buckets");
});

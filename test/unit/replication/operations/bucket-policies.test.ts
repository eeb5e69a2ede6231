import { describe, expect, it } from "vitest";
import { AccessList } from "../../../../src/access/index.js";
import { BucketPolicies } from "../../../../src/replication/index.js";

const CONFIGURED = {
  defaultTtlsMs: new Map([["sessions", 1_000]]),
  isOrdered: new Map([["seats", true]]),
  maxSiblings: 100,
  conflictBuckets: new Set(["carts"]),
};

function setAt(
  list: AccessList,
  hlc: bigint,
  bucket: string,
  settings: Record<string, string>,
): string | undefined {
  return list.change({ kind: "alter-bucket", bucket, settings }, { member: 1, hlc }, 0);
}

describe("how buckets are kept", () => {
  it("is as configured until operators say otherwise, and again once they take it back", () => {
    const list = new AccessList();
    const policies = new BucketPolicies(CONFIGURED, list);
    const usual = {
      ttlMs: undefined,
      isOrdered: undefined,
      maxSiblings: 100,
      consistency: undefined,
      keepsConflicts: false,
    };
    expect(policies.of("any")).toEqual(usual);
    expect(policies.of("sessions")).toEqual({ ...usual, ttlMs: 1_000 });
    expect(policies.of("carts").keepsConflicts).toBe(true);
    expect(setAt(list, 1n, "sessions", { ttl: "never", level: "QUORUM" })).toBeUndefined();
    expect(setAt(list, 2n, "any", { siblings: "3", conflict_log: "true", order: "false" })).toBeUndefined();
    expect(policies.of("sessions")).toEqual({ ...usual, consistency: { level: "QUORUM" } });
    expect(policies.of("any")).toEqual({ ...usual, maxSiblings: 3, isOrdered: false, keepsConflicts: true });
    setAt(list, 3n, "sessions", { ttl: "", level: "" });
    expect(policies.of("sessions")).toEqual({ ...usual, ttlMs: 1_000 });
  });

  it("merges settings that two sides of a cut have changed, one by one", () => {
    const [one, other] = [new AccessList(), new AccessList()];
    setAt(one, 1n, "b", { ttl: "5" });
    setAt(other, 2n, "b", { siblings: "7" });
    one.merge(other.bytes);
    other.merge(one.bytes);
    expect(one.bucketSettings().get("b")).toEqual({ ttl: "5", siblings: "7" });
    expect(other.fingerprint).toBe(one.fingerprint);
  });

  it("refuses what is no setting, and changes nothing then", () => {
    const list = new AccessList();
    expect(setAt(list, 1n, "b", { ttl: "5", colour: "red" })).toContain("there is no setting colour");
    expect(setAt(list, 1n, "b", { ttl: "soon" })).toBe("ttl cannot be soon");
    expect(list.bucketSettings().size).toBe(0);
  });
});

it("knows whether any bucket has a conflict log as soon as an operator has changed that", () => {
  const list = new AccessList();
  const policies = new BucketPolicies(CONFIGURED, list);
  expect(policies.keepConflicts).toBe(true);
  setAt(list, 1n, "carts", { conflict_log: "false" });
  expect(policies.keepConflicts).toBe(false);
});

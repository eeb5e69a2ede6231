import { describe, expect, it } from "vitest";
import { DEFAULT_LIMITS } from "../../../../src/server/limits.js";
import { decodeCall } from "../../../../src/server/requests/call.js";
import { trustedCaller } from "../../../../src/server/requests/caller.js";
import type { Layout } from "../../../../src/topology/index.js";
import type { kv } from "../../../../src/wire/index.js";
import { FakeNode, fakeLayout, hosted } from "../fake-node.js";

const ANYBODY = trustedCaller(undefined);
const NOTHING = Buffer.alloc(0);

const OPTIONS: kv.RequestOptions__Output = {
  ...{ clusterId: "", sessionToken: NOTHING, requestId: NOTHING, consistency: null, timeoutMs: 0 },
  ...{ isRetry: false, isSloppy: false, order: "WRITE_ORDER_UNSPECIFIED" },
};

const nodeOf = (layout: Layout) => hosted(new FakeNode(layout, 0, () => undefined));

/** What a node of this layout makes of a request for that cluster. */
function asked(clusterId: string, layout: Layout = fakeLayout(), sessionToken = NOTHING) {
  return decodeCall({ ...OPTIONS, clusterId, sessionToken }, 1_000, nodeOf(layout), DEFAULT_LIMITS, ANYBODY);
}

describe("a request", () => {
  it("is served by the cluster that it names, and by any when it names none", () => {
    expect(asked("test")).toHaveProperty("options");
    expect(asked("")).toHaveProperty("options");
    expect(decodeCall(null, 1_000, nodeOf(fakeLayout()), DEFAULT_LIMITS, ANYBODY)).toHaveProperty("options");
  });

  it("is refused by a node of another cluster, which says so before it looks at the rest", () => {
    expect(asked("other", fakeLayout(), Buffer.from("no token"))).toEqual({
      kind: "failed",
      reason: "WRONG_CLUSTER",
      message:
        'the request is for cluster "other", and this node is of cluster "test"; nothing was done: check the addresses, and connect again',
      metadata: {},
    });
  });

  it("is told to wait by a node that does not know its cluster yet", () => {
    const unknown = { ...fakeLayout(), version: 0, clusterId: "" };
    expect(asked("test", unknown)).toMatchObject({ reason: "NOT_READY" });
    expect(asked("", unknown)).toHaveProperty("options");
  });

  it.each([
    ["until the deadline of its call", 1_000, 0],
    ["as long as it asks for, on a stream without a deadline", Number.POSITIVE_INFINITY, 1_000],
  ])("is worked on %s, save what its answer needs to be in time", (_what, remainingMs, timeoutMs) => {
    const options = { ...OPTIONS, timeoutMs };
    const call = decodeCall(options, remainingMs, nodeOf(fakeLayout()), DEFAULT_LIMITS, ANYBODY);
    expect(call).toMatchObject({ options: { timeoutMs: 975 } });
  });
});

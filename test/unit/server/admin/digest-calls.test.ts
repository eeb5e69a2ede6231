import { describe, expect, it } from "vitest";
import type { DigestProgress } from "../../../../src/client/index.js";
import { AbsentNode, type NodeApi } from "../../../../src/node/index.js";
import { getDigest, readDigest } from "../../../../src/server/admin/digest-calls.js";
import { trustedCaller } from "../../../../src/server/requests/caller.js";
import { streamCall } from "../../../../src/server/requests/stream-call.js";
import { CallsInFlight } from "../../../../src/server/requests/unary-call.js";
import type { admin } from "../../../../src/wire/index.js";
import { adminOf } from "../../admin-server.js";

type Asked = Parameters<NodeApi["digest"]>;

const REPORT = { partitions: new Map([[7, "cd"]]), all: "ab", rows: 2 };
const PROGRESS = { partitionsDone: 1, partitionsTotal: 4, rowsRead: 300 };

/** A node whose only digest the test steps through, on a clock that the test sets. */
function digesting() {
  const calls = new CallsInFlight();
  const begun = Promise.withResolvers<[Asked[0], NonNullable<Asked[1]>]>();
  const givenUp = Promise.withResolvers<true>();
  const digest: NodeApi["digest"] = (done, onProgress = () => {}) => {
    begun.resolve([done, onProgress]);
    return () => givenUp.resolve(true);
  };
  const present = Object.assign(new AbsentNode("NOT_READY", "only digests are expected"), { digest });
  const clock = { nowMs: 0 };
  const parts = { node: { present }, nodeId: "n1", draining: calls.draining, nowMs: () => clock.nowMs };
  return { begun: begun.promise, calls, clock, givenUp: givenUp.promise, parts };
}

async function served() {
  const node = digesting();
  const client = await adminOf({
    ReadDigest: streamCall<admin.ReadDigestRequest__Output, admin.ReadDigestResponse>(
      "ReadDigest",
      node.calls,
      () => {},
      (stream) => readDigest(node.parts, stream),
    ),
  });
  return { ...node, client };
}

describe("ReadDigest", () => {
  it("sends its progress a few times a second, also while it waits for an earlier digest, and then the digest", async () => {
    const { begun, client, clock } = await served();
    const heard: DigestProgress[] = [];
    const digest = client.digest({ onProgress: (progress) => heard.push(progress) });
    const [done, advanced] = await begun;
    clock.nowMs = 1_000;
    advanced(undefined);
    clock.nowMs = 2_000;
    advanced(PROGRESS);
    advanced({ ...PROGRESS, rowsRead: 301 });
    done(undefined, REPORT);
    expect(await digest).toEqual({ nodeId: "n1", partitions: { 7: "cd" }, all: "ab", rows: 2 });
    expect(heard).toEqual([{ partitionsDone: 0, partitionsTotal: 0, rowsRead: 0 }, PROGRESS]);
  });

  it("ends when its client leaves", async () => {
    const { begun, calls, client, givenUp } = await served();
    const leaving = new AbortController();
    const digest = client.digest({ signal: leaving.signal });
    await begun;
    leaving.abort();
    await expect(digest).rejects.toMatchObject({ code: "CANCELLED" });
    expect(await givenUp).toBe(true);
    await calls.idle();
  });

  it("does not hold up a node that shuts down", async () => {
    const { begun, calls, client, givenUp } = await served();
    const digest = client.digest();
    const [, advanced] = await begun;
    const idle = calls.idle();
    advanced(PROGRESS);
    await expect(digest).rejects.toMatchObject({ reason: "DRAINING" });
    expect(await givenUp).toBe(true);
    await idle;
  });
});

it("GetDigest ends once its deadline has passed", async () => {
  const { begun, clock, givenUp, parts } = digesting();
  const answers: unknown[] = [];
  getDigest(parts)(
    { isSummaryOnly: false },
    5_000,
    (answer) => answers.push(answer),
    trustedCaller(undefined),
  );
  const [, advanced] = await begun;
  clock.nowMs = 5_000;
  advanced(PROGRESS);
  expect(answers).toEqual([]);
  clock.nowMs = 5_001;
  advanced(PROGRESS);
  expect(answers).toMatchObject([{ reason: "DEADLINE_PASSED" }]);
  expect(await givenUp).toBe(true);
});

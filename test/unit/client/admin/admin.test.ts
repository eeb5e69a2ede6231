import { once } from "node:events";
import { type ServerUnaryCall, type ServerWritableStream, type sendUnaryData, status } from "@grpc/grpc-js";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { type AdminClient, type Conflict, connectAdmin } from "../../../../src/client/index.js";
import { type admin, adminService } from "../../../../src/wire/index.js";
import { adminOf } from "../../admin-server.js";
import { refusal } from "../fake-node.js";

describe("an admin client", () => {
  it("lists conflicts page by page, up to a limit, and goes over pages without any", async () => {
    const asked: admin.ListConflictsRequest__Output[] = [];
    const side = {
      region: "",
      dot: "1.1:1",
      hlc: "65537",
      sizeBytes: 3,
      data: Buffer.from("abc"),
      encoding: "new",
    };
    const conflict = (key: string) => ({ bucket: "b", key: Buffer.from(key), kept: side, discarded: side });
    const client = await adminOf({
      ListConflicts: (
        { request }: { request: admin.ListConflictsRequest__Output },
        done: sendUnaryData<admin.ListConflictsResponse>,
      ) => {
        asked.push(request);
        const page = Number(request.pageToken);
        const conflicts = page === 1 ? [] : [conflict(`${page}a`), conflict(`${page}b`)];
        done(null, { conflicts, nextPageToken: String(page + 1) });
      },
    });
    const selection = { bucket: "b", prefix: "p", limit: 4, values: true };
    const listed: Conflict[] = [];
    for await (const found of client.conflicts(selection)) listed.push(found);
    expect(listed.map(({ key }) => Buffer.from(key).toString())).toEqual(["0a", "0b", "2a", "2b"]);
    expect(listed[0]?.kept).toMatchObject({
      data: Uint8Array.from(Buffer.from("abc")),
      region: undefined,
      hlc: 65_537n,
      sizeBytes: 3,
      encoding: "bytes",
    });
    expect(asked).toMatchObject([
      { bucket: "b", prefix: Buffer.from("p"), isValuesShown: true, pageSize: 4, pageToken: "" },
      { pageSize: 2, pageToken: "1" },
      { pageSize: 2, pageToken: "2" },
    ]);
    const { value: unasked } = await client.conflicts({ limit: 1 }).next();
    expect(asked.at(-1)?.isValuesShown).toBe(false);
    expect(unasked).toMatchObject({
      kept: { sizeBytes: 3, data: undefined },
      discarded: { data: undefined },
    });
    await expect(client.conflicts({ limit: 0 }).next()).rejects.toMatchObject({ code: "INVALID_ARGUMENT" });
    await expect(client.conflicts({ bucket: "a b" }).next()).rejects.toMatchObject({
      code: "INVALID_ARGUMENT",
    });
  });

  it("refuses a repair whose onProgress is no function, before the node begins it", async () => {
    const client = await adminOf({});
    await expect(client.repair({ onProgress: 5 as never })).rejects.toMatchObject({
      code: "INVALID_ARGUMENT",
      metadata: { field: "onProgress" },
    });
  });

  it("gives status, lag, hints and digest as plain data", async () => {
    const client = await adminOf({
      GetStatus: (_call: unknown, done: sendUnaryData<admin.GetStatusResponse>) =>
        done(null, {
          nodeId: "n1",
          state: "NODE_STATE_CATCHING_UP",
          writeProblem: "too few replicas",
          purgeBlockers: [{ nodeId: "n2", blockingMs: 7, partitions: 1 }],
          rowsToReclaim: 12,
          reclaimBlockers: [{ nodeId: "n1", blockingMs: 8, partitions: 2 }],
          layoutDisputes: [{ nodeId: "n1", difference: "n9 added" }],
          peers: [{ nodeId: "n2", lastHeardMs: 5 }],
        }),
      GetLag: (_call: unknown, done: sendUnaryData<admin.GetLagResponse>) =>
        done(null, {
          nodeId: "n1",
          peers: [{ nodeId: "n2", region: "us", silentMs: 9, dotsBehind: 3 }],
          regions: [{ region: "us", count: 7, p50Ms: 1.5 }],
        }),
      ListHints: (_call: unknown, done: sendUnaryData<admin.ListHintsResponse>) =>
        done(null, { peers: [{ nodeId: "n2", pending: 4, created: "12", ratePerSecond: 2.5 }] }),
      GetDigest: (
        call: { request: admin.GetDigestRequest__Output },
        done: sendUnaryData<admin.GetDigestResponse>,
      ) =>
        done(null, {
          nodeId: "n1",
          all: "ab",
          rows: 2,
          partitions: call.request.isSummaryOnly ? {} : { 7: "cd" },
        }),
    });
    expect(await client.status()).toMatchObject({
      nodeId: "n1",
      state: "catching-up",
      writeProblem: "too few replicas",
      purgeBlockers: [{ nodeId: "n2", blockingMs: 7, partitions: 1 }],
      rowsToReclaim: 12,
      reclaimBlockers: [{ nodeId: "n1", blockingMs: 8, partitions: 2 }],
      layoutDisputes: [{ nodeId: "n1", difference: "n9 added" }],
      peers: [{ nodeId: "n2", lastHeardMs: 5, queueBytes: 0 }],
    });
    expect(await client.lag()).toMatchObject({
      peers: [{ silentMs: 9, dotsBehind: 3, dotsMissing: 0 }],
      regions: [{ region: "us", count: 7, p50Ms: 1.5 }],
    });
    expect(await client.hints()).toEqual([
      {
        nodeId: "n2",
        pending: 4,
        oldestAgeMs: 0,
        ratePerSecond: 2.5,
        estimatedMs: 0,
        isFullSyncDue: false,
        created: 12,
        delivered: 0,
        expired: 0,
        dropped: 0,
        copiesHeld: 0,
      },
    ]);
    expect(await client.digest()).toEqual({ nodeId: "n1", partitions: { 7: "cd" }, all: "ab", rows: 2 });
    expect(await client.digest({ summaryOnly: true })).toMatchObject({ partitions: {} });
  });

  it("gives members time to agree to a change of the layout, or to say who is missing", async () => {
    const leftMs: number[] = [];
    const change = (
      call: ServerUnaryCall<unknown, unknown>,
      done: sendUnaryData<admin.ChangeLayoutResponse>,
    ): void => {
      leftMs.push(Number(call.getDeadline()) - Date.now());
      done(null, { layoutVersion: 2 });
    };
    const client = await adminOf({ ChangeLayout: change, RemoveMember: change });
    await client.layout.abort();
    await client.removeMember("n2");
    await client.layout.abort({ timeoutMs: 3_000 });
    // They give up after eight seconds, and their last ballot may take two more.
    expect(leftMs.map((left) => left > 10_000)).toEqual([true, true, false]);
  });

  it("fails as the key-value client does: refusals, deadlines, aborts, bad endpoints", async () => {
    const client = await adminOf({
      GetStatus: (_call: unknown) => undefined,
      GetLag: (_call: unknown, done: sendUnaryData<admin.GetLagResponse>) =>
        done(refusal("UNAVAILABLE", "NOT_READY")),
    });
    await expect(client.lag()).rejects.toMatchObject({ code: "UNAVAILABLE", reason: "NOT_READY" });
    await expect(client.status({ timeoutMs: 50 })).rejects.toMatchObject({ code: "DEADLINE_EXCEEDED" });
    await expect(client.status({ timeoutMs: 0 })).rejects.toMatchObject({ code: "INVALID_ARGUMENT" });
    const abort = new AbortController();
    const aborted = client.status({ signal: abort.signal });
    abort.abort();
    await expect(aborted).rejects.toMatchObject({ code: "CANCELLED" });
    await expect(client.status({ signal: abort.signal })).rejects.toMatchObject({ code: "CANCELLED" });
    expect(() => connectAdmin("nowhere")).toThrow(/is not host:port/);
    await client.close();
    await client.close();
  });
});

describe("the failure of an admin call", () => {
  const changes: readonly ((client: AdminClient) => Promise<unknown>)[] = [
    (client) => client.access.removeToken("t"),
    (client) => client.access.createToken("ann"),
    (client) => client.buckets.alter("b", {}),
    (client) => client.layout.abort(),
    (client) => client.removeMember("n"),
    (client) => client.finalize(),
  ];
  const failingWith = (error: object): Promise<AdminClient> =>
    adminOf(
      Object.fromEntries(
        Object.keys(adminService).map((name) => [
          name,
          (_call: unknown, done: (error: object) => void) => done(error),
        ]),
      ),
    );

  it.each([
    ["a node that cannot tell", refusal("UNKNOWN", "MAYBE_APPLIED"), true],
    ["a timeout", { code: status.DEADLINE_EXCEEDED, details: "Deadline exceeded" }, true],
    ["a broken connection", { code: status.UNAVAILABLE, details: "Connection dropped" }, true],
    ["no connection", { code: status.UNAVAILABLE, details: "No connection established" }, false],
    ["a refusal", refusal("UNAVAILABLE", "NOT_READY"), false],
  ])("says after %s whether a change may have been made", async (_name, error, maybeApplied) => {
    const client = await failingWith(error);
    for (const change of changes) await expect(change(client)).rejects.toMatchObject({ maybeApplied });
    await expect(client.access.users()).rejects.toMatchObject({ maybeApplied: false });
  });

  it("says that it is closed, and that nothing was changed", async () => {
    const client = await adminOf({});
    await client.close();
    const closed = { name: "AtollError", code: "FAILED_PRECONDITION", maybeApplied: false };
    for (const change of changes) await expect(change(client)).rejects.toMatchObject(closed);
    await expect(client.status()).rejects.toMatchObject(closed);
    await expect(client.repair()).rejects.toMatchObject(closed);
  });
});

describe("a digest", () => {
  type Stream = ServerWritableStream<admin.ReadDigestRequest__Output, admin.ReadDigestResponse>;

  /** Only the timers that are set from here on stand still, so the connection works. */
  async function begun(options: { readonly timeoutMs?: number } = {}) {
    const arrived = Promise.withResolvers<Stream>();
    const client = await adminOf({ ReadDigest: arrived.resolve });
    vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout"] });
    onTestFinished(() => void vi.useRealTimers());
    let heard = (): void => {};
    const digest = client.digest({ ...options, onProgress: () => heard() });
    const stream = await arrived.promise;
    const advance = (): Promise<void> =>
      new Promise((resolve, reject) => {
        heard = resolve;
        digest.catch(reject);
        stream.write({ rowsRead: 1 });
      });
    return { advance, digest, stream };
  }

  it("takes as long as it needs while the node reports progress", async () => {
    const { advance, digest, stream } = await begun();
    expect(stream.getDeadline()).toBe(Number.POSITIVE_INFINITY);
    for (let step = 0; step < 2; step++) {
      vi.advanceTimersByTime(4_000);
      await advance();
    }
    stream.write({ digest: { nodeId: "n1", all: "ab" } });
    stream.end();
    expect(await digest).toMatchObject({ nodeId: "n1", all: "ab" });
  });

  it("fails after a silence of five seconds, and cancels the call", async () => {
    const { advance, digest, stream } = await begun();
    await advance();
    const cancelled = once(stream, "cancelled");
    vi.advanceTimersByTime(5_000);
    await expect(digest).rejects.toMatchObject({
      code: "DEADLINE_EXCEEDED",
      message: expect.stringMatching(/^no answer from 127\.0\.0\.1:\d+ within 5\.0 s$/),
    });
    await cancelled;
  });

  it("goes by its timeout alone if it has one", async () => {
    const { digest, stream } = await begun({ timeoutMs: 60_000 });
    expect(Number(stream.getDeadline()) - Date.now()).toBeLessThan(61_000);
    vi.advanceTimersByTime(6_000);
    stream.write({ digest: { nodeId: "n1", all: "ab" } });
    stream.end();
    expect(await digest).toMatchObject({ all: "ab" });
  });
});

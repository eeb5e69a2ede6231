/** Counters that a restore has cleared and writes again, while other clients may add to them. */
import { status } from "@grpc/grpc-js";
import { expect, onTestFinished, test, vi } from "vitest";
import { rowWrites } from "../../../../src/client/admin/row-requests.js";
import { connectBackup } from "../../../../src/client/backup.js";
import { counter, decoded } from "../../cli/backup/fake-backup-cluster.js";
import { FakeCluster } from "../fake-cluster.js";
import { onVirtualTime } from "../virtual-time.js";

const PATIENCE = { timeoutMs: 5_000, signal: new AbortController().signal };

test("a counter that was cleared is read twice before it gets its count, at a lower level if all replicas cannot answer", async () => {
  const cluster = await FakeCluster.start({ eu: 1 });
  const client = await connectBackup({ endpoints: cluster.nodes.map(({ address }) => address) });
  onTestFinished(() => client.close());
  const levelsOfReads = async (isCleared: boolean): Promise<unknown[]> => {
    cluster.forgetReceived();
    const rows = [{ row: decoded(counter("c", 7)), name: "0", isCleared }];
    await client.restore(rows, { ...PATIENCE, isRepeated: false });
    return cluster
      .node("eu-1")
      .requests("get")
      .map(({ consistency }) => consistency?.level);
  };
  expect(await levelsOfReads(false)).toEqual([]);
  expect(await levelsOfReads(true)).toEqual(["CONSISTENCY_LEVEL_ALL", "CONSISTENCY_LEVEL_ALL"]);
  cluster.node("eu-1").lacksAll = true;
  const lower = (await levelsOfReads(true)).filter((level) => level !== "CONSISTENCY_LEVEL_ALL");
  expect(lower).toEqual(["CONSISTENCY_LEVEL_EACH_QUORUM", "CONSISTENCY_LEVEL_EACH_QUORUM"]);
  expect(await levelsOfReads(true)).toEqual(lower);
});

test("a counter that cannot be read for a limit is waited for, and in the end written and reported", async () => {
  await onVirtualTime(async () => {
    const cluster = await FakeCluster.start({ eu: 1 });
    const client = await connectBackup({ endpoints: cluster.nodes.map(({ address }) => address) });
    onTestFinished(() => client.close());
    const node = cluster.node("eu-1");
    node.refusesGets = true;
    const rows = [{ row: decoded(counter("c", 7)), name: "0", isCleared: true }];
    const restored = client.restore(rows, { ...PATIENCE, isRepeated: false });
    await expect(restored).rejects.toMatchObject({ reason: "OVERLOADED" });
    expect(node.requests("get").length).toBeGreaterThan(30);
    expect(node.requests("batchWrite")).toHaveLength(1);
  });
});

test("a write that was lost is sent again under its request id, although another client has added meanwhile", async () => {
  const cluster = await FakeCluster.start({ eu: 1 });
  await using client = await connectBackup({ endpoints: cluster.nodes.map(({ address }) => address) });
  const { store } = cluster;
  vi.spyOn(cluster.node("eu-1").itemErrors, "get").mockImplementationOnce(() => {
    vi.spyOn(store.elements, "read").mockReturnValue({ found: true, counter: 1 });
    return { code: status.UNKNOWN, reason: "ERROR_REASON_MAYBE_APPLIED", message: "no answer" };
  });
  const rows = [{ row: decoded(counter("c", 12)), name: "0", isCleared: true }];
  await client.restore(rows, { ...PATIENCE, isRepeated: false });
  const [write] = rowWrites(rows, Date.now()).writes;
  expect(store.applied).toEqual([write?.item.requestId?.toString("hex")]);
});

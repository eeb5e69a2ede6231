/** How the requests of a large batch share what may be in flight. */
import { expect, it, onTestFinished, vi } from "vitest";
import { RetryBudget } from "../../../../src/client/routing/retry-budget.js";
import { FakeCluster } from "../fake-cluster.js";
import { onVirtualTime } from "../virtual-time.js";

/** They make 33 requests or so, which is more than may be in flight. */
const ENTRIES = Array.from({ length: 4_000 }, (_, value) => ({ key: `k${value}`, value }));

/**
 * Puts all entries while these nodes are silent. The others cannot tell of a retry whether it was applied, because they
 * wait for the silent ones, too. Returns the number of keys that failed, and of first attempts at each silent node.
 */
function putWhileSilent(regions: Record<string, number>, silent: readonly string[]) {
  return onVirtualTime(async () => {
    const cluster = await FakeCluster.start(regions);
    const db = await cluster.connect();
    await db.register("r").getMany(ENTRIES.slice(0, 50).map(({ key }) => key));
    for (const node of cluster.nodes) node.answersRetries = false;
    for (const nodeId of silent) cluster.node(nodeId).behaviour = { does: "keep-silent" };
    const results = await db.register("r").putMany(ENTRIES, { timeoutMs: 1_500 });
    const errors = results.flatMap((result) => (result.ok ? [] : [result.error]));
    const lost = silent.flatMap((nodeId) =>
      cluster
        .node(nodeId)
        .requests("batchWrite")
        .filter(({ isRetry }) => !isRetry),
    );
    return { errors, requests: lost.length, keys: lost.reduce((sum, { size }) => sum + size, 0) };
  });
}

it("a silent node keeps only its share of the requests, and all other keys are written", async () => {
  const { errors, keys, requests } = await putWhileSilent({ eu: 3 }, ["eu-3"]);
  expect(requests).toBeLessThanOrEqual(3);
  expect(errors.length).toBe(keys);
  expect(errors.every(({ maybeApplied }) => maybeApplied)).toBe(true);
});

it("the keys that wait go to another region when all that is in flight is at silent nodes", async () => {
  const { errors, keys, requests } = await putWhileSilent({ eu: 1, us: 1 }, ["eu-1"]);
  expect(requests).toBe(8);
  expect(errors.length).toBe(keys);
});

it("the keys that wait leave a silent node although the retry budget allows no second attempt", async () => {
  const withdraw = vi.spyOn(RetryBudget.prototype, "withdraw").mockReturnValue(false);
  onTestFinished(() => withdraw.mockRestore());
  const { errors, keys, requests } = await putWhileSilent({ eu: 3 }, ["eu-3"]);
  expect(requests).toBeLessThanOrEqual(3);
  expect(errors.length).toBe(keys);
});

it("no more than sixteen requests are in flight, however many nodes are silent", async () => {
  const silent = ["eu-1", "us-1", "ap-1"];
  const { errors, keys, requests } = await putWhileSilent({ eu: 1, us: 1, ap: 1 }, silent);
  expect(requests).toBeLessThanOrEqual(16);
  expect(errors.filter(({ maybeApplied }) => maybeApplied).length).toBe(keys);
});

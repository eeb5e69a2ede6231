/** Rows of a backup on their way into a cluster that refuses some, or whose nodes are away. */
import { expect, onTestFinished, test, vi } from "vitest";
import { withSilentReplicas } from "../../../../src/client/admin/row-replicas.js";
import { connectBackup } from "../../../../src/client/backup.js";
import * as batch from "../../../../src/client/calls/batch.js";
import { openCluster } from "../../../../src/client/connect.js";
import { AtollError, type ErrorReason } from "../../../../src/client/index.js";
import type { kv } from "../../../../src/wire/index.js";
import { decoded, type GivenRow, register } from "../../cli/backup/fake-backup-cluster.js";
import { FakeCluster } from "../fake-cluster.js";
import { onVirtualTime } from "../virtual-time.js";

const PATIENCE = { timeoutMs: 5_000, signal: new AbortController().signal };

function multi(key: string, ...siblings: readonly string[]): GivenRow {
  const values = siblings.map((text) => ({
    data: Buffer.from(text),
    encoding: "VALUE_ENCODING_TEXT" as const,
  }));
  return { type: "DATA_TYPE_MULTI", bucket: "carts", key: Buffer.from(key), values };
}

/** Refuses the writes of a key after the first ones, as a node does that takes fewer siblings. */
class SiblingLimit extends Map<string, kv.ItemError> {
  #left: number;

  constructor(left: number) {
    super();
    this.#left = left;
  }

  override get(key: string): kv.ItemError | undefined {
    if (key !== "full") return undefined;
    this.#left -= 1;
    if (this.#left >= 0) return undefined;
    return { code: 9, message: "too many", reason: "ERROR_REASON_TOO_MANY_SIBLINGS" };
  }
}

test("a row that has lost some of its siblings counts as refused, and once", async () => {
  const cluster = await FakeCluster.start({ eu: 1 });
  cluster.node("eu-1").itemErrors = new SiblingLimit(1);
  const client = await connectBackup({ endpoints: cluster.nodes.map(({ address }) => address) });
  onTestFinished(() => client.close());
  const given = [multi("full", "a", "b", "c"), multi("whole", "a", "b"), register("u1", "Ada")];
  const rows = given.map((row, at) => ({ row: decoded(row), name: String(at) }));
  const outcome = await client.restore(rows, { ...PATIENCE, isRepeated: false });
  expect(outcome).toMatchObject({ written: 2, expired: 0, refused: [{ bucket: "carts", rows: 1 }] });
  expect(outcome.refused).toHaveLength(1);
});

test("a right that is lacking ends the restore, and does not count as a refusal of the row", async () => {
  const cluster = await FakeCluster.start({ eu: 1 });
  cluster
    .node("eu-1")
    .itemErrors.set("u1", { code: 7, message: "no right", reason: "ERROR_REASON_NOT_ALLOWED" });
  const client = await connectBackup({ endpoints: cluster.nodes.map(({ address }) => address) });
  onTestFinished(() => client.close());
  const rows = [{ row: decoded(register("u1", "Ada")), name: "0" }];
  await expect(client.restore(rows, { ...PATIENCE, isRepeated: false })).rejects.toThrow("no right");
});

/** Takes some writes a second, and refuses the others. */
class RateLimit extends Map<string, kv.ItemError> {
  readonly #perSecond: number;
  #left: number;
  #until = 0;

  constructor(perSecond: number) {
    super();
    this.#perSecond = perSecond;
    this.#left = perSecond;
  }

  override get(): kv.ItemError | undefined {
    if (performance.now() >= this.#until) {
      this.#until = performance.now() + 900;
      this.#left = this.#perSecond;
    }
    this.#left -= 1;
    if (this.#left >= 0) return undefined;
    const metadata = { retry_after_ms: "1" };
    return { code: 8, message: "too much", reason: "ERROR_REASON_OVERLOADED", metadata };
  }
}

test("rows beyond what the user may write in a second wait, however often", async () => {
  const outcome = await onVirtualTime(async () => {
    const cluster = await FakeCluster.start({ eu: 1 });
    cluster.node("eu-1").itemErrors = new RateLimit(5);
    await using client = await connectBackup({ endpoints: cluster.nodes.map(({ address }) => address) });
    const rows = Array.from({ length: 60 }, (_, at) => ({
      row: decoded(register(`u${at}`, "Ada")),
      name: String(at),
    }));
    return await client.restore(rows, { ...PATIENCE, isRepeated: false });
  });
  expect(outcome).toEqual({ written: 60, expired: 0, refused: [] });
});

test("a failure names the replicas that do not answer, and what to do about them", async () => {
  const cluster = await FakeCluster.start({ eu: 2, us: 2 });
  const { dispatcher } = await openCluster({ endpoints: cluster.nodes.map(({ address }) => address) });
  onTestFinished(() => dispatcher.close());
  const failureOf = (reason: ErrorReason): AtollError =>
    new AtollError({ code: "UNKNOWN", reason, message: "read it first", maybeApplied: true });
  const [inDoubt, late, full] = [
    failureOf("MAYBE_APPLIED"),
    failureOf("QUORUM_TIMEOUT"),
    failureOf("STORAGE_FAILED"),
  ];
  const replicas = new Set([0, 1].flatMap((partition) => dispatcher.replicasOf(partition)));
  const named = (failure: AtollError): Promise<AtollError> =>
    withSilentReplicas(failure, replicas, dispatcher.clusterId, PATIENCE.signal);
  const unasked = "a replica that may have some of the rows cannot be asked for them";
  expect((await named(inDoubt)).message).toBe(
    `${unasked}: \`atoll admin status\` shows which nodes are away`,
  );
  expect(await named(late)).toBe(late);
  cluster.node("us-2").kill();
  const remedy = "us-2 does not answer. Start it again, or give it up with `atoll admin remove-member`";
  expect(await named(inDoubt)).toMatchObject({ message: `${unasked}: ${remedy}`, maybeApplied: false });
  expect((await named(late)).message).toBe(`read it first: ${remedy}`);
  expect(await named(full)).toBe(full);
});

test("asks for room with one update that removes the member that it adds", async () => {
  const cluster = await FakeCluster.start({ eu: 1 });
  const client = await connectBackup({ endpoints: cluster.nodes.map(({ address }) => address) });
  onTestFinished(() => client.close());
  const place = { bucket: "carts", key: Buffer.from("k") };
  const sent = vi.spyOn(batch, "runBatch");
  onTestFinished(() => sent.mockRestore());
  await client.requireRoom({ ...place, type: "DATA_TYPE_MULTI" }, PATIENCE);
  const items = sent.mock.calls.flatMap(([, , all]) =>
    all.map(({ payload }) => payload as kv.BatchWriteItem),
  );
  const members = items[0]?.update?.operations?.[0]?.setAdd?.members;
  const operations = [{ setAdd: { members } }, { setRemove: { members } }];
  expect(members).toHaveLength(1);
  expect(items).toEqual([{ update: { address: { ...place, type: "DATA_TYPE_SET" }, operations } }]);
});

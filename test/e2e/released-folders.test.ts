/**
 * Data folders that the released build writes for this test, with every type and state, are served by this build before and after their
 * logs are converted, wherever a crash cuts the conversion.
 *
 * An upgrade is finalized only while no member is away. So the hints of the released build are in a converted log only if their peer
 * came back for that moment, and was lost again before it had caught up.
 */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import * as sdk from "../../src/client/index.js";
import { derivedRequestId } from "../../src/client/values/request-id.js";
import {
  FEATURE_LEVEL,
  type LoggedDot,
  openRecord,
  readLogEntry,
  readLoggedDots,
} from "../../src/codec/index.js";
import { DataType } from "../../src/crdt/index.js";
import { IDENTITY_KEY } from "../../src/node/folder/node-record.js";
import { FEATURE_LEVEL_KEY, type FinalizeOutcome, sealFeatureLevel } from "../../src/replication/index.js";
import { withKnobs } from "../../src/runtime/index.js";
import type { RunningNode, SimulatedCluster } from "../../src/simulator/index.js";
import { dotOfLogKey, partitionOfKey, type StoreKey } from "../../src/storage/index.js";
import { FolderCluster } from "./support/folder-cluster.js";
import { until } from "./support/polling.js";
import { hasReleasedBuild } from "./support/released-build.js";
import {
  BUCKET,
  DAMAGED,
  endsIn,
  expectValues,
  INTACT,
  removePlum,
  repeatNamed,
  VISITS,
} from "./support/released-data.js";
import { type ReleasedFolders, writeReleasedFolders } from "./support/released-folders.js";
import { report } from "./support/report.js";
import { load, recordsOf, type SimulatedFolders, simulate } from "./support/simulated-folders.js";
import { formatsOf, ofKinds, plantRecord, type Records, recordsIn } from "./support/store-records.js";

const TIMEOUT_MS = 300_000;
const UNCONVERTED = { claimed: 1, logs: [1] };
const FINALIZED = { claimed: 2, logs: [1] };
const CONVERTED = { claimed: 2, logs: [2] };
/** With pages this small, a batch ends inside the log of a partition, and the next one spans two partitions. */
const SMALL_PAGES = { "stored-page-entries": 13 };
const EVENTS_OF_A_START_MAX = 1_000;
/** Rows, their marks, clocks, and requests that changed nothing. */
const BESIDE_LOGS = "adprtx";

/** The tests work on copies. */
let released: ReleasedFolders;

describe.skipIf(!(await hasReleasedBuild()))("the data folders of the released build", () => {
  let dataDir: string;
  beforeAll(async () => {
    dataDir = mkdtempSync(join(tmpdir(), "atoll-test-"));
    released = await writeReleasedFolders(dataDir);
  }, TIMEOUT_MS);
  afterAll(() => rmSync(dataDir, { recursive: true, force: true }));

  it("are served whole before the upgrade is finalized, and after that", {
    timeout: TIMEOUT_MS,
  }, async () => {
    const cluster = await FolderCluster.copyOf(released);
    await expectRecovery(cluster);
    await cluster.ask("eu-1", (admin) => admin.finalize());
    await expectThirdAlone(cluster, FINALIZED);

    await cluster.start(...cluster.nodeIds);
    await cluster.converge();
    await expectTogether(cluster);
    await expectThirdAlone(cluster, CONVERTED);
  });

  it("are served whole if they are converted with hints and damage", { timeout: TIMEOUT_MS }, async () => {
    const cluster = await FolderCluster.copyOf(released);
    // The level alone leads to the conversion. Real processes cannot be kept from catching up while they finalize; those of the next test can.
    for (const nodeId of cluster.nodeIds)
      await plantRecord(cluster.folderOf(nodeId), FEATURE_LEVEL_KEY, sealFeatureLevel(FEATURE_LEVEL));
    await expectRecovery(cluster);
    await expectThirdAlone(cluster, CONVERTED);
  });

  it("lose nothing, wherever a crash cuts their conversion", { timeout: TIMEOUT_MS }, async () => {
    const simulated = await simulate(released);
    const { cluster } = simulated;
    const first = cluster.node("eu-1");
    const identity = new Map([...recordsOf(first)].filter(([key]) => key === IDENTITY_KEY));
    finalizeBeforeCatchUp(simulated);
    // Earlier versions left the claim of format 1 in a finalized folder.
    load(cluster, first, identity);
    const disks = new Map(cluster.nodes.map((node) => [node, node.host.disk.snapshot()]));
    const before = new Map(cluster.nodes.slice(0, 2).map((node) => [node, recordsOf(node)]));
    expect([...before.values()].map(formatsOf)).toEqual([UNCONVERTED, FINALIZED]);
    const recordsLeft = new Set<number>();

    let cuts = 0;
    for (let events = 0, isOver = false; !isOver; events++) {
      expect(events).toBeLessThan(EVENTS_OF_A_START_MAX);
      for (const isPowerCut of [false, true]) {
        for (const [node, disk] of disks) node.host.disk.rollback(disk, "disk");
        isOver = true;
        const statesMet = recordsLeft.size;
        for (const [node, records] of before) {
          isOver = crashWhileStarting(simulated, node, events, isPowerCut) && isOver;
          const left = recordsOf(node);
          // The released build opens a folder that claims format 1, and would find a part of the log missing.
          if (formatsOf(left).claimed === 1) expect(formatsOf(left)).toEqual(UNCONVERTED);
          if (node === first) recordsLeft.add(ofKinds(left, "lq").length);
          expectConverted(simulated, node, records);
        }
        // Several cuts leave the same records, and a whole cluster takes long to run.
        if (recordsLeft.size > statesMet) expectCatchUp(simulated);
        cuts++;
      }
    }

    // The cuts have met the state before the first batch, and the state after each one.
    const pages = ["l", "q"].map((kind) => ofKinds(before.get(first) ?? new Map(), kind).length);
    const batches = pages.reduce((sum, n) => sum + Math.ceil(n / SMALL_PAGES["stored-page-entries"]), 0);
    expect(recordsLeft.size).toBe(batches + 1);
    report({ batches, cuts });
  });
});

/** Starts one node after the other: the one with the damage, the one that heals it, and the one that was away. */
async function expectRecovery(cluster: FolderCluster): Promise<void> {
  const hints = async (): Promise<sdk.PeerHints | undefined> =>
    (await cluster.ask("eu-1", (admin) => admin.hints())).find(({ nodeId }) => nodeId === "eu-3");
  await cluster.start("eu-1");
  {
    await using db = await cluster.client("LOCAL_ONE");
    await expectWhole(db);
    for (const key of Object.values(DAMAGED))
      await expect(db.register(BUCKET).get(key)).rejects.toMatchObject({ reason: "ROW_DAMAGED" });
  }
  // The other row was marked by the released build.
  expect(await cluster.count("eu-1", "rows_damaged")).toBe(1);
  expect((await hints())?.pending).toBeGreaterThanOrEqual(released.hints);

  await cluster.start("eu-2");
  await until("both rows to be healed", async () => {
    const healed = await cluster.count("eu-1", "rows_healed");
    return healed === 2 ? undefined : `${healed} are`;
  });

  await cluster.start("eu-3");
  await cluster.converge();
  await until("the hints to be delivered", async () => ((await hints())?.pending === 0 ? undefined : "no"));
  expect(await hints()).toMatchObject({ expired: 0, dropped: 0 });
  expect((await hints())?.delivered).toBeGreaterThanOrEqual(released.hints);
  expect(await cluster.count("eu-3", "catch_up_rows")).toBeGreaterThan(0);
  expect(await cluster.count("eu-3", "full_syncs")).toBe(0);
  expect(await cluster.count("eu-1", "rows_lost")).toBe(0);
  await expectTogether(cluster);
}

async function expectTogether(cluster: FolderCluster): Promise<void> {
  await using db = await cluster.client("ALL");
  await removePlum(db, { firstAttempt: false });
  await expectWhole(db);
  await expectHealed(db);
}

/** Stops the nodes. The one that was away is the last, and knows everything by itself. */
async function expectThirdAlone(cluster: FolderCluster, formats: typeof CONVERTED): Promise<void> {
  await cluster.stop("eu-1", "eu-2");
  {
    await using db = await cluster.client("LOCAL_ONE");
    await expectWhole(db);
    await expectHealed(db);
  }
  await cluster.stop("eu-3");
  for (const nodeId of cluster.nodeIds)
    expect(formatsOf(await recordsIn(cluster.folderOf(nodeId))), nodeId).toEqual(formats);
}

async function expectWhole(db: sdk.AtollClient): Promise<void> {
  expect(await repeatNamed(sdk, db)).toEqual(released.stamps);
  await expectValues(db);
  expect(released.ends).not.toContain(undefined);
  expect(await endsIn(db)).toEqual(released.ends);
}

async function expectHealed(db: sdk.AtollClient): Promise<void> {
  for (const key of Object.values(DAMAGED)) expect((await db.register(BUCKET).get(key)).value).toBe(INTACT);
}

/** eu-3 is back for as long as that takes, and only its heartbeats get through. All nodes have ended afterwards. */
function finalizeBeforeCatchUp({ cluster, start }: SimulatedFolders): void {
  const cloggedMs = 20_000;
  for (const other of [1, 2]) {
    cluster.messageFaults.disturb(3, other, { drop: 1 }, cloggedMs);
    cluster.messageFaults.disturb(other, 3, { drop: 1 }, cloggedMs);
  }
  for (const node of cluster.nodes) start(node);
  const { api } = cluster.node("eu-1");
  cluster.waitUntil("all are alive", () => api.status().peers.filter(({ isAlive }) => isAlive).length === 2);
  let outcome: FinalizeOutcome | undefined;
  api.finalize((answer) => {
    outcome = answer;
  });
  cluster.kill(cluster.node("eu-3"));
  cluster.waitUntil("the upgrade is finalized", () => outcome !== undefined);
  expect(outcome).toMatchObject({ kind: "finalized" });
  cluster.stopAll();
  for (const node of cluster.nodes) cluster.kill(node);
  cluster.runFor(cloggedMs);
}

/** Ends a start after so many events. Returns whether the node had got through it. */
function crashWhileStarting(
  { cluster, start }: SimulatedFolders,
  node: RunningNode,
  events: number,
  isPowerCut: boolean,
): boolean {
  let left = events;
  withKnobs(SMALL_PAGES, () => {
    start(node);
    cluster.world.time.runUntil(() => left-- <= 0 || isRunning(node), 10_000);
  });
  const hasStarted = isRunning(node);
  cluster.kill(node, isPowerCut);
  // What the process had begun must not count as events of the next one.
  cluster.runFor(1_000);
  return hasStarted;
}

/** The next start ends with the same log entries, each of them once, and leaves all else as it was. */
function expectConverted({ cluster, start }: SimulatedFolders, node: RunningNode, before: Records): void {
  start(node);
  expect(cluster.world.time.runUntil(() => isRunning(node), 10_000)).toBe(true);
  cluster.kill(node);
  cluster.runFor(1_000);
  const after = recordsOf(node);
  expect(formatsOf(after)).toEqual(CONVERTED);
  const entries = ofKinds(before, "l").map(([key, record]): LoggedDot => {
    const entry = { ...openRecord(key, record, readLogEntry), isLostInPart: false };
    return { partition: partitionOfKey(key as StoreKey), ...dotOfLogKey(key as StoreKey), entry };
  });
  expect(ofKinds(after, "k").flatMap(([key, chunk]) => openRecord(key, chunk, readLoggedDots))).toEqual(
    entries,
  );
  const asText = (records: Records): string[] =>
    ofKinds(records, BESIDE_LOGS).map(([key, record]) => `${key} ${record.toString("hex")}`);
  expect(asText(after)).toEqual(asText(before));
}

/** The converted logs know an old request id, and bring eu-3 up to date. All nodes have ended afterwards. */
function expectCatchUp({ cluster, start }: SimulatedFolders): void {
  for (const node of cluster.nodes) start(node);
  cluster.waitUntil("all are ready", () => cluster.nodes.every(({ api }) => api.status().state === "READY"));
  cluster.converge();
  expect(cluster.counter("eu-3", "catch_up_rows")).toBeGreaterThan(0);
  expect([cluster.total("full_syncs"), cluster.total("rows_lost")]).toEqual([0, 0]);
  expect(cluster.held("eu-3", "deleted-0")).toEqual([]);
  for (const key of Object.values(DAMAGED)) expect(cluster.held("eu-1", key)).toEqual([INTACT]);
  for (const node of cluster.nodes) expectCountedOnce(cluster, node);
  for (const node of cluster.nodes) cluster.kill(node);
  cluster.runFor(1_000);
}

/** The repetition does not say that it is one, so the node asks nobody else. */
function expectCountedOnce(cluster: SimulatedCluster, node: RunningNode): void {
  const address = { type: DataType.counter, bucket: BUCKET, key: Buffer.from(VISITS.key) };
  const name = { text: VISITS.requestId, isFirst: false };
  const requestId = derivedRequestId(name, { ...address, type: "DATA_TYPE_COUNTER" }, "alone").toString(
    "hex",
  );
  const changes = [{ path: [], action: { kind: "increment", amount: VISITS.amount } }] as const;
  expect(cluster.execute(node, { kind: "update", address, changes }, { requestId })).toMatchObject({
    hlc: released.stamps.counter,
  });
  expect(cluster.execute(node, { kind: "get", address, element: [] })).toMatchObject({
    value: BigInt(VISITS.total),
  });
}

function isRunning({ api }: RunningNode): boolean {
  return api.inspect() !== undefined;
}

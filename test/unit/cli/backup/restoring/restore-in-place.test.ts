/** Restores into buckets that hold newer data. */
import { hostname } from "node:os";
import { setFlagsFromString } from "node:v8";
import { runInNewContext } from "node:vm";
import { expect, test, vi } from "vitest";
import { BackupSeal } from "../../../../../src/cli/backup/format/backup-seal.js";
import { type OpenBackup, openBackup } from "../../../../../src/cli/backup/format/manifest.js";
import {
  type InPlaceOptions,
  type InPlaceOutcome,
  restoreInPlace,
} from "../../../../../src/cli/backup/restoring/restore-in-place.js";
import {
  RowSelection,
  type SelectionOptions,
} from "../../../../../src/cli/backup/restoring/row-selection.js";
import { type CreateOptions, createBackup } from "../../../../../src/cli/backup/taking/create-backup.js";
import { countRows } from "../../../../../src/client/backup.js";
import { SUBSCRIPTION_BUCKET } from "../../../../../src/codec/index.js";
import {
  counter,
  deleted,
  encodeRows,
  FakeBackupCluster,
  type GivenRow,
  member,
  register,
} from "../fake-backup-cluster.js";
import { MemoryFiles } from "../memory-files.js";

const PATIENCE = { timeoutMs: 1_000, signal: new AbortController().signal, onProgress: () => {} };

async function backup(
  client: FakeBackupCluster,
  selection: CreateOptions["selection"] = { bucket: null, prefix: null },
  base?: OpenBackup,
): Promise<OpenBackup> {
  const files = new MemoryFiles();
  await createBackup({
    client,
    target: files,
    source: files,
    version: "1.2.3",
    selection,
    base: base && { manifest: base.manifest, folder: "../base" },
    key: undefined,
    segmentBytes: 300,
    ...PATIENCE,
  });
  return await openBackup(files, undefined);
}

function inPlace(
  client: FakeBackupCluster,
  chain: readonly OpenBackup[],
  selection: SelectionOptions = {},
  more: Partial<InPlaceOptions> = {},
): Promise<InPlaceOutcome> {
  return restoreInPlace({
    client,
    chain,
    selection: new RowSelection(selection),
    progress: { files: new MemoryFiles("home"), name: "in-place.restore" },
    isDryRun: false,
    ...PATIENCE,
    ...more,
  });
}

/** Of two backups, and with a mistake after them: 12 keys are gone, changed or new. */
async function withMistake(): Promise<{
  readonly cluster: FakeBackupCluster;
  readonly chain: readonly OpenBackup[];
  readonly before: readonly string[];
}> {
  const cluster = new FakeBackupCluster("old");
  for (let number = 0; number < 40; number += 1)
    cluster.write(register(`u${number}`, `value ${number}`), counter(`c${number}`, number));
  cluster.write(member("s", "a"), member("s", "b"), member("t", "a"));
  const whole = await backup(cluster);
  cluster.write(register("u1", "second"), deleted(register("u2", "")), member("s", "c"));
  const increment = await backup(cluster, undefined, whole);
  const before = cluster.rows();
  for (let number = 10; number < 17; number += 1) cluster.write(deleted(register(`u${number}`, "")));
  cluster.write(
    register("u1", "overwritten"),
    register("u2", "back by mistake"),
    counter("c7", 700),
    deleted(member("s", "a")),
    register("new", "nobody wants it"),
  );
  return { cluster, chain: [increment, whole], before };
}

test("the rows of keys that were emptied say so, because a total may have survived", async () => {
  const { chain, cluster } = await withMistake();
  const restore = vi.spyOn(cluster, "restore");
  await inPlace(cluster, chain);
  const cleared = restore.mock.calls.flatMap(([rows]) => rows.filter(({ isCleared }) => isCleared));
  expect(cleared.map(({ row }) => row.key.toString()).sort()).toEqual(["c7", "s", "s", "s"]);
});

test.each([
  [100_000, 200_000],
  [5, 2],
])(
  "keys that differ get their old state back, with %i keys and %i changes in memory",
  async (keysInMemory, changesInMemory) => {
    const { before, chain, cluster } = await withMistake();
    const written: string[] = [];
    cluster.before = (what) => written.push(what);
    const dry = await inPlace(cluster, chain, {}, { isDryRun: true, keysInMemory, changesInMemory });
    expect(dry).toEqual({
      restored: 10,
      deleted: 2,
      hasKeys: true,
      refused: 0,
      refusals: [],
      unheardRegions: [],
    });
    expect(written.filter((what) => what !== "read")).toEqual([]);
    expect(cluster.rows()).not.toEqual(before);
    expect(await inPlace(cluster, chain, {}, { keysInMemory, changesInMemory })).toEqual(dry);
    expect(cluster.rows()).toEqual(before);
    // There is nothing left to do, and so nothing is touched.
    written.length = 0;
    expect(await inPlace(cluster, chain, {}, { keysInMemory })).toMatchObject({ restored: 0, deleted: 0 });
    expect(written.filter((what) => what !== "read")).toEqual([]);
  },
);

test("only the keys that are named are touched", async () => {
  const { chain, cluster } = await withMistake();
  expect(await inPlace(cluster, chain, { bucket: "people", prefix: "u1" })).toMatchObject({
    restored: 8,
    deleted: 0,
  });
  expect(cluster.rows().some((row) => row.endsWith("back by mistake,0"))).toBe(true);
  expect(cluster.rows().some((row) => row.endsWith(": 700"))).toBe(true);
  expect(cluster.rows().some((row) => row.endsWith("overwritten,0"))).toBe(false);
});

test.each(["delete", "restore"] as const)("one that fails at a %s is ended by the next run", async (at) => {
  const { before, chain, cluster } = await withMistake();
  let calls = 0;
  cluster.before = (what) => {
    if (what === at) calls += 1;
    if (calls === 2) throw new Error("killed");
  };
  await expect(inPlace(cluster, chain)).rejects.toThrow("killed");
  cluster.before = () => {};
  await inPlace(cluster, chain);
  expect(cluster.rows()).toEqual(before);
});

test.each([100_000, 5])(
  "a cluster that takes deletes and no rows loses one batch of each partition at most, with %i keys in memory",
  async (keysInMemory) => {
    const cluster = new FakeBackupCluster("old", 2);
    const numbers = Array.from({ length: 40 }, (_, number) => number);
    cluster.write(...numbers.map((number) => counter(`c${number}`, number)));
    const whole = await backup(cluster);
    cluster.write(
      ...numbers.flatMap((number) => [counter(`c${number}`, 1_000), register(`n${number}`, "new")]),
    );
    let rowsAtFirstRestore: number | undefined;
    cluster.before = (what) => {
      if (what !== "restore") return;
      rowsAtFirstRestore ??= cluster.rows().length;
      throw new Error("the disk is full");
    };
    await expect(inPlace(cluster, [whole], {}, { keysInMemory })).rejects.toThrow("the disk is full");
    // What is new has made room by then.
    const lostMax = cluster.partitionCount * cluster.rowsOfMessage;
    expect(rowsAtFirstRestore).toBeLessThanOrEqual(numbers.length);
    expect(cluster.rows().length).toBeGreaterThanOrEqual(numbers.length - lostMax);
  },
);

test("rows of one piece that are read in several passes have names of their own", async () => {
  const cluster = new FakeBackupCluster("old", 1);
  const numbers = Array.from({ length: 30 }, (_, number) => number);
  cluster.write(...numbers.map((number) => counter(`c${number}`, number)));
  const whole = await backup(cluster);
  cluster.write(...numbers.slice(0, 10).map((number) => counter(`c${number}`, 100)));
  const increment = await backup(cluster, undefined, whole);
  const before = cluster.rows();
  cluster.write(...numbers.map((number) => counter(`c${number}`, 1_000)));
  // The cluster takes the second row of a name for a repetition of the first.
  await inPlace(cluster, [increment, whole], {}, { changesInMemory: 5 });
  expect(cluster.rows()).toEqual(before);
});

test("a count that no write can bring back is refused before anything of its key is deleted", async () => {
  const cluster = new FakeBackupCluster("old");
  const large = { ...counter("large", 0), counter: String(2n ** 53n + 1n) };
  cluster.write(large, { ...large, key: Buffer.from("same") }, counter("small", 1), counter("tiny", 1));
  const whole = await backup(cluster);
  cluster.write(counter("large", 5), counter("small", 2), counter("tiny", 2));
  cluster.refuses = ({ counter: count = 0 }) => !Number.isSafeInteger(Number(count));
  const expected = { restored: 2, deleted: 0, refused: 1 };
  expect(await inPlace(cluster, [whole], {}, { isDryRun: true })).toMatchObject(expected);
  // With room for one key, both sides are compared a second time.
  for (const keysInMemory of [100_000, 1]) {
    cluster.write(counter("small", 2), counter("tiny", 2));
    const outcome = await inPlace(cluster, [whole], {}, { keysInMemory });
    expect(outcome).toMatchObject({
      ...expected,
      refusals: [{ key: Buffer.from("large"), isEmptied: false }],
    });
    expect(cluster.rows().map((row) => row.split(": ")[1])).toEqual(["5", "9007199254740993", "1", "1"]);
  }
});

test("of what the cluster refuses, the outcome says whether the key has still its newer state", async () => {
  const cluster = new FakeBackupCluster("old", 1);
  cluster.write(register("r", "old"), member("s", "old"), member("gone", "old"));
  const whole = await backup(cluster);
  cluster.write(register("r", "new"), member("s", "new"), deleted(member("gone", "old")));
  cluster.refuses = () => true;
  const { refusals, refused } = await inPlace(cluster, [whole]);
  expect(refused).toBe(3);
  expect(refusals.map(({ isEmptied, key }) => [key.toString(), isEmptied])).toEqual([
    ["r", false],
    ["s", true],
    ["gone", false],
  ]);
  expect(cluster.rows()).toHaveLength(1);
});

test("keys that are new take no memory, however many there are", async () => {
  const cluster = new FakeBackupCluster("old", 1);
  cluster.write(register("u1", "old"));
  const whole = await backup(cluster);
  const NEWS = 30_000;
  const ROWS = 1_000;
  const BYTES_OF_EACH = 100;
  const isDeleted = new Uint8Array(NEWS);
  let heapBytes = 0;
  // Mocks would keep what they are called with.
  cluster.readPartition = async (_partition, _selection, sink) => {
    await sink.begin({ position: Buffer.alloc(0), isComplete: false, takenAtMs: 0 });
    for (let from = 0; from < NEWS; from += ROWS) {
      const frame = encodeRows(Array.from({ length: ROWS }, (_, at) => register(`n${from + at}`, "new")));
      await sink.take(frame, countRows(frame).runs);
    }
    heapBytes = Math.max(heapBytes, usedHeap());
  };
  cluster.deleteKeys = async (keys) => {
    for (const { key } of keys) isDeleted[Number(key.toString().slice(1))] = 1;
  };
  const beforeBytes = usedHeap();
  expect(await inPlace(cluster, [whole])).toMatchObject({ restored: 1, deleted: NEWS });
  expect(heapBytes - beforeBytes).toBeLessThan(BYTES_OF_EACH * NEWS);
  expect(isDeleted).not.toContain(0);
});

function usedHeap(): number {
  setFlagsFromString("--expose-gc");
  runInNewContext("gc")();
  return process.memoryUsage().heapUsed;
}

test("two at once are refused", async () => {
  const { chain, cluster } = await withMistake();
  const files = new MemoryFiles("home");
  const owner = { pid: process.ppid, host: hostname() };
  const lines = [{ inPlace: "old" }, owner].map((line) => new BackupSeal("", undefined).closeDocument(line));
  files.files.set("in-place.restore", Buffer.from(lines.join("")));
  const now = cluster.rows();
  const progress = { files, name: "in-place.restore" };
  await expect(inPlace(cluster, chain, {}, { progress })).rejects.toThrow(
    `process ${process.ppid} is at it already`,
  );
  expect(files.files.has("in-place.restore")).toBe(true);
  expect(cluster.rows()).toEqual(now);
});

test("what a replica sent before it failed counts for nothing", async () => {
  const { before, chain, cluster } = await withMistake();
  cluster.failuresOfEach = 2;
  expect(await inPlace(cluster, chain)).toMatchObject({ restored: 10, deleted: 2 });
  expect(cluster.rows()).toEqual(before);
});

test("what cannot be read is not taken for deleted", async () => {
  const { chain, cluster } = await withMistake();
  const now = cluster.rows();
  const [, whole] = chain;
  for (const { name } of whole?.manifest.segments ?? []) {
    if (!(whole?.source instanceof MemoryFiles)) throw new Error("the backup is not in memory");
    whole.source.damage(name);
  }
  await expect(inPlace(cluster, chain)).rejects.toThrow("is damaged: its checksum is wrong");
  expect(cluster.rows()).toEqual(now);
});

test("a key whose old time is over, and that is there again, is not taken for a new one", async () => {
  const until = (row: GivenRow, time: string): GivenRow => ({
    ...row,
    values: (row.values ?? []).map((value) => ({ ...value, expiresAtMs: Date.parse(time) })),
  });
  const cluster = new FakeBackupCluster("old");
  cluster.write(
    until(register("session", "of u1"), "2026-06-01"),
    until(register("over before", "x"), "2025-12-01"),
  );
  const { manifest, ...rest } = await backup(cluster);
  const chain = [{ ...rest, manifest: { ...manifest, startedAt: "2026-01-01T00:00:00.000Z" } }];
  cluster.write(register("session", "renewed"), register("over before", "made anew"), register("new", "x"));
  expect(await inPlace(cluster, chain)).toEqual({
    restored: 0,
    deleted: 2,
    hasKeys: true,
    refused: 0,
    refusals: [],
    unheardRegions: [],
  });
  expect(cluster.rows()).toEqual([expect.stringContaining("renewed")]);
});

test("keys that the backup does not cover are never deleted", async () => {
  const { before, chain, cluster } = await withMistake();
  const part = await backup(cluster, { bucket: "people", prefix: Buffer.from("u1").toString("base64") });
  const refusal = "--in-place: the backup has only some of these keys";
  for (const selection of [{}, { bucket: "people" }, { bucket: "visits", prefix: "u1" }, { prefix: "u1" }])
    await expect(inPlace(cluster, [part], selection)).rejects.toThrow(refusal);
  await inPlace(cluster, [part], { bucket: "people", prefix: "u11" });
  const other = new FakeBackupCluster("other");
  await expect(inPlace(other, chain)).rejects.toThrow('is of cluster "old", and this is "other"');
  await inPlace(cluster, chain);
  expect(cluster.rows()).toEqual(before);
});

test("leaves the positions of subscriptions, unless it is asked for them", async () => {
  const { cluster, chain } = await withMistake();
  const position = { ...register("{feed}x/target", "now"), bucket: SUBSCRIPTION_BUCKET };
  cluster.write(position);
  const has = (): boolean => cluster.rows().some((row) => row.includes(SUBSCRIPTION_BUCKET));
  expect(has()).toBe(true);
  await inPlace(cluster, chain);
  expect(has()).toBe(true);
  await inPlace(cluster, chain, { bucket: SUBSCRIPTION_BUCKET });
  expect(has()).toBe(false);
});

test.each([true, false])(
  "names the regions that the comparison could not hear; dry run: %s",
  async (isDryRun) => {
    const cluster = new FakeBackupCluster("shop");
    cluster.write(register("a", "1"));
    const chain = [await backup(cluster)];
    cluster.unheardRegions = ["us", "ap"];
    expect(await inPlace(cluster, chain, {}, { isDryRun })).toMatchObject({
      restored: 0,
      unheardRegions: ["ap", "us"],
    });
  },
);

test("the caller hears of new keys that are deleted, and then of changed ones", async () => {
  const { chain, cluster } = await withMistake();
  const heard = new Set<string>();
  await inPlace(cluster, chain, {}, { onDeleting: (keys) => void heard.add(keys) });
  expect([...heard]).toEqual(["new", "changed"]);
});

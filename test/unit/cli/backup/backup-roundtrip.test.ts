/** Backups of a cluster in memory, and what a restore makes of them: whole, in increments, interrupted, damaged. */
import { randomBytes } from "node:crypto";
import { hostname } from "node:os";
import { describe, expect, test } from "vitest";
import {
  type OpenBackup,
  openBackup,
  PROGRESS,
  sealFor,
} from "../../../../src/cli/backup/format/manifest.js";
import { checkSegment, DamagedSegment } from "../../../../src/cli/backup/format/segment-reading.js";
import { type RestoreOptions, restoreBackup } from "../../../../src/cli/backup/restoring/restore-backup.js";
import { RowSelection } from "../../../../src/cli/backup/restoring/row-selection.js";
import { type CreateOptions, createBackup } from "../../../../src/cli/backup/taking/create-backup.js";
import { AtollError } from "../../../../src/client/index.js";
import { counter, deleted, FakeBackupCluster, member, register } from "./fake-backup-cluster.js";
import { MemoryFiles } from "./memory-files.js";

const PATIENCE = { timeoutMs: 1_000, signal: new AbortController().signal };

function options(
  client: FakeBackupCluster,
  files: MemoryFiles,
  more: Partial<CreateOptions> = {},
): CreateOptions {
  return {
    client,
    target: files,
    source: files,
    version: "1.2.3",
    selection: { bucket: null, prefix: null },
    base: undefined,
    key: undefined,
    segmentBytes: 300,
    onProgress: () => {},
    ...PATIENCE,
    ...more,
  };
}

function restoring(
  client: FakeBackupCluster,
  chain: readonly OpenBackup[],
  more: Partial<RestoreOptions> = {},
): RestoreOptions {
  return {
    client,
    chain,
    selection: new RowSelection({}),
    progress: { files: new MemoryFiles("home"), name: "backup.restore" },
    isDamageSkipped: false,
    onProgress: () => {},
    ...PATIENCE,
    ...more,
  };
}

/** One with all that there is to lose. */
function filled(partitions?: number): FakeBackupCluster {
  const cluster = new FakeBackupCluster("old", partitions);
  for (let number = 0; number < 50; number += 1)
    cluster.write(
      register(`u${number}`, `value ${number}`),
      counter(`c${number}`, number),
      member("s", `m${number}`),
    );
  return cluster;
}

describe.each([
  ["plain", undefined],
  ["encrypted", randomBytes(32)],
])("a backup that is %s", (_name, key) => {
  test("is restored as it was, into a cluster with another number of partitions", async () => {
    const old = filled();
    const files = new MemoryFiles();
    await createBackup(options(old, files, { key }));
    const backup = await openBackup(files, key);
    expect(backup.manifest.buckets).toEqual([
      { bucket: "people", type: "register", rows: 50 },
      { bucket: "tags", type: "set", rows: 50 },
      { bucket: "visits", type: "counter", rows: 50 },
    ]);
    const fresh = new FakeBackupCluster("new", 8);
    const outcome = await restoreBackup(restoring(fresh, [backup]));
    expect(fresh.rows()).toEqual(old.rows());
    expect(outcome).toEqual({ written: 150, expired: 0, refused: 0, refusals: [], damaged: [] });
    expect([...files.files.values()].some((file) => file.includes("value 7"))).toBe(key === undefined);
  });

  test("finds each segment that is damaged, and restores the others if told so", async () => {
    const files = new MemoryFiles();
    await createBackup(options(filled(), files, { key }));
    const backup = await openBackup(files, key);
    const [first] = backup.manifest.segments;
    if (first === undefined) throw new Error("the backup is empty");
    files.damage(first.name);
    await expect(checkSegment(backup, first)).rejects.toThrow(DamagedSegment);
    const fresh = new FakeBackupCluster("new");
    await expect(restoreBackup(restoring(fresh, [backup]))).rejects.toThrow(first.name);
    const other = new FakeBackupCluster("new");
    const outcome = await restoreBackup(restoring(other, [backup], { isDamageSkipped: true }));
    expect(outcome.damaged).toEqual([`backup/${first.name}`]);
    const lost = backup.manifest.parts
      .flatMap(({ pieces }) => pieces)
      .filter(({ segment }) => segment === first.name)
      .reduce((sum, { rows }) => sum + rows, 0);
    expect(lost).toBeGreaterThan(0);
    expect(outcome.written).toBe(150 - lost);
  });

  test("refuses a manifest that somebody changed", async () => {
    const files = new MemoryFiles();
    await createBackup(options(filled(), files, { key }));
    const text = files.files.get("manifest.json")?.toString() ?? "";
    files.files.set("manifest.json", Buffer.from(text.replace('"rows":50', '"rows":51')));
    await expect(openBackup(files, key)).rejects.toThrow("is damaged, or somebody has changed it");
  });
});

test("a missing segment is refused by name before anything is written", async () => {
  const files = new MemoryFiles();
  await createBackup(options(filled(), files));
  const backup = await openBackup(files, undefined);
  const last = backup.manifest.segments.at(-1)?.name ?? "";
  files.files.delete(last);
  const fresh = new FakeBackupCluster("new");
  await expect(restoreBackup(restoring(fresh, [backup]))).rejects.toThrow(`backup/${last} is missing`);
  expect(fresh.rows()).toEqual([]);
});

test("no key, a wrong key and a needless key are refused", async () => {
  const key = randomBytes(32);
  const [sealed, plain] = [new MemoryFiles(), new MemoryFiles()];
  await createBackup(options(filled(), sealed, { key }));
  await createBackup(options(filled(), plain));
  await expect(openBackup(sealed, undefined)).rejects.toThrow("is encrypted with key");
  await expect(openBackup(sealed, randomBytes(32))).rejects.toThrow("and --key-file holds key");
  await expect(openBackup(plain, key)).rejects.toThrow("is not encrypted");
});

test("a segment of another backup is refused, though it has the same key", async () => {
  const key = randomBytes(32);
  const [one, other] = [new MemoryFiles(), new MemoryFiles()];
  await createBackup(options(filled(), one, { key }));
  await createBackup(options(filled(), other, { key }));
  const backup = await openBackup(one, key);
  const [name = "", file = Buffer.alloc(0)] =
    [...other.files].find(([each]) => each.startsWith("segment-")) ?? [];
  expect(backup.seal.openSegment(name, one.files.get(name) ?? file)).toBeDefined();
  expect(backup.seal.openSegment(name, file)).toBeUndefined();
});

describe("increments", () => {
  async function chained(forget = false) {
    const old = filled();
    const [first, second, third] = [new MemoryFiles("one"), new MemoryFiles("two"), new MemoryFiles("three")];
    const full = await createBackup(options(old, first));
    old.write(
      register("u1", "newer"),
      deleted(register("u2", "")),
      deleted(member("s", "m3")),
      counter("c4", 44),
    );
    old.hasForgotten = forget;
    const since = await createBackup(options(old, second, { base: { manifest: full, folder: "../one" } }));
    old.write(
      register("u2", "back"),
      deleted(register("u1", "")),
      register("u5", "newest"),
      counter("c4", 45),
    );
    await createBackup(options(old, third, { base: { manifest: since, folder: "../two" } }));
    const chain = await Promise.all([third, second, first].map((files) => openBackup(files, undefined)));
    return { old, chain };
  }

  test.each([100, 2])(
    "bring the last state of each row, with %i changes in memory",
    async (changesInMemory) => {
      const { chain, old } = await chained();
      expect(chain.map(({ manifest }) => manifest.parts.some(({ holds }) => holds === "changes"))).toEqual([
        true,
        true,
        false,
      ]);
      const fresh = new FakeBackupCluster("new", 2);
      await restoreBackup(restoring(fresh, chain, { changesInMemory }));
      expect(fresh.rows()).toEqual(old.rows());
    },
  );

  /** A restore of counters that have all changed in an increment, stopped once some of them are written. */
  async function stoppedRestore() {
    const old = new FakeBackupCluster("old");
    const [first, second] = [new MemoryFiles("one"), new MemoryFiles("two")];
    const keys = Array.from({ length: 40 }, (_, number) => `c${number}`);
    old.write(...keys.map((key) => counter(key, 5)));
    const full = await createBackup(options(old, first));
    old.write(...keys.map((key) => counter(key, 10)));
    await createBackup(options(old, second, { base: { manifest: full, folder: "../one" } }));
    const chain = await Promise.all([second, first].map((files) => openBackup(files, undefined)));
    const terms = restoring(new FakeBackupCluster("new"), chain);
    const home = new MemoryFiles("home");
    const again = { ...terms, progress: { ...terms.progress, files: home } };
    const kept = [...first.files].map(([name, file]) => [name, Buffer.from(file)] as const);
    for (const { name } of full.segments) first.damage(name);
    await expect(restoreBackup(again)).rejects.toThrow("is damaged");
    for (const [name, file] of kept) first.files.set(name, file);
    return { again, home, second };
  }

  test("cannot be left out once rows of them are restored, because older counts would be added", async () => {
    const { again, second } = await stoppedRestore();
    for (const name of second.files.keys()) if (name.startsWith("segment-")) second.damage(name);
    await expect(restoreBackup({ ...again, isDamageSkipped: true })).rejects.toThrow("cannot be left out");
  });

  test("are not restored further by a progress file that is damaged before its last line", async () => {
    const { again, home } = await stoppedRestore();
    const lines = String(home.files.get("backup.restore")).split("\n");
    home.files.set("backup.restore", Buffer.from(lines.toSpliced(2, 0, "{").join("\n")));
    await expect(restoreBackup(again)).rejects.toThrow("backup.restore is damaged");
  });

  test("need nothing older than rows that were taken whole", async () => {
    const { chain, old } = await chained(true);
    expect(chain[1]?.manifest.parts.every(({ holds }) => holds === "full")).toBe(true);
    const fresh = new FakeBackupCluster("new");
    await restoreBackup(restoring(fresh, chain.slice(0, 2)));
    expect(fresh.rows()).toEqual(old.rows());
  });

  test("are refused for another cluster, other keys, and without the key of the first", async () => {
    const key = randomBytes(32);
    const old = filled();
    const manifest = await createBackup(options(old, new MemoryFiles(), { key }));
    const base = { manifest, folder: "../one" };
    const refused = (client: FakeBackupCluster, more: Partial<CreateOptions>) =>
      expect(createBackup(options(client, new MemoryFiles(), { base, key, ...more }))).rejects;
    await refused(new FakeBackupCluster("other"), {}).toThrow('is of cluster "old"');
    await refused(old, { selection: { bucket: "people", prefix: null } }).toThrow("of other keys");
    await refused(old, { key: undefined }).toThrow("either both are encrypted or none");
  });
});

describe("an interruption", () => {
  /** Fails the call with this number. */
  function failingAt(number: number, what: "read" | "restore"): FakeBackupCluster["before"] {
    let calls = 0;
    return (called) => {
      if (called === what) calls += 1;
      if (called === what && calls === number) throw new Error("killed");
    };
  }

  test.each([1, 9, 30])(
    "of a backup at message %i: it goes on, and reads nothing again that was safe",
    async (at) => {
      const old = filled(16);
      const files = new MemoryFiles();
      old.before = failingAt(at, "read");
      await expect(createBackup(options(old, files))).rejects.toThrow("killed");
      expect(files.files.has("manifest.json")).toBe(false);
      old.before = () => {};
      old.reads.length = 0;
      const resumed: string[] = [];
      await createBackup(options(old, files, { onResumed: (startedAt) => resumed.push(startedAt) }));
      if (at === 30) expect(old.reads.length).toBeLessThan(16);
      // Whoever wants the present state has to hear it.
      expect(resumed).toHaveLength(old.reads.length < 16 ? 1 : 0);
      const backup = await openBackup(files, undefined);
      const named = backup.manifest.segments.map(({ name }) => name);
      expect([...files.files.keys()].sort()).toEqual([...named, "manifest.json"].sort());
      const fresh = new FakeBackupCluster("new");
      await restoreBackup(restoring(fresh, [backup]));
      expect(fresh.rows()).toEqual(old.rows());
    },
  );

  test.each(["missing", "cut short"])(
    "of a backup: what a segment held that is %s by now is read again",
    async (state) => {
      const old = filled(16);
      const files = new MemoryFiles();
      old.before = failingAt(30, "read");
      await expect(createBackup(options(old, files))).rejects.toThrow("killed");
      old.before = () => {};
      expect(files.files.delete("segment-00001.atoll")).toBe(true);
      if (state === "cut short") await files.write("segment-00001.atoll", [Buffer.alloc(3)]);
      await createBackup(options(old, files));
      const fresh = new FakeBackupCluster("new");
      await restoreBackup(restoring(fresh, [await openBackup(files, undefined)]));
      expect(fresh.rows()).toEqual(old.rows());
    },
  );

  test("of a backup before any segment is full: each run keeps its partitions, so that short runs come to an end", async () => {
    const old = filled(16);
    const files = new MemoryFiles();
    const run = () => {
      old.before = refusedFrom(30, "UNAVAILABLE");
      return createBackup(options(old, files, { segmentBytes: 2 ** 20 }));
    };
    await expect(run()).rejects.toThrow("refused");
    await run().catch(run).catch(run);
    const fresh = new FakeBackupCluster("new");
    await restoreBackup(restoring(fresh, [await openBackup(files, undefined)]));
    expect(fresh.rows()).toEqual(old.rows());
  });

  function refusedFrom(number: number, code: AtollError["code"]): () => void {
    let calls = 0;
    return () => {
      calls += 1;
      if (calls >= number) throw new AtollError({ code, reason: undefined, message: "refused" });
    };
  }

  test.each(["PERMISSION_DENIED", "UNAUTHENTICATED"] as const)(
    "of a backup by %s before it has read anything: no file stays",
    async (code) => {
      const [old, files] = [filled(), new MemoryFiles()];
      old.before = refusedFrom(1, code);
      await expect(createBackup(options(old, files))).rejects.toThrow("refused");
      expect([...files.files.keys()]).toEqual([]);
    },
  );

  test("of a backup by a later refusal: what is safe stays, also if the next run is refused at once", async () => {
    const [old, files] = [filled(16), new MemoryFiles()];
    for (const number of [30, 1]) {
      old.before = refusedFrom(number, "PERMISSION_DENIED");
      await expect(createBackup(options(old, files))).rejects.toThrow("refused");
      expect(files.files.has(PROGRESS)).toBe(true);
    }
  });

  test("of a backup by a full disk: it goes on once there is room", async () => {
    const old = filled();
    const files = new MemoryFiles();
    files.room = 2_500;
    await expect(createBackup(options(old, files))).rejects.toThrow("ENOSPC");
    files.room = Number.POSITIVE_INFINITY;
    await createBackup(options(old, files));
    const fresh = new FakeBackupCluster("new");
    await restoreBackup(restoring(fresh, [await openBackup(files, undefined)]));
    expect(fresh.rows()).toEqual(old.rows());
  });

  test("of a backup: nobody else goes on while its process runs", async () => {
    const old = filled();
    const files = new MemoryFiles();
    old.before = failingAt(5, "read");
    await expect(createBackup(options(old, files))).rejects.toThrow("killed");
    const seal = sealFor(files.files.get(PROGRESS)?.toString().split("\n")[0] ?? "", "backup", undefined);
    const log = (pid: number): Buffer => {
      const lines = files.files.get(PROGRESS)?.toString().split("\n") ?? [];
      lines[1] = seal.closeDocument({ pid, host: hostname() }).trim();
      return Buffer.from(lines.join("\n"));
    };
    files.files.set(PROGRESS, log(process.ppid));
    await expect(createBackup(options(old, files))).rejects.toThrow(
      `process ${process.ppid} is at it already`,
    );
    // No process has a number as high.
    files.files.set(PROGRESS, log(2 ** 30));
    old.before = () => {};
    await createBackup(options(old, files));
  });

  test("of a backup: it does not go on with other options", async () => {
    const old = filled();
    const files = new MemoryFiles();
    old.before = failingAt(5, "read");
    await expect(createBackup(options(old, files))).rejects.toThrow("killed");
    const other = options(old, files, { selection: { bucket: "people", prefix: null } });
    await expect(createBackup(other)).rejects.toThrow("the beginning of another backup");
  });

  test.each([1, 4])(
    "of a restore at batch %i: it goes on, and writes nothing again that was noted",
    async (at) => {
      const old = filled();
      const files = new MemoryFiles();
      await createBackup(options(old, files));
      const chain = [await openBackup(files, undefined)];
      const fresh = new FakeBackupCluster("new");
      const progress = { files: new MemoryFiles("home"), name: "backup.restore" };
      fresh.before = failingAt(at, "restore");
      await expect(restoreBackup(restoring(fresh, chain, { progress }))).rejects.toThrow("killed");
      fresh.before = () => {};
      const selection = new RowSelection({ bucket: "people", asBucket: "others" });
      await expect(restoreBackup(restoring(fresh, chain, { progress, selection }))).rejects.toThrow(
        "is of another restore, which has not ended",
      );
      const outcome = await restoreBackup(restoring(fresh, chain, { progress }));
      expect(fresh.rows()).toEqual(old.rows());
      expect(outcome.written).toBe(150);
      expect(progress.files.files.size).toBe(0);
    },
  );

  test.each([1, 16])(
    "of a restore into %i partitions' worth of rows: only what was under way may have been written before",
    async (partitions) => {
      const old = filled(partitions);
      const files = new MemoryFiles();
      await createBackup(options(old, files, { segmentBytes: 2 ** 20 }));
      const chain = [await openBackup(files, undefined)];
      const fresh = new FakeBackupCluster("new");
      const progress = { files: new MemoryFiles("home"), name: "backup.restore" };
      const restore = fresh.restore.bind(fresh);
      let rowsWritten = 0;
      let batches = 0;
      fresh.restore = async (rows, terms) => {
        const outcome = await restore(rows, terms);
        rowsWritten += rows.length;
        batches += 1;
        // The cluster has taken it, and nobody has noted that.
        if (batches === 10) throw new Error("killed");
        return outcome;
      };
      await expect(restoreBackup(restoring(fresh, chain, { progress }))).rejects.toThrow("killed");
      const repeated: boolean[] = [];
      let rowsOfRun = 0;
      fresh.restore = async (rows, terms) => {
        repeated.push(terms.isRepeated);
        rowsOfRun += rows.length;
        return await restore(rows, terms);
      };
      const outcome = await restoreBackup(restoring(fresh, chain, { progress }));
      expect(fresh.rows()).toEqual(old.rows());
      expect(outcome.written).toBe(150);
      const inDoubt = repeated.filter((isRepeated) => isRepeated).length;
      expect(inDoubt).toBeGreaterThan(0);
      expect(inDoubt).toBeLessThanOrEqual(Math.min(4, partitions));
      expect(rowsOfRun).toBeLessThanOrEqual(150 - rowsWritten + inDoubt * fresh.rowsOfMessage);
    },
  );

  async function interruptedRestore() {
    const files = new MemoryFiles();
    await createBackup(options(filled(), files));
    const chain = [await openBackup(files, undefined)];
    const progress = { files: new MemoryFiles("home"), name: "backup.restore" };
    const fresh = new FakeBackupCluster("new");
    fresh.before = failingAt(40, "restore");
    await expect(restoreBackup(restoring(fresh, chain, { progress }))).rejects.toThrow("killed");
    return { chain, fresh, progress };
  }

  test("of a restore: it says how much was done, and does not go on without a bucket that was dropped", async () => {
    const { chain, fresh, progress } = await interruptedRestore();
    const holdsKeys = fresh.holdsKeys.bind(fresh);
    fresh.holdsKeys = async (type, ...place) =>
      type !== "DATA_TYPE_COUNTER" && (await holdsKeys(type, ...place));
    await expect(restoreBackup(restoring(fresh, chain, { progress }))).rejects.toThrow(
      /a part of the counter bucket .* is restored, and the cluster holds nothing of it/,
    );
    fresh.holdsKeys = holdsKeys;
    fresh.before = () => {};
    const told: number[] = [];
    await restoreBackup(restoring(fresh, chain, { progress, onResumed: (rows) => told.push(rows) }));
    expect(told).toHaveLength(1);
    expect(told[0]).toBeGreaterThan(0);
  });

  test("of a restore: a cluster that was set up anew since then is not taken for the old one", async () => {
    const { chain, progress } = await interruptedRestore();
    const anew = new FakeBackupCluster("new");
    await expect(restoreBackup(restoring(anew, chain, { progress }))).rejects.toThrow("holds nothing of it");
  });
});

test("what a replica sent before it failed is no part of the backup", async () => {
  const old = filled();
  old.failuresOfEach = 2;
  const files = new MemoryFiles();
  const rows: number[] = [];
  const manifest = await createBackup(options(old, files, { onProgress: (count) => rows.push(count) }));
  expect(manifest.buckets.reduce((sum, count) => sum + count.rows, 0)).toBe(150);
  expect(rows.at(-1)).toBe(150);
  const backup = await openBackup(files, undefined);
  for (const segment of manifest.segments) await checkSegment(backup, segment);
  const fresh = new FakeBackupCluster("new");
  await restoreBackup(restoring(fresh, [backup]));
  expect(fresh.rows()).toEqual(old.rows());
});

describe("a restore", () => {
  test("refuses buckets that hold data, and takes another name", async () => {
    const old = filled();
    const files = new MemoryFiles();
    await createBackup(options(old, files));
    const chain = [await openBackup(files, undefined)];
    await expect(restoreBackup(restoring(old, chain))).rejects.toThrow("holds data already");
    const selection = new RowSelection({
      bucket: "people",
      asBucket: "saved",
      prefix: "u1",
      asPrefix: "old:",
    });
    const outcome = await restoreBackup(restoring(old, chain, { selection }));
    expect(outcome.written).toBe(11);
    const saved = old.rows().filter((row) => row.includes(" saved "));
    expect(saved).toHaveLength(11);
    await expect(restoreBackup(restoring(old, chain, { selection }))).rejects.toThrow(
      'the register bucket "saved" holds keys that begin with "old:" already',
    );
    expect(saved.some((row) => row.includes(`${Buffer.from("old:7").toString("hex")} : value 17`))).toBe(
      true,
    );
  });

  test("needs the old name beside the new one", () => {
    expect(() => new RowSelection({ asBucket: "saved" })).toThrow("--as-bucket");
    expect(() => new RowSelection({ asPrefix: "old:" })).toThrow("--as-prefix");
  });
});

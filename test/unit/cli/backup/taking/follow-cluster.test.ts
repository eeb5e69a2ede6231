/** A backup that is kept current: every moment can be restored, whatever became of the follower, and its size is bounded. */
import { randomBytes } from "node:crypto";
import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  utimesSync,
  writeFileSync,
} from "node:fs";
import { hostname, tmpdir } from "node:os";
import { basename, join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { lackLines } from "../../../../../src/cli/backup/backup-gaps.js";
import { openChain } from "../../../../../src/cli/backup/format/backup-chain.js";
import { BackupFolder } from "../../../../../src/cli/backup/format/backup-files.js";
import { datedBackupsIn } from "../../../../../src/cli/backup/format/backup-listing.js";
import { BackupSeal } from "../../../../../src/cli/backup/format/backup-seal.js";
import { peekManifest } from "../../../../../src/cli/backup/format/manifest.js";
import { momentAt, rangeOf } from "../../../../../src/cli/backup/format/moments.js";
import { restoreBackup } from "../../../../../src/cli/backup/restoring/restore-backup.js";
import { RowSelection } from "../../../../../src/cli/backup/restoring/row-selection.js";
import { type FollowOptions, followCluster } from "../../../../../src/cli/backup/taking/follow-cluster.js";
import { AtollError } from "../../../../../src/client/index.js";
import { counter, deleted, FakeBackupCluster, member, register } from "../fake-backup-cluster.js";
import { MemoryFiles } from "../memory-files.js";

const SECOND_MS = 1_000;

function newFolder(): string {
  const path = mkdtempSync(join(tmpdir(), "atoll-test-"));
  onTestFinished(() => rmSync(path, { recursive: true, force: true }));
  return join(path, "live");
}

/** A cluster that changes after each moment, and remembers what it held at each. */
class Changing {
  readonly cluster = new FakeBackupCluster("old");
  /** By the time of the moment. */
  readonly states = new Map<string, readonly string[]>();
  #changes = 0;

  constructor() {
    for (let number = 0; number < 20; number += 1)
      this.cluster.write(register(`u${number}`, "first"), member("s", `m${number}`));
  }

  change(): void {
    this.#changes += 1;
    const number = this.#changes;
    this.cluster.nowMs += SECOND_MS;
    this.cluster.write(
      register(`u${number % 20}`, `value ${number}`),
      deleted(register(`u${(number * 7) % 20}`, "")),
      counter("visits", number),
      number % 3 === 0 ? member("s", `m${number}`) : deleted(member("s", `m${number % 20}`)),
    );
  }

  /** Follows until `isDone`, and changes the cluster after each moment. */
  async follow(
    folder: string,
    isDone: (moments: number) => boolean,
    more: Partial<FollowOptions> = {},
  ): Promise<{ readonly moments: number; readonly troubles: readonly string[] }> {
    const end = new AbortController();
    const troubles: string[] = [];
    let taken = 0;
    const { moments } = await followCluster({
      client: this.cluster,
      folder,
      version: "1.2.3",
      selection: { bucket: null, prefix: null },
      key: undefined,
      everyMs: 1,
      keepMs: 1_000 * SECOND_MS,
      renewMs: 1_000 * SECOND_MS,
      mergedAtOnce: 3,
      timeoutMs: 1_000,
      signal: end.signal,
      onProgress: () => {},
      onMoment: ({ at }) => {
        taken += 1;
        // A clock that was set back may come to the same time again.
        this.states.delete(at);
        this.states.set(at, this.cluster.rows());
        if (isDone(taken)) end.abort();
        else if (taken > 2_000) throw new Error("it never comes to what the test waits for");
        this.change();
      },
      onTrouble: (text) => troubles.push(text),
      ...more,
    });
    return { moments, troubles };
  }
}

async function restoredAt(folder: string, atMs: number, key?: Buffer): Promise<readonly string[]> {
  const { folder: newest, moment } = momentAt(await datedBackupsIn(folder), atMs);
  const fresh = new FakeBackupCluster("new");
  await restoreBackup({
    client: fresh,
    chain: await openChain(new BackupFolder(newest), key, []),
    momentMs: Date.parse(moment.at),
    selection: new RowSelection({}),
    progress: { files: new MemoryFiles("home"), name: "live.restore" },
    isDamageSkipped: false,
    changesInMemory: 50,
    timeoutMs: 1_000,
    signal: new AbortController().signal,
    onProgress: () => {},
  });
  return fresh.rows();
}

/** The complete backups of all generations. */
function backupsOf(folder: string): readonly string[] {
  return readdirSync(folder)
    .filter((name) => name.startsWith("from-"))
    .flatMap((name) => readdirSync(join(folder, name)).map((backup) => join(folder, name, backup)))
    .filter((backup) => existsSync(join(backup, "manifest.json")))
    .map((backup) => basename(backup));
}

test.each([
  // Merged three times.
  ["plain", 27, undefined],
  ["encrypted", 9, randomBytes(32)],
])("%s: each moment is restored as it was, merged or not", async (_name, size, key) => {
  const folder = newFolder();
  const changing = new Changing();
  const isMerged = (): boolean => backupsOf(folder).some((name) => name.endsWith(`-${size}`));
  await changing.follow(folder, isMerged, { key });
  expect(changing.states.size).toBeGreaterThanOrEqual(size);
  // Until the next one, nothing of that is in it.
  for (const [at, rows] of changing.states)
    expect(await restoredAt(folder, Date.parse(at) + SECOND_MS - 1, key), at).toEqual(rows);
  const [first = ""] = changing.states.keys();
  expect(await restoredAt(folder, Date.parse(first), key)).toEqual(changing.states.get(first));
  const range = rangeOf(await datedBackupsIn(folder));
  expect(range).toMatchObject({ longestGapMs: SECOND_MS, last: [...changing.states.keys()].at(-1) });
});

test("a merged backup is restored to its last moment by who knows nothing of moments", async () => {
  const folder = newFolder();
  const changing = new Changing();
  await changing.follow(folder, () => backupsOf(folder).some((name) => name.endsWith("-9")));
  const merged = (await datedBackupsIn(folder)).find(({ moments }) => moments.length === 9);
  expect(merged?.moments.map(({ readAt }) => readAt)).toEqual(merged?.moments.map(({ at }) => at));
  const fresh = new FakeBackupCluster("new");
  await restoreBackup({
    client: fresh,
    chain: await openChain(new BackupFolder(merged?.folder ?? ""), undefined, []),
    selection: new RowSelection({}),
    progress: { files: new MemoryFiles("home"), name: "live.restore" },
    isDamageSkipped: false,
    timeoutMs: 1_000,
    signal: new AbortController().signal,
    onProgress: () => {},
  });
  expect(fresh.rows()).toEqual(changing.states.get(merged?.moments.at(-1)?.at ?? ""));
});

test("a new chain begins in time, and the old one goes when nobody can ask for it", async () => {
  const folder = newFolder();
  const changing = new Changing();
  const seen = new Set<string>();
  let most = 0;
  const isDone = (): boolean => {
    const generations = readdirSync(folder).filter((name) => name.startsWith("from-"));
    for (const name of generations) seen.add(name);
    most = Math.max(most, generations.length);
    return seen.size >= 6;
  };
  const { troubles } = await changing.follow(folder, isDone, {
    renewMs: 10 * SECOND_MS,
    keepMs: 20 * SECOND_MS,
  });
  expect(troubles).toEqual([]);
  expect(most).toBeLessThan(6);
  // Of an old chain, nothing is there twice.
  const [old = ""] = readdirSync(folder);
  const names = readdirSync(join(folder, old));
  const manifests = await Promise.all(
    names.map((name) => peekManifest(new BackupFolder(join(folder, old, name)))),
  );
  const replaced = manifests.flatMap(({ replaces = [] }) => replaces);
  expect(replaced.length).toBeGreaterThan(0);
  expect(names.filter((name) => replaced.includes(name))).toEqual([]);
  const states = [...changing.states];
  for (const [at, rows] of states.slice(-20))
    expect(await restoredAt(folder, Date.parse(at)), at).toEqual(rows);
  await expect(restoredAt(folder, Date.parse(states[0]?.[0] ?? ""))).rejects.toThrow("does not reach back");
});

test.each([
  ["goes on once the cluster is back", "UNAVAILABLE", true],
  ["leaves the room to the present one when the disk is full", "ENOSPC", false],
])("a new chain that cannot be made %s", async (_name, code, isRenewed) => {
  const folder = newFolder();
  const changing = new Changing();
  const isRenewing = (): boolean => readdirSync(folder).filter((name) => name.startsWith("from-")).length > 1;
  const away = new AtollError({ code: "UNAVAILABLE", reason: undefined, message: "nobody is there" });
  const full = Object.assign(new Error("ENOSPC"), { code: "ENOSPC", syscall: "write" });
  let hasFailed = false;
  changing.cluster.before = () => {
    if (!hasFailed && isRenewing()) throw code === "ENOSPC" ? full : away;
  };
  let left = 30;
  const isDone = (): boolean => {
    if (hasFailed) left -= 1;
    return left === 0;
  };
  await changing.follow(folder, isDone, {
    renewMs: 10 * SECOND_MS,
    // Increments fail, too; what is waited for is the failure of the new chain.
    onTrouble: (text) => {
      hasFailed ||= text.startsWith("the backup is current, but takes more room than it should");
    },
  });
  expect(readdirSync(folder).length > 1).toBe(isRenewed);
  const states = [...changing.states];
  for (const [at, rows] of states.slice(-5))
    expect(await restoredAt(folder, Date.parse(at)), at).toEqual(rows);
});

test("a cluster that fails and a full disk cost moments and no data", async () => {
  const folder = newFolder();
  const changing = new Changing();
  const { cluster } = changing;
  const away = new AtollError({ code: "UNAVAILABLE", reason: undefined, message: "nobody is there" });
  const full = Object.assign(new Error("ENOSPC"), { code: "ENOSPC", syscall: "write" });
  let failures = 0;
  const failing = (taken: number): boolean => {
    if (taken === 3 || taken === 5) {
      failures = 0;
      cluster.before = () => {
        failures += 1;
        // In the middle of an increment, and then again and again.
        if (failures > 1 && failures < 5) throw taken === 3 ? away : full;
      };
    }
    return taken === 8;
  };
  const { moments, troubles } = await changing.follow(folder, failing);
  expect(moments).toBe(8);
  expect(troubles).toEqual([
    "the backup falls behind: nobody is there",
    "the backup is current again",
    "the backup falls behind: the disk is full",
    "the backup is current again",
  ]);
  for (const [at, rows] of changing.states)
    expect(await restoredAt(folder, Date.parse(at)), at).toEqual(rows);
});

test("what does not pass by itself ends it, and it goes on when it is called again", async () => {
  const folder = newFolder();
  const changing = new Changing();
  const { cluster } = changing;
  const refused = new AtollError({ code: "PERMISSION_DENIED", reason: undefined, message: "no right" });
  const refusing = (taken: number): boolean => {
    if (taken === 4)
      cluster.before = () => {
        throw refused;
      };
    return false;
  };
  await expect(changing.follow(folder, refusing)).rejects.toBe(refused);
  expect(existsSync(join(folder, "follow.jsonl"))).toBe(false);
  cluster.before = () => {};
  // Its log has gone on without the backup, so all rows are read.
  cluster.hasForgotten = true;
  await changing.follow(folder, (taken) => {
    cluster.hasForgotten = false;
    return taken === 4;
  });
  for (const [at, rows] of changing.states)
    expect(await restoredAt(folder, Date.parse(at)), at).toEqual(rows);
});

test("a first backup that was interrupted goes on, and what a killed program left is removed", async () => {
  const folder = newFolder();
  const changing = new Changing();
  const { cluster } = changing;
  let messages = 0;
  cluster.before = () => {
    messages += 1;
    if (messages === 12) throw new Error("killed");
  };
  await expect(changing.follow(folder, () => true)).rejects.toThrow("killed");
  cluster.before = () => {};
  await changing.follow(folder, (taken) => taken === 3);
  const [generation = ""] = readdirSync(folder);
  const torn = join(folder, generation, "moment-20990101T000000000Z");
  mkdirSync(torn);
  writeFileSync(join(torn, "segment-00001.atoll"), "half of it");
  writeFileSync(join(torn, "progress.jsonl"), "");
  mkdirSync(join(folder, `removed-${generation}`));
  await changing.follow(folder, (taken) => taken === 3);
  expect(existsSync(torn)).toBe(false);
  expect(readdirSync(folder)).toEqual([generation]);
  for (const [at, rows] of changing.states)
    expect(await restoredAt(folder, Date.parse(at)), at).toEqual(rows);
});

test.each([
  ["moment", "damaged"],
  ["moment", "lost"],
  ["whole", "damaged"],
  ["whole", "lost"],
])("a %s whose manifest is %s stays as it is, and a new whole backup is taken", async (kind, harm) => {
  const folder = newFolder();
  const changing = new Changing();
  await changing.follow(folder, (taken) => taken === 2);
  const [generation = ""] = readdirSync(folder);
  const name = readdirSync(join(folder, generation)).findLast((each) => each.startsWith(kind)) ?? "";
  const manifest = join(folder, generation, name, "manifest.json");
  const kept = readFileSync(manifest);
  if (harm === "lost") rmSync(manifest);
  else writeFileSync(manifest, "{");
  const { troubles } = await changing.follow(folder, (taken) => taken === 2);
  expect(troubles).toEqual([expect.stringMatching(`${name} .*a new whole backup is taken`)]);
  // Once it is copied back, no moment is lost.
  writeFileSync(manifest, kept);
  expect(changing.states.size).toBe(4);
  for (const [at, rows] of changing.states)
    expect(await restoredAt(folder, Date.parse(at)), at).toEqual(rows);
});

test("nothing more is built on a chain that lacks an increment", async () => {
  const folder = newFolder();
  const changing = new Changing();
  await changing.follow(folder, (taken) => taken === 2);
  const [generation = ""] = readdirSync(folder);
  rmSync(join(folder, generation, readdirSync(join(folder, generation))[0] ?? ""), { recursive: true });
  const { troubles } = await changing.follow(folder, (taken) => taken === 1);
  expect(troubles).toEqual([expect.stringContaining("builds on a backup that is missing")]);
});

test("nothing more is built on a backup whose segment is cut short", async () => {
  const folder = newFolder();
  const changing = new Changing();
  await changing.follow(folder, (taken) => taken === 2);
  const [generation = ""] = readdirSync(folder);
  writeFileSync(join(folder, generation, "whole", "segment-00001.atoll"), "");
  const { troubles } = await changing.follow(folder, (taken) => taken === 1);
  expect(troubles).toEqual([
    expect.stringMatching(/segment-00001.atoll is damaged.*a new whole backup is taken/),
  ]);
  const [at = "", rows] = [...changing.states].at(-1) ?? [];
  expect(await restoredAt(folder, Date.parse(at))).toEqual(rows);
});

test("a program that was killed with its first file does not block the next one", async () => {
  const folder = newFolder();
  const whole = join(folder, "from-20261220T000000000Z", "whole");
  mkdirSync(whole, { recursive: true });
  writeFileSync(join(whole, "progress.jsonl.unfinished"), "");
  expect((await new Changing().follow(folder, (taken) => taken === 2)).moments).toBe(2);
});

test("while a restore is under way, nothing is merged or removed", async () => {
  const folder = newFolder();
  const changing = new Changing();
  writeFileSync(`${folder}.restore`, "");
  await changing.follow(folder, (taken) => taken === 12);
  expect(backupsOf(folder)).toHaveLength(13);
  rmSync(`${folder}.restore`);
  await changing.follow(folder, () => backupsOf(folder).length < 9);
  for (const [at, rows] of changing.states)
    expect(await restoredAt(folder, Date.parse(at)), at).toEqual(rows);
});

test("a clock that is set back confuses no moment", async () => {
  const folder = newFolder();
  const changing = new Changing();
  const back = (taken: number): boolean => {
    if (taken % 4 === 0) changing.cluster.nowMs -= 2 * SECOND_MS;
    return backupsOf(folder).some((name) => name.endsWith("-9"));
  };
  await changing.follow(folder, back);
  const last = [...changing.states].at(-1);
  expect(await restoredAt(folder, Date.UTC(2100, 0))).toEqual(last?.[1]);
});

test("a clock that jumps ahead takes no moment away before its time", async () => {
  const folder = newFolder();
  const changing = new Changing();
  const HOUR_MS = 3_600 * SECOND_MS;
  changing.cluster.nowMs = Date.now() - HOUR_MS;
  const generations = (): readonly string[] => readdirSync(folder).filter((name) => name.startsWith("from-"));
  let left: number | undefined;
  const isDone = (): boolean => {
    if (left !== undefined) left -= 1;
    else if (generations().length === 3) {
      left = 20;
      changing.cluster.nowMs += 1_000 * HOUR_MS;
    }
    return left === 0;
  };
  await changing.follow(folder, isDone, { renewMs: 10 * SECOND_MS, keepMs: 2 * HOUR_MS });
  const states = [...changing.states];
  for (const [at, rows] of [...states.slice(0, 3), ...states.slice(-3)])
    expect(await restoredAt(folder, Date.parse(at)), at).toEqual(rows);
  // The jump makes the present chain old once, and not each one after it.
  expect(generations().length).toBeLessThanOrEqual(5);
});

test("a chain that was begun while this machine's clock was ahead is followed by newer ones, and goes in its turn", async () => {
  const folder = newFolder();
  const changing = new Changing();
  changing.cluster.nowMs = Date.now() - 3_600 * SECOND_MS;
  const generations = (): readonly string[] => readdirSync(folder).filter((name) => name.startsWith("from-"));
  await changing.follow(folder, (taken) => taken === 2);
  const ahead = "from-21001231T235959999Z";
  renameSync(join(folder, generations()[0] ?? ""), join(folder, ahead));
  const times = { renewMs: 10 * SECOND_MS, keepMs: 10 * SECOND_MS };
  await changing.follow(folder, (taken) => taken >= 300 || !generations().includes(ahead), times);
  expect(generations()).not.toContain(ahead);
  for (const [at, rows] of [...changing.states].slice(-9))
    expect(await restoredAt(folder, Date.parse(at)), at).toEqual(rows);
});

test("says how many partitions had to be taken whole, and which setting mends that", async () => {
  const folder = newFolder();
  const changing = new Changing();
  changing.cluster.hasForgotten = true;
  const { troubles } = await changing.follow(folder, (taken) => {
    changing.cluster.hasForgotten = taken < 3;
    return taken === 5;
  });
  expect(troubles).toEqual([
    expect.stringMatching(/^4 of 4 partitions were taken whole: .* set `log_window_ms` above the time/),
    "the backup is current again",
  ]);
});

test("one folder is for one backup, and for one program at a time", async () => {
  const folder = newFolder();
  const changing = new Changing();
  await changing.follow(folder, (taken) => taken === 2);
  const other = changing.follow(folder, () => true, { selection: { bucket: "people", prefix: null } });
  await expect(other).rejects.toThrow(`${folder} holds another backup`);
  const seal = new BackupSeal("", undefined);
  const ownedBy = (owner: object): void => {
    const lines = [{ follows: "old" }, owner].map((line) => seal.closeDocument(line));
    writeFileSync(join(folder, "follow.jsonl"), lines.join(""));
  };
  ownedBy({ pid: process.ppid, host: hostname(), bootedAtMs: 1_000 });
  expect((await changing.follow(folder, (taken) => taken === 1)).moments).toBe(1);
  ownedBy({ pid: 1, host: "elsewhere" });
  await expect(changing.follow(folder, () => true)).rejects.toThrow(
    "process 1 on elsewhere is at it already",
  );
  const longAgo = new Date(Date.now() - 120_000);
  utimesSync(join(folder, "follow.jsonl"), longAgo, longAgo);
  expect((await changing.follow(folder, (taken) => taken === 1)).moments).toBe(1);
  ownedBy({ pid: process.ppid, host: hostname() });
  await expect(changing.follow(folder, () => true)).rejects.toThrow(
    `process ${process.ppid} is at it already`,
  );
  await expect(changing.follow(join(folder, ".."), () => true)).rejects.toThrow(
    "holds live, which is no part of a followed backup",
  );
});

test.each([
  ["merged", {}, (folder: string) => backupsOf(folder).some((name) => name.endsWith("-9"))],
  ["renewed", { renewMs: 5 * SECOND_MS }, (folder: string) => readdirSync(folder).length > 3],
])(
  "names the moment whose writes the cluster has lost, also once the backup is %s",
  async (_how, more, isDone) => {
    const folder = newFolder();
    const changing = new Changing();
    for (let number = 0; number < 4; number += 1)
      for (let again = 0; again < 5_000; again += 1) changing.cluster.write(register(`u${number}`, "often"));
    const follow = (moments: number): boolean => {
      if (moments === 1) changing.cluster.lose();
      return moments > 2 && isDone(folder);
    };
    const { troubles } = await changing.follow(folder, follow, more);
    const [first = ""] = changing.states.keys();
    const named = expect.stringContaining(`the earlier moment ${first} has writes that this one lacks`);
    expect(troubles).toEqual([named]);
    const backups = await datedBackupsIn(folder);
    const later = backups.flatMap(({ folder: path, moments }) =>
      moments.filter(({ at }) => at > first).map((moment) => lackLines(moment, path)),
    );
    expect(later).toEqual(later.map(() => [named]));
    expect(momentAt(backups, Date.parse(first)).moment.lacks).toBeUndefined();
  },
);

test("the follower names the moment whose writes are lost, although their writer was closed since", async () => {
  const changing = new Changing();
  const { troubles } = await changing.follow(newFolder(), (moments) => {
    if (moments === 1) {
      changing.cluster.lose();
      changing.cluster.isWriterClosed = true;
    }
    return moments === 2;
  });
  const [first] = changing.states.keys();
  expect(troubles).toEqual([expect.stringContaining(`the earlier moment ${first} has writes`)]);
});

test("the follower names a region once that is not heard, and says when that is over", async () => {
  const changing = new Changing();
  const { troubles } = await changing.follow(newFolder(), (moments) => {
    changing.cluster.unheardRegions = moments < 3 ? ["us"] : [];
    return moments === 5;
  });
  expect(troubles).toEqual([
    "no quorum of region us was heard, so moments may lack writes that were acknowledged there",
    "each region that was not heard has come back or was given up",
  ]);
});

test("a start that is refused leaves the folder empty, unless it has rows to go on from", async () => {
  const folder = newFolder();
  const changing = new Changing();
  const refused = new AtollError({ code: "PERMISSION_DENIED", reason: "NOT_ALLOWED", message: "no right" });
  const refuseAfter = async (messages: number): Promise<readonly string[]> => {
    let left = messages;
    changing.cluster.before = () => {
      if (--left < 0) throw refused;
    };
    await expect(changing.follow(folder, () => true)).rejects.toBe(refused);
    return readdirSync(folder);
  };
  expect(await refuseAfter(0)).toEqual([]);
  const begun = await refuseAfter(12);
  expect(begun).toHaveLength(1);
  expect(await refuseAfter(0)).toEqual(begun);
});

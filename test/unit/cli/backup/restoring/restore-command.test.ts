/** Which moment `atoll restore` chooses, what it says, and how it exits. */
import { existsSync, readdirSync, symlinkSync } from "node:fs";
import { expect, test, vi } from "vitest";
import { BackupFolder } from "../../../../../src/cli/backup/format/backup-files.js";
import { BackupSeal } from "../../../../../src/cli/backup/format/backup-seal.js";
import { FollowedFolder, WHOLE } from "../../../../../src/cli/backup/format/followed-folder.js";
import { openBackup } from "../../../../../src/cli/backup/format/manifest.js";
import { followCluster } from "../../../../../src/cli/backup/taking/follow-cluster.js";
import { mergeBackups } from "../../../../../src/cli/backup/taking/merge-backups.js";
import { failureOf, withBackupClient } from "../../../../../src/cli/client-session.js";
import { failed } from "../../../../../src/cli/failure.js";
import { runProgram } from "../../../../../src/cli/program.js";
import { AtollError } from "../../../../../src/client/index.js";
import { FakeBackupCluster, member, register } from "../fake-backup-cluster.js";
import { FakeSession } from "../fake-session.js";

/** Adds one moment to a backup that is kept current, and returns its time. */
async function takeMoment(client: FakeBackupCluster, folder: string): Promise<string> {
  const end = new AbortController();
  client.nowMs += 1_000;
  const { last } = await followCluster({
    client,
    folder,
    version: "1.2.3",
    selection: { bucket: null, prefix: null },
    key: undefined,
    everyMs: 1,
    keepMs: 1_000_000,
    renewMs: 1_000_000,
    timeoutMs: 1_000,
    signal: end.signal,
    onProgress: () => {},
    onMoment: () => end.abort(),
    onTrouble: () => {},
  });
  return last?.at ?? "";
}

test("an interrupted restore goes on at its moment, although the backup has later ones by now", async () => {
  const session = new FakeSession();
  const [old, live] = [session.cluster, session.path("live")];
  old.write(register("a", "1"), register("b", "1"));
  const [at, rows] = [await takeMoment(old, live), old.rows()];
  session.cluster = new FakeBackupCluster("new");
  let requests = 0;
  session.cluster.before = () => {
    if (++requests === 2) throw AtollError.invalid("row", "the cluster fails");
  };
  expect((await session.run("restore", live)).stderr).toContain("the cluster fails");
  old.write(register("a", "2"), register("c", "2"));
  const later = await takeMoment(old, live);

  for (const other of [
    ["--at", later],
    ["--bucket", "people"],
  ])
    expect((await session.run("restore", live, ...other)).stderr).toContain("is of another restore");
  const { code, stderr } = await session.run("restore", live);
  expect(stderr).toContain(`Restores ${at}.\nGoes on with the restore`);
  expect([code, session.cluster.rows()]).toEqual([0, rows]);

  session.cluster = new FakeBackupCluster("newer");
  expect((await session.run("restore", live)).stderr).toBe(`Restores ${later}.\n`);
});

test.each(["--bucket", "--prefix"])("--in-place with an empty %s touches nothing", async (flag) => {
  const session = new FakeSession();
  session.cluster.write(register("a", "1"));
  await takeMoment(session.cluster, session.path("live"));
  session.cluster.write(register("new", "1"));
  const rows = session.cluster.rows();
  const { code } = await session.run("restore", session.path("live"), "--in-place", "--yes", flag, "");
  expect([code, session.cluster.rows()]).toEqual([2, rows]);
});

test("a restore through a link keeps the follower from removing its files", async () => {
  const session = new FakeSession();
  session.cluster.write(register("a", "1"));
  await takeMoment(session.cluster, session.path("live"));
  symlinkSync(session.path("live"), session.path("newest"));
  session.cluster = new FakeBackupCluster("new");
  session.cluster.before = () => {
    throw AtollError.invalid("row", "the cluster fails");
  };
  await session.run("restore", session.path("newest"));
  expect(await new FollowedFolder(session.path("live")).isBeingRestored()).toBe(true);
});

test.each(["--yes", "--dry-run"])("--in-place %s exits with 4 while a region is not heard", async (flag) => {
  const session = new FakeSession();
  const live = session.path("live");
  session.cluster.write(register("a", "1"));
  const at = await takeMoment(session.cluster, live);
  session.cluster.write(register("a", "2"));
  session.cluster.unheardRegions = ["us"];
  const { code, stderr, stdout } = await session.run("restore", live, "--in-place", flag, "--json");
  expect([code, JSON.parse(stdout)]).toMatchObject([4, { restored: 1, unheardRegions: ["us"] }]);
  expect(stderr).toContain(
    `To go on after an interruption, add --at ${at}\nincomplete: no quorum of region us was heard`,
  );
  session.cluster.unheardRegions = [];
  expect((await session.run("restore", live, "--in-place", flag)).code).toBe(0);
});

test("--in-place says that the backup has no such keys, and not if they are only unchanged", async () => {
  const session = new FakeSession();
  const sun = session.path("sun");
  session.cluster.write(register("a", "1"));
  await session.run("backup", "create", sun);
  const inPlace = (prefix: string) => session.run("restore", sun, "--in-place", "--yes", "--prefix", prefix);
  expect(await inPlace("b")).toMatchObject({ code: 0, stderr: expect.stringContaining("has no such keys") });
  expect((await inPlace("a")).stderr).not.toContain("has no such keys");
});

test("a restore warns of writes that its backup lacks and of an unheard region, and exits with 0", async () => {
  const session = new FakeSession();
  const [sun, mon] = [session.path("sun"), session.path("mon")];
  session.cluster.write(register("a", "1"));
  await session.run("backup", "create", sun);
  session.cluster.lose();
  await session.run("backup", "create", mon, "--since", sun);
  session.cluster.unheardRegions = ["us"];
  const { code, stderr } = await session.run("restore", mon);
  expect(code).toBe(0);
  expect(stderr).toContain(`warning: the earlier backup ${sun} (`);
  expect(stderr).toContain("warning: no quorum of region us was heard, so the buckets may hold keys");
});

test("a restore warns of a region that its backup did not hear, and in place of what that deletes", async () => {
  const session = new FakeSession();
  const sun = session.path("sun");
  session.cluster.unheardRegions = ["us"];
  await session.run("backup", "create", sun);
  session.cluster.unheardRegions = [];
  const warning =
    "warning: no quorum of region us was heard when this backup was taken, so it may lack writes that were acknowledged there";
  expect(await session.run("restore", sun)).toMatchObject({ code: 0, stderr: `${warning}\n` });
  expect(await session.run("restore", sun, "--in-place", "--dry-run")).toMatchObject({
    code: 0,
    stderr: expect.stringContaining(`${warning}. --in-place undoes such writes`),
  });
});

test("a restore warns only at the moments that did not hear a region, also when they are merged", async () => {
  const session = new FakeSession();
  const [{ cluster }, live] = [session, session.path("live")];
  const times: string[] = [];
  for (const unheard of [[], ["us"], []]) {
    cluster.unheardRegions = unheard;
    times.push(await takeMoment(cluster, live));
  }
  const folder = new FollowedFolder(live);
  const [generation = ""] = await folder.generations();
  const names = (await folder.backups(generation)).filter((name) => name !== WHOLE);
  const warnings = async (): Promise<readonly boolean[]> => {
    const warned: boolean[] = [];
    for (const at of times) {
      const { stderr } = await session.run("restore", live, "--at", at, "--in-place", "--dry-run");
      warned.push(stderr.includes("warning: no quorum of region us was heard when"));
    }
    return warned;
  };
  expect(await warnings()).toEqual([false, true, false]);
  await mergeBackups({
    backups: await Promise.all(names.map((name) => openBackup(folder.backup(generation, name), undefined))),
    names,
    target: folder.backup(generation, folder.newIncrement(new Date())),
    segmentBytes: 2 ** 20,
    isWanted: async () => true,
    signal: new AbortController().signal,
  });
  for (const name of names) await folder.removeIncrement(generation, name);
  expect(await warnings()).toEqual([false, true, false]);
});

/** A set has got another member since the backup, and a register is new. */
async function withChangedSet() {
  const session = new FakeSession();
  const sun = session.path("sun");
  session.cluster.write(member("s", "a"));
  await session.run("backup", "create", sun);
  session.cluster.write(member("s", "b"));
  const changed = session.cluster.rows();
  session.cluster.write(register("new", "1"));
  const inPlace = (...flags: string[]) => session.run("restore", sun, "--in-place", "--yes", ...flags);
  return { changed, inPlace, session };
}

test("--in-place names the progress file whose disk is full, and the way out", async () => {
  const { inPlace } = await withChangedSet();
  const full = Object.assign(new Error("ENOSPC"), { code: "ENOSPC", syscall: "write" });
  const write = vi.spyOn(BackupFolder.prototype, "write").mockRejectedValue(full);
  const { code, stderr } = await inPlace().finally(() => write.mockRestore());
  expect(code).toBe(1);
  expect(stderr).toMatch(/the disk of the progress file \S+\.in-place\.restore is full\n.*--progress FILE/);
});

test.each([
  ["ENOSPC", "is full"],
  ["EROFS", "is read-only"],
  ["EACCES", "may not be written by this user"],
])("a restore names the progress file that fails with %s, and the way out", async (code, state) => {
  const { session } = await withChangedSet();
  session.cluster = new FakeBackupCluster("new");
  const refusal = Object.assign(new Error(code), {
    code,
    syscall: "write",
    path: session.path("sun.restore.unfinished"),
  });
  const write = vi.spyOn(BackupFolder.prototype, "write").mockRejectedValue(refusal);
  const { stderr } = await session.run("restore", session.path("sun")).finally(() => write.mockRestore());
  expect(stderr).toMatch(new RegExp(`progress file \\S+sun\\.restore ${state}\n.*--progress FILE`));
});

test("--in-place deletes new keys, and empties no key whose partition takes no values", async () => {
  const { changed, inPlace, session } = await withChangedSet();
  session.cluster.keysWithoutRoom = ["s"];
  const { code, stderr } = await inPlace();
  expect([code, session.cluster.rows()]).toEqual([1, changed]);
  expect(stderr).toContain("the disk is full");
  expect(stderr).not.toContain("may be emptied");
});

test("--in-place goes on beside a full disk that has none of the keys to bring back", async () => {
  const { inPlace, session } = await withChangedSet();
  session.cluster.keysWithoutRoom = ["t"];
  expect([(await inPlace()).code, session.cluster.rows().length]).toEqual([0, 1]);
});

test("--in-place says that it has begun if it fails while it deletes new keys", async () => {
  const { inPlace, session } = await withChangedSet();
  session.cluster.before = (what) => {
    if (what === "delete") throw failed("the cluster fails");
  };
  expect((await inPlace()).stderr).toMatch(/the cluster fails\n.*keys that the backup lacks may be deleted/);
});

test("--in-place from a followed backup names the moment with which it is to be run again", async () => {
  const session = new FakeSession();
  const live = session.path("live");
  const at = await takeMoment(session.cluster, live);
  session.cluster.write(register("new", "1"));
  session.cluster.before = (what) => {
    if (what === "delete") throw failed("the cluster fails");
  };
  const { stderr } = await session.run("restore", live, "--in-place", "--yes");
  expect(stderr).toContain(`To finish it, run the command again with --at ${at}.`);
});

test("--in-place says that keys may be emptied if it fails after it has begun with that", async () => {
  const { inPlace, session } = await withChangedSet();
  session.cluster.before = (what) => {
    if (what === "restore") throw failed("the cluster fails");
  };
  const { code, stderr, stdout } = await inPlace("--json");
  expect([code, JSON.parse(stdout).error.message]).toEqual([1, "the cluster fails"]);
  expect(stderr).toMatch(/the cluster fails\n.*some keys may be emptied.*run the same command again/);
});

test("--in-place writes the keys that it has emptied although another partition has no room meanwhile", async () => {
  const session = new FakeSession();
  const { cluster } = session;
  cluster.write(member("s", "a"), member("t", "a"));
  await session.run("backup", "create", session.path("sun"));
  cluster.write(member("s", "b"));
  const expected = cluster.rows();
  cluster.write(member("t", "b"));
  const [requireRoom, deleteKeys] = [cluster.requireRoom.bind(cluster), cluster.deleteKeys.bind(cluster)];
  cluster.keysWithoutRoom = ["s"];
  const emptied = new Promise<void>((resolve) => {
    cluster.deleteKeys = async (keys) => {
      resolve(await deleteKeys(keys));
      // The refusal of the other partition arrives in this turn.
      await new Promise(setImmediate);
    };
  });
  cluster.requireRoom = async (address) => {
    if (address.key.toString() === "s") await emptied;
    await requireRoom(address);
  };
  const { code } = await session.run("restore", session.path("sun"), "--in-place", "--yes");
  expect([code, cluster.rows()]).toEqual([1, expected]);
});

test.each([
  ["sun.restore", ["--in-place", "--yes"]],
  ["sun.in-place.restore", []],
  ["sun.restore.lock-0.restore", ["--in-place", "--yes"]],
  ["sun.restore.lock-0.restore", []],
])("while the owner of %s runs, a restore with %j is refused", async (name, flags) => {
  const session = new FakeSession();
  const sun = session.path("sun");
  session.cluster.write(register("a", "1"));
  await session.run("backup", "create", sun);
  session.cluster = new FakeBackupCluster("shop");
  const beside = new BackupFolder(session.path("."));
  const seal = new BackupSeal("", undefined);
  const lines = [{}, { pid: 7, host: "elsewhere" }].map((entry) => Buffer.from(seal.closeDocument(entry)));
  await beside.write(name, lines);
  const { code, stderr } = await session.run("restore", sun, ...flags);
  expect([code, session.cluster.rows()]).toEqual([1, []]);
  expect(stderr).toContain("process 7 on elsewhere is at it already");
  await beside.touch(name, 60_000);
  expect((await session.run("restore", sun, ...flags)).code).toBe(0);
});

test("--in-place is refused while an interrupted restore into the cluster could go on after it", async () => {
  const session = new FakeSession();
  const sun = session.path("sun");
  session.cluster.write(register("a", "1"), register("b", "1"));
  await session.run("backup", "create", sun);
  session.cluster = new FakeBackupCluster("shop");
  let requests = 0;
  session.cluster.before = () => {
    if (++requests === 2) throw AtollError.invalid("row", "the cluster fails");
  };
  expect((await session.run("restore", sun)).stderr).toContain("the cluster fails");
  const inPlace = () => session.run("restore", sun, "--in-place", "--yes");
  expect(await inPlace()).toMatchObject({
    code: 1,
    stderr: expect.stringContaining("sun.restore is of another"),
  });
  await new BackupFolder(session.path(".")).remove("sun.restore");
  expect((await inPlace()).code).toBe(0);
});

test.each([
  ["k".repeat(4_096), `${"k".repeat(128)}…`],
  ["a\n", "0x610a"],
])("a refused key is named in one short line (%#)", async (key, name) => {
  const session = new FakeSession();
  session.cluster.write(register(key, "1"));
  await session.run("backup", "create", session.path("sun"));
  session.cluster = new FakeBackupCluster("new");
  session.cluster.refuses = () => true;
  const { stderr } = await session.run("restore", session.path("sun"));
  expect(stderr).toContain(`refused: key "${name}" in bucket "people": no\n`);
});

test("a restore removes its files before it prints its summary, which ends the process if nobody reads it", async () => {
  const session = new FakeSession();
  const live = session.path("live");
  session.cluster.write(register("a", "1"));
  await takeMoment(session.cluster, live);
  session.cluster = new FakeBackupCluster("new");
  const wasLeft: boolean[] = [];
  vi.spyOn(process.stderr, "write").mockReturnValue(true);
  vi.spyOn(process.stdout, "write").mockImplementation(() => {
    wasLeft.push(existsSync(`${live}.reading.restore`));
    return true;
  });
  expect(await runProgram(["restore", live])).toBe(0);
  expect(wasLeft).toEqual([false]);
});

const NO_RIGHT = new AtollError({ code: "PERMISSION_DENIED", reason: "NOT_ALLOWED", message: "no right" });

/** A backup that is kept current, of a cluster whose only key has changed since. */
async function changedSinceMoment(): Promise<FakeSession> {
  const session = new FakeSession();
  session.cluster.write(register("a", "1"));
  await takeMoment(session.cluster, session.path("live"));
  session.cluster.write(register("a", "2"));
  return session;
}

test("a restore that is refused for lack of a right leaves no file, unless it has written rows", async () => {
  const session = await changedSinceMoment();
  const cluster = new FakeBackupCluster("new");
  session.cluster = cluster;
  cluster.before = () => {
    throw NO_RIGHT;
  };
  expect((await session.run("restore", session.path("live"))).stderr).toContain("no right");
  expect(readdirSync(session.path("."))).toEqual(["live"]);

  // Each row of a request is allowed or refused by itself.
  cluster.before = () => {
    cluster.write(register("a", "1"));
    throw NO_RIGHT;
  };
  await session.run("restore", session.path("live"));
  expect(readdirSync(session.path("."))).toEqual(["live", "live.reading.restore", "live.restore"]);
});

test("a restore that may not even look into the buckets names the right that it needs", async () => {
  const session = await changedSinceMoment();
  const translated = failureOf(NO_RIGHT);
  vi.mocked(withBackupClient).mockRejectedValue(translated);
  const { code, stderr } = await session.run("restore", session.path("live"));
  expect([code, stderr]).toEqual([1, expect.stringContaining("A restore needs the right write")]);
  const inPlace = await session.run("restore", session.path("live"), "--in-place", "--yes");
  expect(inPlace.stderr).not.toContain("the right write");
});

test("--in-place holds the follower up after a failure only if it, or an earlier run, has begun to write", async () => {
  const session = await changedSinceMoment();
  const isHeldAfter = async (refused: string): Promise<boolean> => {
    session.cluster.before = (what) => {
      if (what === refused) throw NO_RIGHT;
    };
    expect((await session.run("restore", session.path("live"), "--in-place", "--yes")).code).toBe(1);
    return await new FollowedFolder(session.path("live")).isBeingRestored();
  };
  expect(await isHeldAfter("read")).toBe(false);
  expect(await isHeldAfter("restore")).toBe(true);
  expect(await isHeldAfter("read")).toBe(true);
});

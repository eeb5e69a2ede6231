/** Folders with several backups, of which some have lost what says what they hold. */
import { mkdirSync, mkdtempSync, readdirSync, renameSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { BackupFolder } from "../../../../src/cli/backup/format/backup-files.js";
import { datedBackupsIn } from "../../../../src/cli/backup/format/backup-listing.js";
import { PROGRESS } from "../../../../src/cli/backup/format/manifest.js";
import { type BackupBase, createBackup } from "../../../../src/cli/backup/taking/create-backup.js";
import { verifyBackups } from "../../../../src/cli/backup/verify-backups.js";
import { FakeBackupCluster, register } from "./fake-backup-cluster.js";

const DAYS = ["sunday", "monday", "tuesday"];
const RUN = { signal: new AbortController().signal, onProgress: () => {} };

/** Each builds on the one before. */
async function daily(): Promise<string> {
  const home = mkdtempSync(join(tmpdir(), "atoll-test-"));
  onTestFinished(() => rmSync(home, { recursive: true, force: true }));
  const client = new FakeBackupCluster("old");
  let base: BackupBase | undefined;
  for (const [number, day] of DAYS.entries()) {
    client.write(register("u1", `value ${number}`), register(`u${number}`, day));
    client.nowMs += 1_000;
    const files = new BackupFolder(join(home, day));
    const manifest = await createBackup({
      client,
      target: files,
      source: files,
      version: "1.2.3",
      selection: { bucket: null, prefix: null },
      base,
      key: undefined,
      timeoutMs: 1_000,
      ...RUN,
    });
    base = { manifest, folder: `../${day}` };
  }
  return home;
}

test("backups that are whole are found whole, beside some that are being made and folders of others", async () => {
  const home = await daily();
  for (const [folder, file] of [
    ["begun", "progress.jsonl"],
    ["merging", "manifest.json.unfinished"],
  ] as const) {
    mkdirSync(join(home, folder));
    writeFileSync(join(home, folder, "segment-00001.atoll"), "a part");
    writeFileSync(join(home, folder, file), "");
  }
  mkdirSync(join(home, "notes"));
  writeFileSync(join(home, "notes", "today"), "");
  // File systems keep pieces of files in it that they have found.
  mkdirSync(join(home, "lost+found"));
  writeFileSync(join(home, "lost+found", "segment-00001.atoll"), "a part");
  symlinkSync("loop", join(home, "loop"));
  expect(await verifyBackups(home, undefined, RUN)).toMatchObject({
    damaged: [],
    unfinished: [`${home}/begun`],
    isIncrement: true,
  });
  expect((await datedBackupsIn(home)).map(({ folder }) => folder)).toEqual(
    DAYS.map((day) => `${home}/${day}`),
  );
});

test.each([
  ["is damaged", "{"],
  ["is missing", undefined],
])("a backup whose manifest %s is named, and no time is looked up beside it", async (_fault, content) => {
  const home = await daily();
  const manifest = join(home, "tuesday", "manifest.json");
  rmSync(manifest);
  if (content !== undefined) writeFileSync(manifest, content);
  const { damaged } = await verifyBackups(home, undefined, RUN);
  expect(damaged).toEqual([
    { file: "tuesday/manifest.json", message: expect.stringContaining(join(home, "tuesday")) },
  ]);
  await expect(datedBackupsIn(home)).rejects.toThrow(damaged[0]?.message);
});

test("a backup that is kept current is verified with those beside it", async () => {
  const home = await daily();
  const live = join(home, "live", "from-20261220T000000000Z");
  mkdirSync(live, { recursive: true });
  renameSync(join(home, "sunday"), join(live, "whole"));
  const { damaged, rows } = await verifyBackups(home, undefined, RUN);
  expect([damaged.length, rows]).toEqual([0, 5]);
  expect((await datedBackupsIn(home)).map(({ folder }) => folder)).not.toContain(`${home}/live`);
  rmSync(join(live, "whole", "segment-00001.atoll"));
  const after = await verifyBackups(home, undefined, RUN);
  expect(after.damaged.map(({ file }) => file)).toContain(
    join("live", "from-20261220T000000000Z", "whole", "segment-00001.atoll"),
  );
});

test("a backup that another one builds on is missed", async () => {
  const home = await daily();
  rmSync(join(home, "sunday"), { recursive: true });
  const { damaged } = await verifyBackups(home, undefined, RUN);
  expect(damaged).toEqual([
    {
      file: "monday/manifest.json",
      message: expect.stringContaining("which was in ../sunday and is not there"),
    },
  ]);
});

test("one that was only given another name is found", async () => {
  const home = await daily();
  renameSync(join(home, "sunday"), join(home, "first"));
  expect((await verifyBackups(home, undefined, RUN)).damaged).toEqual([]);
});

test("a folder that cannot be read keeps nobody from the others", async () => {
  const home = await daily();
  renameSync(join(home, "sunday"), join(home, "first"));
  mkdirSync(join(home, "aside"));
  symlinkSync("manifest.json", join(home, "aside", "manifest.json"));
  const { damaged, rows } = await verifyBackups(home, undefined, RUN);
  expect(damaged).toEqual([
    { file: "aside/manifest.json", message: expect.stringContaining(`${home}/aside cannot be read: ELOOP`) },
  ]);
  expect(rows).toBe(5);
});

test("a backup that is verified by itself needs no other", async () => {
  const home = await daily();
  rmSync(join(home, "sunday"), { recursive: true });
  const monday = join(home, "monday");
  expect(await verifyBackups(monday, undefined, RUN)).toMatchObject({ damaged: [], isIncrement: true });
  for (const name of readdirSync(monday)) if (name.startsWith("segment-")) rmSync(join(monday, name));
  expect((await verifyBackups(monday, undefined, RUN)).damaged).toMatchObject([
    { file: "segment-00001.atoll" },
  ]);
});

test("a backup that is kept current, and was interrupted before it was first whole, is named as such", async () => {
  const live = join(await daily(), "live");
  const first = join(live, "from-20261220T140230000Z", "full");
  mkdirSync(first, { recursive: true });
  writeFileSync(join(first, PROGRESS), "");
  const message = `${live} is kept current, and its first backup is not whole yet`;
  await expect(verifyBackups(live, undefined, RUN)).rejects.toThrow(message);
  await expect(datedBackupsIn(live)).rejects.toThrow(message);
});

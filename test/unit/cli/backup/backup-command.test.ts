/** What `atoll backup create` says of the writes that a backup lacks, and what `atoll backup verify` says of a backup. */
import { readdir, truncate, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { expect, test } from "vitest";
import { BackupFolder } from "../../../../src/cli/backup/format/backup-files.js";
import { createBackup } from "../../../../src/cli/backup/taking/create-backup.js";
import { FakeBackupCluster, register } from "./fake-backup-cluster.js";
import { FakeSession } from "./fake-session.js";
import { ownLogsElsewhere } from "./other-machines.js";

test("it names an unheard region on stderr and in --json, and exits with 0", async () => {
  const session = new FakeSession();
  session.cluster.write(register("a", "1"));
  session.cluster.unheardRegions = ["us"];
  const { code, stderr, stdout } = await session.run("backup", "create", session.path("sun"), "--json");
  expect([code, JSON.parse(stdout)]).toMatchObject([0, { unheardRegions: ["us"], lacksWritesOf: [] }]);
  expect(stderr).toMatch(
    /^warning: no quorum of region us was heard, so the backup may lack writes[^\n]+\n$/,
  );
});

test("it names the earlier backup whose writes are lost on stderr and in --json, and exits with 0", async () => {
  const session = new FakeSession();
  const [sun, mon] = [session.path("sun"), session.path("mon")];
  const at = new Date(session.cluster.nowMs).toISOString();
  session.cluster.write(register("a", "1"));
  expect((await session.run("backup", "create", sun)).stderr).toBe("");
  session.cluster.lose();
  const { code, stderr, stdout } = await session.run("backup", "create", mon, "--since", sun, "--json");
  expect([code, JSON.parse(stdout)]).toMatchObject([0, { unheardRegions: [], lacksWritesOf: [at] }]);
  expect(stderr).toContain(`warning: the earlier backup ${sun} (${at}) has writes that this one lacks`);
});

test("of two backups that begin at once in one folder, one is refused", async () => {
  ownLogsElsewhere();
  const files = new BackupFolder(new FakeSession().path("sun"));
  let onRefused = (): void => {};
  const refused = new Promise<void>((resolve) => {
    onRefused = resolve;
  });
  const cluster = new FakeBackupCluster("old");
  const create = () =>
    createBackup({
      client: {
        clusterId: cluster.clusterId,
        partitionCount: cluster.partitionCount,
        readPartition: (partition, asked, sink) =>
          refused.then(() => cluster.readPartition(partition, asked, sink)),
      },
      target: files,
      source: files,
      version: "1.2.3",
      selection: { bucket: null, prefix: null },
      base: undefined,
      key: undefined,
      timeoutMs: 1_000,
      signal: new AbortController().signal,
      onProgress: () => {},
    }).then(
      () => "done",
      (error: Error) => {
        onRefused();
        return error.message;
      },
    );
  const outcomes = await Promise.all([create(), create()]);
  expect(outcomes.sort()).toEqual(["done", "process 7 on elsewhere is at it already"]);
  expect((await files.names()).filter((name) => !name.startsWith("segment-"))).toEqual(["manifest.json"]);
});

test("a backup with the key that `backup key` printed is whole with that key, and cannot be verified without it", async () => {
  const session = new FakeSession();
  const [sun, keyFile] = [session.path("sun"), session.path("key")];
  session.cluster.write(register("a", "1"));
  await writeFile(keyFile, (await session.run("backup", "key")).stdout);
  expect(await session.run("backup", "create", sun, "--key-file", keyFile)).toMatchObject({ code: 0 });
  expect(await session.run("backup", "verify", sun, "--key-file", keyFile)).toMatchObject({
    code: 0,
    stdout: expect.stringContaining(`${sun} is whole: 1 row`),
  });
  const { code, stderr } = await session.run("backup", "verify", sun);
  expect([code, stderr]).toEqual([1, expect.stringContaining("--key-file")]);
});

test("`backup verify` says that an increment needs the backups before it", async () => {
  const session = new FakeSession();
  const [sun, mon] = [session.path("sun"), session.path("mon")];
  await session.run("backup", "create", sun);
  session.cluster.write(register("a", "1"));
  await session.run("backup", "create", mon, "--since", sun);
  expect((await session.run("backup", "verify", sun)).stdout).not.toContain("earlier backups");
  expect((await session.run("backup", "verify", mon)).stdout).toContain("also needs the earlier backups");
});

test("`backup verify` names a damaged file, and exits with 1", async () => {
  const session = new FakeSession();
  const sun = session.path("sun");
  session.cluster.write(register("a", "1"));
  await session.run("backup", "create", sun);
  const segment = (await readdir(sun)).find((name) => name.startsWith("segment-")) ?? "no segment";
  await truncate(join(sun, segment), 1);
  expect(await session.run("backup", "verify", sun)).toMatchObject({
    code: 1,
    stdout: expect.stringContaining(segment),
  });
});

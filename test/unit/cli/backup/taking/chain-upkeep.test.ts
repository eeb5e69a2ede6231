/** What becomes of the parts of a followed backup when somebody begins to restore from it. */
import { mkdtempSync, readdirSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";
import { FollowedFolder, WHOLE } from "../../../../../src/cli/backup/format/followed-folder.js";
import { ChainUpkeep } from "../../../../../src/cli/backup/taking/chain-upkeep.js";
import { type BackupBase, createBackup } from "../../../../../src/cli/backup/taking/create-backup.js";
import { readChain } from "../../../../../src/cli/backup/taking/followed-chain.js";
import { FakeBackupCluster, register } from "../fake-backup-cluster.js";

const { signal } = new AbortController();

/** A restore begins after somebody has looked for one so often. */
class RestoredSoon extends FollowedFolder {
  looks: number;

  constructor(path: string, looks: number) {
    super(path);
    this.looks = looks;
  }

  override async isBeingRestored(): Promise<boolean> {
    this.looks -= 1;
    return this.looks < 0;
  }
}

/** A whole backup and nine increments. */
async function followed(
  looks: number,
): Promise<{ readonly folder: RestoredSoon; readonly generation: string }> {
  const path = mkdtempSync(join(tmpdir(), "atoll-test-"));
  onTestFinished(() => rmSync(path, { recursive: true, force: true }));
  const folder = new RestoredSoon(path, looks);
  const generation = folder.newGeneration(new Date(0));
  const client = new FakeBackupCluster("old");
  let base: BackupBase | undefined;
  for (let number = 0; number < 10; number += 1) {
    client.write(register("u1", String(number)));
    client.nowMs += 1_000;
    const name = base === undefined ? WHOLE : folder.newIncrement(new Date(number));
    const files = folder.backup(generation, name);
    const manifest = await createBackup({
      client,
      target: files,
      source: files,
      version: "1.2.3",
      selection: { bucket: null, prefix: null },
      base,
      key: undefined,
      timeoutMs: 1_000,
      signal,
      onProgress: () => {},
    });
    base = { manifest, folder: `../${name}` };
  }
  return { folder, generation };
}

test.each([
  // Before anything, before a merge, and before its result counts.
  [0, 0],
  [1, 0],
  [2, 0],
  [3, 1],
  [5, 2],
  [100, 4],
])(
  "a restore that begins after %i looks meets %i merged backups, and no more come",
  async (looks, merged) => {
    const { folder, generation } = await followed(looks);
    const chain = await readChain(folder, generation, undefined);
    const upkeep = new ChainUpkeep({
      folder,
      key: undefined,
      keepMs: 1_000_000,
      mergedAtOnce: 3,
      segmentBytes: 2 ** 20,
      signal,
    });
    await upkeep.run(chain, Date.UTC(2026, 0, 1));
    const names = readdirSync(join(folder.path, generation));
    expect(names.filter((name) => name.startsWith("moments-"))).toHaveLength(merged);
    expect(names.filter((name) => name.startsWith("moment-"))).toHaveLength(9);
  },
);

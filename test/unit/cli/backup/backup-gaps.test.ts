/** A backup takes note of the writes that it lacks, and the commands say so. */
import { expect, test } from "vitest";
import { forgottenParts, lackLines, unheardNow } from "../../../../src/cli/backup/backup-gaps.js";
import { type Manifest, openBackup } from "../../../../src/cli/backup/format/manifest.js";
import { momentsOf, unheardIn } from "../../../../src/cli/backup/format/moments.js";
import { createBackup } from "../../../../src/cli/backup/taking/create-backup.js";
import { AtollError } from "../../../../src/client/index.js";
import { FakeBackupCluster, register } from "./fake-backup-cluster.js";
import { MemoryFiles } from "./memory-files.js";

/** Takes backups b1, b2 and so on, each since the one before. */
class Series {
  readonly cluster = new FakeBackupCluster("shop");
  #last: Manifest | undefined;
  #count = 0;

  constructor() {
    this.cluster.write(register("a", "1"), register("b", "1"));
  }

  async next(files = new MemoryFiles()): Promise<Manifest> {
    this.cluster.nowMs += 1_000;
    await createBackup({
      client: this.cluster,
      target: files,
      source: files,
      version: "1.2.3",
      selection: { bucket: null, prefix: null },
      base: this.#last && { manifest: this.#last, folder: `../b${this.#count}` },
      key: undefined,
      timeoutMs: 1_000,
      signal: new AbortController().signal,
      onProgress: () => {},
    });
    this.#count += 1;
    this.#last = (await openBackup(files, undefined)).manifest;
    return this.#last;
  }
}

function linesOf(manifest: Manifest): readonly string[] {
  return lackLines(momentsOf(manifest).at(-1), "backups/new");
}

test("backups name the earlier one whose writes they lack, until the cluster has these again", async () => {
  const series = new Series();
  await series.next();
  const bringBack = series.cluster.lose();
  const behind = await series.next();
  const named = /^the earlier backup backups\/b1 \(2026-01-01T00:00:01.000Z\) has writes that this one lacks/;
  expect(linesOf(behind)).toEqual([expect.stringMatching(named)]);
  expect(forgottenParts(behind)).toBe(0);
  expect(linesOf(await series.next())).toEqual([expect.stringMatching(named)]);
  bringBack();
  expect(linesOf(await series.next())).toEqual([]);
});

test("a backup lacks nothing because the log is forgotten, or because a writer was closed", async () => {
  const series = new Series();
  await series.next();
  series.cluster.hasForgotten = true;
  const whole = await series.next();
  expect([linesOf(whole), forgottenParts(whole)]).toEqual([[], 4]);
  series.cluster.isWriterClosed = true;
  expect(linesOf(await series.next())).toEqual([]);
});

test("a backup says that it may lack writes once the clocks no longer tell whether they came back", async () => {
  const series = new Series();
  await series.next();
  series.cluster.lose();
  await series.next();
  series.cluster.isWriterClosed = true;
  expect(linesOf(await series.next())).toEqual([expect.stringMatching(/b1 .* may have writes that/)]);
});

test("a backup names the earlier one if the writer of the lost writes was closed in between", async () => {
  const series = new Series();
  await series.next();
  series.cluster.lose();
  series.cluster.isWriterClosed = true;
  const behind = await series.next();
  expect(linesOf(behind)).toEqual([expect.stringMatching(/b1 .* has writes that/)]);
  expect(forgottenParts(behind)).toBe(0);
});

test("backups go on to name the earlier one if the writer of the lost writes was closed before that", async () => {
  const series = new Series();
  Object.assign(series.cluster, { isWriterClosed: true, hasClosedCounter: true });
  await series.next();
  series.cluster.lose();
  const named = [expect.stringMatching(/b1 .* has writes that/)];
  expect([linesOf(await series.next()), linesOf(await series.next())]).toEqual([named, named]);
});

test.each([
  [["us"], false, [expect.stringMatching(/b1 .* may have writes that/)]],
  [["us"], true, []],
  [[], false, []],
])(
  "a backup doubts an earlier one only if that missed a region (%j), and the nodes cannot tell (they can: %s)",
  async (unheardRegions, tellsWhatItHolds, lines) => {
    const series = new Series();
    series.cluster.unheardRegions = unheardRegions;
    await series.next();
    Object.assign(series.cluster, { hasForgotten: true, isWriterClosed: true, tellsWhatItHolds });
    expect(linesOf(await series.next())).toEqual(lines);
  },
);

test("a backup keeps the regions that were not heard, and the next one does not inherit them", async () => {
  const series = new Series();
  series.cluster.unheardRegions = ["us"];
  expect(unheardIn(await series.next())).toEqual(["us"]);
  series.cluster.unheardRegions = [];
  expect(unheardIn(await series.next())).toEqual([]);
});

test("a restore learns which regions are not heard, and does without a node that cannot tell", async () => {
  const regions = [
    { region: "eu", partitionsWithoutQuorum: 0 },
    { region: "us", partitionsWithoutQuorum: 3 },
  ];
  expect(await unheardNow(async () => ({ regions }))).toEqual(["us"]);
  expect(await unheardNow(() => Promise.reject(AtollError.invalid("method", "unknown")))).toEqual([]);
});

test.each([
  ["backups/new", "until you take a backup without --since"],
  ["live/from-20260101T000000000Z/whole", "until --keep is over and the backup is renewed"],
])("the warning for %s says that restoring the writes does not end it", (path, end) => {
  const at = "2026-01-01T00:00:01.000Z";
  expect(lackLines({ startedAt: at, at, lacks: [{ at, folder: "../b1" }] }, path)).toEqual([
    expect.stringContaining(`Restored writes are new ones, so this warning stays ${end}`),
  ]);
});

/** What `backup list` says of a folder with several backups. */
import { expect, it } from "vitest";
import { backupLines, listLines, momentLine } from "../../../../src/cli/backup/backup-text.js";
import type { ListedBackup } from "../../../../src/cli/backup/format/backup-listing.js";
import type { Selection } from "../../../../src/cli/backup/format/manifest.js";

const AT = "2026-12-20T14:02:30.000Z";
const ALL = { bucket: null, prefix: null };
const RANGE = { count: 2, first: AT, last: AT, longestGapMs: 0, longestGapEndedAt: AT };

function backup(folder: string, selection: Selection): ListedBackup {
  const manifest: ListedBackup["manifest"] = {
    format: 1,
    id: folder,
    version: "1.2.3",
    startedAt: AT,
    finishedAt: AT,
    cluster: { id: "shop", partitions: 16 },
    selection,
    since: null,
    encryption: null,
    buckets: [],
    segments: [],
  };
  return { folder, manifest, moments: [] };
}

it("names the keys that each one is of", () => {
  const prefix = Buffer.from("eu/").toString("base64");
  const [, ...lines] = listLines([
    backup("a", ALL),
    backup("b", { bucket: "carts", prefix: null }),
    backup("c", { bucket: "carts", prefix }),
  ]);
  expect(lines.map((line) => line.split("bytes  ")[1])).toEqual([
    "all buckets",
    "bucket carts",
    "bucket carts, keys that begin with eu/",
  ]);
});

it("names the regions that a backup has not heard, if there are any", () => {
  const whole = backup("a", ALL);
  const cutOff = { ...backup("b", ALL), moments: [{ startedAt: AT, at: AT, unheardRegions: ["ap", "us"] }] };
  expect([...listLines([whole]), ...backupLines(whole)].join()).not.toMatch(/not heard/i);
  expect(listLines([whole, cutOff]).map((line) => line.split(/ {2,}/).at(-1))).toEqual([
    "not heard",
    "all buckets",
    "ap, us",
  ]);
  expect(backupLines(cutOff)).toContainEqual(expect.stringMatching(/^not heard +ap, us$/));
});

it("promises moments only where a restore finds them in the folder", () => {
  expect(momentLine([backup("a", ALL), backup("b", ALL)], RANGE)).toContain("takes any time from");
  const other = backup("b", { bucket: "carts", prefix: null });
  expect(momentLine([backup("a", ALL), other], RANGE)).toBe(
    "restore --at needs the folder of one of them: they are of different clusters, or of different keys",
  );
});

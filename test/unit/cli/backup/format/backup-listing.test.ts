/** A list goes on past what it cannot read, and no time is looked up in what is left. */
import { expect, onTestFinished, test, vi } from "vitest";
import { BackupFolder } from "../../../../../src/cli/backup/format/backup-files.js";
import { backupsIn, datedBackupsIn } from "../../../../../src/cli/backup/format/backup-listing.js";

test("a generation that this user may not read is named", async () => {
  const generation = "from-20261220T140230000Z";
  const names = vi.spyOn(BackupFolder.prototype, "names").mockImplementation(async function (
    this: BackupFolder,
  ) {
    if (!this.path.endsWith(generation)) return [generation];
    throw Object.assign(new Error("EACCES: permission denied"), { code: "EACCES", syscall: "scandir" });
  });
  onTestFinished(() => names.mockRestore());
  const folder = `live/${generation}`;
  const message = `${folder} cannot be read: EACCES: permission denied`;
  expect((await backupsIn("live")).lost).toEqual([{ folder, message, isUnreadable: true }]);
  await expect(datedBackupsIn("live")).rejects.toMatchObject({
    message: expect.stringContaining(message),
    text: expect.stringContaining("It may well be whole"),
  });
});

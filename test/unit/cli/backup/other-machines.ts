/** Lets commands that run in one process take each other for processes of other machines. */
import { onTestFinished, vi } from "vitest";
import { BackupFolder } from "../../../../src/cli/backup/format/backup-files.js";
import { BackupSeal } from "../../../../src/cli/backup/format/backup-seal.js";

/** Until the test ends, each log that is read from a folder names process 7 on "elsewhere" as its owner. */
export function ownLogsElsewhere(): void {
  const owner = new BackupSeal("", undefined).closeDocument({ pid: 7, host: "elsewhere" });
  const { read } = BackupFolder.prototype;
  const spy = vi.spyOn(BackupFolder.prototype, "read").mockImplementation(async function (
    this: BackupFolder,
    name,
  ) {
    const file = await read.call(this, name);
    if (file === undefined || !file.includes('"bootedAtMs"')) return file;
    return Buffer.from(file.toString().replace(/^.*"bootedAtMs".*\n/m, owner));
  });
  onTestFinished(() => spy.mockRestore());
}

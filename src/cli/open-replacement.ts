/** Makes the file that is to take the place of another one. Whoever could read that one can read this one, also after `sudo`. */
import { type FileHandle, open, rm, stat } from "node:fs/promises";

const PERMISSIONS = 0o777;

/**
 * The new file gets the owner, group and mode of the one that it replaces, if this user may give them. It is made anew and changed by its
 * handle, because a link in its place would lead to a file of somebody else.
 *
 * @param mode of the file otherwise
 */
export async function openReplacement(path: string, replaced: string, mode?: number): Promise<FileHandle> {
  const before = await stat(replaced).catch(() => undefined);
  await rm(path, { force: true });
  const file = await open(path, "wx", mode);
  if (before !== undefined)
    await file
      .chown(before.uid, before.gid)
      .then(() => file.chmod(before.mode & PERMISSIONS))
      // Only root gives files away, and some file systems know no owners.
      .catch(() => {});
  return file;
}

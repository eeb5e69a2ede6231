/** Makes the names of new files survive a power cut. */
import { open } from "node:fs/promises";

/** Never rejects: Windows opens no folders, and some file systems flush none. */
export async function flushFolder(path: string): Promise<void> {
  const folder = await open(path, "r").catch(() => undefined);
  await folder?.sync().catch(() => {});
  await folder?.close();
}

import { spawn, spawnSync } from "node:child_process";
import { once } from "node:events";
import { cp, mkdtemp, readdir, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { afterEach, beforeEach, describe, expect, test } from "vitest";
import { FolderLock } from "../../../../src/runtime/node/folder-lock.js";

const SOURCE = fileURLToPath(new URL("../../../../src/runtime/node/folder-lock.ts", import.meta.url));

let root: string;
let folder: string;

beforeEach(async () => {
  root = await mkdtemp(join(tmpdir(), "atoll-folder-lock-"));
  folder = join(root, "lock");
});

afterEach(() => rm(root, { recursive: true }));

describe("the lock of a data folder", () => {
  test("is one process's until that is killed", async () => {
    const program = `
      import { FolderLock } from ${JSON.stringify(SOURCE)};
      const lock = new FolderLock(${JSON.stringify(folder)});
      await lock.take();
      console.log("taken");
      setInterval(() => lock, 1_000);`;
    const child = spawn(process.execPath, ["--import", "tsx", "--input-type=module", "--eval", program], {
      stdio: ["ignore", "pipe", "inherit"],
    });
    const exited = once(child, "exit");
    const lock = new FolderLock(folder);
    try {
      await once(child.stdout, "data");
      await expect(lock.take()).rejects.toMatchObject({ name: "StoreError", code: "LOCKED" });
    } finally {
      child.kill("SIGKILL");
      await exited;
    }
    await lock.take();
    await lock.release();
  });

  test("is not given back by one who did not get it", async () => {
    const [first, second] = [new FolderLock(folder), new FolderLock(folder)];
    await first.take();
    await expect(second.take()).rejects.toMatchObject({ code: "LOCKED" });
    await second.release();
    await expect(second.take()).rejects.toMatchObject({ code: "LOCKED" });
    const program = `
      import { FolderLock } from ${JSON.stringify(SOURCE)};
      await new FolderLock(${JSON.stringify(folder)}).take().catch(({ code }) => console.log(code));`;
    const other = spawnSync(process.execPath, ["--import", "tsx", "--input-type=module", "--eval", program]);
    expect(String(other.stdout).trim()).toBe("LOCKED");
    await first.release();
    await second.take();
    await second.release();
  });

  test("can be taken whatever its files hold, as in a copy of a data folder", async () => {
    const original = new FolderLock(folder);
    await original.take();
    const names = (await readdir(folder)).filter((name) => !name.startsWith("LO"));
    expect(names.length).toBeGreaterThan(0);
    for (const name of names)
      for (const damage of [(path: string) => rm(path), (path: string) => writeFile(path, "garbage")]) {
        const copy = join(root, "copy");
        await cp(folder, copy, { recursive: true });
        await damage(join(copy, name));
        const lock = new FolderLock(copy);
        await lock.take();
        await lock.release();
        await rm(copy, { recursive: true });
      }
    await original.release();
  });
});

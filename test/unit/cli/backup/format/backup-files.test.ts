/** Backups in real folders and streams, and their key files. */
import fs, { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { open } from "node:fs/promises";
import { syncBuiltinESMExports } from "node:module";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { PassThrough, Readable, Writable } from "node:stream";
import { buffer } from "node:stream/consumers";
import { expect, onTestFinished, test, vi } from "vitest";
import { BackupFolder } from "../../../../../src/cli/backup/format/backup-files.js";
import { newKeyText, readKeyFile } from "../../../../../src/cli/backup/format/key-file.js";
import { TarTarget, unpackBackup } from "../../../../../src/cli/backup/format/tar-stream.js";
import { MemoryFiles } from "../memory-files.js";

function folder(): string {
  const path = mkdtempSync(join(tmpdir(), "atoll-test-"));
  onTestFinished(() => rmSync(path, { recursive: true, force: true }));
  return path;
}

test("a folder keeps files, lines and their sizes, and has no file that is unfinished", async () => {
  const files = new BackupFolder(join(folder(), "new", "below"));
  expect(await files.names()).toEqual([]);
  await files.write("one", [Buffer.from("a"), Buffer.from("bc")]);
  await files.append("lines", "first\n");
  await files.append("lines", "second\n");
  expect((await files.names()).toSorted()).toEqual(["lines", "one"]);
  expect((await files.read("one"))?.toString()).toBe("abc");
  expect(await files.size("lines")).toBe(13);
  await files.remove("one");
  await files.remove("one");
  expect(await files.read("one")).toBeUndefined();
  expect(await files.size("one")).toBeUndefined();
});

test("a write that finds the disk full names the folder", async () => {
  const files = new BackupFolder(folder());
  await using any = await open(join(files.path, "any"), "w");
  const write = vi.spyOn(Object.getPrototypeOf(any), "sync");
  onTestFinished(() => write.mockRestore());
  write.mockImplementation(() => Promise.reject(Object.assign(new Error("full"), { code: "ENOSPC" })));
  const named = { code: "ENOSPC", path: files.path };
  await expect(files.write("one", [])).rejects.toMatchObject(named);
  await expect(files.append("lines", "first\n")).rejects.toMatchObject(named);
});

test.each(["ENOSPC", "EROFS"])("a folder that cannot be made for %s is not called missing", async (code) => {
  const files = new BackupFolder(join(folder(), "new"));
  // With `recursive`, Node.js reports a folder that it could not make as missing.
  const making = vi
    .spyOn(fs.promises, "mkdir")
    .mockImplementation((_path, options) =>
      Promise.reject(Object.assign(new Error("failed"), { code: options === undefined ? code : "ENOENT" })),
    );
  syncBuiltinESMExports();
  onTestFinished(() => {
    making.mockRestore();
    syncBuiltinESMExports();
  });
  await expect(files.write("one", [])).rejects.toMatchObject({ code });
  await expect(files.announce("one")).rejects.toMatchObject({ code });
});

test("a write that fails for another reason names the file", async () => {
  const files = new BackupFolder(folder());
  await using any = await open(join(files.path, "any"), "w");
  const write = vi.spyOn(Object.getPrototypeOf(any), "writeFile");
  onTestFinished(() => write.mockRestore());
  const message = "EFBIG: file too large, write";
  write.mockImplementation(() => Promise.reject(Object.assign(new Error(message), { code: "EFBIG" })));
  await expect(files.write("one", [Buffer.from("a")])).rejects.toThrow(
    `${message} '${join(files.path, "one")}'`,
  );
  await expect(files.append("lines", "first\n")).rejects.toThrow(`${message} '${join(files.path, "lines")}'`);
});

test("a file is no folder, and is called what it is", async () => {
  const file = join(folder(), "file");
  writeFileSync(file, "");
  const files = new BackupFolder(file);
  await expect(files.names()).rejects.toThrow(`${file} is a file`);
  await expect(files.read("manifest.json")).rejects.toThrow(`${file} is a file`);
});

async function packed(files: Readonly<Record<string, Buffer>>): Promise<Buffer> {
  const output = new PassThrough();
  const sent = buffer(output);
  const target = new TarTarget(output);
  await Promise.all(Object.entries(files).map(([name, file]) => target.write(name, [file])));
  await target.end();
  output.end();
  return await sent;
}

const FILES = {
  "segment-00001.atoll": Buffer.alloc(3 * 2 ** 20, 7),
  "segment-00002.atoll": Buffer.from("x"),
  "manifest.json": Buffer.from("{}"),
};

test("a stream brings the same files", async () => {
  const target = new MemoryFiles();
  await unpackBackup(Readable.from([await packed(FILES)]), target);
  expect([...target.files.keys()]).toEqual(Object.keys(FILES));
  for (const [name, file] of Object.entries(FILES)) expect(target.files.get(name)?.equals(file)).toBe(true);
});

test.each([
  ["is cut off", async () => (await packed(FILES)).subarray(0, 2 ** 20)],
  ["lacks its manifest", () => packed({ "segment-00001.atoll": Buffer.from("x") })],
  [
    "holds two",
    () => packed({ "one/manifest.json": Buffer.from("1"), "two/manifest.json": Buffer.from("2") }),
  ],
  [
    "mixes two",
    () => packed({ "one/segment-00001.atoll": Buffer.from("1"), "two/manifest.json": Buffer.from("2") }),
  ],
  ["is no tar", async () => Buffer.alloc(2_000, "no tar ")],
  ["is empty", async () => Buffer.alloc(0)],
])("a stream that %s is refused", async (_fault, bytes) => {
  const unpacking = unpackBackup(Readable.from([await bytes()]), new MemoryFiles());
  await expect(unpacking).rejects.toThrow("stdin is no whole backup");
});

test("a stream ends only when its last bytes have left the process", async () => {
  const slowPipe = new Writable({ write: (_chunk, _encoding, taken) => void setImmediate(taken) });
  const target = new TarTarget(slowPipe);
  await target.write("manifest.json", [Buffer.from("{}")]);
  await target.end();
  expect(slowPipe.writableLength).toBe(0);
});

test("a reader that goes away ends the stream", async () => {
  const output = new PassThrough();
  const target = new TarTarget(output);
  output.on("error", () => {});
  output.destroy(new Error("gone"));
  await new Promise((resolve) => output.once("close", resolve));
  const writing = async (): Promise<void> => {
    for (let number = 0; number < 8; number += 1)
      await target.write(`segment-${number}.atoll`, [Buffer.alloc(2 ** 22)]);
    await target.end();
  };
  await expect(writing()).rejects.toThrow();
});

test("a key is read in hex and in base64, and nothing else is a key", async () => {
  const file = join(folder(), "key");
  const text = newKeyText();
  writeFileSync(file, text);
  const key = await readKeyFile(file);
  expect(key.toString("hex")).toBe(text.trim());
  for (const encoding of ["base64", "base64url"] as const) {
    writeFileSync(file, `${key.toString(encoding)}\n`);
    expect(await readKeyFile(file)).toEqual(key);
  }
  for (const wrong of ["", "secret", text.slice(2), key.subarray(1).toString("base64")]) {
    writeFileSync(file, wrong);
    await expect(readKeyFile(file)).rejects.toThrow("holds no key");
  }
  await expect(readKeyFile(`${file}.none`)).rejects.toThrow("cannot read it");
});

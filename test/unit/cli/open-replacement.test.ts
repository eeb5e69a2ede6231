import {
  chmodSync,
  chownSync,
  mkdtempSync,
  readFileSync,
  rmSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { openReplacement } from "../../../src/cli/open-replacement.js";

const SERVICE = 54_321;

function paths(): { readonly old: string; readonly next: string } {
  const folder = mkdtempSync(join(tmpdir(), "atoll-test-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  return { old: join(folder, "key"), next: join(folder, "key.new") };
}

it("has the given mode if it replaces nothing", async () => {
  const { next, old } = paths();
  await (await openReplacement(next, old, 0o600)).close();
  expect(statSync(next).mode & 0o777).toBe(0o600);
});

it("has the owner, group and mode of the file that it replaces", async () => {
  const { next, old } = paths();
  writeFileSync(old, "");
  chmodSync(old, 0o640);
  // Nobody else can make a file of another user.
  if (process.getuid?.() === 0) chownSync(old, SERVICE, SERVICE + 1);
  await (await openReplacement(next, old, 0o600)).close();
  const { gid, mode, uid } = statSync(old);
  expect(statSync(next)).toMatchObject({ gid, mode, uid });
});

it("does not follow a link that is left in its place", async () => {
  const { next, old } = paths();
  writeFileSync(old, "old");
  symlinkSync(old, next);
  await using file = await openReplacement(next, old);
  await file.writeFile("new");
  expect([old, next].map((path) => readFileSync(path, "utf8"))).toEqual(["old", "new"]);
});

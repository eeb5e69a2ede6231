/** The token of the configuration, whose file changes while somebody is signed in with it. */
import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it, onTestFinished, vi } from "vitest";
import { AdminToken, readAdminToken } from "../../../../src/server/access/admin-token.js";
import type { Caller } from "../../../../src/server/requests/caller.js";
import { isFailure } from "../../../../src/server/requests/failure.js";

const FIRST = "the-first-of-two-tokens";
const SECOND = "the-second-of-two-tokens";
const EVERYTHING = { bucket: "", prefix: Buffer.alloc(0) };

it("holds for who is signed in with it as long as it is in the file", async () => {
  const folder = await mkdtemp(join(tmpdir(), "atoll-admin-token-"));
  onTestFinished(() => rm(folder, { recursive: true }));
  vi.useFakeTimers({ toFake: ["performance"] });
  onTestFinished(() => void vi.useRealTimers());
  const path = join(folder, "token");
  const secretsUnreadable = vi.fn();
  const token = new AdminToken(path, { secretsUnreadable });
  const signedIn = async (secret: string): Promise<Caller> => {
    const caller = await token.callerOf(secret);
    if (caller === undefined || isFailure(caller)) throw new Error("it was refused");
    return caller;
  };
  const reasonOf = (caller: Caller) => caller.refusal("admin", EVERYTHING)?.reason;
  /** The file is read in the background. */
  const becomes = (caller: Caller, reason: string | undefined) => {
    vi.advanceTimersByTime(2_000);
    return vi.waitFor(() => expect(reasonOf(caller)).toBe(reason), { timeout: 10_000 });
  };

  await writeFile(path, FIRST);
  const first = await signedIn(FIRST);
  expect(reasonOf(first)).toBeUndefined();
  await writeFile(path, SECOND);
  await becomes(first, "NOT_SIGNED_IN");
  expect(first.refusal("admin", EVERYTHING)?.metadata).toEqual({ token: "expired" });
  expect(await token.callerOf(FIRST)).toBeUndefined();
  const second = await signedIn(SECOND);
  expect(reasonOf(second)).toBeUndefined();
  await writeFile(path, "");
  await becomes(second, "NOT_READY");
  expect(secretsUnreadable).toHaveBeenCalled();
  await writeFile(path, SECOND);
  await becomes(second, undefined);
});

it("is not quoted if it is given in the place of its file", async () => {
  await expect(readAdminToken(FIRST)).rejects.toThrow(/cannot be read: ENOENT: no such file or directory$/);
});

import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it, onTestFinished, vi } from "vitest";
import { initCommand } from "../../../../src/cli/admin/access-commands.js";
import { makeAuthority } from "../../../../src/cli/certs/authority.js";
import { AccessAdmin } from "../../../../src/client/admin/access-admin.js";
import { AtollError } from "../../../../src/client/index.js";
import { nodeThatStays } from "../../cluster/ended-change.js";

it("init tells how to get a password if an earlier try has lost its last answer", async () => {
  const users = vi.spyOn(AccessAdmin.prototype, "users").mockResolvedValue([]);
  vi.spyOn(AccessAdmin.prototype, "addUser").mockResolvedValue({ nodesLacking: [] });
  vi.spyOn(AccessAdmin.prototype, "grant").mockImplementation(async (name, right) => {
    users.mockResolvedValue([{ name, hasPassword: true, rights: [right], tokens: [] }]);
    throw new AtollError({ code: "UNAVAILABLE", reason: undefined, message: "lost", maybeApplied: true });
  });
  onTestFinished(() => void vi.restoreAllMocks());
  const endpoint = await nodeThatStays(false);
  const init = () => initCommand().parseAsync(["--endpoint", endpoint], { from: "user" });
  await expect(init()).rejects.toThrow("lost");
  expect(await init().catch(({ text }) => text)).toContain("atoll admin user password admin");
});

it.each([
  { named: "admin", more: [], isAdded: false },
  { named: "admin", more: ["--token", "that-of-the-configuration"], isAdded: true },
  { named: "admin", more: ["root"], isAdded: true },
  { named: "administrator", more: [], isAdded: true },
])("init adds no user that its certificate would sign in before it has a right: %j", async (row) => {
  const folder = mkdtempSync(join(tmpdir(), "atoll-init-"));
  onTestFinished(() => {
    vi.restoreAllMocks();
    rmSync(folder, { recursive: true });
  });
  const { cert, key } = await makeAuthority(row.named, 1);
  const [certFile, keyFile] = [join(folder, "own.crt"), join(folder, "own.key")];
  writeFileSync(certFile, cert);
  writeFileSync(keyFile, key);
  vi.spyOn(AccessAdmin.prototype, "users").mockResolvedValue([]);
  vi.spyOn(AccessAdmin.prototype, "grant").mockResolvedValue({ nodesLacking: [] });
  vi.spyOn(process.stdout, "write").mockReturnValue(true);
  const addUser = vi.spyOn(AccessAdmin.prototype, "addUser").mockResolvedValue({ nodesLacking: [] });
  const words = ["--endpoint", await nodeThatStays(false), "--cert", certFile, "--cert-key", keyFile];
  const ended = initCommand().parseAsync([...words, ...row.more], { from: "user" });
  if (row.isAdded) await ended;
  else await expect(ended).rejects.toThrow("the client certificate names admin");
  expect(addUser).toHaveBeenCalledTimes(row.isAdded ? 1 : 0);
});

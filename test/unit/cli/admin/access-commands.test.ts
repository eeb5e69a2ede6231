import { expect, it, onTestFinished, vi } from "vitest";
import { initCommand } from "../../../../src/cli/admin/access-commands.js";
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

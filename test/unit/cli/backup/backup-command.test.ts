/** What `atoll backup create` says of the writes that a backup lacks. */
import { expect, test } from "vitest";
import { register } from "./fake-backup-cluster.js";
import { FakeSession } from "./fake-session.js";

test("it names an unheard region on stderr and in --json, and exits with 0", async () => {
  const session = new FakeSession();
  session.cluster.write(register("a", "1"));
  session.cluster.unheardRegions = ["us"];
  const { code, stderr, stdout } = await session.run("backup", "create", session.path("sun"), "--json");
  expect([code, JSON.parse(stdout)]).toMatchObject([0, { unheardRegions: ["us"], lacksWritesOf: [] }]);
  expect(stderr).toMatch(/^warning: region us was not heard, so the backup may lack writes[^\n]+\n$/);
});

test("it names the earlier backup whose writes are lost on stderr and in --json, and exits with 0", async () => {
  const session = new FakeSession();
  const [sun, mon] = [session.path("sun"), session.path("mon")];
  const at = new Date(session.cluster.nowMs).toISOString();
  session.cluster.write(register("a", "1"));
  expect((await session.run("backup", "create", sun)).stderr).toBe("");
  session.cluster.lose();
  const { code, stderr, stdout } = await session.run("backup", "create", mon, "--since", sun, "--json");
  expect([code, JSON.parse(stdout)]).toMatchObject([0, { unheardRegions: [], lacksWritesOf: [at] }]);
  expect(stderr).toContain(`warning: the earlier backup ${sun} (${at}) has writes that this one lacks`);
});

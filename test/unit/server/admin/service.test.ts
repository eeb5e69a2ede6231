/** What the admin service makes of the answers of its node. */
import { expect, it, onTestFinished } from "vitest";
import { connectAdmin } from "../../../../src/client/index.js";
import { FakeNodes } from "../fake-node.js";
import { ServerFixture, SILENT } from "../server-fixture.js";

it("logs a finalization once, however often it is asked for", async () => {
  const lines: string[] = [];
  const log = { ...SILENT, warn: (fields: object) => void lines.push(JSON.stringify(fields)) };
  const fixture = await ServerFixture.start({}, new FakeNodes(), log);
  onTestFinished(() => fixture.close());
  for (const node of fixture.nodes.built) node.isUpgradeOpen = true;
  await using admin = connectAdmin(fixture.server.addresses.client);
  expect([await admin.finalize(), await admin.finalize()]).toEqual([{ level: 6 }, { level: 6 }]);
  expect(lines.filter((line) => line.includes("finalize"))).toHaveLength(1);
});

it("counts writes alone as lag", async () => {
  const fixture = await ServerFixture.start();
  onTestFinished(() => fixture.close());
  await using admin = connectAdmin(fixture.server.addresses.client);
  expect((await admin.lag()).peers).toMatchObject([{ dotsBehind: 3, dotsMissing: 1 }]);
});

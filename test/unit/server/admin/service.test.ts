/** What the admin service makes of the answers of its node. */
import { describe, expect, it, onTestFinished } from "vitest";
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
  const finalized = { level: 6, nodesLacking: ["eu-3"] };
  expect([await admin.finalize(), await admin.finalize()]).toEqual([finalized, finalized]);
  expect(lines.filter((line) => line.includes("finalize"))).toHaveLength(1);
});

it("counts writes alone as lag", async () => {
  const fixture = await ServerFixture.start();
  onTestFinished(() => fixture.close());
  await using admin = connectAdmin(fixture.server.addresses.client);
  expect((await admin.lag()).peers).toMatchObject([{ dotsBehind: 3, dotsMissing: 1 }]);
});

describe("right after a pause of the node", () => {
  async function resumedAfter(pauseMs: number): Promise<string> {
    const fixture = await ServerFixture.start();
    onTestFinished(() => fixture.close());
    for (const node of fixture.nodes.built) node.unreadMs = pauseMs;
    return fixture.server.addresses.client;
  }

  it("refuses every change whose caller may have given up, and answers questions", async () => {
    await using admin = connectAdmin(await resumedAfter(3_600_000));
    const { access, buckets, layout } = admin;
    const right = { verb: "write", bucket: "orders" } as const;
    const changes = await Promise.allSettled([
      access.addUser("ann", undefined),
      access.setPassword("ann", "password-1"),
      access.grant("ann", right),
      access.revoke("ann", right),
      access.createToken("ann"),
      access.removeToken("id"),
      access.removeUser("ann"),
      buckets.alter("orders", { ttlMs: 60_000 }),
      layout.giveUp(["eu-2"]),
      admin.removeMember("eu-2"),
      admin.finalize(),
    ]);
    const reason = { reason: "NOT_READY", message: expect.stringMatching(/stood still.*nothing was done/) };
    expect(changes).toMatchObject(changes.map(() => ({ status: "rejected", reason })));
    expect(await access.users()).toEqual([]);
  });

  it("makes a change that allows more time than the pause took", async () => {
    await using admin = connectAdmin(await resumedAfter(2_000));
    await admin.access.addUser("ann", undefined, { timeoutMs: 30_000 });
    expect(await admin.access.users()).toMatchObject([{ name: "ann" }]);
  });
});

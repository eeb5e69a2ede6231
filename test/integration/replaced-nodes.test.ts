/** Clients that make no calls of their own while the only node that they know is replaced. */
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { findFreePorts } from "../../cluster/free-ports.js";
import { openCluster } from "../../src/client/connect.js";
import { connect, connectAdmin } from "../../src/client/index.js";
import { AtollServer, parseConfig } from "../../src/server/index.js";
import { SILENT } from "../unit/server/server-fixture.js";

const PATIENTLY = { timeout: 30_000 };

/** A cluster of one node, and what puts another one in its place. */
async function oneNode() {
  const folder = await mkdtemp(join(tmpdir(), "atoll-replaced-"));
  onTestFinished(() => rm(folder, { recursive: true, force: true }));
  const start = async (node: string, settings: object): Promise<AtollServer> => {
    const [client, peer, admin] = (await findFreePorts(3)).map((port) => `127.0.0.1:${port}`);
    const own = { node, region: "eu", data: join(folder, node), listen: { client, peer, admin } };
    const server = await AtollServer.start(parseConfig({ ...own, ...settings }), { log: SILENT });
    onTestFinished(() => server.stop());
    return server;
  };
  const old = await start("old", { cluster: { partitions: 4 } });
  const addNext = async (): Promise<AtollServer> => {
    const next = await start("next", { join: old.addresses.peer });
    await expect.poll(() => next.status().state, PATIENTLY).toBe("READY");
    return next;
  };
  const removeOld = async (): Promise<void> => {
    await using admin = connectAdmin(old.addresses.client);
    await admin.layout.plan({ leaving: ["old"], capacities: { next: 1 } });
    await admin.layout.apply();
    await old.ended;
    await old.stop();
  };
  return { endpoints: [old.addresses.client], addNext, removeOld };
}

it("a watch of a quiet bucket goes on at the new node", async () => {
  const { addNext, endpoints, removeOld } = await oneNode();
  await using db = await connect({ endpoints });
  await using watch = db.register("b").watch();
  const change = watch.next();
  await watch.ready();
  const next = await addNext();
  await removeOld();
  await using writer = await connect({ endpoints: [next.addresses.client] });
  await writer.register("b").put("after", "v");
  expect((await change).value).toMatchObject({ key: "after" });
});

it("a client that gets no replies, like that of a backup, learns of the new node", async () => {
  const { addNext, endpoints } = await oneNode();
  const { dispatcher, view } = await openCluster({ endpoints });
  onTestFinished(() => dispatcher.close());
  const next = await addNext();
  await expect.poll(() => view.nodeOf("next")?.address, PATIENTLY).toBe(next.addresses.client);
});

/** Clients of a cluster that takes less at once than usual: what they send in batches arrives all the same. */
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { connectBackup, decodeRows, type PartitionRow } from "../../src/client/backup.js";
import { connect } from "../../src/client/index.js";
import { AtollServer, parseConfig } from "../../src/server/index.js";
import { decoded } from "../unit/cli/backup/fake-backup-cluster.js";
import { SILENT } from "../unit/server/server-fixture.js";

const PATIENCE = { timeoutMs: 20_000, signal: new AbortController().signal, isRepeated: false };

/** A cluster of one node with these limits; where it listens for clients. */
async function limited(limits: object): Promise<string> {
  const folder = await mkdtemp(join(tmpdir(), "atoll-limits-"));
  onTestFinished(() => rm(folder, { recursive: true, force: true }));
  const listen = { client: "127.0.0.1:0", peer: "127.0.0.1:0", admin: "127.0.0.1:0" };
  const cluster = { partitions: 1 };
  const server = await AtollServer.start(
    parseConfig({ node: "eu-west-1", region: "eu-west", data: folder, listen, cluster, limits }),
    { log: SILENT },
  );
  onTestFinished(() => server.stop());
  return server.addresses.client;
}

it("batches of more keys than a node works on at a time", async () => {
  const db = await connect({ endpoints: [await limited({ operations_in_flight: 100 })], timeoutMs: 20_000 });
  onTestFinished(() => db.close());
  const many = Array.from({ length: 1_100 }, (_, at) => ({ key: `k${at}`, value: at }));
  expect((await db.register("many").putMany(many)).filter(({ ok }) => !ok).length).toBe(0);
});

it("batches of more keys, and of more bytes, than a request may have", async () => {
  const limits = { batch_items: 10, message_bytes: 262_144, value_bytes: 100_000, siblings: 1 };
  const db = await connect({ endpoints: [await limited(limits)], timeoutMs: 20_000 });
  onTestFinished(() => db.close());
  const many = Array.from({ length: 130 }, (_, at) => ({ key: `k${at}`, value: at }));
  expect((await db.register("many").putMany(many)).filter(({ ok }) => !ok)).toEqual([]);
  // Of a batch that is repeated, the first one may have arrived.
  const repeated = await db.register("many").putMany(many, { requestId: "import 7" });
  expect(repeated.filter(({ ok }) => !ok)).toEqual([]);
  const read = await db.register("many").getMany(many.map(({ key }) => key));
  expect(read.map((each) => each.ok && each.result.value)).toEqual(many.map(({ value }) => value));
  const large = Array.from({ length: 9 }, (_, at) => ({ key: `k${at}`, value: "x".repeat(90_000) }));
  expect((await db.register("large").putMany(large)).filter(({ ok }) => !ok)).toEqual([]);
});

it("a set of a backup with more members than one update may add", async () => {
  const endpoint = await limited({ batch_items: 10 });
  const db = await connect({ endpoints: [endpoint], timeoutMs: 20_000 });
  onTestFinished(() => db.close());
  const client = await connectBackup({ endpoints: [endpoint], timeoutMs: 20_000 });
  onTestFinished(() => client.close());
  const members = Array.from({ length: 100 }, (_, at) => `m${at}`);
  for (let at = 0; at < members.length; at += 10)
    await db.set("from").add("s", ...members.slice(at, at + 10));
  let rows: PartitionRow[] = [];
  const sink = {
    begin: async () => {
      rows = [];
    },
    take: async (frame: Buffer) => void rows.push(...decodeRows(frame)),
  };
  await client.readPartition(0, { bucket: "from" }, sink, PATIENCE);
  const given = rows.map((row, at) => ({ row: { ...row, bucket: "to" }, name: String(at) }));
  expect(await client.restore(given, PATIENCE)).toEqual({ written: members.length, expired: 0, refused: [] });
  expect(await db.set("to").size("s")).toBe(members.length);
});

it("a map of a backup whose values do not fit into one message together", async () => {
  const limits = { message_bytes: 262_144, value_bytes: 100_000, siblings: 1 };
  const endpoint = await limited(limits);
  const client = await connectBackup({ endpoints: [endpoint], timeoutMs: 20_000 });
  onTestFinished(() => client.close());
  const given = Array.from({ length: 20 }, (_, at) => ({
    row: decoded({
      type: "DATA_TYPE_MAP",
      bucket: "to",
      key: Buffer.from("m"),
      element: {
        path: [Buffer.from(`f${at}`)],
        type: "DATA_TYPE_REGISTER",
        values: [{ data: Buffer.alloc(30_000, 97), encoding: "VALUE_ENCODING_TEXT" }],
      },
    }),
    name: String(at),
  }));
  expect(await client.restore(given, PATIENCE)).toEqual({ written: 20, expired: 0, refused: [] });
});

/** What backups ask of a cluster: rows that are put back once, however often, and partitions from the replica that has them. */
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Server, ServerCredentials, type ServerWritableStream, status } from "@grpc/grpc-js";
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from "vitest";
import { failureOf } from "../../src/cli/client-session.js";
import {
  type BackupClient,
  connectBackup,
  decodeRows,
  type PartitionRow,
  type PartitionSink,
} from "../../src/client/backup.js";
import { type AtollClient, connect, counter } from "../../src/client/index.js";
import { failure } from "../../src/replication/index.js";
import { AtollServer, parseConfig } from "../../src/server/index.js";
import { toStatus } from "../../src/server/requests/failure.js";
import { type admin, adminService, type kv, kvService } from "../../src/wire/index.js";
import { SILENT } from "../unit/server/server-fixture.js";

const HOUR_MS = 3_600_000;
const PATIENCE = { timeoutMs: 20_000, signal: new AbortController().signal };

/** Keeps what counts of a read. */
class Kept implements PartitionSink {
  rows: PartitionRow[] = [];
  begun = 0;

  async begin(): Promise<void> {
    this.begun += 1;
    this.rows = [];
  }

  async take(frame: Buffer): Promise<void> {
    this.rows.push(...decodeRows(frame));
  }
}

describe("rows of a backup", () => {
  let folder: string;
  let server: AtollServer;
  let db: AtollClient;
  let client: BackupClient;

  beforeAll(async () => {
    folder = await mkdtemp(join(tmpdir(), "atoll-backup-"));
    const listen = { client: "127.0.0.1:0", peer: "127.0.0.1:0", admin: "127.0.0.1:0" };
    const cluster = { partitions: 4 };
    server = await AtollServer.start(
      parseConfig({ node: "eu-west-1", region: "eu-west", data: folder, listen, cluster }),
      { log: SILENT },
    );
    const endpoints = [server.addresses.client];
    db = await connect({ endpoints, timeoutMs: 20_000 });
    client = await connectBackup({ endpoints, timeoutMs: 20_000 });
  });

  afterAll(async () => {
    await client?.close();
    await db?.close();
    await server?.stop();
    await rm(folder, { recursive: true, force: true });
  });

  async function rowsOf(bucket: string): Promise<readonly PartitionRow[]> {
    const kept: Kept[] = [];
    for (let partition = 0; partition < client.partitionCount; partition += 1) {
      const sink = new Kept();
      await client.readPartition(partition, { bucket }, sink, PATIENCE);
      kept.push(sink);
    }
    return kept.flatMap(({ rows }) => rows);
  }

  it("count once and stand there once, though they are put back again", async () => {
    await db.counter("from").add("c", 12);
    await db.map("from").update("m", (at) => at("n").as(counter()).add(-3));
    for (const value of ["a", "b", "b"]) await db.multi("from").put("siblings", value);
    await db.set("from").add("s", "x", "y");
    const rows = (await rowsOf("from")).map((row, at) => ({
      row: { ...row, bucket: "to" },
      name: `once ${at}`,
    }));
    expect(rows).toHaveLength(5);
    const written = { written: 5, expired: 0, refused: [] };
    expect(await client.restore(rows, { ...PATIENCE, isRepeated: false })).toEqual(written);
    expect(await client.restore(rows, { ...PATIENCE, isRepeated: true })).toEqual(written);
    // One that was interrupted in between: a sibling is missing.
    await db.multi("to").put("siblings", "a", { context: (await db.multi("to").get("siblings")).context });
    await db.counter("to").clear("c");
    const names = rows.map(({ name, row }) => ({ row, name: `later ${name}` }));
    expect(await client.restore(names, { ...PATIENCE, isRepeated: true })).toEqual(written);
    expect(await db.counter("to").get("c")).toBe(12);
    expect((await db.multi<string>("to").get("siblings")).values.toSorted()).toEqual(["a", "b", "b"]);
    expect((await db.map("to").get("m")).value).toMatchObject([{ path: ["n"], value: -3 }]);
  });

  it("give a counter its old count, although a total has survived the clear of its key", async () => {
    const inMap = (amount: number) => db.map("busy").update("m", (at) => at("n").as(counter()).add(amount));
    await Promise.all([db.counter("busy").add("c", 12), inMap(-3)]);
    const rows = (await rowsOf("busy")).map((row, at) => ({ row, name: `busy ${at}`, isCleared: true }));
    await Promise.all([db.counter("busy").add("c", 5_000), inMap(7_000)]);
    await client.restore(rows, { ...PATIENCE, isRepeated: false });
    expect(await db.counter("busy").get("c")).toBe(12);
    expect((await db.map("busy").get("m")).value).toMatchObject([{ path: ["n"], value: -3 }]);
  });

  it("go on from their end, and are left out when that is past", async () => {
    await db.register("lasting").put("k", "v", { ttlMs: HOUR_MS });
    const [row] = await rowsOf("lasting");
    if (row === undefined) throw new Error("the row is not there");
    const until = (endMs: number) => ({
      ...row,
      bucket: "ends",
      values: row.values.map((value) => ({ ...value, expiresAtMs: String(endMs) })),
    });
    const endMs = Date.now() + HOUR_MS / 2;
    const options = { ...PATIENCE, isRepeated: false };
    expect(await client.restore([{ row: until(endMs), name: "1" }], options)).toMatchObject({ written: 1 });
    const { expiresAt } = await db.register("ends").get("k");
    expect(Math.abs((expiresAt?.getTime() ?? 0) - endMs)).toBeLessThan(HOUR_MS / 60);
    const over = [{ row: until(Date.now() - 1), name: "2" }];
    expect(await client.restore(over, options)).toEqual({ written: 0, expired: 1, refused: [] });
  });

  it("are named when the cluster will never take them, and the others are written", async () => {
    await db.register("good").put("k", "v");
    const [row] = await rowsOf("good");
    if (row === undefined) throw new Error("the row is not there");
    const long = { ...row, key: Buffer.alloc(5_000, 0x6b) };
    const given = [long, { ...row, bucket: "better" }].map((each, at) => ({ row: each, name: `long ${at}` }));
    const outcome = await client.restore(given, { ...PATIENCE, isRepeated: false });
    expect(outcome).toMatchObject({
      written: 1,
      refused: [{ rows: 1, error: { code: "INVALID_ARGUMENT" } }],
    });
    expect((await db.register("better").get("k")).value).toBe("v");
  });

  it("are found where a restore would write", async () => {
    await db.set("held").add("abc", "x");
    const holds = (type: "DATA_TYPE_SET" | "DATA_TYPE_FLAG", prefix: string) =>
      client.holdsKeys(type, "held", Buffer.from(prefix), PATIENCE);
    expect(await holds("DATA_TYPE_SET", "")).toBe(true);
    expect(await holds("DATA_TYPE_SET", "ab")).toBe(true);
    expect(await holds("DATA_TYPE_SET", "b")).toBe(false);
    expect(await holds("DATA_TYPE_FLAG", "")).toBe(false);
  });

  it("include the deletion of a subscription, which would hide its restored rows", async () => {
    const holds = () =>
      client.holdsKeys("DATA_TYPE_REGISTER", "atoll.subscriptions", Buffer.alloc(0), PATIENCE);
    const consumer = db.subscribe("index", db.register("held"));
    await consumer.ready();
    await consumer.return();
    expect(await holds()).toBe(true);
    await db.deleteSubscription("index");
    expect(await holds()).toBe(true);
  });
});

type ReadStream = ServerWritableStream<admin.ReadPartitionRequest__Output, admin.ReadPartitionResponse>;

type Read = (stream: ReadStream) => void;

/** Nodes of one region that all hold the only partition, each with its own way to read it. */
function replicas(...reads: readonly Read[]): Promise<BackupClient> {
  return replicasIn(reads, []);
}

/** The client is in the region `eu`. */
async function replicasIn(eu: readonly Read[], us: readonly Read[]): Promise<BackupClient> {
  const members: kv.Member[] = [];
  const layout = (): kv.Layout => ({
    version: "1",
    clusterId: "test",
    partitionCount: 1,
    members,
    replicaSets: [{ members: members.map(({ number = 0 }) => number) }],
  });
  for (const [at, read] of [...eu, ...us].entries()) {
    const region = at < eu.length ? "eu" : "us";
    const server = new Server();
    const asked = (_call: unknown, done: (error: null, reply: kv.GetLayoutResponse) => void): void =>
      done(null, { header: { region }, layout: layout() });
    server.addService({ GetLayout: kvService.GetLayout }, { GetLayout: asked });
    server.addService({ ReadPartition: adminService.ReadPartition }, { ReadPartition: read });
    const port = await new Promise<number>((resolve, reject) =>
      server.bindAsync("127.0.0.1:0", ServerCredentials.createInsecure(), (error, bound) =>
        error === null ? resolve(bound) : reject(error),
      ),
    );
    onTestFinished(() => server.forceShutdown());
    members.push({
      number: at + 1,
      nodeId: `${region}-${at + 1}`,
      region,
      clientAddress: `127.0.0.1:${port}`,
    });
  }
  const endpoints = members.map(({ clientAddress = "" }) => clientAddress);
  const client = await connectBackup({ endpoints, region: "eu" });
  onTestFinished(() => client.close());
  return client;
}

const row = (key: string): admin.PartitionRow => ({
  type: "DATA_TYPE_FLAG",
  bucket: "b",
  key: Buffer.from(key),
  flag: true,
});

function sends(...replies: readonly admin.ReadPartitionResponse[]): (stream: ReadStream) => void {
  return (stream) => {
    stream.write({ position: Buffer.from("here"), takenAtMs: 5 });
    for (const reply of replies) stream.write(reply);
    stream.end();
  };
}

function refuses(code: status): (stream: ReadStream) => void {
  return (stream) =>
    void stream.emit("error", Object.assign(new Error("refused"), { code, details: "refused" }));
}

const ALL = sends({ rows: [row("1"), row("2")] }, { rows: [row("3")], isLast: true, rowsTotal: 3 });
const BUSY: Read = (stream) => void stream.emit("error", toStatus(failure("OVERLOADED", "busy")));
const BEHIND: Read = (stream) => void stream.emit("error", toStatus(failure("NOT_READY", "behind")));
const EARLIER: Read = (stream) =>
  void stream.emit("error", {
    code: status.UNIMPLEMENTED,
    details: "The server does not implement the method",
  });
const BREAKS: Read = (stream) =>
  void stream.emit("error", { code: status.INTERNAL, details: "Received RST_STREAM with code 2" });

/** A replica that fails once, and sends all from then on. */
function once(fault: Read): Read {
  const faults = [fault];
  return (stream) => (faults.pop() ?? ALL)(stream);
}

describe("a partition", () => {
  it.each([
    ["the own region, whose replica is busy at first", [once(BUSY)], "123"],
    ["the own region, where one replica is busy at first and one is behind", [once(BUSY), BEHIND], "123"],
    ["the own region, whose connection breaks once", [once(BREAKS)], "123"],
    ["another region if the own replica is behind", [BEHIND], "us"],
    ["another region if the own connection breaks again", [BREAKS], "us"],
  ])("comes from %s", async (_where, eu, keys) => {
    const client = await replicasIn(eu, [sends({ rows: [row("us")], isLast: true, rowsTotal: 1 })]);
    const sink = new Kept();
    await client.readPartition(0, {}, sink, PATIENCE);
    expect(sink.rows.map(({ key }) => key.toString()).join("")).toBe(keys);
  });

  it.each([
    ["refuses", refuses(status.UNAVAILABLE)],
    ["holds a damaged row", refuses(status.DATA_LOSS)],
    ["is cut off", sends({ rows: [row("1"), row("2")] })],
    ["loses a row on the way", sends({ rows: [row("1")], isLast: true, rowsTotal: 2 })],
  ])("comes whole from the next replica when one %s", async (_fault, first) => {
    const client = await replicas(first, ALL);
    const sink = new Kept();
    await client.readPartition(0, {}, sink, PATIENCE);
    expect(sink.rows.map(({ key }) => key.toString())).toEqual(["1", "2", "3"]);
  });

  it("is read thousands of times over one connection, which takes only so many resets", async () => {
    const connections = new Set<string>();
    const client = await replicas((stream) => {
      connections.add(stream.getPeer());
      ALL(stream);
    });
    const reader = async (): Promise<void> => {
      for (let read = 0; read < 125; read += 1) await client.readPartition(0, {}, new Kept(), PATIENCE);
    };
    await Promise.all(Array.from({ length: 16 }, reader));
    expect(connections.size).toBe(1);
  });

  it("is asked for again while its replicas cannot serve it", async () => {
    let refusals = 3;
    const client = await replicas((stream) => {
      refusals -= 1;
      if (refusals >= 0) refuses(status.RESOURCE_EXHAUSTED)(stream);
      else ALL(stream);
    });
    const sink = new Kept();
    await client.readPartition(0, {}, sink, PATIENCE);
    expect(sink.rows).toHaveLength(3);
  });

  it("is waited for beyond a short timeout while its replica waits for what an earlier read has seen", async () => {
    let asked = 0;
    const client = await replicas((stream) => {
      asked += 1;
      if (asked === 1) setTimeout(() => ALL(stream), 300);
      else refuses(status.FAILED_PRECONDITION)(stream);
    });
    const sink = new Kept();
    await client.readPartition(0, { since: Buffer.from("there") }, sink, { ...PATIENCE, timeoutMs: 200 });
    expect(sink.rows).toHaveLength(3);
  });

  it("is said to be held only by nodes without backups, which is no wrong endpoint", async () => {
    const client = await replicas(EARLIER, EARLIER);
    const error = await client.readPartition(0, {}, new Kept(), PATIENCE).catch((thrown) => thrown);
    expect(error.message).toMatch(
      /^partition 0 is held only by nodes of a version without backups \(eu-\d, eu-\d\)/,
    );
    expect(failureOf(error).exitCode).toBe(1);
  });

  it("fails for the reason of a replica that knows backups, if it has one", async () => {
    const client = await replicasIn([refuses(status.FAILED_PRECONDITION)], [EARLIER]);
    await expect(client.readPartition(0, {}, new Kept(), PATIENCE)).rejects.toMatchObject({
      code: "FAILED_PRECONDITION",
    });
  });

  it("is not asked for again where that mends nothing, nor after a failure of who takes it", async () => {
    const old = await replicas(refuses(status.UNIMPLEMENTED), refuses(status.UNIMPLEMENTED));
    await expect(old.readPartition(0, {}, new Kept(), PATIENCE)).rejects.toMatchObject({
      code: "UNIMPLEMENTED",
    });
    const client = await replicas(ALL, ALL);
    const full = new Kept();
    full.take = () => Promise.reject(new Error("the disk is full"));
    await expect(client.readPartition(0, {}, full, PATIENCE)).rejects.toThrow("the disk is full");
    expect(full.begun).toBe(1);
  });
});

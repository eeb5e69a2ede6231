/** The setting `open_tables` has to reach LevelDB. Linux shows the tables that are open among the mapped files of the process. */
import { randomBytes } from "node:crypto";
import { mkdtemp, readFile, realpath, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Level } from "level";
import { expect, it, onTestFinished } from "vitest";
import { connect } from "../../src/client/index.js";
import { AtollServer, parseConfig } from "../../src/server/index.js";
import { SILENT } from "../unit/server/server-fixture.js";

/** Each value fills the smallest write buffer of LevelDB. */
const SMALLEST_BUFFER_BYTES = 64 * 1024;
const KEYS = Array.from({ length: 120 }, (_, at) => `k${at}`);

type Register = ReturnType<Awaited<ReturnType<typeof connect>>["register"]>;

async function withNode<T>(settings: object, work: (register: Register) => Promise<T>): Promise<T> {
  const listen = { client: "127.0.0.1:0", peer: "127.0.0.1:0", admin: "127.0.0.1:0" };
  const config = parseConfig({ node: "eu-1", region: "eu", listen, row_cache_mb: 0, ...settings });
  const server = await AtollServer.start(config, { log: SILENT });
  try {
    const db = await connect({ endpoints: [server.addresses.client], timeoutMs: 20_000 });
    return await work(db.register("b")).finally(() => db.close());
  } finally {
    await server.stop();
  }
}

/** Writes the store anew, with a table for each large value. Tables of the usual size would take a quarter of a gigabyte. */
async function splitIntoSmallTables(store: string): Promise<void> {
  const options = { keyEncoding: "buffer", valueEncoding: "buffer", writeBufferSize: SMALLEST_BUFFER_BYTES };
  const before = new Level<Buffer, Buffer>(store, options);
  const entries = await before.iterator().all();
  await before.close();
  await rm(store, { recursive: true });
  const after = new Level<Buffer, Buffer>(store, options);
  for (const [key, value] of entries) await after.put(key, value);
  await after.close();
}

async function tablesOpenAfterReads(data: string, register: Register): Promise<number> {
  for (const key of KEYS) expect((await register.get(key)).value).toBeDefined();
  const mapped = (await readFile("/proc/self/maps", "utf8")).split("\n");
  return mapped.filter((line) => line.includes(data) && line.endsWith(".ldb")).length;
}

it.runIf(process.platform === "linux")("a node keeps as many tables open as it is told", async () => {
  const data = await realpath(await mkdtemp(join(tmpdir(), "atoll-open-tables-")));
  onTestFinished(() => rm(data, { recursive: true, force: true }));
  await withNode({ data }, (register) =>
    Promise.all(KEYS.map((key) => register.put(key, randomBytes(SMALLEST_BUFFER_BYTES).toString("base64")))),
  );
  const openWith = async (open_tables: number): Promise<number> => {
    // What a node has written becomes a table at the next start. That one overlaps all others, and LevelDB would merge them.
    await splitIntoSmallTables(join(data, "store"));
    return withNode({ data, open_tables }, (register) => tablesOpenAfterReads(data, register));
  };
  expect(await openWith(64)).toBeLessThanOrEqual(64);
  expect(await openWith(1_000)).toBeGreaterThan(100);
});

/** A real node whose own reads are slow. */
import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { ClassicLevel } from "classic-level";
import { expect, it, onTestFinished, vi } from "vitest";
import { connect } from "../../src/client/index.js";
import { AtollServer, parseConfig } from "../../src/server/index.js";
import { SILENT } from "../unit/server/server-fixture.js";

const KEYS = Array.from({ length: 150 }, (_, at) => `k${at}`);

function slowDownReads(): void {
  const { getSync } = ClassicLevel.prototype;
  const never = new Int32Array(new SharedArrayBuffer(4));
  const spy = vi.spyOn(ClassicLevel.prototype, "getSync").mockImplementation(function (
    this: unknown,
    ...words
  ) {
    Atomics.wait(never, 0, 0, 1);
    return Reflect.apply(getSync, this, words);
  });
  onTestFinished(() => spy.mockRestore());
}

it.each([
  { read_threads: undefined, prefetches: true },
  { read_threads: 0, prefetches: false },
])("with read_threads $read_threads, prefetching is $prefetches", async ({ prefetches, read_threads }) => {
  const data = await mkdtemp(join(tmpdir(), "atoll-read-threads-"));
  onTestFinished(() => rm(data, { recursive: true, force: true }));
  const listen = { client: "127.0.0.1:0", peer: "127.0.0.1:0", admin: "127.0.0.1:0" };
  const config = parseConfig({ node: "eu-1", region: "eu", listen, data, row_cache_mb: 0, read_threads });
  const warn = vi.fn();
  for (const value of ["first", "after a restart"]) {
    const server = await AtollServer.start(config, { log: { ...SILENT, warn } });
    const db = await connect({ endpoints: [server.addresses.client], timeoutMs: 60_000 });
    try {
      if (value === "first") slowDownReads();
      const register = db.register<string>("b");
      await Promise.all(KEYS.map((key) => register.put(key, value)));
      const read = await Promise.all(KEYS.map((key) => register.get(key)));
      expect(new Set(read.map((result) => result.value))).toEqual(new Set([value]));
      const metrics = await (await fetch(`http://${server.addresses.admin}/metrics`)).text();
      expect(/^atoll_operations_prefetched_total [1-9]/m.test(metrics)).toBe(prefetches);
    } finally {
      await db.close();
      await server.stop();
    }
  }
  expect(warn.mock.calls.filter(([, message]) => String(message).includes("thread"))).toEqual([]);
});

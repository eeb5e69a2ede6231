/** The bundled `atoll` has a program of its own for the threads that prefetch rows, and has to find it. */
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { connect } from "../../src/client/index.js";
import { ANY_PORTS, configFile, NodeProcess } from "./support/node-process.js";

const SLOW_READS = `--require ${JSON.stringify(join(import.meta.dirname, "support", "slow-reads.cjs"))}`;
const KEYS = Array.from({ length: 150 }, (_, at) => `k${at}`);

it("prefetches rows on threads, and ends these with the node", async () => {
  const config = configFile({ row_cache_mb: 0, log: { level: "info" } });
  const node = new NodeProcess([...ANY_PORTS, "--config", config], { NODE_OPTIONS: SLOW_READS });
  const db = await connect({ endpoints: [(await node.started()).endpoint], timeoutMs: 60_000 });
  onTestFinished(() => db.close());
  const register = db.register<string>("b");
  await Promise.all(KEYS.map((key) => register.put(key, key)));
  const read = await Promise.all(KEYS.map((key) => register.get(key)));
  expect(read.map(({ value }) => value)).toEqual(KEYS);
  await db.close();

  const { code, stderr } = await node.stop();
  expect(stderr).toContain("threads prefetch the rows from now on");
  expect(stderr).not.toContain("a thread that prefetches rows has failed");
  expect(code).toBe(0);
});

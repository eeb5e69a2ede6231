import { mkdtemp, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, expectTypeOf, it, onTestFinished } from "vitest";
import { AtollServer, parseConfig, type ServerConfig, type TlsConfig } from "../../../../src/server/index.js";
import { FakeNodes } from "../fake-node.js";
import { SILENT } from "../server-fixture.js";

const FREE = { host: "127.0.0.1", port: 0 };

/** This has all the fields that the release b139094 had. Programs were written with these, so none may be added here. */
const RELEASED: Omit<ServerConfig, "dataFolder"> = {
  nodeId: "eu-1",
  listen: { client: FREE, peer: FREE, admin: FREE },
  cluster: {
    kind: "single",
    id: "c",
    partitions: 8,
    replicas: 1,
    region: "eu",
    zone: "a",
    host: "localhost",
  },
  peerAddresses: {},
  fsync: "always",
  fsyncIntervalMs: 100,
  maxClockDriftMs: 500,
  defaultTtlsMs: new Map(),
  requestIdWindowMs: 900_000,
  maxHintWindowMs: 3_600_000,
  hintBudgetBytes: 2 ** 30,
  fallbackBytesMax: 2 ** 26,
  catchUpBytesPerSecond: 2 ** 26,
  rowCacheBytes: 2 ** 26,
  conflictLog: { buckets: new Set(), recordsMax: 10_000, bytesMax: 2 ** 24 },
  limits: {
    keyBytes: 4_096,
    valueBytes: 2 ** 20,
    messageBytes: 2 ** 22,
    batchItems: 1_000,
    operationsInFlight: 10_000,
    watchedPartitions: 65_536,
    streamsPerConnection: 1_000,
    siblings: 100,
    maxTimeoutMs: 60_000,
    defaultTimeoutMs: 5_000,
  },
  log: { level: "warn", file: undefined },
  tls: undefined,
  reflection: false,
};

async function configOfStarted(given: Omit<ServerConfig, "dataFolder">): Promise<AtollServer["config"]> {
  const dataFolder = await mkdtemp(join(tmpdir(), "atoll-server-"));
  onTestFinished(() => rm(dataFolder, { recursive: true }));
  const options = { log: SILENT, buildNode: new FakeNodes().build };
  const server = await AtollServer.start({ ...given, dataFolder }, options);
  await server.stop();
  return server.config;
}

it("starts with a configuration that a program wrote for the first release, and fills in the defaults", async () => {
  const defaults = parseConfig({ request_id_window_ms: RELEASED.requestIdWindowMs });
  expect(await configOfStarted(RELEASED)).toEqual({
    ...defaults,
    ...RELEASED,
    dataFolder: expect.any(String),
    log: defaults.log,
  });
});

it("keeps the later settings that a program gives", async () => {
  const later = { copiesGiveWay: false, diskReserveBytes: 0, log: { ...RELEASED.log, slowFromMs: 0 } };
  expect(await configOfStarted({ ...RELEASED, ...later })).toMatchObject(later);
});

it("asks for no more files than the first release did", () => {
  expectTypeOf({ cert: "node.crt", key: "node.key", ca: "ca.crt" }).toExtend<TlsConfig>();
});

/** A clear of many rows and the retry of a removal take several steps. Their partition may leave the coordinator between two of them. */
import { expect, it } from "vitest";
import { VersionVector } from "../../src/causality/index.js";
import { DataType } from "../../src/crdt/index.js";
import type { Action, KeyWrite } from "../../src/replication/index.js";
import { withKnobs } from "../../src/runtime/index.js";
import { apply } from "./moving.js";
import { eu, wired } from "./wiring.js";

const address = { type: DataType.set, bucket: "b", key: Buffer.from("k") };
const update = (action: Action): KeyWrite => ({ kind: "update", address, changes: [{ path: [], action }] });

it.each([
  ["a former replica", "eu-1"],
  ["a node without a replica", "eu-7"],
])("a clear at %s outlasts all of its replicas", (_, at) => {
  const { cluster, untilStep } = wired({ regions: ["eu"], nodesPerRegion: 7, waiting: eu(4, 5, 6, 7) });
  const members = Array.from({ length: 1_000 }, (_, n) => Buffer.from(`m${n}`));
  cluster.execute(cluster.node("eu-1"), update({ kind: "add-members", members }));
  cluster.converge();
  apply(cluster, "eu-1", { capacities: new Map(eu(4, 5, 6).map((id) => [id, 1])), leaving: eu(1, 2, 3) });
  untilStep("eu-1", "both");
  withKnobs({ "clear-page-rows": 2 }, () => {
    const options = { requestId: "ab".repeat(16), timeoutMs: 30_000 };
    const pending = cluster.begin(at, update({ kind: "clear" }), options);
    untilStep("eu-1", "leave");
    expect(pending.outcome).toBeUndefined();
    expect(cluster.waitFor(pending)).not.toHaveProperty("message");
  });
  const list = { kind: "list", address, path: [], after: undefined, limit: 10 } as const;
  expect(cluster.execute(cluster.node("eu-7"), list)).toMatchObject({ rows: [] });
  cluster.waitUntil("they have left", () => cluster.node("eu-7").api.layout.members.length === 4);
});

it("a forwarded retry of a removal outlasts all of its replicas", () => {
  const { cluster, delay, stepAt, untilStep } = wired({
    regions: ["eu"],
    nodesPerRegion: 7,
    waiting: eu(4, 5, 6, 7),
  });
  for (const former of eu(1, 2, 3)) for (const next of eu(4, 5, 6)) delay(former, next, 20);
  const members = [Buffer.from("m")];
  const removal = update({ kind: "remove-members", members });
  const requests = Array.from({ length: 100 }, (_, n) => ({
    requestId: `${n + 1}`.padStart(32, "0"),
    session: new VersionVector(),
  }));
  for (const options of requests) {
    cluster.execute(cluster.node("eu-7"), update({ kind: "add-members", members }));
    cluster.execute(cluster.node("eu-7"), removal, options);
  }
  apply(cluster, "eu-1", { capacities: new Map(eu(4, 5, 6).map((id) => [id, 1])), leaving: eu(1, 2, 3) });
  untilStep("eu-1", "both");
  const retries = requests.map((options) => {
    cluster.runFor(10);
    return cluster.begin("eu-7", removal, { ...options, isRetry: true });
  });
  expect(stepAt("eu-7")).not.toBe("both");
  for (const retry of retries) expect(cluster.waitFor(retry)).not.toHaveProperty("message");
});

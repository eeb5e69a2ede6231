/** One flush of a node takes many seconds, while the node goes on talking to its peers (rule 1). */
import { expect, it } from "vitest";
import type { AccessChange } from "../../src/access/index.js";
import type { AccessOutcome } from "../../src/replication/index.js";
import { withKnobs } from "../../src/runtime/index.js";
import type { SimulatedCluster } from "../../src/simulator/index.js";
import { eu, wired } from "./wiring.js";

const THREE = { regions: ["eu"], nodesPerRegion: 3 };
const ALL = { type: "multi", consistency: { level: "ALL" } } as const;
const QUORUM = { type: "multi", consistency: { level: "QUORUM" } } as const;
const ONE = { type: "multi", consistency: { level: "ONE" } } as const;

/** Stalls the flush that the node begins during `act`, or just after it. */
function stall(cluster: SimulatedCluster, nodeId: string, act: () => void): void {
  const { disk } = cluster.node(nodeId).host;
  disk.slowFactor = 20_000;
  act();
  cluster.runFor(5);
  disk.slowFactor = 1;
}

it("a full sync misses no delete if its source is still flushing the end of its own full sync", () => {
  let isLastPageSent = false;
  const { cluster, connect, delay, split, until } = wired({
    ...THREE,
    seed: 2,
    settings: { maxHintWindowMs: 10_000, requestIdWindowMs: 5_000, catchUpPageBytes: 200 },
    onMessage: (_from, to, message) => {
      if (to !== "eu-2") return;
      isLastPageSent ||=
        message.type === "catch-up-page" && message.body.kind === "log" && message.body.isLast;
    },
  });
  split(eu(2));
  cluster.put("eu-1", "a", "deleted", QUORUM);
  split(eu(3));
  for (let row = 0; row < 150; row++) cluster.put("eu-2", `k${row}`, "v".repeat(200), ONE);
  expect(cluster.delete("eu-1", "a", ONE).kind).toBe("written");
  // The log is trimmed by whole chunks.
  for (let count = 0; count < 300; count++) cluster.put("eu-1", "z", "v", { ...ONE, type: "register" });
  cluster.runFor(60_000);
  isLastPageSent = false;
  delay("eu-1", "eu-2", 20);
  connect("eu-1", "eu-2");
  until("the sync of eu-2 ends", () => isLastPageSent);
  stall(cluster, "eu-2", () => cluster.runFor(25));
  split(eu(1));
  // On this line and with small pages, the sync of eu-3 outlasts the stall.
  delay("eu-2", "eu-3", 400);
  connect("eu-2", "eu-3");
  withKnobs({ "catch-up-usual-pages": Number.POSITIVE_INFINITY }, () => cluster.runFor(240_000));
  cluster.healAll();
  cluster.runFor(60_000);
  expect(cluster.values("eu-1", "a", ALL)).toEqual([]);
});

it("a vote on a lost row does not undo a delete that waits for the disk", () => {
  const { cluster, split } = wired({ ...THREE, settings: { auditIntervalMs: 600_000, rowCacheBytes: 0 } });
  cluster.put("eu-1", "k", "deleted", ALL);
  cluster.runFor(10_000);
  cluster.cut("eu-1", "eu-3");
  cluster.runFor(10_000);
  cluster.node("eu-2").host.disk.loseRecord((key) => key.toString("latin1").startsWith("r"));
  expect(cluster.held("eu-2", "k", "multi")).toEqual([]);
  stall(cluster, "eu-2", () => expect(cluster.delete("eu-1", "k", ONE).kind).toBe("written"));
  split(eu(1));
  cluster.runFor(5_000);
  cluster.get("eu-2", "k", QUORUM);
  cluster.runFor(90_000);
  cluster.healAll();
  cluster.runFor(30_000);
  expect(cluster.values("eu-1", "k", ALL)).toEqual([]);
});

it("a removed member is not closed while its last delete waits for a disk", () => {
  const { cluster, until, untilSent } = wired(THREE);
  cluster.put("eu-3", "k", "deleted", ALL);
  cluster.runFor(20_000);
  cluster.cut("eu-1", "eu-3");
  cluster.runFor(10_000);
  cluster.node("eu-1").api.removeMember("eu-3", () => undefined);
  untilSent("eu-1 eu-2 layout");
  // The delete arrives while the layout is on its way to the disk, and so it is in the next batch.
  const { api, host } = cluster.node("eu-2");
  host.disk.slowFactor = 100;
  cluster.runFor(5);
  expect(cluster.delete("eu-3", "k", ONE).kind).toBe("written");
  stall(cluster, "eu-2", () => until("eu-2 has the layout", () => api.layout.members.length === 2));
  for (let looks = 0; cluster.held("eu-2", "k", "multi").length > 0; looks++) {
    expect(looks, "eu-2 shows the delete").toBeLessThan(700);
    cluster.runFor(100);
  }
  cluster.runFor(60_000);
  expect(cluster.values("eu-2", "k", ALL)).toEqual([]);
});

it("the removal of a user names a member that has not stored it", () => {
  const { cluster, drop, split, until } = wired(THREE);
  const outcomes: AccessOutcome[] = [];
  const change = (made: AccessChange): void =>
    cluster.node("eu-1").api.changeAccess(made, (outcome) => outcomes.push(outcome));
  for (const name of ["ann", "bob"])
    change({ kind: "add-user", user: { name, id: name, passwordHash: undefined } });
  cluster.runFor(10_000);
  stall(cluster, "eu-2", () => cluster.put("eu-1", "k", "v", ONE));
  change({ kind: "remove-user", name: "ann" });
  cluster.runFor(50);
  drop("eu-1", "eu-2");
  until("the removal is answered", () => outcomes.length === 3);
  const node = cluster.node("eu-2");
  cluster.kill(node);
  split(eu(2));
  cluster.start(node);
  cluster.runFor(60_000);
  expect(node.api.access?.user("ann")).toBeDefined();
  expect(outcomes[2]).toEqual({ kind: "changed", lacking: ["eu-2"] });
});

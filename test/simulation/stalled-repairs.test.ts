/** A row is repaired while a write to it is between a node's memory and its disk, or between its rows and its clock. */
import { expect, it } from "vitest";
import { eu, wired } from "./wiring.js";

const THREE = { regions: ["eu"], nodesPerRegion: 3 };
const SETTINGS = { auditIntervalMs: 600_000, rowCacheBytes: 0 };
const ALL = { type: "multi", consistency: { level: "ALL" } } as const;
const QUORUM = { type: "multi", consistency: { level: "QUORUM" } } as const;
const ONE = { type: "multi", consistency: { level: "ONE" } } as const;

const isRow = (key: Buffer): boolean => key.toString("latin1").startsWith("r");

it("a vote on a lost row does not undo a delete that reaches the disk during the read", () => {
  let onRead = (): unknown => undefined;
  const { cluster, delay, split } = wired({
    ...THREE,
    settings: SETTINGS,
    onMessage: (_from, _to, { type }) => void (type === "read-request" && onRead()),
  });
  cluster.put("eu-1", "k", "deleted", ALL);
  cluster.runFor(10_000);
  cluster.cut("eu-1", "eu-3");
  delay("eu-2", "eu-3", 50);
  cluster.runFor(10_000);
  const { disk } = cluster.node("eu-2").host;
  disk.loseRecord(isRow);
  const release = disk.hang("writes");
  expect(cluster.delete("eu-1", "k", ONE).kind).toBe("written");
  cluster.runFor(5);
  split(eu(1));
  cluster.runFor(5_000);
  onRead = () => {
    onRead = () => undefined;
    release();
  };
  cluster.get("eu-2", "k", QUORUM);
  cluster.runFor(90_000);
  cluster.healAll();
  cluster.runFor(30_000);
  expect(cluster.values("eu-1", "k", ALL)).toEqual([]);
});

it("a vote on a lost row does not undo a delete that a full sync has passed", () => {
  let pages = 0;
  const { cluster, connect, delay, split, until } = wired({
    ...THREE,
    settings: { ...SETTINGS, maxHintWindowMs: 10_000, requestIdWindowMs: 5_000, catchUpPageBytes: 200 },
    onMessage: (_from, to, message) => {
      if (to === "eu-2" && message.type === "catch-up-page" && message.body.kind === "rows") pages++;
    },
  });
  cluster.put("eu-1", "a", "deleted", ALL);
  cluster.runFor(10_000);
  split(eu(1));
  expect(cluster.delete("eu-1", "a", ONE).kind).toBe("written");
  // The log is trimmed by whole chunks.
  for (let count = 0; count < 300; count++) cluster.put("eu-1", `k${count % 30}`, "v".repeat(200), ONE);
  cluster.runFor(60_000);
  cluster.node("eu-2").host.disk.loseRecord(isRow);
  delay("eu-1", "eu-2", 100);
  connect("eu-1", "eu-2");
  until("the sync has passed the row", () => pages > 3);
  cluster.get("eu-2", "a", QUORUM);
  cluster.runFor(90_000);
  cluster.healAll();
  cluster.runFor(30_000);
  expect(cluster.values("eu-1", "a", ALL)).toEqual([]);
});

it("a damaged row does not give up a write that waits for the disk of a peer", () => {
  let receiver = "";
  const { cluster, delay, split, until } = wired({
    ...THREE,
    settings: SETTINGS,
    onMessage: (_from, to, message) => {
      if (message.type === "catch-up-page" && message.body.kind === "log" && message.body.rows.length > 0)
        receiver ||= to;
    },
  });
  split(eu(1));
  cluster.runFor(10_000);
  expect(cluster.put("eu-1", "k", "kept", ONE).kind).toBe("written");
  const node = cluster.node("eu-1");
  cluster.kill(node);
  cluster.start(node);
  // The flush ends after eu-2 is asked for the row, and before the answer of eu-3 arrives.
  delay("eu-1", "eu-2", 50);
  delay("eu-1", "eu-3", 300);
  cluster.runFor(10_000);
  cluster.healAll();
  until("the write is on its way to a peer", () => receiver !== "");
  const release = cluster.node(receiver).host.disk.hang("writes");
  node.host.disk.flipBits(isRow);
  cluster.get("eu-1", "k", ONE);
  cluster.runFor(8_000);
  release();
  cluster.runFor(30_000);
  expect(eu(1, 2, 3).map((id) => cluster.values(id, "k", ONE))).toEqual([["kept"], ["kept"], ["kept"]]);
});

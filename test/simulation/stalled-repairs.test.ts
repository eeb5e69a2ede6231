/** A row is repaired while a write to it is between a node's memory and its disk, or between its rows and its clock. */
import { expect, it, onTestFinished, vi } from "vitest";
import type { CatchUpPage } from "../../src/codec/index.js";
import { CatchUpIntake } from "../../src/replication/catch-up/intake.js";
import { eu, wired } from "./wiring.js";

const THREE = { regions: ["eu"], nodesPerRegion: 3 };
const SETTINGS = { auditIntervalMs: 600_000, rowCacheBytes: 0 };
const ALL = { type: "multi", consistency: { level: "ALL" } } as const;
const QUORUM = { type: "multi", consistency: { level: "QUORUM" } } as const;
const ONE = { type: "multi", consistency: { level: "ONE" } } as const;

const isRow = (key: Buffer): boolean => key.toString("latin1").startsWith("r");

function hasRows(page: CatchUpPage["body"]): boolean {
  if (page.kind === "copy") return isRow(page.entries.lastKey ?? Buffer.alloc(0));
  return "rows" in page && page.rows.length > 0;
}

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

/** Only eu-1 has a write of its former incarnation, and has just sent it in a page to `receiver`. */
function withOnlyCopyOnItsWay(kind: "log" | "copy" = "log") {
  let receiver = "";
  const { cluster, delay, split, until } = wired({
    ...THREE,
    settings: SETTINGS,
    onMessage: (_from, to, message) => {
      if (message.type === "catch-up-page" && message.body.kind === kind && hasRows(message.body))
        receiver ||= to;
    },
  });
  split(eu(1));
  cluster.runFor(10_000);
  expect(cluster.put("eu-1", "k", "kept", ONE).kind).toBe("written");
  const node = cluster.node("eu-1");
  cluster.kill(node);
  cluster.start(node);
  for (const emptied of kind === "copy" ? eu(2, 3).map((id) => cluster.node(id)) : []) {
    cluster.kill(emptied);
    cluster.wipe(emptied);
    cluster.start(emptied);
  }
  if (kind === "copy") split(eu(1));
  delay("eu-1", "eu-2", 50);
  delay("eu-1", "eu-3", 300);
  cluster.runFor(10_000);
  cluster.healAll();
  until("the write is on its way to a peer", () => receiver !== "");
  // The peer stores the new incarnation of eu-1 before the page arrives.
  cluster.runFor(40);
  return { cluster, node, receiver };
}

it("a damaged row does not give up a write that waits for the disk of a peer", () => {
  const { cluster, node, receiver } = withOnlyCopyOnItsWay();
  const release = cluster.node(receiver).host.disk.hang("writes");
  node.host.disk.flipBits(isRow);
  cluster.get("eu-1", "k", ONE);
  cluster.runFor(8_000);
  release();
  cluster.runFor(30_000);
  expect(eu(1, 2, 3).map((id) => cluster.values(id, "k", ONE))).toEqual([["kept"], ["kept"], ["kept"]]);
});

it("a vote on a lost row does not undo a delete that a catch-up by log has brought", () => {
  let pages = 0;
  const { cluster, connect, delay, split, until } = wired({
    ...THREE,
    settings: { ...SETTINGS, catchUpPageBytes: 200 },
    onMessage: (_from, to, message) => {
      if (to === "eu-2" && message.type === "catch-up-page" && message.body.kind === "log") pages++;
    },
  });
  cluster.put("eu-1", "gone", "deleted", ALL);
  split(eu(1));
  cluster.runFor(10_000);
  expect(cluster.delete("eu-1", "gone", ONE).kind).toBe("written");
  for (let row = 0; row < 20; row++) cluster.put("eu-1", `k${row}`, "v".repeat(200), ONE);
  pages = 0;
  delay("eu-1", "eu-2", 100);
  connect("eu-1", "eu-2");
  until("the catch-up has passed the row", () => pages > 3);
  expect(
    cluster.node("eu-2").host.disk.loseRecord((key) => isRow(key) && key.includes("gone")),
  ).toBeDefined();
  cluster.get("eu-2", "gone", QUORUM);
  cluster.runFor(30_000);
  cluster.healAll();
  cluster.runFor(10_000);
  expect(cluster.values("eu-1", "gone", ALL)).toEqual([]);
});

it.each([
  ["the last page", 0],
  ["an earlier page", 5],
])(
  "a damaged row does not give up a delete in %s that a peer without the value is storing",
  (_page, later) => {
    const register = { consistency: { level: "ONE" } } as const;
    const { cluster, connect, delay, split, untilSent } = wired({
      ...THREE,
      settings: { ...SETTINGS, catchUpPageBytes: 200 },
    });
    split(eu(2));
    cluster.runFor(5_000);
    cluster.put("eu-1", "gone", "deleted");
    split(eu(1));
    cluster.runFor(5_000);
    expect(cluster.delete("eu-1", "gone", register).kind).toBe("written");
    for (let row = 0; row < later; row++) cluster.put("eu-1", `k${row}`, "v".repeat(200), register);
    const node = cluster.node("eu-1");
    cluster.kill(node);
    cluster.start(node);
    delay("eu-1", "eu-2", 50);
    cluster.runFor(5_000);
    connect("eu-1", "eu-2");
    untilSent("eu-1 eu-2 catch-up-page");
    // eu-2 stores the new incarnation of eu-1 before the page arrives.
    cluster.runFor(40);
    const release = cluster.node("eu-2").host.disk.hang("writes");
    node.host.disk.flipBits((key) => isRow(key) && key.includes("gone"));
    cluster.get("eu-1", "gone", register);
    connect("eu-1", "eu-3");
    cluster.runFor(15_000);
    release();
    cluster.healAll();
    cluster.runFor(30_000);
    expect(eu(1, 2, 3).map((id) => cluster.held(id, "gone"))).toEqual([[], [], []]);
  },
);

it("a damaged row does not give up a write that a fallback hands home between two answers", () => {
  const { cluster, connect, delay, split, untilSent } = wired({
    ...THREE,
    nodesPerRegion: 4,
    settings: SETTINGS,
  });
  const [fallback, author, home, slow] = ["eu-1", "eu-2", "eu-3", "eu-4"];
  expect(cluster.replicasOf("k")).toEqual([author, home, slow]);
  split([home, slow]);
  cluster.runFor(5_000);
  expect(cluster.put(author, "k", "kept", { isSloppy: true })).toMatchObject({ fallbackAcks: 1 });
  const node = cluster.node(author);
  cluster.kill(node);
  node.host.disk.flipBits(isRow);
  cluster.start(node);
  connect(author, home, slow);
  connect(fallback, slow);
  cluster.runFor(10_000);
  // The fallback releases its copy while the question is on its way to the slow replica.
  delay(author, slow, 1_900);
  cluster.runFor(4_000);
  untilSent(`${home} ${author} audit-rows-reply`);
  connect(fallback, home);
  cluster.runFor(30_000);
  expect(cluster.values(author, "k", { consistency: { level: "ALL" } })).toEqual(["kept"]);
});

it.each(["log", "copy"] as const)("a damaged row gives up no write whose %s page waits at a peer", (kind) => {
  const { cluster, node } = withOnlyCopyOnItsWay(kind);
  // Work takes no time in the simulator, so the rest of a busy intake has to be made by hand.
  const { add } = CatchUpIntake.prototype;
  let release = (): void => expect.unreachable("no page has come");
  const spy = vi.spyOn(CatchUpIntake.prototype, "add");
  onTestFinished(() => spy.mockRestore());
  spy.mockImplementationOnce(function (this: CatchUpIntake, from, page) {
    release = () => add.call(this, from, page);
  });
  node.host.disk.flipBits(isRow);
  cluster.get("eu-1", "k", ONE);
  cluster.runFor(8_000);
  release();
  cluster.runFor(30_000);
  expect(eu(1, 2, 3).map((id) => cluster.values(id, "k", ONE))).toEqual([["kept"], ["kept"], ["kept"]]);
});

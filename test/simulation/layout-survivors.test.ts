/** What began before a partition moved goes on at its new replicas: sessions, watches, scans, hints, retries and deletes. */
import { describe, expect, it } from "vitest";
import { actorMember, VersionVector } from "../../src/causality/index.js";
import { afterKey, decodeRowKey, type RowKeyRange } from "../../src/codec/index.js";
import { type Failure, type Outcome, Scan, type ScanPage } from "../../src/replication/index.js";
import { putOf, SimulatedCluster } from "../../src/simulator/index.js";
import { copiesHeld, rowsOf, tombstones } from "./inspected.js";
import { shown, write } from "./lasting.js";
import { isMoved, move } from "./moving.js";
import { rangeOf, WatchReader } from "./watch-reader.js";

const ONE = { consistency: { level: "LOCAL_ONE" } } as const;
const QUORUM = { consistency: { level: "LOCAL_QUORUM" } } as const;
const ALL = { consistency: { level: "ALL" } } as const;
const STEPS = ["copy", "both", "leave"] as const;
const PARTITIONS = [0, 1];
const FIRST = ["eu-1", "eu-2", "eu-3"];
/** In each move this node gives up all partitions, and that one gets all. */
const [OLD, NEW] = ["eu-1", "eu-4"];

/** The first three nodes hold everything, and three others wait. */
function started(settings: { readonly requestIdWindowMs?: number } = {}): SimulatedCluster {
  const shape = { regions: ["eu"], nodesPerRegion: 6, partitions: PARTITIONS.length };
  return SimulatedCluster.ready({ ...shape, waiting: ["eu-4", "eu-5", "eu-6"], settings });
}

function waitForStep(cluster: SimulatedCluster, wanted: (typeof STEPS)[number]): void {
  const isIn = (): boolean => cluster.view.layout.moves?.some(({ step }) => step === wanted) === true;
  cluster.waitUntil(`the step ${wanted}`, isIn);
}

function loseDeltasTo(cluster: SimulatedCluster, nodeId: string): void {
  const to = cluster.node(nodeId).member;
  for (const { member: from } of cluster.nodes)
    if (from !== to) cluster.messageFaults.disturb(from.number, to.number, { dropDelta: 1 }, 600_000);
}

function restart(cluster: SimulatedCluster, nodeId: string): void {
  const node = cluster.node(nodeId);
  cluster.kill(node);
  cluster.start(node);
  cluster.waitUntil("it is ready", () => node.api.status().state === "READY");
}

function tokenOf(outcome: Outcome): VersionVector {
  if (outcome.kind === "failed" || outcome.seen === undefined) throw new Error(JSON.stringify(outcome));
  return outcome.seen;
}

function keysOf(count: number): string[] {
  return Array.from({ length: count }, (_, index) => `k${String(index).padStart(2, "0")}`);
}

/** Up to ten rows of a scan. As between two requests of a client, nothing is kept but the range that is left. */
function scanPage(cluster: SimulatedCluster, at: string, range: RowKeyRange): ScanPage {
  const scan = new Scan(PARTITIONS, range, (partition, left, limit, done) =>
    cluster.submit(
      cluster.node(at),
      { kind: "range", partition, range: left, limit, isKeysOnly: false },
      ONE,
      done,
    ),
  );
  const next = (limit: number): ScanPage => {
    let page: ScanPage | Failure | undefined;
    scan.next(limit, (result) => {
      page = result;
    });
    cluster.waitUntil("a page", () => page !== undefined);
    if (page === undefined || "kind" in page) throw new Error(JSON.stringify(page));
    return page;
  };
  // A scan hands out its first rows as soon as it has any.
  const first = next(9);
  if (first.isEnd) return first;
  const { isEnd, rows } = next(10 - first.rows.length);
  return { isEnd, rows: [...first.rows, ...rows] };
}

describe.each([
  { how: "one other replica", owners: ["eu-2", "eu-3", "eu-4"] },
  { how: "three other replicas", owners: ["eu-4", "eu-5", "eu-6"] },
])("where partitions get $how", ({ owners }) => {
  function begin(cluster: SimulatedCluster): void {
    const capacities = [...FIRST, ...owners].map((nodeId) => [nodeId, owners.includes(nodeId) ? 1 : 0]);
    move(cluster, NEW, Object.fromEntries(capacities));
  }

  /** Waits for the end of the move. The former replicas then die, so that all answers are those of the new ones. */
  function finish(cluster: SimulatedCluster): void {
    cluster.waitUntil("all has moved", () => isMoved(cluster));
    expect(cluster.replicasOf("k").toSorted()).toEqual(owners);
    for (const nodeId of FIRST) if (!owners.includes(nodeId)) cluster.kill(cluster.node(nodeId));
  }

  function expectHeld(cluster: SimulatedCluster, key: string, values: readonly string[]): void {
    expect(owners.map((nodeId) => cluster.held(nodeId, key))).toEqual(owners.map(() => values));
  }

  it.each(STEPS)(
    "a session reads its own writes at the new replica, in the step %s and afterwards",
    (step) => {
      const cluster = started();
      // Only the token can tell the new replica that it lacks a write.
      loseDeltasTo(cluster, NEW);
      const first = tokenOf(cluster.put(OLD, "first", "v", { ...ONE, session: new VersionVector() }));
      begin(cluster);
      waitForStep(cluster, step);
      let session = tokenOf(cluster.put(OLD, "k", step, { ...ONE, session: first }));
      expect(cluster.values(NEW, "k", { ...ONE, session })).toEqual([step]);
      finish(cluster);
      expect(cluster.values(NEW, "first", { ...ONE, session: first })).toEqual(["v"]);
      session = tokenOf(
        cluster.put(owners.find((nodeId) => nodeId !== NEW) ?? "", "k", "after", { ...ONE, session }),
      );
      for (const nodeId of owners)
        expect(cluster.values(nodeId, "k", { ...ONE, session })).toEqual(["after"]);
      cluster.stopAll();
    },
  );

  it("a watch goes on at the new replica from a token of the old one, and shows just what came since", () => {
    const cluster = started();
    const reader = new WatchReader(cluster);
    reader.begin(OLD);
    for (const key of ["k-seen", "k-deleted"]) cluster.put(OLD, key, "v", ALL);
    reader.waitFor({ "k-seen": "v", "k-deleted": "v" });
    const { token } = reader;
    reader.close();
    cluster.put(OLD, "k-before", "v", QUORUM);
    cluster.delete(OLD, "k-deleted", QUORUM);
    begin(cluster);
    for (const step of STEPS) {
      waitForStep(cluster, step);
      cluster.put(OLD, `k-${step}`, "v", QUORUM);
    }
    finish(cluster);
    const resumed = new WatchReader(cluster);
    resumed.begin(NEW, token);
    cluster.put(NEW, "k-after", "v", QUORUM);
    const written = Object.fromEntries(["before", ...STEPS, "after"].map((when) => [`k-${when}`, "v"]));
    resumed.waitFor(written);
    expect(Object.fromEntries(resumed.shown)).toStrictEqual({ ...written, "k-deleted": undefined });
    resumed.close();
    cluster.stopAll();
  });

  it("a scan with a page in each step returns each row once", () => {
    const cluster = started();
    const keys = keysOf(55);
    for (const key of keys) cluster.put(OLD, key, "v", ALL);
    const found: string[] = [];
    let range = rangeOf("k");
    const readPage = (at: string): boolean => {
      const { isEnd, rows } = scanPage(cluster, at, range);
      for (const { rowKey } of rows) {
        found.push(decodeRowKey(rowKey).key.toString());
        range = afterKey(range, rowKey);
      }
      return isEnd;
    };
    const ends = [readPage(OLD)];
    begin(cluster);
    for (const step of STEPS) {
      waitForStep(cluster, step);
      ends.push(readPage(step === "leave" ? OLD : NEW));
    }
    cluster.waitUntil("all has moved", () => isMoved(cluster));
    ends.push(readPage(OLD));
    finish(cluster);
    ends.push(readPage(NEW));
    expect(found).toEqual(keys);
    expect(ends).toEqual([false, false, false, false, false, true]);
    cluster.stopAll();
  });

  it("the add to a counter counts once, wherever and in whichever step it is repeated", () => {
    const cluster = started();
    const add = (at: string, id: string, isRetry: boolean): Outcome =>
      cluster.execute(cluster.node(at), write("counter", ""), {
        ...QUORUM,
        requestId: id.repeat(32),
        isRetry,
      });
    const written = { kind: "written" };
    expect([add(OLD, "a", false), add(OLD, "b", false)]).toMatchObject([written, written]);
    begin(cluster);
    for (const [at, step] of STEPS.entries()) {
      waitForStep(cluster, step);
      expect([add(OLD, `${at}`, false), add(NEW, "a", true)]).toMatchObject([written, written]);
    }
    finish(cluster);
    for (const nodeId of owners)
      for (const id of "ab012") expect(add(nodeId, id, true)).toMatchObject(written);
    expect(shown(cluster, NEW, "counter", ALL.consistency)).toBe("5");
    // A retry whose first attempt never came does count.
    expect(add(NEW, "c", true)).toMatchObject(written);
    expect(shown(cluster, NEW, "counter", ALL.consistency)).toBe("6");
    cluster.stopAll();
  });

  it("deleted values do not come back with an old replica that was away and still has them", () => {
    const cluster = started();
    const keys = ["before", "during"];
    const types = ["register", "multi"] as const;
    const remove = (key: string): void => {
      for (const type of types) expect(cluster.delete(NEW, key, { ...QUORUM, type }).kind).toBe("written");
    };
    for (const key of keys) for (const type of types) cluster.put(OLD, key, "v", { ...ALL, type });
    cluster.kill(cluster.node(OLD));
    remove("before");
    begin(cluster);
    waitForStep(cluster, "leave");
    remove("during");
    cluster.runFor(60_000);
    const kept = rowsOf(cluster, cluster.node(NEW)).reduce((sum, rows) => sum + rows.tombstones, 0);
    expect(kept).toBe(keys.length);
    cluster.start(cluster.node(OLD));
    cluster.waitUntil("all has moved", () => isMoved(cluster));
    cluster.waitUntil("all are purged", () => tombstones(cluster) === 0);
    const left = cluster.nodes.flatMap(({ member }) =>
      keys.flatMap((key) => types.flatMap((type) => cluster.held(member.nodeId, key, type))),
    );
    expect(left).toEqual([]);
    cluster.stopAll();
  });

  it.each([OLD, "eu-3"])("the hints for %s, which is away, are settled when it is back", (away) => {
    const cluster = started();
    const keys = keysOf(20);
    const stays = owners.includes(away);
    const pending = (): number =>
      cluster.nodes.flatMap(({ api }) => api.hints()).reduce((sum, peer) => sum + peer.pending, 0);
    for (const key of keys) cluster.put(OLD, key, "old", ALL);
    cluster.kill(cluster.node(away));
    cluster.runFor(5_000);
    for (const key of keys) cluster.put("eu-2", key, "new", QUORUM);
    expect(pending()).toBeGreaterThanOrEqual(keys.length);
    begin(cluster);
    cluster.runFor(60_000);
    // One that stays does not hold up the move. One that leaves has to hand over what it has.
    expect(cluster.view.layout.moves?.map(({ step }) => step)).toEqual(
      stays ? undefined : ["leave", "leave"],
    );
    cluster.start(cluster.node(away));
    cluster.waitUntil("all has moved", () => isMoved(cluster));
    cluster.waitUntil("no hint waits", () => pending() === 0);
    const [created, delivered = 0, dropped = 0] = ["created", "delivered", "dropped"].map((name) =>
      cluster.total(`hints_${name}`),
    );
    expect(created).toBe(delivered + dropped);
    expect(delivered).toBeGreaterThanOrEqual(stays ? keys.length : 0);
    finish(cluster);
    for (const key of keys) expectHeld(cluster, key, ["new"]);
    cluster.stopAll();
  });

  it("the copy that a fallback keeps of a sloppy write reaches the new replicas, though its coordinator has lost it", () => {
    const cluster = started();
    const away = ["eu-2", "eu-3"].map((nodeId) => cluster.node(nodeId));
    for (const node of away) cluster.kill(node);
    cluster.runFor(5_000);
    const written = cluster.execute(cluster.node(OLD), putOf("k", "v"), { ...QUORUM, isSloppy: true });
    expect(written).toMatchObject({ kind: "written" });
    begin(cluster);
    cluster.wipe(cluster.node(OLD));
    expect(copiesHeld(cluster)).toBeGreaterThan(0);
    for (const node of [cluster.node(OLD), ...away]) cluster.start(node);
    cluster.waitUntil("all copies are home", () => isMoved(cluster) && copiesHeld(cluster) === 0);
    cluster.converge();
    finish(cluster);
    expectHeld(cluster, "k", ["v"]);
    cluster.stopAll();
  });

  it("an actor that was closed stays closed, and what it wrote can be read in its session and replaced", () => {
    const cluster = started({ requestIdWindowMs: 5_000 });
    const partitionAt = (nodeId: string) =>
      cluster
        .node(nodeId)
        .api.inspect()
        ?.partitions.find(({ partition }) => partition === cluster.partitionOf("k"));
    const hasEntryOfOld = (nodeId: string): boolean =>
      partitionAt(nodeId)?.clock.some(([actor]) => actorMember(actor) === cluster.node(OLD).member.number) ===
      true;
    const multi = { ...ALL, type: "multi" } as const;
    const session = tokenOf(cluster.put(OLD, "k", "old", { ...multi, session: new VersionVector() }));
    cluster.execute(cluster.node(OLD), write("counter", ""), ALL);
    const read = cluster.get(OLD, "k", multi);
    if (read.kind !== "read") throw new Error(JSON.stringify(read));
    expect(FIRST.every(hasEntryOfOld)).toBe(true);
    restart(cluster, OLD);
    cluster.waitUntil("the actor is forgotten", () => !FIRST.some(hasEntryOfOld), 120_000);
    const closed = partitionAt(OLD)?.closed ?? [];
    expect(closed).not.toEqual([]);
    begin(cluster);
    finish(cluster);
    for (const nodeId of owners) {
      expect(partitionAt(nodeId)?.closed).toEqual(expect.arrayContaining([...closed]));
      expect(hasEntryOfOld(nodeId)).toBe(false);
    }
    expect(cluster.values(NEW, "k", { ...multi, ...ONE, session })).toEqual(["old"]);
    cluster.put(NEW, "k", "new", { ...multi, context: read.context });
    cluster.execute(cluster.node(NEW), write("counter", ""), ALL);
    for (const nodeId of owners)
      expect([cluster.held(nodeId, "k", "multi"), shown(cluster, nodeId, "counter")]).toEqual([["new"], "2"]);
    cluster.stopAll();
  });
});

/** A scan or a snapshot may outlive the replica that it reads. What it finds then must reach nobody. */
import { describe, expect, it } from "vitest";
import { VersionVector } from "../../src/causality/index.js";
import { DataType } from "../../src/crdt/index.js";
import { getOf } from "../../src/simulator/index.js";
import { hasAllOf } from "./inspected.js";
import { change, move, moveAndWait, remove } from "./moving.js";
import { rangeOf } from "./watch-reader.js";
import { eu, wired } from "./wiring.js";

type Wiring = ReturnType<typeof wired>;

const WINDOW_MS = 300_000;
const PLAN = { "eu-1": 0, "eu-3": 0, "eu-4": 1, "eu-5": 1 };

function begin(): Wiring {
  const settings = { requestIdWindowMs: WINDOW_MS, logWindowMs: WINDOW_MS };
  return wired({ regions: ["eu"], nodesPerRegion: 5, waiting: eu(4, 5), settings });
}

/** Fills eu-4. Without eu-5, the move stays in its first step. */
function fillNewcomer({ cluster }: Wiring): void {
  cluster.converge();
  move(cluster, "eu-1", PLAN);
  cluster.isolate("eu-5");
  cluster.runFor(15_000);
  expect(hasAllOf(cluster, "eu-4", "eu-1")).toBe(true);
}

function abort({ cluster }: Wiring): void {
  expect(change(cluster, "eu-1", { kind: "abort" })).toMatchObject({ kind: "changed" });
}

describe("a wiped replica copies from a newcomer whose move is aborted", () => {
  const LATENCY_MS = 400;

  function askForCopy(wiring: Wiring): void {
    const { cluster, connect, delay, untilSent } = wiring;
    fillNewcomer(wiring);
    cluster.isolate("eu-2");
    cluster.wipe(cluster.node("eu-2"));
    cluster.start(cluster.node("eu-2"));
    cluster.runFor(15_000);
    delay("eu-2", "eu-4", LATENCY_MS);
    connect("eu-2", "eu-4");
    untilSent("eu-2 eu-4 catch-up-request");
  }

  /** Afterwards, no other replica can make up for what eu-2 lacks. */
  function leaveItAlone({ cluster }: Wiring): void {
    cluster.healAll();
    cluster.runFor(30_000);
    moveAndWait(cluster, "eu-1", { "eu-1": 0, "eu-3": 0 });
    cluster.runFor(30_000);
  }

  it("applies no retry twice if the snapshot has waited for the batch of that layout", () => {
    const wiring = begin();
    const { cluster, untilSent } = wiring;
    const request = { type: "multi", requestId: "ab".repeat(16) } as const;
    cluster.put("eu-1", "k", "v", request);
    askForCopy(wiring);
    const { disk } = cluster.node("eu-4").host;
    cluster.node("eu-1").api.changeLayout({ kind: "abort" }, () => undefined);
    untilSent("eu-1 eu-4 layout");
    disk.slowFactor = 2_000;
    cluster.runFor(LATENCY_MS);
    disk.slowFactor = 1;
    cluster.runFor(15_000);
    leaveItAlone(wiring);
    expect(cluster.put("eu-2", "k", "v", { ...request, isRetry: true }).kind).toBe("written");
    expect(cluster.values("eu-2", "k", { type: "multi" })).toEqual(["v"]);
  });

  it("serves an old session if the partition has come back to the source between two pages", () => {
    const wiring = begin();
    const { cluster, untilSent } = wiring;
    for (const key of ["a", "b"]) cluster.put("eu-1", key, "v".repeat(200_000));
    const written = cluster.put("eu-1", "k", "v", { session: new VersionVector() });
    const session = written.kind === "written" ? written.seen : undefined;
    cluster.stop(cluster.node("eu-1"));
    cluster.start(cluster.node("eu-1"));
    cluster.runFor(3 * WINDOW_MS);
    askForCopy(wiring);
    untilSent("eu-4 eu-2 catch-up-page");
    abort(wiring);
    move(cluster, "eu-1", PLAN);
    for (const id of eu(1, 3)) cluster.cut("eu-4", id);
    cluster.runFor(5_000);
    wiring.connect("eu-4", ...eu(1, 3));
    cluster.runFor(10_000);
    abort(wiring);
    leaveItAlone(wiring);
    expect(cluster.values("eu-2", "k", { session })).toEqual(["v"]);
  });
});

it("an operator is not told that a replica lacks a key because it was dropped during the scan", () => {
  const wiring = begin();
  const { cluster } = wiring;
  cluster.put("eu-1", "k", "v");
  fillNewcomer(wiring);
  const { api, host } = cluster.node("eu-4");
  let state: string | undefined;
  host.disk.slowFactor = 2_000;
  api.readCopies({ type: DataType.register, bucket: "b", key: Buffer.from("k") }, 10_000, ({ copies }) => {
    state = copies.find(({ nodeId }) => nodeId === "eu-4")?.state;
  });
  host.disk.slowFactor = 1;
  abort(wiring);
  cluster.runFor(10_000);
  expect(state).toBe("refused");
});

it("a partition that is dropped during the search for buckets does not count as searched", () => {
  const wiring = begin();
  const { cluster } = wiring;
  cluster.put("eu-1", "k", "v");
  cluster.put("eu-1", "k", "v", { type: "multi" });
  fillNewcomer(wiring);
  const { api, host } = cluster.node("eu-4");
  const answers: unknown[] = [];
  const release = host.disk.hang("scans");
  api.bucketContents(10_000, (_error, found) => answers.push(found));
  abort(wiring);
  cluster.runFor(2_000);
  release();
  cluster.runFor(2_000);
  expect(answers).toMatchObject([{ partitionsUnsearched: 1 }]);
});

describe("a newcomer replaces a dead member, and is still storing the abort of its earlier move", () => {
  const [spare, lagging, other, dead] = ["eu-1", "eu-2", "eu-3", "eu-4"];

  /** The lagging replica has missed a write, and reaches no other replica than the spare one. */
  function meet(hasSpareTheWrite: boolean): Wiring {
    const wiring = wired({ regions: ["eu"], nodesPerRegion: 9, waiting: eu(5, 6, 7, 8, 9) });
    const { cluster, connect, delay, untilSent } = wiring;
    expect(cluster.replicasOf("k")).toEqual([lagging, other, dead]);
    cluster.put(lagging, "k", "old");
    cluster.converge();
    move(cluster, "eu-6", { [dead]: 0, [other]: 0, "eu-5": 1 });
    cluster.isolate("eu-5");
    cluster.runFor(15_000);
    for (const id of [other, dead, spare]) cluster.cut(lagging, id);
    if (!hasSpareTheWrite) cluster.isolate(spare);
    expect(cluster.put(other, "k", "new").kind).toBe("written");
    cluster.kill(cluster.node(dead));
    cluster.runFor(1_000);
    cluster.isolate(spare);
    cluster.runFor(15_000);
    expect(change(cluster, "eu-6", { kind: "abort" })).toMatchObject({ kind: "changed" });
    cluster.runFor(1_000);
    // eu-7 knows of the abort, and not of the removal.
    cluster.isolate("eu-7");
    cluster.runFor(15_000);
    remove(cluster, "eu-6", dead);
    cluster.runFor(1_000);
    connect("eu-7", spare);
    untilSent(`eu-7 ${spare} layout`);
    const { disk } = cluster.node(spare).host;
    disk.slowFactor = 5_000;
    cluster.runFor(10);
    disk.slowFactor = 1;
    delay(lagging, spare, 20);
    connect(lagging, spare);
    untilSent(`${lagging} ${spare} clock`);
    return wiring;
  }

  it("its cleared rows do not count for a quorum scan", () => {
    const { cluster } = meet(true);
    const { disk } = cluster.node(spare).host;
    const page = { kind: "range", partition: 0, range: rangeOf("k"), limit: 5, isKeysOnly: false } as const;
    const scan = cluster.begin(lagging, page, { timeoutMs: 30_000 });
    disk.slowFactor = 30_000;
    cluster.runFor(25);
    disk.slowFactor = 1;
    const old = { reading: { values: [{ data: Buffer.from("old") }] } };
    expect(cluster.waitFor(scan, 31_000)).not.toMatchObject({ rows: [old] });
  });

  it("its former copy does not count for a quorum read", () => {
    const { cluster } = meet(false);
    expect(cluster.values(lagging, "k")).not.toEqual(["old"]);
  });
});

it("a newcomer that was away while it replaced a dead member counts for no read on a new link", () => {
  const waiting = eu(5, 6, 7, 8);
  const { cluster, connect, delay } = wired({ partitions: 4, regions: ["eu"], nodesPerRegion: 8, waiting });
  const spare = "eu-4";
  let key = "d";
  while (cluster.replicasOf(key).includes(spare)) key += "x";
  const [lagging = "", other = "", dead = ""] = cluster.replicasOf(key);
  cluster.put(lagging, key, "old");
  cluster.converge();
  move(cluster, "eu-6", { [dead]: 0, [other]: 0, "eu-5": 1 });
  cluster.isolate("eu-5");
  cluster.runFor(15_000);
  for (const id of [other, dead]) cluster.cut(lagging, id);
  cluster.isolate(spare);
  expect(cluster.put(other, key, "new").kind).toBe("written");
  cluster.kill(cluster.node(dead));
  cluster.runFor(15_000);
  remove(cluster, "eu-6", dead);
  cluster.runFor(1_000);
  delay(lagging, spare, 20);
  connect(lagging, spare);
  expectNoOldReads(cluster, lagging, key);
  cluster.healAll();
  cluster.runFor(15_000);
  expect(cluster.values(spare, key)).toEqual(["new"]);
});

it.each([eu(1, 3), eu(3, 1)])(
  "%s was away while its partition left and came back, and counts for no read on a new link",
  (away, other) => {
    const { cluster, connect, delay, untilStep } = wired({
      regions: ["eu"],
      nodesPerRegion: 6,
      waiting: eu(4, 5, 6),
    });
    cluster.put("eu-2", "k", "old");
    cluster.converge();
    cluster.isolate(away);
    cluster.runFor(4_000);
    move(cluster, "eu-2", { [away]: 0, "eu-4": 1 });
    untilStep("eu-2", "leave");
    cluster.runFor(4_000);
    for (const id of [other, "eu-4"]) cluster.cut("eu-2", id);
    expect(cluster.put(other, "k", "new").kind).toBe("written");
    cluster.kill(cluster.node("eu-4"));
    cluster.runFor(10_000);
    remove(cluster, "eu-5", "eu-4");
    cluster.runFor(1_000);
    expect(cluster.replicasOf("k")).toContain(away);
    delay("eu-2", away, 20);
    connect("eu-2", away);
    expectNoOldReads(cluster, "eu-2", "k");
  },
);

/** The first reads on a new link arrive before the layout. */
function expectNoOldReads(cluster: Wiring["cluster"], at: string, key: string): void {
  const reads = Array.from({ length: 500 }, () => {
    cluster.runFor(10);
    return cluster.begin(at, getOf(key));
  });
  for (const read of reads)
    expect(cluster.waitFor(read)).not.toMatchObject({ values: [{ data: Buffer.from("old") }] });
}

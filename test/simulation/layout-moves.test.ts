/** Partitions move to other nodes while clients read and write. */
import { describe, expect, it } from "vitest";
import { VersionVector } from "../../src/causality/index.js";
import type { Outcome } from "../../src/replication/index.js";
import { getOf, putOf, SimulatedCluster } from "../../src/simulator/index.js";
import { apply, change, isMoved, move } from "./moving.js";

const QUORUM = { consistency: { level: "LOCAL_QUORUM" } } as const;

it("a node that never heard that it was taken in is the same member when it asks again", () => {
  const cluster = SimulatedCluster.ready({ regions: ["eu"], nodesPerRegion: 3 });
  const place = { region: "eu", zone: "a", host: "h", nodeId: "" };
  const addresses = { clientAddress: "h:1", peerAddress: "h:2", adminAddress: "h:3" };
  const newcomer = { ...place, ...addresses };
  const join = (at: string) => change(cluster, at, { kind: "join", newcomer, number: undefined });
  expect(join("eu-1")).toMatchObject({ kind: "changed" });
  const again = join("eu-2");
  const members = again.kind === "changed" ? again.layout.members.map(({ nodeId }) => nodeId) : again.message;
  expect(members).toEqual(["eu-1", "eu-2", "eu-3", "eu-4"]);
  cluster.stopAll();
});

it("a fourth node takes its share while three serve, and gives it back", () => {
  const cluster = SimulatedCluster.ready({
    regions: ["eu"],
    nodesPerRegion: 4,
    partitions: 8,
    waiting: ["eu-4"],
  });
  expect(cluster.node("eu-4").api.status().partitionsHeld).toBe(0);
  for (let i = 0; i < 40; i++) expect(cluster.put("eu-1", `k${i}`, "before", QUORUM).kind).toBe("written");
  move(cluster, "eu-2", { "eu-4": 1 });
  let count = 0;
  while (!isMoved(cluster)) {
    const key = `k${count++ % 40}`;
    const at = `eu-${1 + (count % 4)}`;
    expect(cluster.put(at, key, `${count}`, QUORUM)).toMatchObject({ kind: "written" });
    expect(cluster.values(`eu-${1 + ((count + 1) % 4)}`, key, QUORUM)).toEqual([`${count}`]);
    if (count > 5_000) throw new Error("it moves for ever");
  }
  expect(cluster.nodes.map(({ api }) => api.status().partitionsHeld)).toEqual([6, 6, 6, 6]);
  cluster.converge();
  move(cluster, "eu-1", { "eu-4": 0 });
  cluster.waitUntil("all is back", () => isMoved(cluster));
  expect(cluster.nodes.map(({ api }) => api.status().partitionsHeld)).toEqual([8, 8, 8, 0]);
  cluster.stopAll();
});

it("a former replica need not wait for anti-entropy to learn that the others have the latest writes", () => {
  const cluster = SimulatedCluster.ready({ regions: ["eu", "us", "ap"], nodesPerRegion: 3, partitions: 2 });
  move(cluster, "eu-1", { "ap-1": 0, "ap-2": 0, "ap-3": 0 });
  let leavingMs = 0;
  for (let count = 0; !isMoved(cluster) && count < 1_000; count++) {
    cluster.begin(count % 2 === 0 ? "eu-2" : "us-2", putOf(`k${count}`, "v"), QUORUM);
    cluster.runFor(20);
    if (cluster.node("eu-1").api.layout.moves?.some(({ step }) => step === "leave")) leavingMs += 20;
  }
  expect(isMoved(cluster)).toBe(true);
  expect(leavingMs).toBeLessThan(1_500);
  cluster.stopAll();
});

it("a delete that found nothing is not applied when it is repeated after its partition has moved", () => {
  const cluster = SimulatedCluster.ready({
    regions: ["eu"],
    nodesPerRegion: 2,
    partitions: 1,
    waiting: ["eu-2"],
  });
  const options = { type: "multi", requestId: "ab".repeat(16) } as const;
  cluster.delete("eu-1", "k", options);
  cluster.put("eu-1", "k", "later", { type: "multi" });
  move(cluster, "eu-1", { "eu-1": 0, "eu-2": 1 });
  cluster.waitUntil("all has moved", () => isMoved(cluster));
  expect(cluster.delete("eu-2", "k", { ...options, isRetry: true }).kind).toBe("written");
  expect(cluster.values("eu-2", "k", { type: "multi" })).toEqual(["later"]);
  cluster.stopAll();
});

it.each([
  ["is added", "EACH_QUORUM", "LOCAL_QUORUM"],
  ["leaves", "EACH_QUORUM", "LOCAL_QUORUM"],
  ["is added", "ALL", "LOCAL_ONE"],
  ["leaves", "ALL", "LOCAL_ONE"],
] as const)("a region that %s shows the writes at %s to reads at %s", (change, written, read) => {
  const isAdded = change === "is added";
  const stale: string[] = [];
  for (let seed = 1; seed <= 3; seed++) {
    const cluster = SimulatedCluster.ready({
      seed,
      regions: ["eu", "us"],
      partitions: 1,
      waiting: isAdded ? ["us-1"] : [],
    });
    // The new region gets writes late, as long as nobody waits for it.
    if (isAdded) cluster.messageFaults.disturb(1, 2, { dropDelta: 0.5 }, 60_000);
    move(cluster, "eu-1", { "us-1": isAdded ? 1 : 0 });
    let acknowledged = 0;
    const write = (value: number): void =>
      cluster.submit(
        cluster.node("eu-1"),
        putOf("k", `${value}`),
        { consistency: { level: written } },
        ({ kind }) => {
          if (kind === "written") acknowledged = value;
          if (!isMoved(cluster)) write(value + 1);
        },
      );
    write(1);
    for (let steps = 0; !isMoved(cluster) && steps < 10_000; steps++) {
      const least = acknowledged;
      cluster.submit(cluster.node("us-1"), getOf("k"), { consistency: { level: read } }, (outcome) => {
        const value = outcome.kind === "read" ? Number(outcome.values[0]?.data ?? 0) : least;
        if (value < least) stale.push(`seed ${seed}: ${value} after ${least}`);
      });
      cluster.runFor(5);
    }
    expect([isMoved(cluster), acknowledged > 0]).toEqual([true, true]);
    cluster.stopAll();
  }
  expect(stale).toEqual([]);
});

it("sessions that wait at a node are served when the partition leaves its region meanwhile", () => {
  const cluster = SimulatedCluster.ready({ regions: ["eu", "us"], partitions: 1 });
  const pending = [];
  move(cluster, "eu-1", { "us-1": 0 });
  for (let count = 0; !isMoved(cluster) && count < 5_000; count++) {
    const written = cluster.put("eu-1", "k", "v", { ...QUORUM, session: new VersionVector() });
    if (written.kind === "failed" || written.seen === undefined) throw new Error("not written");
    for (const operation of [getOf("k"), putOf("other", "v")])
      pending.push(cluster.begin("us-1", operation, { ...QUORUM, session: written.seen }));
  }
  const outcomes = pending.map((each) => cluster.waitFor(each));
  expect(outcomes.filter(({ kind }) => kind === "failed")).toEqual([]);
  cluster.stopAll();
});

it("a partition waits for a next replica that dies, in each step, and keeps its copies meanwhile", () => {
  for (const step of ["copy", "both"]) {
    const options = { regions: ["eu"], nodesPerRegion: 4, partitions: 4, waiting: ["eu-4"] };
    const cluster = SimulatedCluster.ready(options);
    const isIn = (wanted: string): boolean =>
      cluster.node("eu-1").api.layout.moves?.every((each) => each.step === wanted) === true;
    for (let i = 0; i < 40; i++) cluster.put("eu-1", `k${i}`, "v", QUORUM);
    move(cluster, "eu-1", { "eu-3": 0, "eu-4": 1 });
    cluster.waitUntil(`they are in ${step}`, () => isIn(step));
    cluster.kill(cluster.node("eu-4"));
    cluster.runFor(30_000);
    expect(isIn(step)).toBe(true);
    expect(cluster.node("eu-3").api.status().partitionsHeld).toBe(4);
    cluster.start(cluster.node("eu-4"));
    cluster.waitUntil("all has moved", () => isMoved(cluster), 60_000);
    expect(cluster.nodes.map(({ api }) => api.status().partitionsHeld)).toEqual([4, 4, 0, 4]);
    cluster.stopAll();
  }
});

it("partitions move although the member that leads the change cannot reach the new node", () => {
  const options = { regions: ["eu"], nodesPerRegion: 4, partitions: 4, waiting: ["eu-4"] };
  const cluster = SimulatedCluster.ready(options);
  for (let i = 0; i < 10; i++) cluster.put("eu-1", `k${i}`, "v", QUORUM);
  cluster.cut("eu-1", "eu-4");
  cluster.runFor(5_000);
  move(cluster, "eu-2", { "eu-4": 1 });
  cluster.waitUntil("all has moved", () => isMoved(cluster), 300_000);
  expect(cluster.nodes.map(({ api }) => api.status().partitionsHeld)).toEqual([3, 3, 3, 3]);
  cluster.stopAll();
});

/** What the fourth node keeps for another one. */
function copiesFor(cluster: SimulatedCluster, home: string): number {
  return (
    cluster
      .node("eu-4")
      .api.hints()
      .find(({ nodeId }) => nodeId === home)?.copiesHeld ?? 0
  );
}

it("a node without data leaves once the copies that it keeps are home, and has left nothing behind", () => {
  const options = { regions: ["eu"], nodesPerRegion: 4, partitions: 1, waiting: ["eu-4"] };
  const cluster = SimulatedCluster.ready(options);
  for (const nodeId of ["eu-2", "eu-3"]) cluster.kill(cluster.node(nodeId));
  cluster.runFor(5_000);
  const written = cluster.execute(cluster.node("eu-1"), putOf("k", "v"), { ...QUORUM, isSloppy: true });
  expect(written).toMatchObject({ kind: "written", fallbackAcks: 1 });
  const [home, other] = ["eu-2", "eu-3"].toSorted((a, b) => copiesFor(cluster, b) - copiesFor(cluster, a));
  cluster.start(cluster.node(other ?? ""));
  cluster.runFor(5_000);
  const edit = { leaving: ["eu-4"] };
  expect(change(cluster, "eu-1", { kind: "stage", edit })).toMatchObject({ kind: "changed" });
  expect(change(cluster, "eu-1", { kind: "apply", version: undefined })).toMatchObject({ kind: "changed" });
  cluster.runFor(10_000);
  expect(cluster.node("eu-1").api.layout.members).toHaveLength(4);
  expect(cluster.node("eu-4").api.status().copyRecipients).toEqual([home]);
  cluster.start(cluster.node(home ?? ""));
  const { ends } = cluster.node("eu-4");
  cluster.waitUntil("it has left", () => ends.length > 0, 60_000);
  expect(ends).toMatchObject([{ kind: "removed", wasEmptied: true }]);
  expect(cluster.held(home ?? "", "k")).toEqual(["v"]);
  cluster.stopAll();
});

it("a read at a quorum sees the latest write while partitions come and go, also when live writes are lost", () => {
  const cluster = SimulatedCluster.ready({
    regions: ["eu"],
    nodesPerRegion: 4,
    replicas: 3,
    partitions: 2,
  });
  for (const from of cluster.nodes)
    for (const to of cluster.nodes)
      if (from !== to)
        cluster.messageFaults.disturb(from.member.number, to.member.number, { dropDelta: 0.5 }, 600_000);
  const nodeAt = (step: number): string => `eu-${1 + (step % 4)}`;
  let latest: string | undefined;
  let [moves, seen] = [0, 0];
  let away = 0;
  for (let step = 0; moves < 30; step++) {
    if (isMoved(cluster)) {
      const next = 1 + ((away + 1 + (moves % 2)) % 4);
      move(
        cluster,
        nodeAt(step),
        away === 0 ? { [`eu-${next}`]: 0 } : { [`eu-${away}`]: 1, [`eu-${next}`]: 0 },
      );
      away = next;
      moves++;
    }
    const outcome = cluster.put(nodeAt(step * 7), "k", `v${step}`, QUORUM);
    // Whatever may have been written is as good as written, or as not.
    latest = outcome.kind === "written" ? `v${step}` : undefined;
    const shown = cluster.values(nodeAt(step * 7 + 1 + (step % 3)), "k", QUORUM);
    if (latest === undefined || shown[0]?.startsWith("!") === true) continue;
    expect([step, shown]).toEqual([step, [latest]]);
    seen++;
  }
  expect(seen).toBeGreaterThan(100);
  cluster.stopAll();
});

it("every node tells its peers by which layout it goes, from the first change on", () => {
  const told = new Map<string, number>();
  const cluster = SimulatedCluster.ready({
    regions: ["eu"],
    nodesPerRegion: 3,
    onMessage: (from, to, message) => {
      if (message.type === "layout-version") told.set(`${from} to ${to}`, message.version);
    },
  });
  cluster.runFor(5_000);
  expect(told.size).toBe(0);
  move(cluster, "eu-1", { "eu-2": 2 });
  cluster.waitUntil("the move to end", () => isMoved(cluster));
  cluster.runFor(5_000);
  const { version } = cluster.node("eu-1").api.layout;
  expect([...told.values()]).toEqual(Array(6).fill(version));
  cluster.stopAll();
});

// The clocks of idle partitions do not change, and reach the new replica before the layout is on its disk.
it("a node that is away does not hold up the move of idle partitions", () => {
  const options = { regions: ["eu"], nodesPerRegion: 4, partitions: 8, waiting: ["eu-4"] };
  const cluster = SimulatedCluster.ready(options);
  for (let i = 0; i < 40; i++) cluster.put("eu-1", `k${i}`, "v", QUORUM);
  cluster.kill(cluster.node("eu-2"));
  cluster.runFor(5_000);
  cluster.node("eu-4").host.disk.slowFactor = 10;
  move(cluster, "eu-1", { "eu-4": 1 });
  const isCopied = (): boolean =>
    cluster.node("eu-1").api.layout.moves?.some(({ step }) => step === "copy") !== true;
  cluster.waitUntil("the new node has caught up", isCopied, 2_000);
  expect(cluster.node("eu-4").api.status()).toMatchObject({ state: "READY", partitionsCatchingUp: 0 });
  cluster.stopAll();
});

/** Asks a node for a put and a get at a quorum every few milliseconds, while `goesOn` holds. Returns the reasons of those that failed. */
function failuresAt(cluster: SimulatedCluster, nodeId: string, goesOn: () => boolean): Set<string> {
  const reasons = new Set<string>();
  const note = (outcome: Outcome): void => {
    if (outcome.kind === "failed") reasons.add(outcome.reason);
  };
  for (let count = 0; goesOn(); count++) {
    if (count > 1_000) throw new Error("it goes on for ever");
    for (const operation of [putOf(`k${count % 8}`, "v"), getOf(`k${count % 8}`)])
      cluster.submit(cluster.node(nodeId), operation, { consistency: { level: "QUORUM" } }, note);
    cluster.runFor(20);
  }
  cluster.runFor(1_000);
  return reasons;
}

it("no operation fails that is under way at the first change of a layout", () => {
  const cluster = SimulatedCluster.ready({ regions: ["eu", "us"], nodesPerRegion: 1 });
  const edit = { capacities: new Map([["us-1", 2]]) };
  const { api } = cluster.node("eu-1");
  api.changeLayout({ kind: "stage", edit }, () => undefined);
  expect(failuresAt(cluster, "eu-1", () => api.layout.version === 1)).toEqual(new Set());
  cluster.stopAll();
});

it("a node sends its clients away before it leaves, so that none of their writes is in doubt", () => {
  const cluster = SimulatedCluster.ready({ regions: ["eu", "us"], nodesPerRegion: 1 });
  const { api, ends } = cluster.node("us-1");
  change(cluster, "eu-1", { kind: "stage", edit: { leaving: ["us-1"] } });
  change(cluster, "eu-1", { kind: "apply", version: undefined });
  const states = new Set<string>();
  const isThere = (): boolean => {
    if (ends.length === 0) states.add(api.status().state);
    return ends.length === 0;
  };
  expect(failuresAt(cluster, "us-1", isThere)).toEqual(new Set(["DRAINING"]));
  expect([...states]).toEqual(["READY", "DRAINING"]);
  expect(ends).toMatchObject([{ kind: "removed", wasEmptied: true }]);
  cluster.stopAll();
});

it("a node that is about to leave names the members that it does not reach, because only they can tell it its end", () => {
  const cluster = SimulatedCluster.ready({ regions: ["eu", "us"], nodesPerRegion: 1 });
  const { api } = cluster.node("us-1");
  change(cluster, "eu-1", { kind: "stage", edit: { leaving: ["us-1"] } });
  change(cluster, "eu-1", { kind: "apply", version: undefined });
  while (api.status().state !== "DRAINING") cluster.runFor(1);
  cluster.world.network.cut(1, 2);
  cluster.runFor(15_000);
  expect(api.status().reason).toBe("the node is about to leave the cluster; not reached: eu-1");
  cluster.stopAll();
});

describe("a member that leaves while it waits for the answer to a forwarded write", () => {
  /** The answer takes as long as the disk of the only replica. The move of the other partition does not need that replica. */
  function outcomeAtLeaver(hasData: boolean, slowFactor: number): Outcome | undefined {
    const waiting = ["eu-1", "eu-2", "eu-3", ...(hasData ? [] : ["eu-5"])];
    const cluster = SimulatedCluster.ready({
      regions: ["eu"],
      nodesPerRegion: 5,
      partitions: 2,
      replicas: 1,
      waiting,
    });
    cluster.runFor(2_000);
    const key = [..."abcdefgh"].find((name) => cluster.replicasOf(name).includes("eu-4")) ?? "";
    const slow = cluster.node("eu-4");
    slow.host.disk.slowFactor = slowFactor;
    const write = cluster.begin("eu-5", putOf(key, "v"), { timeoutMs: 600_000 });
    cluster.runFor(50);
    slow.host.disk.slowFactor = 1;
    apply(cluster, "eu-1", { leaving: ["eu-5"], capacities: new Map(hasData ? [["eu-1", 1]] : []) });
    cluster.waitUntil("it has left", () => cluster.node("eu-5").ends.length > 0, 40_000);
    cluster.kill(slow);
    cluster.stopAll();
    return write.outcome;
  }

  it.each([true, false])("stays until it has that answer (it has data: %s)", (hasData) => {
    expect(outcomeAtLeaver(hasData, 4_000)).toMatchObject({ kind: "written" });
  });

  it("does not stay for minutes", () => {
    expect(outcomeAtLeaver(false, 400_000)).toMatchObject({ reason: "MAYBE_APPLIED" });
  });
});

it("a node that is slow to store layouts forwards nothing in vain while the replica that it knows leaves", () => {
  const waiting = ["eu-2", "eu-3"];
  const cluster = SimulatedCluster.ready({
    regions: ["eu"],
    nodesPerRegion: 3,
    partitions: 1,
    replicas: 1,
    waiting,
  });
  cluster.runFor(2_000);
  const { api, host } = cluster.node("eu-3");
  host.disk.slowFactor = 2_000;
  cluster.world.network.setLatency(1, 3, { baseMs: 40, jitterMs: 0 });
  apply(cluster, "eu-2", { leaving: ["eu-1"], capacities: new Map([["eu-2", 1]]) });
  const ask = () =>
    [putOf("k", "v"), getOf("k")].map((each) => cluster.begin("eu-3", each, { timeoutMs: 30_000 }));
  const asked = ask();
  for (let left = 200; left > 0; left--) {
    asked.push(...ask());
    cluster.runFor(10);
  }
  expect([api.layout.version, cluster.node("eu-1").ends.length]).toEqual([1, 1]);
  host.disk.slowFactor = 1;
  const outcomes = asked.map((pending) => cluster.waitFor(pending, 30_000));
  expect(outcomes.filter(({ kind }) => kind === "failed")).toEqual([]);
  cluster.stopAll();
});

it("an emptied member to which its list gives no partition is not ready before it has those of the present layout", () => {
  const shape = { regions: ["eu"], nodesPerRegion: 2, partitions: 1, replicas: 2 };
  const cluster = SimulatedCluster.ready({ ...shape, waiting: ["eu-2"] });
  cluster.put("eu-1", "k", "v");
  move(cluster, "eu-1", { "eu-2": 1 });
  cluster.waitUntil("it has moved", () => isMoved(cluster));
  const emptied = cluster.node("eu-2");
  cluster.wipe(emptied);
  cluster.isolate("eu-2");
  cluster.start(emptied);
  cluster.runFor(10_000);
  expect(emptied.api.status()).toMatchObject({
    state: "JOINING",
    reason: expect.stringMatching(/holds no partitions.*not reached: eu-1/),
  });
  cluster.healAll();
  cluster.world.time.runUntil(() => emptied.api.status().state === "READY", 30_000);
  expect(emptied.api.status()).toMatchObject({ state: "READY", partitionsHeld: 1 });
  cluster.kill(cluster.node("eu-1"));
  expect(cluster.held("eu-2", "k")).toEqual(["v"]);
  cluster.stopAll();
});

it("an emptied member whose list has a single copy is not ready before it has the copies of the present layout", () => {
  const cluster = SimulatedCluster.ready({ regions: ["eu"], nodesPerRegion: 2, partitions: 2, replicas: 1 });
  const keys = ["a", "b", "c", "d", "e", "f"];
  for (const key of keys) cluster.put("eu-1", key, "v");
  apply(cluster, "eu-1", { replicasPerRegion: 2 });
  cluster.waitUntil("it has moved", () => isMoved(cluster));
  const emptied = cluster.node("eu-2");
  cluster.wipe(emptied);
  cluster.start(emptied);
  cluster.waitUntil("it is ready", () => emptied.api.status().state === "READY");
  expect(keys.map((key) => cluster.held("eu-2", key))).toEqual(keys.map(() => ["v"]));
  cluster.stopAll();
});

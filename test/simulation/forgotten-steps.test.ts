/** A replica in doubt may have forgotten that its partition has moved on, so it makes no majority with one that may have missed that. */
import { describe, expect, it, onTestFinished } from "vitest";
import { SimulatedCluster } from "../../src/simulator/index.js";
import { write } from "./lasting.js";
import { change, moveAndWait } from "./moving.js";
import { eu, wired } from "./wiring.js";

const ADD = write("counter", "");
/** The add does not read its counter first, so it comes as far as its acknowledgements. */
const UNREAD = { isOrdered: false } as const;

/** eu-2 was emptied. It has caught up from eu-1, and stays in doubt, because it does not reach eu-3. */
function withDoubt(isPlanned = true) {
  const cluster = SimulatedCluster.ready({ regions: ["eu"], nodesPerRegion: 3, partitions: 1 });
  onTestFinished(() => cluster.stopAll());
  const add = (nodeId: string, level: "ONE" | "QUORUM" | "ALL" = "QUORUM", isSloppy = false) =>
    cluster.execute(cluster.node(nodeId), ADD, { consistency: { level }, isSloppy });
  add("eu-1");
  if (isPlanned) change(cluster, "eu-1", { kind: "stage", edit: { replicasPerRegion: 2 } });
  cluster.cut("eu-2", "eu-3");
  cluster.wipe(cluster.node("eu-2"));
  cluster.start(cluster.node("eu-2"));
  cluster.runFor(10_000);
  expect(cluster.node("eu-2").api.status().partitionsInDoubt).toEqual([0]);
  return { add, cluster };
}

it("a replica whose store went back to before a move makes no quorum with one that has missed the move", () => {
  const { cluster, connect, split } = wired({ regions: ["eu"], nodesPerRegion: 5, waiting: eu(4, 5) });
  const [outdated, forgetful] = [cluster.node("eu-1"), cluster.node("eu-2")];
  cluster.put("eu-1", "k", "old");
  change(cluster, "eu-1", { kind: "stage", edit: { replicasPerRegion: 3 } });
  cluster.runFor(5_000);
  const before = forgetful.host.disk.snapshot();
  cluster.isolate("eu-1");
  cluster.runFor(10_000);
  moveAndWait(cluster, "eu-3", { "eu-1": 0, "eu-4": 1 });
  cluster.runFor(5_000);
  cluster.kill(forgetful);
  forgetful.host.disk.rollback(before, "store");
  split(eu(1, 2));
  connect("eu-1", "eu-2");
  cluster.start(forgetful);
  cluster.runFor(10_000);
  expect(forgetful.api.status().partitionsInDoubt).toEqual([0]);
  expect(forgetful.api.layout.version).toBe(outdated.api.layout.version);
  // The two reach each other, and the present replicas form a quorum without them.
  expect(cluster.execute(outdated, ADD, { consistency: { level: "QUORUM" }, isSloppy: true }).kind).toBe(
    "written",
  );
  expect(cluster.values("eu-3", "k", { consistency: { level: "QUORUM" } })).toEqual(["old"]);
  expect(cluster.execute(outdated, ADD, { consistency: { level: "QUORUM" } })).toMatchObject({
    reason: "QUORUM_UNAVAILABLE",
  });
});

it("a write waits for the third replica, also before its loss is noticed", () => {
  const { add, cluster } = withDoubt();
  expect([add("eu-1").kind, add("eu-1", "ALL").kind]).toEqual(["written", "written"]);
  cluster.isolate("eu-3");
  expect(cluster.execute(cluster.node("eu-1"), ADD, UNREAD)).toMatchObject({
    reason: "QUORUM_TIMEOUT",
    message: expect.stringMatching(/^2 of 2.*loss of data/),
  });
});

it("a retry waits for the third replica, too", () => {
  const { cluster } = withDoubt();
  cluster.isolate("eu-3");
  for (const isRetry of [false, true]) {
    const outcome = cluster.execute(cluster.node("eu-1"), ADD, {
      ...UNREAD,
      requestId: "ab".repeat(16),
      isRetry,
    });
    expect(outcome).toMatchObject({ reason: "QUORUM_TIMEOUT" });
  }
});

it("an acknowledgement does not begin to count when its link ends, nor with the next link", () => {
  const { cluster } = withDoubt();
  cluster.isolate("eu-3");
  const pending = cluster.begin("eu-1", ADD, UNREAD);
  cluster.runFor(50);
  cluster.kill(cluster.node("eu-2"));
  cluster.runFor(1_000);
  cluster.start(cluster.node("eu-2"));
  expect(cluster.waitFor(pending)).toMatchObject({ reason: "QUORUM_TIMEOUT" });
});

it("a write ends when the doubt does", () => {
  const { cluster } = withDoubt();
  cluster.healAll();
  cluster.cut("eu-1", "eu-3");
  const pending = cluster.begin("eu-1", ADD, { timeoutMs: 20_000 });
  expect(cluster.waitFor(pending, 30_000).kind).toBe("written");
});

it("the third replica is reminded of a delta that was lost", () => {
  const { cluster } = withDoubt();
  cluster.messageFaults.disturb(1, 3, { dropDelta: 1 }, 50);
  expect(cluster.execute(cluster.node("eu-1"), ADD, { timeoutMs: 600 }).kind).toBe("written");
});

describe.each(["eu-1", "eu-2"])("without the third replica, %s", (nodeId) => {
  it("refuses a write at a quorum, unless it is sloppy, until that member is removed", () => {
    const { add, cluster } = withDoubt();
    cluster.kill(cluster.node("eu-3"));
    cluster.runFor(5_000);
    expect(add(nodeId)).toMatchObject({ reason: "QUORUM_UNAVAILABLE", metadata: { alive: "1" } });
    expect([add(nodeId, "ONE").kind, add(nodeId, "QUORUM", true).kind]).toEqual(["written", "written"]);
    cluster.node("eu-1").api.removeMember("eu-3", () => undefined);
    cluster.runFor(15_000);
    expect(add(nodeId).kind).toBe("written");
  });

  it("takes it as the first release does, if no change of the layout is known", () => {
    const { add, cluster } = withDoubt(false);
    cluster.kill(cluster.node("eu-3"));
    cluster.runFor(5_000);
    expect(add(nodeId).kind).toBe("written");
    expect(cluster.execute(cluster.node(nodeId), ADD, { isOrdered: true })).toMatchObject({
      reason: "QUORUM_UNAVAILABLE",
    });
  });
});

describe("where one replica is dead, and none has lost data", () => {
  const EACH = { consistency: { level: "EACH_QUORUM" }, timeoutMs: 1_000 } as const;

  function without(nodeId: string): SimulatedCluster {
    const cluster = SimulatedCluster.ready({ regions: ["eu", "us"], nodesPerRegion: 3, partitions: 1 });
    onTestFinished(() => cluster.stopAll());
    cluster.execute(cluster.node("eu-1"), ADD);
    change(cluster, "eu-1", { kind: "stage", edit: { replicasPerRegion: 2 } });
    cluster.runFor(5_000);
    cluster.kill(cluster.node(nodeId));
    cluster.runFor(10_000);
    return cluster;
  }

  it("an acknowledgement still counts when its sender has died", () => {
    const cluster = without("eu-3");
    const pending = cluster.begin("eu-1", ADD, EACH);
    cluster.runFor(20);
    expect(pending.outcome).toBeUndefined();
    cluster.kill(cluster.node("eu-2"));
    expect(cluster.waitFor(pending).kind).toBe("written");
  });

  it.each([false, true])("a write asks for a statement that was lost; it is a retry: %s", (isRetry) => {
    const cluster = without("us-3");
    const options = { ...EACH, requestId: "ab".repeat(16) };
    if (isRetry) cluster.execute(cluster.node("eu-1"), ADD, options);
    cluster.cut("eu-1", "us-2");
    cluster.runFor(10_000);
    cluster.messageFaults.disturb(cluster.node("us-2").member.number, 1, { drop: 1 }, 9_000);
    cluster.healAll();
    cluster.runFor(9_500);
    expect(cluster.execute(cluster.node("eu-1"), ADD, { ...options, isRetry }).kind).toBe("written");
  });
});

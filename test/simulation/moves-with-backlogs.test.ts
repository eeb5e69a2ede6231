/** Moves beside steady requests, while next replicas are many seconds behind or cannot vote. No request may wait for them. */
import { describe, expect, it } from "vitest";
import { getOf, putOf, type SimulatedCluster } from "../../src/simulator/index.js";
import { awaitedMembers } from "../../src/topology/index.js";
import { apply, isMoved, move } from "./moving.js";
import { eu, wired } from "./wiring.js";

const US = ["us-1", "us-2", "us-3"];
const REQUEST_EVERY_MS = 200;
const TIMEOUT_MS = 5_000;
/** Makes 200 KB a second, a fifth of the pace of catch-ups. */
const VALUE = "v".repeat(40_000);

function begin(options: Parameters<typeof wired>[0]) {
  const settings = { catchUpBytesPerSecond: 2 ** 20 };
  const wiring = wired({ regions: ["eu"], nodesPerRegion: 3, settings, ...options });
  wiring.cluster.put("eu-1", "k", "old");
  wiring.cluster.converge();
  return wiring;
}

function fill(cluster: SimulatedCluster): void {
  for (let n = 0; n < 200; n++) cluster.put("eu-1", `a${n}`, VALUE);
}

function expectNoFailureUntilMoved(cluster: SimulatedCluster): void {
  const failures: Record<string, number> = {};
  for (let n = 0; n < 1_500 && !isMoved(cluster); n++) {
    for (const operation of [putOf(`b${n}`, VALUE), getOf("k")])
      cluster.submit(cluster.node("eu-1"), operation, { timeoutMs: TIMEOUT_MS }, (outcome) => {
        if (outcome.kind !== "failed") return;
        const what = `${operation.kind} ${outcome.reason}`;
        failures[what] = (failures[what] ?? 0) + 1;
      });
    cluster.runFor(REQUEST_EVERY_MS);
  }
  expect(isMoved(cluster)).toBe(true);
  cluster.runFor(TIMEOUT_MS);
  expect(failures).toEqual({});
}

describe("newcomers first fetch what was written during their copy", () => {
  it("when the only copy moves", () => {
    const { cluster } = begin({ replicas: 1, waiting: eu(2, 3) });
    fill(cluster);
    move(cluster, "eu-1", { "eu-1": 0, "eu-2": 1 });
    expectNoFailureUntilMoved(cluster);
  });

  it("when one copy becomes two", () => {
    const { cluster } = begin({ replicas: 1 });
    fill(cluster);
    apply(cluster, "eu-1", { replicasPerRegion: 2 });
    expectNoFailureUntilMoved(cluster);
  });
});

describe("replicas that stay first catch up", () => {
  const toTwoCopies = { replicasPerRegion: 2, capacities: new Map([["eu-3", 0]]) };

  function fallBehind({ cluster, split }: ReturnType<typeof begin>, away: readonly string[]): void {
    split(away);
    cluster.runFor(5_000);
    fill(cluster);
    cluster.healAll();
    cluster.runFor(2_000);
  }

  it("when three copies become two after an absence", () => {
    const stage = begin({});
    fallBehind(stage, eu(2));
    apply(stage.cluster, "eu-1", toTwoCopies);
    expectNoFailureUntilMoved(stage.cluster);
  });

  it("when three copies become two after the loss of a disk", () => {
    const { cluster } = begin({});
    fill(cluster);
    cluster.wipe(cluster.node("eu-2"));
    cluster.start(cluster.node("eu-2"));
    cluster.runFor(2_000);
    apply(cluster, "eu-1", toTwoCopies);
    expectNoFailureUntilMoved(cluster);
  });

  it("when the other region is emptied", () => {
    const stage = begin({ regions: ["eu", "us"] });
    fallBehind(stage, US);
    move(stage.cluster, "eu-1", { "eu-1": 0, "eu-2": 0, "eu-3": 0 });
    expectNoFailureUntilMoved(stage.cluster);
  });
});

it("a move takes no quorum from a refilled replica that cannot recall its votes", () => {
  const { cluster, connect } = begin({ nodesPerRegion: 5, waiting: eu(4, 5) });
  for (const id of eu(4, 5)) cluster.cut("eu-2", id);
  cluster.wipe(cluster.node("eu-2"));
  cluster.start(cluster.node("eu-2"));
  cluster.runFor(20_000);
  cluster.isolate("eu-3");
  connect("eu-2", "eu-4");
  cluster.runFor(8_000);
  expect(cluster.values("eu-1", "k")).toEqual(["old"]);
  move(cluster, "eu-1", { "eu-3": 0, "eu-4": 1 });
  cluster.runFor(10_000);
  connect("eu-2", "eu-5");
  cluster.runFor(20_000);
  expect(cluster.get("eu-1", "k")).not.toMatchObject({ kind: "failed" });
  cluster.healAll();
  expectNoFailureUntilMoved(cluster);
});

it("a replica that serves fetches a lost delta without waiting for the pace of copies", () => {
  const { cluster, drop, untilSent } = begin({ replicas: 2, partitions: 64 });
  const keys = Array.from({ length: 1_000 }, (_, n) => `a${n}`);
  for (const key of keys) cluster.put("eu-1", key, VALUE);
  const unmoved = keys.find((key) => !cluster.replicasOf(key).includes("eu-3")) ?? "";
  move(cluster, "eu-1", { "eu-3": 0 });
  for (let n = 0; n < 20; n++) {
    cluster.begin("eu-1", putOf(unmoved, "lost"), { consistency: { level: "ONE" } });
    untilSent("eu-1 eu-2 delta");
    drop("eu-1", "eu-2");
    cluster.runFor(1_000);
    expect(cluster.put("eu-1", unmoved, "next", { timeoutMs: TIMEOUT_MS }).kind).toBe("written");
  }
});

it.each([
  { role: "newcomer", id: "eu-4" },
  { role: "leaving replica", id: "eu-3" },
])("a move ends beside a dead replica although its $role recalls its votes late", ({ id }) => {
  const { cluster, stepAt } = begin({ nodesPerRegion: 5, waiting: eu(4, 5) });
  cluster.cut(id, "eu-5");
  cluster.cut("eu-3", "eu-4");
  cluster.wipe(cluster.node(id));
  cluster.start(cluster.node(id));
  cluster.runFor(20_000);
  cluster.kill(cluster.node("eu-2"));
  cluster.healAll();
  cluster.cut(id, "eu-5");
  cluster.runFor(10_000);
  expect(cluster.values("eu-1", "k")).toEqual(["old"]);
  move(cluster, "eu-1", { "eu-3": 0, "eu-4": 1 });
  cluster.runFor(20_000);
  cluster.healAll();
  cluster.runFor(120_000);
  expect(stepAt("eu-1")).toBeUndefined();
  expect(cluster.values("eu-1", "k")).toEqual(["old"]);
});

it("a move out of a region names the members there that it waits for", () => {
  const { cluster, stepAt } = begin({ regions: ["eu", "us"], nodesPerRegion: 3 });
  const dead = ["us-2", "us-3"].map((id) => cluster.node(id));
  for (const node of dead) cluster.kill(node);
  cluster.runFor(10_000);
  move(cluster, "eu-1", { "us-1": 0, "us-2": 0, "us-3": 0 });
  cluster.runFor(60_000);
  expect(stepAt("eu-1")).toBeDefined();
  const away = dead.map(({ member }) => member.number);
  expect([...awaitedMembers(cluster.view, (member) => !away.includes(member))]).toEqual(away);
});

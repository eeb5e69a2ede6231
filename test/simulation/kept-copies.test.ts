/** Copies that outlast a change of the layout: that of a newcomer which was away, and those of sloppy writes. */
import { describe, expect, it } from "vitest";
import type { SimulatedCluster } from "../../src/simulator/index.js";
import { copiesHeld, hasAllOf } from "./inspected.js";
import { apply, change, isMoved, move, moveAndWait } from "./moving.js";
import { eu, wired } from "./wiring.js";

const ALL = { consistency: { level: "ALL" } } as const;
const ONE = { consistency: { level: "ONE" } } as const;
const LARGE = "v".repeat(100_000);

function begin() {
  const settings = { catchUpBytesPerSecond: 1_000_000 };
  const wiring = wired({ regions: ["eu"], nodesPerRegion: 7, waiting: eu(4, 5, 6, 7), settings });
  wiring.cluster.put("eu-1", "k", "old");
  wiring.cluster.converge();
  return wiring;
}

describe("no write waits for newcomers that have fallen behind after their copy", () => {
  const plan = { "eu-1": 0, "eu-2": 0, "eu-3": 0, "eu-4": 1, "eu-5": 1, "eu-6": 1 };

  /** The move waits for eu-6, while eu-4 and eu-5 make their copies and then miss 10 MB. */
  function fallBehind(cluster: SimulatedCluster): void {
    cluster.isolate("eu-6");
    move(cluster, "eu-1", plan);
    cluster.runFor(10_000);
    for (const id of eu(4, 5)) cluster.isolate(id);
    cluster.runFor(5_000);
    for (let n = 0; n < 100; n++) cluster.put("eu-1", `a${n}`, LARGE);
  }

  function expectPutsUntilMoved(cluster: SimulatedCluster): void {
    cluster.healAll();
    for (let n = 0; n < 600 && !isMoved(cluster); n++) {
      expect(cluster.put("eu-1", "k", `${n}`)).toMatchObject({ kind: "written" });
      cluster.runFor(500);
    }
    expect(isMoved(cluster)).toBe(true);
  }

  it("in the same move", () => {
    const { cluster, connect } = begin();
    fallBehind(cluster);
    connect("eu-6", ...eu(1, 2, 3));
    cluster.runFor(60_000);
    expectPutsUntilMoved(cluster);
  });

  it("in a move whose abort they have missed", () => {
    const { cluster } = begin();
    fallBehind(cluster);
    expect(change(cluster, "eu-1", { kind: "abort" }).kind).toBe("changed");
    move(cluster, "eu-1", { ...plan, "eu-1": 1, "eu-6": 0 });
    expectPutsUntilMoved(cluster);
  });
});

/** eu-1 reaches only eu-7, which keeps the copy of a write for eu-2. */
function writeSloppily({ cluster, connect }: ReturnType<typeof begin>, before = (): void => undefined): void {
  cluster.isolate("eu-1");
  cluster.isolate("eu-7");
  connect("eu-1", "eu-7");
  cluster.runFor(10_000);
  before();
  expect(cluster.put("eu-1", "k", "mine", { isSloppy: true })).toMatchObject({ fallbackAcks: 1 });
}

it.each<Record<string, number>>([
  { "eu-2": 0, "eu-4": 1 },
  { "eu-3": 0, "eu-4": 1 },
])("a fallback does not give its copy back to the author after the move %j", (plan) => {
  const stage = begin();
  const { cluster, connect } = stage;
  writeSloppily(stage);
  moveAndWait(cluster, "eu-2", plan);
  cluster.runFor(10_000);
  connect("eu-7", "eu-5");
  cluster.runFor(20_000);
  cluster.wipe(cluster.node("eu-1"));
  cluster.healAll();
  cluster.start(cluster.node("eu-1"));
  cluster.runFor(60_000);
  expect(cluster.values("eu-4", "k", ALL)).toEqual(["mine"]);
  expect(copiesHeld(cluster)).toBe(0);
});

it.each([false, true])("a former replica hands a copy over; its clock covers it meanwhile: %s", (covers) => {
  const stage = begin();
  const { cluster, connect, stepAt, untilSent, untilStep } = stage;
  writeSloppily(stage, () => {
    for (let n = 0; n < 100; n++) cluster.put("eu-1", `a${n}`, LARGE, ONE);
  });
  const home = cluster.replicasOf("k").find((id) => id !== "eu-1") ?? "";
  const other = home === "eu-2" ? "eu-3" : "eu-2";
  cluster.cut("eu-1", "eu-7");
  move(cluster, other, { [home]: 0, "eu-4": 1 });
  untilStep(home, "both");
  // The home finishes the step `both`, and does not hear of the next one.
  untilSent("eu-4 eu-2 vote-reply");
  untilSent("eu-2 eu-4 vote-request");
  untilSent("eu-4 eu-2 vote-reply");
  cluster.isolate(home);
  cluster.runFor(10_000);
  expect(stepAt(other)).toBe("leave");
  expect(stepAt(home)).toBe("both");
  connect(home, "eu-7");
  cluster.runFor(20_000);
  expect(copiesHeld(cluster)).toBe(0);
  connect(home, "eu-5");
  cluster.runFor(20_000);
  if (covers) connect(home, "eu-1");
  cluster.runFor(40_000);
  expect(hasAllOf(cluster, home, "eu-1")).toBe(covers);
  cluster.wipe(cluster.node("eu-1"));
  cluster.healAll();
  cluster.start(cluster.node("eu-1"));
  cluster.runFor(90_000);
  expect(isMoved(cluster)).toBe(true);
  expect(cluster.values("eu-4", "k", ALL)).toEqual(["mine"]);
});

it("a fallback that has become the only voter beside the author joins its copy", () => {
  const stage = begin();
  const { cluster, connect, untilStep } = stage;
  writeSloppily(stage);
  // The write is lost at its author, and the fallback never meets the replica for which it keeps the copy.
  cluster.wipe(cluster.node("eu-1"));
  cluster.isolate("eu-7");
  connect("eu-1", ...eu(2, 3, 4, 5, 6));
  cluster.start(cluster.node("eu-1"));
  cluster.runFor(30_000);
  const home = cluster.replicasOf("k").find((id) => id !== "eu-1") ?? "";
  cluster.healAll();
  cluster.isolate(home);
  cluster.runFor(20_000);
  const capacities = new Map(Object.entries({ "eu-2": 0, "eu-3": 0, "eu-7": 1 }));
  apply(cluster, "eu-1", { replicasPerRegion: 2, capacities });
  untilStep("eu-7", "leave");
  expect(copiesHeld(cluster)).toBe(1);
  cluster.isolate("eu-1");
  cluster.runFor(10_000);
  expect(copiesHeld(cluster)).toBe(0);
  expect(cluster.values("eu-7", "k", ONE)).toEqual(["mine"]);
  cluster.healAll();
  cluster.runFor(60_000);
  expect(isMoved(cluster)).toBe(true);
  expect(cluster.values("eu-1", "k", ONE)).toEqual(["mine"]);
});

it.each(eu(4, 5))("a sloppy write on three disks outlasts a move and the disks of eu-1 and %s", (lost) => {
  const { cluster, connect, split } = begin();
  split(eu(1, 6, 7));
  cluster.runFor(10_000);
  expect(cluster.put("eu-1", "k", "mine", { ...ALL, isSloppy: true })).toMatchObject({ fallbackAcks: 2 });
  cluster.isolate("eu-1");
  moveAndWait(cluster, "eu-2", { "eu-2": 0, "eu-3": 0, "eu-4": 1, "eu-5": 1 });
  cluster.runFor(10_000);
  cluster.isolate(lost);
  for (const id of eu(6, 7)) connect(id, lost);
  cluster.runFor(20_000);
  expect(cluster.held(lost, "k")).toEqual(["mine"]);
  for (const id of ["eu-1", lost]) cluster.wipe(cluster.node(id));
  cluster.healAll();
  for (const id of ["eu-1", lost]) cluster.start(cluster.node(id));
  cluster.runFor(60_000);
  expect(cluster.values("eu-4", "k", ALL)).toEqual(["mine"]);
  expect(copiesHeld(cluster)).toBe(0);
});

it("a copy whose new replicas are away does not hold up the other copies for its former home", () => {
  const stage = wired({ regions: ["eu"], nodesPerRegion: 7, waiting: eu(4, 5, 6, 7), partitions: 8 });
  const { cluster, connect, split } = stage;
  const keys = Array.from({ length: 40 }, (_, n) => `k${n}`);
  cluster.converge();
  split(eu(1, 6, 7));
  cluster.runFor(10_000);
  for (const key of keys)
    expect(cluster.put("eu-1", key, "mine", { ...ALL, isSloppy: true })).toMatchObject({ fallbackAcks: 2 });
  cluster.isolate("eu-1");
  moveAndWait(cluster, "eu-2", { "eu-4": 1, "eu-5": 1 });
  cluster.runFor(10_000);
  cluster.isolate("eu-2");
  connect("eu-2", ...eu(6, 7));
  cluster.runFor(30_000);
  const { api, member } = cluster.node("eu-2");
  const kept = keys.filter((key) =>
    api.layout.replicaSets[cluster.partitionOf(key)]?.includes(member.number),
  );
  expect(kept.length).toBeGreaterThan(0);
  expect(kept.map((key) => cluster.values("eu-2", key, ONE))).toEqual(kept.map(() => ["mine"]));
});

it("a fallback that is to leave tells for which new replica it waits", () => {
  const stage = begin();
  const { cluster } = stage;
  writeSloppily(stage);
  moveAndWait(cluster, "eu-2", { "eu-2": 0, "eu-3": 0, "eu-4": 1, "eu-5": 1 });
  cluster.runFor(10_000);
  cluster.healAll();
  cluster.isolate("eu-5");
  cluster.runFor(20_000);
  apply(cluster, "eu-4", { leaving: ["eu-7"] });
  cluster.runFor(10_000);
  const { api, ends } = cluster.node("eu-7");
  expect(api.status().copyRecipients).toEqual(["eu-5"]);
  expect(ends).toEqual([]);
  cluster.healAll();
  cluster.waitUntil("it has left", () => ends.length > 0, 60_000);
});

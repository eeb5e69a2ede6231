/** Watches while a partition has holders that count for no level: newcomers in the step `copy`, and former replicas in `leave`. */
import { expect, it } from "vitest";
import { move, moveAndWait } from "./moving.js";
import { WatchReader } from "./watch-reader.js";
import { eu, wired } from "./wiring.js";

const ALL_NEW = { "eu-1": 0, "eu-2": 0, "eu-3": 0, "eu-4": 1, "eu-5": 1, "eu-6": 1 };

function watchedAt(nodeId: string) {
  const wiring = wired({ regions: ["eu"], nodesPerRegion: 7, waiting: eu(4, 5, 6, 7) });
  const reader = new WatchReader(wiring.cluster);
  reader.begin(nodeId);
  wiring.cluster.put("eu-1", "k", "old");
  reader.waitFor({ k: "old" });
  return { ...wiring, reader };
}

it.each(["no move", "copy", "leave"])("a watch that is cut off from the quorum ends: %s", (step) => {
  const { cluster, reader, split, untilStep } = watchedAt("eu-1");
  if (step !== "no move") {
    move(cluster, "eu-2", { "eu-1": 0, "eu-4": 1 });
    for (const id of eu(1, 2, 3, 4)) untilStep(id, step);
  }
  split(eu(1, 4));
  cluster.runFor(5_000);
  expect(cluster.put("eu-2", "k", "new")).toMatchObject({ kind: "written" });
  cluster.runFor(120_000);
  expect(reader.shown.get("k")).toBe("old");
  expect(reader.failure?.reason).toBe("QUORUM_UNAVAILABLE");
});

it("a watch goes on with a quorum while the newcomers are away", () => {
  const { cluster, reader, split } = watchedAt("eu-1");
  move(cluster, "eu-1", ALL_NEW);
  split(eu(3, 4, 5, 6));
  cluster.runFor(20_000);
  expect(cluster.put("eu-1", "k", "new")).toMatchObject({ kind: "written" });
  reader.waitFor({ k: "new" });
});

it("a watch goes on with a quorum while the former replicas are away", () => {
  const { cluster, reader, split } = watchedAt("eu-4");
  moveAndWait(cluster, "eu-4", ALL_NEW);
  split(eu(1, 2, 3, 6));
  cluster.runFor(20_000);
  expect(cluster.put("eu-4", "k", "new")).toMatchObject({ kind: "written" });
  reader.waitFor({ k: "new" });
});

it("a token is good in a region that still copies the partition", () => {
  const waiting = ["us-1", "us-2", "us-3"];
  const settings = { catchUpBytesPerSecond: 200_000 };
  const { cluster, stepAt, untilStep } = wired({
    regions: ["eu", "us"],
    nodesPerRegion: 3,
    waiting,
    settings,
  });
  for (let n = 0; n < 100; n++) cluster.put("eu-1", `a${n}`, "v".repeat(100_000));
  const reader = new WatchReader(cluster);
  reader.begin("us-1");
  move(cluster, "eu-1", { "us-1": 1, "us-2": 1, "us-3": 1 });
  untilStep("us-2", "copy");
  reader.begin("us-2", reader.token);
  expect(cluster.put("us-2", "k", "new")).toMatchObject({ kind: "written" });
  expect(cluster.values("us-2", "k")).toEqual(["new"]);
  reader.waitFor({ k: "new" });
  expect(stepAt("us-2")).toBe("copy");
});

it("a watch does not stand still with a newcomer whose disk has become nearly full", () => {
  const { cluster, reader, stepAt } = watchedAt("eu-1");
  // The move waits for eu-6, while eu-4 makes its copy.
  cluster.isolate("eu-6");
  move(cluster, "eu-1", ALL_NEW);
  cluster.runFor(10_000);
  cluster.node("eu-4").api.setDiskLow(true);
  cluster.healAll();
  cluster.runFor(5_000);
  reader.begin("eu-4", reader.token);
  expect(cluster.put("eu-4", "k", "new")).toMatchObject({ kind: "written" });
  expect(cluster.values("eu-4", "k")).toEqual(["new"]);
  expect(stepAt("eu-4")).toBe("copy");
  reader.waitFor({ k: "new" }, 120_000);
});

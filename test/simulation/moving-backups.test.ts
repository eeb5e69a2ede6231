/** A backup whose survey of clocks begins under one layout, and ends under another. */
import { expect, it } from "vitest";
import { move } from "./moving.js";
import { beginBackup } from "./partial-replicas.js";
import { eu, wired } from "./wiring.js";

it("a backup does not go by what the new replicas had said before they took over", () => {
  const stage = wired({ regions: ["eu"], nodesPerRegion: 7, waiting: eu(4, 5, 6, 7) });
  const { cluster, clog, stepAt, untilSent } = stage;
  cluster.put("eu-1", "k", "old");
  cluster.converge();
  move(cluster, "eu-1", { "eu-1": 0, "eu-2": 0, "eu-3": 0, "eu-4": 1, "eu-5": 1, "eu-6": 1 });
  cluster.runFor(20);
  // The newcomers have their copies. The last write of the step `copy` reaches them late, and eu-3 not at all.
  untilSent("eu-1 eu-2 vote-request");
  for (const holder of eu(1, 2)) {
    cluster.cut(holder, "eu-3");
    for (const newcomer of eu(4, 5, 6)) clog(holder, newcomer, 100);
  }
  clog("eu-7", "eu-1", 100);
  clog("eu-7", "eu-2", 100);
  expect(cluster.put("eu-1", "k", "new")).toMatchObject({ kind: "written" });
  const backup = beginBackup(cluster, "eu-3");
  cluster.runFor(20);
  // The newcomers have told their clocks. eu-3 still waits for the other two, and gets the layouts from eu-7.
  for (const newcomer of eu(4, 5, 6)) cluster.cut("eu-3", newcomer);
  const saved = backup(10_000);
  expect(stepAt("eu-3")).toBe("leave");
  expect(["new", "NOT_READY"]).toContain(saved);
});

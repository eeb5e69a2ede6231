/** A node that is removed in the middle of a catch-up may be the last one that knows of the removals which the catch-up has brought. */
import { expect, it } from "vitest";
import { change } from "./moving.js";
import { ALL, clusterOf, cutOffUs, fetchPage, fill } from "./partial-replicas.js";

it("a quarantine has the removals that an unfinished catch-up has brought, and no row that was still to come", () => {
  const cluster = clusterOf(["eu", "us"], 2);
  const multi = { type: "multi" } as const;
  cluster.put("eu-2", "removed", "v", { ...multi, ...ALL });
  cluster.runFor(10_000);
  cutOffUs(cluster);
  cluster.delete("us-1", "removed", multi);
  cluster.put("us-1", "hot", "1");
  fill(cluster, "us-1");
  // The row comes with the last of its log entries.
  cluster.put("us-1", "hot", "2");
  fetchPage(cluster, "eu-1");
  const node = cluster.node("eu-1");
  for (const lost of [node, ...cluster.inRegion("us")]) cluster.kill(lost);
  cluster.runFor(8_000);
  const nodeIds = ["eu-1", "us-1", "us-2"];
  expect(change(cluster, "eu-2", { kind: "give-up", nodeIds }).kind).toBe("changed");
  cluster.start(node);
  cluster.runFor(5_000);
  const deleted: string[] = [];
  let isDone = false;
  node.api.unreplicated(
    (writes, next) => {
      for (const { key, state } of writes) if (state.kind === "deleted") deleted.push(key.toString());
      next();
    },
    () => {
      isDone = true;
    },
  );
  cluster.waitUntil("the quarantine is whole", () => isDone);
  expect(deleted).toEqual(["removed"]);
});

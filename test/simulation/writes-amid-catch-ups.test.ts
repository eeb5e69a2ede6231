/** A region is cut off in the middle of a catch-up. Some of its rows are far ahead of its clocks, and writes must not be misled by them. */
import { expect, it, onTestFinished } from "vitest";
import { DataType } from "../../src/crdt/index.js";
import type { Action, KeyWrite } from "../../src/replication/index.js";
import { withKnobs } from "../../src/runtime/index.js";
import { putOf, SimulatedCluster } from "../../src/simulator/index.js";

/** Lets us write while it is cut off, and cuts it off again once eu has got so many rows. */
function amidCatchUp(rows: number, write: (cluster: SimulatedCluster) => void): SimulatedCluster {
  const settings = { catchUpPageBytes: 2_000 };
  const cluster = SimulatedCluster.ready({
    regions: ["eu", "us"],
    nodesPerRegion: 2,
    partitions: 1,
    settings,
  });
  onTestFinished(() => cluster.stopAll());
  cluster.cutRegions("eu", "us");
  cluster.runFor(6_000);
  write(cluster);
  cluster.healAll();
  cluster.waitUntil("rows have come", () => cluster.counter("eu-1", "catch_up_rows") >= rows);
  cluster.cutRegions("eu", "us");
  cluster.runFor(100);
  return cluster;
}

function fill(cluster: SimulatedCluster): void {
  for (let at = 0; at < 20; at++) cluster.put("us-1", `k${at}`, "x".repeat(500));
}

it("a batch does not take a value that has not come yet for deleted, because another of its rows is ahead", () => {
  const writes: KeyWrite[] = [];
  const cluster = amidCatchUp(1, (both) => {
    both.put("us-1", "{t}first", "1");
    fill(both);
    both.put("us-1", "{t}last", "1");
    for (const key of ["{t}first", "{t}last"]) {
      const read = both.get("us-1", key);
      const put = putOf(key, "2", "register", read.kind === "read" ? read.context : undefined);
      if (put.kind === "put") writes.push({ ...put, condition: "unchanged" });
    }
  });
  expect([cluster.held("eu-1", "{t}first"), cluster.held("eu-1", "{t}last")]).toEqual([["1"], []]);
  expect(cluster.execute(cluster.node("eu-1"), { kind: "batch", writes })).toMatchObject({ kind: "written" });
});

it("members that came and went do not count among the rows that a batch may clear", () => {
  const address = { type: DataType.set, bucket: "b", key: Buffer.from("set") };
  const update = (action: Action): KeyWrite => ({ kind: "update", address, changes: [{ path: [], action }] });
  const members = Array.from({ length: 10 }, (_, at) => Buffer.from(`m${at}`));
  const cluster = amidCatchUp(members.length, (both) => {
    both.execute(both.node("us-1"), update({ kind: "add-members", members }));
    both.execute(both.node("us-1"), update({ kind: "remove-members", members: members.slice(1) }));
    fill(both);
  });
  const batch = { kind: "batch", writes: [update({ kind: "clear" })] } as const;
  const outcome = withKnobs({ "clear-page-rows": 3 }, () => cluster.execute(cluster.node("eu-1"), batch));
  expect(outcome).toMatchObject({ kind: "written" });
});

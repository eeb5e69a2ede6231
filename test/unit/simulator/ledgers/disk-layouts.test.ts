/** What the simulator notes about the layouts that nodes store. */
import { expect, it } from "vitest";
import { sealRecord } from "../../../../src/codec/index.js";
import { DiskLayouts } from "../../../../src/simulator/ledgers/disk-layouts.js";
import { metaKey } from "../../../../src/storage/index.js";
import { encodeLayout, type Layout } from "../../../../src/topology/index.js";
import { layoutOf } from "./layouts.js";

const KEY = metaKey("layout");

function after(...stored: readonly Layout[]) {
  const steps: [number, number][] = [];
  const layouts = new DiskLayouts((previous, next) => steps.push([previous.version, next.version]));
  for (const [node, layout] of stored.entries())
    layouts.batchWritten(node + 1, [
      { key: KEY, value: sealRecord(KEY, (writer) => writer.bytes(encodeLayout(layout))) },
    ]);
  return { layouts, steps };
}

it("tells of each later layout once, whoever stores an earlier one afterwards", () => {
  const [first, second] = [layoutOf(1, ["a"]), layoutOf(2, ["a", "b"])];
  const { layouts, steps } = after(first, second, first, second);
  expect(steps).toEqual([[1, 2]]);
  expect(layouts.latest?.version).toBe(2);
  expect(layouts.wrong).toEqual([]);
});

it("finds a second layout of a version", () => {
  const { layouts } = after(layoutOf(2, ["a"]), layoutOf(2, ["a", "b"]));
  expect(layouts.wrong).toEqual([expect.stringContaining("node 2 stores a second layout of version 2")]);
});

it("finds a number that another node had", () => {
  const { layouts } = after(layoutOf(1, ["a", "b"]), layoutOf(2, ["a"]), layoutOf(3, ["a", "c"]));
  expect(layouts.wrong).toEqual(["layout 3 gives number 2 of b to c"]);
});

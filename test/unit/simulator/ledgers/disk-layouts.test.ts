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
  for (const layout of stored) store(layouts, 1, layout);
  return { layouts, steps };
}

function store(layouts: DiskLayouts, node: number, layout: Layout): void {
  const value = sealRecord(KEY, (writer) => writer.bytes(encodeLayout(layout)));
  layouts.batchWritten(node, [{ key: KEY, value }]);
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
  expect(layouts.wrong).toEqual([expect.stringContaining("node 1 stores a second layout of version 2")]);
});

it("finds a number that another node had", () => {
  const { layouts } = after(layoutOf(1, ["a", "b"]), layoutOf(2, ["a"]), layoutOf(3, ["a", "c"]));
  expect(layouts.wrong).toEqual(["layout 3 gives number 2 of b to c"]);
});

it("finds a node that stores a layout without itself, though a member has stored it before", () => {
  const layout = layoutOf(2, ["a"]);
  const { layouts } = after(layout);
  store(layouts, 2, layout);
  expect(layouts.wrong).toEqual(["node 2 stores layout 2, of which it is no member"]);
});

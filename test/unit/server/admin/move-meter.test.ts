/** What a node can tell of a move by the layouts that it sees. */
import { expect, it } from "vitest";
import { MoveMeter } from "../../../../src/server/admin/move-meter.js";
import {
  abortChange,
  advanceMoves,
  applyChange,
  createLayout,
  type Layout,
  stageChange,
} from "../../../../src/topology/index.js";
import { member } from "../../topology/clusters.js";

/** All eight partitions are to go from one node to the other. */
function handingOver(layout: Layout, from: string, to: string): Layout {
  return stageChange(layout, { capacities: new Map(Object.entries({ [from]: 0, [to]: 1 })) });
}

const members = [member(1), member(2, { capacity: 0 })];
const FIRST = createLayout({ clusterId: "test", partitionCount: 8, replicasPerRegion: 1, members });
const PLANNED = handingOver(FIRST, "n1", "n2");
const BEGUN = applyChange(PLANNED);

/** The partitions below `end` take so many steps. */
function stepped(layout: Layout, end: number, steps = 3): Layout {
  const next = advanceMoves(layout, ({ partition }) => partition < end) ?? layout;
  return steps === 1 ? next : stepped(next, end, steps - 1);
}

/** Of a node that starts with a layout at 0 s. The function gives it a layout at a second, and asks it then. */
function nodeWith(layout: Layout) {
  const node = { layout };
  const meter = new MoveMeter(node);
  meter.look(0);
  return (seconds: number, next = node.layout) => {
    node.layout = next;
    return meter.progress(seconds * 1_000);
  };
}

it("counts what is done, and tells rate and time left once a step has ended", () => {
  const at = nodeWith(PLANNED);
  expect(at(5)).toBeUndefined();
  at(10, BEGUN);
  expect(at(12)).toEqual({ partitions: 8, partitionsDone: 0, sinceStepMs: 2_000 });
  expect(at(30, stepped(BEGUN, 2))).toEqual({
    ...{ partitions: 8, partitionsDone: 2 },
    ...{ partitionsPerSecond: 0.1, leftMs: 60_000, sinceStepMs: 0 },
  });
  expect(at(40, stepped(BEGUN, 8))).toBeUndefined();
});

it("takes the copy for most of the work", () => {
  const at = nodeWith(PLANNED);
  at(10, BEGUN);
  expect(at(50, stepped(BEGUN, 8, 1))).toMatchObject({ partitionsDone: 0, leftMs: 10_000 });
});

it("promises ever less while no step ends, and then nothing", () => {
  const at = nodeWith(PLANNED);
  const some = stepped(BEGUN, 2);
  at(10, BEGUN);
  at(30, some);
  // A plan makes another layout, and is no step.
  expect(at(50, stageChange(some, { replicasPerRegion: 2 }))).toMatchObject({ leftMs: 120_000 });
  expect(at(91)).toEqual({ partitions: 8, partitionsDone: 2, partitionsPerSecond: 0, sinceStepMs: 61_000 });
});

it("does not take large partitions for a standstill", () => {
  const at = nodeWith(PLANNED);
  at(10, BEGUN);
  at(610, stepped(BEGUN, 2));
  expect(at(1_210)?.leftMs).toBeCloseTo(3_600_000, -1);
  expect(at(1_811)?.leftMs).toBeUndefined();
});

it("goes by the recent rate", () => {
  const at = nodeWith(PLANNED);
  const slow = stepped(BEGUN, 1);
  at(10, BEGUN);
  at(1_000, slow);
  expect(at(1_125, stepped(slow, 6))?.partitionsPerSecond).toBeCloseTo(5 / 125);
});

it("knows no total after a restart in the middle, and measures anew", () => {
  const stored = stepped(BEGUN, 1);
  const learned = stepped(stored, 4);
  const later = stepped(learned, 5);
  const at = nodeWith(stored);
  expect(at(1, learned)).toEqual({ sinceStepMs: 0 });
  expect(at(6, later)).toEqual({ sinceStepMs: 0 });
  expect(at(16, stepped(later, 6))).toEqual({ partitionsPerSecond: 0.1, leftMs: 20_000, sinceStepMs: 0 });
});

it("knows the total after a restart if no partition can have been done", () => {
  const at = nodeWith(stepped(BEGUN, 2, 2));
  expect(at(1, stepped(BEGUN, 4))).toMatchObject({ partitions: 8, partitionsDone: 4 });
});

it("knows the total of a change whose first layouts passed between two looks", () => {
  expect(nodeWith(PLANNED)(10, stepped(BEGUN, 8, 2))?.partitions).toBe(8);
  expect(nodeWith(PLANNED)(10, stepped(stepped(BEGUN, 8, 2), 1, 1))?.partitions).toBeUndefined();
});

it("does not count as done what an abort has dropped", () => {
  const at = nodeWith(PLANNED);
  const some = stepped(BEGUN, 2, 2);
  at(10, BEGUN);
  at(20, some);
  expect(at(21, abortChange(some))).toEqual({ partitions: 2, partitionsDone: 0, sinceStepMs: 0 });
});

it("does not take the next change for the one whose end it has missed", () => {
  const at = nodeWith(PLANNED);
  at(10, BEGUN);
  const back = applyChange(handingOver(stepped(BEGUN, 8), "n2", "n1"));
  expect(at(90, stepped(back, 2))).toEqual({ sinceStepMs: 0 });
});

/** The number of replicas that the reply to a write reports, while its partition moves. */
import { expect, it } from "vitest";
import { QuorumTracker } from "../../../../src/replication/operations/quorum.js";
import { acksReceived } from "../../../../src/replication/writes/acks-received.js";
import { type Move, viewOf } from "../../../../src/topology/index.js";
import { layoutOf } from "../../topology/plans.js";

/** Members 1 to 3 are the present replicas. The level needs one of `asked`, and members 1 and 4 have acknowledged the write. */
function countDuring(move: Pick<Move, "step" | "replicas"> | undefined, asked = [1, 2, 3]): number {
  const moves = move === undefined ? [] : [{ partition: 0, since: 1, ...move }];
  const view = viewOf({ ...layoutOf(4, 3, 1), replicaSets: [[1, 2, 3]], moves });
  const tracker = new QuorumTracker([{ members: asked, count: 1 }]);
  tracker.succeed(1);
  tracker.succeed(4);
  return acksReceived(view, 0, tracker);
}

it("leaves out a next replica that is being filled", () => {
  expect(countDuring({ step: "copy", replicas: [1, 2, 4] })).toBe(1);
});

it("leaves out a next replica whose move was aborted after it had acknowledged", () => {
  expect(countDuring(undefined)).toBe(1);
});

it("counts a next replica once levels count in both sets", () => {
  expect(countDuring({ step: "both", replicas: [1, 2, 4] })).toBe(2);
});

it("leaves out a former replica, which may drop its copy without handing the write over", () => {
  expect(countDuring({ step: "leave", replicas: [1, 2, 4] })).toBe(1);
});

it("counts the replicas of a level that the present layout is too small for", () => {
  expect(countDuring(undefined, [1, 2, 3, 4])).toBe(2);
});

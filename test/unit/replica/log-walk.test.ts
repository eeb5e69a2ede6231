import { describe, expect, it } from "vitest";
import { type Actor, actorOf, VersionVector } from "../../../src/causality/index.js";
import { walkLog } from "../../../src/replica/log-walk.js";
import { A, B, C, clockOf } from "../crdt/row-builders.js";
import { ReplicaFixture, rowKeyOf } from "./replica-fixture.js";

const D = actorOf(4, 1);

/** A replica whose clock is at 5 for each of the actors, and whose log has only these of their counters. */
function withEntries(...logs: readonly (readonly [Actor, readonly number[]])[]): ReplicaFixture {
  const f = new ReplicaFixture();
  const entry = { rowKey: rowKeyOf("k"), requestId: undefined, following: 0, hlc: 9n };
  for (const [actor, counters] of logs)
    f.replica.addPointers(counters.map((counter) => ({ actor, counter, entry })));
  f.replica.adopt(VersionVector.from(logs.map(([actor]) => [actor, 5] as const)), undefined);
  return f;
}

function walk({ replica }: ReplicaFixture, position: VersionVector, most = 100) {
  const taken: [Actor, number][] = [];
  const end = walkLog(replica, position, replica.clock, (actor, counter) => {
    if (taken.length === most) return false;
    taken.push([actor, counter]);
    return true;
  });
  return { end, taken, position: position.entries() };
}

const WHOLE = [1, 2, 3, 4, 5];

describe("a walk through the log", () => {
  it("stops before a dot that is declined, with a position that covers exactly what was taken", () => {
    const f = withEntries([A, WHOLE], [B, WHOLE]);
    expect(walk(f, clockOf([A, 3]), 3)).toEqual({
      end: "stopped",
      taken: [
        [A, 4],
        [A, 5],
        [B, 1],
      ],
      position: [
        [A, 5],
        [B, 1],
      ],
    });
  });

  it("takes nothing if the position is below the floor of any actor, and begins right at the floor", () => {
    const f = withEntries([A, WHOLE], [B, WHOLE]);
    f.replica.raiseFloor(B, 4);
    expect(walk(f, clockOf([A, 4], [B, 3]))).toMatchObject({ end: "below-floor", taken: [] });
    expect(walk(f, clockOf([A, 4], [B, 4]))).toMatchObject({
      end: "all-taken",
      taken: [
        [A, 5],
        [B, 5],
      ],
    });
  });

  it("does not mind the floor of an actor of which the position lacks nothing", () => {
    const f = withEntries([A, WHOLE], [B, WHOLE]);
    f.replica.raiseFloor(B, 8);
    expect(walk(f, clockOf([A, 4], [B, 5]))).toMatchObject({ end: "all-taken", taken: [[A, 5]] });
  });

  it("ends at a missing entry, and raises the floor of each actor to the last entry that the position needs in vain", () => {
    const f = withEntries([A, [1, 3, 5]], [B, [1, 2, 3, 4]], [C, [1, 3, 4, 5]], [D, [2, 3, 4, 5]]);
    expect(walk(f, clockOf([C, 2]))).toMatchObject({ end: "below-floor", taken: [[A, 1]] });
    expect(f.replica.floor.entries()).toEqual([
      [A, 4],
      [B, 5],
      [D, 1],
    ]);
  });
});

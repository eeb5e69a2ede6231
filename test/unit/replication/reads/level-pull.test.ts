/** What a write fetches from the replicas of its level before it is compiled. */
import { expect, it, vi } from "vitest";
import { VersionVector } from "../../../../src/causality/index.js";
import { DataType } from "../../../../src/crdt/index.js";
import { newDoubt } from "../../../../src/replica/index.js";
import type { KeyWrite } from "../../../../src/replication/index.js";
import { Lab } from "../lab.js";
import { keyOf, membersOf, sentBy, updateOf, verdictOf } from "../lab-steps.js";

function removal(count: number): KeyWrite {
  return updateOf(DataType.set, { kind: "remove-members", members: membersOf(count) });
}

function clearOfParts(count: number): KeyWrite {
  const changes = membersOf(count).map((part) => ({ path: [part], action: { kind: "clear" } as const }));
  return { kind: "update", address: keyOf(DataType.map), changes };
}

it.each([
  ["rows", "read-request", removal(100)],
  ["ranges", "range-request", clearOfParts(100)],
] as const)("reads some %s at a time, and fails once when none is answered", (_, type, write) => {
  const lab = new Lab({ eu: 2 });
  lab.loses = () => true;
  const pending = lab.begin(1, write);
  lab.runFor(2_000);
  expect(sentBy(lab, 1, type).length).toBeGreaterThan(1);
  expect(sentBy(lab, 1, type).length).toBeLessThan(100);
  expect(verdictOf(pending.outcome)).toBe("QUORUM_TIMEOUT");
});

it("reads the most rows that a write may name where every answer comes at once", () => {
  const lab = new Lab({ eu: 1 });
  expect(verdictOf(lab.execute(1, removal(1_000), { session: new VersionVector() }))).toBe("written");
});

it.each([
  ["rows", removal(3)],
  ["ranges", updateOf(DataType.set, { kind: "clear" })],
])("refuses a write whose %s a full sync has yet to bring", (_, write) => {
  const lab = new Lab({ eu: 3 });
  lab.loses = ({ type }, _from, to) => type === "delta" && to === 1;
  lab.execute(2, updateOf(DataType.set, { kind: "add-members", members: membersOf(3) }));
  const { replica } = lab.node(1);
  replica.setDoubt({ ...newDoubt("empty"), hasCaughtUp: true });
  vi.spyOn(replica.rows, "refusesRepair").mockReturnValue(true);
  const pending = lab.begin(1, write);
  lab.runFor(200);
  expect(pending.outcome).toMatchObject({
    reason: "NOT_READY",
    message: expect.stringContaining("still fetching"),
  });
  expect(replica.clock.size).toBe(0);
});

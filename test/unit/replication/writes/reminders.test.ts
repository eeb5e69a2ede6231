import { expect, it, vi } from "vitest";
import { FEATURES } from "../../../../src/codec/index.js";
import { putOf } from "../../../../src/simulator/index.js";
import { Lab } from "../lab.js";

const ALL = { consistency: { level: "ALL" }, timeoutMs: 4_000 } as const;

function reminded(lab: Lab): number[] {
  return lab.node(1).sent.flatMap(({ message, to }) => (message.type === "reminder" ? [to] : []));
}

function withoutAcksOf(members: readonly number[], lab = new Lab({ eu: 3 })): Lab {
  lab.loses = ({ type }, from) => type === "ack" && members.includes(from);
  return lab;
}

it("gets a lost acknowledgement again, with one reminder for all writes of a partition", () => {
  const lab = withoutAcksOf([3]);
  const puts = ["a", "b", "c"].map((key) => lab.begin(1, putOf(key, "v"), ALL));
  lab.runFor(100);
  lab.loses = () => false;
  lab.runFor(900);
  expect(puts.map(({ outcome }) => outcome?.kind)).toEqual(["written", "written", "written"]);
  expect(reminded(lab)).toEqual([3]);
});

it("gets no acknowledgement for a write that is not on the disk of the replica yet", () => {
  const lab = new Lab({ eu: 3 });
  lab.node(3).host.disk.slowFactor = 100_000;
  expect(lab.execute(1, putOf("k", "v"), ALL)).toMatchObject({ reason: "QUORUM_TIMEOUT" });
  expect(reminded(lab)).toContain(3);
});

it("reminds only the replicas of regions that have too few acknowledgements", () => {
  const lab = new Lab({ eu: 3, us: 3 });
  const behindRelay = lab.view.replicasIn(0, "us").slice(1);
  withoutAcksOf([3, ...behindRelay], lab);
  lab.execute(1, putOf("k", "v"), { consistency: { level: "EACH_QUORUM" } });
  expect(new Set(reminded(lab))).toEqual(new Set(behindRelay));
});

it("reminds no older build", () => {
  const lab = withoutAcksOf([3]);
  vi.spyOn(lab.node(1).environment.liveness, "featuresOf").mockReturnValue(FEATURES.reminders - 1);
  expect(lab.execute(1, putOf("k", "v"), ALL)).toMatchObject({ reason: "QUORUM_TIMEOUT" });
  expect(reminded(lab)).toEqual([]);
});

it.each([
  ["only the relay while it is heard", 0, false, 1],
  ["the replicas behind a relay that has fallen silent", 1_000, false, 3],
  ["only the relay while a long frame of it arrives", 1_000, true, 1],
])("reminds %s", (_, silentMs, isReceiving, count) => {
  const lab = withoutAcksOf([4, 5, 6], new Lab({ eu: 3, us: 3 }));
  const [relay] = lab.view.replicasIn(0, "us");
  const { links, liveness } = lab.node(1).environment;
  vi.spyOn(liveness, "health").mockImplementation((member) => ({
    silentMs: member === relay ? silentMs : 0,
  }));
  vi.spyOn(links, "isReceiving").mockReturnValue(isReceiving);
  lab.execute(1, putOf("k", "v"), ALL);
  expect(reminded(lab)).toContain(relay);
  expect(new Set(reminded(lab)).size).toBe(count);
});

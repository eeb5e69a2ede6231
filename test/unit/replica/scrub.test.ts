import { describe, expect, it, vi } from "vitest";
import { PartitionSketch, scrub } from "../../../src/replica/index.js";
import { withKnobs } from "../../../src/runtime/index.js";
import { expirationKey } from "../../../src/storage/index.js";
import { PARTITION, ReplicaFixture, rowKeyOf } from "./replica-fixture.js";
import { failNextScan, keysOfKind } from "./replica-probes.js";

const ROW_KEYS = ["a", "b", "c", "d", "e"].map((name) => rowKeyOf(name));

function withRows(): ReplicaFixture {
  const f = new ReplicaFixture();
  for (const rowKey of ROW_KEYS) f.put(rowKey);
  f.settle();
  return f;
}

/** Scrubs in pages of two rows, and returns the calls of the hooks. `inFirstPause` runs after the first page. */
function callsOfScrub(f: ReplicaFixture, inFirstPause: () => void = () => undefined): string[] {
  const calls: string[] = [];
  withKnobs({ "scrub-page-rows": 2 }, () => {
    scrub(f.replica, {
      pause: (next) => {
        if (calls.push("pause") === 1) inFirstPause();
        next();
      },
      done: (wasWrong) => calls.push(wasWrong ? "was wrong" : "done"),
    });
    f.settle();
  });
  return calls;
}

describe("a scrub", () => {
  it("pauses after each full page", () => {
    expect(callsOfScrub(withRows())).toEqual(["pause", "pause", "done"]);
  });

  it("lists few keys at a time once it has met large rows", () => {
    const f = new ReplicaFixture();
    for (let row = 0; row < 20; row++) f.put(rowKeyOf(`k${row}`), Buffer.alloc(300_000));
    f.settle();
    const scans = vi.spyOn(f.commit, "scanKeys");
    scrub(f.replica, { pause: (next) => next(), done: () => undefined });
    f.settle();
    expect(scans.mock.calls.map(([, limit]) => limit)).toEqual([128, ...Array(19).fill(2)]);
  });

  it("begins again when a row that it has passed becomes unreadable, and ends with a sketch of all rows", () => {
    const f = withRows();
    const { sketch } = f.replica;
    expect(callsOfScrub(f, () => sketch.markUnreadable(rowKeyOf("b"))).at(-1)).toBe("done");
    const whole = new PartitionSketch(sketch.items, "empty");
    for (const rowKey of ROW_KEYS) whole.replace(rowKey, [], f.live(rowKey));
    expect([sketch.isReady, sketch.check]).toEqual([true, whole.check]);
  });

  it("does not end, and leaves the sketch unknown, if the disk cannot be read", () => {
    const f = withRows();
    expect(callsOfScrub(f, () => failNextScan(f))).toEqual(["pause"]);
    expect(f.replica.sketch.isReady).toBe(false);
  });

  it("writes the entry of an expiring row again that the index has lost", () => {
    const f = withRows();
    const key = expirationKey(PARTITION, 5_000, rowKeyOf("brief"));
    f.put(rowKeyOf("brief"), "v", undefined, 5_000);
    f.commit.write(key, undefined);
    f.settle();
    callsOfScrub(f);
    expect(keysOfKind(f, "x")).toEqual([key]);
  });
});

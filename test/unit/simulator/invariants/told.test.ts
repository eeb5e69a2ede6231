/** What nodes tell each other, beside what is on their disks, and when writes arrive. */
import { describe, expect, it } from "vitest";
import { actorOf, Context, type Dot, hlcAt, VersionVector } from "../../../../src/causality/index.js";
import { appendMessage, beginFrame, type Message } from "../../../../src/codec/index.js";
import { checkArrivals } from "../../../../src/simulator/invariants/arrivals.js";
import { checkTold } from "../../../../src/simulator/invariants/durability.js";
import { checkHintsCover } from "../../../../src/simulator/invariants/hints.js";
import { checkStampAboveHeard } from "../../../../src/simulator/invariants/stamps.js";
import { Arrivals } from "../../../../src/simulator/ledgers/arrivals.js";
import { ToldWatch } from "../../../../src/simulator/ledgers/told-watch.js";

const ONE = actorOf(1, 1);
const STAMP = hlcAt(1_000);

function frameOf(message: Message): Buffer {
  const frame = beginFrame();
  appendMessage(frame, message);
  return frame.take();
}

const acknowledged = (counter: number): Buffer =>
  frameOf({ type: "ack", hlc: STAMP, entries: [{ partition: 0, actor: ONE, counter }] });

const told = (counter: number): Buffer =>
  frameOf({
    type: "clock",
    partition: 0,
    hlc: STAMP,
    clock: VersionVector.from([[ONE, counter]]),
    isInDoubt: false,
    view: 1,
    orphans: undefined,
  });

/** Every disk has two dots. */
function watch(api: () => object = () => SOME): ToldWatch {
  const clocks = {
    hasHeld: (_node: number, _partition: number, { counter }: Dot) => counter <= 2,
    told: () => undefined,
    isAnyLost: false,
  };
  return new ToldWatch(clocks, () => ({ api: api(), wallMs: () => 0 }));
}

const SOME = {};

describe("(k) what a node tells another one that it has", () => {
  it.each([
    ["acknowledges", acknowledged],
    ["tells that it has", told],
  ])("is on its disk, where it %s it", (does, frame) => {
    const watched = watch();
    watched.frameDelivered(2, 1, frame(2));
    expect(() => checkTold(watched)).not.toThrow();
    watched.frameDelivered(2, 1, frame(3));
    expect(() => checkTold(watched)).toThrow(
      `node 2 ${does} 1.1:3 of partition 0, which was never on its disk`,
    );
  });
});

it("(k) the answer to a read has only dots that its clock covers, or that are marked as ahead", () => {
  const watched = watch();
  const answer = (counter: number): void => {
    const body = {
      kind: "row",
      live: [
        {
          actor: ONE,
          counter,
          payload: { isTombstone: false, encoding: 0, expiresAtMs: 0, data: Buffer.of(1), hlc: STAMP },
        },
      ],
      ahead: Context.ofDots([{ actor: ONE, counter: 4 }]),
      clock: VersionVector.from([[ONE, 2]]),
      isTouchedBeyond: false,
    } as const;
    watched.frameDelivered(2, 1, frameOf({ type: "read-reply", id: 1, body }));
  };
  for (const counter of [2, 4]) answer(counter);
  expect(() => checkTold(watched)).not.toThrow();
  answer(3);
  expect(() => checkTold(watched)).toThrow("node 2 answers a read with 1.1:3");
});

describe("(l) a stamp", () => {
  it("lies above what the present process of its node was told", () => {
    let process = {};
    const watched = watch(() => process);
    watched.frameDelivered(2, 1, told(1));
    expect(watched.heardBy(2)).toBe(0n);
    expect(() => checkStampAboveHeard(STAMP + 1n, watched.heardBy(1))).not.toThrow();
    expect(() => checkStampAboveHeard(STAMP, watched.heardBy(1))).toThrow("had been told");
    process = {};
    expect(watched.heardBy(1)).toBe(0n);
  });
});

describe("(w) a write", () => {
  const clocks = new Map([
    [1, VersionVector.from([[ONE, 1]])],
    [2, new VersionVector()],
  ]);
  const fault = {
    kind: "fault",
    fault: "crash",
    atMs: 5_000,
    node: 0,
    peer: 1,
    forMs: 1,
    amount: 0,
  } as const;

  function check(nowMs: number, plan: Partial<Parameters<typeof checkArrivals>[1]> = {}): () => void {
    const arrivals = new Arrivals(
      (node) => clocks.get(node),
      () => [1, 2],
    );
    arrivals.minted(1, 0, 1_000);
    return () => checkArrivals(arrivals, { actions: [], knobs: {}, ...plan }, { nowMs, readyAtMs: 0 });
  }

  it("is at every replica soon, until something befalls the run", () => {
    expect(check(1_900)).not.toThrow();
    expect(check(2_000)).toThrow("node 2 lacks 1.1:1 of partition 0");
    expect(check(2_000, { actions: [fault] })).toThrow("node 2 lacks");
    expect(check(5_000, { actions: [fault] })).not.toThrow();
    expect(check(2_000, { knobs: { "link-queue-bytes": 400 } })).not.toThrow();
    clocks.set(2, VersionVector.from([[ONE, 1]]));
    expect(check(2_000)).not.toThrow();
  });
});

describe("(f) the hints for a peer that is down", () => {
  const hints = {
    nodeId: "b",
    created: 2,
    delivered: 0,
    expired: 0,
    dropped: 0,
    pending: 2,
    copiesHeld: 0,
    oldestAgeMs: 10,
    ratePerSecond: 0,
    estimatedMs: 0,
    isFullSyncDue: false,
  };
  const check =
    (change: Partial<typeof hints>, counter: number, floor = 0, isKnown = false) =>
    () =>
      checkHintsCover(
        "a",
        { ...hints, ...change },
        [{ partition: 0, durableClock: [[ONE, counter]], floor: [[ONE, floor]] }],
        () => VersionVector.from([[ONE, 1]]),
        isKnown,
      );

  it("are at least what it lacks, as long as the log is kept for it", () => {
    expect(check({}, 3)).not.toThrow();
    expect(check({}, 4)).toThrow("a has 2 hints for b, which is down and lacks 3 writes that it holds");
    expect(check({}, 4, 2)).not.toThrow();
    expect(check({ isFullSyncDue: true }, 4)).not.toThrow();
    const none = { created: 0, pending: 0, oldestAgeMs: 0 };
    expect(check(none, 4)).not.toThrow();
    expect(check(none, 4, 0, true)).toThrow("a has 0 hints for b");
  });
});

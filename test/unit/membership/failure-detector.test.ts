import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import type { HeartbeatMessage } from "../../../src/codec/index.js";
import { ClockFilter, driftFromMedian } from "../../../src/membership/clock-filter.js";
import { FailureDetector, FRAME_TIMEOUT_MS } from "../../../src/membership/failure-detector.js";
import { HEARTBEAT } from "../codec/heartbeat.js";

const PEER = 2;
const FAILURE_TIMEOUT_MS = 3_000;

function heartbeat(fields: Partial<HeartbeatMessage> = {}): HeartbeatMessage {
  return { ...HEARTBEAT, ...fields };
}

describe("the failure detector", () => {
  it("believes a peer to be alive from its handshake on, for the timeout, and from each heartbeat again", () => {
    const detector = new FailureDetector();
    expect(detector.isAlive(PEER, 0)).toBe(false);
    detector.linkUp(PEER, 1_000);
    expect(detector.isAlive(PEER, 1_000 + FAILURE_TIMEOUT_MS)).toBe(true);
    expect(detector.isAlive(PEER, 1_001 + FAILURE_TIMEOUT_MS)).toBe(false);
    detector.heartbeat(PEER, heartbeat(), 3_000, 3_000);
    expect(detector.isAlive(PEER, 3_000 + FAILURE_TIMEOUT_MS)).toBe(true);
    expect(detector.silent(3_000 + FAILURE_TIMEOUT_MS)).toEqual([]);
    expect(detector.silent(3_001 + FAILURE_TIMEOUT_MS)).toEqual([PEER]);
  });

  it.each([
    ["flaps after three links that fell silent one after the other", [3_500, 3_500, 3_500], true],
    ["does not flap after two of them", [3_500, 3_500], false],
    ["does not flap if the links were closed while the peer was heard", [1_000, 1_000, 1_000], false],
    ["flaps also if it was avoided for a while after each", [3_500, 24_000, 24_000], true],
    ["does not flap if much time lay between them", [3_500, 3_500, 61_000], false],
  ])("says that a peer %s", (_, lives, isFlapping) => {
    const detector = new FailureDetector();
    let nowMs = 0;
    for (const lifeMs of lives) {
      detector.linkUp(PEER, nowMs);
      nowMs += lifeMs;
      detector.linkDown(PEER, nowMs);
    }
    detector.linkUp(PEER, nowMs);
    expect(detector.health(PEER, nowMs, 0)).toMatchObject({ isAlive: true, isFlapping });
    expect(detector.isFlapping(PEER, nowMs + 20_000)).toBe(isFlapping);
    expect(detector.isFlapping(PEER, nowMs + 20_001)).toBe(false);
  });

  it("remembers a single link that fell silent for twenty seconds", () => {
    const detector = new FailureDetector();
    detector.linkUp(PEER, 0);
    expect(detector.hasFlapped(PEER, 3_500)).toBe(false);
    detector.linkDown(PEER, 3_500);
    detector.linkUp(PEER, 3_600);
    expect([23_500, 23_501].map((nowMs) => detector.hasFlapped(PEER, nowMs))).toEqual([true, false]);
  });

  it.each([true, false])(
    "tells by the echoes whether the peer has heard us on its last links: %s",
    (hasHeard) => {
      const detector = new FailureDetector();
      for (const upMs of [0, 4_000, 8_000]) {
        detector.linkUp(PEER, upMs);
        detector.heartbeat(PEER, heartbeat({ echoMs: upMs + (hasHeard ? 3_000 : 10) }), upMs + 3_400, 0);
        detector.linkDown(PEER, upMs + 3_500);
      }
      expect(detector.isFlapping(PEER, 12_000)).toBe(!hasHeard);
    },
  );

  it("does not count on a peer that does not hear us, nor on one whose link is down", () => {
    const detector = new FailureDetector();
    detector.linkUp(PEER, 0);
    detector.heartbeat(PEER, heartbeat({ isHeard: false }), 100, 100);
    expect(detector.isAlive(PEER, 100)).toBe(false);
    expect(detector.health(PEER, 150, 0)).toMatchObject({ isLinked: true, isAlive: false, silentMs: 50 });
    detector.heartbeat(PEER, heartbeat(), 200, 200);
    expect(detector.isAlive(PEER, 200)).toBe(true);
    detector.linkDown(PEER, 200);
    expect(detector.isAlive(PEER, 200)).toBe(false);
    // A peer without a link is no reason to close one.
    expect(detector.silent(100_000)).toEqual([]);
    detector.linkUp(PEER, 300);
    expect(detector.isAlive(PEER, 300)).toBe(true);
  });

  it("does not count on a silent peer while bytes of it arrive, but leaves its link alone", () => {
    const detector = new FailureDetector();
    detector.linkUp(PEER, 0);
    const lastMs = 20_000;
    for (let atMs = 0; atMs <= lastMs; atMs += 500) {
      detector.received(PEER, atMs, atMs);
      expect(detector.silent(atMs)).toEqual([]);
    }
    expect(detector.isAlive(PEER, lastMs)).toBe(false);
    expect(detector.echo(PEER, lastMs).isHeard).toBe(false);
    // No more bytes come.
    detector.received(PEER, lastMs, lastMs + FAILURE_TIMEOUT_MS);
    expect(detector.silent(lastMs + FAILURE_TIMEOUT_MS)).toEqual([]);
    expect(detector.silent(lastMs + FAILURE_TIMEOUT_MS + 1)).toEqual([PEER]);
  });

  it("gives up a link that brings bytes and never a heartbeat", () => {
    const detector = new FailureDetector();
    detector.linkUp(PEER, 0);
    detector.received(PEER, 1, FRAME_TIMEOUT_MS);
    expect(detector.silent(FRAME_TIMEOUT_MS)).toEqual([]);
    detector.received(PEER, 2, FRAME_TIMEOUT_MS + 1);
    expect(detector.silent(FRAME_TIMEOUT_MS + 1)).toEqual([PEER]);
  });

  it("tells a peer that it was not heard, so that both sides stop counting on each other", () => {
    const detector = new FailureDetector();
    expect(detector.echo(PEER, 0).isHeard).toBe(false);
    detector.linkUp(PEER, 0);
    expect(detector.echo(PEER, 10)).toEqual({ echoMs: 0, echoDelayMs: 0, isHeard: true });
    detector.heartbeat(PEER, heartbeat({ sentMs: 777 }), 100, 100);
    expect(detector.echo(PEER, 130)).toEqual({ echoMs: 777, echoDelayMs: 30, isHeard: true });
    expect(detector.echo(PEER, 101 + FAILURE_TIMEOUT_MS).isHeard).toBe(false);
    // Of an earlier link nothing is echoed: it may have been another process.
    detector.linkUp(PEER, 5_000);
    expect(detector.echo(PEER, 5_000).echoMs).toBe(0);
  });

  it("ignores whom it never shook hands with", () => {
    const detector = new FailureDetector();
    detector.heartbeat(9, heartbeat(), 0, 0);
    expect(detector.isAlive(9, 0)).toBe(false);
    expect(detector.health(9, 50, 0)).toEqual({
      isLinked: false,
      isAlive: false,
      isFlapping: false,
      silentMs: 0,
      roundTripMs: 100,
      clockOffsetMs: undefined,
    });
  });

  it("measures the way there and back, and the peer's clock with half of it taken off", () => {
    const detector = new FailureDetector();
    detector.linkUp(PEER, 0);
    // Sent at 1,000, taken 20 later, echoed after 300 there, back 20 later; its clock is 5,000 ahead.
    const echo = { echoMs: 1_000, echoDelayMs: 300 };
    detector.heartbeat(PEER, heartbeat({ ...echo, wallMs: 10_320 + 5_000 }), 1_340, 1_340);
    expect(detector.health(PEER, 1_340, 10_340)).toMatchObject({ roundTripMs: 40, clockOffsetMs: 5_000 });
    // A slower way says less about the clock.
    detector.heartbeat(PEER, heartbeat({ ...echo, echoMs: 2_000, wallMs: 11_320 + 5_000 }), 2_900, 2_900);
    expect(detector.health(PEER, 2_900, 11_900)).toMatchObject({ roundTripMs: 40, clockOffsetMs: 5_000 });
    // When our own clock is set, it is known at once.
    expect(detector.health(PEER, 2_900, 13_900)).toMatchObject({ clockOffsetMs: 3_000 });
  });

  it.each([
    { setByMs: 0, offsetMs: 0 },
    { setByMs: 60_000, offsetMs: 59_980 },
    { setByMs: -60_000, offsetMs: undefined },
  ])(
    "makes $offsetMs of a clock that was set by $setByMs ms, from the first heartbeat of a new link",
    (times) => {
      const detector = new FailureDetector();
      detector.linkUp(PEER, 0);
      detector.heartbeat(PEER, heartbeat({ echoMs: 960, wallMs: 980 }), 1_000, 1_000);
      detector.linkDown(PEER, 1_000);
      detector.linkUp(PEER, 100_000);
      detector.heartbeat(PEER, heartbeat({ echoMs: 0, wallMs: 99_980 + times.setByMs }), 100_000, 100_000);
      expect(detector.clockOffsetMs([{ number: PEER }], 100_000, 100_000)).toBe(times.offsetMs);
    },
  );

  it("measures nothing by heartbeats that waited behind a long frame", () => {
    const detector = new FailureDetector();
    detector.linkUp(PEER, 0);
    detector.heartbeat(PEER, heartbeat({ echoMs: 960, wallMs: 980 }), 1_000, 1_000);
    detector.received(PEER, 2 ** 20, 60_000);
    for (let sentMs = 1_500; sentMs < 60_000; sentMs += 500) {
      detector.heartbeat(PEER, heartbeat({ echoMs: sentMs - 20, wallMs: sentMs }), 60_000, 60_000);
      expect(detector.health(PEER, 60_000, 60_000)).toMatchObject({ clockOffsetMs: 0, roundTripMs: 40 });
    }
    detector.heartbeat(PEER, heartbeat({ echoMs: 60_100, wallMs: 60_110 }), 60_120, 60_120);
    expect(detector.health(PEER, 60_120, 60_120).roundTripMs).toBe(20);
  });
});

describe("the clock filter", () => {
  it("takes the shortest way of the last eight, and of equals the newest", () => {
    const filter = new ClockFilter();
    expect(filter.best).toBeUndefined();
    filter.add({ roundTripMs: 5, offsetMs: 1 }, 0);
    for (let i = 0; i < 7; i++) filter.add({ roundTripMs: 10, offsetMs: 2 + i }, 0);
    expect(filter.best?.offsetMs).toBe(1);
    filter.add({ roundTripMs: 10, offsetMs: 20 }, 0);
    expect(filter.best).toEqual({ roundTripMs: 10, offsetMs: 17.5 });
  });

  it("takes a slower measurement at once if no round trip explains its difference", () => {
    const filter = new ClockFilter();
    filter.add({ roundTripMs: 100, offsetMs: 0 }, 0);
    filter.add({ roundTripMs: 300, offsetMs: 200 }, 0);
    expect(filter.best?.offsetMs).toBe(0);
    filter.add({ roundTripMs: 300, offsetMs: 300 }, 0);
    expect(filter.best?.offsetMs).toBe(300);
  });

  it.each([
    { measuredMs: 3_070, estimatedMs: 70 },
    { measuredMs: -2_930, estimatedMs: 70 },
    { measuredMs: 10_000, estimatedMs: 7_250 },
    { measuredMs: -10_000, estimatedMs: -7_250 },
  ])("makes $estimatedMs ms of $measuredMs ms, if heartbeats wait for six seconds", (times) => {
    const filter = new ClockFilter();
    filter.add({ roundTripMs: 100, offsetMs: 70 }, 0);
    for (let i = 0; i < 8; i++) filter.add({ roundTripMs: 6_100, offsetMs: times.measuredMs }, 0);
    expect(filter.best).toEqual({ roundTripMs: 6_100, offsetMs: times.estimatedMs });
    filter.add({ roundTripMs: 100, offsetMs: 80 }, 0);
    expect(filter.best?.offsetMs).toBe(80);
  });

  it.each([
    { measuredMs: 12_000, estimatedMs: 9_300 },
    { measuredMs: 3_609_000, estimatedMs: 3_606_300 },
  ])(
    "makes $estimatedMs ms of $measuredMs ms, if the first heartbeat has waited for six seconds",
    (times) => {
      const filter = new ClockFilter();
      filter.add({ roundTripMs: 6_000, offsetMs: times.measuredMs }, 9_000);
      expect(filter.best?.offsetMs).toBe(times.estimatedMs);
    },
  );
});

describe("the drift from the median", () => {
  const driftFrom = (peersMs: readonly number[]): number | undefined => driftFromMedian(peersMs, 500);

  it("is not judged with fewer than three clocks", () => {
    expect(driftFrom([])).toBeUndefined();
    expect(driftFrom([10_000])).toBeUndefined();
    expect(driftFrom([10_000, 10_000])).toBe(-10_000);
  });

  it("is nothing for us when one other is wrong, and all of it when we are", () => {
    expect(driftFrom([1, 7_000])).toBe(-1);
    expect(driftFrom([-7_000, 3, -1])).toBe(0.5);
    expect(driftFrom([-7_000, -7_001])).toBe(7_000);
  });

  it("is unknown between two halves that are too far apart, and known of who is far from both", () => {
    expect(driftFrom([0, 1_200, 1_200])).toBeUndefined();
    expect(driftFrom([0, -1_200, -1_200])).toBeUndefined();
    expect(driftFrom([0, 1_000, 1_000])).toBe(-500);
    expect(driftFrom([3_800, 5_000, 6_000])).toBe(-3_800);
    expect(driftFrom([-3_800, -5_000, -6_000])).toBe(3_800);
  });

  it("is the same, whoever of the nodes judges: the true clocks decide", async () => {
    await fc.assert(
      fc.property(
        fc.array(fc.integer({ min: -10_000, max: 10_000 }), { minLength: 3, maxLength: 9 }),
        (clocks) => {
          const sorted = clocks.toSorted((a, b) => a - b);
          const low = sorted[Math.ceil(sorted.length / 2) - 1] ?? 0;
          const high = sorted[Math.floor(sorted.length / 2)] ?? 0;
          for (const [self, own] of clocks.entries()) {
            const others = clocks.filter((_, index) => index !== self).map((clock) => clock - own);
            expect(driftFromMedian(others, Number.POSITIVE_INFINITY)).toBeCloseTo(own - (low + high) / 2);
          }
        },
      ),
    );
  });
});

it.each([
  [[-500, -9_000, -9_000], undefined],
  [[-501, -9_000, -9_000], 501],
  [[500, 9_000, 9_000], undefined],
  [[501, 9_000, 9_000], -501],
])(
  "takes a clock with peers at %j for wrong only if it is beyond the bound of the nearer half",
  (offsetsMs, driftMs) => {
    expect(driftFromMedian(offsetsMs, 500)).toBe(driftMs);
  },
);

/** A quorum read has shown a write that eu-2 holds ahead of its clock. Its handover is interrupted, and later reads must still show it. */
import { describe, expect, it } from "vitest";
import { hasAllOf } from "./inspected.js";
import { move } from "./moving.js";
import { eu, wired } from "./wiring.js";

type Wiring = ReturnType<typeof wired>;

const ONE = { consistency: { level: "ONE" } } as const;
const LARGE = "v".repeat(10_000);
/** With this latency, the rows before "k" take seconds to hand over. */
const SLOW_MS = 200;

function begin(options: Parameters<typeof wired>[0]): Wiring {
  const wiring = wired({ regions: ["eu"], settings: { catchUpBytesPerSecond: 1_000_000 }, ...options });
  wiring.cluster.put("eu-1", "k", "old");
  wiring.cluster.converge();
  wiring.cluster.isolate("eu-1");
  wiring.cluster.runFor(10_000);
  return wiring;
}

/** eu-1 writes a backlog and "k". It meets the readers for a part of a catch-up and for a read. */
function showAhead({ cluster, connect, untilSent }: Wiring, readers: string[], backlog = 1_000): void {
  for (let n = 0; n < backlog; n++) cluster.put("eu-1", `a${n}`, LARGE, ONE);
  cluster.put("eu-1", "k", "shown", ONE);
  // The audit would carry their rows to the others.
  for (const id of readers) cluster.isolate(id);
  connect("eu-1", ...readers);
  untilSent(...readers.map((id) => `${id} eu-1 clock`));
  cluster.runFor(3_000);
  expect(cluster.values("eu-1", "k")).toEqual(["shown"]);
  cluster.isolate("eu-1");
  cluster.runFor(10_000);
  expect(hasAllOf(cluster, "eu-2", "eu-1")).toBe(false);
}

function overtake({ cluster, connect }: Wiring): void {
  connect("eu-1", "eu-2");
  cluster.runFor(40_000);
  expect(hasAllOf(cluster, "eu-2", "eu-1")).toBe(true);
  cluster.isolate("eu-1");
}

/** Reads may fail meanwhile. */
function expectNoOlderValue({ cluster }: Wiring, at: string): void {
  for (let n = 0; n < 100; n++) {
    cluster.runFor(200);
    if (cluster.get(at, "other").kind !== "failed") expect(cluster.values(at, "k")).toEqual(["shown"]);
  }
}

describe("the next replicas of a move have heard an early clock", () => {
  function interruptBoth(): Wiring {
    const wiring = begin({ nodesPerRegion: 6, waiting: eu(4, 5, 6) });
    const { cluster, connect, delay, stepAt, untilStep } = wiring;
    cluster.isolate("eu-6");
    move(cluster, "eu-3", { "eu-1": 0, "eu-2": 0, "eu-3": 0, "eu-4": 1, "eu-5": 1, "eu-6": 1 });
    cluster.runFor(10_000);
    // All three make their copies before the write, but one is always away.
    cluster.isolate("eu-5");
    cluster.runFor(20_000);
    connect("eu-6", ...eu(2, 3, 4));
    cluster.runFor(20_000);
    showAhead(wiring, eu(2));
    connect("eu-5", ...eu(3, 4, 6));
    cluster.runFor(20_000);
    for (const id of eu(4, 5, 6)) delay("eu-2", id, SLOW_MS);
    connect("eu-2", ...eu(4, 5, 6));
    untilStep("eu-4", "both");
    cluster.runFor(2_000);
    cluster.isolate("eu-2");
    expect(stepAt("eu-4")).toBe("both");
    return wiring;
  }

  function finishWith({ cluster, connect, untilStep }: Wiring, id: string): void {
    connect(id, ...eu(3, 4, 5, 6));
    untilStep("eu-4", "leave");
    expect(cluster.values("eu-4", "k")).toEqual(["shown"]);
  }

  it("and the clock overtakes the row", () => {
    const wiring = interruptBoth();
    overtake(wiring);
    finishWith(wiring, "eu-2");
  });

  it("and the author, which has no rows ahead, finishes the step instead", () => {
    finishWith(interruptBoth(), "eu-1");
  });
});

describe("an emptied replica has caught up from a peer that still owes rows", () => {
  function interruptRefill({ cluster, connect, delay, untilSent }: Wiring, id: string): void {
    cluster.wipe(cluster.node(id));
    cluster.isolate(id);
    cluster.start(cluster.node(id));
    connect(id, "eu-3");
    cluster.runFor(20_000);
    delay(id, "eu-2", SLOW_MS);
    connect(id, "eu-2");
    untilSent(`${id} eu-2 repair-reply`);
    cluster.runFor(1_000);
    cluster.isolate("eu-2");
  }

  it("and the peer's clock overtakes the row", () => {
    const wiring = begin({ nodesPerRegion: 5, replicas: 5 });
    const { cluster, connect, untilSent } = wiring;
    showAhead(wiring, eu(2, 5));
    interruptRefill(wiring, "eu-5");
    connect("eu-5", "eu-4");
    overtake(wiring);
    connect("eu-5", "eu-2");
    untilSent("eu-2 eu-5 clock");
    cluster.runFor(2_000);
    cluster.isolate("eu-2");
    expectNoOlderValue(wiring, "eu-3");
    connect("eu-5", "eu-2");
    cluster.runFor(60_000);
    expect(cluster.values("eu-3", "k")).toEqual(["shown"]);
  });

  it("and it restarts", () => {
    const wiring = begin({ nodesPerRegion: 3 });
    const { cluster, connect } = wiring;
    showAhead(wiring, eu(2));
    interruptRefill(wiring, "eu-1");
    cluster.kill(cluster.node("eu-1"));
    cluster.start(cluster.node("eu-1"));
    expectNoOlderValue(wiring, "eu-3");
    connect("eu-1", "eu-2");
    cluster.runFor(60_000);
    expect(cluster.values("eu-3", "k")).toEqual(["shown"]);
  });
});

it.each(["before", "after"])(
  "an emptied replica meets a peer %s a clock that is not durable yet overtakes the row",
  (when) => {
    let isLastPageSent = false;
    const wiring = begin({
      nodesPerRegion: 5,
      replicas: 5,
      seed: 3,
      settings: { catchUpBytesPerSecond: 10_000, catchUpPageBytes: 10_000 },
      onMessage: (from, _, message) => {
        if (from === "eu-1" && message.type === "catch-up-page")
          isLastPageSent = "isLast" in message.body && message.body.isLast;
      },
    });
    const { cluster, connect, delay, until } = wiring;
    showAhead(wiring, eu(2, 5), 15);
    cluster.wipe(cluster.node("eu-5"));
    cluster.start(cluster.node("eu-5"));
    connect("eu-5", ...eu(3, 4));
    cluster.runFor(20_000);
    delay("eu-1", "eu-2", 900);
    connect("eu-1", "eu-2");
    until("the last page is on its way", () => isLastPageSent);
    const { disk } = cluster.node("eu-2").host;
    if (when === "before") {
      // The handover begins while the disk is slow, and finds that the row is no longer marked.
      disk.slowFactor = 5_000;
      connect("eu-5", "eu-2");
    }
    cluster.runFor(899);
    disk.slowFactor = 5_000;
    cluster.runFor(100);
    cluster.isolate("eu-1");
    connect("eu-5", "eu-2");
    expectNoOlderValue(wiring, "eu-3");
    disk.slowFactor = 1;
    cluster.runFor(60_000);
    expect(cluster.values("eu-3", "k")).toEqual(["shown"]);
  },
);

import { describe, expect, it } from "vitest";
import { VersionVector } from "../../../../src/causality/index.js";
import { type CatchUpPage, StoredEntries } from "../../../../src/codec/index.js";
import { newDoubt } from "../../../../src/replica/index.js";
import { CatchUpIntake } from "../../../../src/replication/catch-up/intake.js";
import {
  applyChange,
  createLayout,
  type Layout,
  LayoutView,
  stageChange,
} from "../../../../src/topology/index.js";
import { Lab } from "../lab.js";

/** What a page takes. The clock of a simulation stands still meanwhile: this one does not. */
const WORK_MS = 10;
/** A write waits for this partition. */
const AWAITED = 7;

class Receiver {
  readonly takenAtMs: number[] = [];
  readonly takenPartitions: number[] = [];
  readonly #lab = new Lab({ eu: 2 });
  readonly #intake: CatchUpIntake;
  #workedMs = 0;

  constructor(workMs = WORK_MS) {
    const { environment } = this.#lab.node(1);
    const clock = {
      monotonicMs: () => environment.clock.monotonicMs() + this.#workedMs,
      wallMs: () => environment.clock.wallMs(),
    };
    this.#intake = new CatchUpIntake(
      { ...environment, clock },
      Number.MAX_SAFE_INTEGER,
      new Set([AWAITED]),
      (_from, page) => {
        this.takenPartitions.push(page.partition);
        this.takenAtMs.push(Math.round(environment.clock.monotonicMs()));
        this.#workedMs += workMs;
      },
    );
  }

  liveWrite(): void {
    this.#lab.node(1).environment.counters.add("deltas_received");
  }

  /** A client reads from this node. */
  clientCall(): void {
    this.#lab.node(1).environment.live.timed(() => undefined);
  }

  pages(count: number, body: CatchUpPage["body"] = { kind: "below-floor" }, partition = 0): void {
    const page = (session: number): CatchUpPage => ({
      type: "catch-up-page",
      partition,
      session,
      hlc: 0n,
      body,
    });
    for (let session = 1; session <= count; session++) this.#intake.add(2, page(session));
  }

  runFor(ms: number): void {
    this.#lab.runFor(ms);
  }

  close(): void {
    this.#intake.close();
  }

  /** Between one page and the next. */
  get pausesMs(): number[] {
    return this.takenAtMs.slice(1).map((atMs, index) => atMs - (this.takenAtMs[index] ?? 0));
  }
}

function copyPage(bytes: number): CatchUpPage["body"] {
  const entries = StoredEntries.of([[Buffer.alloc(0), Buffer.alloc(bytes)]]);
  const clock = new VersionVector();
  return { kind: "copy", target: clock, floor: clock, entries, isLast: false };
}

/** How long the node waits with its next two questions for a page, after it got one of `bytes`. */
function pausesAfter(bytes: number, layout: Layout): readonly number[] {
  const { environment, replica } = new Lab({ eu: 4 }).node(4);
  replica.setDoubt(newDoubt("empty"));
  const intake = new CatchUpIntake(
    { ...environment, view: new LayoutView(layout) },
    2 ** 26,
    new Set(),
    () => undefined,
  );
  intake.add(2, { type: "catch-up-page", partition: 0, session: 1, hlc: 0n, body: copyPage(bytes) });
  const pausesMs = [intake.pauseBefore(0), intake.pauseBefore(0)];
  intake.close();
  return pausesMs.map(Math.round);
}

it("partitions that move here come at the pace of the layout, and all others at that of the node", () => {
  const { layout } = new Lab({ eu: 4 }).node(4).environment.view;
  const without = (nodeId: string): Layout => {
    const present = createLayout({
      ...layout,
      replicasPerRegion: 3,
      members: layout.members.map((each) => (each.nodeId === nodeId ? { ...each, capacity: 0 } : each)),
    });
    return applyChange(
      stageChange(present, {
        capacities: new Map([
          [nodeId, 1],
          ["eu-1", 0],
        ]),
      }),
      8,
    );
  };
  // A megabyte a second, and 200 ms that were not used before.
  expect(pausesAfter(500_000, without("eu-4"))).toEqual([300, 800]);
  expect(pausesAfter(500_000, without("eu-3"))).toEqual([0, 0]);
});

describe("the receiving side of catch-up", () => {
  it("takes one page after the other, without a pause while nobody else writes", () => {
    const receiver = new Receiver();
    receiver.pages(4);
    expect(receiver.takenAtMs).toEqual([]);
    receiver.runFor(5);
    expect(receiver.pausesMs).toEqual([0, 0, 0]);
  });

  it("rests for longer than each page took while others write", () => {
    const receiver = new Receiver();
    receiver.liveWrite();
    receiver.pages(4);
    receiver.runFor(200);
    expect(receiver.pausesMs).toEqual([3 * WORK_MS, 3 * WORK_MS, 3 * WORK_MS]);
  });

  it("rests longer for clients of its own, even if they only read", () => {
    const receiver = new Receiver();
    receiver.clientCall();
    receiver.pages(2);
    receiver.runFor(200);
    expect(receiver.pausesMs[0]).toBeGreaterThan(6 * WORK_MS);
  });

  it("takes pages that a write waits for first, and rests longer only after other pages", () => {
    const receiver = new Receiver();
    receiver.clientCall();
    receiver.liveWrite();
    receiver.pages(2);
    receiver.pages(2, undefined, AWAITED);
    receiver.runFor(500);
    expect(receiver.takenPartitions).toEqual([AWAITED, AWAITED, 0, 0]);
    expect(receiver.pausesMs.slice(0, 2)).toEqual([3 * WORK_MS, 3 * WORK_MS]);
    expect(receiver.pausesMs[2]).toBeGreaterThan(6 * WORK_MS);
  });

  it("does not rest longer for them after a page of a copy", () => {
    const receiver = new Receiver();
    receiver.clientCall();
    receiver.liveWrite();
    receiver.pages(2, copyPage(1));
    receiver.runFor(200);
    expect(receiver.pausesMs).toEqual([3 * WORK_MS]);
  });

  it("rests once for several small pages, in the same proportion", () => {
    const receiver = new Receiver(0.5);
    receiver.liveWrite();
    receiver.pages(9);
    receiver.runFor(200);
    expect(receiver.pausesMs).toEqual([0, 0, 0, 6, 0, 0, 0, 6]);
  });

  it("takes nothing more once it is closed", () => {
    const receiver = new Receiver();
    receiver.liveWrite();
    receiver.pages(4);
    receiver.runFor(5);
    receiver.close();
    receiver.runFor(1_000);
    expect(receiver.takenAtMs).toHaveLength(1);
  });
});

it("a live write that comes while a page waits makes the node rest after that page", () => {
  const receiver = new Receiver();
  receiver.pages(2);
  receiver.liveWrite();
  receiver.runFor(1_000);
  expect(receiver.pausesMs[0]).toBeGreaterThan(WORK_MS);
});

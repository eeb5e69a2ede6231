import { describe, expect, it } from "vitest";
import { LiveLoad } from "../../../../src/replication/index.js";

const USUAL_MS = 4;
const SLOW_MS = 40;
const APART_MS = 10;

/** A node that begins an operation every ten milliseconds. */
class Busy {
  #nowMs = 0;
  readonly load = new LiveLoad({ wallMs: () => this.#nowMs, monotonicMs: () => this.#nowMs });

  pass(ms: number): void {
    this.#nowMs += ms;
  }

  operate(tookMs: number): void {
    const startedAtMs = this.#nowMs;
    const done = this.load.timed(() => undefined);
    this.#nowMs += tookMs;
    done(undefined);
    this.#nowMs = startedAtMs + Math.max(tookMs, APART_MS);
  }

  /** Returns itself, after so many operations without a copy. */
  learn(count: number, tookMs = (_at: number): number => USUAL_MS): this {
    for (let at = 0; at < count; at++) this.operate(tookMs(at));
    return this;
  }

  /** Returns the rest after so many operations beside a copy. */
  copy(count: number, tookMs: (at: number, rest: number) => number): number {
    for (let at = 0; at < count; at++) this.operate(tookMs(at, this.load.restAfterPage()));
    return this.load.restAfterPage();
  }
}

const FIRST_REST = new Busy().load.restAfterPage();
const LEAST_REST = new Busy().learn(500).copy(5_000, () => USUAL_MS);
const LONGEST_REST = new Busy().learn(500).copy(100, () => SLOW_MS);

describe("the load of clients", () => {
  it("is present for a second after an operation", () => {
    const node = new Busy();
    expect(node.load.isPresent).toBe(false);
    node.operate(USUAL_MS);
    expect(node.load.isPresent).toBe(true);
    node.pass(1_000);
    expect(node.load.isPresent).toBe(false);
  });

  it("is never present if the operator does not want copies to give way", () => {
    const load = new LiveLoad({ wallMs: () => 0, monotonicMs: () => 0 }, false);
    load.timed(() => undefined)(undefined);
    expect(load.isPresent).toBe(false);
  });

  it("passes every outcome on, and times only some of the operations that begin together", () => {
    const { load } = new Busy();
    const outcomes: number[] = [];
    const done = (outcome: number): void => void outcomes.push(outcome);
    const [first, second] = [load.timed(done), load.timed(done)];
    first(1);
    second(2);
    expect(outcomes).toEqual([1, 2]);
    expect([first === done, second === done]).toEqual([false, true]);
  });
});

describe("the rest after a page", () => {
  it("shrinks while operations are as fast as before, and grows while they are slow, both within bounds", () => {
    expect(LEAST_REST).toBeGreaterThan(0);
    expect(LEAST_REST).toBeLessThan(FIRST_REST / 4);
    expect(LONGEST_REST).toBeGreaterThan(FIRST_REST * 4);
    expect(new Busy().learn(500).copy(1_000, () => SLOW_MS)).toBeLessThan(LONGEST_REST * 1.1);
  });

  it("settles where the copy makes less than one operation in a hundred slow", () => {
    // Operations are slow more often, the more time the copy takes.
    let [owed, slow] = [0, 0];
    const rest = new Busy().learn(500).copy(10_000, (_at, present) => {
      owed += 0.05 / present;
      if (owed < 1) return USUAL_MS;
      [owed, slow] = [owed - 1, slow + 1];
      return SLOW_MS;
    });
    expect(slow).toBeLessThan(100);
    expect(rest).toBeGreaterThan(LEAST_REST * 2);
    expect(rest).toBeLessThan(LONGEST_REST / 2);
  });

  it("does not blame the copy for operations that are as often slow without it", () => {
    const tookMs = (at: number): number => (at % 70 === 0 ? SLOW_MS : USUAL_MS);
    expect(new Busy().learn(1_000, tookMs).copy(3_000, tookMs)).toBeLessThan(FIRST_REST / 2);
  });

  it("grows beside slow operations although those of a second before the copy were as slow", () => {
    const node = new Busy().learn(1_000).learn(25, () => SLOW_MS);
    expect(node.copy(100, () => SLOW_MS)).toBeGreaterThan(FIRST_REST * 4);
  });

  it("does not blame the copy for operations that queue behind others of their burst", () => {
    const node = new Busy();
    for (let burst = 0; burst < 400; burst++) {
      if (burst >= 200) node.load.restAfterPage();
      const begun = Array.from({ length: 8 }, () => {
        node.pass(1);
        return node.load.timed(() => undefined);
      });
      for (const done of begun) {
        node.pass(3);
        done(undefined);
      }
    }
    expect(node.load.restAfterPage()).toBe(LEAST_REST);
  });

  it("doubles once for one stall, however many operations it holds up", () => {
    const node = new Busy().learn(500);
    node.load.restAfterPage();
    const stalled = Array.from({ length: 20 }, () => {
      node.pass(2);
      return node.load.timed(() => undefined);
    });
    node.pass(SLOW_MS);
    for (const done of stalled) done(undefined);
    expect(node.load.restAfterPage()).toBeCloseTo(FIRST_REST * 2, 0);
  });

  it("shrinks again if operations stay slow for minutes beside the longest rests", () => {
    expect(new Busy().learn(500).copy(10_000, () => SLOW_MS)).toBe(LEAST_REST);
  });

  it("shrinks with time where clients ask little, and begins anew with the next copy", () => {
    const node = new Busy();
    for (let page = 0; page < 1_000; page++) {
      node.load.restAfterPage();
      node.pass(100);
    }
    expect(node.load.restAfterPage()).toBe(LEAST_REST);
    node.pass(60_000);
    expect(node.load.restAfterPage()).toBe(FIRST_REST);
  });
});

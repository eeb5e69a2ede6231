/** A seed decides a plan, and each part of it on its own: a change in one leaves the luck of the others alone. */
import { deepStrictEqual } from "node:assert";
import { describe, expect, it } from "vitest";
import { drawPlan } from "../../../src/simulator/draw-plan.js";
import { FAULTS } from "../../../src/simulator/faults/catalogue.js";
import { type Action, isFault, type Plan } from "../../../src/simulator/plan/plan.js";
import { hasSingleCopy } from "../../../src/simulator/plan/shape.js";

const SEEDS = Array.from({ length: 200 }, (_, i) => i + 1);
const PLANS = SEEDS.map((seed) => drawPlan(seed));

function faultsBut(plan: Plan, name: string): Action[] {
  return plan.actions.filter((action) => isFault(action) && action.fault !== name);
}

describe("a plan", () => {
  it("is the same for the same seed, another for another, and survives a file", () => {
    expect(drawPlan(7)).toEqual(drawPlan(7));
    expect(drawPlan(7)).not.toEqual(drawPlan(8));
    for (const seed of SEEDS.slice(0, 20)) {
      const plan = drawPlan(seed);
      expect(JSON.parse(JSON.stringify(plan))).toEqual(plan);
    }
  });

  it("has the same clients and the same cluster whatever faults there are, unless they bring clients", () => {
    const kinds = FAULTS.filter(
      ({ needsCopies, strandsWrites }) => needsCopies !== true && strandsWrites !== true,
    );
    for (const seed of SEEDS) {
      const { actions, swarm: _on, clockOffsetsMs: _clocks, knobs, ...rest } = drawPlan(seed, kinds);
      const quiet = drawPlan(seed, []);
      expect(quiet).toMatchObject(rest);
      // Some faults need limits of their own.
      expect(Object.keys(knobs)).toEqual(expect.arrayContaining(Object.keys(quiet.knobs)));
      deepStrictEqual(
        quiet.actions,
        actions.filter((action) => !isFault(action)),
      );
    }
  });

  it("has the same faults of the other kinds when a kind is added", () => {
    const added = "crash";
    const without = FAULTS.filter(({ name }) => name !== added);
    for (const plan of PLANS)
      expect(faultsBut(drawPlan(plan.seed, without), added)).toEqual(faultsBut(plan, added));
  });

  it("turns a random subset of the kinds on: none, few, and many", () => {
    const swarms = PLANS.map(({ swarm }) => swarm);
    const sizes = swarms.map(({ length }) => length);
    expect(Math.min(...sizes)).toBeLessThan(2);
    expect(Math.max(...sizes)).toBeGreaterThan(10);
    expect(Math.max(...sizes)).toBeLessThan(FAULTS.length / 2 + 6);
    for (const { name } of FAULTS)
      expect(swarms.filter((swarm) => swarm.includes(name)).length, name).toBeGreaterThan(5);
  });

  it("has writes that ask for their order where their level takes several regions, and others that do not", () => {
    const calls = PLANS.flatMap(({ actions }) => actions).filter((action) => !isFault(action));
    const puts = calls.filter(({ kind }) => kind === "put");
    const ordered = puts.filter(({ isOrdered }) => isOrdered === true);
    expect(new Set(ordered.map(({ level }) => level))).toEqual(
      new Set(["TWO", "QUORUM", "EACH_QUORUM", "ALL"]),
    );
    expect(ordered.some(({ isSloppy }) => isSloppy)).toBe(false);
    expect(puts.some(({ isOrdered, level }) => level === "QUORUM" && isOrdered === undefined)).toBe(true);
  });

  it("lets no disk but the victim's lose anything", () => {
    const destructive = new Set(FAULTS.filter((kind) => kind.isDestructive === true).map(({ name }) => name));
    expect(destructive.size).toBeGreaterThan(5);
    for (const { actions, victim } of PLANS) {
      for (const action of actions)
        if (isFault(action) && destructive.has(action.fault)) expect(action.node).toBe(victim);
    }
  });

  it("begins now and then with a single copy, and then lets no disk lose anything", () => {
    const destructive = FAULTS.filter((kind) => kind.isDestructive === true).map(({ name }) => name);
    const single = PLANS.filter(hasSingleCopy);
    expect(single.length).toBeGreaterThan(2);
    for (const { settings, swarm } of single)
      expect([settings.fsync, swarm.filter((name) => destructive.includes(name))]).toEqual(["always", []]);
  });

  it("knows at least 20 kinds, each by one name", () => {
    expect(FAULTS.length).toBeGreaterThanOrEqual(20);
    expect(new Set(FAULTS.map(({ name }) => name)).size).toBe(FAULTS.length);
  });
});

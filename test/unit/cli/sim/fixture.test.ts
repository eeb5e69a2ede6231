import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, describe, expect, it } from "vitest";
import { readFixture, writeFixture } from "../../../../src/cli/sim/fixture.js";
import { drawPlan } from "../../../../src/simulator/index.js";

const folder = mkdtempSync(join(tmpdir(), "atoll-fixture-"));
afterAll(() => rmSync(folder, { recursive: true, force: true }));

const BROKEN = { invariant: "a", message: 'it said "lost"' };

describe("a fixture", () => {
  it("has each action on a line of its own, and gives back the plan", async () => {
    const path = join(folder, "lines.json");
    const plan = drawPlan(1);
    await writeFixture(path, plan, BROKEN);
    const lines = readFileSync(path, "utf8").split("\n");
    const actions = lines.filter((line) => line.startsWith("      {"));
    expect(actions.map((line) => JSON.parse(line.replace(/,$/, "")))).toEqual(plan.actions);
    expect(await readFixture(path)).toEqual(plan);
  });

  it("is refused if it names a fault that does not exist", async () => {
    const path = join(folder, "misspelt.json");
    const fault = { kind: "fault", fault: "crsh", atMs: 0, node: 0, peer: 0, forMs: 0, amount: 0 };
    writeFileSync(path, JSON.stringify({ ...BROKEN, plan: { ...drawPlan(2), actions: [fault] } }));
    await expect(readFixture(path)).rejects.toThrow("is no fault that the simulator knows");
  });

  it("is read in whatever way its JSON is laid out", async () => {
    const path = join(folder, "indented.json");
    const plan = { ...drawPlan(2), actions: [] };
    writeFileSync(path, JSON.stringify({ ...BROKEN, plan }, undefined, 2));
    expect(await readFixture(path)).toEqual(plan);
    await writeFixture(path, plan, BROKEN);
    expect(await readFixture(path)).toEqual(plan);
  });
});

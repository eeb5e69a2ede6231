/** Invariant (conditions): what a client that acts on an old read may not do. */
import { describe, expect, it } from "vitest";
import { actorOf } from "../../../../src/causality/index.js";
import { checkRevisions } from "../../../../src/simulator/invariants/revisions.js";
import { DamageBudget } from "../../../../src/simulator/ledgers/damage-budget.js";
import type { Revision } from "../../../../src/simulator/ledgers/history.js";
import type { RevisionStep } from "../../../../src/simulator/plan/revisions.js";

const VICTIM = 1;

function stepAt(
  startedAtMs: number,
  step: RevisionStep,
  fate: Revision["fate"],
  readAtMs?: number,
): Revision {
  const told = { requestId: "r", session: undefined, acksReceived: 2, fallbackAcks: 0 };
  return { ...told, story: 0, step, text: step, readAtMs, startedAtMs, endedAtMs: startedAtMs + 5, fate };
}

const CREATED = stepAt(10, "create", "acknowledged");

function judge(
  steps: readonly Revision[],
  texts: readonly string[],
  budget = new DamageBudget(VICTIM),
  timesCreated = 1,
): void {
  const dot = { actor: actorOf(VICTIM, 1), partition: 0, hlc: 1n, before: undefined, isInRow: true };
  const mintedBy = () => Array.from({ length: timesCreated }, (_, at) => ({ ...dot, counter: at + 1 }));
  checkRevisions([CREATED, ...steps], [{ story: 0, texts }], budget, { mintedBy });
}

describe("(conditions) after a key was changed or removed", () => {
  const changed = stepAt(40, "change", "acknowledged");
  const removed = stepAt(40, "remove", "acknowledged");

  it("no put is done that requires it to be absent or unchanged", () => {
    expect(() => judge([changed, stepAt(50, "put-if-absent", "refused")], ["change"])).not.toThrow();
    expect(() => judge([changed, stepAt(50, "put-if-absent", "acknowledged")], ["change"])).toThrow(
      "put-if-absent put-if-absent of revised-0 at 50.0 was done after change",
    );
    expect(() => judge([removed, stepAt(50, "put-if-unchanged", "acknowledged", 20)], [])).toThrow(
      "was done after remove",
    );
    expect(() =>
      judge([removed, stepAt(50, "put-if-unchanged", "unknown", 20)], ["put-if-unchanged"]),
    ).toThrow("was done after remove");
  });

  it("a delete of what was read leaves the changed value", () => {
    const late = stepAt(50, "delete-as-read", "acknowledged", 20);
    expect(() => judge([changed, late], ["change"])).not.toThrow();
    expect(() => judge([changed, late], [])).toThrow("change change of revised-0 at 40.0 was undone");
  });

  it("everything may be that overlaps the change, or is based on a read after it", () => {
    expect(() => judge([changed, stepAt(42, "put-if-absent", "acknowledged")], ["x"])).not.toThrow();
    expect(() => judge([changed, stepAt(60, "delete-as-read", "acknowledged", 50)], [])).not.toThrow();
    expect(() =>
      judge([stepAt(40, "change", "unknown"), stepAt(50, "put-if-absent", "acknowledged")], []),
    ).not.toThrow();
  });

  it("a lost disk does not undo the change, unless the key was created a second time", () => {
    const budget = new DamageBudget(VICTIM);
    budget.destroyed(VICTIM, 47, "wiped");
    const late = stepAt(50, "put-if-absent", "unknown");
    expect(() => judge([changed, late], ["put-if-absent"], budget)).toThrow("was done after change");
    expect(() => judge([removed], ["create"], budget)).toThrow("was undone");
    expect(() => judge([removed], ["create"], budget, 2)).not.toThrow();
  });

  it("a revision without an answer may arrive after a disk has forgotten the change", () => {
    const budget = new DamageBudget(VICTIM);
    budget.destroyed(VICTIM, 70, "unseen");
    expect(() =>
      judge([changed, stepAt(50, "put-if-absent", "unknown")], ["put-if-absent"], budget),
    ).not.toThrow();
    expect(() => judge([changed, stepAt(50, "put-if-absent", "refused")], [], budget)).toThrow("was undone");
  });

  it("what a disk has forgotten without a trace binds nobody", () => {
    const budget = new DamageBudget(VICTIM);
    budget.destroyed(VICTIM, 45, "unseen");
    expect(() => judge([changed, stepAt(50, "put-if-absent", "acknowledged")], [], budget)).not.toThrow();
  });
});

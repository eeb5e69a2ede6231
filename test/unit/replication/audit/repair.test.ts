/** A repair that an operator starts, and the peers that it compares with. */
import { describe, expect, it } from "vitest";
import type { Audit } from "../../../../src/replication/audit/audit.js";
import { Repair, type RepairStep } from "../../../../src/replication/audit/repair.js";
import type { Scrubber } from "../../../../src/replication/audit/scrubber.js";
import type { AuditResult } from "../../../../src/replication/audit/session.js";
import { Lab } from "../lab.js";
import { ScriptedNode } from "../scripted-node.js";

const EQUAL: AuditResult = { isComplete: true, busy: [], unequal: [], repaired: 0 };

/** Runs a repair at node 1 of three to its end, and returns its last word and the peers that it compared with. */
function repair({ down = [], result = EQUAL }: { down?: readonly number[]; result?: AuditResult }): {
  readonly last: RepairStep | undefined;
  readonly compared: readonly number[];
} {
  const lab = new Lab({ eu: 3 });
  const { environment } = lab.node(1);
  const links = { isUp: (peer: number) => !down.includes(peer) };
  const compared: number[] = [];
  const audit: Pick<Audit, "peers" | "runWith" | "sharedWith"> = {
    peers: [2, 3],
    sharedWith: () => [lab.node(1).replica],
    runWith: (peer, _isForced, done) => {
      compared.push(peer);
      environment.timers.after(1, () => done(result));
      return true;
    },
  };
  let last: RepairStep | undefined;
  new Repair(
    { ...environment, links } as unknown as typeof environment,
    audit as Audit,
    undefined as unknown as Scrubber,
    { countWaiting: () => 0 },
    false,
    (step) => {
      last = step;
    },
  );
  lab.world.time.runUntil(() => last?.kind === "done", 600_000);
  return { last, compared };
}

it("compares with all peers that are there, and names the others", () => {
  expect(repair({})).toMatchObject({
    last: { kind: "done", progress: { nodesMissed: [], partitionsDone: 2, partitionsTotal: 2 } },
    compared: [2, 3],
  });
  const { compared, last } = repair({ down: [2] });
  expect(compared).toEqual([3]);
  expect(last).toMatchObject({ kind: "done", progress: { nodesMissed: [expect.stringMatching(/2$/)] } });
});

it("names the peers with which a partition could not be compared, even by force", () => {
  const { last } = repair({ result: { ...EQUAL, busy: [0] } });
  expect(last).toMatchObject({ kind: "done", progress: { nodesMissed: ["eu-2", "eu-3"] } });
});

it("ends even if each comparison finds something to repair", () => {
  const { compared, last } = repair({ result: { ...EQUAL, repaired: 1 } });
  expect(last?.kind).toBe("done");
  expect(compared.length).toBeGreaterThan(10);
});

describe("a repair", () => {
  /** Node 1 holds three partitions, and shares two with each peer. Comparisons end as the script says, and then find nothing. */
  function repairing(script: (Partial<AuditResult> | "is not begun")[] = [], isFull = false) {
    const node = new ScriptedNode([
      [1, 2],
      [1, 2, 3],
      [1, 3],
    ]);
    const { counters, timers } = node.environment;
    const compared: string[] = [];
    const audit: Pick<Audit, "peers" | "runWith" | "sharedWith"> = {
      peers: [2, 3],
      sharedWith: (peer) => [node.replica(1), node.replica(peer === 2 ? 0 : 2)],
      runWith: (peer, isForced, done) => {
        const next = script.shift();
        if (next === "is not begun") return false;
        compared.push(isForced ? `${peer} forced` : `${peer}`);
        counters.add("rows_repaired", next?.repaired ?? 0);
        timers.after(10, () => done({ ...EQUAL, ...next }));
        return true;
      },
    };
    const scrubber: Pick<Scrubber, "scrubAll"> = {
      scrubAll: (scrubbed) => {
        counters.add("rows_healed", 2);
        for (const afterMs of [100, 200, 300]) timers.after(afterMs, scrubbed);
        return () => undefined;
      },
    };
    counters.add("rows_repaired", 100);
    counters.add("rows_healed", 200);
    const steps: RepairStep[] = [];
    const running = new Repair(
      node.environment,
      audit as Audit,
      scrubber as Scrubber,
      { countWaiting: () => 0 },
      isFull,
      (step) => steps.push(step),
    );
    return { compared, node, running, steps };
  }

  it("compares again while rows are repaired, forces busy partitions once, and sums up what it found", () => {
    const { compared, node, running, steps } = repairing([
      { unequal: [0, 1], repaired: 4 },
      "is not begun",
      { busy: [1] },
      { unequal: [1], repaired: 1 },
      {},
    ]);
    expect(running.isOver).toBe(false);
    node.runFor(5_000);
    expect([compared, running.isOver]).toEqual([["2", "2", "2 forced", "2 forced", "3"], true]);
    expect(steps.at(-1)).toEqual({
      kind: "done",
      progress: {
        partitionsDone: 4,
        partitionsTotal: 4,
        rowsRepaired: 5,
        rowsHealed: 0,
        rowsLost: 0,
        rowsWaiting: 0,
        partitionsDiffering: 2,
        nodesMissed: [],
      },
    });
  });

  it("names a peer that did not answer to the end, and goes on with the next one", () => {
    const { compared, node, steps } = repairing([{ isComplete: false, repaired: 1 }]);
    node.runFor(5_000);
    expect(compared).toEqual(["2", "3"]);
    expect(steps.at(-1)).toMatchObject({ kind: "done", progress: { nodesMissed: ["eu-2"] } });
  });

  it("that is full reads all partitions before it compares, and reports each step", () => {
    const { compared, node, steps } = repairing([], true);
    node.runFor(250);
    expect(compared).toEqual([]);
    node.runFor(5_000);
    expect(steps.map((step) => "progress" in step && step.progress.partitionsDone)).toEqual([
      1, 2, 3, 3, 5, 5, 7, 7,
    ]);
    expect(steps.at(-1)).toMatchObject({ kind: "done", progress: { partitionsTotal: 7, rowsHealed: 2 } });
  });

  it.each([
    ["between two comparisons with a peer", { repaired: 1 }, 5, ["2"]],
    ["during the last comparison", {}, 15, ["2", "3"]],
  ])("that is cancelled %s compares and reports no more", (_when, first, afterMs, peers) => {
    const { compared, node, running, steps } = repairing([first]);
    node.runFor(afterMs);
    running.cancel();
    steps.length = 0;
    node.runFor(5_000);
    running.close();
    expect([compared, steps]).toEqual([peers, []]);
  });

  it("fails once, with the advice to run it again, when the node ends", () => {
    const { node, running, steps } = repairing();
    node.runFor(5);
    running.close();
    running.close();
    node.runFor(5_000);
    expect(steps).toMatchObject([
      { reason: "NOT_READY", message: "this node ended before its repair did; run it again" },
    ]);
  });
});

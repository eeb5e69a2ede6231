import { describe, expect, it, vi } from "vitest";
import { VersionVector } from "../../../../src/causality/index.js";
import { newDoubt } from "../../../../src/replica/index.js";
import { PeerClocks } from "../../../../src/replication/deltas/acks.js";
import { type LogAge, logAgesKey, openLogAges } from "../../../../src/replication/hints/log-ages.js";
import { LogTrimming } from "../../../../src/replication/hints/log-trimming.js";
import { putOf } from "../../../../src/simulator/index.js";
import { Lab, type LabNode } from "../lab.js";
import { alike, ScriptedNode } from "../scripted-node.js";

const WINDOW_MS = 300_000;

const NO_READERS = { readUpTo: () => Number.POSITIVE_INFINITY };

/** Member 1 wrote so often, and trims. */
function trimmed(lab: Lab, writes: number): LabNode {
  const node = lab.node(1);
  const trimming = new LogTrimming(
    node.environment,
    node.replicator.peerClocks,
    node.replicator.downPeers,
    {
      requestIdWindowMs: WINDOW_MS,
    },
    NO_READERS,
  );
  trimming.start(new Map());
  for (let i = 0; i < writes; i++) {
    lab.begin(1, putOf(`k${i % 10}`, `${i}`), { consistency: { level: "ONE" } });
    if (i % 100 === 99) lab.runFor(10);
  }
  lab.runFor(1_000);
  return node;
}

/** Member 3, which has nothing, tells member 1 whether its first catch-up is still to begin. */
function tellEmpty(node: LabNode, awaitsFirstCatchUp: boolean): void {
  const rest = { isInDoubt: true, awaitsFirstCatchUp, view: 1, orphans: undefined } as const;
  node.replicator.receive(3, { type: "clock", partition: 0, hlc: 1n, clock: new VersionVector(), ...rest });
}

function floorOf(node: LabNode): number {
  return node.replica.floor.get(node.environment.actor);
}

describe("trimming", () => {
  it("waits until the request ids are old enough, then takes all that every replica has", () => {
    const lab = new Lab({ eu: 1, us: 2 });
    const node = trimmed(lab, 1_000);
    lab.runFor(WINDOW_MS - 2_000);
    expect(floorOf(node)).toBe(0);
    lab.runFor(WINDOW_MS / 4 + 15_000);
    expect(floorOf(node)).toBe(1_000);
    expect(node.environment.counters.snapshot().log_entries_trimmed).toBe(1_000);
  });

  it("keeps what one replica has not acknowledged", () => {
    const lab = new Lab({ eu: 1, us: 1, ap: 1 });
    lab.loses = (message, _from, to) => to === 3 && message.type === "delta" && message.delta.counter > 70;
    const node = trimmed(lab, 100);
    lab.runFor(2 * WINDOW_MS);
    expect(floorOf(node)).toBe(70);
  });

  it("keeps nothing for a replica that has nothing, until its first catch-up begins or its link is lost", () => {
    const lab = new Lab({ eu: 1, us: 1, ap: 1 });
    lab.loses = (_message, _from, to) => to === 3;
    const node = trimmed(lab, 100);
    tellEmpty(node, true);
    lab.runFor(2 * WINDOW_MS);
    expect(floorOf(node)).toBe(100);
    const write = (): void => {
      lab.begin(1, putOf("k", "v"), { consistency: { level: "ONE" } });
      lab.runFor(2 * WINDOW_MS);
    };
    tellEmpty(node, false);
    write();
    expect(floorOf(node)).toBe(100);
    tellEmpty(node, true);
    node.replicator.peerDown(3);
    write();
    expect(floorOf(node)).toBe(100);
  });

  it("trims nothing while the replica is in doubt", () => {
    const lab = new Lab({ eu: 1, us: 1 });
    const node = trimmed(lab, 10);
    node.replica.setDoubt(newDoubt("regressed"));
    lab.runFor(2 * WINDOW_MS);
    expect(floorOf(node)).toBe(0);
  });

  it("needs nobody's leave where there is no other replica", () => {
    const lab = new Lab({ eu: 1 });
    const node = trimmed(lab, 10);
    lab.runFor(2 * WINDOW_MS);
    expect(floorOf(node)).toBe(10);
  });

  it("ends with the node", () => {
    const lab = new Lab({ eu: 1 });
    const node = lab.node(1);
    const trimming = new LogTrimming(
      node.environment,
      node.replicator.peerClocks,
      node.replicator.downPeers,
      { requestIdWindowMs: WINDOW_MS },
      NO_READERS,
    );
    trimming.start(new Map());
    trimming.close();
    lab.execute(1, putOf("k", "v"));
    lab.runFor(2 * WINDOW_MS);
    expect(floorOf(node)).toBe(0);
  });
});

describe("a log that is kept for longer than the node runs", () => {
  /** Member 1 of another life, which trims; what it has stored of the ages of its log. */
  function lifeOf(lab: Lab, stored: ReadonlyMap<number, readonly LogAge[]>): LogTrimming {
    const { environment, replicator } = lab.node(1);
    const windows = { requestIdWindowMs: 10_000, logWindowMs: WINDOW_MS };
    const trimming = new LogTrimming(
      environment,
      replicator.peerClocks,
      replicator.downPeers,
      windows,
      NO_READERS,
    );
    trimming.start(stored);
    return trimming;
  }

  function storedAges(lab: Lab): ReadonlyMap<number, readonly LogAge[]> {
    const record = lab.node(1).environment.commit.readDurable(logAgesKey(0));
    return new Map(record === undefined ? [] : [[0, openLogAges(0, record)]]);
  }

  it("is trimmed in time all the same, and never before its request ids may go", () => {
    const lab = new Lab({ eu: 1 });
    const node = lab.node(1);
    for (let i = 0; i < 10; i++) lab.execute(1, putOf(`k${i}`, "v"));
    for (let life = 0; life < 3; life++) {
      const trimming = lifeOf(lab, storedAges(lab));
      lab.runFor(WINDOW_MS / 2);
      trimming.close();
      expect(floorOf(node)).toBe(life < 2 ? 0 : 10);
    }
    lab.execute(1, putOf("later", "v"));
    const trimming = lifeOf(lab, new Map([[0, [{ atMs: 0, clock: node.replica.clock.copy() }]]]));
    lab.runFor(9_000);
    expect(floorOf(node)).toBe(10);
    lab.runFor(10_000);
    expect(floorOf(node)).toBe(11);
    trimming.close();
  });
});

it("forgets request ids that no retry can bring, also while the replica is in doubt", () => {
  const lab = new Lab({ eu: 1, us: 1 });
  const node = trimmed(lab, 10);
  const noteAged = vi.spyOn(node.replica.log, "noteAged");
  node.replica.setDoubt(newDoubt("regressed"));
  lab.runFor(2 * WINDOW_MS);
  const [aged, isInDoubt] = noteAged.mock.lastCall ?? [];
  expect([aged?.get(node.environment.actor), isInDoubt]).toEqual([10, true]);
});

describe("a round of trimming", () => {
  /** Runs the first round, and returns when each log was trimmed. Partition 0 needs so many steps. */
  function firstRound(partitions: number, stepsOfFirst: number) {
    const node = new ScriptedNode(alike(partitions, [1]));
    const steps: { readonly partition: number; readonly atMs: number }[] = [];
    let left = stepsOfFirst;
    for (const [partition, replica] of node.replicas)
      replica.trimLog = () => {
        steps.push({ partition, atMs: Math.round(node.world.time.nowMs) });
        return { entries: 2, isDone: partition !== 0 || --left <= 0 };
      };
    const windows = { requestIdWindowMs: 1_000 };
    new LogTrimming(
      node.environment,
      new PeerClocks(),
      { isLogKeptFor: () => true },
      windows,
      NO_READERS,
    ).start(new Map());
    node.world.time.runUntil(() => steps.length > 0, 60_000);
    node.runFor(1_000);
    return { counts: node.counts, steps, turns: new Set(steps.map(({ atMs }) => atMs)).size };
  }

  it("looks at each log once, and at some of them in each turn", () => {
    const { counts, steps, turns } = firstRound(40, 1);
    expect([steps.length, new Set(steps.map(({ partition }) => partition)).size]).toEqual([40, 40]);
    expect(turns).toBeGreaterThan(1);
    expect(turns).toBeLessThan(20);
    expect(counts).toEqual({ log_entries_trimmed: 80 });
  });

  it("goes on with a long log after a pause, until nothing more is due", () => {
    const { steps, turns } = firstRound(1, 3);
    expect([steps.length, turns]).toEqual([3, 3]);
  });
});

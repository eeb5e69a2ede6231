import { describe, expect, it } from "vitest";
import { actorOf, VersionVector } from "../../../../src/causality/index.js";
import type { Delta } from "../../../../src/codec/index.js";
import type { Environment } from "../../../../src/replication/index.js";
import { ReclaimPace } from "../../../../src/replication/stability/reclaim-pace.js";

const ACTOR = actorOf(1, 1);
const [NEAR, OTHER_NEAR, FAR] = [2, 3, 4];

interface Turn {
  /** The peers that acknowledge the removals before the next turn. */
  readonly acknowledgedBy?: readonly number[];
  readonly tookMs?: number;
  /** So many rows get an end before the next turn. */
  readonly newRows?: number;
  readonly areRowsLeft?: boolean;
}

/** Returns a function that runs so many turns, and tells how many rows each of them might remove. */
function pacing({ dead = [] as readonly number[], hasClients = false } = {}) {
  let [nowMs, counter, rowsSince] = [0, 0, 0];
  const acknowledged = new Map<number, number>();
  const environment = {
    clock: { monotonicMs: () => nowMs },
    live: { isPresent: hasClients },
    liveness: { isAlive: (peer: number) => !dead.includes(peer) },
    replicaPeers: () => ({ others: [NEAR, OTHER_NEAR, FAR], local: [NEAR, OTHER_NEAR] }),
  } as unknown as Environment;
  const pace = new ReclaimPace(environment, {
    get: (_partition, peer) => VersionVector.from([[ACTOR, acknowledged.get(peer) ?? 1]]),
  });
  return (
    count: number,
    { acknowledgedBy = [NEAR], areRowsLeft = true, newRows = 0, tookMs = 1 }: Turn = {},
  ) =>
    Array.from({ length: count }, () => {
      const rows = pace.beginTurn(rowsSince);
      counter += rows;
      pace.removed({ actor: ACTOR, counter, partition: 0 } as Delta);
      nowMs += tookMs;
      pace.endTurn(areRowsLeft);
      for (const peer of acknowledgedBy) acknowledged.set(peer, counter);
      rowsSince = newRows;
      return rows;
    });
}

describe("the pace of removals", () => {
  it("doubles up to a limit while one peer of the region keeps up, and begins anew once no rows were left", () => {
    const turns = pacing();
    expect(turns(5)).toEqual([100, 200, 400, 800, 800]);
    expect(turns(2, { areRowsLeft: false })).toEqual([800, 100]);
  });

  it("halves down to a limit while only another region keeps up", () => {
    const turns = pacing();
    turns(3);
    expect(turns(5, { acknowledgedBy: [FAR] })).toEqual([800, 400, 200, 100, 100]);
    expect(turns(2)).toEqual([100, 200]);
  });

  it("does not wait for peers that are away", () => {
    expect(pacing({ dead: [NEAR, OTHER_NEAR] })(3, { acknowledgedBy: [] })).toEqual([100, 200, 400]);
  });

  it.each([
    { hasClients: true, tookMs: 40, rows: [100, 100, 100] },
    { hasClients: true, tookMs: 5, rows: [100, 200, 400] },
    { hasClients: false, tookMs: 40, rows: [100, 200, 400] },
  ])("keeps turns brief only beside clients: %j", ({ hasClients, rows, tookMs }) => {
    expect(pacing({ hasClients })(3, { tookMs })).toEqual(rows);
  });

  it.each([150, 350, 600])("outruns %i new rows a turn, however busy the nodes are", (newRows) => {
    const rows = pacing({ hasClients: true })(1_000, { acknowledgedBy: [], newRows, tookMs: 90 });
    const mean = rows.reduce((sum, each) => sum + each) / rows.length;
    expect(mean).toBeGreaterThan(1.2 * newRows);
    expect(mean).toBeLessThan(2 * newRows);
  });

  it("slows down soon after a burst of new rows", () => {
    const turns = pacing();
    turns(2, { acknowledgedBy: [], newRows: 1_000_000 });
    expect(turns(20, { acknowledgedBy: [] }).at(-1)).toBe(100);
  });

  it("owes nothing for rows that came while none was left over", () => {
    const turns = pacing();
    turns(1, { areRowsLeft: false, newRows: 1_000_000 });
    expect(turns(3, { acknowledgedBy: [] })).toEqual([100, 100, 100]);
  });
});

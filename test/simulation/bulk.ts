/**
 * Gives a run in which no call may fail (`Maintenance`, `Outage`) so much data that copies and catch-ups take many seconds. Meanwhile new writes pile
 * up behind them. Real amounts would take too long to simulate, so the pace of catch-ups and their buffers shrink with the data.
 */
import { withKnobs } from "../../src/runtime/index.js";
import { putOf, type SimulatedCluster } from "../../src/simulator/index.js";

const KIB = 1_024;
/** Beside live writes, a catch-up gets a quarter of this pace. */
export const BULK_SETTINGS = { catchUpBytesPerSecond: 1_024 * KIB, catchUpPageBytes: 32 * KIB };
/** A key is written again only after the longest absence. */
const ROWS = 400;
/** Ten of them a second are more than half of what a catch-up takes. */
const VALUE = "v".repeat(15 * KIB);
export const BULK_EVERY_MS = 100;

export function withBulkBuffers(run: () => void): void {
  withKnobs({ "early-delta-bytes": 128 * KIB }, run);
}

export function bulkKey(count: number): string {
  return `bulk${count % ROWS}`;
}

export function bulkPut(count: number): ReturnType<typeof putOf> {
  return putOf(bulkKey(count), VALUE);
}

export function fillWithBulk(cluster: SimulatedCluster): void {
  for (let count = 0; count < ROWS; count++) cluster.execute(cluster.node("eu-1"), bulkPut(count));
  cluster.converge();
}

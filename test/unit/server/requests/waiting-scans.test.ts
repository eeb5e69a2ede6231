/** The bound on what waiting scans have read ahead. */
import { expect, it } from "vitest";
import { WaitingScans } from "../../../../src/server/requests/waiting-scans.js";

function holding(heldBytes: number) {
  return {
    heldBytes,
    dropHeldRows() {
      this.heldBytes = 0;
    },
  };
}

it.each([
  ["earliest", [40, 0, 30, 20, 50]],
  ["latest", [40, 30, 30, 20, 0]],
] as const)("takes the rows of the %s scan that waits, and none of a scan that reads", (loser, held) => {
  const waiting = new WaitingScans(loser, 100);
  const scans = [40, 30, 30, 20, 50].map(holding);
  for (const [index, scan] of scans.entries()) {
    waiting.add(scan);
    if (index === 0) waiting.remove(scan);
  }
  expect(scans.map(({ heldBytes }) => heldBytes)).toEqual(held);
});

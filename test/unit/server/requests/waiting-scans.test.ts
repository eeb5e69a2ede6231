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

it("takes the rows of the scans that have waited longest, and none of a scan that reads", () => {
  const waiting = new WaitingScans(100);
  const scans = [40, 30, 30, 20, 50].map(holding);
  for (const [index, scan] of scans.entries()) {
    waiting.add(scan);
    if (index === 0) waiting.remove(scan);
  }
  expect(scans.map(({ heldBytes }) => heldBytes)).toEqual([40, 0, 30, 20, 50]);
});

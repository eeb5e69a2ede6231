/** Reads of peers wait for the layout under which they were sent. */
import { expect, it } from "vitest";
import { LayoutFence } from "../../../../src/replication/links/layout-fence.js";
import { EarlyReads } from "../../../../src/replication/reads/early-reads.js";

/** This node has layout 1, and each peer has the layout of its own number. */
function afterReadsOf(peers: readonly number[]) {
  const fence = new LayoutFence(() => 1);
  const answered: number[] = [];
  const reads = new EarlyReads(fence, (from) => answered.push(from));
  for (const peer of peers) {
    fence.note(peer, peer);
    reads.receive(peer, { type: "compare-request", id: 1, rows: [] });
  }
  const answeredUnder = (version: number): number[] => {
    fence.layoutStored(version);
    reads.release();
    return answered;
  };
  return { answered, answeredUnder, reads };
}

it("answers each read once, as soon as its layout is there", () => {
  const { answered, answeredUnder } = afterReadsOf([3, 2, 1]);
  expect(answered).toEqual([1]);
  expect(answeredUnder(2)).toEqual([1, 2]);
  expect(answeredUnder(3)).toEqual([1, 2, 3]);
});

it("drops the reads of a link that has ended", () => {
  const { answeredUnder, reads } = afterReadsOf([2, 3]);
  reads.peerDown(2);
  expect(answeredUnder(3)).toEqual([3]);
});

it("holds no more than its bound", () => {
  const { answeredUnder, reads } = afterReadsOf(Array(10_000).fill(2));
  expect(answeredUnder(2).length).toBe(reads.fill.max);
});

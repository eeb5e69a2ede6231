/** Whom a node tells of its stop, and for whom it waits. */
import { expect, it, vi } from "vitest";
import { FEATURES } from "../../../../src/codec/index.js";
import { Lab } from "../lab.js";
import { sentBy } from "../lab-steps.js";

it("tells the peers that are alive and know the message, and waits for their replies", () => {
  const lab = new Lab({ eu: 4 });
  const { environment, replicator } = lab.node(1);
  lab.dead.add(3);
  vi.spyOn(environment.liveness, "featuresOf").mockImplementation(
    (peer) => FEATURES.drains - (peer === 4 ? 1 : 0),
  );
  replicator.drainNotices.tellPeers();
  expect(replicator.drainNotices.isAwaitingReplies).toBe(true);
  lab.runFor(20);
  expect(sentBy(lab, 1, "drain-request").map(({ to }) => to)).toEqual([2]);
  expect(replicator.drainNotices.isAwaitingReplies).toBe(false);
  expect(lab.node(2).replicator.drainNotices.isDraining(1)).toBe(true);
});

it("tells a peer whose link comes up during the stop, and none before", () => {
  const lab = new Lab({ eu: 2 });
  const { replicator } = lab.node(1);
  replicator.peerUp(2);
  lab.dead.add(2);
  replicator.drainNotices.tellPeers();
  expect(replicator.drainNotices.isAwaitingReplies).toBe(false);
  lab.dead.delete(2);
  replicator.peerUp(2);
  lab.runFor(20);
  expect(lab.node(2).replicator.drainNotices.isDraining(1)).toBe(true);
});

it("waits for a peer until that has the answers to what it has forwarded", () => {
  const lab = new Lab({ eu: 2 });
  const { drainNotices } = lab.node(1).replicator;
  const awaits = vi.spyOn(lab.node(2).environment.calls, "awaits");
  awaits.mockImplementation((peer, type) => peer === 1 && type === "forward-reply");
  drainNotices.tellPeers();
  lab.runFor(500);
  expect(drainNotices.isAwaitingReplies).toBe(true);
  awaits.mockRestore();
  lab.runFor(100);
  expect(drainNotices.isAwaitingReplies).toBe(false);
});
